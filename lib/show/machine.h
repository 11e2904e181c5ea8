/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_MACHINE_H
#define MU_SHOW_MACHINE_H

/* Machine: explains the loss of a node, and reports an unstable membership and a full /dev/shm.
 *
 * The peers know when they lost a node, and the node knows its own symptoms. Each node announces a
 * report with these optional fields: "return" ("id", "cause" and "text" of its last loss),
 * "changes" and "flapping" (see mu_machine_report_changes()), "shm_full", and
 * "certificate_days": the rest of the validity of the console's certificate, once that is short.
 *
 * Invariant: only a symptom from the time of a loss explains that loss. */

#include "base/diagnostic.h"
#include "show/status_context.h"

/* The values are stored. */
enum mu_symptom {
    MU_SYMPTOM_GAP_START,   /* The event loop last ran before a gap. */
    MU_SYMPTOM_GAP_END,     /* It ran again. */
    MU_SYMPTOM_SILENCE,     /* Corosync has delivered nothing since. */
    MU_SYMPTOM_ISOLATION,   /* The ring shrank to at most half of the voters. */
    MU_SYMPTOM_NO_COROSYNC, /* The connection to Corosync broke. */
    MU_SYMPTOM_CRASH,       /* The daemon found that its predecessor in this boot had died. */
    MU_SYMPTOM_RESET,       /* The daemon found that the previous boot had ended abruptly. */
    MU_SYMPTOMS_COUNT,
};

/* What the peers have seen of a loss. The values are sent. */
enum mu_loss_flag {
    MU_LOSS_UNCLEAN = 1 << 0,
    MU_LOSS_DAEMON_FIRST = 1 << 1, /* The node's Corosync outlasted its daemon. */
    MU_LOSS_FENCED = 1 << 2,
    MU_LOSS_FENCED_ONLINE = 1 << 3, /* The fencing came before the loss. */
    MU_LOSS_BAD_DISK = 1 << 4,
};

/* Times are those of the lost node's wall clock. */
struct mu_loss {
    int64_t lost_ms;
    int64_t detection_ms; /* How long Corosync takes to detect a loss. */
    unsigned flags;
    const int64_t *symptoms_ms; /* When each symptom last occurred; 0: never. */
};

/* Returns {"cause", "text"}, or null if nothing failed, as in a restart of the daemon. */
json_t *mu_machine_explain_loss(const struct mu_loss *loss);

enum { MU_MACHINE_CHANGES_MAX = 32 };

/* Updates 'report' from the times of unplanned membership changes; 0 marks an unused entry. */
void mu_machine_report_changes(json_t *report,
                               const int64_t times_ms[static MU_MACHINE_CHANGES_MAX],
                               int64_t now_ms);

/* Adds the problems in the nodes' reports that have 'severity'. */
void mu_machine_add_problems(const struct mu_status_context *context, enum mu_severity severity,
                             struct mu_diagnostics *list);

#endif /* MU_SHOW_MACHINE_H */
