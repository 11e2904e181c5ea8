/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Removes the commands and secrets of jobs from a recording. */

#include "job/spec.h"
#include "model/names.h"
#include "recording/redact_private.h"

static void
drop_command(struct mu_redaction *redaction, struct mu_span *bytes)
{
    const char *words[] = {MU_NAMES_HIDDEN};
    struct mu_job_spec spec = {
        .folder = "", .output = "", .script = "", .words = words, .words_count = 1};

    if (bytes->size > 0) {
        *bytes = mu_body_encode(&redaction->scratch, mu_job_spec_visit, &spec);
    }
}

static void
mask_job(struct mu_redaction *redaction, struct mu_job *job)
{
    drop_command(redaction, &job->spec);
    mu_redact_text(redaction, &job->name);
    if (job->decisive_end) {
        mu_redact_text(redaction, &job->decisive_end->text);
    }
}

static void
mask_update(struct mu_redaction *redaction, struct mu_update *update)
{
    drop_command(redaction, &update->options.command);
    drop_command(redaction, &update->options.reboot);
    mu_redact_text(redaction, &update->options.message);
    mu_redact_text(redaction, &update->waiting);
    for (uint32_t i = 0; i < update->nodes_count; i++) {
        mu_redact_text(redaction, &update->nodes[i].reason);
    }
}

static void
mask_drain(struct mu_redaction *redaction, struct mu_drain_record *drain)
{
    mu_redact_text(redaction, &drain->message);
    mu_redact_text(redaction, &drain->progress.obstacle);
    mu_redact_text(redaction, &drain->progress.incident);
}

static void
mask_entry(struct mu_redaction *redaction, struct mu_job_entry *entry)
{
    struct mu_update update = {0};

    if (entry->type == MU_JOB_ENTRY_PROCEDURE) {
        struct mu_procedure_request request = {0};

        if (mu_body_decode(&redaction->scratch, entry->update, mu_procedure_visit_request,
                           &request)) {
            mu_redact_text(redaction, &request.drill.message);
            mask_drain(redaction, &request.drain);
            entry->update = mu_procedure_make_entry(request, &redaction->scratch).update;
        }
        return;
    }
    if (mu_body_decode(&redaction->scratch, entry->update, mu_update_visit, &update)) {
        mask_update(redaction, &update);
        entry->update = mu_body_encode(&redaction->scratch, mu_update_visit, &update);
    } else {
        entry->update = (struct mu_span){0};
    }
    mask_job(redaction, &entry->job);
    mu_redact_text(redaction, &entry->text);
}

struct mu_span
mu_redact_job_message(struct mu_redaction *redaction, struct mu_span body)
{
    struct mu_body_jobs jobs = {0};

    if (!mu_body_decode(&redaction->scratch, body, mu_body_jobs, &jobs)) {
        return (struct mu_span){0};
    }
    for (uint32_t i = 0; i < jobs.entries_count; i++) {
        mask_entry(redaction, &jobs.entries[i]);
    }
    return mu_body_encode(&redaction->scratch, mu_body_jobs, &jobs);
}

/* A batch is an epoch and the body of a JOBS message. */
static struct mu_span
mask_batch(struct mu_redaction *redaction, struct mu_span batch)
{
    struct mu_reader reader;
    struct mu_writer writer;
    struct mu_span body;

    mu_reader_init(&reader, batch);
    mu_writer_init(&writer, &redaction->scratch);
    mu_writer_u64(&writer, mu_reader_u64(&reader));
    body = mu_redact_job_message(redaction, (struct mu_span){reader.data, reader.size});
    mu_writer_raw(&writer, body.data, body.size);
    return mu_writer_get(&writer);
}

void
mu_redact_job_table(struct mu_redaction *redaction, struct mu_state *state)
{
    mask_update(redaction, &state->jobs.update);
    mu_redact_text(redaction, &state->jobs.procedures.drill.message);
    for (uint32_t i = 0; i < state->jobs.procedures.drains_count; i++) {
        mask_drain(redaction, &state->jobs.procedures.drains[i]);
    }
    for (uint32_t i = 0; i < state->jobs.jobs_count; i++) {
        mask_job(redaction, &state->jobs.jobs[i]);
    }
    for (uint32_t i = 0; i < state->jobs.ends_count; i++) {
        mu_redact_text(redaction, &state->jobs.ends[i].text);
    }
    for (uint32_t i = 0; i < state->job_entries_count; i++) {
        struct mu_span *bytes = &state->job_entries[i].bytes;
        struct mu_job_entry entry = {0};
        bool is_valid = mu_body_decode(&redaction->scratch, *bytes, mu_job_entry_visit, &entry);

        mask_entry(redaction, &entry);
        *bytes = is_valid ? mu_body_encode(&redaction->scratch, mu_job_entry_visit, &entry)
                          : (struct mu_span){0};
    }
    if (state->proposal.is_present && state->proposal.is_jobs) {
        state->proposal.job_batch = mask_batch(redaction, state->proposal.job_batch);
    }
}
