/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_JOB_H
#define MU_JOB_JOB_H

/* Job: the replicated table of batch jobs.
 *
 * A job is a command with one or more tasks, called parts here (most have one). A part waits, runs,
 * waits again if its run failed or its node died, and has one outcome in the end. The table changes
 * only by entries that a majority has on disk, so applying the same entries gives the same table
 * everywhere, today and after a cold start; it knows neither nodes nor clocks.
 *
 * Invariants: jobs are sorted by id, runs by number, ranges by their first part and without
 * overlap. Each part of a job is in exactly one place: not started yet (from 'next' on), in
 * 'again', in a run, in 'failed', or counted as ok. The number of a run is never used twice.
 *
 * Members marked "option" are zero or empty unless 'has_options' is set, and whatever lacks that
 * flag is encoded as release 0.2 stored it. Release 0.3 cannot decode those marked "extension",
 * which are encoded only where they are used. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/digest.h"
#include "base/errbuf.h"
#include "base/span.h"
#include "job/filter.h"
#include "job/procedure.h"
#include "job/update.h"
#include "wire/archive.h"

enum {
    MU_JOBS_COUNT_MAX = 10000,      /* That have not ended. */
    MU_JOBS_ENDED_MAX = 2000,       /* Finished jobs; older ones are discarded. */
    MU_JOBS_SIZE_MAX = 32 << 20,    /* Of all commands and names. */
    MU_JOB_PARTS_MAX = 100000,      /* Of one job, */
    MU_JOBS_PARTS_MAX = 1000000,    /* and of all that have not ended. */
    MU_JOB_SPEC_SIZE_MAX = 4 << 10, /* Without the script. */
    MU_JOB_SCRIPT_SIZE_MAX = 64 << 10,
    MU_JOB_INDEX_MAX = INT32_MAX, /* The highest task index. */
    MU_JOB_PRIORITY_MAX = 1000,   /* And its negative; of a schedule. */
    MU_JOB_RETRIES_MAX = 1000,
    MU_JOB_CALENDAR_SIZE_MAX = 1024, /* With its NUL. */
    MU_JOB_SPANS_MAX = 64,           /* Task ranges in one request. */
    MU_JOB_KILL_DELAY_MS = 10000,    /* From SIGTERM to SIGKILL when a run is stopped. */
    MU_JOB_AFTER_MAX = 8,
    MU_JOB_NEEDS_MAX = 16,
    MU_JOB_RUNS_MAX = 20000, /* At once. */
    MU_JOB_ENDS_MAX = 2000,  /* The newest outcomes of runs. */
    MU_JOB_SERIES_MAX = 1000,
    MU_JOB_LOSSES_MAX = 5, /* Nodes that may die under a part before it
                              is taken for the cause. */
};

/* A declared need, such as cpu=2; names as in "utilization". */
struct mu_job_need {
    const char *name;
    int32_t amount;
};

/* The outcome of a task, or of a job: the first in this order after OK that a task has. */
enum mu_job_outcome {
    MU_JOB_OUTCOME_NONE, /* Not finished, or not known. */
    MU_JOB_OUTCOME_OK,
    MU_JOB_OUTCOME_FAILED,
    MU_JOB_OUTCOME_LOST,
    MU_JOB_OUTCOME_CANCELLED,
};

/* Parts 'first' to 'first' + 'count' - 1, which have been tried and lost so often. */
struct mu_job_range {
    uint32_t first;
    uint32_t count;
    uint32_t tries;
    uint32_t losses;
    int64_t ready_ms;            /* Option. Wall clock: the end of the pause before a retry. */
    bool is_fresh;               /* Option. Never started: a later task was cancelled. */
    enum mu_job_outcome outcome; /* Option. Of parts in 'failed'. */
};

struct mu_job_ranges {
    struct mu_job_range *items;
    uint32_t count;
    uint32_t capacity;
};

/* The number of tasks with each outcome. */
struct mu_job_counts {
    uint32_t ok;
    uint32_t failed;
    uint32_t lost;      /* Its node died, and it may not be started twice. */
    uint32_t cancelled; /* Cancelled by a user, or never started. */
};

/* Which outcome of another job a job waits for. */
enum mu_job_after {
    MU_JOB_AFTER_SUCCESS,
    MU_JOB_AFTER_FAILURE, /* A task failed, was lost or was cancelled. */
    MU_JOB_AFTER_ANY,
};

/* Exit statuses that are not the command's own. */
enum {
    MU_JOB_STATUS_LATE = 124,
    MU_JOB_STATUS_NO_OUTCOME = 125, /* Cancelled, lost or never started. */
    MU_JOB_STATUS_SIGNAL = 128,     /* Plus the number of the signal. */
};

/* How the tasks of a job relate to each other. */
enum mu_job_kind {
    MU_JOB_KIND_ARRAY, /* They are independent. */
    /* They start together, each on its own node, and have one outcome. The first runs the command,
     * and the others run what it launches. An attempt starts only when the last has ended. */
    MU_JOB_KIND_WIDE,
    /* They are slots that get their work from a client; see dispatch.h. A slot exits only when
     * the client has finished, so its exit also ends the slots that wait. */
    MU_JOB_KIND_MAP,
    MU_JOB_KINDS_COUNT,
};

struct mu_job {
    uint64_t id;               /* Counts up from 1. */
    const char *name;          /* Texts are never null. */
    const char *user;          /* The submitter, as whom the job runs. */
    struct mu_span spec;       /* Command, directory, environment, output: the runner's
                                  own encoding; the table never looks inside. */
    const char *queue;         /* Empty: the one without limits. */
    const char *node;          /* Only there; empty: anywhere. */
    const char *resource;      /* Only where this one is active; empty: anywhere. */
    int32_t priority;          /* The higher the sooner. */
    struct mu_job_need *needs; /* None given: one processor. */
    uint32_t needs_count;
    uint32_t parts;                   /* Numbered from 1; at least 1. A schedule submits 0 for a
                                         due time that it leaves out. */
    uint32_t at_once;                 /* Maximum concurrent tasks; 0: no limit. */
    uint32_t retries;                 /* Maximum retries of a failed task. */
    int64_t limit_ms;                 /* A run may take so long; 0: no limit. */
    int64_t not_before_ms;            /* Wall clock; 0: at once. */
    int64_t begin_by_ms;              /* Wall clock: parts not started by then are cancelled;
                                         0: none. */
    uint64_t after[MU_JOB_AFTER_MAX]; /* Dependencies that are not met yet. */
    uint32_t after_count;
    bool is_held;
    bool is_once;         /* No part is started twice. */
    const char *series;   /* The schedule that made it; empty: none. */
    int64_t due_ms;       /* For which due time. */
    uint64_t incarnation; /* The daemon that took it from a client, */
    uint64_t request;     /* and that one's number for the request. */
    int64_t submitted_ms; /* Wall clock. */

    bool has_options;
    enum mu_job_after after_kinds[MU_JOB_AFTER_MAX]; /* Option. Parallel to 'after'. */
    uint32_t first_index;     /* Option. The user's index of part 1, if 'index_step' is set. */
    uint32_t index_step;      /* Option. 0: the index of a task is its part. */
    int64_t retry_delay_ms;   /* Option. The pause between a failure and the next try. */
    bool is_cpu_declared;     /* Option. Its need cpu=1 is not the implied one. */
    bool is_manual;           /* Option. Of a series, but for no due time. */
    bool is_priority_granted; /* Option. Root gave this job of another user its priority. */
    bool has_expired;         /* Option. 'begin_by_ms' has cancelled tasks. */
    uint64_t unmet;           /* Option. It was cancelled because this job had the other
                                 outcome; 0: it was not. */

    enum mu_job_kind kind;       /* Extension. */
    struct mu_job_filter filter; /* Extension. */
    /* Extension. While other runs are still active, the end that decides the outcome of a wide
     * job's attempt or of a map; otherwise null. */
    struct mu_job_end *decisive_end;

    uint32_t next;               /* The first part that was never started. */
    struct mu_job_ranges again;  /* Started before, and waiting again. */
    struct mu_job_ranges failed; /* Ended without success, for whatever reason. */
    uint32_t *refused;           /* Ids of nodes that cannot run it as it is meant. */
    uint32_t refused_count;
    uint32_t refused_capacity;
    struct mu_job_counts counts;
    uint32_t running;
    int64_t ended_ms;        /* Wall clock of the last outcome; 0: not ended. */
    struct mu_digest digest; /* The digest of all above; zeros since it has changed. */
    uint32_t dependents;     /* At most so often 'after' of other jobs names it; not encoded. */
};

/* Why a run is to be ended before it ends by itself. */
enum mu_job_stop {
    MU_JOB_STOP_NONE,
    MU_JOB_STOP_CANCEL, /* A user has cancelled the task, which is its outcome. */
    MU_JOB_STOP_ROOM,   /* Preempted, or its node is drained: the task is requeued. */
};

/* A run that might be active. */
struct mu_job_run {
    uint64_t number;
    uint64_t job;
    uint32_t part;
    uint32_t tries; /* This one included. */
    uint32_t losses;
    uint32_t node_id;
    uint64_t life;      /* Of that node: mu_job_hash_boot_id() of its boot identity. */
    int64_t granted_ms; /* Wall clock. */
    enum mu_job_stop stop;
};

/* How a run ended. Its node reports that, except LOST, which the other nodes report. */
enum mu_job_end_cause {
    MU_JOB_EXITED,    /* 'rc' is its exit code. */
    MU_JOB_SIGNALLED, /* 'rc' is the signal. */
    MU_JOB_LATE,      /* Ended at its limit. */
    /* Could not start on that node, for the reason in 'text'. Other nodes are tried. */
    MU_JOB_REFUSED,
    MU_JOB_STOPPED, /* Ended as 'stop' of the run wanted, or because what it is to
                       run with leaves its node: then the part waits again. */
    MU_JOB_LOST,    /* Its node has died. */
};

/* The exit status that the table records for a task of a wide job that a limit has killed. Unlike
 * the signal, which journals of release 0.4 have, it outranks the success of the command. */
enum { MU_JOB_STATUS_KILLED = 137 };

/* The end of a run; kept for a while. */
struct mu_job_end {
    uint64_t number;
    uint64_t job;
    uint32_t part;
    uint32_t node_id;
    uint32_t tries;
    enum mu_job_end_cause how;
    int32_t rc;
    bool is_final; /* The outcome of its part; else it is started again. */
    int64_t granted_ms;
    int64_t ended_ms;        /* Wall clock. */
    const char *text;        /* Never null. */
    struct mu_digest digest; /* The digest of all above; zeros: not known yet. */
};

struct mu_job_series {
    const char *name;
    int64_t newest_due_ms; /* Only grows: a due time leads to one job at most. INT64_MIN:
                              there were only manual runs. */
    /* The others are options; times are wall clock, and 0 is unknown or never. */
    int64_t next_due_ms;  /* As the schedule announced it last. */
    const char *calendar; /* What 'next_due_ms' was computed from; never null. */
    uint64_t last_job;    /* The job that finished last. */
    enum mu_job_outcome last_outcome;
    int32_t last_status; /* As mu_job_run_exit_status(). */
    int64_t last_ended_ms;
    int64_t last_success_ms;
};

/* What the unfinished jobs of one user take of the table. */
struct mu_job_share {
    const char *user;
    uint32_t open;
    uint64_t parts;
    size_t size;
};

/* The newest request that any job came with, by the daemon that took it. */
struct mu_job_source {
    uint64_t incarnation;
    uint64_t request;
};

/* Derived from the rows; not encoded. */
struct mu_job_totals {
    uint32_t open;              /* Jobs that have not ended, */
    uint64_t parts;             /* and their parts. */
    uint32_t ended;             /* Jobs that have. */
    uint32_t waiting;           /* Jobs that wait for others. */
    size_t size;                /* The size of all texts and commands. */
    size_t ended_scripts_size;  /* Of the finished jobs with large scripts. */
    struct mu_job_share *users; /* Those with unfinished jobs, sorted by name. */
    uint32_t users_count;
    uint32_t users_capacity;
    struct mu_job_source *sources;
    uint32_t sources_count;
    uint32_t sources_capacity;
};

struct mu_jobs {
    uint64_t decided;  /* Batches of entries that were applied. */
    uint64_t next_job; /* Ids from 1. */
    uint64_t next_run;
    struct mu_job *jobs; /* Those that have ended, too. */
    uint32_t jobs_count;
    uint32_t jobs_capacity;
    struct mu_job_run *runs;
    uint32_t runs_count;
    uint32_t runs_capacity;
    struct mu_job_end *ends; /* Oldest first. */
    uint32_t ends_count;
    uint32_t ends_capacity;
    struct mu_job_series *series; /* Sorted by name. */
    uint32_t series_count;
    uint32_t series_capacity;
    struct mu_update update;         /* Encoded apart from the table. */
    struct mu_procedures procedures; /* Encoded with the update. */
    struct mu_job_totals totals;
};

/* A user's control request for a job. */
enum mu_job_control {
    MU_JOB_CANCEL,
    MU_JOB_HOLD,
    MU_JOB_RELEASE,
    MU_JOB_RETRY, /* Parts that failed, were lost or cancelled are started again. */
    MU_JOB_RERUN, /* Extension. The selected tasks that have succeeded are started again. */
};

enum mu_job_entry_type {
    MU_JOB_ENTRY_SUBMIT,        /* 'job': all but what the table counts itself. */
    MU_JOB_ENTRY_CONTROL,       /* 'word' about 'id'; 'user' must own it, or be root. */
    MU_JOB_ENTRY_GRANT,         /* The coordinator: part 'part' of 'id' runs on 'node_id'. */
    MU_JOB_ENTRY_STOP,          /* The coordinator: run 'number' ends because of 'stop'. */
    MU_JOB_ENTRY_END,           /* The node: run 'number' ended 'how', with 'rc'. */
    MU_JOB_ENTRY_LOST,          /* The coordinator: the boot 'life' of 'node_id' is over. */
    MU_JOB_ENTRY_EXPIRE,        /* The coordinator: 'id' was not started in time. */
    MU_JOB_ENTRY_GIVE_UP,       /* The coordinator: no node is left that could run 'id'. */
    MU_JOB_ENTRY_REMOVE_SERIES, /* The coordinator: there is no schedule 'text' any more, whose
                            newest due time was 'due_ms'. */
    MU_JOB_ENTRY_UPDATE,        /* Option. 'action' on the cluster update. */
    MU_JOB_ENTRY_PROCEDURE,     /* 'update' is an encoded struct mu_procedure_request. */
    MU_JOB_ENTRY_GRANT_WIDE,    /* Extension. The coordinator: the wide job 'id' runs on 'hosts'. */
    MU_JOB_ENTRY_TYPES_COUNT,
};

struct mu_job_host {
    uint32_t node_id;
    uint64_t life;
};

/* The tasks with the indexes 'first', 'first' + 'step', ... up to 'last'. */
struct mu_job_span {
    uint32_t first;
    uint32_t last;
    uint32_t step;
};

/* One step. Only the members that its type names mean anything. */
struct mu_job_entry {
    enum mu_job_entry_type type;
    uint64_t incarnation; /* The daemon that responds to the client. */
    uint64_t request;     /* The request of that daemon; 0: none. */
    int64_t wall_ms;
    struct mu_job job;
    uint64_t id;
    uint32_t part;
    enum mu_job_control word;
    const char *user;
    uint64_t number;
    uint32_t node_id;
    uint64_t life;
    enum mu_job_stop stop;
    enum mu_job_end_cause how;
    int32_t rc;
    const char *text;
    int64_t due_ms;

    bool has_options;          /* SUBMIT: as that of 'job'. END: the job gets the flag. */
    bool is_limited;           /* Option. The limits for users other than root apply. */
    int64_t next_due_ms;       /* Option. SUBMIT: for the series. */
    const char *calendar;      /* Option. SUBMIT: for the series; may be null. */
    struct mu_job_span *spans; /* Option. WORD: cancel or retry only these tasks. */
    uint32_t spans_count;
    struct mu_job_host *hosts; /* One for each task. */
    uint32_t hosts_count;
    enum mu_update_action action;
    struct mu_span update; /* START and STEP: the encoded struct mu_update that is to follow. */
};

/* The result of applying an entry. */
struct mu_job_answer {
    int error;                      /* 0 or negative errno; 'text' has problem, cause and remedy. */
    uint64_t id;                    /* SUBMIT: the job's; GRANT: the number of the run. */
    const char *text;               /* On the arena for answers; never null. */
    struct mu_job_finish *finished; /* What has finished by the entry; see finish.h. */
};

/* Makes 'jobs' empty. */
void mu_job_table_init(struct mu_jobs *jobs);

/* Applies an entry; rows grow on 'arena', the answer's text on 'scratch'. 'epoch' is that in which
 * the entry is applied: run numbers restart within it. */
struct mu_job_answer mu_job_table_apply(struct mu_jobs *jobs, struct mu_arena *arena,
                                        struct mu_arena *scratch, uint64_t epoch,
                                        const struct mu_job_entry *entry);

/* Validates a submission independently of the table. 'err' gets the cause and the remedy. */
MU_NODISCARD int mu_job_validate_submission(const struct mu_job *job, struct mu_errbuf *err);

/* Lookups; they return null if nothing is found. */
const struct mu_job *mu_job_table_find(const struct mu_jobs *jobs, uint64_t id);
const struct mu_job_run *mu_job_table_find_run(const struct mu_jobs *jobs, uint64_t number);

const struct mu_job_series *mu_job_table_find_series(const struct mu_jobs *jobs, const char *name);

/* How many parts wait, including those that pause before a retry. */
uint32_t mu_job_count_waiting_tasks(const struct mu_job *job);

/* How many waiting parts do not pause at 'wall_ms', and the i-th of them in the order in
 * which they must be granted. Holds, dependencies and limits are not considered. */
uint32_t mu_job_ready_tasks_count(const struct mu_job *job, int64_t wall_ms);
uint32_t mu_job_nth_ready_task(const struct mu_job *job, int64_t wall_ms, uint32_t i);

/* When the next pause ends after 'wall_ms'; 0: no part pauses. */
int64_t mu_job_next_ready_ms(const struct mu_job *job, int64_t wall_ms);

/* Whether it has parts that were never started, which 'begin_by_ms' cancels. */
bool mu_job_has_unstarted(const struct mu_job *job);

/* The index that the user knows a part by, and the part of an index (0: there is none). */
uint32_t mu_job_task_index(const struct mu_job *job, uint32_t part);
uint32_t mu_job_task_number_from_index(const struct mu_job *job, uint64_t index);

/* The amount of 'name' that the user asked for; 0: none, or only the implied cpu=1. */
int32_t mu_job_declared_need(const struct mu_job *job, const char *name);

bool mu_job_has_extensions(const struct mu_job *job);
bool mu_job_entry_has_extensions(const struct mu_job_entry *entry);

/* "array", "wide" or "map". */
const char *mu_job_kind_name(enum mu_job_kind kind);

enum mu_job_outcome mu_job_outcome(const struct mu_job *job);

/* "ok", "failed", "lost" or "cancelled"; null for MU_JOB_OUTCOME_NONE. */
const char *mu_job_outcome_name(enum mu_job_outcome outcome);

/* "success", "failure" or "any". */
const char *mu_job_dependency_kind_name(enum mu_job_after kind);

/* The exit status that stands for the end of a run, as in muster-job(8). */
int32_t mu_job_run_exit_status(enum mu_job_end_cause how, int32_t rc);

/* A boot identity as a number. */
uint64_t mu_job_hash_boot_id(const char *boot_id);

/* Returns the lowest number that a run of 'epoch' can have. */
uint64_t mu_job_first_run_of_epoch(uint64_t epoch);

/* Recomputes the totals from the rows; 'arena' is that of the table. */
void mu_job_table_recompute_totals(struct mu_jobs *jobs, struct mu_arena *arena);

/* Visits the whole table, and one entry; see archive.h. What is read is bounded and
 * in order. */
void mu_job_table_visit(struct mu_archive *archive, struct mu_jobs *jobs);
/* A later extension that follows the table: the nodes that have refused each job. */
void mu_job_table_visit_refusing_nodes(struct mu_archive *archive, struct mu_jobs *jobs);
void mu_job_entry_visit(struct mu_archive *archive, struct mu_job_entry *entry);

/* Returns the digest of all that the two visit. Rows remember theirs: only those that
 * have changed cost anything. */
struct mu_digest mu_job_table_digest(const struct mu_jobs *jobs, struct mu_arena *scratch);
/* Visits the digests that the rows cache; only for local copies. */
void mu_job_table_visit_digests(struct mu_archive *archive, struct mu_jobs *jobs);

#endif /* MU_JOB_JOB_H */
