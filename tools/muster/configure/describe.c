/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describe: prints the table of lib/model/option.def, for users and for generated forms. */

#include <jansson.h>
#include <string.h>

#include "model/option.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/muster/commands.h"

static const char *const scopes[] = {
    [MU_SCOPE_CLUSTER] = "cluster",     [MU_SCOPE_RESOURCE] = "resource",
    [MU_SCOPE_OPERATION] = "operation", [MU_SCOPE_NODE] = "node",
    [MU_SCOPE_DEVICE] = "device",
};

/* As in muster-properties(7). */
static const char *const types[] = {
    [MU_OPTION_BOOL] = "boolean",      [MU_OPTION_INTEGER] = "integer",
    [MU_OPTION_COUNT] = "count",       [MU_OPTION_SCORE] = "score",
    [MU_OPTION_DURATION] = "duration", [MU_OPTION_PERCENT] = "percentage",
    [MU_OPTION_WORD] = "enumeration",  [MU_OPTION_QUORUM] = "enumeration",
    [MU_OPTION_ROLE] = "enumeration",  [MU_OPTION_ON_FAIL] = "enumeration",
    [MU_OPTION_TEXT] = "string",
};

static json_t *
row_build(const struct mu_option *option, const char *name)
{
    json_t *choices = json_array();
    bool is_obeyed = mu_option_is_obeyed(option);

    for (const char *word = option->words; word && *word; word += *word == ' ') {
        size_t length = strcspn(word, " ");

        (void)json_array_append_new(choices, json_stringn(word, length));
        word += length;
    }
    return json_pack("{s:s, s:s, s:s?, s:s, s:s?, s:o, s:s, s:s, s:b}", "scope",
                     scopes[option->scope], "name", name, "old_name", option->old_name, "type",
                     types[option->type], "default", option->default_value, "choices", choices,
                     "help", option->help, "effect",
                     !is_obeyed        ? "none"
                     : *option->obeyer ? "obeyed"
                                       : "informational",
                     "clones_only", option->is_for_clones);
}

/* Adds one row, or one for each action if the option's name stands for several. */
static void
rows_add(struct mu_arena *arena, json_t *rows, const struct mu_option *option)
{
    const char *hole = strstr(option->name, "%s");

    if (!hole) {
        (void)json_array_append_new(rows, row_build(option, option->name));
        return;
    }
    for (const char *action = mu_option_device_actions; *action; action += *action == ' ') {
        int length = (int)strcspn(action, " ");
        const char *name = mu_text_make(arena, "%.*s%.*s%s", (int)(hole - option->name),
                                        option->name, length, action, hole + 2);

        (void)json_array_append_new(rows, row_build(option, name));
        action += length;
    }
}

static void
row_print(const json_t *row)
{
    const char *value = mu_field_text(row, "default");
    const json_t *choices = json_object_get(row, "choices");

    mu_output_format("%s %s (%s", mu_field_text(row, "scope"), mu_field_text(row, "name"),
                     json_array_size(choices) > 0 ? "" : mu_field_text(row, "type"));
    for (size_t i = 0; i < json_array_size(choices); i++) {
        mu_output_format("%s%s", i > 0 ? "|" : "", json_string_value(json_array_get(choices, i)));
    }
    mu_output_format("%s%s%s): %s\n", value ? ", default " : "", value ? value : "",
                     mu_field_text_equals(row, "effect", "none") ? ", no effect" : "",
                     mu_field_text(row, "help"));
}

int
mu_muster_describe_options(struct mu_tool *tool, int argc, char **argv)
{
    json_auto_t *rows = json_array();
    int code = MU_TOOL_OK;

    for (size_t scope = 0; scope < sizeof(scopes) / sizeof(scopes[0]); scope++) {
        const struct mu_option *option = NULL;

        while ((argc == 0 || strcmp(argv[0], scopes[scope]) == 0) &&
               (option = mu_option_next((enum mu_option_scope)scope, option))) {
            rows_add(&tool->arena, rows, option);
        }
    }
    if (json_array_size(rows) == 0) {
        code = mu_error_invalid_value(tool, argv[0], "the scope",
                                      "cluster, resource, operation, node or device");
    } else if (!mu_tool_answer(tool, json_pack("{s:O}", "options", rows))) {
        for (size_t i = 0; i < json_array_size(rows); i++) {
            row_print(json_array_get(rows, i));
        }
    }
    return code;
}
