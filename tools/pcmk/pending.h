/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_PENDING_H
#define MU_TOOLS_PCMK_PENDING_H

/* Pcmk pending: shows the operations in flight as Pacemaker records them.
 *
 * Agents search the CIB for an lrm_rsc_op with op-status -1. The daemon lists such operations
 * apart, as <flight>, because the scheduler also needs the result that each would replace. */

#include "base/arena.h"
#include "doc/doc.h"

/* Writes each <flight> of a resource into the history of its node. */
void mu_pcmk_pending_record(struct mu_arena *arena, struct mu_doc *cib);

#endif /* MU_TOOLS_PCMK_PENDING_H */
