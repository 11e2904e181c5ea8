/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes the events, the advice and the summary of an audit for users; see audit.h. */

#include "base/array.h"
#include "base/panic.h"
#include "base/seconds.h"
#include "base/text.h"
#include "whatif/audit.h"
#include "whatif/audit_bundle.h"

enum { NAMES_MAX = 3 }; /* In the line about the whole cluster. */

const char *
mu_audit_advice(struct mu_arena *arena, const struct mu_audit_outcome *outcome)
{
    const struct mu_rebalances *shifts = &outcome->shifts;

    if (outcome->event.kind == MU_AUDIT_NETWORK) {
        return "the resources start again when the nodes have rebooted; to survive a longer "
               "outage at the price of a slower failover, raise self-fencing-outage";
    }
    return shifts->count == 0
               ? NULL
               : mu_text_make(arena,
                              "%s: would be moved only to rebalance the "
                              "cluster; set resource-stickiness=%d to keep %s "
                              "in place",
                              mu_rebalance_format_names(arena, shifts), shifts->stickiness,
                              shifts->services_count == 1 ? "it" : "them");
}

static const char *
node_name(const struct mu_audit *audit, uint32_t node)
{
    return audit->snapshot->status->nodes[node].name;
}

/* The lease of a remote node is longer than that of a member. */
static const char *
network_text(struct mu_arena *arena, const struct mu_audit *audit)
{
    const struct mu_leases *leases = audit->leases;
    const struct mu_resets resets = mu_resets_predict_if_isolated(arena, leases, audit->plan);
    const struct mu_status_node *nodes = audit->snapshot->status->nodes;
    const uint32_t *remote = MU_FIND(node, resets.nodes, resets.count, nodes[*node].is_remote);
    const char *remote_outage =
        remote ? mu_seconds_format(arena, mu_leases_get_times(leases, *remote).outage_ms) : NULL;
    int64_t outage_ms = mu_leases_get_times(leases, MU_CONFIG_NONE).outage_ms;

    if (remote && MU_ALL(node, resets.nodes, resets.count, nodes[*node].is_remote)) {
        return mu_text_make(arena, "the whole network fails for more than %s", remote_outage);
    }
    return mu_text_make(arena, "the whole network%s for more than %s%s",
                        leases->terms->disks_count > 0 ? " and the SBD disks fail" : " fails",
                        outage_ms > 0 ? mu_seconds_format(arena, outage_ms) : "self-fencing-outage",
                        remote ? mu_text_make(arena, " (remote nodes: %s)", remote_outage) : "");
}

const char *
mu_audit_event_text(struct mu_arena *arena, const struct mu_audit *audit,
                    struct mu_audit_event event)
{
    const struct mu_config *config = audit->snapshot->config;

    switch (event.kind) {
    case MU_AUDIT_NODE:
        return mu_text_make(arena, "node %s fails", node_name(audit, event.first));
    case MU_AUDIT_PAIR:
        return mu_text_make(arena, "nodes %s and %s fail", node_name(audit, event.first),
                            node_name(audit, event.second));
    case MU_AUDIT_RESOURCE:
        return mu_text_make(arena, "resource %s fails on its current node",
                            config->resources[event.first].id);
    case MU_AUDIT_DEVICE:
        return mu_text_make(arena, "fence device %s fails", config->resources[event.first].id);
    case MU_AUDIT_MAINTENANCE:
        return mu_text_make(arena, "node %s is put in standby", node_name(audit, event.first));
    case MU_AUDIT_ARBITER:
        return mu_text_make(arena, "%s fails", audit->leases->arbiters[event.first].title);
    case MU_AUDIT_NETWORK:
        return network_text(arena, audit);
    }
    mu_unreachable();
}

/* What is counted for the line about the whole cluster. */
struct figure {
    struct mu_text_buffer names; /* Of those that are not survived. */
    uint32_t count;              /* How many events. */
    uint32_t lost;               /* How many are not survived. */
};

/* "Survives everything" would be a strange word for a cluster that is down. */
static bool
is_anything_running(const struct mu_audit *audit)
{
    const struct mu_config *config = audit->snapshot->config;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (mu_audit_bundle_is_service(config, i) && audit->tally.running[i] > 0) {
            return true;
        }
    }
    return false;
}

static void
figure_add(struct figure *figure, const char *name, bool is_lost)
{
    figure->count++;
    if (is_lost && ++figure->lost <= NAMES_MAX) {
        mu_text_buffer_add(&figure->names, "%s%s", figure->lost > 1 ? ", " : "", name);
    }
}

const char *
mu_audit_figure(struct mu_arena *arena, const struct mu_audit *audit,
                const enum mu_audit_level *levels)
{
    struct figure nodes = {.count = 0};
    struct figure pairs = {.count = 0};

    if (!is_anything_running(audit)) {
        return "no resources are running";
    }
    mu_text_buffer_init(&nodes.names, arena);
    mu_text_buffer_init(&pairs.names, arena);
    for (uint32_t i = 0; i < audit->events_count; i++) {
        struct mu_audit_event event = audit->events[i];

        if (event.kind == MU_AUDIT_NODE) {
            figure_add(&nodes, node_name(audit, event.first), levels[i] == MU_AUDIT_LOST);
        }
    }
    for (uint32_t i = 0; nodes.lost == 0 && i < audit->events_count; i++) {
        struct mu_audit_event event = audit->events[i];

        if (event.kind == MU_AUDIT_PAIR) {
            figure_add(&pairs,
                       mu_text_make(arena, "%s+%s", node_name(audit, event.first),
                                    node_name(audit, event.second)),
                       levels[i] == MU_AUDIT_LOST);
        }
    }
    if (nodes.count == 0) {
        return "no node is online";
    }
    if (audit->remotes.skipped > 0 && nodes.lost == 0) {
        return mu_text_make(arena, "survives any 1 of the %u node failures that were simulated",
                            nodes.count);
    }
    if (audit->remotes.skipped > 0 && nodes.lost > NAMES_MAX) {
        return mu_text_make(arena, "does not survive the failure of at least %u nodes", nodes.lost);
    }
    if (nodes.lost == nodes.count) {
        return "survives no node failure";
    }
    if (nodes.lost > NAMES_MAX) {
        return mu_text_make(arena, "does not survive the failure of %u of the %u nodes", nodes.lost,
                            nodes.count);
    }
    if (nodes.lost > 0) {
        return mu_text_make(arena, "does not survive the failure of %s", nodes.names.data);
    }
    if (pairs.lost == 0) {
        return pairs.count > 0 && mu_audit_has_all_pairs(audit) ? "survives any 2 node failures"
                                                                : "survives any 1 node failure";
    }
    if (pairs.lost == pairs.count) {
        return "survives any 1 node failure, but not 2";
    }
    if (pairs.lost > NAMES_MAX) {
        return mu_text_make(arena,
                            "survives any 1 node failure, but not %u of "
                            "the %u double failures",
                            pairs.lost, pairs.count);
    }
    return mu_text_make(arena, "survives any 1 node failure, but not %s", pairs.names.data);
}
