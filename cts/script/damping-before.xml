<configuration>
  <crm_config/>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_muster_lab"/>
    <primitive id="database" class="ocf" provider="sim" type="Work"/>
    <primitive id="web" class="ocf" provider="sim" type="Work"/>
  </resources>
  <constraints/>
</configuration>
