/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_OPEN_H
#define MU_DAEMON_WEB_OPEN_H

/* Open: serves the unauthenticated endpoints for monitoring and load balancers.
 *
 * These are GET /metrics, and GET /health/NODE, which returns 200 or 503. Both are read-only. */

#include "daemon/web/server.h"

/* Handles a request; 'context' is a struct mu_web_watch. */
enum MHD_Result mu_web_open_handle_request(void *context, const struct mu_web_request *request);

/* Returns whether 'path' is that of a health check. */
bool mu_web_open_is_health_path(const char *path);

#endif /* MU_DAEMON_WEB_OPEN_H */
