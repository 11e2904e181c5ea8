<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="lim" name="node-action-limit" value="1"/>
      <nvpair id="option" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3 n4 n5 r1"/>
      </instance_attributes>
    </primitive>
    <primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>
    <primitive id="database" class="ocf" provider="sim" type="Work"/>
    <primitive id="s1" class="ocf" provider="sim" type="Work">
      <meta_attributes id="web-meta">
        <nvpair id="web-migrate" name="allow-migrate" value="true"/>
      </meta_attributes>
    </primitive>
    <primitive id="s0" class="ocf" provider="sim" type="Work"/>
  </resources>
  <constraints>
    <rsc_location id="database-home" rsc="database" node="n2" score="100"/>
    <rsc_location id="web-home" rsc="s1" node="n3" score="100"/>
    <rsc_location id="r1-home" rsc="r1" node="n1" score="100"/>
    <rsc_location id="fence-home" rsc="fence" node="n1" score="100"/>
    <rsc_location id="s0-home" rsc="s0" node="r1" score="100"/>
    <rsc_location id="ban" rsc="s1" node="r1" score="-INFINITY"/>
  </constraints>
</configuration>
