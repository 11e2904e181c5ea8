/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/restored.h"

#include <string.h>

#include "base/array.h"
#include "node/core_private.h"
#include "replica/ticket.h"

/* While the site was down, booth might have moved a ticket even within its lease; if not, booth
 * grants it again. After a mere restart of the daemon the resources still run, and the lease
 * holds. */
void
mu_restored_expire_tickets(struct mu_core *core, const char *boot_id)
{
    bool has_rebooted = boot_id && strcmp(boot_id, core->boot_id) != 0;

    for (uint32_t i = 0; i < core->state.tickets_count; i++) {
        struct mu_status_ticket *ticket = &core->state.tickets[i];
        int64_t expiry_s = mu_ticket_expiry_s(ticket);

        if (ticket->is_granted && expiry_s != INT64_MAX &&
            (has_rebooted || mu_ticket_has_expired(ticket, core->wall_ms) ||
             (!boot_id && expiry_s <= core->wall_ms / 1000))) {
            ticket->is_granted = false;
            mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_SELF,
                          "ticket \"%s\" is no longer granted: it might have moved to another "
                          "site while the cluster was down; booth must grant it again",
                          ticket->id);
        }
    }
}

/* The locks are stored apart from the configuration and the nodelist, so they can outlive their
 * resource or node. No command could end such a lock, and it would apply again if the name were
 * reused. */
void
mu_restored_drop_orphaned_locks(struct mu_state *state)
{
    mu_state_forget_locks(state);
    MU_KEEP_IF(lock, state->locks, state->locks_count,
               mu_state_find_node(state, lock->node_id) != NULL);
}
