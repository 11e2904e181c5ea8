<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-License-Identifier: GPL-2.0-or-later -->
<service>
  <short>Muster mirrors</short>
  <description>DRBD replication between the nodes of a Muster cluster.</description>
  <port protocol="tcp" port="7788-7799"/>
</service>
