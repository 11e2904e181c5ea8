/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REMOTE_LEDGER_H
#define MU_REMOTE_LEDGER_H

/* Ledger: the runs that a remote daemon knows, and what its job runner has to do about them.
 *
 * The runner's records make BEGIN idempotent. The ledger adds what a takeover needs: it stops
 * the runs that the cluster has given up, and releases those whose TAKEN was lost.
 *
 * Invariant: a run is in the ledger from its first mention until the cluster has its end. */

#include "base/vec.h"
#include "remote/work.h"

struct mu_ledger_run {
    uint64_t number;
    bool has_ended;
};

/* Starts zeroed, but for 'arena'. */
struct mu_ledger {
    struct mu_arena *arena;
    MU_VEC(struct mu_ledger_run) runs;
    uint64_t synced_below; /* The number of the latest SYNC; 0 before the first. */
};

/* A call of the job runner. */
struct mu_ledger_action {
    enum { MU_LEDGER_BEGIN, MU_LEDGER_STOP, MU_LEDGER_RELEASE } type;
    uint64_t number;
};

struct mu_ledger_actions {
    MU_VEC(struct mu_ledger_action) list;
};

/* Takes a message of the executor; BEGIN refers to its order. The result is on 'scratch'. */
struct mu_ledger_actions mu_ledger_receive(struct mu_ledger *ledger, const struct mu_work *work,
                                           struct mu_arena *scratch);

/* Call it after a SYNC for each active run of a former daemon. Returns whether the cluster has
 * given the run up, or never knew it, so that the caller must stop it. */
bool mu_ledger_adopt_abandoned_run(struct mu_ledger *ledger, uint64_t number);

/* Takes the end of a run from the runner, and returns the message for the executor. */
struct mu_work mu_ledger_record_run_result(struct mu_ledger *ledger, uint64_t number,
                                           const struct mu_job_result *result);

/* Returns whether a run might be active. */
bool mu_ledger_has_active_runs(const struct mu_ledger *ledger);

#endif /* MU_REMOTE_LEDGER_H */
