<configuration>
  <crm_config>
    <cluster_property_set id="window">
      <rule id-ref="window-rule"/>
      <nvpair id="window-fencing" name="stonith-enabled" value="false"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fh" name="pcmk_host_list" value="n1,n2,n3"/>
      </instance_attributes>
    </primitive>
    <primitive id="s0" class="ocf" provider="sim" type="Work"/>
  </resources>
  <constraints>
    <rsc_location id="prefer" rsc="s0" node="n2" score="100"/>
    <rsc_location id="timed" rsc="fence">
      <rule id="window-rule" score="INFINITY">
        <date_expression id="window-dates" operation="in_range"
                         start="2026-09-21 14:15:00Z" end="2026-09-21 14:20:00Z"/>
      </rule>
    </rsc_location>
  </constraints>
</configuration>
