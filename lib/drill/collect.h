/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DRILL_COLLECT_H
#define MU_DRILL_COLLECT_H

/* Drill collection: has the nodes take the inventories of resources, evaluates them, and publishes
 * the results. "muster drill" and the scheduled drill supply the I/O.
 *
 * A comparison is a drill of the running protected services that publishes only after a change.
 *
 * Invariant: a node examines one resource at a time, and the nodes work in parallel. */

#include "drill/drill.h"
#include "model/override.h"
#include "replica/state.h"

enum { MU_DRILL_TIMEOUT_MS = 3600000 };

/* A result other than 0 ends the drill. */
struct mu_drill_io {
    /* Sends the query DRILL to 'node', or DRILL_RESULTS if that is null. '*ret_reply' becomes a new
     * reference to the reply of 'node', or stays null. */
    int (*ask)(void *user, const char *node, const json_t *text, json_t **ret_reply);
    /* The snapshot is valid until the next call. */
    int (*fetch)(void *user, const struct mu_snapshot **ret_snapshot);
    /* Sleeps, and returns whether the drill has time left. */
    bool (*pause)(void *user, int ms);
    void *user;
};

struct mu_drill_collector {
    struct mu_drill_io io;
    const struct mu_drill_scope *scope;
    const char *id;  /* Distinguishes this drill from all others. */
    bool *resources; /* Those to test; null: all. */
    bool *nodes;     /* Those to test; null: all. */
    bool is_dry_run;
    bool is_comparison;
    const json_t *known; /* For a comparison: the table of results.h, or null. */
    json_t *report; /* Its arrays "tests" and "without_standby" are filled as in muster-drill(8). */

    /* Set by mu_drill_collect_results(). */
    struct mu_overrides overrides;
    const char **absences; /* By node: why it cannot be asked, or null. */
    bool *is_active;       /* By node: it runs a resource that is tested. */
    bool is_incomplete;    /* A node has not delivered an inventory. */
};

/* Runs the drill. Returns 0, or the result of the I/O function that has failed. */
MU_NODISCARD int mu_drill_collect_results(struct mu_drill_collector *collector,
                                          const struct mu_state *state);

/* Returns what the standby nodes must examine, given the active node's inventory; a new reference.
 * It has only names, and no checksums. */
json_t *mu_drill_collect_list_subjects(json_t *reference);

/* Sends 'rows' to all members, and clears them. Without rows, this only checks the permission. */
MU_NODISCARD int mu_drill_collect_publish(const struct mu_drill_io *io, json_t *rows);

/* Returns whether a scheduled drill is due, given the summary of results.h and the time since this
 * node started the last one. */
bool mu_drill_collect_is_due(const json_t *summary, int64_t interval_ms, int64_t rested_ms,
                             int64_t wall_ms);

/* Returns a value that changes when a protected service starts or stops, or 0 if none has run. */
uint64_t mu_drill_collect_sum_activity(const struct mu_state *state);

/* Returns the pause between comparisons, given the duration of the last one and the time since the
 * last change of the summary or of the cluster, which is negative if no comparison has followed it.
 */
int64_t mu_drill_collect_choose_pause_ms(const json_t *summary, int64_t duration_ms,
                                         int64_t quiet_ms);

#endif /* MU_DRILL_COLLECT_H */
