/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_BALANCE_H
#define MU_TOOLS_MUSTER_BALANCE_H

/* Balance: what the files of "muster balance" share, and what "muster why" takes from it.
 * Each function that returns an int returns an exit code. */

#include "procedure/balance.h"
#include "tools/common/cli/tool.h"

/* Asks the daemon for the load reports. */
MU_NODISCARD int mu_muster_balance_fetch_loads(struct mu_tool *tool, struct mu_loads *ret_loads);

/* Asks the daemon for the earlier moves. */
MU_NODISCARD int mu_muster_balance_fetch_history(struct mu_tool *tool,
                                                 struct mu_balance_history *ret_history);

/* Runs "muster balance needs". */
MU_NODISCARD int mu_muster_balance_needs(struct mu_tool *tool);

/* Makes the moves of 'balance', one after the other. Adds to each move in 'answer', the result of
 * mu_show_balance(), its outcome. */
MU_NODISCARD int mu_muster_balance_apply(struct mu_tool *tool, const struct mu_balance_input *input,
                                         const struct mu_balance *balance, json_t *answer);

/* Returns a sentence if balancing moved the outermost resource 'id' to 'node' last, or null. */
const char *mu_muster_balance_explain_last_move(struct mu_tool *tool,
                                                const struct mu_balance_history *history,
                                                const char *id, const char *node);

#endif /* MU_TOOLS_MUSTER_BALANCE_H */
