/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/ticket_commit.h"

#include <errno.h>

#include "base/panic.h"
#include "base/text.h"
#include "node/core_private.h"
#include "replica/ticket.h"

static const int64_t UNDO_MS = 60000;

static struct mu_body_request
change_decode(struct mu_core *core, const struct mu_outbox_entry *entry)
{
    struct mu_body_request change = {0};

    mu_assert(mu_body_decode(&core->scratch, entry->ticket.change, mu_body_request, &change));
    return change;
}

/* Makes 'entry' a new message, which the outbox sends in this step. */
static void
stage_start(struct mu_core *core, struct mu_outbox_entry *entry, enum mu_ticket_stage stage,
            uint64_t request, struct mu_span body)
{
    bool is_barrier = stage == MU_TICKET_STAGE_PREPARE || stage == MU_TICKET_STAGE_COMMIT;

    entry->ticket.stage = stage;
    entry->ticket.view = core->state.view;
    entry->ticket.epoch = core->state.epoch;
    entry->type = is_barrier ? MU_MSG_JOBS : MU_MSG_REQUEST;
    entry->request = request;
    entry->body =
        (struct mu_span){mu_arena_copy(&core->outbox.arena, body.data, body.size), body.size};
    entry->sequence = 0;
    entry->sent = core->now;
    entry->obstacle = NULL;
    entry->is_delivered = false;
    entry->is_doubtful = false;
}

static void
barrier_start(struct mu_core *core, struct mu_outbox_entry *entry, enum mu_ticket_stage stage)
{
    struct mu_job_entry barrier = {.type = MU_JOB_ENTRY_EXPIRE,
                                   .request = mu_outbox_next_request(core)};
    struct mu_body_jobs body = {.entries = &barrier, .entries_count = 1};

    stage_start(core, entry, stage, barrier.request,
                mu_body_encode(&core->scratch, mu_body_jobs, &body));
}

static void
change_start(struct mu_core *core, struct mu_outbox_entry *entry)
{
    const struct mu_body_request change = change_decode(core, entry);

    entry->ticket.undo = mu_ticket_find_undo(&core->state, &change, &core->scratch);
    stage_start(core, entry, MU_TICKET_STAGE_CHANGE, change.request, entry->ticket.change);
}

static void
undo_start(struct mu_core *core, struct mu_outbox_entry *entry)
{
    struct mu_body_request undo = change_decode(core, entry);

    undo.request = mu_outbox_next_request(core);
    undo.value = entry->ticket.undo;
    undo.remote_id = 0;
    entry->client = 0;
    entry->deadline = mu_instant_after(core->now, UNDO_MS);
    stage_start(core, entry, MU_TICKET_STAGE_NONE, undo.request,
                mu_body_encode(&core->scratch, mu_body_request, &undo));
}

void
mu_ticket_commit_start(struct mu_core *core, struct mu_outbox_entry *entry)
{
    entry->ticket.change = entry->body;
    change_start(core, entry);
    if (entry->ticket.undo && mu_ticket_supports_barrier(&core->state)) {
        barrier_start(core, entry, MU_TICKET_STAGE_PREPARE);
    }
}

static const char *
failure_describe(struct mu_arena *arena, const struct mu_ticket_commit *commit, const char *name,
                 const char *cause)
{
    if (commit->stage == MU_TICKET_STAGE_PREPARE) {
        return mu_text_make(arena, "ticket \"%s\" is unchanged: %s", name, cause);
    }
    if (commit->undo) {
        return mu_text_make(arena,
                            "the grant of ticket \"%s\" is being withdrawn: %s; revoke the ticket "
                            "until that succeeds before you grant it at another site",
                            name, cause);
    }
    return mu_text_make(arena,
                        "the change of ticket \"%s\" is in effect, but might be undone: %s; repeat "
                        "the command until it succeeds before you grant the ticket at another site",
                        name, cause);
}

static void
commit_finish(struct mu_core *core, struct mu_outbox_entry *entry, int error, const char *text)
{
    const struct mu_body_request change = change_decode(core, entry);
    const bool needs_undo =
        error != 0 && entry->ticket.stage == MU_TICKET_STAGE_COMMIT && entry->ticket.undo;

    /* The other request can be an older one that was delayed, and whose client has given up. */
    if (error == 0 && entry->ticket.stage == MU_TICKET_STAGE_COMMIT &&
        mu_ticket_is_reversed(&core->state, &change, &core->scratch)) {
        error = -ECANCELED;
        text = mu_text_make(&core->scratch,
                            "the change of ticket \"%s\" is not in effect: another request has "
                            "reversed it; check the ticket, and repeat the command if necessary",
                            change.name);
    } else if (error != 0 && entry->ticket.stage != MU_TICKET_STAGE_CHANGE) {
        text = failure_describe(
            &core->scratch, &entry->ticket, change.name,
            error == -ETIMEDOUT ? "timed out waiting for the disks of a majority of nodes" : text);
    }
    if (entry->client != 0) {
        mu_client_reply(core,
                        &(struct mu_request){.client = entry->client, .request = change.request},
                        error, text);
    }
    if (needs_undo) {
        undo_start(core, entry);
    } else {
        entry->is_done = true;
    }
}

static bool
is_change_due(struct mu_core *core, const struct mu_outbox_entry *entry)
{
    /* A user who has interrupted a grant might have revoked the ticket since. */
    if (entry->ticket.stage == MU_TICKET_STAGE_PREPARE) {
        return entry->client != 0;
    }
    /* The state of another partition can have replaced the one that had the change. */
    return entry->ticket.stage == MU_TICKET_STAGE_COMMIT &&
           (entry->ticket.view != core->state.view || entry->ticket.epoch != core->state.epoch) &&
           !mu_state_find_request(&core->state, core->incarnation,
                                  change_decode(core, entry).request);
}

void
mu_ticket_commit_advance(struct mu_core *core, struct mu_outbox_entry *entry, int error,
                         const char *cause)
{
    if (error != 0) {
        commit_finish(core, entry, error, cause);
    } else if (is_change_due(core, entry)) {
        change_start(core, entry);
    } else if (entry->ticket.stage == MU_TICKET_STAGE_CHANGE &&
               mu_ticket_supports_barrier(&core->state)) {
        barrier_start(core, entry, MU_TICKET_STAGE_COMMIT);
    } else {
        commit_finish(core, entry, 0, "done");
    }
}
