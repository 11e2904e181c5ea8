<!-- Of two nodes one is enough, and there is no pair whose loss anybody
     would ask about. -->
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
  </status>
</cib>
<!-- what is said:
tolerates 1 node failure

The cluster is degraded if
  fence device power fails
    n1, n2: no other fence device can fence this node
      if the node fails, its resources are not recovered

All resources remain available if
  node n2 fails: 1 resource moved
  node n2 is put in standby: 1 resource moved
  node n1 fails
  node n1 is put in standby

1 more scenario without new findings; use -v to show it
-->
