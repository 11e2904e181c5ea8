/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_AGENTS_H
#define MU_NODE_AGENTS_H

/* Agents: the operations that this member runs on one node, which is its own node or a remote node
 * that it is the executor of.
 *
 * The same code drives both. For a remote node the request goes over its link, and the remote
 * daemon keeps what the parameter cache keeps for this node. */

#include <stdbool.h>
#include <stdint.h>

#include "base/vec.h"
#include "model/params.h"
#include "node/core.h"
#include "remote/link.h"
#include "replica/state.h"

enum {
    MU_CORE_DIGEST_SIZE = 33,
};

enum mu_core_exec_kind {
    MU_CORE_EXEC_FLIGHT,
    MU_CORE_EXEC_FENCE,
    MU_CORE_EXEC_RECURRING,
    MU_CORE_EXEC_END,    /* An unplanned stop: this node was fenced. */
    MU_CORE_EXEC_HEALTH, /* A health check. */
};

/* An agent that is running. */
struct mu_core_exec {
    uint64_t exec_id; /* 0: free. */
    enum mu_core_exec_kind kind;
    uint64_t op_id; /* 0: its result is of no interest any more. */
    uint32_t attempt;
    struct mu_op_buffer op;
    int64_t again_ms; /* A recurring one: the time until the next run. */
    int64_t timeout_ms;
    int64_t limit_ms; /* The longest timeout that the executor might apply. */
    struct mu_instant began;
    struct mu_instant extend_due; /* The earliest time of the next EXTEND that it causes; or 0. */
    bool is_probe_for_stop;       /* A probe runs in place of this stop, which may follow. */
    bool was_found_running;       /* By that probe. */
    bool is_inherited;            /* A former executor might have started it. */
    bool is_masked;               /* It has not been sent the resource's secrets. */
    bool was_frozen;              /* Its storage has waited for a fencing during this stop. */
    char params_digest[MU_CORE_DIGEST_SIZE];
};

/* A recurring operation that this member repeats. */
struct mu_core_recurring {
    struct mu_op_buffer op; /* An empty resource marks a free entry. */
    struct mu_instant due;
    uint64_t exec_id;              /* Running now, or 0. */
    struct mu_instant reported;    /* When a change was last sent. */
    int64_t reported_call_id;      /* Of the history entry that this change replaces. */
    bool is_expedited;             /* It runs again as soon as it has finished. */
    bool lacked_lease;             /* Its last run, for an address, had no fresh lease. */
    struct mu_instant rests_until; /* A plan is about to cancel it; or 0. */
    bool is_to_choose;             /* It has not run since a demotion; see no_primary.c. */
};

typedef MU_VEC(uint64_t) mu_agents_op_ids;

struct mu_agents_delay {
    uint64_t op_id;
    struct mu_instant end;
    bool is_off; /* The fencing is to leave its target off. */
};

/* The vectors grow on the arena of the execution. */
struct mu_agents {
    uint32_t node_id;
    struct mu_core_link *link; /* Null for this node. */
    uint64_t serial;           /* Of the execution when 'recurring' was last refreshed. */
    MU_VEC(struct mu_core_exec) execs;
    MU_VEC(struct mu_core_recurring) recurring;
    mu_agents_op_ids deferred;      /* Operations and fencings that are to start later. */
    mu_agents_op_ids probed;        /* Local stops whose probe has ended. */
    mu_agents_op_ids found_running; /* Those whose probe has found the resource running. */
    mu_agents_op_ids unheard;       /* Live migrations that their target has not acknowledged. */
    mu_agents_op_ids arrivals;      /* Live migrations to the node that wait for its lease. */
    MU_VEC(struct mu_agents_delay) delays; /* Start-delays and fence delays. */
    MU_VEC(struct mu_core_health) health;  /* See health.h. */
    struct mu_digest health_config;        /* The configuration that 'has_checks' is about. */
    bool has_checks;
};

/* agents.c: the running agents, and the requests for them. */
/* Returns those of a node, or null if this member does not run its operations now. */
struct mu_agents *mu_agents_find_for_node(struct mu_core *core, uint32_t node_id);
/* Discards everything, and keeps the memory. */
void mu_agents_clear(struct mu_agents *agents);
bool mu_agents_has_op_id(const mu_agents_op_ids *list, uint64_t op_id);
/* Adds 'op_id' to one of the vectors, unless it is there. */
void mu_agents_add_op_id(struct mu_core *core, mu_agents_op_ids *list, uint64_t op_id);
/* Returns a pending operation of 'resource' on the node, or null. */
const struct mu_pending_op *mu_agents_find_pending(const struct mu_core *core,
                                                   const struct mu_agents *agents,
                                                   const char *resource);
/* An 'exec_id' of 0 finds a free entry. */
struct mu_core_exec *mu_agents_find_exec(struct mu_agents *agents, uint64_t exec_id);
struct mu_core_exec *mu_agents_add_exec(struct mu_core *core, struct mu_agents *agents,
                                        enum mu_core_exec_kind kind, struct mu_op op);
struct mu_params mu_agents_resolve_params(struct mu_core *core, uint32_t node_id,
                                          uint32_t primitive, struct mu_op op);
/* Returns the request for 'exec'. 'primitive' is NONE for a removed resource. */
struct mu_link_do mu_agents_prepare_request(struct mu_core *core, struct mu_agents *agents,
                                            struct mu_core_exec *exec, uint32_t primitive);
/* Adds what only the plan knows to the meta attributes. They must outlive the step. */
void mu_agents_add_meta(struct mu_core *core, struct mu_link_do *run, const struct mu_pair *pairs,
                        uint32_t count);
void mu_agents_start_operation(struct mu_core *core, struct mu_agents *agents,
                               const struct mu_link_do *run);
void mu_agents_kill_operation(struct mu_core *core, struct mu_agents *agents, uint64_t exec_id);
struct mu_op_result mu_agents_make_result(struct mu_core *core, const struct mu_exec_result *event);

/* overtime.c: extends the deadlines of pending operations. */
/* Lets the executor raise the timeout of 'request', which is not configured, where it can. */
void mu_overtime_allow_longer_timeout(const struct mu_core *core, const struct mu_agents *agents,
                                      struct mu_core_exec *exec, struct mu_exec_request *request);
/* Extends the operations that run beyond their planned timeout. */
void mu_overtime_extend_overdue_ops(struct mu_core *core, struct mu_agents *agents);
/* Returns whether frozen storage explains the failure of a stop or demotion. It is then to be
 * repeated, because the failure would have a healthy node fenced. */
bool mu_overtime_is_excused(struct mu_core *core, const struct mu_core_exec *exec,
                            const struct mu_exec_result *result);
/* Call this repeatedly while 'cause' delays the result of the operation 'op_id'. */
void mu_overtime_extend_timeout(struct mu_core *core, struct mu_core_exec *cause, uint64_t op_id);

/* recurring.c: repeats the recurring operations that the node's history lists. */
void mu_recurring_run_due_ops(struct mu_core *core, struct mu_agents *agents);
struct mu_instant mu_recurring_deadline(const struct mu_agents *agents);
void mu_recurring_handle_result(struct mu_core *core, struct mu_agents *agents,
                                const struct mu_core_exec *exec,
                                const struct mu_exec_result *event);
/* Sends a changed result of the recurring operation 'row', unless one is on its way. */
void mu_recurring_report(struct mu_core *core, struct mu_agents *agents,
                         const struct mu_state_history *row, const struct mu_exec_result *result);
/* Returns whether 'op' is for the role and the agent that its instance has now. */
bool mu_recurring_is_current(const struct mu_core *core, uint32_t node_id, struct mu_op op);
/* Brings the monitors of a resource forward: something about it has changed. */
void mu_recurring_expedite_monitors(struct mu_core *core, struct mu_agents *agents,
                                    const char *resource);
/* Stops a local resource without a plan if it is stateless and managed. Returns whether it is. */
bool mu_recurring_stop_stateless(struct mu_core *core, const char *resource);
/* Takes a stop whose result is about to be applied. After that of the other instance of a stateless
 * resource, the local one is monitored at once, so that an address announces itself to clients. */
void mu_recurring_notice_stop(struct mu_core *core, const struct mu_pending_op *op);
/* Returns the time until the next run: a moment that interval-origin names, not sooner than after
 * half an interval, or 'usual_ms'. */
int64_t mu_recurring_next_delay_ms(const struct mu_params *params, int64_t interval_ms,
                                   int64_t usual_ms);

/* no_primary.c: an instance is being notified; and whether a monitor is to run before its time
 * because of that. */
void mu_no_primary_on_notify(struct mu_agents *agents, const struct mu_pending_op *notify);
bool mu_no_primary_is_monitor_due(const struct mu_core *core, const struct mu_agents *agents,
                                  const struct mu_core_recurring *recurring);

/* migration.c: a live migration starts only when the executor of its target has acknowledged it.
 * Otherwise the resource could arrive where no probe follows, should the source be lost. */
/* Acknowledges 'pending' if it migrates to a node whose operations this member runs. */
void mu_migration_acknowledge(struct mu_core *core, const struct mu_pending_op *pending);
/* The same for every pending migration from or to 'node_id'; 0: any node. */
void mu_migration_acknowledge_all(struct mu_core *core, uint32_t node_id);
/* Takes the acknowledgement of the member 'sender_id'. */
void mu_migration_receive_ack(struct mu_core *core, uint32_t sender_id, uint64_t op_id);
/* Retries acknowledgements, and gives up migrations whose target cannot take them. */
void mu_migration_retry_or_abort(struct mu_core *core, struct mu_agents *agents);

/* Returns whether the constraints keep 'resource' off the remote node. */
bool mu_agents_is_forbidden_on_remote(struct mu_core *core, const struct mu_agents *agents,
                                      const char *resource);
/* Adjusts the result that a remote node reports for a resource that may not run there:
 * "not configured" would stop the resource on all nodes, and a failed stop needs a remedy. */
void mu_agents_limit_remote_result(struct mu_core *core, const struct mu_agents *agents,
                                   const struct mu_core_exec *exec, struct mu_link_done *done);

#endif /* MU_NODE_AGENTS_H */
