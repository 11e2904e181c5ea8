<!-- Of three nodes two must be left: what is lost with two is not the
     resources' fault, and the sentence says so. -->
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
      <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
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
tolerates 1 node failure

Resources go down if
  nodes n1 and n2 fail: 1 resource down
    web: the remaining nodes have no quorum (1 of 3 votes)
  nodes n1 and n3 fail: 1 resource down
    web: the remaining nodes have no quorum (1 of 3 votes)
  nodes n2 and n3 fail: 1 resource down
    web: the remaining nodes have no quorum (1 of 3 votes)

The cluster is degraded if
  fence device power fails
    n1, n2, n3: no other fence device can fence this node
      if the node fails, its resources are not recovered

All resources remain available if
  node n1 fails: 1 resource moved
    web: would be moved only to rebalance the cluster; set resource-stickiness=1
      to keep it in place
  node n2 fails: 1 resource moved
  node n1 is put in standby: 1 resource moved
  node n2 is put in standby: 1 resource moved
  node n3 fails
  node n3 is put in standby

1 more scenario without new findings; use -v to show it
-->
