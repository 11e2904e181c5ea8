/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_AGENT_SECRET_H
#define MU_SYS_AGENT_SECRET_H

/* Agent secret: reads the parameter values that are stored outside the configuration.
 *
 * cibsecret(8) writes a value to a file on each node, beside it its checksum, and "lrm://" into the
 * configuration. Agents get the value. */

#include "base/errbuf.h"
#include "model/agent_env.h"

/* Puts the value of 'pair' for the resource of 'context' into '*ret_value': its
 * own, or that of the secret it stands for, on the context's arena. 0 or
 * negative errno with a sentence that does not contain the secret. */
MU_NODISCARD int mu_agent_secret_get(const struct mu_agent_context *context,
                                     const struct mu_pair *pair, const char **ret_value,
                                     struct mu_errbuf *err);

/* Removes the values of secret parameters from 'text', which is output of the agent of 'context'
 * that any user may read. */
void mu_agent_secret_hide(const struct mu_agent_context *context, char *text);

#endif /* MU_SYS_AGENT_SECRET_H */
