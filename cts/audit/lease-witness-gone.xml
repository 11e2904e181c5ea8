<!-- Without the witness, the loss of either node resets the other. -->
<cib validate-with="pacemaker-3.9" have-quorum="1" crm_feature_set="3.16.1"
     execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="o">
        <nvpair id="o-0" name="self-fencing" value="true"/>
        <nvpair id="o-1" name="self-fencing-witness" value="192.0.2.9"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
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
        <nvpair id="status-1-0" name="#lease" value="degraded 3000 4188"/>
        <nvpair id="status-1-1" name="#lease-problem" value="too few voters"/>
        <nvpair id="status-1-2" name="#lease-missing" value="witness: no answer"/>
      </instance_attributes></transient_attributes>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2"><instance_attributes id="status-2">
        <nvpair id="status-2-0" name="#lease" value="degraded 3000 4188"/>
        <nvpair id="status-2-1" name="#lease-problem" value="too few voters"/>
        <nvpair id="status-2-2" name="#lease-missing" value="witness: no answer"/>
      </instance_attributes></transient_attributes>
    </node_state>
  </status>
</cib>
<!-- what is said:
cannot tolerate a node failure: if n1 fails, then n2 loses its lease and resets itself

Resources go down if
  node n1 fails: 2 resources down
    db, web: n2 loses its lease and resets itself
  node n2 fails: 2 resources down
    db, web: n1 loses its lease and resets itself
  the whole network fails for more than 3 s: 2 resources down
    db, web: n1, n2 lose their leases and reset themselves
    the resources start again when the nodes have rebooted; to survive a longer
      outage at the price of a slower failover, raise self-fencing-outage

All resources remain available if
  node n1 is put in standby: 1 resource moved
  node n2 is put in standby: 1 resource moved
  witness 192.0.2.9 fails

Limits of self-fencing
  witness 192.0.2.9: grants no lease to n1, n2: no answer
    remedy: check the network, the firewall, the key (muster fence witness-key), and the output of "systemctl status muster-witness" on the witness

2 more scenarios without new findings; use -v to show them
-->
