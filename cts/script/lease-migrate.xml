<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="opt-self" name="self-fencing" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes>
    <node id="1" uname="n1"/>
    <node id="2" uname="n2"/>
    <node id="3" uname="n3"/>
  </nodes>
  <resources>
    <primitive id="web" class="ocf" provider="sim" type="Work">
      <meta_attributes id="web-meta">
        <nvpair id="web-migrate" name="allow-migrate" value="true"/>
      </meta_attributes>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="web-home" rsc="web" node="n2" score="50"/>
    <rsc_location id="web-next" rsc="web" node="n3" score="20"/>
  </constraints>
</configuration>
