/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_ACTION_H
#define MU_DAEMON_WEB_ACTION_H

/* Action: maps an action in the web interface to a muster command.
 *
 * Only what stands in the table can be asked for, and names are names: nothing that
 * a browser sends becomes an option or a word of its own. */

#include <jansson.h>
#include <stdbool.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "daemon/web/run.h"

struct mu_web_action {
    const char *words[MU_WEB_RUN_WORDS_MAX]; /* For muster; end with null. */
    bool is_change;
    char message[MU_ERRBUF_SIZE * 2]; /* For the record; one of the words. */
};

/* Reads {"do": VERB, "resource": ..., "node": ..., "stay": true|false, "preview":
 * true|false}; 'ret_deed' borrows from it, and cannot be copied. 0, or -EINVAL with a sentence. */
MU_NODISCARD int mu_web_action_read(const json_t *request, struct mu_web_action *ret_deed,
                                    struct mu_errbuf *err);

#endif /* MU_DAEMON_WEB_ACTION_H */
