/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_DIFFERENCE_H
#define MU_REPLICA_DIFFERENCE_H

/* Difference: sends a proposed configuration as a delta.
 *
 * Every member has the current configuration, so the delta is sufficient. The content is not
 * interpreted.
 *
 * Invariant: a proposal is either reconstructed exactly or refused, depending only on the state and
 * the message. */

#include "replica/body.h"

/* Encodes 'body' (a CONFIG) on 'scratch' as a delta for the members of 'state', or in full if a
 * delta saves nothing. Fields that they cannot read are omitted. */
struct mu_span mu_difference_encode(const struct mu_state *state, struct mu_span body,
                                    struct mu_arena *scratch);

/* Reconstructs the full configuration from 'body', on 'scratch'. Returns -EAGAIN with a message if
 * its base is not the current configuration; the sender must then retry. */
MU_NODISCARD int mu_difference_reconstruct_config(const struct mu_state *state,
                                                  const struct mu_body_config *body,
                                                  struct mu_arena *scratch, struct mu_span *ret_xml,
                                                  struct mu_errbuf *err);

#endif /* MU_REPLICA_DIFFERENCE_H */
