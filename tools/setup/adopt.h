/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_ADOPT_H
#define MU_TOOLS_SETUP_ADOPT_H

/* Adopt: changes the manager of a running cluster, one node at a time, without
 * an effect on any service.
 *
 * The first node begins the handover (handover.h). Each node saves the CIB and
 * switches its units. The last node gives the CIB to the new manager, which
 * might not accept one before it has a majority.
 *
 * Invariant: a failure restores the cluster if every node that has changed has
 * its follower (followers.h). From every other state, the same command
 * continues and the command for the opposite direction returns.
 *
 * A function that returns an int returns an exit code. */

#include <stdbool.h>
#include <stddef.h>

#include "doc/doc.h"
#include "tools/common/host/adoption.h"
#include "tools/setup/machine.h"
#include "tools/setup/manager.h"

/* Exists on a node that has returned, or is returning, from an unfinished
 * change. */
#define MU_ADOPT_RETURNING MU_HANDOVER_DIRECTORY "/returning"

/* A manager as the destination of a change. */
struct mu_adopt_side {
    struct mu_setup_manager manager;
    const char *command;   /* The command that changes a node to it. */
    const char *saved_cib; /* The file with the CIB that is meant for it. */
};

struct mu_adopt {
    struct mu_tool *tool;
    struct mu_setup_machine machine;
    struct mu_adopt_side from;
    struct mu_adopt_side to;
    const char *retired;  /* Where the earlier state of 'to' is; or null. */
    size_t changed_count; /* Other nodes that no longer run 'from'. */
    bool is_first;        /* This run has started the handover. */
    bool is_retired;      /* This run has retired the earlier state of 'to'. */
    bool is_switching;    /* This run has touched the units. */
    bool is_returning;    /* 'to' managed the cluster before the handover. */
    bool is_ending;       /* The maintenance might be over. */
};

/* adopt_check.c */

/* Returns whether the manager of 'cib' runs on this node. */
bool mu_adopt_is_manager_running(const struct mu_adopt *adopt, const struct mu_doc *cib);

/* Returns on how many nodes the manager of 'cib' does not run. */
size_t mu_adopt_count_absent_nodes(const struct mu_adopt *adopt, const struct mu_doc *cib);

/* Returns the other nodes of corosync.conf that take part, or those that do
 * not, separated by commas. A return does not wait for nodes that are down:
 * their manager has the mark or no configuration, and the old one fences them.
 */
const char *mu_adopt_list_other_nodes(const struct mu_adopt *adopt, const struct mu_doc *cib,
                                      bool are_there);

/* Checks that this node can change from the manager whose CIB is 'cib'. */
int mu_adopt_check(const struct mu_adopt *adopt, const struct mu_doc *cib);

/* Warns of what will still call Pacemaker's commands after the handover. That is no reason to
 * refuse, because Muster's commands can replace them only when Pacemaker has stopped. */
void mu_adopt_warn_of_hooks(const struct mu_adopt *adopt, const struct mu_doc *cib);

/* adopt_unit.c */

/* 'verb' is that of systemctl; enable and disable also start and stop. */
int mu_adopt_change_unit(const struct mu_adopt *adopt, const struct mu_adopt_side *side,
                         const char *verb);

/* Records whether the unit is enabled, for mu_adopt_restore_unit(). */
int mu_adopt_save_unit_enabled(const struct mu_adopt *adopt, const struct mu_adopt_side *side);

/* Starts or stops a unit, and enables it only if it was enabled before. */
int mu_adopt_restore_unit(const struct mu_adopt *adopt, const struct mu_adopt_side *side,
                          bool is_active);

/* adopt_finish.c */

/* Finishes a return once 'to' runs on all nodes, which it does at once unless
 * it 'is_restarted' somewhere. */
int mu_adopt_finish_rollback(struct mu_adopt *adopt, bool is_restarted);

/* Continues once the new manager is started here. 'left' has the nodes that
 * still run the old one; null if that is unknown. */
int mu_adopt_continue_after_start(struct mu_adopt *adopt, const char *left);

/* adopt_undo.c */

/* Turns this node's part of the change around: the saved CIB is now meant for
 * 'origin'. A manager that was restarted on all nodes has lost its tickets. */
void mu_adopt_start_rollback(const struct mu_adopt_side *abandoned,
                             const struct mu_adopt_side *origin);

/* The result of a run that cannot restore the cluster by itself. */
int mu_adopt_print_remedy(const struct mu_adopt *adopt);

/* Restores as much as possible. 'is_last': no other node runs the old manager.
 */
int mu_adopt_handle_failure(const struct mu_adopt *adopt, bool is_last);

/* Runs on a node that has changed, until the handover is over. */
int mu_adopt_run_follower(const struct mu_adopt *adopt);

#endif /* MU_TOOLS_SETUP_ADOPT_H */
