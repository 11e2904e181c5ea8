/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/load_preview.h"

#include "base/text.h"
#include "load/level.h"
#include "show/loads.h"
#include "tools/common/client.h"
#include "whatif/inject.h"

static void
uses_find(const struct mu_doc *cib, bool ret_is_used[static MU_LOAD_LEVELS_COUNT])
{
    const struct mu_doc_element *top = mu_doc_root(cib);

    for (const struct mu_doc_element *one = top; one; one = mu_doc_walk(one, top)) {
        const char *name = mu_doc_is(one, "expression") ? mu_doc_get(one, "attribute")
                           : mu_doc_is(one, "rule")     ? mu_doc_get(one, "score-attribute")
                                                        : NULL;
        enum mu_load_level_kind kind = mu_load_level_find(name);

        if (kind < MU_LOAD_LEVELS_COUNT) {
            ret_is_used[kind] = true;
        }
    }
}

static bool
is_published(const struct mu_status_node *node, const char *name)
{
    for (uint32_t i = 0; i < node->attributes_count; i++) {
        if (mu_text_equal(node->attributes[i].name, name)) {
            return true;
        }
    }
    return false;
}

static const struct mu_snapshot *
attribute_add(const struct mu_snapshot *snapshot, enum mu_load_level_kind kind,
              const struct mu_loads *loads, struct mu_arena *arena)
{
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &snapshot->status->nodes[i];
        const struct mu_load *load = mu_loads_find(loads, node->name);
        struct mu_load_level level = {0};

        if (load && !is_published(node, mu_load_level_name(kind))) {
            mu_load_level_take(&level, mu_load_level_figure(load, kind), (struct mu_instant){0}, 0);
        }
        if (level.is_set) {
            snapshot = mu_inject_attribute(arena, snapshot, i, mu_load_level_name(kind),
                                           mu_text_make(arena, "%d", (int)level.value));
        }
    }
    return snapshot;
}

const struct mu_snapshot *
mu_load_preview_complete(const struct mu_snapshot *snapshot, const struct mu_doc *cib,
                         struct mu_arena *arena)
{
    bool is_used[MU_LOAD_LEVELS_COUNT] = {false};
    struct mu_loads loads = {0};
    json_t *answer = NULL;

    uses_find(cib, is_used);
    for (enum mu_load_level_kind kind = 0; kind < MU_LOAD_LEVELS_COUNT; kind++) {
        if (is_used[kind] && !answer) {
            answer = mu_client_try("load");
            loads = mu_show_loads_read(json_object_get(answer, "nodes"), arena);
        }
        if (is_used[kind]) {
            snapshot = attribute_add(snapshot, kind, &loads, arena);
        }
    }
    json_decref(answer);
    return snapshot;
}
