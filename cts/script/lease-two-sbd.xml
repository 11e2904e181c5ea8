<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="opt-fencing" name="stonith-enabled" value="true"/>
      <nvpair id="opt-policy" name="no-quorum-policy" value="stop"/>
      <nvpair id="opt-self" name="self-fencing" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="n1"/>
    <node id="2" uname="n2"/>
  </nodes>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2"/>
      </instance_attributes>
    </primitive>
    <primitive id="sbd" class="stonith" type="fence_sbd">
      <instance_attributes id="sbd-params">
        <nvpair id="sbd-devices" name="devices" value="/d0"/>
      </instance_attributes>
    </primitive>
    <primitive id="database" class="ocf" provider="sim" type="Work"/>
  </resources>
  <constraints>
    <rsc_location id="database-home" rsc="database" node="n1" score="50"/>
  </constraints>
</configuration>
