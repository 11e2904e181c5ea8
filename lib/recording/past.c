/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "recording/past.h"

#include "explain/annotate.h"
#include "recording/observation.h"
#include "show/show.h"

void
mu_past_init_context(struct mu_past *past, const struct mu_player *player, int64_t wall_ms)
{
    past->sight = mu_observation_to_status_context(player->observed, past->arena);
    past->sight.state = &player->state;
    past->sight.wall_ms = wall_ms;
}

static const struct mu_status_context *
context_ensure_plan(struct mu_past *past)
{
    struct mu_status_context *context = &past->sight;

    if (!context->plan && context->state->config) {
        context->snapshot = mu_state_make_snapshot(context->state, context->coordinator,
                                                   context->wall_ms, past->arena);
        context->plan = mu_annotate_plan(past->arena, context->snapshot, 0);
    }
    return context;
}

static json_t *
make_status(struct mu_past *past)
{
    struct mu_status_context context = *context_ensure_plan(past);
    struct mu_origins origins = {0};

    if (context.snapshot) {
        struct mu_overrides overrides = mu_override_list(past->arena, context.state->config);

        origins = mu_origin_find(past->arena, past->arena, context.state, &overrides, &origins);
        context.origins = &origins;
    }
    return mu_show_status(&context, past->arena);
}

json_t *
mu_past_answer_request(struct mu_past *past, const char *name, struct mu_errbuf *err)
{
    const struct mu_status_context *context = &past->sight;
    json_t *result = NULL;

    if (strcmp(name, "status") == 0) {
        result = make_status(past);
    } else if (strcmp(name, "nodes") == 0) {
        result = mu_show_nodes(context, past->arena);
    } else if (strcmp(name, "plan") == 0) {
        result = mu_show_plan(context_ensure_plan(past), past->arena);
    } else if (strcmp(name, "cib") == 0) {
        result = mu_show_cib(context_ensure_plan(past), true, past->arena);
    } else if (strcmp(name, "revisions") == 0) {
        result = mu_show_revisions(context->state);
    } else if (strcmp(name, "jobs") == 0) {
        result = mu_show_jobs(context->state, &(struct mu_show_jobs_call){.user = past->user},
                              context->wall_ms, past->arena);
    } else {
        mu_errbuf_set(err, "request \"%s\" is not supported for a past time; expected one of: %s",
                      name, MU_PAST_REQUESTS);
        return NULL;
    }
    if (!result) {
        mu_errbuf_set(err, "the node had no cluster state at that time; specify a later time, or "
                           "use the recording of another node");
        return NULL;
    }
    (void)json_object_set_new(
        result, "recorded",
        json_pack("{s:o, s:s?, s:I, s:b}", "at", mu_show_time(context->wall_ms), "node",
                  mu_show_node(context->state, context->node_id), "position",
                  (json_int_t)context->state->position, "redacted", past->is_redacted));
    return result;
}
