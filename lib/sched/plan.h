/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_PLAN_H
#define MU_SCHED_PLAN_H

/* Plan: what is to be done, in which order, and why.
 *
 * Data only. Actions refer to each other by dense id. A plan holds every
 * action that must run and those that are in flight already; it also tells
 * where everything is before and will be after.
 *
 * Invariant: the actions form an acyclic graph; 'after' ids are in range. An action
 * can be listed before one that it waits for. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "model/op.h"
#include "model/snapshot.h"

enum mu_action_kind {
    MU_ACTION_RESOURCE, /* An agent's operation. */
    MU_ACTION_FENCE,    /* reboot, off or on of 'node'. */
    MU_ACTION_NODE,     /* shutdown, clear_failcount, lrm_delete: changes of
                           the replicated state. */
    MU_ACTION_PSEUDO,   /* A point of order; executes nothing. */
};

enum mu_task {
    MU_TASK_START,
    MU_TASK_STOP,
    MU_TASK_PROMOTE,
    MU_TASK_DEMOTE,
    MU_TASK_MONITOR, /* A probe when 'interval_ms' is 0. */
    MU_TASK_NOTIFY,
    MU_TASK_MIGRATE_TO,
    MU_TASK_MIGRATE_FROM,
    MU_TASK_RELOAD_AGENT,
    MU_TASK_CANCEL, /* Ends a recurring monitor. */
    MU_TASK_DELETE, /* Forgets the history of a resource on a node. */
    MU_TASK_FENCE_REBOOT,
    MU_TASK_FENCE_OFF,
    MU_TASK_FENCE_ON,
    MU_TASK_SHUTDOWN, /* The node may leave. */
    MU_TASK_CLEAR_FAILCOUNT,
    MU_TASK_LRM_DELETE,
    MU_TASK_PSEUDO,
};

#define MU_PLAN_NONE UINT32_MAX

struct mu_action {
    enum mu_action_kind kind;
    enum mu_task task;
    const char *name;     /* Pseudo actions: such as web-group_running_0. */
    struct mu_op op;      /* For a cancel action: the operation to cancel. */
    const char *instance; /* Numbered name where it differs, else null. */
    uint32_t primitive;   /* Index into config->resources, or NONE (removed
                             resources, fencing). */
    uint32_t node;        /* Index into status->nodes: where it runs, or the
                             target of fencing; NONE for pseudo actions. */
    const struct mu_node_set *nodes; /* A probe set: all its nodes, 'node' first. Else null. */
    int64_t timeout_ms;
    int64_t extension_ms;   /* The part of it that Pacemaker would not give: model/advice.h. */
    int64_t start_delay_ms; /* Delay before it runs; for a recurring
                               operation, before its first run. */
    int32_t expected_rc;    /* 0; 7 for a probe of a stopped resource; ... */
    int32_t priority;       /* Higher first where limits make actions wait. */
    bool is_failure_fatal;  /* Start failures ban the node at once. */
    uint64_t in_flight;     /* Operation id of mu_status_flight, or 0. */
    int64_t fence_delay_ms; /* priority-fencing-delay for this target. */
    int64_t lock_ms;        /* Its success locks the resource to the node,
                               as of then (wall clock); 0: it does not. */
    struct mu_agent_spec agent; /* Also for removed resources. */
    const struct mu_pair *params; /* Instance attributes, the op's included;
                                     none for fencing and removed resources. */
    uint32_t params_count;
    const struct mu_pair *meta; /* Extra OCF_RESKEY_CRM_meta_* values that only
                              the plan knows: clone, notify_*, migrate_*. */
    uint32_t meta_count;
    const uint32_t *after; /* Actions that must have succeeded before. */
    uint32_t after_count;
    uint32_t sparing_count; /* So many of 'after' (see
                               mu_plan_is_sparing()): without them it
                               would be right as well, but a healthy service
                               would be down for longer than its move takes. */
    const char *const *after_by; /* The orderings (ids) that 'after' is by, as
                                    many, null where it is in the nature of
                                    things; null when it is for all of them, and
                                    without reasons. */
    const char *cause; /* A sentence: why this action exists. Null when not
                          asked for. */
    uint32_t because;  /* The action that this one follows from, or NONE. */
    uint32_t listed;   /* With an outline only: its place when the actions are
                          listed resource by resource. */
    bool can_fail;     /* Its failure does not stop what waits for it. */
    bool is_by_place;  /* With reasons only: 'cause' is mu_why_place() of its
                          instance. */
    bool is_gated;     /* The last of 'after' is a gate; see probe_gate.h. */
    bool is_unavoidable; /* The instance cannot stay as it is on 'node', whatever the others do. */
};

/* Why a node must be fenced. */
enum mu_unclean_kind {
    MU_UNCLEAN_OTHER,     /* Only the text of the cause describes it. */
    MU_UNCLEAN_UNSEEN,    /* It has not joined since the cluster started. */
    MU_UNCLEAN_LOST,      /* It has left the membership. */
    MU_UNCLEAN_NO_DAEMON, /* It is a member, but its daemon has exited. */
    MU_UNCLEAN_REQUESTED, /* An administrator has requested its fencing. */
    MU_UNCLEAN_NO_QUORUM, /* no-quorum-policy=fence. */
    MU_UNCLEAN_FAILURE,   /* An operation with on-fail=fence has failed. */
    MU_UNCLEAN_UNREACHABLE, /* A remote node whose connection cannot be restored. */
};

struct mu_plan_node {
    bool is_online;
    bool is_unclean;
    const char *unclean_cause; /* Then: why it must be fenced; or null. */
    enum mu_unclean_kind unclean_kind;
    const char *unclean_resource; /* MU_UNCLEAN_FAILURE: the instance that failed. */
    bool is_pending;
    bool is_standby;
    bool has_no_lease; /* Self-fencing: it runs nothing, and cannot start anything. */
    bool is_standby_on_fail;
    const char *standby_cause; /* Then: a sentence. */
    bool is_in_maintenance;
    bool is_shutting_down;
    bool is_connecting;    /* A remote node that is offline, and used once the plan connects it. */
    bool is_disconnecting; /* A remote node whose connection cannot stay or start anywhere. */
};

/* A primitive instance on a node, before or after the plan. */
struct mu_plan_placement {
    const char *resource; /* As the agent sees it. */
    const char *instance; /* Numbered name where it differs, else null. */
    uint32_t primitive;   /* Index into config->resources, or NONE. */
    uint32_t node;        /* MU_PLAN_NONE: nowhere. */
    uint32_t locked_to;   /* The node that it waits for (shutdown-lock), or
                             MU_PLAN_NONE. */
    enum mu_role role;
    bool is_failed, is_blocked, is_managed, is_removed, is_disabled;
    bool is_failure_ignored;  /* It failed with on-fail=ignore. */
    bool is_duplicated;       /* In the first row of an instance: see mu_active_is_duplicated(). */
    uint32_t pending_node;    /* Where 'pending_task' runs, or NONE. */
    bool is_pending;          /* An operation on it is in flight. */
    const char *pending_task; /* Which, or null. */
    uint32_t index;     /* Into plan->instances, where these are. */
    const char *reason; /* 'after' only: a sentence for an instance that is
                           not where or what is wanted; else null. */
};

enum mu_score_kind {
    MU_SCORE_PRIMITIVE, /* Assignment of a primitive. */
    MU_SCORE_PROMOTION,
    MU_SCORE_GROUP,    /* With an outline only: as the assignment of a group begins. */
    MU_SCORE_CLONE,    /* With an outline only: as that of a clone begins. */
    MU_SCORE_ASSIGNED, /* With an outline only: 'primitive' got 'node'; no score. */
};

struct mu_plan_score {
    enum mu_score_kind kind;
    const char *instance;
    uint32_t primitive; /* Index into config->resources, or NONE. */
    uint32_t node;
    int32_t score;
};

/* What counted when an instance was placed. */
enum mu_reason_kind {
    MU_REASON_NONE,            /* It was tried, and counts no more. */
    MU_REASON_LOCATION,        /* It names the node; 'numbers[1]': for all members of a group. */
    MU_REASON_RULE,            /* Its rule holds there, or not: 'rule'. */
    MU_REASON_HEALTH,          /* Health of the node: 'detail'. */
    MU_REASON_STICKINESS,      /* It runs there. */
    MU_REASON_THRESHOLD,       /* It failed 'numbers[0]' times, of 'numbers[1]'
                                  that are borne; forgotten at 'until_ms'. */
    MU_REASON_FAILED,          /* 'op' failed, and it must go elsewhere. */
    MU_REASON_UNUSABLE,        /* Its agent cannot work there, says 'op'. */
    MU_REASON_MISCONFIGURED,   /* Its configuration is wrong, says 'op'. */
    MU_REASON_STOP_FAILED,     /* It could not be stopped there: 'op'. */
    MU_REASON_UNPROVEN,        /* It has never run, and its stop ('op', or null) has failed on
                                  'other_node'. */
    MU_REASON_ON_FAIL_STOP,    /* 'op' failed, and it is to stay stopped, or
                                  (with 'numbers[1]') as it is. */
    MU_REASON_COLOCATION,      /* With 'other', which is on 'other_node', or with its role
                                  'numbers[0]'. 'numbers[1]': it took the node after placement. */
    MU_REASON_DEPENDENT,       /* 'other' is to be with it, or apart, and has
                                  wishes; numbers: the colocation's score. */
    MU_REASON_UNPAIRED,        /* By ordering 'source' it needs an instance of
                                  'other' on its node, and there is none. */
    MU_REASON_TICKET,          /* Ticket 'detail' is not granted; with
                                  'numbers[0]' it is in standby. */
    MU_REASON_UTILIZATION,     /* It needs 'numbers[0]' of 'detail', and there
                                  are 'numbers[1]' left. */
    MU_REASON_CLONE_MAX,       /* The 'numbers[0]' instances are all placed. */
    MU_REASON_CLONE_NODE_MAX,  /* The node has its 'numbers[0]' instances. */
    MU_REASON_CLONE,           /* The whole clone 'other' may not run there; with
                                  'numbers[0]', because nothing allows it. */
    MU_REASON_EXCLUSIVE,       /* resource-discovery=exclusive elsewhere. */
    MU_REASON_SHUTDOWN_LOCK,   /* It waits for 'other_node'. */
    MU_REASON_STOPPED,         /* target-role is Stopped, or 'numbers[0]'. */
    MU_REASON_QUORUM,          /* The partition has none. */
    MU_REASON_REMOVED,         /* It is not in the configuration. */
    MU_REASON_UNMANAGED,       /* It is not managed, and runs there. */
    MU_REASON_MULTIPLE_ACTIVE, /* It was active twice: stop_only. */
    MU_REASON_MEMBERS_ONLY,    /* Its kind cannot run on a remote node. */
    MU_REASON_CONTAINER,       /* Its "container" is the node 'other_node'. */
    MU_REASON_PREREQUISITE,    /* The remote node itself is ordered after it. */
    MU_REASON_RECONNECT,       /* A connection waits for its next attempt. */
    MU_REASON_LEAVING,         /* The remote node of this connection is shutting down. */
    MU_REASON_AVOIDED,         /* The member has just failed to reach the remote node. */
    MU_REASON_PROMOTION,       /* Node attribute 'detail'. */
    MU_REASON_REPLICA,         /* A replica of bundle 'other' runs its own instance only. */
    MU_REASON_FAILBACK,        /* A cluster update returns it to this node. */
    MU_REASON_LINK,            /* The link of an address is in state 'numbers[0]': 'detail'. */
    MU_REASON_UNAVAILABLE,     /* A remote node was not connected yet; 'numbers[0]': unclean. */
};

/* One contribution to the placement of an instance, and of all inside it, or
 * to its promotion. */
struct mu_plan_reason {
    enum mu_reason_kind kind;
    bool is_promotion;     /* About the promoted role, not the place. */
    bool is_apart;         /* Colocations: they are to keep apart. */
    bool is_instead;       /* Its score takes the place of all before. */
    uint32_t instance;     /* Index into plan->instances. */
    uint32_t next;         /* The next reason of the instance, or NONE. */
    uint32_t node;         /* MU_PLAN_NONE: about all nodes. */
    int32_t score;         /* What it added; +-INFINITY decides. */
    const int32_t *scores; /* Instead of the two above: per node, INT32_MIN
                              where it says nothing. Or null. */
    const char *source;    /* Id of the constraint; or null. */
    const char *detail;    /* As 'kind' says, or null. */
    uint32_t other;        /* Index into plan->instances, or NONE. */
    uint32_t other_node;   /* Where that is, or NONE. */
    int32_t numbers[2];    /* As 'kind' says. */
    int64_t until_ms;      /* Wall clock; 0: for ever. */
    const struct mu_status_op *op;
    const struct mu_config_location_rule *rule;
    const char *const *matches; /* Submatches for 'rule', or null. */
};

/* What decided between the best node and the next one. */
enum mu_choice {
    MU_CHOICE_NONE,     /* It was not placed by itself. */
    MU_CHOICE_NOWHERE,  /* No node can run it. */
    MU_CHOICE_ONLY,     /* No other node can. */
    MU_CHOICE_SCORE,    /* The score. */
    MU_CHOICE_ROOM,     /* More capacity is left there. */
    MU_CHOICE_FEWER,    /* The node runs fewer resources. */
    MU_CHOICE_STAYS,    /* It runs there and none is better. */
    MU_CHOICE_NAME,     /* The first by name of equals. */
    MU_CHOICE_KEPT,     /* It is not managed: it stays. */
    MU_CHOICE_STOP_ALL, /* stop-all-resources. */
    MU_CHOICE_LEFT,     /* Whatever is done for it would be undone: see converge.h. */
    MU_CHOICE_UPDATED,  /* The running cluster update has finished with the node. */
    MU_CHOICE_STRANDED, /* A connection that no node may run is needed to reach its remote node. */
};

/* Why a resource is left as it is: see MU_CHOICE_LEFT. */
#define MU_PLAN_LEFT_REASON \
    "its constraints contradict each other: it would be restarted endlessly, " \
    "so no action is taken"

/* A resource or instance of one, as it was planned. */
struct mu_plan_instance {
    const char *id;
    uint32_t config;       /* Index into config->resources, or NONE. */
    uint32_t parent;       /* Index into plan->instances, or NONE. */
    uint32_t member;       /* Its place in the parent. */
    uint32_t reason_first; /* Index into plan->reasons, or NONE. */
    uint32_t node;         /* Where it shall be, or NONE. */
    uint32_t current;      /* Where it is active, or NONE. */
    uint32_t outcome;      /* Where it is active after the plan: 'node' if it is there; or NONE. */
    uint32_t active_count; /* On how many nodes it is active. */
    uint32_t next;         /* The next best node, or NONE. */
    enum mu_choice choice;
    const int32_t *scores; /* Per node, when it was placed, INT32_MIN: no
                              candidate; or null. */
    enum mu_role role_before;
    enum mu_role role_after; /* Wanted. */
    int32_t promotion;       /* Promotable clones: the score for it. */
    const char *blocked;     /* A sentence: why it cannot be started or
                                promoted now; or null. */
    uint32_t blocker;        /* The instance at the end of the chain that
                                'blocked' describes, or NONE. */
    uint32_t retry_node;   /* Where 'retry_ms' applies. */
    int64_t retry_ms;      /* Wall clock of its next retry (failure-backoff), or 0. */
    bool is_failed, is_blocked, is_managed, is_removed, is_disabled;
    bool is_in_maintenance; /* It, its node or the cluster. */
};

/* A negative score that a location constraint gives to a node now. */
struct mu_plan_ban {
    const char *id;    /* Of the constraint, or of its rule. */
    uint32_t resource; /* Index into config->resources. */
    uint32_t node;
    int32_t score;
    bool is_promoted_only;
};

enum mu_outline_kind {
    MU_OUTLINE_START,
    MU_OUTLINE_STOP,
    MU_OUTLINE_MOVE,
    MU_OUTLINE_RESTART,
    MU_OUTLINE_RECOVER,
    MU_OUTLINE_MIGRATE,
    MU_OUTLINE_RELOAD,
    MU_OUTLINE_PROMOTE,
    MU_OUTLINE_DEMOTE,
    MU_OUTLINE_REPROMOTE,
};

enum mu_outline_cause {
    MU_CAUSE_NONE,       /* It follows from the placement. */
    MU_CAUSE_NO_NODE,    /* No node can run the instance. */
    MU_CAUSE_QUORUM,     /* The partition has no quorum. */
    MU_CAUSE_FREEZE,     /* The same with no-quorum-policy=freeze. */
    MU_CAUSE_DEFINITION, /* Its parameters were changed. */
    MU_CAUSE_REQUIRED,   /* 'other_task' of 'other' requires it. */
    MU_CAUSE_UNRUNNABLE, /* 'other_task' of 'other' cannot run. */
    MU_CAUSE_COLOCATION, /* It is colocated with 'other', which cannot start. */
};

/* What the actions of a primitive instance amount to. */
struct mu_plan_change {
    enum mu_outline_kind kind;
    const char *instance;
    enum mu_role role;
    enum mu_role next_role;
    uint32_t from; /* A node, or NONE. */
    uint32_t to;   /* A node, or NONE. */
    bool is_blocked;
    enum mu_outline_cause cause;
    const char *other; /* As 'cause' says. */
    const char *other_task;
};

struct mu_plan {
    const struct mu_action *actions;
    uint32_t actions_count;
    const struct mu_plan_node *nodes_before; /* As status->nodes. */
    const struct mu_plan_node *nodes_after;
    uint32_t nodes_count;
    const struct mu_plan_placement *before;
    uint32_t before_count;
    const struct mu_plan_placement *after;
    uint32_t after_count;
    const struct mu_plan_score *scores; /* Only when asked for. */
    uint32_t scores_count;
    const struct mu_plan_ban *bans; /* Only when asked for; the last constraint first. */
    uint32_t bans_count;
    const struct mu_plan_change *changes; /* Only when asked for. */
    uint32_t changes_count;
    const struct mu_plan_reason *reasons; /* Only when asked for. */
    uint32_t reasons_count;
    const struct mu_plan_instance *instances; /* Likewise. */
    uint32_t instances_count;
    bool has_changed_params; /* With reasons only: some action is needed as
                                parameters were changed. Which ones is told
                                better with earlier configurations. */
    const char *oscillation; /* The warning about restless resources (converge.h), or null. */
    const struct mu_diagnostic *suspension; /* Why nothing was planned, or null. The plan then
                                               has only the current state. */
    const bool *is_in_loop;  /* For each of config->orders; null if orderings form no loop. */
    bool lacks_fence_device; /* Fencing is enabled, and there is none. */
    int64_t next_change_ms; /* Wall clock of the next time at which the same
                               status gives another plan; INT64_MAX: never. */
    const char *const *warnings; /* Sentences: what of the configuration could
                               not be honoured, and why. */
    uint32_t warnings_count;
    uint32_t known_warnings_count; /* So many, the first, follow from the
                               configuration alone: verify tells them, too. */
};

/* The word for a task as agents and people know it: "start", "monitor", ... */
const char *mu_plan_task_name(enum mu_task task);

/* The word for what an action does: that of its task, or the name that a
 * recurring operation 'op_name' has of its own. */
const char *mu_plan_word(enum mu_task task, const char *op_name);

/* True when nothing is to be done and nothing is in flight: points of order do
 * nothing by themselves. */
bool mu_plan_is_empty(const struct mu_plan *plan);

/* Tells whether 'action' is the point at which a guest node is known to be down, because its
 * container has been stopped or its host fenced. */
bool mu_plan_is_implied_fencing(const struct mu_action *action);

/* Tells whether after[at] of 'action' only keeps a healthy service running for longer. */
bool mu_plan_is_sparing(const struct mu_action *action, uint32_t at);

/* Extends 'causes', which has an entry per action, to every action that waits directly or
 * indirectly for one whose entry is not null. */
void mu_plan_propagate(const struct mu_plan *plan, const char **causes);

/* Returns a copy of 'plan', on 'arena', without the actions whose entry in 'causes' is not
 * null, and without the edges to them. */
struct mu_plan *mu_plan_without(struct mu_arena *arena, const struct mu_plan *plan,
                                const char *const *causes);

#endif /* MU_SCHED_PLAN_H */
