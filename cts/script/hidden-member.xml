<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="opt-fencing" name="stonith-enabled" value="true"/>
      <nvpair id="opt-policy" name="no-quorum-policy" value="stop"/>
      <nvpair id="opt-maintenance" name="maintenance-mode" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="n1"/>
    <node id="2" uname="n2"/>
    <node id="3" uname="n3"/>
  </nodes>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
    </primitive>
    <group id="g">
    <meta_attributes id="g-meta">
      <nvpair id="g-managed" name="is-managed" value="false"/>
    </meta_attributes>
    <primitive id="database" class="ocf" provider="sim" type="Work">
      <meta_attributes id="database-meta">
        <nvpair id="database-managed" name="is-managed" value="true"/>
      </meta_attributes>
      <operations>
        <op id="database-start" name="start" interval="0" timeout="60s"/>
        <op id="database-stop" name="stop" interval="0" timeout="60s"/>
      </operations>
    </primitive>
    </group>
    <primitive id="web" class="ocf" provider="sim" type="Work">
      <operations>
        <op id="web-monitor" name="monitor" interval="5s" timeout="20s"/>
      </operations>
    </primitive>
    <primitive id="media" class="ocf" provider="sim" type="Work">
      <operations>
        <op id="media-monitor" name="monitor" interval="5s" timeout="20s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="database-home" rsc="database" node="n1" score="50"/>
    <rsc_location id="web-home" rsc="web" node="n2" score="50"/>
    <rsc_location id="media-home" rsc="media" node="n3" score="50"/>
    <rsc_location id="fence-home" rsc="fence" node="n3" score="50"/>
    <rsc_location id="x-database-n1" rsc="database" node="n1" score="-INFINITY" resource-discovery="never"/>
    <rsc_location id="x-database-n2" rsc="database" node="n2" score="-INFINITY" resource-discovery="never"/>
    <rsc_location id="x-database-n3" rsc="database" node="n3" score="-INFINITY" resource-discovery="never"/>
  </constraints>
</configuration>
