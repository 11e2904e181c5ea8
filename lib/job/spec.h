/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_SPEC_H
#define MU_JOB_SPEC_H

/* Spec: the records that describe what a job runs, and its result.
 *
 * Three records are encoded: the client's submission, the daemon's order to the supervisor of a
 * run, and the supervisor's result. Decoding is bounded by the input size. Strings can be empty,
 * but are never null. */

#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/pair.h"
#include "base/span.h"
#include "job/job.h"
#include "wire/archive.h"

/* The variable with the secret by which the processes of a wide job or a map recognize each other:
 * 64 hexadecimal digits. */
#define MU_JOB_KEY_VARIABLE "MUSTER_JOB_KEY"
/* The supervisor sets these for muster-task. Lists are separated by commas. */
#define MU_JOB_CGROUP_VARIABLE "MUSTER_JOB_CGROUP" /* Of a slot, for memory. */
#define MU_JOB_RUN_VARIABLE "MUSTER_JOB_RUN"
#define MU_JOB_CPUS_VARIABLE "MUSTER_JOB_CPUS"
#define MU_JOB_NODES_VARIABLE "MUSTER_JOB_NODES"
#define MU_JOB_ADDRESSES_VARIABLE "MUSTER_JOB_ADDRESSES"

/* The command and its environment. */
struct mu_job_spec {
    uint32_t uid;       /* The uid of the user where it was submitted. */
    const char *folder; /* Where it runs; empty: the user's home. */
    const char *output; /* The output file; empty: the node stores the output. */
    const char **words; /* The command; at least one. */
    uint32_t words_count;
    struct mu_pair *environment; /* In addition to the default environment. */
    uint32_t environment_count;
    const char *script;     /* Not empty: this text is run, by /bin/sh unless it starts with
                               "#!". words[0] is then only its name; the other words are its
                               arguments. Never null after reading. */
    bool is_output_pattern; /* 'output' has placeholders; see mu_job_order_output_path(). */
};

/* One run on its node. */
struct mu_job_order {
    uint64_t number; /* The number of the run. */
    uint64_t job;
    uint32_t part;
    uint32_t parts;      /* Of the job. */
    uint32_t tries;      /* This one included. */
    int64_t due_ms;      /* When a schedule wanted it; 0: none did. */
    int64_t limit_ms;    /* 0: none. */
    int64_t patience_ms; /* From SIGTERM to SIGKILL. */
    const char *node;    /* Ours. */
    const char *name;    /* The name of the job. */
    const char *user;
    const char *schedule; /* Runs while this one is started on the node; or empty. */
    struct mu_job_spec spec;
    uint32_t index;     /* Of the task, as the user counts. */
    int32_t cpu;        /* Processors that the user declared; 0: none. */
    int32_t memory_mib; /* The memory limit; 0: none. mu_job_order_make() sets none. */
    enum mu_job_kind kind;
    /* Of a wide job: the name and address of each node whose run is active, in the order of the
     * tasks. mu_job_order_make() sets none. */
    struct mu_pair *hosts;
    uint32_t hosts_count;
};

/* How a run ended. */
struct mu_job_result {
    enum mu_job_end_cause how;
    int32_t rc;
    const char *text; /* A message, or empty. */
};

/* What muster-task writes to the descriptor that its supervisor has passed, if its exit status is
 * not the result of the run. */
struct mu_job_report {
    int32_t how; /* MU_JOB_REFUSED or MU_JOB_STOPPED. */
    int32_t rc;  /* Not 0: a slot leaves because tasks have failed on its node. */
    char text[248];
};

/* Visit a record; see archive.h. */
void mu_job_spec_visit(struct mu_archive *archive, struct mu_job_spec *spec);
void mu_job_order_visit(struct mu_archive *archive, struct mu_job_order *order);
void mu_job_result_visit(struct mu_archive *archive, struct mu_job_result *result);

/* Makes the order for 'run' on the node called 'node'; it borrows from the arguments. Returns
 * false if the spec is of a newer version. The order then has no command, so that the run is
 * refused unless it has started already. */
bool mu_job_order_make(const struct mu_job *job, const struct mu_job_run *run, const char *node,
                       struct mu_arena *arena, struct mu_job_order *ret_order);

/* Returns the name of the output file of a run, or an empty string. In a pattern, %j and %A
 * are the job ID, %a the task index, %x the job name, %N the node and %% a per cent sign. */
const char *mu_job_order_output_path(const struct mu_job_order *order, struct mu_arena *arena);

/* Counts the placeholders in the name of an output file. '*ret_unknown' is the first "%"
 * that starts none, or null. */
unsigned mu_job_count_placeholders(const char *output, const char **ret_unknown);

/* Reads a spec; what it points to is on 'arena'. 0 or -EBADMSG. */
MU_NODISCARD int mu_job_spec_read(struct mu_span bytes, struct mu_arena *arena,
                                  struct mu_job_spec *ret_spec);

#endif /* MU_JOB_SPEC_H */
