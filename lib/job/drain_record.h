/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_DRAIN_RECORD_H
#define MU_JOB_DRAIN_RECORD_H

/* The options and the progress of a drain; procedure/drain_step.h advances it.
 *
 * Invariants: the stage only increases. Times are by the wall clock, and an absent string is empty.
 * The message, the obstacle and the incident are free text. */

#include "wire/archive.h"

enum mu_drain_stage {
    MU_DRAIN_WAITING,   /* Until the other nodes can take over. Nothing has been changed. */
    MU_DRAIN_PREPARING, /* Until the roles are marked and the node is in standby. */
    MU_DRAIN_MOVING,    /* Until the node is empty, or nothing more can move. */
    MU_DRAIN_EMPTY,     /* This stage and the following ones are results. */
    MU_DRAIN_OCCUPIED,  /* Resources or tasks have stayed on the node. */
    MU_DRAIN_REFUSED,   /* The obstacle has prevented the standby. */
    MU_DRAIN_OUTDATED,  /* The configuration was not at the required revision. */
    MU_DRAIN_STOPPED,   /* The incident has ended the drain. */
    MU_DRAIN_CANCELLED,
    MU_DRAIN_STAGES_COUNT,
};

struct mu_drain_progress {
    uint32_t serial; /* Counts the changes, so that a step from an older record is refused. */
    enum mu_drain_stage stage;
    int64_t since_ms;       /* The start of the stage. */
    int64_t prepared_ms;    /* The start of MU_DRAIN_PREPARING. Later failures are incidents. */
    int64_t idle_ms;        /* When the cluster was first idle with the standby, or 0. */
    uint32_t tolerance;     /* What the cluster must tolerate without the node. */
    const char *obstacle;   /* What prevents the standby. */
    const char *incident;   /* The first unplanned event, or the one that has stopped the drain. */
    bool has_primary;       /* The drain displaces a promoted role. */
    bool needs_idle;        /* The whole cluster must settle, not only 'resources'. */
    const char **resources; /* The primitives that ran on the node. */
    uint32_t resources_count;
    struct mu_pair *replicas; /* The primitive and the node of each replica that was healthy. */
    uint32_t replicas_count;
};

struct mu_drain_record {
    uint64_t owner; /* As in its procedure; 0: there is no record. */
    const char *node;
    int64_t timeout_ms;      /* Of MU_DRAIN_WAITING, and again of MU_DRAIN_MOVING. */
    int64_t standby_end_ms;  /* 0: the standby does not expire. */
    int64_t fencing_mark_ms; /* From mu_procedure_mark_start(). */
    uint64_t config_index;   /* Of the configuration at the start. */
    bool needs_same_config;  /* The standby is set only in that configuration. */
    bool is_job;             /* A job runs the command, and would wait for itself. */
    bool is_strict;          /* Any incident stops the drain, as a removal requires. */
    bool is_restricted;      /* The ACLs of the user apply to the revision. */
    const char *user;        /* The author of the revision. */
    const char *groups;      /* Of a restricted user, as in struct mu_acl_user. */
    const char *message;     /* Of the revision. */
    struct mu_drain_progress progress;
};

static inline bool
mu_drain_record_is_open(const struct mu_drain_record *drain)
{
    return drain->progress.stage < MU_DRAIN_EMPTY;
}

/* Returns the name that muster-api(7) documents. */
const char *mu_drain_record_stage_name(enum mu_drain_stage stage);

void mu_drain_record_visit(struct mu_archive *archive, struct mu_drain_record *drain);

#endif /* MU_JOB_DRAIN_RECORD_H */
