<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="fencing" name="stonith-enabled" value="false"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <group id="shop">
      <meta_attributes id="shop-meta">
        <nvpair id="backoff" name="failure-backoff" value="10s"/>
      </meta_attributes>
      <primitive id="app" class="systemd" type="app"/>
      <primitive id="proxy" class="systemd" type="proxy"/>
    </group>
  </resources>
  <constraints>
    <rsc_location id="shop-home" rsc="shop" node="n1" score="100"/>
    <rsc_location id="shop-next" rsc="shop" node="n2" score="50"/>
  </constraints>
</configuration>
