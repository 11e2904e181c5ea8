/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Conflicts: a configuration on this disk that the cluster's history does not
 * contain.
 *
 * After changes without a majority, two disks can hold different acknowledged histories.
 * The one that loses is written to a file before it is replaced (storage.c),
 * and proposed as a revision that never comes into force. Invariant: it is
 * neither lost nor applied. */

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "job/lost.h"
#include "node/core_private.h"
#include "replica/apply_link.h"
#include "replica/removed.h"

static const int64_t RETRY_MS = 10000;

static bool
is_same_revision(const struct mu_revision *own, const struct mu_revision *other)
{
    return other->index == own->index && other->author.wall_ms == own->author.wall_ms &&
           strcmp(other->author.node, own->author.node) == 0;
}

static bool
is_in_history(struct mu_core *core, struct mu_span xml, const struct mu_revision *own)
{
    const struct mu_state *state = &core->state;

    for (uint32_t i = 0; i < state->revisions.count; i++) {
        const struct mu_revision *revision = &state->revisions.items[i];
        struct mu_span content;

        if (revision->index == own->index &&
            (mu_revision_content(state, revision, &core->scratch, &content) == 0
                 ? mu_span_is_equal(content, xml)
                 : is_same_revision(own, revision))) {
            return true;
        }
    }
    return mu_span_is_equal(xml, state->config_xml) ||
           (state->proposal.is_present && mu_span_is_equal(xml, state->proposal.xml));
}

void
mu_conflict_reset(struct mu_core *core)
{
    mu_storage_reset(core);
    if (!core->force.lost_jobs.is_saved) {
        core->force.lost_jobs.count = 0;
    }
    if (!core->force.conflict.is_saved) {
        core->force.conflict = (struct mu_core_conflict){0};
    }
}

/* Names the original author, unless that would exceed the limit of a change. */
static const char *
revision_message_make(struct mu_arena *arena, const struct mu_revision *former)
{
    const char *brief =
        mu_text_make(arena, "kept, not applied: formerly revision %lld.%lld",
                     (long long)former->admin_epoch, (long long)former->config_epoch);
    const char *full = mu_text_make(arena, "%s by %s@%s: %s", brief, former->author.user,
                                    former->author.node, former->author.message);

    return strlen(full) <= MU_CHANGE_TEXT_SIZE_MAX / 2 ? full : brief;
}

static bool
is_revision_in_log(const struct mu_revision *own, const struct mu_revisions *log)
{
    return MU_ANY(other, log->items, log->count, is_same_revision(own, other));
}

/* Without a shared revision, the fork can be as old as the first one. */
static uint64_t
fork_revision_find(const struct mu_revisions *stored, const struct mu_revisions *current)
{
    for (uint32_t i = stored->count; i-- > 0;) {
        if (is_revision_in_log(&stored->items[i], current)) {
            return stored->items[i].index;
        }
    }
    return 1;
}

/* Returns the newest revision up to 'index' that is not an agent's, or null. */
static const struct mu_revision *
base_revision_find(const struct mu_revisions *log, uint64_t index)
{
    for (uint32_t i = log->count; i-- > 0;) {
        if (log->items[i].index <= index && log->items[i].author.writer != MU_WRITER_AGENT) {
            return &log->items[i];
        }
    }
    return NULL;
}

bool
mu_conflict_is_revision_dropped(const struct mu_core *core, const struct mu_revisions *log)
{
    const struct mu_revisions *current = &core->state.revisions;
    const uint64_t index = log->items[log->count - 1].index;
    const struct mu_revision *own = base_revision_find(log, index);
    const struct mu_revision *other = base_revision_find(current, index);

    return index < core->state.config_index &&
           !MU_ANY(revision, current->items, current->count, revision->index == index) &&
           (own && other ? is_same_revision(own, other) : own == other);
}

bool
mu_conflict_check_config(struct mu_core *core, struct mu_span xml, const struct mu_revisions *log)
{
    const struct mu_revision *newest = &log->items[log->count - 1];
    struct mu_arena *arena = &core->boot_arena; /* Conflicts are rare. */

    if (is_in_history(core, xml, newest)) {
        return false;
    }
    if (!mu_span_is_equal(xml, core->force.conflict.xml)) {
        core->force.conflict =
            (struct mu_core_conflict){.xml = {mu_arena_copy(arena, xml.data, xml.size), xml.size},
                                      .message = revision_message_make(arena, newest),
                                      .index = fork_revision_find(log, &core->state.revisions),
                                      .request = mu_outbox_next_request(core)};
        mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_CONFIG,
                      "revision %lld.%lld on this node conflicts with the cluster's "
                      "configuration and is not applied; it is kept in the revision "
                      "history, with a copy in the conflict/ subdirectory of the state "
                      "directory",
                      (long long)newest->admin_epoch, (long long)newest->config_epoch)
            ->kind = MU_LOG_CONFIG_CONFLICT;
    }
    return true;
}

void
mu_conflict_record_lost_jobs(struct mu_core *core, uint32_t count)
{
    if (count > 0) {
        core->force.lost_jobs = (struct mu_core_lost_jobs){.count = count};
        mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_CONFIG,
                      "the cluster has continued without unfinished jobs that this node had "
                      "stored (%u); they are saved in the conflict/ subdirectory of the state "
                      "directory",
                      count);
    }
}

/* Returns true once this node has the transient attribute. */
static bool
attribute_publish(struct mu_core *core, struct mu_pair pair, struct mu_instant *due)
{
    const struct mu_state_node *self = mu_state_find_node(&core->state, core->node_id);

    if (self && mu_text_equal_or_null(mu_state_get_attribute(self, pair.name), pair.value)) {
        return true;
    }
    if (self && self->state == MU_NODE_STATE_ACTIVE && mu_instant_is_due(*due, core->now)) {
        *due = mu_instant_after(core->now, RETRY_MS);
        mu_outbox_send_attribute(core, self->name, &pair);
    }
    return false;
}

static void
lost_jobs_report(struct mu_core *core)
{
    struct mu_core_lost_jobs *lost = &core->force.lost_jobs;
    const struct mu_pair pair = {MU_JOB_LOST_ATTRIBUTE,
                                 mu_text_make(&core->scratch, "%u", lost->count)};

    if (attribute_publish(core, pair, &lost->due)) {
        *lost = (struct mu_core_lost_jobs){0};
    }
}

static void
unfenced_remotes_warn(struct mu_core *core)
{
    struct mu_core_force *force = &core->force;
    const char *names = mu_apply_remote_find_unfenced(&core->scratch, &core->state,
                                                      force->conflict.xml, force->conflict.index);

    if (names && !force->strays) {
        force->strays = mu_arena_strdup(&core->boot_arena, names);
        mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_CONFIG,
                      "remote nodes of the conflicting configuration are not fenced, and might "
                      "run resources a second time: %s; see ONE NODE LEFT in muster-recovery(7)",
                      names);
    }
}

void
mu_conflict_propose_revision(struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    struct mu_core_conflict *conflict = &core->force.conflict;
    struct mu_body_config config = {.request = conflict->request,
                                    .base_revision = "",
                                    .user = "musterd",
                                    .program = MU_REVISION_KEPT,
                                    .message = conflict->message,
                                    .xml = conflict->xml,
                                    .is_kept = true};

    if (core->force.lost_jobs.is_saved && core->phase == MU_CORE_ACTIVE) {
        lost_jobs_report(core);
    }
    if (core->force.strays && !conflict->is_saved && core->phase == MU_CORE_ACTIVE &&
        attribute_publish(core, (struct mu_pair){MU_REMOVED_STRAYS_ATTRIBUTE, core->force.strays},
                          &core->force.strays_due)) {
        core->force.strays = NULL;
    }
    if (!conflict->is_saved || core->phase != MU_CORE_ACTIVE) {
        return;
    }
    if (mu_state_find_request(state, core->incarnation, conflict->request) ||
        mu_span_is_equal(conflict->xml, state->config_xml)) {
        *conflict = (struct mu_core_conflict){0};
        return;
    }
    /* Job batches can follow each other without a gap. They pause for a configuration that
     * they have deferred, so it must be sent again as soon as the current batch is stored. */
    if (state->proposal.is_present && state->is_config_waiting) {
        conflict->due = core->now;
        return;
    }
    /* No deadline of its own: a TICK comes every second. */
    if (state->is_complete && (!state->proposal.is_present || state->proposal.is_jobs) &&
        mu_instant_is_due(conflict->due, core->now)) {
        conflict->due = mu_instant_after(core->now, RETRY_MS);
        unfenced_remotes_warn(core);
        config.kept_index = mu_state_level(state) >= MU_FEATURE_STRAY_REMOTE ? conflict->index : 0;
        (void)mu_outbox_send(core, MU_MSG_CONFIG, MU_LANE_CONFIG,
                             mu_body_encode(&core->scratch, mu_body_config, &config));
    }
}

void
mu_conflict_on_copy_saved(struct mu_core *core, bool is_jobs)
{
    if (is_jobs) {
        core->force.lost_jobs.is_saved = core->force.lost_jobs.count > 0;
    } else {
        core->force.conflict.is_saved = core->force.conflict.xml.size > 0;
    }
}
