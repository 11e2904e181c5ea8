<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="o2" name="enable-startup-probes" value="false"/>
      <nvpair id="option" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3 n4 n5 r1"/>
      </instance_attributes>
    </primitive>
    <primitive id="database" class="ocf" provider="sim" type="Work"/>
    <primitive id="web" class="ocf" provider="sim" type="Work">
      <meta_attributes id="web-meta">
        <nvpair id="web-migrate" name="allow-migrate" value="true"/>
      </meta_attributes>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="database-home" rsc="database" node="n2" score="100"/>
    <rsc_location id="web-home" rsc="web" node="n4" score="100"/>
    <rsc_location id="fence-home" rsc="fence" node="n1" score="100"/>
  </constraints>
</configuration>
