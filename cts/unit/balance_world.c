/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/unit/balance_world.h"

#include <check.h>
#include <string.h>

#include "base/size.h"
#include "base/text.h"
#include "crm/crm.h"
#include "crm/edit.h"
#include "model/cib_status.h"
#include "model/params.h"
#include "sched/inject_plan.h"
#include "sched/sched.h"

enum { ROUNDS_MAX = 6 };
static const int64_t start_ms = 1800000000000;

static struct mu_span
span_of(const char *text)
{
    return (struct mu_span){(const unsigned char *)text, strlen(text)};
}

void
world_init(struct world *world, uint32_t nodes_count)
{
    struct mu_text_buffer nodes;
    struct mu_text_buffer states;
    struct mu_snapshot *snapshot;
    struct mu_span xml;

    memset(world, 0, sizeof(*world));
    mu_arena_init(&world->arena, MU_SIZE_GIB(4));
    world->nodes_count = nodes_count;
    world->steady_ms = WORLD_HOLD_MS;
    mu_text_buffer_init(&nodes, &world->arena);
    mu_text_buffer_init(&states, &world->arena);
    for (unsigned i = 1; i <= nodes_count; i++) {
        world->capacity[i - 1] = (struct world_demand){.cpu_milli = 4000, .memory_mib = 16384};
        mu_text_buffer_add(&nodes, "<node id='%u' uname='n%u'/>", i, i);
        mu_text_buffer_add(&states,
                           "<node_state id='%u' uname='n%u' in_ccm='true' crmd='online' "
                           "join='member' expected='member'/>",
                           i, i);
    }
    xml = span_of(mu_text_make(&world->arena,
                               "<cib have-quorum='1' dc-uuid='1'><configuration><crm_config/>"
                               "<nodes>%s</nodes><resources/><constraints/></configuration>"
                               "<status>%s</status></cib>",
                               nodes.data, states.data));
    ck_assert_int_eq(mu_doc_parse(xml, &world->cib, NULL), 0);
    ck_assert_int_eq(
        mu_cib_status_read_cib(&world->arena, xml, start_ms, MU_CONFIG_STRICT, &snapshot, NULL), 0);
    world->snapshot = *snapshot;
    world->snapshot.now_ms = start_ms;
}

void
world_done(struct world *world)
{
    mu_doc_free(world->cib);
    mu_arena_done(&world->arena);
}

static void
config_read(struct world *world)
{
    struct mu_errbuf err = {0};

    ck_assert_msg(mu_config_read(&world->arena, world->cib, MU_CONFIG_STRICT,
                                 &world->snapshot.config, &err) == 0,
                  "%s", err.text);
    ck_assert_uint_le(world->snapshot.config->resources_count, WORLD_RESOURCES_MAX);
}

static void
action_check(const struct world *world, const struct mu_plan *plan, const struct mu_action *action,
             const struct mu_balance_move *move)
{
    const struct mu_config *config = world->snapshot.config;
    const struct mu_params_context context = {.config = config, .resource = action->primitive};
    const char *flag = mu_params_meta(&context, "balance", NULL);
    const char *top = config->resources[mu_config_outermost(config, action->primitive)].id;
    bool is_live = false;

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        is_live = is_live || (plan->actions[i].primitive == action->primitive &&
                              plan->actions[i].task == MU_TASK_MIGRATE_TO);
    }
    ck_assert_msg(mu_balance_has_member(move, top), "%s is disturbed by the move of %s", top,
                  move->resource);
    ck_assert_msg(is_live ? !mu_text_equal_or_null(flag, "false")
                          : mu_text_equal_or_null(flag, "true") && !move->is_live,
                  "%s does not allow the move of %s (balance=%s, live: %d, announced: %d)",
                  action->op.resource, move->resource, flag ? flag : "", is_live, move->is_live);
    ck_assert_str_eq(world->snapshot.status->nodes[action->node].name, move->from.node);
}

/* If 'move' is not null, the plans may disturb nothing else. */
static void
settle(struct world *world, const struct mu_balance_move *move)
{
    for (unsigned round = 0; round < ROUNDS_MAX; round++) {
        const struct mu_plan *plan = mu_sched_plan(&world->arena, &world->snapshot, MU_SCHED_AHEAD);

        if (mu_plan_is_empty(plan)) {
            return;
        }
        for (uint32_t i = 0; move && i < plan->actions_count; i++) {
            const struct mu_action *one = &plan->actions[i];

            if (one->kind == MU_ACTION_RESOURCE &&
                (one->task == MU_TASK_STOP || one->task == MU_TASK_DEMOTE) &&
                world->snapshot.config->resources[one->primitive].agent_class != MU_AGENT_FENCE) {
                action_check(world, plan, one, move);
            }
        }
        world->snapshot = *mu_inject_plan(&world->arena, &world->snapshot, plan);
    }
    ck_assert_msg(!move, "the cluster does not become idle after a move");
}

void
world_edit(struct world *world, const char *text)
{
    struct mu_report report;

    mu_report_init(&report, &world->arena);
    ck_assert_msg(mu_crm_apply(world->cib, span_of(text), &(struct mu_crm_options){0}, &report) ==
                      0,
                  "%s", report.items[0].message);
    config_read(world);
}

void
world_configure(struct world *world, const char *text)
{
    world_edit(world, text);
    settle(world, NULL);
    world->snapshot.now_ms += WORLD_HOLD_MS;
}

void
world_demand(struct world *world, const char *id, int32_t cpu_milli, int32_t memory_mib)
{
    const uint32_t index = mu_config_find_resource(world->snapshot.config, id);

    ck_assert_uint_ne(index, MU_CONFIG_NONE);
    world->demand[index] = (struct world_demand){.cpu_milli = cpu_milli, .memory_mib = memory_mib};
}

/* Lists what runs on 'node', each with its true demand. */
static struct mu_load_resource *
resources_list(struct world *world, uint32_t node, uint32_t *ret_count)
{
    const struct mu_plan *plan = mu_sched_plan(&world->arena, &world->snapshot, MU_SCHED_STATE);
    struct mu_load_resource *items =
        mu_arena_new(&world->arena, struct mu_load_resource, plan->before_count + 1);

    *ret_count = 0;
    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *one = &plan->before[i];

        if (one->node == node && one->role >= MU_ROLE_STARTED) {
            const struct world_demand demand = world->demand[one->primitive];

            items[(*ret_count)++] = (struct mu_load_resource){.id = one->resource,
                                                              .cpu_milli = demand.cpu_milli,
                                                              .memory_mib = demand.memory_mib,
                                                              .cpu_p95_milli = demand.cpu_milli,
                                                              .memory_p95_mib = demand.memory_mib,
                                                              .observed_ms = world->steady_ms};
        }
    }
    return items;
}

static int32_t
smaller(int32_t a, int32_t b)
{
    return a < b ? a : b;
}

/* Adds up the demands, of which none counts for more CPU than 'cap'. */
static struct world_demand
sum(struct world_demand total, const struct mu_load_resource *items, uint32_t count, int32_t cap)
{
    total.cpu_milli = smaller(total.cpu_milli, cap);
    for (uint32_t i = 0; i < count; i++) {
        total.cpu_milli += smaller(items[i].cpu_milli, cap);
        total.memory_mib += items[i].memory_mib;
    }
    return total;
}

struct world_demand
world_total(struct world *world, uint32_t node)
{
    uint32_t count;
    const struct mu_load_resource *items = resources_list(world, node, &count);

    return sum(world->foreign[node], items, count, INT32_MAX);
}

static struct mu_load
measure(struct world *world, uint32_t node)
{
    const struct world_demand capacity = world->capacity[node];
    struct mu_load load = mu_load_make_unknown();
    struct mu_load_resource *items = resources_list(world, node, &load.resources_count);
    const uint32_t count = load.resources_count;
    const struct world_demand total = sum(world->foreign[node], items, count, INT32_MAX);
    int32_t cap = capacity.cpu_milli;
    struct mu_load_shortage shortage;

    while (world->is_max_min &&
           sum(world->foreign[node], items, count, cap).cpu_milli > capacity.cpu_milli) {
        cap -= 5;
    }
    for (uint32_t i = 0; i < count && total.cpu_milli > capacity.cpu_milli; i++) {
        items[i].cpu_milli =
            world->is_max_min
                ? smaller(items[i].cpu_milli, cap)
                : (int32_t)((int64_t)items[i].cpu_milli * capacity.cpu_milli / total.cpu_milli);
    }
    load.node = world->snapshot.status->nodes[node].name;
    load.resources = items;
    load.cpu_capacity_milli = capacity.cpu_milli;
    load.cpu_used_milli = smaller(total.cpu_milli, capacity.cpu_milli);
    load.memory_total_mib = capacity.memory_mib;
    load.memory_available_mib =
        capacity.memory_mib - smaller(total.memory_mib, capacity.memory_mib);
    load.cpu_jobs_milli = load.memory_jobs_mib = 0;
    shortage = mu_load_find_shortage(&load, world->snapshot.config->options.balance_threshold);
    load.cpu_short_ms = shortage.is_cpu_short ? world->steady_ms : 0;
    load.memory_short_ms = shortage.is_memory_short ? world->steady_ms : 0;
    load.calm_ms = mu_load_is_overloaded(&load) ? 0 : world->steady_ms;
    return load;
}

struct mu_balance_input
world_input(struct world *world)
{
    struct mu_balance_input input = {.snapshot = &world->snapshot, .loads.items = world->loads};

    for (uint32_t i = 0; i < world->nodes_count; i++) {
        if (!world->is_unknown[i]) {
            world->loads[input.loads.count++] = measure(world, i);
        }
    }
    for (uint32_t i = world->revisions_count; i > 0; i--) {
        mu_balance_record_add_revision(&world->arena, &input.history, &world->revisions[i - 1]);
    }
    return input;
}

void
world_record(struct world *world, const char *user, const char *message)
{
    ck_assert_uint_lt(world->revisions_count, sizeof(world->revisions) / sizeof(*world->revisions));
    world->revisions[world->revisions_count++] = (struct mu_balance_revision){
        .name = "0.7", .user = user, .legacy_message = message, .wall_ms = world->snapshot.now_ms};
}

void
world_move(struct world *world, const struct mu_balance_move *move, const char *user)
{
    const struct mu_edit_place place = {
        .resource = move->resource,
        .node = move->to.node,
        .until = mu_balance_time_text(&world->arena, world->snapshot.now_ms + WORLD_HOLD_MS),
        .is_once = true};
    const struct mu_config *config = world->snapshot.config;
    struct mu_doc *before = mu_doc_copy(world->cib);
    const struct mu_plan *plan;
    struct mu_report report;

    mu_report_init(&report, &world->arena);
    ck_assert_int_eq(mu_edit_move(world->cib, &place, &report), 0);
    config_read(world);
    settle(world, move);
    mu_doc_free(world->cib);
    world->cib = before;
    world->snapshot.config = config;
    settle(world, move);
    plan = mu_sched_plan(&world->arena, &world->snapshot, MU_SCHED_STATE);
    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *one = &plan->before[i];
        const char *top = config->resources[mu_config_outermost(config, one->primitive)].id;

        if (one->role < MU_ROLE_STARTED || !mu_balance_has_member(move, top)) {
            continue;
        }
        ck_assert_str_eq(world->snapshot.status->nodes[one->node].name, move->to.node);
    }
    world_record(world, user, NULL);
    world->revisions[world->revisions_count - 1].change =
        (struct mu_balance_change){MU_BALANCE_MOVE, *move};
}
