/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/remote/lease.h"

#include <poll.h>
#include <sys/eventfd.h>

#include "base/text.h"
#include "daemon/guard/logger.h"
#include "sys/clock.h"

enum { FINISH_MS = 3000, RESET_PAUSE_MS = 5000 };

static void
timer_arm(struct mu_remoted_lease *lease)
{
    struct mu_instant due = mu_instant_min(lease->watchdog.stuck_due, lease->reset_due);

    due = mu_instant_min(due, lease->notes.test_due);
    mu_loop_timer_arm(&lease->timer, lease->fault[0] ? mu_clock_now() : due);
}

static void
watchdog_status_report(struct mu_remoted_lease *lease, const struct mu_guard_watchdog *answer)
{
    const char *name = lease->watchdog.device.name;
    const struct mu_link_watchdog report = {name, mu_guard_watchdog_timing_name(answer->timing),
                                            lease->notes.last_test};
    struct mu_remote_event event = {
        .type = MU_REMOTE_EVENT_WATCHDOG,
        .watchdog = {.timeout_ms = answer->timeout_ms,
                     .fault = answer->fault,
                     .late_ms = mu_guard_watchdog_firing_ms(answer->timeout_ms, answer->timing) -
                                answer->timeout_ms,
                     .is_refused = *name && mu_text_equal(name, lease->notes.refused),
                     .report = &report}};

    lease->config.step(lease->config.user, &event);
}

/* A test whose device has not opened is recorded too: the close ends it as interrupted. */
static void
watchdog_open_finish(struct mu_remoted_lease *lease, struct mu_guard_watchdog *answer)
{
    const char *name = lease->watchdog.device.name;

    if (lease->is_test) {
        mu_guardd_notes_start_test(&lease->notes, name, answer->timeout_ms, mu_clock_now());
    }
    mu_guardd_notes_get_tested_timing(&lease->notes, name, answer);
    watchdog_status_report(lease, answer);
}

static void
on_watchdog_timer(void *user)
{
    struct mu_remoted_lease *lease = user;
    struct mu_remote_event event = {.type = MU_REMOTE_EVENT_WATCHDOG};
    struct mu_guard_watchdog answer;
    char fault[sizeof(lease->fault)];

    (void)mu_guardd_log_write_pending();
    if (mu_instant_is_due(lease->reset_due, mu_clock_now())) {
        lease->reset_due = MU_INSTANT_NEVER;
        mu_guardd_watchdog_reset_node(&lease->watchdog, MU_GUARD_REBOOT);
    }
    if (lease->fault[0]) {
        memcpy(fault, lease->fault, sizeof(fault));
        lease->fault[0] = '\0';
        event.watchdog = (struct mu_remote_watchdog){.fault = fault};
        lease->config.step(lease->config.user, &event);
    }
    if (mu_guardd_watchdog_poll(&lease->watchdog, mu_clock_now(), &answer)) {
        watchdog_open_finish(lease, &answer);
    }
    answer = (struct mu_guard_watchdog){
        .fault = lease->has_watchdog ? mu_guardd_notes_poll_and_save(&lease->notes, mu_clock_now())
                                     : NULL};
    if (answer.fault) {
        watchdog_status_report(lease, &answer);
    }
    timer_arm(lease);
}

static void
on_worker_done(void *user, int fd, int events)
{
    eventfd_t count;

    (void)events;
    (void)eventfd_read(fd, &count);
    on_watchdog_timer(user);
}

int
mu_remoted_lease_open(struct mu_remoted_lease *lease, const struct mu_remoted_lease_config *config,
                      struct mu_errbuf *err)
{
    char directory[MU_GUARD_PATH_SIZE + 16];
    int error;

    lease->config = *config;
    lease->reset_due = lease->notes.test_due = MU_INSTANT_NEVER;
    mu_loop_timer_init(&lease->timer, config->loop, on_watchdog_timer, lease);
    (void)mu_text_format(directory, sizeof(directory), "%s/remoted", config->run_directory);
    error = mu_guardd_memory_open(directory, config->boot_id, &lease->memory, err);
    if (error) {
        return error;
    }
    error = mu_loop_fd_add_with(config->loop, &(struct mu_loop_watch){.fd = mu_guardd_worker_fd(),
                                                                      .events = POLLIN,
                                                                      .priority = MU_LOOP_HIGH,
                                                                      .function = on_worker_done,
                                                                      .user = lease});
    if (error) {
        mu_errbuf_set(err, "cannot wait for the watchdog's thread: %s", strerror(-error));
    }
    return error;
}

/* The terms take the place of the guard's lease id. */
bool
mu_remoted_lease_restore(const struct mu_remoted_lease *lease, struct mu_remote_memory *ret_memory)
{
    struct mu_guard_memory kept;
    bool is_known = mu_guardd_memory_get_lease(lease->memory, &kept);

    *ret_memory =
        (struct mu_remote_memory){.terms = {.lease_ms = (int64_t)(kept.lease_id >> 32),
                                            .watchdog_ms = (int64_t)(kept.lease_id & UINT32_MAX)},
                                  .lease_end_ms = kept.deadline_ms,
                                  .is_holding = kept.is_holding};
    /* A container that is started again keeps its files, and has the boot id of its host. */
    if (lease->config.is_first_process && kept.lease_id == 0) {
        ret_memory->is_holding = false;
    }
    return is_known;
}

static void
state_save(const struct mu_remoted_lease *lease, const struct mu_remote_memory *memory)
{
    const struct mu_guard_memory kept = {.lease_id = (uint64_t)memory->terms.lease_ms << 32 |
                                                     (uint32_t)memory->terms.watchdog_ms,
                                         .deadline_ms = memory->lease_end_ms,
                                         .is_holding = memory->is_holding};

    mu_guardd_memory_set_lease(lease->memory, &kept);
}

static void
node_reset(struct mu_remoted_lease *lease)
{
    struct mu_remote_memory memory;

    (void)mu_remoted_lease_restore(lease, &memory);
    mu_guardd_watchdog_reset_node(&lease->watchdog, MU_GUARD_REBOOT);
    lease->reset_due = mu_instant_after(mu_clock_now(), memory.terms.watchdog_ms + RESET_PAUSE_MS);
}

void
mu_remoted_lease_perform_effect(struct mu_remoted_lease *lease,
                                const struct mu_remote_effect *effect)
{
    struct mu_guardd_watchdog *watchdog = &lease->watchdog;
    const char *fault = NULL;

    if (effect->type == MU_REMOTE_EFFECT_REMEMBER) {
        state_save(lease, &effect->memory);
        return;
    }
    if (!lease->has_watchdog) {
        mu_guardd_watchdog_init(watchdog,
                                &(struct mu_guardd_choice){.config = lease->config.settings_path},
                                &lease->memory->trail);
        mu_guardd_notes_read(&lease->notes, lease->config.state_directory);
        mu_guardd_notes_review_last_boot(&lease->notes, lease->config.boot_id);
        lease->has_watchdog = true;
    }
    if (effect->type == MU_REMOTE_EFFECT_WATCHDOG_OPEN) {
        struct mu_guardd_open request = {.timeout_ms = effect->watchdog.timeout_ms,
                                         .is_running = effect->watchdog.is_running};

        lease->is_test = effect->watchdog.is_test;
        if (!lease->is_test) {
            memcpy(request.refused, lease->notes.refused, sizeof(request.refused));
        }
        mu_guardd_watchdog_open(watchdog, &request);
    } else if (effect->type == MU_REMOTE_EFFECT_WATCHDOG_FEED) {
        fault = mu_guardd_watchdog_feed(watchdog);
    } else if (effect->type == MU_REMOTE_EFFECT_WATCHDOG_STOP) {
        fault = mu_guardd_watchdog_stop(watchdog);
    } else if (effect->type == MU_REMOTE_EFFECT_WATCHDOG_CLOSE) {
        mu_guardd_watchdog_close(watchdog);
        mu_guardd_notes_cancel_test(&lease->notes);
    } else {
        node_reset(lease);
    }
    if (fault) {
        (void)mu_text_format(lease->fault, sizeof(lease->fault), "%s", fault);
    }
    timer_arm(lease);
}

bool
mu_remoted_lease_is_watchdog_running(const struct mu_remoted_lease *lease)
{
    return atomic_load(&lease->memory->trail.is_running) != 0;
}

void
mu_remoted_lease_await_close(struct mu_remoted_lease *lease)
{
    struct mu_guard_watchdog answer;

    /* The reset after an unfinished record would count as a pass. */
    if (lease->is_test) {
        mu_guardd_watchdog_close(&lease->watchdog);
        mu_guardd_notes_cancel_test(&lease->notes);
        mu_guardd_notes_flush(&lease->notes, mu_clock_unslewed().ms + FINISH_MS);
    }
    if (lease->watchdog.must_close &&
        mu_guardd_worker_wait(&lease->watchdog.worker, mu_clock_unslewed().ms + FINISH_MS)) {
        (void)mu_guardd_watchdog_poll(&lease->watchdog, mu_clock_now(), &answer);
    }
}
