<!-- No replica is promoted, although that is wanted: nothing is tolerated. -->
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
      <primitive id="vip" class="ocf" provider="heartbeat" type="Dummy"/>
      <bundle id="store">
        <podman image="store:1" replicas="3" promoted-max="1"/>
        <network control-port="3122"/>
        <primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/>
      </bundle>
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
cannot tolerate a node failure: resource vip is already down

Resources go down if
  nodes n1 and n2 fail: 1 resource down
    db: the remaining nodes have no quorum (1 of 3 votes)
  nodes n1 and n3 fail: 1 resource down
    db: the remaining nodes have no quorum (1 of 3 votes)
  nodes n2 and n3 fail: 1 resource down
    db: the remaining nodes have no quorum (1 of 3 votes)

The cluster is degraded if
  fence device power fails
    n1, n2, n3: no other fence device can fence this node
      if the node fails, its resources are not recovered
  node n1 fails: 1 resource degraded
    db: 2 of 3 instances remain
  node n2 fails: 1 resource degraded
    db: 2 of 3 instances remain
  node n3 fails: 1 resource degraded
    db: 2 of 3 instances remain
  resource store fails on its current node: 1 resource degraded
    db: 2 of 3 instances remain
  resource db fails on its current node: 1 resource degraded
    db: 2 of 3 instances remain
  node n1 is put in standby: 1 resource degraded
    db: 2 of 3 instances remain
  node n2 is put in standby: 1 resource degraded
    db: 2 of 3 instances remain
  node n3 is put in standby: 1 resource degraded
    db: 2 of 3 instances remain
-->
