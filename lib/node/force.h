/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_FORCE_H
#define MU_NODE_FORCE_H

/* Forced operation: continues without a majority after a user has confirmed that the
 * other nodes are off.
 *
 * A configuration that conflicts with the result is kept as a revision. */

#include <stdbool.h>
#include <stdint.h>

#include "node/core.h"
#include "replica/apply.h"
#include "replica/revision.h"

/* A configuration from this disk that the cluster's history does not contain. */
struct mu_core_conflict {
    struct mu_span xml;    /* Empty: there is none. */
    const char *message;   /* For the revision that keeps it. */
    uint64_t index;        /* Of the newest revision that both histories share. */
    uint64_t request;      /* Number of the proposal of that revision. */
    bool is_saved;         /* A copy is in a file. */
    struct mu_instant due; /* Not proposed before this time. */
};

/* Jobs from this disk that the cluster lacks; see job/lost.h. */
struct mu_core_lost_jobs {
    uint32_t count; /* 0: there are none, or they are reported. */
    bool is_saved;
    struct mu_instant due; /* Not reported before this time. */
};

/* The newest forced start that this daemon has applied, for the event history. */
struct mu_forced_start {
    uint64_t view; /* 0: none. */
    uint32_t node_id;
    char user[MU_NAME_SIZE_MAX];
    char message[MU_CHANGE_TEXT_SIZE_MAX];
};

/* Forced operation. */
struct mu_core_force {
    uint32_t confirmed_ids[MU_MEMBERS_COUNT_MAX]; /* Confirmed off while we wait. */
    uint32_t confirmed_count;
    uint64_t applied_view; /* The newest in which a forced start was applied or repeated. */
    bool is_unblocked;     /* Quorum rests on a forced start, and no node has left since. */
    bool is_applied; /* The members have applied a forced start, and no node has left since. */
    struct mu_instant disarm_due; /* Until then, plans wait for the members to disarm. */
    uint32_t absent_ids[MU_MEMBERS_COUNT_MAX]; /* Down ever since a forced start. */
    uint32_t absent_count;
    const char *strays; /* Unfenced remote nodes of the conflict, until they are reported. */
    struct mu_instant strays_due;
    struct mu_core_conflict conflict;
    struct mu_core_lost_jobs lost_jobs;
    struct mu_forced_start start;
};

/* force.c: "cluster force-start"; and the confirmation that one node is off, while this
 * node waits to start from its disk. */
void mu_force_start(struct mu_core *core, const struct mu_request *event);
void mu_force_confirm_node_off(struct mu_core *core, const struct mu_request *event);
/* A change is about to be proposed ('xml' is empty for jobs): asks for forced operation
 * first, where a quorate minority needs it and may have it. */
void mu_force_request_before_change(struct mu_core *core, struct mu_span xml);
/* Likewise for what waits to be stored. Called after every event. */
void mu_force_request_if_needed(struct mu_core *core);
/* Returns whether a forced start is about to disarm a member that has no lease. A plan would put
 * all resources on the member that disarms first. */
bool mu_force_is_disarming(const struct mu_core *core);
bool mu_force_is_pending(const struct mu_core *core);
/* The ring has other nodes: what was confirmed does not count any more. */
void mu_force_cancel(struct mu_core *core);
/* The members have applied a user's forced start. */
void mu_force_on_applied(struct mu_core *core, const struct mu_apply *apply);
const struct mu_forced_start *mu_force_get_start(const struct mu_core *core);
/* Quorum no longer rests on a forced start. */
void mu_force_clear_forced_quorum(struct mu_core *core);

/* conflict.c: the state is replaced, so what was found against the former one is void. */
void mu_conflict_reset(struct mu_core *core);
/* Returns whether 'xml', the content of the newest revision of 'log', conflicts with the
 * state, and keeps it if so. */
bool mu_conflict_check_config(struct mu_core *core, struct mu_span xml,
                              const struct mu_revisions *log);

/* Returns whether the newest revision of 'log' falls among the agents' revisions that the cluster
 * has dropped, and follows the same change in both logs. Its absence is then no conflict. */
bool mu_conflict_is_revision_dropped(const struct mu_core *core, const struct mu_revisions *log);
/* Proposes the revision that keeps it. Called after every event. */
void mu_conflict_propose_revision(struct mu_core *core);
/* Its copy, or that of the lost jobs, is on disk. */
void mu_conflict_on_copy_saved(struct mu_core *core, bool is_jobs);
/* The cluster lacks 'count' jobs from this disk. */
void mu_conflict_record_lost_jobs(struct mu_core *core, uint32_t count);

#endif /* MU_NODE_FORCE_H */
