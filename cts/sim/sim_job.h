/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_JOB_H
#define MU_SIM_JOB_H

/* Sim job: what do users submit, and which runs are really alive?
 *
 * Runs belong to a machine: they outlive its daemon, and die with its power. A record
 * of each stays on its disk until it is taken.
 *
 * Invariant: what is judged here comes from the runs themselves and from what clients
 * were told, never from what a core believes. */

#include <stdbool.h>
#include <stdint.h>

#include "base/prng.h"
#include "job/job.h"
#include "node/effect.h"
#include "node/event.h"

struct mu_sim;

enum { MU_SIM_JOBS_MAX = 64, MU_SIM_RUNS_MAX = 8192 };

/* Numbers of requests about jobs begin here. */
#define MU_SIM_JOBS_FIRST (UINT64_C(1) << 41)

struct mu_sim_job { /* A submission, or a word about one. */
    bool is_word;
    enum mu_job_control word;
    uint64_t about;  /* Id of the job, for a word. */
    char name[16];   /* The name of the submission: unique, unless it is repeated. */
    char series[16]; /* Empty: no schedule. */
    int64_t due_ms;
    bool is_once;
    const char *resource; /* To which it is bound, or empty. */
    uint32_t parts;
    bool is_wide;
    struct mu_job_filter filter;
    uint64_t after; /* The job that the submission depends on; 0: none. */
    enum mu_job_after after_kind;
    int64_t retry_delay_ms;
    struct mu_job_span tasks; /* Of a word; a step of 0: the whole job. */
    uint64_t first_run;       /* Of a word: no earlier run was granted after its answer. */
    uint32_t node;            /* Whose daemon was asked. */
    uint64_t generation;
    bool is_answered;
    bool is_after_fork; /* It was asked after a forced start. */
    int error;
    uint64_t id; /* As acknowledged; 0: not. */
};

struct mu_sim_job_run {
    uint64_t number;
    uint64_t job;
    uint32_t part;
    uint32_t index; /* Of that part, as the user counts. */
    bool is_once;
    uint32_t node;               /* A machine of sim_remote.h. */
    uint64_t boot;               /* Of that node. */
    const char *resource;        /* To which its job is bound, or empty. */
    uint32_t width;              /* The number of nodes of a wide job; otherwise 0. */
    struct mu_job_filter filter; /* As submitted. */
    bool is_decisive; /* It is the command of a wide job, and its success has been stored first. */
    bool is_update;   /* It is the command of an update. */
    int64_t downtime_us; /* Not 0: its success reboots the machine. */
    bool is_stopping;
    bool is_before_fork; /* A forced start might have lost its record. */
    bool has_ended;
    bool is_taken;
    enum mu_job_end_cause how;
    int32_t rc;
};

struct mu_sim_jobs {
    struct mu_prng prng;
    struct mu_prng wide_prng;
    bool is_on;
    bool has_options; /* Users ask for the options of job/job.h. */
    bool has_loads;   /* Nodes report their load, and run arrays of short tasks. */
    bool has_clock_jumped;
    struct mu_sim_job asked[MU_SIM_JOBS_MAX];
    uint32_t asked_count;
    struct mu_sim_job_run runs[MU_SIM_RUNS_MAX];
    uint32_t runs_count;
    int64_t succeeded_us; /* When a part last did: once each, so that this ends. */
};

/* Submits jobs at random times before 'until_us', and has second thoughts. */
void mu_sim_job_init(struct mu_sim *sim, int64_t until_us);

/* Lets a user ask the daemon of 'node' for 'entry', a submission or a word, whose texts
 * live as long as 'sim'. */
const struct mu_sim_job *mu_sim_job_ask(struct mu_sim *sim, uint32_t node,
                                        const struct mu_job_entry *entry);

/* A forced start can lose submissions and outcomes; see sim_survivor.h. */
void mu_sim_job_fork(struct mu_sim *sim);

/* Performs MU_EFFECT_JOB_BEGIN, STOP and TAKEN. */
void mu_sim_job_begin(struct mu_sim *sim, uint32_t node, const struct mu_effect_job *effect);
void mu_sim_job_stop(struct mu_sim *sim, uint32_t node, uint64_t number, bool is_conditional);
void mu_sim_job_taken(struct mu_sim *sim, uint32_t node, uint64_t number);

/* Starts a run of the job 'name' unless it was started. */
void mu_sim_job_start(struct mu_sim *sim, struct mu_sim_job_run wanted, const char *name,
                      uint32_t parts);

/* Counts the boots of a machine; 0 while it has no power. */
uint64_t mu_sim_job_boot(const struct mu_sim *sim, uint32_t node);

/* Returns whether the machine of 'run' has neither been reset nor cut off since its start. */
bool mu_sim_job_is_machine_alive(const struct mu_sim *sim, const struct mu_sim_job_run *run);

/* Returns a random load report that lives as long as 'sim'. */
struct mu_load *mu_sim_job_draw_load(struct mu_sim *sim);

/* What daemon/job/remote_worker.c does on a remote machine (sim_remote_job.c). */
void mu_sim_remote_job_receive(struct mu_sim *sim, uint32_t machine, struct mu_span payload);
void mu_sim_remote_job_end(struct mu_sim *sim, uint32_t machine,
                           const struct mu_event_job_end *end);

/* Checks that no run still depends on the primitive that 'exec' stops. */
void mu_sim_job_check_exec(struct mu_sim *sim, uint32_t node, const struct mu_exec_request *exec);

/* Returns whether fencing is enabled (check_jobs.c). Without it a node that cannot be heard
 * counts as dead. */
bool mu_check_jobs_has_fencing(const struct mu_sim *sim);

/* Returns whether a user has asked for 'word'. Answered or not, it might have been applied. */
bool mu_check_jobs_is_asked(const struct mu_sim *sim, enum mu_job_control word, uint64_t id);

/* Performs MU_EFFECT_REPLY to a request about jobs. */
void mu_sim_job_reply(struct mu_sim *sim, uint32_t node, const struct mu_effect_reply *effect);

#endif /* MU_SIM_JOB_H */
