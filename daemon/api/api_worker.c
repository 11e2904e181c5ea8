/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/api/api_worker.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/queue.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/vec.h"
#include "daemon/api/api_job.h"
#include "daemon/api/api_private.h"
#include "sys/atomic_file.h"
#include "sys/clock.h"
#include "sys/file_io.h"
#include "sys/log.h"
#include "sys/spawn.h"

enum {
    USER_WORKERS_MAX = 3,
    OTHERS_WORKERS_MAX = 6,  /* Of all users but root. */
    FIRST_WORKERS_MAX = 24,  /* Up to this number, a user who has no worker gets one. */
    ORPHANS_COUNT_MAX = 256, /* Of one user, with BATCH_SIZE_MAX in all. */
    RESUMED_WORKERS_MAX = 32,
    RUN_SECONDS_MAX = 25,
    WAIT_MS_MAX = 30000,
    BATCH_SIZE_MAX = 32 << 20,
    REAP_MS = 100,
};
#define ARENA_SIZE_MAX ((size_t)1 << 30)

/* The tasks of one worker: a request, or consecutive output for one client. */
struct batch {
    TAILQ_ENTRY(batch) entry;
    struct mu_api *api;
    uint64_t client; /* 0: cancelled. */
    uint32_t uid;
    enum mu_api_work work;
    bool is_resumed;            /* It needs borrowed memory, and so cannot wait. */
    bool is_orphan;             /* A change whose client has disconnected. */
    uint64_t config_index;      /* At the start. */
    struct mu_instant deadline; /* For the start. */
    struct mu_arena arena;
    MU_VEC(struct mu_api_task) tasks;
    pid_t pid; /* 0: not started. */
    int pid_fd;
    int result_fd;
    int done_fd; /* An eventfd by which the worker of a change announces its results, or -1. */
};

/* The start of a file of results: the offsets of the tasks that count. */
struct range {
    size_t start;
    size_t end;
};

struct mu_api_workers {
    TAILQ_HEAD(, batch) waiting;
    TAILQ_HEAD(, batch) running;
    struct mu_loop_timer timer;
    struct mu_mapping *results; /* While they are applied. */
    int result_fd;              /* Negative in the daemon. */
    struct range range;         /* In a worker, as it was last written. */
};

/* ---- Results: each is a task, its data and its text ----------------------------------- */

/* Leaves space for a NUL. */
static size_t
padded_size(size_t size)
{
    return (size / sizeof(max_align_t) + 1) * sizeof(max_align_t);
}

static void
padded_write(int fd, const void *data, size_t size)
{
    static const unsigned char zeros[sizeof(max_align_t)];

    if (mu_atomic_file_write_all(fd, (struct mu_span){data, size}) < 0 ||
        mu_atomic_file_write_all(fd, (struct mu_span){zeros, padded_size(size) - size}) < 0) {
        _exit(EXIT_FAILURE);
    }
}

void
mu_api_worker_run_in_daemon(struct mu_api *api, const struct mu_api_task *task)
{
    int fd = api->workers->result_fd;

    if (fd < 0) {
        task->function(api, task);
        return;
    }
    padded_write(fd, task, sizeof(*task));
    padded_write(fd, task->data, task->data_size);
    padded_write(fd, task->text, task->text_size);
}

void
mu_api_worker_set_fallback(struct mu_api *api)
{
    struct range *range = &api->workers->range;
    const off_t end = lseek(api->workers->result_fd, 0, SEEK_CUR);

    *range = (struct range){range->end, (size_t)end};
    if (end < 0 || pwrite(api->workers->result_fd, range, sizeof(*range), 0) != sizeof(*range)) {
        _exit(EXIT_FAILURE);
    }
}

/* The end is 0 if the worker has neither finished nor set a fallback. */
static struct range
range_read(int fd)
{
    struct range range;

    return pread(fd, &range, sizeof(range), 0) == sizeof(range) ? range : (struct range){0};
}

static bool
results_apply(struct mu_api *api, int fd, struct range range)
{
    struct mu_mapping *results = mu_mapping_new(fd);

    if (!results) {
        return false;
    }
    mu_arena_reset(&api->scratch);
    api->workers->results = results;
    for (const char *at = results->data + range.start; at < results->data + range.end;) {
        struct mu_api_task task;

        memcpy(&task, at, sizeof(task));
        at += padded_size(sizeof(task));
        task.data = at;
        at += padded_size(task.data_size);
        task.text = task.text ? at : NULL;
        at += padded_size(task.text_size);
        task.function(api, &task);
    }
    api->workers->results = NULL;
    mu_mapping_unref(results);
    return true;
}

struct mu_mapping *
mu_api_worker_find_results_mapping(const struct mu_api *api, const char *text)
{
    struct mu_mapping *results = api->workers->results;

    return results && (uintptr_t)text - (uintptr_t)results->data < results->size ? results : NULL;
}

/* ---- One worker ----------------------------------------------------------------------- */

static void
watch_close(const struct batch *batch, int *fd)
{
    if (*fd >= 0) {
        mu_loop_fd_remove(batch->api->host.loop, *fd);
        (void)close(*fd);
    }
    *fd = -1;
}

static void
batch_close(struct batch *batch)
{
    watch_close(batch, &batch->pid_fd);
    watch_close(batch, &batch->done_fd);
    if (batch->result_fd >= 0) {
        (void)close(batch->result_fd);
    }
    batch->pid = 0;
    batch->result_fd = -1;
}

static void
batch_free(struct batch *batch)
{
    batch_close(batch);
    mu_arena_done(&batch->arena);
    free(batch);
}

/* Takes 'batch', which is in no list. */
static void
batch_finish(struct batch *batch)
{
    if (batch->is_orphan) {
        mu_api_client_gone(batch->api, batch->client);
    }
    batch_free(batch);
}

static void
batch_fail(const struct batch *batch, int error, const char *cause)
{
    struct mu_api *api = batch->api;

    if (batch->client == MU_API_WORKER_PEERS) {
        mu_log(MU_TRACE_WARNING, "cannot reply to a node query: %s", cause);
    } else if (batch->is_orphan) {
        mu_log(MU_TRACE_WARNING, "discarding the change of a disconnected client (uid %u): %s",
               batch->uid, cause);
    } else if (batch->work == MU_API_WORK_OUTPUT) {
        api->host.disconnect(api->host.context, batch->client, cause);
    } else {
        mu_api_access_refuse(api, batch->client, error, cause);
    }
}

static void
batch_refuse(const struct batch *batch)
{
    batch_fail(batch, -EAGAIN, "too many expensive requests are pending; try again later");
}

static void
batch_run(const struct batch *batch)
{
    for (size_t i = 0; i < batch->tasks.count; i++) {
        batch->tasks.items[i].function(batch->api, &batch->tasks.items[i]);
    }
}

static uint64_t
config_index_get(struct mu_api *api)
{
    return mu_api_state(api) ? mu_api_state(api)->config_index : 0;
}

/* Returns whether a new configuration can revoke the right to run 'batch'. */
static bool
is_authorization_revocable(const struct batch *batch)
{
    return batch->work == MU_API_WORK_CHANGE && batch->uid != 0;
}

static bool
is_authorization_outdated(const struct batch *batch)
{
    return is_authorization_revocable(batch) && batch->config_index != config_index_get(batch->api);
}

/* The kernel reports an exit only after it has freed the worker's memory, which a change need not
 * wait for. The batch then remains as a cancelled one. on_worker_exit() handles all other cases. */
static void
on_worker_done(void *user, int fd, int events)
{
    struct batch *batch = user;
    const struct range range = range_read(batch->result_fd);
    const uint64_t client = batch->client;

    (void)fd;
    (void)events;
    watch_close(batch, &batch->done_fd);
    if (range.end == 0 || batch->is_orphan || is_authorization_outdated(batch)) {
        return;
    }
    batch->client = 0;
    if (!results_apply(batch->api, batch->result_fd, range)) {
        batch->client = client;
    }
}

static void
on_worker_exit(void *user, int fd, int events)
{
    struct batch *batch = user;
    struct mu_api *api = batch->api;
    struct range range;
    int status = -1;

    (void)fd;
    (void)events;
    if (waitpid(batch->pid, &status, WNOHANG) == 0) {
        return; /* A tracer has yet to release it. */
    }
    TAILQ_REMOVE(&api->workers->running, batch, entry);
    mu_loop_timer_arm(&api->workers->timer, mu_clock_now());
    range = range_read(batch->result_fd);
    if (batch->client && status != 0 && range.end > 0) {
        mu_log(MU_TRACE_WARNING, "the review of a change by uid %u did not finish: %s", batch->uid,
               WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "its process failed");
    }
    if (batch->client && range.end > 0 && is_authorization_outdated(batch)) {
        if (!mu_instant_is_due(batch->deadline, mu_clock_now())) {
            batch_close(batch);
            batch->is_resumed = false;
            TAILQ_INSERT_HEAD(&api->workers->waiting, batch, entry);
            return;
        }
        batch_fail(batch, -EAGAIN,
                   "cannot authorize the change: the configuration kept changing for 30 s; try "
                   "again later, or run the command as root");
    } else if (batch->client && range.end == 0 && WIFSIGNALED(status) &&
               WTERMSIG(status) == SIGALRM) {
        batch_fail(batch, -EIO,
                   "cannot build the response: timed out after 25 s; check the load of this node, "
                   "and the XPath expressions in your roles");
    } else if (batch->client && (range.end == 0 || !results_apply(api, batch->result_fd, range))) {
        batch_fail(batch, -EIO,
                   "cannot build the response: the process \"muster-request\" failed; check the "
                   "free memory and the log of this node");
    }
    batch_finish(batch);
    mu_api_job_answer_waiters(api); /* A client might now wait for a job that has just ended. */
}

static void
worker_run(const struct batch *batch)
{
    struct mu_api *api = batch->api;

    /* musterd is protected from the OOM killer, and a worker must not be. */
    (void)mu_file_write_oom_score("500");
    api->workers->result_fd = batch->result_fd;
    api->frozen_ms = api->sight.wall_ms;
    api->host.loop = NULL;
    api->host.observe = NULL;
    padded_write(batch->result_fd, &api->workers->range, sizeof(struct range));
    api->workers->range.end = padded_size(sizeof(struct range));
    batch_run(batch);
    mu_api_worker_set_fallback(api); /* The final results replace any earlier fallback. */
    if (batch->done_fd >= 0) {
        (void)eventfd_write(STDIN_FILENO, 1);
    }
    _exit(EXIT_SUCCESS);
}

/* Returns 'done_fd', which the worker gets in place of its unused standard input; or 0. */
static int
done_fd_open(struct batch *batch)
{
    const int fd = batch->work == MU_API_WORK_CHANGE ? eventfd(0, EFD_CLOEXEC) : -1;

    if (fd < 0) {
        return 0;
    }
    if (mu_loop_fd_add(batch->api->host.loop, fd, POLLIN, on_worker_done, batch) < 0) {
        (void)close(fd);
        return 0;
    }
    batch->done_fd = fd;
    return fd;
}

static bool
worker_fork(struct batch *batch)
{
    batch->result_fd = memfd_create("muster-request", MFD_CLOEXEC);
    if (batch->result_fd < 0) {
        return false;
    }
    batch->config_index = config_index_get(batch->api);
    /* A replay for the time in the response must show what the worker sees. */
    (void)mu_api_sight_facts(batch->api);
    mu_api_recorded_record_status(batch->api);
    batch->pid = mu_spawn_fork_confined((struct mu_spawn_worker){
        .name = "muster-request",
        .timeout_s = RUN_SECONDS_MAX,
        .options = {
            .resets_signals = true, .stdin_fd = done_fd_open(batch), .kept_fd = batch->result_fd}});
    if (batch->pid == 0) {
        worker_run(batch);
    }
    batch->pid_fd = batch->pid < 0 ? -1 : mu_spawn_pidfd(batch->pid);
    if (batch->pid_fd < 0 ||
        mu_loop_fd_add(batch->api->host.loop, batch->pid_fd, POLLIN, on_worker_exit, batch) < 0) {
        (void)mu_spawn_wait(batch->pid, REAP_MS);
        return false;
    }
    return true;
}

/* Takes 'batch', which is in no list. */
static void
batch_start(struct batch *batch)
{
    if (worker_fork(batch)) {
        TAILQ_INSERT_TAIL(&batch->api->workers->running, batch, entry);
        return;
    }
    if (batch->uid == 0) {
        batch_run(batch); /* Root must be able to repair a node that cannot fork. */
    } else {
        batch_fail(batch, -EAGAIN,
                   "cannot build the response: musterd cannot start a process; try again later, "
                   "or run the command as root");
    }
    batch_finish(batch);
}

/* ---- The queue ------------------------------------------------------------------------ */

static bool
may_start(const struct batch *batch)
{
    const struct batch *other;
    unsigned own = 0;
    unsigned shared = 0;
    bool is_client_busy = false;

    TAILQ_FOREACH(other, &batch->api->workers->running, entry) {
        own += other->uid == batch->uid;
        shared += (other->uid == 0) == (batch->uid == 0);
        /* A user's next connection must not overtake the change of the last one. */
        is_client_busy |=
            other->client == batch->client ||
            (other->is_orphan && other->uid == batch->uid && batch->work == MU_API_WORK_CHANGE);
    }
    if (batch->is_resumed) {
        return shared < RESUMED_WORKERS_MAX;
    }
    return !is_client_busy &&
           (batch->client == MU_API_WORKER_PEERS ||
            (own < USER_WORKERS_MAX && shared < (own ? OTHERS_WORKERS_MAX : FIRST_WORKERS_MAX)));
}

/* Handles one batch in each turn of the event loop. */
static void
on_dispatch_timer(void *user)
{
    struct mu_api_workers *workers = user;
    struct mu_instant now = mu_clock_now();
    struct batch *batch = TAILQ_FIRST(&workers->waiting);

    mu_loop_timer_arm(&workers->timer, batch ? batch->deadline : MU_INSTANT_NEVER);
    while (batch && !may_start(batch) && !mu_instant_is_due(batch->deadline, now)) {
        batch = TAILQ_NEXT(batch, entry);
    }
    if (!batch) {
        return;
    }
    mu_loop_timer_arm(&workers->timer, now);
    TAILQ_REMOVE(&workers->waiting, batch, entry);
    if (!may_start(batch)) {
        batch_refuse(batch);
        batch_finish(batch);
    } else if (batch->work == MU_API_WORK_REQUEST &&
               mu_api_answer_cheaply(batch->api, batch->tasks.items)) {
        batch_finish(batch); /* An earlier worker has filled the cache. */
    } else {
        batch_start(batch);
    }
}

static struct batch *
output_batch_find(struct batch *batch, uint64_t client)
{
    while (batch && (batch->client != client || batch->work != MU_API_WORK_OUTPUT)) {
        batch = TAILQ_NEXT(batch, entry);
    }
    return batch;
}

static struct batch *
batch_new(struct mu_api *api, uint64_t client, enum mu_api_work work)
{
    const struct mu_api_credentials *who = mu_api_access_find_credentials(api->access, client);
    struct batch *batch = malloc(sizeof(*batch));

    mu_assert(batch && (who || client == MU_API_WORKER_PEERS));
    *batch = (struct batch){.api = api,
                            .client = client,
                            .uid = who ? who->uid : 0,
                            .work = work,
                            .is_resumed = api->job_search && work != MU_API_WORK_OUTPUT,
                            .deadline = mu_instant_after(mu_clock_now(), WAIT_MS_MAX),
                            .pid_fd = -1,
                            .result_fd = -1,
                            .done_fd = -1};
    mu_arena_init(&batch->arena, ARENA_SIZE_MAX);
    return batch;
}

void
mu_api_worker_add_task(struct mu_api *api, const struct mu_api_task *task, enum mu_api_work work)
{
    struct mu_api_workers *workers = api->workers;
    struct batch *first = TAILQ_FIRST(&workers->waiting);
    struct batch *open = work == MU_API_WORK_OUTPUT ? output_batch_find(first, task->client) : NULL;
    struct batch *batch = open ? open : batch_new(api, task->client, work);
    bool starts = work != MU_API_WORK_OUTPUT && (batch->is_resumed || !first) && may_start(batch);
    struct mu_api_task *copy;

    if (open && open->arena.used > BATCH_SIZE_MAX) {
        batch_refuse(open);
        return;
    }
    copy = mu_vec_add(&batch->arena, &batch->tasks);
    *copy = *task;
    copy->data = mu_arena_copy(&batch->arena, task->data, task->data_size);
    if (!starts || is_authorization_revocable(batch)) {
        copy->text = mu_arena_strndup(&batch->arena, task->text, task->text_size);
    }
    if (starts) {
        batch_start(batch);
    } else if (!open && batch->is_resumed) {
        batch_refuse(batch);
        batch_free(batch);
    } else if (!open) {
        TAILQ_INSERT_TAIL(&workers->waiting, batch, entry);
        mu_loop_timer_arm(&workers->timer, mu_clock_now());
    }
}

bool
mu_api_worker_is_available(const struct mu_api *api)
{
    return api->host.loop != NULL;
}

bool
mu_api_worker_is_inside(const struct mu_api *api)
{
    return api->workers->result_fd >= 0;
}

bool
mu_api_worker_has_output(const struct mu_api *api, uint64_t client)
{
    return output_batch_find(TAILQ_FIRST(&api->workers->waiting), client) ||
           output_batch_find(TAILQ_FIRST(&api->workers->running), client);
}

static bool
may_outlive_client(const struct batch *batch)
{
    const struct batch *other;
    unsigned count = 0;
    size_t size = 0;

    TAILQ_FOREACH(other, &batch->api->workers->waiting, entry) {
        if (other->is_orphan && other->uid == batch->uid) {
            count++;
            size += other->arena.used;
        }
    }
    return count <= ORPHANS_COUNT_MAX && size <= BATCH_SIZE_MAX;
}

bool
mu_api_worker_cancel_client_tasks(struct mu_api *api, uint64_t client)
{
    bool is_cancelled = true;
    struct batch *batch;
    struct batch *next;

    TAILQ_FOREACH(batch, &api->workers->running, entry) {
        if (batch->client == client && batch->work == MU_API_WORK_CHANGE) {
            batch->is_orphan = true;
            is_cancelled = false;
        } else if (batch->client == client) {
            batch->client = 0;
            (void)kill(batch->pid, SIGKILL);
        }
    }
    for (batch = TAILQ_FIRST(&api->workers->waiting); batch; batch = next) {
        next = TAILQ_NEXT(batch, entry);
        if (batch->client != client) {
            continue;
        }
        batch->is_orphan = batch->work == MU_API_WORK_CHANGE;
        if (batch->is_orphan && may_outlive_client(batch)) {
            is_cancelled = false;
            continue;
        }
        if (batch->is_orphan) {
            batch_refuse(batch);
        }
        TAILQ_REMOVE(&api->workers->waiting, batch, entry);
        batch_free(batch);
    }
    return is_cancelled;
}

struct mu_api_workers *
mu_api_worker_new(struct mu_api *api)
{
    struct mu_api_workers *workers = calloc(1, sizeof(*workers));

    mu_assert(workers);
    TAILQ_INIT(&workers->waiting);
    TAILQ_INIT(&workers->running);
    workers->result_fd = -1;
    mu_loop_timer_init(&workers->timer, api->host.loop, on_dispatch_timer, workers);
    return workers;
}

void
mu_api_worker_free(struct mu_api_workers *workers)
{
    TAILQ_CONCAT(&workers->running, &workers->waiting, entry);
    for (struct batch *batch = TAILQ_FIRST(&workers->running), *next; batch; batch = next) {
        next = TAILQ_NEXT(batch, entry);
        if (batch->pid > 0) {
            (void)kill(batch->pid, SIGKILL);
        }
        batch_free(batch);
    }
    mu_loop_timer_disarm(&workers->timer);
    free(workers);
}
