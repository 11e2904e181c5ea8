/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_TRACE_H
#define MU_REPLICA_TRACE_H

/* Trace: one line for the log and the event history, as data.
 *
 * A trace never enters the replicated state or its digest. */

#include "base/log_kind.h"
#include "base/trace.h"

/* The subject of a trace line; timelines are built from these. */
enum mu_topic {
    MU_TOPIC_VIEW,    /* Membership, quorum, coordinator, state exchange. */
    MU_TOPIC_CONFIG,  /* The configuration. */
    MU_TOPIC_PLAN,    /* A plan was decided, ended or was given up. */
    MU_TOPIC_RELEASE, /* An operation was released. */
    MU_TOPIC_RESULT,  /* An operation ended. */
    MU_TOPIC_FENCE,   /* Fencing was asked for, tried, done. */
    MU_TOPIC_REQUEST, /* An operator wanted something. */
    MU_TOPIC_SELF,    /* This daemon itself. */
};

struct mu_trace {
    enum mu_trace_level level;
    enum mu_topic topic;
    enum mu_log_kind kind;
    const char *resource; /* About which, or null. */
    const char *node;     /* About which, or null. */
    const char *op_name;  /* RELEASE and RESULT: which operation, or null. */
    const char *text;     /* A sentence. */
};

#endif /* MU_REPLICA_TRACE_H */
