/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/volume/mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "agents/volume/layout.h"
#include "base/array.h"
#include "base/text.h"

/* Returns the next field, with its octal escapes decoded. */
static char *
field_take(struct mu_arena *arena, char **rest)
{
    char *field = mu_arena_strdup(arena, *rest ? strsep(rest, " \n") : "");
    char *to = field;

    for (const char *from = field; *from; from++) {
        if (*from == '\\' && strspn(from + 1, "01234567") >= 3) {
            *to++ = (char)((from[1] - '0') * 64 + (from[2] - '0') * 8 + (from[3] - '0'));
            from += 3;
        } else {
            *to++ = *from;
        }
    }
    *to = '\0';
    return field;
}

static struct mu_mount
line_parse(struct mu_arena *arena, char *line)
{
    struct mu_mount one = {0};
    char *field;
    unsigned major_number;

    one.id = strtoull(field_take(arena, &line), NULL, 10);
    one.parent_id = strtoull(field_take(arena, &line), NULL, 10);
    major_number = (unsigned)strtoul(field_take(arena, &line), &field, 10);
    one.device = *field ? makedev(major_number, (unsigned)strtoul(field + 1, NULL, 10)) : 0;
    (void)field_take(arena, &line);
    one.path = field_take(arena, &line);
    do {
        field = field_take(arena, &line);
    } while (line && !mu_text_equal(field, "-"));
    (void)field_take(arena, &line);
    one.source = field_take(arena, &line);
    field = field_take(arena, &line);
    one.is_read_only = strncmp(field, "ro", 2) == 0 || strstr(field, ",emergency_ro");
    return one;
}

mu_mounts
mu_mounts_read(struct mu_arena *arena, int directory_fd, const char *path)
{
    const int fd = openat(directory_fd, path, O_RDONLY | O_CLOEXEC);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "r");
    mu_mounts all = {0};
    char *line = NULL;
    size_t size = 0;

    if (!file) {
        return all;
    }
    while (getline(&line, &size, file) > 0) {
        *mu_vec_add(arena, &all) = line_parse(arena, line);
    }
    free(line);
    (void)fclose(file);
    return all;
}

static bool
has_id(const mu_mounts *list, uint64_t id)
{
    return MU_ANY(one, list->items, list->count, one->id == id);
}

mu_mounts
mu_mounts_select(struct mu_arena *arena, mu_mounts all, dev_t device)
{
    mu_mounts found = {0};
    size_t previous;

    /* A mount that was moved can precede its parent. */
    do {
        previous = found.count;
        for (size_t i = 0; i < all.count; i++) {
            const struct mu_mount *one = &all.items[i];

            if ((one->device == device || has_id(&found, one->parent_id)) &&
                !has_id(&found, one->id)) {
                *mu_vec_add(arena, &found) = *one;
            }
        }
    } while (found.count > previous);
    return found;
}

struct mu_mounts_file
mu_mounts_locate(int directory_fd, const char *path)
{
    struct statx file;

    if (statx(directory_fd, path, AT_STATX_DONT_SYNC | AT_EMPTY_PATH | AT_NO_AUTOMOUNT,
              STATX_INO | STATX_MNT_ID, &file) < 0) {
        return (struct mu_mounts_file){0};
    }
    return (struct mu_mounts_file){makedev(file.stx_dev_major, file.stx_dev_minor), file.stx_ino,
                                   file.stx_mask & STATX_MNT_ID ? file.stx_mnt_id : 0};
}

bool
mu_mounts_is_active(struct mu_arena *arena, dev_t device)
{
    const char *link = mu_text_make(arena, "/sys/dev/block/%u:%u", major(device), minor(device));
    char *target = mu_arena_new(arena, char, PATH_MAX);
    const char *name = readlink(link, target, PATH_MAX - 1) > 0 ? strrchr(target, '/') : NULL;

    return name && access(mu_text_make(arena, "/proc/fs/" MU_VOLUME_TYPE "%s", name), F_OK) == 0;
}

bool
mu_mounts_is_claimed(const char *path)
{
    const int fd = open(path, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);

    if (fd < 0) {
        return errno == EBUSY;
    }
    (void)close(fd);
    return false;
}
