<!-- Of two disks one grants a lease, but both must prove its expiry. -->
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
    </nodes>
    <resources>
      <primitive id="sbd" class="stonith" type="fence_sbd">
        <instance_attributes id="sbd-i">
          <nvpair id="sbd-d" name="devices" value="/dev/sdb,/dev/sdc"/>
        </instance_attributes>
      </primitive>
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
  </status>
</cib>
<!-- what is said:
tolerates 1 node failure

Resources go down if
  the whole network and the SBD disks fail for more than 3 s: 2 resources down
    db, web: n1, n2 lose their leases and reset themselves
    the resources start again when the nodes have rebooted; to survive a longer
      outage at the price of a slower failover, raise self-fencing-outage

The cluster is degraded if
  SBD disk /dev/sdb fails
    n1, n2: self-fencing of the node becomes unavailable
      if the node fails, its resources are not recovered
  SBD disk /dev/sdc fails
    n1, n2: self-fencing of the node becomes unavailable
      if the node fails, its resources are not recovered

All resources remain available if
  node n1 fails: 1 resource moved
  node n2 fails: 1 resource moved
  node n1 is put in standby: 1 resource moved
  node n2 is put in standby: 1 resource moved

2 more scenarios without new findings; use -v to show them
-->
