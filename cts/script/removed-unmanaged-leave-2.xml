<configuration>
  <crm_config>
    <cluster_property_set id="i3">
      <nvpair id="i4" name="stop-orphan-resources" value="false"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fh" name="pcmk_host_list" value="n1,n2,n3,r1"/>
      </instance_attributes>
    </primitive>
  </resources>
  <constraints/>
  <rsc_defaults/>
</configuration>
