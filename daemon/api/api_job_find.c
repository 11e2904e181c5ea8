/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/api/api_job_find.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/field.h"
#include "show/job_row.h"

void
mu_api_job_refuse_unknown(struct mu_api *api, const struct mu_api_call *call)
{
    mu_api_access_refuse(api, call->client, -ENOENT,
                         "job not found; run \"muster job list --all\" to list the jobs");
}

void
mu_api_job_refuse_expired(struct mu_api *api, const struct mu_api_call *call, int error,
                          const char *what, const char *unasked)
{
    /* The roles of a client might hide the node. */
    bool may_name = call->credentials->is_job_only ||
                    !mu_api_access_get_permissions(api, call->credentials).view;

    mu_api_access_refuse(
        api, call->client, error,
        unasked
            ? mu_text_make(
                  &api->scratch,
                  "%s is not available: it has expired, or is kept on %s, which has "
                  "not answered; try again when all nodes are online",
                  what, may_name ? mu_text_make(&api->scratch, "node \"%s\"", unasked) : "a node")
            : mu_text_make(&api->scratch,
                           "%s is no longer kept: results are kept for seven days; see "
                           "muster-job(8)",
                           what));
}

void
mu_api_job_refuse_busy(struct mu_api *api, uint64_t client)
{
    mu_api_access_refuse(api, client, -EAGAIN, "too many requests are pending; try again later");
}

const struct mu_state *
mu_api_job_get_ready_state(struct mu_api *api, json_int_t id)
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

/* Returns null if no role hides any job from the client. */
static const struct mu_acl_view *
client_acl_view(struct mu_api *api, const struct mu_api_call *call)
{
    return call->credentials->is_job_only
               ? NULL
               : mu_api_access_get_permissions(api, call->credentials).view;
}

bool
mu_api_job_is_hidden(struct mu_api *api, const struct mu_api_call *call, const struct mu_job *job)
{
    const struct mu_acl_view *view = client_acl_view(api, call);
    json_t *row = view ? mu_show_job_row(job, false, &api->scratch) : NULL;
    bool is_hidden = view && mu_acl_view_is_item_hidden(view, row);

    json_decref(row);
    return is_hidden;
}

static void
search_start(struct mu_api *api, const struct mu_api_task *task)
{
    const struct mu_job_search search = {.query = *(const struct mu_job_results_query *)task->data,
                                         .client = task->client,
                                         .request = task->text};

    if (!search.request || !api->host.job_search(api->host.context, &search)) {
        mu_api_job_refuse_busy(api, task->client);
    }
}

struct mu_job_search *
mu_api_job_search_archives(struct mu_api *api, const struct mu_api_call *call,
                           const struct mu_job_results_query *query)
{
    struct mu_job_search search = {.query = *query, .client = call->client};
    struct mu_job_search *done = api->job_search;
    char *request;

    /* 'submitted_ms' differs if the table has dropped the job during the search. */
    if (done && done->query.id == query->id && done->query.submitted_ms == query->submitted_ms) {
        return done;
    }
    if (!api->host.job_search) {
        search.arena = &api->scratch;
        return mu_arena_copy(&api->scratch, &search, sizeof(search));
    }
    request = json_dumps(call->request, JSON_COMPACT);
    mu_api_worker_run_in_daemon(api, &(struct mu_api_task){search_start, call->client, query,
                                                           sizeof(*query), request,
                                                           request ? strlen(request) : 0});
    free(request);
    return NULL;
}

void
mu_api_job_found(struct mu_api *api, struct mu_job_search *search)
{
    const struct mu_api_credentials *who =
        mu_api_access_find_credentials(api->access, search->client);

    if (who) {
        mu_api_job_cache_add(&api->job_cache, search);
        api->job_search = search;
        mu_api_request(api, search->client, who, search->request, strlen(search->request));
        api->job_search = NULL;
    }
}

static void
results_merge_from_table(struct mu_api *api, struct mu_api_job *found)
{
    const struct mu_jobs *jobs = &mu_api_state(api)->jobs;
    const struct mu_job_results key = mu_job_results_make_empty(found->job);

    found->results = mu_job_results_find_or_add(&found->list, &api->scratch, &key);
    found->outcome = mu_job_outcome_name(mu_job_outcome(found->job));
    for (uint32_t i = 0; found->needs_runs && i < jobs->ends_count; i++) {
        if (jobs->ends[i].job == key.id) {
            mu_job_results_add_run(found->results, &api->scratch, &jobs->ends[i]);
        }
    }
}

static bool
archived_job_authorize(struct mu_api *api, const struct mu_api_call *call, struct mu_api_job *found)
{
    const struct mu_api_credentials *who = call->credentials;
    struct mu_job_results *results = mu_job_results_find(&found->list, found->query.id, 0);
    json_t *row = mu_show_job_load_row(results);
    const struct mu_acl_view *view = client_acl_view(api, call);

    if ((results && who->is_job_only && results->owner != mu_job_results_hash_owner(who->user)) ||
        (row && view && mu_acl_view_is_item_hidden(view, row))) {
        mu_api_job_refuse_unknown(api, call);
    } else if (!row) {
        mu_api_job_refuse_expired(api, call, -ENOENT,
                                  mu_text_make(&api->scratch,
                                               "job %" PRIu64 " has finished, but its result",
                                               found->query.id),
                                  found->unasked);
    } else {
        found->results = results;
        found->outcome = mu_arena_strdup(&api->scratch, mu_field_text(row, "outcome"));
    }
    json_decref(row);
    return found->results != NULL;
}

bool
mu_api_job_find(struct mu_api *api, const struct mu_api_call *call, struct mu_api_job *found)
{
    const struct mu_api_credentials *who = call->credentials;
    struct mu_job_results_query *query = &found->query;
    const struct mu_state *state = mu_api_job_get_ready_state(api, (json_int_t)query->id);
    const struct mu_job *job = state ? mu_job_table_find(&state->jobs, query->id) : NULL;

    if (!state) {
        mu_api_respond_not_ready(api, call->client);
        return false;
    }
    if (job ? mu_api_job_is_hidden(api, call, job) ||
                  (who->is_job_only && !mu_authorize_is_job_owner(who, job))
            : query->id == 0 || query->id >= state->jobs.next_job) {
        mu_api_job_refuse_unknown(api, call);
        return false;
    }
    found->job = job;
    query->submitted_ms = job ? job->submitted_ms : 0;
    if ((!job || (found->needs_runs && !mu_job_results_are_in_table(&state->jobs, job, query))) &&
        !(found->run != 0 &&
          mu_api_job_cache_find(&api->job_cache, query, found->run, &api->scratch, &found->list))) {
        const struct mu_job_search *search = mu_api_job_search_archives(api, call, query);

        if (!search) {
            return false;
        }
        found->list = search->list;
        found->unasked = search->unasked;
    }
    if (job) {
        results_merge_from_table(api, found);
    } else if (!archived_job_authorize(api, call, found)) {
        return false;
    }
    (void)mu_job_results_filter_runs(found->results, query, &api->scratch);
    return true;
}
