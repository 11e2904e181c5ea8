<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="o" name="self-fencing" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="r1" class="ocf" provider="pacemaker" type="remote">
      <instance_attributes id="ri">
        <nvpair id="rv" name="reconnect_interval" value="60s"/>
      </instance_attributes>
      <operations>
        <op id="rmon" name="monitor" interval="30s" timeout="30s"/>
      </operations>
    </primitive>
    <primitive id="s0" class="ocf" provider="sim" type="Work">
      <meta_attributes id="s0-mm">
        <nvpair id="s0-xtarget-role" name="target-role" value="Stopped"/>
      </meta_attributes>
      <operations/>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="s0-r1" rsc="s0" node="r1" score="100" resource-discovery="exclusive"/>
  </constraints>
</configuration>
