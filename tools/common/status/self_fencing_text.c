/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/status/self_fencing_text.h"

#include "base/seconds.h"
#include "base/text.h"
#include "show/fence_event.h"
#include "tools/common/cli/field.h"

static const json_t *
summary_get(const json_t *status)
{
    const json_t *summary = json_object_get(json_object_get(status, "cluster"), "self_fencing");

    return json_is_object(summary) ? summary : NULL;
}

const char *
mu_self_fencing_text_armed_count(const json_t *status, struct mu_arena *arena)
{
    const json_t *summary = summary_get(status);
    long long online = mu_field_number(summary, "online");
    long long armed = mu_field_number(summary, "armed");
    long long unknown = mu_field_number(summary, "unknown");
    long long fenceable = mu_field_number(summary, "fenceable");

    if (!summary) {
        return NULL;
    }
    if (unknown == online) {
        return online == 0 ? "applies to no online node" : "arming unknown";
    }
    return mu_text_make(
        arena, "%lld of %lld armed%s%s", armed, online,
        fenceable < armed
            ? mu_text_make(arena, " (but it could not fence %lld of them if they failed now)",
                           armed - fenceable)
            : "",
        unknown > 0 ? mu_text_make(arena, ", %lld unknown", unknown) : "");
}

static void
disk_status_append(const json_t *disks, struct mu_text_buffer *text)
{
    size_t count = json_array_size(disks);
    size_t granting = 0;

    for (size_t i = 0; i < count; i++) {
        const json_t *value = json_object_get(json_array_get(disks, i), "granting");

        if (!json_is_boolean(value)) {
            mu_text_buffer_add(text, ", disks unknown");
            return;
        }
        granting += json_is_true(value);
    }
    if (count > 0) {
        mu_text_buffer_add(text, ", %zu of %zu disks ok", granting, count);
    }
}

const char *
mu_self_fencing_text_summarize(const json_t *status, struct mu_arena *arena)
{
    const json_t *summary = summary_get(status);
    const json_t *witness = json_object_get(summary, "witness");
    const json_t *granting = json_object_get(witness, "granting");
    struct mu_text_buffer text;

    if (!summary) {
        return NULL;
    }
    mu_text_buffer_init(&text, arena);
    mu_text_buffer_add(&text, "%s", mu_self_fencing_text_armed_count(status, arena));
    if (mu_field_number(summary, "failover_ms") > 0) {
        mu_text_buffer_add(&text, ", failover after %s",
                           mu_seconds_format(arena, mu_field_number(summary, "failover_ms")));
    }
    if (mu_field_number(summary, "outage_ms") > 0) {
        mu_text_buffer_add(&text, ", tolerates a network outage of %s",
                           mu_seconds_format(arena, mu_field_number(summary, "outage_ms")));
    }
    if (json_is_object(witness)) {
        mu_text_buffer_add(&text, ", witness %s",
                           json_is_true(granting)    ? "ok"
                           : json_is_false(granting) ? "MISSING"
                                                     : "unknown");
    }
    disk_status_append(json_object_get(summary, "disks"), &text);
    if (mu_field_number(summary, "remote_online") > 0) {
        mu_text_buffer_add(&text, "; remote nodes: %lld of %lld armed",
                           (long long)mu_field_number(summary, "remote_armed"),
                           (long long)mu_field_number(summary, "remote_online"));
    }
    if (mu_field_number(summary, "remote_failover_ms") > 0) {
        mu_text_buffer_add(
            &text, ", failover after %s",
            mu_seconds_format(arena, mu_field_number(summary, "remote_failover_ms")));
    }
    return text.data;
}

/* A hung node cannot power itself off, and its watchdog only resets it. */
const char *
mu_self_fencing_text_power_note(const json_t *fencing)
{
    return mu_field_is_true(fencing, "by_lease") &&
                   mu_field_text_equals(fencing, "state", "done") &&
                   mu_field_text_equals(fencing, "action", "off")
               ? " (power-off unconfirmed: the node might only have been reset)"
               : "";
}

const char *
mu_self_fencing_text_method(const json_t *fencing, struct mu_arena *arena)
{
    const char *device = mu_field_text(fencing, "device");

    if (mu_field_is_true(fencing, "by_lease")) {
        return mu_field_text_equals(fencing, "state", "retrying")
                   ? ""
                   : mu_text_make(arena, " by self-fencing%s",
                                  mu_self_fencing_text_power_note(fencing));
    }
    if (!device) {
        return "";
    }
    return mu_text_make(arena, "%s%s",
                        mu_fence_event_is_confirmation(device) ? ": " : " with device ", device);
}
