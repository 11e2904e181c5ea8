/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_INJECT_H
#define MU_TOOLS_PCMK_INJECT_H

/* Pcmk inject: simulated events and actions, recorded in a CIB.
 *
 * The elements, their order and the version counters are those that Pacemaker's crm_simulate
 * leaves, because it is used to create a status section. */

#include "doc/doc.h"
#include "sched/plan.h"
#include "tools/pcmk/classic_page.h"

struct mu_pcmk_simulation {
    struct mu_arena *arena;
    struct mu_doc *doc;           /* A <cib> with a <status>. */
    struct mu_classic_page *page; /* Lists what is done. */
    int64_t now_s;
    bool is_start_failure_fatal;
    bool adds_nodes;  /* An unknown node is added to the configuration. */
    bool is_touched;  /* Since the version was last advanced. */
    bool has_changed; /* Since the beginning. */
};

/* RESOURCE_TASK_INTERVAL@NODE=RC, and what else a history entry records. */
struct mu_pcmk_operation {
    const char *resource;
    const char *task;
    int64_t interval_ms;
    const char *node;
    int32_t rc;
    int32_t expected_rc;
    const char *class_name, *provider, *type;
    const char *reason;             /* Recorded if it failed. */
    const char *digest;             /* Or null. */
    const struct mu_action *action; /* Or null. */
};

enum mu_pcmk_node_event {
    MU_PCMK_NODE_UP,
    MU_PCMK_NODE_DOWN,
    MU_PCMK_NODE_FAILED,
    MU_PCMK_NODE_FENCED,
};

/* Fills the first five members from 'text'; false if it has another form. */
bool mu_pcmk_inject_parse_op_spec(struct mu_arena *arena, const char *text,
                                  struct mu_pcmk_operation *ret_operation);

void mu_pcmk_inject_quorum(struct mu_pcmk_simulation *simulation, const char *value);
void mu_pcmk_inject_watchdog(struct mu_pcmk_simulation *simulation, const char *value);

/* Sets the attribute 'name' of a ticket: "granted" or "standby". */
void mu_pcmk_inject_ticket(struct mu_pcmk_simulation *simulation, const char *ticket,
                           const char *name, bool value);

/* These return false if the node is unknown. With 'is_counted', a failure
 * raises the fail count. */
bool mu_pcmk_inject_node_event(struct mu_pcmk_simulation *simulation, const char *node,
                               enum mu_pcmk_node_event event);
bool mu_pcmk_inject_result(struct mu_pcmk_simulation *simulation,
                           const struct mu_pcmk_operation *operation, bool is_counted);

/* Carries out a plan made with MU_SCHED_OUTLINE. An action among 'failures'
 * ends with that exit code, and aborts the transition. */
void mu_pcmk_simulate_transition(struct mu_pcmk_simulation *simulation,
                                 const struct mu_snapshot *snapshot, const struct mu_plan *plan,
                                 const struct mu_pcmk_operation *failures, size_t failures_count);

#endif /* MU_TOOLS_PCMK_INJECT_H */
