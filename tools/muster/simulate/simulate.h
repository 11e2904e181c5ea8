/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_SIMULATE_H
#define MU_TOOLS_MUSTER_SIMULATE_H

/* Simulate: what would the cluster do in the situation of a file, and what if
 * something happened?
 *
 * Reads a whole <cib>, lets something happen to it if asked, plans, and prints
 * the plan for people or as JSON. No cluster is needed.
 *
 * Words with '=' describe the situation in the beginning. Events are words of
 * their own and happen one after the other: what the cluster does about one is
 * done before the next. */

#include <jansson.h>

#include "base/span.h"
#include "model/snapshot.h"
#include "sched/plan.h"
#include "tools/common/cli/tool.h"
#include "whatif/audit.h"

/* A cluster to which things happen. */
struct mu_simulation {
    struct mu_tool *tool;
    struct mu_snapshot *snapshot;
    const struct mu_snapshot *previous; /* The state before the newest event; or null. */
    bool *broken; /* By configured resource: fence devices that do not work. */
    bool is_check; /* Only whether the words make sense. */
    const char *resets; /* Which nodes the newest event makes reset themselves; or null. */
    bool is_unmonitored; /* The newest event is a failure that no monitor would detect. */
    bool is_brief;       /* Actions and the final state are omitted. */
    bool has_told; /* A step was printed. */
    json_t *jobs;  /* That run now; null: none, or a file is looked at. */
    struct mu_audit_facts facts; /* What a live cluster knows about its fencing. */
};

/* The command for 'cib', the state that the cluster has now; 'argv' is what happens. The
 * caller sets the tool, the jobs and the facts. Returns an exit code. */
MU_NODISCARD int mu_muster_simulate_live(struct mu_simulation *simulation, struct mu_span cib,
                                         int argc, char **argv);

/* Returns the leases of the simulated cluster, or null if self-fencing is off. */
const struct mu_leases *mu_muster_simulate_make_leases(const struct mu_simulation *simulation);

/* Returns how many words an event takes that begins with argv[0], itself
 * included; 0: that is no event. */
int mu_muster_simulate_event_length(int argc, char **argv);

/* Returns the event that 'word' may be meant for, or null. */
const char *mu_muster_simulate_nearest(const char *word);

/* Lets the event in 'argv', of the length that
 * mu_muster_simulate_event_length() says, happen. Returns an exit code. */
MU_NODISCARD int mu_muster_simulate_event(struct mu_simulation *simulation,
                                          int argc, char **argv);

/* Changes the situation: "node-down=NAME", "node-up=NAME", "quorum=BOOLEAN" or
 * "time=SECONDS". Returns an exit code. */
MU_NODISCARD int mu_muster_simulate_assume(struct mu_simulation *simulation,
                                           const char *word);

/* Lets the cluster do what it would about 'event' (null: about the situation)
 * until it is quiet, prints that, or appends it to 'steps' unless null. */
void mu_muster_simulate_step(struct mu_simulation *simulation,
                             const char *event, unsigned number,
                             json_t *steps);

/* Returns the plan in the form "sched-result-1"; the caller owns it. */
json_t *mu_muster_simulate_json(const struct mu_snapshot *snapshot,
                                const struct mu_plan *plan);

/* Returns one action of it, with the number 'id'; the caller owns it. */
json_t *mu_muster_simulate_action_json(const struct mu_snapshot *snapshot,
                                       const struct mu_action *action,
                                       uint32_t id);

/* Prints the plan on standard output: how it is, what is done, how it will
 * be. */
void mu_muster_simulate_print(const struct mu_snapshot *snapshot,
                              const struct mu_plan *plan);

/* Ends the current line with the root cause of 'text', which may be null, and
 * with 'end'. The other steps follow, one per line, after 'indent' spaces. */
void mu_muster_simulate_print_cause(const char *text, const char *end, int indent);

/* Prints one action and its cause; 'after' (or null) is put behind it. */
void mu_muster_simulate_print_action(const struct mu_snapshot *snapshot,
                                     const struct mu_action *action,
                                     const char *after);

#endif /* MU_TOOLS_MUSTER_SIMULATE_H */
