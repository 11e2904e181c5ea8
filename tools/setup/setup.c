/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/setup.h"

#include "base/name_ranges.h"
#include "base/text.h"
#include "base/vec.h"
#include "tools/common/cli/field.h"

enum { NAMES_LENGTH_MAX = 400 };

int
mu_setup_confirm(const struct mu_tool *tool, const char *question)
{
    if (mu_tool_ask(tool, question)) {
        return MU_TOOL_OK;
    }
    (void)mu_tool_fail(tool, "confirmation required; use --yes");
    return MU_TOOL_USAGE;
}

const char *
mu_setup_message_option(struct mu_tool *tool, const char *fallback)
{
    return mu_text_make(&tool->arena, "--message=%s", tool->message ? tool->message : fallback);
}

static bool
runs_on_node(const json_t *resource, const char *node)
{
    const json_t *nodes = json_object_get(resource, "nodes");

    return (node ? mu_field_contains(nodes, node) : json_array_size(nodes) > 0) &&
           mu_field_text_equals(resource, "kind", "primitive") &&
           !mu_field_text(resource, "remote_node");
}

const char *
mu_setup_resources_on(struct mu_tool *tool, const json_t *status, const char *node,
                      bool is_unmanaged)
{
    MU_VEC(const char *) ids = {0};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    mu_field_foreach(one, status, "resources")
    {
        if (runs_on_node(one, node) && mu_field_is_true(one, "managed") != is_unmanaged) {
            mu_text_buffer_add(&text, "%s%s", text.length > 0 ? ", " : "",
                               mu_field_text(one, "id"));
            *mu_vec_add(&tool->arena, &ids) = mu_field_text(one, "id");
        }
    }
    if (text.length > NAMES_LENGTH_MAX) {
        return mu_name_ranges_format(&tool->arena, ids.items, ids.count, NAMES_LENGTH_MAX);
    }
    return text.length > 0 ? text.data : "";
}
