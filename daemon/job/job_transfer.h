/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_TRANSFER_H
#define MU_DAEMON_JOB_JOB_TRANSFER_H

/* Job transfer: gets a chunk of a job's output to the node whose client has requested it.
 *
 * Output on this node is read from its file. Another node is sent the query JOB_TRANSFER
 * and replies with an offer: a port and a one-time key. A muster-transfer process on each
 * node then carries the chunk over TLS; see transfer_helper.c. The ring carries the chunk
 * instead if it is small or on a remote node, or if anything fails.
 *
 * Invariants: at most one sender runs, because there is one port. Every stage of a transfer
 * has a deadline. An offer never reaches a client. */

#include <stdbool.h>
#include <stdint.h>

#include "api/node_query.h"
#include "daemon/job/job_link.h"
#include "node/core.h"
#include "sys/loop.h"

struct mu_job_transfers;

struct mu_job_transfer_config {
    struct mu_loop *loop;
    const struct mu_core *core;
    const struct mu_job_link *jobs;
    uint16_t port; /* 0: always use the ring. */
    /* Multicasts a query. The request keeps its number. */
    void (*query)(void *user, const struct mu_request *request);
    /* Multicasts the reply to another node's query. */
    void (*reply)(void *user, const struct mu_effect_node_query *query, const char *text);
    /* Passes a chunk to the client, as if the ring had delivered it. */
    void (*deliver)(void *user, const struct mu_effect_node_query *reply);
    void *user;
};

/* A client's request, which is already authorized. */
struct mu_job_fetch {
    uint64_t client;
    uint64_t request;
    struct mu_node_query query; /* JOB_OUTPUT. */
    bool is_local;              /* The query names this node. */
};

/* Returns null if there is no memory. */
struct mu_job_transfers *mu_job_transfers_new(const struct mu_job_transfer_config *config);

/* Starts to fetch a chunk; no callback runs inside this call. Returns false if too many
 * transfers are in progress: the caller then sends the query itself. */
bool mu_job_transfers_fetch_chunk(struct mu_job_transfers *transfers,
                                  const struct mu_job_fetch *fetch);

/* Takes each reply to a query of this node. Returns true if it is an offer, which must not
 * be passed on. */
bool mu_job_transfers_take_reply(struct mu_job_transfers *transfers,
                                 const struct mu_effect_node_query *reply);

/* Handles the query JOB_TRANSFER on the node 'own_id'. Returns the chunk as JSON text on the
 * heap, or null if the reply is sent later. */
char *mu_job_transfers_handle_query(struct mu_job_transfers *transfers,
                                    const struct mu_effect_node_query *effect,
                                    const struct mu_node_query *query, uint32_t own_id);

/* Kills the helpers; null is accepted. */
void mu_job_transfers_free(struct mu_job_transfers *transfers);

#endif /* MU_DAEMON_JOB_JOB_TRANSFER_H */
