<configuration>
  <crm_config>
    <cluster_property_set id="options">
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_muster_lab"/>
    <primitive id="database" class="ocf" provider="sim" type="Work">
      <meta_attributes id="m">
        <nvpair id="mm" name="is-managed" value="false"/>
      </meta_attributes>
    </primitive>
    <group id="g">
      <primitive id="web" class="ocf" provider="sim" type="Work"/>
      <primitive id="media" class="ocf" provider="sim" type="Work"/>
    </group>
  </resources>
  <constraints>
    <rsc_order id="a" first="database" then="g"/>
    <rsc_order id="b" first="g" then="database"/>
  </constraints>
</configuration>
