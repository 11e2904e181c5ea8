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
    <clone id="many">
      <meta_attributes id="many-m">
        <nvpair id="many-globally_unique" name="globally-unique" value="true"/>
        <nvpair id="many-clone_max" name="clone-max" value="60"/>
        <nvpair id="many-clone_node_max" name="clone-node-max" value="20"/>
      </meta_attributes>
      <primitive id="worker-xx" class="ocf" provider="sim" type="Woooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooooo"/>
    </clone>
    <clone id="dbs">
      <meta_attributes id="dbs-m">
        <nvpair id="dbs-promotable" name="promotable" value="true"/>
        <nvpair id="dbs-globally_unique" name="globally-unique" value="true"/>
      </meta_attributes>
      <primitive id="database" class="ocf" provider="sim" type="Work"/>
    </clone>
  </resources>
  <constraints>
    <rsc_location id="many-n1" rsc="many" node="n1" score="0" resource-discovery="never"/>
    <rsc_location id="many-n2" rsc="many" node="n2" score="0" resource-discovery="never"/>
    <rsc_location id="many-n3" rsc="many" node="n3" score="0" resource-discovery="never"/>
    <rsc_location id="dbs-n1" rsc="dbs" node="n1" score="0" resource-discovery="never"/>
    <rsc_location id="dbs-n2" rsc="dbs" node="n2" score="0" resource-discovery="never"/>
    <rsc_location id="dbs-n3" rsc="dbs" node="n3" score="0" resource-discovery="never"/>
  </constraints>
</configuration>
