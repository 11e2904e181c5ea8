/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_AGENT_ENV_H
#define MU_MODEL_AGENT_ENV_H

/* Agent env: builds the environment of an agent and interprets its exit code.
 *
 * Agents written for Pacemaker run unmodified: the environment is the one they know. See
 * muster-agents(7). sys/agent.h adds what needs the file system. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/vec.h"
#include "model/exec_request.h"

/* Marks every process of an operation in its environment, so that none is lost:
 * MUSTER_OPERATION_ID=<marker>. */
#define MU_AGENT_MARKER_NAME "MUSTER_OPERATION_ID"

/* The machine on which agents run. The comments give the executor's defaults. */
struct mu_agent_host {
    const char *ocf_root;       /* /usr/lib/ocf */
    const char *lsb_folder;     /* /etc/init.d */
    const char *fence_folder;   /* /usr/sbin */
    const char *helpers_folder; /* Where the helper commands are installed. */
    const char *log_file;       /* /var/log/pacemaker/pacemaker.log */
    const char *secrets_folder; /* /var/lib/pacemaker/lrm/secrets */
    const char *node_name;      /* Empty while it is unknown. */
    uint32_t node_id;
    bool is_debug;     /* Agents see HA_debug=1 (else 0). */
    bool has_watchdog; /* Agents see PCMK_watchdog=true. */
};

/* What building a command needs. */
struct mu_agent_context {
    struct mu_arena *arena;           /* Owns the command. */
    const struct mu_agent_host *host; /* Only its log file may be null. */
    const struct mu_exec_request *request;
    const char *action; /* The OCF agent's name for the operation; null: the default. */
    const char *marker; /* Unique for this operation. */
};

/* An environment under construction: the last value set for a name wins. */
struct mu_agent_env {
    struct mu_arena *arena;
    MU_VEC(char *) variables; /* "NAME=value" */
};

/* Starts with what every agent gets: the null-terminated environment 'inherited' without
 * the variables that are only for its owner, PATH with the helper commands first, and the
 * HA_ and PCMK_ pairs. 'service' is the value of PCMK_service. */
void mu_agent_env_init(struct mu_agent_env *env, const struct mu_agent_context *context,
                       char *const *inherited, const char *service);

/* Sets a variable. */
void mu_agent_env_put(struct mu_agent_env *env, const char *name, const char *value);

/* Sets the variables of an OCF agent, except for the resource's parameters. */
void mu_agent_env_put_ocf(struct mu_agent_env *env, const struct mu_agent_context *context);

/* Sets a parameter of an OCF agent. */
void mu_agent_env_put_param(struct mu_agent_env *env, const char *name, const char *value);

/* Returns the variables, sorted, one per name, null-terminated. */
char **mu_agent_env_finish(struct mu_agent_env *env);

/* Returns the value of a parameter, or null. */
const char *mu_agent_get_param(const struct mu_exec_request *request, const char *name);

/* Returns the OCF exit code for the exit code of an LSB script. */
int32_t mu_agent_lsb_to_ocf_rc(const char *op_name, int32_t rc);

/* Returns whether agents get 'variable', "NAME=VALUE", from the environment of the daemon. */
bool mu_agent_env_is_inherited(const char *variable);

#endif /* MU_MODEL_AGENT_ENV_H */
