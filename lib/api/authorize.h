/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_AUTHORIZE_H
#define MU_API_AUTHORIZE_H

/* Authorizes the requests of clients, by their groups and by the ACLs of the configuration.
 *
 * Every request passes mu_authorize_request(), and a change then mu_authorize_change().
 * Responses to a client that has a view are filtered by show/acl_view.h.
 *
 * Invariants: ACLs do not apply to root. An ACL never grants a change to a client whose
 * groups permit only reading. If the ACLs cannot be evaluated, the request is denied. */

#include <jansson.h>

#include "api/credentials.h"
#include "api/request_kind.h"
#include "job/job.h"
#include "show/acl_view.h"

/* A client and what restricts it in one state. All members are borrowed. */
struct mu_authorize_client {
    const struct mu_api_credentials *who;
    const struct mu_state *state; /* Null before the node has received it. */
    struct mu_acl_view *view;     /* Null: the client is not restricted. */
};

/* Returns whether enable-acl is true in 'state', which has a configuration. */
bool mu_authorize_has_acls(const struct mu_state *state);

enum mu_authorize_scope {
    MU_AUTHORIZE_ALL,
    MU_AUTHORIZE_NO_SECRETS,
    MU_AUTHORIZE_BY_ROLES,
};

/* Returns what 'who' may read in 'state', which may be null. */
enum mu_authorize_scope mu_authorize_get_read_scope(const struct mu_state *state,
                                                    const struct mu_api_credentials *who);

/* Evaluates the ACLs of 'state', which may be null, for 'who'. The result is valid until
 * 'cache' is used again. */
struct mu_authorize_client mu_authorize_client(struct mu_acl_view *cache,
                                               const struct mu_state *state,
                                               const struct mu_api_credentials *who,
                                               int64_t wall_ms);

/* Returns whether mu_authorize_client() would evaluate nothing. */
bool mu_authorize_is_cached(const struct mu_acl_view *cache, const struct mu_state *state,
                            const struct mu_api_credentials *who);

/* Returns 0 if the client may send 'request'. Otherwise returns, with a message, -EPERM if
 * its groups forbid it and -EACCES if the ACLs do. */
MU_NODISCARD int mu_authorize_request(const struct mu_authorize_client *client,
                                      const struct mu_request_kind *kind, const json_t *request,
                                      struct mu_errbuf *err);

/* Authorizes 'change', which mu_request_read() has decoded from 'request'. A configuration
 * is first completed, on 'scratch', with the parts that the client has omitted or cannot
 * see. Returns 0, or a negative errno with a message. */
MU_NODISCARD int mu_authorize_change(const struct mu_authorize_client *client,
                                     const json_t *request, struct mu_request *change,
                                     struct mu_arena *scratch, struct mu_errbuf *err);

/* Returns 0 if 'who' may submit and control jobs, otherwise -EPERM with a message. */
MU_NODISCARD int mu_authorize_job_change(const struct mu_api_credentials *who,
                                         struct mu_errbuf *err);

/* Returns whether 'who' has the rights of the owner of 'job', such as reading its output. */
bool mu_authorize_is_job_owner(const struct mu_api_credentials *who, const struct mu_job *job);

#endif /* MU_API_AUTHORIZE_H */
