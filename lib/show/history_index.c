/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/history_index.h"

#include "base/text.h"

static void
index_fill(struct mu_history_index *index)
{
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    mu_index_init(&index->ids, index->arena);
    while ((row = mu_state_next_history(index->state, &cursor))) {
        struct mu_history_summary *summary;
        uint32_t at;

        if (row->slot == MU_SLOT_RECURRING) {
            continue;
        }
        at = mu_index_find(&index->ids, row->op.resource);
        if (at == MU_INDEX_NONE) {
            at = (uint32_t)index->summaries.count;
            (void)mu_index_add(&index->ids, row->op.resource, at);
            (void)mu_vec_add(index->arena, &index->summaries);
        }
        summary = &index->summaries.items[at];
        summary->has_failed |= row->slot == MU_SLOT_FAILURE;
        if (row->slot == MU_SLOT_LAST && row->changed_ms > summary->changed_ms) {
            summary->changed_ms = row->changed_ms;
            summary->is_probe = mu_text_equal(row->op.name, "monitor");
        }
    }
}

struct mu_history_summary
mu_history_index_find(struct mu_history_index *index, const char *resource)
{
    uint32_t at;

    if (!index->ids.arena) {
        index_fill(index);
    }
    at = mu_index_find(&index->ids, resource);
    return at < index->summaries.count ? index->summaries.items[at]
                                       : (struct mu_history_summary){0};
}
