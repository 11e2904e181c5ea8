/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_ADVICE_H
#define MU_MODEL_ADVICE_H

/* Advice: looks up the timeouts that the standard OCF agents advise in their metadata.
 *
 * They are built in, because the scheduler does no I/O, and the coordinator need not have the
 * agents of other nodes. They apply only where the configuration sets no timeout. */

#include <stdint.h>

#include "model/rule.h"

/* Returns the advice for the agent and the operation of 'input'; 0 if there is none. */
int64_t mu_advice_timeout_ms(const struct mu_rule_input *input);

#endif /* MU_MODEL_ADVICE_H */
