<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="opt-fencing" name="stonith-enabled" value="false"/>
      <nvpair id="opt-delay" name="cluster-delay" value="5s"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="n1"/>
  </nodes>
  <resources>
  </resources>
  <constraints/>
</configuration>
