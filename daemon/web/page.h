/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_PAGE_H
#define MU_DAEMON_WEB_PAGE_H

/* Page: serves the files of the console, and CodeMirror if this node has it.
 *
 * These files hold no cluster data and need no login. Invariant: a request selects a file
 * from a table; its path never becomes part of a file name. */

#include <stdbool.h>

#include "daemon/web/server.h"

/* Returns whether 'path' is that of a file. */
bool mu_web_page_has_file(const char *path);

/* Sends the file of a request whose path mu_web_page_has_file() accepts. */
enum MHD_Result mu_web_page_send_file(const struct mu_web_request *request);

#endif /* MU_DAEMON_WEB_PAGE_H */
