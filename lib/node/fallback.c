/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/fallback.h"

#include <string.h>

#include "node/core_private.h"

/* The slowest disk of a healthy cluster is behind for a moment after each change. */
static const int64_t SLOW_DISK_MS = 1000;

static const uint64_t PROVISIONAL_INDEX = UINT64_MAX;

static void
fallback_visit(struct mu_archive *archive, struct mu_core_fallback *fallback)
{
    mu_archive_u64(archive, &fallback->disk_digest.high);
    mu_archive_u64(archive, &fallback->disk_digest.low);
    mu_archive_u64(archive, &fallback->index);
    mu_archive_span(archive, &fallback->record);
    mu_archive_span(archive, &fallback->kept);
    if (mu_archive_more(archive, fallback->outdated_epoch != 0)) {
        mu_archive_u64(archive, &fallback->outdated_epoch);
    }
}

static void
fallback_write(struct mu_core *core)
{
    struct mu_core_fallback *fallback = &core->fallback;
    const struct mu_span bytes =
        fallback->record.size > 0 || mu_fallback_is_provisional(core) || fallback->outdated_epoch
            ? mu_body_encode(&core->scratch, fallback_visit, fallback)
            : (struct mu_span){0};

    mu_core_add(core, MU_EFFECT_FALLBACK)->fallback = bytes;
}

static struct mu_digest
disk_digest(const struct mu_core *core)
{
    return mu_digest_of(core->storage.record.bytes.data, core->storage.record.bytes.size);
}

void
mu_fallback_load_at_boot(struct mu_core *core, struct mu_span bytes)
{
    if (bytes.size > 0 &&
        !mu_body_decode(&core->fallback.arena, bytes, fallback_visit, &core->fallback)) {
        core->fallback.record = (struct mu_span){0};
    }
}

static void
fallback_record_encode(struct mu_core *core)
{
    struct mu_core_fallback *fallback = &core->fallback;

    mu_arena_reset(&fallback->arena);
    fallback->record = mu_storage_encode_state(core, &fallback->arena);
    fallback->kept = mu_storage_encode_tickets(core, &fallback->arena);
    fallback->index = mu_state_sequence(&core->state);
    fallback->disk_digest = disk_digest(core);
    fallback->disk_index = core->storage.record.base.index;
    fallback_write(core);
}

void
mu_fallback_set_provisional(struct mu_core *core, bool is_set)
{
    struct mu_core_fallback *fallback = &core->fallback;

    fallback->record = fallback->kept = (struct mu_span){0};
    fallback->index = is_set ? PROVISIONAL_INDEX : 0;
    fallback_write(core);
}

bool
mu_fallback_is_provisional(const struct mu_core *core)
{
    return core->fallback.index == PROVISIONAL_INDEX;
}

/* The indexes of different generations cannot be compared. */
static bool
is_disk_behind(const struct mu_core *core, uint64_t index)
{
    const struct mu_core_record *disk = &core->storage.record;

    return disk->bytes.size > 0 && disk->place.index < index &&
           mu_state_epoch_generation(disk->place.epoch) ==
               mu_state_epoch_generation(core->state.epoch);
}

/* A change of a ticket advances the sequence. */
static bool
has_current_tickets(struct mu_core *core)
{
    const struct mu_span kept = core->fallback.kept;
    const struct mu_span current = core->fallback.index == mu_state_sequence(&core->state)
                                       ? kept
                                       : mu_storage_encode_tickets(core, &core->scratch);

    return current.size == kept.size && memcmp(current.data, kept.data, kept.size) == 0;
}

bool
mu_fallback_has_node_joined(const struct mu_core *core)
{
    return core->fallback.outdated_epoch != 0 &&
           core->fallback.outdated_epoch == core->storage.promised_epoch;
}

/* A joiner can start resources before this disk has the new membership, so this cannot wait. */
static void
joiners_record(struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    const uint64_t stored = core->storage.promised_epoch;
    bool has_joined = mu_fallback_has_node_joined(core);

    for (uint32_t i = 0; !has_joined && stored != state->epoch && i < state->members_count; i++) {
        const struct mu_state_node *node = mu_state_find_node(state, state->members[i].node_id);

        has_joined = node && node->id != core->node_id && node->joined_view == state->view;
    }
    if (core->fallback.outdated_epoch != (has_joined ? stored : 0)) {
        core->fallback.outdated_epoch = has_joined ? stored : 0;
        fallback_write(core);
    }
}

/* No deadline of its own: a TICK comes every second. */
void
mu_fallback_save_if_due(struct mu_core *core)
{
    struct mu_core_fallback *fallback = &core->fallback;
    const struct mu_core_storage *storage = &core->storage;

    if (core->phase != MU_CORE_ACTIVE) {
        return;
    }
    joiners_record(core);
    if (core->membership.is_hot && mu_fallback_is_provisional(core)) {
        mu_fallback_set_provisional(core, false);
    }
    if (fallback->config_index != core->state.config_index) {
        if (!is_disk_behind(core, fallback->needed_index)) {
            fallback->disk_overdue = mu_instant_after(core->now, SLOW_DISK_MS);
        }
        fallback->config_index = core->state.config_index;
        fallback->needed_index = mu_state_sequence(&core->state);
    }
    if (is_disk_behind(core, fallback->needed_index)) {
        bool has_failed = !mu_instant_is_due(storage->config_hold, core->now);
        bool is_current = fallback->record.size > 0 && fallback->index >= fallback->needed_index &&
                          fallback->disk_index == storage->record.base.index &&
                          has_current_tickets(core);

        if (!is_current && (has_failed || mu_instant_is_due(fallback->disk_overdue, core->now))) {
            fallback_record_encode(core);
        }
    } else if (fallback->record.size > 0 && storage->record.place.index >= fallback->needed_index) {
        fallback->record = fallback->kept = (struct mu_span){0};
        mu_arena_reset(&fallback->arena);
        fallback_write(core);
    }
}

struct mu_span
mu_fallback_get_if_newer(const struct mu_core *core)
{
    const struct mu_core_fallback *fallback = &core->fallback;

    return fallback->record.size > 0 && core->storage.record.bytes.size > 0 &&
                   fallback->index > core->storage.record.place.index &&
                   mu_digest_is_equal(fallback->disk_digest, disk_digest(core))
               ? fallback->record
               : (struct mu_span){0};
}
