/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What there is to see of jobs: in short for all, at length for one. */

#include <string.h>

#include "base/phrase.h"
#include "base/text.h"
#include "job/spec.h"
#include "replica/job_scene.h"
#include "show/show.h"

/* What all rows of an answer need. */
struct view {
    const struct mu_state *state;
    const struct mu_show_jobs_call *call;
    struct mu_arena *scratch;
    struct mu_job_scene scene;
};

/* Whether who asks may see what only the owner of 'job' may. */
static bool
is_own(const struct mu_show_jobs_call *call, const struct mu_job *job)
{
    return !call->user || strcmp(job->user, call->user) == 0;
}

/* Text as one line of JSON, null when it is empty. */
static json_t *
text_json(const struct view *view, const char *text)
{
    return text[0] ? json_string(mu_text_clean(view->scratch, text, MU_TEXT_LINE))
                   : json_null();
}

static json_t *
parts_json(const struct mu_job *job)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "all", (json_int_t)job->parts,
                     "waiting", (json_int_t)mu_job_waiting(job), "running",
                     (json_int_t)job->running, "ok", (json_int_t)job->counts.ok, "failed",
                     (json_int_t)job->counts.failed, "lost", (json_int_t)job->counts.lost,
                     "cancelled", (json_int_t)job->counts.cancelled);
}

static json_t *
runs_json(const struct view *view, const struct mu_job *job)
{
    const struct mu_jobs *jobs = &view->state->jobs;
    json_t *runs = json_array();

    for (uint32_t i = 0; job->running > 0 && i < jobs->runs_count; i++) {
        const struct mu_job_run *run = &jobs->runs[i];

        if (run->job == job->id) {
            (void)json_array_append_new(
                runs, json_pack("{s:I, s:s?, s:o, s:I, s:b}", "part",
                                (json_int_t)run->part, "node",
                                mu_show_node(view->state, run->node_id), "since",
                                mu_show_time(run->granted_ms), "tries",
                                (json_int_t)run->tries, "stopping",
                                run->stop != MU_JOB_STOP_NONE));
        }
    }
    return runs;
}

static const char *
how_word(enum mu_job_how how)
{
    static const char *const words[] = {
        [MU_JOB_EXITED] = "exited",   [MU_JOB_SIGNALLED] = "signalled",
        [MU_JOB_LATE] = "late",       [MU_JOB_REFUSED] = "refused",
        [MU_JOB_STOPPED] = "stopped", [MU_JOB_LOST] = "lost"};

    return words[how];
}

/* How runs of a job have ended, the newest last. */
static json_t *
ends_json(const struct view *view, const struct mu_job *job)
{
    const struct mu_jobs *jobs = &view->state->jobs;
    json_t *ends = json_array();

    for (uint32_t i = 0; i < jobs->ends_count; i++) {
        const struct mu_job_end *end = &jobs->ends[i];

        if (end->job == job->id) {
            (void)json_array_append_new(
                ends,
                json_pack("{s:I, s:s?, s:s, s:i, s:o, s:I, s:b, s:o, s:o}",
                          "part", (json_int_t)end->part, "node",
                          mu_show_node(view->state, end->node_id), "how",
                          how_word(end->how), "code", (int)end->rc, "text",
                          text_json(view, mu_phrase_translate(view->scratch,
                                                              end->text)),
                          "tries", (json_int_t)end->tries, "final",
                          end->is_final, "since", mu_show_time(end->granted_ms),
                          "ended", mu_show_time(end->ended_ms)));
        }
    }
    return ends;
}

static const char *
state_word(const struct mu_job *job)
{
    return job->ended_ms ? "ended" : job->running > 0 ? "running" : "waiting";
}

static json_t *
job_json(const struct view *view, const struct mu_job *job)
{
    const char *why = job->ended_ms ? NULL
                                    : mu_job_why(&view->scene, job, view->scratch);

    return json_pack("{s:I, s:o, s:o, s:s, s:b, s:o, s:o, s:i, s:o, s:o, s:o, s:o, s:o,"
                     " s:o, s:o, s:b}",
                     "id", (json_int_t)job->id, "name", text_json(view, job->name), "user",
                     text_json(view, job->user), "state", state_word(job), "held",
                     job->is_held, "reason", text_json(view, why ? why : ""), "queue",
                     text_json(view, job->queue), "priority", (int)job->priority,
                     "schedule", text_json(view, job->series), "submitted",
                     mu_show_time(job->submitted_ms), "ended",
                     mu_show_time(job->ended_ms), "parts", parts_json(job), "runs",
                     runs_json(view, job), "node", text_json(view, job->node), "resource",
                     text_json(view, job->resource), "once", job->is_once);
}

static void
put(json_t *object, const char *name, json_t *value)
{
    (void)json_object_set_new(object, name, value);
}

/* The command is its owner's, and what is in the environment nobody's. */
static void
spec_put(const struct view *view, const struct mu_job *job, json_t *one)
{
    struct mu_job_spec spec;
    json_t *words = json_array();
    json_t *names = json_array();

    if (is_own(view->call, job) &&
        mu_job_spec_read(job->spec, view->scratch, &spec) == 0) {
        for (uint32_t i = 0; i < spec.words_count; i++) {
            (void)json_array_append_new(
                words, json_string(mu_show_clean(
                           mu_arena_strdup(view->scratch, spec.words[i]))));
        }
        for (uint32_t i = 0; i < spec.environment_count; i++) {
            (void)json_array_append_new(names,
                                        text_json(view, spec.environment[i].name));
        }
        put(one, "folder", text_json(view, spec.folder));
        put(one, "output", text_json(view, spec.output));
    }
    put(one, "command", words);
    put(one, "environment", names);
}

/* All there is to know of one job. */
static json_t *
job_json_full(const struct view *view, const struct mu_job *job)
{
    json_t *one = job_json(view, job);
    json_t *needs = json_object();
    json_t *after = json_array();

    for (uint32_t i = 0; i < job->needs_count; i++) {
        put(needs, job->needs[i].name, json_integer(job->needs[i].amount));
    }
    for (uint32_t i = 0; i < job->after_count; i++) {
        (void)json_array_append_new(after, json_integer((json_int_t)job->after[i]));
    }
    spec_put(view, job, one);
    put(one, "needs", needs);
    put(one, "after", after);
    put(one, "at_once", json_integer(job->at_once));
    put(one, "retries", json_integer(job->retries));
    put(one, "limit_ms", json_integer(job->limit_ms));
    put(one, "not_before", mu_show_time(job->not_before_ms));
    put(one, "begin_by", mu_show_time(job->begin_by_ms));
    put(one, "due", mu_show_time(job->due_ms));
    put(one, "ends", ends_json(view, job));
    return one;
}

static json_t *
queues_json(const struct view *view)
{
    const struct mu_jobs *jobs = &view->state->jobs;
    json_t *queues = json_array();

    for (uint32_t i = 0; i < view->scene.queues_count; i++) {
        const struct mu_job_queue *queue = &view->scene.queues[i];
        json_int_t waiting = 0;
        json_int_t running = 0;

        for (uint32_t j = 0; j < jobs->jobs_count; j++) {
            if (strcmp(jobs->jobs[j].queue, queue->name) == 0) {
                waiting += mu_job_waiting(&jobs->jobs[j]);
                running += jobs->jobs[j].running;
            }
        }
        (void)json_array_append_new(
            queues, json_pack("{s:o, s:I, s:I, s:I, s:I}", "name",
                              text_json(view, queue->name), "at_once",
                              (json_int_t)queue->at_once, "per_node",
                              (json_int_t)queue->per_node, "waiting", waiting, "running",
                              running));
    }
    return queues;
}

/* Null before the first. */
static json_t *
newest_due_json(const struct view *view, const char *schedule)
{
    const struct mu_jobs *jobs = &view->state->jobs;

    for (uint32_t i = 0; i < jobs->series_count; i++) {
        if (strcmp(jobs->series[i].name, schedule) == 0) {
            return json_integer(jobs->series[i].newest_due_ms);
        }
    }
    return json_null();
}

json_t *
mu_show_jobs(const struct mu_state *state, const struct mu_show_jobs_call *call,
             int64_t wall_ms, struct mu_arena *scratch)
{
    const struct view view = {.state = state,
                              .call = call,
                              .scratch = scratch,
                              .scene = mu_job_scene_make(state, call->loads, wall_ms, scratch)};
    json_t *rows = json_array();
    json_t *answer;

    for (uint32_t i = 0; i < state->jobs.jobs_count; i++) {
        const struct mu_job *job = &state->jobs.jobs[i];

        if ((call->is_own_only && !is_own(call, job)) ||
            (call->schedule && strcmp(call->schedule, job->series) != 0)) {
            continue;
        }
        if (call->id > 0 ? job->id == (uint64_t)call->id
                         : call->is_all || job->ended_ms == 0) {
            (void)json_array_append_new(rows, call->id > 0 ? job_json_full(&view, job)
                                                           : job_json(&view, job));
        }
    }
    if (call->id != 0 && json_array_size(rows) == 0) {
        json_decref(rows);
        return NULL;
    }
    answer = json_pack("{s:o, s:o}", "jobs", rows, "queues", queues_json(&view));
    if (call->schedule) {
        put(answer, "newest_due_ms", newest_due_json(&view, call->schedule));
    }
    return answer;
}
