/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/api/api_job.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/random.h>

#include "api/job_request.h"
#include "api/procedure_request.h"
#include "api/review_json.h"
#include "api/schedule_remote.h"
#include "api/update_request.h"
#include "base/array.h"
#include "base/field.h"
#include "base/text.h"
#include "daemon/api/api_job_find.h"
#include "daemon/api/api_review.h"
#include "job/spec.h"
#include "node/core.h"
#include "procedure/update_step.h"
#include "replica/job_context.h"
#include "show/update.h"
#include "sys/clock.h"
#include "sys/zone.h"

static void
refuse_not_ready(struct mu_api *api, const struct mu_api_call *call)
{
    const char *trouble = api->host.trouble(api->host.context);

    mu_api_access_refuse(api, call->client, -EAGAIN,
                         trouble ? trouble
                                 : "this node has not received the cluster "
                                   "state yet; try again later");
}

/* Whether this client may change anything of jobs, and jobs can be changed. */
static bool
job_change_authorize(struct mu_api *api, const struct mu_api_call *call)
{
    struct mu_errbuf err = {.text = ""};
    int rc =
        call->credentials->remote_node[0] ? 0 : mu_authorize_job_change(call->credentials, &err);

    if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
        return false;
    }
    if (api->host.trouble(api->host.context) || !mu_api_state(api)) {
        refuse_not_ready(api, call);
        return false;
    }
    return true;
}

static void
entry_submit(struct mu_api *api, const struct mu_api_task *task)
{
    struct mu_job_entry entry = {.text = ""};
    struct mu_reader reader;
    uint64_t number;

    mu_reader_init(&reader, (struct mu_span){task->data, task->data_size});
    mu_job_entry_visit(&(struct mu_archive){.reader = &reader, .arena = &api->scratch}, &entry);
    number = api->host.job(api->host.context, task->client, &entry);
    if (number == 0 || !mu_api_wait(api, task->client, number)) {
        mu_api_job_refuse_busy(api, task->client);
        return;
    }
    api->waiters[api->waiters_count - 1].is_job =
        entry.type != MU_JOB_ENTRY_UPDATE && entry.type != MU_JOB_ENTRY_PROCEDURE;
}

static void
entry_encode_and_submit(struct mu_api *api, const struct mu_api_call *call,
                        struct mu_job_entry *entry)
{
    struct mu_writer writer;

    mu_writer_init(&writer, &api->scratch);
    mu_job_entry_visit(&(struct mu_archive){.writer = &writer}, entry);
    mu_api_worker_run_in_daemon(
        api, &(struct mu_api_task){entry_submit, call->client, writer.data, writer.size, NULL, 0});
}

/* Returns whether job 'id' is missing, or hidden and not the client's own. The cluster
 * knows no roles, and its refusal would distinguish the two. */
static bool
is_job_missing_or_hidden(struct mu_api *api, const struct mu_api_call *call, uint64_t id)
{
    const struct mu_job *job = mu_job_table_find(&mu_api_state(api)->jobs, id);

    return !job || (!mu_authorize_is_job_owner(call->credentials, job) &&
                    mu_api_job_is_hidden(api, call, job));
}

/* Returns whether the client's roles hide anything, and 'entry' refers to an unknown job. */
static bool
refers_to_missing_or_hidden_job(struct mu_api *api, const struct mu_api_call *call,
                                const struct mu_job_entry *entry)
{
    const struct mu_acl_view *view = mu_api_access_get_permissions(api, call->credentials).view;

    if (!view || view->is_open || view->is_reader || call->credentials->is_job_only) {
        return false;
    }
    return MU_ANY(item, entry->job.after, entry->job.after_count,
                  is_job_missing_or_hidden(api, call, *item)) ||
           (entry->type == MU_JOB_ENTRY_CONTROL && is_job_missing_or_hidden(api, call, entry->id));
}

static bool
was_dropped_from_table(struct mu_api *api, json_int_t id)
{
    const struct mu_jobs *jobs = &mu_api_state(api)->jobs;

    return id > 0 && (uint64_t)id < jobs->next_job && !mu_job_table_find(jobs, (uint64_t)id);
}

/* Removes from the field 'name' of a submission the dependencies that only the archives can
 * show to be met. Returns false if the request has been refused, or will be handled again. */
static bool
archived_dependencies_resolve(struct mu_api *api, const struct mu_api_call *call, const char *name,
                              enum mu_job_after kind)
{
    json_t *ids = json_object_get(json_object_get(call->request, "job"), name);

    for (size_t i = json_array_size(ids); i-- > 0;) {
        json_int_t id = json_integer_value(json_array_get(ids, i));
        struct mu_api_job found = {.query.id = (uint64_t)id};

        if (i >= MU_JOB_AFTER_MAX) {
            break; /* The request is invalid. */
        }
        if (!was_dropped_from_table(api, id)) {
            continue;
        }
        if (!mu_api_job_find(api, call, &found)) {
            return false;
        }
        if (kind != MU_JOB_AFTER_ANY && found.results->is_ok != (kind == MU_JOB_AFTER_SUCCESS)) {
            mu_api_access_refuse(
                api, call->client, -EPROTO,
                mu_text_make(&api->scratch,
                             "cannot depend on job %lld: it %s; submit the job "
                             "without this dependency",
                             (long long)id,
                             found.results->is_ok ? "has succeeded" : "did not succeed"));
            return false;
        }
        (void)json_array_remove(ids, i);
    }
    return true;
}

/* The table would refuse the request as if the job had never existed. */
static void
refuse_archived_job_change(struct mu_api *api, const struct mu_api_call *call, uint64_t id)
{
    if (mu_api_job_find(api, call, &(struct mu_api_job){.query.id = id})) {
        mu_api_access_refuse(api, call->client, -ENOENT,
                             mu_text_make(&api->scratch,
                                          "cannot change job %" PRIu64 ": it has finished, and "
                                          "only its result is still kept; to run it again, "
                                          "submit a new job",
                                          id));
    }
}

static void
remote_scheduled_job_submit(struct mu_api *api, const struct mu_api_call *call)
{
    static const struct mu_api_credentials root = {.uid = 0, .user = "root"};
    struct mu_errbuf err = {.text = ""};
    const struct mu_schedule_reader reader = {
        .arena = &api->scratch, .zones = &mu_zone_database, .err = &err};
    const struct mu_state *state = mu_api_state(api);
    struct mu_job_entry entry;
    int rc =
        mu_schedule_remote_read_request(&reader, state, call->credentials, call->request, &entry);

    rc = rc < 0 ? rc : mu_job_request_admit(state, &root, &entry, &err);
    if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
    } else {
        entry_encode_and_submit(api, call, &entry);
    }
}

/* Gives a wide job its secret. That of a map comes from its client, which needs it too. */
static void
wide_job_key_add(json_t *job)
{
    json_t *environment = json_object_get(job, "environment");
    uint64_t key[4];

    if (mu_field_number(job, "nodes") <= 0 || getrandom(key, sizeof(key), 0) != sizeof(key)) {
        return;
    }
    if (!environment || json_is_null(environment)) {
        environment = json_object();
        mu_field_set(job, "environment", environment);
    }
    (void)json_object_set_new(environment, MU_JOB_KEY_VARIABLE,
                              json_sprintf("%016" PRIx64 "%016" PRIx64 "%016" PRIx64 "%016" PRIx64,
                                           key[0], key[1], key[2], key[3]));
}

/* Handles a submission or a control request. */
void
mu_api_job_handle_request(struct mu_api *api, const struct mu_api_call *call)
{
    struct mu_errbuf err = {.text = ""};
    struct mu_job_entry entry;
    int rc;

    if (!job_change_authorize(api, call)) {
        return;
    }
    if (call->credentials->remote_node[0]) {
        remote_scheduled_job_submit(api, call);
        return;
    }
    if (!archived_dependencies_resolve(api, call, "after", MU_JOB_AFTER_SUCCESS) ||
        !archived_dependencies_resolve(api, call, "after_failure", MU_JOB_AFTER_FAILURE) ||
        !archived_dependencies_resolve(api, call, "after_any", MU_JOB_AFTER_ANY)) {
        return;
    }
    wide_job_key_add(json_object_get(call->request, "job"));
    rc = mu_job_request_read(call->request, call->credentials, &api->scratch, &entry, &err);
    if (rc == 0) {
        rc = mu_job_request_admit(mu_api_state(api), call->credentials, &entry, &err);
    }
    if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
    } else if (entry.type == MU_JOB_ENTRY_CONTROL &&
               was_dropped_from_table(api, (json_int_t)entry.id)) {
        refuse_archived_job_change(api, call, entry.id);
    } else if (refers_to_missing_or_hidden_job(api, call, &entry)) {
        mu_api_job_refuse_unknown(api, call);
    } else {
        entry_encode_and_submit(api, call, &entry);
    }
}

void
mu_api_job_show_update(struct mu_api *api, const struct mu_api_call *call)
{
    const struct mu_core *core = api->host.core(api->host.context);

    /* Until this node is active, its record might be missing or old. */
    if (core && mu_core_get_phase(core) == MU_CORE_ACTIVE) {
        struct mu_update update = mu_api_state(api)->jobs.update;
        json_t *answer;

        update.waiting = mu_update_step_describe_wait(mu_api_state(api), &api->scratch);
        answer = mu_show_update(&update, &api->scratch);
        if (call->credentials->uid == 0 && !call->credentials->remote_node[0]) {
            mu_show_update_add_commands(answer, &update, &api->scratch);
        }
        (void)json_object_set_new(answer, "procedure",
                                  mu_show_procedure(mu_api_state(api), &api->scratch));
        mu_api_respond(api, call->client, answer);
    } else {
        refuse_not_ready(api, call);
    }
}

void
mu_api_job_control_update(struct mu_api *api, const struct mu_api_call *call)
{
    struct mu_errbuf err = {.text = ""};
    struct mu_job_entry entry;
    int rc;

    if (!job_change_authorize(api, call)) {
        return;
    }
    rc = mu_update_request_read(call->request, mu_api_state(api), &api->scratch, &entry, &err);
    if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
    } else {
        entry_encode_and_submit(api, call, &entry);
    }
}

static void
drain_submit(struct mu_api *api, const struct mu_api_proposal *proposal)
{
    entry_encode_and_submit(api, proposal->call, proposal->context);
}

void
mu_api_job_control_procedure(struct mu_api *api, const struct mu_api_call *call)
{
    struct mu_errbuf err = {.text = ""};
    struct mu_authorize_client client;
    struct mu_job_entry entry;
    int rc;

    if (!job_change_authorize(api, call)) {
        return;
    }
    client = mu_api_access_get_permissions(api, call->credentials);
    rc = mu_procedure_request_read(call->request, &client, &api->scratch, &entry, &err);
    if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
    } else if (rc == 0) {
        mu_api_access_respond_unfiltered(api, call->client,
                                         mu_procedure_request_make_result(call->request, &client,
                                                                          mu_clock_wall_ms(),
                                                                          &api->scratch));
    } else if (mu_review_json_is_required(call->request)) {
        mu_api_review_run(
            api, &(struct mu_api_proposal){.call = call,
                                           .subject = MU_REVIEW_DRAIN,
                                           .node = mu_field_text_or(call->request, "node", ""),
                                           .submit = drain_submit,
                                           .context = &entry});
    } else {
        entry_encode_and_submit(api, call, &entry);
    }
}

/* Answers "job-wait" if the job has ended or the client cannot see it. Returns false if the
 * client has to wait. */
static bool
answer_wait(struct mu_api *api, const struct mu_api_call *call)
{
    struct mu_api_job found = {.query.id = (uint64_t)mu_field_number(call->request, "id")};

    if (!mu_api_job_find(api, call, &found)) {
        return true;
    }
    if (found.outcome) {
        mu_api_access_respond_unfiltered(api, call->client,
                                         json_pack("{s:s}", "outcome", found.outcome));
    }
    return found.outcome != NULL;
}

static void
waiter_add(struct mu_api *api, const struct mu_api_task *task)
{
    const struct mu_api_credentials *who =
        mu_api_access_find_credentials(api->access, task->client);

    /* Remote nodes leave half of the places to local clients. */
    for (size_t i = who->remote_node[0] ? MU_API_JOB_WAITERS_COUNT / 2 : 0;
         i < MU_API_JOB_WAITERS_COUNT; i++) {
        if (api->job_waiters[i].client == 0) {
            api->job_waiters[i] = *(const struct mu_api_job_waiter *)task->data;
            return;
        }
    }
    mu_api_access_refuse(api, task->client, -EBUSY,
                         "too many clients are waiting for jobs; repeat the request later");
}

void
mu_api_job_wait(struct mu_api *api, const struct mu_api_call *call)
{
    json_int_t id = mu_field_number(call->request, "id");
    const struct mu_state *state = mu_api_job_get_ready_state(api, id);
    struct mu_api_job_waiter waiter;

    if (!state) {
        refuse_not_ready(api, call);
        return;
    }
    if (answer_wait(api, call)) {
        return;
    }
    waiter = (struct mu_api_job_waiter){call->client, (uint64_t)id, state->config_index};
    mu_api_worker_run_in_daemon(
        api, &(struct mu_api_task){waiter_add, call->client, &waiter, sizeof(waiter), NULL, 0});
}

void
mu_api_job_answer_waiters(struct mu_api *api)
{
    const struct mu_state *state = mu_api_state(api);

    for (size_t i = 0; state && i < MU_API_JOB_WAITERS_COUNT; i++) {
        struct mu_api_job_waiter *waiter = &api->job_waiters[i];
        uint64_t client = waiter->client;
        const struct mu_job *job = client ? mu_job_table_find(&state->jobs, waiter->job) : NULL;
        char request[MU_NAME_SIZE_MAX];

        /* Evaluating roles is expensive, and only a new configuration changes them. */
        if (client == 0 || !mu_api_job_get_ready_state(api, (json_int_t)waiter->job) ||
            (job && !job->ended_ms && waiter->config_index == state->config_index)) {
            continue;
        }
        waiter->client = 0;
        mu_text_format(request, sizeof(request), "{\"request\":\"job-wait\",\"id\":%" PRIu64 "}",
                       waiter->job);
        api->is_waking = true;
        mu_api_request(api, client, mu_api_access_find_credentials(api->access, client), request,
                       strlen(request));
        api->is_waking = false;
    }
}

void
mu_api_job_remove_client(struct mu_api *api, uint64_t client)
{
    for (size_t i = 0; i < MU_API_JOB_WAITERS_COUNT; i++) {
        if (api->job_waiters[i].client == client) {
            api->job_waiters[i].client = 0;
        }
    }
}
