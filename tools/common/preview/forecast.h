/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_FORECAST_H
#define MU_TOOLS_COMMON_FORECAST_H

/* Forecast: predicts what a change would do to a resource.
 *
 * Plans for a <cib> with status that a command is about to make, and answers
 * what the command must know before it commits. It asks nobody. */

#include "doc/doc.h"
#include "sched/plan.h"
#include "tools/common/cli/tool.h"

struct mu_forecast {
    struct mu_arena *arena; /* Where sentences are made. */
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan; /* With reasons. */
    bool is_promoted; /* Set by who asks: only the promoted role counts as
                         active. */
};

/* Plans for 'cib' as it is now. Returns an exit code. */
MU_NODISCARD int mu_forecast_make(struct mu_tool *tool,
                                  const struct mu_doc *cib,
                                  struct mu_forecast *ret_foresee);

/* The same as it will be at 'when_ms' of the wall clock, if nothing happens
 * until then. */
MU_NODISCARD int mu_forecast_make_at(struct mu_tool *tool,
                                     const struct mu_doc *cib, int64_t when_ms,
                                     struct mu_forecast *ret_foresee);

/* Returns the node where the resource 'id' is active before or after the plan
 * (the first one), or null. */
const char *mu_forecast_place(const struct mu_forecast *foresee, const char *id,
                              bool is_after);

/* Returns on how many nodes the resource 'id' is active before the plan. */
size_t mu_forecast_count_nodes(const struct mu_forecast *foresee, const char *id);

/* Tells whether the resource 'id' is active on 'node', and, unless it is a
 * clone, nowhere else. */
bool mu_forecast_is_at(const struct mu_forecast *foresee, const char *id,
                       const char *node, bool is_after);

/* Tells whether an unmanaged instance of 'id' stays active or, without 'is_running', stopped. */
bool mu_forecast_is_frozen(const struct mu_forecast *foresee, const char *id, bool is_running);

/* Returns a sentence on why 'node' is nothing for the resource 'id', or
 * null. */
const char *mu_forecast_reason(const struct mu_forecast *foresee, const char *id,
                               const char *node);

/* Looks further: when the plan was carried out and moves of 'id' were cleared
 * from 'cib', would it leave 'node'? '*ret_back' is where it would go (null: it
 * stays), '*ret_why' a sentence or null. Returns an exit code. */
MU_NODISCARD int mu_forecast_return(struct mu_tool *tool,
                                    const struct mu_doc *cib,
                                    const struct mu_forecast *foresee,
                                    const char *id, const char *node,
                                    const char **ret_back,
                                    const char **ret_why);

#endif /* MU_TOOLS_COMMON_FORECAST_H */
