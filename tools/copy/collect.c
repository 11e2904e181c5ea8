/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the files of a copy on the sending node. */

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/field.h"
#include "sys/nss.h"
#include "tools/common/cli/error.h"
#include "tools/copy/copy.h"

static json_t *
content_encode(struct mu_arena *arena, struct mu_span content)
{
    static const char digits[] = "0123456789abcdef";
    char *text = mu_arena_new(arena, char, 2 * content.size + 1);

    for (size_t i = 0; i < content.size; i++) {
        text[2 * i] = digits[content.data[i] >> 4];
        text[2 * i + 1] = digits[content.data[i] & 0xf];
    }
    return json_string(text);
}

static json_t *
entry_make(struct mu_arena *arena, const struct mu_copy_file *file)
{
    const struct stat *status = &file->status;
    json_t *entry = json_pack("{s:i, s:b}", "mode", (int)status->st_mode, "acl",
                              mu_copy_file_has_acl(arena, file));
    struct mu_nss_user user;
    const char *group;

    mu_field_set(entry, "user",
                 mu_nss_find_uid(status->st_uid, &user) ? json_string(user.name)
                                                        : json_integer(status->st_uid));
    mu_field_set(entry, "group",
                 mu_nss_find_gid(status->st_gid, &group) ? json_string(group)
                                                         : json_integer(status->st_gid));
    return entry;
}

static bool
parents_add(struct mu_copy *copy, const char *path)
{
    for (const char *end = path; (end = strchr(end + 1, '/'));) {
        const char *parent = mu_arena_strndup(copy->context.arena, path, (size_t)(end - path));
        MU_COPY_FILE(file);

        if (!mu_copy_file_open(&copy->context, parent, &file)) {
            return false;
        }
        if (S_ISDIR(file.status.st_mode) && !json_object_get(copy->files, parent)) {
            json_t *entry = entry_make(copy->context.arena, &file);

            mu_field_set(entry, "parent", json_true());
            mu_field_set(copy->files, parent, entry);
        }
    }
    return true;
}

static bool
file_add(struct mu_copy *copy, const struct mu_copy_file *file)
{
    struct mu_copy_context *context = &copy->context;
    struct mu_span content;
    json_t *entry;

    if (file->path[mu_text_shown(file->path, MU_TEXT_LINE)]) {
        return mu_copy_fail(context, file->path,
                            "the name is not printable UTF-8; rename the file");
    }
    if (!mu_copy_file_read(context, file, &content)) {
        return false;
    }
    copy->size += content.size;
    if (copy->size > MU_COPY_SIZE_MAX || json_object_size(copy->files) >= MU_COPY_COUNT_MAX) {
        return mu_copy_fail(
            context, file->path,
            "one copy is limited to %d MiB and %d files; copy fewer paths at a time",
            MU_COPY_MIB_MAX, MU_COPY_COUNT_MAX);
    }
    entry = entry_make(context->arena, file);
    mu_field_set(entry, "digest",
                 json_string(mu_copy_format_digest(context->arena, content.data, content.size)));
    if (S_ISLNK(file->status.st_mode)) {
        char *target = realpath(file->path, NULL);

        mu_field_set(entry, "target", json_string(target));
        free(target);
    }
    mu_field_set(copy->files, file->path, entry);
    mu_field_set(copy->contents, file->path, content_encode(context->arena, content));
    return true;
}

static int
is_listed(const struct dirent *entry)
{
    return !mu_text_equal(entry->d_name, ".") && !mu_text_equal(entry->d_name, "..") &&
           strncmp(entry->d_name, MU_COPY_STAGED_PREFIX, strlen(MU_COPY_STAGED_PREFIX)) != 0;
}

static bool
tree_add(struct mu_copy *copy, const char *root)
{
    struct mu_copy_context *context = &copy->context;
    MU_VEC(const char *) pending = {0};

    *mu_vec_add(context->arena, &pending) = root;
    while (pending.count > 0) {
        const char *path = pending.items[--pending.count];
        struct dirent **names = NULL;
        MU_COPY_FILE(file);
        int count;

        if (json_object_get(copy->contents, path)) {
            continue;
        }
        if (!mu_copy_file_open(context, path, &file) || !file_add(copy, &file)) {
            return false;
        }
        count = S_ISDIR(file.status.st_mode) ? scandirat(file.fd, ".", &names, is_listed, alphasort)
                                             : 0;
        if (count < 0) {
            return mu_copy_fail(context, path, "%s", strerror(errno));
        }
        while (count-- > 0) {
            *mu_vec_add(context->arena, &pending) =
                mu_text_make(context->arena, "%s/%s", path, names[count]->d_name);
            free(names[count]);
        }
        free(names);
    }
    return true;
}

int
mu_copy_add_path(struct mu_copy *copy, const char *path)
{
    struct mu_arena *arena = copy->context.arena;
    MU_COPY_FILE(file);

    if (!*path) {
        return mu_error_invalid_value(copy->tool, path, "PATH", "a file or directory");
    }
    if (*path != '/') {
        const char *directory = getcwd(mu_arena_new(arena, char, PATH_MAX), PATH_MAX);

        if (!directory) {
            return mu_error_file(copy->tool, "copy", path, -errno);
        }
        path = mu_text_make(arena, "%s/%s", directory, path);
    }
    if (!mu_copy_file_open(&copy->context, path, &file) || !parents_add(copy, file.path) ||
        !tree_add(copy, file.path)) {
        return mu_tool_fail(copy->tool, "%s", copy->context.error);
    }
    mu_field_set(json_object_get(copy->files, file.path), "argument", json_string(path));
    return MU_TOOL_OK;
}
