/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "client/muster_ask.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    JOIN_MS = 20000, /* A node that starts is in the cluster by then. */
    JOIN_PAUSE_MS = 50,
};

/* The daemon refuses because it has not joined the cluster yet, and expects to do so
 * within seconds. */
static bool
is_soon_ready(const json_t *answer)
{
    return json_is_true(
        json_object_get(json_object_get(answer, "error"), "soon"));
}

int
mu_muster_ask(struct mu_muster_ipc *ipc, const json_t *request, int64_t timeout_ms,
              json_t **ret_answer, struct mu_errbuf *err)
{
    const struct timespec pause = {.tv_nsec = JOIN_PAUSE_MS * 1000000L};
    int64_t left_ms =
        timeout_ms < 0 || timeout_ms > JOIN_MS ? (int64_t)JOIN_MS : timeout_ms;
    char *text = json_dumps(request, JSON_COMPACT);
    json_t *answer = NULL;
    int error = 0;

    if (!text) {
        mu_errbuf_set(err, "the words are not UTF-8; check the input");
        return -EINVAL;
    }
    for (;;) {
        char *received = NULL;

        error = mu_muster_ipc_request(ipc, text, strlen(text), timeout_ms, &received,
                                      err);
        answer = error ? NULL : json_loads(received, JSON_ALLOW_NUL, NULL);
        free(received);
        if (error || left_ms <= 0 || !is_soon_ready(answer)) {
            break;
        }
        json_decref(answer);
        (void)nanosleep(&pause, NULL);
        left_ms -= JOIN_PAUSE_MS;
    }
    free(text);
    if (!error && !answer) {
        mu_errbuf_set(err, "musterd gave no answer that this version of the tool "
                           "understands; see: muster version");
        error = -EPROTO;
    }
    if (!error) {
        *ret_answer = answer;
    }
    return error;
}
