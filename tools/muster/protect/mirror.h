/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_PROTECT_MIRROR_H
#define MU_TOOLS_MUSTER_PROTECT_MIRROR_H

/* Mirror: the parts that the target mu_protect_mirror shares with "muster mirror".
 *
 * The mirror of the group NAME is the clone NAME-mirror of NAME-drbd. This code writes the
 * configuration and orders the steps; agents/drbd/setup.c runs them.
 *
 * Invariant: the secret reaches the nodes only in the configuration. */

#include "tools/common/cli/field.h"
#include "tools/muster/protect/protect.h"

struct mu_mirror {
    struct mu_protect *protect;
    struct mu_tool *tool;
    const char *id; /* Of the primitive. */
    const char *clone_id;
    const char *resource, *minor, *port; /* Parameters. */
    json_t *hosts, *disks;               /* Parameters, by node. */
    json_t *facts;                       /* The fields of all replies so far, by node. */
    bool is_configured;
};

/* Returns what the configuration has for protect->name, on the tool's arena. */
struct mu_mirror *mu_mirror_read(struct mu_protect *protect);
/* Writes 'hosts' and 'disks', and limits the clone to protect->nodes. */
MU_NODISCARD int mu_mirror_write_nodes(struct mu_cib_edit *edit, const struct mu_mirror *mirror);
/* Adds the node to 'hosts'. It keeps a configured address that it still has. */
MU_NODISCARD int mu_mirror_add_host(struct mu_mirror *mirror, const struct mu_takeover_node *node);
/* Commits a change without a message. 'change' receives the mirror. */
MU_NODISCARD int mu_mirror_commit(struct mu_mirror *mirror, mu_cib_edit_change *change);

/* Runs an action of setup-drbd on the reachable nodes that 'filter' selects; null selects all. */
MU_NODISCARD int mu_mirror_run_action(struct mu_mirror *mirror, const char *action,
                                      mu_protect_filter *filter);
bool mu_mirror_has_fact(const struct mu_mirror *mirror, const char *node, const char *name);
/* Fails if the node has found the data of a mirror on its new disk. */
MU_NODISCARD int mu_mirror_check_unused(const struct mu_mirror *mirror, const char *node);
/* Fails if the cluster would not start, promote or stop the clone. */
MU_NODISCARD int mu_mirror_check_managed(const struct mu_mirror *mirror);
/* Waits for one of the replication 'states', or "stopped", which are separated by spaces. */
MU_NODISCARD int mu_mirror_await_state(const struct mu_mirror *mirror, const char *node,
                                       const char *states);
/* Gives the node a promotion score in the snapshot of the preview. */
void mu_mirror_predict_score(const struct mu_mirror *mirror, const char *node, const char *score);

/* Warns if the name of the disk depends on the order of detection. Accepts null. */
void mu_mirror_check_path(const struct mu_mirror *mirror, const char *disk);

#endif /* MU_TOOLS_MUSTER_PROTECT_MIRROR_H */
