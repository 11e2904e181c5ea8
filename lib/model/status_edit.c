/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/status_edit.h"

#include <string.h>

struct mu_pair *
mu_status_put_attribute(struct mu_arena *arena, const struct mu_pair *attributes, uint32_t *count,
                        const struct mu_pair *attribute)
{
    struct mu_pair *pairs = mu_arena_new(arena, struct mu_pair, (size_t)*count + 1);
    uint32_t before = 0;
    uint32_t after;
    uint32_t kept = 0;

    while (before < *count && strcmp(attributes[before].name, attribute->name) < 0) {
        pairs[kept++] = attributes[before++];
    }
    after = before < *count && strcmp(attributes[before].name, attribute->name) == 0 ? before + 1
                                                                                     : before;
    if (attribute->value) {
        pairs[kept++] = *attribute;
    }
    while (after < *count) {
        pairs[kept++] = attributes[after++];
    }
    *count = kept;
    return pairs;
}

void
mu_status_set_node_down(struct mu_status_node *node)
{
    if (node->remote_state != MU_REMOTE_STATE_UNSET) {
        node->remote_state = MU_REMOTE_STATE_DOWN;
    }
    node->is_seen = true;
    node->is_member = false;
    node->is_process_up = false;
    node->is_member_unknown = false;
    node->is_held = false;
    node->member_since_ms = 0;
    node->process_since_ms = 0;
    node->join = MU_JOIN_DOWN;
    node->expected = MU_EXPECTED_DOWN;
    node->attributes = NULL;
    node->attributes_count = 0;
}

/* Degraded states count as the good ones. A probe that finds no agent is no success,
 * though nothing runs there: a plan that would start the resource there must not go
 * on. */
static bool
has_expected_result(const struct mu_status_op *op)
{
    int32_t rc = op->rc == MU_RC_DEGRADED            ? MU_RC_OK
                 : op->rc == MU_RC_DEGRADED_PROMOTED ? MU_RC_PROMOTED
                                                     : op->rc;

    return op->status == MU_OP_STATUS_DONE && rc == op->expected_rc;
}

struct mu_status_mark
mu_status_mark(const struct mu_status_op *op)
{
    bool is_recurring = op->key.interval_ms > 0; /* Monitors, whatever their names. */
    bool is_monitor = is_recurring || op->task == MU_OP_TASK_MONITOR;
    bool is_notice = !is_recurring && op->task == MU_OP_TASK_NOTIFY;
    bool is_reload = !is_recurring && op->task == MU_OP_TASK_RELOAD_AGENT;
    bool is_stopped = op->status == MU_OP_STATUS_DONE && op->rc == MU_RC_NOT_RUNNING;
    bool is_probe_result = is_monitor && !is_recurring && op->status == MU_OP_STATUS_DONE &&
                           (is_stopped || op->rc == MU_RC_OK || op->rc == MU_RC_PROMOTED);
    struct mu_status_mark mark = {.is_expected = has_expected_result(op)};

    mark.is_newest = !is_notice && !is_reload;
    mark.is_reload = is_reload && mark.is_expected;
    mark.is_failure = !mark.is_expected && !is_notice && !is_probe_result;
    mark.may_stay_locked = is_monitor && is_stopped;
    return mark;
}

static bool
is_same_op_kind(const struct mu_status_op *op, const struct mu_status_op *like)
{
    if (op->is_failure || like->is_failure) {
        return op->is_failure && like->is_failure;
    }
    if (op->key.interval_ms <= 0 || like->key.interval_ms <= 0) {
        return op->key.interval_ms <= 0 && like->key.interval_ms <= 0;
    }
    return !like->key.name || (op->key.interval_ms == like->key.interval_ms &&
                               strcmp(op->key.name, like->key.name) == 0);
}

/* Returns a copy without the entries of the same kind as 'like', with space for one more. */
static struct mu_status_op *
ops_copy_except_kind(struct mu_arena *arena, const struct mu_status_resource *resource,
                     const struct mu_status_op *like, uint32_t *ret_count)
{
    struct mu_status_op *ops =
        mu_arena_new(arena, struct mu_status_op, (size_t)resource->ops_count + 1);

    *ret_count = 0;
    for (uint32_t i = 0; i < resource->ops_count; i++) {
        if (!is_same_op_kind(&resource->ops[i], like)) {
            ops[(*ret_count)++] = resource->ops[i];
        }
    }
    return ops;
}

void
mu_status_remove_ops(struct mu_arena *arena, struct mu_status_resource *resource,
                     const struct mu_status_op *like)
{
    uint32_t count;

    resource->ops = ops_copy_except_kind(arena, resource, like, &count);
    resource->ops_count = count;
}

void
mu_status_put_op(struct mu_arena *arena, struct mu_status_resource *resource,
                 const struct mu_status_op *op)
{
    uint32_t count;
    struct mu_status_op *ops = ops_copy_except_kind(arena, resource, op, &count);

    ops[count] = *op;
    ops[count].key.resource = resource->id;
    resource->ops = ops;
    resource->ops_count = count + 1;
}

struct mu_status_ticket *
mu_status_ensure_ticket(struct mu_arena *arena, struct mu_status_ticket **tickets, uint32_t *count,
                        const char *id)
{
    struct mu_status_ticket *rows =
        mu_arena_new(arena, struct mu_status_ticket, (size_t)*count + 1);
    uint32_t at = 0;
    bool is_new;

    while (at < *count && strcmp((*tickets)[at].id, id) != 0) {
        at++;
    }
    is_new = at == *count;
    if (is_new) { /* The tickets of a file may have any order. */
        at = 0;
    }
    while (is_new && at < *count && strcmp((*tickets)[at].id, id) < 0) {
        at++;
    }
    for (uint32_t i = 0; i < *count; i++) {
        rows[i + (is_new && i >= at)] = (*tickets)[i];
    }
    if (is_new) {
        rows[at] = (struct mu_status_ticket){.id = id, .last_granted_s = -1};
        (*count)++;
    }
    *tickets = rows;
    return &rows[at];
}

bool
mu_status_change_ticket(struct mu_status_ticket *ticket, const char *verb, int64_t now_ms)
{
    if (strcmp(verb, "grant") == 0) {
        ticket->is_granted = true;
        ticket->last_granted_s = now_ms / 1000;
    } else if (strcmp(verb, "revoke") == 0) {
        ticket->is_granted = false;
    } else if (strcmp(verb, "standby") == 0) {
        ticket->is_standby = true;
    } else if (strcmp(verb, "activate") == 0) {
        ticket->is_standby = false;
    } else {
        return false;
    }
    return true;
}

bool
mu_status_rc_is_running(int32_t rc)
{
    return rc == MU_RC_OK || rc == MU_RC_PROMOTED || rc == MU_RC_FAILED_PROMOTED ||
           rc == MU_RC_DEGRADED || rc == MU_RC_DEGRADED_PROMOTED;
}
