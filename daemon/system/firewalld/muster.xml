<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<service>
  <short>Muster</short>
  <description>All ports of a node of a Muster high-availability cluster, including those of Corosync, the web console and the metrics.</description>
  <port protocol="udp" port="5405-5412"/>
  <port protocol="udp" port="5415"/>
  <port protocol="tcp" port="3121"/>
  <port protocol="tcp" port="5405"/>
  <port protocol="tcp" port="5406"/>
  <port protocol="tcp" port="5407"/>
  <port protocol="tcp" port="7630"/>
  <port protocol="tcp" port="9664"/>
  <port protocol="tcp" port="28300-28427"/>
</service>
