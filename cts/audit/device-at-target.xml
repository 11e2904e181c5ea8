<!-- A device that is banned from all nodes but its target cannot fence that
     node once it has crashed. -->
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
      <primitive id="power-n1" class="stonith" type="fence_dummy"><instance_attributes id="power-n1-p"><nvpair id="power-n1-p-0" name="pcmk_host_list" value="n1"/></instance_attributes></primitive>
      <primitive id="power-n2" class="stonith" type="fence_dummy"><instance_attributes id="power-n2-p"><nvpair id="power-n2-p-0" name="pcmk_host_list" value="n2"/></instance_attributes></primitive>
      <primitive id="power-n3" class="stonith" type="fence_dummy"><instance_attributes id="power-n3-p"><nvpair id="power-n3-p-0" name="pcmk_host_list" value="n3"/></instance_attributes></primitive>
      <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="ban-power-n1-n2" rsc="power-n1" node="n2" score="-INFINITY"/>
      <rsc_location id="ban-power-n1-n3" rsc="power-n1" node="n3" score="-INFINITY"/>
      <rsc_location id="web-at" rsc="web" node="n1" score="100"/>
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
cannot tolerate a node failure: n1 cannot be fenced (no other node can run its fence device)

Resources go down if
  node n1 fails: 1 resource down
    web: n1 cannot be fenced (no other node can run its fence device)
  nodes n2 and n3 fail: 1 resource down
    web: the remaining nodes have no quorum (1 of 3 votes)

The cluster is degraded if
  fence device power-n1 fails
    n1: no other fence device can fence this node
      if the node fails, its resources are not recovered
  fence device power-n2 fails
    n2: no other fence device can fence this node
      if the node fails, its resources are not recovered
  fence device power-n3 fails
    n3: no other fence device can fence this node
      if the node fails, its resources are not recovered

All resources remain available if
  node n1 is put in standby: 1 resource moved
  node n2 fails
  node n3 fails
  node n2 is put in standby
  node n3 is put in standby

3 more scenarios without new findings; use -v to show them
-->
