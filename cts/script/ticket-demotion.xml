<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="opt-fencing" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
    </primitive>
    <clone id="databases">
      <meta_attributes id="databases-meta">
        <nvpair id="databases-promotable" name="promotable" value="true"/>
        <nvpair id="databases-max" name="clone-max" value="1"/>
      </meta_attributes>
      <primitive id="database" class="ocf" provider="sim" type="Work">
        <operations>
          <op id="database-demote" name="demote" interval="0" timeout="120s"/>
        </operations>
      </primitive>
    </clone>
  </resources>
  <constraints>
    <rsc_location id="home" rsc="databases" node="n2" score="100"/>
    <rsc_location id="promoted" rsc="databases" role="Promoted" node="n2" score="100"/>
    <rsc_ticket id="needs-site" rsc="databases" ticket="site" rsc-role="Promoted" loss-policy="fence"/>
  </constraints>
</configuration>
