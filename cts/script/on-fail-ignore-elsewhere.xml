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
        <nvpair id="fh" name="pcmk_host_list" value="n1 n2 n3"/>
      </instance_attributes>
    </primitive>
    <primitive id="web" class="ocf" provider="sim" type="Work">
      <meta_attributes id="m">
        <nvpair id="m1" name="migration-threshold" value="2"/>
        <nvpair id="m2" name="failure-backoff" value="0"/>
      </meta_attributes>
      <operations>
        <op id="mon" name="monitor" interval="5s" on-fail="ignore"/>
      </operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="l1" rsc="web" node="n1" score="100"/>
    <rsc_location id="l2" rsc="web" node="n2" score="50"/>
  </constraints>
</configuration>
