<configuration>
  <crm_config/>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
    </primitive>
    <clone id="shops">
      <group id="shop">
        <primitive id="ip" class="ocf" provider="sim" type="Work"/>
        <primitive id="app" class="ocf" provider="sim" type="Work">
          <operations>
            <op id="app-monitor" name="monitor" interval="10s"/>
          </operations>
        </primitive>
      </group>
    </clone>
  </resources>
  <constraints/>
</configuration>
