/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_CORE_H
#define MU_NODE_CORE_H

/* Core: the replicated state machine of one node.
 *
 * mu_core_step() takes one event and gives an ordered list of effects. It does
 * no I/O, reads no clock and keeps nothing outside 'struct mu_core'; many
 * cores live in one process (the simulator), one in a daemon.
 *
 * What replicas share changes only in apply.c, from messages that all members
 * of a view deliver in the same order. What is local (view machine, running
 * agents, disk, clients) never decides for others; it only proposes. */

#include "base/arena.h"
#include "base/limits.h"
#include "model/snapshot.h"
#include "node/effect.h"
#include "node/event.h"

struct mu_core;
struct mu_state;

/* Allocates a core; it waits for MU_EVENT_BOOT. Never null. */
struct mu_core *mu_core_new(void);

/* Releases 'core'; null is accepted. */
void mu_core_free(struct mu_core *core);

/* Applies one event. '*ret_effects' lives in memory of the core and is
 * borrowed until the next step. */
void mu_core_step(struct mu_core *core, const struct mu_event *event,
                  struct mu_effects *ret_effects);

/* Returns when the caller owes the core a TIMER (on the clock of
 * mu_event.now), or MU_INSTANT_NEVER. */
struct mu_instant mu_core_deadline(const struct mu_core *core);

/* What phase this node is in, for people and for checks. */
enum mu_core_phase {
    MU_CORE_BOOTING,   /* No BOOT event yet. */
    MU_CORE_OFFLINE,   /* No ring. */
    MU_CORE_GATHERING, /* A ring, but no view yet. */
    MU_CORE_SYNCING,   /* In the view, waiting for the state. */
    MU_CORE_ACTIVE,    /* In the view with the current state. */
    MU_CORE_ENDED,     /* Asked to exit. */
};

/* Reading a core. Everything returned is borrowed until the next step. */
enum mu_core_phase mu_core_get_phase(const struct mu_core *core);
uint32_t mu_core_get_node_id(const struct mu_core *core);
/* The replicated state as this node has applied it; see state.h. */
const struct mu_state *mu_core_get_state(const struct mu_core *core);
/* Node id of the coordinator of the current view, or 0 when there is none. */
uint32_t mu_core_get_coordinator(const struct mu_core *core);
/* True when the view is quorate. */
bool mu_core_is_quorate(const struct mu_core *core);
/* True when an active node has heard nothing of its cluster at 'now' for so long that
 * it begins nothing new. */
bool mu_core_is_deaf(const struct mu_core *core, struct mu_instant now);
/* The part that the guard has on this node. */
struct mu_core_guarding {
    bool is_on;    /* Self-fencing, in the newest configuration that this node had. */
    bool is_gated; /* Work needs the guard's consent. */
    bool has_watchdog; /* The watchdog is the guard's, so musterd must not open it. */
    bool is_bound; /* The guard reports that the node is armed. */
};
struct mu_core_guarding mu_core_get_guarding(const struct mu_core *core);
/* While this node cannot start the cluster: the names of the nodes that it waits for,
 * separated by commas. The state then holds the stored configuration. Else null. */
const char *mu_core_list_awaited(const struct mu_core *core, struct mu_arena *arena);
/* Nodes that this daemon found running with quorum although they were confirmed off. */
struct mu_core_splits {
    struct mu_core_split {
        uint32_t node_id;
        int64_t wall_ms; /* When it was last found. */
        bool needs_review; /* One side was forced, and no user has cleared the report. */
    } items[MU_MEMBERS_COUNT_MAX];
    uint32_t count;
};
const struct mu_core_splits *mu_core_get_splits(const struct mu_core *core);
/* The newest connection that another node has taken from this one. */
struct mu_core_takeover {
    uint32_t remote_id; /* 0: there is none. */
    uint64_t view;      /* The view in which this node has learned of it. */
    int64_t wall_ms;
};
struct mu_core_takeover mu_core_get_takeover(const struct mu_core *core);
/* The names of the nodes whose daemons are older than the oldest supported release and keep
 * this node out of the cluster, separated by commas; or null. */
const char *mu_core_list_unsupported(const struct mu_core *core, struct mu_arena *arena);
/* Id of a node whose daemon runs, but is too old to join; 0: there is none. */
uint32_t mu_core_find_outdated(const struct mu_core *core);
/* ID of a node whose daemon waits on another machine (see machine_id.h); 0: there is none. */
uint32_t mu_core_find_substitute(const struct mu_core *core);
/* True when nothing is in flight and the newest plan for the current state is
 * empty. */
bool mu_core_is_idle(const struct mu_core *core);
/* Returns whether a configuration change of this node is pending, even if it is not proposed yet. */
bool mu_core_is_submitting_config(const struct mu_core *core);
/* True after repeated failures of this daemon or of the coordinator's, or if this node coordinates
 * and its plan exceeds a limit. mu_sched_plan() is still safe, and sets plan->suspension. */
bool mu_core_is_planning_suspended(const struct mu_core *core);
/* True when it is idle, and not only because it may do nothing without quorum:
 * what somebody who waits for the cluster wants to hear. */
bool mu_core_is_at_rest(const struct mu_core *core);
/* True when this member knows that 'run' has ended, although the job table still has it. */
bool mu_core_has_run_ended(const struct mu_core *core, const struct mu_job_run *run);
/* The load reports that are fresh at 'now', in the order of the state's nodes. The array is
 * on 'arena'; what its items point to is borrowed. */
struct mu_loads mu_core_loads(const struct mu_core *core, struct mu_arena *arena,
                              struct mu_instant now);
struct mu_load_policy mu_core_get_load_policy(const struct mu_core *core);
struct mu_load_context mu_core_get_load_context(const struct mu_core *core);
/* Builds the scheduler's input from the current state on 'arena', as the
 * coordinator would do at 'wall_ms'. Null while there is no configuration. */
const struct mu_snapshot *mu_core_make_snapshot(const struct mu_core *core,
                                                struct mu_arena *arena,
                                                int64_t wall_ms);

#endif /* MU_NODE_CORE_H */
