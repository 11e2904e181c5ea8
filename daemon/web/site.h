/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_SITE_H
#define MU_DAEMON_WEB_SITE_H

/* Site: serves the web console.
 *
 * It consists of one compiled-in page and its JSON API. Only the page is available without a login.
 * Every change must be a POST that carries the session's CSRF token. */

#include "daemon/web/server.h"
#include "daemon/web/session.h"
#include "daemon/web/watch.h"

struct mu_web_site;

/* Null when there is no memory. Both are borrowed. */
struct mu_web_site *mu_web_site_new(struct mu_web_sessions *session_table,
                                    struct mu_web_watch *watch);

/* Handles a request; 'context' is a struct mu_web_site. */
enum MHD_Result mu_web_site_handle(void *context, const struct mu_web_request *request);

/* Returns the size limit of a request's body: only a user who is logged in may send much. */
size_t mu_web_site_body_size_max(void *context, const struct mu_web_request *request);

/* For mu_web_server_options.is_exempt. Users can share an address, so their requests are
 * limited by name, and the files of the console are not limited. */
bool mu_web_site_is_rate_exempt(void *context, const struct mu_web_request *request);

#endif /* MU_DAEMON_WEB_SITE_H */
