/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_REQUEST_H
#define MU_API_REQUEST_H

/* Request: decodes a JSON request for a change.
 *
 * Shared by the daemon, which has it carried out, and by tools that show what
 * would come of it. */

#include <jansson.h>

#include "base/arena.h"
#include "base/errbuf.h"
#include "node/event.h"

/* Turns 'wish', a request of muster-api(7) that 'user' makes, into an event on
 * 'scratch'. 0 or negative errno with a sentence: -ENOSYS when it is none for a
 * change. */
MU_NODISCARD int mu_request_read(const json_t *wish, const char *user,
                                 struct mu_request *ret_request,
                                 struct mu_arena *scratch,
                                 struct mu_errbuf *err);

/* Makes the configuration whole that 'request', as it was read from 'wish', tells as a
 * part of that 'in_force'; on 'scratch'. Others stay as they are. -EBADMSG with a
 * sentence when it is about another one. */
MU_NODISCARD int mu_request_complete(const json_t *wish, struct mu_span in_force,
                                     struct mu_request *request,
                                     struct mu_arena *scratch,
                                     struct mu_errbuf *err);

#endif /* MU_API_REQUEST_H */
