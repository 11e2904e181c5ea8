<configuration>
  <crm_config>
    <cluster_property_set id="o">
      <nvpair id="o1" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fp1" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
    </primitive>
    <clone id="c">
      <primitive id="s0" class="ocf" provider="sim" type="Work">
        <meta_attributes id="sm">
          <nvpair id="d1" name="failure-timeout" value="10s"/>
        </meta_attributes>
        <operations>
          <op id="m" name="monitor" interval="1s"/>
        </operations>
      </primitive>
    </clone>
  </resources>
  <constraints>
    <rsc_location id="home" rsc="c" node="n2" score="-INFINITY"/>
  </constraints>
</configuration>
