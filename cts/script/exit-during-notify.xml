<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="option" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
    </primitive>
    <clone id="webs">
      <meta_attributes id="webs-meta">
        <nvpair id="webs-notify" name="notify" value="true"/>
      </meta_attributes>
      <primitive id="web" class="ocf" provider="sim" type="Work">
        <operations>
          <op id="web-monitor" name="monitor" interval="1h"/>
        </operations>
      </primitive>
    </clone>
  </resources>
  <constraints/>
</configuration>
