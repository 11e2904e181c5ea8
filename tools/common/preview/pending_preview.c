/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/preview/pending_preview.h"

#include <string.h>

#include "base/index.h"
#include "explain/annotate.h"
#include "sched/sched.h"
#include "tools/common/cli/field.h"
#include "tools/common/preview/preview.h"

enum { NAMES_MAX = 3 };

bool
mu_pending_preview_is_needed(const struct mu_plan *plan)
{
    for (uint32_t i = 0; i < plan->nodes_count; i++) {
        if (plan->nodes_before[i].is_unclean) {
            return true;
        }
    }
    for (uint32_t i = 0; i < plan->before_count; i++) {
        if (plan->before[i].is_failed || !plan->before[i].is_managed) {
            return true;
        }
    }
    return false;
}

/* Returns the state of a node of 'change->after' in the plan 'old', or null. */
static const struct mu_plan_node *
find_old_node(const struct mu_pending_preview *change, const struct mu_plan *old, uint32_t node)
{
    for (uint32_t i = 0; node != MU_PLAN_NONE && i < old->nodes_count; i++) {
        if (strcmp(change->before->status->nodes[i].name,
                   change->after->status->nodes[node].name) == 0) {
            return &old->nodes_before[i];
        }
    }
    return NULL;
}

/* Returns whether 'node' must be fenced both with and without the change. */
static bool
is_fencing_due(const struct mu_pending_preview *change, const struct mu_plan *old, uint32_t node)
{
    const struct mu_plan_node *was = find_old_node(change, old, node);

    return change->before->config->options.fencing_enabled &&
           change->after->config->options.fencing_enabled && was && was->is_unclean &&
           change->plan->nodes_before[node].is_unclean;
}

/* Returns an object that maps resources to the node whose fencing they wait for. */
static json_t *
fencing_waits_json(struct mu_arena *arena, const struct mu_pending_preview *change,
                   const struct mu_plan *old)
{
    const struct mu_plan *plan = change->plan;
    const char **nodes = mu_arena_new(arena, const char *, plan->actions_count + 1);
    json_t *waits = json_object();

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *one = &plan->actions[i];

        if (one->kind == MU_ACTION_FENCE && is_fencing_due(change, old, one->node)) {
            nodes[i] = change->after->status->nodes[one->node].name;
        }
    }
    mu_plan_propagate(plan, nodes);
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *one = &plan->actions[i];
        const char *name = one->instance ? one->instance : one->op.resource;

        if (nodes[i] && name && one->task != MU_TASK_MONITOR && one->task != MU_TASK_NOTIFY) {
            /* The promoted role has no instance number. */
            name = one->task == MU_TASK_PROMOTE ? mu_arena_strndup(arena, name, strcspn(name, ":"))
                                                : name;
            (void)json_object_set_new(waits, name, json_string(nodes[i]));
        }
    }
    return waits;
}

static bool
contains_service_change(const json_t *services, const json_t *effect)
{
    static const char *const keys[] = {"service", "promotion", "kind", "from", "to"};
    const size_t count = sizeof(keys) / sizeof(*keys);

    mu_field_foreach_in(one, services)
    {
        size_t k = 0;

        while (k < count &&
               json_equal(json_object_get(one, keys[k]), json_object_get(effect, keys[k]))) {
            k++;
        }
        if (k == count) {
            return true;
        }
    }
    return false;
}

/* 'otherwise' is the node for which a service without an entry in 'waits' waits, or null. */
static void
mark_waiting_services(json_t *services, const json_t *due, const json_t *waits, json_t *otherwise)
{
    json_t *one;
    size_t i;

    json_array_foreach(services, i, one)
    {
        json_t *node = json_object_get(waits, mu_field_text(one, "service"));

        if (contains_service_change(due, one)) {
            (void)json_object_set_new(one, "pending", json_true());
        }
        if (node || otherwise) {
            (void)json_object_set(one, "waits_for_fencing", node ? node : otherwise);
        }
    }
}

static bool
has_token(const char *text, const char *word)
{
    static const char separators[] = " \t\n\"=:";
    size_t length = strlen(word);

    for (const char *at = strstr(text, word); at; at = strstr(at + 1, word)) {
        if ((at == text || strchr(separators, at[-1])) && strchr(separators, at[length])) {
            return true;
        }
    }
    return false;
}

/* Returns whether the change names the resource or a parent, or puts its node in standby. */
static bool
is_affected(const struct mu_pending_preview *change, const struct mu_plan *old,
            const struct mu_plan_placement *one)
{
    const struct mu_config_resource *resources = change->after->config->resources;
    const struct mu_plan_node *was = find_old_node(change, old, one->node);

    for (uint32_t at = one->primitive; at != MU_CONFIG_NONE; at = resources[at].parent) {
        if (has_token(change->difference, resources[at].id)) {
            return true;
        }
    }
    return was && !was->is_standby && change->plan->nodes_before[one->node].is_standby;
}

/* Returns 'names', an array of strings, for a sentence. */
static const char *
list_text(struct mu_arena *arena, const json_t *names)
{
    size_t count = json_array_size(names);
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (size_t i = 0; i < count && i < NAMES_MAX; i++) {
        mu_text_buffer_add(&text, "%s%s", i > 0 ? ", " : "",
                           json_string_value(json_array_get(names, i)));
    }
    if (count > NAMES_MAX) {
        mu_text_buffer_add(&text, " and %zu more", count - NAMES_MAX);
    }
    return text.data;
}

/* Returns why the change does not affect resources yet, or null. */
static const char *
unmanaged_text(struct mu_arena *arena, const struct mu_pending_preview *change,
               const struct mu_plan *old)
{
    json_auto_t *names = json_array();
    const char *text = NULL;
    struct mu_index unmanaged;
    struct mu_index named;

    mu_index_init(&unmanaged, arena);
    mu_index_init(&named, arena);
    for (uint32_t i = 0; i < old->before_count; i++) {
        if (!old->before[i].is_managed) {
            (void)mu_index_add(&unmanaged, old->before[i].resource, i);
        }
    }
    for (uint32_t i = 0; i < change->plan->before_count; i++) {
        const struct mu_plan_placement *one = &change->plan->before[i];

        if (!one->is_managed && mu_index_find(&unmanaged, one->resource) != MU_INDEX_NONE &&
            is_affected(change, old, one) && mu_index_add(&named, one->resource, i)) {
            (void)json_array_append_new(names, json_string(one->resource));
        }
    }
    if (json_array_size(names) > 0) {
        bool is_one = json_array_size(names) == 1;

        text = mu_text_make(arena,
                            "%s %s in maintenance or unmanaged: the cluster does not start, "
                            "stop or move %s until that ends",
                            list_text(arena, names), is_one ? "is" : "are", is_one ? "it" : "them");
    }
    return text;
}

static void
annotate_json_result(struct mu_arena *arena, const struct mu_pending_preview *change,
                     const struct mu_plan *old, json_t *answer)
{
    json_auto_t *due = mu_preview_plan_json(arena, change->before, old);
    json_auto_t *waits = fencing_waits_json(arena, change, old);

    mark_waiting_services(json_object_get(json_object_get(answer, "plan"), "services"),
                          json_object_get(due, "services"), waits, NULL);
    /* These times include the whole first plan, and so its fencing. */
    mark_waiting_services(json_object_get(answer, "services"), json_object_get(due, "services"),
                          waits, json_array_get(json_object_get(answer, "pending_fencing"), 0));
}

void
mu_pending_preview_add_warnings(const struct mu_pending_preview *change, json_t *answer,
                                struct mu_text_buffer *text)
{
    struct mu_arena *arena = text->arena;
    const struct mu_plan *old = mu_annotate_plan(arena, change->before, MU_SCHED_AHEAD);
    const char *deferred = change->difference ? unmanaged_text(arena, change, old) : NULL;
    json_auto_t *nodes = json_array();

    for (uint32_t i = 0; i < change->plan->nodes_count; i++) {
        if (change->plan->nodes_before[i].is_unclean && is_fencing_due(change, old, i)) {
            (void)json_array_append_new(nodes, json_string(change->after->status->nodes[i].name));
        }
    }
    if (json_array_size(nodes) > 0 && change->is_cleanup) {
        deferred = mu_text_make(arena,
                                "failures of resources that might still run on %s remain "
                                "until the fencing has succeeded",
                                list_text(arena, nodes));
    }
    if (json_array_size(nodes) > 0 && answer) {
        (void)json_object_set(answer, "pending_fencing", nodes);
    } else if (json_array_size(nodes) > 0) {
        mu_text_buffer_add(text,
                           "warning: %s must be fenced with or without this change; the plan "
                           "includes that recovery, and its times hold only if fencing succeeds\n",
                           list_text(arena, nodes));
    }
    if (deferred && answer) {
        (void)json_object_set_new(answer, "deferred", json_string(deferred));
    } else if (deferred) {
        mu_text_buffer_add(text, "warning: %s\n", deferred);
    }
    if (answer) {
        annotate_json_result(arena, change, old, answer);
    }
}
