/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_INTERFACES_H
#define MU_DAEMON_SERVICES_INTERFACES_H

/* Interfaces: keeps a current copy of the kernel's interfaces, addresses and routes.
 *
 * The kernel delays the event of a lost carrier by up to a second if any other link of the machine
 * has just changed (net/core/link_watch.c). So the carriers that matter most are also polled.
 *
 * Invariant: after the first copy only a thread queries the kernel, because a driver that resets
 * its device can block all netlink requests. */

#include "sys/loop.h"
#include "sys/netlink.h"

struct mu_interfaces_config {
    struct mu_loop *loop;
    void (*changed)(void *user); /* A new copy, or an error. It must not free the module. */
    bool (*needs_polling)(void *user, uint32_t link); /* Called after 'changed'. */
    void *user;
};

struct mu_interfaces;

/* Returns null with errno set on failure. */
struct mu_interfaces *mu_interfaces_new(const struct mu_interfaces_config *config);

/* Null is accepted. */
void mu_interfaces_free(struct mu_interfaces *interfaces);

/* The result is valid until control returns to the loop. */
const struct mu_netlink_state *mu_interfaces_get(const struct mu_interfaces *interfaces);

/* Returns false for null, and while the copy cannot be updated. */
bool mu_interfaces_is_current(const struct mu_interfaces *interfaces);

/* Returns whether 'link' is a bridge without ports. It reads sysfs, and does not query a driver. */
bool mu_interfaces_is_empty_bridge(const struct mu_netlink_link *link);

/* Requests a new copy, so that 'needs_polling' is called again. */
void mu_interfaces_refresh(struct mu_interfaces *interfaces);

#endif /* MU_DAEMON_SERVICES_INTERFACES_H */
