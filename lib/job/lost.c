/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/lost.h"

#include <inttypes.h>

#include "job/shell_words.h"
#include "job/spec.h"

static void
string_field_append(struct mu_text_buffer *text, const char *name, const char *value)
{
    if (*value) {
        mu_text_buffer_add(text, "  %s: %s\n", name, mu_shell_words_quote(text->arena, value));
    }
}

static void
number_field_append(struct mu_text_buffer *text, const char *name, int64_t value)
{
    if (value != 0) {
        mu_text_buffer_add(text, "  %s: %" PRId64 "\n", name, value);
    }
}

static void
spec_describe(const struct mu_job_spec *spec, struct mu_text_buffer *text)
{
    string_field_append(text, "directory", spec->folder);
    string_field_append(text, "output", spec->output);
    for (uint32_t i = 0; i < spec->environment_count; i++) {
        const struct mu_pair *pair = &spec->environment[i];

        string_field_append(text, "env",
                            mu_text_make(text->arena, "%s=%s", pair->name, pair->value));
    }
    string_field_append(text, "script", spec->script);
    mu_text_buffer_add(text, "  command:");
    for (uint32_t i = 0; i < spec->words_count; i++) {
        mu_text_buffer_add(text, " %s", mu_shell_words_quote(text->arena, spec->words[i]));
    }
    mu_text_buffer_add(text, "\n");
}

static void
job_describe(const struct mu_job *job, struct mu_text_buffer *text)
{
    struct mu_job_spec spec;

    mu_text_buffer_add(text, "job %" PRIu64 "%s%s\n", job->id, job->is_held ? ", held" : "",
                       job->is_once ? ", at most once" : "");
    mu_text_buffer_add(text, "  tasks: %u, from %u to %u; %u succeeded, %u were running\n",
                       job->parts, mu_job_task_index(job, 1), mu_job_task_index(job, job->parts),
                       job->counts.ok, job->running);
    string_field_append(text, "name", job->name);
    string_field_append(text, "user", job->user);
    string_field_append(text, "schedule", job->series);
    string_field_append(text, "queue", job->queue);
    string_field_append(text, "node", job->node);
    string_field_append(text, "resource", job->resource);
    if (mu_job_has_extensions(job)) {
        string_field_append(text, "kind", mu_job_kind_name(job->kind));
        string_field_append(text, "constraint", job->filter.constraint);
        string_field_append(text, "excluded nodes", job->filter.excluded);
    }
    number_field_append(text, "priority", job->priority);
    number_field_append(text, "parallel tasks", job->at_once);
    number_field_append(text, "retries", job->retries);
    number_field_append(text, "retry delay (ms)", job->retry_delay_ms);
    number_field_append(text, "time limit (ms)", job->limit_ms);
    number_field_append(text, "earliest start (Unix time)", job->not_before_ms / 1000);
    number_field_append(text, "latest start (Unix time)", job->begin_by_ms / 1000);
    for (uint32_t i = 0; i < job->needs_count; i++) {
        mu_text_buffer_add(text, "  needs: %s=%d\n", job->needs[i].name, job->needs[i].amount);
    }
    for (uint32_t i = 0; i < job->after_count; i++) {
        mu_text_buffer_add(text, "  after: job %" PRIu64 ", %s\n", job->after[i],
                           mu_job_dependency_kind_name(job->after_kinds[i]));
    }
    if (mu_job_spec_read(job->spec, text->arena, &spec) == 0) {
        spec_describe(&spec, text);
    }
}

static bool
is_same_job(const struct mu_job *job, const struct mu_job *other)
{
    return other->incarnation == job->incarnation && other->request == job->request;
}

bool
mu_job_lost_has_fork(const struct mu_jobs *stored, const struct mu_jobs *current)
{
    for (uint32_t i = 0; i < stored->jobs_count; i++) {
        const struct mu_job *known = mu_job_table_find(current, stored->jobs[i].id);

        if (known && !is_same_job(&stored->jobs[i], known)) {
            return true;
        }
    }
    return stored->next_job > current->next_job;
}

uint32_t
mu_job_lost_describe(const struct mu_jobs *stored, const struct mu_jobs *current,
                     struct mu_text_buffer *text)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < stored->jobs_count; i++) {
        const struct mu_job *job = &stored->jobs[i];
        const struct mu_job *known = mu_job_table_find(current, job->id);

        /* The forced nodes can have given the ID to another job. */
        if (job->ended_ms == 0 && (!known || !is_same_job(job, known))) {
            job_describe(job, text);
            if (!known && job->id < current->next_job) {
                mu_text_buffer_add(text, "  warning: might have finished; the cluster has "
                                         "finished a job with this ID, and dropped its record\n");
            }
            count++;
        }
    }
    return count;
}

struct mu_diagnostic *
mu_job_lost_report(struct mu_arena *arena, const char *node, const char *count)
{
    const struct mu_diagnostic notice = {
        .severity = MU_SEVERITY_NOTICE,
        .object = node,
        .message = mu_text_make(arena,
                                "the node rejoined with jobs that the cluster lacks "
                                "(%s); they are saved and do not run, but might have finished",
                                count),
        .detail = mu_text_make(arena,
                               "see ONE NODE LEFT in muster-recovery(7); to dismiss, run: muster "
                               "node status-attr %s delete " MU_JOB_LOST_ATTRIBUTE,
                               node)};

    return mu_arena_copy(arena, &notice, sizeof(notice));
}
