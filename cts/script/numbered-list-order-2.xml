<configuration>
  <crm_config>
    <cluster_property_set id="o-m"/>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fh" name="pcmk_host_list" value="n1,n2,n3,r1"/>
      </instance_attributes>
    </primitive>
    <clone id="c">
      <meta_attributes id="c-m">
        <nvpair id="c-globally-unique" name="globally-unique" value="true"/>
        <nvpair id="c-clone-max" name="clone-max" value="600"/>
        <nvpair id="c-clone-node-max" name="clone-node-max" value="600"/>
        <nvpair id="c-target-role" name="target-role" value="Stopped"/>
      </meta_attributes>
      <primitive id="web" class="ocf" provider="sim" type="Work">
        <meta_attributes id="web-m"/>
        <operations>
          <op id="web-o" name="monitor" interval="5s"/>
        </operations>
      </primitive>
    </clone>
    <primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>
    <primitive id="s0" class="ocf" provider="sim" type="Work">
      <meta_attributes id="s0-m"/>
      <operations>
        <op id="s0-o" name="monitor" interval="5s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="l" rsc="s0" node="r1" score="100"/>
    <rsc_location id="l2" rsc="c" node="r1" score="0" resource-discovery="exclusive"/>
  </constraints>
</configuration>
