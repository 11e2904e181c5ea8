<configuration>
  <crm_config>
    <cluster_property_set id="o">
      <nvpair id="x-stonith-enabled" name="stonith-enabled" value="true"/>
      <nvpair id="x-maintenance-mode" name="maintenance-mode" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="x-pcmk_host_list" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
    </primitive>
    <primitive id="a" class="ocf" provider="sim" type="Work">
      <meta_attributes id="a-m"/>
      <operations>
        <op id="a-o" name="monitor" interval="5s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="ha" rsc="a" node="n3" score="100"/>
    <rsc_location id="ba" rsc="a" node="n3" score="-INFINITY" resource-discovery="never"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="d">
      <nvpair id="x-failure-timeout" name="failure-timeout" value="10s"/>
    </meta_attributes>
  </rsc_defaults>
</configuration>
