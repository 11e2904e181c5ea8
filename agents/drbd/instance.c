/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/drbd/instance.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <syslog.h>
#include <unistd.h>

#include "agents/drbd/names.h"
#include "base/value.h"
#include "model/replication_mark.h"
#include "sys/clock.h"
#include "sys/file_io.h"
#include "sys/spawn.h"

enum { LOCK_POLL_MS = 10, STATE_POLL_MS = 250, REQUEST_POLL_MS = 2000, PROCESS_MS = 10000 };
enum { CONNECT_MS = 30000, HANDLER_START_MS = 10000, DRBD_MAJOR = 147 };

/* It exceeds the 42 to 84 s for which a primary waits for a secondary whose disk hangs. */
enum { DISK_HANG_MS = 120000 };

/* The content of the state file. It outlives a package upgrade, so only append fields. */
struct saved {
    int64_t waiting_ms;   /* Since when this secondary waits for the data of a member, or 0. */
    int64_t unhandled_ms; /* Since when writes are suspended without a handler, or 0. */
    int64_t device_sectors;
    int64_t disk_sectors; /* At the last change of 'device_sectors'. */
    struct mu_drbd_evidence evidence;
    uint32_t disk_activity;
    int64_t stalled_ms; /* Since when the disk is busy with the same 'disk_activity', or 0. */
};

static bool
file_fail(struct mu_drbd_instance *instance, const char *verb)
{
    const char *cause = strerror(errno);

    mu_errbuf_set(&instance->device.error, "cannot %s %s: %s", verb,
                  mu_drbd_device_path(&instance->device, "state"), cause);
    return false;
}

static bool
lock_set(const struct mu_drbd_instance *instance, enum mu_drbd_lock lock, short type)
{
    return fcntl(instance->state_fd, F_SETLK,
                 &(struct flock){.l_type = type, .l_start = lock, .l_len = 1}) == 0;
}

/* Returns 0 if no other process holds the lock. */
static pid_t
lock_owner_find(const struct mu_drbd_instance *instance, enum mu_drbd_lock lock)
{
    struct flock range = {.l_type = F_WRLCK, .l_start = lock, .l_len = 1};

    return fcntl(instance->state_fd, F_GETLK, &range) == 0 && range.l_type != F_UNLCK ? range.l_pid
                                                                                      : 0;
}

bool
mu_drbd_instance_lock(struct mu_drbd_instance *instance, enum mu_drbd_lock lock, int64_t timeout_ms)
{
    const int64_t deadline_ms = mu_clock_now().ms + timeout_ms;

    if (instance->state_fd < 0) {
        (void)mkdir(MU_DRBD_RUN_DIRECTORY, 0700);
        instance->state_fd = open(mu_drbd_device_path(&instance->device, "state"),
                                  O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    }
    if (instance->state_fd < 0) {
        return file_fail(instance, "open");
    }
    while (!lock_set(instance, lock, lock == MU_DRBD_LOCK_HANDLER ? F_RDLCK : F_WRLCK)) {
        if (mu_clock_now().ms >= deadline_ms) {
            return file_fail(instance, "lock");
        }
        (void)poll(NULL, 0, LOCK_POLL_MS);
    }
    return true;
}

void
mu_drbd_instance_log_error(struct mu_drbd_instance *instance)
{
    if (!mu_text_equal(instance->logged.text, instance->device.error.text)) {
        instance->logged = instance->device.error;
        syslog(LOG_WARNING, "%s: %s", instance->device.params.id, instance->logged.text);
    }
}

static struct saved
saved_read(const struct mu_drbd_instance *instance)
{
    struct saved saved = {0};

    return pread(instance->state_fd, &saved, sizeof(saved), 0) < 0 ? (struct saved){0} : saved;
}

static bool
saved_write(struct mu_drbd_instance *instance, const struct saved *saved)
{
    return pwrite(instance->state_fd, saved, sizeof(*saved), 0) == (ssize_t)sizeof(*saved) ||
           file_fail(instance, "write");
}

/* A request that remained would apply to a later failure. */
static bool
requests_delete(struct mu_drbd_cluster *cluster)
{
    return mu_drbd_cluster_set(cluster, MU_DRBD_REQUEST_PROMOTE, NULL) &&
           mu_drbd_cluster_set(cluster, MU_DRBD_REQUEST_DISCARD, NULL);
}

bool
mu_drbd_instance_reset(struct mu_drbd_instance *instance)
{
    (void)requests_delete(&instance->cluster);
    return saved_write(instance, &(struct saved){0});
}

/* Returns for how long the condition has been true. */
static int64_t
timer_update(int64_t *since_ms, bool condition)
{
    const int64_t now_ms = mu_clock_now().ms;
    const int64_t start_ms = condition && *since_ms ? *since_ms : now_ms;

    *since_ms = condition ? start_ms : 0;
    return now_ms - start_ms;
}

/* Opening a device could block, or prevent a demotion. */
static int64_t
sectors_read(struct mu_arena *arena, dev_t number)
{
    char text[32] = "";

    (void)mu_file_read(
        mu_text_make(arena, "/sys/dev/block/%u:%u/size", major(number), minor(number)), 0, text,
        sizeof(text) - 1);
    text[strcspn(text, "\n")] = '\0';
    return mu_value_number(text, 0);
}

static bool
growth_detect(const struct mu_drbd_device *device, struct saved *saved)
{
    const int64_t own =
        sectors_read(device->arena, makedev(DRBD_MAJOR, (unsigned)device->params.minor));
    struct stat status;
    const int64_t disk =
        stat(device->params.disk, &status) == 0 ? sectors_read(device->arena, status.st_rdev) : 0;

    if (own != saved->device_sectors || own == 0) {
        saved->device_sectors = own;
        saved->disk_sectors = disk;
    }
    return disk > saved->disk_sectors;
}

static bool
hang_detect(const struct mu_drbd_state *state, struct saved *saved)
{
    const bool is_stalled =
        state->is_disk_busy && !state->is_suspended && state->disk_activity == saved->disk_activity;

    saved->disk_activity = state->disk_activity;
    return timer_update(&saved->stalled_ms, is_stalled) > DISK_HANG_MS;
}

bool
mu_drbd_instance_observe(struct mu_drbd_instance *instance)
{
    struct mu_drbd_facts *facts = &instance->facts;
    const struct mu_drbd_state *state = &facts->state;
    const char *split = mu_drbd_device_path(&instance->device, "split");
    const bool is_read = mu_drbd_cluster_read(&instance->cluster, facts);
    struct saved saved = saved_read(instance);
    bool is_waiting;
    bool is_unhandled;

    facts->state = mu_drbd_device_read(&instance->device);
    if (state->link == MU_DRBD_CONNECTED || state->disk <= MU_DRBD_INCONSISTENT) {
        (void)unlink(split);
    }
    facts->is_split = access(split, F_OK) == 0;
    is_waiting = facts->is_peer_member && !state->is_primary && state->disk != MU_DRBD_DISKLESS &&
                 state->peer_disk != MU_DRBD_UP_TO_DATE;
    is_unhandled = state->is_suspended && !lock_owner_find(instance, MU_DRBD_LOCK_HANDLER);
    facts->is_overdue = timer_update(&saved.waiting_ms, is_waiting) > CONNECT_MS;
    facts->is_handler_lost = timer_update(&saved.unhandled_ms, is_unhandled) > HANDLER_START_MS;
    facts->is_disk_hung = hang_detect(state, &saved);
    facts->has_disk_grown = growth_detect(&instance->device, &saved);
    facts->evidence = saved.evidence;
    facts->evidence = saved.evidence = mu_drbd_policy_update_evidence(facts);
    return saved_write(instance, &saved) && is_read;
}

static bool
step_perform(struct mu_drbd_instance *instance, enum mu_drbd_step step)
{
    struct mu_drbd_cluster *cluster = &instance->cluster;
    struct mu_drbd_device *device = &instance->device;
    struct saved saved;

    switch (step) {
    case MU_DRBD_RECORD_SELF:
        return mu_drbd_cluster_store(cluster, MU_DRBD_SELF);
    case MU_DRBD_RECORD_PEER:
        return mu_drbd_cluster_store(cluster, MU_DRBD_OTHER);
    case MU_DRBD_RECORD_BOTH:
        return mu_drbd_cluster_store(cluster, MU_DRBD_BOTH);
    case MU_DRBD_RECORD_AND_RESUME:
        return mu_drbd_cluster_store(cluster, MU_DRBD_SELF) &&
               mu_drbd_device_command(device, "resume-io", NULL);
    case MU_DRBD_RECORD_AND_FORCE:
        saved = saved_read(instance);
        saved.evidence.is_forced = true;
        return mu_drbd_cluster_store(cluster, MU_DRBD_SELF) && saved_write(instance, &saved);
    case MU_DRBD_CONNECT:
        return mu_drbd_device_connect(device, false);
    case MU_DRBD_DISCONNECT:
        return mu_drbd_device_disconnect(device);
    case MU_DRBD_DISCARD:
        syslog(LOG_NOTICE, "%s: discarding this node's changes on request", device->params.id);
        return mu_drbd_device_disconnect(device) && mu_drbd_device_connect(device, true);
    case MU_DRBD_NO_STEP:
        break;
    }
    return true;
}

bool
mu_drbd_instance_publish(struct mu_drbd_instance *instance, const struct mu_drbd_summary *summary)
{
    struct mu_drbd_cluster *cluster = &instance->cluster;

    return mu_drbd_cluster_set(cluster, "master-", summary->score) &&
           mu_drbd_cluster_set(cluster, MU_REPLICATION_MARK_PROBLEM, summary->problem) &&
           mu_drbd_cluster_set(cluster, MU_REPLICATION_MARK_STATE, summary->state) &&
           mu_drbd_cluster_set(cluster, MU_REPLICATION_MARK_LAG, summary->lag) &&
           mu_drbd_cluster_set(cluster, MU_REPLICATION_MARK_FREEZES, summary->freezes) &&
           mu_drbd_cluster_set(cluster, MU_REPLICATION_MARK_PROGRESS, summary->progress) &&
           mu_drbd_cluster_set(cluster, MU_REPLICATION_MARK_NOTICE, summary->notice);
}

void
mu_drbd_instance_reconcile(struct mu_drbd_instance *instance)
{
    struct mu_drbd_summary summary;
    enum mu_drbd_step step;

    if (!mu_drbd_instance_observe(instance)) {
        mu_drbd_instance_log_error(instance);
        return;
    }
    step = mu_drbd_policy_choose_step(&instance->facts);
    if (!step_perform(instance, step) || !requests_delete(&instance->cluster)) {
        mu_drbd_instance_log_error(instance);
    }
    if (step != MU_DRBD_NO_STEP && !mu_drbd_instance_observe(instance)) {
        return;
    }
    summary =
        mu_drbd_summary_make(instance->device.arena, &instance->device.params, &instance->facts);
    if (!mu_drbd_instance_publish(instance, &summary)) {
        mu_drbd_instance_log_error(instance);
    }
}

static bool
is_same_state(const struct mu_drbd_state *a, const struct mu_drbd_state *b)
{
    return a->is_suspended == b->is_suspended && a->link == b->link && a->disk == b->disk &&
           a->peer_disk == b->peer_disk;
}

/* Returns when the device is gone; the exit of the process then triggers a monitor. */
static void
watcher_run(struct mu_drbd_instance *instance)
{
    struct mu_drbd_state seen = {0};
    int64_t due_ms = 0;

    instance->facts.manages_link = false;
    for (;;) {
        const bool has_event = mu_drbd_cluster_wait(&instance->cluster, STATE_POLL_MS);
        const struct mu_drbd_state state = mu_drbd_device_read(&instance->device);

        if (!state.exists) {
            return;
        }
        due_ms = has_event || !is_same_state(&state, &seen) ? 0 : due_ms;
        seen = state;
        if (mu_clock_now().ms >= due_ms && lock_set(instance, MU_DRBD_LOCK_STEP, F_WRLCK)) {
            mu_drbd_instance_reconcile(instance);
            (void)lock_set(instance, MU_DRBD_LOCK_STEP, F_UNLCK);
            due_ms = mu_clock_now().ms + REQUEST_POLL_MS;
        }
        mu_arena_reset(instance->device.arena);
    }
}

bool
mu_drbd_instance_start_watcher(struct mu_drbd_instance *instance)
{
    const struct mu_spawn_worker worker = {.name = "muster-drbd",
                                           .options = {MU_SPAWN_DETACHED, .directory = "/"}};
    const int64_t deadline_ms = mu_clock_now().ms + PROCESS_MS;
    pid_t pid;

    if (lock_owner_find(instance, MU_DRBD_LOCK_WATCHER)) {
        return true;
    }
    mu_drbd_cluster_close(&instance->cluster);
    pid = mu_spawn_fork(&worker);
    if (pid == 0) {
        if (lock_set(instance, MU_DRBD_LOCK_WATCHER, F_WRLCK)) {
            watcher_run(instance);
        }
        _exit(0);
    }
    while (!lock_owner_find(instance, MU_DRBD_LOCK_WATCHER)) {
        if (pid < 0 || mu_clock_now().ms > deadline_ms) {
            mu_errbuf_set(&instance->device.error, "cannot start the process muster-drbd: %s",
                          strerror(pid < 0 ? -pid : ETIMEDOUT));
            return false;
        }
        (void)poll(NULL, 0, LOCK_POLL_MS);
    }
    return true;
}

void
mu_drbd_instance_stop_watcher(const struct mu_drbd_instance *instance)
{
    const int64_t deadline_ms = mu_clock_now().ms + PROCESS_MS;

    for (pid_t pid; (pid = lock_owner_find(instance, MU_DRBD_LOCK_WATCHER)) > 1 &&
                    mu_clock_now().ms < deadline_ms;) {
        (void)kill(-pid, SIGKILL);
        (void)poll(NULL, 0, LOCK_POLL_MS);
    }
}
