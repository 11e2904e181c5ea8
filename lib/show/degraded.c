/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/degraded.h"

#include "base/array.h"
#include "base/text.h"
#include "replica/old_reason.h"

static bool
is_degraded(const struct mu_state_history *row)
{
    return (row->rc == MU_RC_DEGRADED || row->rc == MU_RC_DEGRADED_PROMOTED) &&
           row->slot == MU_SLOT_RECURRING && row->status == MU_OP_STATUS_DONE;
}

bool
mu_degraded_has_monitor(const struct mu_state *state, const char *node_name, const char *resource)
{
    const struct mu_state_node *node = mu_state_find_node_by_name(state, node_name);
    const struct mu_state_node_history *history =
        node ? mu_state_node_history(state, node->id) : NULL;

    return history && MU_ANY(row, history->rows, history->count,
                             is_degraded(row) && mu_text_equal(row->op.resource, resource));
}

struct mu_diagnostics
mu_degraded_list_monitors(const struct mu_state *state, struct mu_arena *arena)
{
    struct mu_diagnostics list = {.arena = arena};
    struct mu_state_history_cursor cursor = {0};

    for (const struct mu_state_history *row; (row = mu_state_next_history(state, &cursor));) {
        const struct mu_state_node *node =
            is_degraded(row) ? mu_state_find_node(state, row->node_id) : NULL;

        if (node && node->state == MU_NODE_STATE_ACTIVE) {
            const char *reason = mu_old_reason_reword_exit(row);

            *mu_vec_add(arena, &list) = (struct mu_diagnostic){
                .code = MU_CODE_RESOURCE,
                .severity = MU_SEVERITY_WARNING,
                .object = row->op.resource,
                .node = node->name,
                .message = mu_text_make(arena, "is degraded on %s%s%s", node->name,
                                        *reason ? ": " : "", reason),
                .detail = "the resource keeps running, and its next monitor checks again",
                .since_ms = row->changed_ms,
            };
        }
    }
    return list;
}
