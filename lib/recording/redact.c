/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "recording/redact.h"

#include <errno.h>

#include "recording/observation.h"
#include "recording/redact_private.h"
#include "replica/difference.h"

static void
mask_config(struct mu_redaction *redaction, struct mu_body_config *body)
{
    struct mu_span xml = {0};

    /* A difference that does not fit is refused, and so is an empty configuration. */
    if (mu_difference_reconstruct_config(&redaction->original->state, body, &redaction->scratch,
                                         &xml, NULL) < 0) {
        xml = (struct mu_span){0};
    }
    body->is_difference = false;
    body->base = body->whole = (struct mu_digest){0};
    body->xml = mu_masker_mask_xml(redaction->masker, xml, &redaction->scratch);
    mu_redact_text(redaction, &body->message);
}

static void
mask_decide(struct mu_redaction *redaction, struct mu_body_decide *body)
{
    for (uint32_t i = 0; i < body->actions_count; i++) {
        mu_redact_action(redaction, &body->actions[i]);
    }
}

static void
mask_result(struct mu_redaction *redaction, struct mu_body_result *body)
{
    const struct mu_pending_op *pending =
        mu_state_find_pending_op(&redaction->original->state, body->op_id);

    mu_redact_text(redaction, &body->result.reason);
    if (pending) {
        mu_redact_digests(redaction, pending->node_id, pending->op, &body->params_digest,
                          &body->parts);
    }
}

static void
mask_recurring(struct mu_redaction *redaction, struct mu_body_recurring *body)
{
    mu_redact_text(redaction, &body->result.reason);
}

static void
mask_request(struct mu_redaction *redaction, struct mu_body_request *body)
{
    body->value =
        mu_masker_mask_value(redaction->masker, body->name, body->value, &redaction->scratch);
    mu_redact_text(redaction, &body->message);
}

static void
mask_links(struct mu_redaction *redaction, struct mu_body_links *body)
{
    for (uint32_t i = 0; i < body->entries_count; i++) {
        mu_redact_text(redaction, &body->entries[i].reason);
    }
}

/* A body that cannot be decoded has no effect, like an empty one. */
#define DEFINE_RECODE(name) \
    static struct mu_span recode_##name(struct mu_redaction *redaction, struct mu_span bytes) \
    { \
        struct mu_body_##name body = {0}; \
\
        if (!mu_body_decode(&redaction->scratch, bytes, mu_body_##name, &body)) { \
            return (struct mu_span){0}; \
        } \
        mask_##name(redaction, &body); \
        return mu_body_encode(&redaction->scratch, mu_body_##name, &body); \
    }
DEFINE_RECODE(config)
DEFINE_RECODE(decide)
DEFINE_RECODE(result)
DEFINE_RECODE(recurring)
DEFINE_RECODE(request)
DEFINE_RECODE(links)

static struct mu_span
mask_message(struct mu_redaction *redaction, const struct mu_applied_message *message)
{
    switch (message->type) {
    case MU_MSG_CONFIG:
        return mu_difference_encode(&redaction->copy->state,
                                    recode_config(redaction, message->body), &redaction->scratch);
    case MU_MSG_DECIDE:
        return recode_decide(redaction, message->body);
    case MU_MSG_RESULT:
        return recode_result(redaction, message->body);
    case MU_MSG_RECURRING:
        return recode_recurring(redaction, message->body);
    case MU_MSG_REQUEST:
        return recode_request(redaction, message->body);
    case MU_MSG_LINKS:
        return recode_links(redaction, message->body);
    case MU_MSG_JOBS:
        return mu_redact_job_message(redaction, message->body);
    case MU_MSG_VIEW:
    case MU_MSG_SYNCED:
    case MU_MSG_PROMISED:
    case MU_MSG_TICK:
    case MU_MSG_STORED:
    case MU_MSG_EXTEND:
    case MU_MSG_RESULTS:      /* Recorded one by one. */
        return message->body; /* No user and no agent writes into these. */
    case MU_MSG_HELLO:
    case MU_MSG_EXCLUDE:
    case MU_MSG_SNAPSHOT:
    case MU_MSG_LOAD:
    case MU_MSG_LOADS:
        break;
    }
    return (struct mu_span){0};
}

static struct mu_span
mask_observation(struct mu_redaction *redaction, struct mu_span bytes)
{
    json_t *fields = json_loadb((const char *)bytes.data, bytes.size, 0, NULL);
    struct mu_arena *scratch = &redaction->scratch;
    MU_VEC(void *) left = {0};

    *mu_vec_add(scratch, &left) = fields;
    while (left.count > 0) {
        json_t *one = left.items[--left.count];
        const char *text = json_string_value(one);

        for (size_t i = 0; i < json_array_size(one); i++) {
            *mu_vec_add(scratch, &left) = json_array_get(one, i);
        }
        for (void *at = json_object_iter(one); at; at = json_object_iter_next(one, at)) {
            *mu_vec_add(scratch, &left) = json_object_iter_value(at);
        }
        if (text && strchr(text, ' ')) { /* A message, and not a name. */
            mu_redact_text(redaction, &text);
            (void)json_string_set(one, text);
        }
    }
    bytes = mu_observation_encode(fields, scratch);
    json_decref(fields);
    return bytes;
}

static bool
has_diverged(const struct mu_state *a, const struct mu_state *b)
{
    return a->version != b->version || a->next_op_id != b->next_op_id ||
           a->proposal.is_present != b->proposal.is_present ||
           a->job_entries_count != b->job_entries_count ||
           a->jobs.jobs_count != b->jobs.jobs_count || a->jobs.next_job != b->jobs.next_job;
}

static int
emit_masked_entry(struct mu_redaction *redaction, const struct mu_entry *entry,
                  struct mu_errbuf *err)
{
    mu_entry_write(&redaction->output, entry);
    if (entry->type != MU_ENTRY_DIGEST && mu_player_apply_entry(redaction->copy, entry, NULL) < 0) {
        mu_errbuf_set(err, "the configuration is not valid without its secrets");
        return -EBADMSG;
    }
    return 0;
}

static int
redact_entry(struct mu_redaction *redaction, const struct mu_entry *entry, struct mu_errbuf *err)
{
    const struct mu_state *copy = &redaction->copy->state;
    struct mu_entry masked = *entry;
    int rc;

    if (entry->type == MU_ENTRY_MESSAGE) {
        masked.message.body = mask_message(redaction, &entry->message);
    } else if (entry->type == MU_ENTRY_OBSERVATION) {
        masked.bytes = mask_observation(redaction, entry->bytes);
    } else if (entry->type == MU_ENTRY_DIGEST) {
        masked.digest = mu_state_digest(copy, &redaction->scratch);
    }
    rc = mu_player_apply_entry(redaction->original, entry, err);
    if (rc == 0 && entry->type != MU_ENTRY_CHECKPOINT) {
        rc = emit_masked_entry(redaction, &masked, err);
    }
    if (rc == 0 &&
        (entry->type == MU_ENTRY_CHECKPOINT || has_diverged(&redaction->original->state, copy))) {
        masked.type = MU_ENTRY_CHECKPOINT;
        masked.bytes = mu_redact_state(redaction);
        rc = emit_masked_entry(redaction, &masked, err);
    }
    return rc;
}

int
mu_redact_segment(struct mu_masker *masker, struct mu_span entries, struct mu_arena *arena,
                  struct mu_redacted *ret_copy, struct mu_errbuf *err)
{
    struct mu_redaction redaction = {
        .masker = masker, .original = mu_player_new(arena), .copy = mu_player_new(arena)};
    struct mu_reader reader;
    struct mu_entry entry;
    int rc = 0;

    *ret_copy = (struct mu_redacted){0};
    mu_writer_init(&redaction.output, arena);
    mu_index_init(&redaction.digests, arena);
    mu_arena_init(&redaction.scratch, SIZE_MAX / 2);
    mu_reader_init(&reader, entries);
    while (rc == 0 && mu_entry_read(&reader, &entry)) {
        rc = redact_entry(&redaction, &entry, err);
        ret_copy->entries = rc == 0 ? mu_writer_get(&redaction.output) : ret_copy->entries;
        ret_copy->failed_ms = entry.wall_ms;
        mu_arena_reset(&redaction.scratch);
    }
    if (reader.has_failed) {
        mu_errbuf_set(err, "an entry is invalid");
        rc = -EBADMSG;
    }
    mu_arena_done(&redaction.scratch);
    mu_player_done(redaction.original);
    mu_player_done(redaction.copy);
    return rc;
}
