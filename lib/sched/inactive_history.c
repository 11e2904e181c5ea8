/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/inactive_history.h"

void
mu_inactive_history_attach(struct mu_sched *sched)
{
    for (uint32_t i = 0; i < sched->status->inactive_count; i++) {
        const struct mu_status_inactive *set = &sched->status->inactive[i];
        struct mu_sched_resource *resource =
            sched->by_config[mu_config_find_resource(sched->config, set->history.id)];

        if (resource) {
            resource->inactive = &set->nodes;
        }
    }
}

bool
mu_inactive_history_replay(const struct mu_sched *sched, struct mu_sched_resource *resource)
{
    uint64_t unread = 0;

    for (uint32_t i = 0; resource->inactive && i < sched->words; i++) {
        const uint64_t passed = resource->inactive->words[i] & sched->replayed.words[i];

        unread |= passed & ~resource->known[i];
        resource->known[i] |= passed;
    }
    if (unread != 0) {
        resource->role = resource->role > MU_ROLE_STOPPED ? resource->role : MU_ROLE_STOPPED;
        resource->next_role = MU_ROLE_UNKNOWN;
    }
    return unread != 0;
}
