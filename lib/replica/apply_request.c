/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What clients ask of the status: cleanup, attributes, fencing by hand,
 * tickets. Each is answered once, at the position where it was applied. */

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "acl/acl.h"
#include "model/failcount.h"
#include "replica/apply.h"
#include "replica/doubt.h"
#include "replica/drained_role.h"
#include "replica/failure_record.h"
#include "replica/fence.h"
#include "replica/fence_request.h"
#include "replica/former_agent.h"
#include "replica/former_params.h"
#include "replica/guest_record.h"
#include "replica/hidden.h"
#include "replica/remotes.h"
#include "replica/removed.h"
#include "replica/runner.h"
#include "replica/safety.h"
#include "replica/ticket.h"
#include "replica/unproven.h"
#include "sched/intent.h"

/* Strikes what has ended off the record; what goes on stays. */
static void
fences_forget(struct mu_apply *apply, const char *node)
{
    struct mu_state *state = apply->state;
    const struct mu_state_node *target =
        mu_state_find_node_by_name(state, node);
    uint32_t kept = 0;

    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *fence = &state->fences[i];
        bool has_ended = fence->state == MU_FENCE_DONE ||
                         fence->state == MU_FENCE_CANCELLED;

        if (!has_ended ||
            (*node && (!target || target->id != fence->target_id))) {
            state->fences[kept++] = *fence;
        }
    }
    if (kept < state->fences_count) {
        state->fences_count = kept;
        mu_apply_touch(apply);
    }
}

static int
nodes_find(struct mu_apply *apply, const char *name, struct mu_errbuf *err)
{
    if (!*name || mu_state_find_node_by_name(apply->state, name)) {
        return 0;
    }
    mu_errbuf_set(err,
                  "node \"%s\" not found; run \"muster node show\" to "
                  "list the nodes",
                  name);
    return -ENOENT;
}

static bool
has_failed(const struct mu_state *state, const struct mu_state_node *node,
           const char *resource)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);

    return MU_ANY(row, history->rows, history->count,
                  strcmp(row->op.resource, resource) == 0 && mu_evidence_is_failure(row));
}

/* Makes way for a new look; false when an operation is in flight whose result will tell.
 * A notification tells nothing. The first run of a monitor does not do for a look, and is
 * ended. */
static bool
way_clear(struct mu_apply *apply, const struct mu_state_filter *about)
{
    const struct mu_state *state = apply->state;

    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        const struct mu_pending_op *flight = &state->pending_ops[i];

        if (flight->node_id != about->node_id ||
            strcmp(flight->op.resource, about->resource) != 0) {
            continue;
        }
        if (flight->task != MU_TASK_NOTIFY && flight->op.interval_ms == 0) {
            return false;
        }
        if (flight->op.interval_ms > 0) {
            mu_apply_cut_short(apply, flight->op_id);
            mu_apply_touch(apply);
        }
        break; /* One at a time. */
    }
    return true;
}

/* Returns whether 'node' might run resources that no daemon can probe. */
static bool
cannot_probe(const struct mu_state *state, const struct mu_state_node *node)
{
    return mu_state_is_left_alone(node) || (node->is_remote && node->executor_id == 0) ||
           (node->state == MU_NODE_STATE_UNCLEAN &&
            mu_state_level(state) >= MU_FEATURE_RULES_0_3);
}

/* A refresh of an unmanaged resource lets the new agent adopt it. Without fencing, a
 * cleanup is the only way out of a stop that the former agent cannot complete. */
static bool
awaits_former_agent(const struct mu_state *state, const struct mu_state_node *node,
                    const char *resource)
{
    const struct mu_state_history *last = mu_evidence_find_last_op(state, node->id, resource);

    return mu_evidence_runs_former_agent(state, node->id, resource) &&
           mu_safety_is_managed(state, resource) &&
           !mu_safety_is_said_of(state, node, "maintenance") &&
           (state->config->options.fencing_enabled || strcmp(last->op.name, "stop") != 0);
}

/* Clears the failures of a resource that stays on record as active. Where no probe can follow, only
 * the last operation shows whether the resource is promoted. */
static bool
failures_clear(struct mu_state *state, const struct mu_state_node *node, const char *resource)
{
    const struct mu_state_filter monitors = {
        .node_id = node->id, .resource = resource, .recurring_only = true, .interval_ms = -1};
    const struct mu_state_filter failures = {
        .node_id = node->id, .resource = resource, .failures_only = true};

    if (!mu_safety_is_undiscoverable(state, node, resource) ||
        awaits_former_agent(state, node, resource)) {
        return mu_removed_retry_stop(state, node->id, resource);
    }
    (void)mu_state_forget(state, &monitors);
    return mu_state_forget(state, &failures) > 0;
}

/* Forgets one resource on one node, so that it is looked at again; only its failure
 * while it is being changed or looked at. */
static bool
cleanup_one(struct mu_apply *apply, struct mu_state_node *node,
            const char *resource, bool is_all)
{
    struct mu_state *state = apply->state;
    struct mu_state_filter filter = {
        .node_id = node->id,
        .resource = mu_arena_strdup(apply->scratch, resource)};

    if (!is_all && !has_failed(state, node, resource)) {
        return false;
    }
    /* Nobody is there who would look again what runs on. */
    if (cannot_probe(state, node) &&
        mu_safety_hold(state, node, resource) != MU_HOLD_NO) {
        return false;
    }
    /* The state knows where a connection stands, and no probe would tell more. */
    if (mu_remotes_find_by_connection(state, resource) && !has_failed(state, node, resource)) {
        return false;
    }
    if (!way_clear(apply, &filter)) {
        filter.failures_only = true;
        return mu_state_forget(state, &filter) > 0;
    }
    if (mu_safety_must_keep_history(state, node, resource) ||
        awaits_former_agent(state, node, resource)) {
        const bool is_cleared =
            has_failed(state, node, resource) && failures_clear(state, node, filter.resource);

        return (is_all && mu_hidden_launch_probe(apply, node, filter.resource)) || is_cleared;
    }
    if (is_all) {
        mu_former_agent_on_refresh(state, node->id, resource);
    }
    mu_former_params_save(apply, node, filter.resource);
    node->remote.is_unprobed |=
        node->is_remote && mu_safety_hold(state, node, resource) == MU_HOLD_YES;
    (void)mu_apply_moves_doubt(state, node, filter.resource);
    return mu_state_forget(state, &filter) > 0;
}

/* Tells whether a cleanup of 'resource' (empty: all) covers the history 'id'. Of a removed
 * resource only the name is left, with or without an instance number. */
static bool
is_covered(const struct mu_config *config, const char *id, const char *resource)
{
    uint32_t at;

    if (!*resource) {
        return true;
    }
    at = mu_config_find_resource(config, resource);
    if (at != MU_CONFIG_NONE) {
        return mu_apply_belongs_to(config, id, at);
    }
    return mu_text_is_instance(id, resource);
}

/* Tells whether 'resource' is configured, or was removed and has left a history. */
static bool
is_known(const struct mu_state *state, const char *resource)
{
    if (!state->config) {
        return false;
    }
    if (mu_config_find_resource(state->config, resource) != MU_CONFIG_NONE) {
        return true;
    }
    if (mu_state_level(state) < MU_FEATURE_RULES_0_3) {
        return false;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node_history *history =
            mu_state_node_history(state, state->nodes[i].id);

        for (uint32_t j = 0; j < history->count; j++) {
            if (is_covered(state->config, history->rows[j].op.resource, resource)) {
                return true;
            }
        }
    }
    return false;
}

/* Cleans up 'resource' (empty: all) on 'node'; returns whether a row changed. */
static bool
cleanup_node(struct mu_apply *apply, struct mu_state_node *node, const char *resource,
             bool is_all)
{
    const struct mu_state *state = apply->state;
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);
    bool is_changed = false;
    uint32_t i = 0;

    while (i < history->count) {
        const struct mu_state_history *row = &history->rows[i];
        bool is_move = *row->migrate_target != '\0';

        if (is_covered(state->config, row->op.resource, resource) &&
            cleanup_one(apply, node, row->op.resource, is_all)) {
            /* Its rows were those from 'i' on. After a move all replicas start over. */
            i = is_move ? 0 : i;
            is_changed = true;
        } else {
            i++;
        }
    }
    for (i = 0; is_all && i < state->inactive_count; i++) {
        const struct mu_state_inactive *set = &state->inactive[i];

        if (mu_node_set_has(&set->nodes, (uint32_t)(node - state->nodes)) &&
            is_covered(state->config, set->row.op.resource, resource)) {
            is_changed |= cleanup_one(apply, node, set->row.op.resource, true);
        }
    }
    return is_changed;
}

/* The history of the other nodes shows whether such a record is credible, so these go first. */
static bool
cleanup_undiscoverable(struct mu_apply *apply, struct mu_state_node *node,
                       const struct mu_body_request *body)
{
    const struct mu_state *state = apply->state;
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);
    bool is_changed = false;
    uint32_t i = 0;

    while (i < history->count) {
        const char *id = history->rows[i].op.resource;

        if (history->rows[i].slot == MU_SLOT_LAST &&
            is_covered(state->config, id, body->resource) &&
            mu_safety_is_undiscoverable(state, node, id) &&
            cleanup_one(apply, node, id, body->is_all)) {
            is_changed = true;
        } else {
            i++;
        }
    }
    return is_changed;
}

static bool
counts_clear(struct mu_state *state, struct mu_state_node *node, const char *resource)
{
    bool is_changed = false;
    uint32_t i = 0;

    while (i < node->attributes_count) {
        const char *name = node->attributes[i].name;
        struct mu_failcount_key key;
        char id[MU_NAME_SIZE_MAX];

        if (mu_failcount_parse_name(name, &key) && key.op &&
            mu_text_format(id, sizeof(id), "%.*s", (int)key.resource_length,
                           key.resource) &&
            is_covered(state->config, id, resource)) {
            is_changed |= mu_state_set_attribute(state, node, name, NULL);
        } else {
            i++;
        }
    }
    return is_changed;
}

/* Clears the failure marks of the kinds up to 'last'. */
static bool
marks_clear(struct mu_state *state, struct mu_state_node *node, const char *resource,
            enum mu_failure_mark_kind last)
{
    struct mu_failure_mark mark;
    bool is_changed = false;
    uint32_t at = 0;

    while (mu_state_level(state) >= MU_FEATURE_CRASH_LOOP &&
           mu_failure_mark_next(node->attributes, node->attributes_count, &at, &mark)) {
        if (mark.kind <= last && is_covered(state->config, mark.resource, resource)) {
            is_changed |= mu_state_set_attribute(state, node, node->attributes[--at].name, NULL);
        }
    }
    return is_changed;
}

void
mu_apply_node_refresh(struct mu_apply *apply, struct mu_state_node *node)
{
    (void)cleanup_node(apply, node, "", true);
    (void)counts_clear(apply->state, node, "");
    (void)marks_clear(apply->state, node, "", MU_MARK_STOPS);
    mu_apply_touch(apply);
}

void
mu_apply_resource_cleanup(struct mu_apply *apply, struct mu_state_node *node, const char *resource)
{
    (void)cleanup_node(apply, node, resource, false);
    (void)counts_clear(apply->state, node, resource);
    (void)marks_clear(apply->state, node, resource, MU_MARK_STOPS);
    mu_apply_touch(apply);
}

static bool
locks_clear(struct mu_state *state, const struct mu_state_node *node,
            const char *resource)
{
    bool is_changed = false;
    uint32_t i = 0;

    while (i < state->locks_count) {
        const struct mu_state_lock *lock = &state->locks[i];

        if (lock->node_id == node->id &&
            is_covered(state->config, lock->resource, resource)) {
            is_changed |=
                mu_state_end_locks(state, node->id, lock->resource);
        } else {
            i++;
        }
    }
    return is_changed;
}

/* A partition without quorum gives up its state when it rejoins, and the cleanup with it.
 * Returns a node outside it that the cleanup is meant for and cannot reach, or null. */
static const struct mu_state_node *
find_unreached(const struct mu_state *state, const char *name)
{
    if (state->is_quorate || mu_safety_is_provisional(state) ||
        (state->config && state->config->options.quorum_policy == MU_QUORUM_IGNORE)) {
        return NULL;
    }
    return MU_FIND(node, state->nodes, state->nodes_count,
                   (!*name || strcmp(name, node->name) == 0) && node->state != MU_NODE_STATE_DOWN &&
                       !mu_state_is_reachable(state, node->id));
}

static int
cleanup_answer(const struct mu_state *state, const char *name, bool is_changed,
               struct mu_errbuf *err)
{
    const struct mu_state_node *unreached = find_unreached(state, name);

    if (unreached) {
        mu_errbuf_set(err,
                      "cannot clean up on node \"%s\": this partition has no "
                      "quorum; repeat the cleanup when quorum is restored",
                      unreached->name);
        return -EHOSTUNREACH;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if ((!*name || strcmp(name, node->name) == 0) && node->state == MU_NODE_STATE_UNCLEAN &&
            mu_state_level(state) >= MU_FEATURE_RULES_0_3) {
            mu_errbuf_set(err,
                          "%s; resources might still be running on an unclean node, so the "
                          "history of node \"%s\" is kept until that node is fenced",
                          is_changed ? "failures cleared" : "nothing was cleared", node->name);
            return 0;
        }
    }
    mu_errbuf_set(err, is_changed ? "failures cleared; the resource state will "
                                    "be probed again"
                                  : "nothing to clean up");
    return 0;
}

static int
cleanup_do(struct mu_apply *apply, const struct mu_body_request *body,
           struct mu_errbuf *err)
{
    struct mu_state *state = apply->state;
    const char *resource = body->resource;
    bool is_changed = false;
    int r;

    if (strcmp(body->name, MU_CLEANUP_FENCING) == 0) {
        fences_forget(apply, body->node);
        return 0;
    }
    r = nodes_find(apply, body->node, err);
    if (r < 0) {
        return r;
    }
    if (*resource && !is_known(state, resource)) {
        mu_errbuf_set(err, "resource \"%s\" not found", resource);
        return -ENOENT;
    }
    for (uint32_t i = 0; !*body->node && i < state->nodes_count; i++) {
        is_changed |= cleanup_undiscoverable(apply, &state->nodes[i], body);
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        if (node->remote.retry_ms != 0 && is_covered(state->config, node->name, resource)) {
            node->remote.retry_ms = 0;
            is_changed = true;
        }
        if (*body->node && strcmp(body->node, node->name) != 0) {
            continue;
        }
        is_changed |= cleanup_node(apply, node, resource, body->is_all);
        /* Where no probe can follow, the user must vouch for the node by naming it. */
        if (*body->node || mu_state_is_reachable(state, node->id)) {
            is_changed |= mu_unproven_unblock(state, node->id, resource);
        }
        is_changed |= counts_clear(state, node, resource);
        is_changed |= marks_clear(state, node, resource, MU_MARK_DRILL);
        /* A refresh of everything is no word against a lock. */
        if (body->is_all && *body->node && *body->resource) {
            is_changed |= locks_clear(state, node, resource);
        }
    }
    if (is_changed) {
        mu_apply_touch(apply);
    }
    apply->has_full_cleanup = !*resource && !*body->node;
    return cleanup_answer(state, body->node, is_changed, err);
}

static bool
is_value_in_use(const struct mu_state *state, const struct mu_pair *pair)
{
    return MU_ANY(node, state->nodes, state->nodes_count,
                  mu_text_equal_or_null(mu_state_get_attribute(node, pair->name), pair->value)) ||
           MU_ANY(one, state->damped, state->damped_count, strcmp(one->value, pair->value) == 0);
}

/* Secrets are masked in the values of agents. In that of a user, a mask would confirm a guess. */
static void
record_user_value(struct mu_state *state, const struct mu_body_request *body)
{
    struct mu_pair *kept;
    uint32_t count = 0;

    if (!body->has_value || body->remote_id != 0 ||
        mu_state_level(state) < MU_FEATURE_USER_VALUES ||
        !mu_acl_restricts_user(state->config, body->user) ||
        MU_ANY(one, state->user_values, state->user_values_count,
               strcmp(one->name, body->name) == 0 && strcmp(one->value, body->value) == 0)) {
        return;
    }
    kept = mu_arena_new(state->arena, struct mu_pair, state->user_values_count + 1);
    for (uint32_t i = 0; i < state->user_values_count; i++) {
        if (is_value_in_use(state, &state->user_values[i])) {
            kept[count++] = state->user_values[i];
        }
    }
    kept[count] =
        (struct mu_pair){mu_state_text(state, body->name), mu_state_text(state, body->value)};
    state->user_values = kept;
    state->user_values_count = count + 1;
}

static int
attribute_do(struct mu_apply *apply, const struct mu_body_request *body,
             struct mu_errbuf *err)
{
    struct mu_state *state = apply->state;
    const struct mu_state_node *found =
        mu_state_find_node_by_name(state, body->node);
    bool is_shutdown = strcmp(body->name, "shutdown") == 0;
    struct mu_state_node *node;

    if (!found) {
        (void)nodes_find(apply, *body->node ? body->node : "(none)", err);
        return -ENOENT;
    }
    if (!*body->name || strlen(body->name) >= MU_NAME_SIZE_MAX) {
        mu_errbuf_set(err,
                      "invalid attribute name \"%.40s\": empty or too long",
                      body->name);
        return -EBADMSG;
    }
    if (mu_drained_role_set_mark(apply, body->name, body->has_value ? body->value : NULL)) {
        mu_apply_touch(apply);
        return 0;
    }
    node = mu_state_get_node(state, found->id);
    if (strcmp(body->name, "terminate") == 0 &&
        mu_fence_request_set_terminate(state, node, body->has_value ? body->value : NULL)) {
        mu_apply_touch(apply);
        return mu_fence_request_apply(apply, node, &(struct mu_body_request){.name = ""}, err);
    }
    record_user_value(state, body);
    if (body->delay_ms > 0 && !is_shutdown) {
        mu_dampen_put(state, node, body);
        return 0;
    }
    mu_dampen_forget(state, node->id, body->name);
    if (mu_state_set_attribute(state, node, body->name,
                               body->has_value ? body->value : NULL)) {
        mu_apply_touch(apply);
    }
    if (is_shutdown && body->has_value && strcmp(body->value, "0") != 0 &&
        node->state == MU_NODE_STATE_ACTIVE) {
        mu_apply_node_state(apply, node, MU_NODE_STATE_LEAVING,
                            "shutdown was requested");
        mu_failure_record_on_shutdown(apply, node);
        if (!state->config) {
            struct mu_errbuf ignored;

            /* Nothing is configured, so nothing is planned that would let it go. */
            (void)mu_runner_let_leave(apply, node, &ignored);
        }
    }
    return 0;
}

static int
fence_do(struct mu_apply *apply, const struct mu_body_request *body,
         struct mu_errbuf *err)
{
    struct mu_state *state = apply->state;
    const struct mu_state_node *found =
        mu_state_find_node_by_name(state, body->node);
    const char *container;
    int r;

    if (!found) {
        (void)nodes_find(apply, *body->node ? body->node : "(none)", err);
        return -ENOENT;
    }
    /* An older member that has joined since the request was encoded discards it. */
    if (body->timeout_ms > 0 && mu_fence_request_check_level(state, err) < 0) {
        return -EPROTO;
    }
    if (body->type == MU_REQUEST_UNFENCE) {
        return mu_fence_request_unfence(apply, found, body, err);
    }
    if (!state->config || !state->config->options.fencing_enabled) {
        mu_errbuf_set(err,
                      "cannot fence node \"%s\": fencing is disabled; set "
                      "the property fencing-enabled=true",
                      body->node);
        return -EPROTO;
    }
    container = mu_guest_record_find_unmanaged(state, found);
    if (container) {
        mu_errbuf_set(err,
                      "cannot fence node \"%s\": its resource \"%s\" is unmanaged or in "
                      "maintenance; manage the resource, or end the maintenance",
                      body->node, container);
        return -EPROTO;
    }
    r = mu_fence_request_apply(apply, mu_state_get_node(state, found->id), body, err);
    if (r < 0) {
        return r;
    }
    mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_REQUEST, NULL,
                   "user \"%s\" requested fencing of node \"%s\"", body->user,
                   body->node);
    mu_apply_touch(apply);
    return 0;
}

void
mu_apply_confirm(struct mu_apply *apply, struct mu_state_node *node, const char *user)
{
    struct mu_state *state = apply->state;
    const char *how = mu_text_make(apply->scratch, "%s confirmed that it is down",
                                   *user ? user : "an operator");
    const bool could_complete = mu_apply_may_complete(state);

    node->is_confirmed_off =
        !node->is_remote && mu_state_level(apply->state) >= MU_FEATURE_CONFIRMED_OFF;
    (void)mu_unproven_unblock(state, node->id, "");
    if (mu_state_find_fence(state, node->id)) {
        struct mu_state_fence *fence = mu_state_find_fence(state, node->id);

        fence->device = mu_state_text(state, how);
        mu_fence_end(apply, node->id, true, how);
    } else {
        mu_apply_node_forget(apply, node);
        mu_apply_node_state(apply, node, MU_NODE_STATE_DOWN, how);
        node->was_fenced = true;
        mu_apply_completeness(apply);
    }
    if (!could_complete) {
        mu_doubt_on_confirmation(apply, state->wall_ms);
    }
    mu_apply_touch(apply);
}

static int
confirm_do(struct mu_apply *apply, const struct mu_body_request *body,
           struct mu_errbuf *err)
{
    struct mu_state *state = apply->state;
    const struct mu_state_node *found =
        mu_state_find_node_by_name(state, body->node);
    struct mu_state_node *node;

    if (!found) {
        (void)nodes_find(apply, *body->node ? body->node : "(none)", err);
        return -ENOENT;
    }
    node = mu_state_get_node(state, found->id);
    if (mu_state_get_member(state, node->id) && node->state == MU_NODE_STATE_UNCLEAN) {
        mu_errbuf_set(err,
                      "cannot confirm that node \"%s\" is down: it is a cluster member and "
                      "still running; power it off first, then run this command again",
                      node->name);
        return -EPROTO;
    }
    if (mu_state_get_member(state, node->id)) {
        mu_errbuf_set(err,
                      "cannot confirm that node \"%s\" is down: it is a "
                      "cluster member, and needs no confirmation",
                      node->name);
        return -EPROTO;
    }
    if (node->executor_id != 0) {
        mu_errbuf_set(err,
                      "cannot confirm that node \"%s\" is down: it is connected; to fence it, "
                      "run \"muster node fence %s\"",
                      node->name, node->name);
        return -EPROTO;
    }
    mu_fence_request_record_confirmation(apply, node, body);
    mu_apply_confirm(apply, node, body->user);
    return 0;
}

static int
release_do(struct mu_apply *apply, const struct mu_body_request *body, struct mu_errbuf *err)
{
    struct mu_state *state = apply->state;
    uint32_t count = 0;

    if (!mu_remotes_count_unreachable(state).is_paused) {
        mu_errbuf_set(err, "fencing is not paused; nothing to change");
        return 0;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        if (mu_remotes_is_unreachable(node)) {
            node->remote.is_released = true;
            count++;
        }
    }
    mu_errbuf_set(err, "released the fencing of %u unreachable remote node%s", count,
                  count == 1 ? "" : "s");
    mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_REQUEST, NULL, "user \"%s\" %s", body->user,
                   err->text);
    mu_apply_touch(apply);
    return 0;
}

/* Records a failure that somebody else has seen (crm_resource --fail). */
static int
fail_do(struct mu_apply *apply, const struct mu_body_request *body,
        struct mu_errbuf *err)
{
    struct mu_state *state = apply->state;
    const struct mu_state_node *found =
        mu_state_find_node_by_name(state, body->node);
    const struct mu_state_history *last =
        found ? mu_evidence_find_last_op(state, found->id, body->resource) : NULL;
    struct mu_state_history *row;
    struct mu_state_history key = {.slot = MU_SLOT_FAILURE,
                                   .op.resource = body->resource,
                                   .op.name = "asyncmon"};

    if (!last) {
        mu_errbuf_set(err,
                      "resource \"%s\" has no operation history on node "
                      "\"%s\"",
                      body->resource, body->node);
        return -ENOENT;
    }
    key.node_id = found->id;
    key.agent = last->agent;
    row = mu_state_put_history(state, &key);
    row->call_id = state->next_call_id++;
    row->rc = 1;
    row->expected_rc = 0;
    row->status = MU_OP_STATUS_DONE;
    row->changed_ms = mu_apply_bound_wall_ms(apply, body->wall_ms);
    mu_reason_set_exit(state, row, MU_FAILURE_REPORTED, NULL);
    if (mu_state_level(state) >= MU_FEATURE_RULES_0_3) {
        mu_apply_count_failure(apply, found->id, key.op);
    }
    mu_apply_touch(apply);
    return 0;
}

/* Questions about the nodes themselves and the answers travel in the order
 * like all else, but no state comes of them. */
static int
survey_do(struct mu_apply *apply, const struct mu_body_request *body,
          struct mu_errbuf *err)
{
    const struct mu_state_node *asker =
        mu_state_find_node_by_name(apply->state, body->node);
    /* An executor relays the reply of its remote node. */
    const struct mu_state_node *remote =
        *body->resource ? mu_state_find_node_by_name(apply->state, body->resource) : NULL;
    struct mu_outcome *outcome;
    int64_t request = 0;

    if (body->type == MU_REQUEST_NODE_QUERY) {
        outcome = mu_apply_add(apply, MU_OUTCOME_NODE_QUERY);
        outcome->request = body->request;
        outcome->node_id = apply->sender_id;
        outcome->incarnation = apply->sender_incarnation;
        outcome->text = body->name;
        return 0;
    }
    if (!asker || (*body->resource && !remote) || mu_text_parse_int64(body->name, &request) < 0) {
        mu_errbuf_set(err, "received a reply from a node, but no matching "
                           "query is pending");
        return -EBADMSG;
    }
    outcome = mu_apply_add(apply, MU_OUTCOME_NODE_REPLY);
    outcome->index = asker->id;
    outcome->request = (uint64_t)request;
    outcome->node_id = remote && remote->is_remote ? remote->id : apply->sender_id;
    outcome->text = body->value;
    return 0;
}

static int
request_do(struct mu_apply *apply, const struct mu_body_request *body,
           struct mu_errbuf *err)
{
    switch (body->type) {
    case MU_REQUEST_CONFIG:
        mu_errbuf_set(err,
                      "a configuration must be sent as a separate message");
        return -EBADMSG;
    case MU_REQUEST_CLEANUP:
        return cleanup_do(apply, body, err);
    case MU_REQUEST_ATTRIBUTE:
        return attribute_do(apply, body, err);
    case MU_REQUEST_FENCE:
    case MU_REQUEST_UNFENCE:
        return fence_do(apply, body, err);
    case MU_REQUEST_CONFIRM:
        return confirm_do(apply, body, err);
    case MU_REQUEST_TICKET:
        return mu_ticket_apply(apply, body, err);
    case MU_REQUEST_FAIL:
        return fail_do(apply, body, err);
    case MU_REQUEST_NODE_QUERY:
    case MU_REQUEST_NODE_REPLY:
        return survey_do(apply, body, err);
    case MU_REQUEST_FORCE_START:
        return mu_apply_force(apply, body, err);
    case MU_REQUEST_WITHDRAW:
        mu_apply_withdraw(apply, body);
        return 0;
    case MU_REQUEST_FENCE_RELEASE:
        return release_do(apply, body, err);
    }
    mu_unreachable();
}

/* A former executor must not overwrite what a remote node has since set through another. */
static int
origin_check(const struct mu_apply *apply, const struct mu_body_request *body,
             struct mu_errbuf *err)
{
    const struct mu_state *state = apply->state;
    const struct mu_state_node *node = mu_state_find_node(state, body->remote_id);
    bool is_connecting = false;

    if (body->remote_id == 0 || (node && node->executor_id == apply->sender_id)) {
        return 0;
    }
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        const struct mu_pending_op *pending = &state->pending_ops[i];

        is_connecting |= pending->remote_id == body->remote_id && pending->link_epoch != 0 &&
                         pending->node_id == apply->sender_id;
    }
    mu_errbuf_set(err, "request not applied: the connection of the remote node is moving to "
                       "another member; try again");
    return is_connecting ? -EAGAIN : -ENOTCONN;
}

/* Whether it would matter if it were done twice. */
static bool
changes_state(enum mu_request_type type)
{
    return type != MU_REQUEST_NODE_QUERY && type != MU_REQUEST_NODE_REPLY &&
           type != MU_REQUEST_WITHDRAW;
}

void
mu_apply_request(struct mu_apply *apply, const struct mu_body_request *body)
{
    struct mu_state *state = apply->state;
    struct mu_errbuf err = {.text = "done"};
    int r = 0;

    if (!mu_state_find_request(state, apply->sender_incarnation, body->request)) {
        r = origin_check(apply, body, &err);
        r = r < 0 ? r : request_do(apply, body, &err);
        if (r == 0 && changes_state(body->type)) {
            mu_state_add_request(state, apply->sender_incarnation, body->request);
        }
    }
    mu_apply_answer(apply, body->request, r, err.text);
}

bool
mu_apply_belongs_to(const struct mu_config *config, const char *history_id,
                    uint32_t resource)
{
    return mu_config_is_descendant(config, mu_state_find_resource(config, history_id), resource);
}
