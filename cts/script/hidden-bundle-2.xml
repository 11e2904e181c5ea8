<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="option" name="stonith-enabled" value="true"/>
      <nvpair id="maintenance" name="maintenance-mode" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3 r1"/>
      </instance_attributes>
    </primitive>
    <bundle id="box">
      <podman image="box" replicas="2" replicas-per-host="2"/>
      <network ip-range-start="192.0.2.10"/>
      <primitive id="inner" class="ocf" provider="sim" type="Work">
      </primitive>
    </bundle>
  </resources>
  <constraints>
  </constraints>
</configuration>
