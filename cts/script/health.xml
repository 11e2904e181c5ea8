<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="option" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
    </primitive>
    <group id="service">
      <primitive id="web" class="ocf" provider="sim" type="Work">
        <operations>
          <op id="web-start" name="start" interval="0" timeout="5s" on-fail="fence"/>
          <op id="web-monitor" name="monitor" interval="60s" on-fail="fence"/>
        </operations>
      </primitive>
      <primitive id="address" class="ocf" provider="sim" type="Work">
      </primitive>
    </group>
  </resources>
  <constraints>
    <rsc_location id="home" rsc="service" node="n2" score="100"/>
  </constraints>
</configuration>
