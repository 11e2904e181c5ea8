<configuration>
  <crm_config>
    <cluster_property_set id="i36">
      <nvpair id="i37" name="batch-limit" value="0"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fh" name="pcmk_host_list" value="n1,n2,n3,r1"/>
      </instance_attributes>
    </primitive>
    <primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>
    <primitive id="web" class="ocf" provider="sim" type="Work"/>
    <clone id="clone">
      <meta_attributes id="i34">
        <nvpair id="i35" name="clone-max" value="0"/>
      </meta_attributes>
      <primitive id="s0" class="ocf" provider="sim" type="Work"/>
    </clone>
  </resources>
  <constraints>
    <rsc_location id="l" rsc="web" node="n3" score="100"/>
  </constraints>
  <rsc_defaults/>
</configuration>
