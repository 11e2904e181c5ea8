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
        <nvpair id="fp-pcmk_host_list" name="pcmk_host_list" value="n1 n2 n3 n4 n5 n6 n7"/>
      </instance_attributes>
    </primitive>
    <clone id="c">
      <group id="g">
        <primitive id="service-with-a-long-name-00" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-01" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-02" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-03" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-04" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-05" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-06" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-07" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-08" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-09" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-10" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-11" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-12" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-13" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-14" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-15" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-16" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-17" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-18" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-19" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-20" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-21" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-22" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-23" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-24" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-25" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-26" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-27" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-28" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-29" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-30" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-31" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-32" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-33" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-34" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-35" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-36" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-37" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-38" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-39" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-40" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-41" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-42" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-43" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-44" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-45" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-46" class="ocf" provider="sim" type="Work"/>
        <primitive id="service-with-a-long-name-47" class="ocf" provider="sim" type="Work"/>
      </group>
    </clone>
    <clone id="webs">
      <meta_attributes id-ref="webs-meta"/>
      <primitive id="web" class="ocf" provider="sim" type="Work">
        <meta_attributes id="webs-meta">
          <nvpair id="webs-globally-unique" name="globally-unique" value="true"/>
          <nvpair id="webs-clone-max" name="clone-max" value="1"/>
        </meta_attributes>
      </primitive>
    </clone>
    <primitive id="web-single" class="ocf" provider="sim" type="Work">
      <meta_attributes id="single-meta">
        <nvpair id="single-role" name="target-role" value="Started"/>
      </meta_attributes>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="single-home" rsc="web-single" node="n7" score="100" resource-discovery="never"/>
    <rsc_location id="web-home" rsc="webs" node="n7" score="100"/>
    <rsc_location id="l1" rsc="c" node="n1" score="0" resource-discovery="never"/>
    <rsc_location id="l2" rsc="c" node="n2" score="0" resource-discovery="never"/>
    <rsc_location id="l3" rsc="c" node="n3" score="0" resource-discovery="never"/>
    <rsc_location id="l4" rsc="c" node="n4" score="0" resource-discovery="never"/>
    <rsc_location id="l5" rsc="c" node="n5" score="0" resource-discovery="never"/>
    <rsc_location id="l6" rsc="c" node="n6" score="0" resource-discovery="never"/>
    <rsc_location id="l7" rsc="c" node="n7" score="0" resource-discovery="never"/>
  </constraints>
</configuration>
