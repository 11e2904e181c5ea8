/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/balance_needs.h"

#include "base/text.h"
#include "model/config_bundle.h"
#include "procedure/balance.h"

enum { MILLI = 1000 };

const char *
mu_balance_utilization_name(enum mu_balance_metric metric)
{
    return metric == MU_BALANCE_CPU ? "cpu" : "memory";
}

/* A fraction of a CPU counts as one, or the node could run nothing that needs any. */
static struct mu_balance_need
node_capacity_suggest(const char *name, const struct mu_load *load)
{
    const int32_t cpu = load ? load->cpu_capacity_milli : MU_LOAD_UNKNOWN;
    const int32_t memory = load ? load->memory_total_mib : MU_LOAD_UNKNOWN;

    return (struct mu_balance_need){
        .name = name,
        .is_node = true,
        .measured = {[MU_BALANCE_CPU] = cpu, [MU_BALANCE_MEMORY] = memory},
        .proposed = {[MU_BALANCE_CPU] = cpu < 0       ? MU_LOAD_UNKNOWN
                                        : cpu < MILLI ? 1
                                                      : cpu / MILLI,
                     [MU_BALANCE_MEMORY] = memory}};
}

static void
usage_add(struct mu_balance_need *need, const struct mu_load_resource *usage)
{
    if (usage->cpu_p95_milli > need->measured[MU_BALANCE_CPU]) {
        need->measured[MU_BALANCE_CPU] = usage->cpu_p95_milli;
    }
    if (usage->memory_p95_mib > need->measured[MU_BALANCE_MEMORY]) {
        need->measured[MU_BALANCE_MEMORY] = usage->memory_p95_mib;
    }
    if (usage->observed_ms > need->observed_ms) {
        need->observed_ms = usage->observed_ms;
    }
}

/* CPUs are rounded to the nearest: rounded up, every small service would claim a whole one. */
static struct mu_balance_need
resource_utilization_suggest(const char *id, const struct mu_loads *loads)
{
    struct mu_balance_need need = {.name = id, .measured = {MU_LOAD_UNKNOWN, MU_LOAD_UNKNOWN}};
    int32_t cpu;

    for (uint32_t i = 0; i < loads->count; i++) {
        for (uint32_t k = 0; k < loads->items[i].resources_count; k++) {
            if (mu_text_is_instance(loads->items[i].resources[k].id, id)) {
                usage_add(&need, &loads->items[i].resources[k]);
            }
        }
    }
    cpu = need.measured[MU_BALANCE_CPU];
    need.proposed[MU_BALANCE_CPU] =
        cpu < 0 ? MU_LOAD_UNKNOWN : cpu / MILLI + (cpu % MILLI >= MILLI / 2);
    need.proposed[MU_BALANCE_MEMORY] = need.measured[MU_BALANCE_MEMORY];
    return need;
}

struct mu_balance_needs
mu_balance_needs(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                 const struct mu_loads *loads)
{
    const struct mu_config *config = snapshot->config;
    const struct mu_status *status = snapshot->status;
    struct mu_balance_need *items = mu_arena_new(
        arena, struct mu_balance_need, (size_t)status->nodes_count + config->resources_count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const char *name = status->nodes[i].name;

        if (!mu_balance_is_bundle_node(snapshot, i)) {
            items[count++] = node_capacity_suggest(name, mu_loads_find(loads, name));
        }
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *one = &config->resources[i];

        if (one->kind == MU_RESOURCE_PRIMITIVE && one->agent_class != MU_AGENT_FENCE &&
            one->remote_node == MU_CONFIG_NONE &&
            mu_config_bundle_of(config, i) == MU_CONFIG_NONE) {
            items[count++] = resource_utilization_suggest(one->id, loads);
        }
    }
    return (struct mu_balance_needs){.items = items, .count = count};
}

bool
mu_balance_needs_lack_capacity(const struct mu_balance_needs *needs,
                               const struct mu_balance_need *node, enum mu_balance_metric metric)
{
    for (uint32_t i = 0; node->is_node && node->proposed[metric] < 0 && i < needs->count; i++) {
        if (!needs->items[i].is_node && needs->items[i].proposed[metric] > 0) {
            return true;
        }
    }
    return false;
}
