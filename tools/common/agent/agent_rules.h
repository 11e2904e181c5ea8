/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_AGENT_RULES_H
#define MU_TOOLS_COMMON_AGENT_RULES_H

/* Agent rules: what does an agent's meta-data demand of its configuration?
 *
 * Each agent of this machine is asked once and its answer kept. */

#include "base/arena.h"
#include "crm/verify.h"

struct mu_agent_rules {
    struct mu_arena *arena;                /* Where the answers live. */
    struct mu_agent_rules_answer *answers; /* Newest first. */
    bool skips_hooks; /* The caller checks those of cib/hook.h for each node. */
};

/* For mu_verify_options.agent: 'context' is a struct mu_agent_rules. Null for
 * an agent that is not here or has no meta-data that can be read. */
const struct mu_verify_agent *mu_agent_rules_find(void *context,
                                                  const char *class_name,
                                                  const char *provider,
                                                  const char *type);

/* Returns why an OCF agent, or the software that it manages, cannot reach Muster from this
 * machine, with the remedy; or null. 'provider' may be null. */
const char *mu_agent_rules_find_lack(const struct mu_agent_rules *rules, const char *provider,
                                     const char *type);

/* For mu_verify_options.program. */
const char *mu_agent_rules_program(struct mu_arena *arena, const char *path);

#endif /* MU_TOOLS_COMMON_AGENT_RULES_H */
