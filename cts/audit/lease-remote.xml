<!-- An armed remote node resets in a network outage that outlasts its own lease. -->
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
      <primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>
      <primitive id="vip" class="ocf" provider="muster" type="ip">
        <instance_attributes id="p"><nvpair id="p-0" name="ip" value="192.0.2.9"/></instance_attributes>
      </primitive>
    </resources>
    <constraints><rsc_location id="l" rsc="vip" node="r1" score="100"/></constraints>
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
    <node_state id="r1" uname="r1" remote_node="true" muster-armed="true"/>
  </status>
</cib>
<!-- what is said:
tolerates 1 node failure

Resources go down if
  nodes n1 and n2 fail: 1 resource down
    vip: the remaining nodes have no quorum (1 of 3 votes)
  nodes n1 and n3 fail: 1 resource down
    vip: the remaining nodes have no quorum (1 of 3 votes)
  nodes n2 and n3 fail: 1 resource down
    vip: the remaining nodes have no quorum (1 of 3 votes)
  the whole network fails for more than 30 s: 1 resource down
    vip: r1 loses its lease and resets itself
    the resources start again when the nodes have rebooted; to survive a longer
      outage at the price of a slower failover, raise self-fencing-outage

All resources remain available if
  node r1 fails: 1 resource moved
  node r1 is put in standby: 1 resource moved
  node n1 fails
  node n2 fails
  node n3 fails
  node n1 is put in standby
  node n2 is put in standby
  node n3 is put in standby

4 more scenarios without new findings; use -v to show them
-->
