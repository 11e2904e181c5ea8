<!-- Only the replica on n1 may be promoted. What needs the promoted role goes down with it. -->
<cib validate-with="pacemaker-3.9" have-quorum="1" crm_feature_set="3.16.1"
     execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="o">
        <nvpair id="o-0" name="stonith-enabled" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1">
        <instance_attributes id="a1"><nvpair id="a1-0" name="master-db" value="10"/></instance_attributes>
      </node>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <primitive id="power" class="stonith" type="fence_dummy"/>
      <bundle id="store">
        <podman image="store:1" replicas="3" promoted-max="1"/>
        <network control-port="3122"/>
        <primitive id="db" class="ocf" provider="heartbeat" type="Dummy">
          <meta_attributes id="db-m"><nvpair id="db-m-0" name="container-attribute-target" value="host"/></meta_attributes>
        </primitive>
      </bundle>
      <primitive id="vip" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_colocation id="vip-with-store" rsc="vip" with-rsc="store" with-rsc-role="Promoted"
                      score="INFINITY"/>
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
  node n1 fails: 2 resources down
    db: no instance is promoted
    vip: no node can run it
      on n2, db:0's agent has not set a promotion score (attribute master-db)
      colocation vip-with-store keeps vip with store, which has no promoted
        instance
      on n3, db:0's agent has not set a promotion score (attribute master-db)
      colocation vip-with-store keeps vip with store, which has no promoted
        instance
  resource db fails on its current node: 2 resources down
    db: no instance is promoted
    vip: no node can run it
      on n1, db:0's agent has not set a promotion score (attribute master-db)
      colocation vip-with-store keeps vip with store, which has no promoted
        instance
      on n2, db:0's agent has not set a promotion score (attribute master-db)
      colocation vip-with-store keeps vip with store, which has no promoted
        instance
      on n3, db:0's agent has not set a promotion score (attribute master-db)
      colocation vip-with-store keeps vip with store, which has no promoted
        instance
  node n1 is put in standby: 2 resources down
    db: no instance is promoted
    vip: no node can run it
      on n2, db:0's agent has not set a promotion score (attribute master-db)
      colocation vip-with-store keeps vip with store, which has no promoted
        instance
      on n3, db:0's agent has not set a promotion score (attribute master-db)
      colocation vip-with-store keeps vip with store, which has no promoted
        instance
  resource vip fails on its current node: 1 resource down
    vip: no node can run it
      on n1, its fail count (INFINITY) has reached migration-threshold
      on n2, colocation vip-with-store keeps it with store, which is promoted on
        n1
      on n3, colocation vip-with-store keeps it with store, which is promoted on
        n1
  nodes n2 and n3 fail: 2 resources down
    db, vip: the remaining nodes have no quorum (1 of 3 votes)

The cluster is degraded if
  fence device power fails
    n1, n2, n3: no other fence device can fence this node
      if the node fails, its resources are not recovered
  node n2 fails: 1 resource degraded
    db: 2 of 3 instances remain
  node n3 fails: 1 resource degraded
    db: 2 of 3 instances remain
  resource store fails on its current node: 1 resource degraded
    db: 2 of 3 instances remain
  node n2 is put in standby: 1 resource degraded
    db: 2 of 3 instances remain
  node n3 is put in standby: 1 resource degraded
    db: 2 of 3 instances remain

2 more scenarios without new findings; use -v to show them
-->
