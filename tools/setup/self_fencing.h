/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_SELF_FENCING_H
#define MU_TOOLS_SETUP_SELF_FENCING_H

/* Setup self-fencing: offers self-fencing in "cluster init", "join" and "add", turns it on,
 * and prints its failover time and its price.
 *
 * Invariant: self-fencing is turned on only by an option or by an answer on a terminal,
 * never by --yes. */

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "ring/ringconf.h"
#include "tools/common/cli/tool.h"

#define MU_SETUP_SELF_FENCING_CONFLICT \
    "cannot use --no-self-fencing: the cluster uses self-fencing; omit the option, or run " \
    "\"muster configure property self-fencing=false\" on a cluster node first"

/* What the options ask for. */
struct mu_setup_self_fencing {
    bool is_wanted;       /* --self-fencing, or an option that implies it. */
    bool is_declined;     /* --no-self-fencing */
    int64_t outage_ms;    /* --outage; 0: not given. */
    const char *witness;  /* --witness, or null. */
    const char *watchdog; /* The device, if 'is_wanted'. */
};

/* Reads the options, and refuses those that this machine or the running cluster cannot obey.
 * Changes nothing. Returns an exit code. */
MU_NODISCARD int mu_setup_self_fencing_read_args(struct mu_tool *tool,
                                                 struct mu_setup_self_fencing *ret_choice);

/* The same, but checks only the syntax. */
MU_NODISCARD int mu_setup_self_fencing_parse_args(struct mu_tool *tool,
                                                  struct mu_setup_self_fencing *ret_choice);

/* Returns 'choice' for a message to another machine, or null if no option was given. */
json_t *mu_setup_self_fencing_pack(const struct mu_setup_self_fencing *choice);

/* Returns whether the cluster has the settings that such a message asks for. */
bool mu_setup_self_fencing_is_applied(struct mu_tool *tool, const json_t *packed);

/* Refuses all these options, for a command about remote nodes. Returns an exit code. */
MU_NODISCARD int mu_setup_self_fencing_refuse_args(struct mu_tool *tool);

/* Prints what 'choice' would do, as indented lines of a plan. 'conf' is the cluster's
 * corosync.conf, or null if that is not known yet. */
void mu_setup_self_fencing_preview(struct mu_tool *tool, const struct mu_setup_self_fencing *choice,
                                   const struct mu_ringconf *conf);

/* Applies 'choice' to the running cluster, or offers self-fencing if it has no fence device.
 * Returns an exit code. */
MU_NODISCARD int mu_setup_self_fencing_apply(struct mu_tool *tool,
                                             const struct mu_setup_self_fencing *choice);

/* Returns whether 'choice' is empty, or the last one that this machine has applied. */
bool mu_setup_self_fencing_is_repeat(struct mu_tool *tool,
                                     const struct mu_setup_self_fencing *choice);

/* Returns whether the cluster of the local daemon uses self-fencing. */
bool mu_setup_self_fencing_is_on(struct mu_tool *tool);

/* Returns a warning if only 'nodes_count' nodes are too few for the cluster's self-fencing;
 * else null. */
const char *mu_setup_self_fencing_warning(struct mu_tool *tool, uint32_t nodes_count);

#endif /* MU_TOOLS_SETUP_SELF_FENCING_H */
