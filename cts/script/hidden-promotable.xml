<configuration>
  <crm_config>
    <cluster_property_set id="o">
      <nvpair id="o-stonith-enabled" name="stonith-enabled" value="false"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fp-pcmk_host_list" name="pcmk_host_list" value="n1 n2 n3 r1"/>
      </instance_attributes>
    </primitive>
    <clone id="c">
      <meta_attributes id="cm">
        <nvpair id="cm-promotable" name="promotable" value="true"/>
      </meta_attributes>
      <primitive id="web" class="ocf" provider="sim" type="Work">
        <operations>
          <op id="webm" name="monitor" interval="5s" timeout="20s"/>
        </operations>
      </primitive>
    </clone>
  </resources>
  <constraints>
    <rsc_location id="lcn1" rsc="c" node="n1" score="100" resource-discovery="never"/>
    <rsc_location id="lcn2" rsc="c" node="n2" score="100" resource-discovery="never"/>
    <rsc_location id="lcn3" rsc="c" node="n3" score="100" resource-discovery="never"/>
  </constraints>
</configuration>
