<configuration>
  <crm_config/>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
    </primitive>
    <primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>
    <primitive id="s0" class="ocf" provider="sim" type="Work"/>
    <bundle id="box">
      <podman image="box" replicas="1"/>
      <network control-port="3122"/>
      <primitive id="inner" class="ocf" provider="sim" type="Work"/>
    </bundle>
  </resources>
  <constraints>
    <rsc_location id="s0-r1" rsc="s0" node="r1" score="100"/>
    <rsc_location id="box-r1" rsc="box" node="r1" score="-INFINITY"/>
  </constraints>
</configuration>
