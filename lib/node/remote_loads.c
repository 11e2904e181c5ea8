/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/remote_loads.h"

#include <string.h>

#include "base/array.h"
#include "load/report.h"
#include "model/names.h"
#include "node/core_private.h"
#include "replica/load_targets.h"

enum {
    REPORT_SIZE_MAX = 64 << 10, /* Enough for a thousand resources. */
    BATCH_SIZE = 128 << 10,     /* A message of this size takes no further report. */
    GARBAGE_SIZE = 256 << 10,
};

/* One report in a LOADS message, which is a sequence of these. */
struct entry {
    uint32_t node_id;
    int64_t age_ms;
    struct mu_span report;
};

static void
entry_visit(struct mu_archive *archive, struct entry *entry)
{
    mu_archive_u32(archive, &entry->node_id);
    mu_archive_i64(archive, &entry->age_ms);
    mu_archive_span(archive, &entry->report);
}

static size_t
slot_position(const struct mu_core_remote_loads *loads, uint32_t node_id)
{
    return MU_LOWER_BOUND(slot, loads->slots.items, loads->slots.count,
                          slot->load.node_id < node_id);
}

const struct mu_core_remote_load *
mu_remote_loads_find_fresh_at(const struct mu_core *core, uint32_t node_id, struct mu_instant now)
{
    const struct mu_core_remote_loads *loads = &core->remote_loads;
    const struct mu_state_node *node = mu_state_find_node(&core->state, node_id);
    size_t at = slot_position(loads, node_id);
    const struct mu_core_remote_load *slot =
        at < loads->slots.count ? &loads->slots.items[at] : NULL;

    return slot && slot->load.node_id == node_id && node && node->executor_id != 0 &&
                   now.ms - slot->arrived.ms < MU_LOAD_STALE_MS
               ? slot
               : NULL;
}

const struct mu_load *
mu_remote_loads_find(const struct mu_core *core, uint32_t node_id)
{
    const struct mu_core_remote_load *slot =
        mu_remote_loads_find_fresh_at(core, node_id, core->now);

    return slot ? &slot->load : NULL;
}

/* Frees the reports that were replaced, and those that are stale. */
static void
compact_reports(struct mu_core *core)
{
    struct mu_core_remote_loads *loads = &core->remote_loads;
    struct mu_core_remote_loads old = *loads;

    if (loads->arena.used < 2 * loads->live_size + GARBAGE_SIZE) {
        return;
    }
    mu_arena_init(&loads->arena, old.arena.size_max);
    memset(&loads->slots, 0, sizeof(loads->slots));
    for (size_t i = 0; i < old.slots.count; i++) {
        struct mu_core_remote_load slot = old.slots.items[i];

        if (core->now.ms - slot.arrived.ms < MU_LOAD_STALE_MS) {
            slot.load = mu_load_copy(&slot.load, &loads->arena);
            *mu_vec_add(&loads->arena, &loads->slots) = slot;
        }
    }
    loads->live_size = loads->arena.used;
    mu_arena_done(&old.arena);
}

static void
slot_store(struct mu_core *core, struct mu_core_remote_load slot)
{
    struct mu_core_remote_loads *loads = &core->remote_loads;
    size_t at;

    compact_reports(core);
    at = slot_position(loads, slot.load.node_id);
    if (at == loads->slots.count || loads->slots.items[at].load.node_id != slot.load.node_id) {
        (void)mu_vec_add(&loads->arena, &loads->slots);
        memmove(&loads->slots.items[at + 1], &loads->slots.items[at],
                (loads->slots.count - 1 - at) * sizeof(slot));
    }
    slot.load = mu_load_copy(&slot.load, &loads->arena);
    loads->slots.items[at] = slot;
}

/* The node is not trusted with any text. */
static void
load_sanitize(struct mu_core *core, struct mu_load *load)
{
    const struct mu_load_targets targets =
        mu_load_targets_list(&core->state, load->node_id, &core->scratch);
    struct mu_load_resource *rows =
        mu_arena_new(&core->scratch, struct mu_load_resource, targets.count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0; i < load->resources_count && count < targets.count; i++) {
        if (mu_load_targets_find(&targets, load->resources[i].id) != UINT32_MAX) {
            rows[count++] = load->resources[i];
        }
    }
    load->resources = rows;
    load->resources_count = count;
    if (load->containment && !mu_names_is_among(load->containment, "scope cgroup none")) {
        load->containment = NULL;
    }
}

bool
mu_remote_loads_store_report(struct mu_core *core, uint32_t node_id, struct mu_span report)
{
    struct mu_core_remote_load slot = {.arrived = core->now, .is_unsent = true};

    if (report.size > REPORT_SIZE_MAX) {
        return true;
    }
    if (!mu_load_decode(report, &core->scratch, &slot.load)) {
        return false;
    }
    slot.load.node_id = node_id;
    load_sanitize(core, &slot.load);
    slot_store(core, slot);
    return true;
}

void
mu_remote_loads_send(struct mu_core *core)
{
    struct mu_core_remote_loads *loads = &core->remote_loads;
    uint64_t members = mu_loads_members_checksum(&core->state);
    struct mu_writer writer;

    if (!core->membership.has_ring || !core->membership.is_decided) {
        loads->sent_members = 0;
        return;
    }
    for (size_t i = 0; loads->sent_members != members && i < loads->slots.count; i++) {
        loads->slots.items[i].is_unsent = true;
    }
    loads->sent_members = members;
    mu_writer_init(&writer, &core->scratch);
    for (size_t i = 0; i < loads->slots.count && writer.size < BATCH_SIZE; i++) {
        struct mu_core_remote_load *slot = &loads->slots.items[loads->next++ % loads->slots.count];
        struct entry entry = {.node_id = slot->load.node_id,
                              .age_ms = core->now.ms - slot->arrived.ms};

        if (slot->is_unsent && entry.age_ms < MU_LOAD_STALE_MS &&
            mu_links_session_id(core, entry.node_id) != 0) {
            entry.report = mu_load_encode(&slot->load, &core->scratch);
            entry_visit(&(struct mu_archive){.writer = &writer}, &entry);
        }
        slot->is_unsent = false;
    }
    if (writer.size > 0) {
        (void)mu_outbox_send(core, MU_MSG_LOADS, MU_LANE_BULK, mu_writer_get(&writer));
    }
}

void
mu_remote_loads_receive(struct mu_core *core, uint32_t sender_id, struct mu_span body)
{
    struct mu_reader reader;
    struct mu_archive archive = {.reader = &reader, .arena = &core->scratch};

    mu_reader_init(&reader, body);
    while (sender_id != core->node_id && !reader.has_failed && !mu_reader_is_done(&reader)) {
        struct mu_core_remote_load slot = {0};
        struct entry entry = {0};

        entry_visit(&archive, &entry);
        if (!reader.has_failed && entry.age_ms >= 0 && entry.age_ms < MU_LOAD_STALE_MS &&
            core->remote_loads.slots.count < 2 * (size_t)MU_NODES_COUNT_MAX &&
            mu_load_decode(entry.report, &core->scratch, &slot.load)) {
            slot.load.node_id = entry.node_id;
            slot.arrived.ms = core->now.ms - entry.age_ms;
            slot_store(core, slot);
        }
    }
}
