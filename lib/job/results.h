/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_RESULTS_H
#define MU_JOB_RESULTS_H

/* Results: the finished runs and the outcome of jobs, as a node archives them and as nodes
 * exchange them.
 *
 * The encoding is lines of text, so a torn write costs one line. Reading merges: results
 * from several sources can be read into one list, in any order and with repetitions.
 *
 *     H id submitted owner account first-index index-step tasks     starts the lines of a job
 *     R run task node tries how code final granted ended TEXT       a finished run
 *     J ended ok SUMMARY<tab>DETAILS                                the job has finished
 *     T count                                                       runs before any were left out
 *     O id                                                          see 'older'
 *
 * Each number is followed by a space, and each line ends with ";". Other lines are skipped. */

#include "base/text.h"
#include "base/vec.h"
#include "job/job.h"

enum {
    MU_JOB_RESULTS_RUNS_MAX = 2000, /* In the answer to one query. */
    MU_JOB_RESULTS_PAGE_SIZE = 200, /* Job IDs. */
};

/* What is known of one job. */
struct mu_job_results {
    uint64_t id;
    int64_t submitted_ms; /* Distinguishes jobs if a cluster reuses an ID. */
    uint64_t owner;       /* mu_job_results_hash_owner() of its user. */
    uint64_t account;     /* Jobs with the same account share space; see retention.h. */
    uint32_t first_index;
    uint32_t index_step; /* At least 1. */
    uint32_t tasks;
    int64_t ended_ms;    /* The newest time at which it finished; 0: none is known. */
    bool is_ok;          /* All tasks succeeded, so nothing can change any more. */
    const char *summary; /* With 'ended_ms': one line each, without tabs; opaque here. */
    const char *details;
    MU_VEC(struct mu_job_end) ends; /* Here, 'part' is the index of the task. */
    uint32_t ends_total;            /* How many there were before any were left out. */
};

struct mu_job_results_list {
    MU_VEC(struct mu_job_results) jobs;
    uint64_t older; /* For a page: the highest archived ID below it; 0: there is none. */
};

/* Selects results. */
struct mu_job_results_query {
    bool is_page; /* The summaries of the page of IDs that ends with 'id'; else that job. */
    uint64_t id;
    int64_t submitted_ms; /* 0: the newest job with this ID. */
    uint32_t first;       /* Task indexes. One below the job's first means the first task. */
    uint32_t last;
};

uint64_t mu_job_results_hash_owner(const char *user);

/* Returns the entry for the job of 'key', which is added as a copy of 'key' if it is new.
 * Adding moves the other entries. */
struct mu_job_results *mu_job_results_find_or_add(struct mu_job_results_list *list,
                                                  struct mu_arena *arena,
                                                  const struct mu_job_results *key);

/* Returns the entry for 'id', or null; 'submitted_ms' is as in a query. */
struct mu_job_results *mu_job_results_find(const struct mu_job_results_list *list, uint64_t id,
                                           int64_t submitted_ms);

/* Returns the results of 'job' without any run or outcome. */
struct mu_job_results mu_job_results_make_empty(const struct mu_job *job);

/* Adds a copy of a run from the job table. */
void mu_job_results_add_run(struct mu_job_results *results, struct mu_arena *arena,
                            const struct mu_job_end *end);

/* Whether the job table has every finished run of 'job' that 'query' selects. */
bool mu_job_results_are_in_table(const struct mu_jobs *jobs, const struct mu_job *job,
                                 const struct mu_job_results_query *query);

/* Removes repetitions and what 'query' does not select, and sorts the runs by task and then
 * by age. Of too many runs, the first failures and the newest runs stay. Returns the number
 * of selected tasks that have succeeded. */
uint32_t mu_job_results_filter_runs(struct mu_job_results *results,
                                    const struct mu_job_results_query *query,
                                    struct mu_arena *scratch);

/* Returns the number of tasks that 'query' selects. */
uint32_t mu_job_results_count_tasks(const struct mu_job_results *results,
                                    const struct mu_job_results_query *query);

/* Whether a run has failed its task, which was neither cancelled nor lost. */
bool mu_job_end_is_failure(const struct mu_job_end *end);

/* After mu_job_results_filter_runs(): whether run 'i' is the newest of its task, and failed it. */
bool mu_job_results_is_failure(const struct mu_job_results *results, size_t i);

/* Orders pointers to runs by the time at which they finished, for qsort(). */
int mu_job_results_compare_age(const void *a, const void *b);

/* Returns the lowest ID of the page that 'query' selects. */
uint64_t mu_job_results_page_start(const struct mu_job_results_query *query);

/* Appends the lines of one job. */
void mu_job_results_write(const struct mu_job_results *results, struct mu_text_buffer *text);

/* Reduces 'list' to what 'query' selects, and returns that as text. Equal knowledge gives
 * equal text. */
const char *mu_job_results_format_reply(struct mu_job_results_list *list,
                                        const struct mu_job_results_query *query,
                                        struct mu_arena *arena);

/* Merges 'size' bytes at 'text', which are untrusted, into 'list'. */
void mu_job_results_read(struct mu_job_results_list *list, struct mu_arena *arena, const char *text,
                         size_t size);

/* Convert a query to and from text. 'known' is a digest of the answer that the asking node
 * has already. Parsing returns false if the text is invalid. */
const char *mu_job_results_query_format(const struct mu_job_results_query *query, uint64_t known,
                                        struct mu_arena *arena);
bool mu_job_results_query_parse(const char *text, struct mu_job_results_query *ret_query,
                                uint64_t *ret_known);

#endif /* MU_JOB_RESULTS_H */
