/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/log_export.h"

#include <errno.h>
#include <jansson.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "api/node_query.h"
#include "base/digest.h"
#include "base/panic.h"
#include "base/text.h"
#include "daemon/job/job_chunk.h"
#include "sys/clock.h"
#include "sys/spawn.h"

#define EXCERPT_PROGRAM MU_LOGS_PROGRAM "-excerpt"

enum {
    EXPORTS_COUNT_MAX = 4,
    SLOTS_COUNT = 2 * EXPORTS_COUNT_MAX,
    IDLE_MS = 20000,
    EXCERPT_IDLE_MS = 2000,
    REAP_MS = 100,
    NICENESS = 5,
};

struct query {
    json_int_t id;
    json_int_t since_s;
    json_int_t until_s; /* 0: no limit. */
    json_int_t size;
    json_int_t offset;
};

/* A slot is free if it has neither an ID nor a process. */
struct slot {
    json_int_t id; /* Chosen by the client, or the digest of an excerpt's task; 0: none. */
    pid_t pid;     /* The helper, until it is reaped. */
    int status;    /* The helper's wait status. */
    int fd;        /* The helper's output, while there is an ID. */
    struct mu_loop_timer timer;
};

struct mu_log_exports {
    struct slot slots[SLOTS_COUNT]; /* The first half is for reports, the second for excerpts. */
};

static bool
helper_is_running(struct slot *slot)
{
    if (slot->pid > 0 && waitpid(slot->pid, &slot->status, WNOHANG) != 0) {
        slot->pid = 0;
    }
    return slot->pid > 0;
}

static void
slot_discard(void *user)
{
    struct slot *slot = user;

    mu_loop_timer_disarm(&slot->timer);
    if (slot->id != 0) {
        (void)close(slot->fd);
        slot->id = 0;
    }
    if (helper_is_running(slot)) {
        (void)kill(-slot->pid, SIGKILL);
        mu_loop_timer_arm(&slot->timer, mu_instant_after(mu_clock_now(), REAP_MS));
    }
}

/* Returns 0 or a negative errno. */
static int
slot_start_helper(struct slot *slot, json_int_t id, const char *const *argv)
{
    char *const envp[] = {NULL};
    int fd = memfd_create("muster-logs", MFD_CLOEXEC);
    const struct mu_spawn spawn = {.argv = argv,
                                   .envp = envp,
                                   .options = {.resets_signals = true,
                                               .group = MU_SPAWN_NEW_GROUP,
                                               .stdin_fd = MU_SPAWN_NULL,
                                               .stdout_fd = fd,
                                               .closes_fds = true,
                                               .niceness = NICENESS}};
    pid_t pid;

    if (fd < 0) {
        return -errno;
    }
    pid = mu_spawn_start(&spawn, NULL);
    if (pid < 0) {
        (void)close(fd);
        return pid;
    }
    slot->id = id;
    slot->pid = pid;
    slot->fd = fd;
    return 0;
}

static int
export_helper_start(struct slot *slot, const struct query *query)
{
    char since[24];
    char size[24];
    char until[24];

    mu_text_format(until, sizeof(until), "%lld", query->until_s);
    mu_text_format(since, sizeof(since), "%lld", query->since_s);
    mu_text_format(size, sizeof(size), "%lld", query->size);
    return slot_start_helper(slot, query->id,
                             (const char *[]){MU_LOGS_PROGRAM, since, size, until, NULL});
}

/* Returns the slot of the export 'id', or else a free one, or null. */
static struct slot *
slot_find_or_unused(struct slot slots[EXPORTS_COUNT_MAX], json_int_t id)
{
    struct slot *unused = NULL;

    for (size_t i = 0; i < EXPORTS_COUNT_MAX; i++) {
        struct slot *slot = &slots[i];

        if (slot->id == id) {
            return slot;
        }
        if (slot->id == 0 && slot->pid == 0) {
            unused = slot;
        }
    }
    return unused;
}

static char *
error_reply(const char *problem, const char *cause)
{
    json_t *reply = json_pack("{s:s++}", "error", problem, ": ", cause);
    char *text = json_dumps(reply, JSON_COMPACT);

    json_decref(reply);
    return text;
}

static char *
chunk_reply(struct slot *slot, json_int_t offset)
{
    unsigned char *bytes = malloc(MU_JOB_CHUNK_RING_SIZE);
    ssize_t size =
        bytes && slot->status == 0 ? pread(slot->fd, bytes, MU_JOB_CHUNK_RING_SIZE, offset) : -1;
    char *text = size < 0 ? error_reply(MU_LOGS_PROGRAM, "command failed")
                          : mu_job_chunk_format((uint64_t)offset, bytes, size);

    free(bytes);
    if (size <= 0) {
        slot_discard(slot);
    }
    return text;
}

/* Takes the reference to 'excerpt'; if that is null, the reply is 'failure'. */
static char *
excerpt_format(json_t *excerpt, const char *failure)
{
    json_auto_t *reply =
        json_pack("{s:o}", "journal",
                  excerpt ? excerpt : json_pack("{s:s+}", "error", EXCERPT_PROGRAM ": ", failure));

    return json_dumps(reply, JSON_COMPACT);
}

static char *
excerpt_take(struct slot *slot)
{
    char *bytes = malloc(MU_JOB_CHUNK_RING_SIZE);
    ssize_t size = bytes ? pread(slot->fd, bytes, MU_JOB_CHUNK_RING_SIZE, 0) : -1;
    char *text = excerpt_format(size > 0 ? json_loadb(bytes, (size_t)size, 0, NULL) : NULL,
                                "command failed or timed out");

    free(bytes);
    slot_discard(slot);
    return text;
}

static char *
excerpt_reply(struct mu_log_exports *exports, const char *task)
{
    json_int_t id = (json_int_t)(mu_digest_of(task, strlen(task)).low >> 1 | 1);
    struct slot *slot = slot_find_or_unused(exports->slots + EXPORTS_COUNT_MAX, id);

    if (slot) {
        const char *const argv[] = {EXCERPT_PROGRAM, task, NULL};
        int error = slot->id == 0 ? slot_start_helper(slot, id, argv) : 0;

        if (error) {
            return excerpt_format(NULL, strerror(-error));
        }
        mu_loop_timer_arm(&slot->timer, mu_instant_after(mu_clock_now(), EXCERPT_IDLE_MS));
    }
    return !slot || helper_is_running(slot) ? strdup("{\"pending\":true}") : excerpt_take(slot);
}

static bool
query_parse(json_t *json, struct query *query)
{
    int error = json_unpack(json, "{s:I, s:I, s:I, s:I}", "id", &query->id, "since",
                            &query->since_s, "size", &query->size, "offset", &query->offset);

    query->until_s = json_integer_value(json_object_get(json, "until"));
    return !error && query->id > 0 && query->since_s >= 0 && query->offset >= 0 &&
           query->size > 0 && query->size <= MU_NODE_QUERY_LOG_SIZE_MAX;
}

char *
mu_log_exports_reply(struct mu_log_exports *exports, const char *text)
{
    json_auto_t *json = json_loads(text, 0, NULL);
    struct query query;
    struct slot *slot;

    if (json_object_get(json, "lines")) {
        return excerpt_reply(exports, text);
    }
    if (!query_parse(json, &query)) {
        return error_reply("invalid query", "expected id, since, size and offset");
    }
    slot = slot_find_or_unused(exports->slots, query.id);
    if (query.offset > 0 && (!slot || slot->id == 0)) {
        return error_reply("transfer interrupted", "it has expired, or the daemon has restarted");
    }
    if (slot) {
        int error = slot->id == 0 ? export_helper_start(slot, &query) : 0;

        if (error) {
            return error_reply("cannot run " MU_LOGS_PROGRAM, strerror(-error));
        }
        mu_loop_timer_arm(&slot->timer, mu_instant_after(mu_clock_now(), IDLE_MS));
    }
    return !slot || helper_is_running(slot) ? strdup("{\"pending\":true}")
                                            : chunk_reply(slot, query.offset);
}

struct mu_log_exports *
mu_log_exports_new(struct mu_loop *loop)
{
    struct mu_log_exports *exports = calloc(1, sizeof(*exports));

    mu_assert(exports);
    for (size_t i = 0; i < SLOTS_COUNT; i++) {
        mu_loop_timer_init(&exports->slots[i].timer, loop, slot_discard, &exports->slots[i]);
    }
    return exports;
}

void
mu_log_exports_free(struct mu_log_exports *exports)
{
    for (size_t i = 0; exports && i < SLOTS_COUNT; i++) {
        slot_discard(&exports->slots[i]);
        mu_loop_timer_disarm(&exports->slots[i].timer);
    }
    free(exports);
}
