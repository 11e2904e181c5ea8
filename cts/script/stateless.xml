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
  </resources>
  <constraints></constraints>
</configuration>
