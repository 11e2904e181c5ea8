/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/api/api_job.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "api/job_request.h"
#include "api/node_query.h"
#include "base/text.h"
#include "job/job.h"
#include "node/core.h"

static const char unknown_job[] = "job not found; run \"muster job list "
                                  "--all\" to list the jobs";

/* Answers with what is about jobs; takes the reference. */
static void
jobs_respond(struct mu_api *api, const struct mu_api_call *call, json_t *result)
{
    /* Who sees nothing but its own jobs sees nothing that could be hidden. */
    if (call->credentials->is_job_only) {
        mu_api_access_tell(api, call->client, result);
    } else {
        mu_api_respond(api, call->client, result);
    }
}

/* Returns whether the client's roles remove the job from the answer to "jobs". A request
 * for such a job is answered as if it did not exist. */
static bool
is_hidden(struct mu_api *api, const struct mu_api_call *call, json_int_t id)
{
    const struct mu_acl_view *view = mu_api_access_client(api, call->credentials).view;
    json_t *answer;
    bool result;

    if (!view || call->credentials->is_job_only || id <= 0) {
        return false;
    }
    answer = mu_show_jobs(mu_api_state(api), &(struct mu_show_jobs_call){.id = id},
                          api->host.wall_ms(api->host.context), &api->scratch);
    result = mu_acl_view_hides(view, json_array_get(json_object_get(answer, "jobs"), 0));
    json_decref(answer);
    return result;
}

static void
refuse_not_ready(struct mu_api *api, const struct mu_api_call *call)
{
    const char *trouble = api->host.trouble(api->host.context);

    mu_api_access_refuse(api, call->client, -EAGAIN,
                         trouble ? trouble
                                 : "this node has not received the cluster "
                                   "state yet; try again later");
}

/* Returns the state, or null if it cannot answer for job 'id' (0: for all jobs). Until
 * this node is active, its job table may be empty or old: a missing job proves nothing. */
static const struct mu_state *
state_for_job(struct mu_api *api, json_int_t id)
{
    const struct mu_core *core = api->host.core(api->host.context);
    const struct mu_state *state = mu_api_state(api);

    if (!state || mu_core_get_phase(core) == MU_CORE_ACTIVE) {
        return state;
    }
    if (id > 0) {
        return mu_job_table_find(&state->jobs, (uint64_t)id) ? state : NULL;
    }
    return state->config ? state : NULL;
}

/* Whether this client may change anything of jobs, and jobs can be changed. */
static bool
is_admitted(struct mu_api *api, const struct mu_api_call *call)
{
    struct mu_errbuf err = {.text = ""};
    int rc = mu_authorize_job_change(call->credentials, &err);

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
submit(struct mu_api *api, const struct mu_api_call *call,
       const struct mu_job_entry *entry)
{
    uint64_t number = api->host.job(api->host.context, call->client, entry);

    if (number == 0 || !mu_api_wait(api, call->client, number)) {
        mu_api_access_refuse(api, call->client, -EAGAIN,
                             "too many requests are pending; try again later");
        return;
    }
    api->waiters[api->waiters_count - 1].is_job = true;
}

/* Returns whether job 'id' is missing, or hidden and not the client's own. The cluster
 * knows no roles, and its refusal would distinguish the two. */
static bool
is_unknown(struct mu_api *api, const struct mu_api_call *call, uint64_t id)
{
    const struct mu_job *job = mu_job_table_find(&mu_api_state(api)->jobs, id);

    return !job || (!mu_authorize_is_job_owner(call->credentials, job) &&
                    is_hidden(api, call, (json_int_t)id));
}

/* Returns whether the client's roles hide anything, and 'entry' refers to an unknown job. */
static bool
names_unknown_job(struct mu_api *api, const struct mu_api_call *call,
                  const struct mu_job_entry *entry)
{
    const struct mu_acl_view *view = mu_api_access_client(api, call->credentials).view;

    if (!view || view->is_open || view->is_reader || call->credentials->is_job_only) {
        return false;
    }
    for (uint32_t i = 0; i < entry->job.after_count; i++) {
        if (is_unknown(api, call, entry->job.after[i])) {
            return true;
        }
    }
    return entry->type == MU_JOB_ENTRY_WORD && is_unknown(api, call, entry->id);
}

/* A submission, or a word about a job. */
void
mu_api_job_ask(struct mu_api *api, const struct mu_api_call *call)
{
    struct mu_errbuf err = {.text = ""};
    struct mu_job_entry entry;
    int rc;

    if (!is_admitted(api, call)) {
        return;
    }
    rc = mu_job_request_read(call->request, call->credentials, &api->scratch, &entry, &err);
    if (rc == 0) {
        rc = mu_job_request_admit(mu_api_state(api), call->credentials, &api->scratch, &entry,
                                  &err);
    }
    if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
    } else if (names_unknown_job(api, call, &entry)) {
        mu_api_access_refuse(api, call->client, -ENOENT, unknown_job);
    } else {
        submit(api, call, &entry);
    }
}

/* The newest run of a part, with the node where it was; 0: none is known. */
static uint64_t
run_find(const struct mu_jobs *jobs, uint64_t id, uint32_t part, uint32_t *ret_node_id)
{
    for (uint32_t i = jobs->runs_count; i > 0; i--) {
        const struct mu_job_run *run = &jobs->runs[i - 1];

        if (run->job == id && run->part == part) {
            *ret_node_id = run->node_id;
            return run->number;
        }
    }
    for (uint32_t i = jobs->ends_count; i > 0; i--) {
        const struct mu_job_end *end = &jobs->ends[i - 1];

        if (end->job == id && end->part == part) {
            *ret_node_id = end->node_id;
            return end->number;
        }
    }
    return 0;
}

/* Authorizes the client; the host gets the chunk from the node that has it. */
void
mu_api_job_output(struct mu_api *api, const struct mu_api_call *call)
{
    json_int_t id = json_integer_value(json_object_get(call->request, "id"));
    json_int_t part = json_integer_value(json_object_get(call->request, "part"));
    json_int_t offset = json_integer_value(json_object_get(call->request, "offset"));
    struct mu_node_query query = {.type = MU_NODE_QUERY_JOB_OUTPUT,
                                  .offset = offset > 0 ? (uint64_t)offset : 0};
    const struct mu_state *state = state_for_job(api, id);
    const struct mu_job *job = state && id > 0 ? mu_job_table_find(&state->jobs, (uint64_t)id)
                                               : NULL;
    const struct mu_state_node *node;
    uint32_t node_id = 0;
    uint64_t number;

    part = part > 0 ? part : 1;
    if (!state) {
        mu_api_respond_not_ready(api, call->client);
        return;
    }
    if (!job || !mu_authorize_is_job_owner(call->credentials, job)) {
        bool is_known = job && !is_hidden(api, call, id);

        mu_api_access_refuse(api, call->client, is_known ? -EACCES : -ENOENT,
                             is_known ? "permission denied: only the job's "
                                        "owner and root can read its output"
                                      : unknown_job);
        return;
    }
    number = part <= UINT32_MAX ? run_find(&state->jobs, job->id, (uint32_t)part, &node_id)
                                : 0;
    node = number ? mu_state_find_node(state, node_id) : NULL;
    if (!node || node->state != MU_NODE_STATE_ACTIVE) {
        mu_api_access_refuse(
            api, call->client, node ? -EHOSTDOWN : -ENODATA,
            node ? mu_text_make(&api->scratch,
                                "the job's output is stored on node \"%s\", "
                                "which is offline; try again when the node is "
                                "online",
                                node->name)
                 : "no output is available: the task has not run yet, or its "
                   "output has expired");
        return;
    }
    query.run = number;
    mu_text_format(query.node, sizeof(query.node), "%s", node->name);
    number = api->host.job_output(api->host.context, call->client, &query);
    if (number == 0 || !mu_api_wait(api, call->client, number)) {
        mu_api_access_refuse(api, call->client, -EAGAIN,
                             "too many requests are pending; try again later");
        return;
    }
    api->waiters[api->waiters_count - 1].is_for_facts = true;
}

void
mu_api_job_list(struct mu_api *api, const struct mu_api_call *call)
{
    const struct mu_api_credentials *who = call->credentials;
    const json_t *request = call->request;
    const struct mu_show_jobs_call jobs = {
        .id = json_integer_value(json_object_get(request, "id")),
        .schedule = json_string_value(json_object_get(request, "schedule")),
        .user = who->uid == 0 ? NULL : who->user,
        .is_own_only = who->is_job_only,
        .loads = &mu_api_sight_facts(api)->loads,
        .is_all = json_is_true(json_object_get(request, "all"))};
    const struct mu_state *state = state_for_job(api, jobs.id);
    json_t *answer;

    if (!state) {
        mu_api_respond_not_ready(api, call->client);
        return;
    }
    answer = is_hidden(api, call, jobs.id)
                 ? NULL
                 : mu_show_jobs(state, &jobs, api->host.wall_ms(api->host.context),
                                &api->scratch);
    if (answer) {
        jobs_respond(api, call, answer);
    } else {
        mu_api_access_refuse(api, call->client, -ENOENT, unknown_job);
    }
}

/* Answers "job-wait" if the job has ended or the client cannot see it. Returns false if the
 * client has to wait. */
static bool
answer_wait(struct mu_api *api, const struct mu_api_call *call, const struct mu_job *job)
{
    if (!job || is_hidden(api, call, (json_int_t)job->id) ||
        (call->credentials->is_job_only && !mu_authorize_is_job_owner(call->credentials, job))) {
        mu_api_access_refuse(api, call->client, -ENOENT, unknown_job);
        return true;
    }
    if (job->ended_ms) {
        mu_api_access_tell(api, call->client, json_object());
    }
    return job->ended_ms != 0;
}

void
mu_api_job_wait(struct mu_api *api, const struct mu_api_call *call)
{
    json_int_t id = json_integer_value(json_object_get(call->request, "id"));
    const struct mu_state *state = state_for_job(api, id);

    if (!state) {
        refuse_not_ready(api, call);
        return;
    }
    if (answer_wait(api, call, id > 0 ? mu_job_table_find(&state->jobs, (uint64_t)id) : NULL)) {
        return;
    }
    for (size_t i = 0; i < MU_API_JOB_WAITERS_COUNT; i++) {
        if (api->job_waiters[i].client == 0) {
            api->job_waiters[i] =
                (struct mu_api_job_waiter){call->client, (uint64_t)id, state->config_index};
            return;
        }
    }
    mu_api_access_refuse(api, call->client, -EBUSY,
                         "too many clients are waiting for jobs; instead of "
                         "waiting, poll with the API request \"jobs\"");
}

/* Returns false, and refuses the request, if a waiting client may no longer send it. */
static bool
is_still_authorized(struct mu_api *api, const struct mu_api_call *call)
{
    static const struct mu_request_kind kind = {.name = "job-wait", .is_job = true};
    const struct mu_authorize_client client = mu_api_access_client(api, call->credentials);
    struct mu_errbuf err = {.text = ""};
    int rc = mu_authorize_request(&client, &kind, NULL, &err);

    if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
    }
    return rc == 0;
}

void
mu_api_job_changed(struct mu_api *api)
{
    const struct mu_state *state = mu_api_state(api);

    for (size_t i = 0; state && i < MU_API_JOB_WAITERS_COUNT; i++) {
        struct mu_api_job_waiter *waiter = &api->job_waiters[i];
        struct mu_api_call call = {.client = waiter->client};
        const struct mu_job *job =
            call.client ? mu_job_table_find(&state->jobs, waiter->job) : NULL;

        /* Evaluating roles is expensive, and only a new configuration changes them. */
        if (call.client == 0 || !state_for_job(api, (json_int_t)waiter->job) ||
            (job && !job->ended_ms && waiter->config_index == state->config_index)) {
            continue;
        }
        waiter->config_index = state->config_index;
        call.credentials = mu_api_access_find(api->access, call.client);
        if (!call.credentials || !is_still_authorized(api, &call) || answer_wait(api, &call, job)) {
            waiter->client = 0;
        }
    }
}

void
mu_api_job_client_gone(struct mu_api *api, uint64_t client)
{
    for (size_t i = 0; i < MU_API_JOB_WAITERS_COUNT; i++) {
        if (api->job_waiters[i].client == client) {
            api->job_waiters[i].client = 0;
        }
    }
}
