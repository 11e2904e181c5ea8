/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/cli/refused.h"

#include <string.h>

#define USE(command) "use \"muster " command "\""

#define ADD_NODE  USE("cluster add") " or \"muster cluster join\""
#define BOOTH     "configure booth as described in boothd(8)"
#define FROM_FILE USE("configure load update FILE")
#define SCHEDULE \
    "a schedule is a resource, see muster-schedule(8): muster configure " \
    "primitive NAME ocf:muster:schedule params when=\"0 2 * * *\" command=COMMAND"

const struct mu_refused mu_refused_items[] = {
    {"configure rsctest",
     USE("configure validate-all") " to validate parameters"},
    {"configure template", FROM_FILE},
    {"configure history", USE("events") " or \"muster history\""},
    {"resource secret",
     "set the password as an ordinary parameter; muster-security(7) explains "
     "who can read it"},
    {"resource scores", USE("why RESOURCE")},
    {"maintenance action",
     USE("resource start") ", \"stop\" or \"refresh\", so that the cluster "
                           "records the result"},
    {"fence confirm",
     "after you have verified that the node is powered off, " USE("node clearstate NODE")},
    {"cluster rename",
     "change cluster_name in corosync.conf(5) and the property cluster-name"},
    {"cluster diff", "use \"ssh NODE cat FILE | diff FILE -\""},
    {"cluster run", "use ssh"},
    {"cluster geo-init", BOOTH},
    {"cluster geo-join", BOOTH},
    {"cluster geo-init-arbitrator", BOOTH},
    {"cluster crash_test", "test failures in a lab cluster, see muster-lab(8)"},
    {"corosync",
     USE("cluster init") " to set up Corosync; see also muster-corosync(8), "
                         "corosync-cfgtool(8) and corosync-quorumtool(8)"},
    {"sbd", USE("fence disk") " for SBD disks, or set the property "
                              "self-fencing=true; see muster-setup(7)"},
    {"mirror status", USE("status")},
    {"job schedule", SCHEDULE},
    {"schedule add", SCHEDULE},
    {"schedule create", SCHEDULE},
    {"script", "put the commands in a file and run \"muster -f FILE\""},
    /* The words of pcs. */
    {"property", USE("configure property NAME=VALUE")},
    {"constraint", USE("configure location") ", \"colocation\" or \"order\""},
    {"stonith",
     USE("configure primitive ID stonith:AGENT") " to add a fence device, or "
                                                 "\"muster node fence\" to "
                                                 "fence a node"},
    {"tag", USE("configure tag")},
    {"acl", USE("configure role") " and \"muster configure acl_target\""},
    {"quorum", USE("cluster status")},
    {"host", ADD_NODE},
    {"cluster setup",
     USE("cluster init") ", then \"muster cluster join\" on the other nodes"},
    {"cluster auth", ADD_NODE},
    {"cluster verify", USE("verify")},
    {"node unstandby", USE("node online")},
    {"node unmaintenance", USE("node ready")},
    {"node remove", USE("cluster remove")},
    {"resource create", USE("configure primitive")},
    {"resource delete", USE("configure delete")},
    {"resource remove", USE("configure delete")},
    {"resource enable", USE("resource start")},
    {"resource disable", USE("resource stop")},
    {"resource config", USE("configure show")},
    {"resource update", USE("resource param ID set NAME VALUE")},
    {"resource defaults", USE("configure rsc_defaults")},
    {"resource group", USE("configure group")},
    {"resource ungroup", USE("configure delete")},
    {"resource clone", USE("configure clone")},
    {"resource unclone", USE("configure delete")},
    {"resource promotable", USE("configure ms")},
    {"template", FROM_FILE},
};

const size_t mu_refused_count =
    sizeof(mu_refused_items) / sizeof(mu_refused_items[0]);

const char *
mu_refused_find(const char *level, const char *word)
{
    size_t length = level ? strlen(level) : 0;

    for (size_t i = 0; i < mu_refused_count; i++) {
        const char *name = mu_refused_items[i].name;

        if (level && strncmp(name, level, length) == 0 && name[length] == ' ') {
            name += length + 1;
        } else if (level) {
            continue;
        }
        if (strcmp(name, word) == 0) {
            return mu_refused_items[i].instead;
        }
    }
    return NULL;
}
