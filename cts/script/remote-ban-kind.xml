<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="option" name="self-fencing" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="r1" class="ocf" provider="pacemaker" type="remote">
    </primitive>
    <primitive id="s0" class="ocf" provider="sim" type="Work">
    </primitive>
    <primitive id="database" class="ocf" provider="sim" type="Work"/>
  </resources>
  <constraints>
    <rsc_location id="s0-r1" rsc="s0" node="r1" score="100"/>
    <rsc_location id="r1-n3" rsc="r1" node="n3" score="100"/>
    <rsc_location id="database-n3" rsc="database" node="n3" score="100"/>
    <rsc_location id="database-n1" rsc="database" node="n1" score="50"/>
    <rsc_location id="ban" rsc="database">
      <rule id="rule" score="-INFINITY">
        <expression id="kind" attribute="#kind" operation="ne" value="cluster"/>
      </rule>
    </rsc_location>
  </constraints>
</configuration>
