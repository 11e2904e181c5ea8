<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="option" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3 r1"/>
      </instance_attributes>
    </primitive>
    <primitive id="r1" class="ocf" provider="pacemaker" type="remote">
    </primitive>
    <primitive id="s0" class="ocf" provider="sim" type="Work">
    </primitive>
    <primitive id="s2" class="ocf" provider="sim" type="Work"/>
    <primitive id="s1" class="ocf" provider="sim" type="Work">
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="s0-r1" rsc="s0" node="r1" score="100"/>
    <rsc_location id="s2-not-r1" rsc="s2" node="r1" score="-INFINITY"/>
    <rsc_order id="s1-r1" first="s1" then="r1"/>
    <rsc_order id="s2-s1"><resource_set id="chain"><resource_ref id="s2"/><resource_ref id="s1"/></resource_set></rsc_order>
  </constraints>
</configuration>
