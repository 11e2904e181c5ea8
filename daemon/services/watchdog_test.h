/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_WATCHDOG_TEST_H
#define MU_DAEMON_SERVICES_WATCHDOG_TEST_H

/* Watchdog test: runs "muster-guard --test" for a node query.
 *
 * The guard refuses a node that might run anything, and reports the result of the test
 * itself, after the reset. Invariant: at most one command runs at a time. */

#include "daemon/services/fence_check.h"
#include "sys/loop.h"

struct mu_watchdog_test;

/* 'function' gets each reply: {"started": BOOL, "text"}, where the text is the guard's. */
struct mu_watchdog_test *mu_watchdog_test_new(struct mu_loop *loop,
                                              mu_fence_check_function *function, void *user);

/* Null is accepted. */
void mu_watchdog_test_free(struct mu_watchdog_test *test);

/* Asks the guard to start a test. The reply can come before this function returns. */
void mu_watchdog_test_start(struct mu_watchdog_test *test,
                            const struct mu_effect_node_query *query);

#endif /* MU_DAEMON_SERVICES_WATCHDOG_TEST_H */
