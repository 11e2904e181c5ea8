<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<service>
  <short>Muster web console</short>
  <description>The web console, metrics and health checks of a Muster cluster.</description>
  <port protocol="tcp" port="7630"/>
  <port protocol="tcp" port="9664"/>
</service>
