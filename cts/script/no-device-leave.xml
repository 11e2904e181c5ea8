<configuration>
  <crm_config>
    <cluster_property_set id="i1">
      <nvpair id="i2" name="batch-limit" value="0"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="s0" class="ocf" provider="sim" type="Work"/>
  </resources>
  <constraints>
    <rsc_location id="i0" rsc="s0" node="n2" score="100"/>
  </constraints>
  <rsc_defaults/>
</configuration>
