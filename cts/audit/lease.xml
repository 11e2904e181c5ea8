<!-- Three armed nodes need no device. The last node, and every node in a long outage, resets. -->
<cib validate-with="pacemaker-3.9" have-quorum="1" crm_feature_set="3.16.1"
     execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="o">
        <nvpair id="o-0" name="self-fencing" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1"><instance_attributes id="status-1">
        <nvpair id="status-1-0" name="#lease" value="armed 3000 4188"/>
      </instance_attributes></transient_attributes>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2"><instance_attributes id="status-2">
        <nvpair id="status-2-0" name="#lease" value="armed 3000 4188"/>
      </instance_attributes></transient_attributes>
    </node_state>
    <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="3"><instance_attributes id="status-3">
        <nvpair id="status-3-0" name="#lease" value="armed 3000 4188"/>
      </instance_attributes></transient_attributes>
    </node_state>
  </status>
</cib>
<!-- what is said:
tolerates 1 node failure

Resources go down if
  nodes n1 and n2 fail: 2 resources down
    db, web: the remaining nodes have no quorum (1 of 3 votes)
  nodes n1 and n3 fail: 2 resources down
    db, web: n2 loses its lease and resets itself
  nodes n2 and n3 fail: 2 resources down
    db, web: n1 loses its lease and resets itself
  the whole network fails for more than 3 s: 2 resources down
    db, web: n1, n2 lose their leases and reset themselves
    the resources start again when the nodes have rebooted; to survive a longer
      outage at the price of a slower failover, raise self-fencing-outage

All resources remain available if
  node n1 fails: 2 resources moved
    db: would be moved only to rebalance the cluster; set resource-stickiness=1
      to keep it in place
  node n1 is put in standby: 2 resources moved
  node n2 fails: 1 resource moved
  node n2 is put in standby: 1 resource moved
  node n3 fails
  node n3 is put in standby

2 more scenarios without new findings; use -v to show them
-->
