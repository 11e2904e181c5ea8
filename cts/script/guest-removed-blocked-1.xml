<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="options-self-fencing" name="self-fencing" value="false"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fp-pcmk_host_list" name="pcmk_host_list" value="n1 n2 n3 r1 r2"/>
      </instance_attributes>
    </primitive>
    <primitive id="vm1" class="ocf" provider="sim" type="Work">
      <meta_attributes id="vm1m">
        <nvpair id="vm1m-remote-node" name="remote-node" value="guest1"/>
      </meta_attributes>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="l1" rsc="vm1" node="n3" score="100"/>
  </constraints>
</configuration>
