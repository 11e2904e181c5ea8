/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Watchdog: decides when the device is opened, fed, stopped and closed.
 *
 * Invariant: outside a test it runs only while the node is bound and holds work, and its
 * timeout changes only while no lease depends on it. */

#include "base/text.h"
#include "guard/guard_private.h"

static const int64_t RETRY_MS = 5000;
/* The last keepalive under a lease is planned so much early, because timers are late. */
static const int64_t EARLY_MS = 25;
/* After a late keepalive, a lease that covers it is awaited for so long. */
static const int64_t COVER_MS = 200;
static const int64_t TEST_TIMEOUT_MS = 3000;

static void
device_open(struct mu_guard *guard, int64_t timeout_ms, bool is_running)
{
    struct mu_guard_effect *effect = mu_guard_add_effect(guard, MU_GUARD_EFFECT_OPEN);

    effect->open.timeout_ms = timeout_ms;
    effect->open.is_running = is_running;
    guard->device.state = MU_GUARD_OPENING;
    guard->device.asked_ms = timeout_ms;
    guard->device.is_running = is_running;
}

static void
device_close(struct mu_guard *guard)
{
    (void)mu_guard_add_effect(guard, MU_GUARD_EFFECT_CLOSE);
    guard->device.is_running = false;
    if (guard->device.state != MU_GUARD_BROKEN) {
        guard->device.state = MU_GUARD_CLOSED;
    }
}

static void
device_feed(struct mu_guard *guard)
{
    (void)mu_guard_add_effect(guard, MU_GUARD_EFFECT_FEED);
    guard->device.is_feeding = true;
    guard->device.fed_ms = guard->now_ms;
    guard->device.fed_deadline_ms = guard->memory.deadline_ms;
}

/* The former process might have ended between a release and the stop of the watchdog. */
void
mu_guard_watchdog_boot(struct mu_guard *guard)
{
    if (mu_guard_is_armed(guard)) {
        device_open(guard, guard->arming.asked_ms, mu_guard_needs_watchdog(guard));
    } else {
        device_close(guard);
    }
}

void
mu_guard_watchdog_handle_opened(struct mu_guard *guard, const struct mu_guard_watchdog *answer)
{
    struct mu_guard_device *device = &guard->device;
    const char *fault = answer->fault;

    if (!fault && (answer->timeout_ms <= 0 || answer->timeout_ms > MU_GUARD_OUTAGE_MS_MAX)) {
        fault = "the watchdog reports no usable timeout; use another device, such as softdog";
    }
    device->is_feeding = false;
    if (!fault) {
        device->state = MU_GUARD_OPEN;
        device->timeout_ms = answer->timeout_ms;
        device->timing = answer->timing;
        device->is_unkept = answer->is_unkept;
        device->fault[0] = '\0';
        return;
    }
    if (!mu_text_equal(device->fault, fault)) {
        mu_guard_trace(guard, MU_TRACE_ERROR, "cannot arm this node: %s", fault);
    }
    if (device->test == MU_GUARD_TEST_WANTED) {
        mu_guard_add_effect(guard, MU_GUARD_EFFECT_TEST)->text =
            mu_arena_strdup(&guard->scratch, fault);
    }
    (void)mu_text_format(device->fault, sizeof(device->fault), "%s", fault);
    device->state = MU_GUARD_BROKEN;
    device->retry_ms = guard->now_ms + RETRY_MS;
    device->test = MU_GUARD_NO_TEST;
    if (!mu_guard_needs_watchdog(guard)) {
        device_close(guard);
    }
}

/* The process can stall between its decision and the keepalive, or the driver can block. The
 * watchdog would then outlast the lease, and a second stall would go unnoticed. */
void
mu_guard_watchdog_handle_fed(struct mu_guard *guard)
{
    struct mu_guard_device *device = &guard->device;
    int64_t late_ms = guard->now_ms + device->timeout_ms - device->fed_deadline_ms;

    device->is_feeding = false;
    device->is_running = true;
    if (device->test == MU_GUARD_TEST_WANTED) {
        device->test = MU_GUARD_TESTING;
        mu_guard_add_effect(guard, MU_GUARD_EFFECT_TEST)->text = NULL;
    } else if (mu_guard_needs_watchdog(guard) && late_ms > MU_GUARD_LATE_MS) {
        device->late_fed_ms = guard->now_ms;
        mu_guard_holder_renew_now(guard);
    }
}

void
mu_guard_watchdog_check_late_feed(struct mu_guard *guard)
{
    struct mu_guard_device *device = &guard->device;
    int64_t late_ms = device->late_fed_ms + device->timeout_ms - guard->memory.deadline_ms;

    if (!mu_guard_needs_watchdog(guard) || late_ms <= MU_GUARD_LATE_MS) {
        device->late_fed_ms = 0;
    } else if (device->late_fed_ms != 0 && guard->now_ms >= device->late_fed_ms + COVER_MS) {
        mu_guard_reset_node(
            guard, guard->policy.action,
            mu_text_make(&guard->scratch,
                         "a keepalive took %lld ms and the lease was not renewed, so "
                         "the watchdog would have fired %lld ms after its end",
                         (long long)(device->late_fed_ms - device->fed_ms), (long long)late_ms));
    }
}

void
mu_guard_watchdog_test(struct mu_guard *guard)
{
    const char *refusal = NULL;

    if (guard->memory.is_holding || guard->policy.work == MU_GUARD_WORK_SOME) {
        refusal = "this node runs resources or jobs; put it in standby first";
    } else if (guard->policy.is_connected && guard->policy.work != MU_GUARD_WORK_NONE) {
        refusal = "this node is not known to run nothing; wait until it has probed its resources";
    } else if (guard->device.test != MU_GUARD_NO_TEST) {
        refusal = "a watchdog test is in progress";
    }
    if (refusal) {
        mu_guard_add_effect(guard, MU_GUARD_EFFECT_TEST)->text = refusal;
        return;
    }
    guard->device.test = MU_GUARD_TEST_WANTED;
    guard->device.retry_ms = 0;
}

bool
mu_guard_watchdog_fires_by(const struct mu_guard *guard, int64_t deadline_ms)
{
    return guard->device.state == MU_GUARD_OPEN &&
           guard->now_ms + guard->device.timeout_ms <= deadline_ms;
}

/* Returns when the running watchdog is next fed under the present lease, or INT64_MAX. */
static int64_t
feed_due_ms(const struct mu_guard *guard)
{
    const struct mu_guard_device *device = &guard->device;
    int64_t last_ms = guard->memory.deadline_ms - device->timeout_ms - EARLY_MS;
    int64_t usual_ms = device->fed_ms + device->timeout_ms / 2;

    if (!mu_guard_watchdog_fires_by(guard, guard->memory.deadline_ms)) {
        return INT64_MAX;
    }
    if (!device->is_running || device->fed_deadline_ms != guard->memory.deadline_ms) {
        return guard->now_ms;
    }
    if (device->fed_ms >= last_ms) {
        return INT64_MAX;
    }
    return usual_ms < last_ms ? usual_ms : last_ms;
}

/* Returns the timeout with which the stopped device is to be open; 0: it is to be closed. */
static int64_t
wanted_timeout_ms(const struct mu_guard *guard)
{
    if (guard->arming.phase != MU_GUARD_FREE) {
        return guard->arming.asked_ms;
    }
    if (mu_guard_arming_is_wanted(guard)) {
        return mu_guard_arming_wanted_outage_ms(guard);
    }
    if (guard->device.test == MU_GUARD_NO_TEST) {
        return 0;
    }
    return guard->policy.terms.voters_count > 0 ? guard->policy.terms.outage_ms : TEST_TIMEOUT_MS;
}

void
mu_guard_watchdog_update_device(struct mu_guard *guard)
{
    struct mu_guard_device *device = &guard->device;
    int64_t timeout_ms = wanted_timeout_ms(guard);

    if (device->state == MU_GUARD_OPENING || device->test == MU_GUARD_TESTING) {
        return;
    }
    if (mu_guard_needs_watchdog(guard)) {
        if (feed_due_ms(guard) <= guard->now_ms) {
            device_feed(guard);
        }
        return;
    }
    if (device->state == MU_GUARD_BROKEN ? device->is_running
                                         : device->state == MU_GUARD_OPEN && timeout_ms == 0) {
        device_close(guard);
    } else if (device->is_running) {
        (void)mu_guard_add_effect(guard, MU_GUARD_EFFECT_STOP);
        device->is_running = false;
    }
    if (timeout_ms == 0 || (device->state == MU_GUARD_BROKEN && guard->now_ms < device->retry_ms)) {
        return;
    }
    if (device->state != MU_GUARD_OPEN || device->asked_ms != timeout_ms) {
        device_open(guard, timeout_ms, false);
    } else if (device->test == MU_GUARD_TEST_WANTED) {
        device_feed(guard);
    }
}

void
mu_guard_watchdog_close_on_exit(struct mu_guard *guard)
{
    if (!mu_guard_needs_watchdog(guard) && !guard->is_witness) {
        device_close(guard);
    }
}

int64_t
mu_guard_watchdog_due_ms(const struct mu_guard *guard)
{
    if (guard->device.late_fed_ms != 0) {
        return guard->device.late_fed_ms + COVER_MS;
    }
    return mu_guard_needs_watchdog(guard) ? feed_due_ms(guard) : INT64_MAX;
}
