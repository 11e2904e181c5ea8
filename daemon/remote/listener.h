/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_REMOTE_LISTENER_H
#define MU_DAEMON_REMOTE_LISTENER_H

/* Listener: accepts the links of cluster members, and carries their frames.
 *
 * Invariants: a peer is reported only once it has proven that it has the key. Until then it
 * holds one of a few slots, which newer peers take over, first those from its own address; so
 * peers without the key cannot keep the cluster out, or disturb a link. */

#include "base/errbuf.h"
#include "remote/remote.h"
#include "sys/loop.h"

struct mu_remoted_listener;

/* The strings must outlive the listener. */
struct mu_remoted_listener_config {
    struct mu_loop *loop;
    const char *address; /* Empty: all. */
    uint16_t port;
    const char *key_path; /* Null: the default files. */
    /* Gets the events OPENED, FRAME and CLOSED, from the loop. */
    void (*step)(void *user, struct mu_remote_event *event);
    void *user;
};

MU_NODISCARD int mu_remoted_listener_new(const struct mu_remoted_listener_config *config,
                                         struct mu_remoted_listener **ret_listener,
                                         struct mu_errbuf *err);

/* Null is accepted. */
void mu_remoted_listener_free(struct mu_remoted_listener *listener);

/* These perform the effects SEND and CLOSE. */
void mu_remoted_listener_send(struct mu_remoted_listener *listener,
                              const struct mu_remote_link *link);
void mu_remoted_listener_close_peer(struct mu_remoted_listener *listener, uint64_t id);

#endif /* MU_DAEMON_REMOTE_LISTENER_H */
