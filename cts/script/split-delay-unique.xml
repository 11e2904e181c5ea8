<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="opt-fencing" name="stonith-enabled" value="true"/>
      <nvpair id="opt-delay" name="priority-fencing-delay" value="5s"/>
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
    <clone id="webs">
      <meta_attributes id="webs-meta">
        <nvpair id="webs-unique" name="globally-unique" value="true"/>
        <nvpair id="webs-prio" name="priority" value="10"/>
        <nvpair id="webs-node-max" name="clone-node-max" value="2"/>
      </meta_attributes>
      <primitive id="web" class="ocf" provider="sim" type="Work"/>
    </clone>
  </resources>
  <constraints>
    <rsc_location id="webs-ban" rsc="webs" node="n1" score="-INFINITY"/>
  </constraints>
</configuration>
