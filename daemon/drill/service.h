/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_DRILL_SERVICE_H
#define MU_DAEMON_DRILL_SERVICE_H

/* Drill service: answers the node queries of "muster drill", keeps its results, and runs a
 * drill on the coordinator every drill-interval. In between, it compares the protected services.
 *
 * The results are no part of the replicated state. Each member keeps them in drill.json in its
 * state directory, {"format": 1, "table"}, and the members merge their tables after one has
 * joined.
 *
 * Invariants: the file is written by a child process. Parameters never travel in a query. */

#include <jansson.h>

#include "daemon/exec/exec.h"
#include "daemon/services/query_relay.h"

struct mu_drills_config {
    const struct mu_core *core;
    const struct mu_exec_config *exec;
    const char *state_directory;
    void (*send)(void *user, const struct mu_node_query *query);
    void (*changed)(void *user); /* The summary has changed. */
    void *user;
};

struct mu_drills;

/* 'config' is copied. */
struct mu_drills *mu_drills_new(const struct mu_drills_config *config);

/* Null is accepted. */
void mu_drills_free(struct mu_drills *drills);

/* Is called after the replicated state has changed. */
void mu_drills_on_state_change(struct mu_drills *drills);

/* Handles DRILL and PROTECT. Returns the reply on the heap, or null if another node replies. */
char *mu_drills_handle_query(struct mu_drills *drills, const struct mu_effect_node_query *effect,
                             const struct mu_node_query *query, struct mu_query_relay *relay);

/* Handles the query COPY, and returns the reply on the heap. */
char *mu_drills_handle_copy(struct mu_drills *drills, const char *text);

/* Handles the query DRILL_RESULTS, and returns the reply on the heap. */
char *mu_drills_receive_results(struct mu_drills *drills, const char *text);

/* Returns whether 'pid' is the child that compares the protected services. */
bool mu_drills_is_comparing(const struct mu_drills *drills, int pid);

/* Returns the summary or null, and adds the number of its changes to '*version'. */
const json_t *mu_drills_get_summary(const struct mu_drills *drills, uint64_t *version);

#endif /* MU_DAEMON_DRILL_SERVICE_H */
