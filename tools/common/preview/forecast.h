/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_FORECAST_H
#define MU_TOOLS_COMMON_FORECAST_H

/* Forecast: predicts what a change would do to a resource.
 *
 * Plans for a <cib> with status that a command is about to make, and answers
 * what the command must know before it commits. It asks nobody. */

#include "doc/doc.h"
#include "tools/common/cli/tool.h"
#include "whatif/forecast.h"

/* Plans for 'cib' as it is now. Returns an exit code. */
MU_NODISCARD int mu_forecast_make(struct mu_tool *tool,
                                  const struct mu_doc *cib,
                                  struct mu_forecast *ret_foresee);

/* The same as it will be at 'when_ms' of the wall clock, if nothing happens
 * until then. */
MU_NODISCARD int mu_forecast_make_at(struct mu_tool *tool,
                                     const struct mu_doc *cib, int64_t when_ms,
                                     struct mu_forecast *ret_foresee);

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
