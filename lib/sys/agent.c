/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/agent.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "model/fence_plugin.h"
#include "sys/agent_secret.h"

struct mu_digest
mu_agent_file_fingerprint(const char *path)
{
    struct stat file;

    if (stat(path, &file) == 0) {
        const uint64_t fields[] = {file.st_dev, file.st_ino, (uint64_t)file.st_size,
                                   (uint64_t)file.st_ctim.tv_sec, (uint64_t)file.st_ctim.tv_nsec};

        return mu_digest_of(fields, sizeof(fields));
    }
    return (struct mu_digest){0};
}

/* Returns whether a name from the configuration may become part of a path. */
static int
name_validate(const char *name, const char *what, struct mu_errbuf *err)
{
    if (!name || name[0] == '\0') {
        mu_errbuf_set(err, "the agent has no %s", what);
        return -EINVAL;
    }
    if (name[0] == '.' || strchr(name, '/')) {
        mu_errbuf_set(err, "\"%s\" cannot be the %s of an agent", name, what);
        return -EINVAL;
    }
    return 0;
}

int
mu_agent_locate_plugin(struct mu_arena *arena, const char *type, char **ret_path,
                       struct mu_errbuf *err)
{
    static const char *const directories[] = {"/usr/lib", "/usr/lib64"};

    for (size_t i = 0; i < MU_COUNT(directories) && access(MU_AGENT_STONITH, X_OK) == 0; i++) {
        *ret_path = mu_text_make(arena, "%s/stonith/plugins/%s", directories[i],
                                 mu_fence_plugin_get_file(arena, type));
        if (access(*ret_path, F_OK) == 0) {
            return 0;
        }
    }
    mu_errbuf_set(err, "fence plugin \"%s\" not found; install it and cluster-glue", type);
    return -ENOENT;
}

int
mu_agent_locate(struct mu_arena *arena, const struct mu_agent_host *host,
                const struct mu_agent_name *name, char **ret_path, struct mu_errbuf *err)
{
    const char *directory = NULL;
    char *path;
    int rc = name_validate(name->type, "type", err);

    switch (name->agent_class) {
    case MU_AGENT_OCF:
        rc = rc ? rc : name_validate(name->provider, "provider", err);
        directory = mu_text_make(arena, "%s/resource.d/%s", host->ocf_root,
                                 name->provider ? name->provider : "");
        break;
    case MU_AGENT_LSB:
        directory = host->lsb_folder;
        break;
    case MU_AGENT_FENCE:
        if (mu_fence_plugin_is_type(name->type)) {
            return mu_agent_locate_plugin(arena, name->type, ret_path, err);
        }
        directory = host->fence_folder;
        break;
    case MU_AGENT_SYSTEMD:
    case MU_AGENT_SERVICE:
    case MU_AGENT_OTHER:
        mu_errbuf_set(err, "agents of this class are not executable files");
        return -ENOTSUP;
    }
    if (rc < 0) {
        return rc;
    }
    path = mu_text_make(arena, "%s/%s", directory, name->type);
    rc = mu_agent_check_path(path, err);
    if (rc < 0) {
        return rc;
    }
    *ret_path = path;
    return 0;
}

int
mu_agent_locate_for_op(const struct mu_agent_context *context, char **ret_path,
                       struct mu_errbuf *err)
{
    const struct mu_agent_name name = {context->request->agent_class, context->request->provider,
                                       context->request->type};

    return mu_agent_locate(context->arena, context->host, &name, ret_path, err);
}

int
mu_agent_check_path(const char *path, struct mu_errbuf *err)
{
    struct stat status;

    if (stat(path, &status) < 0) {
        int error = errno;

        mu_errbuf_set(err, error == ENOENT ? "%s does not exist" : "%s cannot be read", path);
        return -error;
    }
    if (!S_ISREG(status.st_mode)) {
        mu_errbuf_set(err, "%s is not a file", path);
        return -EACCES;
    }
    /* Root may execute a file that has any execute bit. */
    if (access(path, X_OK) < 0) {
        mu_errbuf_set(err, "%s is not executable", path);
        return -EACCES;
    }
    return 0;
}

/* A secret that is lost must not keep a service from being found and
 * stopped. */
static bool
needs_secrets(const struct mu_exec_request *request)
{
    bool is_probe = request->op.interval_ms == 0 && strcmp(request->op.name, "monitor") == 0;

    return !is_probe && strcmp(request->op.name, "stop") != 0 &&
           strcmp(request->op.name, "demote") != 0;
}

static int
params_set(struct mu_agent_env *env, const struct mu_agent_context *context, struct mu_errbuf *err)
{
    const struct mu_exec_request *request = context->request;

    for (uint32_t i = 0; i < request->params_count; i++) {
        const struct mu_pair *pair = &request->params[i];
        const char *value;
        int rc;

        if (!pair->value || pair->name[0] == '\0' || strchr(pair->name, '=')) {
            continue;
        }
        rc = mu_agent_secret_get(context, pair, &value, err);
        if (rc < 0 && needs_secrets(request)) {
            return rc;
        }
        mu_agent_env_put_param(env, pair->name, value);
    }
    return 0;
}

static int
command_make(const struct mu_agent_context *context, const char *action, bool is_ocf,
             struct mu_agent_command *ret_command, struct mu_errbuf *err)
{
    struct mu_agent_env env;
    char *path;
    char **argv;
    int rc = mu_agent_locate_for_op(context, &path, err);

    if (rc < 0) {
        return rc;
    }
    mu_agent_env_init(&env, context, environ, "pacemaker-execd");
    if (is_ocf) {
        mu_agent_env_put_ocf(&env, context);
        rc = params_set(&env, context, err);
        if (rc < 0) {
            return rc;
        }
    }
    argv = mu_arena_new(context->arena, char *, 3);
    argv[0] = path;
    argv[1] = mu_arena_strdup(context->arena, action);
    *ret_command =
        (struct mu_agent_command){.path = path, .argv = argv, .envp = mu_agent_env_finish(&env)};
    return 0;
}

int
mu_agent_ocf_command(const struct mu_agent_context *context, struct mu_agent_command *ret_command,
                     struct mu_errbuf *err)
{
    const char *action = context->action ? context->action : context->request->op.name;

    return command_make(context, action, true, ret_command, err);
}

int
mu_agent_lsb_command(const struct mu_agent_context *context, struct mu_agent_command *ret_command,
                     struct mu_errbuf *err)
{
    const char *name = context->request->op.name;

    return command_make(context, strcmp(name, "monitor") == 0 ? "status" : name, false, ret_command,
                        err);
}
