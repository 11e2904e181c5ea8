<configuration>
  <crm_config/>
  <nodes>
    <node id="1" uname="n1"/>
    <node id="2" uname="n2"/>
  </nodes>
  <resources>
    <group id="balancer">
      <meta_attributes id="balancer-meta">
        <nvpair id="balancer-stateless" name="stateless" value="true"/>
        <nvpair id="balancer-stickiness" name="resource-stickiness" value="1"/>
      </meta_attributes>
      <primitive id="p0" class="ocf" provider="sim" type="Work">
        <operations><op id="p0-monitor" name="monitor" interval="5s" timeout="20s"/></operations>
      </primitive>
      <primitive id="p1" class="ocf" provider="sim" type="Work">
        <operations><op id="p1-monitor" name="monitor" interval="5s" timeout="20s"/></operations>
      </primitive>
    </group>
    <primitive id="database" class="ocf" provider="sim" type="Work"/>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2"/>
      </instance_attributes>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="balancer-home" rsc="balancer" node="n1" score="50"/>
    <rsc_location id="database-home" rsc="database" node="n1" score="50"/>
  </constraints>
</configuration>
