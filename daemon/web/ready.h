/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_READY_H
#define MU_DAEMON_WEB_READY_H

/* Ready: determines whether a load balancer may send work to this node.
 *
 * Reads the answer to "status" and decides nothing that is not in it. When in doubt the answer is
 * no: a node without quorum may be about to lose what it runs. */

#include <jansson.h>

enum {
    MU_WEB_READY_TEXT_SIZE = 256,
};

enum mu_web_ready_result {
    MU_WEB_READY_YES,
    MU_WEB_READY_NO,
    MU_WEB_READY_UNKNOWN, /* There is no such node or resource. */
    MU_WEB_READY_WRONG,   /* The question makes no sense. */
};

struct mu_web_ready_query {
    const char *node;     /* Its name. */
    const char *resource; /* Null: the node itself. */
    const char *role;     /* started, promoted or unpromoted; null: started. */
};

/* Answers 'question', with a message in 'text'. */
enum mu_web_ready_result mu_web_ready_evaluate(const json_t *status,
                                               const struct mu_web_ready_query *question,
                                               char text[MU_WEB_READY_TEXT_SIZE]);

#endif /* MU_DAEMON_WEB_READY_H */
