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
    <primitive id="r1" class="ocf" provider="pacemaker" type="remote">
    </primitive>
    <group id="shop">
      <meta_attributes id="shop-meta">
        <nvpair id="exclusive" name="exclusive-unit" value="true"/>
        <nvpair id="sticky" name="resource-stickiness" value="100"/>
        <nvpair id="threshold" name="migration-threshold" value="3"/>
        <nvpair id="backoff" name="failure-backoff" value="10s"/>
      </meta_attributes>
      <primitive id="s0" class="systemd" type="app"/>
      <primitive id="s1" class="systemd" type="proxy"/>
    </group>
  </resources>
  <constraints>
    <rsc_location id="shop-r1" rsc="shop" node="r1" score="50"/>
    <rsc_location id="shop-off" rsc="shop">
      <rule id="off" score="-INFINITY">
        <expression id="is-off" attribute="off" operation="defined"/>
      </rule>
    </rsc_location>
  </constraints>
</configuration>
