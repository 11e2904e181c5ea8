/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_EXPOSURE_H
#define MU_MODEL_EXPOSURE_H

/* Exposure: decides which resources' secrets a remote node may be given.
 *
 * Only location constraints, symmetric-cluster and the kind of node count. Colocations, standby and
 * failures determine where a resource runs now, not where it may run. */

#include "model/params.h"

/* Returns whether the primitive of 'context' may run on its node, which is a remote node. */
bool mu_exposure_may_run_on_remote(const struct mu_params_context *context);

/* Returns 'params' itself if they have no secret, or else a masked copy on 'arena'. */
const struct mu_pair *mu_exposure_mask_secrets(struct mu_arena *arena, const struct mu_pair *params,
                                               uint32_t count);

#endif /* MU_MODEL_EXPOSURE_H */
