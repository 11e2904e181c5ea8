/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_AUTHORIZE_REMOTE_H
#define MU_API_AUTHORIZE_REMOTE_H

/* Authorizes the clients on remote nodes; authorize.c is the only caller.
 *
 * A remote node is not trusted. Its clients read as the group muster-view does, so no response
 * has a secret. They change only the status of their own node; a bundle node also sets the
 * attributes of its resource on its host. The user that the node names can only lose rights. */

#include "api/authorize.h"

/* Returns 0 if the client may send a request of 'kind', or a negative errno with a message. */
MU_NODISCARD int mu_authorize_remote_request(const struct mu_authorize_client *client,
                                             const struct mu_request_kind *kind,
                                             struct mu_errbuf *err);

/* The same for a decoded change whose kind has been authorized. Sets its 'remote_id'. */
MU_NODISCARD int mu_authorize_remote_change(const struct mu_authorize_client *client,
                                            struct mu_request *change, struct mu_errbuf *err);

#endif /* MU_API_AUTHORIZE_REMOTE_H */
