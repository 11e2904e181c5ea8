<configuration>
  <crm_config/>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
    </primitive>
    <group id="shop">
      <primitive id="ip" class="ocf" provider="sim" type="Work">
        <operations><op id="ip-monitor" name="monitor" interval="2s"/></operations>
      </primitive>
      <primitive id="app" class="ocf" provider="sim" type="Work">
        <operations><op id="app-monitor" name="monitor" interval="2s"/></operations>
      </primitive>
    </group>
    <primitive id="exporter" class="ocf" provider="sim" type="Work">
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="fence-home" rsc="fence" node="n3" score="50"/>
    <rsc_location id="shop-home" rsc="shop" node="n1" score="100"/>
    <rsc_location id="shop-never" rsc="shop" node="n3" score="-INFINITY"/>
    <rsc_colocation id="exporter-with-shop" rsc="exporter" with-rsc="shop" score="INFINITY"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="defaults">
      <nvpair id="threshold" name="migration-threshold" value="3"/>
      <nvpair id="backoff" name="failure-backoff" value="10s"/>
    </meta_attributes>
  </rsc_defaults>
</configuration>
