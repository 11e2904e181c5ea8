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

Services are lost when
  node n1 is lost: 1 lost, 2 moved
    c: no node can take it: n2: it needs memory 6 and 4 is left; n3: it needs
      memory 6 and 4 is left
    a: moved as well, though well where it is: keep it there with
      resource-stickiness=1
  node n2 is lost: 1 lost, 2 moved
    c: no node can take it: n1: it needs memory 6 and 4 is left; n3: it needs
      memory 6 and 4 is left
  node n1 is in maintenance: 1 lost, 2 moved
    c: no node can take it: n2: it needs memory 6 and 4 is left; n3: it needs
      memory 6 and 4 is left
  node n2 is in maintenance: 1 lost, 2 moved
    c: no node can take it: n1: it needs memory 6 and 4 is left; n3: it needs
      memory 6 and 4 is left
  node n3 is lost: 1 lost, 1 moved
    c: no node can take it: n1: it needs memory 6 and 4 is left; n2: it needs
      memory 6 and 4 is left
  node n3 is in maintenance: 1 lost, 1 moved
    c: no node can take it: n1: it needs memory 6 and 4 is left; n2: it needs
      memory 6 and 4 is left
  c breaks where it runs: 1 lost
    c: no node can take it: n1: it failed there fatally (migration-threshold);
      n2: it needs memory 6 and 4 is left; n3: it needs memory 6 and 4 is left

Something is less when
  fence device power does not work
    n1, n2, n3: nothing else can fence it: were it lost, its work would stay
      down

5 more tell nothing new; -v shows them
-->
