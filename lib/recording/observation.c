/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "recording/observation.h"

#include <assert.h>

#include "base/field.h"
#include "base/text.h"

static const struct {
    const char *name;
    size_t offset;
} readings[] = {
    {"votes", offsetof(struct mu_readings, votes)},
    {"fencing", offsetof(struct mu_readings, fencing)},
    {"disks", offsetof(struct mu_readings, disks)},
    {"balance", offsetof(struct mu_readings, balance)},
    {"drill", offsetof(struct mu_readings, drill)},
    {"recorder", offsetof(struct mu_readings, recorder)},
    {"machines", offsetof(struct mu_readings, machines)},
};
#define READINGS_COUNT (sizeof(readings) / sizeof(readings[0]))
static_assert(sizeof(struct mu_readings) < READINGS_COUNT * sizeof(void *) + 2 * sizeof(uint64_t),
              "list the new member of struct mu_readings above");

static const json_t **
reading_field_address(struct mu_readings *all, size_t index)
{
    return (void *)((char *)all + readings[index].offset);
}

/* A string that was cut to a size can end inside a character, which JSON cannot hold. */
static json_t *
text_json(const char *text)
{
    json_t *json = text ? json_string(text) : json_null();

    for (size_t length = text ? strlen(text) : 0; !json && length > 0;) {
        json = json_stringn(text, --length);
    }
    return json;
}

json_t *
mu_observation_make_role_json(const struct mu_status_context *context)
{
    return json_pack("{s:i, s:I, s:I, s:b, s:b}", "phase", (int)context->phase, "node_id",
                     (json_int_t)context->node_id, "coordinator", (json_int_t)context->coordinator,
                     "quorate", context->is_quorate, "idle", context->is_idle);
}

static json_t *
tolerance_json(const struct mu_resilience_answer *answer)
{
    return !answer ? json_null()
                   : json_pack("{s:o, s:o, s:I, s:I, s:I, s:I, s:b, s:o*}", "text",
                               text_json(answer->text), "figure", text_json(answer->figure),
                               "tolerates", (json_int_t)answer->tolerates, "nodes",
                               (json_int_t)answer->nodes, "lost_nodes",
                               (json_int_t)answer->lost_nodes, "lost_pairs",
                               (json_int_t)answer->lost_pairs, "current", answer->is_current,
                               "unverified", answer->is_unverified ? json_true() : NULL);
}

json_t *
mu_observation_make_daemon_json(const struct mu_status_context *context)
{
    json_t *splits = json_array();

    for (uint32_t i = 0; context->splits && i < context->splits->count; i++) {
        const struct mu_core_split *split = &context->splits->items[i];

        (void)json_array_append_new(
            splits, json_pack("{s:I, s:I, s:b}", "node_id", (json_int_t)split->node_id, "wall_ms",
                              (json_int_t)split->wall_ms, "needs_review", split->needs_review));
    }
    return json_pack(
        "{s:b, s:o, s:I, s:o, s:o, s:o, s:o, s:{s:I, s:I, s:I}, s:o, s:o, s:o*}", "lease_expired",
        context->is_lease_expired, "trouble", text_json(context->trouble), "outdated_id",
        (json_int_t)context->outdated_id, "unsupported", text_json(context->unsupported), "awaited",
        text_json(context->awaited), "cluster", text_json(context->cluster_name), "splits", splits,
        "takeover", "node_id", (json_int_t)context->takeover.remote_id, "view",
        (json_int_t)context->takeover.view, "wall_ms", (json_int_t)context->takeover.wall_ms,
        "tolerance", tolerance_json(context->outlook), "last_reset", text_json(context->last_reset),
        "substitute_id", context->substitute_id ? json_integer(context->substitute_id) : NULL);
}

struct mu_digest
mu_observation_digest_daemon(const struct mu_status_context *context)
{
    static const struct mu_resilience_answer none;
    const struct mu_resilience_answer *answer = context->outlook ? context->outlook : &none;
    const char *const texts[] = {context->trouble,      context->unsupported, context->awaited,
                                 context->cluster_name, answer->text,         answer->figure,
                                 context->last_reset};
    const uint64_t numbers[] = {context->is_lease_expired,
                                context->outdated_id,
                                context->substitute_id,
                                context->takeover.view,
                                (uint64_t)context->takeover.wall_ms,
                                answer->tolerates,
                                context->takeover.remote_id,
                                answer->nodes,
                                answer->lost_nodes,
                                answer->lost_pairs,
                                answer->is_current};
    struct mu_digest digest = mu_digest_of(numbers, sizeof(numbers));

    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        digest =
            mu_digest_keyed(digest, texts[i] ? texts[i] : "", texts[i] ? strlen(texts[i]) + 1 : 0);
    }
    for (uint32_t i = 0; context->splits && i < context->splits->count; i++) {
        const struct mu_core_split *split = &context->splits->items[i];

        digest =
            mu_digest_join(digest, (struct mu_digest){split->node_id, (uint64_t)split->wall_ms});
        digest = mu_digest_keyed(digest, &split->needs_review, sizeof(split->needs_review));
    }
    return digest;
}

json_t *
mu_observation_make_readings_json(const struct mu_status_context *context, const json_t *known)
{
    struct mu_readings all = context->readings;
    json_t *fields = json_object();

    for (size_t i = 0; i < READINGS_COUNT; i++) {
        const json_t *value = *reading_field_address(&all, i);

        value = value ? value : json_null();
        if (!json_equal(value, json_object_get(known, readings[i].name))) {
            (void)json_object_set_new(fields, readings[i].name, json_deep_copy(value));
        }
    }
    return fields;
}

static const struct mu_resilience_answer *
read_tolerance(const json_t *json, struct mu_arena *arena)
{
    struct mu_resilience_answer *answer = mu_arena_new(arena, struct mu_resilience_answer, 1);
    const char *text = mu_field_text(json, "text");
    const char *figure = mu_field_text(json, "figure");

    if (!text || !figure) {
        return NULL;
    }
    mu_text_format(answer->text, sizeof(answer->text), "%s", text);
    mu_text_format(answer->figure, sizeof(answer->figure), "%s", figure);
    answer->tolerates = (uint32_t)mu_field_number(json, "tolerates");
    answer->nodes = (uint32_t)mu_field_number(json, "nodes");
    answer->lost_nodes = (uint32_t)mu_field_number(json, "lost_nodes");
    answer->lost_pairs = (uint32_t)mu_field_number(json, "lost_pairs");
    answer->is_current = json_is_true(json_object_get(json, "current"));
    answer->is_unverified = json_is_true(json_object_get(json, "unverified"));
    return answer;
}

static const struct mu_core_splits *
read_splits(const json_t *json, struct mu_arena *arena)
{
    struct mu_core_splits *splits = mu_arena_new(arena, struct mu_core_splits, 1);

    while (splits->count < json_array_size(json) && splits->count < MU_MEMBERS_COUNT_MAX) {
        const json_t *split = json_array_get(json, splits->count);

        splits->items[splits->count++] = (struct mu_core_split){
            (uint32_t)mu_field_number(split, "node_id"), mu_field_number(split, "wall_ms"),
            json_is_true(json_object_get(split, "needs_review"))};
    }
    return splits;
}

struct mu_status_context
mu_observation_to_status_context(const json_t *fields, struct mu_arena *arena)
{
    const json_t *takeover = json_object_get(fields, "takeover");
    uint64_t phase = (uint64_t)mu_field_number(fields, "phase");
    struct mu_status_context context = {
        .phase = phase <= MU_CORE_ENDED ? (enum mu_core_phase)phase : MU_CORE_BOOTING,
        .node_id = (uint32_t)mu_field_number(fields, "node_id"),
        .coordinator = (uint32_t)mu_field_number(fields, "coordinator"),
        .is_quorate = json_is_true(json_object_get(fields, "quorate")),
        .is_idle = json_is_true(json_object_get(fields, "idle")),
        .is_lease_expired = json_is_true(json_object_get(fields, "lease_expired")),
        .trouble = mu_field_text(fields, "trouble"),
        .outdated_id = (uint32_t)mu_field_number(fields, "outdated_id"),
        .substitute_id = (uint32_t)mu_field_number(fields, "substitute_id"),
        .unsupported = mu_field_text(fields, "unsupported"),
        .awaited = mu_field_text(fields, "awaited"),
        .last_reset = mu_field_text(fields, "last_reset"),
        .cluster_name = mu_field_text(fields, "cluster"),
        .splits = read_splits(json_object_get(fields, "splits"), arena),
        .takeover = {(uint32_t)mu_field_number(takeover, "node_id"),
                     (uint64_t)mu_field_number(takeover, "view"),
                     mu_field_number(takeover, "wall_ms")},
        .outlook = read_tolerance(json_object_get(fields, "tolerance"), arena)};

    for (size_t i = 0; i < READINGS_COUNT; i++) {
        const json_t *value = json_object_get(fields, readings[i].name);

        *reading_field_address(&context.readings, i) = json_is_null(value) ? NULL : value;
    }
    return context;
}

struct mu_span
mu_observation_encode(const json_t *fields, struct mu_arena *arena)
{
    enum { USUAL_SIZE = 1024 };
    char *text = mu_arena_new(arena, char, USUAL_SIZE);
    size_t size = json_dumpb(fields, text, USUAL_SIZE, JSON_COMPACT);

    if (size > USUAL_SIZE) {
        text = mu_arena_new(arena, char, size);
        (void)json_dumpb(fields, text, size, JSON_COMPACT);
    }
    return (struct mu_span){(unsigned char *)text, size};
}
