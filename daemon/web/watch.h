/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_WATCH_H
#define MU_DAEMON_WEB_WATCH_H

/* Watch: caches the data that muster-web serves without a login.
 *
 * It refreshes the "status" response and the output of "muster metrics" on demand, and detects
 * changes. Monitors and load balancers get a recent cached response, but only while musterd
 * responds. All functions are thread-safe. */

#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"
#include "daemon/web/ready.h"

struct mu_web_watch;

/* Begins to watch, in threads of its own. Null when that is not possible. */
struct mu_web_watch *mu_web_watch_new(void);

/* Waits until something has changed since 'seen' (a former result; 0: any), at most
 * 'timeout_ms'. Returns the number of changes so far. */
uint64_t mu_web_watch_wait(struct mu_web_watch *watch, uint64_t seen, int64_t timeout_ms);

/* Answers a question about health; of the node "local" it is this one. -ENOTCONN when
 * musterd does not answer or refuses, with a message in 'text'. */
MU_NODISCARD int mu_web_watch_check_health(struct mu_web_watch *watch,
                                           const struct mu_web_ready_query *question,
                                           enum mu_web_ready_result *ret_word,
                                           char text[MU_WEB_READY_TEXT_SIZE]);

/* Returns the newest metrics, on the heap; null when there are none or musterd does not
 * respond, with a message in 'text'. */
char *mu_web_watch_get_metrics(struct mu_web_watch *watch, size_t *ret_size,
                               char text[MU_WEB_READY_TEXT_SIZE]);

#endif /* MU_DAEMON_WEB_WATCH_H */
