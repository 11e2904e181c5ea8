/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_MACHINE_ID_H
#define MU_NODE_MACHINE_ID_H

/* Machine ID: records on which machine a node runs, and detects its replacement.
 *
 * Invariant: a new boot ID proves that a node's resources have stopped only if it comes from the
 * recorded machine. Another machine with the node's keys, such as a clone or a restored backup,
 * is admitted when the node is down. An ID of 0 is unknown, and matches all. */

#include "node/core.h"
#include "replica/state.h"
#include "wire/archive.h"

struct mu_core_machine_id {
    struct mu_instant report_due;
    uint64_t logged_incarnations; /* The sum over the daemons that were logged as waiting. */
};

struct mu_machine_id_entry {
    uint32_t node_id;
    uint64_t machine_id;
};

struct mu_machine_id_list {
    struct mu_machine_id_entry *items;
    uint32_t count;
};

/* Returns whether 'node' is missing, might still run resources, and has a recorded machine. */
bool mu_machine_id_is_lost(const struct mu_state_node *node);

/* Lists such nodes for the disk, so that a restart of all daemons does not admit a substitute. */
struct mu_machine_id_list mu_machine_id_list_lost(const struct mu_state *state,
                                                  struct mu_arena *arena);
void mu_machine_id_visit_list(struct mu_archive *archive, struct mu_machine_id_list *list);
void mu_machine_id_restore_lost(struct mu_state *state, struct mu_machine_id_list list);

/* Returns whether the state should record 'machine_id' for 'node', and has not done so. */
bool mu_machine_id_is_unrecorded(const struct mu_state *state, const struct mu_state_node *node,
                                 uint64_t machine_id);

/* Returns whether a daemon with these IDs must wait for the fencing of 'node', which can be null.
 */
bool mu_machine_id_is_substitute(const struct mu_state *state, const struct mu_state_node *node,
                                 const char *boot_id, uint64_t machine_id);

/* Returns the problem and the remedy for such a node, on 'arena'. */
const char *mu_machine_id_describe_substitute(struct mu_arena *arena, const char *name);

/* Reports the ID of this member, and logs the daemons that wait. */
void mu_machine_id_reconcile(struct mu_core *core);

#endif /* MU_NODE_MACHINE_ID_H */
