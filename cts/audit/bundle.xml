<!-- A bundle is like a clone: a replica without a spare host is an instance less, whether or
     not the bundle has a primitive. One that has no host even now is no fault either. -->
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
      <bundle id="web">
        <podman image="web:1" replicas="3"/>
        <network ip-range-start="192.0.2.10"/>
        <primitive id="nginx" class="ocf" provider="heartbeat" type="Dummy"/>
      </bundle>
      <bundle id="cache">
        <podman image="cache:1" replicas="4"/>
      </bundle>
      <primitive id="vip" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_colocation id="vip-with-web" rsc="vip" with-rsc="web" score="INFINITY"/>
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
  nodes n1 and n2 fail: 3 resources down
    cache, vip, nginx: the remaining nodes have no quorum (1 of 3 votes)
  nodes n1 and n3 fail: 3 resources down
    cache, vip, nginx: the remaining nodes have no quorum (1 of 3 votes)
  nodes n2 and n3 fail: 3 resources down
    cache, vip, nginx: the remaining nodes have no quorum (1 of 3 votes)

The cluster is degraded if
  fence device power fails
    n1, n2, n3: no other fence device can fence this node
      if the node fails, its resources are not recovered
  node n2 fails: 2 resources degraded, 1 moved
    cache, nginx: 2 of 3 instances remain
  node n2 is put in standby: 2 resources degraded, 1 moved
    cache, nginx: 2 of 3 instances remain
  node n1 fails: 2 resources degraded
    cache, nginx: 2 of 3 instances remain
  node n3 fails: 2 resources degraded
    cache, nginx: 2 of 3 instances remain
  node n1 is put in standby: 2 resources degraded
    cache, nginx: 2 of 3 instances remain
  node n3 is put in standby: 2 resources degraded
    cache, nginx: 2 of 3 instances remain
  resource web fails on its current node: 1 resource degraded, 1 moved
    nginx: 2 of 3 instances remain
  resource nginx fails on its current node: 1 resource degraded
    nginx: 2 of 3 instances remain

2 more scenarios without new findings; use -v to show them
-->
