/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_REMOTE_ADDRESSES_H
#define MU_DAEMON_REMOTE_ADDRESSES_H

/* Addresses: monitors the links that the executor lists in ADDRESSES, and reports them in CARRIERS.
 *
 * Invariants: no callback runs inside a call. A hold-down outlasts a change of the executor. */

#include "base/span.h"
#include "sys/loop.h"

struct mu_remoted_addresses_config {
    struct mu_loop *loop;
    void (*send)(void *user, struct mu_span payload);
    void (*changed)(void *user, const char *resource); /* Its monitor should run. */
    void *user;
};

struct mu_remoted_addresses;

/* Never returns null. */
struct mu_remoted_addresses *
mu_remoted_addresses_new(const struct mu_remoted_addresses_config *config);

/* Takes the payload of every JOB frame. Returns whether it concerns only this module. */
bool mu_remoted_addresses_receive(struct mu_remoted_addresses *addresses, struct mu_span payload);

/* A new executor has taken the node. The monitoring stops unless it sends ADDRESSES soon. */
void mu_remoted_addresses_on_connected(struct mu_remoted_addresses *addresses);

/* Null is accepted. */
void mu_remoted_addresses_free(struct mu_remoted_addresses *addresses);

#endif /* MU_DAEMON_REMOTE_ADDRESSES_H */
