<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="stonith-enabled" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="pcmk_host_list" name="pcmk_host_list" value="n1 n2 n3 r1"/>
      </instance_attributes>
    </primitive>
    <primitive id="web" class="ocf" provider="sim" type="Foreign">
      <meta_attributes id="m">
        <nvpair id="allow-migrate" name="allow-migrate" value="true"/>
      </meta_attributes>
      <operations>
        <op id="mon" name="monitor" interval="5s" timeout="20s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="l" rsc="web" node="n1" score="100"/>
  </constraints>
</configuration>
