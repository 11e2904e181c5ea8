/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_DRILL_FIELD_H
#define MU_API_DRILL_FIELD_H

/* Encodes and decodes the field "drill" of the request "procedure-control" and of its response.
 *
 * Invariant: it does not depend on the authorization, which clients would then have to link. */

#include "job/job.h"

enum { MU_DRILL_FIELD_PLAN_SIZE_MAX = 256 << 10 };

/* Returns the field on 'arena'. */
const char *mu_drill_field_encode(struct mu_drill_record drill, struct mu_arena *arena);

/* Returns the field of a request on 'arena'; null if the plan is too large to store. */
const char *mu_drill_field_encode_plan(struct mu_drill_record drill, struct mu_arena *arena);

/* Returns whether 'text' is such a field. */
bool mu_drill_field_decode(const char *text, struct mu_arena *arena,
                           struct mu_drill_record *ret_drill);

#endif /* MU_API_DRILL_FIELD_H */
