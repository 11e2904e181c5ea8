/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the lookup helper and caches its output; passwd_helper.c has the format. */

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/clock.h"
#include "sys/passwd.h"
#include "sys/spawn.h"

enum {
    ENTRIES_COUNT = 64,
    DEADLINE_MS = 3000, /* Callers get an answer after this time. */
    KILL_MS = 30000,    /* Until then a slow helper may finish for the next caller. */
    CACHE_MS = 2000,
    REAP_MS = 100,
    FIELDS_COUNT = 5,
    ARENA_SIZE_MAX = 64 << 20,
    OUTPUT_SIZE_MAX = 8 << 20,
};

enum state {
    STATE_FREE,
    STATE_RUNNING,
    STATE_LATE, /* Still running after DEADLINE_MS. */
    STATE_DONE,
};

struct entry {
    struct mu_passwd_cache *cache;
    enum state state;
    struct mu_arena arena;
    struct mu_passwd_ids ids;
    struct mu_text_buffer output;
    pid_t pid; /* 0 once the helper is reaped. */
    int fd;    /* The helper's output, while it runs. */
    struct mu_loop_timer timer;
};

struct mu_passwd_cache {
    struct mu_loop *loop;
    mu_loop_function *changed;
    void *user;
    char error[256];
    struct entry entries[ENTRIES_COUNT];
};

static void
timer_arm(struct entry *entry, int64_t delay_ms)
{
    mu_loop_timer_arm(&entry->timer, mu_instant_after(mu_clock_now(), delay_ms));
}

static void
helper_stop(struct entry *entry)
{
    mu_loop_fd_remove(entry->cache->loop, entry->fd);
    (void)close(entry->fd);
    (void)kill(entry->pid, SIGKILL);
    entry->state = STATE_DONE;
}

static void
on_timer(void *user)
{
    struct entry *entry = user;

    if (entry->state == STATE_RUNNING) {
        entry->state = STATE_LATE;
        timer_arm(entry, KILL_MS - DEADLINE_MS);
        entry->cache->changed(entry->cache->user);
        return;
    }
    if (entry->state == STATE_LATE) {
        helper_stop(entry);
    }
    entry->state = STATE_FREE;
    mu_arena_done(&entry->arena);
    if (waitpid(entry->pid, NULL, WNOHANG) == 0) {
        timer_arm(entry, REAP_MS);
    } else {
        entry->pid = 0;
    }
}

static void
on_output(void *user, int fd, int events)
{
    struct entry *entry = user;
    char data[2048];
    ssize_t size = read(fd, data, sizeof(data));

    (void)events;
    if (size > 0 && entry->output.length < OUTPUT_SIZE_MAX) {
        mu_text_buffer_append(&entry->output, data, (size_t)size);
    } else if (size >= 0 || (errno != EAGAIN && errno != EINTR)) {
        helper_stop(entry);
        timer_arm(entry, CACHE_MS);
        entry->cache->changed(entry->cache->user);
    }
}

/* Starts the helper with 'output_fd' as its standard output. 0 or negative errno. */
static int
helper_spawn(struct entry *entry, int output_fd)
{
    char **argv = mu_arena_new(&entry->arena, char *, entry->ids.gids_count + 3);
    const struct mu_spawn spawn = {.path = MU_PASSWD_PROGRAM,
                                   .argv = mu_spawn_const_argv(argv),
                                   .options = {.stdout_fd = output_fd, .closes_fds = true}};
    pid_t pid;

    argv[0] = mu_arena_strdup(&entry->arena, "muster-passwd");
    argv[1] = mu_text_make(&entry->arena, "%u", entry->ids.uid);
    for (size_t i = 0; i < entry->ids.gids_count; i++) {
        argv[i + 2] = mu_text_make(&entry->arena, "%u", entry->ids.gids[i]);
    }
    pid = mu_spawn_start(&spawn, NULL);
    if (pid < 0) {
        return pid;
    }
    entry->pid = pid;
    return 0;
}

static int
lookup_start(struct entry *entry, const struct mu_passwd_ids *ids)
{
    int ends[2];
    int error;

    if (pipe2(ends, O_CLOEXEC) < 0) {
        return -errno;
    }
    mu_arena_init(&entry->arena, ARENA_SIZE_MAX);
    mu_text_buffer_init(&entry->output, &entry->arena);
    entry->ids = *ids;
    entry->ids.gids = mu_arena_copy(&entry->arena, ids->gids, ids->gids_count * sizeof(gid_t));
    entry->fd = ends[0];
    error = fcntl(entry->fd, F_SETFL, O_NONBLOCK) < 0
                ? -errno
                : mu_loop_fd_add(entry->cache->loop, entry->fd, POLLIN, on_output, entry);
    error = error ? error : helper_spawn(entry, ends[1]);
    (void)close(ends[1]);
    if (error) {
        mu_loop_fd_remove(entry->cache->loop, entry->fd);
        (void)close(entry->fd);
        mu_arena_done(&entry->arena);
        entry->pid = 0;
        return error;
    }
    entry->state = STATE_RUNNING;
    timer_arm(entry, DEADLINE_MS);
    return 0;
}

static struct mu_passwd_names
names_parse(const struct entry *entry)
{
    const char *cause = entry->state == STATE_LATE ? "the name service lookup timed out after 3 s"
                                                   : "the name service lookup did not complete";
    const char *fields[FIELDS_COUNT] = {NULL};
    size_t at = 0;

    for (size_t i = 0; i < FIELDS_COUNT && at < entry->output.length; i++) {
        const char *field = entry->output.data + at;

        at += strnlen(field, entry->output.length - at) + 1;
        fields[i] = at <= entry->output.length ? field : NULL;
    }
    if (!fields[0] || !fields[1] || !fields[3]) {
        return (struct mu_passwd_names){.error = fields[0] && *fields[0] ? fields[0] : cause};
    }
    return (struct mu_passwd_names){.user = *fields[1] ? fields[1] : NULL,
                                    .groups = fields[2],
                                    .memberships = fields[4] ? fields[4] : "",
                                    .incomplete =
                                        *fields[3] ? fields[3] : (fields[4] ? NULL : cause)};
}

static bool
ids_equal(const struct mu_passwd_ids *a, const struct mu_passwd_ids *b)
{
    return a->uid == b->uid && a->gids_count == b->gids_count &&
           memcmp(a->gids, b->gids, a->gids_count * sizeof(gid_t)) == 0;
}

bool
mu_passwd_lookup(struct mu_passwd_cache *cache, const struct mu_passwd_ids *ids,
                 struct mu_passwd_names *ret_names)
{
    struct entry *unused = NULL;
    int error;

    for (size_t i = 0; i < ENTRIES_COUNT; i++) {
        struct entry *entry = &cache->entries[i];

        if (entry->state == STATE_FREE) {
            unused = entry->pid == 0 ? entry : unused;
        } else if (ids_equal(&entry->ids, ids)) {
            *ret_names = names_parse(entry);
            return entry->state != STATE_RUNNING;
        }
    }
    error = unused ? lookup_start(unused, ids) : -EAGAIN;
    if (error) {
        (void)mu_text_format(cache->error, sizeof(cache->error), "cannot run %s: %s",
                             MU_PASSWD_PROGRAM,
                             unused ? strerror(-error) : "too many concurrent lookups");
        *ret_names = (struct mu_passwd_names){.error = cache->error};
    }
    return error != 0;
}

struct mu_passwd_cache *
mu_passwd_cache_new(struct mu_loop *loop, mu_loop_function *changed, void *user)
{
    struct mu_passwd_cache *cache = calloc(1, sizeof(*cache));

    if (!cache) {
        return NULL;
    }
    cache->loop = loop;
    cache->changed = changed;
    cache->user = user;
    for (size_t i = 0; i < ENTRIES_COUNT; i++) {
        cache->entries[i].cache = cache;
        mu_loop_timer_init(&cache->entries[i].timer, loop, on_timer, &cache->entries[i]);
    }
    return cache;
}

void
mu_passwd_cache_free(struct mu_passwd_cache *cache)
{
    for (size_t i = 0; cache && i < ENTRIES_COUNT; i++) {
        struct entry *entry = &cache->entries[i];

        mu_loop_timer_disarm(&entry->timer);
        if (entry->state == STATE_RUNNING || entry->state == STATE_LATE) {
            helper_stop(entry);
        }
        if (entry->state != STATE_FREE) {
            mu_arena_done(&entry->arena);
        }
        if (entry->pid > 0) {
            (void)waitpid(entry->pid, NULL, WNOHANG);
        }
    }
    free(cache);
}
