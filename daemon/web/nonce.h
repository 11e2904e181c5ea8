/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_NONCE_H
#define MU_DAEMON_WEB_NONCE_H

/* Nonce: lets a session apply a request at most once.
 *
 * A browser repeats a request by itself if the connection is reset before the response, and a
 * repeated submission would run a job twice. The processes that serve the requests of a session
 * share one set of nonces. Invariant: no nonce is claimed twice, and none is ever discarded. */

#include "base/attr.h"
#include "base/errbuf.h"

enum { MU_WEB_NONCES_COUNT_MAX = 4096 };

struct mu_web_nonces;

/* Returns an empty set, which is shared with the processes that are forked later; or null. */
struct mu_web_nonces *mu_web_nonces_new(void);

/* Returns 0 the first time, -EALREADY after that, or -ENOSPC if the set is full. */
MU_NODISCARD int mu_web_nonces_claim(struct mu_web_nonces *nonces, const char *nonce,
                                     struct mu_errbuf *err);

#endif /* MU_DAEMON_WEB_NONCE_H */
