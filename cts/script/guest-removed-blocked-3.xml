<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="options-self-fencing" name="self-fencing" value="false"/>
      <nvpair id="options-maintenance-mode" name="maintenance-mode" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fp-pcmk_host_list" name="pcmk_host_list" value="n1 n2 n3 r1 r2"/>
      </instance_attributes>
    </primitive>
    <primitive id="s0" class="ocf" provider="sim" type="Work"/>
  </resources>
  <constraints/>
</configuration>
