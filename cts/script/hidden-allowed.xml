<configuration>
  <crm_config>
    <cluster_property_set id="o">
      <nvpair id="o-stonith-enabled" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fp-pcmk_host_list" name="pcmk_host_list" value="n1 n2 n3 r1"/>
      </instance_attributes>
    </primitive>
    <primitive id="web" class="ocf" provider="sim" type="Work"/>
    <primitive id="media" class="ocf" provider="sim" type="Work">
      <operations>
        <op id="mediam" name="monitor" interval="5s" timeout="20s"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="lwebn1" rsc="web" node="n1" score="100" resource-discovery="never"/>
  </constraints>
</configuration>
