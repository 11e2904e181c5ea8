/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_DRILL_RECORD_H
#define MU_JOB_DRILL_RECORD_H

/* The plan and the progress of a live drill; procedure/drill_step.h advances it.
 *
 * Invariants: the stage only increases. The message is the only free text. Times are by the wall
 * clock, and an absent string is empty. */

#include "wire/archive.h"

enum mu_drill_method {
    MU_DRILL_MOVE, /* If the target fails, the resource can return at once. */
    MU_DRILL_BAN,  /* For a resource that a move cannot take from its node. */
    MU_DRILL_STANDBY,
    MU_DRILL_FENCE,
};

enum mu_drill_stage {
    MU_DRILL_PLANNED,
    MU_DRILL_LEAVING,   /* Until the services run without the origin. */
    MU_DRILL_AWAY,      /* Nothing is pinned, until the origin can take its services back. */
    MU_DRILL_RETURNING, /* Until the services run where they did before. */
    MU_DRILL_RELEASING, /* Until the overrides are removed, and the services have stayed. */
    MU_DRILL_DONE,
};

/* Why a stage has ended. */
enum mu_drill_cause {
    MU_DRILL_CAUSE_NONE, /* The stage has not ended, or was skipped. */
    MU_DRILL_CAUSE_COMPLETED,
    MU_DRILL_CAUSE_ABORTED,
    MU_DRILL_CAUSE_TIMEOUT,
    MU_DRILL_CAUSE_FAILURE,
    MU_DRILL_CAUSE_DOWN,
    MU_DRILL_CAUSE_NODE_LOST,
    MU_DRILL_CAUSE_CHANGED,
    MU_DRILL_CAUSE_REFUSED,
    MU_DRILL_CAUSE_TOLERANCE,
    MU_DRILL_CAUSE_NO_FENCING,
};

/* What a stage still waits for. */
enum mu_drill_wait {
    MU_DRILL_WAIT_NONE,
    MU_DRILL_WAIT_FENCING,
    MU_DRILL_WAIT_ORIGIN,
    MU_DRILL_WAIT_SERVICE,
    MU_DRILL_WAIT_EMPTY,
    MU_DRILL_WAIT_IDLE,
    MU_DRILL_WAIT_HOLD,
};

struct mu_drill_outcome {
    enum mu_drill_cause cause;
    enum mu_drill_wait wait;
    const char *service; /* For MU_DRILL_WAIT_SERVICE and MU_DRILL_WAIT_HOLD. */
    int64_t ended_ms;
    bool was_idle;
};

/* The name of each node, with its host; the two differ in a bundle. */
struct mu_drill_nodes {
    struct mu_pair *items;
    uint32_t count;
};

/* A primitive with all its instances, or its promoted role. It is up while any node runs it. */
struct mu_drill_service {
    const char *id;
    const char *top;            /* The outermost resource that contains the primitive. */
    struct mu_drill_nodes home; /* Before the drill. */
    struct mu_drill_nodes away; /* At the end of MU_DRILL_LEAVING. */
    bool is_promoted;           /* The service is the promoted role. */
    bool needs_stop;            /* The drill sets stop-before-promote for it. */
    bool has_copies;            /* Its instances are interchangeable, and are not moved back. */
    bool had_score;             /* Its agent had set transient promotion scores at home. */
    bool is_tested;             /* It must leave the origin. */
    bool is_stopping;           /* It has no other node, which the user has accepted. */
    bool is_returning;          /* The failback moves it. */
};

struct mu_drill_progress {
    uint32_t serial; /* Counts the changes, so that a step from an older record is refused. */
    enum mu_drill_stage stage;
    int64_t since_ms;        /* The start of the stage. */
    int64_t down_ms;         /* Since when a service is down in an idle cluster, or 0. */
    int64_t until_ms;        /* The expiry of the drill's overrides, which also identifies them. */
    int64_t former_until_ms; /* The expiry of the overrides that they replace. */
    int32_t call_id;         /* Of the newest operation before the drill. */
    uint32_t members_count;  /* Before the drill, without an origin that the drill fences. */
    uint32_t tolerance;      /* Before the drill; see procedure/tolerance.h. */
    bool is_applied;         /* The configuration has got the overrides of this stage. */
    bool is_fenced;
    bool has_failure; /* Of any operation. */
    bool is_aborted;
    struct mu_drill_outcome outcomes[MU_DRILL_DONE]; /* By stage. */
};

struct mu_drill_record {
    uint64_t owner; /* As in its procedure; 0: there is no record. */
    enum mu_drill_method method;
    const char *resource;         /* Empty for the drill of a node. */
    const char *origin;           /* The node that is vacated. */
    const char *target;           /* The destination of MU_DRILL_MOVE. */
    bool is_promotable;           /* Only the promoted role of 'resource' moves. */
    bool is_job;                  /* A job runs the command, and would wait for itself. */
    int64_t timeout_ms;           /* Of each stage. */
    const char *user;             /* The author of the revisions. */
    bool is_restricted;           /* The ACLs of that user apply to each revision. */
    const char *groups;           /* Of a restricted user, as in struct mu_acl_user. */
    const char *message;          /* Of the revisions. */
    struct mu_drill_nodes listed; /* The remote nodes that had an entry in the configuration. */
    struct mu_drill_service *services;
    uint32_t services_count;
    struct mu_drill_progress progress;
};

static inline const char *
mu_drill_record_find_host(struct mu_drill_nodes nodes, const char *node)
{
    return mu_pair_find(nodes.items, nodes.count, node);
}

/* Returns whether the stage lasts until the origin is empty. A stopped service waits for no task.
 */
bool mu_drill_record_is_draining(const struct mu_drill_record *drill);

void mu_drill_record_visit(struct mu_archive *archive, struct mu_drill_record *drill);

#endif /* MU_JOB_DRILL_RECORD_H */
