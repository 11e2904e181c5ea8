<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="option" name="self-fencing" value="true"/>
      <nvpair id="witness" name="self-fencing-witness" value="192.0.2.100"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="r1" class="ocf" provider="pacemaker" type="remote">
    </primitive>
    <primitive id="s0" class="ocf" provider="sim" type="Work">
      <operations>
        <op id="s0-stop" name="stop" interval="0" timeout="120s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="s0-r1" rsc="s0" node="r1" score="100"/>
    <rsc_location id="r1-n2" rsc="r1" node="n2" score="100"/>
  </constraints>
</configuration>
