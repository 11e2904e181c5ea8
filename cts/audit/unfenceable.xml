<!-- The device does not know n3. The planner believes that fencing works, but
     what must wait for it would wait for ever. -->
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
      <primitive id="power" class="stonith" type="fence_dummy"><instance_attributes id="power-p"><nvpair id="power-p-0" name="pcmk_host_list" value="n1 n2"/></instance_attributes></primitive>
      <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="web-at" rsc="web" node="n3" score="100"/>
      <rsc_location id="db-at" rsc="db" node="n1" score="100"/>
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
cannot tolerate a node failure: n3 cannot be fenced (no fence device is configured for the node)

Resources go down if
  node n3 fails: 1 resource down
    web: n3 cannot be fenced (no fence device is configured for the node)
  nodes n1 and n2 fail: 2 resources down
    db, web: the remaining nodes have no quorum (1 of 3 votes)

The cluster is degraded if
  fence device power fails
    n1, n2: no other fence device can fence this node
      if the node fails, its resources are not recovered

All resources remain available if
  node n1 fails: 1 resource moved
  node n1 is put in standby: 1 resource moved
  node n3 is put in standby: 1 resource moved
  node n2 fails
  node n2 is put in standby

4 more scenarios without new findings; use -v to show them
-->
