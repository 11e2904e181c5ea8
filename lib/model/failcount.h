/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_FAILCOUNT_H
#define MU_MODEL_FAILCOUNT_H

/* Failcount: the node attributes that record failed operations.
 *
 * Each operation of a resource has two transient attributes: the fail count and the time of the
 * last failure. Only this module defines their names, which failures count, and by how much. The
 * caller stores the values. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/pair.h"
#include "model/op.h"

/* A parsed attribute name. The strings point into the name and are not NUL-terminated. */
struct mu_failcount_key {
    bool is_time; /* When it failed last, in seconds since 1970; else how
                     often. */
    const char *resource;
    size_t resource_length;
    const char *op; /* Null in those of very old versions, which count for
                       nothing. */
    size_t op_length;
    int64_t interval_ms; /* -1: not specified. */
};

/* A failure that has just been seen. */
struct mu_failcount_failure {
    struct mu_op op;
    bool is_start_fatal; /* The option start-failure-is-fatal. */
    int64_t now_ms;      /* Wall clock. */
};

/* Returns the name of the attribute that counts failures of 'op'. */
const char *mu_failcount_name(struct mu_arena *arena, const struct mu_op *op);

/* Parses the attribute 'name'. Returns false if it is not one of these attributes. */
bool mu_failcount_parse_name(const char *name, struct mu_failcount_key *ret_key);

/* Returns whether 'key' is about 'op', in which a null name and an interval of -1 match
 * any. */
bool mu_failcount_matches_op(const struct mu_failcount_key *key, const struct mu_op *op);

/* Counts a failure on a node with these attributes: 'ret_pairs' are to be set.
 * Returns false when it is not counted, as that of a probe. */
bool mu_failcount_add(struct mu_arena *arena, const struct mu_pair *attributes,
                      uint32_t attributes_count, const struct mu_failcount_failure *failure,
                      struct mu_pair ret_pairs[2]);

#endif /* MU_MODEL_FAILCOUNT_H */
