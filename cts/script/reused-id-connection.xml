<configuration>
  <crm_config/>
  <nodes/>
  <resources>
    <primitive id="fence" class="stonith" type="fence_sim">
      <instance_attributes id="fp">
        <nvpair id="fh" name="pcmk_host_list" value="n1,n2,n3,r1"/>
      </instance_attributes>
    </primitive>
    <primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>
    <primitive id="s2" class="ocf" provider="sim" type="Work"/>
  </resources>
  <constraints>
    <rsc_location id="l" rsc="s2" node="r1" score="100"/>
  </constraints>
</configuration>
