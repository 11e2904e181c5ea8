/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_NODE_QUERY_H
#define MU_API_NODE_QUERY_H

/* Node queries: converts between a typed query and its string on the wire, and gives the
 * permission that a client needs to send it.
 *
 * A query is multicast in the agreed order and changes no replicated state. Clients send
 * its string as the "name" of the request "survey". node_query.def lists all queries.
 *
 * Invariant: a string that matches no row, argument included, is denied to every client
 * and answered by no node. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "base/limits.h"

/* Where this file exists, Proxmox VE overwrites corosync.conf from it, so the query
 * NODELIST changes nothing. */
#define MU_NODELIST_PROXMOX "/etc/pve/corosync.conf"
#define MU_NODELIST_PROXMOX_REFUSAL \
    "cannot change corosync.conf: Proxmox VE manages it in /etc/pve; use " \
    "\"pvecm add\" or \"pvecm delnode\", then \"muster node delete\""

/* The most that the query LOGS may request of each log, in bytes. */
enum { MU_NODE_QUERY_LOG_SIZE_MAX = 8 << 20 };

enum mu_node_query_type {
#define QUERY(type, handler, name, argument, permission, description) MU_NODE_QUERY_##type,
#include "api/node_query.def"
#undef QUERY
};

/* What follows the name, separated by single spaces. */
enum mu_node_query_argument {
    MU_NODE_ARGUMENT_NONE,
    MU_NODE_ARGUMENT_TEXT,      /* TEXT */
    MU_NODE_ARGUMENT_NODE_TEXT, /* NODE TEXT */
    MU_NODE_ARGUMENT_RUN,       /* RUN OFFSET NODE */
};

/* What a client needs. All but READ and JOURNAL include WRITE; root has all but DENIED. */
enum mu_node_query_permission {
    MU_NODE_PERMISSION_READ,            /* Read access to the whole CIB. */
    MU_NODE_PERMISSION_JOURNAL,         /* READ, and what service_log.h requires. */
    MU_NODE_PERMISSION_WRITE,           /* Root or the group muster. */
    MU_NODE_PERMISSION_WRITE_ALL,       /* With ACLs, write access to the whole configuration. */
    MU_NODE_PERMISSION_WRITE_RESOURCES, /* With ACLs, write access to the resources section. */
    MU_NODE_PERMISSION_FENCE,           /* With ACLs, the right to fence the query's node. */
    MU_NODE_PERMISSION_ROOT,
    MU_NODE_PERMISSION_DENIED,
};

/* Members that the type's argument does not have are zero. */
struct mu_node_query {
    enum mu_node_query_type type;
    char node[MU_NAME_SIZE_MAX]; /* The only node that replies; empty: all reply. */
    const char *text;            /* Borrowed. */
    uint64_t run;                /* The number of a job's run. */
    uint64_t offset;             /* In the run's output, in bytes. */
};

/* Parses 'wire', which is untrusted; null is the same as empty. The query borrows from it.
 * Returns 0, or -EACCES with a message. */
MU_NODISCARD int mu_node_query_parse(const char *wire, struct mu_node_query *ret_query,
                                     struct mu_errbuf *err);

/* Returns the string of 'query' on the wire, or null if that is empty. */
const char *mu_node_query_format(const struct mu_node_query *query, struct mu_arena *arena);

/* Returns the name of 'type' on the wire. */
const char *mu_node_query_name(enum mu_node_query_type type);

/* Returns what the query does, as a verb and an object. */
const char *mu_node_query_describe(enum mu_node_query_type type);

/* Returns what a client needs to send 'wire'; DENIED if it does not parse. */
enum mu_node_query_permission mu_node_query_permission(const char *wire);

/* Returns whether the node called 'node' replies to 'query'. */
bool mu_node_query_targets_node(const struct mu_node_query *query, const char *node);

/* Returns whether remote and guest nodes get 'query'; see daemon/job/remote_worker.c. */
bool mu_node_query_reaches_remotes(const struct mu_node_query *query);

#endif /* MU_API_NODE_QUERY_H */
