/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_LINK_MONITOR_H
#define MU_DAEMON_SERVICES_LINK_MONITOR_H

/* Link monitor: publishes this node's links in the attributes of model/address_link.h, and triggers
 * the monitor of an address that is deleted or whose link returns.
 *
 * Invariants: without an address resource it has no socket and no thread. The first report is sent
 * right after the step in which the node joins or the address is configured, so it precedes the
 * result of the probe that a start waits for. */

#include "daemon/services/readings.h"

/* The functions may step the core. */
struct mu_link_monitor_config {
    struct mu_loop *loop;
    const struct mu_core *core;
    const struct mu_readings_keeper *readings;
    void (*publish)(void *user, const struct mu_pair *attribute); /* A null value deletes it. */
    void (*changed)(void *user, const char *resource);
    void *user;
};

struct mu_link_monitor;

/* Never returns null. */
struct mu_link_monitor *mu_link_monitor_new(const struct mu_link_monitor_config *config);

/* Is called after each step of the core. Null is accepted. */
void mu_link_monitor_update(struct mu_link_monitor *monitor);

/* Null is accepted. */
void mu_link_monitor_free(struct mu_link_monitor *monitor);

#endif /* MU_DAEMON_SERVICES_LINK_MONITOR_H */
