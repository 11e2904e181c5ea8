<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="stonith-enabled" name="stonith-enabled" value="true"/>
      <nvpair id="maintenance" name="maintenance-mode" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="pcmk_host_list" name="pcmk_host_list" value="n1 n2 n3 r1"/>
      </instance_attributes>
    </primitive>
    <clone id="c">
      <meta_attributes id="cm">
        <nvpair id="clone-max" name="clone-max" value="1"/>
        <nvpair id="globally-unique" name="globally-unique" value="false"/>
      </meta_attributes>
      <primitive id="web" class="ocf" provider="sim" type="Work">
        <meta_attributes id="m">
          <nvpair id="allow-migrate" name="allow-migrate" value="true"/>
        </meta_attributes>
        <operations>
          <op id="mon" name="monitor" interval="5s" timeout="20s"/>
        </operations>
      </primitive>
    </clone>
  </resources>
  <constraints>
    <rsc_location id="l" rsc="c" node="n2" score="100"/>
  </constraints>
</configuration>
