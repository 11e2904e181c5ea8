<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="opt-fencing" name="stonith-enabled" value="false"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="n1"/>
    <node id="2" uname="n2"/>
    <node id="3" uname="n3"/>
  </nodes>
  <resources>
    <primitive id="web" class="ocf" provider="sim" type="Work">
      <operations>
        <op id="web-probe" name="monitor" interval="0" on-fail="ignore"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="web-home" rsc="web" node="n2" score="50"/>
  </constraints>
</configuration>
