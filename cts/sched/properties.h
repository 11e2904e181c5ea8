/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CTS_SCHED_PROPERTIES_H
#define MU_CTS_SCHED_PROPERTIES_H

/* Properties: what holds for every plan that a daemon executes.
 *
 * order        No action waits for itself.
 * twice        In no order that the plan allows is anything active, or promoted, more often than it
 *              may be, or started where it has not been stopped.
 * permuted     The same cluster written down in another order has the same actions and placement,
 *              and its changes wait for each other alike. Pseudo actions and probes change nothing.
 * settled      A few plans later, nothing is left to be done.
 * interrupted  That is also so if a new plan follows every step, as after unrelated
 *              events. A plan knows the operations in flight, and does not repeat them.
 *
 * A later plan may correct an earlier one. Stickiness, load and influence count only for active
 * resources, as in Pacemaker, so a start can change the best placement. Users need an end to that.
 *
 * Written scenarios and conformance cases have no such ties, so their bare plans must also be
 * exact: they settle in two plans, the second undoes nothing, and interrupted.h holds. */

#include "base/span.h"
#include "base/text.h"
#include "model/snapshot.h"

/* Appends a line to 'found' for each property that does not hold for
 * 'snapshot'. 'permuted' is the same cluster written down in another order.
 * Returns how many plans it takes until nothing is left to be done. */
unsigned mu_properties_check(struct mu_arena *arena,
                             const struct mu_snapshot *snapshot,
                             const struct mu_snapshot *permuted,
                             struct mu_text_buffer *found);

/* Likewise for the exactness of the bare plan. */
void mu_properties_check_exact(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                               struct mu_text_buffer *found);

/* Likewise for what follows when one of its actions fails, or the node that does
 * it is lost meanwhile: nothing is active twice, and it settles.
 * A few actions of the plan are tried. */
void mu_properties_check_worst(struct mu_arena *arena,
                               const struct mu_snapshot *snapshot,
                               struct mu_text_buffer *found);

/* Appends the <cib> in 'xml' to 'text' with everything in another order whose
 * order means nothing. It means something for resources, which are placed in
 * the order in which they are listed where two are equally important; members
 * of groups and sets; node states, in whose order the instances of anonymous
 * clones get their numbers; pairs of one name, of which the first counts;
 * entries of one call; and blocks with rules. Returns 0, or a negative errno and 'err'. */
MU_NODISCARD int mu_properties_permute(struct mu_span xml,
                                       struct mu_text_buffer *text,
                                       struct mu_errbuf *err);

#endif /* MU_CTS_SCHED_PROPERTIES_H */
