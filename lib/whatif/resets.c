/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/resets.h"

#include "base/array.h"
#include "base/text.h"
#include "whatif/audit_remote.h"
#include "whatif/inject.h"

enum { NAMES_MAX = 16 };

/* Fence devices and connections are no work; see node/work.c. */
static bool
runs_resources(const struct mu_leases *leases, const struct mu_plan *plan, uint32_t node)
{
    const struct mu_config *config = leases->snapshot->config;

    return MU_ANY(place, plan->after, plan->after_count,
                  place->node == node && place->role > MU_ROLE_STOPPED &&
                      (place->primitive == MU_CONFIG_NONE ||
                       (config->resources[place->primitive].agent_class != MU_AGENT_FENCE &&
                        config->resources[place->primitive].remote_node == MU_CONFIG_NONE)));
}

static bool
can_reset(const struct mu_leases *leases, const struct mu_plan *plan, uint32_t node)
{
    return leases->nodes[node].is_member && leases->nodes[node].is_bound &&
           runs_resources(leases, plan, node);
}

static bool
can_remote_reset(struct mu_arena *arena, const struct mu_leases *leases, const struct mu_plan *plan,
                 uint32_t node)
{
    return leases->snapshot->status->nodes[node].is_remote &&
           mu_audit_remote_is_machine(leases->snapshot, node) &&
           !mu_leases_explain_unfenceable(leases, node, arena) &&
           runs_resources(leases, plan, node);
}

static struct mu_resets
resets_make(struct mu_arena *arena, const struct mu_leases *leases, const uint32_t *nodes,
            uint32_t count)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (uint32_t i = 0; i < count && i < NAMES_MAX; i++) {
        mu_text_buffer_add(&text, "%s%s", i > 0 ? ", " : "",
                           leases->snapshot->status->nodes[nodes[i]].name);
    }
    if (count > NAMES_MAX) {
        mu_text_buffer_add(&text, " and %u more", count - NAMES_MAX);
    }
    if (count > 0) {
        mu_text_buffer_add(&text, count == 1 ? " loses its lease and resets itself"
                                             : " lose their leases and reset themselves");
    }
    return (struct mu_resets){leases, nodes, count, text.data};
}

struct mu_resets
mu_resets_predict_after_loss(struct mu_arena *arena, const struct mu_leases *before,
                             const struct mu_snapshot *after, const struct mu_plan *plan,
                             uint32_t failed)
{
    uint32_t nodes_count = after->status->nodes_count;
    struct mu_leases *leases = mu_leases_copy_for_snapshot(arena, before, after);
    struct mu_leases_node *nodes = leases->nodes;
    uint32_t *reset = mu_arena_new(arena, uint32_t, nodes_count + 1);
    uint32_t count = 0;

    leases->failed = failed;
    for (uint32_t known = UINT32_MAX; known != count;) {
        known = count;
        for (uint32_t i = 0; i < nodes_count; i++) {
            if (nodes[i].is_member && !mu_leases_would_be_granted(leases, i) &&
                can_reset(leases, plan, i)) {
                nodes[i].is_member = nodes[i].is_voting = false;
                reset[count++] = i;
            }
        }
    }
    return resets_make(arena, leases, reset, count);
}

struct mu_resets
mu_resets_predict_if_isolated(struct mu_arena *arena, const struct mu_leases *leases,
                              const struct mu_plan *plan)
{
    uint32_t nodes_count = leases->snapshot->status->nodes_count;
    uint32_t *reset = mu_arena_new(arena, uint32_t, nodes_count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0; i < nodes_count; i++) {
        if (can_reset(leases, plan, i) || can_remote_reset(arena, leases, plan, i)) {
            reset[count++] = i;
        }
    }
    return resets_make(arena, leases, reset, count);
}

static bool
lacks_lease(const struct mu_leases *leases, uint32_t node)
{
    return leases->nodes[node].is_member && leases->nodes[node].is_bound &&
           !mu_leases_would_be_granted(leases, node);
}

const char *
mu_resets_describe_lease_loss(struct mu_arena *arena, const struct mu_resets *resets,
                              const struct mu_leases *before)
{
    const struct mu_status *status = before->snapshot->status;

    if (resets->count > 0) {
        return resets->text;
    }
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        if (lacks_lease(resets->leases, i) && !lacks_lease(before, i)) {
            return mu_text_make(arena, "%s loses its lease and cannot start resources",
                                status->nodes[i].name);
        }
    }
    return NULL;
}

struct mu_snapshot *
mu_resets_inject_lapsed_leases(struct mu_arena *arena, const struct mu_resets *resets,
                               struct mu_snapshot *snapshot)
{
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_leases_node *node = &resets->leases->nodes[i];
        struct mu_lease_status status = node->status;

        if (lacks_lease(resets->leases, i)) {
            struct mu_lease_attributes changes;

            status.state = MU_LEASE_LAPSED;
            changes = mu_lease_encode_changes(arena, &status, MU_LEASE_FIELDS_STATE,
                                              &snapshot->status->nodes[i]);
            for (uint32_t k = 0; k < changes.count; k++) {
                snapshot = mu_inject_attribute(arena, snapshot, i, changes.items[k].name,
                                               changes.items[k].value);
            }
        }
    }
    return snapshot;
}
