/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_ACTION_H
#define MU_DAEMON_WEB_ACTION_H

/* Action: maps an action of the web console to a muster command.
 *
 * Invariant: only the commands in action.def can be run, and nothing that a browser sends
 * becomes an option or the name of a file. A field that the action does not declare is refused. */

#include <jansson.h>
#include <stddef.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "daemon/web/run.h"

enum {
    MU_WEB_ACTION_TEXT_SIZE = 32 * 1024,
    MU_WEB_ACTION_REQUEST_SIZE_MAX = 4 << 20, /* As JSON; it can hold a whole configuration. */
};

/* Too large for the stack, and cannot be copied. */
struct mu_web_action {
    const char *words[MU_WEB_RUN_WORDS_MAX + 1]; /* Arguments of muster; null-terminated. */
    unsigned words_count;
    const char *input; /* For standard input, or null; borrowed from the request. */
    const char *nonce; /* Must be claimed first (nonce.h); or null. Borrowed from the request. */
    char text[MU_WEB_ACTION_TEXT_SIZE]; /* Storage of 'words'. */
    size_t text_size;
};

/* Reads {"do": VERB, ...}. A change is a preview unless "preview" is false; it also takes
 * "message" and "revision". Returns 0, or -EINVAL with a message. */
MU_NODISCARD int mu_web_action_read(json_t *request, struct mu_web_action *ret_action,
                                    struct mu_errbuf *err);

#endif /* MU_DAEMON_WEB_ACTION_H */
