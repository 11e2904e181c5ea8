<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="options-self-fencing" name="self-fencing" value="false"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fp-pcmk_host_list" name="pcmk_host_list" value="n1 n2 n3 r1 r2"/>
      </instance_attributes>
    </primitive>
    <primitive id="db" class="ocf" provider="sim" type="Work">
      <meta_attributes id="db-meta">
        <nvpair id="db-maintenance" name="maintenance" value="true"/>
      </meta_attributes>
    </primitive>
    <primitive id="s0" class="ocf" provider="sim" type="Work"/>
  </resources>
  <constraints>
    <rsc_location id="l0" rsc="db" node="n1" score="100"/>
    <rsc_location id="ban" rsc="db" resource-discovery="never">
      <rule id="ban-rule" score="-INFINITY">
        <expression id="ban-0" attribute="#uname" operation="defined"/>
      </rule>
    </rsc_location>
  </constraints>
</configuration>
