<configuration>
  <crm_config/>
  <nodes>
    <node id="1" uname="n1"/>
    <node id="2" uname="n2"/>
  </nodes>
  <resources>
  </resources>
  <constraints></constraints>
</configuration>
