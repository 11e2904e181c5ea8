/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_PICK_PRIVATE_H
#define MU_JOB_PICK_PRIVATE_H

/* The working state of one pick, shared by the files pick*.c. All of it is on one arena. */

#include "base/vec.h"
#include "job/pick.h"
#include "job/suspect.h"

enum {
    /* A job of a schedule waits this long for a CPU; then it shares one with other tasks. */
    MU_PICK_SCHEDULE_WAIT_MS = 10000,
    /* A job waits this long for a better node than one that other work saturates. */
    MU_PICK_PATIENCE_MS = 20000,
    MU_PICK_DEMANDS_MAX = MU_JOB_NEEDS_MAX + 1,
};

/* The account of one capacity of a node. */
struct mu_pick_pool {
    const struct mu_job_capacity *room;
    int64_t usable;                    /* What would be free if no task ran. */
    int64_t free;                      /* Negative if it is overcommitted. */
    int64_t reserved;                  /* For waiting jobs; can exceed 'free'. */
    const struct mu_pick_turn *holder; /* The first job that waits for more of it, or null. */
};

/* What one task takes from a pool. */
struct mu_pick_demand {
    const char *name;
    struct mu_pick_pool *pool; /* Null: the node has no such capacity. */
    int64_t amount;            /* Positive. */
};

struct mu_pick_task {
    const struct mu_job_run *run;
    const struct mu_job *job;
};

/* The last answer of mu_pick_is_allowed_on_host() for a node. */
struct mu_pick_permit {
    const struct mu_job *job;
    bool is_allowed;
};

/* The account of one node. */
struct mu_pick_host {
    const struct mu_job_context *context;
    const struct mu_job_node *node;
    struct mu_pick_permit *permit;
    struct mu_pick_pool *pools;        /* Parallel to the node's rooms. */
    struct mu_pick_pool *cpu, *memory; /* Each may be null. */
    MU_VEC(struct mu_pick_task) tasks; /* Those in the table, oldest first. */
    uint32_t *queue_tasks;             /* Per queue, including reservations. */
    int64_t weight;                    /* CPUs that its tasks compete for. */
    int64_t scheduled;                 /* Tasks for which mu_pick_shares_cpu() holds. */
    int64_t scheduled_reserved;        /* Reservations for such tasks. */
    int64_t spare_milli;               /* CPU that other work leaves, or MU_LOAD_UNKNOWN. */
    bool is_saturated;
    uint32_t recent_ends;              /* Tasks that finished there in the last second or two. */
    int64_t progress_ms;               /* When a task last started there. */
    const struct mu_pick_turn *holder; /* The first job with a reservation there, or null. */
};

struct mu_pick_user {
    uint32_t number;   /* Counts the users of this pick. */
    bool is_active;    /* It has running or ready tasks. */
    uint32_t tasks;    /* Running. */
    uint32_t reserved; /* Reservations. */
    int64_t weight;    /* CPUs that the running tasks compete for. */
    uint64_t served;   /* Ranks its last grant in this pick, above all run numbers; 0: none. */
    /* What its jobs did, as far as they have been read, in the order of their IDs. */
    uint64_t last_run;
    int64_t running_since_ms; /* Of the newest running task. */
    int64_t last_end_ms;
};

/* The jobs of one user that have the same priority. They take their turns by age. */
struct mu_pick_flow {
    struct mu_pick_user *user; /* Null: these are the jobs of schedules. */
    int32_t priority;
    int32_t level;                    /* See mu_pick_job_priority_level(). */
    struct mu_pick_turn *head, *tail; /* Turns that are not over. */
    struct mu_pick_flow *lower;       /* The user's next flow of the same level, or null. */
};

enum mu_pick_verdict {
    MU_PICK_OPEN, /* Not decided yet, or all that may start is granted. */
    MU_PICK_USER_LIMIT,
    MU_PICK_RUNS_LIMIT, /* The user's share of MU_JOB_RUNS_MAX. */
    MU_PICK_NO_NODE,
    MU_PICK_PASSED_OVER, /* It fits on 'host', but waits for a better node. */
};

/* A job with tasks that could start. */
struct mu_pick_turn {
    const struct mu_job *job;
    struct mu_pick_flow *flow;
    struct mu_pick_turn *next;       /* In the flow. */
    const struct mu_pick_host *host; /* Reserved for it; see also MU_PICK_PASSED_OVER. */
    uint64_t last_run; /* The newest recent run of this job or an older one of its user. */
    int64_t since_ms;  /* When it became ready, or last started a task. */
    uint32_t ready;    /* Tasks that may start. */
    uint32_t granted;
    uint32_t rank; /* Counts the verdicts other than MU_PICK_OPEN. */
    enum mu_pick_verdict verdict;
    const struct mu_job_group *suspects; /* Its next task avoids their nodes; or null. */
    /* That task also avoids these nodes, where it has failed; the newest first. */
    uint32_t failed_nodes[MU_JOB_FAILED_NODES_MAX];
    uint32_t failed_nodes_count;
    bool is_aged;
    bool is_short;    /* Its recent tasks took little more time than a handover. */
    bool is_frequent; /* A fair share of the tasks that have just finished were its own. */
};

struct mu_pick {
    const struct mu_job_context *context;
    struct mu_arena *arena;
    uint32_t max;
    MU_VEC(struct mu_job_entry) entries;
    struct mu_pick_host *hosts; /* Parallel to the scene's nodes. */
    uint32_t *queue_tasks;      /* Per queue, including reservations. */
    bool *is_queue_reserved;
    uint32_t runs_count;        /* Including the grants. */
    struct mu_pick_turn *turns; /* Sorted by job ID. */
    uint32_t turns_count;
    /* Each user's highest flow of each level; schedules first, then by falling level. */
    MU_VEC(struct mu_pick_flow *) flows;
    uint32_t users_count;                         /* Those with running or ready tasks. */
    int64_t cpu_total;                            /* Usable, on the nodes that take tasks. */
    MU_VEC(const struct mu_pick_turn *) refusals; /* Turns whose like need not be tried. */
    uint32_t verdicts_count;
    struct mu_job_failures failures;
    void *wide_scratch; /* Reused by each wide job; null at first. */
};

/* pick.c */

/* Runs a whole pick. */
struct mu_pick *mu_pick_run_scheduling_pass(const struct mu_job_context *context,
                                            struct mu_arena *arena, uint32_t max);
/* Adds an entry; returns null if the pick is full. */
struct mu_job_entry *mu_pick_add_entry(struct mu_pick *pick, enum mu_job_entry_type type);
/* Books one task of 'turn' that an entry grants to 'host'. */
void mu_pick_count_grant(struct mu_pick *pick, struct mu_pick_turn *turn,
                         struct mu_pick_host *host);

/* pick_order.c: which jobs take part, and in which order. */

/* The priority of a job against the jobs of other users: only root's can be above 0. */
int32_t mu_pick_job_priority_level(const struct mu_job *job);
/* Fills 'turns' and 'flows', and ends the jobs that can no longer start. */
void mu_pick_queue_waiting_jobs(struct mu_pick *pick);
/* Sifts the flow 'at' down a binary heap of flows of one level. The flow whose turn is next
 * is on top; flows without a turn come last. */
void mu_pick_flow_heap_sift_down(const struct mu_pick *pick, struct mu_pick_flow **flows,
                                 size_t count, size_t at);

/* pick_host.c: the accounts of the nodes. */

void mu_pick_hosts_make(struct mu_pick *pick);
/* Fills 'demands' with what a task of 'job' takes on 'host', and returns their number. */
uint32_t mu_pick_list_task_demands(const struct mu_pick_host *host, const struct mu_job *job,
                                   struct mu_pick_demand demands[MU_PICK_DEMANDS_MAX]);
/* Books a task that is granted now, or a reservation. */
void mu_pick_allocate_capacity(struct mu_pick *pick, struct mu_pick_host *host,
                               const struct mu_job *job);
void mu_pick_add_reservation(struct mu_pick *pick, struct mu_pick_host *host,
                             const struct mu_pick_turn *turn);
/* Books a reservation only against the limits of the job's queue. */
void mu_pick_reserve_queue_slot(struct mu_pick *pick, struct mu_pick_host *host,
                                const struct mu_job *job);
/* For an aged job at its user's limit, whose queue might be full whenever the user has room. */
void mu_pick_keep_place_in_queue(struct mu_pick *pick, const struct mu_pick_turn *turn);
/* Returns the index of the job's queue; the number of queues if it has no limits. */
uint32_t mu_pick_find_job_queue(const struct mu_job_context *context, const struct mu_job *job);
bool mu_pick_queue_has_capacity(const struct mu_pick *pick, const struct mu_pick_host *host,
                                uint32_t queue);
/* Whether job-use-members does not apply, because root has chosen the job's node. */
bool mu_pick_may_use_members(const struct mu_job *job);
/* Whether the job, its queue and the cluster allow the node, and it has not refused the job. */
bool mu_pick_is_allowed_on_host(const struct mu_pick_host *host, const struct mu_job *job);
/* Whether the node's capacities are large enough, or might be: some are not always known. */
bool mu_pick_may_fit(const struct mu_pick_host *host, const struct mu_job *job);
/* Whether the node takes the job, and would have enough capacity if no task ran there. */
bool mu_pick_is_host_suitable(const struct mu_pick_host *host, const struct mu_job *job);
/* The number of CPUs that a task competes for; at least 1. */
int64_t mu_pick_task_cpu_count(const struct mu_job *job);
/* Whether the job has no needs but the implied cpu=1. */
bool mu_pick_has_default_needs(const struct mu_job *job);
/* Whether it is a plain job of a schedule, which may run on a CPU that others have booked. */
bool mu_pick_shares_cpu(const struct mu_job *job);

/* pick_place.c: the choice of a node. */

/* Returns the best node for the next task of a turn. If there is none, sets the verdict. */
struct mu_pick_host *mu_pick_choose_host(const struct mu_pick *pick, struct mu_pick_turn *turn);
/* Reserves capacity for one task. Returns the node, or null if that would not help. */
struct mu_pick_host *mu_pick_reserve_capacity(struct mu_pick *pick,
                                              const struct mu_pick_turn *turn);
/* Nothing is kept idle for a job that waits for a task that started before this time. */
int64_t mu_pick_long_task_cutoff_ms(const struct mu_pick *pick, const struct mu_pick_turn *turn);
/* Rates a suitable node for a wide job, the lower the better: for a start if '*ret_is_free', or
 * else for a reservation. Negative if that would not help. */
int64_t mu_pick_rate_wide_host(const struct mu_pick *pick, const struct mu_pick_host *host,
                               const struct mu_pick_turn *turn, bool *ret_is_free);

/* pick_wide.c */

/* Grants all tasks of the job, or ends its turn with a verdict. */
void mu_pick_place_wide_job(struct mu_pick *pick, struct mu_pick_turn *turn);
uint32_t mu_pick_count_suitable_hosts(const struct mu_pick *pick, const struct mu_job *job);

/* pick_avoid.c */

/* Sets the nodes that the next task of 'turn' avoids. */
void mu_pick_avoid_failing_hosts(const struct mu_pick *pick, struct mu_pick_turn *turn);
bool mu_pick_is_host_avoided(const struct mu_pick *pick, const struct mu_pick_host *host,
                             const struct mu_pick_turn *turn);
/* For a task that has found no node. Returns whether it now avoids fewer nodes, so that another
 * search might succeed. Afterwards it avoids nodes only if that is why it waits. */
bool mu_pick_relax_avoidance(const struct mu_pick *pick, struct mu_pick_turn *turn);

/* pick_evict.c */

/* Stops tasks on nodes that must be empty, and where resources need their capacity. */
void mu_pick_evict_tasks(struct mu_pick *pick);

#endif /* MU_JOB_PICK_PRIVATE_H */
