<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="option" name="stonith-enabled" value="false"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <group id="service">
      <meta_attributes id="service-meta">
        <nvpair id="sticky" name="resource-stickiness" value="100"/>
        <nvpair id="threshold" name="migration-threshold" value="3"/>
        <nvpair id="backoff" name="failure-backoff" value="2s"/>
      </meta_attributes>
      <primitive id="address" class="ocf" provider="muster" type="ip">
        <operations>
          <op id="address-monitor" name="monitor" interval="5s"/>
        </operations>
      </primitive>
    </group>
  </resources>
  <constraints>
    <rsc_location id="never" rsc="service" node="n1" score="-INFINITY"/>
  </constraints>
</configuration>
