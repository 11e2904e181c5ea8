/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_DIFFERENCE_H
#define MU_REPLICA_DIFFERENCE_H

/* Difference: how much of a proposed configuration has to travel?
 *
 * Every member has the configuration in force: what leads from it to the proposed one
 * is enough. It does not know what a configuration means.
 *
 * Invariant: a proposal is read as it was written, or refused; which of both follows
 * from the state and the message alone. */

#include "replica/body.h"

/* Returns on 'scratch' the message that says what the whole 'body' (a CONFIG) says to
 * the members of 'state'; whole where nothing is gained, and without what they cannot read. */
struct mu_span mu_difference_encode(const struct mu_state *state, struct mu_span body,
                                    struct mu_arena *scratch);

/* Makes the whole configuration out of 'body', on 'scratch'. -EAGAIN with a sentence
 * when it is about another one than that in force: its sender, who has the whole, has
 * to begin anew. */
MU_NODISCARD int mu_difference_read(const struct mu_state *state,
                                    const struct mu_body_config *body,
                                    struct mu_arena *scratch, struct mu_span *ret_xml,
                                    struct mu_errbuf *err);

#endif /* MU_REPLICA_DIFFERENCE_H */
