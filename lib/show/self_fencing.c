/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/self_fencing.h"

#include <string.h>

#include "base/seconds.h"
#include "base/text.h"
#include "replica/fence_lease.h"
#include "show/show.h"

static const char subject[] = "self-fencing";

/* Returns null for an empty text. */
static const char *
text_sanitize(const char *text, struct mu_arena *arena)
{
    return text && *text ? mu_show_clean(mu_arena_strdup(arena, text)) : NULL;
}

static json_t *
duration_to_json(int64_t ms)
{
    return ms > 0 ? json_integer(ms) : json_null();
}

static json_t *
arbiter_to_json(const struct mu_leases_arbiter *arbiter, struct mu_leases_absences missing,
                struct mu_arena *arena)
{
    const char *cause = NULL;

    for (uint32_t i = 0; i < missing.count; i++) {
        if (strcmp(missing.items[i].title, arbiter->title) == 0) {
            cause = missing.items[i].cause;
        }
    }
    return json_pack("{s:s?, s:o, s:s?}", arbiter->is_witness ? "address" : "path",
                     text_sanitize(arbiter->address, arena), "granting",
                     arbiter->is_known ? json_boolean(!cause) : json_null(), "problem",
                     text_sanitize(cause, arena));
}

/* Guests are left out, because they are fenced by the stop of their container. */
static json_t *
remote_summary_add(const struct mu_state *state, json_t *summary)
{
    int64_t wait_ms = 0;
    int online = 0;
    int armed = 0;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if (node->executor_id == 0 || node->remote.kind != MU_REMOTE_KIND_REMOTE) {
            continue;
        }
        online++;
        if (node->remote.watchdog_ms > 0) {
            armed++;
            wait_ms = node->remote.lease_wait_ms > wait_ms ? node->remote.lease_wait_ms : wait_ms;
        }
    }
    if (online > 0) {
        (void)json_object_set_new(summary, "remote_online", json_integer(online));
        (void)json_object_set_new(summary, "remote_armed", json_integer(armed));
        (void)json_object_set_new(summary, "remote_failover_ms", duration_to_json(wait_ms));
    }
    return summary;
}

json_t *
mu_self_fencing_cluster_json(const struct mu_leases *leases, const struct mu_state *state,
                             struct mu_arena *arena)
{
    struct mu_leases_absences missing;
    struct mu_leases_times times;
    json_t *witness = NULL;
    json_t *disks;
    bool has_sbd = false;
    int online = 0;
    int armed = 0;
    int unknown = 0;
    int fenceable = 0;

    if (!leases) {
        return json_null();
    }
    for (uint32_t i = 0; i < leases->snapshot->status->nodes_count; i++) {
        const struct mu_leases_node *node = &leases->nodes[i];

        has_sbd |= node->is_left_to_sbd;
        if (node->is_member && node->is_covered && !node->is_left_to_sbd &&
            !leases->snapshot->status->nodes[i].is_remote) {
            online++;
            armed += node->is_bound;
            fenceable += !mu_leases_explain_unfenceable(leases, i, arena);
            unknown += node->status.state == MU_LEASE_UNKNOWN;
        }
    }
    if (has_sbd && online == 0) {
        return json_null();
    }
    missing = mu_leases_list_missing_grants(leases, arena);
    disks = json_array();
    for (uint32_t i = 0; i < leases->arbiters_count; i++) {
        json_t *one = arbiter_to_json(&leases->arbiters[i], missing, arena);

        if (leases->arbiters[i].is_witness) {
            witness = one;
        } else {
            (void)json_array_append_new(disks, one);
        }
    }
    times = mu_leases_get_times(leases, MU_CONFIG_NONE);
    /* clang-format off */
    return remote_summary_add(state,
                       json_pack("{s:i, s:i, s:i, s:i, s:o, s:o, s:o?, s:o}", "online", online,
                                 "armed", armed, "unknown", unknown, "fenceable", fenceable,
                                 "failover_ms", duration_to_json(fenceable > 0 ? times.failover_ms : 0),
                                 "outage_ms", duration_to_json(times.outage_ms), "witness", witness,
                                 "disks", disks));
    /* clang-format on */
}

json_t *
mu_self_fencing_node_json(const struct mu_leases *leases, uint32_t node, struct mu_arena *arena)
{
    const struct mu_lease_status *status;
    json_t *missing;

    /* The report of a node that has left cleanly is kept, but is no longer true. */
    if (!leases || node == MU_CONFIG_NONE || !leases->nodes[node].is_covered ||
        leases->nodes[node].is_left_to_sbd ||
        leases->snapshot->status->nodes[node].expected == MU_EXPECTED_DOWN) {
        return json_null();
    }
    status = &leases->nodes[node].status;
    missing = json_array();
    for (uint32_t i = 0; i < leases->nodes[node].missing.count; i++) {
        (void)json_array_append_new(
            missing, json_string(text_sanitize(leases->nodes[node].missing.items[i].line, arena)));
    }
    return json_pack("{s:s, s:o, s:o, s:s?, s:o, s:s?, s:s?, s:s?, s:s?}", "state",
                     mu_lease_state_name(status->state), "outage_ms",
                     duration_to_json(status->outage_ms), "wait_ms",
                     duration_to_json(status->wait_ms), "problem",
                     text_sanitize(status->problem, arena), "missing", missing, "watchdog",
                     text_sanitize(status->watchdog, arena), "last_reset",
                     text_sanitize(status->last_reset, arena), "last_test",
                     text_sanitize(status->last_test, arena), "timing",
                     text_sanitize(mu_guard_watchdog_timing_name(status->timing), arena));
}

static const char *
lease_problem_advice(const struct mu_leases *leases, uint32_t node, bool is_fenceable)
{
    if (leases->nodes[node].is_bound) {
        return is_fenceable
                   ? "bring the missing nodes, witness or disks back online; until then, only a fence "
                     "device can fence the node"
                   : "bring the missing nodes, witness or disks back online; until then, the node's "
                     "resources are not recovered if it fails";
    }
    if (is_fenceable) {
        return "until the cause is fixed, only a fence device can fence the node";
    }
    return leases->nodes[node].status.state == MU_LEASE_UNKNOWN
               ? "a node normally reports within seconds, once all nodes run a version with "
                 "self-fencing; until then, its resources might not be recovered if it fails"
               : "until the cause is fixed, the node's resources are not recovered if it fails";
}

struct mu_diagnostic
mu_self_fencing_check_node(const struct mu_leases *leases, uint32_t node, bool is_fenceable,
                           struct mu_arena *arena)
{
    struct mu_diagnostic hazard = {
        .code = MU_CODE_SELF_FENCING, .severity = MU_SEVERITY_WARNING, .object = subject};
    const struct mu_lease_status *status;
    const char *fault;

    if (!leases || !leases->nodes[node].is_covered) {
        return hazard;
    }
    status = &leases->nodes[node].status;
    hazard.node = leases->snapshot->status->nodes[node].name;
    fault = mu_leases_explain_unfenceable(leases, node, arena);
    if (status->state == MU_LEASE_LAPSED) {
        hazard.message = mu_text_make(arena, "the node has no lease and cannot start resources%s%s",
                                      *status->problem ? ": " : "", status->problem);
        hazard.remedies.advice =
            mu_leases_would_be_granted(leases, node)
                ? "the node can start resources again as soon as it has a lease"
                : "bring the voters back; if the missing nodes are powered off and stay off, run: "
                  "muster cluster force-start";
    } else if (fault && !leases->nodes[node].is_bound && mu_leases_is_last_voter(leases, node)) {
        hazard.severity = MU_SEVERITY_NOTICE;
        hazard.message = "not armed, because no other node is online to take over";
        hazard.remedies.advice = "the node is armed when enough nodes have joined";
    } else if (fault) {
        hazard.message = mu_text_make(
            arena, "if the node fails, the cluster cannot rely on self-fencing: %s", fault);
        hazard.remedies.advice = lease_problem_advice(leases, node, is_fenceable);
    } else {
        const struct mu_leases_advice advice = mu_leases_advise_on_watchdog(
            status->timing, mu_leases_get_times(leases, node).failover_ms, arena);

        hazard.severity = MU_SEVERITY_NOTICE;
        hazard.message = advice.text;
        hazard.remedies.advice = advice.remedy;
    }
    return hazard;
}

struct mu_diagnostic
mu_self_fencing_check_remote(const struct mu_state_node *node, struct mu_arena *arena)
{
    const struct mu_lease_status status = mu_fence_lease_status(node);
    const struct mu_leases_advice advice =
        mu_leases_advise_on_watchdog(status.timing, status.wait_ms, arena);

    return (struct mu_diagnostic){.code = MU_CODE_SELF_FENCING,
                                  .severity = MU_SEVERITY_NOTICE,
                                  .object = subject,
                                  .node = node->name,
                                  .message = advice.text,
                                  .remedies.advice = advice.remedy};
}

const char *
mu_self_fencing_describe_wait(const struct mu_leases *leases, const char *target,
                              struct mu_arena *arena)
{
    for (uint32_t i = 0; leases && i < leases->snapshot->status->nodes_count; i++) {
        int64_t wait_ms;

        if (leases->snapshot->status->nodes[i].is_remote ||
            !mu_text_equal_or_null(leases->snapshot->status->nodes[i].name, target) ||
            !leases->nodes[i].is_covered || leases->nodes[i].status.state == MU_LEASE_UNARMED) {
            continue;
        }
        wait_ms = mu_leases_get_times(leases, i).failover_ms;
        return wait_ms == 0
                   ? "the expiry of its lease"
                   : mu_text_make(arena, "the expiry of its lease, %s after the last renewal",
                                  mu_seconds_format(arena, wait_ms));
    }
    return NULL;
}

struct mu_diagnostics
mu_self_fencing_describe_reset(const char *cause, struct mu_arena *arena)
{
    struct mu_diagnostics list = {.arena = arena};

    if (cause) {
        *mu_vec_add(arena, &list) = (struct mu_diagnostic){
            .code = MU_CODE_SELF_FENCING,
            .severity = MU_SEVERITY_NOTICE,
            .object = "self-fencing",
            .message = mu_text_make(arena, "this node reset itself; cause recorded at %s", cause)};
    }
    return list;
}
