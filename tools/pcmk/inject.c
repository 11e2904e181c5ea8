/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/pcmk/inject.h"

#include <inttypes.h>
#include <string.h>

#include "cib/cib_update.h"
#include "doc/doc_child.h"
#include "model/cib_pacemaker3.h"
#include "model/config.h"
#include "model/names.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/classic_writer.h"

static struct mu_doc_element *
root_of(struct mu_pcmk_simulation *simulation)
{
    return mu_doc_edit(simulation->doc, mu_doc_root(simulation->doc));
}

/* Sets attributes; null values are left out. */
static void
attributes_set(struct mu_pcmk_simulation *simulation, struct mu_doc_element *element,
               const char *const *pairs)
{
    for (; pairs[0]; pairs += 2) {
        if (pairs[1] && !mu_doc_attribute_equals(element, pairs[0], pairs[1])) {
            mu_doc_set(element, pairs[0], pairs[1]);
            simulation->is_touched = true;
        }
    }
}

/* Returns the first child 'name'. A missing one is added, with 'id' unless that
 * is null. */
static struct mu_doc_element *
child_find_or_add(struct mu_doc_element *parent, const char *name, const char *id)
{
    struct mu_doc_element *part = mu_doc_first_named(parent, name);

    return part ? part : mu_doc_ensure_child(parent, name, id);
}

/* Advances the version as one update of the CIB does, if anything changed. */
static void
cib_version_bump(struct mu_pcmk_simulation *simulation, bool is_configuration)
{
    struct mu_doc_element *cib = root_of(simulation);
    const char *counter = is_configuration ? "epoch" : "num_updates";

    if (!simulation->is_touched) {
        return;
    }
    mu_cib_update_counter_set(cib, counter, mu_cib_update_counter_get(cib, counter, 0) + 1);
    if (is_configuration) {
        mu_cib_update_counter_set(cib, "num_updates", 0);
    }
    simulation->is_touched = false;
    simulation->has_changed = true;
}

bool
mu_pcmk_inject_parse_op_spec(struct mu_arena *arena, const char *text,
                             struct mu_pcmk_operation *ret_operation)
{
    char *words = mu_arena_strdup(arena, text);
    char *parts[4]; /* From the end: ids may contain underscores. */
    int64_t rc;

    for (size_t i = 0; i < 4; i++) {
        parts[i] = strrchr(words, "=@__"[i]);
        if (!parts[i]) {
            return false;
        }
        *parts[i]++ = '\0';
    }
    *ret_operation =
        (struct mu_pcmk_operation){.resource = words, .task = parts[3], .node = parts[1]};
    if (mu_names_is_among(parts[3], "to from") && strrchr(words, '_') &&
        strcmp(strrchr(words, '_'), "_migrate") == 0) {
        ret_operation->task = mu_text_make(arena, "migrate_%s", parts[3]);
        *strrchr(words, '_') = '\0';
    }
    if (mu_text_parse_int64(parts[2], &ret_operation->interval_ms) ||
        mu_text_parse_int64(parts[0], &rc) || rc < 0 || rc > UINT8_MAX) {
        return false;
    }
    ret_operation->rc = (int32_t)rc;
    return true;
}

void
mu_pcmk_inject_quorum(struct mu_pcmk_simulation *simulation, const char *value)
{
    attributes_set(simulation, root_of(simulation), MU_XML_PAIRS("have-quorum", value));
    cib_version_bump(simulation, false);
}

void
mu_pcmk_inject_watchdog(struct mu_pcmk_simulation *simulation, const char *value)
{
    struct mu_doc_element *options = child_find_or_add(
        child_find_or_add(root_of(simulation), "configuration", NULL), "crm_config", NULL);
    struct mu_doc_element *pair =
        mu_doc_edit(simulation->doc, mu_xml_search(options, NULL, "name", "have-watchdog"));

    if (!pair) {
        pair = mu_doc_ensure_child(
            mu_doc_ensure_child(options, "cluster_property_set", "cib-bootstrap-options"), "nvpair",
            "cib-bootstrap-options-have-watchdog");
    }
    attributes_set(simulation, pair, MU_XML_PAIRS("name", "have-watchdog", "value", value));
    cib_version_bump(simulation, true);
}

void
mu_pcmk_inject_ticket(struct mu_pcmk_simulation *simulation, const char *ticket, const char *name,
                      bool value)
{
    struct mu_doc_element *tickets =
        child_find_or_add(child_find_or_add(root_of(simulation), "status", NULL), "tickets", NULL);

    attributes_set(simulation, mu_doc_ensure_child(tickets, "ticket_state", ticket),
                   MU_XML_PAIRS(name, value ? "true" : "false"));
    cib_version_bump(simulation, false);
}

static struct mu_doc_element *
node_element_find(struct mu_doc_element *parent, const char *tag, const char *node)
{
    struct mu_doc_element *one = mu_doc_first_named(parent, tag);

    while (one && (!mu_doc_get(one, "uname") || !mu_doc_get(one, "id") ||
                   mu_text_casecmp(mu_doc_get(one, "uname"), node) != 0)) {
        one = mu_doc_next_named(one, tag);
    }
    return one;
}

/* Returns whether a resource defines the node 'name', which then needs no entry. */
static bool
is_node_defined_by_resource(const struct mu_pcmk_simulation *simulation, const char *name)
{
    const struct mu_config_node *node = NULL;
    const struct mu_config *config;
    struct mu_arena arena;
    bool is_found;

    mu_arena_init(&arena, SIZE_MAX / 2);
    if (mu_config_read(&arena, simulation->doc, MU_CONFIG_LENIENT, &config, NULL) == 0) {
        node = mu_config_find_node(config, name);
    }
    is_found = node && node->is_implied;
    mu_arena_done(&arena);
    return is_found;
}

/* Returns the node_state of a node, which is added if it is missing; null if
 * the node is unknown. */
static struct mu_doc_element *
node_state_find_or_add(struct mu_pcmk_simulation *simulation, const char *name)
{
    struct mu_doc_element *status = child_find_or_add(root_of(simulation), "status", NULL);
    struct mu_doc_element *nodes = child_find_or_add(
        child_find_or_add(root_of(simulation), "configuration", NULL), "nodes", NULL);
    struct mu_doc_element *node = node_element_find(nodes, "node", name);
    struct mu_doc_element *state = node_element_find(status, "node_state", name);

    if (!node && state && mu_doc_get(state, "remote_node")) {
        return state;
    }
    if (!node && is_node_defined_by_resource(simulation, name)) {
        state = state ? state : mu_doc_ensure_child(status, "node_state", name);
        attributes_set(simulation, state, MU_XML_PAIRS("uname", name, "remote_node", "true"));
        cib_version_bump(simulation, false);
        return state;
    }
    if (!node && simulation->adds_nodes) {
        node = mu_doc_add(nodes, "node");
        attributes_set(simulation, node, MU_XML_PAIRS("id", name, "uname", name));
        cib_version_bump(simulation, true);
    }
    if (!state && node) {
        state = mu_doc_ensure_child(status, "node_state", mu_doc_get(node, "id"));
        attributes_set(simulation, state, MU_XML_PAIRS("uname", mu_doc_get(node, "uname")));
        cib_version_bump(simulation, false);
    }
    return state;
}

static void
child_remove(struct mu_pcmk_simulation *simulation, struct mu_doc_element *state, const char *name)
{
    struct mu_doc_element *part = mu_doc_first_named(state, name);

    if (part) {
        mu_doc_remove(part);
        simulation->is_touched = true;
        cib_version_bump(simulation, false);
    }
}

bool
mu_pcmk_inject_node_event(struct mu_pcmk_simulation *simulation, const char *node,
                          enum mu_pcmk_node_event event)
{
    struct mu_doc_element *state = node_state_find_or_add(simulation, node);
    bool is_gone = event == MU_PCMK_NODE_DOWN || event == MU_PCMK_NODE_FENCED;
    const char *join = is_gone ? "down" : "member";

    if (!state) {
        return false;
    }
    attributes_set(
        simulation, state,
        MU_XML_PAIRS("in_ccm", event == MU_PCMK_NODE_UP ? "true" : "false", "crmd",
                     is_gone ? "offline" : "online", "join", join, "expected", join,
                     "crm-debug-origin",
                     event == MU_PCMK_NODE_FENCED ? "simulate_fencing_action" : "crm_simulate"));
    cib_version_bump(simulation, false);
    if (is_gone) {
        child_remove(simulation, state, "lrm");
        child_remove(simulation, state, "transient_attributes");
    }
    return true;
}

/* Sets the transient attribute PREFIX-RESOURCE#TASK_INTERVAL. */
static void
failure_attribute_set(struct mu_pcmk_simulation *simulation, struct mu_doc_element *state,
                      const struct mu_pcmk_operation *operation, const char *prefix,
                      const char *value)
{
    struct mu_arena *arena = simulation->arena;
    const char *node = mu_doc_get(state, "id");
    struct mu_doc_element *block = child_find_or_add(
        child_find_or_add(state, "transient_attributes", node), "instance_attributes", node);
    const char *name = mu_text_make(arena, "%s-%s#%s_%" PRId64, prefix, operation->resource,
                                    operation->task, operation->interval_ms);
    const char *invalid = mu_pcmk_dialect_choose(":#", "#");
    char *id = mu_text_make(arena, "%s-%s",
                            mu_doc_get(block, "id") ? mu_doc_get(block, "id") : node, name);
    struct mu_doc_element *pair;

    if (mu_pcmk_is_v3() && strcmp(value, "value++") == 0) {
        value = mu_classic_number(
            arena,
            mu_cib_update_counter_get(mu_xml_search(state, "nvpair", "name", name), "value", 0) +
                1);
    }
    mu_classic_page_add_entry(
        simulation->page,
        mu_text_make(arena, "Injecting attribute %s=%s into /node_state '%s'", name, value, node),
        "inject_attr",
        MU_XML_PAIRS("name", name, "value", value, "node_path", "/node_state", "cib_node", node));
    if (mu_pcmk_is_v3() && *id >= '0' && *id <= '9') {
        *id = '_';
    }
    for (char *at = strpbrk(id, invalid); at; at = strpbrk(at, invalid)) {
        *at = '.';
    }
    pair = mu_doc_ensure_child(block, "nvpair", id);
    mu_doc_set(pair, "name", name);
    if (!mu_doc_get(pair, "value")) {
        mu_doc_set(pair, "value", "0");
    }
    mu_cib_update_set_attribute(pair, "value", value);
}

static const char *
op_meta_value(const struct mu_pcmk_operation *operation, const char *name)
{
    return operation->action
               ? mu_pair_find(operation->action->meta, operation->action->meta_count, name)
               : NULL;
}

static int64_t
next_call_id(const struct mu_doc_element *history)
{
    int64_t last = 0;

    MU_DOC_FOREACH(op, history)
    {
        int64_t id = mu_cib_update_counter_get(op, "call-id", 0);

        last = id > last && id < INT32_MAX ? id : last;
    }
    return last + 1;
}

static void
lrm_rsc_op_set(struct mu_pcmk_simulation *simulation, struct mu_doc_element *history,
               const struct mu_pcmk_operation *operation, const char *suffix, int64_t call_id)
{
    struct mu_arena *arena = simulation->arena;
    const char *key =
        mu_text_make(arena, "%" PRId64 ":-1:%" PRId32 ":xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx",
                     call_id, operation->expected_rc);
    bool is_migration = strncmp(operation->task, "migrate_", 8) == 0;

    attributes_set(
        simulation,
        mu_doc_ensure_child(history, "lrm_rsc_op",
                            mu_text_make(arena, "%s_%s", operation->resource, suffix)),
        MU_XML_PAIRS(
            "operation_key",
            mu_text_make(arena, "%s_%s_%" PRId64, operation->resource, operation->task,
                         operation->interval_ms),
            "operation", operation->task, "crm-debug-origin", "crm_simulate", "crm_feature_set",
            mu_pcmk_dialect_choose(MU_CIB_UPDATE_FEATURE_SET, MU_CIB_PACEMAKER3_FEATURE_SET),
            "transition-key", key, "transition-magic",
            mu_text_make(arena, "0:%" PRId32 ";%s", operation->rc, key), "exit-reason",
            operation->rc != operation->expected_rc && !is_migration ? operation->reason : "",
            "on_node", mu_pcmk_dialect_choose(NULL, operation->node), "call-id",
            mu_classic_number(simulation->arena, call_id), "rc-code",
            mu_classic_number(simulation->arena, operation->rc), "op-status", "0", "interval",
            mu_classic_number(simulation->arena, operation->interval_ms), "last-rc-change",
            mu_classic_number(simulation->arena, simulation->now_s), "exec-time", "0", "queue-time",
            "0", "migrate_source", is_migration ? op_meta_value(operation, "migrate_source") : NULL,
            "migrate_target", is_migration ? op_meta_value(operation, "migrate_target") : NULL,
            "op-digest", operation->digest));
}

/* A history keeps the last operation, the last failure, and one entry for each
 * recurring operation, notification and step of a migration. */
static void
op_history_update(struct mu_pcmk_simulation *simulation, struct mu_doc_element *history,
                  struct mu_pcmk_operation operation)
{
    int64_t call_id = next_call_id(history);
    const char *suffix = "last_0";

    if (mu_names_is_among(operation.task, "reload reload-agent")) {
        operation.task = "start";
    }
    if (strcmp(operation.task, "notify") == 0 && op_meta_value(&operation, "notify_type")) {
        suffix = mu_text_make(simulation->arena, "%s_notify_%s_0",
                              op_meta_value(&operation, "notify_type"),
                              op_meta_value(&operation, "notify_operation"));
        operation.rc = 0;
    } else if (strncmp(operation.task, "migrate_", 8) == 0 ||
               (operation.interval_ms > 0 && operation.rc == operation.expected_rc)) {
        suffix =
            mu_text_make(simulation->arena, "%s_%" PRId64, operation.task, operation.interval_ms);
    } else if (operation.rc != operation.expected_rc) {
        lrm_rsc_op_set(simulation, history, &operation, "last_failure_0", call_id);
        if (operation.interval_ms > 0) {
            return;
        }
    }
    lrm_rsc_op_set(simulation, history, &operation, suffix, call_id);
}

/* An anonymous instance continues a history that has its number. */
static struct mu_doc_element *
lrm_resource_find_or_add(struct mu_doc_element *state, const struct mu_pcmk_operation *operation)
{
    struct mu_doc_element *histories = child_find_or_add(
        child_find_or_add(state, "lrm", mu_doc_get(state, "id")), "lrm_resources", NULL);
    const char *instance = operation->action ? operation->action->instance : NULL;
    bool is_numbered = instance && mu_doc_first_with(histories, "lrm_resource", "id", instance) &&
                       !mu_doc_first_with(histories, "lrm_resource", "id", operation->resource);

    return mu_doc_ensure_child(histories, "lrm_resource",
                               is_numbered ? instance : operation->resource);
}

bool
mu_pcmk_inject_result(struct mu_pcmk_simulation *simulation,
                      const struct mu_pcmk_operation *operation, bool is_counted)
{
    struct mu_doc_element *state = node_state_find_or_add(simulation, operation->node);
    bool is_failure =
        operation->rc != 0 && (operation->rc != MU_RC_NOT_RUNNING || operation->interval_ms > 0);
    struct mu_doc_element *history;

    if (!state) {
        return false;
    }
    if (is_counted && is_failure) {
        bool is_fatal =
            strcmp(operation->task, "stop") == 0 ||
            (strcmp(operation->task, "start") == 0 && simulation->is_start_failure_fatal);

        failure_attribute_set(simulation, state, operation, "fail-count",
                              mu_pcmk_is_v3() && is_fatal ? "INFINITY" : "value++");
        failure_attribute_set(simulation, state, operation, "last-failure",
                              mu_classic_number(simulation->arena, simulation->now_s));
    }
    history = lrm_resource_find_or_add(state, operation);
    attributes_set(simulation, history,
                   MU_XML_PAIRS("class", operation->class_name, "provider", operation->provider,
                                "type", operation->type));
    op_history_update(simulation, history, *operation);
    cib_version_bump(simulation, false);
    return true;
}
