/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agent ocf:muster:drbd and its fence-peer handler; see muster-drbd(7).
 *
 * An instance is started while its minor exists, so that a node without a usable disk can report
 * the remedy. A probe, a demotion or a stop never fails because of a parameter or of musterd. */

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <syslog.h>

#include "agents/drbd/instance.h"
#include "agents/exit_reason.h"
#include "agents/metadata.h"
#include "base/array.h"
#include "base/value.h"
#include "sys/clock.h"
#include "sys/file_io.h"

enum { ARENA_SIZE = 1 << 28, FILE_SIZE_MAX = 8192, DEFAULT_TIMEOUT_MS = 60000, RETRY_MS = 200 };

/* drbdadm abandons a handler after 600 s. The watcher continues where the handler has given up. */
enum { HANDLER_MS = 500000, PROMOTION_HANDLER_MS = 5000 };
enum { HANDLER_FAILED = 1, HANDLER_PEER_OUTDATED = 4 };

static int64_t deadline_ms;

static struct mu_metadata_parameter
parameter_get(size_t index)
{
    static const struct mu_metadata_parameter parameters[] = {
        {"resource", "string", .description = "The name of the DRBD resource.",
         .unique_group = "resource", .is_required = true},
        {"disk", "string", .description = "The backing device, or NODE=DEVICE for both nodes.",
         .is_required = true, .is_reloadable = true},
        {"minor", "integer", .description = "The number N of the device /dev/drbdN.",
         .is_required = true},
        {"port", "integer", .description = "The TCP port on both nodes.", .is_required = true},
        {"hosts", "string", .description = "NODE=ADDRESS for both nodes, separated by a space.",
         .is_required = true, .is_reloadable = true},
        {"secret", "string", .description = "The secret with which the nodes authenticate.",
         .is_required = true},
        {0},
    };

    return parameters[index];
}

static const struct mu_metadata metadata = {
    .name = "drbd",
    .summary = "Mirrors a disk between two nodes",
    .description =
        "Runs a DRBD 8.4 device as a promotable clone, and promotes only a copy that has "
        "every acknowledged write. See muster-drbd(7).",
    .get_parameter = parameter_get,
    .actions =
        (const struct mu_metadata_action[]){
            {"start", 120, 0, NULL},
            {"stop", 120, 0, NULL},
            {"promote", 120, 0, NULL},
            {"demote", 120, 0, NULL},
            {"monitor", 60, 10, "Promoted"},
            {"monitor", 60, 11, "Unpromoted"},
            {"reload-agent", 120, 0, NULL},
            {"validate-all", 20, 0, NULL},
            {0},
        },
};

static int
error_report(const struct mu_drbd_instance *instance, int code)
{
    return exit_reason_print(code, "%s", instance->device.error.text);
}

/* Returns false if no time is left for another attempt. */
static bool
retry_wait(struct mu_drbd_instance *instance)
{
    mu_drbd_instance_log_error(instance);
    mu_arena_reset(instance->device.arena);
    (void)poll(NULL, 0, RETRY_MS);
    return mu_clock_now().ms < deadline_ms;
}

/* A watcher that hangs must not fail the action. */
static bool
lock_acquire(struct mu_drbd_instance *instance)
{
    const int64_t timeout_ms = (deadline_ms - mu_clock_now().ms) / 4;

    if (mu_drbd_instance_lock(instance, MU_DRBD_LOCK_STEP, timeout_ms)) {
        return true;
    }
    mu_drbd_instance_stop_watcher(instance);
    return mu_drbd_instance_lock(instance, MU_DRBD_LOCK_STEP, timeout_ms);
}

/* Releases the disk and the connection if the parameters no longer name them. */
static bool
obsolete_release(struct mu_drbd_device *device)
{
    const struct mu_drbd_params *params = &device->params;
    const struct mu_ip *addresses[] = {&params->address, &params->peer_address};
    struct mu_arena *arena = device->arena;
    char *file = mu_arena_new(arena, char, FILE_SIZE_MAX + 1);

    (void)mu_file_read(mu_drbd_device_path(device, "res"), 0, file, FILE_SIZE_MAX);
    for (size_t i = 0; i < MU_COUNT(addresses); i++) {
        if (!strstr(file, mu_drbd_params_format_endpoint(arena, addresses[i], params->port, ' ')) &&
            !mu_drbd_device_disconnect(device)) {
            return false;
        }
    }
    return mu_drbd_device_read(device).disk == MU_DRBD_DISKLESS ||
           strstr(file, mu_text_make(arena, "\"%s\"", params->disk)) ||
           mu_drbd_device_command(device, "detach", NULL);
}

/* Also reloads. */
static int
start(struct mu_drbd_instance *instance)
{
    struct mu_drbd_device *device = &instance->device;

    if (mu_value_number(getenv("OCF_RESKEY_CRM_meta_promoted_max"), 0) != 1 ||
        mu_value_bool(getenv("OCF_RESKEY_CRM_meta_globally_unique"), false)) {
        return exit_reason_print(OCF_ERR_CONFIGURED,
                                 "the agent needs a clone with promotable=true, "
                                 "promoted-max=1 and globally-unique=false");
    }
    if (!mu_drbd_device_load_module(device) || !lock_acquire(instance)) {
        return error_report(instance, OCF_ERR_INSTALLED);
    }
    mu_drbd_instance_stop_watcher(instance);
    if (!obsolete_release(device) || !mu_drbd_device_create(device) ||
        (mu_drbd_device_read(device).disk == MU_DRBD_DISKLESS &&
         !mu_drbd_instance_reset(instance))) {
        return error_report(instance, OCF_ERR_GENERIC);
    }
    /* Otherwise the error would appear only in a failover, when the kernel needs the handler. */
    if (!MU_DRBD_RUN(device, "drbdadm", "sh-minor", device->params.resource)) {
        return exit_reason_print(OCF_ERR_INSTALLED,
                                 "%s; correct /etc/drbd.conf, which must include drbd.d/*.res",
                                 device->error.text);
    }
    if (!mu_drbd_device_attach(device)) {
        mu_drbd_instance_log_error(instance);
    } else if (!mu_drbd_device_connect(device, false)) {
        return error_report(instance, OCF_ERR_GENERIC);
    }
    mu_drbd_instance_reconcile(instance);
    return mu_drbd_instance_start_watcher(instance) ? OCF_SUCCESS
                                                    : error_report(instance, OCF_ERR_GENERIC);
}

static int
stop(struct mu_drbd_instance *instance)
{
    if (!instance->device.params.resource) {
        return OCF_SUCCESS;
    }
    (void)lock_acquire(instance);
    mu_drbd_instance_stop_watcher(instance);
    (void)mu_drbd_instance_publish(instance, &(struct mu_drbd_summary){0});
    while (!mu_drbd_device_remove(&instance->device)) {
        if (!retry_wait(instance)) {
            return error_report(instance, OCF_ERR_GENERIC);
        }
    }
    (void)mu_drbd_instance_reset(instance);
    return OCF_SUCCESS;
}

/* Returns a negative number if another attempt might succeed. */
static int
promotion_attempt(struct mu_drbd_instance *instance, bool *is_stored)
{
    const struct mu_drbd_facts *facts = &instance->facts;
    enum mu_drbd_verdict verdict;
    bool needs_force;

    if (!mu_drbd_instance_observe(instance)) {
        return -1;
    }
    verdict = mu_drbd_policy_check_promotion(facts);
    if (verdict == MU_DRBD_REFUSE) {
        mu_errbuf_set(
            &instance->device.error,
            "the copy on this node might lack acknowledged writes; see \"muster status\"");
        /* A crashed primary that has just returned first synchronizes its last writes. */
        return facts->state.peer_disk == MU_DRBD_UP_TO_DATE && facts->holders != MU_DRBD_OTHER &&
                       facts->state.disk != MU_DRBD_DISKLESS
                   ? -1
                   : OCF_ERR_GENERIC;
    }
    needs_force = mu_drbd_policy_needs_force(facts, *is_stored);
    if (verdict == MU_DRBD_PERMIT_IF_STORED && !(*is_stored && facts->holders == MU_DRBD_SELF)) {
        *is_stored = mu_drbd_cluster_store(&instance->cluster, MU_DRBD_SELF);
        if (!*is_stored) {
            return -1;
        }
    }
    return mu_drbd_device_command(&instance->device, "primary", needs_force ? "--force" : NULL)
               ? OCF_SUCCESS
               : -1;
}

static int
promote(struct mu_drbd_instance *instance)
{
    bool is_stored = false;
    int rc;

    if (!lock_acquire(instance)) {
        return error_report(instance, OCF_ERR_GENERIC);
    }
    do {
        rc = promotion_attempt(instance, &is_stored);
    } while (rc < 0 && retry_wait(instance));
    rc = rc == OCF_SUCCESS ? rc : error_report(instance, OCF_ERR_GENERIC);
    mu_drbd_instance_reconcile(instance);
    return rc;
}

static int
demote(struct mu_drbd_instance *instance)
{
    struct mu_drbd_device *device = &instance->device;
    const struct mu_drbd_state state = mu_drbd_device_read(device);
    const bool can_reconcile = state.exists && device->params.peer && lock_acquire(instance);

    /* Only a primary records the loss of a copy. */
    if (can_reconcile && !mu_drbd_state_is_in_sync(&state)) {
        mu_drbd_instance_reconcile(instance);
    }
    /* After an unmount, udev can have the device open for a moment. */
    while (mu_drbd_device_read(device).is_primary &&
           !mu_drbd_device_command(device, "secondary", NULL)) {
        if (!retry_wait(instance)) {
            return error_report(instance, OCF_ERR_GENERIC);
        }
    }
    if (can_reconcile) {
        mu_drbd_instance_reconcile(instance);
    }
    return OCF_SUCCESS;
}

static int
monitor(struct mu_drbd_instance *instance)
{
    const struct mu_drbd_state state = mu_drbd_device_read(&instance->device);
    const bool is_probe = mu_value_number(getenv("OCF_RESKEY_CRM_meta_interval"), 0) == 0;

    if (!state.exists) {
        return OCF_NOT_RUNNING;
    }
    if (instance->device.params.peer && lock_acquire(instance)) {
        instance->facts.manages_link = !is_probe;
        /* Without a score, the plan that follows a probe would demote a healthy primary. */
        if (is_probe || !mu_drbd_state_is_in_sync(&state)) {
            mu_drbd_instance_reconcile(instance);
        }
        if (!mu_drbd_instance_start_watcher(instance)) {
            return error_report(instance, state.is_primary ? OCF_DEGRADED_PROMOTED : OCF_DEGRADED);
        }
    }
    return state.is_primary ? OCF_PROMOTED : OCF_SUCCESS;
}

/* DRBD suspends writes until this succeeds. The cluster stores nothing while it lacks quorum. */
static int
peer_fence(struct mu_drbd_instance *instance)
{
    const struct mu_drbd_state state = mu_drbd_device_read(&instance->device);

    if (!state.exists) {
        return HANDLER_FAILED;
    }
    deadline_ms = mu_clock_now().ms + (state.is_primary ? HANDLER_MS : PROMOTION_HANDLER_MS);
    (void)mu_drbd_instance_lock(instance, MU_DRBD_LOCK_HANDLER, 0);
    do {
        enum mu_drbd_verdict verdict;

        if (!mu_drbd_cluster_read(&instance->cluster, &instance->facts)) {
            continue;
        }
        instance->facts.state = mu_drbd_device_read(&instance->device);
        verdict = mu_drbd_policy_check_fence(&instance->facts);
        if (verdict == MU_DRBD_REFUSE) {
            return HANDLER_FAILED;
        }
        if (verdict == MU_DRBD_PERMIT || mu_drbd_cluster_store(&instance->cluster, MU_DRBD_SELF)) {
            return HANDLER_PEER_OUTDATED;
        }
        /* Each attempt makes musterd review a configuration, while it is busy with a failure. */
        (void)poll(NULL, 0, 4 * RETRY_MS);
    } while (retry_wait(instance));
    return HANDLER_FAILED;
}

static const struct action {
    const char *name;
    int (*run)(struct mu_drbd_instance *);
    bool needs_params;
} actions[] = {
    {"start", start, true},       {"reload-agent", start, true}, {"promote", promote, true},
    {"validate-all", NULL, true}, {"monitor", monitor, false},   {"demote", demote, false},
    {"stop", stop, false},
};

static int
action_run(struct mu_drbd_instance *instance, const struct action *action, struct mu_arena *arena)
{
    const char *id = getenv("OCF_RESOURCE_INSTANCE");
    const char *node = getenv("OCF_RESKEY_CRM_meta_on_node");
    const struct mu_drbd_settings settings = {.id = id ? id : "drbd",
                                              .node = node ? node : "",
                                              .resource = getenv("OCF_RESKEY_resource"),
                                              .disk = getenv("OCF_RESKEY_disk"),
                                              .minor = getenv("OCF_RESKEY_minor"),
                                              .port = getenv("OCF_RESKEY_port"),
                                              .hosts = getenv("OCF_RESKEY_hosts"),
                                              .secret = getenv("OCF_RESKEY_secret")};
    const int64_t timeout_ms =
        mu_value_number(getenv("OCF_RESKEY_CRM_meta_timeout"), DEFAULT_TIMEOUT_MS);
    struct mu_drbd_device *device = &instance->device;

    deadline_ms = mu_clock_now().ms + timeout_ms / 4 * 3;
    if (!mu_drbd_params_parse(arena, &settings, &device->params, &device->error) &&
        action->needs_params) {
        return error_report(instance, OCF_ERR_CONFIGURED);
    }
    if (!action->run) {
        return OCF_SUCCESS;
    }
    if (action->needs_params && !device->params.peer) {
        return exit_reason_print(OCF_ERR_INSTALLED,
                                 "parameter hosts lacks node \"%s\"; limit the clone to its hosts",
                                 settings.node);
    }
    return action->run(instance);
}

int
main(int argc, char **argv)
{
    static struct mu_arena lasting;
    static struct mu_arena scratch;
    static struct mu_drbd_instance instance = {
        .device.arena = &scratch, .cluster.device = &instance.device, .state_fd = -1};
    const char *name = argc == 2 ? argv[1] : "";
    const struct action *action =
        MU_FIND(one, actions, MU_COUNT(actions), mu_text_equal(one->name, name));

    mu_arena_init(&lasting, ARENA_SIZE);
    mu_arena_init(&scratch, ARENA_SIZE);
    openlog("muster-drbd", LOG_PID, LOG_DAEMON);
    (void)signal(SIGPIPE, SIG_IGN);
    if (action) {
        return action_run(&instance, action, &lasting);
    }
    if (argc == 4 && mu_text_equal(argv[1], "fence-peer")) {
        instance.device.params =
            (struct mu_drbd_params){.id = argv[2],
                                    .node = argv[3],
                                    .resource = getenv("DRBD_RESOURCE"),
                                    .minor = (int)mu_value_number(getenv("DRBD_MINOR"), -1)};
        return peer_fence(&instance);
    }
    if (mu_text_equal(name, "meta-data")) {
        mu_metadata_print(&metadata, stdout);
        return OCF_SUCCESS;
    }
    (void)fputs(
        "usage: drbd start|stop|promote|demote|monitor|reload-agent|validate-all|meta-data\n",
        stderr);
    /* The kernel would take OCF_ERR_UNIMPLEMENTED from a handler as a success. */
    return argc > 2 ? HANDLER_FAILED : OCF_ERR_UNIMPLEMENTED;
}
