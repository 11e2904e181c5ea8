<!-- A replica on a remote node is recovered on another one. -->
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
      <bundle id="web">
        <podman image="web:1" replicas="1"/>
        <network control-port="3122"/>
        <primitive id="nginx" class="ocf" provider="heartbeat" type="Dummy"/>
      </bundle>
    </resources>
    <constraints>
      <rsc_location id="web-where" rsc="web">
        <rule id="web-rule" score="-INFINITY">
          <expression id="web-r1" attribute="#uname" operation="ne" value="r1"/>
          <expression id="web-r2" attribute="#uname" operation="ne" value="r2"/>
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
tolerates 1 node failure

Resources go down if
  resource nginx fails on its current node: 1 resource down
    nginx: no node can run it
      on web-0, its fail count (INFINITY) has reached migration-threshold
  nodes n1 and n2 fail: 1 resource down
    nginx: the remaining nodes have no quorum (1 of 3 votes)
  nodes n1 and n3 fail: 1 resource down
    nginx: the remaining nodes have no quorum (1 of 3 votes)
  nodes n2 and n3 fail: 1 resource down
    nginx: the remaining nodes have no quorum (1 of 3 votes)
  nodes r1 and r2 fail: 1 resource down
    nginx: no node can run it
      r1 is down
      on n1, location web-where forbids it: #uname is n1, not r1 and #uname is
        n1, not r2
      on n2, location web-where forbids it: #uname is n2, not r1 and #uname is
        n2, not r2
      on n3, location web-where forbids it: #uname is n3, not r1 and #uname is
        n3, not r2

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
  node r2 fails
  node n1 is put in standby
  node n2 is put in standby
  node n3 is put in standby
  node r2 is put in standby

7 more scenarios without new findings; use -v to show them
-->
