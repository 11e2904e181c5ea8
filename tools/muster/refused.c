/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/refused.h"

#include <string.h>

#define BY_SSH  "it would need ssh to the other nodes, which is not used here; "
#define BY_HAND "Corosync is set up by its own means: corosync.conf(5), "

#define SCHEDULE "a schedule is a resource, see muster-job(8): configure primitive NAME " \
                 "ocf:muster:schedule params when=\"0 2 * * *\" command=COMMAND"

const struct mu_refused mu_refused_items[] = {
    {"configure rsctest",
     BY_SSH "let an agent judge with: configure validate-all"},
    {"configure template",
     "keep such texts in files, and take them with: configure load update"},
    {"configure history", "see: events and history at the top"},
    {"resource secret",
     "a password is a parameter like others; who may read it say roles and "
     "acl_targets"},
    {"resource scores", "reasons are told by: why RESOURCE"},
    {"maintenance action",
     "what an agent does by hand the cluster does not see; let it with: "
     "resource start, stop, refresh"},
    {"cluster rename", BY_HAND "and property cluster-name"},
    {"cluster copy", BY_SSH "copy with scp"},
    {"cluster diff", BY_SSH "compare with: ssh NODE cat FILE | diff FILE -"},
    {"cluster run", BY_SSH "run it with ssh"},
    {"cluster geo-init", "set booth up by its own means: boothd(8)"},
    {"cluster geo-join", "set booth up by its own means: boothd(8)"},
    {"cluster geo-init-arbitrator", "set booth up by its own means: boothd(8)"},
    {"cluster crash_test", "try it in a lab: muster-lab(8)"},
    {"corosync", BY_HAND "corosync-cfgtool(8), corosync-quorumtool(8)"},
    {"sbd", "set sbd up by its own means: sbd(8)"},
    {"job schedule", SCHEDULE},
    {"schedule", SCHEDULE},
    {"script", "keep such texts in files, and take them with: -f FILE"},
    /* The words of pcs. */
    {"property", "say: configure property NAME=VALUE"},
    {"constraint",
     "say: configure location, configure colocation or configure order"},
    {"stonith", "a fence device is a resource: configure primitive ID "
                "stonith:AGENT; to fence a node: node fence"},
    {"tag", "say: configure tag"},
    {"acl", "say: configure role and configure acl_target"},
    {"quorum", "say: cluster status"},
    {"host", "machines get to know each other with: cluster add, cluster join"},
    {"cluster setup", "say: cluster init, and on the others cluster join"},
    {"cluster auth", "machines get to know each other with: cluster add, "
                     "cluster join"},
    {"cluster verify", "say: verify"},
    {"node unstandby", "say: node online"},
    {"node unmaintenance", "say: node ready"},
    {"node remove", "say: cluster remove"},
    {"resource create", "say: configure primitive"},
    {"resource delete", "say: configure delete"},
    {"resource remove", "say: configure delete"},
    {"resource enable", "say: resource start"},
    {"resource disable", "say: resource stop"},
    {"resource config", "say: configure show"},
    {"resource update", "say: resource param ID set NAME VALUE"},
    {"resource defaults", "say: configure rsc_defaults"},
    {"resource group", "say: configure group"},
    {"resource ungroup", "say: configure delete"},
    {"resource clone", "say: configure clone"},
    {"resource unclone", "say: configure delete"},
    {"resource promotable", "say: configure ms"},
    {"template",
     "keep such texts in files, and take them with: configure load update"},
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
