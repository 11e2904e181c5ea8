/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_PROCEDURE_TOLERANCE_H
#define MU_PROCEDURE_TOLERANCE_H

/* Measures the failure tolerance that all procedures compare with that of their start.
 *
 * Invariant: the node that a procedure vacates counts as in standby from the start, so the
 * procedure's own step is no loss of tolerance. */

#include "whatif/verdict.h"

/* Returns the verdict on 'arena'. 'vacated' is the name of a node, or null. */
const struct mu_verdict *mu_tolerance_measure(struct mu_arena *arena,
                                              const struct mu_snapshot *snapshot,
                                              const struct mu_audit_facts *facts,
                                              const char *vacated);

/* 'now' is the text of a verdict. */
const char *mu_tolerance_describe_loss(struct mu_arena *arena, uint32_t before, const char *now);

#endif /* MU_PROCEDURE_TOLERANCE_H */
