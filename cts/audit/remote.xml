<!-- Remote nodes fail like members, but have no vote. A connection is no service: when its member
     fails, what runs on the remote node is not touched. -->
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
      <primitive id="power" class="stonith" type="fence_dummy"/>
      <primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>
      <primitive id="r2" class="ocf" provider="pacemaker" type="remote"/>
      <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="web-where" rsc="web">
        <rule id="web-rule" score="-INFINITY">
          <expression id="web-r1" attribute="#uname" operation="ne" value="r1"/>
          <expression id="web-r2" attribute="#uname" operation="ne" value="r2"/>
        </rule>
      </rsc_location>
      <rsc_location id="db-where" rsc="db">
        <rule id="db-rule" score="-INFINITY">
          <expression id="db-r2" attribute="#uname" operation="ne" value="r2"/>
        </rule>
      </rsc_location>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="d"><nvpair id="d-0" name="resource-stickiness" value="1"/></meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
    <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"/>
  </status>
</cib>
<!-- what is said:
cannot tolerate a node failure: db is not recovered if r2 fails

Resources go down if
  node r2 fails: 1 resource down
    db: no node can run it
      r2 is down
      on n1, location db-where forbids it: #uname is n1, not r2
      on n2, location db-where forbids it: #uname is n2, not r2
      on n3, location db-where forbids it: #uname is n3, not r2
      1 more node is not listed
  resource db fails on its current node: 1 resource down
    db: no node can run it
      on r2, its fail count (INFINITY) has reached migration-threshold
      on n1, location db-where forbids it: #uname is n1, not r2
      on n2, location db-where forbids it: #uname is n2, not r2
      on n3, location db-where forbids it: #uname is n3, not r2
      1 more node is not listed
  node r2 is put in standby: 1 resource down
    db: no node can run it
      on n1, location db-where forbids it: #uname is n1, not r2
      on n2, location db-where forbids it: #uname is n2, not r2
      on n3, location db-where forbids it: #uname is n3, not r2
      on r1, location db-where forbids it: #uname is r1, not r2
  nodes n1 and n2 fail: 2 resources down
    db, web: the remaining nodes have no quorum (1 of 3 votes)
  nodes n1 and n3 fail: 2 resources down
    db, web: the remaining nodes have no quorum (1 of 3 votes)
  nodes n2 and n3 fail: 2 resources down
    db, web: the remaining nodes have no quorum (1 of 3 votes)

The cluster is degraded if
  fence device power fails
    n1, n2, n3, r1 and 1 more: no other fence device can fence this node
      if the node fails, its resources are not recovered

All resources remain available if
  node r1 fails: 1 resource moved
  node r1 is put in standby: 1 resource moved
  node n1 fails
  node n2 fails
  node n3 fails
  node n1 is put in standby
  node n2 is put in standby
  node n3 is put in standby

8 more scenarios without new findings; use -v to show them
-->
