<!-- Of three nodes two must be left: what is lost with two is not the
     resources' fault, and the sentence says so. -->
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
    <node_state id="3" uname="n3" in_ccm="true" crmd="online"
                join="member" expected="member"/>
  </status>
</cib>
<!-- what is said:
tolerates 1 node failure

Services are lost when
  nodes n1 and n2 are lost: 1 lost
    web: the nodes that are left have no quorum (1 of 3)
  nodes n1 and n3 are lost: 1 lost
    web: the nodes that are left have no quorum (1 of 3)
  nodes n2 and n3 are lost: 1 lost
    web: the nodes that are left have no quorum (1 of 3)

Something is less when
  fence device power does not work
    n1, n2, n3: nothing else can fence it: were it lost, its work would stay
      down

All runs on when
  node n1 is lost: 1 moved
    web: moved as well, though well where it is: keep it there with
      resource-stickiness=1
  node n2 is lost: 1 moved
  node n1 is in maintenance: 1 moved
  node n2 is in maintenance: 1 moved
  node n3 is lost
  node n3 is in maintenance

1 more tells nothing new; -v shows it
-->
