<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="opt-fencing" name="stonith-enabled" value="true"/>
      <nvpair id="opt-delay" name="priority-fencing-delay" value="5s"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2"/>
      </instance_attributes>
    </primitive>
    <primitive id="vm1" class="ocf" provider="sim" type="Work">
      <meta_attributes id="vm1-meta">
        <nvpair id="vm1-remote-node" name="remote-node" value="guest1"/>
      </meta_attributes>
    </primitive>
    <primitive id="web" class="ocf" provider="sim" type="Work">
      <meta_attributes id="web-meta">
        <nvpair id="web-prio" name="priority" value="5"/>
      </meta_attributes>
    </primitive>
    <primitive id="s0" class="ocf" provider="sim" type="Work">
      <operations>
        <op id="s0-stop" name="stop" interval="0" timeout="200s"/>
      </operations>
      <meta_attributes id="s0-meta">
        <nvpair id="s0-prio" name="priority" value="100"/>
      </meta_attributes>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="web-home" rsc="web" node="n1" score="100"/>
    <rsc_location id="web-ban" rsc="web" node="guest1" score="-INFINITY"/>
    <rsc_location id="s0-home" rsc="s0" node="guest1" score="100"/>
    <rsc_location id="vm1-home" rsc="vm1" node="n2" score="100"/>
  </constraints>
</configuration>
