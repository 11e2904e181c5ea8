/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How a client is answered: each request once, with a result or an error. */

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/json_text.h"
#include "api/response.h"
#include "daemon/api/api_private.h"

/* Takes the reference to 'answer'. */
static void
respond(struct mu_api *api, uint64_t client, json_t *answer)
{
    static const char failed[] =
        "{\"error\":{\"code\":-12,\"text\":\"cannot build the response\"}}";
    char *text = mu_json_text_make(answer);

    /* Agent output that is not UTF-8 cannot be encoded in JSON. */
    if (text) {
        mu_api_access_respond(api, client, text, strlen(text));
    } else {
        mu_api_access_respond(api, client, failed, sizeof(failed) - 1);
    }
    free(text);
    json_decref(answer);
}

void
mu_api_respond(struct mu_api *api, uint64_t client, json_t *result)
{
    respond(api, client, mu_response_make_result(result));
}

void
mu_api_respond_error(struct mu_api *api, uint64_t client, int error, const char *text)
{
    respond(api, client, mu_response_make_error(error, text ? text : strerror(-error)));
}

void
mu_api_respond_text(struct mu_api *api, uint64_t client,
                    const char *(*make)(struct mu_api *api, size_t *ret_size))
{
    size_t size;
    const char *text = make(api, &size);

    if (text) {
        mu_api_access_respond(api, client, text, size);
    } else {
        respond(api, client, NULL);
    }
}

/* Reports why this node cannot respond, and whether that is temporary, so that the client may
 * retry. */
void
mu_api_respond_not_ready(struct mu_api *api, uint64_t client)
{
    const char *trouble = api->host.trouble(api->host.context);
    bool is_joining = api->host.is_joining && api->host.is_joining(api->host.context);

    respond(api, client,
            json_pack("{s:{s:i, s:s, s:b}}", "error", "code", -EAGAIN, "text",
                      trouble ? trouble
                              : "this node has not received the cluster state "
                                "yet; try again later",
                      "soon", !trouble || is_joining));
}
