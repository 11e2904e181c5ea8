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
    <primitive id="vm1" class="ocf" provider="sim" type="Work">
      <meta_attributes id="vm1-meta">
        <nvpair id="vm1-remote-node" name="remote-node" value="guest1"/>
      </meta_attributes>
    </primitive>
    <primitive id="s0" class="ocf" provider="sim" type="Work">
    </primitive>
    <bundle id="box">
      <podman image="box" replicas="2"/>
      <network control-port="3122"/>
      <primitive id="inner" class="ocf" provider="sim" type="Work">
      </primitive>
    </bundle>
    <primitive id="p0" class="ocf" provider="sim" type="Work"/>
  </resources>
  <constraints>
    <rsc_location id="s0-guest1" rsc="s0" node="guest1" score="100"/>
    <rsc_location id="vm1-n2" rsc="vm1" node="n2" score="100"/>
    <rsc_location id="p0-n1" rsc="p0" node="n1" score="INFINITY"/>
    <rsc_order id="guest1-p0" first="guest1" then="p0"/>
    <rsc_ticket id="box-ticket" rsc="box" ticket="site" loss-policy="stop"/>
  </constraints>
</configuration>
