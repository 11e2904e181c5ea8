/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests of api_job.h that read: "jobs" and "job-output". */

#include <errno.h>
#include <inttypes.h>

#include "base/field.h"
#include "daemon/api/api_job.h"
#include "daemon/api/api_job_find.h"
#include "daemon/job/job_chunk.h"
#include "sys/clock.h"

static bool
request_has_integer(const struct mu_api_call *call, const char *name)
{
    return json_is_integer(json_object_get(call->request, name));
}

/* Returns the task index in the field 'name'. No task has the index that stands for a value out
 * of range. */
static uint32_t
request_task_index(const struct mu_api_call *call, const char *name)
{
    json_int_t index = mu_field_number(call->request, name);

    return index >= 0 && index <= MU_JOB_INDEX_MAX ? (uint32_t)index : UINT32_MAX - 1;
}

/* Refuses the request unless the job has the task that it names. 'is_exact': 0 is an index,
 * and does not stand for the first task. */
static bool
task_index_validate(struct mu_api *api, const struct mu_api_call *call,
                    const struct mu_api_job *found, bool is_exact)
{
    const struct mu_job_results *results = found->results;
    uint32_t index = found->query.first;
    uint32_t last = results->first_index + (results->tasks - 1) * results->index_step;
    const char *step = results->index_step > 1
                           ? mu_text_make(&api->scratch, " in steps of %u", results->index_step)
                           : "";

    if ((index == 0 && !is_exact) ||
        (index >= results->first_index && mu_job_results_count_tasks(results, &found->query) > 0)) {
        return true;
    }
    mu_api_access_refuse(
        api, call->client, -ENODATA,
        results->tasks == 1
            ? mu_text_make(&api->scratch, "task not found: job %" PRIu64 " has only task %u",
                           results->id, last)
            : mu_text_make(&api->scratch,
                           "task not found: job %" PRIu64 " has the tasks %u to %u%s", results->id,
                           results->first_index, last, step));
    return false;
}

/* ---- jobs ----------------------------------------------------------------------------- */

static json_t *
jobs_render(struct mu_api *api, const struct mu_api_call *call,
            const struct mu_job_results_query *query, const struct mu_job_results_list *found)
{
    const struct mu_api_credentials *who = call->credentials;
    const struct mu_loads loads =
        mu_core_loads(api->host.core(api->host.context), &api->scratch, mu_clock_now());
    const struct mu_show_jobs_call jobs = {
        .query = query,
        .found = found,
        .loads = &loads,
        .core = api->host.core(api->host.context),
        .is_paged = request_has_integer(call, "above"),
        .above = mu_field_number(call->request, "above") > 0
                     ? (uint64_t)mu_field_number(call->request, "above")
                     : 0,
        .schedule = mu_field_text(call->request, "schedule"),
        .user = who->uid == 0 ? NULL : who->user,
        .is_own_only = who->is_job_only,
        .is_all = mu_field_is_true(call->request, "all")};

    return mu_show_jobs(mu_api_state(api), &jobs, api->host.wall_ms(api->host.context),
                        &api->scratch);
}

/* Takes the reference. */
static void
jobs_respond(struct mu_api *api, const struct mu_api_call *call, json_t *result)
{
    /* A client that sees only its own jobs sees nothing that could be hidden. */
    if (call->credentials->is_job_only) {
        mu_api_access_respond_unfiltered(api, call->client, result);
    } else {
        mu_api_respond(api, call->client, result);
    }
}

static void
job_respond(struct mu_api *api, const struct mu_api_call *call)
{
    struct mu_api_job found = {
        .query = {.id = (uint64_t)mu_field_number(call->request, "id"), .last = UINT32_MAX},
        .needs_runs = true};
    bool has_task = request_has_integer(call, "task");
    bool has_last = request_has_integer(call, "last_task");

    if (has_task || has_last) {
        found.query.first = request_task_index(call, "task");
        found.query.last = has_last ? request_task_index(call, "last_task") : found.query.first;
    }
    if (mu_api_job_find(api, call, &found) &&
        (!has_task || has_last || task_index_validate(api, call, &found, true))) {
        jobs_respond(api, call, jobs_render(api, call, &found.query, &found.list));
    }
}

static void
archive_page_respond(struct mu_api *api, const struct mu_api_call *call,
                     const struct mu_state *state)
{
    uint64_t wanted = (uint64_t)mu_field_number(call->request, "archive");
    const struct mu_job_results_query query = {
        .is_page = true, .id = wanted < state->jobs.next_job ? wanted : state->jobs.next_job - 1};
    const struct mu_job_search *search = mu_api_job_search_archives(api, call, &query);
    json_t *answer;

    if (!search) {
        return;
    }
    answer = jobs_render(api, call, &query, &search->list);
    (void)json_object_set_new(answer, "archive", json_integer((json_int_t)search->list.older));
    (void)json_object_set_new(answer, "unanswered", json_pack("s?", search->unasked));
    jobs_respond(api, call, answer);
}

/* Whether the archives can add anything to a list of the table. */
static bool
table_has_dropped_jobs(const struct mu_jobs *jobs)
{
    return jobs->jobs_count + 1 < jobs->next_job || jobs->ends_count >= MU_JOB_ENDS_MAX;
}

void
mu_api_job_list(struct mu_api *api, const struct mu_api_call *call)
{
    const struct mu_state *state = mu_api_job_get_ready_state(api, 0);
    json_t *answer;

    if (mu_field_number(call->request, "id") != 0) {
        job_respond(api, call);
    } else if (!state) {
        mu_api_respond_not_ready(api, call->client);
    } else if (request_has_integer(call, "archive")) {
        archive_page_respond(api, call, state);
    } else {
        answer = jobs_render(api, call, NULL, NULL);
        if (mu_field_is_true(call->request, "all") && table_has_dropped_jobs(&state->jobs)) {
            (void)json_object_set_new(answer, "archive",
                                      json_integer((json_int_t)state->jobs.next_job - 1));
        }
        jobs_respond(api, call, answer);
    }
}

/* ---- job-output ----------------------------------------------------------------------- */

/* Where the output of a run is. */
struct source {
    uint64_t run; /* 0: none was found. */
    uint32_t node_id;
};

struct fetch {
    struct source source;
    json_int_t offset;
    bool may_skip;
};

/* Finds the run 'number' (0: the newest) of a task (0: the first) in the table. */
static struct source
run_find_in_table(const struct mu_jobs *jobs, const struct mu_job_results_query *query,
                  uint64_t number)
{
    const struct mu_job *job = mu_job_table_find(jobs, query->id);
    uint32_t part = job && query->first > 0 ? mu_job_task_number_from_index(job, query->first) : 1;

    for (uint32_t i = jobs->runs_count; i-- > 0;) {
        const struct mu_job_run *run = &jobs->runs[i];

        if (run->job == query->id && run->part == part && (number == 0 || run->number == number)) {
            return (struct source){run->number, run->node_id};
        }
    }
    for (uint32_t i = job ? jobs->ends_count : 0; i-- > 0;) {
        const struct mu_job_end *end = &jobs->ends[i];

        if (end->job == query->id && end->part == part && (number == 0 || end->number == number)) {
            return (struct source){end->number, end->node_id};
        }
    }
    return (struct source){0};
}

static struct source
run_find_in_results(const struct mu_job_results *results, uint64_t number)
{
    for (size_t i = results->ends.count; i-- > 0;) {
        const struct mu_job_end *end = &results->ends.items[i];

        if (number == 0 || end->number == number) {
            return (struct source){end->number, end->node_id};
        }
    }
    return (struct source){0};
}

static const char *
node_offline_message(struct mu_api *api, const struct mu_state_node *node)
{
    return node ? mu_text_make(&api->scratch,
                               "the job's output is stored on node \"%s\", which is offline; try "
                               "again when the node is online",
                               node->name)
                : "no output is available: the node that ran the task has been removed from the "
                  "cluster";
}

void
mu_api_job_fail_offline_fetches(struct mu_api *api)
{
    const struct mu_state *state = mu_api_state(api);

    for (uint32_t i = api->waiters_count; i-- > 0;) {
        struct mu_api_waiter waiter = api->waiters[i];

        if (waiter.source_id != 0 &&
            !(mu_state_is_reachable(state, waiter.source_id) &&
              mu_state_find_executor(state, waiter.source_id)->id == waiter.relay_id)) {
            mu_api_reply(api, &(struct mu_effect_reply){
                                  .request = waiter.request,
                                  .error = -EHOSTDOWN,
                                  .text = node_offline_message(
                                      api, mu_state_find_node(state, waiter.source_id))});
        }
    }
}

/* The host gets the chunk from the node that has it. */
static void
chunk_fetch(struct mu_api *api, const struct mu_api_task *task)
{
    const struct fetch *fetch = task->data;
    const struct source source = fetch->source;
    const struct mu_state_node *node = mu_state_find_node(mu_api_state(api), source.node_id);
    const struct mu_state_node *relay = mu_state_find_executor(mu_api_state(api), source.node_id);
    const struct mu_state_member *member =
        relay ? mu_state_find_member(mu_api_state(api), relay->id) : NULL;
    json_int_t offset = fetch->offset;
    struct mu_node_query query = {.type = MU_NODE_QUERY_JOB_OUTPUT,
                                  .run = source.run,
                                  .offset = offset > 0 ? (uint64_t)offset : 0};
    uint64_t number;

    if (!node || node->state != MU_NODE_STATE_ACTIVE || !member) {
        mu_api_access_refuse(api, task->client, node ? -EHOSTDOWN : -ENODATA,
                             node_offline_message(api, node));
        return;
    }
    if (fetch->may_skip) {
        query.offset |= MU_JOB_CHUNK_MAY_SKIP;
    }
    mu_text_format(query.node, sizeof(query.node), "%s", node->name);
    number = api->host.job_output(api->host.context, task->client, &query);
    if (number == 0 || !mu_api_wait(api, task->client, number)) {
        mu_api_job_refuse_busy(api, task->client);
        return;
    }
    api->waiters[api->waiters_count - 1].is_for_facts = true;
    api->waiters[api->waiters_count - 1].source_id = source.node_id;
    api->waiters[api->waiters_count - 1].relay_id = relay->id;
}

void
mu_api_job_output(struct mu_api *api, const struct mu_api_call *call)
{
    const struct mu_api_credentials *who = call->credentials;
    const struct mu_state *state = mu_api_state(api);
    uint32_t index =
        mu_field_number(call->request, "part") > 0 ? request_task_index(call, "part") : 0;
    struct mu_api_job found = {.query = {.id = (uint64_t)mu_field_number(call->request, "id"),
                                         .first = index,
                                         .last = index}};
    uint64_t run = (uint64_t)mu_field_number(call->request, "run");
    struct source source =
        state ? run_find_in_table(&state->jobs, &found.query, run) : (struct source){0};

    found.needs_runs = source.run == 0;
    found.run = run;
    if (!mu_api_job_find(api, call, &found)) {
        return;
    }
    if (who->uid != 0 && found.results->owner != mu_job_results_hash_owner(who->user)) {
        mu_api_access_refuse(api, call->client, -EACCES,
                             *who->remote_node
                                 ? "permission denied: a remote node cannot read the output of "
                                   "jobs; run the command on a cluster member"
                                 : "permission denied: only the job's owner and root can read its "
                                   "output");
        return;
    }
    if (!task_index_validate(api, call, &found, false)) {
        return;
    }
    source = source.run != 0 ? source : run_find_in_results(found.results, run);
    if (source.run != 0) {
        const struct fetch fetch = {source, mu_field_number(call->request, "offset"), run != 0};

        mu_api_worker_run_in_daemon(
            api, &(struct mu_api_task){chunk_fetch, call->client, &fetch, sizeof(fetch), NULL, 0});
    } else if (found.unasked) {
        mu_api_job_refuse_expired(api, call, -ENODATA, "the result of the task", found.unasked);
    } else {
        mu_api_access_refuse(api, call->client, -ENODATA,
                             "no output is available: the task has not run, or its "
                             "output has expired");
    }
}
