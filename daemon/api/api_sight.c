/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sight: what the core knows, and the plan for it, made once for each state. */

#include "daemon/api/api_private.h"
#include "explain/annotate.h"
#include "model/override.h"
#include "node/core.h"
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

const struct mu_sight *
mu_api_sight_facts(struct mu_api *api)
{
    const struct mu_api_host *host = &api->host;
    const struct mu_core *core = host->core(host->context);
    struct mu_sight *sight = &api->sight;

    sight->state = core ? mu_core_get_state(core) : NULL;
    sight->phase = core ? mu_core_get_phase(core) : MU_CORE_BOOTING;
    sight->node_id = core ? mu_core_get_node_id(core) : 0;
    sight->coordinator = core ? mu_core_get_coordinator(core) : 0;
    sight->is_quorate = core && mu_core_is_quorate(core);
    sight->is_deaf = host->is_deaf && host->is_deaf(host->context);
    sight->is_idle = core && mu_core_is_idle(core);
    sight->outdated_id = core ? mu_core_find_outdated(core) : 0;
    sight->unsupported = core ? mu_core_list_unsupported(core, &api->scratch) : NULL;
    sight->awaited = core ? mu_core_list_awaited(core, &api->scratch) : NULL;
    sight->splits = core ? mu_core_get_splits(core) : NULL;
    sight->takeover = core ? mu_core_get_takeover(core) : (struct mu_core_takeover){0};
    sight->wall_ms = host->wall_ms(host->context);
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
        api->host.outlook_refresh(api->host.context);
    }
}

const struct mu_sight *
mu_api_sight_glance(struct mu_api *api)
{
    (void)mu_api_sight_facts(api);
    plan_drop(api);
    mu_arena_done(&api->arena);
    return &api->sight;
}

const struct mu_sight *
mu_api_sight_look(struct mu_api *api)
{
    const struct mu_core *core = api->host.core(api->host.context);
    struct mu_sight *sight = &api->sight;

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

        sight->plan = mu_annotate_plan(&api->arena, sight->snapshot,
                                       sight->is_idle ? MU_SCHED_IDLE : 0);
        mu_counts_add_plan(&api->counts,
                           api->host.wall_ms(api->host.context) - begun_ms);
        api->has_plan = true;
        api->plans_count++;
        api->seen_state = sight->state;
        api->seen_position = sight->state->position;
        api->seen_compactions = sight->state->compactions_count;
        api->seen_quorate = sight->is_quorate;
    }
    return sight;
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
    }
    api->sight.origins = &api->origins;
}

struct mu_alert_stand
mu_api_stand(struct mu_api *api)
{
    const struct mu_core *core = api->host.core(api->host.context);
    const struct mu_sight *sight = mu_api_sight_look(api);
    struct mu_alert_stand stand;

    mu_arena_reset(&api->scratch);
    stand = mu_show_stand(sight, &api->scratch);
    stand.is_busy = !core || !mu_core_is_at_rest(core);
    return stand;
}
