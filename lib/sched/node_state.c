/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/node_state.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "base/value.h"
#include "model/device.h"
#include "model/discovery.h"
#include "model/lease.h"
#include "model/lookup.h"
#include "model/update_mark.h"
#include "sched/ties.h"

static const char *const CAUSES[] = {
    [MU_UNCLEAN_UNSEEN] = "it has not joined since the cluster started",
    [MU_UNCLEAN_LOST] = "it left the cluster unexpectedly",
    [MU_UNCLEAN_NO_DAEMON] = "its musterd is no longer running",
    [MU_UNCLEAN_REQUESTED] = "a user or program requested the fencing",
    [MU_UNCLEAN_NO_QUORUM] = "its partition does not have quorum",
    [MU_UNCLEAN_UNREACHABLE] = "the cluster could not reconnect to it",
};

/* A guest is fenced by recovering its container. */
static void
guest_reset(struct mu_sched_node *node, const char *cause)
{
    struct mu_sched_resource *container = node->connection->container;

    if (!container->is_failed && container->is_managed) {
        node->needs_reset = true;
        node->unclean_cause = cause;
        container->is_failed = true;
    }
}

/* Returns the node if this is its first cause, otherwise null. */
static struct mu_sched_node *
mark_unclean(struct mu_sched_node *node, enum mu_unclean_kind kind, const char *cause)
{
    if (node->is_guest) {
        guest_reset(node, cause);
        return NULL;
    }
    if (node->connection && node->connection->former_container) {
        node->connection->is_failed = true; /* A guest that has been removed. */
        return NULL;
    }
    node->needs_reset |= node->is_remote && (!node->connection || node->connection->is_managed);
    if (node->is_unclean && node->unclean_cause) {
        return NULL;
    }
    node->is_unclean = true;
    node->unclean_kind = kind;
    node->unclean_cause = cause;
    return node;
}

static void
set_unclean_by(struct mu_sched *sched, uint32_t node, enum mu_unclean_kind kind)
{
    (void)mark_unclean(&sched->nodes[node], kind, CAUSES[kind]);
}

void
mu_node_state_set_unclean(struct mu_sched *sched, uint32_t node,
                          const char *cause)
{
    (void)mark_unclean(&sched->nodes[node], MU_UNCLEAN_OTHER, cause);
}

void
mu_node_state_set_unreachable(struct mu_sched *sched, uint32_t node)
{
    set_unclean_by(sched, node, MU_UNCLEAN_UNREACHABLE);
}

void
mu_node_state_set_requested(struct mu_sched *sched, uint32_t node)
{
    set_unclean_by(sched, node, MU_UNCLEAN_REQUESTED);
}

void
mu_node_state_set_failed(struct mu_sched *sched, uint32_t node, const char *instance,
                         const char *failure)
{
    struct mu_sched_node *marked =
        mark_unclean(&sched->nodes[node], MU_UNCLEAN_FAILURE,
                     mu_text_make(sched->arena, "%s failed there: %s", instance, failure));

    if (marked) {
        marked->unclean_resource = instance;
    }
}

static const char *
transient_value(const struct mu_status_node *status, const char *name)
{
    const struct mu_pair *pair = mu_lookup_transient(status, name);

    return pair ? pair->value : NULL;
}

const char *
mu_node_state_value(const struct mu_snapshot *snapshot,
                    const struct mu_config_node *config, uint32_t node,
                    const char *name, struct mu_instant *next)
{
    const struct mu_status_node *status = &snapshot->status->nodes[node];
    struct mu_rule_input input = {.now_ms = snapshot->now_ms};
    const char *value;

    if (name[0] == '#') {
        if (strcmp(name, "#uname") == 0) {
            return status->name;
        }
        if (strcmp(name, "#id") == 0) {
            return status->id;
        }
        if (strcmp(name, "#kind") == 0) {
            return mu_config_node_kind(config, status->is_remote);
        }
        if (strcmp(name, "#is_dc") == 0) {
            return node == snapshot->coordinator ? "true" : "false";
        }
        if (strcmp(name, "#cluster-name") == 0) {
            return snapshot->config->options.cluster_name;
        }
        if (strcmp(name, "#site-name") == 0) {
            value =
                mu_node_state_value(snapshot, config, node, "site-name", next);
            return value ? value : snapshot->config->options.cluster_name;
        }
    }
    value = transient_value(status, name);
    if (!value && config) {
        value = mu_config_lookup(&config->attributes, name, &input, next);
    }
    return value;
}

const char *
mu_node_state_attribute(struct mu_sched *sched, uint32_t node, const char *name)
{
    return mu_node_state_value(sched->snapshot, sched->nodes[node].config, node,
                               name, &sched->next_change);
}

static bool
attribute_is_true(struct mu_sched *sched, uint32_t node, const char *name)
{
    const char *text = mu_node_state_attribute(sched, node, name);

    return mu_value_bool(text, false);
}

bool
mu_node_state_asks_to_leave(const struct mu_sched_node *node)
{
    const char *value = transient_value(node->status, "shutdown");

    return value && strcmp(value, "0") != 0;
}

bool
mu_node_state_is_to_end(struct mu_sched *sched, uint32_t node)
{
    return mu_device_is_fencing_requested(mu_node_state_attribute(sched, node, "terminate"));
}

void
mu_node_state_read_modes(struct mu_sched *sched, struct mu_sched_node *node)
{
    const char *mark = transient_value(node->status, MU_UPDATE_MARK);

    sched->is_updating |= mark != NULL;
    node->is_updated = mark && strncmp(mark, MU_UPDATE_MARK_DONE, strlen(MU_UPDATE_MARK_DONE)) == 0;
    node->is_suspect = mark && strcmp(mark, MU_UPDATE_MARK_SUSPECT) == 0;
    node->is_standby = attribute_is_true(sched, node->index, "standby") ||
                       mu_update_mark_is_drained(mark);
    node->is_in_maintenance = attribute_is_true(sched, node->index, "maintenance");
}

void
mu_node_state_read_flags(struct mu_sched *sched, struct mu_sched_node *node)
{
    const char *shutdown =
        mu_node_state_attribute(sched, node->index, "shutdown");
    const char *discovery = mu_node_state_attribute(
        sched, node->index, "resource-discovery-enabled");
    bool value;

    node->is_shutting_down = shutdown && strcmp(shutdown, "0") != 0;
    if (node->is_shutting_down &&
        mu_text_parse_int64(shutdown, &node->shutdown_ms) == 0 &&
        node->shutdown_ms > 0 && node->shutdown_ms < INT64_MAX / 1000) {
        node->shutdown_ms *= 1000; /* Recorded in seconds. */
    }
    mu_node_state_read_modes(sched, node);
    node->has_no_lease = mu_lease_read_status(node->status).state == MU_LEASE_LAPSED;
    if (discovery && mu_text_parse_bool(discovery, &value) == 0 &&
        (node->is_guest || (node->is_remote && sched->is_fencing_enabled))) {
        node->discovers = value;
    }
}

static void
set_pending(struct mu_sched_node *node)
{
    node->is_pending = true;
    node->is_standby = true;
}

/* Tells whether a member has not begun to take part for longer than
 * node-pending-timeout allows. */
static bool
is_pending_too_long(struct mu_sched *sched, const struct mu_sched_node *node)
{
    int64_t limit_ms = sched->options->node_pending_timeout_ms;
    const struct mu_status_node *status = node->status;
    int64_t left_ms = status->member_since_ms + limit_ms - sched->now_ms;

    if (limit_ms <= 0 || status->member_since_ms <= 1000 ||
        status->process_since_ms != 0) {
        return false;
    }
    if (left_ms > 0) {
        sched->next_change = mu_instant_min(
            sched->next_change, (struct mu_instant){sched->now_ms + left_ms});
    }
    return left_ms <= 0;
}

static const char pending_text[] =
    "it did not finish joining within node-pending-timeout";

/* Without a fence device, a request to fence a member stays pending. An unclean node would
 * meanwhile be of no use to stateless resources. */
static bool
is_request_deferred(const struct mu_sched *sched, const struct mu_sched_node *node)
{
    return !sched->has_fence_device && node->status->is_process_up &&
           MU_ANY(traits, sched->traits, sched->config->resources_count, traits->is_stateless);
}

/* The first condition that holds decides. */
static bool
online_with_fencing(struct mu_sched *sched, struct mu_sched_node *node)
{
    const struct mu_status_node *status = node->status;
    bool is_expected_down = status->expected != MU_EXPECTED_MEMBER;

    if (node->is_shutting_down) {
        return status->is_process_up;
    }
    if (status->is_member_unknown) {
        set_unclean_by(sched, node->index, MU_UNCLEAN_UNSEEN);
        return false;
    }
    if (status->join == MU_JOIN_BANNED) {
        mu_node_state_set_unclean(sched, node->index,
                                  "it does not meet the criteria to join");
    } else if (mu_node_state_is_to_end(sched, node->index) && !is_request_deferred(sched, node)) {
        if (!status->is_member && !status->is_process_up &&
            status->join != MU_JOIN_MEMBER && status->join != MU_JOIN_PENDING) {
            return false; /* It was fenced as asked. */
        }
        set_unclean_by(sched, node->index, MU_UNCLEAN_REQUESTED);
    } else if (is_expected_down) {
        if (is_pending_too_long(sched, node)) {
            mu_node_state_set_unclean(sched, node->index, pending_text);
        } else if (status->is_member || status->is_process_up) {
            set_pending(node);
        }
    } else if (!status->is_member) {
        set_unclean_by(sched, node->index, MU_UNCLEAN_LOST);
    } else if (!status->is_process_up) {
        set_unclean_by(sched, node->index, MU_UNCLEAN_NO_DAEMON);
    } else if (status->join == MU_JOIN_NONE) {
        mu_node_state_set_unclean(sched, node->index,
                                  "its join state is unknown");
    } else if (status->join != MU_JOIN_MEMBER) {
        if (status->join == MU_JOIN_PENDING &&
            is_pending_too_long(sched, node)) {
            mu_node_state_set_unclean(sched, node->index, pending_text);
        } else {
            set_pending(node);
        }
    }
    return status->is_member;
}

static bool
online_without_fencing(struct mu_sched *sched, struct mu_sched_node *node)
{
    const struct mu_status_node *status = node->status;

    if (!status->is_member) {
        return false;
    }
    if (status->is_process_up) {
        if (status->join == MU_JOIN_MEMBER) {
            return true;
        }
        if (status->join == MU_JOIN_PENDING) {
            /* It is there, with whatever it runs: not to be overlooked. */
            set_pending(node);
            return true;
        }
        return false;
    }
    if (node->is_expected_up) {
        mu_node_state_set_unclean(sched, node->index,
                                  "its musterd stopped unexpectedly");
    }
    return false;
}

/* A partition that lost quorum may have to end itself. */
static void
quorum_policy_apply(struct mu_sched *sched)
{
    if (sched->is_quorate || !sched->is_fencing_enabled ||
        sched->quorum_policy != MU_QUORUM_FENCE ||
        !sched->snapshot->had_quorum) {
        return;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (sched->nodes[i].is_online && !sched->nodes[i].is_unclean) {
            set_unclean_by(sched, i, MU_UNCLEAN_NO_QUORUM);
        }
    }
}

static bool
has_failed_update(const struct mu_sched_node *node)
{
    return mu_text_equal_or_null(transient_value(node->status, MU_UPDATE_MARK),
                                 MU_UPDATE_MARK_FAILED);
}

static bool
is_available_member(const struct mu_sched_node *node)
{
    return !node->is_remote && mu_state_is_well(node) && !has_failed_update(node) &&
           (node->is_held || !(node->is_standby || node->is_shutting_down));
}

/* Fence devices, connections and plain clones also run on a node that serves no client. */
static bool
is_service(struct mu_sched_resource *resource)
{
    const struct mu_sched_resource *clone = mu_state_clone_of(resource);

    return resource->kind == MU_RESOURCE_PRIMITIVE && resource->config != MU_STATE_NONE &&
           !resource->is_fence_device && !resource->is_connection &&
           (!clone || clone->traits->is_promotable);
}

/* Returns whether every service is banned from 'node', or is tied to one that is. A ban on the
 * node 'last' too shows that the tied resources are meant for different nodes. */
static bool
is_quorum_only(const struct mu_sched *sched, const struct mu_sched_node *node,
               const struct mu_sched_node *last)
{
    const uint32_t *ties = mu_ties_find(sched->arena, sched->config);
    bool *is_banned = mu_arena_new(sched->arena, bool, sched->config->resources_count + 1);
    bool has_ban = false;

    for (uint32_t i = 0; i < sched->config->resources_count; i++) {
        if (sched->config->resources[i].agent_class != MU_AGENT_FENCE &&
            mu_discovery_is_banned(sched->config, i, node->status->name)) {
            is_banned[ties[i]] = has_ban = true;
        }
    }
    for (uint32_t i = 0; has_ban && i < sched->config->resources_count; i++) {
        is_banned[ties[i]] &= !mu_discovery_is_banned(sched->config, i, last->status->name);
    }
    return has_ban && MU_ALL(one, sched->resources.items, sched->resources.count,
                             !is_service(*one) || is_banned[ties[(*one)->config]]);
}

/* Half-installed software is a risk, but the alternative is a certain outage. */
static void
last_resort_admit(struct mu_sched *sched)
{
    for (uint32_t i = 0; sched->is_updating && i < sched->nodes_count; i++) {
        struct mu_sched_node *node = &sched->nodes[i];

        if (!node->is_pending && has_failed_update(node) &&
            !MU_ANY(other, sched->nodes, sched->nodes_count,
                    is_available_member(other) && !is_quorum_only(sched, other, node))) {
            node->is_standby = attribute_is_true(sched, i, "standby");
        }
    }
}

void
mu_node_state_run(struct mu_sched *sched)
{
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        struct mu_sched_node *node = &sched->nodes[i];
        const struct mu_status_node *status = node->status;

        if (node->is_remote) {
            continue; /* See remote.h. */
        }
        node->is_unseen = !status->is_seen || status->is_member_unknown;
        node->is_expected_up = status->expected == MU_EXPECTED_MEMBER;
        if (node->is_unseen) {
            if (sched->is_fencing_enabled && sched->options->startup_fencing) {
                set_unclean_by(sched, i, MU_UNCLEAN_UNSEEN);
            }
            continue;
        }
        mu_node_state_read_flags(sched, node);
        if (status->is_held) {
            node->is_online = true;
            node->is_held = true;
            set_pending(node);
            continue;
        }
        node->is_online = sched->is_fencing_enabled
                              ? online_with_fencing(sched, node)
                              : online_without_fencing(sched, node);
    }
    last_resort_admit(sched);
    quorum_policy_apply(sched);
}

/* Tells whether a partition with quorum may have connected to 'node' by now. Muster refuses the
 * option that disregards this, so it counts only for a status that Pacemaker wrote. */
static bool
may_be_taken(const struct mu_sched *sched, const struct mu_sched_node *node)
{
    bool is_disregarded = false;

    if (node->is_remote && !node->is_live &&
        mu_text_parse_bool(mu_config_option(sched->config, "fence-remote-without-quorum"),
                           &is_disregarded) == 0 && is_disregarded) {
        return false;
    }
    for (uint32_t i = 0; node->connection && i < sched->nodes_count; i++) {
        if (!sched->nodes[i].is_remote && !sched->nodes[i].is_online &&
            node->connection->scores[i] >= 0) {
            return true;
        }
    }
    return node->is_live;
}

static bool
has_device_for(const struct mu_sched *sched, const struct mu_sched_node *node)
{
    return sched->is_fencing_enabled && sched->has_fence_device &&
           (sched->is_quorate || sched->quorum_policy == MU_QUORUM_IGNORE ||
            (node->is_online && !may_be_taken(sched, node)));
}

bool
mu_node_state_may_fence(const struct mu_sched *sched, uint32_t node)
{
    const struct mu_sched_node *target = &sched->nodes[node];
    const struct mu_sched_resource *container;

    if (!target->is_guest) {
        return has_device_for(sched, target);
    }
    container = target->connection->container;
    for (size_t i = 0; i < container->running_on.count; i++) {
        const struct mu_sched_node *host = &sched->nodes[container->running_on.items[i]];

        if (!host->is_online && !has_device_for(sched, host)) {
            return false;
        }
    }
    return true;
}

int32_t
mu_node_state_score(const struct mu_sched_node *node)
{
    bool is_going = node->is_shutting_down || !node->is_online;

    return node->status->is_seen && is_going && !node->is_remote
               ? -MU_SCORE_INFINITY : node->score;
}

const char *
mu_node_state_lookup(const void *context, const char *name)
{
    const struct mu_node_state_context *about = context;

    return mu_node_state_attribute(about->sched, about->node, name);
}

bool
mu_node_state_may_fence_any(const struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->resources.count; i++) {
        const struct mu_sched_resource *resource = sched->resources.items[i];

        if (resource->kind == MU_RESOURCE_PRIMITIVE && resource->is_managed &&
            !resource->is_blocked && !resource->is_restored) {
            return true;
        }
    }
    return false;
}

bool
mu_node_state_leaves_unfenced(const struct mu_sched *sched, const struct mu_sched_node *node)
{
    return node->is_online && node->is_shutting_down && !node->is_remote &&
           !(sched->flags & MU_SCHED_BARE) && !mu_node_state_may_fence_any(sched);
}
