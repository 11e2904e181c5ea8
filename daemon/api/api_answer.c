/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Handlers of the requests that this daemon answers itself. lib/api/request_kind.c lists
 * all requests. */

#include "config.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/permissions.h"
#include "api/response.h"
#include "base/field.h"
#include "daemon/api/api_job.h"
#include "daemon/api/api_private.h"
#include "daemon/api/api_review.h"
#include "replica/state_dump.h"
#include "show/event_search.h"
#include "show/loads.h"
#include "show/writers.h"
#include "sys/clock.h"

/* ---- Questions -------------------------------------------------------------------- */

static void
answer_hello(struct mu_api *api, const struct mu_api_call *call)
{
    struct mu_errbuf err = {.text = ""};
    json_t *result = NULL;
    int rc =
        mu_response_make_hello(call->request, call->credentials, PACKAGE_VERSION, &result, &err);

    if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
    } else {
        mu_api_access_respond_unfiltered(api, call->client, result);
    }
}

static void
answer_version(struct mu_api *api, const struct mu_api_call *call)
{
    mu_api_access_respond_unfiltered(
        api, call->client,
        json_pack("{s:s, s:s}", "program", "musterd", "version", PACKAGE_VERSION));
}

static void
answer_permissions(struct mu_api *api, const struct mu_api_call *call)
{
    const struct mu_authorize_client client = mu_api_access_get_permissions(api, call->credentials);

    if (!client.state) {
        mu_api_access_refuse(api, call->client, -EAGAIN,
                             "the permissions are unknown, because this node has no "
                             "cluster state yet; try again later");
        return;
    }
    mu_api_access_respond_unfiltered(api, call->client,
                                     mu_permissions_list(&client, &api->scratch));
}

/* The cached status names this node as the local one. Returns a text on the heap, or null. */
static char *
status_set_local_node(const char *text, const char *node)
{
    json_t *answer = json_loads(text, 0, NULL);
    char *result;

    (void)json_object_set_new(json_object_get(json_object_get(answer, "result"), "cluster"),
                              "local", json_string(node));
    result = json_dumps(answer, JSON_COMPACT);
    json_decref(answer);
    return result;
}

static void
answer_status(struct mu_api *api, const struct mu_api_call *call)
{
    char *localized = NULL;
    const char *text;
    size_t size;

    mu_api_sight_refresh(api);
    text = mu_api_cache_status(api, &size);
    if (text && call->credentials->remote_node[0]) {
        text = localized = status_set_local_node(text, call->credentials->remote_node);
    }
    if (text) {
        mu_api_access_respond_status(api, call->client, text, strlen(text));
    } else {
        mu_api_respond(api, call->client, NULL);
    }
    free(localized);
    mu_api_recorded_record_status(api);
}

/* Asked by agents while they run: it must not cost a plan. */
static void
answer_nodes(struct mu_api *api, const struct mu_api_call *call)
{
    struct mu_status_context context = *mu_api_sight_facts(api);
    const char *remote = call->credentials->remote_node;

    if (remote[0]) {
        const struct mu_state_node *node = mu_state_find_node_by_name(context.state, remote);

        context.node_id = node ? node->id : 0;
    }
    mu_api_respond(api, call->client, mu_show_nodes(&context, &api->scratch));
}

static void
answer_load(struct mu_api *api, const struct mu_api_call *call)
{
    mu_api_respond(api, call->client,
                   json_pack("{s:o}", "nodes", mu_show_loads(&mu_api_sight_facts(api)->loads)));
}

static void
answer_load_history(struct mu_api *api, const struct mu_api_call *call)
{
    struct mu_load_series_query query = {.request = call->request, .scratch = &api->scratch};
    struct mu_errbuf err = {.text = ""};
    json_t *result = NULL;
    int rc;

    /* Otherwise the current minute would be a gap until this node's next report. */
    mu_api_record_load(api);
    query.now = mu_clock_now();
    query.wall_ms = api->host.wall_ms(api->host.context);
    query.view = mu_api_access_get_permissions(api, call->credentials).view;
    rc = mu_load_series_build_json(&api->load_series, &query, &result, &err);
    if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
    } else {
        mu_api_respond(api, call->client, result);
    }
}

static void
answer_plan(struct mu_api *api, const struct mu_api_call *call)
{
    mu_api_respond(api, call->client, mu_show_plan(mu_api_sight_look(api), &api->scratch));
}

static void
answer_revisions(struct mu_api *api, const struct mu_api_call *call)
{
    mu_api_respond(api, call->client, mu_show_revisions(mu_api_state(api)));
}

static void
answer_writers(struct mu_api *api, const struct mu_api_call *call)
{
    mu_api_respond(api, call->client, mu_show_writers(mu_api_state(api)));
}

static void
answer_history(struct mu_api *api, const struct mu_api_call *call)
{
    struct mu_errbuf err = {.text = ""};
    struct mu_event_search search;
    int rc = mu_event_search_parse_request(call->request, &search, &err);

    if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
        return;
    }
    mu_api_respond(api, call->client,
                   mu_notes_build(api->history, &search,
                                  mu_api_access_get_permissions(api, call->credentials).view));
}

/* Sends the monitoring counters and the number of node failures that would stop a service. */
static void
counters_send(struct mu_api *api, const struct mu_api_task *task)
{
    json_t *counts = mu_counts_to_json(&api->counts);
    const struct mu_resilience_answer *resilience =
        api->host.outlook ? api->host.outlook(api->host.context) : NULL;
    json_t *ring = api->host.ring_facts ? api->host.ring_facts(api->host.context) : NULL;

    if (resilience) {
        (void)json_object_set_new(counts, "outlook",
                                  json_pack("{s:I, s:I, s:I}", "nodes",
                                            (json_int_t)resilience->nodes, "lost_nodes",
                                            (json_int_t)resilience->lost_nodes, "lost_pairs",
                                            (json_int_t)resilience->lost_pairs));
    }
    if (ring) {
        (void)json_object_set_new(counts, "corosync", ring);
    }
    mu_api_respond(api, task->client, counts);
}

static void
answer_counts(struct mu_api *api, const struct mu_api_call *call)
{
    mu_api_worker_run_in_daemon(
        api, &(struct mu_api_task){.function = counters_send, .client = call->client});
}

static void
idle_await(struct mu_api *api, const struct mu_api_task *task)
{
    const struct mu_core *core = api->host.core(api->host.context);

    if (core && mu_core_is_at_rest(core)) {
        mu_api_access_respond_unfiltered(api, task->client, json_pack("{s:b}", "idle", 1));
    } else if (!mu_api_wait(api, task->client, 0)) {
        mu_api_respond_error(api, task->client, -EAGAIN,
                             "too many clients are waiting for "
                             "the cluster to become idle; try "
                             "again later");
    }
}

static void
answer_wait_for_idle(struct mu_api *api, const struct mu_api_call *call)
{
    mu_api_worker_run_in_daemon(
        api, &(struct mu_api_task){.function = idle_await, .client = call->client});
}

static void
events_subscribe(struct mu_api *api, const struct mu_api_task *task)
{
    if (mu_api_subscribe(api, task->client)) {
        mu_api_access_respond_unfiltered(api, task->client, json_pack("{s:b}", "subscribed", 1));
    } else {
        mu_api_respond_error(api, task->client, -EAGAIN,
                             "too many clients are subscribed to events; try "
                             "again later");
    }
}

static void
answer_events(struct mu_api *api, const struct mu_api_call *call)
{
    mu_api_worker_run_in_daemon(
        api, &(struct mu_api_task){.function = events_subscribe, .client = call->client});
}

static void
answer_revision(struct mu_api *api, const struct mu_api_call *call)
{
    const char *name = mu_field_text(call->request, "revision");
    const struct mu_state *state = mu_api_state(api);
    struct mu_errbuf err = {.text = ""};
    json_t *answer;

    if (!state) {
        mu_api_respond_not_ready(api, call->client);
        return;
    }
    answer = mu_show_revision(state, name, &api->scratch, &err);
    if (answer) {
        mu_api_respond(api, call->client, answer);
    } else {
        mu_api_respond_error(api, call->client, -ENOENT, err.text);
    }
}

/* The configuration alone needs no plan. Clients request it in order to change it, so it differs
 * each time. */
static void
configuration_send(struct mu_api *api, uint64_t client, const struct mu_status_context *context)
{
    struct mu_span xml = {0};
    json_t *rest = mu_show_cib_apart(context, false, &api->scratch, &xml);
    size_t size;
    char *text = mu_response_with_xml(xml, rest, &size);

    if (text) {
        mu_api_access_respond(api, client, text, size);
    } else {
        mu_api_respond_error(api, client, -ENOMEM,
                             "cannot build the response: out of "
                             "memory");
    }
    free(text);
}

/* Filters the XML before it is encoded as JSON. */
static void
cib_filter(struct mu_api *api, const struct mu_api_call *call, struct mu_acl_view *view,
           bool with_status)
{
    const struct mu_status_context *context = with_status ? mu_api_sight_look(api) : &api->sight;
    struct mu_span xml = {0};
    json_t *rest = mu_show_cib_apart(context, with_status, &api->scratch, &xml);
    size_t size;
    char *text;

    xml = mu_acl_view_filter_cib(view, &api->scratch, xml, rest);
    text = mu_response_with_xml(xml, rest, &size);
    if (!text) {
        mu_api_respond(api, call->client, NULL);
        return;
    }
    mu_api_access_send(api, call->client, text, size);
    if (with_status) {
        mu_api_cache_keep_cib(api, call->credentials, text);
    } else {
        free(text);
    }
}

static void
answer_cib(struct mu_api *api, const struct mu_api_call *call)
{
    bool with_status = !json_is_false(json_object_get(call->request, "status"));
    struct mu_acl_view *view = mu_api_access_get_permissions(api, call->credentials).view;
    const struct mu_status_context *context = mu_api_sight_facts(api);

    if (!context->state || (!context->state->config && context->phase != MU_CORE_ACTIVE)) {
        mu_api_respond_not_ready(api, call->client);
    } else if (view && view->cib) {
        cib_filter(api, call, view, with_status);
    } else if (with_status) {
        mu_api_respond_text(api, call->client, mu_api_cache_cib);
    } else {
        configuration_send(api, call->client, context);
    }
}

static void
answer_timeline(struct mu_api *api, const struct mu_api_call *call)
{
    json_t *one = mu_notes_timeline(api->history, mu_field_text(call->request, "id"),
                                    mu_field_text(call->request, "lost"));

    if (one) {
        mu_api_respond(api, call->client, one);
    } else {
        mu_api_respond_error(
            api, call->client, -ENOENT,
            "this node has no record of such a failover; run \"muster history\" to list the "
            "failovers and events, or \"muster history --node NODE\"");
    }
}

/* The only response that is not JSON: see replica/state_dump.h. */
static void
answer_state_dump(struct mu_api *api, const struct mu_api_call *call)
{
    const struct mu_core *core = api->host.core(api->host.context);
    struct mu_span state_dump;

    if (!core || mu_core_get_phase(core) != MU_CORE_ACTIVE) {
        mu_api_respond_error(api, call->client, -EAGAIN,
                             "this node has not received the cluster state yet; try "
                             "again later");
        return;
    }
    state_dump = mu_state_dump_encode(mu_core_get_state(core), mu_core_get_coordinator(core),
                                      PACKAGE_VERSION, &api->scratch);
    mu_api_access_respond(api, call->client, (const char *)state_dump.data, state_dump.size);
}

/* Programs run on this node alone: nothing of it concerns the others. */
static void
alert_test_start(struct mu_api *api, const struct mu_api_task *task)
{
    struct mu_errbuf err = {.text = ""};
    int rc = mu_api_alerts_start_test(api, task->client, task->text, &err);

    if (rc < 0) {
        mu_api_respond_error(api, task->client, rc, err.text);
    }
}

static void
answer_alert_test(struct mu_api *api, const struct mu_api_call *call)
{
    const char *id = mu_field_text(call->request, "alert");

    mu_api_worker_run_in_daemon(api, &(struct mu_api_task){alert_test_start, call->client, NULL, 0,
                                                           id, id ? strlen(id) : 0});
}

/* ---- Dispatch --------------------------------------------------------------------- */

static const struct {
    const char *name;
    mu_api_handler *function;
} handlers[] = {
    {"hello", answer_hello},
    {"version", answer_version},
    {"permissions", answer_permissions},
    {"status", answer_status},
    {"nodes", answer_nodes},
    {"load", answer_load},
    {"load-history", answer_load_history},
    {"plan", answer_plan},
    {"wait", answer_wait_for_idle},
    {"events", answer_events},
    {"history", answer_history},
    {"timeline", answer_timeline},
    {"counts", answer_counts},
    {"cib", answer_cib},
    {"review", mu_api_review_handle_request},
    {"revisions", answer_revisions},
    {"writers", answer_writers},
    {"revision", answer_revision},
    {"recorded", mu_api_recorded_handle_request},
    {"state", answer_state_dump},
    {"alert-test", answer_alert_test},
    {"update", mu_api_job_show_update},
    {"procedure-control", mu_api_job_control_procedure},
    {"update-control", mu_api_job_control_update},
    {"jobs", mu_api_job_list},
    {"job-submit", mu_api_job_handle_request},
    {"job-word", mu_api_job_handle_request},
    {"job-wait", mu_api_job_wait},
    {"job-output", mu_api_job_output},
};

mu_api_handler *
mu_api_answer_find_handler(const struct mu_request_kind *kind)
{
    for (size_t i = 0; i < sizeof(handlers) / sizeof(handlers[0]); i++) {
        if (strcmp(handlers[i].name, kind->name) == 0) {
            return handlers[i].function;
        }
    }
    return NULL;
}
