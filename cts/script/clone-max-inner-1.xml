<configuration>
  <crm_config>
    <cluster_property_set id="i42">
      <nvpair id="i43" name="batch-limit" value="0"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fh" name="pcmk_host_list" value="n1,n2,n3,r1"/>
      </instance_attributes>
    </primitive>
    <clone id="clone">
      <meta_attributes id="i40">
        <nvpair id="i41" name="clone-max" value="3"/>
      </meta_attributes>
      <primitive id="app" class="ocf" provider="sim" type="Work">
        <meta_attributes id="i38">
          <nvpair id="i39" name="clone-max" value="1"/>
        </meta_attributes>
      </primitive>
    </clone>
  </resources>
  <constraints/>
  <rsc_defaults/>
</configuration>
