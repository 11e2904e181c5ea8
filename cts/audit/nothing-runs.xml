<!-- Without a fence device nothing starts, so no event can take anything away:
     that is no strength. -->
<cib validate-with="pacemaker-3.9" have-quorum="1" crm_feature_set="3.16.1"
     execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="o">
        <nvpair id="o-0" name="stonith-enabled" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="ban-web-n1" rsc="web" node="n1" score="-INFINITY"/>
      <rsc_location id="ban-web-n3" rsc="web" node="n3" score="-INFINITY"/>
      <rsc_location id="db-at" rsc="db" node="n1" score="10"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online"
                join="member" expected="member"/>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online"
                join="member" expected="member"/>
    <node_state id="3" uname="n3" in_ccm="true" crmd="online"
                join="member" expected="member"/>
  </status>
</cib>
<!-- what is said:
cannot tolerate a node failure: resource web is already down

Recovery is not guaranteed if
  node n1 fails
    not tolerated: n1 cannot be fenced (no fence device is configured for the node)
  node n2 fails
    not tolerated: n2 cannot be fenced (no fence device is configured for the node)
  node n3 fails
    not tolerated: n3 cannot be fenced (no fence device is configured for the node)

These events would cause no additional resource outage:
  node n1 is put in standby
  node n2 is put in standby
  node n3 is put in standby

3 more scenarios without new findings; use -v to show them
-->
