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
    <primitive id="vm1" class="ocf" provider="sim" type="Work"/>
    <primitive id="vm2" class="ocf" provider="sim" type="Work">
      <meta_attributes id="vm2-meta">
        <nvpair id="vm2-remote-node" name="remote-node" value="guest1"/>
        <nvpair id="vm2-role" name="target-role" value="Stopped"/>
      </meta_attributes>
    </primitive>
    <primitive id="s0" class="ocf" provider="sim" type="Work">
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="s0-guest1" rsc="s0" node="guest1" score="100"/>
    <rsc_location id="vm1-n2" rsc="vm1" node="n2" score="100"/>
  </constraints>
</configuration>
