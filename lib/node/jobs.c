/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Jobs in the core: requests about them, the runs of this node, and what the
 * coordinator wants to run next.
 *
 * Nothing here changes the table: whatever is wanted becomes an entry, and what the
 * table says once a majority has it on disk is done. */

#include "replica/job_scene.h"

#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "job/prefetch.h"
#include "node/core_private.h"
#include "replica/safety.h"

/* As for any other request. */
static const int64_t ANSWER_MS = 20000;
/* What was said and is not in the table by then is said again. */
static const int64_t AGAIN_MS = 2000;
/* Shortest interval between picks for changes other than those of the job table. A failover
 * makes many such changes, and must not pay for a pick after each. */
static const int64_t PICK_MS = 50;
/* After a change of the job table, the next pick waits 1 ms for this many unfinished jobs, so
 * that picks take a small share of the coordinator's time. */
enum { PICK_JOBS_PER_MS = 2000 };
/* It waits this many times as long if no run has finished: no slot is idle then because of it,
 * and a submission must not pay for a pick when thousands of jobs wait. */
enum { PICK_SUBMISSION_FACTOR = 10 };
/* A row of operation history costs a pick as much as this many jobs. */
enum { PICK_JOBS_PER_ROW = 10 };
/* Time passes for jobs, too. */
static const int64_t PICK_MS_MAX = 1000;
/* So long a node that is to be empty waits for runs to end by themselves. */
static const int64_t DRAIN_MS = 300000;
/* So long after its last due time is remembered of a schedule that there is no more. */
static const int64_t FORGET_MS = 600000;
/* What one message says at most. */
enum { ENTRIES_MAX = 256 };

static struct mu_span
entries_encode(struct mu_core *core, struct mu_job_entry *entries, uint32_t count)
{
    struct mu_body_jobs body = {entries, count};

    return mu_body_encode(&core->scratch, mu_body_jobs, &body);
}

static const char *
request_refuse(const struct mu_core *core, const struct mu_job_entry *entry,
               struct mu_errbuf *err, int *ret_error)
{
    *ret_error = -EPROTO;
    if (core->is_shutting) {
        return "this node is shutting down; run the command on another node";
    }
    *ret_error =
        entry->type == MU_JOB_ENTRY_SUBMIT ? mu_job_check(&entry->job, err) : 0;
    return *ret_error == 0 ? NULL : err->text;
}

void
mu_jobs_request(struct mu_core *core, const struct mu_event_job *event)
{
    struct mu_job_entry entry = *event->entry;
    struct mu_errbuf err = {.text = ""};
    struct mu_outbox_entry *owed;
    struct mu_span body;
    const char *refusal;
    int error;

    entry.request = event->request;
    body = entries_encode(core, &entry, 1); /* Texts that are left out are empty now. */
    refusal = request_refuse(core, &entry, &err, &error);
    if (refusal) {
        struct mu_effect *effect = mu_core_add(core, MU_EFFECT_REPLY);

        effect->reply.client = event->client;
        effect->reply.request = event->request;
        effect->reply.error = error;
        effect->reply.text = mu_arena_strdup(&core->scratch, refusal);
        return;
    }
    mu_force_prepare(core, (struct mu_span){0});
    owed = mu_outbox_enqueue(core, MU_MSG_JOBS, MU_LANE_CONFIG, body);
    owed->client = event->client;
    owed->request = event->request;
    owed->is_request = true;
    owed->deadline = mu_instant_after(core->now, ANSWER_MS);
}

static void
binding_remove(struct mu_core *core, uint64_t number)
{
    for (size_t i = core->jobs.bindings.count; i > 0; i--) {
        if (core->jobs.bindings.items[i - 1].number == number) {
            core->jobs.bindings.items[i - 1] =
                core->jobs.bindings.items[--core->jobs.bindings.count];
        }
    }
}

void
mu_jobs_ended(struct mu_core *core, const struct mu_event_job_end *event)
{
    struct mu_core_job_end *end;

    binding_remove(core, event->number);
    for (size_t i = 0; i < core->jobs.ends.count; i++) {
        if (core->jobs.ends.items[i].number == event->number) {
            return;
        }
    }
    /* A run that waits for a CPU joins the wave in this step. */
    mu_wave_end(&core->jobs.wave, event->number,
                core->processors > core->jobs.prefetched ? core->processors - core->jobs.prefetched
                                                         : 0,
                core->now);
    end = mu_vec_add(&core->jobs.arena, &core->jobs.ends);
    end->number = event->number;
    end->how = event->how;
    end->rc = event->rc;
    (void)mu_text_format(end->text, sizeof(end->text), "%s",
                         event->text ? event->text : "");
}

void
mu_jobs_disown(struct mu_core *core)
{
    core->jobs.begun = 0;
    core->jobs.prefetched = 0;
    core->jobs.is_prefetch_over = false;
    core->jobs.first_fresh = 0;
    core->jobs.seen = (struct mu_core_job_stamp){0};
    core->jobs.pick_seen = (struct mu_core_job_stamp){0};
    core->jobs.pick_sequence = 0;
    core->jobs.drains_count = 0;
    core->jobs.stops.count = 0;
    for (size_t i = 0; i < core->jobs.ends.count; i++) {
        core->jobs.ends.items[i].sent = (struct mu_instant){0};
    }
}

static struct mu_core_job_stamp
stamp_make(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    return (struct mu_core_job_stamp){.decided = state->jobs.decided,
                                      .epoch = state->epoch,
                                      .view = state->view,
                                      .version = state->version,
                                      .is_complete = state->is_complete};
}

static bool
stamp_is_equal(const struct mu_core_job_stamp *a, const struct mu_core_job_stamp *b)
{
    return a->decided == b->decided && a->epoch == b->epoch && a->view == b->view &&
           a->version == b->version && a->is_complete == b->is_complete;
}

/* The table may be about to count this node's runs as lost, though it has come back:
 * it was known to run nothing then, and must not begin what others will. */
static bool
is_loss_waiting(const struct mu_core *core)
{
    for (uint32_t i = 0; i < core->state.job_entries_count; i++) {
        const struct mu_state_job_entry *entry = &core->state.job_entries[i];

        if (entry->type == MU_JOB_ENTRY_LOST && entry->node_id == core->node_id) {
            return true;
        }
    }
    return false;
}

static void
run_begin(struct mu_core *core, const struct mu_job_run *run)
{
    struct mu_effect *effect = mu_core_add(core, MU_EFFECT_JOB_BEGIN);

    effect->job.run = mu_arena_copy(&core->scratch, run, sizeof(*run));
    effect->job.job = mu_job_table_find(&core->state.jobs, run->job);
    effect->job.number = run->number;
    core->jobs.begun = run->number;
    mu_wave_add(&core->jobs.wave, &core->jobs.arena, run->number, core->now);
    binding_remove(core, run->number);
    if (*effect->job.job->resource) {
        struct mu_core_job_binding *binding =
            mu_vec_add(&core->jobs.arena, &core->jobs.bindings);

        binding->number = run->number;
        (void)mu_text_format(binding->resource, sizeof(binding->resource), "%s",
                             effect->job.job->resource);
    }
}

static void
run_stop(struct mu_core *core, uint64_t number)
{
    for (size_t i = 0; i < core->jobs.stops.count; i++) {
        if (core->jobs.stops.items[i] == number) {
            return;
        }
    }
    *mu_vec_add(&core->jobs.arena, &core->jobs.stops) = number;
    mu_core_add(core, MU_EFFECT_JOB_STOP)->job.number = number;
}

/* The coordinator orders these runs to stop as well, but only after a majority has stored
 * that order. By then the resource would be gone. */
void
mu_jobs_stop_bound(struct mu_core *core, const char *resource)
{
    const struct mu_config *config = core->state.config;
    uint32_t at = config && core->jobs.bindings.count > 0
                      ? mu_state_find_primitive(config, resource)
                      : MU_CONFIG_NONE;

    for (; at != MU_CONFIG_NONE; at = config->resources[at].parent) {
        for (size_t i = 0; i < core->jobs.bindings.count; i++) {
            const struct mu_core_job_binding *binding = &core->jobs.bindings.items[i];

            if (strcmp(binding->resource, config->resources[at].id) == 0) {
                run_stop(core, binding->number);
            }
        }
    }
}

void
mu_jobs_stop_all(struct mu_core *core)
{
    const struct mu_jobs *jobs = &core->state.jobs;

    for (uint32_t i = 0; i < jobs->runs_count; i++) {
        if (jobs->runs[i].node_id == core->node_id &&
            jobs->runs[i].number <= core->jobs.begun) {
            run_stop(core, jobs->runs[i].number);
        }
    }
}

void
mu_jobs_leave(struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    const struct mu_state_node *node = mu_state_find_node(state, core->node_id);
    struct mu_config_options options = {0};

    if (state->config) {
        mu_config_options_at(state->config, state->wall_ms, &options, NULL);
    }
    if (node && !options.maintenance_mode &&
        !mu_safety_is_said_of(state, node, "maintenance")) {
        mu_jobs_stop_all(core);
    }
}

/* Without quorum runs end where services do: others will begin them again once this
 * node is known to be dead, and what both write to must not suffer meanwhile. */
static bool
must_stop_all(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    return !state->is_quorate && state->config &&
           state->config->options.quorum_policy != MU_QUORUM_IGNORE &&
           state->config->options.quorum_policy != MU_QUORUM_FREEZE &&
           mu_instant_is_due(state->config->options.fencing_enabled
                                 ? mu_view_quorum_awaited(core)
                                 : mu_instant_after(core->membership.ring_begun, MU_VIEW_MERGE_MS),
                             core->now);
}

/* Returns the runs that wait for a CPU or, once they have waited too long, the surplus. */
static struct mu_job_prefetch
prefetch_find(struct mu_core *core, uint64_t life)
{
    const struct mu_load *load = &core->loads.own.load;
    uint64_t *finished = mu_arena_new(&core->scratch, uint64_t, core->jobs.ends.count + 1);
    struct mu_job_prefetch_node node = {.id = core->node_id,
                                        .life = life,
                                        .cpus = mu_job_scene_measured_cpus(&core->state, load),
                                        .started = core->jobs.begun,
                                        .finished = finished,
                                        .finished_count = core->jobs.ends.count};
    struct mu_job_prefetch prefetch;

    for (size_t i = 0; i < core->jobs.ends.count; i++) {
        finished[i] = core->jobs.ends.items[i].number;
    }
    prefetch = mu_job_prefetch_find(&core->state.jobs, &node);
    core->jobs.is_prefetch_over |=
        core->jobs.prefetched > 0 && mu_instant_is_due(core->jobs.prefetch_until, core->now);
    if (core->jobs.is_prefetch_over) {
        return (struct mu_job_prefetch){.surplus = prefetch.surplus};
    }
    prefetch.surplus = 0;
    return prefetch;
}

/* Begins what is new, in the order of the numbers, and stops what has to end. */
static void
runs_consider(struct mu_core *core)
{
    const struct mu_jobs *jobs = &core->state.jobs;
    struct mu_core_job_stamp stamp = stamp_make(core);
    uint64_t life = mu_job_life(core->boot_id);
    bool may_begin = !core->execution.is_fenced && core->state.is_quorate &&
                     !is_loss_waiting(core);
    uint64_t begun = core->jobs.begun;
    struct mu_job_prefetch prefetch;
    size_t kept = 0;

    if (stamp_is_equal(&stamp, &core->jobs.seen)) {
        return;
    }
    core->jobs.seen = stamp;
    if (core->jobs.first_fresh == 0) {
        core->jobs.first_fresh = jobs->next_run;
    }
    prefetch = may_begin ? prefetch_find(core, life) : (struct mu_job_prefetch){0};
    for (uint32_t i = 0; i < jobs->runs_count; i++) {
        const struct mu_job_run *run = &jobs->runs[i];

        if (run->node_id != core->node_id || run->life != life) {
            continue;
        }
        if (run->number > core->jobs.begun) {
            if (!may_begin || run->number == prefetch.first || !mu_execution_may_begin(core) ||
                !mu_arming_admit(core)) {
                core->jobs.seen.decided = UINT64_MAX; /* Look again. */
                break;
            }
            run_begin(core, run);
            /* Stopped in the same step, it never starts, and its task waits again. */
            if (prefetch.surplus != 0 && run->number >= prefetch.surplus &&
                run->number >= core->jobs.first_fresh) {
                run_stop(core, run->number);
            }
        }
        if (run->stop != MU_JOB_STOP_NONE) {
            run_stop(core, run->number);
        }
    }
    if (core->jobs.prefetched == 0 || core->jobs.begun != begun) {
        core->jobs.prefetch_until = mu_instant_after(core->now, MU_JOB_PREFETCH_MS);
    }
    core->jobs.prefetched = prefetch.count;
    /* After an idle second, the node must confirm its state before it starts anything. */
    core->jobs.is_prefetch_over &= core->jobs.seen.decided == UINT64_MAX;
    for (size_t i = 0; i < core->jobs.stops.count; i++) {
        if (mu_job_table_find_run(jobs, core->jobs.stops.items[i])) {
            core->jobs.stops.items[kept++] = core->jobs.stops.items[i];
        }
    }
    core->jobs.stops.count = kept;
}

/* Tells the others how runs have ended, until the table knows. What it does not know
 * any more is over for good; but only a state that has all that was ever decided can
 * say so. What was decided under another one may still be a proposal in this. */
static void
ends_consider(struct mu_core *core)
{
    const struct mu_jobs *jobs = &core->state.jobs;
    bool is_due = mu_instant_is_due(core->jobs.wave.due, core->now);
    struct mu_job_entry *entries;
    uint32_t count = 0;
    size_t kept = 0;

    /* While the node has tasks in stock, one commit can serve several ends. */
    if (core->jobs.ends.count == 0 || !core->state.is_complete || core->jobs.prefetched > 1) {
        return;
    }
    entries = mu_arena_new(&core->scratch, struct mu_job_entry,
                           core->jobs.ends.count < ENTRIES_MAX ? core->jobs.ends.count
                                                               : ENTRIES_MAX);
    for (size_t i = 0; i < core->jobs.ends.count; i++) {
        struct mu_core_job_end *end = &core->jobs.ends.items[i];
        bool is_running = mu_job_table_find_run(jobs, end->number) != NULL;

        if (!is_running && (end->sent.ms != 0 || !core->state.proposal.is_present)) {
            mu_core_add(core, MU_EFFECT_JOB_TAKEN)->job.number = end->number;
            continue;
        }
        if (is_running && count < ENTRIES_MAX &&
            (end->sent.ms == 0 ? is_due : core->now.ms - end->sent.ms >= AGAIN_MS)) {
            end->sent = core->now;
            entries[count++] = (struct mu_job_entry){
                .type = MU_JOB_ENTRY_END,
                .number = end->number,
                .how = end->how,
                .rc = end->rc,
                .text = mu_arena_strdup(&core->scratch, end->text)};
        }
        core->jobs.ends.items[kept++] = *end;
    }
    core->jobs.ends.count = kept;
    if (count > 0) {
        (void)mu_outbox_send(core, MU_MSG_JOBS, MU_LANE_RESULT,
                             entries_encode(core, entries, count));
    }
}

/* Whether what the coordinator wanted last is still on its way into the table. */
static bool
is_order_waiting(const struct mu_core *core)
{
    if (core->jobs.pick_sequence != 0 && core->now.ms - core->jobs.pick_sent.ms < AGAIN_MS) {
        return true;
    }
    for (uint32_t i = 0; i < core->state.job_entries_count; i++) {
        enum mu_job_entry_type type = core->state.job_entries[i].type;

        if (type != MU_JOB_ENTRY_SUBMIT && type != MU_JOB_ENTRY_WORD &&
            type != MU_JOB_ENTRY_END) {
            return true;
        }
    }
    return false;
}

/* Room for as many of each kind as one message takes, and for one more. They are large,
 * and the coordinator looks many times a second. */
static struct mu_job_entry *
entries_new(struct mu_core *core, size_t runs, size_t series, size_t picked)
{
    size_t most = ENTRIES_MAX;

    return mu_arena_new(&core->scratch, struct mu_job_entry,
                        (runs < most ? runs : most) + (series < most ? series : most) +
                            (picked < most ? picked : most) + 1);
}

/* Runs whose node's life is over, and those whose resource leaves them. */
static uint32_t
runs_review(const struct mu_core *core, struct mu_job_entry *entries)
{
    const struct mu_state *state = &core->state;
    uint32_t count = 0;

    for (uint32_t i = 0; i < state->jobs.runs_count && count < ENTRIES_MAX; i++) {
        const struct mu_job_run *run = &state->jobs.runs[i];
        const struct mu_job *job = mu_job_table_find(&state->jobs, run->job);
        bool is_said = false;

        if (!mu_job_scene_is_over(state, run->node_id, run->life)) {
            if (run->stop == MU_JOB_STOP_NONE && job &&
                mu_job_scene_is_deserted(state, run, job->resource)) {
                entries[count++] = (struct mu_job_entry){.type = MU_JOB_ENTRY_STOP,
                                                         .number = run->number,
                                                         .stop = MU_JOB_STOP_ROOM};
            }
            continue;
        }
        for (uint32_t k = 0; k < count; k++) {
            is_said |= entries[k].type == MU_JOB_ENTRY_LOST &&
                       entries[k].node_id == run->node_id &&
                       entries[k].life == run->life;
        }
        if (!is_said) {
            entries[count++] = (struct mu_job_entry){.type = MU_JOB_ENTRY_LOST,
                                                     .node_id = run->node_id,
                                                     .life = run->life};
        }
    }
    return count;
}

/* Schedules that were removed. */
static uint32_t
series_review(const struct mu_core *core, int64_t wall_ms, struct mu_job_entry *entries)
{
    const struct mu_jobs *jobs = &core->state.jobs;
    uint32_t count = 0;

    for (uint32_t i = 0; core->state.config && i < jobs->series_count; i++) {
        const struct mu_job_series *series = &jobs->series[i];

        if (count < ENTRIES_MAX && series->newest_due_ms <= wall_ms - FORGET_MS &&
            !mu_job_scene_has_schedule(&core->state, series->name)) {
            entries[count++] = (struct mu_job_entry){.type = MU_JOB_ENTRY_FORGET,
                                                     .text = series->name,
                                                     .due_ms = series->newest_due_ms};
        }
    }
    return count;
}

/* Gives runs on nodes that are to be empty the time to end by themselves. */
static void
drains_update(struct mu_core *core, struct mu_job_scene *scene)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < scene->nodes_count; i++) {
        struct mu_job_node *node = &scene->nodes[i];
        struct mu_core_drain drain = {node->id, core->now};

        if (!node->is_leaving) {
            continue;
        }
        for (uint32_t k = 0; k < core->jobs.drains_count; k++) {
            if (core->jobs.drains[k].node_id == node->id) {
                drain = core->jobs.drains[k];
                core->jobs.drains[k] = core->jobs.drains[count];
            }
        }
        core->jobs.drains[count++] = drain;
        node->is_leaving = core->now.ms - drain.since.ms >= DRAIN_MS;
    }
    core->jobs.drains_count = count;
}

static bool
is_picking(const struct mu_core *core)
{
    return core->phase == MU_CORE_ACTIVE && core->membership.is_decided &&
           core->state.is_complete && core->state.jobs.jobs_count > 0 &&
           mu_view_coordinator(core) == core->node_id;
}

static uint64_t
ends_count(const struct mu_jobs *jobs)
{
    return jobs->next_run - jobs->runs_count;
}

/* The pause that the size of the cluster and of the job table requires between picks. */
static int64_t
pick_pause_ms(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    int64_t cost = state->jobs.totals.open;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        cost += (int64_t)mu_state_node_history(state, state->nodes[i].id)->count *
                PICK_JOBS_PER_ROW;
    }
    cost *= ends_count(&state->jobs) == core->jobs.pick_ends ? PICK_SUBMISSION_FACTOR : 1;
    return cost / PICK_JOBS_PER_MS < PICK_MS ? cost / PICK_JOBS_PER_MS : PICK_MS;
}

static struct mu_instant
pick_due(const struct mu_core *core)
{
    struct mu_core_job_stamp stamp = stamp_make(core);
    int64_t pause_ms = PICK_MS_MAX;

    if (stamp.decided != core->jobs.pick_seen.decided) {
        pause_ms = pick_pause_ms(core);
    } else if (!stamp_is_equal(&stamp, &core->jobs.pick_seen) ||
               (core->state.jobs.totals.open > 0 &&
                core->state.wall_ms != core->jobs.pick_wall_ms)) {
        pause_ms = PICK_MS;
    }
    return mu_instant_after(core->jobs.pick_sent, pause_ms);
}

static void
pick_consider(struct mu_core *core)
{
    struct mu_loads loads;
    struct mu_job_scene scene;
    struct mu_job_entry *entries;
    struct mu_job_entry *picked;
    uint32_t count;
    uint32_t picked_count;

    if (!is_picking(core) || is_order_waiting(core) ||
        !mu_instant_is_due(pick_due(core), core->now)) {
        return;
    }
    core->jobs.pick_sent = core->now;
    core->jobs.pick_seen = stamp_make(core);
    core->jobs.pick_wall_ms = core->state.wall_ms;
    core->jobs.pick_ends = ends_count(&core->state.jobs);
    loads = mu_core_loads(core, &core->scratch, core->now);
    scene = mu_job_scene_make(&core->state, &loads, mu_coordination_wall_ms(core), &core->scratch);
    drains_update(core, &scene);
    picked_count = mu_job_pick(&scene, &core->scratch, ENTRIES_MAX, &picked);
    entries = entries_new(core, core->state.jobs.runs_count, core->state.jobs.series_count,
                          picked_count);
    count = runs_review(core, entries);
    count += series_review(core, mu_coordination_wall_ms(core), entries + count);
    /* One is enough: its cancellation changes the table, which causes the next pick. */
    count += mu_job_scene_find_orphan(&core->state, entries + count);
    for (uint32_t i = 0; i < picked_count; i++) {
        entries[count++] = picked[i];
    }
    if (count > 0) {
        core->jobs.pick_sequence = mu_outbox_send(core, MU_MSG_JOBS, MU_LANE_DECIDE,
                                                  entries_encode(core, entries, count));
    }
}

void
mu_jobs_consider(struct mu_core *core)
{
    if (core->phase != MU_CORE_ACTIVE) {
        return;
    }
    runs_consider(core);
    if (core->state.jobs.runs_count > 0 && must_stop_all(core)) {
        mu_jobs_stop_all(core);
    }
    ends_consider(core);
    pick_consider(core);
}

struct mu_instant
mu_jobs_deadline(const struct mu_core *core)
{
    struct mu_instant deadline = MU_INSTANT_NEVER;

    if (is_picking(core)) {
        deadline = is_order_waiting(core) ? mu_instant_after(core->now, PICK_MS_MAX)
                                          : pick_due(core);
    }
    for (size_t i = 0; core->phase == MU_CORE_ACTIVE && core->state.is_complete &&
                       core->jobs.prefetched <= 1 &&
                       i < core->jobs.ends.count;
         i++) {
        struct mu_instant sent = core->jobs.ends.items[i].sent;

        if (sent.ms != 0) { /* Else it waits for a message that is under way. */
            deadline = mu_instant_min(deadline, mu_instant_after(sent, AGAIN_MS));
        }
    }
    if (!mu_instant_is_due(core->jobs.wave.due, core->now)) {
        deadline = mu_instant_min(deadline, core->jobs.wave.due);
    }
    if (core->phase == MU_CORE_ACTIVE && core->jobs.prefetched > 0) {
        deadline = mu_instant_min(deadline, core->jobs.prefetch_until);
    }
    return deadline;
}

void
mu_jobs_delivered(struct mu_core *core, uint64_t sequence)
{
    if (sequence == core->jobs.pick_sequence) {
        core->jobs.pick_sequence = 0;
    }
}
