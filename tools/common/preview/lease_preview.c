/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/preview/lease_preview.h"

#include "tools/common/config/read_cib.h"
#include "whatif/lease_change.h"

const char *
mu_lease_preview_change(struct mu_tool *tool, struct mu_span before,
                        const struct mu_snapshot *after)
{
    struct mu_arena *arena = &tool->arena;
    const struct mu_leases *leases = mu_leases_make(arena, after, NULL);
    struct mu_snapshot *without;
    bool has_reports = false;

    /* The second CIB is read only if self-fencing is on, or was. */
    for (uint32_t i = 0; i < after->status->nodes_count; i++) {
        has_reports |= mu_lease_read_status(&after->status->nodes[i]).state != MU_LEASE_UNKNOWN;
    }
    if ((!leases && !has_reports) ||
        mu_read_cib(arena, before, after->now_ms, MU_CONFIG_LENIENT, &without, NULL)) {
        return NULL;
    }
    return mu_lease_change_describe(mu_leases_make(arena, without, NULL), leases, arena);
}
