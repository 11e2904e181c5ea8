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
    <primitive id="web" class="ocf" provider="sim" type="Work">
      <meta_attributes id="web-meta">
        <nvpair id="web-role" name="target-role" value="Stopped"/>
      </meta_attributes>
      <operations>
        <op id="web-monitor" name="monitor" interval="5s"/>
      </operations>
    </primitive>
    <clone id="databases">
      <meta_attributes id="databases-meta">
        <nvpair id="databases-promotable" name="promotable" value="true"/>
        <nvpair id="databases-max" name="clone-max" value="1"/>
      </meta_attributes>
      <primitive id="database" class="ocf" provider="sim" type="Work">
        <operations>
          <op id="database-promoted" name="monitor" interval="61s" role="Promoted" on-fail="fence"/>
          <op id="database-monitor" name="monitor" interval="6s"/>
        </operations>
      </primitive>
    </clone>
  </resources>
  <constraints>
    <rsc_location id="web-home" rsc="web" node="n1" score="100"/>
    <rsc_location id="home" rsc="databases" node="n2" score="100"/>
    <rsc_location id="promoted" rsc="databases" role="Promoted" node="n2" score="100"/>
    <rsc_order id="web-first" first="web" first-action="start" then="databases" then-action="promote"/>
  </constraints>
</configuration>
