/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/lease_change.h"

#include <string.h>

#include "base/seconds.h"
#include "base/text.h"
#include "whatif/inject.h"

static bool
has_same_terms(const struct mu_leases *a, const struct mu_leases *b)
{
    bool is_same =
        a->policy.outage_ms == b->policy.outage_ms && a->arbiters_count == b->arbiters_count;

    for (uint32_t i = 0; is_same && i < a->arbiters_count; i++) {
        is_same = strcmp(a->arbiters[i].address, b->arbiters[i].address) == 0;
    }
    return is_same;
}

static const char *
reset_risk_describe(const struct mu_leases *leases, struct mu_arena *arena)
{
    int64_t outage_ms = leases->policy.outage_ms;
    int64_t wait_ms = mu_guard_fencing_wait_ms(outage_ms);
    const char *outage = leases->terms->disks_count > 0 ? "an outage of the network and the disks"
                                                        : "a network outage";

    if (outage_ms == 0) {
        return mu_text_make(arena,
                            "%s longer than self-fencing-outage (default: %s) resets the armed "
                            "nodes that run resources",
                            outage,
                            leases->terms->disks_count > 0
                                ? "the watchdog timeout on the disks"
                                : "the time that Corosync needs to detect a lost node");
    }
    return mu_text_make(
        arena,
        "%s longer than %s resets the armed nodes that run resources, and a failover takes at "
        "least %s",
        outage, mu_seconds_format(arena, outage_ms),
        mu_seconds_format(arena,
                          leases->policy.least_ms > wait_ms ? leases->policy.least_ms : wait_ms));
}

const char *
mu_lease_change_describe(const struct mu_leases *before, const struct mu_leases *after,
                         struct mu_arena *arena)
{
    if (!after) {
        return before ? "all nodes would be disarmed, and none could be fenced by lease" : NULL;
    }
    if (before && has_same_terms(before, after)) {
        return NULL;
    }
    /* Disks that only the nodes' SBD settings name are not known before the nodes report. */
    if (!mu_guard_has_third_voter(after->terms) && after->policy.disk_device == MU_CONFIG_NONE) {
        return "no node would be armed: " MU_LEASES_NO_THIRD_VOTER;
    }
    return mu_text_make(arena, "%s; then %s",
                        before ? "each node would be disarmed and armed again, and could not be "
                                 "fenced by lease in between"
                               : "each node with a working watchdog would be armed",
                        reset_risk_describe(after, arena));
}

const char *
mu_lease_change_describe_stop(const struct mu_leases *leases, uint32_t node, struct mu_arena *arena)
{
    const struct mu_snapshot *stopped = mu_inject_node_down(arena, leases->snapshot, node);
    const struct mu_leases *off = mu_leases_copy_for_snapshot(arena, leases, stopped);
    const struct mu_status *status = stopped->status;
    struct mu_text_buffer names;

    mu_text_buffer_init(&names, arena);
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        if (!off->nodes[i].is_member || !off->nodes[i].is_bound) {
            continue;
        }
        if (leases->terms->voters_count - (leases->policy.witness != NULL) == 2) {
            return mu_text_make(arena,
                                "%s would be disarmed until %s rejoins, and keep its resources "
                                "without a lease",
                                status->nodes[i].name, status->nodes[node].name);
        }
        if (!mu_leases_explain_unfenceable(leases, i, arena) &&
            mu_leases_explain_unfenceable(off, i, arena)) {
            mu_text_buffer_add(&names, "%s%s", names.length ? ", " : "", status->nodes[i].name);
        }
    }
    return names.data ? mu_text_make(arena,
                                     "%s grants leases only while its muster-guard runs; without "
                                     "it, too few voters are left to fence %s by lease",
                                     status->nodes[node].name, names.data)
                      : NULL;
}
