/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sight: what the core knows, and the plan for it, made once for each state. */

#include "daemon/api/api_private.h"
#include "daemon/api/string_pack.h"
#include "explain/annotate.h"
#include "model/override.h"
#include "node/core.h"
#include "node/force.h"
#include "node/lease_report.h"
#include "sys/clock.h"

static void
plan_drop(struct mu_api *api)
{
    api->has_plan = false;
    api->sight.plan = NULL;
    api->sight.snapshot = NULL;
}

/* The snapshot and the plan borrow from the state, so any change of it invalidates them. */
static bool
is_plan_of_state(const struct mu_api *api)
{
    const struct mu_state *state = api->sight.state;

    return api->has_plan && state && api->seen_state == state &&
           state->position == api->seen_position &&
           state->compactions_count == api->seen_compactions &&
           state->config == api->sight.snapshot->config;
}

/* No audit runs without planning, and the last verdict no longer holds. */
static void
outlook_override(struct mu_status_context *sight)
{
    static const struct mu_resilience_answer suspended = {
        .text = "tolerates no node failure: planning is suspended",
        .figure = "planning is suspended",
        .is_current = true};

    if (sight->plan && sight->plan->suspension) {
        sight->outlook = &suspended;
    }
}

const struct mu_status_context *
mu_api_sight_facts(struct mu_api *api)
{
    const struct mu_api_host *host = &api->host;
    const struct mu_core *core = host->core(host->context);
    struct mu_status_context *sight = &api->sight;

    sight->state = core ? mu_core_get_state(core) : NULL;
    sight->phase = core ? mu_core_get_phase(core) : MU_CORE_BOOTING;
    sight->node_id = core ? mu_core_get_node_id(core) : 0;
    sight->coordinator = core ? mu_core_get_coordinator(core) : 0;
    sight->is_quorate = core && mu_core_is_quorate(core);
    sight->is_lease_expired = host->is_lease_expired && host->is_lease_expired(host->context);
    sight->is_idle = core && mu_core_is_idle(core);
    sight->outdated_id = core ? mu_core_find_outdated(core) : 0;
    sight->substitute_id = core ? mu_core_find_substitute(core) : 0;
    sight->unsupported = core ? mu_core_list_unsupported(core, &api->scratch) : NULL;
    sight->awaited = core ? mu_core_list_awaited(core, &api->scratch) : NULL;
    sight->last_reset = core ? mu_lease_report_get_last_reset(core, &api->scratch) : NULL;
    sight->forced_start = core ? mu_force_get_start(core) : NULL;
    sight->splits = core ? mu_core_get_splits(core) : NULL;
    sight->takeover = core ? mu_core_get_takeover(core) : (struct mu_core_takeover){0};
    sight->wall_ms = api->frozen_ms ? api->frozen_ms : host->wall_ms(host->context);
    sight->trouble = host->trouble(host->context);
    sight->cluster_name =
        host->cluster_name ? host->cluster_name(host->context) : NULL;
    sight->outlook = host->outlook ? host->outlook(host->context) : NULL;
    sight->readings =
        host->readings ? host->readings(host->context) : (struct mu_readings){0};
    mu_arena_reset(&api->loads_arena);
    sight->loads =
        core ? mu_core_loads(core, &api->loads_arena, mu_clock_now()) : (struct mu_loads){0};
    if (!is_plan_of_state(api)) {
        plan_drop(api);
    }
    outlook_override(sight);
    return sight;
}

void
mu_api_record_load(struct mu_api *api)
{
    mu_arena_reset(&api->scratch);
    mu_load_series_add(&api->load_series, &mu_api_sight_facts(api)->loads, mu_clock_now());
}

void
mu_api_sight_refresh(struct mu_api *api)
{
    const struct mu_core *core = api->host.core(api->host.context);

    /* A recovery has better use for the time. */
    if (api->host.outlook_refresh && core && mu_core_is_idle(core)) {
        api->host.outlook_refresh(api->host.context, api->frozen_ms != 0);
    }
}

const struct mu_status_context *
mu_api_sight_glance(struct mu_api *api)
{
    (void)mu_api_sight_facts(api);
    plan_drop(api);
    api->changes_count++;
    mu_arena_done(&api->arena);
    return &api->sight;
}

static void
plan_count(struct mu_api *api, const struct mu_api_task *task)
{
    mu_counts_add_plan(&api->counts, *(const int64_t *)task->data);
}

const struct mu_status_context *
mu_api_sight_look(struct mu_api *api)
{
    const struct mu_core *core = api->host.core(api->host.context);
    struct mu_status_context *sight = &api->sight;

    (void)mu_api_sight_facts(api);
    if (api->has_plan && sight->is_quorate == api->seen_quorate &&
        sight->wall_ms < sight->plan->next_change_ms &&
        sight->wall_ms >= sight->snapshot->now_ms) {
        return sight;
    }
    mu_arena_reset(&api->arena);
    plan_drop(api);
    sight->snapshot =
        sight->state ? mu_core_make_snapshot(core, &api->arena, sight->wall_ms)
                     : NULL;
    if (sight->snapshot) {
        int64_t begun_ms = api->host.wall_ms(api->host.context);
        int64_t ms;

        sight->plan = mu_annotate_plan(&api->arena, sight->snapshot, 0);
        ms = api->host.wall_ms(api->host.context) - begun_ms;
        mu_api_worker_run_in_daemon(api, &(struct mu_api_task){
                                     .function = plan_count, .data = &ms, .data_size = sizeof(ms)});
        api->has_plan = true;
        api->seen_state = sight->state;
        api->seen_position = sight->state->position;
        api->seen_compactions = sight->state->compactions_count;
        api->seen_quorate = sight->is_quorate;
        outlook_override(sight);
    }
    return sight;
}

enum { ORIGIN_STRINGS_COUNT = 5 };

struct origin_strings {
    const char **members[ORIGIN_STRINGS_COUNT];
};

static struct origin_strings
origin_strings_list(struct mu_origin *origin)
{
    struct mu_revision_author *author = &origin->author;

    return (struct origin_strings){
        {&origin->key, &author->user, &author->node, &author->program, &author->message}};
}

static void
origins_adopt(struct mu_api *api, const struct mu_api_task *task)
{
    const struct mu_origins *origins = task->data;
    struct mu_arena *arena = &api->origins_arenas[api->origins_at];
    const char *packed = NULL;

    mu_arena_reset(arena);
    api->origins = *origins;
    api->origins.items = mu_arena_copy(arena, task->text, task->text_size);
    for (uint32_t i = 0; i < origins->count; i++) {
        struct origin_strings strings = origin_strings_list(&api->origins.items[i]);

        packed = packed ? packed : (const char *)&api->origins.items[origins->count];
        packed = mu_string_pack_read(packed, strings.members, ORIGIN_STRINGS_COUNT);
    }
}

/* The daemon keeps what a worker has found, because the log of revisions is limited. */
static void
origins_share(struct mu_api *api)
{
    struct mu_origins *origins = &api->origins;
    struct mu_text_buffer packed;

    mu_text_buffer_init(&packed, &api->scratch);
    mu_text_buffer_append(&packed, (const char *)origins->items,
                          origins->count * sizeof(*origins->items));
    for (uint32_t i = 0; i < origins->count; i++) {
        struct origin_strings strings = origin_strings_list(&origins->items[i]);

        mu_string_pack_write(&packed, strings.members, ORIGIN_STRINGS_COUNT);
    }
    mu_api_worker_run_in_daemon(api, &(struct mu_api_task){origins_adopt, 0, origins, sizeof(*origins),
                                                   packed.data, packed.length});
}

void
mu_api_override_look(struct mu_api *api)
{
    const struct mu_state *state = api->sight.state;

    api->sight.origins = NULL;
    if (!api->sight.snapshot) {
        return;
    }
    if (api->origins.index != state->config_index) {
        unsigned at = 1 - api->origins_at;
        struct mu_overrides overrides =
            mu_override_list(&api->scratch, state->config);

        mu_arena_reset(&api->origins_arenas[at]);
        api->origins =
            mu_origin_find(&api->origins_arenas[at], &api->scratch, state,
                           &overrides, &api->origins);
        mu_arena_reset(&api->origins_arenas[api->origins_at]);
        api->origins_at = at;
        if (api->frozen_ms) {
            origins_share(api);
        }
    }
    api->sight.origins = &api->origins;
}

struct mu_alert_health
mu_api_stand(struct mu_api *api)
{
    const struct mu_core *core = api->host.core(api->host.context);
    const struct mu_status_context *sight = mu_api_sight_look(api);
    struct mu_alert_health stand;

    mu_arena_reset(&api->scratch);
    stand = mu_show_stand(sight, &api->scratch);
    stand.is_busy =
        !core || (!mu_core_is_at_rest(core) && !(sight->plan && sight->plan->suspension));
    return stand;
}
