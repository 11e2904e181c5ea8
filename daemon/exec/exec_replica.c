/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/exec_replica.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "model/config_bundle.h"
#include "model/names.h"
#include "sys/atomic_file.h"
#include "sys/remote_key.h"

/* In the image, which has the package's paths whatever the prefix of this host is. */
#define DAEMON_PATH "/usr/sbin/muster-remoted"

static int
key_store(const char *path, const struct mu_exec_request *request, struct mu_errbuf *err)
{
    const struct mu_atomic_file file = {.directory_fd = AT_FDCWD, .name = path, .mode = 0600};
    int error;

    if (request->replica_key.size == 0) {
        mu_errbuf_set(err,
                      "cannot derive the key of bundle node \"%s\": the cluster has no authkey; "
                      "see KEYS in muster-remote(7)",
                      request->replica_node);
        return -EIO;
    }
    error = mu_atomic_file_replace(&file, request->replica_key);
    if (error) {
        mu_errbuf_set(err, "cannot write key file \"%s\": %s", path, strerror(-error));
        return -EIO;
    }
    return 0;
}

/* Replaces every mount of the shared key, also one that the bundle itself asks for. */
static const char *
key_mount_options_rewrite(struct mu_arena *arena, const char *options, const char *path)
{
    static const char shared[] = " -v " MU_BUNDLE_KEY_PATH ":" MU_BUNDLE_KEY_PATH;
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (const char *at; (at = strstr(options, shared));) {
        mu_text_buffer_add(&text, "%.*s", (int)(at - options), options);
        options = at + strlen(shared);
        options += strcspn(options, " ");
    }
    mu_text_buffer_add(&text, "%s -v %s:" MU_REMOTE_KEY_PATH ":ro", options, path);
    return text.data;
}

static bool
is_in_path(struct mu_arena *arena, const char *program, const char *path)
{
    while (*path) {
        size_t length = strcspn(path, ":");

        if (access(mu_text_make(arena, "%.*s/%s", (int)length, path, program), X_OK) == 0) {
            return true;
        }
        path += length + (path[length] == ':');
    }
    return false;
}

int
mu_exec_replica_check_runtime(struct mu_arena *arena, const struct mu_exec_request *request,
                              char *const *envp, const char *more_path, struct mu_errbuf *err)
{
    static const char variable[] = "PATH=";
    bool is_found;

    if (strcmp(request->op.name, "monitor") != 0 || request->op.interval_ms > 0 ||
        !mu_text_equal_or_null(request->provider, "heartbeat") ||
        !mu_text_equal_or_null(request->type, "podman")) {
        return 0;
    }
    is_found = is_in_path(arena, "podman", more_path);
    for (; !is_found && *envp; envp++) {
        is_found = strncmp(*envp, variable, strlen(variable)) == 0 &&
                   is_in_path(arena, "podman", *envp + strlen(variable));
    }
    if (!is_found) {
        mu_errbuf_set(err, "podman is not installed");
        return -ENOENT;
    }
    return 0;
}

int
mu_exec_replica_prepare(struct mu_arena *arena, const char *run_directory,
                        struct mu_exec_request *request, struct mu_errbuf *err)
{
    const char *directory;
    const char *path;
    struct mu_pair *params;

    if (!request->replica_node || strchr(request->replica_node, '/')) {
        return 0;
    }
    directory = mu_text_make(arena, "%s/bundles", run_directory);
    path = mu_text_make(arena, "%s/%s.key", directory, request->replica_node);
    if (strcmp(request->op.name, "stop") == 0) {
        (void)unlink(path); /* A container that still runs has it mounted. */
    }
    if (strcmp(request->op.name, "start") != 0) {
        return 0;
    }
    (void)mkdir(directory, 0700);
    params = mu_arena_new(arena, struct mu_pair, request->params_count);
    for (uint32_t i = 0; i < request->params_count; i++) {
        params[i] = request->params[i];
        if (!params[i].value) {
            continue;
        }
        if (strcmp(params[i].name, "run_opts") == 0) {
            params[i].value = key_mount_options_rewrite(arena, params[i].value, path);
        } else if (strcmp(params[i].name, "run_cmd") == 0 &&
                   mu_names_is_among(params[i].value,
                                     MU_BUNDLE_RUN_COMMAND " /usr/sbin/pacemaker_remoted")) {
            params[i].value = DAEMON_PATH;
        }
    }
    request->params = params;
    return key_store(path, request, err);
}
