/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/panic.h"
#include "base/text.h"
#include "doc/doc.h"
#include "model/attribute_mark.h"
#include "model/cib_status.h"
#include "model/names.h"

struct writer {
    struct mu_text_buffer *text;
    unsigned indent;
};

static void
open(struct writer *writer, const char *element)
{
    for (unsigned i = 0; i < writer->indent; i++) {
        mu_text_buffer_append(writer->text, "  ", 2);
    }
    mu_text_buffer_append(writer->text, "<", 1);
    mu_text_buffer_append(writer->text, element, strlen(element));
    writer->indent++;
}

static void
inside(struct writer *writer)
{
    mu_text_buffer_append(writer->text, ">\n", 2);
}

static void
attribute(struct writer *writer, const char *name, const char *value)
{
    if (!value) {
        return;
    }
    mu_text_buffer_append(writer->text, " ", 1);
    mu_text_buffer_append(writer->text, name, strlen(name));
    mu_text_buffer_append(writer->text, "=\"", 2);
    mu_doc_write_value(value, writer->text);
    mu_text_buffer_append(writer->text, "\"", 1);
}

static void
number(struct writer *writer, const char *name, int64_t value)
{
    mu_text_buffer_add(writer->text, " %s=\"%lld\"", name, (long long)value);
}

static void
since_write(struct writer *writer, const char *name, bool is_up,
            int64_t since_ms, const char *const flags[2])
{
    if (is_up && since_ms > 1000) {
        number(writer, name, since_ms / 1000);
    } else {
        attribute(writer, name, flags[is_up]);
    }
}

/* Ends an element: the one that is open, or 'element' after its children. */
static void
shut(struct writer *writer, const char *element)
{
    writer->indent--;
    if (!element) {
        mu_text_buffer_append(writer->text, "/>\n", 3);
        return;
    }
    for (unsigned i = 0; i < writer->indent; i++) {
        mu_text_buffer_append(writer->text, "  ", 2);
    }
    mu_text_buffer_append(writer->text, "</", 2);
    mu_text_buffer_append(writer->text, element, strlen(element));
    mu_text_buffer_append(writer->text, ">\n", 2);
}

/* Tells whether 'pair' belongs in the set with the id 'set'; null is the default set. */
static bool
is_in_set(const struct mu_status_node *node, const struct mu_pair *pair, const char *set)
{
    return !mu_attribute_mark_get_subject(pair->name) &&
           mu_text_equal_or_null(mu_attribute_mark_find(node, pair->name).set, set);
}

/* Writes the set of the first pair. */
static void
set_write(struct writer *writer, const char *element, const struct mu_status_node *node,
          const struct mu_pair *pairs, uint32_t count)
{
    const char *set = mu_attribute_mark_find(node, pairs[0].name).set;
    char default_id[512];
    char id[512];

    (void)mu_text_format(default_id, sizeof(default_id), "status-%s%s", node->id,
                         strcmp(element, "utilization") == 0 ? "-utilization" : "");
    open(writer, element);
    attribute(writer, "id", set ? set : default_id);
    inside(writer);
    for (uint32_t i = 0; i < count; i++) {
        if (!is_in_set(node, &pairs[i], set)) {
            continue;
        }
        (void)mu_text_format(id, sizeof(id), "%s-%s", set ? set : default_id, pairs[i].name);
        /* Ids hold fewer characters than names of attributes do. */
        for (char *c = id; *c; c++) {
            if (*c == '#' || *c == ':' || *c == ' ') {
                *c = '.';
            }
        }
        open(writer, "nvpair");
        attribute(writer, "id", id);
        attribute(writer, "name", pairs[i].name);
        attribute(writer, "value", pairs[i].value);
        shut(writer, NULL);
    }
    shut(writer, element);
}

static void
pairs_write(struct writer *writer, const char *element, const struct mu_status_node *node,
            const struct mu_pair *pairs, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const char *set = mu_attribute_mark_find(node, pairs[i].name).set;
        uint32_t first = 0;

        while (first <= i && !is_in_set(node, &pairs[first], set)) {
            first++;
        }
        if (first == i) {
            set_write(writer, element, node, &pairs[i], count - i);
        }
    }
}

/* The expected result is part of the key; readers take it from there. */
static void
transition_write(struct writer *writer, const struct mu_status_op *op)
{
    char key[64];
    const char *recorded =
        op->transition_magic ? strchr(op->transition_magic, ';') : NULL;

    if (recorded) {
        attribute(writer, "transition-key", recorded + 1);
        attribute(writer, "transition-magic", op->transition_magic);
    } else if (op->transition >= 0 || op->expected_rc >= 0) {
        (void)mu_text_format(key, sizeof(key), "0:%lld:%d:0",
                             (long long)op->transition, (int)op->expected_rc);
        attribute(writer, "transition-key", key);
    }
}

static void
op_write(struct writer *writer, const char *resource_id,
         const struct mu_status_op *op)
{
    char key[512];

    (void)mu_text_format(key, sizeof(key), "%s_%s_%lld", resource_id, op->key.name,
                         (long long)op->key.interval_ms);
    open(writer, "lrm_rsc_op");
    attribute(writer, "id", op->id);
    attribute(writer, "operation_key", key);
    attribute(writer, "operation", op->key.name);
    attribute(writer, "crm_feature_set", op->feature_set);
    transition_write(writer, op);
    attribute(writer, "exit-reason", op->exit_reason);
    attribute(writer, "on_node", op->on_node);
    number(writer, "call-id", op->call_id);
    number(writer, "rc-code", op->rc);
    number(writer, "op-status", (int64_t)op->status);
    number(writer, "interval", op->key.interval_ms);
    if (op->last_change_ms > 0) {
        number(writer, "last-rc-change", op->last_change_ms / 1000);
    }
    if (op->last_run_ms > 0) {
        number(writer, "last-run", op->last_run_ms / 1000);
    }
    number(writer, "exec-time", op->exec_ms);
    number(writer, "queue-time", op->queue_ms);
    attribute(writer, "migrate_source", op->migrate_source);
    attribute(writer, "migrate_target", op->migrate_target);
    attribute(writer, "op-digest", op->digest_all);
    attribute(writer, "op-force-restart", op->restart_params);
    attribute(writer, "op-restart-digest", op->digest_restart);
    attribute(writer, "op-secure-params", op->private_params);
    attribute(writer, "op-secure-digest", op->digest_nonprivate);
    shut(writer, NULL);
}

static void
resource_write(struct writer *writer, const struct mu_status_resource *resource)
{
    open(writer, "lrm_resource");
    attribute(writer, "id", resource->id);
    attribute(writer, "class", resource->class_name);
    attribute(writer, "provider", resource->provider);
    attribute(writer, "type", resource->type);
    attribute(writer, "container", resource->container);
    attribute(writer, "muster-unproven", resource->is_unproven ? "true" : NULL);
    attribute(writer, "muster-blocked", resource->is_blocked ? "true" : NULL);
    if (resource->shutdown_lock_ms > 0) {
        number(writer, "shutdown-lock", resource->shutdown_lock_ms / 1000);
    }
    if (resource->ops_count == 0) {
        shut(writer, NULL);
        return;
    }
    inside(writer);
    /* From the last to the first, as they are found in existing files: the
     * order of entries that tell no difference is read like this. */
    for (uint32_t i = resource->ops_count; i > 0; i--) {
        op_write(writer, resource->id, &resource->ops[i - 1]);
    }
    shut(writer, "lrm_resource");
}

static void
history_write(struct writer *writer, const struct mu_status_node *node)
{
    if (node->resources_count == 0) {
        return;
    }
    open(writer, "lrm");
    attribute(writer, "id", node->id);
    inside(writer);
    open(writer, "lrm_resources");
    inside(writer);
    for (uint32_t i = 0; i < node->resources_count; i++) {
        resource_write(writer, &node->resources[i]);
    }
    shut(writer, "lrm_resources");
    shut(writer, "lrm");
}

/* Pacemaker records no daemon and no join for a remote node. */
static void
remote_write(struct writer *writer, const struct mu_status_node *node)
{
    bool is_up = node->remote_state == MU_REMOTE_STATE_UNSET
                     ? node->is_member
                     : node->remote_state == MU_REMOTE_STATE_ONLINE ||
                           node->remote_state == MU_REMOTE_STATE_HELD;

    attribute(writer, "remote_node", "true");
    attribute(writer, "in_ccm", is_up ? "true" : "false");
    attribute(writer, "muster-remote-state", mu_cib_status_remote_states[node->remote_state]);
    if (node->remote_state == MU_REMOTE_STATE_HELD && node->expected == MU_EXPECTED_DOWN) {
        attribute(writer, "expected", mu_names_expected(node->expected));
    }
    attribute(writer, "muster-avoid", node->avoid);
    attribute(writer, "muster-reconnect-delayed", node->is_reconnect_delayed ? "true" : NULL);
    attribute(writer, "muster-orphaned", node->is_orphaned ? "true" : NULL);
    attribute(writer, "muster-overdue", node->is_overdue ? "true" : NULL);
    attribute(writer, "muster-armed", node->is_armed ? "true" : NULL);
    if (node->lease_wait_ms > 0) {
        number(writer, "muster-lease-wait", node->lease_wait_ms);
    }
}

static void
member_write(struct writer *writer, const struct mu_status_node *node)
{
    static const char *const flags[2] = {"false", "true"};
    static const char *const process[2] = {"offline", "online"};

    if (!node->is_member_unknown) {
        since_write(writer, "in_ccm", node->is_member, node->member_since_ms,
                    flags);
    }
    since_write(writer, "crmd", node->is_process_up, node->process_since_ms,
                process);
    attribute(writer, "join", mu_names_join(node->join));
    attribute(writer, "expected", mu_names_expected(node->expected));
    if (node->is_held) {
        attribute(writer, "held", "true");
    }
}

static void
node_write(struct writer *writer, const struct mu_status_node *node)
{
    open(writer, "node_state");
    attribute(writer, "id", node->id);
    attribute(writer, "uname", node->name);
    (node->is_remote ? remote_write : member_write)(writer, node);
    if (node->is_in_maintenance) {
        attribute(writer, "node_in_maintenance", "true");
    }
    if (node->is_fenced) {
        attribute(writer, "node_fenced", "1");
    }
    inside(writer);
    if (node->attributes_count > 0 || node->utilization_count > 0) {
        open(writer, "transient_attributes");
        attribute(writer, "id", node->id);
        inside(writer);
        pairs_write(writer, "instance_attributes", node, node->attributes,
                    node->attributes_count);
        pairs_write(writer, "utilization", node, node->utilization,
                    node->utilization_count);
        shut(writer, "transient_attributes");
    }
    history_write(writer, node);
    shut(writer, "node_state");
}

static void
tickets_write(struct writer *writer, const struct mu_status *status)
{
    if (status->tickets_count == 0) {
        return;
    }
    open(writer, "tickets");
    inside(writer);
    for (uint32_t i = 0; i < status->tickets_count; i++) {
        const struct mu_status_ticket *ticket = &status->tickets[i];

        open(writer, "ticket_state");
        attribute(writer, "id", ticket->id);
        attribute(writer, "granted", ticket->is_granted ? "true" : "false");
        attribute(writer, "standby", ticket->is_standby ? "true" : "false");
        if (ticket->last_granted_s >= 0) {
            number(writer, "last-granted", ticket->last_granted_s);
        }
        for (uint32_t k = 0; k < ticket->attributes_count; k++) {
            attribute(writer, ticket->attributes[k].name,
                      ticket->attributes[k].value);
        }
        shut(writer, NULL);
    }
    shut(writer, "tickets");
}

static void
flights_write(struct writer *writer, const struct mu_status *status)
{
    if (status->flights_count == 0) {
        return;
    }
    open(writer, "flights");
    inside(writer);
    for (uint32_t i = 0; i < status->flights_count; i++) {
        const struct mu_status_flight *flight = &status->flights[i];

        mu_assert(flight->node < status->nodes_count);
        open(writer, "flight");
        number(writer, "op_id", (int64_t)flight->op_id);
        attribute(writer, "resource", flight->op.resource);
        attribute(writer, "task", flight->op.name);
        number(writer, "interval", flight->op.interval_ms);
        attribute(writer, "node", status->nodes[flight->node].name);
        attribute(writer, "migrate_source", flight->migrate_source);
        attribute(writer, "migrate_target", flight->migrate_target);
        shut(writer, NULL);
    }
    shut(writer, "flights");
}

static void
durations_write(struct writer *writer, const struct mu_status *status)
{
    if (status->durations_count == 0) {
        return;
    }
    open(writer, "durations");
    inside(writer);
    for (uint32_t i = 0; i < status->durations_count; i++) {
        open(writer, "duration");
        attribute(writer, "id", status->durations[i].name);
        attribute(writer, "operation", status->durations[i].task);
        number(writer, "exec-time", status->durations[i].ms);
        shut(writer, NULL);
    }
    shut(writer, "durations");
}

void
mu_cib_status_write(const struct mu_status *status, unsigned indent,
                    struct mu_text_buffer *text)
{
    struct writer writer = {text, indent};

    open(&writer, "status");
    attribute(&writer, "muster-remote-fencing-paused",
              status->is_remote_fencing_paused ? "true" : NULL);
    inside(&writer);
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        if (status->nodes[i].is_seen) {
            node_write(&writer, &status->nodes[i]);
        }
    }
    for (uint32_t i = 0; i < status->absent_nodes_count; i++) {
        open(&writer, "absent_node");
        attribute(&writer, "uname", status->absent_nodes[i]);
        shut(&writer, NULL);
    }
    tickets_write(&writer, status);
    flights_write(&writer, status);
    durations_write(&writer, status);
    shut(&writer, "status");
}
