/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_ADVICE_H
#define MU_MODEL_ADVICE_H

/* Advice: finds the timeouts that OCF agents advise in their metadata.
 *
 * Those of the standard agents are built in, because the scheduler does no I/O, and the coordinator
 * need not have the agents of other nodes. The executor raises a timeout further if the installed
 * agent advises more. Advice applies only where the configuration sets no timeout. */

#include <stdint.h>

#include "base/span.h"
#include "model/exec_request.h"
#include "model/rule.h"

enum {
    MU_ADVICE_ACTIONS_COUNT = 8,
    /* It bounds the delay of a failover by a hung stop. systemd gives musterd as long to exit. */
    MU_ADVICE_MS_MAX = 30 * 60000,
};

struct mu_advice {
    int64_t timeouts_ms[MU_ADVICE_ACTIONS_COUNT]; /* By the columns of advice.def; 0: none. */
};

/* Returns the built-in advice for the agent and the operation of 'input'; 0 if there is none. */
int64_t mu_advice_builtin_timeout_ms(const struct mu_rule_input *input);

/* Returns the advice in an agent's metadata; none if that is invalid. */
struct mu_advice mu_advice_read_from_metadata(struct mu_span metadata);

/* Returns the advice for the operation of 'request', whose agent gave 'advice'; or 0. */
int64_t mu_advice_find_timeout_ms(const struct mu_advice *advice,
                                  const struct mu_exec_request *request);

/* Returns the timeout that applies to 'request' if 'advised_ms' is advised. */
int64_t mu_advice_effective_timeout_ms(const struct mu_exec_request *request, int64_t advised_ms);

#endif /* MU_MODEL_ADVICE_H */
