/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_EXEC_AGENT_HEALTH_H
#define MU_DAEMON_EXEC_AGENT_HEALTH_H

/* Agent health: builds the command that runs a health check once: the shell, or muster-check.
 *
 * Invariant: a URL is passed in the environment, which only root can read. */

#include "sys/agent.h"

/* The request of 'context' must be one for which mu_health_check_is_request() holds. */
struct mu_agent_command mu_agent_health_make_command(const struct mu_agent_context *context);

#endif /* MU_DAEMON_EXEC_AGENT_HEALTH_H */
