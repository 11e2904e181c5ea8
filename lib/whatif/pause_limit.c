/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/pause_limit.h"

#include <string.h>

#include "base/array.h"
#include "ring/pause.h"
#include "ring/remote_lease.h"
#include "whatif/leases.h"

/* The fixed timers that apply while a member runs release 0.4. */
enum { OLD_MEMBER_MS = 9000, OLD_REMOTE_MS = 3000 };

enum timer { TOKEN, RELEASE, LEASE, WATCHDOG };

static const struct mu_pair timers[] = {
    [TOKEN] = {"token", "run \"muster cluster max-pause TIME\""},
    [RELEASE] = {"release", "upgrade all members"},
    [LEASE] = {"lease", "raise self-fencing-outage"},
    [WATCHDOG] = {"watchdog", "see PAUSES in muster-corosync(8)"},
};

static void
limit_lower(struct mu_pause_limit *limit, enum timer timer, const char *node, int64_t pause_ms)
{
    if (pause_ms > 0 && (limit->pause_ms == 0 || pause_ms < limit->pause_ms)) {
        limit->pause_ms = pause_ms;
        limit->timer = timers[timer].name;
        limit->remedy = timers[timer].value;
        limit->node = node;
    }
}

static void
lease_consider(struct mu_pause_limit *limit, const struct mu_leases *leases,
               const struct mu_machine *machine)
{
    const struct mu_status *status = leases->snapshot->status;
    const struct mu_status_node *node =
        MU_FIND(one, status->nodes, status->nodes_count, strcmp(one->name, machine->node) == 0);

    if (node && !node->is_remote) {
        limit_lower(limit, LEASE, node->name,
                    mu_leases_get_times(leases, (uint32_t)(node - status->nodes)).outage_ms);
    } else if (node && node->lease_wait_ms > 0 && machine->watchdog_pause_ms == 0) {
        limit_lower(limit, WATCHDOG, node->name,
                    MU_REMOTE_LEASE_WATCHDOG_MS - MU_PAUSE_HEARTBEAT_MS);
    }
}

struct mu_pause_limit
mu_pause_limit_find(const struct mu_finding_view *view, const struct mu_machine *machines,
                    uint32_t count)
{
    const bool is_followed = MU_ANY(one, machines, count, one->pause_ms > 0);
    struct mu_pause_limit limit = {
        .failover_ms =
            view->leases ? mu_leases_get_times(view->leases, MU_CONFIG_NONE).failover_ms : 0};

    for (uint32_t i = 0; i < count; i++) {
        const struct mu_machine *one = &machines[i];
        const int64_t lost_ms =
            one->token_ms + (one->consensus_ms > 0 ? one->consensus_ms : one->token_ms * 6 / 5);

        limit_lower(&limit, TOKEN, one->node, one->token_ms);
        limit.failover_ms = lost_ms > limit.failover_ms ? lost_ms : limit.failover_ms;
    }
    for (uint32_t i = 0; limit.pause_ms > 0 && i < count; i++) {
        const struct mu_machine *one = &machines[i];

        if (!is_followed) {
            limit_lower(&limit, RELEASE, one->node, one->is_remote ? OLD_REMOTE_MS : OLD_MEMBER_MS);
        }
        limit_lower(&limit, WATCHDOG, one->node, one->watchdog_pause_ms);
        if (view->leases && one->has_answered) {
            lease_consider(&limit, view->leases, one);
        }
    }
    return limit;
}
