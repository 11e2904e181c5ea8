<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="o" name="self-fencing" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="s0" class="ocf" provider="sim" type="Work">
      <meta_attributes id="s0-mm">
        <nvpair id="t" name="target-role" value="Started"/>
      </meta_attributes>
      <operations>
        <op id="st" name="stop" interval="0" timeout="1ms"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="b" rsc="s0" node="n2" score="-INFINITY"/>
  </constraints>
</configuration>
