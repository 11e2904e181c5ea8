<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<service>
  <short>Muster remote node</short>
  <description>Connections from a Muster cluster to a remote node, and between the nodes of a job.</description>
  <port protocol="tcp" port="3121"/>
  <port protocol="tcp" port="28300-28427"/>
</service>
