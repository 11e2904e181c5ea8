<!-- on-fail=block asks for a person: one failure of the monitor is enough to
     lose the service although two nodes are free. -->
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
      <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="web-m" name="monitor" interval="10s" on-fail="block"/></operations></primitive>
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
  web breaks where it runs: 1 lost
    web: it waits for a person (on-fail=block)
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
-->
