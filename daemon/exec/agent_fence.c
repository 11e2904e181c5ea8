/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/agent_fence.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/value.h"
#include "model/device.h"
#include "model/fence_plugin.h"
#include "sys/agent_secret.h"

enum { TRIES_DEFAULT = 2, TRIES_MAX = 100 };

enum mu_agent_fence_kind
mu_agent_fence_kind(const struct mu_exec_request *request)
{
    if (strcmp(request->op.name, "start") == 0) {
        return MU_AGENT_FENCE_START;
    }
    if (strcmp(request->op.name, "stop") == 0) {
        return MU_AGENT_FENCE_STOP;
    }
    if (strcmp(request->op.name, "monitor") == 0 && request->op.interval_ms == 0) {
        return MU_AGENT_FENCE_PROBE;
    }
    return MU_AGENT_FENCE_RUN;
}

static int
command_make(const struct mu_agent_context *context, const char *option,
             struct mu_span input, struct mu_agent_command *ret_command,
             struct mu_errbuf *err)
{
    struct mu_agent_env env;
    char *path;
    char **argv;
    int rc = mu_agent_locate_for_op(context, &path, err);

    if (rc < 0) {
        return rc;
    }
    mu_agent_env_init(&env, context, environ, "pacemaker-fenced");
    argv = mu_arena_new(context->arena, char *, 4);
    argv[0] = path;
    if (option) {
        argv[1] = mu_arena_strdup(context->arena, "-o");
        argv[2] = mu_arena_strdup(context->arena, option);
    }
    *ret_command = (struct mu_agent_command){.path = path,
                                             .argv = argv,
                                             .envp = mu_agent_env_finish(&env),
                                             .input = input};
    return 0;
}

int
mu_agent_fence_metadata(const struct mu_agent_context *context,
                        struct mu_agent_command *ret_command,
                        struct mu_errbuf *err)
{
    return command_make(context, "metadata", (struct mu_span){NULL, 0},
                        ret_command, err);
}

/* A line break in a value would smuggle in another parameter. */
static void
line_add(struct mu_text_buffer *input, const char *name, const char *value)
{
    size_t start = input->length;

    mu_text_buffer_add(input, "%s=%s", name, value);
    for (size_t i = start; i < input->length; i++) {
        if (input->data[i] == '\n' || input->data[i] == '\r') {
            input->data[i] = ' ';
        }
    }
    mu_text_buffer_append(input, "\n", 1);
}

/* Pacemaker's word for "put the victim here". */
static bool
is_dynamic(const char *value)
{
    return strcmp(value, "dynamic") == 0;
}

/* Names the victim. Which name an agent reads it under differs; what it does
 * not know it ignores. A port written into the configuration wins: the device
 * then serves one node only. */
static void
port_add(struct mu_text_buffer *input, const struct mu_exec_request *request,
         const char *port)
{
    static const char *const names[] = {"plug", "port"};
    const char *argument = mu_agent_get_param(request, "pcmk_host_argument");

    if (!mu_agent_get_param(request, "nodename")) {
        line_add(input, "nodename", request->target);
    }
    if (argument) {
        const char *value = mu_agent_get_param(request, argument);

        if (strcmp(argument, "none") != 0 && (!value || is_dynamic(value))) {
            line_add(input, argument, port);
        }
        return;
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        const char *value = mu_agent_get_param(request, names[i]);

        if (value && !is_dynamic(value)) {
            return;
        }
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        line_add(input, names[i], port);
    }
}

struct parameters {
    MU_VEC(struct mu_pair) pairs;
};

/* Collects the parameters that are meant for the agent, with the values of secrets. */
static int
parameters_resolve(const struct mu_agent_context *context, struct parameters *parameters,
                   struct mu_errbuf *err)
{
    int rc = 0;

    for (uint32_t i = 0; i < context->request->params_count && rc == 0; i++) {
        const struct mu_pair *pair = &context->request->params[i];

        if (pair->value && strncmp(pair->name, "pcmk_", 5) != 0 &&
            strcmp(pair->name, "action") != 0 && strcmp(pair->name, "stonith-timeout") != 0 &&
            !is_dynamic(pair->value)) {
            struct mu_pair *resolved = mu_vec_add(context->arena, &parameters->pairs);

            resolved->name = pair->name;
            rc = mu_agent_secret_get(context, pair, &resolved->value, err);
        }
    }
    return rc;
}

/* The parameters go into the environment, which other users cannot read. */
static int
plugin_command_make(const struct mu_agent_context *context, const struct mu_call *call,
                    const struct parameters *parameters, struct mu_agent_command *ret_command,
                    struct mu_errbuf *err)
{
    const struct mu_exec_request *request = context->request;
    const char *arguments[8] = {MU_AGENT_STONITH, "-t", request->type, "-E"};
    char **argv = mu_arena_new(context->arena, char *, MU_COUNT(arguments));
    struct mu_agent_env env;
    char *file;
    int rc = mu_agent_locate_for_op(context, &file, err);

    rc = rc < 0 ? rc : mu_fence_plugin_translate(call, request->target, &arguments[4], err);
    if (rc < 0) {
        return rc;
    }
    mu_agent_env_init(&env, context, environ, "pacemaker-fenced");
    /* A plugin reports the cause of a failure only through ha_log.sh. */
    mu_agent_env_put(&env, "HA_LOGD", "no");
    mu_agent_env_put(&env, "HA_LOGFILE", "/dev/stderr");
    mu_agent_env_put(&env, "CRM_meta_st_device_id", request->op.resource);
    if (request->target && call->purpose != MU_CALL_LIST) {
        mu_agent_env_put(&env, "nodename", request->target);
    }
    for (size_t i = 0; i < parameters->pairs.count; i++) {
        mu_agent_env_put(&env, parameters->pairs.items[i].name, parameters->pairs.items[i].value);
    }
    for (size_t i = 0; arguments[i]; i++) {
        argv[i] = mu_arena_strdup(context->arena, arguments[i]);
    }
    *ret_command =
        (struct mu_agent_command){.path = argv[0], .argv = argv, .envp = mu_agent_env_finish(&env)};
    return 0;
}

int
mu_agent_fence_command(const struct mu_agent_context *context,
                       const struct mu_call *call, const char *port,
                       struct mu_agent_command *ret_command,
                       struct mu_errbuf *err)
{
    const struct mu_exec_request *request = context->request;
    struct parameters parameters = {0};
    struct mu_text_buffer input;
    int rc = parameters_resolve(context, &parameters, err);

    if (rc < 0) {
        return rc;
    }
    if (mu_fence_plugin_is_type(request->type)) {
        return plugin_command_make(context, call, &parameters, ret_command, err);
    }
    mu_text_buffer_init(&input, context->arena);
    line_add(&input, "action", call->action);
    for (size_t i = 0; i < parameters.pairs.count; i++) {
        line_add(&input, parameters.pairs.items[i].name, parameters.pairs.items[i].value);
    }
    if (call->purpose != MU_CALL_LIST && request->target) {
        port_add(&input, request, port ? port : request->target);
    }
    return command_make(
        context, NULL,
        (struct mu_span){(const unsigned char *)input.data, input.length},
        ret_command, err);
}

/* Returns the device's pcmk_<action>_<what>, or null. */
static const char *
setting(const struct mu_exec_request *request, const char *action,
        const char *what)
{
    char name[MU_NAME_SIZE_MAX];

    if (!mu_text_format(name, sizeof(name), "pcmk_%s_%s", action, what)) {
        return NULL;
    }
    return mu_agent_get_param(request, name);
}

int32_t
mu_agent_fence_tries(const struct mu_exec_request *request, const char *name)
{
    const char *text = setting(request, name, "retries");
    int64_t tries = mu_value_number(text, TRIES_DEFAULT);

    tries = tries < 1 ? 1 : tries;
    return (int32_t)(tries > TRIES_MAX ? TRIES_MAX : tries);
}

int64_t
mu_agent_fence_timeout_ms(const struct mu_exec_request *request, const char *name)
{
    const char *text = setting(request, name, "timeout");
    int64_t timeout_ms = 0;

    return text && mu_text_parse_duration(text, &timeout_ms) == 0 &&
                   timeout_ms > 0
               ? timeout_ms
               : 0;
}

uint32_t
mu_agent_fence_limit(const struct mu_exec_request *request)
{
    return mu_device_limit(mu_agent_get_param(request, "pcmk_action_limit"));
}

int32_t
mu_agent_fence_rc(const struct mu_call *call, int32_t rc)
{
    if (strcmp(call->name, "status") == 0 && rc == 2) {
        return call->purpose == MU_CALL_STATUS
                   ? 0  /* It knows the node; off or on does not count. */
                   : 2; /* The answer "off", not a failure. */
    }
    return rc == 0 ? 0 : 1;
}

bool
mu_agent_fence_is_power(const struct mu_exec_request *request)
{
    return strcmp(request->op.name, "reboot") == 0 ||
           strcmp(request->op.name, "off") == 0 ||
           strcmp(request->op.name, "on") == 0;
}
