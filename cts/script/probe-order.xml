<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="option" name="stonith-enabled" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fence-params">
        <nvpair id="fence-hosts" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
    </primitive>
    <primitive id="w00" class="ocf" provider="sim" type="Work"/>
    <primitive id="w01" class="ocf" provider="sim" type="Work"/>
    <primitive id="w02" class="ocf" provider="sim" type="Work"/>
    <primitive id="w03" class="ocf" provider="sim" type="Work"/>
    <primitive id="w04" class="ocf" provider="sim" type="Work"/>
    <primitive id="w05" class="ocf" provider="sim" type="Work"/>
    <primitive id="w06" class="ocf" provider="sim" type="Work"/>
    <primitive id="w07" class="ocf" provider="sim" type="Work"/>
    <primitive id="w08" class="ocf" provider="sim" type="Work"/>
    <primitive id="w09" class="ocf" provider="sim" type="Work"/>
    <primitive id="w10" class="ocf" provider="sim" type="Work"/>
    <primitive id="w11" class="ocf" provider="sim" type="Work"/>
    <primitive id="w12" class="ocf" provider="sim" type="Work"/>
    <primitive id="w13" class="ocf" provider="sim" type="Work"/>
    <primitive id="w14" class="ocf" provider="sim" type="Work"/>
    <primitive id="w15" class="ocf" provider="sim" type="Work"/>
    <primitive id="w16" class="ocf" provider="sim" type="Work"/>
    <primitive id="w17" class="ocf" provider="sim" type="Work"/>
    <primitive id="w18" class="ocf" provider="sim" type="Work"/>
    <primitive id="w19" class="ocf" provider="sim" type="Work"/>
    <primitive id="w20" class="ocf" provider="sim" type="Work"/>
    <primitive id="w21" class="ocf" provider="sim" type="Work"/>
    <primitive id="w22" class="ocf" provider="sim" type="Work"/>
    <primitive id="w23" class="ocf" provider="sim" type="Work">
      <operations><op id="monitor" name="monitor" interval="2s"/></operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="first" rsc="w00" node="n3" score="200"/>
    <rsc_location id="all" rsc-pattern="^w" node="n2" score="100"/>
  </constraints>
</configuration>
