<configuration>
  <crm_config/>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
    </primitive>
    <group id="shop">
      <primitive id="app" class="ocf" provider="heartbeat" type="Work">
        <instance_attributes id="app-params">
          <nvpair id="app-path" name="path" value="wrong"/>
        </instance_attributes>
        <operations>
          <op id="app-monitor" name="monitor" interval="10s"/>
        </operations>
      </primitive>
    </group>
  </resources>
  <constraints>
    <rsc_location id="home" rsc="shop" node="n2" score="100"/>
    <rsc_location id="away" rsc="app" node="n3" score="-INFINITY" resource-discovery="never"/>
  </constraints>
</configuration>
