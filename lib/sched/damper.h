/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SCHED_DAMPER_H
#define MU_SCHED_DAMPER_H

/* Damping: postpones a move or a restart that has been attempted repeatedly without a result.
 *
 * Every event causes a new plan, which can undo a half-finished one. No forecast (converge.h) knows
 * the events, so the coordinator counts the attempts. A service, here a set of tied resources, is
 * then left as it is, for four times as long after each further attempt.
 *
 * Invariants: only the very same work is postponed, so a new failure, an evacuation or a change of
 * a resource never waits. The service waits in the best state that it has had. Losing the
 * record costs only a few more attempts. */

#include "sched/plan.h"

/* A transient attribute of the coordinator: a resource whose work is postponed. */
#define MU_DAMPER_ATTRIBUTE "#postponed"

struct mu_damper;

/* It lives as long as the content of 'arena'. */
struct mu_damper *mu_damper_new(struct mu_arena *arena);

/* Records 'plan', which mu_sched_plan() has made without flags, and returns the plan to execute.
 * A new 'revision' ends all delays. */
const struct mu_plan *mu_damper_apply(struct mu_damper *damper, struct mu_arena *arena,
                                      const struct mu_snapshot *snapshot, uint64_t revision,
                                      const struct mu_plan *plan);

/* Returns whether repeated work is unfinished. If not, the next call delays nothing, so its
 * 'revision' may be outdated. */
bool mu_damper_has_repetitions(const struct mu_damper *damper);

/* Returns a resource that the last call has postponed, or null. It lives as long as that plan. */
const char *mu_damper_get_postponed(const struct mu_damper *damper);

/* Returns the problem and the cause of a postponement of 'resource'. */
const char *mu_damper_describe(struct mu_arena *arena, const char *resource);

#endif /* MU_SCHED_DAMPER_H */
