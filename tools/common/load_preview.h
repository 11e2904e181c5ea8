/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_LOAD_PREVIEW_H
#define MU_TOOLS_COMMON_LOAD_PREVIEW_H

/* Load preview: lets a preview see the load attributes that a change would make the nodes
 * publish. Without them, the first rule about load would seem to have no effect. */

#include "doc/doc.h"
#include "model/snapshot.h"

/* Returns 'snapshot', which is of the running cluster, with each load attribute that a rule of
 * 'cib' uses. Asks the daemon only if there is such a rule. */
const struct mu_snapshot *mu_load_preview_complete(const struct mu_snapshot *snapshot,
                                                   const struct mu_doc *cib,
                                                   struct mu_arena *arena);

#endif /* MU_TOOLS_COMMON_LOAD_PREVIEW_H */
