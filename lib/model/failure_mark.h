/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_FAILURE_MARK_H
#define MU_MODEL_FAILURE_MARK_H

/* Failure marks: the node attributes that record what a fail count cannot, such as a crash loop.
 *
 * The name of a mark is a prefix and the history id of a resource. Only replica/failure_record.h
 * writes marks, and advances them as time passes, so their readers need no clock.
 *
 * Invariant: a mark influences a plan only for a resource with a failure-backoff, or with
 * multiple-active=stop_only. */

#include "base/arena.h"
#include "model/status.h"

#define MU_FAILURE_MARK "#failed-"
#define MU_FAILURE_MARK_SERIES MU_FAILURE_MARK "series-" /* Failures in close succession. */
#define MU_FAILURE_MARK_STOPS MU_FAILURE_MARK "stops-"   /* Failed stops; outlives a reboot. */
#define MU_FAILURE_MARK_DRILL MU_FAILURE_MARK "drill-"   /* A failed live drill; likewise. */
/* A failed start or a crash loop with no start on that node since; outlives a ban and a reboot. */
#define MU_FAILURE_MARK_UNTESTED MU_FAILURE_MARK "untested-"
/* The resource was stopped because it ran on several nodes, and stays stopped until a cleanup. */
#define MU_FAILURE_MARK_DUPLICATE MU_FAILURE_MARK "duplicate-"

enum { MU_FAILURE_LOOP_COUNT = 3 }; /* So many failures in a series are a loop. */

enum mu_failure_mark_kind {
    MU_MARK_SERIES,
    MU_MARK_STOPS,
    MU_MARK_UNTESTED,
    MU_MARK_DUPLICATE,
    MU_MARK_DRILL
};

enum mu_failure_phase {
    MU_SERIES_FAILED,  /* The resource has not started since the last failure. */
    MU_SERIES_HOLDING, /* It has started, and its hold time is not over. */
    MU_SERIES_SUSPECT, /* It runs where it has looped, and not much longer than it did then. */
    MU_SERIES_STABLE,  /* It has recovered, but another failure would continue the series. */
};

enum mu_failure_cause {
    MU_SERIES_UNCLASSIFIED, /* All crashes of the resource count alike. */
    MU_SERIES_CRASH,        /* The resource has failed while it ran. */
    MU_SERIES_START,        /* It has failed to start. */
};

struct mu_failure_mark {
    enum mu_failure_mark_kind kind;
    const char *resource;
    int64_t count;    /* Of failures; 0: there is no mark. */
    int64_t last_ms;  /* Wall clock of the last failure. */
    int64_t until_ms; /* Wall clock at which the phase or the mark ends; 0: never. */
    /* Only for a series, except that a drill has 'is_here' if no operation has failed, so that the
     * cluster would not try another node, and that an untested node has 'phase' and 'cause': */
    enum mu_failure_phase phase;
    int64_t retries;    /* How many retries have failed. */
    int64_t started_ms; /* Wall clock of the start after the last failure. */
    int64_t uptime_ms;  /* The run before the last crash; if unclassified, the longest run. */
    bool is_here;       /* That start was on the node of the mark. */
    bool is_loop;       /* The failures on other nodes count for this too. */
    bool was_primary;   /* No other node has been promoted after this one. */
    bool is_stale;      /* It was retried as a replica, and might not have caught up. */
    enum mu_failure_cause cause;
    int64_t streak; /* Consecutive crashes, on any node, after runs of a similar length. */
};

bool mu_failure_mark_is_name(const char *name);

/* Returns the mark in 'attribute', from which it borrows; 'count' is 0 if it is none. */
struct mu_failure_mark mu_failure_mark_parse(const struct mu_pair *attribute);

/* Returns the attribute for 'mark'. Its value is null if 'count' is 0. */
struct mu_pair mu_failure_mark_format(struct mu_arena *arena, const struct mu_failure_mark *mark);

/* Returns the mark among the sorted 'attributes', or an empty one of that kind and resource. */
struct mu_failure_mark mu_failure_mark_find(const struct mu_pair *attributes, uint32_t count,
                                            enum mu_failure_mark_kind kind, const char *resource);

/* Iterates over the marks among the sorted 'attributes'. '*cursor' starts at 0. */
bool mu_failure_mark_next(const struct mu_pair *attributes, uint32_t count, uint32_t *cursor,
                          struct mu_failure_mark *ret_mark);

/* Returns whether the retries of a series all failed to start, and the resource has since run for
 * its hold time. Unlike a crash loop, that leaves no reason to expect another failure. */
bool mu_failure_mark_is_repaired(const struct mu_failure_mark *mark);

/* Returns the sum of the fail counts of 'resource' among 'attributes'. */
int64_t mu_failure_sum_counts(const struct mu_pair *attributes, uint32_t count,
                              const char *resource);

/* Returns the failure-backoff of 'primitive', or 0. */
int64_t mu_failure_backoff_ms(const struct mu_config *config, uint32_t primitive, int64_t now_ms);

/* Returns whether the agent of 'primitive' refuses to promote outdated data (retry-any-replica). */
bool mu_failure_retries_any_replica(const struct mu_config *config, uint32_t primitive,
                                    int64_t now_ms);

/* Returns the effect of the block that follows three fencings of 'node', and the ways out. */
const char *mu_failure_describe_block(struct mu_arena *arena, const char *resource,
                                      const char *node);

/* Returns how long a retry waits after so many 'retries' have failed. */
int64_t mu_failure_delay_ms(int64_t backoff_ms, int64_t retries);

#endif /* MU_MODEL_FAILURE_MARK_H */
