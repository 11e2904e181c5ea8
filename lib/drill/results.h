/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DRILL_RESULTS_H
#define MU_DRILL_RESULTS_H

/* Drill results: keeps the newest result for each resource and node, and summarizes them.
 *
 * A table is an object with a row under each key "RESOURCE NODE": {"resource", "node", "result",
 * "checks", "at", "serial", "definition", "files", "compared", "fatal"}. Of two rows, that with
 * the higher serial number wins, so tables can be merged in any order. The result "none" replaces
 * the row of a node that is no candidate any more.
 *
 * Invariant: a row names the checks that have findings, but contains no path and no output. */

#include <jansson.h>

#include "replica/state.h"

/* Adds the row for 'test', an element of "tests" in muster-drill(8), to 'table'. */
void mu_drill_results_add(json_t *table, const json_t *test, const struct mu_snapshot *snapshot,
                          struct mu_arena *arena);

/* Enters the rows of a drill that has just finished, whatever the clocks are. A finding stays if
 * its node was not tested, and a failure if the comparison that found it was not repeated. */
void mu_drill_results_record(json_t *table, json_t *rows);

/* Returns whether a row has a new finding or changes a result of 'table', which may be null. */
bool mu_drill_results_has_change(json_t *rows, const json_t *table);

/* Merges the table of another node. Returns whether 'table' has changed. */
bool mu_drill_results_merge(json_t *table, json_t *other);

/* Deletes the rows of removed resources and nodes, and marks a failure as outdated if the resource
 * has since been started on its node. Returns whether 'table' has changed. */
bool mu_drill_results_expire(json_t *table, const struct mu_state *state);

/* Returns "drill" of the status as in muster-drill(8), or null for an empty table; a new
 * reference. */
json_t *mu_drill_results_summarize(json_t *table, const struct mu_config *config,
                                   struct mu_arena *arena);

#endif /* MU_DRILL_RESULTS_H */
