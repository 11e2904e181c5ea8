/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/tolerance.h"

#include "base/text.h"
#include "whatif/inject.h"

/* With more nodes, only single failures are simulated, because a step waits for the result. */
enum { FULL_AUDIT_NODES_MAX = 9 };

const struct mu_verdict *
mu_tolerance_measure(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                     const struct mu_audit_facts *facts, const char *vacated)
{
    const uint32_t node = vacated ? mu_status_find_node(snapshot->status, vacated) : MU_CONFIG_NONE;
    struct mu_audit audit = *mu_audit_make_with(
        arena, node == MU_CONFIG_NONE ? snapshot : mu_inject_node_standby(arena, snapshot, node),
        facts);

    while (snapshot->status->nodes_count > FULL_AUDIT_NODES_MAX && audit.events_count > 0 &&
           audit.events[audit.events_count - 1].kind != MU_AUDIT_NODE) {
        audit.events_count--;
    }
    return mu_verdict_make(arena, &audit, NULL);
}

const char *
mu_tolerance_describe_loss(struct mu_arena *arena, uint32_t before, const char *now)
{
    return mu_text_make(arena, "the cluster tolerated %u node failure%s before, and now %s", before,
                        before == 1 ? "" : "s", now);
}
