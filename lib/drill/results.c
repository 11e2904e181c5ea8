/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "drill/results.h"

#include "base/array.h"
#include "base/digest.h"
#include "base/text.h"
#include "base/time.h"
#include "drill/drill.h"
#include "drill/json.h"
#include "model/names.h"
#include "model/params.h"

static const int64_t TIME_MAX_MS = (int64_t)1 << 47;

static const char *const check_names[] = {
    "agent", "validate-all", "unit",   "program", "file",   "device",      "mount", "user", "group",
    "port",  "interface",    "locale", "host",    "sysctl", "certificate", "data",  "share"};

static bool
is_failure_or_warning(const json_t *row)
{
    return mu_drill_field_equals(row, "result", "failed") ||
           mu_drill_field_equals(row, "result", "warning");
}

static void
pairs_write(const struct mu_pair *pairs, uint32_t count, struct mu_text_buffer *text)
{
    for (uint32_t i = 0; i < count; i++) {
        if (pairs[i].value && !mu_names_is_secret(pairs[i].name, strlen(pairs[i].name))) {
            mu_text_buffer_add(text, "%s=%s\n", pairs[i].name, pairs[i].value);
        }
    }
}

/* Returns a checksum of the part of the configuration that a result depends on. */
static const char *
resource_definition_digest(const struct mu_config *config, uint32_t resource,
                           struct mu_arena *arena)
{
    const struct mu_config_resource *one = &config->resources[resource];
    const struct mu_params_context context = {.config = config, .resource = resource};
    const char *const parts[] = {one->class_name, one->provider, one->type,
                                 mu_params_meta(&context, "drill-accept", NULL)};
    char *digest = mu_arena_new(arena, char, MU_DIGEST_TEXT_SIZE);
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        mu_text_buffer_add(&text, "%s\n", parts[i] ? parts[i] : "");
    }
    for (; resource != MU_CONFIG_NONE; resource = config->resources[resource].parent) {
        const struct mu_config_blocks *params = &config->resources[resource].params;

        for (uint32_t i = 0; i < params->count; i++) {
            pairs_write(params->blocks[i].pairs, params->blocks[i].pairs_count, &text);
        }
    }
    mu_digest_to_text(mu_digest_of(text.data, text.length), digest);
    return digest;
}

/* Returns a checksum of drill-files. Further files outdate a pass, but cannot cure a finding. */
static const char *
drill_files_digest(const struct mu_config *config, uint32_t resource, struct mu_arena *arena)
{
    const struct mu_params_context context = {.config = config, .resource = resource};
    const char *files = mu_params_meta(&context, "drill-files", NULL);
    char *digest;

    if (!files) {
        return "";
    }
    digest = mu_arena_new(arena, char, MU_DIGEST_TEXT_SIZE);
    mu_digest_to_text(mu_digest_of(files, strlen(files)), digest);
    return digest;
}

static const char *
check_names_join(const json_t *test, struct mu_arena *arena)
{
    const json_t *checks = json_object_get(test, "checks");
    struct mu_text_buffer names;

    mu_text_buffer_init(&names, arena);
    for (size_t i = 0;
         is_failure_or_warning(test) && i < sizeof(check_names) / sizeof(check_names[0]); i++) {
        for (size_t k = 0; k < json_array_size(checks); k++) {
            const json_t *check = json_array_get(checks, k);

            if (mu_drill_field_equals(check, "check", check_names[i]) &&
                mu_drill_field_equals(check, "result", mu_drill_get_text(test, "result"))) {
                mu_text_buffer_add(&names, "%s%s", names.length ? ", " : "", check_names[i]);
                break;
            }
        }
    }
    return names.data;
}

void
mu_drill_results_add(json_t *table, const json_t *test, const struct mu_snapshot *snapshot,
                     struct mu_arena *arena)
{
    const char *resource = mu_drill_get_text(test, "resource");
    const char *node = mu_drill_get_text(test, "node");
    uint32_t index = mu_config_find_resource(snapshot->config, resource);

    mu_field_set(table, mu_text_make(arena, "%s %s", resource, node),
                 json_pack("{s:s, s:s, s:s, s:s*, s:I, s:s, s:b, s:b, s:s}", "resource", resource,
                           "node", node, "result", mu_drill_get_text(test, "result"), "checks",
                           check_names_join(test, arena), "at", (json_int_t)snapshot->now_ms,
                           "definition", resource_definition_digest(snapshot->config, index, arena),
                           "compared", *mu_drill_get_text(test, "compared_with") != '\0', "fatal",
                           mu_field_is_true(test, "fatal"), "files",
                           drill_files_digest(snapshot->config, index, arena)));
}

static bool
is_row_valid(const json_t *row)
{
    return mu_field_number(row, "at") > 0 && mu_field_number(row, "at") < TIME_MAX_MS &&
           mu_field_number(row, "serial") < TIME_MAX_MS;
}

/* Returns whether the test of 'row' could not have repeated the finding 'old'. */
static bool
is_less_thorough(const json_t *row, const json_t *old)
{
    return mu_drill_field_equals(row, "result", "not tested") ||
           (mu_drill_field_equals(old, "result", "failed") && mu_field_is_true(old, "compared") &&
            !mu_field_is_true(row, "compared") && !mu_drill_field_equals(row, "result", "none") &&
            mu_drill_field_equals(row, "definition", mu_drill_get_text(old, "definition")));
}

static bool
is_change(const json_t *row, const json_t *old)
{
    static const char *const fields[] = {"result", "checks", "definition", "files"};

    if (!old) {
        return is_failure_or_warning(row);
    }
    return !is_less_thorough(row, old) &&
           MU_ANY(field, fields, MU_COUNT(fields),
                  !mu_drill_field_equals(row, *field, mu_drill_get_text(old, *field)));
}

bool
mu_drill_results_has_change(json_t *rows, const json_t *table)
{
    const char *key;
    json_t *row;

    json_object_foreach(rows, key, row)
    {
        if (is_change(row, json_object_get(table, key))) {
            return true;
        }
    }
    return false;
}

void
mu_drill_results_record(json_t *table, json_t *rows)
{
    const char *key;
    json_t *row;

    json_object_foreach(rows, key, row)
    {
        const json_t *old = json_object_get(table, key);
        int64_t serial = mu_field_number(old, "serial") + 1;
        int64_t at_ms = mu_field_number(row, "at");

        if (is_row_valid(row) && !(is_failure_or_warning(old) && is_less_thorough(row, old))) {
            mu_field_set(row, "serial", json_integer(serial > at_ms ? serial : at_ms));
            mu_field_set(table, key, json_incref(row));
        }
    }
}

bool
mu_drill_results_merge(json_t *table, json_t *other)
{
    bool is_changed = false;
    const char *key;
    json_t *row;

    json_object_foreach(other, key, row)
    {
        if (is_row_valid(row) && mu_field_number(row, "serial") >
                                     mu_field_number(json_object_get(table, key), "serial")) {
            mu_field_set(table, key, json_incref(row));
            is_changed = true;
        }
    }
    return is_changed;
}

static bool
has_started_since(const struct mu_state *state, const struct mu_state_node *node, const json_t *row)
{
    const struct mu_state_history *last = mu_state_find_history(
        state, &(struct mu_state_history){.node_id = node->id,
                                          .op.resource = mu_drill_get_text(row, "resource"),
                                          .slot = MU_SLOT_LAST});

    return last && mu_names_is_among(last->op.name, "start promote migrate_from") &&
           last->status == MU_OP_STATUS_DONE && last->rc == MU_RC_OK &&
           last->changed_ms > mu_field_number(row, "at");
}

bool
mu_drill_results_expire(json_t *table, const struct mu_state *state)
{
    bool is_changed = false;
    const char *key;
    json_t *row;
    void *next;

    json_object_foreach_safe(table, next, key, row)
    {
        const struct mu_state_node *node =
            mu_state_find_node_by_name(state, mu_drill_get_text(row, "node"));

        if (!node || mu_config_find_resource(state->config, mu_drill_get_text(row, "resource")) ==
                         MU_CONFIG_NONE) {
            (void)json_object_del(table, key);
            is_changed = true;
        } else if (mu_drill_field_equals(row, "result", "failed") &&
                   has_started_since(state, node, row)) {
            mu_drill_set_text(row, "result", "outdated");
            mu_field_set(row, "serial", json_integer(mu_field_number(row, "serial") + 1));
            is_changed = true;
        }
    }
    return is_changed;
}

static json_t *
time_to_json(int64_t wall_ms)
{
    char text[MU_TIME_SIZE];

    mu_time_format(wall_ms, text);
    return json_string(text);
}

static void
count_increment(json_t *counts, const char *name)
{
    if (json_object_get(counts, name)) {
        mu_field_set(counts, name, json_integer(mu_field_number(counts, name) + 1));
    }
}

/* A node was added since, or a drill was limited to other nodes. */
static bool
has_untested_node(const json_t *table, const struct mu_config *config, uint32_t resource,
                  struct mu_arena *arena)
{
    for (uint32_t i = 0; i < config->nodes_count; i++) {
        const struct mu_config_node *node = &config->nodes[i];

        if ((node->kind == MU_NODE_MEMBER ||
             (node->connection != MU_CONFIG_NONE && node->remote_kind != MU_REMOTE_KIND_BUNDLE)) &&
            !json_object_get(
                table, mu_text_make(arena, "%s %s", config->resources[resource].id, node->name))) {
            return true;
        }
    }
    return false;
}

json_t *
mu_drill_results_summarize(json_t *table, const struct mu_config *config, struct mu_arena *arena)
{
    const char **definitions = mu_arena_new(arena, const char *, config->resources_count + 1);
    const char **files = mu_arena_new(arena, const char *, config->resources_count + 1);
    json_t *counts = json_pack("{s:i, s:i, s:i, s:i, s:i, s:i}", "failed", 0, "warning", 0,
                               "outdated", 0, "not tested", 0, "partly tested", 0, "passed", 0);
    json_t *findings = json_array();
    int64_t oldest_ms = INT64_MAX;
    const char *key;
    json_t *row;

    json_object_foreach(table, key, row)
    {
        uint32_t index = mu_config_find_resource(config, mu_drill_get_text(row, "resource"));
        int64_t at_ms = mu_field_number(row, "at");

        if (index == MU_CONFIG_NONE) {
            continue;
        }
        if (!definitions[index]) {
            definitions[index] = resource_definition_digest(config, index, arena);
            files[index] = drill_files_digest(config, index, arena);
        }
        oldest_ms = at_ms < oldest_ms ? at_ms : oldest_ms;
        if ((!mu_drill_field_equals(row, "definition", definitions[index]) ||
             (!is_failure_or_warning(row) && !mu_drill_field_equals(row, "files", files[index]))) &&
            !mu_drill_field_equals(row, "result", "none")) {
            count_increment(counts, "outdated");
            continue;
        }
        count_increment(counts, mu_drill_get_text(row, "result"));
        if (is_failure_or_warning(row)) {
            (void)json_array_append_new(
                findings,
                json_pack("{s:s, s:s, s:s, s:s, s:o, s:b}", "resource", config->resources[index].id,
                          "node", mu_drill_get_text(row, "node"), "result",
                          mu_drill_get_text(row, "result"), "text",
                          mu_drill_get_text(row, "checks"), "at", time_to_json(at_ms), "fatal",
                          mu_field_is_true(row, "fatal")));
        }
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (mu_drill_covers_resource(config, i) &&
            (!definitions[i] || has_untested_node(table, config, i, arena))) {
            count_increment(counts, "not tested");
        }
    }
    if (oldest_ms == INT64_MAX) {
        json_decref(counts);
        json_decref(findings);
        return NULL;
    }
    return json_pack("{s:o, s:o, s:o}", "at", time_to_json(oldest_ms), "counts", counts, "findings",
                     findings);
}
