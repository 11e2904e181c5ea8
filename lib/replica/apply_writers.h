/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_APPLY_WRITERS_H
#define MU_REPLICA_APPLY_WRITERS_H

/* Keeps the table of writers (cib/writers.h) in step with the configuration.
 *
 * Invariant: the table is proposed, stored and committed together with its configuration.
 * Below MU_FEATURE_WRITERS, no writer is tracked. */

#include "replica/apply.h"

/* Sets the table and the writer of the state's new proposal. 'doc' is its parsed text, or null. */
void mu_apply_writers_propose(struct mu_apply *apply, enum mu_change_source source,
                              const struct mu_doc *doc);

/* Removes what needs MU_FEATURE_WRITERS from the state. */
void mu_apply_writers_downgrade(struct mu_state *state);

#endif /* MU_REPLICA_APPLY_WRITERS_H */
