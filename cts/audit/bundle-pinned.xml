<!-- A single replica moves to another host, unless it may run on only one. -->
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
      <bundle id="free">
        <podman image="free:1" replicas="1"/>
        <network control-port="3122"/>
        <primitive id="app" class="ocf" provider="heartbeat" type="Dummy"/>
      </bundle>
      <bundle id="tied">
        <podman image="tied:1" replicas="1"/>
        <network control-port="3123"/>
        <primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/>
      </bundle>
      <bundle id="bare">
        <podman image="bare:1" replicas="1"/>
      </bundle>
    </resources>
    <constraints>
      <rsc_location id="tied-not-n2" rsc="tied" node="n2" score="-INFINITY"/>
      <rsc_location id="tied-not-n3" rsc="tied" node="n3" score="-INFINITY"/>
      <rsc_location id="bare-not-n1" rsc="bare" node="n1" score="-INFINITY"/>
      <rsc_location id="bare-not-n3" rsc="bare" node="n3" score="-INFINITY"/>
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
  node n2 fails: 1 resource down, 1 moved
    bare: no node can run it
      on n1, location bare-not-n1 forbids it
      on n3, location bare-not-n3 forbids it
  node n2 is put in standby: 1 resource down, 1 moved
    bare: no node can run it
      on n1, location bare-not-n1 forbids it
      on n3, location bare-not-n3 forbids it
  node n1 fails: 1 resource down
    db: no node can run it
      on n2, location tied-not-n2 forbids it
      on n3, location tied-not-n3 forbids it
  resource app fails on its current node: 1 resource down
    app: no node can run it
      on free-0, its fail count (INFINITY) has reached migration-threshold
  resource tied fails on its current node: 1 resource down
    db: no node can run it
      on n1, its fail count (INFINITY) has reached migration-threshold
      on n2, location tied-not-n2 forbids it
      on n3, location tied-not-n3 forbids it
  resource db fails on its current node: 1 resource down
    db: no node can run it
      on tied-0, its fail count (INFINITY) has reached migration-threshold
  resource bare fails on its current node: 1 resource down
    bare: no node can run it
      on n1, location bare-not-n1 forbids it
      on n2, its fail count (INFINITY) has reached migration-threshold
      on n3, location bare-not-n3 forbids it
  node n1 is put in standby: 1 resource down
    db: no node can run it
      on n2, location tied-not-n2 forbids it
      on n3, location tied-not-n3 forbids it

The cluster is degraded if
  fence device power fails
    n1, n2, n3: no other fence device can fence this node
      if the node fails, its resources are not recovered

All resources remain available if
  node n3 fails
  node n3 is put in standby

4 more scenarios without new findings; use -v to show them
-->
