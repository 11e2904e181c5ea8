/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_EXEC_AGENT_FENCE_H
#define MU_DAEMON_EXEC_AGENT_FENCE_H

/* Agent fence: how is a fence agent asked to do something?
 *
 * Agents of the fence-agents project run unmodified: parameters come on their
 * standard input, one "name=value" a line. What a stonith resource means by
 * start, stop and monitor is translated here: started is a device that has
 * answered a monitor since the daemon began. */

#include "sys/agent.h"
#include "model/fence_caps.h"

/* What an operation of a stonith resource comes down to. */
enum mu_agent_fence_kind {
    MU_AGENT_FENCE_RUN,   /* Run the agent. */
    MU_AGENT_FENCE_START, /* Run its monitor; success registers the device. */
    MU_AGENT_FENCE_STOP,  /* Nothing to run; unregisters the device. */
    MU_AGENT_FENCE_PROBE, /* Nothing to run: is the device registered? */
};

enum mu_agent_fence_kind
mu_agent_fence_kind(const struct mu_exec_request *request);

/* Builds the command of one call on the context's arena; 'port' is what the
 * device calls the target, null: the same as we. 0, or negative errno with a
 * sentence when the agent cannot be run: -ENOENT, -EACCES, -EINVAL. */
MU_NODISCARD int mu_agent_fence_command(const struct mu_agent_context *context,
                                        const struct mu_call *call,
                                        const char *port,
                                        struct mu_agent_command *ret_command,
                                        struct mu_errbuf *err);

/* The same for asking the agent what it can do. */
MU_NODISCARD int mu_agent_fence_metadata(const struct mu_agent_context *context,
                                         struct mu_agent_command *ret_command,
                                         struct mu_errbuf *err);

/* Returns how often the agent may be run for a call, as the device's
 * pcmk_<name>_retries says, at least once. */
int32_t mu_agent_fence_tries(const struct mu_exec_request *request,
                             const char *name);

/* Returns the device's pcmk_<name>_timeout, or 0. */
int64_t mu_agent_fence_timeout_ms(const struct mu_exec_request *request,
                                  const char *name);

/* Returns how many operations the device takes at once, as its
 * pcmk_action_limit says: one unless it says more. */
uint32_t mu_agent_fence_limit(const struct mu_exec_request *request);

/* Returns the result of a call for the agent's exit code: power states are told
 * apart by it, everything else is good or failed. */
int32_t mu_agent_fence_rc(const struct mu_call *call, int32_t rc);

/* Tells whether the operation switches a node, as opposed to asking. */
bool mu_agent_fence_is_power(const struct mu_exec_request *request);

#endif /* MU_DAEMON_EXEC_AGENT_FENCE_H */
