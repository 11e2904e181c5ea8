<!-- Only two nodes hold a copy that may be promoted. When both are lost nobody
     can be; the clone itself goes on. -->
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
      <node id="4" uname="n4"/>
      <node id="5" uname="n5"/>
    </nodes>
    <resources>
      <primitive id="power" class="stonith" type="fence_dummy"/>
      <clone id="db-clone"><meta_attributes id="db-m"><nvpair id="db-m-0" name="promotable" value="true"/></meta_attributes><primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/></clone>
    </resources>
    <constraints>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online"
                join="member" expected="member">
      <transient_attributes id="1"><instance_attributes id="t1"><nvpair id="t1-0" name="master-db" value="100"/></instance_attributes></transient_attributes>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online"
                join="member" expected="member">
      <transient_attributes id="2"><instance_attributes id="t2"><nvpair id="t2-0" name="master-db" value="50"/></instance_attributes></transient_attributes>
    </node_state>
    <node_state id="3" uname="n3" in_ccm="true" crmd="online"
                join="member" expected="member"/>
    <node_state id="4" uname="n4" in_ccm="true" crmd="online"
                join="member" expected="member"/>
    <node_state id="5" uname="n5" in_ccm="true" crmd="online"
                join="member" expected="member"/>
  </status>
</cib>
<!-- what is said:
tolerates 1 node failure

Resources go down if
  nodes n1 and n2 fail: 1 resource down
    db: no instance is promoted

The cluster is degraded if
  fence device power fails
    n1, n2, n3, n4 and 1 more: no other fence device can fence this node
      if the node fails, its resources are not recovered
  node n1 fails: 1 resource degraded
    db: 4 of 5 instances remain
  node n2 fails: 1 resource degraded
    db: 4 of 5 instances remain
  node n3 fails: 1 resource degraded
    db: 4 of 5 instances remain
  node n4 fails: 1 resource degraded
    db: 4 of 5 instances remain
  node n5 fails: 1 resource degraded
    db: 4 of 5 instances remain
  resource db fails on its current node: 1 resource degraded
    db: 4 of 5 instances remain
  node n1 is put in standby: 1 resource degraded
    db: 4 of 5 instances remain
  node n2 is put in standby: 1 resource degraded
    db: 4 of 5 instances remain
  node n3 is put in standby: 1 resource degraded
    db: 4 of 5 instances remain
  node n4 is put in standby: 1 resource degraded
    db: 4 of 5 instances remain
  node n5 is put in standby: 1 resource degraded
    db: 4 of 5 instances remain

9 more scenarios without new findings; use -v to show them
-->
