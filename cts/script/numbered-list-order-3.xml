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
    <primitive id="s0" class="ocf" provider="sim" type="Work">
      <meta_attributes id="s0-m"/>
      <operations>
        <op id="s0-o" name="monitor" interval="5s"/>
      </operations>
    </primitive>
  </resources>
  <constraints/>
</configuration>
