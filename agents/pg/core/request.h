/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_REQUEST_H
#define MU_AGENTS_PG_REQUEST_H

/* Request: everything that the unprivileged agent can ask of its relay, which is root. Pure.
 *
 * Invariants: a request names no path, node or resource. It can change only the record of this
 * resource, and its attributes on this node. A reply has no other part of the configuration. */

#include "agents/pg/core/policy.h"
#include "base/errbuf.h"

enum mu_pg_request_kind {
    MU_PG_REQUEST_READ,
    MU_PG_REQUEST_STORE,  /* The record in 'text'. */
    MU_PG_REQUEST_SET,    /* The attribute 'prefix', to 'text'. */
    MU_PG_REQUEST_DELETE, /* The attribute 'prefix'. */
    MU_PG_REQUEST_SLEEP,  /* For 'number' milliseconds, or until an event. */
    MU_PG_REQUEST_CREATE_DIRECTORIES,
    MU_PG_REQUEST_FIND_DIRECTORY, /* In which the user's process 'number' works. */
    MU_PG_REQUEST_KILL_OLD,       /* Process 'number', if it is a supervisor of release 0.4. */
};

/* It is sent up to the NUL of 'text'. */
struct mu_pg_request {
    uint32_t kind;
    int32_t number;
    struct mu_pg_names names;
    char prefix[32];
    char text[3 * MU_PG_NODES_MAX * MU_PG_NAME_SIZE];
};

struct mu_pg_reply {
    struct mu_pg_names names; /* Those of the request, and new ones. */
    struct mu_pg_cluster_facts view;
    struct mu_errbuf error;
    int64_t active_ms;
    uint64_t device, inode;
    bool is_ok, is_connected, has_record, is_deleted;
};

/* 'size' is the number of bytes that were received. */
bool mu_pg_request_is_valid(const struct mu_pg_request *request, size_t size);

#endif /* MU_AGENTS_PG_REQUEST_H */
