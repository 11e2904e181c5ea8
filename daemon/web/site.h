/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_SITE_H
#define MU_DAEMON_WEB_SITE_H

/* Site: what do people with a browser get?
 *
 * One page that is compiled in, and JSON for it. Without a login there is the page
 * alone. What changes something, or ends something, must be a POST that repeats the
 * guard of the session: no other site can make a browser send that. */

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
bool mu_web_site_is_exempt(void *context, const struct mu_web_request *request);

#endif /* MU_DAEMON_WEB_SITE_H */
