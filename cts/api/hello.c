/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints the answer to "hello": the daemon's own table of requests. */

#include <stdio.h>
#include <string.h>

#include "daemon/api/api.h"

static void
respond(void *context, uint64_t client, struct mu_mapping_text json)
{
    (void)context;
    (void)client;
    printf("%.*s\n", (int)json.size, json.data);
}

static const struct mu_core *
no_core(void *context)
{
    (void)context;
    return NULL;
}

int
main(void)
{
    static const char request[] = "{\"request\":\"hello\"}";
    const struct mu_api_credentials root = {.user = "root", .may_change = true};
    const struct mu_api_host host = {.respond = respond, .core = no_core};
    struct mu_api *api = mu_api_new(&host);

    if (!api) {
        return 1;
    }
    mu_api_request(api, 1, &root, request, strlen(request));
    mu_api_free(api);
    return 0;
}
