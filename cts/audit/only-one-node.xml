<!-- Bans that were added one by one may leave a single node: nothing shows that
     until the node is lost. -->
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
      <primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="ban-web-n1" rsc="web" node="n1" score="-INFINITY"/>
      <rsc_location id="ban-web-n3" rsc="web" node="n3" score="-INFINITY"/>
      <rsc_location id="db-at" rsc="db" node="n1" score="10"/>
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
cannot tolerate a node failure: web is not recovered if n2 fails

Resources go down if
  node n2 fails: 1 resource down
    web: no node can run it
      on n1, location ban-web-n1 forbids it
      on n3, location ban-web-n3 forbids it
  resource web fails on its current node: 1 resource down
    web: no node can run it
      on n1, location ban-web-n1 forbids it
      on n2, its fail count (INFINITY) has reached migration-threshold
      on n3, location ban-web-n3 forbids it
  node n2 is put in standby: 1 resource down
    web: no node can run it
      on n1, location ban-web-n1 forbids it
      on n3, location ban-web-n3 forbids it
  nodes n1 and n3 fail: 2 resources down
    db, web: the remaining nodes have no quorum (1 of 3 votes)

The cluster is degraded if
  fence device power fails
    n1, n2, n3: no other fence device can fence this node
      if the node fails, its resources are not recovered

All resources remain available if
  node n1 fails: 1 resource moved
  node n1 is put in standby: 1 resource moved
  node n3 fails
  node n3 is put in standby

3 more scenarios without new findings; use -v to show them
-->
