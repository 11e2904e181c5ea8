<!-- With a device and a lease, either can fail. The second loss of four resets the rest. -->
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
      <node id="4" uname="n4"/>
    </nodes>
    <resources>
      <primitive id="power" class="stonith" type="fence_dummy"/>
      <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1"><instance_attributes id="status-1">
        <nvpair id="status-1-0" name="#lease" value="armed 3000 4188"/>
        <nvpair id="status-1-1" name="#lease-missing" value="n4: no answer"/>
      </instance_attributes></transient_attributes>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2"><instance_attributes id="status-2">
        <nvpair id="status-2-0" name="#lease" value="armed 3000 4188"/>
        <nvpair id="status-2-1" name="#lease-missing" value="n4: no answer"/>
      </instance_attributes></transient_attributes>
    </node_state>
    <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="3"><instance_attributes id="status-3">
        <nvpair id="status-3-0" name="#lease" value="armed 3000 4188"/>
        <nvpair id="status-3-1" name="#lease-missing" value="n4: no answer"/>
      </instance_attributes></transient_attributes>
    </node_state>
    <node_state id="4" uname="n4" in_ccm="false" crmd="offline" join="down" expected="down"/>
  </status>
</cib>
<!-- what is said:
cannot tolerate a node failure: if n1 fails, then n2, n3 lose their leases and reset themselves

Resources go down if
  node n1 fails: 2 resources down
    db, web: n2, n3 lose their leases and reset themselves
  node n2 fails: 2 resources down
    db, web: the remaining nodes have no quorum (2 of 4 votes)
  node n3 fails: 2 resources down
    db, web: the remaining nodes have no quorum (2 of 4 votes)
  the whole network fails for more than 3 s: 2 resources down
    db, web: n2, n3 lose their leases and reset themselves
    the resources start again when the nodes have rebooted; to survive a longer
      outage at the price of a slower failover, raise self-fencing-outage

The cluster is degraded if
  fence device power fails
    n1, n4: no other fence device can fence this node
      if the node fails, its resources are not recovered

All resources remain available if
  node n1 is put in standby: 1 resource moved
  node n2 is put in standby: 1 resource moved
  node n3 is put in standby: 1 resource moved

5 more scenarios without new findings; use -v to show them
-->
