/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_REMOTE_RELAY_H
#define MU_DAEMON_REMOTE_RELAY_H

/* Relay: serves the local socket by passing requests to the executor, as remote/api_frame.h
 * specifies.
 *
 * A new executor gets unanswered requests and all subscriptions again, so a client does not notice
 * a takeover. Requests wait for an executor only as long as a takeover can take, and are refused
 * afterwards.
 *
 * Invariant: a change that is not idempotent is sent at most once. */

#include "base/errbuf.h"
#include "remote/remote.h"
#include "sys/loop.h"

struct mu_remoted_relay;

struct mu_remoted_relay_config {
    struct mu_loop *loop;
    const char *run_directory;
    bool is_awaited; /* A former process had work, so an executor is about to connect. */
    /* Gets the events ASK, from the loop. */
    void (*step)(void *user, struct mu_remote_event *event);
    void *user;
};

MU_NODISCARD int mu_remoted_relay_new(const struct mu_remoted_relay_config *config,
                                      struct mu_remoted_relay **ret_relay, struct mu_errbuf *err);

/* Null is accepted. */
void mu_remoted_relay_free(struct mu_remoted_relay *relay);

/* A new executor has taken the node. */
void mu_remoted_relay_on_connected(struct mu_remoted_relay *relay);

/* The node has no executor. Repeated calls have no effect. */
void mu_remoted_relay_on_disconnected(struct mu_remoted_relay *relay);

/* Takes an ANSWER frame. */
void mu_remoted_relay_receive(struct mu_remoted_relay *relay, const struct mu_remote_call *call);

#endif /* MU_DAEMON_REMOTE_RELAY_H */
