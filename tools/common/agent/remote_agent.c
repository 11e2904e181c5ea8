/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/agent/remote_agent.h"

#define PARAMETER(name, content, summary, text) \
    "    <parameter name=\"" name "\">\n" \
    "      <longdesc lang=\"en\">" text "</longdesc>\n" \
    "      <shortdesc lang=\"en\">" summary "</shortdesc>\n" \
    "      <content " content "/>\n" \
    "    </parameter>\n"
#define ACTION(name, timeout) "    <action name=\"" name "\" timeout=\"" timeout "\"/>\n"

/* clang-format off */
const char mu_remote_agent_metadata[] =
    "<?xml version=\"1.0\"?>\n"
    "<resource-agent name=\"remote\" version=\"1.1\">\n"
    "  <version>1.1</version>\n"
    "  <longdesc lang=\"en\">Connects a cluster member to a remote node, which runs muster-remoted "
    "and no Corosync. The id of the resource is the name of the node. The connection is checked "
    "every second, with or without a monitor operation.</longdesc>\n"
    "  <shortdesc lang=\"en\">Connection to a remote node</shortdesc>\n"
    "  <parameters>\n"
    PARAMETER("server", "type=\"string\"", "Address of the node",
              "The host name or IP address of the remote node. Default: the id of the resource.")
    PARAMETER("port", "type=\"integer\" default=\"3121\"", "TCP port",
              "The TCP port on which muster-remoted listens.")
    PARAMETER("reconnect_interval", "type=\"string\" default=\"0\"", "Pause between attempts",
              "How long the cluster waits before it connects again to a node that it could not "
              "reach. 0 means 10 seconds.")
    "  </parameters>\n"
    "  <actions>\n"
    ACTION("start", "60s")
    ACTION("stop", "60s")
    ACTION("monitor", "30s")
    ACTION("migrate_to", "60s")
    ACTION("migrate_from", "60s")
    ACTION("reload", "60s")
    ACTION("meta-data", "5s")
    "  </actions>\n"
    "</resource-agent>\n";
/* clang-format on */
