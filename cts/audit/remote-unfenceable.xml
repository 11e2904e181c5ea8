<!-- No device can fence r1, so what runs there is not recovered. Idle r2 needs no fencing. -->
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
      <primitive id="power" class="stonith" type="fence_dummy">
        <instance_attributes id="power-m"><nvpair id="power-m-0" name="pcmk_host_list" value="n1 n2 n3"/></instance_attributes>
      </primitive>
      <primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>
      <primitive id="r2" class="ocf" provider="pacemaker" type="remote"/>
      <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="web-on-r1" rsc="web" node="r1" score="100"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="d"><nvpair id="d-0" name="resource-stickiness" value="1"/></meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
    <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"/>
  </status>
</cib>
<!-- what is said:
cannot tolerate a node failure: r1 cannot be fenced (no fence device is configured for the node)

Resources go down if
  node r1 fails: 1 resource down
    web: r1 cannot be fenced (no fence device is configured for the node)
  nodes n1 and n2 fail: 1 resource down
    web: the remaining nodes have no quorum (1 of 3 votes)
  nodes n1 and n3 fail: 1 resource down
    web: the remaining nodes have no quorum (1 of 3 votes)
  nodes n2 and n3 fail: 1 resource down
    web: the remaining nodes have no quorum (1 of 3 votes)

The cluster is degraded if
  fence device power fails
    n1, n2, n3: no other fence device can fence this node
      if the node fails, its resources are not recovered

All resources remain available if
  node r1 is put in standby: 1 resource moved
  node n1 fails
  node n2 fails
  node n3 fails
  node r2 fails
  node n1 is put in standby
  node n2 is put in standby
  node n3 is put in standby
  node r2 is put in standby

8 more scenarios without new findings; use -v to show them
-->
