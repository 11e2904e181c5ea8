/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ending: what operators set for a time is taken back when it is over.
 *
 * The coordinator looks for overrides whose time is over, and for intentions
 * (moves, restarts) that have come about or cannot, and proposes the
 * configuration without them as anybody would: it is stored, recorded and
 * refused like every other change. Which tool asked for the override, and
 * whether it still runs, does not matter; what one coordinator leaves undone,
 * the next one does. */

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "doc/doc.h"
#include "model/override.h"
#include "node/core_private.h"
#include "replica/runner.h"
#include "sched/intent.h"
#include "sched/sched.h"

/* Between two proposals: the first may be refused, by the disks of others. */
static const int64_t AGAIN_MS = 1000;
static const int64_t ANSWER_MS = 20000;
/* How long a completed move waits for the rest of the plan. */
static const int64_t MOVE_WAIT_MS = 5000;

/* What of the configuration is over, and in which words. */
struct endings {
    struct mu_core *core;
    const struct mu_config *config;
    const char **ids; /* Of the elements to be removed. */
    uint32_t count;
    struct mu_text_buffer message;
};

/* A change needs a complete view, and comes after the one that is under
 * way. */
static bool
may_propose(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    if (!state->config || !state->is_quorate || !state->is_complete ||
        state->proposal.is_present) {
        return false;
    }
    return !MU_ANY(entry, core->outbox.entries.items, core->outbox.entries.count,
                   !entry->is_done && entry->type == MU_MSG_CONFIG &&
                       entry->request == core->expiry.request);
}

/* "move of web to node2", "maintenance of the cluster" */
static const char *
subject_of(const struct endings *endings, const struct mu_override *one)
{
    struct mu_arena *arena = &endings->core->scratch;
    const char *word = mu_override_word(one->kind);
    const char *resource = one->resource == MU_CONFIG_NONE
                               ? NULL
                               : endings->config->resources[one->resource].id;
    const char *node = one->node ? one->node : "the cluster";

    if (!resource) {
        return mu_text_make(arena, "%s of %s", word, node);
    }
    if (!one->node) {
        return mu_text_make(arena, "%s of %s", word, resource);
    }
    return mu_text_make(arena, "%s of %s %s %s", word, resource,
                        one->kind == MU_OVERRIDE_BAN ? "from" : "to", node);
}

static void
end_add(struct endings *endings, const struct mu_override *one,
        const char *words)
{
    endings->ids[endings->count++] = one->id;
    mu_text_buffer_add(&endings->message, "%s%s %s",
                       endings->message.length > 0 ? "; " : "",
                       subject_of(endings, one), words);
}

static void
expired_find(struct endings *endings, const struct mu_overrides *overrides)
{
    struct mu_core *core = endings->core;

    for (uint32_t i = 0; i < overrides->count; i++) {
        const struct mu_override *one = &overrides->items[i];

        if (!one->is_ours || one->until_ms == INT64_MAX) {
            continue;
        }
        if (one->until_ms <= core->wall_ms) {
            end_add(endings, one,
                    one->is_once ? "expired before it completed" : "expired");
        } else {
            core->expiry.due = mu_instant_min(
                core->expiry.due,
                mu_instant_after(core->now, one->until_ms - core->wall_ms));
        }
    }
}

/* What was to be on a node that is gone recovers elsewhere. Nothing must pull it
 * back when the node returns, with data that is old by then. */
static bool
is_node_lost(const struct mu_core *core, const struct mu_override *override)
{
    const struct mu_state_node *node =
        override->node ? mu_state_find_node_by_name(&core->state, override->node)
                       : NULL;

    return node && (node->state == MU_NODE_STATE_UNCLEAN ||
                    node->state == MU_NODE_STATE_DOWN);
}

/* Tells whether something is still being done with the resource. */
static bool
has_flight(const struct mu_core *core, const struct mu_override *override)
{
    const struct mu_state *state = &core->state;

    return MU_ANY(op, state->pending_ops, state->pending_ops_count,
                  mu_apply_belongs_to(state->config, op->op.resource, override->resource));
}

/* Tells whether anything has happened since the last judgement. */
static bool
is_news(struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    uint64_t seen = state->version * 31 + (uint64_t)state->next_call_id * 17 +
                    state->plan_number * 5 + (state->pending_ops_count << 1) +
                    (mu_core_is_idle(core) ? 1 : 0) + 1;

    /* While a move waits, each TICK can end the wait. */
    seen += core->expiry.move_due.ms != 0 ? (uint64_t)state->time_ms : 0;
    if (seen == core->expiry.seen) {
        return false;
    }
    core->expiry.seen = seen;
    return true;
}

/* The wait ends well before the move would be reported as expired. */
static bool
may_wait(struct mu_core *core, const struct mu_override *move)
{
    if (core->expiry.move_due.ms == 0) {
        core->expiry.move_due = mu_instant_after(core->now, MOVE_WAIT_MS);
    }
    return !mu_instant_is_due(core->expiry.move_due, core->now) &&
           move->until_ms - 2 * AGAIN_MS > core->wall_ms;
}

/* An intention is judged by a plan of its own: the one that is being carried
 * out may be held up by something else that takes long. The promoted role is
 * held until its agents have said, after the promotion, how fit each instance
 * is, and it would stay by that. */
static void
intentions_find(struct endings *endings, const struct mu_overrides *overrides)
{
    struct mu_core *core = endings->core;
    const struct mu_snapshot *snapshot = NULL;
    const struct mu_plan *plan = NULL;
    bool is_idle = mu_core_is_idle(core);
    bool has_waiting = false;

    for (uint32_t i = 0; i < overrides->count; i++) {
        const struct mu_override *one = &overrides->items[i];
        enum mu_intent_progress progress;

        if (!one->is_once || one->until_ms <= core->wall_ms) {
            continue;
        }
        if (is_node_lost(core, one)) {
            end_add(endings, one, "failed: the node was lost");
            continue;
        }
        if (has_flight(core, one)) {
            continue;
        }
        if (!plan) {
            if (!is_news(core)) {
                return;
            }
            snapshot =
                mu_core_make_snapshot(core, &core->scratch, core->wall_ms);
            plan = mu_sched_plan(&core->scratch, snapshot, MU_SCHED_AHEAD);
        }
        if (plan->suspension) {
            return;
        }
        progress = mu_intent_evaluate(&core->scratch, one, snapshot, plan, is_idle);
        if (progress == MU_INTENT_COMPLETE && !is_idle &&
            mu_intent_awaits_plan(&core->scratch, one, snapshot->config, plan)) {
            has_waiting = true;
            progress = may_wait(core, one) ? MU_INTENT_PENDING : progress;
        }
        if (progress == MU_INTENT_COMPLETE) {
            end_add(endings, one,
                    one->kind == MU_OVERRIDE_RESTART ? "has finished its stop phase" : "completed");
        } else if (progress == MU_INTENT_FAILED) {
            end_add(endings, one, "failed: the cluster became idle without completing it");
        }
    }
    if (!has_waiting) {
        core->expiry.move_due = (struct mu_instant){0};
    }
}

static void
propose(const struct endings *endings)
{
    struct mu_core *core = endings->core;
    const struct mu_state *state = &core->state;
    struct mu_body_config config = {.request = --core->expiry.request,
                                    .base_revision = "",
                                    .user = "musterd",
                                    .program = "musterd",
                                    .message = endings->message.data,
                                    .objects_count = endings->count};
    struct mu_text_buffer text;
    struct mu_outbox_entry *owed;
    struct mu_doc *doc;

    if (endings->message.length > MU_CHANGE_TEXT_SIZE_MAX / 2) {
        config.message = mu_text_make(&core->scratch, "%u overrides ended",
                                      endings->count);
    }
    if (mu_doc_parse(state->config_xml, &doc, NULL) < 0) {
        return; /* It is in force, so it has been read before. */
    }
    for (uint32_t i = 0; i < endings->count; i++) {
        const struct mu_doc_element *element =
            mu_doc_find(mu_doc_root(doc), endings->ids[i]);

        if (element) {
            mu_doc_remove(mu_doc_edit(doc, element));
        }
    }
    mu_text_buffer_init(&text, &core->scratch);
    mu_doc_write_pretty(mu_doc_root(doc), 1, &text);
    mu_doc_free(doc);
    config.xml =
        (struct mu_span){(const unsigned char *)text.data, text.length};
    config.base_revision = mu_text_make(&core->scratch, "%lld.%lld",
                                        (long long)state->admin_epoch,
                                        (long long)state->config_epoch);
    owed = mu_outbox_enqueue(
        core, MU_MSG_CONFIG, MU_LANE_CONFIG,
        mu_body_encode(&core->scratch, mu_body_config, &config));
    owed->request = config.request;
    owed->is_request = true;
    owed->deadline = mu_instant_after(core->now, ANSWER_MS);
    core->expiry.hold = mu_instant_after(core->now, AGAIN_MS);
}

void
mu_expiry_consider(struct mu_core *core)
{
    struct endings endings = {.core = core, .config = core->state.config};
    struct mu_overrides overrides;

    core->expiry.due = MU_INSTANT_NEVER;
    if (!may_propose(core) ||
        (core->expiry.config == core->state.config_index + 1 &&
         !core->expiry.has_endings)) {
        return;
    }
    overrides = mu_override_list(&core->scratch, core->state.config);
    core->expiry.config = core->state.config_index + 1;
    core->expiry.has_endings = false;
    for (uint32_t i = 0; i < overrides.count; i++) {
        core->expiry.has_endings = core->expiry.has_endings || overrides.items[i].is_ours;
    }
    endings.ids =
        mu_arena_new(&core->scratch, const char *, overrides.count + 1);
    mu_text_buffer_init(&endings.message, &core->scratch);
    expired_find(&endings, &overrides);
    intentions_find(&endings, &overrides);
    if (endings.count == 0) {
        return;
    }
    if (!mu_instant_is_due(core->expiry.hold, core->now)) {
        core->expiry.due = core->expiry.hold;
        core->expiry.seen = 0;
        return;
    }
    propose(&endings);
}

void
mu_expiry_reset(struct mu_core *core)
{
    core->expiry.hold = (struct mu_instant){0};
    core->expiry.due = MU_INSTANT_NEVER;
    core->expiry.seen = 0;
    core->expiry.move_due = (struct mu_instant){0};
    core->expiry.config = 0;
}
