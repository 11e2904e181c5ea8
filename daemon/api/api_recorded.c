/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Connects the API to the recording. */

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/recorded.h"
#include "daemon/api/api_private.h"

void
mu_api_recorded_record_status(struct mu_api *api)
{
    if (api->host.observe) {
        api->host.observe(api->host.context, &api->sight);
    }
}

void
mu_api_recorded_poll(void *context)
{
    struct mu_api *api = context;

    mu_arena_reset(&api->scratch);
    (void)mu_api_sight_facts(api);
    mu_api_recorded_record_status(api);
}

void
mu_api_recorded_handle_request(struct mu_api *api, const struct mu_api_call *call)
{
    const struct mu_authorize_client client = mu_api_access_get_permissions(api, call->credentials);
    struct mu_recorded_query query;
    struct mu_errbuf err = {0};
    int rc = mu_recorded_parse_query(call->request, &client, &query, &err);
    char *text = rc == 0 && api->host.replay ? api->host.replay(api->host.context, &query) : NULL;

    if (text) {
        mu_api_access_respond(api, call->client, text, strlen(text));
    } else if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
    } else {
        mu_api_access_refuse(api, call->client, -EIO,
                             "cannot replay the recording; run \"muster replay\" as root");
    }
    free(text);
}
