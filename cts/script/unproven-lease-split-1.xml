<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="o" name="self-fencing" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>


</resources>
  <constraints/>
</configuration>
