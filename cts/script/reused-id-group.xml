<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="fencing" name="stonith-enabled" value="false"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fh" name="pcmk_host_list" value="n1,n2,n3,r1"/>
      </instance_attributes>
    </primitive>
    <group id="r1">
      <primitive id="s1" class="ocf" provider="sim" type="Work"/>
    </group>
    <primitive id="s2" class="ocf" provider="sim" type="Work"/>
  </resources>
  <constraints>
    <rsc_location id="l" rsc="s2" node="r1" score="100"/>
  </constraints>
</configuration>
