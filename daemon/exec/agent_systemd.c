/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/agent_systemd.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-bus.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/exec/agent_gate.h"
#include "daemon/exec/agent_unit.h"
#include "daemon/exec/agent_watch.h"
#include "daemon/exec/unit_hold.h"
#include "daemon/exec/unit_state.h"
#include "model/advice.h"
#include "model/names.h"
#include "model/params.h"
#include "sys/clock.h"
#include "sys/log.h"

enum {
    RETRY_MS = 250,   /* Between two looks at something that changes. */
    PATIENCE_MS = 10, /* Before a reload, for others who want one. */
    REVIVALS_MAX = 3, /* More than that is no coincidence, but a trigger. */
    RELEASE_DELAY_MS = 2000,
    PATH_SIZE = 512,
    JOB_POLL_MS = 5000,  /* The signal for the end of a job can get lost in a daemon-reexec. */
    EXIT_POLL_MS = 50,
    SILENCE_MS = 90000, /* systemd does not answer during a reload, whose generators get this long. */
    KILL_POLLS_MAX = 3, /* A process that survives SIGKILL for so many job polls is stuck. */
    DAEMON_AGE_MS = 10000, /* A younger process might only be finishing the start. */
};

static const char service_name[] = "org.freedesktop.systemd1";
static const char manager_path[] = "/org/freedesktop/systemd1";
static const char manager_interface[] = "org.freedesktop.systemd1.Manager";
static const char unit_interface[] = "org.freedesktop.systemd1.Unit";

enum verb {
    VERB_START,
    VERB_STOP,
    VERB_MONITOR,
};

enum step {
    STEP_BEGIN,  /* Load the unit. */
    STEP_LOOK,   /* Read its states. */
    STEP_RELOAD, /* Wait until systemd has read the drop-in. */
    STEP_JOB,    /* Ask for the job, then wait for its end. */
    STEP_JUDGE,  /* Read the states again. */
    STEP_PROCESSES, /* List what is in its control group. */
    STEP_ANSWER, /* The result stands, and is due. */
};

/* A stopped unit whose drop-in is still to be removed. */
struct release {
    struct release *next;
    struct mu_agent_systemd *systemd;
    struct mu_loop_timer timer;
    char unit[MU_NAME_SIZE_MAX + 16];
};

struct mu_agent_systemd {
    struct mu_agent_systemd_config config;
    sd_bus *bus;        /* Null: not connected. */
    int fd;             /* Of the bus, as it is watched. */
    int events;         /* What it is watched for. */
    bool is_stopping;   /* Stops must not wait for our own end. */
    bool was_connected; /* There has been a bus. */
    struct mu_agent_systemd_op *ops;
    struct release *releases;
    struct mu_agent_watches watches;
    struct mu_agent_gates gates;
    uint64_t reload_asked;   /* Counts changes of drop-ins. */
    uint64_t reload_covered; /* By the reload in flight; 0: none is. */
    uint64_t reload_done;    /* Covered by the last reload. */
    sd_bus_slot *reload_slot;
    bool is_reload_due;
    struct mu_loop_timer reload_timer; /* When the next one begins. */
    struct mu_loop_timer timer;        /* Throws away a broken connection. */
};

struct mu_agent_systemd_op {
    struct mu_agent_systemd *systemd;
    struct mu_agent_systemd_op *next;
    mu_agent_systemd_function *function;
    void *user;
    enum verb verb;
    enum step step;
    char resource[MU_NAME_SIZE_MAX];  /* Who asks. */
    char unit[MU_NAME_SIZE_MAX + 16]; /* With its suffix. */
    char unit_path[PATH_SIZE];        /* Object on the bus. */
    char job_path[PATH_SIZE];         /* Empty: none yet. */
    struct mu_unit_state state;
    struct mu_unit_triggers triggers; /* The targets of the requested unit, and the sources of 'unit'. */
    char requested[MU_NAME_SIZE_MAX + 16];
    size_t targets_done;        /* If not 0, 'unit' is one that the requested unit triggers. */
    struct mu_instant begun;
    int64_t timeout_ms;
    bool is_timeout_open;
    int64_t extended_ms;        /* The timeout that the progress of the job justifies. */
    unsigned kill_polls_count;  /* Job polls that found systemd waiting after SIGKILL. */
    int64_t empty_wall_ms;      /* The activation that was found without a process. */
    int last_signal;            /* Sent to the remaining processes; 0: none. */
    bool is_exclusive;
    bool is_eviction;           /* A monitor that has become a stop. */
    unsigned revivals_count;    /* How often it was active after a stop. */
    bool is_recurring;
    bool was_active;            /* Before the job. */
    bool is_urged;              /* The job was told not to wait. */
    uint64_t reload_needed;     /* This reload or a later one will do. */
    sd_bus_slot *slot;          /* Of the call in flight, or null. */
    struct mu_loop_timer timer; /* Takes the next step. */
    enum mu_op_end end;
    int32_t rc;
    char reason[MU_REASON_SIZE_MAX];
};

static void
op_step_soon(struct mu_agent_systemd_op *op, enum step step, int64_t delay_ms)
{
    op->step = step;
    mu_loop_timer_arm(&op->timer, mu_instant_after(mu_clock_now(), delay_ms));
}

/* One reload serves all that wait for it when it begins; a moment's patience
 * makes that many. */
static void
reload_soon(struct mu_agent_systemd *systemd)
{
    if (systemd->reload_covered == 0 && !systemd->is_reload_due) {
        systemd->is_reload_due = true;
        mu_loop_timer_arm(&systemd->reload_timer,
                          mu_instant_after(mu_clock_now(), PATIENCE_MS));
    }
}

static int
on_reloaded(sd_bus_message *message, void *user, sd_bus_error *error)
{
    struct mu_agent_systemd *systemd = user;
    uint64_t covered = systemd->reload_covered;

    (void)error;
    systemd->reload_slot = sd_bus_slot_unref(systemd->reload_slot);
    systemd->reload_covered = 0;
    systemd->reload_done = covered;
    if (sd_bus_message_is_method_error(message, NULL)) {
        mu_log(MU_TRACE_WARNING, "cannot reload the systemd configuration: %s",
               sd_bus_message_get_error(message)->message);
    }
    for (struct mu_agent_systemd_op *op = systemd->ops; op; op = op->next) {
        if (op->step == STEP_RELOAD && op->reload_needed <= covered) {
            op_step_soon(op, STEP_JOB, 0);
        }
    }
    if (systemd->reload_asked > covered) {
        reload_soon(systemd);
    }
    return 0;
}

/* The connection is thrown away from the loop, not from under its users. */
static void
bus_broken(struct mu_agent_systemd *systemd)
{
    if (systemd->fd >= 0) {
        mu_loop_fd_remove(systemd->config.loop, systemd->fd);
        systemd->fd = -1;
    }
    mu_loop_timer_arm(&systemd->timer, mu_clock_now());
}

static void bus_update(struct mu_agent_systemd *systemd);

static void
on_bus(void *user, int fd, int events)
{
    struct mu_agent_systemd *systemd = user;
    int rc;

    (void)fd;
    (void)events;
    do {
        rc = sd_bus_process(systemd->bus, NULL);
    } while (rc > 0);
    if (rc < 0) {
        bus_broken(systemd);
        return;
    }
    bus_update(systemd);
}

/* Watches the bus for what it waits for now. */
static void
bus_update(struct mu_agent_systemd *systemd)
{
    int fd = sd_bus_get_fd(systemd->bus);
    int events = sd_bus_get_events(systemd->bus);
    int rc = 0;

    if (fd < 0 || events < 0) {
        bus_broken(systemd);
        return;
    }
    if (systemd->fd < 0) {
        rc = mu_loop_fd_add(systemd->config.loop, fd, events, on_bus, systemd);
        systemd->fd = rc < 0 ? -1 : fd;
    } else if (events != systemd->events) {
        rc = mu_loop_fd_modify(systemd->config.loop, fd, events);
    }
    systemd->events = events;
    if (rc < 0) {
        bus_broken(systemd);
    }
}

static void
on_reload_timer(void *user)
{
    struct mu_agent_systemd *systemd = user;
    int rc;

    systemd->is_reload_due = false;
    if (!systemd->bus) {
        return; /* Everybody begins again. */
    }
    systemd->reload_covered = systemd->reload_asked;
    rc = sd_bus_call_method_async(systemd->bus, &systemd->reload_slot,
                                  service_name, manager_path, manager_interface,
                                  "Reload", on_reloaded, systemd, "");
    if (rc < 0) {
        systemd->reload_covered = 0;
        bus_broken(systemd);
        return;
    }
    bus_update(systemd);
}

static void
bus_close(struct mu_agent_systemd *systemd)
{
    if (systemd->fd >= 0) {
        mu_loop_fd_remove(systemd->config.loop, systemd->fd);
        systemd->fd = -1;
    }
    mu_loop_timer_disarm(&systemd->reload_timer);
    systemd->is_reload_due = false;
    systemd->reload_slot = sd_bus_slot_unref(systemd->reload_slot);
    systemd->reload_covered = 0;
    mu_agent_watch_clear(&systemd->watches);
    if (systemd->bus) {
        sd_bus_close(systemd->bus);
        systemd->bus = sd_bus_unref(systemd->bus);
    }
}

/* What was under way begins again: asking for the same job twice is asking
 * once. */
static void
on_bus_broken(void *user)
{
    struct mu_agent_systemd *systemd = user;

    mu_log(MU_TRACE_WARNING, "lost the connection to systemd; reconnecting");
    mu_agent_watch_report_all(&systemd->watches);
    for (struct mu_agent_systemd_op *op = systemd->ops; op; op = op->next) {
        if (op->step != STEP_ANSWER) {
            op->slot = sd_bus_slot_unref(op->slot);
            op->job_path[0] = '\0';
            op_step_soon(op, STEP_BEGIN, RETRY_MS);
        }
    }
    bus_close(systemd);
}

struct mu_agent_systemd *
mu_agent_systemd_new(const struct mu_agent_systemd_config *config)
{
    struct mu_agent_systemd *systemd = calloc(1, sizeof(*systemd));

    if (systemd) {
        systemd->config = *config;
        systemd->watches.changed = config->changed;
        systemd->watches.user = config->user;
        systemd->gates = (struct mu_agent_gates){.systemd = systemd, .config = &systemd->config};
        systemd->fd = -1;
        mu_loop_timer_init(&systemd->reload_timer, config->loop,
                           on_reload_timer, systemd);
        mu_loop_timer_init(&systemd->timer, config->loop, on_bus_broken,
                           systemd);
    }
    return systemd;
}

MU_PRINTF(2, 3)
static void
op_reason(struct mu_agent_systemd_op *op, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)vsnprintf(op->reason, sizeof(op->reason), format, args);
    va_end(args);
}

static void
op_result(struct mu_agent_systemd_op *op, enum mu_op_end end, int32_t rc)
{
    op->end = end;
    op->rc = op->is_eviction && rc == MU_RC_OK ? MU_RC_NOT_RUNNING : rc;
    op_step_soon(op, STEP_ANSWER, 0);
}

static int
on_job_removed(sd_bus_message *message, void *user, sd_bus_error *error)
{
    struct mu_agent_systemd *systemd = user;
    struct mu_agent_systemd_op *next;
    const char *path;
    const char *unit;
    const char *result;
    bool is_ours = false;
    uint32_t id;

    (void)error;
    if (sd_bus_message_read(message, "uoss", &id, &path, &unit, &result) < 0) {
        return 0;
    }
    for (struct mu_agent_systemd_op *op = systemd->ops; op; op = next) {
        next = op->next;
        if (op->step != STEP_JOB || strcmp(op->job_path, path) != 0) {
            continue;
        }
        op->job_path[0] = '\0';
        op->slot = sd_bus_slot_unref(op->slot);
        is_ours = true;
        if (strcmp(result, "done") == 0 || strcmp(result, "skipped") == 0) {
            op_step_soon(op, STEP_JUDGE, 0);
            continue;
        }
        /* The job of another client has replaced ours; the unit has not failed. */
        if (strcmp(result, "canceled") == 0) {
            mu_log(MU_TRACE_WARNING,
                   "another request to systemd has canceled the cluster's job "
                   "for unit \"%s\"; repeating the job",
                   op->unit);
            op_step_soon(op, STEP_BEGIN, RETRY_MS);
            continue;
        }
        op_reason(op,
                  "systemd's job for %s ended with \"%s\": see "
                  "journalctl -u %s",
                  op->unit, result, op->unit);
        op_result(op, MU_OP_END_EXITED, 1);
    }
    if (!is_ours) {
        mu_agent_gate_note_job(mu_agent_gates_find(&systemd->gates, unit));
    }
    return 0;
}

static int
bus_open(const char *address, bool has_broker, sd_bus **ret_bus)
{
    int rc = sd_bus_new(ret_bus);

    rc = rc < 0 ? rc : sd_bus_set_address(*ret_bus, address);
    rc = rc < 0 ? rc : sd_bus_set_bus_client(*ret_bus, has_broker);
    rc = rc < 0 ? rc : sd_bus_start(*ret_bus);
    if (rc < 0) {
        *ret_bus = sd_bus_unref(*ret_bus);
    }
    return rc;
}

static int
bus_connect(struct mu_agent_systemd *systemd)
{
    sd_bus *bus = NULL;
    int rc;

    if (systemd->bus) {
        return 0;
    }
    if (systemd->config.bus_address[0] != '\0') {
        rc = bus_open(systemd->config.bus_address, true, &bus);
    } else if (!mu_agent_unit_is_systemd_here()) {
        rc = -ENXIO; /* A bus without systemd behind it would never answer. */
    } else {
        /* D-Bus might stay down, and a stop that times out gets the node fenced. So once D-Bus has
         * failed, the socket that systemctl uses takes its place. */
        rc = systemd->was_connected ? -ENOTCONN : sd_bus_open_system(&bus);
        rc = rc < 0 ? bus_open("unix:path=/run/systemd/private", false, &bus) : rc;
        rc = rc < 0 ? sd_bus_open_system(&bus) : rc;
    }
    if (rc >= 0) {
        rc = sd_bus_match_signal_async(bus, NULL, service_name, manager_path,
                                       manager_interface, "JobRemoved",
                                       on_job_removed, NULL, systemd);
    }
    if (rc >= 0) {
        /* Announcements are made to those only who want some. */
        rc = sd_bus_call_method_async(bus, NULL, service_name, manager_path,
                                      manager_interface, "Subscribe", NULL,
                                      NULL, "");
    }
    if (rc < 0) {
        (void)sd_bus_flush_close_unref(bus);
        return rc;
    }
    systemd->bus = bus;
    systemd->was_connected = true;
    if (systemd->reload_asked > systemd->reload_done) {
        reload_soon(systemd);
    }
    bus_update(systemd);
    return 0;
}

/* After each call: it could not be sent, or the bus has something to write. */
static void
op_called(struct mu_agent_systemd_op *op, int rc)
{
    if (rc < 0) {
        bus_broken(op->systemd);
    } else {
        bus_update(op->systemd);
    }
}

/* Completes the stop of one unit, and continues with the next unit that it triggers. One that the
 * cluster runs has a stop of its own. */
static void
stop_continue(struct mu_agent_systemd_op *op)
{
    char *const *targets = op->is_exclusive ? op->triggers.targets : NULL;

    while (targets && targets[op->targets_done]) {
        const char *unit = targets[op->targets_done++];

        if (op->is_eviction || !mu_agent_watch_has_unit(&op->systemd->watches, unit)) {
            (void)mu_text_format(op->unit, sizeof(op->unit), "%s", unit);
            op->revivals_count = 0;
            op->last_signal = 0;
            op_step_soon(op, STEP_BEGIN, 0);
            return;
        }
    }
    op_result(op, MU_OP_END_EXITED, 0);
}

/* Tells whether a call was answered with an error, and deals with it: what
 * passes is tried again, the rest is the result. */
static bool
op_refused(struct mu_agent_systemd_op *op, sd_bus_message *message)
{
    static const char *const passing[] = {
        SD_BUS_ERROR_NO_REPLY,          SD_BUS_ERROR_TIMEOUT,
        SD_BUS_ERROR_DISCONNECTED,      SD_BUS_ERROR_SERVICE_UNKNOWN,
        SD_BUS_ERROR_NAME_HAS_NO_OWNER, SD_BUS_ERROR_LIMITS_EXCEEDED,
        SD_BUS_ERROR_UNKNOWN_OBJECT,
    };
    const sd_bus_error *error = sd_bus_message_get_error(message);

    if (!error) {
        return false;
    }
    for (size_t i = 0; i < sizeof(passing) / sizeof(passing[0]); i++) {
        if (sd_bus_error_has_name(error, passing[i])) {
            op->job_path[0] = '\0';
            op_step_soon(op, STEP_BEGIN, RETRY_MS);
            return true;
        }
    }
    if (sd_bus_error_has_name(error, "org.freedesktop.systemd1.NoSuchUnit") ||
        sd_bus_error_has_name(error, SD_BUS_ERROR_INVALID_ARGS)) {
        if (op->verb == VERB_STOP) {
            stop_continue(op);
            return true;
        }
        op_reason(op, "there is no unit %s: %s", op->unit, error->message);
        op_result(op, MU_OP_END_NOT_INSTALLED, 5);
        return true;
    }
    /* A triggered service can have RefuseManualStop, and a failed stop gets the node fenced. */
    if (op->targets_done > 0 &&
        sd_bus_error_has_name(error, "org.freedesktop.systemd1.OnlyByDependency")) {
        op->revivals_count = 0;
        op_step_soon(op, STEP_PROCESSES, 0);
        return true;
    }
    op_reason(op, "%s: %s", op->unit, error->message);
    op_result(op, MU_OP_END_EXITED,
              sd_bus_error_has_name(error, SD_BUS_ERROR_ACCESS_DENIED) ? 4 : 1);
    return true;
}

static int
on_loaded(sd_bus_message *message, void *user, sd_bus_error *error)
{
    struct mu_agent_systemd_op *op = user;
    const char *path;

    (void)error;
    op->slot = sd_bus_slot_unref(op->slot);
    if (op_refused(op, message)) {
        return 0;
    }
    if (sd_bus_message_read(message, "o", &path) < 0 ||
        !mu_text_format(op->unit_path, sizeof(op->unit_path), "%s", path)) {
        op_reason(op, "systemd's reply for %s is invalid", op->unit);
        op_result(op, MU_OP_END_ERROR, 1);
        return 0;
    }
    op_step_soon(op, STEP_LOOK, 0);
    return 0;
}

static void
op_begin(struct mu_agent_systemd_op *op)
{
    struct mu_agent_systemd *systemd = op->systemd;
    int rc = bus_connect(systemd);

    if (rc < 0 && !systemd->was_connected) {
        op_reason(op, "systemd cannot be reached: %s", strerror(-rc));
        op_result(op, MU_OP_END_NOT_INSTALLED, 5);
        return;
    }
    if (rc < 0) {
        op_step_soon(op, STEP_BEGIN, RETRY_MS);
        return;
    }
    op_called(op, sd_bus_call_method_async(systemd->bus, &op->slot,
                                           service_name, manager_path,
                                           manager_interface, "LoadUnit",
                                           on_loaded, op, "s", op->unit));
}

static bool
is_active(const struct mu_agent_systemd_op *op)
{
    return mu_unit_state_is_active(&op->state);
}

static struct mu_agent_gate *
gate_find(const struct mu_agent_systemd_op *op)
{
    return mu_agent_gates_find(&op->systemd->gates, op->unit);
}

/* Gives the unit back when it is stopped: whoever starts it from now on wants
 * it as its own files say. Nobody waits for systemd to read them. */
static void
unit_release(struct mu_agent_systemd *systemd, const char *unit)
{
    int rc = mu_agent_unit_release(systemd->config.drop_in_folder, unit);

    if (rc < 0) {
        mu_log(MU_TRACE_WARNING,
               "cannot remove the drop-in file of unit "
               "\"%s\": %s",
               unit, strerror(-rc));
    }
    if (rc > 0) {
        systemd->reload_asked++;
        reload_soon(systemd);
    }
}

static void
release_cancel(struct mu_agent_systemd *systemd, const char *unit)
{
    for (struct release **at = &systemd->releases; *at; at = &(*at)->next) {
        struct release *release = *at;

        if (strcmp(release->unit, unit) == 0) {
            *at = release->next;
            mu_loop_timer_disarm(&release->timer);
            free(release);
            return;
        }
    }
}

static void
on_release_due(void *user)
{
    struct release *release = user;

    unit_release(release->systemd, release->unit);
    release_cancel(release->systemd, release->unit);
}

static void
releases_flush(struct mu_agent_systemd *systemd)
{
    struct release *next;

    for (struct release *release = systemd->releases; release; release = next) {
        next = release->next;
        on_release_due(release);
    }
}

/* A crashed unit is usually restarted immediately. Keeping its drop-in saves that start a
 * daemon-reload. A trigger with a drop-in would still count as running. */
static void
release_schedule(const struct mu_agent_systemd_op *op)
{
    struct mu_agent_systemd *systemd = op->systemd;
    bool is_delayed = !op->was_active && !systemd->is_stopping &&
                      (op->targets_done > 0 || !op->triggers.targets || !op->triggers.targets[0]) &&
                      mu_agent_unit_is_taken(systemd->config.drop_in_folder, op->unit);
    struct release *release = is_delayed ? calloc(1, sizeof(*release)) : NULL;

    release_cancel(systemd, op->unit);
    if (!release) {
        unit_release(systemd, op->unit);
        return;
    }
    release->systemd = systemd;
    release->next = systemd->releases;
    systemd->releases = release;
    (void)mu_text_format(release->unit, sizeof(release->unit), "%s", op->unit);
    mu_loop_timer_init(&release->timer, systemd->config.loop, on_release_due, release);
    mu_loop_timer_arm(&release->timer, mu_instant_after(mu_clock_now(), RELEASE_DELAY_MS));
}

/* During a restart, a unit is inactive while its job waits for other units. The job of a unit that
 * the cluster has never seen active is no restart, and might wait for a cluster resource. */
static bool
is_restarting(const struct mu_agent_systemd_op *op)
{
    return op->state.queued_job != 0 &&
           mu_agent_unit_is_taken(op->systemd->config.drop_in_folder, op->unit);
}

/* A unit that deactivates without a job has lost its main process. A recurring monitor need not
 * wait for the remaining processes, because the stop that follows does. */
static bool
has_crashed(const struct mu_agent_systemd_op *op)
{
    return op->is_recurring && op->state.queued_job == 0 &&
           strcmp(op->state.active_state, "deactivating") == 0;
}

/* A script that stops a unit usually starts it again. A recovery would cancel that start, or run
 * the service in the middle of its upgrade. */
static bool
awaits_outside_start(const struct mu_agent_systemd_op *op)
{
    const struct mu_agent_gate *gate = gate_find(op);

    return gate && op->is_recurring && strcmp(op->state.active_state, "inactive") == 0 &&
           strcmp(op->state.load_state, "loaded") == 0 &&
           mu_agent_gate_expects_start(gate);
}

/* While its socket listens, any client starts the service again. The stop of the socket ends that. */
static bool
has_cluster_trigger(const struct mu_agent_systemd_op *op)
{
    char *const *source = op->is_exclusive ? op->triggers.sources : NULL;

    for (; source && *source; source++) {
        if (mu_text_equal(*source, op->requested)) {
            continue;
        }
        if (mu_agent_gate_forbids(mu_agent_gates_find(&op->systemd->gates, *source)) ||
            mu_agent_unit_is_taken(op->systemd->config.drop_in_folder, *source)) {
            return true;
        }
    }
    return false;
}

/* A service that has exited cleanly is still available through its socket. */
static bool
is_idle(const struct mu_agent_systemd_op *op)
{
    const char *directory = op->systemd->config.drop_in_folder;

    if (!op->is_exclusive || !op->is_recurring || strcmp(op->state.active_state, "inactive") != 0 ||
        strcmp(op->state.load_state, "loaded") != 0 || !mu_agent_unit_is_taken(directory, op->unit)) {
        return false;
    }
    for (char *const *source = op->triggers.sources; source && *source; source++) {
        if (mu_text_equal_or_null(strrchr(*source, '.'), ".socket") &&
            mu_agent_unit_is_taken(directory, *source)) {
            return true;
        }
    }
    return false;
}

/* The unit is down, and a trigger's start job waits. The trigger would cancel any further stop job. */
static bool
is_activation_deferred(const struct mu_agent_systemd_op *op)
{
    return op->state.queued_job != 0 && has_cluster_trigger(op) &&
           mu_names_is_among(op->state.active_state, "inactive failed");
}

static void
stop_judge(struct mu_agent_systemd_op *op, bool is_moving)
{
    const bool is_revived = op->step == STEP_JUDGE && (op->state.queued_job != 0 || is_active(op));

    if (is_activation_deferred(op)) {
        op_step_soon(op, STEP_PROCESSES, 0);
    } else if (is_revived && has_cluster_trigger(op)) {
        op_result(op, MU_OP_END_EXITED, 0);
    } else if (is_revived && (op->state.queued_job != 0 || op->revivals_count++ < REVIVALS_MAX)) {
        /* A restart has followed the stop. Its job might wait for this daemon to
         * exit, so it is replaced instead of awaited. */
        op_step_soon(op, STEP_JOB, RETRY_MS);
    } else if (is_moving) {
        op_step_soon(op, op->step, RETRY_MS);
    } else if (is_active(op)) {
        op_reason(op, "%s is %s after it was stopped", op->unit, op->state.active_state);
        op_result(op, MU_OP_END_EXITED, 1);
    } else if (op->is_exclusive) {
        op_step_soon(op, STEP_PROCESSES, 0);
    } else {
        release_schedule(op);
        op_result(op, MU_OP_END_EXITED, 0);
    }
}

/* Does what KillMode=control-group would have done, in time for the stop to succeed. */
static void
processes_kill(struct mu_agent_systemd_op *op)
{
    const int64_t age_ms = mu_clock_now().ms - op->begun.ms;
    const int64_t timeout_ms = mu_advice_effective_timeout_ms(
        &(struct mu_exec_request){.timeout_ms = op->timeout_ms,
                                  .is_timeout_open = op->is_timeout_open},
        mu_agent_systemd_advice_ms(op));
    const bool is_late =
        age_ms >= timeout_ms / 2 || (op->state.stop_ms > 0 && age_ms >= op->state.stop_ms);
    const int number = is_late && op->last_signal != 0 ? SIGKILL : SIGTERM;
    const bool is_new = number != op->last_signal;

    if (is_new) {
        mu_log(MU_TRACE_WARNING, "unit \"%s\" has left processes after its stop; sending %s",
               op->unit, number == SIGKILL ? "SIGKILL" : "SIGTERM");
    }
    if (is_new || number == SIGKILL) {
        op->last_signal = number;
        op_called(op, sd_bus_call_method_async(op->systemd->bus, NULL, service_name, manager_path,
                                               manager_interface, "KillUnit", NULL, NULL, "ssi",
                                               op->unit, "all", number));
    }
    op_step_soon(op, STEP_JUDGE, is_new ? EXIT_POLL_MS : RETRY_MS);
}

/* With RemainAfterExit, a unit stays active without its daemon. One that only sets something up
 * has the same settings, so only the loss of a process is a failure. */
static void
daemon_judge(struct mu_agent_systemd_op *op, bool has_processes)
{
    const bool is_forking = strcmp(op->state.type, "forking") == 0;
    struct mu_agent_gate *gate = gate_find(op);

    /* The process that such a unit has lost might have been a helper, which a start does not leave. */
    if (gate && op->verb == VERB_START && !is_forking) {
        gate->has_daemon = false;
    }
    if (gate && gate->has_daemon && !has_processes) {
        /* A restart might have begun since the state was read. */
        if (op->empty_wall_ms != op->state.active_wall_ms || op->state.queued_job != 0) {
            op->empty_wall_ms = op->state.active_wall_ms;
            op_step_soon(op, STEP_JUDGE, EXIT_POLL_MS);
            return;
        }
        op_reason(op, "%s is active, but its processes have exited", op->unit);
        op_result(op, MU_OP_END_EXITED, 1);
        return;
    }
    if (gate && has_processes && op->state.queued_job == 0) {
        gate->has_daemon |= is_forking
                                ? strcmp(op->state.sub_state, "running") == 0
                                : mu_clock_wall_ms() - op->state.active_wall_ms >= DAEMON_AGE_MS;
    }
    op_result(op, MU_OP_END_EXITED, 0);
}

static int
on_processes(sd_bus_message *message, void *user, sd_bus_error *error)
{
    struct mu_agent_systemd_op *op = user;
    /* systemd unloads a stopped unit only if its control group is empty. */
    const bool is_unloaded =
        sd_bus_message_is_method_error(message, "org.freedesktop.systemd1.NoSuchUnit") > 0;
    bool has_processes;

    (void)error;
    op->slot = sd_bus_slot_unref(op->slot);
    if (!is_unloaded && op_refused(op, message)) {
        return 0;
    }
    has_processes = !is_unloaded && sd_bus_message_enter_container(message, 'a', "(sus)") > 0 &&
                    sd_bus_message_at_end(message, false) == 0;
    if (op->verb != VERB_STOP) {
        daemon_judge(op, has_processes);
    } else if (has_processes) {
        processes_kill(op);
    } else {
        if (op->targets_done > 0 && !has_cluster_trigger(op)) {
            mu_unit_hold_end(op->systemd->bus, op->unit);
        }
        release_schedule(op);
        stop_continue(op);
    }
    return 0;
}

/* Turns states into the result; looks again while they are on the move. */
static void
states_judge(struct mu_agent_systemd_op *op)
{
    bool is_running = is_active(op) || is_idle(op);
    bool is_moving = (strcmp(op->state.active_state, "activating") == 0 ||
                      strcmp(op->state.active_state, "deactivating") == 0) &&
                     strcmp(op->state.sub_state, "auto-restart") != 0 && !has_crashed(op);

    if (op->verb == VERB_STOP) {
        stop_judge(op, is_moving);
        return;
    }
    if (is_moving || (!is_running && (is_restarting(op) || awaits_outside_start(op)))) {
        op_step_soon(op, op->step, RETRY_MS);
        return;
    }
    if (is_running) {
        mu_agent_watch_set(&op->systemd->watches, op->systemd->bus,
                           op->unit_path, op->resource);
        if (op->state.remains && is_active(op) && gate_find(op)) {
            op_step_soon(op, STEP_PROCESSES, 0);
        } else {
            op_result(op, MU_OP_END_EXITED, 0);
        }
        return;
    }
    if (strcmp(op->state.load_state, "not-found") == 0) {
        op_reason(op, "there is no unit %s", op->unit);
        op_result(op, MU_OP_END_NOT_INSTALLED, 5);
    } else if (op->verb == VERB_MONITOR) {
        if (strcmp(op->state.active_state, "failed") == 0) {
            op_reason(op, "%s has failed", op->unit);
        } else if (strcmp(op->state.active_state, "inactive") != 0) {
            op_reason(op, "%s is %s (%s)", op->unit, op->state.active_state,
                      op->state.sub_state);
        }
        op_result(op, MU_OP_END_EXITED, 7);
    } else if (strcmp(op->state.load_state, "masked") == 0) {
        op_reason(op, "%s is masked", op->unit);
        op_result(op, MU_OP_END_NOT_INSTALLED, 5);
    } else {
        op_reason(op, "%s is %s after it was started: see journalctl -u %s",
                  op->unit, op->state.active_state, op->unit);
        op_result(op, MU_OP_END_EXITED, 1);
    }
}

/* Takes charge of a unit that runs, or is about to. */
static void
unit_take(struct mu_agent_systemd_op *op)
{
    struct mu_agent_systemd *systemd = op->systemd;
    int rc = mu_agent_unit_take(systemd->config.drop_in_folder, op->unit, op->state.follows_daemon);

    mu_agent_gate_open(gate_find(op));
    release_cancel(systemd, op->unit);
    if (rc < 0) {
        mu_log(MU_TRACE_WARNING,
               "cannot write the drop-in file of unit \"%s\": %s; at shutdown, "
               "systemd might stop the unit before musterd does",
               op->unit, strerror(-rc));
    }
    if (rc > 0 || (op->state.is_outdated && op->verb == VERB_START)) {
        op->reload_needed = ++systemd->reload_asked;
        reload_soon(systemd);
    } else if (systemd->is_reload_due || systemd->reload_covered > 0) {
        op->reload_needed = systemd->reload_asked; /* It may be for us. */
    }
}

/* Returns whether the triggered unit has no other reason to run on this standby. */
static bool
is_only_triggered(const struct mu_agent_systemd_op *op)
{
    for (char *const *source = op->triggers.sources; source && *source; source++) {
        if (!mu_agent_gate_forbids(mu_agent_gates_find(&op->systemd->gates, *source))) {
            return false;
        }
    }
    return mu_text_equal_or_null(strrchr(op->unit, '.'), ".service") && !gate_find(op) &&
           !mu_text_equal(op->state.file_state, "enabled") &&
           !mu_agent_unit_is_taken(op->systemd->config.drop_in_folder, op->unit);
}

/* Monitors a unit behind a closed gate. The gate's own monitor continues with the service of a timer
 * or path unit, which is no resource. Returns whether it has chosen the next step. */
static bool
standby_decide(struct mu_agent_systemd_op *op, const struct mu_agent_gate *gate)
{
    const bool is_target = op->targets_done > 0;
    const bool is_forbidden = !is_target || is_only_triggered(op);

    if (is_target && mu_agent_gate_set_service(gate, is_forbidden ? op->unit : "")) {
        op->systemd->reload_asked++;
        reload_soon(op->systemd);
    }
    if (is_forbidden && !mu_names_is_among(op->state.active_state, "inactive failed")) {
        mu_log(MU_TRACE_WARNING,
               "stopping unit \"%s\": it was started outside the cluster's control; to run it on "
               "this node, move its resource or put it in maintenance",
               op->unit);
        op->verb = VERB_STOP;
        op->is_eviction = true;
        op_step_soon(op, STEP_LOOK, 0);
    } else if (is_target) {
        op_result(op, MU_OP_END_EXITED, MU_RC_NOT_RUNNING);
    } else if (op == gate->monitor && op->triggers.targets && op->triggers.targets[0] &&
               !mu_text_equal_or_null(strrchr(op->unit, '.'), ".socket")) {
        (void)mu_text_format(op->unit, sizeof(op->unit), "%s", op->triggers.targets[op->targets_done++]);
        op_step_soon(op, STEP_BEGIN, 0);
    } else {
        return false;
    }
    return true;
}

/* Decides what to do, from the states before anything was done. */
static void
states_decide(struct mu_agent_systemd_op *op)
{
    bool is_loaded = strcmp(op->state.load_state, "not-found") != 0 &&
                     strcmp(op->state.load_state, "masked") != 0;
    const struct mu_agent_gate *gate = mu_agent_gates_find(&op->systemd->gates, op->requested);

    op->is_exclusive |= gate != NULL;
    if (op->verb == VERB_MONITOR && mu_agent_gate_forbids(gate) && standby_decide(op, gate)) {
        return;
    }
    op->reload_needed = 0;
    op->was_active |= is_active(op);
    if (is_loaded && (op->verb == VERB_START ||
                      (op->verb == VERB_MONITOR && is_active(op)))) {
        unit_take(op);
    }
    /* systemd also stops a unit that was masked, or lost its file, while it was running. */
    if (op->verb == VERB_MONITOR || (!is_loaded && !(op->verb == VERB_STOP && is_active(op))) ||
        (op->verb == VERB_STOP && is_activation_deferred(op))) {
        states_judge(op);
    } else if (op->reload_needed > 0) {
        op_step_soon(op, STEP_RELOAD, 0);
    } else {
        op_step_soon(op, STEP_JOB, 0);
    }
}

/* Once this daemon has a stop job, systemd holds back the jobs of the units that precede it. A stop
 * is then requested again, without that order. A start needs its order, so it fails. */
static void
job_await(struct mu_agent_systemd_op *op)
{
    if (op->systemd->is_stopping && op->verb == VERB_STOP && !op->is_urged) {
        op->job_path[0] = '\0';
        op_step_soon(op, STEP_JOB, 0);
    } else if (op->systemd->is_stopping && op->verb == VERB_START &&
               mu_names_is_among(op->state.active_state, "inactive failed")) {
        op_reason(op, "systemd does not start %s while the cluster daemon stops", op->unit);
        op_result(op, MU_OP_END_EXITED, 1);
    } else {
        op_step_soon(op, STEP_JOB, JOB_POLL_MS);
    }
}

/* The settings of a unit do not tell how long its job may take: a timeout applies to each command
 * anew, and the service can extend it. systemd enforces them, so a job that it still runs is not late.
 * A start that only waits does not count, because it might wait for a cluster resource. */
static void
progress_note(struct mu_agent_systemd_op *op)
{
    const bool is_own = op->step == STEP_JOB;
    const bool is_moving = mu_names_is_among(op->state.active_state, "activating deactivating");
    const bool is_busy = is_own ? is_moving || op->verb == VERB_STOP : is_moving && is_restarting(op);

    if (is_own && mu_names_is_among(op->state.sub_state, "stop-sigkill final-sigkill")) {
        op->kill_polls_count++;
    }
    if (op->is_exclusive && is_busy && op->kill_polls_count < KILL_POLLS_MAX) {
        op->extended_ms = mu_clock_now().ms - op->begun.ms + SILENCE_MS;
    }
}

static int
states_read(struct mu_agent_systemd_op *op, sd_bus_message *message)
{
    struct mu_unit_triggers own = {.sources = op->triggers.sources};
    int rc;

    if (op->targets_done == 0) {
        return mu_unit_state_read(message, &op->state, &op->triggers);
    }
    rc = mu_unit_state_read(message, &op->state, &own);
    op->triggers.sources = own.sources;
    mu_unit_state_free_names(own.targets);
    return rc;
}

static int
on_states(sd_bus_message *message, void *user, sd_bus_error *error)
{
    struct mu_agent_systemd_op *op = user;

    (void)error;
    op->slot = sd_bus_slot_unref(op->slot);
    if (op_refused(op, message)) {
        return 0;
    }
    if (states_read(op, message) < 0) {
        op_reason(op, "systemd's reply for %s is invalid", op->unit);
        op_result(op, MU_OP_END_ERROR, 1);
        return 0;
    }
    progress_note(op);
    if (op->step == STEP_JOB && op->state.queued_job != 0) {
        job_await(op);
    } else if (op->step != STEP_LOOK) {
        op->job_path[0] = '\0';
        op->step = STEP_JUDGE;
        states_judge(op);
    } else {
        states_decide(op);
    }
    return 0;
}

static void
op_look(struct mu_agent_systemd_op *op)
{
    /* The timeouts are in the interface of the unit's type; "" selects all interfaces. */
    bool needs_timeouts = op->verb == VERB_MONITOR ? is_restarting(op) : op->step == STEP_LOOK;
    bool needs_type = op->verb == VERB_MONITOR && gate_find(op) && !gate_find(op)->is_closed;

    op_called(op, sd_bus_call_method_async(
                      op->systemd->bus, &op->slot, service_name, op->unit_path,
                      "org.freedesktop.DBus.Properties", "GetAll", on_states,
                      op, "s", needs_timeouts || needs_type ? "" : unit_interface));
}

static void op_call_job(struct mu_agent_systemd_op *op, const char *mode);

static int
on_job(sd_bus_message *message, void *user, sd_bus_error *error)
{
    struct mu_agent_systemd_op *op = user;
    const char *path;

    (void)error;
    op->slot = sd_bus_slot_unref(op->slot);
    if (op_refused(op, message)) {
        return 0;
    }
    if (op->verb == VERB_STOP && op->systemd->is_stopping && !op->is_urged) {
        /* The first call took along what depends on the unit; this one joins
         * its job, which is then free to run. */
        op->is_urged = true;
        op_call_job(op, "ignore-dependencies");
        return 0;
    }
    if (sd_bus_message_read(message, "o", &path) < 0 ||
        !mu_text_format(op->job_path, sizeof(op->job_path), "%s", path)) {
        op_reason(op, "systemd's reply for %s is invalid", op->unit);
        op_result(op, MU_OP_END_ERROR, 1);
    } else {
        op_step_soon(op, STEP_JOB, JOB_POLL_MS);
    }
    return 0; /* Goes on with JobRemoved. */
}

static void
op_call_job(struct mu_agent_systemd_op *op, const char *mode)
{
    const bool needs_hold = op->verb == VERB_STOP && !op->is_eviction && has_cluster_trigger(op);
    int rc;

    if (needs_hold) {
        mu_unit_hold_begin(op->systemd->bus, op->unit);
    } else if (op->verb == VERB_START && op->is_exclusive) {
        mu_unit_hold_end(op->systemd->bus, op->unit);
    }
    /* The cluster limits restarts itself. systemd's rate limit would fail a start that can work. */
    if (op->verb == VERB_START) {
        (void)sd_bus_call_method_async(op->systemd->bus, NULL, service_name, manager_path,
                                       manager_interface, "ResetFailedUnit", NULL, NULL, "s",
                                       op->unit);
    }
    rc = sd_bus_call_method_async(op->systemd->bus, &op->slot, service_name, manager_path,
                                  manager_interface, op->verb == VERB_START ? "StartUnit" : "StopUnit",
                                  on_job, op, "ss", op->unit, mode);
    if (needs_hold) {
        mu_unit_hold_renew(op->systemd->bus, op->unit);
    }
    op_called(op, rc);
}

static void
op_unlink(struct mu_agent_systemd_op *op)
{
    struct mu_agent_systemd_op **at = &op->systemd->ops;

    while (*at != op) {
        at = &(*at)->next;
    }
    *at = op->next;
}

static void
op_free(struct mu_agent_systemd_op *op)
{
    mu_unit_state_free_names(op->triggers.targets);
    mu_unit_state_free_names(op->triggers.sources);
    (void)sd_bus_slot_unref(op->slot);
    free(op);
}

static void
op_answer(struct mu_agent_systemd_op *op)
{
    const struct mu_agent_systemd_result result = {
        .end = op->end,
        .rc = op->rc,
        .reason = op->reason[0] != '\0' ? op->reason : NULL};

    op_unlink(op);
    op->function(op->user, &result);
    op_free(op);
}

static void
on_op_timer(void *user)
{
    struct mu_agent_systemd_op *op = user;

    switch (op->step) {
    case STEP_BEGIN:
        op_begin(op);
        break;
    case STEP_LOOK:
    case STEP_JUDGE:
        op_look(op);
        break;
    case STEP_RELOAD:
        reload_soon(op->systemd);
        break;
    case STEP_JOB:
        if (op->job_path[0] != '\0') {
            op_look(op);
            break;
        }
        op->is_urged = false;
        op_call_job(op, "replace");
        break;
    case STEP_PROCESSES:
        op_called(op, sd_bus_call_method_async(op->systemd->bus, &op->slot, service_name,
                                               manager_path, manager_interface, "GetUnitProcesses",
                                               on_processes, op, "s", op->unit));
        break;
    case STEP_ANSWER:
        op_answer(op);
        break;
    }
}

struct mu_agent_systemd_op *
mu_agent_systemd_start(struct mu_agent_systemd *systemd,
                       const struct mu_agent_systemd_request *request)
{
    const char *unit = request->unit;
    const char *op_name = request->op_name;
    struct mu_agent_systemd_op *op = calloc(1, sizeof(*op));

    /* Without its answer the cluster would hang: rather start again. */
    mu_assert(op);
    op->systemd = systemd;
    op->function = request->function;
    op->user = request->user;
    op->is_recurring = request->is_recurring;
    (void)mu_text_format(op->resource, sizeof(op->resource), "%s",
                         request->resource);
    op->next = systemd->ops;
    systemd->ops = op;
    mu_loop_timer_init(&op->timer, systemd->config.loop, on_op_timer, op);
    if (mu_unit_name_make(unit, op->unit, sizeof(op->unit)) < 0) {
        op_reason(op, "\"%s\" is not a valid unit name", unit);
        op_result(op, MU_OP_END_NOT_INSTALLED, 5);
        return op;
    }
    memcpy(op->requested, op->unit, sizeof(op->requested));
    op->begun = mu_clock_now();
    op->timeout_ms = request->timeout_ms;
    op->is_timeout_open = request->is_timeout_open;
    op->is_exclusive = request->is_exclusive;
    op->verb = VERB_MONITOR;
    if (strcmp(op_name, "start") == 0) {
        op->verb = VERB_START;
    } else if (strcmp(op_name, "stop") == 0) {
        op->verb = VERB_STOP;
        mu_agent_watch_remove(&systemd->watches, op->resource);
    } else if (strcmp(op_name, "monitor") != 0 &&
               strcmp(op_name, "status") != 0) {
        op_reason(op, "systemd units have no operation \"%s\"", op_name);
        op_result(op, MU_OP_END_EXITED, 3);
        return op;
    }
    op_step_soon(op, STEP_BEGIN, 0);
    return op;
}

int64_t
mu_agent_systemd_advice_ms(const struct mu_agent_systemd_op *op)
{
    const int64_t unit_ms = mu_params_unit_advice_ms(op->verb == VERB_STOP ? 0 : op->state.start_ms,
                                                     op->verb == VERB_START ? 0 : op->state.stop_ms);

    return unit_ms > op->extended_ms ? unit_ms : op->extended_ms;
}

void
mu_agent_systemd_cancel(struct mu_agent_systemd_op *op)
{
    op_unlink(op);
    mu_loop_timer_disarm(&op->timer);
    op_free(op);
}

void
mu_agent_systemd_set_permits(struct mu_agent_systemd *systemd, const struct mu_unit_permit *permits,
                             size_t count)
{
    if (mu_agent_unit_is_systemd_here() && mu_agent_gates_set(&systemd->gates, permits, count)) {
        systemd->reload_asked++;
        if (bus_connect(systemd) == 0) {
            reload_soon(systemd);
        }
    }
}

void
mu_agent_systemd_stopping(struct mu_agent_systemd *systemd)
{
    systemd->is_stopping = true;
    releases_flush(systemd);
}

void
mu_agent_systemd_free(struct mu_agent_systemd *systemd)
{
    if (systemd) {
        mu_agent_gates_clear(&systemd->gates);
        mu_assert(!systemd->ops);
        releases_flush(systemd);
        mu_loop_timer_disarm(&systemd->timer);
        bus_close(systemd);
        free(systemd);
    }
}
