<!-- A guest fails with its virtual machine. What runs inside is back when that is, so db is lost
     with n1, which is the only host of its machine. -->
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
      <primitive id="vm1" class="ocf" provider="heartbeat" type="Dummy">
        <meta_attributes id="vm1-m"><nvpair id="vm1-m-0" name="remote-node" value="g1"/></meta_attributes>
      </primitive>
      <primitive id="vm2" class="ocf" provider="heartbeat" type="Dummy">
        <meta_attributes id="vm2-m"><nvpair id="vm2-m-0" name="remote-node" value="g2"/></meta_attributes>
      </primitive>
      <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="web-where" rsc="web">
        <rule id="web-rule" score="-INFINITY">
          <expression id="web-g1" attribute="#uname" operation="ne" value="g1"/>
        </rule>
      </rsc_location>
      <rsc_location id="db-where" rsc="db">
        <rule id="db-rule" score="-INFINITY">
          <expression id="db-g2" attribute="#uname" operation="ne" value="g2"/>
        </rule>
      </rsc_location>
      <rsc_location id="vm2-where" rsc="vm2">
        <rule id="vm2-rule" score="-INFINITY">
          <expression id="vm2-n1" attribute="#uname" operation="ne" value="n1"/>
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
cannot tolerate a node failure: db is not recovered if n1 fails

Resources go down if
  node n1 fails: 2 resources down, 1 moved
    db: no node can run it
      g2 is down
      on g1, location db-where forbids it: #uname is g1, not g2
      on n2, location db-where forbids it: #uname is n2, not g2
      on n3, location db-where forbids it: #uname is n3, not g2
    vm2: no node can run it
      on g1, location vm2-where forbids it: #uname is g1, not n1 and this type
        of resource cannot run on a remote node
      on n2, location vm2-where forbids it: #uname is n2, not n1
      on n3, location vm2-where forbids it: #uname is n3, not n1
  node n1 is put in standby: 2 resources down, 1 moved
    db: no node can run it
      g2 is down
      on g1, location db-where forbids it: #uname is g1, not g2
      on n2, location db-where forbids it: #uname is n2, not g2
      on n3, location db-where forbids it: #uname is n3, not g2
    vm2: no node can run it
      on g1, location vm2-where forbids it: #uname is g1, not n1 and this type
        of resource cannot run on a remote node
      on n2, location vm2-where forbids it: #uname is n2, not n1
      on n3, location vm2-where forbids it: #uname is n3, not n1
  resource vm2 fails on its current node: 2 resources down
    db: no node can run it
      g2 is down
      on g1, location db-where forbids it: #uname is g1, not g2
      on n1, location db-where forbids it: #uname is n1, not g2
      on n2, location db-where forbids it: #uname is n2, not g2
      1 more node is not listed
    vm2: no node can run it
      on g1, location vm2-where forbids it: #uname is g1, not n1 and this type
        of resource cannot run on a remote node
      on n1, its fail count (INFINITY) has reached migration-threshold
      on n2, location vm2-where forbids it: #uname is n2, not n1
      on n3, location vm2-where forbids it: #uname is n3, not n1
  resource web fails on its current node: 1 resource down
    web: no node can run it
      on g1, its fail count (INFINITY) has reached migration-threshold
      on g2, location web-where forbids it: #uname is g2, not g1
      on n1, location web-where forbids it: #uname is n1, not g1
      on n2, location web-where forbids it: #uname is n2, not g1
      1 more node is not listed
  resource db fails on its current node: 1 resource down
    db: no node can run it
      on g2, its fail count (INFINITY) has reached migration-threshold
      on g1, location db-where forbids it: #uname is g1, not g2
      on n1, location db-where forbids it: #uname is n1, not g2
      on n2, location db-where forbids it: #uname is n2, not g2
      1 more node is not listed
  nodes n2 and n3 fail: 4 resources down
    db, vm1, vm2, web: the remaining nodes have no quorum (1 of 3 votes)

The cluster is degraded if
  fence device power fails
    n1, n2, n3: no other fence device can fence this node
      if the node fails, its resources are not recovered

All resources remain available if
  node n2 fails
  node n3 fails
  node n2 is put in standby
  node n3 is put in standby

3 more scenarios without new findings; use -v to show them
-->
