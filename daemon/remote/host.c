/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/remote/host.h"

#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/exec/exec.h"
#include "daemon/job/remote_worker.h"
#include "daemon/remote/addresses.h"
#include "daemon/remote/binding.h"
#include "daemon/remote/keys.h"
#include "daemon/remote/lease.h"
#include "daemon/remote/listener.h"
#include "daemon/remote/relay.h"
#include "daemon/services/notify.h"
#include "daemon/services/startup.h"
#include "daemon/services/unit_job.h"
#include "sys/clock.h"
#include "sys/log.h"

enum { TRIM_DELAY_MS = 5000 };

static const char program[] = "muster-remoted";

struct host {
    const struct mu_remoted_config *config;
    struct mu_loop *loop;
    struct mu_remote *server;
    struct mu_exec *exec;
    struct mu_remoted_listener *listener;
    struct mu_remoted_relay *relay;
    struct mu_remote_worker *worker;
    struct mu_remoted_addresses *addresses;
    struct mu_remoted_lease lease;
    struct mu_remoted_binding binding;
    struct mu_notify notify;
    struct mu_loop_timer deadline;
    struct mu_loop_timer trim;
    char boot_id[MU_MACHINE_BOOT_ID_SIZE];
    struct mu_instant now; /* Of the newest event, on the clock of leases. */
    bool is_stepping;
    bool is_connected; /* As last reported to systemd. */
    bool is_stopping;
    int exit_code;
};

static void
host_exit(struct host *host, int exit_code)
{
    mu_remoted_lease_await_close(&host->lease);
    /* At the end of a shutdown, systemd would prolong the timeout of a watchdog that is free. */
    if (exit_code != MU_REMOTED_EXIT_OK && mu_remoted_lease_is_watchdog_running(&host->lease)) {
        mu_log(MU_TRACE_ERROR, "self-fencing: waiting for the watchdog to reset this node");
        return;
    }
    host->exit_code = exit_code;
    mu_loop_stop(host->loop);
}

static void
executor_attach(struct host *host, const struct mu_link_take *take)
{
    mu_exec_node_set(host->exec, take->node, take->node_id);
    mu_remoted_relay_on_connected(host->relay);
    mu_remoted_addresses_on_connected(host->addresses);
    mu_remote_worker_clear_inbox(host->worker);
    mu_notify_status(&host->notify, "node \"%s\", connected to \"%s\"", take->node, take->executor);
    host->is_connected = true;
}

static void
effect_perform(struct host *host, const struct mu_remote_effect *effect)
{
    switch (effect->type) {
    case MU_REMOTE_EFFECT_SEND:
        mu_remoted_listener_send(host->listener, &effect->link);
        break;
    case MU_REMOTE_EFFECT_CLOSE:
        mu_remoted_listener_close_peer(host->listener, effect->link.id);
        break;
    case MU_REMOTE_EFFECT_EXEC:
        mu_exec_watchdog_set(host->exec, mu_remoted_lease_is_watchdog_running(&host->lease));
        mu_exec_start(host->exec, &effect->exec);
        break;
    case MU_REMOTE_EFFECT_KILL:
        mu_exec_kill(host->exec, effect->kill_exec_id);
        break;
    case MU_REMOTE_EFFECT_BIND:
        mu_remoted_binding_store(&host->binding, effect->text);
        break;
    case MU_REMOTE_EFFECT_TAKEN:
        executor_attach(host, &effect->taken);
        break;
    case MU_REMOTE_EFFECT_JOB:
        if (!mu_remoted_addresses_receive(host->addresses, effect->call.bytes)) {
            mu_remote_worker_receive(host->worker, effect->call.bytes);
        }
        break;
    case MU_REMOTE_EFFECT_ANSWER:
        mu_remoted_relay_receive(host->relay, &effect->call);
        break;
    case MU_REMOTE_EFFECT_REMEMBER:
    case MU_REMOTE_EFFECT_WATCHDOG_OPEN:
    case MU_REMOTE_EFFECT_WATCHDOG_FEED:
    case MU_REMOTE_EFFECT_WATCHDOG_STOP:
    case MU_REMOTE_EFFECT_WATCHDOG_CLOSE:
    case MU_REMOTE_EFFECT_RESET:
        mu_remoted_lease_perform_effect(&host->lease, effect);
        break;
    case MU_REMOTE_EFFECT_TRACE:
        mu_log(effect->trace.level, "%s", effect->trace.text);
        break;
    case MU_REMOTE_EFFECT_EXIT:
        host_exit(host, effect->exit_code);
        break;
    }
}

/* Events have the clock that NTP does not slew, and timers the loop's. */
static void
timers_arm(struct host *host)
{
    struct mu_instant deadline = mu_remote_deadline(host->server);
    struct mu_instant now = mu_clock_now();

    mu_loop_timer_arm(&host->deadline,
                      deadline.ms == INT64_MAX
                          ? deadline
                          : mu_instant_after(now, deadline.ms - mu_clock_unslewed().ms + 1));
    if (host->trim.deadline.ms == INT64_MAX) {
        mu_loop_timer_arm(&host->trim, mu_instant_after(now, TRIM_DELAY_MS));
    }
}

static void
host_step(void *user, struct mu_remote_event *event)
{
    struct host *host = user;
    struct mu_instant now = mu_clock_unslewed();
    struct mu_remote_effects effects;

    mu_assert(!host->is_stepping);
    host->now = now.ms > host->now.ms ? now : host->now;
    event->now = host->now;
    if (event->type == MU_REMOTE_EVENT_OPENED) {
        event->link.is_unbound = mu_remoted_binding_is_deleted(&host->binding);
    }
    host->is_stepping = true;
    mu_remote_handle_event(host->server, event, &effects);
    for (uint32_t i = 0; i < effects.count; i++) {
        effect_perform(host, &effects.items[i]);
    }
    host->is_stepping = false;
    mu_notify_set_pause(&host->notify, mu_remote_get_pause_ms(host->server));
    if (host->is_connected && !mu_remote_is_connected(host->server)) {
        host->is_connected = false;
        mu_remoted_relay_on_disconnected(host->relay);
        mu_notify_status(&host->notify, "waiting for the cluster");
    }
    timers_arm(host);
}

static void
on_deadline(void *user)
{
    host_step(user, &(struct mu_remote_event){.type = MU_REMOTE_EVENT_TIMER});
}

static void
on_malloc_trim(void *user)
{
    (void)user;
    (void)malloc_trim(0);
}

static void
on_job_payload(void *user, struct mu_span payload)
{
    host_step(user, &(struct mu_remote_event){.type = MU_REMOTE_EVENT_JOB, .call.bytes = payload});
}

static char *
on_new_key(void *user, const char *text)
{
    const struct host *host = user;

    return mu_remoted_keys_replace(host->config->key_path, text);
}

static void
on_jobs_busy(void *user, bool is_busy)
{
    host_step(user, &(struct mu_remote_event){.type = MU_REMOTE_EVENT_JOBS_BUSY,
                                              .is_jobs_busy = is_busy});
}

static const char *
on_watchdog_test_check(void *user)
{
    return mu_remote_check_watchdog_test(((const struct host *)user)->server);
}

static int64_t
on_watchdog_query(void *user)
{
    return mu_remote_get_watchdog_pause_ms(((const struct host *)user)->server);
}

static void
on_watchdog_test_start(void *user)
{
    host_step(user, &(struct mu_remote_event){.type = MU_REMOTE_EVENT_TEST});
}

static void
on_op_result(void *user, const struct mu_exec_result *result)
{
    host_step(user,
              &(struct mu_remote_event){.type = MU_REMOTE_EVENT_OP_RESULT, .op_result = *result});
}

static void
on_resource_changed(void *user, const char *resource)
{
    host_step(user,
              &(struct mu_remote_event){.type = MU_REMOTE_EVENT_CHECK, .check_resource = resource});
}

static void
on_signal(void *user, int number)
{
    struct host *host = user;

    if (host->is_stopping) {
        return;
    }
    host->is_stopping = true;
    mu_notify_stopping(&host->notify);
    if (number == SIGTERM && mu_unit_job_is_restart()) {
        mu_log(MU_TRACE_INFO, "systemd is restarting %s; resources keep running", program);
        host_exit(host, MU_REMOTED_EXIT_OK);
        return;
    }
    mu_log(MU_TRACE_INFO, "received signal %d; shutting down", number);
    mu_exec_stopping(host->exec);
    host_step(host, &(struct mu_remote_event){.type = MU_REMOTE_EVENT_SHUTDOWN});
}

/* The lock is that of musterd, and lasts until the process ends. */
static int
directories_open(const struct mu_settings *settings, struct mu_errbuf *err)
{
    int error = mu_startup_make_directories(settings, err);
    int fd = error ? -1 : open(settings->state_folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (error || (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0)) {
        return error;
    }
    if (errno == EWOULDBLOCK) {
        mu_errbuf_set(err, "musterd or another %s is running on this node", program);
        return -EBUSY;
    }
    error = -errno;
    mu_errbuf_set(err, "cannot lock directory \"%s\": %s", settings->state_folder,
                  strerror(-error));
    return error;
}

static int
lease_open(struct host *host, struct mu_errbuf *err)
{
    const struct mu_remoted_lease_config config = {
        .loop = host->loop,
        .run_directory = host->config->settings.run_folder,
        .state_directory = host->config->settings.state_folder,
        .boot_id = host->boot_id,
        .settings_path = host->config->settings_path,
        .is_first_process = host->config->is_first_process,
        .step = host_step,
        .user = host};
    int error = mu_startup_read_boot_id(host->boot_id, err);

    error = error ? error : directories_open(&host->config->settings, err);
    return error ? error : mu_remoted_lease_open(&host->lease, &config, err);
}

static int
subsystems_open(struct host *host, struct mu_errbuf *err)
{
    const struct mu_settings *settings = &host->config->settings;
    const struct mu_exec_config exec = {
        .loop = host->loop, .function = on_op_result, .changed = on_resource_changed, .user = host};
    const struct mu_remoted_listener_config listener = {.loop = host->loop,
                                                        .address = settings->remote_address,
                                                        .port = settings->remote_port,
                                                        .key_path = host->config->key_path,
                                                        .step = host_step,
                                                        .user = host};
    struct mu_remote_memory memory;
    const struct mu_remoted_relay_config relay = {
        .loop = host->loop,
        .run_directory = settings->run_folder,
        .is_awaited = mu_remoted_lease_restore(&host->lease, &memory) && memory.is_holding,
        .step = host_step,
        .user = host};
    int error = mu_remoted_listener_new(&listener, &host->listener, err);

    error = error ? error : mu_startup_open_agent_runner(settings, &exec, &host->exec, err);
    error = error ? error : mu_remoted_relay_new(&relay, &host->relay, err);
    if (!error && (mu_loop_signal_add(host->loop, SIGTERM, on_signal, host) < 0 ||
                   mu_loop_signal_add(host->loop, SIGINT, on_signal, host) < 0)) {
        mu_errbuf_set(err, "cannot install signal handlers");
        error = -ENOMEM;
    }
    return error;
}

static void
server_boot(struct host *host)
{
    struct mu_remote_memory memory;
    struct mu_remote_event event = {
        .type = MU_REMOTE_EVENT_BOOT,
        .boot = {.boot_id = host->boot_id,
                 .machine_id = mu_machine_read_id(),
                 .incarnation = mu_startup_generate_incarnation(),
                 .processors = mu_startup_count_processors(),
                 .release = PACKAGE_VERSION,
                 .cluster = host->binding.cluster,
                 .binding_path = host->binding.path,
                 .memory = mu_remoted_lease_restore(&host->lease, &memory) ? &memory : NULL}};
    const char **moved = mu_startup_list_moved_resources(host->exec, &event.boot.moved_count);

    event.boot.moved = moved;
    mu_remoted_binding_load(&host->binding, host->config->settings.state_folder);
    host->server = mu_remote_new();
    host_step(host, &event);
    free(moved);
}

static void
host_serve(struct host *host)
{
    const struct mu_settings *settings = &host->config->settings;

    mu_log_with(MU_TRACE_INFO, &(struct mu_log_fields){.kind = MU_LOG_DAEMON_STARTED},
                "%s %s listening on port %u", program, PACKAGE_VERSION,
                (unsigned)settings->remote_port);
    mu_startup_write_pid(settings, program);
    host->worker = mu_remote_worker_new(
        &(struct mu_remote_worker_config){.loop = host->loop,
                                          .state_directory = settings->state_folder,
                                          .exec = mu_exec_get_config(host->exec),
                                          .send = on_job_payload,
                                          .busy = on_jobs_busy,
                                          .replace_key = on_new_key,
                                          .check_test = on_watchdog_test_check,
                                          .start_test = on_watchdog_test_start,
                                          .get_watchdog_pause_ms = on_watchdog_query,
                                          .user = host});
    host->addresses = mu_remoted_addresses_new(&(struct mu_remoted_addresses_config){
        host->loop, on_job_payload, on_resource_changed, host});
    server_boot(host);
    mu_notify_ready(&host->notify);
    mu_notify_status(&host->notify, "waiting for the cluster");
    mu_loop_run(host->loop);
    mu_startup_remove_pid(settings, program);
    mu_log_with(MU_TRACE_INFO, &(struct mu_log_fields){.kind = MU_LOG_DAEMON_STOPPED},
                "%s exiting with status %d", program, host->exit_code);
}

int
mu_remoted_host_run(const struct mu_remoted_config *config)
{
    static struct host host;
    struct mu_errbuf err = {.text = "out of memory"};
    int error;

    host.config = config;
    host.loop = mu_loop_new();
    error = host.loop ? lease_open(&host, &err) : -ENOMEM;
    if (config->has_invalid_settings &&
        (error || !mu_remoted_lease_is_watchdog_running(&host.lease))) {
        return MU_REMOTED_EXIT_USAGE;
    }
    error = error ? error : subsystems_open(&host, &err);
    if (error) {
        mu_log(MU_TRACE_ERROR, "%s", err.text);
        host.exit_code = error == -EBUSY ? MU_REMOTED_EXIT_BUSY : MU_REMOTED_EXIT_FAILED;
    } else {
        mu_loop_timer_init(&host.deadline, host.loop, on_deadline, &host);
        mu_loop_timer_init(&host.trim, host.loop, on_malloc_trim, &host);
        mu_notify_init(&host.notify, host.loop);
        host_serve(&host);
    }
    mu_remoted_addresses_free(host.addresses);
    mu_remote_worker_free(host.worker);
    mu_remoted_relay_free(host.relay);
    mu_remoted_listener_free(host.listener);
    if (host.exec) {
        mu_exec_free(host.exec);
    }
    mu_remote_free(host.server);
    return host.exit_code;
}
