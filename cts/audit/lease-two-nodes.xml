<!-- Two nodes cannot be armed without a third voter. -->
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
    </nodes>
    <resources>
      <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
  </status>
</cib>
<!-- what is said:
cannot tolerate a node failure: n1 cannot be fenced: a lease needs a third voter; add a node, a witness (self-fencing-witness) or an SBD disk

Resources go down if
  node n1 fails: 1 resource down
    web: n1 cannot be fenced: a lease needs a third voter
      add a node, a witness (self-fencing-witness) or an SBD disk
  node n2 fails: 1 resource down
    db: n2 cannot be fenced: a lease needs a third voter
      add a node, a witness (self-fencing-witness) or an SBD disk

All resources remain available if
  node n1 is put in standby: 1 resource moved
  node n2 is put in standby: 1 resource moved

2 more scenarios without new findings; use -v to show them
-->
