/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/state_dump.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "replica/apply.h"
#include "replica/job_context.h"
#include "wire/reader.h"
#include "wire/writer.h"

static const char MAGIC[] = "muster picture ";

enum {
    PICKS_MAX = 1024, /* Of jobs, at once; */
    ROUNDS_MAX = 32,  /* so all that may run have begun by then. */
};

struct mu_span
mu_state_dump_encode(const struct mu_state *state, uint32_t coordinator,
                     const char *version, struct mu_arena *arena)
{
    struct mu_writer writer;

    mu_writer_init(&writer, arena);
    mu_writer_raw(&writer, MAGIC, strlen(MAGIC));
    mu_writer_text(&writer, version);
    mu_writer_u32(&writer, coordinator);
    mu_writer_span(&writer, mu_state_encode(state, arena));
    /* A command would fail on the same constraints as the daemon. */
    if (state->omission.earlier != MU_OMISSION_NONE) {
        mu_writer_u32(&writer, state->omission.current);
        mu_writer_u32(&writer, state->omission.earlier);
    }
    return mu_writer_get(&writer);
}

int
mu_state_dump_decode(struct mu_span bytes, const char *version,
                     struct mu_state *state, uint32_t *ret_coordinator)
{
    size_t length = strlen(MAGIC);
    struct mu_reader reader;
    struct mu_span theirs;
    struct mu_span encoded;
    uint32_t current = MU_OMISSION_NONE;
    uint32_t earlier = MU_OMISSION_NONE;

    if (bytes.size < length || memcmp(bytes.data, MAGIC, length) != 0) {
        return -EBADMSG;
    }
    mu_reader_init(&reader,
                   (struct mu_span){bytes.data + length, bytes.size - length});
    theirs = mu_reader_span(&reader);
    if (!reader.has_failed &&
        (theirs.size != strlen(version) ||
         memcmp(theirs.data, version, theirs.size) != 0)) {
        return -EPROTO;
    }
    *ret_coordinator = mu_reader_u32(&reader);
    encoded = mu_reader_span(&reader);
    if (reader.size > 0) {
        current = mu_reader_u32(&reader);
        earlier = mu_reader_u32(&reader);
        reader.has_failed |=
            earlier == MU_OMISSION_NONE || earlier > MU_OMISSION_DETAILS || current > earlier;
    }
    if (reader.has_failed || reader.size > 0) {
        return -EBADMSG;
    }
    state->omission.current = (enum mu_omission)current;
    state->omission.earlier = (enum mu_omission)earlier;
    return mu_state_decode(state, encoded);
}

/* What is proposed is on all disks, and so is what waits behind it. */
static void
proposals_store(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;

    for (unsigned k = 0; k < ROUNDS_MAX && state->proposal.is_present; k++) {
        const struct mu_body_stored stored = {.epoch = state->epoch,
                                              .index = state->proposal.index,
                                              .is_stored = true};

        for (uint32_t i = 0; i < state->members_count; i++) {
            apply->sender_id = state->members[i].node_id;
            mu_apply_stored(apply, &stored);
        }
    }
}

/* What others have asked for before comes first. */
static void
others_settle(struct mu_state *state, struct mu_arena *scratch)
{
    struct mu_apply apply = {.state = state, .scratch = scratch};

    proposals_store(&apply);
    state->is_config_waiting = false;
    mu_apply_jobs_propose(&apply);
    proposals_store(&apply);
}

/* Null: there is none. */
static const struct mu_outcome *
answer_find(const struct mu_apply *apply)
{
    return MU_FIND(outcome, apply->outcomes.items, apply->outcomes.count,
                   outcome->type == MU_OUTCOME_ANSWER);
}

static void
config_change(struct mu_apply *apply, const struct mu_request *request)
{
    struct mu_body_config config = mu_body_config_make(request);
    struct mu_apply_draft draft = {0};

    if (mu_state_level(apply->state) < MU_FEATURE_WRITERS) {
        config.source = MU_SOURCE_EXTERNAL;
    }
    others_settle(apply->state, apply->scratch);
    mu_arena_init(&draft.arena, apply->state->config_arena->size_max);
    apply->draft = &draft;
    mu_apply_config(apply, &config);
    draft.has_part = false; /* A part would modify the configuration that a snapshot borrows. */
    proposals_store(apply);
    apply->draft = NULL;
    mu_arena_done(&draft.arena);
}

int
mu_state_dump_change(struct mu_state *state,
                     const struct mu_request *request, int64_t wall_ms,
                     struct mu_arena *scratch, const char **ret_text)
{
    const struct mu_body_request body = mu_body_request_make(request, wall_ms);
    const struct mu_state_node *origin = mu_state_find_node(state, request->remote_id);
    struct mu_apply apply = {
        .state = state, .scratch = scratch, .sender_id = origin ? origin->executor_id : 0};
    const struct mu_outcome *answer;

    /* A second request on the same state is no repetition of the first. */
    while (mu_state_find_request(state, apply.sender_incarnation, request->request)) {
        apply.sender_incarnation++;
    }
    if (request->type == MU_REQUEST_CONFIG) {
        config_change(&apply, request);
    } else {
        mu_apply_request(&apply, &body);
    }
    answer = answer_find(&apply);
    mu_assert(answer); /* Every request has one. */
    *ret_text = answer->text;
    return answer->error;
}

struct mu_job_answer
mu_state_dump_change_job(struct mu_state *state, const struct mu_job_entry *entry,
                         struct mu_arena *scratch)
{
    struct mu_apply apply = {.state = state,
                             .scratch = scratch,
                             .sender_id = entry->node_id,
                             .sender_incarnation = entry->incarnation};
    struct mu_job_entry wanted = *entry;
    const struct mu_outcome *answer;

    /* Without a number nobody hears; with a used one the entry counts as a repetition. */
    wanted.request = entry->request ? entry->request : state->jobs.decided + 1;
    (void)mu_body_encode(scratch, mu_job_entry_visit, &wanted); /* No text is null now. */
    others_settle(state, scratch);
    mu_apply_jobs(&apply, &(struct mu_body_jobs){&wanted, 1});
    proposals_store(&apply);
    answer = answer_find(&apply);
    if (!answer) {
        return (struct mu_job_answer){.error = -EAGAIN,
                                      .text = "another change is in progress; try again"};
    }
    return (struct mu_job_answer){.error = answer->error, .id = answer->job, .text = answer->text};
}

void
mu_state_dump_begin_jobs(struct mu_state *state, const struct mu_loads *loads, int64_t wall_ms,
                         struct mu_arena *scratch)
{
    struct mu_apply apply = {.state = state, .scratch = scratch};

    for (unsigned k = 0; k < ROUNDS_MAX; k++) {
        struct mu_job_context scene = mu_job_context_make(state, loads, wall_ms, scratch);
        struct mu_body_jobs body;

        for (uint32_t i = 0; i < scene.nodes_count; i++) {
            scene.nodes[i].is_leaving = false; /* Runs have a while to end. */
        }
        body.entries_count = mu_job_pick_next_entries(&scene, scratch, PICKS_MAX, &body.entries);
        if (body.entries_count == 0) {
            return;
        }
        mu_apply_jobs(&apply, &body);
        proposals_store(&apply);
    }
}
