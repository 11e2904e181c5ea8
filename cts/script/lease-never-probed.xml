<configuration>
  <crm_config>
    <cluster_property_set id="options">
      <nvpair id="option" name="self-fencing" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>
    <clone id="none">
      <meta_attributes id="none-meta">
        <nvpair id="none-max" name="clone-max" value="0"/>
      </meta_attributes>
      <primitive id="s0" class="ocf" provider="sim" type="Work"/>
    </clone>
    <bundle id="box">
      <podman image="box" replicas="1"/>
      <network control-port="3122"/>
      <primitive id="inner" class="ocf" provider="sim" type="Work"/>
    </bundle>
  </resources>
  <constraints/>
</configuration>
