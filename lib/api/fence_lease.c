/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/fence_lease.h"

#include <string.h>

#include "base/field.h"
#include "base/text.h"
#include "model/lease.h"
#include "replica/fence_lease.h"

static const size_t arena_size_max = 16 << 20;

static json_t *
absences_to_json(struct mu_lease_list list, struct mu_arena *arena)
{
    const struct mu_absences entries = mu_lease_decode_list(arena, list);
    json_t *lines = json_array();

    for (uint32_t i = 0; i < entries.count; i++) {
        (void)json_array_append_new(lines, json_string(entries.items[i].line));
    }
    return lines;
}

static json_t *
nonempty_text_to_json(const char *text)
{
    return *text ? json_string(text) : NULL;
}

static json_t *
time_json(int64_t ms)
{
    return ms > 0 ? json_integer(ms) : NULL;
}

static json_t *
lease_json(const struct mu_state *state, const struct mu_lease_status *status,
           struct mu_arena *arena)
{
    const struct mu_lease_policy policy =
        mu_lease_read_policy(arena, state->config, state->wall_ms);
    bool is_delayed = status->wait_ms > 0 && policy.least_ms > status->wait_ms;

    return json_pack("{s:s, s:o?, s:o?, s:o?, s:o?, s:s?, s:o, s:o, s:o?, s:o?, s:o}", "state",
                     mu_lease_state_name(status->state), "problem",
                     nonempty_text_to_json(status->problem), "watchdog",
                     nonempty_text_to_json(status->watchdog), "outage_ms",
                     time_json(status->outage_ms), "wait_ms",
                     time_json(is_delayed ? policy.least_ms : status->wait_ms), "witness",
                     policy.witness, "disks", absences_to_json(status->disks, arena), "missing",
                     absences_to_json(status->missing, arena), "last_test",
                     nonempty_text_to_json(status->last_test), "timing",
                     nonempty_text_to_json(mu_guard_watchdog_timing_name(status->timing)),
                     "silent_links", absences_to_json(status->silent_links, arena));
}

/* Returns why self-fencing is off, or null. */
static const char *
self_fencing_off_explain(const struct mu_state *state, struct mu_arena *arena)
{
    struct mu_config_options options;

    if (mu_lease_read_policy(arena, state->config, state->wall_ms).is_on) {
        return NULL;
    }
    mu_config_options_at(state->config, state->wall_ms, &options, NULL);
    return options.fencing_enabled
               ? "self-fencing is off; set the property self-fencing=true"
               : "self-fencing is off, because fencing is disabled; set the property "
                 "stonith-enabled=true";
}

static bool
is_online(const struct mu_state *state, const struct mu_state_node *node)
{
    return node->is_remote ? node->executor_id != 0 : mu_state_find_member(state, node->id) != NULL;
}

/* A node without a lease runs nothing and is still armed, so its expiry can be proven. */
static const char *
fault_explain(const struct mu_state *state, const struct mu_state_node *node,
              const struct mu_lease_status *status, struct mu_arena *arena)
{
    const struct mu_state_fence *fence = mu_state_find_fence(state, node->id);
    const char *off = self_fencing_off_explain(state, arena);

    if (off) {
        return off;
    }
    if (node->is_remote && status->state == MU_LEASE_UNARMED && is_online(state, node)) {
        return node->remote.lease_ms > 0
                   ? "not armed: it has no usable watchdog; run \"journalctl -u muster-remoted\" "
                     "on the node"
                   : "not armed, because it is in maintenance or self-fencing does not apply to it";
    }
    if (status->state == MU_LEASE_UNKNOWN ||
        (node->is_remote && status->state == MU_LEASE_UNARMED)) {
        return is_online(state, node) ? "the node has not reported whether it is armed"
                                      : "the node is offline, so its lease cannot be checked";
    }
    if (status->state == MU_LEASE_UNARMED) {
        return mu_text_make(arena, "not armed%s%s", *status->problem ? ": " : "", status->problem);
    }
    if (status->state == MU_LEASE_DEGRADED) {
        return *status->problem ? status->problem : "the expiry of the lease cannot be confirmed";
    }
    /* A node can disarm after its last report. */
    if (fence && fence->lease_attempt > 0 && *fence->reason && !is_online(state, node)) {
        return mu_text_make(arena, "its pending fencing has failed so far: %s", fence->reason);
    }
    return state->members_count > (mu_state_find_member(state, node->id) ? 1 : 0)
               ? NULL
               : "no other node is online to confirm the expiry of the lease";
}

void
mu_fence_lease_fill_answer(json_t *way, const struct mu_state *state)
{
    const char *name = mu_field_text(way, "node");
    const struct mu_state_node *node = name ? mu_state_find_node_by_name(state, name) : NULL;
    struct mu_lease_status status;
    struct mu_arena arena;
    const char *fault;
    json_t *lease;

    if (!node || !state->config) {
        return;
    }
    mu_arena_init(&arena, arena_size_max);
    status = mu_fence_lease_status(node);
    fault = fault_explain(state, node, &status, &arena);
    (void)json_object_set_new(way, "state", json_string(fault ? "failed" : "on"));
    (void)json_object_set_new(way, "text", fault ? json_string(fault) : json_null());
    lease = lease_json(state, &status, &arena);
    (void)json_object_set_new(lease, "online", json_boolean(is_online(state, node)));
    (void)json_object_set_new(way, "lease", lease);
    mu_arena_done(&arena);
}
