/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_PAGE_H
#define MU_DAEMON_WEB_PAGE_H

/* Page: serves the compiled-in page, which holds no data, with its security policy. */

#include "daemon/web/server.h"

enum { MU_WEB_PAGE_POLICY_SIZE = 512 };

struct mu_web_page {
    char policy[MU_WEB_PAGE_POLICY_SIZE]; /* What the page may load and run: itself. */
};

/* Fills in the policy. 0 or negative errno. */
MU_NODISCARD int mu_web_page_init(struct mu_web_page *page);

/* Sends the page. */
enum MHD_Result mu_web_page_answer(const struct mu_web_page *page,
                                   const struct mu_web_request *request);

#endif /* MU_DAEMON_WEB_PAGE_H */
