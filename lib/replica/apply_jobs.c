/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Jobs: commits job entries in the same sequence as configurations.
 *
 * Entries are queued, and become one batch when no other commit is in progress. A batch is applied
 * when a majority has stored it; then clients get their responses and runs start. The table depends
 * only on the batches: conditions on nodes are checked once, when an entry arrives. */

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/rows.h"
#include "base/text.h"
#include "job/downgrade.h"
#include "job/finish.h"
#include "replica/apply.h"
#include "replica/drill_fence.h"
#include "replica/failure_record.h"
#include "replica/feature.h"
#include "replica/job_context.h"
#include "replica/job_health.h"
#include "replica/safety.h"
#include "replica/ticket.h"

/* Limits of the queue and of one batch. */
enum {
    WAITING_COUNT_MAX = 4096,
    WAITING_SIZE_MAX = 4 << 20,
    BATCH_SIZE_MAX = 1 << 20,
};

struct batch {
    uint64_t epoch; /* In which it was proposed, as run_epoch_compute() returns it. */
    struct mu_body_jobs body;
};

static void
batch_visit(struct mu_archive *archive, struct batch *batch)
{
    mu_archive_u64(archive, &batch->epoch);
    mu_body_jobs(archive, &batch->body);
}

static bool
is_request_queued(const struct mu_state *state, uint64_t incarnation, uint64_t request)
{
    return MU_ANY(entry, state->job_entries, state->job_entries_count,
                  entry->incarnation == incarnation && entry->request == request);
}

static size_t
queued_entries_size(const struct mu_state *state)
{
    size_t size = 0;

    for (uint32_t i = 0; i < state->job_entries_count; i++) {
        size += state->job_entries[i].bytes.size;
    }
    return size;
}

/* Whether the node can still take what it was to be given. */
static bool
is_node_boot_current(const struct mu_state *state, uint32_t node_id, uint64_t life)
{
    const struct mu_state_node *node = mu_state_find_node(state, node_id);

    return node && node->state == MU_NODE_STATE_ACTIVE &&
           mu_job_hash_boot_id(node->boot_id) == life;
}

static bool
has_outdated_host(const struct mu_state *state, const struct mu_job_entry *entry)
{
    return MU_ANY(host, entry->hosts, entry->hosts_count,
                  !is_node_boot_current(state, host->node_id, host->life));
}

/* The expiry of no job changes nothing; see node/ticket_commit.h. */
static bool
is_barrier(const struct mu_job_entry *entry)
{
    return entry->type == MU_JOB_ENTRY_EXPIRE && entry->id == 0;
}

/* Checks whether an entry should be stored. A client receives the reason for a refusal. */
static int
entry_check(struct mu_apply *apply, const struct mu_job_entry *entry, size_t size_waiting,
            struct mu_errbuf *err)
{
    const struct mu_state *state = apply->state;
    int r = mu_apply_may_change(state, is_barrier(entry) ? "the stored tickets" : "the jobs", err);

    if (r < 0) {
        return r;
    }
    if (!state->config && !(is_barrier(entry) && mu_ticket_supports_barrier(state))) {
        mu_errbuf_set(err, "the cluster has no configuration yet; create one "
                           "with \"muster configure\"");
        return -EPROTO;
    }
    if (state->job_entries_count >= WAITING_COUNT_MAX || size_waiting > WAITING_SIZE_MAX) {
        mu_errbuf_set(err, "too many job updates are waiting to be committed; "
                           "try again later");
        return -EAGAIN;
    }
    switch (entry->type) {
    case MU_JOB_ENTRY_SUBMIT:
        return mu_job_validate_submission(&entry->job, err);
    case MU_JOB_ENTRY_GRANT:
        return is_node_boot_current(state, entry->node_id, entry->life) ? 0 : -EAGAIN;
    case MU_JOB_ENTRY_GRANT_WIDE:
        return has_outdated_host(state, entry) ? -EAGAIN : 0;
    case MU_JOB_ENTRY_END:
        return mu_job_table_find_run(&state->jobs, entry->number) ? 0 : -ENOENT;
    case MU_JOB_ENTRY_LOST:
        return mu_job_context_has_boot_ended(state, entry->node_id, entry->life) ? 0 : -EBUSY;
    case MU_JOB_ENTRY_CONTROL:
    case MU_JOB_ENTRY_STOP:
    case MU_JOB_ENTRY_EXPIRE:
    case MU_JOB_ENTRY_GIVE_UP:
    case MU_JOB_ENTRY_REMOVE_SERIES:
    case MU_JOB_ENTRY_UPDATE:
    case MU_JOB_ENTRY_PROCEDURE:
        return 0;
    case MU_JOB_ENTRY_TYPES_COUNT:
        break;
    }
    return -EINVAL;
}

static void
entry_add(struct mu_apply *apply, struct mu_job_entry *entry)
{
    struct mu_state *state = apply->state;
    struct mu_span bytes = mu_body_encode(apply->scratch, mu_job_entry_visit, entry);

    MU_ROWS_ROOM(state->arena, state->job_entries, state->job_entries_count,
                 state->job_entries_capacity);
    state->job_entries[state->job_entries_count++] = (struct mu_state_job_entry){
        .type = entry->type,
        .incarnation = entry->incarnation,
        .request = entry->request,
        .node_id = entry->node_id,
        .bytes = {mu_arena_copy(state->arena, bytes.data, bytes.size), bytes.size}};
}

static bool
has_options(const struct mu_body_jobs *body)
{
    return MU_ANY(entry, body->entries, body->entries_count, entry->has_options);
}

/* The message was sent before a node of release 0.2 joined. That node cannot decode it, so
 * it must not change the state of any other. */
static void
unsupported_options_refuse(struct mu_apply *apply, const struct mu_body_jobs *body)
{
    for (uint32_t i = 0; i < body->entries_count; i++) {
        if (body->entries[i].request != 0) {
            mu_apply_answer(apply, body->entries[i].request, -EAGAIN,
                            "a node with Muster 0.2 has joined the cluster during the request; "
                            "check \"muster job list\", and try again");
        }
    }
}

/* Without options, such a job would leave the table soon after it finishes, and could not be
 * retried; see job/totals.h. */
static bool
is_of_old_job(const struct mu_state *state, const struct mu_job_entry *entry)
{
    const struct mu_job_run *run = mu_job_table_find_run(&state->jobs, entry->number);

    return run && run->job + MU_JOBS_ENDED_MAX / 2 < state->jobs.next_job &&
           mu_state_level(state) >= MU_FEATURE_RULES_0_3;
}

/* The sender gives a time only for an end that has had to wait. */
static int64_t
run_finish_time_ms(const struct mu_state *state, const struct mu_job_entry *entry)
{
    const struct mu_job_run *run = mu_job_table_find_run(&state->jobs, entry->number);

    return run && mu_state_level(state) >= MU_FEATURE_RULES_0_3 && entry->wall_ms > 0 &&
                   entry->wall_ms >= run->granted_ms && entry->wall_ms < state->wall_ms
               ? entry->wall_ms
               : state->wall_ms;
}

/* A member reports for itself, and for a remote node that has sent it the end of a run. Such an end
 * stays true if the node is lost or taken over meanwhile. */
static uint32_t
reporting_node_find(const struct mu_apply *apply, const struct mu_job_entry *entry)
{
    const struct mu_job_run *run = mu_job_table_find_run(&apply->state->jobs, entry->number);
    const struct mu_state_node *node = run ? mu_state_find_node(apply->state, run->node_id) : NULL;

    return node && node->is_remote ? node->id : apply->sender_id;
}

static bool
is_beyond_level(const struct mu_job_entry *entry, uint32_t level)
{
    return (level < MU_FEATURE_PROCEDURE && mu_procedure_needs_feature_level(entry)) ||
           (level < MU_FEATURE_JOB_EXTENSIONS && mu_job_entry_has_extensions(entry)) ||
           (level < MU_FEATURE_DIRECTED_DRAIN && mu_procedure_is_drain_entry(entry));
}

static bool
is_unsupported(const struct mu_state *state, const struct mu_job_entry *entry)
{
    return is_beyond_level(entry, mu_state_level(state));
}

/* An older member that has joined since the message was sent cannot decode it, so it must
 * not change the state of any other. A request is always sent alone. */
static bool
unsupported_entries_refuse(struct mu_apply *apply, const struct mu_body_jobs *body)
{
    if (!MU_ANY(entry, body->entries, body->entries_count, is_unsupported(apply->state, entry))) {
        return false;
    }
    if (body->entries->request != 0) {
        mu_apply_answer(apply, body->entries->request, -EAGAIN,
                        "a node with an earlier release has joined during the request; try again");
    }
    return true;
}

static void
wide_kill_mark(const struct mu_state *state, struct mu_job_entry *end)
{
    const struct mu_job_run *run = mu_job_run_exit_status(end->how, end->rc) == MU_JOB_STATUS_KILLED
                                       ? mu_job_table_find_run(&state->jobs, end->number)
                                       : NULL;
    const struct mu_job *job = run ? mu_job_table_find(&state->jobs, run->job) : NULL;

    if (job && job->kind == MU_JOB_KIND_WIDE && run->part > 1 &&
        mu_state_level(state) >= MU_FEATURE_WIDE_LIMITS) {
        end->how = MU_JOB_EXITED;
        end->rc = MU_JOB_STATUS_KILLED;
    }
}

void
mu_apply_jobs(struct mu_apply *apply, const struct mu_body_jobs *body)
{
    struct mu_state *state = apply->state;
    size_t size_waiting = queued_entries_size(state);

    if (unsupported_entries_refuse(apply, body)) {
        return;
    }
    if (mu_state_level(state) < MU_FEATURE_RULES_0_3 && has_options(body)) {
        unsupported_options_refuse(apply, body);
        return;
    }
    for (uint32_t i = 0; i < body->entries_count; i++) {
        struct mu_job_entry entry = body->entries[i];
        struct mu_errbuf err = {.text = ""};
        int r;

        entry.incarnation = apply->sender_incarnation;
        entry.wall_ms = state->wall_ms;
        if (entry.type == MU_JOB_ENTRY_END) {
            entry.node_id = reporting_node_find(apply, &entry);
            entry.has_options = is_of_old_job(state, &entry);
            entry.wall_ms = run_finish_time_ms(state, &body->entries[i]);
            wide_kill_mark(state, &entry);
        }
        if (entry.request != 0 && mu_state_find_request(state, entry.incarnation, entry.request)) {
            mu_apply_answer(apply, entry.request, 0, "");
            continue;
        }
        if (entry.request != 0 && is_request_queued(state, entry.incarnation, entry.request)) {
            continue; /* Sent again after a view change. */
        }
        r = entry_check(apply, &entry, size_waiting, &err);
        if (r == 0) {
            entry_add(apply, &entry);
            size_waiting += state->job_entries[state->job_entries_count - 1].bytes.size;
        } else if (entry.request != 0) {
            mu_apply_answer(apply, entry.request, r, err.text);
        }
    }
    mu_apply_jobs_propose(apply);
}

/* Run numbers start at the epoch times 2^24, and JSON clients are exact only below 2^53. The epoch
 * of a forced start has 61 bits, so it is scaled down, unless 0.3 has already used it. */
static uint64_t
run_epoch_compute(const struct mu_state *state)
{
    return mu_state_level(state) >= MU_FEATURE_RUN_NUMBERS && state->jobs.next_run >> 53 == 0
               ? mu_state_epoch_shorten(state->epoch)
               : state->epoch;
}

void
mu_apply_jobs_propose(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    struct batch batch = {.epoch = run_epoch_compute(state)};
    struct mu_span bytes;
    size_t size = 0;

    if (state->job_entries_count == 0 || state->proposal.is_present || state->is_config_waiting ||
        !state->is_complete || mu_apply_is_fencing_only(state)) {
        return;
    }
    batch.body.entries =
        mu_arena_new(apply->scratch, struct mu_job_entry, state->job_entries_count);
    while (batch.body.entries_count < state->job_entries_count && size < BATCH_SIZE_MAX) {
        uint32_t i = batch.body.entries_count++;

        size += state->job_entries[i].bytes.size;
        (void)mu_body_decode(apply->scratch, state->job_entries[i].bytes, mu_job_entry_visit,
                             &batch.body.entries[i]);
    }
    bytes = mu_body_encode(apply->scratch, batch_visit, &batch);
    state->job_entries_proposed = batch.body.entries_count;
    state->proposal = mu_state_no_proposal();
    state->proposal.is_present = true;
    state->proposal.is_jobs = true;
    state->proposal.index = mu_state_sequence(state) + 1;
    /* Unique among proposals, whichever node's message caused this one. */
    state->proposal.origin_incarnation = state->epoch;
    state->proposal.request = state->position;
    state->proposal.job_batch =
        (struct mu_span){mu_arena_copy(state->arena, bytes.data, bytes.size), bytes.size};
    mu_apply_ask_members(state, false);
}

static void
proposed_entries_drop(struct mu_state *state)
{
    state->job_entries_count -= state->job_entries_proposed;
    memmove(state->job_entries, state->job_entries + state->job_entries_proposed,
            state->job_entries_count * sizeof(*state->job_entries));
    state->job_entries_proposed = 0;
}

static void
entry_reply_to_client(struct mu_apply *apply, const struct mu_job_entry *entry,
                      const struct mu_job_answer *answer)
{
    struct mu_outcome *outcome;

    if (entry->request == 0) {
        return;
    }
    if (answer->error == 0 &&
        (entry->type == MU_JOB_ENTRY_CONTROL ||
         (entry->type == MU_JOB_ENTRY_UPDATE && entry->action != MU_UPDATE_STEP))) {
        mu_state_add_request(apply->state, entry->incarnation, entry->request);
    }
    outcome = mu_apply_add(apply, MU_OUTCOME_ANSWER);
    outcome->incarnation = entry->incarnation;
    outcome->request = entry->request;
    outcome->error = answer->error;
    outcome->text = answer->text;
    outcome->job = answer->id;
}

/* Releases the leaving nodes whose last run has finished. */
static void
node_shutdowns_release(struct mu_apply *apply)
{
    const struct mu_state *state = apply->state;

    for (uint32_t i = 0; i < state->actions_count; i++) {
        const struct mu_state_action *action = &state->actions[i];

        if (action->kind == MU_ACTION_NODE && action->task == MU_TASK_SHUTDOWN &&
            action->run == MU_RUN_RUNNING && !mu_safety_has_runs(state, action->node_id)) {
            mu_apply_touch(apply);
            return;
        }
    }
}

/* Returns whether node 'index' has run its command, and has now failed or left standby before the
 * phase PROBING. While the command runs, its agents might be half-installed. */
static bool
has_skipped_reprobe(const struct mu_update *old, const struct mu_jobs *jobs, uint32_t index)
{
    const struct mu_update *update = &jobs->update;
    const struct mu_update_node *node = &update->nodes[index];
    const struct mu_update_node *before =
        old->id == update->id && index < old->nodes_count ? &old->nodes[index] : NULL;

    return before && before->job != 0 && mu_update_is_node_in_progress(before) &&
           before->phase < MU_UPDATE_NODE_PROBING &&
           ((node->is_failed && !before->is_failed) ||
            !mu_update_is_node_drained(update, node->name)) &&
           !MU_ANY(run, jobs->runs, jobs->runs_count, run->job == before->job);
}

/* Returns the node on which 'entry' ends a command that no step of an update waits for, or null. */
static struct mu_state_node *
late_update_command_node_find(struct mu_state *state, const struct mu_job_entry *entry)
{
    const struct mu_update *update = &state->jobs.update;
    const struct mu_job_run *run =
        entry->type == MU_JOB_ENTRY_END ? mu_job_table_find_run(&state->jobs, entry->number) : NULL;
    bool is_late;

    if (!run) {
        return NULL;
    }
    is_late = mu_update_is_command_job(update, run->job)
                  ? MU_ANY(node, update->nodes, update->nodes_count,
                           node->job == run->job && node->is_failed)
                  : mu_job_health_is_abandoned(&state->jobs, run);
    return is_late && mu_state_level(state) >= MU_FEATURE_PROCEDURE
               ? mu_state_get_node(state, run->node_id)
               : NULL;
}

/* A probe that outlasts the command of an update might have run a half-installed agent. It is
 * cancelled, and the next plan repeats it. */
static void
overlapping_probes_cancel(struct mu_apply *apply, const struct mu_job_entry *entry)
{
    const struct mu_state *state = apply->state;
    const struct mu_job_run *run =
        entry->type == MU_JOB_ENTRY_END ? mu_job_table_find_run(&state->jobs, entry->number) : NULL;

    if (!run || !mu_update_is_command_job(&state->jobs.update, run->job) ||
        mu_state_level(state) < MU_FEATURE_PROCEDURE) {
        return;
    }
    for (uint32_t i = state->pending_ops_count; i-- > 0;) {
        const struct mu_pending_op *pending = &state->pending_ops[i];

        if (pending->node_id == run->node_id && pending->task == MU_TASK_MONITOR &&
            pending->op.interval_ms == 0) {
            mu_apply_cut_short(apply, pending->op_id);
            mu_apply_touch(apply);
        }
    }
}

/* The command of an update can start a clustered service, as a package's script does. A node that
 * has rebooted is probed anyway. */
static void
updated_nodes_reprobe(struct mu_apply *apply, const struct mu_update *old)
{
    const struct mu_update *update = &apply->state->jobs.update;

    for (uint32_t i = 0; update->serial > old->serial && i < update->nodes_count; i++) {
        const struct mu_update_node *node = &update->nodes[i];
        struct mu_state_node *machine = mu_state_get_node(apply->state, node->node_id);
        const bool is_probing = node->serial > old->serial &&
                                node->phase == MU_UPDATE_NODE_PROBING && !node->is_failed &&
                                (node->must_reprobe || update->options.reboot.size == 0);

        if (machine && (is_probing || (machine->state == MU_NODE_STATE_ACTIVE &&
                                       has_skipped_reprobe(old, &apply->state->jobs, i) &&
                                       mu_state_level(apply->state) >= MU_FEATURE_PROCEDURE))) {
            mu_apply_node_refresh(apply, machine);
        }
    }
}

/* Logs what has changed in the cluster update since 'serial'. The scheduler sees such a change in
 * the marks of the nodes. */
static void
update_changes_log(struct mu_apply *apply, uint64_t serial)
{
    const struct mu_update *update = &apply->state->jobs.update;
    bool is_changed = update->state_serial > serial;

    for (uint32_t i = 0; update->serial > serial && i < update->nodes_count; i++) {
        const struct mu_update_node *node = &update->nodes[i];

        if (node->serial > serial) {
            is_changed = true;
            mu_apply_trace(apply, node->is_failed ? MU_TRACE_WARNING : MU_TRACE_INFO,
                           MU_TOPIC_REQUEST, &(struct mu_trace){.node = node->name}, "%s",
                           mu_update_describe_node(update, node, apply->scratch));
        }
    }
    if (update->state_serial > serial) {
        mu_apply_trace(apply, MU_TRACE_INFO, MU_TOPIC_REQUEST, NULL, "%s",
                       mu_update_describe(update, apply->scratch));
    }
    if (is_changed) {
        mu_apply_touch(apply);
    }
}

void
mu_apply_jobs_commit(struct mu_apply *apply, const struct mu_state_proposal *proposal)
{
    struct mu_state *state = apply->state;
    struct mu_job_finishes finishes = {0};
    struct batch batch = {0};
    struct mu_outcome *applied;
    const struct mu_update old_update = state->jobs.update;
    const bool had_standby = mu_drill_fence_find_standby(state) != NULL;

    proposed_entries_drop(state);
    state->jobs.decided++;
    state->config_view_epoch = state->epoch;
    if (!mu_body_decode(apply->scratch, proposal->job_batch, batch_visit, &batch)) {
        return;
    }
    for (uint32_t i = 0; i < batch.body.entries_count; i++) {
        const struct mu_job_entry *entry = &batch.body.entries[i];
        struct mu_state_node *unprobed = late_update_command_node_find(state, entry);
        const enum mu_drill_stage stage = state->jobs.procedures.drill.progress.stage;
        struct mu_job_answer answer;

        overlapping_probes_cancel(apply, entry);
        answer = mu_job_table_apply(&state->jobs, state->arena, apply->scratch, batch.epoch, entry);
        mu_failure_record_on_drill_step(apply, stage);
        if (unprobed && unprobed->state == MU_NODE_STATE_ACTIVE && answer.error == 0) {
            mu_apply_node_refresh(apply, unprobed);
        }
        entry_reply_to_client(apply, entry, &answer);
        mu_job_finishes_append_list(&finishes, answer.finished);
    }
    applied = mu_apply_add(apply, MU_OUTCOME_JOBS_APPLIED);
    applied->index = state->jobs.decided;
    applied->finished = finishes.first;
    update_changes_log(apply, old_update.serial);
    updated_nodes_reprobe(apply, &old_update);
    if (had_standby && !mu_drill_fence_find_standby(state)) {
        mu_apply_touch(apply);
    }
    node_shutdowns_release(apply);
    mu_apply_jobs_propose(apply);
}

void
mu_apply_jobs_reject(struct mu_apply *apply, const struct mu_state_proposal *proposal)
{
    const struct mu_job_answer answer = {
        .error = -ENOSPC,
        .text = mu_text_make(apply->scratch,
                             "job update rejected: too few nodes could store "
                             "it: %s",
                             proposal->refusal)};
    const struct mu_job_answer unstored = {.error = -ENOSPC, .text = proposal->refusal};
    struct batch batch = {0};

    proposed_entries_drop(apply->state);

    if (!mu_body_decode(apply->scratch, proposal->job_batch, batch_visit, &batch)) {
        return;
    }
    for (uint32_t i = 0; i < batch.body.entries_count; i++) {
        const struct mu_job_entry *entry = &batch.body.entries[i];

        entry_reply_to_client(apply, entry, is_barrier(entry) ? &unstored : &answer);
    }
    mu_apply_trace(apply, MU_TRACE_ERROR, MU_TOPIC_REQUEST, NULL, "jobs: %s", answer.text);
}

void
mu_apply_jobs_replay(struct mu_jobs *jobs, struct mu_arena *arena, struct mu_arena *scratch,
                     struct mu_span bytes)
{
    struct batch batch = {0};

    jobs->decided++;
    if (!mu_body_decode(scratch, bytes, batch_visit, &batch)) {
        return;
    }
    for (uint32_t i = 0; i < batch.body.entries_count; i++) {
        (void)mu_job_table_apply(jobs, arena, scratch, batch.epoch, &batch.body.entries[i]);
    }
}

bool
mu_apply_jobs_is_readable(struct mu_arena *scratch, struct mu_span bytes, uint32_t level)
{
    struct batch batch = {0};

    return mu_body_decode(scratch, bytes, batch_visit, &batch) &&
           !MU_ANY(entry, batch.body.entries, batch.body.entries_count,
                   is_beyond_level(entry, level));
}

/* A request of a procedure becomes one about job 0, which is refused. */
static void
entry_downgrade(const struct mu_apply *apply, struct mu_job_entry *entry)
{
    struct mu_update update = {0};

    if (!is_unsupported(apply->state, entry)) {
        return;
    }
    if (mu_job_entry_has_extensions(entry)) {
        mu_job_downgrade_entry_extensions(entry);
    }
    if (!mu_procedure_needs_feature_level(entry)) {
        return;
    }
    if (entry->action == MU_UPDATE_STEP &&
        mu_body_decode(apply->scratch, entry->update, mu_update_visit, &update)) {
        mu_update_downgrade(&update);
        entry->update = mu_body_encode(apply->scratch, mu_update_visit, &update);
    } else {
        entry->type = MU_JOB_ENTRY_CONTROL;
    }
}

static void
extended_jobs_cancel(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    struct mu_job_downgraded *stopped;
    const uint32_t count = mu_job_downgrade_extensions(&state->jobs, state->arena, apply->scratch,
                                                       state->wall_ms, &stopped);

    for (uint32_t i = 0; i < count; i++) {
        mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_REQUEST, NULL,
                       "job %llu is cancelled: a node with Muster 0.3 has joined, which supports "
                       "no maps, wide jobs or constraints; upgrade that node, and submit it again",
                       (unsigned long long)stopped[i].id);
    }
    /* As in mu_apply_jobs_downgrade(), for the disks. */
    if (count > 0) {
        entry_add(apply, &(struct mu_job_entry){.type = MU_JOB_ENTRY_EXPIRE});
    }
}

void
mu_apply_procedures_downgrade(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    struct batch batch = {0};

    if (mu_state_level(state) >= MU_FEATURE_DIRECTED_DRAIN) {
        return;
    }
    state->jobs.procedures.drains_count = 0;
    if (mu_state_level(state) < MU_FEATURE_PROCEDURE) {
        state->jobs.procedures = (struct mu_procedures){0};
        mu_update_downgrade(&state->jobs.update);
        extended_jobs_cancel(apply);
    }
    for (uint32_t i = 0; i < state->job_entries_count; i++) {
        struct mu_state_job_entry *waiting = &state->job_entries[i];
        struct mu_job_entry entry = {0};

        if (mu_body_decode(apply->scratch, waiting->bytes, mu_job_entry_visit, &entry) &&
            is_unsupported(state, &entry)) {
            entry_downgrade(apply, &entry);
            waiting->type = entry.type;
            waiting->bytes = mu_body_encode(state->arena, mu_job_entry_visit, &entry);
        }
    }
    if (state->proposal.is_present && state->proposal.is_jobs &&
        mu_body_decode(apply->scratch, state->proposal.job_batch, batch_visit, &batch)) {
        for (uint32_t i = 0; i < batch.body.entries_count; i++) {
            entry_downgrade(apply, &batch.body.entries[i]);
        }
        state->proposal.job_batch = mu_body_encode(state->arena, batch_visit, &batch);
    }
}

static struct mu_span
span_copy(const struct mu_apply *apply, struct mu_span bytes)
{
    return (struct mu_span){mu_arena_copy(apply->state->arena, bytes.data, bytes.size), bytes.size};
}

static void
pending_entries_downgrade(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    struct batch batch = {0};

    for (uint32_t i = 0; i < state->job_entries_count; i++) {
        struct mu_span *bytes = &state->job_entries[i].bytes;
        struct mu_job_entry entry = {0};

        if (mu_body_decode(apply->scratch, *bytes, mu_job_entry_visit, &entry) &&
            entry.has_options) {
            mu_job_downgrade_entry(&entry);
            state->job_entries[i].type = entry.type;
            *bytes = span_copy(apply, mu_body_encode(apply->scratch, mu_job_entry_visit, &entry));
        }
    }
    if (state->proposal.is_present && state->proposal.is_jobs &&
        mu_body_decode(apply->scratch, state->proposal.job_batch, batch_visit, &batch) &&
        has_options(&batch.body)) {
        for (uint32_t i = 0; i < batch.body.entries_count; i++) {
            if (batch.body.entries[i].has_options) {
                mu_job_downgrade_entry(&batch.body.entries[i]);
            }
        }
        state->proposal.job_batch =
            span_copy(apply, mu_body_encode(apply->scratch, batch_visit, &batch));
    }
}

void
mu_apply_jobs_downgrade(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    struct mu_job_downgraded *stopped;
    uint32_t count = mu_job_downgrade_table(&state->jobs, state->arena, apply->scratch,
                                            state->wall_ms, &stopped);

    for (uint32_t i = 0; i < count; i++) {
        mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_REQUEST, NULL,
                       "job %llu is %s: a node with Muster 0.2 has joined, which does not "
                       "support %s",
                       (unsigned long long)stopped[i].id, stopped[i].is_held ? "held" : "cancelled",
                       stopped[i].is_held
                           ? "its retry delay; \"muster job release\" runs it without the delay"
                           : "its task indexes or dependencies; upgrade that node, and submit "
                             "the remaining tasks again");
    }
    if (mu_update_is_unfinished(&state->jobs.update)) {
        mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_REQUEST, NULL,
                       "the cluster update is aborted: a node with Muster 0.2 has joined; upgrade "
                       "that node, and start the update again");
    }
    count += state->jobs.update.id != 0;
    state->jobs.update = (struct mu_update){0};
    pending_entries_downgrade(apply);
    /* The disks learn of it with the next batch; until then a cold start would revive these jobs.
     * No member of release 0.2 has this state yet, and the entry itself changes nothing. */
    if (count > 0) {
        entry_add(apply, &(struct mu_job_entry){.type = MU_JOB_ENTRY_EXPIRE});
    }
}
