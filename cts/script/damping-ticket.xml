<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="o" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_muster_lab"/>
    <clone id="c">
      <meta_attributes id="m">
        <nvpair id="mm" name="clone-max" value="1"/>
      </meta_attributes>
      <primitive id="database" class="ocf" provider="sim" type="Work"/>
    </clone>
  </resources>
  <constraints>
    <rsc_ticket id="t" rsc="c" ticket="T" loss-policy="stop"/>
  </constraints>
</configuration>
