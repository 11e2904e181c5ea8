/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/api/api.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/node_query.h"
#include "api/request.h"
#include "api/request_cost.h"
#include "api/review_json.h"
#include "base/array.h"
#include "base/field.h"
#include "base/heap.h"
#include "base/panic.h"
#include "base/size.h"
#include "base/text.h"
#include "daemon/api/api_job.h"
#include "daemon/api/api_private.h"
#include "daemon/api/api_review.h"
#include "daemon/api/request_queue.h"

enum { WAITERS_COUNT_MAX = 1024 };
enum { REVISIONS_UNREAD_MAX = 8 }; /* A status reads them for the origins of overrides. */
#define ARENA_SIZE_MAX MU_SIZE_GIB(4)

struct mu_api *
mu_api_new(const struct mu_api_host *host)
{
    struct mu_api *api = calloc(1, sizeof(*api));

    if (!api) {
        return NULL;
    }
    api->host = *host;
    api->history = mu_notes_new();
    api->access = mu_api_access_new();
    if (!api->history || !api->access) {
        mu_notes_free(api->history);
        mu_api_access_free(api->access);
        free(api);
        return NULL;
    }
    api->workers = mu_api_worker_new(api);
    mu_arena_init(&api->arena, ARENA_SIZE_MAX);
    mu_arena_init(&api->scratch, ARENA_SIZE_MAX);
    mu_arena_init(&api->loads_arena, ARENA_SIZE_MAX);
    mu_arena_init(&api->origins_arenas[0], ARENA_SIZE_MAX);
    mu_arena_init(&api->origins_arenas[1], ARENA_SIZE_MAX);
    return api;
}

void
mu_api_free(struct mu_api *api)
{
    if (!api) {
        return;
    }
    mu_notes_free(api->history);
    mu_load_series_done(&api->load_series);
    mu_api_access_free(api->access);
    json_decref(api->alert_test.results);
    mu_api_worker_free(api->workers);
    mu_api_cache_done(api);
    mu_api_job_cache_done(&api->job_cache);
    mu_arena_done(&api->arena);
    mu_arena_done(&api->scratch);
    mu_arena_done(&api->loads_arena);
    mu_arena_done(&api->origins_arenas[0]);
    mu_arena_done(&api->origins_arenas[1]);
    for (uint32_t i = 0; i < api->waiters_count; i++) {
        json_decref(api->waiters[i].diagnostics);
    }
    free(api->waiters);
    free(api->subscribers);
    free(api);
}

/* A client that polls one node must not displace a client that waits for slow replies. */
static void
node_query_track(struct mu_api *api, uint64_t client, uint64_t request, const char *name)
{
    struct mu_api_node_query *oldest = &api->surveyors[0];
    struct mu_node_query query;

    for (size_t i = 1; i < MU_API_NODE_QUERIES_COUNT; i++) {
        oldest = api->surveyors[i].serial < oldest->serial ? &api->surveyors[i] : oldest;
    }
    *oldest = (struct mu_api_node_query){
        .client = client,
        .request = request,
        .serial = ++api->node_queries_count,
        .has_one_reply =
            mu_node_query_parse(name, &query, NULL) == 0 &&
            (query.type == MU_NODE_QUERY_LOGS || query.type == MU_NODE_QUERY_DRILL ||
             query.type == MU_NODE_QUERY_COPY)};
}

static void
change_submit(struct mu_api *api, const struct mu_api_task *task)
{
    const struct mu_request change = mu_request_queue_unpack(
        task->data, (struct mu_span){(const unsigned char *)task->text, task->text_size});
    uint64_t number = api->host.submit(api->host.context, &change);

    if (number == 0 || !mu_api_wait(api, task->client, number)) {
        mu_api_respond_error(api, task->client, -EAGAIN,
                             "too many changes are pending; try again later");
        return;
    }
    if (change.type == MU_REQUEST_NODE_QUERY) {
        node_query_track(api, task->client, number, change.name);
    }
}

static void
change_hand_over(struct mu_api *api, const struct mu_api_proposal *proposal)
{
    const struct mu_request *change = proposal->change;
    const struct mu_span packed = mu_request_queue_pack(&api->scratch, change);

    mu_api_worker_run_in_daemon(
        api, &(struct mu_api_task){change_submit, change->client, packed.data, packed.size,
                                   (const char *)change->xml.data, change->xml.size});
}

/* Requests that change something go through the core of this node into the
 * order that all nodes share; the answer comes when they are applied. */
static void
answer_wish(struct mu_api *api, const struct mu_api_call *call)
{
    struct mu_request wish = {.client = call->client};
    struct mu_errbuf err = {.text = ""};
    struct mu_authorize_client client;
    const struct mu_api_proposal proposal = {.call = call, .change = &wish, .submit = change_hand_over};
    int rc = mu_request_read(call->request, call->credentials->user, &wish,
                             &api->scratch, &err);

    if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
        return;
    }
    if (api->host.trouble(api->host.context)) {
        mu_api_respond_not_ready(api, call->client);
        return;
    }
    client = mu_api_access_get_permissions(api, call->credentials);
    rc = mu_authorize_change(&client, call->request, &wish, &api->scratch, &err);
    rc = rc < 0 ? rc : mu_request_cost_check_fields(call->request, &wish, &err);
    rc = rc < 0 ? rc : mu_request_cost_check_attribute(mu_api_state(api), &wish, &err);
    if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
        return;
    }
    if (wish.type == MU_REQUEST_CONFIG) {
        wish.objects_count =
            mu_show_changes_count(mu_api_state(api), wish.xml, &api->scratch);
    }
    if (mu_review_json_is_required(call->request)) {
        mu_api_review_run(api, &proposal);
    } else {
        change_hand_over(api, &proposal);
    }
}

static int
admit(struct mu_api *api, const struct mu_api_call *call,
      const struct mu_request_kind *kind, struct mu_errbuf *err)
{
    const struct mu_authorize_client client =
        kind->is_open ? (struct mu_authorize_client){.who = call->credentials}
                      : mu_api_access_get_permissions(api, call->credentials);

    return mu_authorize_request(&client, kind, call->request, err);
}

/* Decides whether the client may make a change, without making it. */
static void
answer_authorize(struct mu_api *api, const struct mu_api_call *call)
{
    json_t *request = json_object_get(call->request, "change");
    struct mu_authorize_client client = mu_api_access_get_permissions(api, call->credentials);
    struct mu_request change = {.client = call->client};
    const struct mu_request_kind *kind = NULL;
    struct mu_errbuf err = {.text = ""};
    int rc = mu_request_kind_find(request, &kind, &err);

    if (api->host.trouble(api->host.context)) {
        mu_api_respond_not_ready(api, call->client);
        return;
    }
    rc = rc < 0 ? rc : mu_authorize_request(&client, kind, request, &err);
    rc = rc < 0 ? rc : mu_request_kind_check(kind, request, &err);
    if (rc == 0 && kind->is_work && !call->credentials->remote_node[0]) {
        rc = mu_authorize_job_change(call->credentials, &err);
    }
    if (rc == 0 && !mu_api_answer_find_handler(kind) && kind->is_change) {
        rc = mu_request_read(request, call->credentials->user, &change, &api->scratch, &err);
        rc = rc < 0 ? rc : mu_authorize_change(&client, request, &change, &api->scratch, &err);
    }
    if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
    } else {
        mu_api_access_respond_unfiltered(api, call->client, json_pack("{s:s}", "text", "permitted"));
    }
}

static void
answer_request(struct mu_api *api, const struct mu_api_call *call)
{
    const struct mu_request_kind *kind = NULL;
    struct mu_errbuf err = {.text = ""};
    mu_api_handler *handler;
    int rc = mu_request_kind_find(call->request, &kind, &err);

    rc = rc < 0 ? rc : admit(api, call, kind, &err);
    rc = rc < 0 ? rc : mu_request_kind_check(kind, call->request, &err);
    if (rc < 0) {
        /* Nothing of it is about the cluster. */
        mu_api_access_refuse(api, call->client, rc, err.text);
        return;
    }
    handler = strcmp(kind->name, "authorize") == 0 ? answer_authorize : mu_api_answer_find_handler(kind);
    mu_assert(handler || kind->is_change);
    (handler ? handler : answer_wish)(api, call);
}

static void
request_run(struct mu_api *api, const struct mu_api_task *task)
{
    json_t *request = json_loadb(task->text, task->text_size, JSON_REJECT_DUPLICATES, NULL);
    const struct mu_api_credentials *who = mu_api_access_find_credentials(api->access, task->client);

    if (!json_is_object(request)) {
        mu_api_access_refuse(api, task->client, -EBADMSG,
                             "invalid request: expected a JSON object; run "
                             "\"muster version\" to check that the client and "
                             "musterd have the same version");
    } else {
        mu_api_access_run_logged(api, &(struct mu_api_call){task->client, who, request},
                                 answer_request);
    }
    json_decref(request);
}

/* Returns false, without a response, if the request is too expensive for the event loop. */
static bool
answer_cheaply(struct mu_api *api, const struct mu_api_call *call,
               const struct mu_request_kind *kind)
{
    const struct mu_state *state = mu_api_state(api);
    bool is_cheap = mu_request_cost_is_cheap(state, kind, call->request);

    if (is_cheap && strcmp(kind->name, "status") == 0) {
        mu_api_sight_refresh(api); /* A worker's verdict would be lost with the worker. */
        is_cheap = !state || state->config_index - api->origins.index <= REVISIONS_UNREAD_MAX;
    }
    if (mu_api_cache_respond(api, call, kind)) {
        return true;
    }
    if (!(kind->is_open || mu_api_access_precompute_acls(api, call->credentials)) || !is_cheap ||
        mu_request_cost_has_acl_work(state, call->credentials, kind, call->request)) {
        return false;
    }
    mu_api_access_run_logged(api, call, answer_request);
    return true;
}

/* Returns false, and the work for a worker, if the request is too expensive. */
static bool
request_try(struct mu_api *api, const struct mu_api_task *task, enum mu_api_work *ret_work)
{
    const struct mu_api_credentials *who = mu_api_access_find_credentials(api->access, task->client);
    const struct mu_request_kind *kind = NULL;
    bool is_answered = true;
    json_t *request;

    *ret_work = MU_API_WORK_CHANGE;
    if (task->text_size > MU_REQUEST_COST_TEXT_SIZE_MAX) {
        return false;
    }
    request = json_loadb(task->text, task->text_size, JSON_REJECT_DUPLICATES, NULL);
    if (mu_request_kind_find(request, &kind, &(struct mu_errbuf){.text = ""}) < 0) {
        request_run(api, task);
    } else {
        *ret_work = kind->is_change || kind->is_work ? MU_API_WORK_CHANGE : MU_API_WORK_REQUEST;
        is_answered = !mu_api_worker_has_output(api, task->client) &&
                      answer_cheaply(api, &(struct mu_api_call){task->client, who, request}, kind);
    }
    json_decref(request);
    return is_answered;
}

bool
mu_api_answer_cheaply(struct mu_api *api, const struct mu_api_task *task)
{
    enum mu_api_work work;

    mu_arena_reset(&api->scratch);
    return request_try(api, task, &work);
}

void
mu_api_request(struct mu_api *api, uint64_t client,
               const struct mu_api_credentials *credentials, const char *json,
               size_t size)
{
    const struct mu_api_task task = {request_run, client, NULL, 0, json, size};
    enum mu_api_work work;

    mu_assert(credentials);
    mu_arena_reset(&api->scratch);
    if (!mu_api_access_add_client(api->access, client, credentials)) {
        mu_api_access_refuse(api, client, -ENOMEM, "out of memory");
    } else if (!mu_api_worker_is_available(api)) {
        request_run(api, &task);
    } else if (!request_try(api, &task, &work)) {
        mu_api_worker_add_task(api, &task, work);
    }
}

static void
waiter_remove(struct mu_api *api, uint32_t index)
{
    mu_assert(index < api->waiters_count);
    json_decref(api->waiters[index].diagnostics);
    api->waiters[index] = api->waiters[--api->waiters_count];
}

void
mu_api_client_gone(struct mu_api *api, uint64_t client)
{
    if (mu_api_worker_cancel_client_tasks(api, client)) {
        mu_api_access_remove_client(api->access, client);
    }
    mu_api_job_remove_client(api, client);
    for (uint32_t i = api->waiters_count; i > 0; i--) {
        if (api->waiters[i - 1].client == client) {
            waiter_remove(api, i - 1);
        }
    }
    for (uint32_t i = api->subscribers_count; i > 0; i--) {
        if (api->subscribers[i - 1] == client) {
            api->subscribers[i - 1] =
                api->subscribers[--api->subscribers_count];
        }
    }
}

/* Nothing of it is about the cluster. */
static void
answer_job(struct mu_api *api, uint64_t client, const struct mu_effect_reply *reply)
{
    if (reply->error) {
        mu_api_access_refuse(api, client, reply->error,
                             reply->text ? reply->text : strerror(-reply->error));
    } else {
        mu_api_access_respond_unfiltered(api, client,
                           json_pack("{s:s?, s:I}", "text", reply->text, "job",
                                     (json_int_t)reply->job));
    }
}

void
mu_api_reply(struct mu_api *api, const struct mu_effect_reply *reply)
{
    for (uint32_t i = 0; i < api->waiters_count; i++) {
        struct mu_api_waiter waiter = api->waiters[i];
        json_auto_t *diagnostics = json_incref(waiter.diagnostics);

        if (waiter.request == 0 || waiter.request != reply->request) {
            continue;
        }
        if (waiter.is_for_facts && !reply->error) {
            return; /* They follow. */
        }
        waiter_remove(api, i);
        if (waiter.is_job || waiter.is_for_facts) {
            answer_job(api, waiter.client, reply);
            return;
        }
        if (reply->error) {
            mu_api_respond_error(api, waiter.client, reply->error, reply->text);
        } else {
            /* The result of a commit names only its revision. */
            bool needs_filter = !reply->revision && reply->text && *reply->text;

            (needs_filter ? mu_api_respond : mu_api_access_respond_unfiltered)(
                api, waiter.client,
                json_pack("{s:s?, s:s?, s:O*}", "text", reply->text, "revision", reply->revision,
                          "diagnostics", diagnostics));
        }
        return;
    }
}

/* Asks another node, once, what has happened while this one was away. */
static void
catch_up(struct mu_api *api, const struct mu_status_context *sight)
{
    const struct mu_state *state = sight->state;

    if (api->has_caught_up || !state || sight->phase != MU_CORE_ACTIVE) {
        return;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if (node->id != sight->node_id && node->state == MU_NODE_STATE_ACTIVE) {
            struct mu_node_query query = {.type = MU_NODE_QUERY_HISTORY,
                                          .text = mu_notes_newest(api->history)};
            struct mu_request wish = {.type = MU_REQUEST_NODE_QUERY, .user = "musterd"};

            mu_text_format(query.node, sizeof(query.node), "%s", node->name);
            wish.name = mu_node_query_format(&query, &api->scratch);
            api->has_caught_up = api->host.submit(api->host.context, &wish) != 0;
            return;
        }
    }
}

char *
mu_api_missed(const struct mu_api *api, const char *since)
{
    json_t *answer = json_pack("{s:o}", "missed", mu_notes_after(api->history, since));
    char *text = answer ? json_dumps(answer, JSON_COMPACT) : NULL;

    json_decref(answer);
    return text;
}

struct host_query {
    uint64_t request;
    char node[MU_NAME_SIZE_MAX];
};

static void
host_info_send(struct mu_api *api, const struct mu_api_task *task)
{
    const struct host_query *query = task->data;

    api->host.node_reply(
        api->host.context,
        &(struct mu_effect_node_query){.node = query->node, .request = query->request}, task->text);
}

static void
host_info_collect(struct mu_api *api, const struct mu_api_task *task)
{
    char *text = api->host_info ? api->host_info : api->host.host_info(api->host.context);

    if (text) {
        mu_api_worker_run_in_daemon(api, &(struct mu_api_task){host_info_send, task->client, task->data,
                                                       task->data_size, text, strlen(text)});
    }
    if (api->frozen_ms) {
        api->host_info = text;
    } else {
        free(text);
    }
}

void
mu_api_query_host(struct mu_api *api, const struct mu_effect_node_query *query)
{
    struct host_query data = {.request = query->request};
    const struct mu_api_task task = {
        host_info_collect, MU_API_WORKER_PEERS, &data, sizeof(data), NULL, 0};

    mu_text_format(data.node, sizeof(data.node), "%s", query->node);
    mu_api_worker_add_task(api, &task, MU_API_WORK_OUTPUT);
}

/* Keeps each of 'items' for the next daemon; takes the reference. */
static void
keep(struct mu_api *api, const char *kind, json_t *items)
{
    json_t *one;
    size_t i;

    json_array_foreach(items, i, one)
    {
        json_t *whole = api->host.keep ? json_pack("{s:O}", kind, one) : NULL;
        char *line = whole ? json_dumps(whole, JSON_COMPACT) : NULL;

        if (line) {
            api->host.keep(api->host.context, line, strlen(line));
        }
        free(line);
        json_decref(whole);
    }
    json_decref(items);
}

void
mu_api_node_reply(struct mu_api *api, const struct mu_effect_node_query *facts)
{
    json_t *found = json_loads(facts->facts, JSON_REJECT_DUPLICATES, NULL);
    const json_t *missed = facts->is_from_remote ? NULL : json_object_get(found, "missed");
    json_t *note = json_pack("{s:s, s:O?}", "node", facts->node, "facts", found);
    char *text = note ? json_dumps(note, JSON_COMPACT) : NULL;

    if (missed) {
        json_t *news = mu_notes_merge(api->history, missed);

        keep(api, "note", json_incref(json_object_get(news, "notes")));
        keep(api, "failover", json_incref(json_object_get(news, "failovers")));
        json_decref(news);
    }
    for (uint32_t i = 0; text && i < MU_API_NODE_QUERIES_COUNT; i++) {
        if (api->surveyors[i].client != 0 &&
            api->surveyors[i].request == facts->request) {
            mu_api_access_send_event(api, api->surveyors[i].client, text,
                             strlen(text));
            if (api->surveyors[i].has_one_reply) {
                api->surveyors[i] = (struct mu_api_node_query){0};
            }
        }
    }
    for (uint32_t i = 0; i < api->waiters_count; i++) {
        if (api->waiters[i].is_for_facts && api->waiters[i].request == facts->request) {
            uint64_t client = api->waiters[i].client;

            waiter_remove(api, i);
            mu_api_access_respond_unfiltered(api, client, json_incref(note));
            break;
        }
    }
    free(text);
    json_decref(note);
    json_decref(found);
}

void
mu_api_recall(struct mu_api *api, const char *line, size_t size)
{
    json_t *whole = json_loadb(line, size, 0, NULL);
    json_t *note = json_object_get(whole, "note");
    json_t *failover = json_object_get(whole, "failover");

    if (note) {
        mu_notes_recall_note(api->history, note);
    }
    if (failover) {
        mu_notes_recall_timeline(api->history, failover);
    }
    json_decref(whole);
}

static void
tell_subscribers(struct mu_api *api, json_t *notes)
{
    const json_t *note;
    size_t i;

    if (api->subscribers_count == 0) {
        return;
    }
    json_array_foreach(notes, i, note)
    {
        char *text = json_dumps(note, JSON_COMPACT);

        for (uint32_t j = 0; text && j < api->subscribers_count; j++) {
            mu_api_access_send_event(api, api->subscribers[j], text,
                             strlen(text));
        }
        free(text);
    }
}

void
mu_api_count_jobs(struct mu_api *api, const struct mu_job_finish *first)
{
    mu_counts_add_jobs(&api->counts, first);
}

void
mu_api_track_operations(struct mu_api *api, const struct mu_state *state)
{
    mu_notes_track_operations(api->history, state);
}

void
mu_api_changed(struct mu_api *api)
{
    /* The plan costs more than all else here, and most steps change nothing
     * that a journal notes: look without it, and let the next question make
     * one. */
    const struct mu_status_context *sight = mu_api_sight_glance(api);
    const struct mu_core *core = api->host.core(api->host.context);
    json_t *notes = mu_notes_update(api->history, sight);
    json_t *failovers = mu_notes_take_ended(api->history);

    mu_api_cache_done(api);
    mu_api_recorded_record_status(api);
    mu_counts_add_events(&api->counts, notes);
    mu_counts_add_failovers(&api->counts, failovers);
    tell_subscribers(api, notes);
    keep(api, "note", notes);
    keep(api, "failover", failovers);
    catch_up(api, sight);
    mu_api_job_answer_waiters(api);
    mu_api_job_fail_offline_fetches(api);
    if (!core || !mu_core_is_at_rest(core)) {
        return;
    }
    for (uint32_t i = api->waiters_count; i > 0; i--) {
        if (api->waiters[i - 1].request == 0) {
            uint64_t client = api->waiters[i - 1].client;

            waiter_remove(api, i - 1);
            mu_api_access_respond_unfiltered(api, client, json_pack("{s:b}", "idle", 1));
        }
    }
}

const struct mu_state *
mu_api_state(struct mu_api *api)
{
    const struct mu_core *core = api->host.core(api->host.context);

    return core ? mu_core_get_state(core) : NULL;
}

bool
mu_api_wait(struct mu_api *api, uint64_t client, uint64_t request)
{
    if (api->waiters_count == WAITERS_COUNT_MAX ||
        !MU_HEAP_RESERVE(api->waiters, api->waiters_count, api->waiters_capacity)) {
        return false;
    }
    api->waiters[api->waiters_count++] =
        (struct mu_api_waiter){.client = client, .request = request};
    return true;
}

bool
mu_api_subscribe(struct mu_api *api, uint64_t client)
{
    if (MU_ANY(subscriber, api->subscribers, api->subscribers_count, *subscriber == client)) {
        return true;
    }
    if (api->subscribers_count == WAITERS_COUNT_MAX ||
        !MU_HEAP_RESERVE(api->subscribers, api->subscribers_count, api->subscribers_capacity)) {
        return false;
    }
    api->subscribers[api->subscribers_count++] = client;
    return true;
}
