<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="opt-fencing" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
    </primitive>
    <group id="service">
      <primitive id="media" class="ocf" provider="sim" type="Work"/>
      <primitive id="database" class="ocf" provider="sim" type="Work"/>
      <primitive id="web" class="ocf" provider="sim" type="Work"/>
    </group>
  </resources>
  <constraints>
    <rsc_colocation id="apart" rsc="media" with-rsc="web" score="-INFINITY"/>
  </constraints>
</configuration>
