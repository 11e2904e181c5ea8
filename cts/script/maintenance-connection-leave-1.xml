<configuration>
  <crm_config>
    <cluster_property_set id="i22">
      <nvpair id="i23" name="batch-limit" value="0"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fh" name="pcmk_host_list" value="n1,n2,n3,r1"/>
      </instance_attributes>
    </primitive>
    <primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>
    <primitive id="s0" class="ocf" provider="sim" type="Work"/>
  </resources>
  <constraints>
    <rsc_location id="i20" rsc="r1" node="n2" score="100"/>
    <rsc_location id="i21" rsc="s0" node="r1" score="100"/>
  </constraints>
  <rsc_defaults/>
</configuration>
