/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/machine.h"

#include "base/field.h"
#include "base/text.h"
#include "base/vec.h"

enum {
    SLACK_MS = 2000, /* Nodes do not see one event at the same moment. */
    TEXT_SIZE = 64,
    REPEATED_COUNT = 5,
    REPEATED_MINUTES = 10,
    REPEATED_MS = REPEATED_MINUTES * 60000,
    FLAPPING_COUNT = 8,
    FLAPPING_MS = 180000,
    FLAPPING_QUIET_MS = 30000,
};

static json_t *
make_cause(const char *cause, const char *text)
{
    return json_pack("{s:s, s:s}", "cause", cause, "text", text);
}

/* A symptom can precede the loss by the time that its detection takes. */
static bool
is_recent(const struct mu_loss *loss, enum mu_symptom symptom)
{
    return loss->symptoms_ms[symptom] >= loss->lost_ms - loss->detection_ms - SLACK_MS;
}

static bool
is_before_loss(const struct mu_loss *loss, enum mu_symptom symptom)
{
    return is_recent(loss, symptom) && loss->symptoms_ms[symptom] <= loss->lost_ms + SLACK_MS;
}

/* A gap that began later, or was much shorter than the token timeout, is a coincidence. */
static bool
is_caused_by_gap(const struct mu_loss *loss)
{
    const int64_t start_ms = loss->symptoms_ms[MU_SYMPTOM_GAP_START];
    const int64_t end_ms = loss->symptoms_ms[MU_SYMPTOM_GAP_END];
    const int64_t least_ms = loss->detection_ms / 3;

    return start_ms < loss->lost_ms - least_ms && end_ms - start_ms >= least_ms &&
           end_ms >= loss->lost_ms - 2 * least_ms;
}

/* Returns null unless the daemon stood still, or lost its peers, while the machine was on. */
static json_t *
explain_interruption(const struct mu_loss *loss)
{
    const int64_t *at_ms = loss->symptoms_ms;
    const bool is_daemon = loss->flags & MU_LOSS_DAEMON_FIRST;
    const bool was_isolated = at_ms[MU_SYMPTOM_ISOLATION] >= loss->lost_ms - SLACK_MS;

    if (is_caused_by_gap(loss)) {
        /* The peers end the Corosync of a stalled daemon. */
        const bool is_stall =
            is_daemon || (!was_isolated && is_recent(loss, MU_SYMPTOM_NO_COROSYNC));
        const long long seconds = (at_ms[MU_SYMPTOM_GAP_END] - at_ms[MU_SYMPTOM_GAP_START]) / 1000;
        char text[TEXT_SIZE];

        (void)mu_text_format(text, sizeof(text), "%s for about %lld s",
                             is_stall ? "musterd stalled" : "the machine was paused", seconds);
        return make_cause(is_stall ? "stall" : "pause", text);
    }
    if (is_before_loss(loss, MU_SYMPTOM_NO_COROSYNC)) {
        return make_cause("corosync", "Corosync exited while the machine kept running");
    }
    if (is_daemon) {
        return NULL;
    }
    /* The clocks of a virtual machine can stop with it. It then misses its peers too late. */
    if (at_ms[MU_SYMPTOM_ISOLATION] > loss->lost_ms + loss->detection_ms + SLACK_MS) {
        return make_cause("pause", "the machine or its Corosync was paused");
    }
    if (was_isolated) {
        return make_cause("network", "network loss (the node was running when it lost its peers)");
    }
    return is_before_loss(loss, MU_SYMPTOM_SILENCE)
               ? make_cause("network", "network loss, or Corosync hung (the node kept running, but "
                                       "received no messages)")
               : NULL;
}

json_t *
mu_machine_explain_loss(const struct mu_loss *loss)
{
    json_t *cause = loss->flags & MU_LOSS_FENCED_ONLINE
                        ? make_cause("fencing", "the node was fenced while it was online")
                        : explain_interruption(loss);
    const bool was_reset = is_recent(loss, MU_SYMPTOM_RESET);

    if (cause) {
        return cause;
    }
    if (loss->symptoms_ms[MU_SYMPTOM_CRASH] >= loss->lost_ms - SLACK_MS) {
        return make_cause("daemon", "musterd crashed or was killed");
    }
    if (!was_reset && !(loss->flags & MU_LOSS_UNCLEAN)) {
        return NULL;
    }
    if (loss->flags & MU_LOSS_DAEMON_FIRST) {
        return make_cause("daemon", "musterd exited or stalled while the machine kept running");
    }
    if (loss->flags & MU_LOSS_BAD_DISK) {
        return make_cause("unknown", "unknown (the node could not write to its state disk)");
    }
    if (!was_reset) {
        return make_cause("unknown", "unknown");
    }
    return make_cause("power", loss->flags & MU_LOSS_FENCED
                                   ? "power loss, or the node hung until it was fenced"
                                   : "power loss or hard reset (the node recorded no shutdown)");
}

void
mu_machine_report_changes(json_t *report, const int64_t times_ms[static MU_MACHINE_CHANGES_MAX],
                          int64_t now_ms)
{
    int count = 0;
    int recent_count = 0;
    bool is_ongoing = false;

    for (size_t i = 0; i < MU_MACHINE_CHANGES_MAX; i++) {
        if (times_ms[i] != 0) {
            count += now_ms - times_ms[i] < REPEATED_MS;
            recent_count += now_ms - times_ms[i] < FLAPPING_MS;
            is_ongoing |= now_ms - times_ms[i] < FLAPPING_QUIET_MS;
        }
    }
    (void)json_object_del(report, "changes");
    (void)json_object_del(report, "flapping");
    if (count >= REPEATED_COUNT) {
        mu_field_set(report, "changes", json_integer(count));
        mu_field_set(report, "flapping",
                     json_boolean(is_ongoing && recent_count >= FLAPPING_COUNT));
    }
}

static struct mu_diagnostic
certificate_diagnose(struct mu_arena *arena, const char *node, long long days)
{
    return (struct mu_diagnostic){
        .code = MU_CODE_NODE,
        .severity = MU_SEVERITY_NOTICE,
        .object = "web console",
        .node = node,
        .message = days > 0 ? mu_text_make(arena, "its certificate expires within %lld day%s", days,
                                           days == 1 ? "" : "s")
                            : "its certificate has expired",
        .remedies.advice =
            "to renew a self-signed certificate, run \"muster cluster web enable\" on that node; otherwise, replace the file and restart muster-web"};
}

void
mu_machine_add_problems(const struct mu_status_context *context, enum mu_severity severity,
                        struct mu_diagnostics *list)
{
    const bool is_warning = severity == MU_SEVERITY_WARNING;
    long long count = 0;
    bool is_flapping = false;

    for (uint32_t i = 0; context->state && i < context->state->nodes_count; i++) {
        const char *node = context->state->nodes[i].name;
        const json_t *report = json_object_get(context->readings.machines, node);
        const long long changes = mu_field_number(report, "changes");

        count = changes > count ? changes : count;
        is_flapping |= mu_field_is_true(report, "flapping");
        if (!is_warning && json_object_get(report, "certificate_days")) {
            *mu_vec_add(list->arena, list) = certificate_diagnose(
                list->arena, node, mu_field_number(report, "certificate_days"));
        }
        if (is_warning && mu_field_is_true(report, "shm_full")) {
            *mu_vec_add(list->arena, list) = (struct mu_diagnostic){
                .code = MU_CODE_NODE,
                .severity = severity,
                .object = "shared memory",
                .node = node,
                .message = mu_text_make(
                    list->arena, "/dev/shm is full on %s, so Corosync accepts no new connections",
                    node),
                .remedies.advice = "musterd could not rejoin after a restart; free up space in "
                                   "/dev/shm, but keep Corosync's files (qb-*)"};
        }
    }
    if (count > 0 && is_flapping == is_warning) {
        *mu_vec_add(list->arena, list) = (struct mu_diagnostic){
            .code = MU_CODE_NODE,
            .severity = severity,
            .object = "membership",
            .message = mu_text_make(
                list->arena,
                "the membership has changed unexpectedly at least %lld times in %d minutes", count,
                REPEATED_MINUTES),
            .remedies.advice = "check the network, and whether nodes are paused or overloaded; "
                               "for details, run: muster history"};
    }
}
