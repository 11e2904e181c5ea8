/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CLIENT_MUSTER_ASK_H
#define MU_CLIENT_MUSTER_ASK_H

/* Muster_ask: a question to the daemon in JSON, and what it says to it.
 *
 * Asks again while the daemon is on its way into the cluster: after the start of a node
 * the first question finds it there. */

#include <jansson.h>
#include <stdint.h>

#include "base/attr.h"
#include "client/muster_ipc.h"

/* Asks 'request' and waits at most 'timeout_ms' (negative: for ever). '*ret_answer' is a
 * new reference to all that was said: an object with "result" or "error". 0, -EINVAL when
 * 'request' cannot be written, -EPROTO when the answer cannot be read, or as
 * mu_muster_ipc_request(). */
MU_NODISCARD int mu_muster_ask(struct mu_muster_ipc *ipc, const json_t *request,
                               int64_t timeout_ms, json_t **ret_answer,
                               struct mu_errbuf *err);

#endif /* MU_CLIENT_MUSTER_ASK_H */
