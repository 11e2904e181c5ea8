/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_job.h"

#include <inttypes.h>
#include <string.h>

#include "base/panic.h"
#include "base/text.h"
#include "cts/sim/sim.h"
#include "cts/sim/sim_wide.h"
#include "load/load.h"
#include "replica/state.h"

enum { KILL_US = 10000000, LOADS_COUNT = 60, SHORT_US = 200000, JOIN_US = 120000000 };

static void on_submit(struct mu_sim *sim, const struct mu_sim_event *event);
static void on_load(struct mu_sim *sim, const struct mu_sim_event *event);
static void on_run_end(struct mu_sim *sim, const struct mu_sim_event *event);

static int64_t
draw(struct mu_sim *sim, int64_t low, int64_t high)
{
    return mu_sim_world_draw(&sim->jobs.prng, low, high);
}

void
mu_sim_job_init(struct mu_sim *sim, int64_t until_us)
{
    int64_t count = draw(sim, 3, 24);

    sim->jobs.is_on = true;
    for (int64_t i = 0; i < count; i++) {
        mu_sim_world_after(&sim->world, draw(sim, 2000000, until_us),
                           (struct mu_sim_event){.handler = on_submit});
    }
    for (int i = 0; sim->jobs.has_loads && i < LOADS_COUNT; i++) {
        mu_sim_world_after(&sim->world, draw(sim, 1000000, until_us),
                           (struct mu_sim_event){.handler = on_load});
    }
}

static uint32_t
node_draw(struct mu_sim *sim)
{
    int64_t first = draw(sim, 1, sim->options.nodes_count);

    for (uint32_t i = 0; i < sim->options.nodes_count; i++) {
        uint32_t node = 1 + ((uint32_t)first + i) % sim->options.nodes_count;

        if (mu_sim_node_is_active(sim, node) && !sim->nodes[node].is_frozen) {
            return node;
        }
    }
    return 0;
}

/* The figures have nothing to do with what runs: no promise depends on them. */
struct mu_load *
mu_sim_job_draw_load(struct mu_sim *sim)
{
    struct mu_load *load = mu_arena_new(&sim->world.arena, struct mu_load, 1);

    load->cpu_capacity_milli = (int32_t)draw(sim, 500, 3000);
    load->cpu_used_milli = (int32_t)draw(sim, 0, load->cpu_capacity_milli);
    load->memory_total_mib = 1000;
    load->memory_available_mib = (int32_t)draw(sim, 0, load->memory_total_mib);
    return load;
}

static void
on_load(struct mu_sim *sim, const struct mu_sim_event *event)
{
    uint32_t node = node_draw(sim);
    const struct mu_load *load = mu_sim_job_draw_load(sim);

    (void)event;
    if (node) {
        mu_sim_node_push(sim, node, &(struct mu_event){.type = MU_EVENT_LOAD, .load = load});
    }
}

/* While a node of an older level is a member, these are refused. */
static void
options_draw(struct mu_sim *sim, struct mu_job *job)
{
    job->has_options = true;
    if (mu_sim_world_chance(&sim->jobs.prng, 400)) {
        job->first_index = (uint32_t)draw(sim, 0, 2);
        job->index_step = (uint32_t)draw(sim, 1, 2);
    }
    if (sim->jobs.asked_count > 0 && mu_sim_world_chance(&sim->jobs.prng, 500)) {
        job->after[job->after_count++] = (uint64_t)draw(sim, 1, sim->jobs.asked_count);
        job->after_kinds[0] = (enum mu_job_after)draw(sim, 0, MU_JOB_AFTER_ANY);
    }
    job->retry_delay_ms = job->retries > 0 ? draw(sim, 0, 3) * 1000 : 0;
}

static struct mu_job_entry
submission_make(struct mu_sim *sim)
{
    struct mu_prng *prng = &sim->jobs.prng;
    struct mu_job job = {.user = "alice", .series = ""};

    job.name = mu_text_make(&sim->world.arena, "j%" PRIu32, sim->jobs.asked_count + 1);
    job.parts = (uint32_t)mu_sim_world_draw_wide(prng, 1, 10);
    job.is_once = mu_sim_world_chance(prng, 300);
    if (mu_sim_world_chance(prng, 300)) {
        /* The same due time comes from several nodes, or from one that does not know
         * whether it has spoken. */
        job.series = mu_text_make(&sim->world.arena, "s%" PRId64, draw(sim, 1, 2));
        job.due_ms = draw(sim, 1, 5) * 1000;
    }
    job.retries = job.is_once ? 0 : (uint32_t)draw(sim, 0, 2);
    job.priority = (int32_t)draw(sim, -1, 1);
    job.at_once = (uint32_t)draw(sim, 0, 3);
    if (sim->jobs.has_loads && !*job.series && mu_sim_world_chance(prng, 500)) {
        job.parts = (uint32_t)draw(sim, 20, 60);
        job.at_once = 0;
    }
    if (sim->jobs.has_options && mu_sim_world_chance(prng, 500)) {
        options_draw(sim, &job);
    }
    if (sim->remotes.machines && !*job.series && mu_sim_world_chance(prng, 200)) {
        job.resource = sim->remotes.services[0].name;
    }
    if (mu_sim_has(&sim->options, MU_SIM_JOB_WIDE)) {
        mu_sim_wide_draw(sim, &job);
    }
    return (struct mu_job_entry){.type = MU_JOB_ENTRY_SUBMIT, .job = job};
}

static struct mu_job_entry
word_make(struct mu_sim *sim)
{
    static const enum mu_job_control words[] = {MU_JOB_CANCEL, MU_JOB_HOLD, MU_JOB_RELEASE,
                                                MU_JOB_RETRY};
    struct mu_job_entry entry = {
        .type = MU_JOB_ENTRY_CONTROL, .user = "alice", .word = words[draw(sim, 0, 3)]};

    entry.id = (uint64_t)draw(sim, 1, sim->jobs.asked_count + 2);
    if (sim->jobs.has_options && (entry.word == MU_JOB_CANCEL || entry.word == MU_JOB_RETRY) &&
        mu_sim_world_chance(&sim->jobs.prng, 500)) {
        entry.has_options = true;
        entry.spans_count = 1;
        entry.spans = mu_arena_new(&sim->world.arena, struct mu_job_span, 1);
        entry.spans->first = (uint32_t)draw(sim, 0, 3);
        entry.spans->last = entry.spans->first + (uint32_t)draw(sim, 0, 2);
        entry.spans->step = (uint32_t)draw(sim, 1, 2);
    }
    return entry;
}

const struct mu_sim_job *
mu_sim_job_ask(struct mu_sim *sim, uint32_t node, const struct mu_job_entry *entry)
{
    struct mu_event *request = mu_arena_new(&sim->world.arena, struct mu_event, 1);
    struct mu_sim_job *job;

    mu_assert(sim->jobs.asked_count < MU_SIM_JOBS_MAX);
    job = &sim->jobs.asked[sim->jobs.asked_count++];
    *job = (struct mu_sim_job){.is_word = entry->type == MU_JOB_ENTRY_CONTROL,
                               .word = entry->word,
                               .is_after_fork = sim->survivor.is_forced,
                               .about = entry->id,
                               .due_ms = entry->job.due_ms,
                               .is_once = entry->job.is_once,
                               .resource = entry->job.resource ? entry->job.resource : "",
                               .parts = entry->job.parts,
                               .is_wide = entry->job.kind == MU_JOB_KIND_WIDE,
                               .filter = entry->job.filter,
                               .after = entry->job.after[0],
                               .after_kind = entry->job.after_kinds[0],
                               .retry_delay_ms = entry->job.retry_delay_ms,
                               .node = node,
                               .generation = sim->nodes[node].generation};
    if (entry->spans_count > 0) {
        job->tasks = entry->spans[0];
    }
    if (!job->is_word) {
        (void)mu_text_format(job->name, sizeof(job->name), "%s", entry->job.name);
        (void)mu_text_format(job->series, sizeof(job->series), "%s", entry->job.series);
    }
    mu_check_jobs_plan(sim, node);
    request->type = MU_EVENT_JOB;
    request->job.client = MU_SIM_JOBS_FIRST + sim->jobs.asked_count;
    request->job.request = request->job.client;
    request->job.entry = mu_arena_copy(&sim->world.arena, entry, sizeof(*entry));
    mu_sim_story_tell(sim, node, "user asks #%" PRIu32 ": %s %" PRIu64 " %s %" PRIu32,
                      sim->jobs.asked_count, job->is_word ? "word about" : "submits", job->about,
                      job->name, job->parts);
    mu_check_repeats_note_change(sim);
    mu_sim_node_push(sim, node, request);
    return job;
}

static void
on_submit(struct mu_sim *sim, const struct mu_sim_event *event)
{
    uint32_t node = node_draw(sim);
    struct mu_job_entry entry;

    (void)event;
    if (!node || !sim->clients.is_configured || sim->jobs.asked_count == MU_SIM_JOBS_MAX) {
        return;
    }
    entry = sim->jobs.asked_count > 0 && mu_sim_world_chance(&sim->jobs.prng, 250)
                ? word_make(sim)
                : submission_make(sim);
    (void)mu_sim_job_ask(sim, node, &entry);
}

void
mu_sim_job_reply(struct mu_sim *sim, uint32_t node, const struct mu_effect_reply *effect)
{
    uint64_t at = effect->client - MU_SIM_JOBS_FIRST;
    struct mu_sim_job *job;

    if (at < 1 || at > sim->jobs.asked_count || effect->request != effect->client) {
        mu_sim_fail(sim, "J2: n%" PRIu32 " answers a user who never asked", node);
        return;
    }
    job = &sim->jobs.asked[at - 1];
    mu_sim_story_tell(sim, node, "user hears #%" PRIu64 ": %d %s, job %" PRIu64, at, effect->error,
                      effect->text, effect->job);
    if (job->is_answered || job->node != node || job->generation != sim->nodes[node].generation) {
        mu_sim_fail(sim, "J2: n%" PRIu32 " answers #%" PRIu64 " once more", node, at);
        return;
    }
    job->is_answered = true;
    job->error = effect->error;
    job->first_run = mu_core_get_state(sim->nodes[node].core)->jobs.next_run;
    if (effect->error == 0 && !*job->series) {
        mu_sim_survivor_note_ack(sim, node);
    }
    if (effect->error == 0 && !job->is_word) {
        job->id = effect->job;
        mu_check_jobs_acked(sim, node, job);
    }
}

static struct mu_sim_job_run *
run_find(struct mu_sim *sim, uint64_t number)
{
    for (uint32_t i = sim->jobs.runs_count; i-- > 0;) {
        if (sim->jobs.runs[i].number == number) {
            return &sim->jobs.runs[i];
        }
    }
    return NULL;
}

void
mu_sim_job_fork(struct mu_sim *sim)
{
    for (uint32_t i = 0; i < sim->jobs.asked_count; i++) {
        if (sim->jobs.asked[i].is_answered) {
            sim->jobs.asked[i].id = sim->jobs.asked[i].about = 0;
        }
    }
    for (uint32_t i = 0; i < sim->jobs.runs_count; i++) {
        sim->jobs.runs[i].is_before_fork = true;
    }
}

uint64_t
mu_sim_job_boot(const struct mu_sim *sim, uint32_t node)
{
    if (node >= MU_SIM_REMOTE_FIRST) {
        return sim->remotes.machines[node].is_powered ? sim->remotes.machines[node].boots_count : 0;
    }
    return sim->nodes[node].is_powered ? sim->nodes[node].boots_count : 0;
}

bool
mu_sim_job_is_machine_alive(const struct mu_sim *sim, const struct mu_sim_job_run *run)
{
    return mu_sim_job_boot(sim, run->node) == run->boot &&
           (run->node >= MU_SIM_REMOTE_FIRST || !sim->nodes[run->node].is_cut_off);
}

static void
end_report(struct mu_sim *sim, const struct mu_sim_job_run *run)
{
    struct mu_event *event = mu_arena_new(&sim->world.arena, struct mu_event, 1);

    event->type = MU_EVENT_JOB_END;
    event->job_end =
        (struct mu_event_job_end){.number = run->number, .how = run->how, .rc = run->rc};
    if (run->node >= MU_SIM_REMOTE_FIRST) {
        mu_sim_remote_job_end(sim, run->node, &event->job_end);
    } else {
        mu_sim_node_push(sim, run->node, event);
    }
}

/* What comes of it is said from an event of its own: no effect steps the core. */
static void
end_later(struct mu_sim *sim, const struct mu_sim_job_run *run, int64_t delay_us,
          enum mu_job_end_cause how)
{
    mu_sim_world_after(
        &sim->world, delay_us,
        (struct mu_sim_event){.handler = on_run_end, .node = (uint32_t)how, .tag = run->number});
}

/* The other tasks of a wide job wait for the first, and give up if it never tells them its end. */
static void
helper_end_later(struct mu_sim *sim, const struct mu_sim_job_run *helper)
{
    const struct mu_sim_job_run *first = mu_sim_wide_find_run(sim, helper, 1);

    end_later(sim, helper,
              first && first->has_ended && first->how == MU_JOB_EXITED
                  ? mu_sim_world_draw_wide(&sim->jobs.wide_prng, 1000, KILL_US)
                  : JOIN_US,
              MU_JOB_EXITED);
}

static void
helpers_notify(struct mu_sim *sim, const struct mu_sim_job_run *first)
{
    for (uint32_t part = 2; first->part == 1 && part <= first->width; part++) {
        const struct mu_sim_job_run *helper = mu_sim_wide_find_run(sim, first, part);

        if (helper && !helper->has_ended && helper->how != MU_JOB_REFUSED) {
            helper_end_later(sim, helper);
        }
    }
}

static bool
is_helper(const struct mu_sim_job_run *run)
{
    return run->width > 0 && run->part > 1;
}

static void
on_run_end(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_job_run *run = run_find(sim, event->tag);

    mu_assert(run);
    if ((run->is_taken && run->node < MU_SIM_REMOTE_FIRST) ||
        mu_sim_job_boot(sim, run->node) != run->boot) {
        return;
    }
    if (!run->has_ended) {
        run->has_ended = true;
        run->how = (enum mu_job_end_cause)event->node;
        run->rc = run->how == MU_JOB_EXITED && !is_helper(run) &&
                  mu_sim_world_chance(&sim->jobs.prng, 150);
        helpers_notify(sim, run);
        mu_sim_story_tell(sim, run->node, "run %" PRIu64 " ends: %d, %" PRId32, run->number,
                          (int)run->how, run->rc);
        mu_check_repeats_note_change(sim);
        if (run->downtime_us > 0 && run->how == MU_JOB_EXITED && run->rc == 0) {
            (run->node < MU_SIM_REMOTE_FIRST ? mu_sim_node_reboot : mu_sim_remote_reboot)(
                sim, run->node, run->downtime_us);
        }
    }
    end_report(sim, run);
}

/* Some jobs cannot run as they are meant on one node, and some on none. */
static bool
is_refused(uint32_t node, uint64_t job)
{
    return job % 16 == 5 || (job % 8 == 7 && node == job % 3);
}

static struct mu_sim_job_run *
run_add(struct mu_sim *sim, struct mu_sim_job_run run)
{
    if (sim->jobs.runs_count == MU_SIM_RUNS_MAX) {
        mu_sim_fail(sim, "J3: jobs are begun again and again");
        return NULL;
    }
    run.boot = mu_sim_job_boot(sim, run.node);
    run.resource = mu_arena_strdup(&sim->world.arena, run.resource);
    sim->jobs.runs[sim->jobs.runs_count] = run;
    return &sim->jobs.runs[sim->jobs.runs_count++];
}

/* A downgrade rewrites the job in the table, but the promises are those of its submission. */
static void
extensions_look_up(const struct mu_sim *sim, struct mu_sim_job_run *run, const char *name)
{
    for (uint32_t i = 0; i < sim->jobs.asked_count; i++) {
        const struct mu_sim_job *asked = &sim->jobs.asked[i];

        if ((asked->is_wide || !mu_job_filter_is_empty(&asked->filter)) &&
            strcmp(asked->name, name) == 0) {
            run->width = asked->is_wide ? asked->parts : 0;
            run->filter = asked->filter;
            run->is_once = asked->is_once;
        }
    }
}

/* A forced start cannot know the numbers of a history that no remaining node has seen. It may use
 * one again, because a report only counts for a run on the node that sends it. */
static bool
is_out_of_reach(const struct mu_sim *sim, const struct mu_sim_job_run *run)
{
    return run->is_before_fork && run->node < MU_SIM_REMOTE_FIRST && sim->nodes[run->node].is_dead;
}

void
mu_sim_job_start(struct mu_sim *sim, struct mu_sim_job_run wanted, const char *name, uint32_t parts)
{
    struct mu_sim_job_run *run = run_find(sim, wanted.number);
    int64_t duration_us_max = sim->jobs.has_loads && parts >= 20 ? SHORT_US : 6000000;
    uint32_t node = wanted.node;
    int64_t update_us = 0;

    if (run && !is_out_of_reach(sim, run)) {
        if (run->node != node || run->boot != mu_sim_job_boot(sim, node)) {
            mu_sim_fail(sim, "J1: run %" PRIu64 " begins on n%" PRIu32 ", and was on n%" PRIu32,
                        run->number, node, run->node);
        } else if (run->has_ended) {
            /* A forced start can bring back a run whose end was stored. As in daemon/job, the
             * node still has the result, and reports it again. */
            run->is_taken &= !run->is_before_fork;
            end_later(sim, run, 0, run->how);
        }
        return;
    }
    extensions_look_up(sim, &wanted, name);
    if (is_refused(node, wanted.job)) {
        wanted.how = MU_JOB_REFUSED; /* It never begins. */
    } else {
        mu_sim_story_tell(sim, node, "run %" PRIu64 " begins: %" PRIu64 ".%" PRIu32 " (%s)",
                          wanted.number, wanted.job, wanted.part, name);
        mu_check_jobs_begin(sim, &wanted);
        update_us = mu_sim_update_start_run(sim, &wanted, name);
    }
    run = run_add(sim, wanted);
    if (run && run->how == MU_JOB_REFUSED) {
        end_later(sim, run, 1000, MU_JOB_REFUSED);
    } else if (run && update_us > 0) {
        end_later(sim, run, update_us, MU_JOB_EXITED);
    } else if (run && is_helper(run)) {
        helper_end_later(sim, run);
    } else if (run) {
        mu_sim_feature_note(sim, MU_SIM_JOBS);
        end_later(sim, run, mu_sim_world_draw_wide(&sim->jobs.prng, 5000, duration_us_max),
                  MU_JOB_EXITED);
    }
}

void
mu_sim_job_begin(struct mu_sim *sim, uint32_t node, const struct mu_effect_job *effect)
{
    const struct mu_sim_job_run run = {.number = effect->number,
                                       .job = effect->run->job,
                                       .part = effect->run->part,
                                       .index = mu_job_task_index(effect->job, effect->run->part),
                                       .is_once = effect->job->is_once,
                                       .resource = effect->job->resource,
                                       .node = node};

    if (effect->job->kind == MU_JOB_KIND_WIDE) {
        mu_sim_wide_check_hosts(sim, &run, effect->job->parts, effect->hosts, effect->hosts_count);
    }
    mu_sim_job_start(sim, run, effect->job->name, effect->job->parts);
}

void
mu_sim_job_stop(struct mu_sim *sim, uint32_t node, uint64_t number, bool is_conditional)
{
    struct mu_sim_job_run *run = run_find(sim, number);

    mu_sim_story_tell(sim, node, "run %" PRIu64 " is to stop", number);
    /* An inherited run might never have started. The record keeps it from starting later. */
    if (!run && !is_conditional) {
        run = run_add(sim, (struct mu_sim_job_run){.number = number, .node = node, .resource = ""});
    }
    if (run) {
        run->is_stopping = true;
        end_later(sim, run, mu_sim_world_draw_wide(&sim->jobs.prng, 1000, KILL_US), MU_JOB_STOPPED);
    }
    /* As in daemon/job, the stop of a run from an earlier boot finds no process, and ends. */
    if (run && node >= MU_SIM_REMOTE_FIRST && run->boot != mu_sim_job_boot(sim, node)) {
        if (!run->has_ended) {
            run->has_ended = true;
            run->how = MU_JOB_STOPPED;
        }
        mu_sim_remote_job_end(
            sim, node,
            &(struct mu_event_job_end){.number = number, .how = run->how, .rc = run->rc});
    }
}

void
mu_sim_job_check_exec(struct mu_sim *sim, uint32_t node, const struct mu_exec_request *exec)
{
    if (strcmp(exec->op.name, "stop") != 0) {
        return;
    }
    for (uint32_t i = 0; i < sim->jobs.runs_count; i++) {
        const struct mu_sim_job_run *run = &sim->jobs.runs[i];

        if (run->node == node && run->boot == mu_sim_job_boot(sim, node) && !run->has_ended &&
            !run->is_stopping && strcmp(run->resource, exec->op.resource) == 0) {
            mu_sim_fail(sim, "J6: n%" PRIu32 " stops %s before its run %" PRIu64, node,
                        run->resource, run->number);
        }
    }
}

void
mu_sim_job_taken(struct mu_sim *sim, uint32_t node, uint64_t number)
{
    struct mu_sim_job_run *run = run_find(sim, number);

    if (!run || run->node != node || !run->has_ended) {
        mu_sim_fail(sim, "J3: n%" PRIu32 " takes the end of run %" PRIu64 ", which has none", node,
                    number);
        return;
    }
    /* An executor can keep an end while its node is fenced and the run is counted as lost. */
    if (node >= MU_SIM_REMOTE_FIRST && run->boot != mu_sim_job_boot(sim, node)) {
        return;
    }
    run->is_decisive |= !run->is_taken && run->width > 0 && run->part == 1 && run->rc == 0 &&
                        mu_sim_wide_is_intact(sim, run);
    run->is_taken = true;
    if (run->how == MU_JOB_EXITED && run->rc == 0 && !is_helper(run)) {
        sim->jobs.succeeded_us = sim->world.now_us;
    }
}
