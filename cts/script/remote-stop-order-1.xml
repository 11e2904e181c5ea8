<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="op-stonith-enabled" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fh" name="pcmk_host_list" value="n1 n2 n3 r1 r2"/>
      </instance_attributes>
    </primitive>
    <primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>
    <primitive id="s0" class="ocf" provider="sim" type="Work">
      <operations>
        <op id="s0-mon" name="monitor" interval="5s" timeout="20s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="l-s0-r1" rsc="s0" node="r1" score="100"/>
    <rsc_order id="o-s0-r1" first="s0" then="r1" first-action="stop" then-action="stop" symmetrical="false"/>
  </constraints>
</configuration>
