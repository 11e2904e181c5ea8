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
    <primitive id="s1" class="ocf" provider="sim" type="Work"/>
<primitive id="s0" class="ocf" provider="sim" type="Work">
    </primitive>
  </resources>
  <constraints><rsc_location id="s1-n1" rsc="s1" node="n1" score="INFINITY"/><rsc_location id="r1-n1" rsc="r1" node="n1" score="100"/>
    <rsc_location id="s0-r1" rsc="s0" node="r1" score="100"/>
  </constraints>
</configuration>
