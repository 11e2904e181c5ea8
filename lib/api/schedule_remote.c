/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/schedule_remote.h"

#include <errno.h>
#include <string.h>

#include "api/schedule_request.h"
#include "base/field.h"
#include "base/text.h"
#include "job/schedule_config.h"
#include "model/exposure.h"
#include "model/series_name.h"
#include "replica/safety.h"

enum {
    /* A due time further ahead would silence the schedule until then, wherever it runs. */
    CLOCK_SKEW_MS = 5 * 60 * 1000,
    /* The agent submits no job while another is unfinished; manual runs can add a few. */
    OPEN_JOBS_MAX = 4,
};

static bool
is_instance_active(const struct mu_state *state, const struct mu_state_node *node,
                   const char *instance, uint32_t primitive)
{
    return mu_state_find_primitive(state->config, instance) == primitive &&
           mu_safety_hold(state, node, instance) == MU_HOLD_YES;
}

/* The agent submits before its start has a result. */
static bool
is_active_on(const struct mu_state *state, const struct mu_state_node *node, uint32_t primitive)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);
    const struct mu_pending_op *pending = NULL;

    for (uint32_t i = 0; i < history->count; i++) {
        if (is_instance_active(state, node, history->rows[i].op.resource, primitive)) {
            return true;
        }
    }
    while ((pending = mu_state_next_pending_op(state, node, pending))) {
        if (is_instance_active(state, node, pending->op.resource, primitive)) {
            return true;
        }
    }
    return false;
}

static int
due_time_check(const struct mu_state *state, const struct mu_job *job, struct mu_errbuf *err)
{
    uint32_t open = 0;

    if (job->due_ms > state->wall_ms + CLOCK_SKEW_MS) {
        mu_errbuf_set(err, "the due time is in the future; correct the clock of this node");
        return -ERANGE;
    }
    for (uint32_t i = 0; job->parts > 0 && i < state->jobs.jobs_count; i++) {
        open += state->jobs.jobs[i].ended_ms == 0 &&
                strcmp(state->jobs.jobs[i].series, job->series) == 0;
    }
    if (open >= OPEN_JOBS_MAX) {
        mu_errbuf_set(err, "%u jobs of the schedule have not finished; see \"muster job list\"",
                      open);
        return -EBUSY;
    }
    return 0;
}

/* A node can claim that any schedule is active on it. Returns -EPERM if it may not run there. */
static int
schedule_read(const struct mu_schedule_reader *reader, const struct mu_state *state,
              const struct mu_state_node *node, uint32_t resource, struct mu_schedule *ret_schedule)
{
    const struct mu_params_context context = {
        .config = state->config,
        .resource = resource,
        .node = mu_state_node_status(state, node->id, reader->arena),
        .now_ms = state->wall_ms};

    if (!mu_exposure_may_run_on_remote(&context)) {
        mu_errbuf_set(reader->err,
                      "permission denied: schedule \"%s\" may not run on remote node \"%s\"; see "
                      "its location constraints",
                      state->config->resources[resource].id, node->name);
        return -EPERM;
    }
    return mu_schedule_config_read(reader,
                                   &(struct mu_schedule_place){.config = state->config,
                                                               .resource = resource,
                                                               .node = context.node,
                                                               .now_ms = state->wall_ms},
                                   ret_schedule);
}

/* Each node refuses a task whose user has another ID there, so the remote node may name it. */
static int
job_entry_make(const struct mu_schedule_reader *reader, const struct mu_schedule *schedule,
               const struct mu_series_name *name, const json_t *asked,
               struct mu_job_entry *ret_entry)
{
    static const char *const trusted[] = {"uid",           "due_ms",   "left_out",
                                          "not_before_ms", "calendar", "next_due_ms"};
    static const struct mu_api_credentials root = {.uid = 0, .user = "root"};
    const struct mu_schedule_origin origin = mu_schedule_request_origin(
        reader->arena, schedule, name->resource, name->node ? name->node : "");
    json_t *request = mu_schedule_request_make(schedule, &origin);
    int r = -EINVAL;

    for (size_t i = 0; i < sizeof(trusted) / sizeof(trusted[0]); i++) {
        (void)json_object_set(json_object_get(request, "job"), trusted[i],
                              json_object_get(asked, trusted[i]));
    }
    mu_errbuf_set(reader->err, "a parameter of the schedule is not valid UTF-8");
    if (request) {
        r = mu_job_request_read(request, &root, reader->arena, ret_entry, reader->err);
    }
    json_decref(request);
    return r;
}

int
mu_schedule_remote_read_request(const struct mu_schedule_reader *reader,
                                const struct mu_state *state, const struct mu_api_credentials *who,
                                const json_t *request, struct mu_job_entry *ret_entry)
{
    const json_t *asked = json_object_get(request, "job");
    const char *series = mu_field_text(asked, "series");
    const struct mu_series_name name = mu_series_name_split(series ? series : "");
    const struct mu_state_node *node = mu_state_find_node_by_name(state, who->remote_node);
    uint32_t resource =
        state->config ? mu_config_find_resource(state->config, name.resource) : MU_CONFIG_NONE;
    struct mu_schedule schedule;
    int r;

    if (!who->is_remote_root || !node || resource == MU_CONFIG_NONE ||
        json_object_get(asked, "manual") ||
        !mu_series_is_schedule(&state->config->resources[resource]) ||
        (name.node && strcmp(name.node, node->name) != 0) || !is_active_on(state, node, resource)) {
        mu_errbuf_set(reader->err,
                      "permission denied: remote node \"%s\" can submit only the due jobs of its "
                      "own schedules; run the command on a cluster member",
                      who->remote_node);
        return -EPERM;
    }
    r = schedule_read(reader, state, node, resource, &schedule);
    r = r < 0 ? r : job_entry_make(reader, &schedule, &name, asked, ret_entry);
    return r < 0 ? r : due_time_check(state, &ret_entry->job, reader->err);
}
