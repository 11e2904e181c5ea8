<!-- Three services of six units on nodes of ten: two never fit on one node, so
     each node that is lost takes its service with it. -->
<cib validate-with="pacemaker-3.9" have-quorum="1" crm_feature_set="3.16.1"
     execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="o">
        <nvpair id="o-0" name="stonith-enabled" value="true"/>
        <nvpair id="o-1" name="placement-strategy" value="balanced"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"><utilization id="n1-u"><nvpair id="n1-u-0" name="memory" value="10"/></utilization></node>
      <node id="2" uname="n2"><utilization id="n2-u"><nvpair id="n2-u-0" name="memory" value="10"/></utilization></node>
      <node id="3" uname="n3"><utilization id="n3-u"><nvpair id="n3-u-0" name="memory" value="10"/></utilization></node>
    </nodes>
    <resources>
      <primitive id="power" class="stonith" type="fence_dummy"/>
      <primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><utilization id="a-u"><nvpair id="a-u-0" name="memory" value="6"/></utilization></primitive>
      <primitive id="b" class="ocf" provider="heartbeat" type="Dummy"><utilization id="b-u"><nvpair id="b-u-0" name="memory" value="6"/></utilization></primitive>
      <primitive id="c" class="ocf" provider="heartbeat" type="Dummy"><utilization id="c-u"><nvpair id="c-u-0" name="memory" value="6"/></utilization></primitive>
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
cannot tolerate a node failure: c is not recovered if n1 fails

Resources go down if
  node n1 fails: 1 resource down, 2 moved
    c: no node can run it
      on n2, it needs memory=6 but the free capacity is 4
      on n3, it needs memory=6 but the free capacity is 4
    a: would be moved only to rebalance the cluster; set resource-stickiness=1
      to keep it in place
  node n2 fails: 1 resource down, 2 moved
    c: no node can run it
      on n1, it needs memory=6 but the free capacity is 4
      on n3, it needs memory=6 but the free capacity is 4
  node n1 is put in standby: 1 resource down, 2 moved
    c: no node can run it
      on n2, it needs memory=6 but the free capacity is 4
      on n3, it needs memory=6 but the free capacity is 4
  node n2 is put in standby: 1 resource down, 2 moved
    c: no node can run it
      on n1, it needs memory=6 but the free capacity is 4
      on n3, it needs memory=6 but the free capacity is 4
  node n3 fails: 1 resource down, 1 moved
    c: no node can run it
      on n1, it needs memory=6 but the free capacity is 4
      on n2, it needs memory=6 but the free capacity is 4
  node n3 is put in standby: 1 resource down, 1 moved
    c: no node can run it
      on n1, it needs memory=6 but the free capacity is 4
      on n2, it needs memory=6 but the free capacity is 4
  resource c fails on its current node: 1 resource down
    c: no node can run it
      on n1, its fail count (INFINITY) has reached migration-threshold
      on n2, it needs memory=6 but the free capacity is 4
      on n3, it needs memory=6 but the free capacity is 4

The cluster is degraded if
  fence device power fails
    n1, n2, n3: no other fence device can fence this node
      if the node fails, its resources are not recovered

5 more scenarios without new findings; use -v to show them
-->
