/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/job/job_preview.h"

#include <unistd.h>

#include "api/job_request.h"
#include "base/text.h"
#include "replica/state_dump.h"
#include "show/loads.h"
#include "show/show.h"
#include "sys/nss.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/snapshot.h"
#include "tools/muster/job/job_query.h"

/* Returns the caller's credentials as the daemon would see them. */
static struct mu_api_credentials
own_credentials(void)
{
    struct mu_api_credentials own = {.uid = geteuid()};
    struct mu_nss_user user;

    if (!mu_nss_find_uid(own.uid, &user) ||
        !mu_text_format(own.user, sizeof(own.user), "%s", user.name)) {
        (void)mu_text_format(own.user, sizeof(own.user), "%u", own.uid);
    }
    return own;
}

/* Ends the runs of job 'id' that were ordered to stop, as their nodes would. */
static void
run_stops_simulate(struct mu_tool *tool, struct mu_state *state, uint64_t id)
{
    uint32_t count = state->jobs.runs_count;
    const struct mu_job_run *runs =
        count > 0 ? mu_arena_copy(&tool->arena, state->jobs.runs, count * sizeof(*runs)) : NULL;

    for (uint32_t i = 0; i < count; i++) {
        if (runs[i].job == id && runs[i].stop != MU_JOB_STOP_NONE) {
            const struct mu_job_entry end = {.type = MU_JOB_ENTRY_END,
                                             .number = runs[i].number,
                                             .node_id = runs[i].node_id,
                                             .how = MU_JOB_STOPPED};
            struct mu_job_answer answer = mu_state_dump_change_job(state, &end, &tool->arena);

            (void)answer; /* If refused, the run is shown as it is. */
        }
    }
}

/* Returns an exit code; '*ret_id' is the job that it is about. */
static int
request_simulate(struct mu_tool *tool, struct mu_state *state, const json_t *request,
                 uint64_t *ret_id)
{
    const struct mu_api_credentials own = own_credentials();
    struct mu_errbuf err = {.text = ""};
    struct mu_job_answer answer;
    struct mu_job_entry entry;
    int r = mu_job_request_read(request, &own, &tool->arena, &entry, &err);

    if (r == 0) {
        r = mu_job_request_admit(state, &own, &entry, &err);
    }
    if (r < 0) {
        return mu_tool_reject(tool, MU_TOOL_FAILED, err.field, "%s", err.text);
    }
    answer = mu_state_dump_change_job(state, &entry, &tool->arena);
    *ret_id = entry.type == MU_JOB_ENTRY_SUBMIT ? answer.id : entry.id;
    if (answer.error < 0) {
        return mu_tool_fail(tool, "%s", answer.text);
    }
    run_stops_simulate(tool, state, *ret_id);
    return MU_TOOL_OK;
}

/* A daemon of release 0.2 has no reports, and places jobs without them. */
static struct mu_loads
loads_fetch(struct mu_tool *tool)
{
    json_auto_t *result = mu_client_try("load");
    struct mu_loads loads = mu_show_loads_read(json_object_get(result, "nodes"), &tool->arena);

    return loads;
}

/* Returns all jobs after every task that fits has started; a new reference. */
static json_t *
job_starts_simulate(struct mu_tool *tool, struct mu_state *state, const struct mu_loads *loads)
{
    const struct mu_show_jobs_call all = {.is_all = true, .loads = loads};
    json_auto_t *answer = NULL;

    mu_state_dump_begin_jobs(state, loads, mu_tool_now_ms(), &tool->arena);
    answer = mu_show_jobs(state, &all, mu_tool_now_ms(), &tool->arena);
    return json_incref(json_object_get(answer, "jobs"));
}

/* A reason for waiting may change with every job that comes or goes. */
static bool
has_job_changed(const json_t *was, const json_t *is)
{
    static const char *const members[] = {"state", "held", "parts", "runs"};

    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
        if (!json_equal(json_object_get(was, members[i]), json_object_get(is, members[i]))) {
            return true;
        }
    }
    return false;
}

/* Both are sorted by id. Returns a new array. */
static json_t *
changed_jobs_list(const json_t *before, const json_t *after, const uint64_t *asked,
                  size_t asked_count)
{
    json_t *changes = json_array();
    size_t at = 0;
    json_t *job;
    size_t i;

    json_array_foreach(after, i, job)
    {
        int64_t id = mu_field_number(job, "id");
        bool is_asked = false;

        for (size_t k = 0; k < asked_count; k++) {
            is_asked = is_asked || asked[k] == (uint64_t)id;
        }
        while (mu_field_number(json_array_get(before, at), "id") < id &&
               at < json_array_size(before)) {
            at++;
        }
        if (is_asked || has_job_changed(json_array_get(before, at), job)) {
            (void)json_array_append(changes, job);
        }
    }
    return changes;
}

/* Whether an ACL role lets the user change jobs, but withholds the state that a preview needs. */
static bool
is_preview_denied_by_acl(void)
{
    json_auto_t *granted = mu_client_try("permissions");

    return mu_field_is_true(granted, "jobs") &&
           json_is_false(json_object_get(granted, "job_preview"));
}

/* Checks what can be checked without the state. Returns an exit code. */
static int
requests_validate(struct mu_tool *tool, const json_t *requests)
{
    const struct mu_api_credentials own = own_credentials();

    for (size_t i = 0; i < json_array_size(requests); i++) {
        struct mu_errbuf err = {.text = ""};
        const json_t *request = json_array_get(requests, i);
        struct mu_job_entry entry;

        if (mu_job_request_read(request, &own, &tool->arena, &entry, &err) < 0) {
            return mu_tool_reject(tool, MU_TOOL_FAILED, err.field, "%s", err.text);
        }
    }
    mu_tool_warn(tool, "only the syntax was checked; a preview of the effect on jobs requires "
                       "access to the whole cluster, which your ACL roles do not grant");
    (void)mu_tool_answer(tool, json_pack("{s:[]}", "jobs"));
    return MU_TOOL_OK;
}

static int
effect_show(struct mu_tool *tool, const json_t *requests)
{
    uint64_t *asked = mu_arena_new(&tool->arena, uint64_t, json_array_size(requests) + 1);
    size_t asked_count = 0;
    struct mu_state *state;
    struct mu_loads loads;
    uint32_t coordinator;
    json_auto_t *before = NULL;
    json_auto_t *after = NULL;
    json_auto_t *changes = NULL;
    int worst = mu_snapshot_get_state(tool, &state, &coordinator);

    if (worst) {
        return worst;
    }
    loads = loads_fetch(tool);
    before = job_starts_simulate(tool, state, &loads);
    mu_field_foreach_in(request, requests)
    {
        int code = request_simulate(tool, state, request, &asked[asked_count]);

        asked_count += code == MU_TOOL_OK;
        worst = code ? code : worst;
    }
    after = job_starts_simulate(tool, state, &loads);
    changes = changed_jobs_list(before, after, asked, asked_count);
    if (asked_count > 0 && !mu_tool_answer(tool, json_pack("{s:O}", "jobs", changes))) {
        mu_job_query_print_table(tool, changes, "New state");
    }
    return worst;
}

int
mu_job_preview_show(struct mu_tool *tool, const json_t *requests)
{
    return is_preview_denied_by_acl() ? requests_validate(tool, requests)
                                      : effect_show(tool, requests);
}
