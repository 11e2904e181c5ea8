/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the credentials of connected clients and the cached ACL view, and filters all text
 * that is sent to a client. lib/api/authorize.h makes the decisions. */

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/access_log.h"
#include "api/request_cost.h"
#include "api/response.h"
#include "base/heap.h"
#include "daemon/api/api_private.h"
#include "show/acl_view.h"
#include "sys/clock.h"
#include "sys/log.h"

struct client {
    uint64_t id;
    struct mu_api_credentials credentials;
    char *groups; /* Of 'credentials', which can outlast the connection; on the heap. */
};

struct mu_api_access {
    struct client *clients; /* On the heap. */
    uint32_t clients_count;
    uint32_t clients_capacity;
    struct mu_acl_view view;
    struct mu_access_log log;
    struct mu_errbuf refusal; /* Why the current request was refused, or empty. */
    int refusal_error;
};

struct mu_api_access *
mu_api_access_new(void)
{
    struct mu_api_access *access = calloc(1, sizeof(*access));

    if (access) {
        mu_acl_view_init(&access->view);
    }
    return access;
}

void
mu_api_access_free(struct mu_api_access *access)
{
    if (access) {
        mu_acl_view_done(&access->view);
        for (uint32_t i = 0; i < access->clients_count; i++) {
            free(access->clients[i].groups);
        }
        free(access->clients);
        free(access);
    }
}

void
mu_api_access_remove_client(struct mu_api_access *access, uint64_t client)
{
    for (uint32_t i = access->clients_count; i > 0; i--) {
        if (access->clients[i - 1].id == client) {
            free(access->clients[i - 1].groups);
            access->clients[i - 1] = access->clients[--access->clients_count];
            return;
        }
    }
}

const struct mu_api_credentials *
mu_api_access_find_credentials(const struct mu_api_access *access, uint64_t client)
{
    for (uint32_t i = 0; i < access->clients_count; i++) {
        if (access->clients[i].id == client) {
            return &access->clients[i].credentials;
        }
    }
    return NULL;
}

bool
mu_api_access_add_client(struct mu_api_access *access, uint64_t client,
                         const struct mu_api_credentials *credentials)
{
    struct client added = {.id = client, .credentials = *credentials};

    if (mu_api_access_find_credentials(access, client)) {
        return true;
    }
    if (!MU_HEAP_RESERVE(access->clients, access->clients_count, access->clients_capacity)) {
        return false;
    }
    added.groups = strdup(credentials->groups ? credentials->groups : "");
    if (!added.groups) {
        return false;
    }
    added.credentials.groups = added.groups;
    access->clients[access->clients_count++] = added;
    return true;
}

struct mu_authorize_client
mu_api_access_get_permissions(struct mu_api *api, const struct mu_api_credentials *who)
{
    const struct mu_state *state = mu_api_state(api);

    return mu_authorize_client(&api->access->view, state, who,
                               state ? api->host.wall_ms(api->host.context) : 0);
}

bool
mu_api_access_precompute_acls(struct mu_api *api, const struct mu_api_credentials *who)
{
    struct mu_acl_view *view = &api->access->view;

    if (!api->is_waking && mu_request_cost_is_view_cheap(mu_api_state(api), who)) {
        view->is_frugal = true;
        (void)mu_api_access_get_permissions(api, who);
        view->is_frugal = false;
    }
    return mu_authorize_is_cached(view, mu_api_state(api), who);
}

static void
response_send(struct mu_api *api, const struct mu_api_task *task)
{
    api->host.respond(
        api->host.context, task->client,
        (struct mu_mapping_text){task->text, task->text_size,
                                 mu_api_worker_find_results_mapping(api, task->text)});
}

static void
response_forward(struct mu_api *api, const struct mu_api_task *task)
{
    struct mu_api_task result = *task;

    result.function = response_send;
    mu_api_worker_run_in_daemon(api, &result);
}

void
mu_api_access_send(struct mu_api *api, uint64_t client, const char *text, size_t size)
{
    const struct mu_api_task task = {response_forward, client, NULL, 0, text, size};

    if (mu_api_worker_is_available(api) && mu_api_worker_has_output(api, client)) {
        mu_api_worker_add_task(api, &task, MU_API_WORK_OUTPUT);
    } else {
        response_forward(api, &task);
    }
}

static void
event_send(struct mu_api *api, const struct mu_api_task *task)
{
    api->host.notify(api->host.context, task->client, task->text, task->text_size);
}

/* Takes the reference. */
static void
json_send_unfiltered(struct mu_api *api, uint64_t client, json_t *answer)
{
    char *json = answer ? json_dumps(answer, JSON_COMPACT) : NULL;

    if (json) {
        mu_api_access_send(api, client, json, strlen(json));
    } else {
        mu_api_access_respond(api, client, "{}", 2);
    }
    free(json);
    json_decref(answer);
}

void
mu_api_access_refuse(struct mu_api *api, uint64_t client, int error, const char *text)
{
    api->access->refusal_error = error;
    /* The text of another error can quote a secret from the request. */
    mu_errbuf_set(&api->access->refusal, "%s",
                  error == -EPERM || error == -EACCES ? text : strerror(-error));
    json_send_unfiltered(api, client, mu_response_make_error(error, text));
}

static void
entry_log(struct mu_api *api, const struct mu_api_task *task)
{
    const char *line =
        mu_access_log_admit_entry(&api->access->log, task->data, mu_clock_now(), &api->scratch);

    if (line) {
        mu_log(MU_TRACE_INFO, "%s", line);
    }
}

void
mu_api_access_run_logged(struct mu_api *api, const struct mu_api_call *call,
                         void (*handler)(struct mu_api *, const struct mu_api_call *))
{
    /* The response can end the client, and so release its credentials. */
    const struct mu_api_credentials who = *call->credentials;
    char *refusal = api->access->refusal.text;
    struct mu_access_log_entry entry;

    refusal[0] = '\0';
    handler(api, call);
    if (refusal[0] && api->access->refusal_error == -EBADMSG &&
        json_object_get(call->request, "digest")) {
        return; /* This response only asks the client to send the complete configuration. */
    }
    if (!refusal[0] && api->host.is_own_process &&
        api->host.is_own_process(api->host.context, who.pid)) {
        return;
    }
    if (mu_access_log_make_entry(&who, call->request, refusal[0] ? refusal : NULL, &api->scratch,
                                 &entry)) {
        mu_api_worker_run_in_daemon(
            api, &(struct mu_api_task){entry_log, call->client, &entry, sizeof(entry), NULL, 0});
    }
}

void
mu_api_access_respond_unfiltered(struct mu_api *api, uint64_t client, json_t *result)
{
    json_send_unfiltered(api, client, mu_response_make_result(result));
}

enum output { OUTPUT_RESPONSE, OUTPUT_STATUS, OUTPUT_EVENT };

static void
output_filter(struct mu_api *api, struct mu_api_task task, enum output output)
{
    static const char nothing[] =
        "{\"error\":{\"code\":-13,\"text\":\"permission denied: your roles do "
        "not allow you to read the response\"}}";
    const struct mu_api_credentials *who = mu_api_access_find_credentials(api->access, task.client);
    struct mu_acl_view *view = who ? mu_api_access_get_permissions(api, who).view : NULL;
    char *clean = NULL;

    if (view && !mu_acl_view_is_all_visible(view, task.text, task.text_size)) {
        clean = mu_acl_view_filter(view, task.text, task.text_size, output == OUTPUT_EVENT);
        if (!clean && output == OUTPUT_EVENT) {
            return;
        }
        task.text = clean ? clean : nothing;
        task.text_size = strlen(task.text);
    }
    if (view && output == OUTPUT_STATUS) {
        mu_api_cache_keep(api, who, task.text);
    }
    task.function = output == OUTPUT_EVENT ? event_send : response_send;
    mu_api_worker_run_in_daemon(api, &task);
    free(clean);
}

static void
response_filter(struct mu_api *api, const struct mu_api_task *task)
{
    output_filter(api, *task, OUTPUT_RESPONSE);
}

static void
event_filter(struct mu_api *api, const struct mu_api_task *task)
{
    output_filter(api, *task, OUTPUT_EVENT);
}

static bool
needs_worker(struct mu_api *api, const struct mu_api_task *task)
{
    const struct mu_api_credentials *who =
        mu_api_access_find_credentials(api->access, task->client);
    const struct mu_acl_view *view;

    if (!who || !mu_api_worker_is_available(api)) {
        return false;
    }
    if (mu_api_worker_has_output(api, task->client) ||
        !mu_authorize_is_cached(&api->access->view, mu_api_state(api), who)) {
        return true;
    }
    view = mu_api_access_get_permissions(api, who).view;
    return view && task->text_size > MU_REQUEST_COST_TEXT_SIZE_MAX &&
           !mu_acl_view_is_all_visible(view, task->text, task->text_size);
}

static void
output_filter_or_queue(struct mu_api *api, const struct mu_api_task *task)
{
    if (needs_worker(api, task)) {
        mu_api_worker_add_task(api, task, MU_API_WORK_OUTPUT);
    } else {
        task->function(api, task);
    }
}

void
mu_api_access_respond(struct mu_api *api, uint64_t client, const char *text, size_t size)
{
    output_filter_or_queue(api,
                           &(struct mu_api_task){response_filter, client, NULL, 0, text, size});
}

void
mu_api_access_respond_status(struct mu_api *api, uint64_t client, const char *text, size_t size)
{
    output_filter(api, (struct mu_api_task){.client = client, .text = text, .text_size = size},
                  OUTPUT_STATUS);
}

void
mu_api_access_send_event(struct mu_api *api, uint64_t client, const char *text, size_t size)
{
    output_filter_or_queue(api, &(struct mu_api_task){event_filter, client, NULL, 0, text, size});
}
