<configuration>
  <crm_config/>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="finstance">
        <nvpair id="f-pcmk_host_list" name="pcmk_host_list" value="n1 n2 n3 r1"/>
        <nvpair id="f-x" name="x" value="1"/>
      </instance_attributes>
      <meta_attributes id="fmeta"/>
    </primitive>
    <group id="vm1">
      <meta_attributes id="gmeta">
        <nvpair id="g-is-managed" name="is-managed" value="false"/>
      </meta_attributes>
      <primitive id="s1" class="ocf" provider="sim" type="Work"/>
    </group>
    <primitive id="s0" class="ocf" provider="sim" type="Work"/>
  </resources>
  <constraints>
    <rsc_location id="l" rsc="s0" node="guest1" score="100"/>
  </constraints>
</configuration>
