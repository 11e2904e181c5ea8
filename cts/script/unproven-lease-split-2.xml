<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="o" name="self-fencing" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="app" class="ocf" provider="sim" type="Work">
      <meta_attributes id="app-mm"/>
      <operations>
        <op id="m" name="monitor" interval="10s" start-delay="5s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="app-n2" rsc="app" node="n2" score="100" resource-discovery="always"/>
  </constraints>
</configuration>
