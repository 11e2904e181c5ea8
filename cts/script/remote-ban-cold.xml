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
  </resources>
  <constraints>
    <rsc_location id="ban" rsc="s0" node="r1" score="-INFINITY"/>
  </constraints>
</configuration>
