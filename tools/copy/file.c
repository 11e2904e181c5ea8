/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/copy/file.h"

#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "agents/volume/layout.h"
#include "base/array.h"
#include "base/digest.h"
#include "base/path.h"
#include "sys/file_io.h"
#include "sys/settings.h"

enum {
    PATH_LENGTH_MAX = 1024,
    REWRITES_COUNT_MAX = 40,
    OPEN_FLAGS = O_PATH | O_NOFOLLOW | O_CLOEXEC
};

static const char *const node_patterns[] = {
    "/dev",
    "/etc/default/muster-web",
    "/etc/hostname",
    "/etc/machine-id",
    "/etc/muster/join.key",
    "/etc/muster/remote.key*",
    "/etc/muster/units",
    "/etc/muster/web-self-signed.*",
    "/proc",
    "/run/muster*",
    "/run/resource-agents",
    "/run/systemd",
    "/sys",
    "/var/lib/corosync",
    "/var/lib/muster*",
    "/var/lib/pacemaker/cib",
    MU_SETTINGS_PATH,
    MU_VOLUME_ROOTS,
};

bool
mu_copy_fail(struct mu_copy_context *context, const char *path, const char *format, ...)
{
    struct mu_arena *arena = context->arena;
    const char *text;
    va_list args;

    va_start(args, format);
    text = mu_text_make(arena, "cannot copy \"%s\": %s", path, mu_text_vmake(arena, format, args));
    va_end(args);
    if (!context->error) {
        context->error = mu_text_clean(arena, text, MU_TEXT_LINE);
    }
    return false;
}

static const char *
state_directory_get(struct mu_copy_context *context)
{
    if (!context->state_directory) {
        struct mu_settings *settings = mu_arena_new(context->arena, struct mu_settings, 1);
        char *resolved = mu_arena_new(context->arena, char, PATH_MAX);
        struct mu_errbuf err;

        mu_settings_init(settings);
        if (mu_settings_read(settings, MU_SETTINGS_PATH, &err) < 0) {
            /* The defaults and the valid lines still apply. */
        }
        context->state_directory =
            realpath(settings->state_folder, resolved) ? resolved : settings->state_folder;
    }
    return context->state_directory;
}

static bool
path_check(struct mu_copy_context *context, const char *path)
{
    const char *directory;
    const json_t *id;

    json_object_foreach(context->volumes, directory, id)
    {
        if (*directory && mu_path_contains(directory, path)) {
            return mu_copy_fail(
                context, path,
                "it is on volume \"%s\", which moves with its service; omit this path",
                json_string_value(id));
        }
    }
    if (strlen(path) > PATH_LENGTH_MAX) {
        return mu_copy_fail(context, path, "the path exceeds %d bytes", PATH_LENGTH_MAX);
    }
    if (mu_text_equal(path, "/etc/corosync/authkey")) {
        return mu_copy_fail(
            context, path,
            "it is the cluster's key; to replace it, run \"muster cluster rotate-keys\"");
    }
    if (mu_path_contains(state_directory_get(context), path) ||
        MU_ANY(pattern, node_patterns, MU_COUNT(node_patterns),
               fnmatch(*pattern, path, FNM_PATHNAME | FNM_LEADING_DIR) == 0)) {
        return mu_copy_fail(context, path, "it is specific to each node; omit this path");
    }
    return true;
}

/* Makes 'file' its own entry 'name'. */
static bool
file_descend(struct mu_copy_context *context, struct mu_copy_file *file, const char *name)
{
    if (file->directory_fd >= 0) {
        (void)close(file->directory_fd);
    }
    *file = (struct mu_copy_file){.path = mu_text_make(context->arena, "%s/%s", file->path, name),
                                  .name = name,
                                  .directory_fd = file->fd,
                                  .is_trusted = file->is_trusted && file->status.st_uid == 0 &&
                                                !(file->status.st_mode & (S_IWGRP | S_IWOTH)),
                                  .fd = -1};
    if (!path_check(context, file->path)) {
        return false;
    }
    if (file->directory_fd < 0) {
        return true;
    }
    file->fd = openat(file->directory_fd, name, OPEN_FLAGS);
    if (file->fd < 0 ? errno != ENOENT : fstat(file->fd, &file->status) < 0) {
        return mu_copy_fail(context, file->path, "%s", strerror(errno));
    }
    return true;
}

/* Returns the path that 'relative' denotes in the parent of 'file'. */
static const char *
sibling_path_make(struct mu_arena *arena, const struct mu_copy_file *file, const char *relative)
{
    return mu_text_make(arena, "%.*s%s", (int)(strlen(file->path) - strlen(file->name)), file->path,
                        relative);
}

/* Stops at a link or "..", and then sets '*ret_rewritten' to an equivalent path without it. */
static bool
path_walk(struct mu_copy_context *context, const char *path, struct mu_copy_file *file,
          const char **ret_rewritten)
{
    struct mu_arena *arena = context->arena;
    char *const names = mu_arena_strdup(arena, path);
    char *rest = names;

    *file = (struct mu_copy_file){.path = "",
                                  .name = "",
                                  .directory_fd = -1,
                                  .is_trusted = true,
                                  .fd = open("/", OPEN_FLAGS)};
    for (const char *name; (name = strsep(&rest, "/"));) {
        if (*name && S_ISLNK(file->status.st_mode)) {
            struct mu_span target = {0};
            const char *joined;

            if (!file->is_trusted) {
                return mu_copy_fail(
                    context, path,
                    "a user other than root can replace the symbolic link \"%s\"; specify a path without that link",
                    file->path);
            }
            if (!mu_copy_file_read(context, file, &target)) {
                return false;
            }
            joined = mu_text_make(arena, "%s/%s", (const char *)target.data, path + (name - names));
            *ret_rewritten = *joined == '/' ? joined : sibling_path_make(arena, file, joined);
            return true;
        }
        if (mu_text_equal(name, "..")) {
            *ret_rewritten = sibling_path_make(arena, file, rest ? rest : "");
            return true;
        }
        if (*name && !mu_text_equal(name, ".") && !file_descend(context, file, name)) {
            return false;
        }
    }
    return *file->name || mu_copy_fail(context, "/", "it is specific to each node; omit this path");
}

bool
mu_copy_file_open(struct mu_copy_context *context, const char *path, struct mu_copy_file *file)
{
    for (int i = 0; i < REWRITES_COUNT_MAX; i++) {
        const char *rewritten = NULL;

        mu_copy_file_close(file);
        if (!path_walk(context, path, file, &rewritten)) {
            return false;
        }
        if (!rewritten) {
            return true;
        }
        path = rewritten;
    }
    return mu_copy_fail(context, path, "%s", strerror(ELOOP));
}

void
mu_copy_file_close(struct mu_copy_file *file)
{
    if (file->fd >= 0) {
        (void)close(file->fd);
    }
    if (file->directory_fd >= 0) {
        (void)close(file->directory_fd);
    }
    file->fd = file->directory_fd = -1;
}

const char *
mu_copy_file_pin_path(struct mu_arena *arena, const struct mu_copy_file *file)
{
    return mu_text_make(arena, "/proc/self/fd/%d", file->fd);
}

bool
mu_copy_file_read(struct mu_copy_context *context, const struct mu_copy_file *file,
                  struct mu_span *ret_content)
{
    int error = 0;

    *ret_content = (struct mu_span){(const unsigned char *)"", 0};
    if (file->fd < 0) {
        error = -ENOENT;
    } else if (S_ISREG(file->status.st_mode)) {
        error = mu_file_load(AT_FDCWD, mu_copy_file_pin_path(context->arena, file),
                             MU_COPY_SIZE_MAX, context->arena, ret_content);
    } else if (S_ISLNK(file->status.st_mode)) {
        char *target = mu_arena_new(context->arena, char, PATH_MAX + 1);

        error = readlinkat(file->fd, "", target, PATH_MAX) < 0 ? -errno : 0;
        *ret_content = (struct mu_span){(const unsigned char *)target, strlen(target)};
    } else if (!S_ISDIR(file->status.st_mode)) {
        return mu_copy_fail(context, file->path, "it is a device, socket or FIFO; omit this path");
    }
    if (error == -EFBIG) {
        return mu_copy_fail(context, file->path, "the file exceeds the limit of %d MiB; use rsync",
                            MU_COPY_MIB_MAX);
    }
    return !error || mu_copy_fail(context, file->path, "%s", strerror(-error));
}

bool
mu_copy_file_has_acl(struct mu_arena *arena, const struct mu_copy_file *file)
{
    return file->fd >= 0 &&
           getxattr(mu_copy_file_pin_path(arena, file), "system.posix_acl_access", NULL, 0) > 0;
}

const char *
mu_copy_format_digest(struct mu_arena *arena, const void *data, size_t size)
{
    char *text = mu_arena_new(arena, char, MU_DIGEST_TEXT_SIZE);

    mu_digest_to_text(mu_digest_of(data, size), text);
    return text;
}
