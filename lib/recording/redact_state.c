/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Removes the secrets from a checkpoint. */

#include "model/params.h"
#include "recording/redact_private.h"
#include "replica/earlier.h"
#include "wire/delta.h"

enum { ALL, RESTART, NONPRIVATE, DIGESTS_COUNT };

struct digests {
    char texts[DIGESTS_COUNT][MU_DIGEST_TEXT_SIZE];
};

static struct digests
compute_digests(const struct mu_state *state, uint32_t node_id, struct mu_op op,
                const struct mu_state_parts *parts, struct mu_arena *arena)
{
    struct mu_params_context context = {.config = state->config, .now_ms = state->wall_ms};
    struct digests digests = {0};
    struct mu_params params;

    context.resource =
        state->config ? mu_state_find_primitive(state->config, op.resource) : MU_CONFIG_NONE;
    if (context.resource == MU_CONFIG_NONE) {
        return digests;
    }
    context.node = mu_state_node_status(state, node_id, arena);
    mu_params_resolve_values(arena, &context, op.name, op.interval_ms, &params);
    mu_params_digest(&params, digests.texts[ALL]);
    if (mu_state_has_parts(parts)) {
        mu_params_digest_restart(&params, parts->restart_params, digests.texts[RESTART]);
        mu_params_digest_nonprivate(&params, parts->private_params, digests.texts[NONPRIVATE]);
    }
    return digests;
}

void
mu_redact_digests(struct mu_redaction *redaction, uint32_t node_id, struct mu_op op,
                  const char **digest, struct mu_state_parts *parts)
{
    const char **recorded[] = {digest, &parts->restart_digest, &parts->nonprivate_digest};
    struct mu_arena *kept = redaction->digests.arena;
    struct digests original;
    struct digests masked;
    struct mu_arena arena;

    mu_arena_init(&arena, SIZE_MAX / 2);
    original = compute_digests(&redaction->original->state, node_id, op, parts, &arena);
    masked = compute_digests(&redaction->copy->state, node_id, op, parts, &arena);
    mu_arena_done(&arena);
    for (size_t i = 0; i < DIGESTS_COUNT; i++) {
        uint32_t index;

        /* Kept, because the configuration can change while an operation runs. */
        if (strcmp(original.texts[i], masked.texts[i]) != 0 &&
            mu_index_find(&redaction->digests, original.texts[i]) == MU_INDEX_NONE) {
            (void)mu_index_add(&redaction->digests, mu_arena_strdup(kept, original.texts[i]),
                               (uint32_t)redaction->masked_digests.count);
            *mu_vec_add(kept, &redaction->masked_digests) = mu_arena_strdup(kept, masked.texts[i]);
        }
        index = mu_index_find(&redaction->digests, *recorded[i]);
        if (index < redaction->masked_digests.count) {
            *recorded[i] = redaction->masked_digests.items[index];
        }
    }
}

static void
mask_pairs(struct mu_redaction *redaction, struct mu_pair *pairs, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        pairs[i].value = mu_masker_mask_value(redaction->masker, pairs[i].name, pairs[i].value,
                                              &redaction->scratch);
    }
}

/* Keeps the content of as many revisions as an explanation reads. */
static void
mask_revisions(struct mu_redaction *redaction, struct mu_state *state)
{
    struct mu_arena *scratch = &redaction->scratch;
    struct mu_span original = redaction->original->state.config_xml;
    struct mu_span masked = state->config_xml;
    size_t size = 0;

    for (uint32_t i = state->revisions.count; i-- > 0;) {
        struct mu_revision *revision = &state->revisions.items[i];
        struct mu_span delta = revision->delta;
        struct mu_span newer = masked;

        mu_redact_text(redaction, &revision->author.message);
        revision->delta = (struct mu_span){0};
        if (delta.size == 0 || size > MU_EARLIER_SIZE_MAX) {
            continue;
        }
        if (mu_delta_apply(scratch, original, delta, MU_CONFIG_SIZE_MAX, &original) < 0) {
            size = SIZE_MAX;
            continue;
        }
        size += original.size;
        masked = mu_masker_mask_xml(redaction->masker, original, scratch);
        revision->delta = mu_delta_make(scratch, newer, masked);
    }
}

static void
mask_proposal(struct mu_redaction *redaction, struct mu_state *state)
{
    struct mu_state_proposal *proposal = &state->proposal;
    struct mu_arena *scratch = &redaction->scratch;

    if (!proposal->is_present || proposal->is_jobs) {
        return;
    }
    mu_redact_text(redaction, &proposal->author.message);
    proposal->xml = mu_masker_mask_xml(redaction->masker, proposal->xml, scratch);
    proposal->kept = mu_masker_mask_xml(redaction->masker, proposal->kept, scratch);
    if (proposal->former.size > 0) {
        proposal->former = mu_delta_make(
            scratch, proposal->kept.size > 0 ? proposal->kept : proposal->xml, state->config_xml);
    }
}

static void
mask_status(struct mu_redaction *redaction, struct mu_state *state)
{
    struct mu_state_history_cursor cursor = {0};
    struct mu_state_history *row;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        mask_pairs(redaction, state->nodes[i].attributes, state->nodes[i].attributes_count);
        mu_redact_text(redaction, &state->nodes[i].remote.failure);
    }
    mask_pairs(redaction, state->user_values, state->user_values_count);
    for (uint32_t i = 0; i < state->damped_count; i++) {
        struct mu_state_damped *one = &state->damped[i];

        one->value =
            mu_masker_mask_value(redaction->masker, one->name, one->value, &redaction->scratch);
    }
    for (uint32_t i = 0; i < state->tickets_count; i++) {
        mask_pairs(redaction, state->tickets[i].attributes, state->tickets[i].attributes_count);
    }
    for (uint32_t i = 0; i < state->fences_count; i++) {
        mu_redact_text(redaction, &state->fences[i].failure.text);
        mu_redact_text(redaction, &state->fences[i].obstacle.text);
        mu_redact_text(redaction, &state->fences[i].cause_resource);
        mu_redact_text(redaction, &state->fences[i].cause);
        if (state->fences[i].client) {
            mu_redact_text(redaction, &state->fences[i].client);
        }
    }
    for (uint32_t i = 0; i < state->actions_count; i++) {
        mu_redact_action(redaction, &state->actions[i]);
    }
    while ((row = mu_state_next_history(state, &cursor))) {
        mu_redact_text(redaction, &row->exit_reason);
        mu_redact_digests(redaction, row->node_id, row->op, &row->params_digest, &row->parts);
    }
}

void
mu_redact_action(struct mu_redaction *redaction, struct mu_state_action *action)
{
    for (uint32_t i = 0; action->kind == MU_ACTION_FENCE && i < action->meta_count; i++) {
        mu_redact_text(redaction, &action->meta[i].value);
    }
}

struct mu_span
mu_redact_state(struct mu_redaction *redaction)
{
    const struct mu_state *original = &redaction->original->state;
    struct mu_state *state = &redaction->copy->state;
    struct mu_arena *scratch = &redaction->scratch;
    struct mu_span xml = mu_masker_mask_xml(redaction->masker, original->config_xml, scratch);

    if (mu_state_decode(state, mu_state_encode(original, scratch)) < 0 ||
        (original->config && mu_state_set_config(state, xml, NULL) < 0)) {
        return (struct mu_span){0};
    }
    mask_revisions(redaction, state);
    mask_proposal(redaction, state);
    mask_status(redaction, state);
    mu_redact_job_table(redaction, state);
    return mu_state_encode(state, scratch);
}
