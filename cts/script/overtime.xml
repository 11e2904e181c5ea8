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
    <primitive id="advised" class="ocf" provider="sim" type="Patient"/>
    <primitive id="long" class="ocf" provider="sim" type="Work">
      <operations><op id="long-stop" name="stop" interval="0" timeout="300s"/></operations>
    </primitive>
    <primitive id="short" class="ocf" provider="sim" type="Patient">
      <operations><op id="short-stop" name="stop" interval="0" timeout="30s"/></operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="advised-home" rsc="advised" node="n1" score="INFINITY"/>
    <rsc_location id="long-home" rsc="long" node="n1" score="INFINITY"/>
    <rsc_location id="short-home" rsc="short" node="n2" score="INFINITY"/>
  </constraints>
</configuration>
