<!-- What must be where something else is is lost with it, though it could run
     anywhere itself. -->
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
      <primitive id="disk" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="app" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="ban-disk-n1" rsc="disk" node="n1" score="-INFINITY"/>
      <rsc_location id="ban-disk-n2" rsc="disk" node="n2" score="-INFINITY"/>
      <rsc_colocation id="app-with-disk" rsc="app" with-rsc="disk" score="INFINITY"/>
      <rsc_order id="disk-then-app" first="disk" then="app"/>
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
cannot tolerate a node failure: app is not recovered if n3 fails

Resources go down if
  node n3 fails: 2 resources down
    app: disk: on n1, location ban-disk-n1 forbids it
      colocation app-with-disk keeps app with disk, which cannot run
    disk: no node can run it
      on n1, location ban-disk-n1 forbids it
      on n2, location ban-disk-n2 forbids it
  resource disk fails on its current node: 2 resources down
    app: disk: on n1, location ban-disk-n1 forbids it
      colocation app-with-disk keeps app with disk, which cannot run
    disk: no node can run it
      on n1, location ban-disk-n1 forbids it
      on n2, location ban-disk-n2 forbids it
      on n3, its fail count (INFINITY) has reached migration-threshold
  node n3 is put in standby: 2 resources down
    app: disk: on n1, location ban-disk-n1 forbids it
      colocation app-with-disk keeps app with disk, which cannot run
    disk: no node can run it
      on n1, location ban-disk-n1 forbids it
      on n2, location ban-disk-n2 forbids it
  resource app fails on its current node: 1 resource down
    app: no node can run it
      on n1, colocation app-with-disk keeps it with disk, which is placed on n3
      on n2, colocation app-with-disk keeps it with disk, which is placed on n3
      on n3, its fail count (INFINITY) has reached migration-threshold
  nodes n1 and n2 fail: 2 resources down
    app, disk: the remaining nodes have no quorum (1 of 3 votes)

The cluster is degraded if
  fence device power fails
    n1, n2, n3: no other fence device can fence this node
      if the node fails, its resources are not recovered

All resources remain available if
  node n1 fails
  node n2 fails
  node n1 is put in standby
  node n2 is put in standby

2 more scenarios without new findings; use -v to show them
-->
