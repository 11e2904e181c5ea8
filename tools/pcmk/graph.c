/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A plan as the <transition_graph> of crm_simulate, and as a picture of it. */

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/classic_writer.h"
#include "tools/pcmk/simulate.h"

/* The name of an action: RESOURCE_TASK_INTERVAL, or that of a point of order.
 */
static const char *
action_key_text(struct mu_arena *arena, const struct mu_action *action)
{
    if (!action->op.resource) {
        return action->name ? action->name : mu_plan_task_name(action->task);
    }
    return mu_text_make(arena, "%s_%s_%" PRId64, action->op.resource,
                        action->op.name ? action->op.name : mu_plan_task_name(action->task),
                        action->op.interval_ms);
}

static bool
is_fencing(const struct mu_action *action)
{
    return action->task == MU_TASK_FENCE_REBOOT || action->task == MU_TASK_FENCE_OFF ||
           action->task == MU_TASK_FENCE_ON;
}

/* The element of an action; readers sort by the ids. */
static struct mu_doc_element *
action_add(struct mu_arena *arena, struct mu_doc_element *parent,
           const struct mu_snapshot *snapshot, const struct mu_plan *plan, uint32_t index)
{
    const struct mu_action *action = &plan->actions[index];
    bool is_pseudo = action->kind == MU_ACTION_PSEUDO;
    struct mu_doc_element *one =
        mu_doc_add(parent, is_pseudo                                    ? "pseudo_event"
                           : action->op.resource && !is_fencing(action) ? "rsc_op"
                                                                        : "crm_event");

    mu_doc_set(one, "id", mu_classic_number(arena, index + 1));
    mu_doc_set(one, "operation",
               is_fencing(action) ? "stonith"
               : action->op.name  ? action->op.name
                                  : mu_plan_task_name(action->task));
    mu_doc_set(one, "operation_key", action_key_text(arena, action));
    if (action->node != MU_PLAN_NONE) {
        const struct mu_status_node *node = &snapshot->status->nodes[action->node];

        mu_doc_set(one, "on_node", node->name);
        mu_doc_set(one, "on_node_uuid", node->id ? node->id : node->name);
    }
    return one;
}

/* Adds the meta attributes that are passed to the agent. */
static void
meta_attributes_add(struct mu_arena *arena, struct mu_doc_element *parent,
                    const struct mu_action *action)
{
    struct mu_doc_element *attributes = mu_doc_add(parent, "attributes");

    mu_doc_set(attributes, "CRM_meta_timeout",
               mu_classic_number(arena, action->timeout_ms - action->extension_ms));
    for (uint32_t i = 0; i < action->meta_count; i++) {
        const struct mu_pair *pair = &action->meta[i];

        mu_doc_set(attributes, mu_text_make(arena, "CRM_meta_%s", pair->name), pair->value);
    }
}

static const char *
duration_text(struct mu_arena *arena, int64_t ms)
{
    return ms % 1000 ? mu_text_make(arena, "%" PRId64 "ms", ms)
                     : mu_text_make(arena, "%" PRId64 "s", ms / 1000);
}

/* Adds the cluster properties that govern the execution of a graph. */
static void
properties_add(struct mu_arena *arena, struct mu_doc_element *root, const struct mu_config *config)
{
    mu_doc_set(root, "cluster-delay", duration_text(arena, config->options.cluster_delay_ms));
    mu_doc_set(root, "stonith-timeout", duration_text(arena, config->options.fencing_timeout_ms));
    mu_doc_set(root, "failed-stop-offset", "INFINITY");
    mu_doc_set(root, "failed-start-offset",
               config->options.start_failure_is_fatal ? "INFINITY" : "1");
    mu_doc_set(root, "batch-limit", mu_classic_number(arena, config->options.batch_limit));
    if (config->options.migration_limit > 0) {
        mu_doc_set(root, "migration-limit",
                   mu_classic_number(arena, config->options.migration_limit));
    }
}

struct mu_doc *
mu_pcmk_graph_make(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                   const struct mu_plan *plan)
{
    struct mu_doc *doc = mu_doc_new("transition_graph");
    struct mu_doc_element *root = mu_doc_edit(doc, mu_doc_root(doc));

    properties_add(arena, root, snapshot->config);
    mu_doc_set(root, "transition_id", mu_pcmk_dialect_choose("0", "1"));
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];
        struct mu_doc_element *synapse = mu_doc_add(root, "synapse");
        struct mu_doc_element *one;
        struct mu_doc_element *inputs;

        mu_doc_set(synapse, "id", mu_classic_number(arena, i));
        one = action_add(arena, mu_doc_add(synapse, "action_set"), snapshot, plan, i);
        if (mu_doc_is(one, "rsc_op")) {
            mu_xml_add(one, "primitive",
                       MU_XML_PAIRS("id", action->op.resource, "long-id", action->instance, "class",
                                    action->agent.class_name, "provider", action->agent.provider,
                                    "type", action->agent.type));
            meta_attributes_add(arena, one, action);
        }
        inputs = mu_doc_add(synapse, "inputs");
        for (uint32_t j = 0; j < action->after_count; j++) {
            (void)action_add(arena, mu_doc_add(inputs, "trigger"), snapshot, plan,
                             action->after[j]);
        }
    }
    return doc;
}

/* Quotes and backslashes of users' names end nothing. */
static void
quoted_add(struct mu_text_buffer *text, const char *word)
{
    mu_text_buffer_append(text, "\"", 1);
    for (; *word; word++) {
        mu_text_buffer_add(text, "%s%c", *word == '"' || *word == '\\' ? "\\" : "", *word);
    }
    mu_text_buffer_append(text, "\"", 1);
}

static void
vertex_add(struct mu_text_buffer *text, const struct mu_snapshot *snapshot,
           const struct mu_action *action)
{
    quoted_add(text,
               mu_text_make(
                   text->arena, "%s%s%s%s", action->task == MU_TASK_CANCEL ? "Cancel " : "",
                   action_key_text(text->arena, action), action->node == MU_PLAN_NONE ? "" : " ",
                   action->node == MU_PLAN_NONE ? "" : snapshot->status->nodes[action->node].name));
}

void
mu_pcmk_graph_write_dot(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
                        struct mu_text_buffer *text)
{
    mu_text_buffer_add(text, " digraph \"g\" {\n");
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        for (uint32_t j = 0; j < action->after_count; j++) {
            vertex_add(text, snapshot, &plan->actions[action->after[j]]);
            mu_text_buffer_add(text, " -> ");
            vertex_add(text, snapshot, action);
            mu_text_buffer_add(text, " [ style = bold]\n");
        }
        vertex_add(text, snapshot, action);
        mu_text_buffer_add(text,
                           " [ style=bold color=\"green\" "
                           "fontcolor=\"%s\"]\n",
                           action->kind == MU_ACTION_PSEUDO ? "orange" : "black");
    }
    mu_text_buffer_add(text, "}\n");
}
