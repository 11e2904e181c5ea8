/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "alert/alert_remote.h"

#include <string.h>

#include "base/array.h"
#include "base/vec.h"

struct scan {
    struct mu_alert_seen *seen;
    const struct mu_state *state;
    uint32_t node_id;
    struct mu_arena *arena;
    MU_VEC(struct mu_alert_event) events;
};

static bool
is_selected(const struct mu_config *config, enum mu_alert_kind kind)
{
    return MU_ANY(alert, config->alerts, config->alerts_count, alert->kinds[kind]);
}

/* A failure stands in two slots. A probe is an event only if it fails. */
static bool
is_event(const struct mu_state_history *row)
{
    bool is_probe = row->op.interval_ms == 0 && strcmp(row->op.name, "monitor") == 0;

    return row->slot != MU_SLOT_FAILURE && row->status != MU_OP_STATUS_PENDING &&
           row->status != MU_OP_STATUS_CANCELLED &&
           !(is_probe && row->status == MU_OP_STATUS_DONE &&
             (row->rc == MU_RC_OK || row->rc == MU_RC_PROMOTED || row->rc == MU_RC_NOT_RUNNING));
}

static void
scan_results(struct scan *scan, const struct mu_state_node *node)
{
    const struct mu_state *state = scan->state;
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);
    int32_t first = state->next_call_id < scan->seen->next_call_id ? 0 : scan->seen->next_call_id;

    for (uint32_t i = 0; i < history->count; i++) {
        if (history->rows[i].call_id >= first && is_event(&history->rows[i])) {
            *mu_vec_add(scan->arena, &scan->events) =
                mu_alert_describe_result(state, &history->rows[i], scan->arena);
        }
    }
}

/* Every member follows all remote nodes, so that a new executor reports only what is new. Both
 * lists are sorted by id. */
static void
scan_attributes(struct scan *scan)
{
    const struct mu_state *state = scan->state;
    struct mu_alert_seen *seen = scan->seen;
    struct mu_alert_seen_remote *rows =
        mu_arena_new(scan->arena, struct mu_alert_seen_remote, state->remotes_count + 1);
    bool is_changed = false;
    uint32_t count = 0;
    uint32_t old = 0;

    for (uint32_t i = 0; i < state->nodes_count && count < state->remotes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        struct mu_alert_events events;
        bool is_known;

        if (mu_state_is_voter(node)) {
            continue;
        }
        while (old < seen->remotes_count && seen->remotes[old].node_id < node->id) {
            old++;
        }
        is_known = old < seen->remotes_count && seen->remotes[old].node_id == node->id;
        rows[count] =
            is_known ? seen->remotes[old] : (struct mu_alert_seen_remote){.node_id = node->id};
        events = mu_alert_compare_attributes(seen, node, &rows[count].attributes,
                                             &rows[count].attributes_count, scan->arena);
        is_changed |= !is_known || events.count > 0;
        for (uint32_t k = 0; k < events.count && is_known && node->executor_id == scan->node_id;
             k++) {
            *mu_vec_add(scan->arena, &scan->events) = events.items[k];
        }
        count++;
    }
    if (count != seen->remotes_count) {
        seen->remotes = mu_arena_copy(seen->arena, rows, count * sizeof(*rows));
        seen->remotes_count = count;
    } else if (is_changed) {
        memcpy(seen->remotes, rows, count * sizeof(*rows));
    }
}

struct mu_alert_events
mu_alert_remote_find_events(struct mu_alert_seen *seen, const struct mu_state *state,
                            uint32_t node_id, struct mu_arena *arena)
{
    struct scan scan = {.seen = seen, .state = state, .node_id = node_id, .arena = arena};

    if (state->remotes_count == 0 || !state->config) {
        return (struct mu_alert_events){0};
    }
    if (seen->has_scanned && state->next_call_id != seen->next_call_id &&
        is_selected(state->config, MU_ALERT_RESOURCE)) {
        for (uint32_t i = 0; i < state->nodes_count; i++) {
            if (!mu_state_is_voter(&state->nodes[i]) && state->nodes[i].executor_id == node_id) {
                scan_results(&scan, &state->nodes[i]);
            }
        }
    }
    if (is_selected(state->config, MU_ALERT_ATTRIBUTE)) {
        scan_attributes(&scan);
    } else {
        seen->remotes_count = 0;
    }
    return (struct mu_alert_events){scan.events.items, (uint32_t)scan.events.count};
}
