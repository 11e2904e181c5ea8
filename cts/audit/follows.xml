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

Services are lost when
  node n3 is lost: 2 lost
    app: colocation app-with-disk holds it with disk, which is to run nowhere
      (on n1 location ban-disk-n1 forbids it)
    disk: no node can take it: n1: location ban-disk-n1 forbids it; n2: location
      ban-disk-n2 forbids it
  disk breaks where it runs: 2 lost
    app: colocation app-with-disk holds it with disk, which is to run nowhere
      (on n1 location ban-disk-n1 forbids it)
    disk: no node can take it: n1: location ban-disk-n1 forbids it; n2: location
      ban-disk-n2 forbids it; n3: it failed there fatally (migration-threshold)
  node n3 is in maintenance: 2 lost
    app: colocation app-with-disk holds it with disk, which is to run nowhere
      (on n1 location ban-disk-n1 forbids it)
    disk: no node can take it: n1: location ban-disk-n1 forbids it; n2: location
      ban-disk-n2 forbids it
  app breaks where it runs: 1 lost
    app: no node can take it: n1: colocation app-with-disk holds it with disk,
      which is to run on n3; n2: colocation app-with-disk holds it with disk,
      which is to run on n3; n3: it failed there fatally (migration-threshold)
  nodes n1 and n2 are lost: 2 lost
    app, disk: the nodes that are left have no quorum (1 of 3)

Something is less when
  fence device power does not work
    n1, n2, n3: nothing else can fence it: were it lost, its work would stay
      down

All runs on when
  node n1 is lost
  node n2 is lost
  node n1 is in maintenance
  node n2 is in maintenance

2 more tell nothing new; -v shows them
-->
