/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_GUARD_LINK_H
#define MU_DAEMON_SERVICES_GUARD_LINK_H

/* Guard link: connects the core to muster-guard, and passes it the site configuration.
 *
 * It also hands the watchdog of muster.conf to the guard, and takes it back.
 *
 * Invariant: the guard's record is read after each connection has ended, and musterd never has the
 * watchdog open while that record is bound. Only mu_guard_link_free() waits. */

#include "base/errbuf.h"
#include "daemon/services/watchdog.h"
#include "node/core.h"
#include "sys/loop.h"
#include "sys/settings.h"

struct mu_guard_link;

/* All pointers must outlive the link. */
struct mu_guard_link_config {
    struct mu_loop *loop;
    const struct mu_settings *settings;
    const struct mu_core *core;
    struct mu_watchdog *watchdog;
    void (*step)(void *user, struct mu_event *event);
    void *user;
};

/* Also opens the watchdog, unless it is the guard's. Returns 0 or a negative errno. */
MU_NODISCARD int mu_guard_link_new(const struct mu_guard_link_config *config,
                                   struct mu_guard_link **ret_link, struct mu_errbuf *err);

/* Connects. Called directly after BOOT, outside a step. */
void mu_guard_link_start(struct mu_guard_link *link);

/* Takes Corosync's part of the site, which is borrowed. Called outside a step. */
void mu_guard_link_set_ring_config(struct mu_guard_link *link, const struct mu_site *site);

/* Performs MU_EFFECT_GUARD_ORDER. */
void mu_guard_link_send_order(struct mu_guard_link *link, const struct mu_guard_order *order);

/* Returns whether the newest report shows this node armed, with a lease. */
bool mu_guard_link_is_armed(const struct mu_guard_link *link);

/* Returns whether the guard might still be bound by other terms than those of the newest order. */
bool mu_guard_link_is_pending(const struct mu_guard_link *link);

/* Called after each step. */
void mu_guard_link_update(struct mu_guard_link *link);

/* Gives the guard a few seconds to obey the last order. Null is accepted. */
void mu_guard_link_free(struct mu_guard_link *link);

#endif /* MU_DAEMON_SERVICES_GUARD_LINK_H */
