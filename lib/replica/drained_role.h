/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_DRAINED_ROLE_H
#define MU_REPLICA_DRAINED_ROLE_H

/* Maintains the attributes of model/drain_mark.h.
 *
 * Every active voter gets a copy, because the drained node is usually rebooted. MU_DRAIN_MARK
 * keeps its first value until the role is back on that node and no drain can be in progress. */

#include "replica/apply.h"

/* Handles a client's request for the attribute 'name'; a null 'home' deletes it everywhere.
 * Returns false, and changes nothing, if 'name' is an ordinary attribute. */
bool mu_drained_role_set_mark(struct mu_apply *apply, const char *name, const char *home);

/* Call these when 'operation' is launched, and when it has succeeded. */
void mu_drained_role_on_op_launch(struct mu_apply *apply, const struct mu_pending_op *operation);
void mu_drained_role_on_op_success(struct mu_apply *apply, const struct mu_pending_op *operation);

#endif /* MU_REPLICA_DRAINED_ROLE_H */
