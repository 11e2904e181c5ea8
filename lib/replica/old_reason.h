/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_OLD_REASON_H
#define MU_REPLICA_OLD_REASON_H

/* Old reason: translates between reason codes and the sentences that release 0.3 stores.
 *
 * Invariants: the sentences never change, because they are part of the digests of that release.
 * Below MU_FEATURE_REASON_CODES, a state has only reasons that mu_old_reason_parse() can return,
 * so a member that has decoded the state equals one that has applied the messages. */

#include "replica/reason.h"

const char *mu_old_reason_format(struct mu_arena *arena, struct mu_failure_reason reason);

/* Only a whole sentence becomes a code. Any other is borrowed as the text. */
struct mu_failure_reason mu_old_reason_parse(const char *sentence);

/* Returns the text of an agent, in quotes if release 0.3 would mistake it for a code. */
const char *mu_old_reason_escape(struct mu_arena *arena, const char *text);

/* Combines the failure of a fence device with the obstacle of the lease step. */
struct mu_failure_reason mu_old_reason_join_obstacle(struct mu_arena *arena,
                                                     struct mu_failure_reason failure,
                                                     struct mu_failure_reason obstacle);

/* Returns the failed instance that the cause of a fencing names, or "". */
const char *mu_old_reason_find_resource(struct mu_arena *arena, const char *cause);

/* Restores the invariant after a member of release 0.3 has joined. */
void mu_old_reason_downgrade(struct mu_state *state);

void mu_old_reason_visit_exit(struct mu_archive *archive, struct mu_state_history *row);
void mu_old_reason_visit_fence(struct mu_archive *archive, struct mu_state_fence *fence);

/* Return the present wording, for display only: of the cause of a fencing or the text of a job's
 * result, and of an exit reason. The text of an agent is never changed. */
const char *mu_old_reason_reword_prefix(struct mu_arena *arena, const char *text);
const char *mu_old_reason_reword_exit(const struct mu_state_history *row);

/* Returns the present wording of a revision message that an earlier musterd wrote. */
const char *mu_old_reason_reword_revision(struct mu_arena *arena, const char *message);

/* The message of the revision that follows a saved, conflicting configuration. */
#define MU_OLD_REASON_KEPT "the configuration that stays in force"

#endif /* MU_REPLICA_OLD_REASON_H */
