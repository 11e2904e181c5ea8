<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="opt-fencing" name="stonith-enabled" value="true"/>
      <nvpair id="opt-policy" name="no-quorum-policy" value="stop"/>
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
    <primitive id="database" class="ocf" provider="sim" type="Work">
      <operations>
        <op id="database-start" name="start" interval="0" timeout="60s"/>
        <op id="database-stop" name="stop" interval="0" timeout="60s"/>
      </operations>
    </primitive>
    <primitive id="web" class="ocf" provider="sim" type="Work">
      <meta_attributes id="web-meta">
        <nvpair id="web-p" name="priority" value="0"/>
      </meta_attributes>
      <operations>
        <op id="web-start" name="start" interval="0" timeout="20s"/>
        <op id="web-stop" name="stop" interval="0" timeout="20s"/>
        <op id="web-monitor" name="monitor" interval="5s" timeout="20s"/>
      </operations>
    </primitive>
    <primitive id="media" class="ocf" provider="sim" type="Work">
      <operations>
        <op id="media-start" name="start" interval="0" timeout="20s"/>
        <op id="media-stop" name="stop" interval="0" timeout="20s"/>
        <op id="media-monitor" name="monitor" interval="5s" timeout="20s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="database-home" rsc="database" node="n1" score="50"/>
    <rsc_location id="web-home" rsc="web" node="n2" score="50"/>
    <rsc_location id="media-home" rsc="media" node="n3" score="50"/>
    <rsc_location id="fence-home" rsc="fence" node="n1" score="50"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="defaults">
      <nvpair id="default-migrate" name="allow-migrate" value="true"/>
    </meta_attributes>
  </rsc_defaults>
</configuration>
