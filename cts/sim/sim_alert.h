/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_ALERT_H
#define MU_SIM_ALERT_H

/* Sim alert: runs the alert queue beside each core, with one recipient of events.
 *
 * The queue is stored when the daemon exits, and alerts are delivered at once.
 *
 * Invariant (A1): a node never sends the same alert about the membership of a voter twice in a
 * row, and after the faults its last alert about each voter is true. */

#include "alert/alert_queue.h"
#include "base/text.h"
#include "cts/sim/sim_members.h"

struct mu_sim;

struct mu_sim_alert_sender {
    struct mu_arena arena;
    struct mu_alert_queue queue;
    bool is_member[MU_SIM_NODES_MAX + 1]; /* As its recipient was notified last. */
};

struct mu_sim_alerts {
    struct mu_sim_alert_sender *senders; /* By node. Null: the run has no alerts. */
};

void mu_sim_alert_init(struct mu_sim *sim);
void mu_sim_alert_done(struct mu_sim *sim);

void mu_sim_alert_write_config(const struct mu_sim *sim, struct mu_text_buffer *text);

/* Performs MU_EFFECT_CHANGED. */
void mu_sim_alert_update(struct mu_sim *sim, uint32_t node);

/* The daemon has exited, so only the stored form of its queue remains. */
void mu_sim_alert_reload(struct mu_sim *sim, uint32_t node);

/* Returns true if the recipient of 'node' has outdated information. */
bool mu_sim_alert_is_missing(const struct mu_sim *sim, uint32_t node);

#endif /* MU_SIM_ALERT_H */
