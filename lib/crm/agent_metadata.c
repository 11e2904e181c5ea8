/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/agent_metadata.h"

#include <string.h>

#include "base/value.h"
#include "base/vec.h"
#include "doc/doc_query.h"

/* Returns whether the cluster itself passes this parameter to a fence agent. */
static bool
is_supplied(const char *name)
{
    return strcmp(name, "plug") == 0 || strcmp(name, "port") == 0 ||
           strcmp(name, "nodename") == 0 || strcmp(name, "action") == 0;
}

static void
parameters_read(struct mu_arena *arena, const struct mu_doc_element *root, bool is_fence,
                struct mu_verify_agent *agent)
{
    MU_VEC(struct mu_verify_parameter) parameters = {0};

    MU_DOC_FOREACH_NAMED(item, mu_doc_first_named(root, "parameters"), "parameter")
    {
        const struct mu_doc_element *content = mu_doc_first_named(item, "content");
        const char *name = mu_doc_get(item, "name");
        const char *value = mu_doc_get(content, "default");
        const char *old_name = mu_doc_get(item, "obsoletes");
        MU_VEC(const char *) options = {0};

        MU_DOC_FOREACH_NAMED(option, content, "option")
        {
            *mu_vec_add(arena, &options) =
                mu_arena_strdup(arena, mu_doc_get_or(option, "value", ""));
        }
        if (name) {
            *mu_vec_add(arena, &parameters) = (struct mu_verify_parameter){
                .name = mu_arena_strdup(arena, name),
                .old_name = old_name ? mu_arena_strdup(arena, old_name) : NULL,
                .type = mu_arena_strdup(arena, mu_doc_get(content, "type")),
                .options = options.items,
                .options_count = options.count,
                /* Neither a parameter with a default nor a deprecated name is required. */
                .is_required = mu_value_bool(mu_doc_get(item, "required"), false) &&
                               !mu_value_bool(mu_doc_get(item, "deprecated"), false) &&
                               (!value || !*value) && !(is_fence && is_supplied(name)),
                .is_unique = mu_value_bool(mu_doc_get(item, "unique"), false) ||
                             mu_doc_get(item, "unique-group"),
            };
        }
    }
    agent->parameters = parameters.items;
    agent->parameters_count = parameters.count;
}

static void
actions_read(struct mu_arena *arena, const struct mu_doc_element *root,
             struct mu_verify_agent *agent)
{
    MU_VEC(struct mu_verify_action) actions = {0};

    MU_DOC_FOREACH_NAMED(item, mu_doc_first_named(root, "actions"), "action")
    {
        const char *name = mu_doc_get(item, "name");

        agent->is_automatic |= mu_value_bool(mu_doc_get(item, "automatic"), false);
        if (name) {
            *mu_vec_add(arena, &actions) = (struct mu_verify_action){
                .name = mu_arena_strdup(arena, name),
                .timeout = mu_arena_strdup(arena, mu_doc_get(item, "timeout")),
                .depth = mu_arena_strdup(arena, mu_doc_get(item, "depth")),
            };
        }
    }
    agent->actions = actions.items;
    agent->actions_count = actions.count;
}

struct mu_verify_agent *
mu_agent_metadata_parse(struct mu_arena *arena, struct mu_span xml, bool is_fence)
{
    struct mu_verify_agent *agent;
    struct mu_doc *doc;

    if (mu_doc_parse(xml, &doc, NULL) < 0) {
        return NULL;
    }
    agent = mu_arena_new(arena, struct mu_verify_agent, 1);
    parameters_read(arena, mu_doc_root(doc), is_fence, agent);
    actions_read(arena, mu_doc_root(doc), agent);
    mu_doc_free(doc);
    return agent;
}
