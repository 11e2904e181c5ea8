/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_BALANCE_H
#define MU_PROCEDURE_BALANCE_H

/* Balance: finds the moves that relieve overloaded nodes; see muster-balance(8).
 *
 * Measured load never enters the scheduler. It selects candidates here, and each is then
 * tried on the real scheduler and the real audit (balance_trial.h), as a user's move would be.
 *
 * Invariants: a move stops only resources that allow it, never lowers the failure
 * tolerance, and leaves both of its nodes below the previous load of the source. A node
 * whose load is unknown is never a target. No resource returns to a node that balancing
 * took it from within MU_BALANCE_DAY_HOLDS. */

#include "base/diagnostic.h"
#include "load/load.h"
#include "procedure/balance_record.h"
#include "whatif/audit.h"

/* Times, as multiples of balance-hold. */
enum {
    MU_BALANCE_REST_HOLDS = 6,  /* A moved resource stays where it is. */
    MU_BALANCE_DAY_HOLDS = 144, /* It does not return; also the length of a pause. */
};

enum {
    MU_BALANCE_MOVE_LIMIT_MS = 3600000, /* The constraint of a move expires after this time. */
    MU_BALANCE_SATURATED = 90,          /* From this per cent of CPU on, demand can be hidden. */
};

#define MU_BALANCE_PAUSE_PROPERTY "balance-paused-until"

enum mu_balance_mode { MU_BALANCE_OFF, MU_BALANCE_SUGGEST, MU_BALANCE_AUTO };

struct mu_balance_policy {
    enum mu_balance_mode mode;
    int32_t threshold;       /* Per cent of the CPU. */
    int64_t hold_ms;         /* balance-hold. */
    int64_t settle_ms;       /* The same, but long enough for measurements to show a move. */
    int64_t paused_until_ms; /* Wall clock; 0 unless automatic moves are paused now. */
    bool is_in_maintenance;
};

struct mu_balance_input {
    const struct mu_snapshot *snapshot;
    struct mu_audit_facts facts;
    struct mu_loads loads;
    struct mu_balance_history history;
    const char *procedure; /* Describes another procedure that is in progress; or null. */
    const char *fencing;   /* Describes a fencing since the start of the last move; or null. */
    uint32_t moves_max;    /* 0: all that help. */
};

/* The load of a node from work other than jobs. */
struct mu_balance_node {
    const char *name;
    int32_t percent[MU_BALANCE_METRICS_COUNT]; /* Or MU_LOAD_UNKNOWN. */
    int64_t overloaded_ms;                     /* 0: it is not overloaded. */
    enum mu_balance_metric metric;             /* What it is short of, if so. */
    bool is_online;
    bool is_bundle;    /* It is measured as part of its host, and not shown. */
    const char *state; /* Such as "standby", if it takes no work until a user acts; or null. */
};

struct mu_balance {
    struct mu_balance_policy policy;
    const struct mu_balance_node *nodes; /* Like status->nodes. */
    uint32_t nodes_count;
    const struct mu_balance_move *moves; /* Each assumes that those before it were made. */
    uint32_t moves_count;
    /* Why the cluster makes no move, or why a node that stays overloaded sheds no more.
     * 'node' is that node, and 'object' is the resource that cannot move; both can be null. */
    const struct mu_diagnostic *obstacles;
    uint32_t obstacles_count;
};

/* Returns the settings that are in force at 'now_ms'. */
struct mu_balance_policy mu_balance_policy(const struct mu_config *config, int64_t now_ms);

/* Returns the name that users and JSON have for the mode. */
const char *mu_balance_mode_name(enum mu_balance_mode mode);

/* Returns the per cent of a node that work other than jobs uses, or MU_LOAD_UNKNOWN. 'load'
 * may be null. */
int32_t mu_balance_node_load_percent(const struct mu_load *load, enum mu_balance_metric metric);

/* Returns whether the node 'index' of the status is that of a bundle's replica. */
bool mu_balance_is_bundle_node(const struct mu_snapshot *snapshot, uint32_t index);

/* Decides, on 'arena'. The result borrows from 'input'. */
const struct mu_balance *mu_balance_choose_moves(struct mu_arena *arena,
                                                 const struct mu_balance_input *input);

/* Checks all conditions of 'move' again that do not depend on load, for a cluster that
 * might have changed since the decision. Returns the first that is not met, or null. */
const struct mu_diagnostic *mu_balance_recheck_move(struct mu_arena *arena,
                                                    const struct mu_balance_input *input,
                                                    const struct mu_balance_move *move);

#endif /* MU_PROCEDURE_BALANCE_H */
