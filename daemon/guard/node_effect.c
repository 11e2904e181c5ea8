/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Performs the effects of the node's guard. */

#include <string.h>

#include "base/text.h"
#include "daemon/guard/logger.h"
#include "daemon/guard/node_private.h"

/* The cause of a reset gets so long to reach the disk; the lease allows MU_GUARD_LATE_MS. */
static const int64_t LAST_WORDS_MS = 50;

static void
watchdog_open(struct mu_guardd_node *node, const struct mu_guard_effect *effect)
{
    struct mu_guardd_open request = {effect->open.timeout_ms, effect->open.is_running, ""};

    if (!node->is_testing) {
        memcpy(request.refused, node->notes.refused, sizeof(request.refused));
    }
    mu_guardd_watchdog_open(&node->watchdog, &request);
}

static void
watchdog_close(struct mu_guardd_node *node)
{
    mu_guardd_watchdog_close(&node->watchdog);
    mu_guardd_notes_set_watchdog_running(&node->notes, false);
    if (node->notes.test_due.ms != INT64_MAX) {
        mu_guardd_notes_cancel_test(&node->notes);
        node->is_testing = false;
    }
    node->has_report = true;
}

static void
node_reset(struct mu_guardd_node *node, enum mu_guard_action action, const char *cause)
{
    int64_t end_ms = mu_guardd_process_now(&node->process).ms + LAST_WORDS_MS;

    node->phase = MU_GUARDD_RESETTING;
    mu_guardd_log_error_with_id(MU_LOG_SELF_FENCING, "resetting this node: %s", cause);
    mu_guardd_notes_cancel_test(&node->notes);
    mu_guardd_notes_set_reset_warning(&node->notes, cause);
    mu_guardd_notes_flush(&node->notes, end_ms);
    mu_guardd_log_flush(end_ms);
    mu_guardd_watchdog_reset_node(&node->watchdog, action);
}

static void
watchdog_test_answer(struct mu_guardd_node *node, const char *refusal)
{
    node->is_testing = !refusal;
    if (!refusal) {
        mu_guardd_notes_set_watchdog_running(&node->notes, false);
        mu_guardd_notes_start_test(&node->notes, node->watchdog.name,
                                   node->watchdog.answer.timeout_ms, node->process.now);
    }
    mu_guardd_node_answer_test(node, refusal);
}

/* Returns true if 'effect' has an answer. */
static bool
effect_perform(struct mu_guardd_node *node, const struct mu_guard_effect *effect, bool is_answer,
               const char **ret_fault)
{
    switch (effect->type) {
    case MU_GUARD_EFFECT_SEND:
        mu_guardd_udp_send(&node->udp, &effect->send, is_answer);
        break;
    case MU_GUARD_EFFECT_REMEMBER:
        mu_guardd_memory_set_lease(node->memory, &effect->memory);
        break;
    case MU_GUARD_EFFECT_STORE:
        node->is_store_lost = node->is_restoring;
        if (!node->is_restoring) {
            mu_guardd_file_write(&node->record, effect->record);
        }
        break;
    case MU_GUARD_EFFECT_OPEN:
        watchdog_open(node, effect);
        break;
    case MU_GUARD_EFFECT_FEED:
        *ret_fault = mu_guardd_watchdog_feed(&node->watchdog);
        mu_guardd_notes_set_watchdog_running(&node->notes, true);
        return true;
    case MU_GUARD_EFFECT_STOP:
        *ret_fault = mu_guardd_watchdog_stop(&node->watchdog);
        mu_guardd_notes_set_watchdog_running(&node->notes, false);
        return *ret_fault != NULL;
    case MU_GUARD_EFFECT_CLOSE:
        watchdog_close(node);
        break;
    case MU_GUARD_EFFECT_RESET:
        node_reset(node, effect->reset.action, effect->reset.cause);
        break;
    case MU_GUARD_EFFECT_DANGER:
        mu_guardd_notes_set_reset_warning(&node->notes, effect->text);
        break;
    case MU_GUARD_EFFECT_DISK:
        mu_disks_submit_request(node->disks, &effect->disk);
        break;
    case MU_GUARD_EFFECT_REPORT:
        node->has_report = true;
        break;
    case MU_GUARD_EFFECT_TEST:
        watchdog_test_answer(node, effect->text);
        break;
    case MU_GUARD_EFFECT_TRACE:
        mu_guardd_log(effect->trace.level, "%s", effect->trace.text);
        break;
    case MU_GUARD_EFFECT_EXIT:
        node->phase = MU_GUARDD_EXITING;
        break;
    }
    return false;
}

/* Without its own port the node grants nothing, but from any port it can renew its lease. */
static void
udp_socket_update(struct mu_guardd_node *node)
{
    enum { RETRY_MS = 2000 };
    bool had_fault = node->port_fault[0] != '\0';
    int error;

    if (!mu_guard_is_listening(node->guard)) {
        mu_guardd_udp_close(&node->udp);
        node->port_due = MU_INSTANT_NEVER;
        node->port_fault[0] = '\0';
        return;
    }
    if (had_fault ? !mu_instant_is_due(node->port_due, node->process.now) : node->udp.fd >= 0) {
        return;
    }
    error = mu_guardd_udp_open(&node->udp, MU_GUARD_PORT);
    node->port_due = error ? mu_instant_after(node->process.now, RETRY_MS) : MU_INSTANT_NEVER;
    node->port_fault[0] = '\0';
    node->has_report |= had_fault == !error;
    if (!error) {
        return;
    }
    (void)mu_text_format(node->port_fault, sizeof(node->port_fault),
                         "muster-guard cannot listen on UDP port %d: %s; \"ss -ulpn\" shows which "
                         "program uses the port",
                         MU_GUARD_PORT, strerror(-error));
    if (!had_fault) {
        mu_guardd_log(MU_TRACE_ERROR, "%s", node->port_fault);
    }
    if (node->udp.fd < 0) {
        (void)!mu_guardd_udp_open(&node->udp, 0);
    }
}

void
mu_guardd_node_step(struct mu_guardd_node *node, struct mu_guard_event *event)
{
    char fault[MU_GUARD_TEXT_SIZE];
    struct mu_guard_event answer;
    struct mu_guard_effects effects;

    while (event && node->phase == MU_GUARDD_RUNNING) {
        bool is_datagram = event->type == MU_GUARD_EVENT_DATAGRAM;

        event->now = mu_guardd_process_now(&node->process);
        mu_guard_handle_event(node->guard, event, &effects);
        udp_socket_update(node);
        event = NULL;
        for (uint32_t i = 0; i < effects.count; i++) {
            const char *cause = NULL;

            if (effect_perform(node, &effects.items[i], is_datagram, &cause)) {
                /* A later effect can give the device, and its fault, to the worker. */
                (void)mu_text_format(fault, sizeof(fault), "%s", cause ? cause : "");
                answer = (struct mu_guard_event){.type = cause ? MU_GUARD_EVENT_WATCHDOG
                                                               : MU_GUARD_EVENT_FED,
                                                 .watchdog.fault = fault};
                event = &answer;
            }
        }
    }
}

void
mu_guardd_node_boot(struct mu_guardd_node *node, struct mu_span record)
{
    struct mu_guard_memory memory;
    bool has_memory = mu_guardd_memory_get_lease(node->memory, &memory);

    mu_guard_free(node->guard);
    node->guard = mu_guard_new();
    mu_guardd_node_step(node,
                        &(struct mu_guard_event){.type = MU_GUARD_EVENT_BOOT,
                                                 .boot = {.session = mu_guardd_process_random(),
                                                          .record = record,
                                                          .memory = has_memory ? &memory : NULL}});
}
