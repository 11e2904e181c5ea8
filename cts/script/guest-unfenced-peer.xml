<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="option" name="stonith-enabled" value="false"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="vm1" class="ocf" provider="sim" type="Work">
      <meta_attributes id="vm1-meta">
        <nvpair id="vm1-remote-node" name="remote-node" value="guest1"/>
      </meta_attributes>
    </primitive>
    <primitive id="s0" class="ocf" provider="sim" type="Work">
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="s0-guest1" rsc="s0" node="guest1" score="100"/>
    <rsc_location id="vm1-n2" rsc="vm1" node="n2" score="100"/>
    <rsc_location id="no" rsc="vm1" node="n1" score="-INFINITY"/>
  </constraints>
</configuration>
