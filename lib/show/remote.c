/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/remote.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "model/lookup.h"
#include "model/names.h"
#include "model/params.h"
#include "replica/fence_lease.h"
#include "replica/remotes.h"
#include "show/show.h"

const char *
mu_show_remote_kind(const struct mu_state_node *node)
{
    if (mu_state_is_voter(node)) {
        return "member";
    }
    return node->remote.kind == MU_REMOTE_KIND_GUEST    ? "guest"
           : node->remote.kind == MU_REMOTE_KIND_BUNDLE ? "bundle"
                                                        : "remote";
}

static const char *
connection_failure_text(const struct mu_state_node *node)
{
    return node->remote.failure && *node->remote.failure ? node->remote.failure : NULL;
}

static const char *
guest_container_id(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_config_node *entry = mu_remotes_find_config(state, node);

    return entry && entry->container != MU_CONFIG_NONE
               ? state->config->resources[entry->container].id
               : NULL;
}

static bool
is_disabled(const struct mu_status_context *context, const struct mu_config_node *entry)
{
    return mu_lookup_is_disabled(context->state->config, entry->connection, context->wall_ms);
}

const char *
mu_show_remote_reason(const struct mu_status_context *context, const struct mu_state_node *node)
{
    const struct mu_config_node *entry = mu_remotes_find_config(context->state, node);

    switch (node->state) {
    case MU_NODE_STATE_ACTIVE:
        return NULL;
    case MU_NODE_STATE_LEAVING:
        return "shutting down, moving its resources";
    case MU_NODE_STATE_LOST_GRACE:
        return "not connected, resources are left in place";
    case MU_NODE_STATE_UNCLEAN:
        return "resources might still be running";
    case MU_NODE_STATE_UNKNOWN:
    case MU_NODE_STATE_PENDING:
        return "not connected yet";
    case MU_NODE_STATE_DOWN:
        break;
    }
    return !entry                          ? "it has no connection resource"
           : is_disabled(context, entry)   ? "its connection is disabled"
           : node->was_fenced              ? "not reconnected yet"
           : node->remote.has_shut_down    ? "shut down cleanly"
           : connection_failure_text(node) ? "cannot connect"
                                           : "not connected";
}

static json_t *
sanitized_text_json(const char *text, struct mu_arena *arena)
{
    return text && *text ? json_string(mu_show_clean(mu_arena_strdup(arena, text))) : json_null();
}

void
mu_show_remote_add_fields(const struct mu_status_context *context, const struct mu_state_node *node,
                          bool is_paused, json_t *entry, struct mu_arena *arena)
{
    const struct mu_state *state = context->state;

    (void)json_object_set_new(entry, "connection_host",
                              sanitized_text_json(mu_show_node(state, node->executor_id), arena));
    (void)json_object_set_new(entry, "connection_failure",
                              sanitized_text_json(connection_failure_text(node), arena));
    (void)json_object_set_new(entry, "container",
                              sanitized_text_json(guest_container_id(state, node), arena));
    (void)json_object_set_new(entry, "version", sanitized_text_json(node->remote.version, arena));
    (void)json_object_set_new(entry, "fencing_paused",
                              json_boolean(is_paused && mu_remotes_is_unreachable(node)));
    (void)json_object_set_new(entry, "armed",
                              json_boolean(node->executor_id != 0 && node->remote.watchdog_ms > 0));
    (void)json_object_set_new(entry, "last_test",
                              sanitized_text_json(mu_fence_lease_status(node).last_test, arena));
}

static const char *
add_remedy(const struct mu_state_node *node, const char *next, struct mu_arena *arena)
{
    if (!connection_failure_text(node)) {
        return next;
    }
    switch (node->remote.cause) {
    case MU_LINK_CAUSE_SILENT:
        return mu_text_make(arena, "%s; check the node's power, network and firewall", next);
    case MU_LINK_CAUSE_CLOSED:
    case MU_LINK_CAUSE_MISBEHAVED:
        return mu_text_make(arena, "%s; on the node, run: systemctl status muster-remoted", next);
    case MU_LINK_CAUSE_NONE:
    case MU_LINK_CAUSE_EXECUTOR:
        break;
    }
    return next;
}

static const char *
describe_unclean_recovery(const struct mu_status_context *context, const struct mu_state_node *node,
                          bool is_paused, const char *fencing, struct mu_arena *arena)
{
    const struct mu_config *config = context->state->config;
    const char *container = guest_container_id(context->state, node);

    if (container) {
        return mu_text_make(arena, "its resources are recovered when resource %s has been stopped",
                            container);
    }
    if (config && !config->options.fencing_enabled) {
        return "fencing is disabled, so its resources are recovered at once and might run on "
               "two nodes";
    }
    if (fencing) {
        return fencing;
    }
    return is_paused && !node->remote.is_released
               ? "fencing is paused, so its resources are not recovered"
               : "its resources are recovered when it is fenced, or when you confirm that it is off";
}

const char **
mu_show_remote_list_fencing(const struct mu_state *state, struct mu_arena *arena)
{
    const char **fencing = mu_arena_new(arena, const char *, state->nodes_count + 1);

    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *fence = &state->fences[i];
        const struct mu_state_node *node = mu_state_find_node(state, fence->target_id);

        if (node && fence->ended_wall_ms == 0) {
            fencing[node - state->nodes] = mu_text_make(
                arena, "fencing %s; its resources are recovered when fencing succeeds",
                fence->rounds > 0                   ? "has failed and is being retried"
                : mu_show_is_by_lease(state, fence) ? "is waiting for the node's lease to expire"
                                                    : "is in progress");
        }
    }
    return fencing;
}

/* The connection of a guest is tried only while its container runs. */
static bool
is_down_on_purpose(const struct mu_status_context *context, const struct mu_state_node *node)
{
    const struct mu_config_node *entry = mu_remotes_find_config(context->state, node);

    return !entry || is_disabled(context, entry) ||
           (entry->container != MU_CONFIG_NONE && node->remote.attempts == 0);
}

const char *
mu_show_remote_describe_takeover(const struct mu_status_context *context, uint32_t node_id,
                                 struct mu_arena *arena)
{
    const struct mu_state *state = context->state;
    const struct mu_core_takeover *takeover = &context->takeover;
    const struct mu_state_node *remote = mu_state_find_node(state, takeover->remote_id);
    const struct mu_state_node *node = mu_state_find_node(state, node_id);
    char span[MU_TIME_SIZE];

    /* A remote node does not report which node has taken over, so only one node must be left to
     * suspect. */
    if (!remote || !node || !mu_state_is_voter(node) || takeover->view != state->view ||
        mu_state_count_voters(state) != 2 || mu_state_find_member(state, node_id)) {
        return NULL;
    }
    mu_time_span(context->wall_ms > takeover->wall_ms ? context->wall_ms - takeover->wall_ms : 0,
                 span);
    return mu_text_make(arena, "%s was running %s ago, when it took over the connection of %s",
                        node->name, span, remote->name);
}

const char *
mu_show_remote_confirm_command(const struct mu_status_context *context, uint32_t node_id,
                               struct mu_arena *arena)
{
    bool is_running = mu_state_find_member(context->state, node_id) ||
                      mu_show_remote_describe_takeover(context, node_id, arena);

    return mu_text_make(arena, "muster node clearstate %s   (%s)",
                        mu_show_node(context->state, node_id),
                        is_running ? "the node is still running: power it off first"
                        : node_id == context->substitute_id
                            ? "only if you have verified that its previous machine is powered off"
                            : "only if you have verified that it is powered off");
}

/* Returns a missing member that keeps this partition from giving up 'node', or null. */
static const struct mu_state_node *
find_missing_voter(const struct mu_state *state, const struct mu_state_node *node)
{
    const struct mu_state_node *voter = NULL;

    while ((voter = mu_remotes_next_voter(state, voter))) {
        if (!mu_state_find_member(state, voter->id) && voter->state != MU_NODE_STATE_DOWN &&
            !mu_state_is_left_alone(voter)) {
            return mu_remotes_may_give_up(state, node) ? NULL : voter;
        }
    }
    return NULL;
}

/* Describes the next step for a node that the cluster is trying to connect and has not given up. */
static void
add_next_step(const struct mu_status_context *context, const struct mu_state_node *node,
              struct mu_diagnostic *problem, struct mu_arena *arena)
{
    const struct mu_state *state = context->state;
    const struct mu_state_node *rival = find_missing_voter(state, node);
    bool is_fenced = !state->config || state->config->options.fencing_enabled;

    if (!state->is_quorate) {
        problem->detail = "waiting for quorum; until then, its resources are not recovered";
    } else if (rival) {
        problem->detail = mu_text_make(
            arena,
            is_fenced ? "waiting for the fencing of %s, which might still be connected to it; "
                        "until then, the node is not fenced and its resources are not recovered"
                      : "its resources are not recovered until you confirm that %s is off, or "
                        "that member rejoins, because it might still be connected to the node",
            rival->name);
        problem->remedies.command = mu_show_remote_confirm_command(context, rival->id, arena);
        /* After one failed attempt, the daemon might only be restarting. */
        problem->severity = node->remote.attempts > 1 ? MU_SEVERITY_ERROR : MU_SEVERITY_WARNING;
    } else if (!is_fenced) {
        problem->detail = "fencing is disabled; unless a member can connect to the node, its "
                          "resources are recovered and might run on two nodes";
    }
}

struct mu_diagnostic
mu_show_remote_diagnose_node(const struct mu_status_context *context,
                             const struct mu_state_node *node, bool is_paused, const char *fencing,
                             struct mu_arena *arena)
{
    struct mu_diagnostic problem = {
        .severity = MU_SEVERITY_WARNING, .object = node->name, .since_ms = node->since_ms};
    bool is_stopped;

    switch (node->state) {
    case MU_NODE_STATE_ACTIVE:
    case MU_NODE_STATE_LEAVING:
        return problem;
    case MU_NODE_STATE_UNCLEAN:
        problem.severity = MU_SEVERITY_ERROR;
        problem.message =
            node->remote.is_condemned ? "unclean: the node must be fenced"
            : !mu_remotes_find_config(context->state, node)
                ? "unclean: the node has no connection resource, and might still be "
                  "running resources"
                : "unclean: the node is unreachable, and its resources might still be "
                  "running";
        problem.detail = describe_unclean_recovery(context, node, is_paused, fencing, arena);
        problem.remedies.command = mu_show_remote_confirm_command(context, node->id, arena);
        break;
    case MU_NODE_STATE_LOST_GRACE:
        is_stopped = node->remote.cause == MU_LINK_CAUSE_NONE && !mu_state_is_left_alone(node);
        problem.message =
            is_stopped
                ? "the cluster has stopped the connection; the node's resources might still be running"
                : "the connection was lost; the node's resources might still be running";
        problem.detail =
            is_paused    ? "the cluster keeps trying to connect"
            : is_stopped ? mu_text_make(arena,
                                        "the cluster will connect again, and fences the node only "
                                        "if that fails; for the cause, run: muster why %s",
                                        node->name)
                         : "the node will be fenced unless a member can connect to it";
        if (!is_paused && !mu_state_is_left_alone(node)) {
            add_next_step(context, node, &problem, arena);
        }
        break;
    case MU_NODE_STATE_UNKNOWN:
    case MU_NODE_STATE_PENDING:
        problem.message = "has not been connected since the cluster started";
        problem.detail =
            "the node might be running resources, so it will be fenced unless a member "
            "can connect to it";
        add_next_step(context, node, &problem, arena);
        break;
    case MU_NODE_STATE_DOWN:
        if (is_down_on_purpose(context, node)) {
            return problem;
        }
        problem.message = node->was_fenced             ? "offline: fenced or confirmed off"
                          : node->remote.has_shut_down ? "offline: shut down cleanly"
                                                       : "offline";
        problem.detail =
            connection_failure_text(node) || node->was_fenced
                ? "the cluster keeps trying to connect"
                : mu_text_make(arena, "if this persists, run: muster why %s", node->name);
        break;
    }
    if (connection_failure_text(node)) {
        problem.message =
            mu_text_make(arena, "%s; %s", problem.message, connection_failure_text(node));
    }
    problem.detail = add_remedy(node, problem.detail, arena);
    return problem;
}

struct mu_diagnostic
mu_show_remote_diagnose_fence_pause(const struct mu_state *state, struct mu_arena *arena)
{
    const struct mu_remotes_census census = mu_remotes_count_unreachable(state);

    if (!census.is_paused || !state->config || !state->config->options.fencing_enabled) {
        return (struct mu_diagnostic){0};
    }
    return (struct mu_diagnostic){
        .severity = MU_SEVERITY_ERROR,
        .code = MU_CODE_FENCING,
        .object = "fencing",
        .message = mu_text_make(arena,
                                "fencing of remote nodes is paused: %" PRIu32 " of %" PRIu32
                                " are unreachable at once, which suggests a network fault; their "
                                "resources are not recovered",
                                census.unreachable, census.total),
        .detail = "check the network between the members and these nodes; fencing resumes when "
                  "enough of them are reachable again",
        .remedies.command = "muster fence release   (fences the unreachable nodes)"};
}
