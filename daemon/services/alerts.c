/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/services/alerts_private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "sys/atomic_file.h"
#include "sys/clock.h"
#include "sys/file_io.h"
#include "sys/log.h"
#include "sys/passwd.h"

enum {
    /* Minimum interval between saves of the queue; changes in between are batched. */
    KEEP_PAUSE_MS = 10,
    /* Events without recipients are saved lazily: detecting them twice is harmless. */
    SEEN_DELAY_MS = 1000,
    WAIT_CHECK_MS = 5000, /* While the node cannot start the cluster. */
    JOB_CHECK_MS = 1000,
    QUEUE_SLACK = 1 << 20, /* Bytes of dead rows before they are swept out. */
    QUEUE_SIZE_MAX = 64 << 20,
};
#define ARENA_SIZE_MAX ((size_t)1 << 30)

static const char user_name[] = "hacluster";
static const char user_name_else[] = "nobody";

/* ---- The book on file ------------------------------------------------------ */

static bool
queue_path(const struct mu_alerts *alerts, char path[MU_ALERTS_PATH_SIZE], const char *suffix)
{
    return mu_text_format(path, MU_ALERTS_PATH_SIZE, "%s/.book%s", alerts->folder, suffix);
}

static int
queue_write(const struct mu_alerts *alerts, struct mu_span bytes)
{
    char path[MU_ALERTS_PATH_SIZE];
    char next[MU_ALERTS_PATH_SIZE];

    if (!queue_path(alerts, path, "") || !queue_path(alerts, next, ".new")) {
        return -ENAMETOOLONG;
    }
    return mu_atomic_file_replace(
        &(struct mu_atomic_file){
            .directory_fd = AT_FDCWD, .name = path, .temporary_name = next, .mode = 0600},
        bytes);
}

static void
queue_read(struct mu_alerts *alerts)
{
    char path[MU_ALERTS_PATH_SIZE];
    struct mu_arena arena;
    struct mu_span content;

    mu_arena_init(&arena, 2 * (size_t)QUEUE_SIZE_MAX);
    if (queue_path(alerts, path, "") &&
        mu_file_load(AT_FDCWD, path, QUEUE_SIZE_MAX, &arena, &content) == 0 &&
        mu_alert_queue_decode(&alerts->queue, content) < 0) {
        mu_log(MU_TRACE_WARNING,
               "cannot load the alert queue \"%s\"; starting with an empty "
               "queue, so some alerts might be lost",
               path);
    }
    mu_arena_done(&arena);
}

void
mu_alerts_format_record_name(uint64_t number, char marker[MU_EXEC_MARKER_SIZE])
{
    mu_text_format(marker, MU_EXEC_MARKER_SIZE, "alert-%llu", (unsigned long long)number);
}

/* Saves the queue. Only then may the records of finished runs be deleted. */
static void
queue_save(struct mu_alerts *alerts)
{
    struct mu_span bytes;
    int rc;

    mu_arena_reset(&alerts->scratch);
    bytes = mu_alert_queue_encode(&alerts->queue, &alerts->scratch);
    rc = queue_write(alerts, bytes);
    if (rc < 0) {
        mu_log(MU_TRACE_ERROR,
               "cannot save the alert queue in \"%s\": %s; alerts are still "
               "delivered, but pending alerts might be lost if musterd exits",
               alerts->folder, strerror(-rc));
        return;
    }
    for (uint32_t i = 0; i < alerts->ended_count; i++) {
        char marker[MU_EXEC_MARKER_SIZE];

        mu_alerts_format_record_name(alerts->ended[i], marker);
        mu_exec_record_remove(alerts->folder, marker);
    }
    alerts->ended_count = 0;
    if (alerts->arena.used > 4 * bytes.size + QUEUE_SLACK) {
        rc = mu_alert_queue_decode(&alerts->queue, bytes);
        mu_assert(rc == 0);
    }
}

static void
save_schedule(struct mu_alerts *alerts, struct mu_instant at)
{
    if (at.ms < alerts->keep.deadline.ms) {
        mu_loop_timer_arm(&alerts->keep, at);
    }
}

void
mu_alerts_schedule_save(struct mu_alerts *alerts)
{
    struct mu_instant now = mu_clock_now();
    struct mu_instant next = mu_instant_after(alerts->kept, KEEP_PAUSE_MS);

    save_schedule(alerts, next.ms > now.ms ? next : now);
}

/* Schedules a save after a scan, sooner if an event has recipients. */
static void
save_after_scan(struct mu_alerts *alerts, bool has_recipients)
{
    if (has_recipients) {
        mu_alerts_schedule_save(alerts);
    } else {
        save_schedule(alerts, mu_instant_after(mu_clock_now(), SEEN_DELAY_MS));
    }
}

static void
on_save_timer(void *user)
{
    struct mu_alerts *alerts = user;

    alerts->kept = mu_clock_now();
    queue_save(alerts);
    mu_alerts_start_due_agents(alerts);
}

/* ---- Life ---------------------------------------------------------------------- */

static bool
user_find(struct mu_alerts *alerts, const char *name)
{
    struct mu_passwd user;

    alerts->has_user = mu_passwd_find(name, &user);
    if (alerts->has_user) {
        alerts->user = (struct mu_spawn_user){user.uid, user.gid};
        mu_text_format(alerts->home, sizeof(alerts->home), "%s", user.home);
        alerts->user_name = name;
    }
    return alerts->has_user;
}

int
mu_alerts_new(const struct mu_alerts_config *config, struct mu_alerts **ret_alerts,
              struct mu_errbuf *err)
{
    struct mu_alerts *alerts = calloc(1, sizeof(*alerts));

    if (!alerts) {
        mu_errbuf_set(err, "out of memory");
        return -ENOMEM;
    }
    alerts->config = *config;
    mu_arena_init(&alerts->arena, ARENA_SIZE_MAX);
    mu_arena_init(&alerts->scratch, ARENA_SIZE_MAX);
    mu_alert_queue_init(&alerts->queue, &alerts->arena);
    mu_loop_timer_init(&alerts->keep, config->loop, on_save_timer, alerts);
    if (!mu_text_format(alerts->folder, sizeof(alerts->folder), "%s/alerts",
                        config->exec->run_folder) ||
        (mkdir(alerts->folder, 0700) < 0 && errno != EEXIST)) {
        int error = -errno;

        mu_errbuf_set(err, "cannot create directory \"%s\": %s", alerts->folder, strerror(-error));
        mu_alerts_free(alerts);
        return error;
    }
    if (geteuid() == 0 && !user_find(alerts, user_name)) {
        (void)user_find(alerts, user_name_else);
    }
    queue_read(alerts);
    mu_alerts_recover_processes(alerts);
    if (alerts->queue.runs_count > 0) {
        mu_alerts_schedule_save(alerts);
    }
    *ret_alerts = alerts;
    return 0;
}

void
mu_alerts_free(struct mu_alerts *alerts)
{
    if (!alerts) {
        return;
    }
    if (alerts->queue.seen.has_scanned) {
        alerts->test.left = 0;
        queue_save(alerts);
        mu_alerts_start_due_agents(alerts);
        queue_save(alerts);
    }
    mu_alerts_detach_processes(alerts);
    mu_loop_timer_disarm(&alerts->keep);
    mu_arena_done(&alerts->arena);
    mu_arena_done(&alerts->scratch);
    free(alerts->ended);
    free(alerts);
}

/* ---- Events ---------------------------------------------------------------------- */

static struct mu_alert_context
context_make(const struct mu_core *core, const struct mu_zone *zone)
{
    return (struct mu_alert_context){.node_id = mu_core_get_node_id(core),
                                     .wall_ms = mu_clock_wall_ms(),
                                     .zone = zone,
                                     .now = mu_clock_now()};
}

static void
overflow_log(struct mu_alerts *alerts, uint32_t lost)
{
    if (lost > 0 && !alerts->is_overflow_logged) {
        mu_log(MU_TRACE_ERROR,
               "the alert queue is full (%d alerts); dropping new alerts until "
               "the alert agents catch up",
               MU_ALERT_RUNS_MAX);
    }
    alerts->is_overflow_logged = lost > 0;
}

struct mu_instant
mu_alerts_check_health(struct mu_alerts *alerts, const struct mu_core *core,
                       const struct mu_zone *zone, const struct mu_alert_health *health)
{
    const struct mu_alert_context moment = context_make(core, zone);
    uint32_t before = alerts->queue.runs_count;

    mu_arena_reset(&alerts->scratch);
    overflow_log(alerts, mu_alert_queue_add_health_events(&alerts->queue, mu_core_get_state(core),
                                                          health, &moment, &alerts->scratch));
    save_after_scan(alerts, alerts->queue.runs_count > before);
    return mu_instant_min(mu_alert_next_scan_time(&alerts->queue.seen),
                          mu_alert_incident_next_update(&alerts->queue.incidents, moment.now));
}

struct mu_instant
mu_alerts_check_jobs(struct mu_alerts *alerts, const struct mu_core *core,
                     const struct mu_zone *zone)
{
    const struct mu_alert_context moment = context_make(core, zone);
    const struct mu_state *state = mu_core_get_state(core);
    uint32_t before = alerts->queue.runs_count;
    bool is_changed = false;

    if (mu_core_get_phase(core) != MU_CORE_ACTIVE) {
        return MU_INSTANT_NEVER;
    }
    mu_arena_reset(&alerts->scratch);
    overflow_log(alerts, mu_alert_queue_add_job_events(&alerts->queue, state, &moment,
                                                       &alerts->scratch, &is_changed));
    if (is_changed) {
        save_after_scan(alerts, alerts->queue.runs_count > before);
    }
    return state->config && state->config->alerts_count > 0
               ? mu_instant_after(moment.now, JOB_CHECK_MS)
               : MU_INSTANT_NEVER;
}

struct mu_instant
mu_alerts_check_while_inactive(struct mu_alerts *alerts, const struct mu_core *core,
                               const struct mu_zone *zone)
{
    const struct mu_alert_context moment = context_make(core, zone);
    const struct mu_state *state = mu_core_get_state(core);
    uint32_t before = alerts->queue.runs_count;

    if (!state->config || state->config->alerts_count == 0) {
        return MU_INSTANT_NEVER;
    }
    mu_arena_reset(&alerts->scratch);
    overflow_log(alerts, mu_alert_queue_add_startup_events(
                             &alerts->queue, state, mu_core_list_awaited(core, &alerts->scratch),
                             &moment, &alerts->scratch));
    save_after_scan(alerts, alerts->queue.runs_count > before);
    return mu_instant_after(moment.now, WAIT_CHECK_MS);
}

static bool
has_alerts(const struct mu_core *core)
{
    const struct mu_config *config = mu_core_get_state(core)->config;

    return config && config->alerts_count > 0;
}

struct mu_instant
mu_alerts_scan_state(struct mu_alerts *alerts, const struct mu_core *core,
                     const struct mu_zone *zone)
{
    const struct mu_alert_context moment = context_make(core, zone);
    uint32_t before = alerts->queue.runs_count;
    bool is_changed = false;
    uint32_t lost;

    if (mu_core_get_phase(core) != MU_CORE_ACTIVE) {
        return MU_INSTANT_NEVER; /* The local state is stale, or not the cluster's. */
    }
    if (!has_alerts(core)) {
        alerts->is_unscanned = true;
        return MU_INSTANT_NEVER;
    }
    mu_arena_reset(&alerts->scratch);
    if (alerts->is_unscanned) {
        /* What happened before the first alert was configured is no event. */
        (void)mu_alert_find_events(&alerts->queue.seen, mu_core_get_state(core), moment.node_id,
                                   &alerts->scratch);
        alerts->is_unscanned = false;
        save_after_scan(alerts, false);
    }
    lost = mu_alert_queue_add_events(&alerts->queue, mu_core_get_state(core), &moment,
                                     &alerts->scratch, &is_changed);
    overflow_log(alerts, lost);
    if (is_changed) {
        save_after_scan(alerts, alerts->queue.runs_count > before);
    }
    return mu_alert_incident_next_update(&alerts->queue.incidents, moment.now);
}

uint32_t
mu_alerts_test(struct mu_alerts *alerts, const struct mu_core *core, const struct mu_zone *zone,
               const char *id, uint64_t test)
{
    const struct mu_alert_context moment = context_make(core, zone);
    uint64_t before = alerts->queue.next_number;
    uint32_t count;

    mu_arena_reset(&alerts->scratch);
    count = mu_alert_queue_add_test_event(&alerts->queue, mu_core_get_state(core), id, &moment,
                                          &alerts->scratch);
    if (count > 0) {
        alerts->test = (struct mu_alerts_trial){
            .id = test, .first = before + 1, .last = alerts->queue.next_number, .left = count};
        mu_alerts_schedule_save(alerts);
    }
    return count;
}
