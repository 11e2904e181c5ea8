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
      </primitive>
      <primitive id="web" class="systemd" type="Work">
        <meta_attributes id="web-meta">
          <nvpair id="check" name="health-check" value="http://localhost/"/>
        </meta_attributes>
        <operations>
          <op id="web-monitor" name="monitor" interval="10s"/>
        </operations>
      </primitive>
    </group>
  </resources>
  <constraints>
    <rsc_location id="never" rsc="service" node="n4" score="-INFINITY"/>
  </constraints>
</configuration>
