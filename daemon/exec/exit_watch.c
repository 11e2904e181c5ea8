/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/exit_watch.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/vec.h"
#include "daemon/exec/exit_scan.h"
#include "model/names.h"
#include "model/process_signs.h"
#include "model/status_edit.h"
#include "sys/clock.h"
#include "sys/spawn.h"
#include "sys/worker.h"

enum {
    DESCRIPTORS_MAX = 2048,
    DELAY_MS_MIN = 1000,
    DELAY_MS_MAX = 60000,
    QUIET_MS = 5 * DELAY_MS_MAX, /* Without an exit for so long, the delay is reset. */
    REPEAT_MS = 500,
    PAUSE_MS_MIN = 250, /* Between two scans, so that each serves many resources. */
    PAUSE_MS_MAX = 5000,
    PAUSE_FACTOR = 20, /* Times the duration of a scan. */
    FREE_TIMEOUT_MS = 1000,
};

static const size_t ARENA_SIZE_MAX = (size_t)1 << 31;

struct resource {
    struct resource *next;
    struct mu_exit_watch *watch;
    char *id;
    char *argument;                      /* As in struct mu_load_target. */
    const char *programs;                /* As in struct mu_load_target. */
    int fds[MU_EXIT_SCAN_PROCESSES_MAX]; /* Of 'found'; negative after a close. */
    struct mu_exit_scan_result found;
    struct mu_instant scan_due;
    bool is_in_scan;
    bool is_new; /* The service might not have forked all its processes yet. */
    int64_t delay_ms;
    struct mu_instant last_exit;
    struct mu_loop_timer repeat;
};

struct mu_exit_watch {
    struct mu_worker_item work;
    const struct mu_exec_config *config;
    struct resource *resources;
    struct mu_worker *worker; /* Null until it is needed. */
    struct mu_loop_timer timer;
    struct mu_instant scan_began;
    struct mu_instant pause_end;
    size_t fds_count;
    size_t fds_max;
    bool is_scanning; /* The following members then belong to the thread. */
    struct mu_arena arena;
    const char *directory;
    struct mu_load_targets targets;
    const struct mu_exit_scan_result *results;
};

static void
scan_schedule(struct mu_exit_watch *watch)
{
    struct mu_instant due = MU_INSTANT_NEVER;

    for (const struct resource *one = watch->resources; one && !watch->is_scanning;
         one = one->next) {
        due = mu_instant_min(due, one->scan_due);
    }
    mu_loop_timer_arm(&watch->timer, due.ms > watch->pause_end.ms ? due : watch->pause_end);
}

static void
descriptors_close(struct resource *resource, uint32_t first, uint32_t end)
{
    for (uint32_t i = first; i < end; i++) {
        if (resource->fds[i] >= 0) {
            mu_loop_fd_remove(resource->watch->config->loop, resource->fds[i]);
            (void)close(resource->fds[i]);
            resource->fds[i] = -1;
            resource->watch->fds_count--;
        }
    }
}

/* The callback can free 'user'. */
static void
change_report(void *user)
{
    const struct resource *resource = user;
    const struct mu_exec_config *config = resource->watch->config;
    char id[MU_NAME_SIZE_MAX];

    (void)mu_text_format(id, sizeof(id), "%s", resource->id);
    config->changed(config->user, id);
}

static void
rescan_request(struct resource *resource)
{
    struct mu_instant now = mu_clock_now();

    if (now.ms - resource->last_exit.ms > QUIET_MS) {
        resource->delay_ms = DELAY_MS_MIN;
    }
    resource->last_exit = now;
    if (resource->scan_due.ms == INT64_MAX) {
        resource->scan_due = mu_instant_after(now, resource->delay_ms);
        resource->delay_ms =
            resource->delay_ms < DELAY_MS_MAX / 2 ? 2 * resource->delay_ms : DELAY_MS_MAX;
    }
}

static void
on_process_exit(void *user, int fd, int events)
{
    struct resource *resource = user;
    const int *main_fd = MU_FIND(one, resource->fds, resource->found.main_count, *one == fd);

    (void)events;
    if (main_fd) {
        uint32_t index = (uint32_t)(main_fd - resource->fds);

        descriptors_close(resource, index, index + 1);
        /* The monitor might not be set up yet, or take the zombie for the service. */
        mu_loop_timer_arm(&resource->repeat, mu_instant_after(mu_clock_now(), REPEAT_MS));
    } else {
        descriptors_close(resource, resource->found.main_count, resource->found.count);
    }
    rescan_request(resource);
    scan_schedule(resource->watch);
    change_report(resource);
}

/* Returns a descriptor or a negative errno. Half of the descriptors are for main processes. */
static int
process_watch(struct resource *resource, pid_t pid, bool is_main)
{
    struct mu_exit_watch *watch = resource->watch;
    int fd = watch->fds_count < watch->fds_max / (is_main ? 1 : 2) ? mu_spawn_pidfd(pid) : -EMFILE;

    if (fd >= 0 && mu_loop_fd_add(watch->config->loop, fd, POLLIN, on_process_exit, resource) < 0) {
        (void)close(fd);
        return -ENOMEM;
    }
    watch->fds_count += fd >= 0 ? 1 : 0;
    return fd;
}

static void
processes_replace(struct resource *resource, const struct mu_exit_scan_result *found)
{
    bool has_exited = MU_ANY(fd, resource->fds, resource->found.main_count,
                             poll(&(struct pollfd){.fd = *fd, .events = POLLIN}, 1, 0) == 1);

    descriptors_close(resource, 0, resource->found.count);
    resource->found = *found;
    for (uint32_t i = 0; i < found->count; i++) {
        resource->fds[i] = process_watch(resource, found->pids[i], i < found->main_count);
        has_exited |= resource->fds[i] == -ESRCH && i < found->main_count;
    }
    if (has_exited) {
        mu_loop_timer_arm(&resource->repeat, mu_clock_now());
    }
    if (has_exited || resource->is_new) {
        rescan_request(resource);
    }
    resource->is_new = false;
}

static void
scan_run(struct mu_worker_item *work)
{
    struct mu_exit_watch *watch = (struct mu_exit_watch *)work;

    watch->results = mu_exit_scan_run(&watch->arena, watch->directory, &watch->targets);
}

static void
scan_finish(struct mu_worker_item *work)
{
    struct mu_exit_watch *watch = (struct mu_exit_watch *)work;
    struct mu_instant now = mu_clock_now();
    int64_t pause_ms = PAUSE_MS_MIN + PAUSE_FACTOR * (now.ms - watch->scan_began.ms);

    for (struct resource *one = watch->resources; one; one = one->next) {
        if (one->is_in_scan && watch->results) {
            processes_replace(one, &watch->results[mu_load_targets_find(&watch->targets, one->id)]);
        } else if (one->is_in_scan) {
            rescan_request(one);
        }
        one->is_in_scan = false;
    }
    mu_arena_done(&watch->arena);
    watch->results = NULL;
    watch->is_scanning = false;
    watch->pause_end = mu_instant_after(now, pause_ms < PAUSE_MS_MAX ? pause_ms : PAUSE_MS_MAX);
    scan_schedule(watch);
}

static void
on_scan_due(void *user)
{
    struct mu_exit_watch *watch = user;
    MU_VEC(struct mu_load_target) targets = {0};

    mu_arena_init(&watch->arena, ARENA_SIZE_MAX);
    watch->is_scanning = true;
    watch->directory = mu_arena_strdup(&watch->arena, watch->config->run_folder);
    watch->scan_began = mu_clock_now();
    for (struct resource *one = watch->resources; one; one = one->next) {
        one->is_in_scan = mu_instant_is_due(one->scan_due, watch->scan_began);
        if (one->is_in_scan) {
            one->scan_due = MU_INSTANT_NEVER;
            *mu_vec_add(&watch->arena, &targets) =
                (struct mu_load_target){.id = mu_arena_strdup(&watch->arena, one->id),
                                        .programs = one->programs,
                                        .argument = mu_arena_strdup(&watch->arena, one->argument)};
        }
    }
    MU_SORT(targets.items, targets.count, mu_load_target_compare);
    watch->targets = (struct mu_load_targets){targets.items, (uint32_t)targets.count};
    if (!watch->worker) {
        watch->worker = mu_worker_new(
            &(struct mu_worker_config){.loop = watch->config->loop, .is_on_demand = true});
    }
    if (targets.count == 0 || !watch->worker || !mu_worker_submit(watch->worker, &watch->work)) {
        scan_finish(&watch->work);
    }
}

struct mu_exit_watch *
mu_exit_watch_new(const struct mu_exec_config *config)
{
    struct mu_exit_watch *watch = calloc(1, sizeof(*watch));
    struct rlimit limit = {0};

    mu_assert(watch);
    (void)getrlimit(RLIMIT_NOFILE, &limit);
    watch->fds_max =
        limit.rlim_cur / 4 < DESCRIPTORS_MAX ? (size_t)(limit.rlim_cur / 4) : DESCRIPTORS_MAX;
    watch->work = (struct mu_worker_item){.run = scan_run, .finish = scan_finish};
    watch->config = config;
    mu_loop_timer_init(&watch->timer, config->loop, on_scan_due, watch);
    return watch;
}

/* Returns the pointer to the resource, or to the end of the list. */
static struct resource **
resource_find(struct mu_exit_watch *watch, const char *id)
{
    struct resource **at = &watch->resources;

    while (*at && strcmp((*at)->id, id) != 0) {
        at = &(*at)->next;
    }
    return at;
}

static void
resource_remove(struct resource **at)
{
    struct resource *resource = *at;

    if (resource) {
        *at = resource->next;
        descriptors_close(resource, 0, resource->found.count);
        mu_loop_timer_disarm(&resource->repeat);
        free(resource->id);
        free(resource->argument);
        free(resource);
    }
}

static struct resource *
resource_new(struct mu_exit_watch *watch, const struct mu_exec_request *request,
             const struct mu_process_signs *signs)
{
    struct resource *resource = malloc(sizeof(*resource));
    struct mu_arena scratch;
    const char *argument;

    mu_assert(resource);
    mu_arena_init(&scratch, ARENA_SIZE_MAX);
    argument = mu_process_signs_make_argument(
        request->type, request->op.resource,
        signs->parameter ? mu_agent_get_param(request, signs->parameter) : NULL, &scratch);
    *resource = (struct resource){.watch = watch,
                                  .id = strdup(request->op.resource),
                                  .argument = argument ? strdup(argument) : NULL,
                                  .programs = signs->programs,
                                  .scan_due = mu_clock_now(),
                                  .is_new = true,
                                  .delay_ms = DELAY_MS_MIN};
    mu_assert(resource->id);
    mu_arena_done(&scratch);
    mu_loop_timer_init(&resource->repeat, watch->config->loop, change_report, resource);
    return resource;
}

static bool
is_activating(const struct mu_exec_request *request)
{
    return request->op.interval_ms == 0 &&
           mu_names_is_among(request->op.name, "start promote demote migrate_from reload-agent");
}

uint32_t
mu_exit_watch_prepare_op(struct mu_exit_watch *watch, const struct mu_exec_request *request)
{
    if (request->agent_class != MU_AGENT_OCF || request->op.interval_ms > 0) {
        return 0;
    }
    if (is_activating(request) || mu_names_is_among(request->op.name, "stop migrate_to")) {
        resource_remove(resource_find(watch, request->op.resource));
    }
    if (strcmp(request->op.name, "stop") == 0) {
        mu_exit_scan_remove_start(watch->config->run_folder, request->op.resource);
    }
    return is_activating(request) ? mu_exit_scan_make_tag(request->op.resource) : 0;
}

void
mu_exit_watch_note_result(struct mu_exit_watch *watch, const struct mu_exec_request *request,
                          int32_t rc, struct mu_instant began)
{
    struct resource **at;

    if (!watch->config->changed || request->agent_class != MU_AGENT_OCF || !request->type ||
        (strcmp(request->op.name, "monitor") != 0 && !is_activating(request))) {
        return;
    }
    at = resource_find(watch, request->op.resource);
    if (rc == MU_RC_NOT_RUNNING) {
        resource_remove(at);
    } else if (!*at && mu_status_rc_is_running(rc)) {
        const struct mu_process_signs signs = mu_process_signs_find(request->type);

        if (signs.is_processless) {
            return;
        }
        if (mu_names_is_among(request->op.name, "start migrate_from")) {
            mu_exit_scan_record_start(watch->config->run_folder, request->op.resource, began);
        }
        *at = resource_new(watch, request, &signs);
        scan_schedule(watch);
    }
}

void
mu_exit_watch_free(struct mu_exit_watch *watch)
{
    if (!watch) {
        return;
    }
    while (watch->resources) {
        resource_remove(&watch->resources);
    }
    mu_loop_timer_disarm(&watch->timer);
    /* A thread that hangs in /proc keeps the memory. */
    if (mu_worker_free(watch->worker, FREE_TIMEOUT_MS)) {
        free(watch);
    }
}
