<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="opt-fencing" name="stonith-enabled" value="true"/>
      <nvpair id="opt-delay" name="priority-fencing-delay" value="15s"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="n1"></node>
    <node id="2" uname="n2"/>
  </nodes>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
    </primitive>
    <clone id="databases">
      <meta_attributes id="databases-meta">
        <nvpair id="databases-promotable" name="promotable" value="true"/>
        <nvpair id="databases-prio" name="priority" value="10"/>
      </meta_attributes>
      <primitive id="database" class="ocf" provider="sim" type="Work">
        <operations>
          <op id="database-promoted" name="monitor" interval="1s" role="Promoted" on-fail="demote"/>
          <op id="database-monitor" name="monitor" interval="2s"/>
        </operations>
      </primitive>
    </clone>
    <primitive id="web" class="ocf" provider="sim" type="Work">
      <meta_attributes id="web-meta">
        <nvpair id="web-prio" name="priority" value="5"/>
      </meta_attributes>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="promoted-1" rsc="databases" role="Promoted" node="n1" score="100"/>
    <rsc_location id="promoted-2" rsc="databases" role="Promoted" node="n2" score="500"/>
    <rsc_location id="web-home" rsc="web" node="n2" score="100"/>
  </constraints>
</configuration>
