/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_SIMULATE_H
#define MU_TOOLS_PCMK_SIMULATE_H

/* Pcmk simulate: a plan in the forms that crm_simulate has for it. */

#include "doc/doc.h"
#include "sched/plan.h"
#include "tools/common/cli/tool.h"
#include "tools/pcmk/classic_page.h"

/* Upgrades 'doc' if its schema is older than 3.0, and validates it. Prints the
 * problem, and returns an exit code. */
MU_NODISCARD int mu_pcmk_simulate_input_check(struct mu_tool *tool, struct mu_doc *doc);

/* Returns the plan as a <transition_graph>; the caller frees it. */
struct mu_doc *mu_pcmk_graph_make(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                  const struct mu_plan *plan);

/* Appends the same in the language of Graphviz. */
void mu_pcmk_graph_write_dot(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
                             struct mu_text_buffer *text);

/* Lists the fencings and changes of a plan made with MU_SCHED_OUTLINE. */
void mu_pcmk_summary_write(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
                           struct mu_classic_page *page);

/* Lists its scores, the utilization of nodes and resources, or both. */
void mu_pcmk_scores_write(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
                          bool has_scores, bool has_utilization, struct mu_classic_page *page);

/* Schedules each CIB file in a directory repeatedly, and prints the time taken. Returns an exit
 * code. */
int mu_pcmk_profile_run(struct mu_tool *tool, const char *directory, int64_t repeats);

#endif /* MU_TOOLS_PCMK_SIMULATE_H */
