<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<service>
  <short>Muster witness</short>
  <description>Lease requests from the nodes of Muster clusters to their witness.</description>
  <port protocol="udp" port="5415"/>
</service>
