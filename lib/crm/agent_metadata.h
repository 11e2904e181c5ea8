/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_AGENT_METADATA_H
#define MU_CRM_AGENT_METADATA_H

/* Agent metadata: reads from the output of the action "meta-data" what a validation needs.
 *
 * Invariant: the result borrows nothing from the text. */

#include "crm/verify.h"

/* Returns the agent on 'arena', or null if 'xml' is not well-formed. */
struct mu_verify_agent *mu_agent_metadata_parse(struct mu_arena *arena, struct mu_span xml,
                                                bool is_fence);

#endif /* MU_CRM_AGENT_METADATA_H */
