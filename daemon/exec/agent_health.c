/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/agent_health.h"

#include <unistd.h>

#include "model/health_check.h"

#define CONSENT_FILE "/etc/muster/allow-check-commands"

/* A syntax error says nothing about the service. The exit reason is read from stderr. */
static const char SCRIPT[] =
    "if [ -n \"$" MU_HEALTH_NEEDS_CONSENT "\" ] && [ ! -e " CONSENT_FILE " ]; then "
    "echo 'with ACLs, root must allow commands; review every health-check, then create " CONSENT_FILE
    " on each node' >&2; exit 126; fi; "
    "(eval \"set -n\n$" MU_HEALTH_TARGET "\") || exit 126; "
    "eval \"$" MU_HEALTH_TARGET "\" >&2";

struct mu_agent_command
mu_agent_health_make_command(const struct mu_agent_context *context)
{
    const struct mu_exec_request *request = context->request;
    struct mu_arena *arena = context->arena;
    char **argv = mu_arena_new(arena, char *, 4);
    struct mu_agent_env env;

    mu_agent_env_init(&env, context, environ, "pacemaker-execd");
    mu_agent_env_put(&env, "MUSTER_CHECK_RESOURCE", request->op.resource);
    for (uint32_t i = 0; i < request->params_count; i++) {
        mu_agent_env_put(&env, request->params[i].name, request->params[i].value);
    }
    if (mu_health_check_is_command(mu_agent_get_param(request, MU_HEALTH_TARGET))) {
        argv[0] = mu_arena_strdup(arena, "/bin/sh");
        argv[1] = mu_arena_strdup(arena, "-c");
        argv[2] = mu_arena_strdup(arena, SCRIPT);
    } else {
        argv[0] = mu_arena_strdup(arena, MU_CHECK_PROGRAM);
    }
    return (struct mu_agent_command){
        .path = argv[0], .argv = argv, .envp = mu_agent_env_finish(&env)};
}
