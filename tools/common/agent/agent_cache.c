/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/agent/agent_cache.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/agent.h"
#include "sys/file_io.h"
#include "sys/machine.h"
#include "tools/common/cli/tool.h"

enum { TEXT_SIZE_MAX = 4 << 20, READ_SIZE = 16384 };

/* Returns the file for an agent; null when there is no place of our own. */
static char *
file_of(struct mu_arena *arena, const char *path)
{
    const char *cache = getenv("XDG_CACHE_HOME");
    const char *home = getenv("HOME");
    struct stat owner;
    char *file;

    if (cache && *cache == '/') {
        home = cache;
        cache = "";
    } else {
        cache = "/.cache";
    }
    if (!home || *home != '/' || stat(home, &owner) ||
        owner.st_uid != geteuid()) {
        return NULL;
    }
    /* Not "agents": releases up to 0.3 trust any file there. */
    file = mu_text_make(arena, "%s%s/muster/metadata/%s", home, cache, path + 1);
    for (char *one = file + strlen(file) - strlen(path + 1); *one; one++) {
        *one = *one == '/' ? '%' : *one;
    }
    return file;
}

struct mu_agent_cache_entry
mu_agent_cache_locate(struct mu_arena *arena, const char *path)
{
    struct mu_agent_cache_entry entry = {0};
    struct mu_digest key = mu_agent_file_fingerprint(path);
    char boot_id[MU_MACHINE_BOOT_ID_SIZE];
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    char *block = mu_arena_new(arena, char, READ_SIZE);
    ssize_t part = -1;

    if (fd < 0) {
        return entry;
    }
    /* Two writes within one tick of the clock leave the same stamp. */
    for (size_t size = 0; size < TEXT_SIZE_MAX && (part = read(fd, block, READ_SIZE)) > 0;
         size += (size_t)part) {
        key = mu_digest_keyed(key, block, (size_t)part);
    }
    (void)close(fd);
    if (part >= 0 && mu_machine_boot_id(boot_id)) {
        key = mu_digest_keyed(key, boot_id, strlen(boot_id));
        entry.key = mu_digest_keyed(key, path, strlen(path));
        entry.file = file_of(arena, path);
    }
    return entry;
}

int
mu_agent_cache_get(struct mu_arena *arena, const struct mu_agent_cache_entry *entry,
                   char **ret_text, size_t *ret_size)
{
    const char *file = entry->file;
    int fd = file ? open(file, O_RDONLY | O_CLOEXEC | O_NOFOLLOW) : -1;
    char stored[MU_DIGEST_TEXT_SIZE];
    char expected[MU_DIGEST_TEXT_SIZE];
    struct stat kept;
    ssize_t count;
    size_t size;

    if (fd < 0) {
        return -ENOENT;
    }
    if (fstat(fd, &kept) || kept.st_uid != geteuid() || kept.st_size > TEXT_SIZE_MAX ||
        read(fd, stored, sizeof(stored)) != (ssize_t)sizeof(stored)) {
        (void)close(fd);
        return -ENOENT;
    }
    *ret_text = mu_arena_new(arena, char, (size_t)kept.st_size + 1);
    count = mu_file_read_fd(fd, *ret_text, (size_t)kept.st_size);
    size = count > 0 ? (size_t)count : 0;
    (void)close(fd);
    *ret_size = size;
    mu_digest_to_text(mu_digest_keyed(entry->key, *ret_text, size), expected);
    return size > 0 && memcmp(stored, expected, sizeof(stored) - 1) == 0 ? 0 : -ENOENT;
}

void
mu_agent_cache_put(struct mu_arena *arena, const struct mu_agent_cache_entry *entry,
                   const char *text, size_t size)
{
    char *file = entry->file ? mu_arena_strdup(arena, entry->file) : NULL;
    /* Only below a folder that is there: a home may not be ours to fill. */
    char *slash = file ? strstr(file, "/muster/") : NULL;
    char digest[MU_DIGEST_TEXT_SIZE];

    /* It covers the text too, so that a damaged entry is not used. */
    mu_digest_to_text(mu_digest_keyed(entry->key, text, size), digest);
    for (; slash; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (mkdir(file, 0700) && errno != EEXIST) {
            return;
        }
        *slash = '/';
    }
    if (file) {
        const char *content = mu_text_make(arena, "%s\n%.*s", digest, (int)size, text);
        /* Best effort: next time the agent is asked again. */
        int error = mu_tool_write_file(file, content, strlen(content));

        (void)error;
    }
}
