/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_OP_H
#define MU_MODEL_OP_H

/* Op: identifies an operation of a resource, its agent and its result.
 *
 * An operation is planned, released, executed and recorded. The struct of each stage embeds these
 * types and adds only what that stage needs. Strings are borrowed; the embedding struct defines
 * whether an absent string is null or empty. */

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"

/* The identity of an operation on one node: Pacemaker's operation key. */
struct mu_op {
    const char *resource; /* History id: web, or web:1 if the clone is unique. */
    const char *name;     /* start, monitor, ...; for fencing: reboot, off, ... */
    int64_t interval_ms;  /* 0 unless the operation is recurring. */
};

/* An agent as the configuration names it, such as ocf:heartbeat:IPaddr2. */
struct mu_agent_spec {
    const char *class_name;
    const char *provider; /* OCF only. */
    const char *type;
};

/* How an operation ended, from the executor's point of view. */
enum mu_op_end {
    MU_OP_END_EXITED,        /* 'rc' is the agent's exit code. */
    MU_OP_END_TIMEOUT,       /* Killed at its deadline. */
    MU_OP_END_NOT_INSTALLED, /* No such agent, or not executable. */
    MU_OP_END_CANCELLED,     /* Killed or dropped on request. */
    MU_OP_END_ERROR,         /* Killed by a signal, or could not be started. */
};

/* The result of an operation, as its executor reports it to the cluster. */
struct mu_op_result {
    enum mu_op_end end;
    int32_t rc;
    int64_t exec_ms;    /* How long the agent ran. */
    int64_t wall_ms;    /* When the operation finished. */
    const char *reason; /* The exit reason. */
};

enum { MU_OP_NAME_SIZE_MAX = MU_NAME_SIZE_MAX };

/* A struct mu_op that owns its strings. */
struct mu_op_buffer {
    char resource[MU_NAME_SIZE_MAX];
    char name[MU_OP_NAME_SIZE_MAX];
    int64_t interval_ms;
};

/* Returns whether both are the same operation. No string may be null. */
bool mu_op_equal(struct mu_op a, struct mu_op b);

/* Copies 'op' into 'buffer', truncating strings that do not fit. */
void mu_op_copy_to_buffer(struct mu_op_buffer *buffer, struct mu_op op);

/* Returns the stored operation; its strings point into 'buffer'. */
struct mu_op mu_op_from_buffer(const struct mu_op_buffer *buffer);

#endif /* MU_MODEL_OP_H */
