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
    <bundle id="box">
      <podman image="box" replicas="1" promoted-max="1"/>
      <network control-port="3122"/>
      <primitive id="inner" class="ocf" provider="sim" type="Work">
      </primitive>
    </bundle>
  </resources>
  <constraints>
    <rsc_location id="lead" rsc="inner" role="Promoted" node="box-0" score="10"/>
    <rsc_location id="never" rsc="box" node="n3" score="-INFINITY"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="defaults">
      <nvpair id="threshold" name="migration-threshold" value="1"/>
      <nvpair id="backoff" name="failure-backoff" value="100s"/>
    </meta_attributes>
  </rsc_defaults>
</configuration>
