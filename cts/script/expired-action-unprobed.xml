<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="opt-fencing" name="stonith-enabled" value="false"/>
      <nvpair id="opt-maintenance" name="maintenance-mode" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="web" class="ocf" provider="sim" type="Work"/>
    <primitive id="media" class="ocf" provider="sim" type="Work"/>
    <clone id="tapes">
      <meta_attributes id="tapes-meta">
        <nvpair id="tapes-max" name="clone-max" value="0"/>
      </meta_attributes>
      <primitive id="tape" class="ocf" provider="sim" type="Work"/>
    </clone>
  </resources>
  <constraints>
    <rsc_location id="media-home" rsc="media" node="n3" score="100"/>
    <rsc_location id="media-not" rsc="media" node="n3" score="-INFINITY"
                  resource-discovery="never"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="defaults">
      <nvpair id="defaults-timeout" name="failure-timeout" value="10s"/>
    </meta_attributes>
  </rsc_defaults>
</configuration>
