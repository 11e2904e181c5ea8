/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CHECK_CHECK_H
#define MU_CHECK_CHECK_H

/* Check: what must be true after every event?
 *
 * Safety is judged from the ground truth (what really runs, what power really
 * is), never from what a core believes; state by comparing cores; liveness
 * once everything has been put right.
 *
 * Invariant: checks only look; they change nothing of the run. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/digest.h"
#include "base/span.h"

struct mu_audit_facts;
struct mu_check_preview;
struct mu_exec_request;
struct mu_request;
struct mu_sim;
struct mu_state;
struct mu_sim_event;
struct mu_sim_job;
struct mu_sim_job_run;

enum {
    MU_CHECK_DIGESTS = 4096,
    MU_CHECK_INDEXES = 256,
    MU_CHECK_REPEATS = 1024,
};

struct mu_check_digest {
    uint64_t key; /* Ring, view and position; 0: none. */
    uint32_t node;
    struct mu_digest digest;
    struct mu_span bytes; /* Only when somebody listens. */
};

struct mu_check_acked { /* The newest acknowledged configuration. */
    uint64_t epoch;     /* Of the view in which it was acknowledged. */
    uint64_t position;
    uint64_t view;
    uint64_t index;
    uint64_t ring; /* The newest one then. */
    uint32_t version;
};

struct mu_check_revision { /* As it was first seen in a complete view. */
    uint64_t index; /* 0: not seen. */
    uint32_t node;
    struct mu_digest digest;
};

struct mu_check_log { /* For what a node's log was looked at last. */
    uint64_t epoch;
    uint64_t view;
    uint64_t index;
};

struct mu_check_stored { /* What a node has said of its disk. */
    uint64_t epoch;
    uint64_t index;
};

struct mu_check_cold { /* A view of a node that begins with its disk, or with
                          what it has after a time without quorum. */
    uint64_t epoch;
    uint64_t view;
    bool is_cold;
    uint32_t victim; /* Who had the newest state then; 0: nobody. */
};

enum { MU_SIM_BACKOFF_S = 2 }; /* The failure-backoff of the feature "backoff". */

struct mu_check_repeat { /* How often something was done without any news. */
    uint64_t key;
    uint64_t news; /* As they were then. */
    uint32_t count;
    int64_t last_us;
};

struct mu_check_plans { /* Numbers of plans, in one epoch. */
    uint64_t epoch;
    uint64_t newest; /* That anybody has seen. */
    uint64_t held_version; /* Of the state for which one could begin nothing. */
    uint64_t since;  /* The one after the newest news. */
    uint64_t news;   /* As they were then. */
    uint64_t retries_count; /* Probes since then that a back-off has repeated. */
};

struct mu_check_released { /* What a node had released at its last position. */
    uint64_t position;
    uint64_t next_op_id;
};

struct mu_check_verdict { /* Of the newest crash that the verdict tolerated. */
    uint64_t active_mask; /* Resources of the agents before it. */
    uint64_t promoted_mask;
    int64_t crashed_us;
    int64_t bad_us; /* When the cluster was last seen not to have recovered. */
    bool is_fencing_broken;
};

enum mu_check_preview_result {
    MU_CHECK_PREVIEW_HARMLESS,   /* No disruption was previewed, and none happened. */
    MU_CHECK_PREVIEW_DISRUPTIVE, /* Exactly the previewed disruptions happened. */
    MU_CHECK_PREVIEW_SCORE_EXACT, /* A promotion score changed, but the planned ones happened. */
    MU_CHECK_PREVIEW_SCORE_LOST, /* A promotion score changed, and other listed ones happened. */
    MU_CHECK_PREVIEW_RACE_EXACT, /* An announced race occurred, but the planned ones happened. */
    MU_CHECK_PREVIEW_RACE_LOST,  /* An announced race occurred, and other ones happened. */
    MU_CHECK_PREVIEW_FAULT,      /* A missing agent or an unrelated score changed the outcome. */
    MU_CHECK_PREVIEW_TIMER,      /* A timer changed the outcome. */
    MU_CHECK_PREVIEW_RESULTS,
};

struct mu_check {
    struct mu_check_digest digests[MU_CHECK_DIGESTS];
    uint64_t positions[8];               /* Newest one digested, by node. */
    uint32_t versions[MU_CHECK_INDEXES]; /* Acknowledged, by index; 0: none. */
    struct mu_check_acked acked;
    struct mu_check_revision revisions[MU_CHECK_INDEXES];
    struct mu_check_log logs[8]; /* By node. */
    struct mu_check_log changes[8]; /* Likewise. */
    uint64_t passed_over; /* Versions without which a cluster has gone on. */
    uint64_t commit_epoch; /* The newest in which a change was committed. */
    uint64_t newest_epoch; /* Of the states of quorate clusters, */
    uint64_t newest_index; /* and the newest configuration in it. */
    struct mu_check_cold colds[8]; /* By node. */
    int64_t rivals_us[8]; /* By node: since when another coordinates as well. */
    uint64_t spoken_rings[8]; /* By node: the ring in which it was heard. */
    int64_t empty_hello_us[8]; /* By node: when it last sent a HELLO without having a state. */
    struct mu_check_stored stored[8]; /* By node. */
    uint64_t news_count;
    struct mu_check_repeat repeats[MU_CHECK_REPEATS];
    struct mu_check_plans plans;
    struct mu_check_released released[8]; /* By node. */
    struct mu_check_verdict verdict;
    struct mu_check_preview *preview; /* Null until that stage starts. */
    uint32_t previews[MU_CHECK_PREVIEW_RESULTS];
    struct mu_arena scratch;
    const char *waits_for; /* Why the cluster is not well yet. */
    uint32_t waits_node;
    int64_t well_us; /* When it was. */
    int64_t limited_us; /* So long it did all that its batch-limit allows. */
    uint64_t digests_count;
    bool was_level_old; /* A member has lacked MU_FEATURE_UNPROVEN. */
    bool was_state_lost;     /* At some time no daemon had the state. */
};

/* After a step of the core of 'node': the same state at the same position; an
 * acknowledged configuration is there, whole. */
void mu_check_state_step(struct mu_sim *sim, uint32_t node);

/* The log of revisions of 'node', which is in a complete view, agrees with what
 * was seen before. */
void mu_check_revisions(struct mu_sim *sim, uint32_t node,
                        const struct mu_state *state);

/* A client asks for 'version', perhaps once more; what clients have heard of
 * their changes is still true on 'node', which has 'state'. */
void mu_check_changes_asked(struct mu_sim *sim, uint32_t version);
/* Whether 'state' knows that the version was accepted, be it in force or not. */
bool mu_check_changes_has(const struct mu_sim *sim, const struct mu_state *state,
                          uint32_t version);
void mu_check_changes(struct mu_sim *sim, uint32_t node,
                      const struct mu_state *state);

/* One ring, one cluster: 'node' sends a message about views; it has stepped; and
 * the beginning of looking now and then. */
void mu_check_rings_sent(struct mu_sim *sim, uint32_t node,
                         struct mu_span bytes);
void mu_check_rings_step(struct mu_sim *sim, uint32_t node,
                         const struct mu_state *state);
void mu_check_rings_begin(struct mu_sim *sim);

/* Something has happened that may be a reason to do things once more. */
void mu_check_repeats_note_change(struct mu_sim *sim);

/* 'node' begins an operation that is not to be repeated ('target': whom it
 * fences, or empty); it knows of so many plans. */
void mu_check_repeats_op(struct mu_sim *sim, uint32_t node,
                         const char *resource, const char *op_name,
                         const char *target);
void mu_check_repeats_plan(struct mu_sim *sim, uint32_t node,
                           const struct mu_state *state);

/* 'node' has stepped: it has begun no move that must wait for a fencing. */
void mu_check_moves(struct mu_sim *sim, uint32_t node, const struct mu_state *state);

/* 'node' has told a client that 'version' is acknowledged. */
void mu_check_state_acked(struct mu_sim *sim, uint32_t node, uint32_t version);

/* An agent on 'node' begins to make an instance of 'resource' active. */
void mu_check_safety_start(struct mu_sim *sim, uint32_t node,
                           uint32_t resource);

/* The truth about 'resource' has changed. */
void mu_check_safety_truth(struct mu_sim *sim, uint32_t resource);

/* A fence agent on 'node' begins to do 'action' to 'target'. */
void mu_check_safety_shot(struct mu_sim *sim, uint32_t node, uint32_t target,
                          const char *action);

/* A run begins, and is not in the list yet; 'node' has acknowledged a submission; it
 * plans; and everything has been put right: null when its jobs are well, else what they
 * wait for. See check_jobs.c. */
void mu_check_jobs_begin(struct mu_sim *sim, const struct mu_sim_job_run *run);
void mu_check_jobs_acked(struct mu_sim *sim, uint32_t node,
                         const struct mu_sim_job *job);
void mu_check_jobs_plan(struct mu_sim *sim, uint32_t node);
const char *mu_check_jobs_end(struct mu_sim *sim, uint32_t node);

/* A daemon is gone. With the last one that has the state goes the knowledge of
 * what was removed from the configuration and may still run. */
void mu_check_live_lost(struct mu_sim *sim);

/* Everything has been put right: looks now and then whether the cluster is
 * well, ends the run when it is, fails it when it takes too long. */
void mu_check_live_begin(struct mu_sim *sim);

/* Returns a node that has not failed for good. */
uint32_t mu_check_live_observer(const struct mu_sim *sim);

/* Returns true if the run has a stage that starts from a complete cluster. */
bool mu_check_live_needs_all_nodes(const struct mu_sim *sim);

/* Returns what the daemon of 'judge' learns from Corosync, its fence checks and the disks. */
const struct mu_audit_facts *mu_check_verdict_make_facts(struct mu_sim *sim, uint32_t judge,
                                                         struct mu_arena *arena);

/* The cluster is well: crashes nodes as the verdict allows, and ends the run. */
void mu_check_verdict_begin(struct mu_sim *sim);

/* The cluster is well: compares changes with their previews, and ends the run. */
void mu_check_preview_begin(struct mu_sim *sim);

/* Makes one change in an idle cluster, and fails the run unless exactly the planned disruptions of
 * its preview happen within 'duration_us'. No race is accepted as a cause. */
void mu_check_preview_require_exact(struct mu_sim *sim, const struct mu_request *request,
                                    int64_t duration_us);
/* An agent on 'node' is asked for an operation. */
void mu_check_preview_exec(struct mu_sim *sim, const char *node,
                           const struct mu_exec_request *request);
/* The daemon of 'node' has handled an event. */
void mu_check_preview_step(struct mu_sim *sim, uint32_t node);
/* An agent is missing. */
void mu_check_preview_note_interference(struct mu_sim *sim);
/* An agent is about to report this promotion score, or with 0 to remove it. Returns false if it has
 * to keep the score that the preview assumes. */
bool mu_check_preview_admit_score(struct mu_sim *sim, uint32_t node, const char *resource,
                                  uint32_t score, bool is_recurring);
/* Powers on the remote node that an earlier stage has destroyed. Returns false if there is none. */
bool mu_check_preview_repair(struct mu_sim *sim);

#endif /* MU_CHECK_CHECK_H */
