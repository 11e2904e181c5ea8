/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The alert test: the requesting client receives the result for each recipient. */

#include <errno.h>

#include "base/text.h"
#include "daemon/api/api_private.h"

int
mu_api_alerts_start_test(struct mu_api *api, uint64_t client, const char *id, struct mu_errbuf *err)
{
    struct mu_api_alert_test *test = &api->alert_test;
    const struct mu_core *core = api->host.core(api->host.context);
    uint32_t count;

    if (!api->host.alert_test || !core ||
        (mu_core_get_phase(core) != MU_CORE_ACTIVE && !mu_core_list_awaited(core, &api->scratch))) {
        mu_errbuf_set(err, "this node has not received the cluster state yet; "
                           "try again later");
        return -EAGAIN;
    }
    if (test->results) {
        mu_errbuf_set(err, "another alert test is in progress; try again later");
        return -EBUSY;
    }
    /* A failure to start an agent is reported immediately. */
    test->client = client;
    test->results = json_array();
    count = api->host.alert_test(api->host.context, id, ++test->number);
    if (count > 0) {
        return 0;
    }
    json_decref(test->results);
    test->results = NULL;
    if (id) {
        mu_errbuf_set(err,
                      "alert \"%.64s\" not found or not enabled; run \"muster "
                      "configure show type:alert\" to list the alerts",
                      id);
    } else {
        mu_errbuf_set(err, "no alert is enabled; add one with \"muster "
                           "configure alert ID PROGRAM to RECIPIENT\"");
    }
    return -ENOENT;
}

void
mu_api_alert_tested(struct mu_api *api, uint64_t number, const struct mu_alerts_result *result)
{
    struct mu_api_alert_test *test = &api->alert_test;
    const struct mu_core *core = api->host.core(api->host.context);
    json_t *results = test->results;
    char *fault;

    if (!results || number != test->number) {
        return;
    }
    if (result) {
        fault = result->fault ? mu_arena_strdup(&api->scratch, result->fault) : NULL;
        (void)json_array_append_new(
            results, json_pack("{s:s, s:s?, s:s, s:b, s:I, s:s?}", "alert", result->alert,
                               "recipient", *result->recipient ? result->recipient : NULL, "path",
                               result->path, "ok", !result->fault, "ms", (json_int_t)result->ms,
                               "fault", fault ? mu_show_clean(fault) : NULL));
        return;
    }
    test->results = NULL;
    mu_api_respond(api, test->client,
                   json_pack("{s:s?, s:o}", "node",
                             mu_show_node(mu_core_get_state(core), mu_core_get_node_id(core)),
                             "runs", results));
}
