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
      <primitive id="ip" class="ocf" provider="sim" type="Work"/>
      <primitive id="app" class="ocf" provider="sim" type="Work">
        <instance_attributes id="app-params">
          <nvpair id="app-path" name="path" value="wrong"/>
        </instance_attributes>
        <operations>
          <op id="app-monitor" name="monitor" interval="10s" on-fail="fence"/>
          <op id="app-start" name="start" interval="0" on-fail="fence"/>
          <op id="app-stop" name="stop" interval="0" on-fail="fence"/>
        </operations>
      </primitive>
    </group>
  </resources>
  <constraints/>
</configuration>
