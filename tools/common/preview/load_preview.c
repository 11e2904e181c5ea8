/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/preview/load_preview.h"

#include "base/pair.h"
#include "base/text.h"
#include "load/level.h"
#include "procedure/balance_auto.h"
#include "show/balance.h"
#include "show/hazard.h"
#include "show/loads.h"
#include "tools/common/client/admission.h"
#include "tools/common/client/client.h"
#include "tools/common/config/xml.h"
#include "whatif/inject.h"

static void
used_load_attributes_find(const struct mu_doc *cib, bool ret_is_used[static MU_LOAD_LEVELS_COUNT])
{
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(cib))
    {
        const char *name = mu_doc_is(one, "expression") ? mu_doc_get(one, "attribute")
                           : mu_doc_is(one, "rule")     ? mu_doc_get(one, "score-attribute")
                                                        : NULL;
        enum mu_load_level_kind kind = mu_load_level_find(name);

        if (kind < MU_LOAD_LEVELS_COUNT) {
            ret_is_used[kind] = true;
        }
    }
}

static const struct mu_snapshot *
attribute_add(const struct mu_snapshot *snapshot, enum mu_load_level_kind kind,
              const struct mu_loads *loads, struct mu_arena *arena)
{
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &snapshot->status->nodes[i];
        const struct mu_load *load = mu_loads_find(loads, node->name);
        struct mu_load_level level = {0};

        if (load &&
            !mu_pair_find(node->attributes, node->attributes_count, mu_load_level_name(kind))) {
            mu_load_level_update(&level, mu_load_level_percent(load, kind), (struct mu_instant){0},
                                 0);
        }
        if (level.is_set) {
            snapshot = mu_inject_attribute(arena, snapshot, i, mu_load_level_name(kind),
                                           mu_text_make(arena, "%d", (int)level.value));
        }
    }
    return snapshot;
}

const struct mu_snapshot *
mu_load_preview_add_attributes(const struct mu_snapshot *snapshot, const struct mu_doc *cib,
                               struct mu_arena *arena)
{
    bool is_used[MU_LOAD_LEVELS_COUNT] = {false};
    struct mu_loads loads = {0};
    json_auto_t *answer = NULL;

    used_load_attributes_find(cib, is_used);
    for (enum mu_load_level_kind kind = 0; kind < MU_LOAD_LEVELS_COUNT; kind++) {
        if (is_used[kind] && !answer) {
            answer = mu_client_try("load");
            loads = mu_show_loads_read(json_object_get(answer, "nodes"), arena);
        }
        if (is_used[kind]) {
            snapshot = attribute_add(snapshot, kind, &loads, arena);
        }
    }
    return snapshot;
}

/* Returns false if the daemon does not answer. */
static bool
balance_input_fetch(struct mu_balance_input *input, struct mu_arena *arena)
{
    json_auto_t *load = mu_client_try("load");
    json_auto_t *status = load ? mu_client_try_status() : NULL;
    json_auto_t *revisions = status ? mu_client_try("revisions") : NULL;
    const bool is_complete = revisions;

    input->loads = mu_show_loads_read(json_object_get(load, "nodes"), arena);
    input->facts = mu_hazard_read_audit_facts(json_object_get(status, "cluster"), arena);
    input->procedure = mu_admission_describe_current(status, arena);
    input->history = mu_show_balance_read_history(revisions, arena);
    return is_complete;
}

const char *
mu_load_preview_describe_move(struct mu_tool *tool, const struct mu_snapshot *snapshot)
{
    const struct mu_balance_policy policy = mu_balance_policy(snapshot->config, snapshot->now_ms);
    struct mu_balance_input input = {.snapshot = snapshot};
    const struct mu_balance_move *move;

    if (policy.mode != MU_BALANCE_AUTO || tool->file || tool->is_partial ||
        !balance_input_fetch(&input, &tool->arena) ||
        !mu_balance_is_due(&policy, &input.loads, &input.history, 0)) {
        return NULL;
    }
    move = mu_balance_step(&tool->arena, &input, 0).move;
    return move ? mu_text_make(&tool->arena, "load balancing would move %s from %s to %s by %s",
                               mu_balance_format_members(&tool->arena, move), move->from.node,
                               move->to.node, move->is_live ? "live migration" : "stop and start")
                : NULL;
}
