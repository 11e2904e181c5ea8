/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_LINK_TRANSPORT_H
#define MU_DAEMON_LINK_TRANSPORT_H

/* Transport: carries the links of a member to remote nodes, as node/link_io.h specifies.
 *
 * It tries each address of a node, and each key that daemon/link/keyring.h derives.
 *
 * Invariant: events are only reported from the loop, never while an effect is performed. */

#include "daemon/exec/exec.h"
#include "daemon/link/keyring.h"
#include "daemon/link/remote_clients.h"
#include "daemon/store/identity.h"
#include "node/effect.h"
#include "node/event.h"

struct mu_transport;

/* The pointers must outlive the transport. */
struct mu_transport_config {
    struct mu_loop *loop;
    const struct mu_identity *identity; /* Valid before the first effect. */
    struct mu_keyring keyring;
    struct mu_remote_clients *asks;
    void (*step)(void *user, struct mu_event *event);
    void *user;
};

MU_NODISCARD int mu_transport_new(const struct mu_transport_config *config,
                                  struct mu_transport **ret_transport, struct mu_errbuf *err);

/* Closes all links without an event. Null is accepted. */
void mu_transport_free(struct mu_transport *transport);

/* Performs one of the effects MU_EFFECT_LINK_*. */
void mu_transport_perform_effect(struct mu_transport *transport, const struct mu_effect *effect);

/* Calls mu_exec_start(), and adds the key of its node to the start of a replica's container. */
void mu_transport_start_exec(const struct mu_transport *transport, struct mu_exec *exec,
                             const struct mu_exec_request *request);

#endif /* MU_DAEMON_LINK_TRANSPORT_H */
