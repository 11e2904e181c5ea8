/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Record: what a guard keeps across a reboot.
 *
 * That is the policy, the terms by which the node is bound, and the bindings of the other
 * nodes. It is written only when one of them changes, never for a renewal or a revocation. */

#include "base/text.h"
#include "guard/guard_private.h"

enum { MAGIC = 0x3144474d };

static const int64_t RETRY_MS = 2000;
/* The code only detects damage. */
static const struct mu_digest CHECK_KEY = {0};

/* Starts 'reader' behind the head of 'record'; false if the record is damaged. */
static bool
header_read(struct mu_span record, struct mu_reader *reader, bool *ret_is_bound)
{
    mu_reader_init(reader, record);
    if (!mu_guard_is_authentic(record, CHECK_KEY) || mu_reader_u32(reader) != MAGIC) {
        return false;
    }
    *ret_is_bound = mu_reader_bool(reader);
    return true;
}

bool
mu_guard_is_record_armed(struct mu_span record)
{
    struct mu_reader reader;
    bool is_bound = true;

    return record.size > 0 && (!header_read(record, &reader, &is_bound) || is_bound);
}

static void
visit_key(struct mu_archive *archive, bool *is_set, struct mu_digest *key)
{
    mu_archive_bool(archive, is_set);
    mu_archive_u64(archive, &key->high);
    mu_archive_u64(archive, &key->low);
}

static void
visit_local_state(struct mu_archive *archive, struct mu_guard *guard)
{
    struct mu_guard_policy *policy = &guard->policy;
    struct mu_guard_arming *arming = &guard->arming;

    mu_guard_visit_terms(archive, &policy->terms);
    mu_archive_bool(archive, &policy->is_wanted);
    mu_archive_bool(archive, &policy->is_outage_default);
    mu_archive_bool(archive, &policy->is_start_clean);
    policy->action = mu_archive_enum(archive, policy->action, MU_GUARD_CRASHDUMP + 1);
    visit_key(archive, &guard->keys.has_present, &guard->keys.present);
    visit_key(archive, &guard->keys.has_former, &guard->keys.former);
    mu_guard_visit_terms(archive, &arming->terms);
    mu_guard_visit_binding(archive, &arming->binding);
    mu_archive_i64(archive, &arming->asked_ms);
    mu_archive_i64(archive, &arming->outage_ms);
    mu_archive_bool(archive, &guard->was_start_refused);
}

bool
mu_guard_record_wants_arming(struct mu_span record, struct mu_arena *arena)
{
    struct mu_guard *guard = mu_arena_new(arena, struct mu_guard, 1);
    struct mu_reader reader;
    bool is_bound;

    if (record.size == 0 || !header_read(record, &reader, &is_bound)) {
        return false;
    }
    visit_local_state(&(struct mu_archive){.reader = &reader, .arena = arena}, guard);
    return !reader.has_failed && guard->policy.is_wanted;
}

/* The former process might have granted a lease just before this one started. */
static void
peers_load(struct mu_guard *guard, struct mu_archive *archive)
{
    uint32_t count = 0;

    mu_guard_visit_count(archive, &count, MU_GUARD_PEERS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        struct mu_guard_peer *peer = mu_guard_voter_add_peer(guard, mu_reader_u32(archive->reader));

        mu_guard_visit_binding(archive, &peer->binding);
        peer->expiry_ms =
            mu_instant_after((struct mu_instant){guard->now_ms}, peer->binding.wait_ms).ms;
    }
}

void
mu_guard_record_load(struct mu_guard *guard, struct mu_span record)
{
    struct mu_reader reader;
    struct mu_archive archive = {.reader = &reader, .arena = &guard->scratch};
    bool is_bound = false;

    if (record.size == 0) {
        return;
    }
    if (header_read(record, &reader, &is_bound)) {
        visit_local_state(&archive, guard);
        peers_load(guard, &archive);
        if (!reader.has_failed && (!is_bound || guard->arming.terms.voters_count > 0)) {
            guard->arming.phase = is_bound ? MU_GUARD_BOUND : MU_GUARD_FREE;
            return;
        }
    }
    guard->policy.terms.voters_count = guard->policy.terms.disks_count = 0;
    guard->arming.terms.voters_count = guard->arming.terms.disks_count = 0;
    guard->keys = (struct mu_guard_keys){0};
    guard->peers.count = 0;
    (void)mu_guard_record_mark_dirty(guard);
    mu_guard_trace(guard, MU_TRACE_ERROR,
                   "the record of muster-guard is damaged; it is replaced, and the nodes "
                   "announce their leases again");
}

uint64_t
mu_guard_record_mark_dirty(struct mu_guard *guard)
{
    return ++guard->store.version;
}

void
mu_guard_record_write_done(struct mu_guard *guard, const char *fault)
{
    struct mu_guard_store *store = &guard->store;

    if (fault && store->fault[0] == '\0') {
        mu_guard_trace(guard, MU_TRACE_ERROR, "cannot store the record of muster-guard: %s", fault);
    }
    (void)mu_text_format(store->fault, sizeof(store->fault), "%s", fault ? fault : "");
    if (fault) {
        store->retry_ms = guard->now_ms + RETRY_MS;
    } else if (store->writing != 0) {
        store->stored = store->writing;
    }
    store->writing = 0;
}

void
mu_guard_record_write_if_dirty(struct mu_guard *guard)
{
    struct mu_guard_store *store = &guard->store;
    struct mu_writer writer;
    struct mu_archive archive = {.writer = &writer};

    if (store->writing != 0 || store->stored == store->version || guard->now_ms < store->retry_ms) {
        return;
    }
    mu_writer_init(&writer, &guard->scratch);
    mu_writer_u32(&writer, MAGIC);
    mu_writer_bool(&writer, guard->arming.phase != MU_GUARD_FREE);
    visit_local_state(&archive, guard);
    mu_writer_u32(&writer, guard->peers.count);
    for (uint32_t i = 0; i < guard->peers.count; i++) {
        mu_writer_u32(&writer, guard->peers.items[i].id);
        mu_guard_visit_binding(&archive, &guard->peers.items[i].binding);
    }
    mu_guard_sign(&writer, CHECK_KEY);
    store->writing = store->version;
    mu_guard_add_effect(guard, MU_GUARD_EFFECT_STORE)->record = mu_writer_get(&writer);
}
