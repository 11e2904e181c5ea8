/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the disk holds, and what that promises to the others.
 *
 * Two records: the newest configuration, and the epoch that this node has
 * promised: it will never again take part in an older one. A promise covers
 * the configuration that was on disk when it was made, and is final only when
 * that is the one in force, or the one that is being decided: what never came
 * into force must not be taken for the newest later. What waits for nodes
 * that have left in order, the tickets of this site and what was removed and
 * is not stopped yet are written beside the promise: of all that is known of
 * the past only this must outlive the last daemon. */

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "job/lost.h"
#include "node/core_private.h"
#include "node/restored.h"
#include "replica/feature.h"
#include "replica/remotes_saved.h"
#include "replica/removed.h"
#include "replica/ticket.h"
#include "replica/unproven.h"
#include "wire/list.h"

static const int64_t RETRY_MS = 5000;

/* What fits beside a promise into the room that is kept free for it. */
static const size_t KEPT_SIZE_MAX = 24 << 10;

/* So many steps may follow a record; fewer if they outweigh it, but these always. */
enum { STEPS_MAX = 1024, STEPS_MIN = 32 };

struct record { /* A configuration on disk, and the jobs beside it. */
    uint64_t epoch;
    uint64_t index;  /* Of the configuration. */
    int64_t admin_epoch;
    int64_t config_epoch;
    struct mu_revisions revisions;
    struct mu_span xml;
    struct mu_jobs jobs;
    struct mu_writers writers;
};

/* What the newest configuration on disk is, beside the state. */
enum standing {
    STANDING_IN_FORCE,
    STANDING_PROPOSED, /* It is being decided. */
    STANDING_BEHIND,   /* An older one, or none. */
    STANDING_STRAY,    /* It never came into force, and sorts as the newest. */
};

struct promise {
    uint64_t epoch;
    uint64_t covered_epoch;
    uint64_t covered_index;
    uint32_t ids[MU_MEMBERS_COUNT_MAX];
    uint32_t count;
    struct mu_span kept; /* As encoded by kept_visit(). */
    uint64_t rank;       /* Of the covered record: 'epoch', unless the promise is tentative. */
};

struct kept {
    struct mu_state *state;
    uint32_t down_ids[MU_MEMBERS_COUNT_MAX]; /* Nodes that are known to run nothing. */
    uint32_t down_count;
    struct mu_ring_id ring; /* In which that was known. */
    const char *boot_id;    /* Ring ids can repeat after a power loss. */
    struct mu_remotes_saved remotes;
    uint64_t superseded_index; /* As in struct mu_state. */
    struct mu_machine_id_list lost;
    struct mu_hidden_saved hidden;
};

static struct mu_core_record
record_make(struct mu_arena *arena, struct mu_span bytes, struct mu_core_place place)
{
    return (struct mu_core_record){
        .place = place,
        .base = place,
        .bytes = {mu_arena_copy(arena, bytes.data, bytes.size), bytes.size}};
}

static void
step_visit(struct mu_archive *archive, struct mu_core_step *step)
{
    mu_archive_u64(archive, &step->place.epoch);
    mu_archive_u64(archive, &step->place.index);
    mu_archive_span(archive, &step->batch);
    if (mu_archive_more(archive, step->missed.count > 0)) {
        MU_ARCHIVE_LIST(archive, step->missed.items, step->missed.count, mu_archive_span);
    }
}

static size_t
step_size(const struct mu_core_step *step)
{
    size_t size = step->batch.size;

    for (uint32_t i = 0; i < step->missed.count; i++) {
        size += step->missed.items[i].size;
    }
    return size;
}

/* 'step', with its batch on the arena of the newest record, is on disk. */
static void
step_add(struct mu_core *core, const struct mu_core_step *step)
{
    struct mu_core_record *record = &core->storage.record;

    *mu_vec_add(&core->storage.record_arena, &record->steps) = *step;
    record->steps_size += step_size(step);
    record->place = step->place;
}

/* The newest step was removed. */
static void
step_drop(struct mu_core_record *record)
{
    record->steps_size -= step_size(&record->steps.items[--record->steps.count]);
    record->place = record->steps.count > 0
                        ? record->steps.items[record->steps.count - 1].place
                        : record->base;
}

/* Each follows the one before; what does not was damaged. */
static void
steps_boot(struct mu_core *core, const struct mu_event_boot *boot)
{
    for (uint32_t i = 0; i < boot->steps_count; i++) {
        struct mu_core_step step = {0};

        if (!mu_body_decode(&core->storage.record_arena, boot->steps[i], step_visit, &step) ||
            step.place.index != core->storage.record.place.index + step.missed.count + 1 ||
            step.place.epoch < core->storage.record.place.epoch) {
            core->is_damaged = true;
            return;
        }
        step_add(core, &step);
    }
}

static void
kept_visit(struct mu_archive *archive, struct kept *kept)
{
    const bool has_hidden = !mu_hidden_saved_is_empty(&kept->hidden);
    const bool has_unproven = kept->state->unproven.agents_count > 0 || has_hidden;
    const bool has_lost = kept->lost.count > 0 || has_unproven;

    mu_state_visit_kept(archive, kept->state);
    if (mu_archive_more(archive, kept->boot_id != NULL)) {
        mu_body_ids(archive, kept->down_ids, &kept->down_count);
        mu_archive_u32(archive, &kept->ring.node);
        mu_archive_u64(archive, &kept->ring.seq);
        mu_archive_text(archive, &kept->boot_id);
    }
    if (mu_archive_more(archive, kept->remotes.is_present)) {
        mu_remotes_saved_visit(archive, &kept->remotes);
    }
    if (mu_archive_more(archive, kept->superseded_index != 0 || has_lost)) {
        mu_archive_u64(archive, &kept->superseded_index);
    }
    if (mu_archive_more(archive, has_lost)) {
        mu_machine_id_visit_list(archive, &kept->lost);
    }
    if (mu_archive_more(archive, has_unproven)) {
        mu_unproven_visit(archive, &kept->state->unproven);
    }
    if (mu_archive_more(archive, has_hidden)) {
        mu_hidden_saved_visit(archive, &kept->hidden);
    }
}

static void
promise_visit(struct mu_archive *archive, struct promise *promise)
{
    mu_archive_u64(archive, &promise->epoch);
    mu_archive_u64(archive, &promise->covered_epoch);
    mu_archive_u64(archive, &promise->covered_index);
    mu_body_ids(archive, promise->ids, &promise->count);
    mu_archive_span(archive, &promise->kept);
    if (mu_archive_more(archive, promise->rank != promise->epoch)) {
        mu_archive_u64(archive, &promise->rank);
    } else {
        promise->rank = promise->epoch;
    }
}

/* 'is_followed': more members follow, so no optional part may be omitted. */
static void
job_table_visit(struct mu_archive *archive, struct mu_jobs *jobs, bool is_followed)
{
    mu_job_table_visit(archive, jobs);
    if (mu_archive_more(archive, true)) {
        mu_job_table_visit_refusing_nodes(archive, jobs);
    }
    if (mu_archive_more(archive, mu_procedure_has_record(jobs) || is_followed)) {
        mu_procedure_visit(archive, jobs);
    }
}

static void
jobs_visit(struct mu_archive *archive, struct mu_jobs *jobs)
{
    job_table_visit(archive, jobs, false);
}

static void
record_visit(struct mu_archive *archive, struct record *record)
{
    mu_archive_u64(archive, &record->epoch);
    mu_archive_u64(archive, &record->index);
    mu_archive_i64(archive, &record->admin_epoch);
    mu_archive_i64(archive, &record->config_epoch);
    mu_revision_visit(archive, &record->revisions);
    mu_archive_span(archive, &record->xml);
    if (mu_archive_more(archive, record->jobs.decided > 0 || record->writers.is_tracked)) {
        job_table_visit(archive, &record->jobs, record->writers.is_tracked);
    } else {
        mu_job_table_init(&record->jobs);
    }
    if (mu_archive_more(archive, record->writers.is_tracked)) {
        mu_revision_visit_table(archive, &record->writers);
        mu_revision_visit_writers(archive, &record->revisions);
    }
}

static struct kept *kept_read(const struct mu_core *core, struct mu_arena *arena);

/* Zero without tickets. */
static struct mu_digest
tickets_digest(const struct mu_state *state, struct mu_arena *scratch)
{
    struct mu_state *only;
    struct mu_span bytes;

    if (state->tickets_count == 0) {
        return (struct mu_digest){0};
    }
    only = mu_arena_new(scratch, struct mu_state, 1);
    only->tickets = state->tickets;
    only->tickets_count = state->tickets_count;
    bytes = mu_body_encode(scratch, mu_state_visit_kept, only);
    return mu_digest_of(bytes.data, bytes.size);
}

void
mu_storage_boot(struct mu_core *core, const struct mu_event_boot *boot)
{
    struct promise promise = {0};
    const struct kept *kept;
    struct record record = {0};

    core->is_damaged = boot->is_damaged;
    core->storage.next_persist_id = 1;
    if (boot->epoch.size > 0) {
        if (mu_body_decode(&core->scratch, boot->epoch, promise_visit,
                           &promise)) {
            core->storage.promised_epoch = promise.epoch;
            core->storage.promised_count = promise.count;
            memcpy(core->storage.promised_ids, promise.ids, sizeof(promise.ids));
            core->storage.covered_epoch = promise.covered_epoch;
            core->storage.covered_index = promise.covered_index;
            core->storage.covered_rank = promise.rank;
            core->storage.kept = (struct mu_span){mu_arena_copy(&core->storage.kept_arena,
                                                                promise.kept.data,
                                                                promise.kept.size),
                                          promise.kept.size};
        } else {
            core->is_damaged = true;
        }
    }
    kept = kept_read(core, &core->scratch);
    if (kept) {
        core->storage.tickets = tickets_digest(kept->state, &core->scratch);
    }
    if (boot->config.size > 0) {
        if (mu_body_decode(&core->scratch, boot->config, record_visit,
                           &record)) {
            core->storage.record = record_make(
                &core->storage.record_arena, boot->config,
                (struct mu_core_place){.epoch = record.epoch,
                                               .index = record.index + record.jobs.decided});
            core->storage.record.has_jobs = record.jobs.decided > 0;
            steps_boot(core, boot);
        } else {
            core->is_damaged = true;
        }
    }
}

/* The epoch for which the newest configuration on disk speaks. */
static uint64_t
rank_epoch(const struct mu_core *core)
{
    bool is_covered = core->storage.covered_epoch == core->storage.record.place.epoch &&
                      core->storage.covered_index == core->storage.record.place.index;

    return is_covered && core->storage.covered_rank > core->storage.record.place.epoch
               ? core->storage.covered_rank
               : core->storage.record.place.epoch;
}

void
mu_storage_hello(const struct mu_core *core, struct mu_body_hello *hello)
{
    hello->promised_epoch = core->storage.promised_epoch;
    hello->promised_count = core->storage.promised_count;
    memcpy(hello->promised_ids, core->storage.promised_ids,
           sizeof(hello->promised_ids));
    hello->durable_index = core->storage.record.place.index;
    hello->durable_epoch = rank_epoch(core);
}

void
mu_storage_list_live_nodes(struct mu_core *core, struct mu_body_hello *hello)
{
    const struct kept *kept = kept_read(core, &core->scratch);

    for (uint32_t i = 0; kept && i < hello->nodelist_count && i < MU_MEMBERS_COUNT_MAX; i++) {
        if (!MU_ANY(id, kept->down_ids, kept->down_count, *id == hello->nodelist[i].id)) {
            hello->live_nodes[i / 64] |= UINT64_C(1) << i % 64;
        }
    }
}

static void
kept_load(struct mu_core *core, struct mu_span bytes)
{
    struct mu_state *state = &core->state;
    struct kept kept = {.state = state};

    /* What an earlier version has stored does not tell; a new cluster has removed
     * nothing. */
    state->removed_index = core->storage.promised_epoch > 0 ? UINT64_MAX : 0;
    if (bytes.size > 0 && !mu_body_decode(&core->state_arena, bytes, kept_visit, &kept)) {
        state->locks_count = 0;
        state->tickets_count = 0;
        state->removed_count = 0;
        state->unproven = (struct mu_state_unproven){0};
        mu_core_trace(core, MU_TRACE_ERROR, MU_TOPIC_SELF,
                      "cannot read the stored shutdown locks and tickets; no "
                      "resource stays locked to a node, and no ticket is "
                      "granted");
    }
    mu_restored_expire_tickets(core, kept.boot_id);
}

/* What all batches need for a moment would not fit into the scratch arena of one event. */
static void
steps_replay(const struct mu_core *core, struct mu_jobs *jobs, struct mu_arena *arena)
{
    struct mu_arena scratch;

    mu_arena_init(&scratch, core->scratch.size_max);
    for (size_t i = 0; i < core->storage.record.steps.count; i++) {
        const struct mu_core_step *step = &core->storage.record.steps.items[i];

        for (uint32_t k = 0; k <= step->missed.count; k++) {
            mu_apply_jobs_replay(jobs, arena, &scratch,
                                 k < step->missed.count ? step->missed.items[k] : step->batch);
            mu_arena_reset(&scratch);
        }
    }
    mu_arena_done(&scratch);
}

/* Describes the jobs on this disk that the state lacks, and returns their number. */
static uint32_t
lost_jobs_describe(struct mu_core *core, struct mu_span *ret_text)
{
    struct record record = {0};
    struct mu_text_buffer text;
    uint32_t count = 0;

    mu_text_buffer_init(&text, &core->scratch);
    if (mu_body_decode(&core->scratch, core->storage.record.bytes, record_visit, &record)) {
        steps_replay(core, &record.jobs, &core->scratch);
        count = mu_job_lost_describe(&record.jobs, &core->state.jobs, &text);
    }
    *ret_text = (struct mu_span){(const unsigned char *)text.data, text.length};
    return count;
}

/* A half can have stored jobs without changing the configuration. A batch that is still proposed
 * is not lost. */
static bool
have_jobs_forked(struct mu_core *core, struct mu_jobs *stored)
{
    const struct mu_state *state = &core->state;

    if (core->storage.promised_count >= mu_state_majority(state) ||
        (state->proposal.is_present && state->proposal.index == core->storage.record.place.index)) {
        return false;
    }
    steps_replay(core, stored, &core->scratch);
    return mu_job_lost_has_fork(stored, &state->jobs);
}

/* A view with an older member downgrades the job table without a batch. Later batches would have
 * other results if a cold start replayed them on the stored table. */
void
mu_storage_on_view(struct mu_core *core)
{
    core->storage.is_record_due |= mu_state_level(&core->state) < core->feature_level;
}

void
mu_storage_compare(struct mu_core *core)
{
    uint64_t own = mu_state_epoch_generation(core->storage.record.place.epoch);
    uint64_t theirs = mu_state_epoch_generation(core->state.epoch);
    /* Histories fork only where nodes have stored changes without a majority. */
    const bool may_have_forked =
        own != 0 || theirs != 0 || core->storage.promised_count < mu_state_majority(&core->state);
    struct record record = {0};

    /* This disk might have missed a downgrade; see mu_storage_on_view(). */
    core->storage.is_record_due |= core->state.jobs.decided > 0;
    if (!may_have_forked || core->storage.record.bytes.size == 0 ||
        !mu_body_decode(&core->scratch, core->storage.record.bytes, record_visit, &record)) {
        return;
    }
    core->storage.record.is_superseded =
        (record.revisions.count > 0 &&
         (own != theirs || !mu_conflict_is_revision_dropped(core, &record.revisions)) &&
         mu_conflict_check_config(core, record.xml, &record.revisions)) ||
        own != theirs;
    if (core->storage.record.is_superseded || have_jobs_forked(core, &record.jobs)) {
        mu_conflict_record_lost_jobs(core, lost_jobs_describe(core, &(struct mu_span){0}));
    }
}

void
mu_storage_load(struct mu_core *core, bool is_forced)
{
    const struct mu_span fallback = is_forced ? mu_fallback_get_if_newer(core) : (struct mu_span){0};
    const struct mu_span bytes = fallback.size > 0 ? fallback : core->storage.record.bytes;
    struct record record = {0};
    struct mu_state *state = &core->state;

    kept_load(core, fallback.size > 0 ? core->fallback.kept : core->storage.kept);
    if (bytes.size == 0) {
        return;
    }
    if (!mu_body_decode(&core->state_arena, bytes, record_visit, &record) ||
        !mu_revision_is_sound(&record.revisions, record.index) ||
        /* The barrier of a ticket change can precede the first configuration. */
        (record.index > 0 && mu_state_set_config(state, record.xml, NULL) < 0)) {
        mu_core_trace(core, MU_TRACE_ERROR, MU_TOPIC_CONFIG,
                      "the stored configuration is no longer valid; starting "
                      "without a configuration");
        return;
    }
    state->admin_epoch = record.admin_epoch;
    state->config_epoch = record.config_epoch;
    state->config_index = record.index;
    state->config_view_epoch = fallback.size > 0 ? record.epoch : core->storage.record.place.epoch;
    state->revisions = record.revisions;
    state->writers = record.writers;
    mu_removed_load(state, &core->scratch);
    state->jobs = record.jobs;
    if (fallback.size == 0) {
        steps_replay(core, &state->jobs, &core->state_arena);
    }
}

/* Reads what stands beside the promise, on 'arena'. Null if there is nothing to trust. */
static struct kept *
kept_read(const struct mu_core *core, struct mu_arena *arena)
{
    struct kept *kept = mu_arena_new(arena, struct kept, 1);

    kept->state = mu_arena_new(arena, struct mu_state, 1);
    return !core->is_damaged && core->storage.kept.size > 0 &&
                   mu_body_decode(arena, core->storage.kept, kept_visit, kept)
               ? kept
               : NULL;
}

static bool
is_promise_newest(const struct mu_core *core)
{
    return !MU_ANY(hello, core->membership.hellos, core->membership.hellos_count,
                   hello->body.promised_epoch > core->storage.promised_epoch ||
                       hello->body.is_damaged);
}

/* Without this, a restart of the last daemon would fence a node on which an administrator
 * has stopped the cluster. The record holds only in the ring in which it was made: while
 * this node was outside, the other might have been forced to start. And a newer promise
 * might have had it as a member, even one that this disk has failed to store. */
static void
voters_restore(struct mu_core *core, struct mu_apply *apply, struct kept kept)
{
    struct mu_state *state = &core->state;
    uint32_t absent = 0;

    if (kept.down_count == 0 || kept.ring.node != core->membership.ring.node ||
        kept.ring.seq != core->membership.ring.seq || strcmp(kept.boot_id, core->boot_id) != 0 ||
        mu_fallback_has_node_joined(core)) {
        return;
    }
    for (uint32_t i = 0; i < core->membership.members_count; i++) {
        if (!mu_state_find_member(state, core->membership.members[i].node_id)) {
            return; /* A daemon runs there, and is silent. */
        }
    }
    for (uint32_t i = 0; i < kept.down_count; i++) {
        const struct mu_state_node *node = mu_state_find_node(state, kept.down_ids[i]);

        if (node && node->state == MU_NODE_STATE_UNKNOWN &&
            mu_view_has_ring_node(core, node->id)) {
            kept.down_ids[absent++] = node->id;
        }
    }
    if (absent == 0 || state->members_count + absent != mu_state_count_voters(state)) {
        return;
    }
    for (uint32_t i = 0; i < absent; i++) {
        struct mu_state_node *node = mu_state_get_node(state, kept.down_ids[i]);

        mu_apply_node_forget(apply, node);
        mu_apply_node_state(apply, node, MU_NODE_STATE_DOWN,
                            "it was already down when the cluster stopped");
    }
    mu_apply_completeness(apply);
}

/* After a forced start, a node that is missing might have gone on without this disk. */
static bool
is_last_membership_here(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    bool is_all = true;

    for (uint32_t i = 0; i < core->storage.promised_count; i++) {
        is_all &= mu_state_find_member(state, core->storage.promised_ids[i]) != NULL;
    }
    return is_all || state->members_count >= mu_state_majority(state);
}

const struct mu_config *
mu_storage_load_superseded(struct mu_core *core)
{
    const struct kept *kept = kept_read(core, &core->scratch);
    const struct mu_body_hello *newest = NULL;
    const struct mu_config *stored = NULL;
    const struct mu_config *reported;

    if (kept && kept->superseded_index != 0) {
        core->state.superseded_index = kept->superseded_index;
        stored = mu_removed_load_superseded(&core->state, &core->scratch, kept->superseded_index);
    }
    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        const struct mu_body_hello *hello = &core->membership.hellos[i].body;

        /* The indexes of another generation belong to another history. */
        if (hello->is_hot && hello->is_outvoted && (hello->state_view & MU_HELLO_NO_QUORUM) == 0 &&
            mu_state_epoch_generation(hello->state_epoch) ==
                mu_state_epoch_generation(core->state.config_view_epoch) &&
            (!newest || hello->state_epoch > newest->state_epoch)) {
            newest = hello;
        }
    }
    if (!newest) {
        return stored;
    }
    reported = mu_removed_load_superseded(&core->state, &core->scratch,
                                          (newest->state_index & MU_HELLO_PROPOSED) != 0
                                              ? (newest->state_index & ~MU_HELLO_PROPOSED) - 1
                                              : newest->state_index);
    return reported ? reported : stored;
}

void
mu_storage_restore_down(struct mu_core *core, struct mu_apply *apply,
                        const struct mu_config *superseded)
{
    const struct kept *kept = kept_read(core, &core->scratch);

    mu_restored_drop_orphaned_locks(&core->state);
    if (kept && is_promise_newest(core)) {
        mu_machine_id_restore_lost(&core->state, kept->lost);
        voters_restore(core, apply, *kept);
        if (is_last_membership_here(core)) {
            mu_remotes_saved_restore(apply, &kept->remotes, superseded);
            mu_hidden_saved_restore_containers(&core->state, &kept->hidden);
        }
    }
    if (kept) {
        mu_hidden_saved_restore_instances(&core->state, &kept->hidden, &core->scratch);
    }
}

bool
mu_storage_is_substitute(struct mu_core *core, const struct mu_core_hello *hello)
{
    const struct kept *kept = kept_read(core, &core->scratch);

    return kept && hello->body.machine_id != 0 &&
           MU_ANY(one, kept->lost.items, kept->lost.count,
                  one->node_id == hello->node_id && one->machine_id != hello->body.machine_id);
}

static uint32_t
down_list(const struct mu_state *state, uint32_t *ids)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        if (mu_state_is_voter(&state->nodes[i]) &&
            state->nodes[i].state == MU_NODE_STATE_DOWN &&
            !mu_state_find_member(state, state->nodes[i].id)) {
            ids[count++] = state->nodes[i].id;
        }
    }
    return count;
}

static bool
is_kept_empty(struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    uint32_t ids[MU_MEMBERS_COUNT_MAX];

    return state->locks_count == 0 && state->tickets_count == 0 && state->removed_count == 0 &&
           state->remotes_count == 0 && down_list(state, ids) == 0 &&
           state->superseded_index == 0 &&
           !MU_ANY(node, state->nodes, state->nodes_count, mu_machine_id_is_lost(node)) &&
           !mu_hidden_saved_is_needed(state, &core->storage.hidden);
}

/* Tickets come first: without one a site stays down until somebody grants it
 * again; so many locks just wait for the first node that starts it again. */
static struct mu_span
kept_encode(struct mu_core *core)
{
    struct mu_state state = core->state;
    struct kept *kept = mu_arena_new(&core->scratch, struct kept, 1);
    struct mu_removed removed;
    size_t reserved;
    size_t size;
    uint32_t tickets = 0;
    uint32_t locks = 0;

    kept->remotes = mu_remotes_saved_make(&state, &core->scratch);
    /* A missing voter can regain quorum with its older configuration, through a quorum device or a
     * node that runs only Corosync. It stores no promise then, so only this record shows what it
     * might have started. */
    kept->superseded_index = state.superseded_index;
    kept->lost = mu_machine_id_list_lost(&state, &core->scratch);
    /* It precedes both. */
    kept->remotes.is_present |= kept->superseded_index != 0 || kept->lost.count > 0;
    reserved = mu_removed_reserved_disk_size(&state);
    size = mu_remotes_saved_size(&kept->remotes) + kept->lost.count * sizeof(*kept->lost.items) +
           reserved;
    while (tickets < state.tickets_count) {
        size += mu_ticket_size(&state.tickets[tickets]);
        if (size > KEPT_SIZE_MAX) {
            break;
        }
        tickets++;
    }
    while (locks < state.locks_count) {
        size += strlen(state.locks[locks].resource) + 4 * sizeof(uint64_t);
        if (size > KEPT_SIZE_MAX) {
            break;
        }
        locks++;
    }
    state.tickets_count = tickets;
    state.locks_count = locks;
    removed = mu_removed_list_unstopped(&core->scratch, &core->state,
                              reserved + (size < KEPT_SIZE_MAX ? KEPT_SIZE_MAX - size : 0));
    state.removed = removed.items;
    state.removed_count = removed.count;
    size = mu_body_encode(&core->scratch, mu_state_visit_kept, &state).size +
           mu_remotes_saved_size(&kept->remotes) + kept->lost.count * sizeof(*kept->lost.items);
    if (mu_hidden_saved_is_needed(&core->state, &core->storage.hidden) &&
        size < KEPT_SIZE_MAX) {
        kept->hidden = mu_hidden_saved_make(&core->state, &core->scratch, KEPT_SIZE_MAX - size);
        size += mu_body_encode(&core->scratch, mu_hidden_saved_visit, &kept->hidden).size;
    }
    state.unproven = mu_unproven_list_stored(&core->state, &core->scratch,
                                             size < KEPT_SIZE_MAX ? KEPT_SIZE_MAX - size : 0);
    kept->remotes.is_present |=
        state.unproven.agents_count > 0 || !mu_hidden_saved_is_empty(&kept->hidden);
    kept->state = &state;
    kept->ring = core->membership.ring;
    kept->down_count = down_list(&state, kept->down_ids);
    if (kept->down_count > 0 || kept->remotes.is_present || tickets > 0) {
        kept->boot_id = core->boot_id;
    }
    return mu_body_encode(&core->scratch, kept_visit, kept);
}

/* Beside a promise of the past they would be taken for the newest. */
static bool
is_kept_due(struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    struct mu_span kept;
    uint64_t stamp;

    if (core->storage.promised_epoch != core->state.epoch ||
        core->storage.promised_epoch == 0 ||
        (core->storage.covered_rank < state->epoch && /* The final promise includes them. */
         !mu_reservation_is_pending(&core->storage.reservation, state)) ||
        (core->storage.is_kept_stored && is_kept_empty(core) &&
         core->state.removed_index == core->storage.kept_removed_index &&
         core->state.unproven.serial == core->storage.kept_unproven_serial &&
         core->storage.is_kept_empty)) {
        return false;
    }
    /* With many remote nodes not every result is worth the comparison. */
    stamp = state->view + state->version + (uint64_t)state->time_ms + state->kept_serial +
            state->unproven.serial;
    if (state->remotes_count > 0 && core->storage.is_kept_stored &&
        stamp == core->storage.kept_stamp && state->locks_count == core->storage.kept_locks_count) {
        return false;
    }
    core->storage.kept_stamp = stamp;
    core->storage.kept_locks_count = state->locks_count;
    kept = kept_encode(core);
    return !core->storage.is_kept_stored || kept.size != core->storage.kept.size ||
           memcmp(kept.data, core->storage.kept.data, kept.size) != 0;
}

/* The one that is on disk, for what stands beside it. */
static struct promise
promise_again(const struct mu_core *core)
{
    struct promise promise = {.epoch = core->storage.promised_epoch,
                              .rank = core->storage.covered_rank,
                              .covered_epoch = core->storage.covered_epoch,
                              .covered_index = core->storage.covered_index,
                              .count = core->storage.promised_count};

    memcpy(promise.ids, core->storage.promised_ids, sizeof(promise.ids));
    return promise;
}

static void
promise_persist(struct mu_core *core, struct promise *promise, struct mu_span kept)
{
    struct mu_effect *effect = mu_core_add(core, MU_EFFECT_PERSIST);

    core->storage.pending_tickets = tickets_digest(&core->state, &core->scratch);
    mu_arena_reset(&core->storage.kept_arena);
    core->storage.kept = (struct mu_span){
        mu_arena_copy(&core->storage.kept_arena, kept.data, kept.size), kept.size};
    core->storage.is_kept_stored = true;
    core->storage.is_kept_empty = is_kept_empty(core);
    core->storage.kept_removed_index = core->state.removed_index;
    core->storage.kept_unproven_serial = core->state.unproven.serial;
    core->storage.kept_serial = core->state.kept_serial;
    promise->kept = kept;
    core->storage.epoch_persist_id = core->storage.next_persist_id++;
    core->storage.epoch_persist_epoch = promise->epoch;
    core->storage.epoch_persist_rank = promise->rank;
    core->storage.epoch_persist_count = promise->count;
    memcpy(core->storage.epoch_persist_ids, promise->ids, sizeof(promise->ids));
    effect->persist.persist_id = core->storage.epoch_persist_id;
    effect->persist.type = MU_PERSIST_EPOCH;
    effect->persist.bytes =
        mu_body_encode(&core->scratch, promise_visit, promise);
}

struct mu_span
mu_storage_encode_tickets(struct mu_core *core, struct mu_arena *arena)
{
    struct kept *kept = kept_read(core, &core->scratch);

    if (!kept) {
        kept = mu_arena_new(&core->scratch, struct kept, 1);
        kept->state = mu_arena_new(&core->scratch, struct mu_state, 1);
        kept->state->removed_index = UINT64_MAX;
    }
    kept->state->tickets = core->state.tickets;
    kept->state->tickets_count = core->state.tickets_count;
    return mu_body_encode(arena, kept_visit, kept);
}

/* A record or a step can make this disk the newest, so the tickets go first; see ticket_commit.h.
 * Returns whether they are stored. A damaged disk must not look sound before it has a record. */
static bool
tickets_consider(struct mu_core *core)
{
    bool is_current = core->storage.promised_epoch == core->state.epoch;

    if (mu_digest_is_equal(core->storage.tickets, tickets_digest(&core->state, &core->scratch)) ||
        (core->is_damaged && !is_current)) {
        return true;
    }
    if (mu_instant_is_due(core->storage.epoch_hold, core->now)) {
        struct promise promise = promise_again(core);

        promise_persist(core, &promise,
                        is_current ? kept_encode(core)
                                   : mu_storage_encode_tickets(core, &core->scratch));
        core->storage.is_kept_stored = is_current;
    }
    return false;
}

/* The survivor of two nodes makes no promise, so it amends what stands beside the former one. */
static void
lost_machines_consider(struct mu_core *core)
{
    struct mu_machine_id_list lost;
    struct promise promise;
    struct kept *kept;

    if (core->storage.promised_epoch == core->state.epoch || core->storage.promised_epoch == 0 ||
        !mu_instant_is_due(core->storage.epoch_hold, core->now)) {
        return;
    }
    kept = kept_read(core, &core->scratch);
    lost = mu_machine_id_list_lost(&core->state, &core->scratch);
    if (!kept || (kept->lost.count == lost.count &&
                  !MU_ANY(one, lost.items, lost.count,
                          one->machine_id != kept->lost.items[one - lost.items].machine_id))) {
        return;
    }
    kept->lost = lost;
    kept->remotes.is_present = true;
    kept->boot_id = kept->boot_id ? kept->boot_id : core->boot_id;
    promise = promise_again(core);
    promise_persist(core, &promise, mu_body_encode(&core->scratch, kept_visit, kept));
    core->storage.pending_tickets = core->storage.tickets;
    core->storage.is_kept_stored = false;
}

static bool
is_proposal_open(const struct mu_state *state)
{
    return state->proposal.is_present && !state->proposal.is_refused;
}

/* The table of jobs as it will be once the proposal is accepted. */
static struct mu_jobs
proposal_jobs(struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    struct mu_jobs jobs = state->jobs;
    struct mu_jobs copy;
    struct mu_span bytes;

    if (!state->proposal.is_jobs) {
        return jobs;
    }
    bytes = mu_body_encode(&core->scratch, jobs_visit, &jobs);
    mu_assert(mu_body_decode(&core->scratch, bytes, jobs_visit, &copy));
    mu_apply_jobs_replay(&copy, &core->scratch, &core->scratch, state->proposal.job_batch);
    return copy;
}

/* What is on disk once the proposal is: with the log as it will be. */
static struct record
proposal_record(struct mu_core *core, uint64_t epoch)
{
    const struct mu_state *state = &core->state;
    struct record record = {
        .epoch = epoch,
        .index = state->config_index,
        .admin_epoch = state->admin_epoch,
        .config_epoch = state->config_epoch,
        .revisions = state->revisions,
        .xml = state->config_xml,
        .jobs = proposal_jobs(core),
        .writers = state->writers,
    };

    if (!state->proposal.is_jobs) {
        record.index += mu_revision_steps(&state->proposal);
        record.config_epoch += mu_revision_steps(&state->proposal);
        record.revisions =
            mu_revision_after(&core->scratch, state, &state->proposal);
        record.xml = state->proposal.xml;
        record.writers = state->proposal.writers;
    }
    return record;
}

/* A daemon that died after writing the proposal finds it there; but what has
 * the same number may also be one that was given up while it was away. */
static bool
is_proposal(struct mu_core *core)
{
    const struct mu_state_proposal *proposal = &core->state.proposal;
    size_t steps = core->storage.record.steps.count;
    struct record record;
    bool is_same;

    if (core->storage.record.place.index != proposal->index) {
        return false;
    }
    if (core->storage.record.place.origin == proposal->origin_incarnation &&
        core->storage.record.place.request == proposal->request) {
        return true;
    }
    if (steps > 0) {
        is_same = proposal->is_jobs &&
                  mu_span_is_equal(core->storage.record.steps.items[steps - 1].batch,
                                   proposal->job_batch);
    } else {
        record = proposal_record(core, core->storage.record.place.epoch);
        is_same = mu_span_is_equal(core->storage.record.bytes,
                           mu_body_encode(&core->scratch, record_visit, &record));
    }
    if (!is_same) {
        return false;
    }
    core->storage.record.place.origin = proposal->origin_incarnation;
    core->storage.record.place.request = proposal->request;
    return true;
}

static enum standing
standing_of(struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    const struct mu_core_place *record = &core->storage.record.place;
    uint64_t sequence = mu_state_sequence(state);

    if (core->storage.record.is_superseded) {
        return STANDING_BEHIND;
    }
    if (record->index == sequence &&
        (record->index == 0 || rank_epoch(core) >= state->config_view_epoch)) {
        return STANDING_IN_FORCE;
    }
    if (record->index == 0) {
        return STANDING_BEHIND;
    }
    if (is_proposal_open(state) && is_proposal(core)) {
        return STANDING_PROPOSED;
    }
    return record->epoch > state->config_view_epoch ||
                   (record->epoch == state->config_view_epoch &&
                    record->index > sequence)
               ? STANDING_STRAY
               : STANDING_BEHIND;
}

static struct mu_effect_persist *
config_persist(struct mu_core *core, enum mu_persist_type type, uint64_t epoch,
               uint64_t index)
{
    struct mu_effect *effect = mu_core_add(core, MU_EFFECT_PERSIST);

    core->storage.config_persist_id = core->storage.next_persist_id++;
    effect->persist.persist_id = core->storage.config_persist_id;
    effect->persist.type = type;
    effect->persist.revision =
        mu_text_make(&core->scratch, "%llu-%llu", (unsigned long long)epoch,
                     (unsigned long long)index);
    return &effect->persist;
}

/* Removing makes room, where storing the right one over it may find none. */
static void
stray_drop(struct mu_core *core)
{
    (void)config_persist(core, MU_PERSIST_DROP, core->storage.record.place.epoch,
                         core->storage.record.place.index);
    core->storage.is_dropping = true;
}

/* The others wait for us to say whether the proposal is on our disk. Where there
 * was no room for it there may be some later, and nobody else may be able to
 * decide it. */
static bool
is_answer_due(const struct mu_core *core)
{
    const struct mu_state_proposal *proposal = &core->state.proposal;

    if (!is_proposal_open(&core->state) ||
        (core->storage.stored_view == core->state.view &&
         core->storage.stored_epoch == core->state.epoch &&
         core->storage.stored_index == proposal->index)) {
        return false;
    }
    return !MU_ANY(item, proposal->acked, proposal->acked_count, *item == core->node_id);
}

/* Says that the proposal is on our disk, or why it cannot be. */
static void
stored_send(struct mu_core *core, const char *refusal)
{
    struct mu_body_stored stored = {core->state.epoch,
                                    core->state.proposal.index, !refusal,
                                    refusal ? refusal : ""};

    if (!refusal) {
        core->storage.stored_view = core->state.view;
        core->storage.stored_epoch = core->state.epoch;
        core->storage.stored_index = core->state.proposal.index;
    }
    (void)mu_outbox_enqueue(
        core, MU_MSG_STORED, MU_LANE_RESULT,
        mu_body_encode(&core->scratch, mu_body_stored, &stored));
}

/* With whom a promise was made says who must be here to start without a
 * majority: it names the members, whatever they were before. */
static bool
is_promise_due(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    if (core->storage.covered_rank < state->epoch ||
        core->storage.promised_count != state->members_count) {
        return true;
    }
    for (uint32_t i = 0; i < state->members_count; i++) {
        if (core->storage.promised_ids[i] != state->members[i].node_id) {
            return true;
        }
    }
    return false;
}

/* Whether a step can follow what is on disk. Now and then all is written anew, or a cold
 * start would have much to do. */
static bool
may_step(const struct mu_core *core)
{
    const struct mu_core_record *record = &core->storage.record;

    return record->bytes.size > 0 && !core->storage.is_record_due &&
           record->steps.count < STEPS_MAX &&
           (record->steps.count < STEPS_MIN || record->steps_size < record->bytes.size);
}

/* An earlier release skips a batch that it cannot decode, but rejects such a record as damaged. So
 * a step holds only batches that every reader of its record can decode. */
static bool
fits_step(struct mu_core *core, struct mu_span batch)
{
    return mu_apply_jobs_is_readable(
        &core->scratch, batch,
        core->state.writers.is_tracked ? MU_FEATURE_WRITERS : MU_FEATURE_LEVEL_MIN);
}

static void
step_persist(struct mu_core *core, struct mu_core_step step)
{
    struct mu_effect_persist *effect =
        config_persist(core, MU_PERSIST_STEP, step.place.epoch, step.place.index);

    effect->bytes = mu_body_encode(&core->scratch, step_visit, &step);
    /* Decoding copies the batches to the arena of the record. */
    core->storage.step = (struct mu_core_step){.place = step.place};
    mu_assert(mu_body_decode(&core->storage.record_arena, effect->bytes, step_visit,
                             &core->storage.step));
}

static void
proposal_step_persist(struct mu_core *core)
{
    const struct mu_state_proposal *proposal = &core->state.proposal;

    step_persist(core, (struct mu_core_step){.place = {core->state.epoch, proposal->index,
                                                       proposal->origin_incarnation,
                                                       proposal->request},
                                             .batch = proposal->job_batch});
}

/* Stores the batches that were committed without this disk, as one step. That leaves the
 * same content under the same name as force_record() would. Returns whether it can. */
static bool
backlog_persist(struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    const struct mu_core_record *record = &core->storage.record;
    struct mu_backlog_batches missed =
        mu_backlog_batches_after(&core->storage.backlog, state, record->place.index);

    if (missed.count == 0 || record->is_superseded || record->place.epoch != state->epoch ||
        !may_step(core) || (state->proposal.is_present && !state->proposal.is_jobs) ||
        MU_ANY(batch, missed.items, missed.count, !fits_step(core, *batch))) {
        return false;
    }
    missed.count--;
    step_persist(core, (struct mu_core_step){
                           .place = {.epoch = state->epoch, .index = mu_state_sequence(state)},
                           .batch = missed.items[missed.count],
                           .missed = missed});
    return true;
}

static void
record_persist(struct mu_core *core, struct record *record)
{
    uint64_t index = record->index + record->jobs.decided;
    struct mu_effect_persist *effect =
        config_persist(core, MU_PERSIST_CONFIG, record->epoch, index);

    effect->bytes = mu_body_encode(&core->scratch, record_visit, record);
    /* Kept: should this node be the one that starts the cluster again. */
    mu_arena_reset(&core->storage.pending_arena);
    core->storage.pending =
        record_make(&core->storage.pending_arena, effect->bytes,
                    (struct mu_core_place){.epoch = record->epoch, .index = index});
    core->storage.pending.has_jobs = record->jobs.decided > 0;
    core->storage.pending.was_due = core->storage.is_record_due;
    core->storage.is_record_due = false;
}

static struct record
force_record(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    return (struct record){
        .epoch = state->epoch, /* It sorts above all that strayed. */
        .index = state->config_index,
        .admin_epoch = state->admin_epoch,
        .config_epoch = state->config_epoch,
        .revisions = state->revisions,
        .xml = state->config_xml,
        .jobs = state->jobs,
        .writers = state->writers,
    };
}

struct mu_span
mu_storage_encode_state(const struct mu_core *core, struct mu_arena *arena)
{
    struct record record = force_record(core);

    return mu_body_encode(arena, record_visit, &record);
}

/* After a failure the disk is left alone for a while, but a new proposal is tried at once:
 * its client waits. */
static bool
is_config_held(const struct mu_core *core)
{
    const struct mu_state_proposal *proposal = &core->state.proposal;
    bool is_new = is_proposal_open(&core->state) && core->storage.failed.origin != 0 &&
                  !proposal->is_jobs &&
                  (core->storage.failed.origin != proposal->origin_incarnation ||
                   core->storage.failed.request != proposal->request);

    return !is_new && !mu_instant_is_due(core->storage.config_hold, core->now);
}

/* Saves what only this disk has. Returns whether the record must wait for that. */
static bool
conflict_persist(struct mu_core *core, bool is_held)
{
    bool is_jobs = core->force.lost_jobs.count > 0 && !core->force.lost_jobs.is_saved;
    struct mu_span bytes = core->force.conflict.xml;
    bool is_due = is_jobs || (bytes.size > 0 && !core->force.conflict.is_saved);

    if (is_due && !is_held) {
        if (is_jobs) {
            (void)lost_jobs_describe(core, &bytes);
        }
        config_persist(core, is_jobs ? MU_PERSIST_LOST_JOBS : MU_PERSIST_CONFLICT,
                       core->storage.record.place.epoch, core->storage.record.place.index)
            ->bytes = bytes;
        core->storage.is_saving = true;
        core->storage.is_saving_jobs = is_jobs;
    }
    return is_due;
}

/* Promises the current epoch, unless the disk has just failed. */
static void
promise_make(struct mu_core *core, uint64_t rank)
{
    struct promise promise = {.epoch = core->state.epoch,
                              .rank = rank,
                              .covered_epoch = core->storage.record.place.epoch,
                              .covered_index = core->storage.record.place.index,
                              .count = core->state.members_count};

    for (uint32_t i = 0; i < promise.count; i++) {
        promise.ids[i] = core->state.members[i].node_id;
    }
    if (mu_instant_is_due(core->storage.epoch_hold, core->now)) {
        promise_persist(core, &promise, kept_encode(core));
    }
}

/* Returns whether this disk may take the rank of the current epoch. A promise before the record
 * would make a damaged disk look sound, or hide a fork. Such a disk only waits for the others. */
static bool
reservation_consider(struct mu_core *core, enum standing standing)
{
    struct mu_body_promised body = {.epoch = core->state.epoch, .is_tentative = true};

    if (rank_epoch(core) >= body.epoch ||
        !mu_reservation_is_pending(&core->storage.reservation, &core->state)) {
        return true;
    }
    if (core->storage.reported_epoch == body.epoch &&
        core->storage.promised_view == core->state.view) {
        return false;
    }
    if (standing == STANDING_BEHIND && (core->is_damaged || core->storage.record.is_superseded)) {
        core->storage.reported_epoch = body.epoch;
        core->storage.promised_view = core->state.view;
        (void)mu_outbox_enqueue(core, MU_MSG_PROMISED, MU_LANE_VIEW,
                                mu_body_encode(&core->scratch, mu_body_promised, &body));
    } else {
        promise_make(core, rank_epoch(core));
    }
    return false;
}

/* Brings the newest configuration on disk to what the state says, and answers
 * for a proposal. Returns whether a promise may be made with what is there. */
static bool
config_consider(struct mu_core *core)
{
    bool is_held = is_config_held(core);
    enum standing standing = standing_of(core);
    struct record record;

    if (conflict_persist(core, is_held)) {
        return false;
    }
    /* A fenced daemon exits before it can propose the conflict as a revision. The next
     * one finds it only if the record stays. */
    if (core->execution.is_fenced &&
        (core->force.conflict.xml.size > 0 || core->force.lost_jobs.count > 0)) {
        return false;
    }
    if (standing == STANDING_STRAY) {
        if (!is_held) {
            stray_drop(core);
        }
        return false;
    }
    if (!reservation_consider(core, standing) ||
        (standing == STANDING_BEHIND && !is_held && backlog_persist(core))) {
        return false;
    }
    if (is_answer_due(core)) {
        if (standing == STANDING_PROPOSED &&
            rank_epoch(core) == core->state.epoch) {
            stored_send(core, NULL);
        } else if (standing == STANDING_PROPOSED && is_promise_due(core)) {
            return true; /* Once the promise covers it, it counts in this epoch. */
        } else if (!is_held && standing == STANDING_IN_FORCE && core->state.proposal.is_jobs &&
                   may_step(core) && fits_step(core, core->state.proposal.job_batch)) {
            proposal_step_persist(core);
            return false;
        } else if (!is_held) {
            record = proposal_record(core, core->state.epoch);
            record_persist(core, &record);
            core->storage.pending.place.origin = core->state.proposal.origin_incarnation;
            core->storage.pending.place.request = core->state.proposal.request;
            return false;
        }
    }
    if (standing != STANDING_BEHIND) {
        return true;
    }
    if (!is_held) {
        record = force_record(core);
        record_persist(core, &record);
    }
    return false;
}

/* A daemon that was started again in the epoch that it had promised before
 * finds its promise on disk; the others count it for its new life only when
 * they are told again. */
static bool
is_promise_unknown(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    for (uint32_t i = 0; i < state->members_count; i++) {
        if (state->members[i].node_id == core->node_id) {
            return !state->members[i].has_promised &&
                   core->storage.promised_epoch == state->epoch &&
                   core->storage.promised_view != state->view;
        }
    }
    return false;
}

void
mu_storage_invalidate_promised_view(struct mu_core *core)
{
    core->storage.promised_view = 0;
}

static void
promised_send(struct mu_core *core)
{
    struct mu_body_promised promised = {.epoch = core->storage.promised_epoch};

    if (core->phase == MU_CORE_ACTIVE &&
        core->storage.promised_epoch == core->state.epoch) {
        promised.kept_serial = core->state.remotes_count > 0 && core->storage.is_kept_stored
                                   ? core->storage.kept_serial
                                   : 0;
        promised.is_tentative = core->storage.covered_rank < promised.epoch;
        core->storage.reported_epoch = promised.epoch;
        core->storage.promised_view = core->state.view;
        (void)mu_outbox_enqueue(
            core, MU_MSG_PROMISED, MU_LANE_VIEW,
            mu_body_encode(&core->scratch, mu_body_promised, &promised));
    }
}

void
mu_storage_on_reserved(struct mu_core *core, uint64_t epoch, uint32_t node_id)
{
    mu_reservation_add(&core->storage.reservation, epoch, node_id);
}

void
mu_storage_consider(struct mu_core *core)
{
    struct promise promise;
    bool may_complete;

    if (core->phase == MU_CORE_ACTIVE) {
        mu_backlog_record_proposal(&core->storage.backlog, &core->state, core->storage.record.place.index);
    } else {
        mu_backlog_clear(&core->storage.backlog);
    }
    if (core->phase != MU_CORE_ACTIVE || core->storage.config_persist_id != 0 ||
        core->storage.epoch_persist_id != 0) {
        return;
    }
    if (mu_instant_is_due(core->storage.epoch_hold, core->now) && is_kept_due(core)) {
        promise = promise_again(core);
        promise_persist(core, &promise, kept_encode(core));
        return;
    }
    if (!core->state.is_quorate || !tickets_consider(core) || !config_consider(core)) {
        return;
    }
    may_complete = mu_apply_may_complete(&core->state);
    if (may_complete && is_promise_due(core)) {
        promise_make(core, core->state.epoch);
        return;
    }
    if (may_complete && is_promise_unknown(core)) {
        promised_send(core);
    }
    lost_machines_consider(core);
}

/* The record that was the newest before is kept until the next one is written:
 * should the new one be dropped, it is the newest again. */
static void
config_stored(struct mu_core *core, bool is_drop)
{
    const struct mu_core_record former = core->storage.record;
    const struct mu_arena former_arena = core->storage.record_arena;

    if (core->storage.step.place.index != 0) {
        step_add(core, &core->storage.step);
        return;
    }
    if (is_drop && core->storage.record.steps.count > 0) {
        step_drop(&core->storage.record);
        return;
    }
    core->storage.is_record_due |= is_drop && former.was_due;
    core->storage.record = core->storage.pending;
    core->storage.record_arena = core->storage.pending_arena;
    core->storage.pending = is_drop ? (struct mu_core_record){0} : former;
    core->storage.pending_arena = former_arena;
}

static const char *
error_text(int error)
{
    switch (error) {
    case -ENOSPC:
        return "the disk is full";
    case -EIO:
        return "the disk reports an error";
    case -EROFS:
        return "the file system is read-only";
    default:
        return "writing to disk failed";
    }
}

static void
config_answered(struct mu_core *core, int error)
{
    const struct mu_state_proposal *proposal = &core->state.proposal;
    bool is_drop = core->storage.is_dropping;
    bool is_saving = core->storage.is_saving;
    bool is_step = core->storage.step.place.index != 0;
    const struct mu_core_place place = is_step ? core->storage.step.place : core->storage.pending.place;

    core->storage.config_persist_id = 0;
    core->storage.is_dropping = false;
    core->storage.is_saving = false;
    if (is_saving && error == 0) {
        mu_conflict_on_copy_saved(core, core->storage.is_saving_jobs);
        return;
    }
    if (error == 0) {
        config_stored(core, is_drop);
        core->storage.step = (struct mu_core_step){0};
        return;
    }
    core->storage.step = (struct mu_core_step){0};
    /* The next attempt includes the open proposal, so that a failure refuses it. */
    mu_backlog_clear(&core->storage.backlog);
    core->storage.is_record_due |= !is_step && core->storage.pending.was_due;
    core->storage.config_hold = mu_instant_after(core->now, RETRY_MS);
    core->storage.failed = is_drop || is_saving ? (struct mu_core_place){0} : place;
    mu_core_trace(core, MU_TRACE_ERROR, MU_TOPIC_CONFIG,
                  "cannot %s a configuration revision in the state directory: "
                  "%s",
                  is_drop ? "delete" : "store", error_text(error))
        ->kind = MU_LOG_STATE_NOT_WRITABLE;
    if (is_saving) {
        return;
    }
    /* Who has it since an older epoch may have been counted already: it says
     * nothing before a promise covers what it has. */
    if (!is_drop && core->phase == MU_CORE_ACTIVE && is_answer_due(core) &&
        place.origin == proposal->origin_incarnation &&
        place.request == proposal->request &&
        standing_of(core) != STANDING_PROPOSED) {
        stored_send(core, error_text(error));
    }
    if (!is_drop && !is_step) {
        core->storage.pending = (struct mu_core_record){0}; /* Not on disk. */
    }
}

void
mu_storage_stored(struct mu_core *core, const struct mu_event_stored *event)
{
    if (event->persist_id == core->storage.config_persist_id) {
        config_answered(core, event->error);
        return;
    }
    if (event->persist_id != core->storage.epoch_persist_id) {
        return;
    }
    core->storage.epoch_persist_id = 0;
    if (event->error != 0) {
        core->storage.is_kept_stored = false;
        core->storage.epoch_hold = mu_instant_after(core->now, RETRY_MS);
        mu_core_trace(core, MU_TRACE_ERROR, MU_TOPIC_VIEW,
                      "cannot store the membership epoch in the state "
                      "directory: %s",
                      error_text(event->error))
            ->kind = MU_LOG_STATE_NOT_WRITABLE;
        return;
    }
    core->storage.tickets = core->storage.pending_tickets;
    core->storage.promised_epoch = core->storage.epoch_persist_epoch;
    core->storage.covered_rank = core->storage.epoch_persist_rank;
    core->storage.promised_count = core->storage.epoch_persist_count;
    memcpy(core->storage.promised_ids, core->storage.epoch_persist_ids,
           sizeof(core->storage.promised_ids));
    core->storage.covered_epoch = core->storage.record.place.epoch;
    core->storage.covered_index = core->storage.record.place.index;
    promised_send(core);
}

struct mu_instant
mu_storage_deadline(const struct mu_core *core)
{
    struct mu_instant deadline = MU_INSTANT_NEVER;

    if (core->phase != MU_CORE_ACTIVE || core->storage.config_persist_id != 0 ||
        core->storage.epoch_persist_id != 0) {
        return deadline;
    }
    if (!mu_instant_is_due(core->storage.config_hold, core->now)) {
        deadline = core->storage.config_hold;
    }
    if (!mu_instant_is_due(core->storage.epoch_hold, core->now)) {
        deadline = mu_instant_min(deadline, core->storage.epoch_hold);
    }
    return deadline;
}

void
mu_storage_reset(struct mu_core *core)
{
    core->storage.record.is_superseded = false;
    mu_backlog_clear(&core->storage.backlog);
}
