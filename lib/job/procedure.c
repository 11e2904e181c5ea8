/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/procedure.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/text.h"
#include "job/job_private.h"

enum { CLOCK_SKEW_MS = 60000 }; /* Between two coordinators. */
enum { DRAINS_MAX = 16 };

bool
mu_procedure_is_unexpired(const struct mu_procedure *procedure, int64_t wall_ms)
{
    return procedure->kind != MU_PROCEDURE_NONE && wall_ms < procedure->until_ms &&
           wall_ms + CLOCK_SKEW_MS >= procedure->started_ms;
}

struct mu_procedure
mu_procedure_find_active(const struct mu_jobs *jobs, int64_t wall_ms)
{
    const struct mu_update *update = &jobs->update;

    if (mu_procedure_is_unexpired(&jobs->procedures.current, wall_ms)) {
        return jobs->procedures.current;
    }
    if (mu_update_is_unfinished(update) && update->started_ms != 0) {
        return (struct mu_procedure){.kind = MU_PROCEDURE_UPDATE,
                                     .node = "",
                                     .started_ms = update->started_ms,
                                     .user = "root"};
    }
    return (struct mu_procedure){.node = ""};
}

const struct mu_drain_record *
mu_procedure_find_drain(const struct mu_procedures *record, uint64_t owner)
{
    return MU_FIND(one, record->drains, record->drains_count, one->owner == owner);
}

bool
mu_procedure_has_open_drain(const struct mu_procedures *record)
{
    return MU_ANY(one, record->drains, record->drains_count, mu_drain_record_is_open(one));
}

static bool
kind_empties_node(enum mu_procedure_kind kind)
{
    return kind == MU_PROCEDURE_DRAIN || kind == MU_PROCEDURE_REMOVAL;
}

/* The right to drain can be limited to one node. */
static bool
has_same_owner(const struct mu_procedure *procedure, const struct mu_procedure_request *request)
{
    return procedure->kind == request->kind && procedure->owner == request->owner &&
           (request->kind != MU_PROCEDURE_DRAIN || strcmp(procedure->node, request->node) == 0);
}

/* A drain adds nothing to a procedure that is emptying the same node. */
static bool
is_redundant_drain(const struct mu_jobs *jobs, const struct mu_procedure *first,
                   const struct mu_procedure_request *request)
{
    return request->kind == MU_PROCEDURE_DRAIN &&
           (mu_update_is_node_drained(&jobs->update, request->node) ||
            (first->kind == MU_PROCEDURE_REMOVAL && strcmp(first->node, request->node) == 0));
}

/* A drain or a removal can be the remedy for an update that is stuck between two batches. It also
 * replaces an earlier one of its node, whose command might have been killed. */
const char *
mu_procedure_find_conflict(const struct mu_jobs *jobs, const struct mu_procedure_request *request,
                           int64_t wall_ms, struct mu_arena *arena)
{
    const struct mu_procedure first = mu_procedure_find_active(jobs, wall_ms);

    if (first.kind == MU_PROCEDURE_NONE || has_same_owner(&first, request) ||
        is_redundant_drain(jobs, &first, request)) {
        return NULL;
    }
    if (kind_empties_node(request->kind) &&
        ((first.kind == MU_PROCEDURE_UPDATE && !mu_update_has_active_node(&jobs->update)) ||
         (kind_empties_node(first.kind) && strcmp(first.node, request->node) == 0))) {
        return NULL;
    }
    return mu_procedure_describe(&first, arena);
}

static bool
is_drain_half_over(const struct mu_procedures *record, const char *node, int64_t wall_ms)
{
    return MU_ANY(one, record->drains, record->drains_count,
                  one->progress.stage == MU_DRAIN_MOVING && strcmp(one->node, node) == 0 &&
                      wall_ms - one->progress.since_ms >= one->timeout_ms / 2);
}

bool
mu_procedure_must_evict_tasks(const struct mu_jobs *jobs, const char *node, int64_t wall_ms)
{
    const struct mu_procedure *drain = &jobs->procedures.current;
    const struct mu_drill_record *drill = &jobs->procedures.drill;

    if (drain->kind == MU_PROCEDURE_DRAIN &&
        mu_procedure_find_drain(&jobs->procedures, drain->owner)) {
        return is_drain_half_over(&jobs->procedures, node, wall_ms);
    }
    if (mu_procedure_has_drill(&jobs->procedures)) {
        return mu_drill_record_is_draining(drill) && strcmp(drill->origin, node) == 0 &&
               wall_ms - drain->started_ms >= drill->timeout_ms / 2;
    }
    return kind_empties_node(drain->kind) && strcmp(drain->node, node) == 0 &&
           (drain->kind == MU_PROCEDURE_REMOVAL ||
            wall_ms >= drain->started_ms / 2 + drain->until_ms / 2);
}

const char *
mu_procedure_kind_name(enum mu_procedure_kind kind)
{
    static const char *const names[] = {"none",    "update", "balance", "drain",
                                        "removal", "drill",  "corosync"};

    return names[kind];
}

const char *
mu_procedure_describe(const struct mu_procedure *procedure, struct mu_arena *arena)
{
    static const char *const titles[] = {"no procedure",     "a cluster update", "load balancing",
                                         "a drain",          "a removal",        "a live drill",
                                         "a Corosync change"};
    const char *text = mu_text_make(arena, "%s is in progress", titles[procedure->kind]);

    if (*procedure->node) {
        text = mu_text_make(arena, "%s on node \"%s\"", text, procedure->node);
    }
    return procedure->user && *procedure->user && procedure->kind != MU_PROCEDURE_UPDATE
               ? mu_text_make(arena, "%s, started by user \"%s\"", text, procedure->user)
               : text;
}

const char *
mu_procedure_format_cancel(const struct mu_procedure *procedure, struct mu_arena *arena)
{
    if (kind_empties_node(procedure->kind)) {
        return mu_text_make(arena, "muster node online %s", procedure->node);
    }
    return procedure->kind == MU_PROCEDURE_DRILL ? "muster drill --abort"
                                                 : "muster resource clear RESOURCE";
}

/* More changes than the revision log holds would have no revision. */
static void
config_change_record(const struct mu_job_work *work, struct mu_procedure_change change)
{
    struct mu_procedures *record = &work->jobs->procedures;
    const uint32_t first = record->changes_count >= MU_REVISIONS_COUNT_MAX;
    struct mu_procedure_change *changes =
        mu_arena_new(work->arena, struct mu_procedure_change, record->changes_count + 1);
    uint32_t count = 0;

    for (uint32_t i = first; i < record->changes_count; i++) {
        changes[count++] = record->changes[i];
    }
    change.wall_ms = work->entry->wall_ms;
    changes[count++] = change;
    record->changes = changes;
    record->changes_count = count;
}

static void
last_balance_change_drop(struct mu_procedures *record)
{
    record->changes_count -=
        record->current.kind == MU_PROCEDURE_BALANCE && record->changes_count > 0;
}

static struct mu_job_answer
start_apply(const struct mu_job_work *work, const struct mu_procedure_request *request)
{
    struct mu_jobs *jobs = work->jobs;
    const int64_t wall_ms = work->entry->wall_ms;
    const struct mu_procedure first = mu_procedure_find_active(jobs, wall_ms);
    const char *conflict = mu_procedure_find_conflict(jobs, request, wall_ms, work->scratch);

    /* This voids a step of the update that was computed without this procedure. */
    jobs->update.serial += mu_update_is_unfinished(&jobs->update);
    if (request->owner != MU_PROCEDURE_OWNER_CLUSTER &&
        request->owner == jobs->procedures.cancelled_owner) {
        return mu_job_refuse(work, -ECANCELED, "the %s was cancelled by another command",
                             mu_procedure_kind_name(request->kind));
    }
    if (conflict) {
        return mu_job_refuse(work, -EBUSY, "%s", conflict);
    }
    if (is_redundant_drain(jobs, &first, request)) {
        return mu_job_answer_ok();
    }
    if (has_same_owner(&first, request)) {
        last_balance_change_drop(&jobs->procedures);
    }
    jobs->update.baseline.is_met = false;
    jobs->procedures.current = (struct mu_procedure){
        .kind = request->kind,
        .owner = request->owner,
        .node = request->node,
        .user = has_same_owner(&first, request) ? first.user : request->user,
        .started_ms = has_same_owner(&first, request) ? first.started_ms : wall_ms,
        .until_ms = wall_ms + request->duration_ms};
    if (request->kind == MU_PROCEDURE_BALANCE) {
        config_change_record(work, request->change);
    } else if (request->drill.owner != 0) {
        jobs->procedures.drill = request->drill;
    }
    return mu_job_answer_ok();
}

bool
mu_procedure_has_drill(const struct mu_procedures *record)
{
    return record->current.kind == MU_PROCEDURE_DRILL && record->drill.owner != 0 &&
           record->drill.owner == record->current.owner;
}

/* Applies a request of the owner of the stored drill, or a step. A drill in progress ends only by
 * its steps, so that it removes its overrides. */
static struct mu_job_answer
drill_apply(const struct mu_job_work *work, const struct mu_procedure_request *request)
{
    struct mu_procedures *record = &work->jobs->procedures;
    struct mu_drill_progress *progress = &record->drill.progress;
    const bool is_open = mu_procedure_has_drill(record);

    if (request->drill.owner != 0) {
        if (!is_open || request->owner != record->drill.owner ||
            request->drill.progress.serial != progress->serial + 1) {
            return mu_job_refuse(work, -ESTALE, "the live drill has changed since this step");
        }
        if (!mu_procedure_is_unexpired(&record->current, work->entry->wall_ms) &&
            record->current.started_ms > work->entry->wall_ms) {
            record->current.started_ms = work->entry->wall_ms;
        }
        record->drill = request->drill;
        record->current.until_ms = work->entry->wall_ms + request->duration_ms;
    } else if (is_open && request->action == MU_PROCEDURE_CANCEL) {
        progress->is_aborted = true;
        progress->serial++;
    } else if (!is_open && request->action == MU_PROCEDURE_FINISH) {
        record->drill = (struct mu_drill_record){0};
    }
    if (is_open && progress->stage == MU_DRILL_DONE) {
        record->current = (struct mu_procedure){0};
    }
    return mu_job_answer_ok();
}

/* Replaces the row 'old' with 'next'. Either can be null. */
static void
drain_replace(const struct mu_job_work *work, const struct mu_drain_record *old,
              const struct mu_drain_record *next)
{
    struct mu_procedures *record = &work->jobs->procedures;
    struct mu_drain_record *drains =
        mu_arena_new(work->arena, struct mu_drain_record, record->drains_count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0; i < record->drains_count; i++) {
        if (&record->drains[i] != old) {
            drains[count++] = record->drains[i];
        } else if (next) {
            drains[count++] = *next;
        }
    }
    if (next && !old) {
        drains[count++] = *next;
    }
    record->drains = drains;
    record->drains_count = count;
}

/* A restricted user joins the drain of another user, and so gets no right to cancel it. */
static struct mu_job_answer
drain_start_apply(const struct mu_job_work *work, const struct mu_procedure_request *request)
{
    const struct mu_procedures *record = &work->jobs->procedures;
    const struct mu_procedure first = mu_procedure_find_active(work->jobs, work->entry->wall_ms);
    const struct mu_drain_record *unread =
        MU_FIND(one, record->drains, record->drains_count, !mu_drain_record_is_open(one));
    const bool is_full = record->drains_count >= DRAINS_MAX;
    struct mu_job_answer answer = mu_job_answer_ok();

    if (is_full && !unread) {
        return mu_job_refuse(work, -EBUSY, "%d drains are in progress", DRAINS_MAX);
    }
    if (!request->drain.is_restricted || first.kind != MU_PROCEDURE_DRAIN ||
        strcmp(first.node, request->node) != 0) {
        answer = start_apply(work, request);
    }
    if (answer.error == 0) {
        drain_replace(work, is_full ? unread : NULL, NULL);
        drain_replace(work, NULL, &request->drain);
    }
    return answer;
}

/* Applies the start or a step of a drain that the cluster directs. */
static struct mu_job_answer
drain_apply(const struct mu_job_work *work, const struct mu_procedure_request *request)
{
    struct mu_procedures *record = &work->jobs->procedures;
    const struct mu_drain_record *old = mu_procedure_find_drain(record, request->owner);
    const bool is_current = has_same_owner(&record->current, request);

    if (request->drain.progress.serial == 0) {
        return old ? mu_job_answer_ok() : drain_start_apply(work, request);
    }
    if (!old || request->drain.progress.serial != old->progress.serial + 1) {
        return mu_job_refuse(work, -ESTALE, "the drain has changed since this step");
    }
    drain_replace(work, old, &request->drain);
    if (mu_drain_record_is_open(&request->drain)) {
        /* A drain that outlasts the procedure which it has joined takes its place. */
        if (is_current || !mu_procedure_is_unexpired(&record->current, work->entry->wall_ms)) {
            (void)start_apply(work, request);
        }
    } else if (is_current) {
        record->current = (struct mu_procedure){0};
    }
    return mu_job_answer_ok();
}

/* The cancellation of a drain, or the end of a removal, cancels all drains of that node. */
static void
drains_end(const struct mu_job_work *work, const struct mu_procedure_request *request)
{
    const struct mu_procedures *record = &work->jobs->procedures;
    const struct mu_drain_record *own = mu_procedure_find_drain(record, request->owner);

    if (request->kind == MU_PROCEDURE_DRAIN && request->action == MU_PROCEDURE_FINISH) {
        if (own && strcmp(own->node, request->node) == 0) {
            drain_replace(work, own, NULL);
        }
        return;
    }
    for (uint32_t i = 0; i < record->drains_count; i++) {
        struct mu_drain_record next = record->drains[i];
        const bool is_meant =
            has_same_owner(&record->current, request)
                ? strcmp(next.node, record->current.node) == 0
                : next.owner == request->owner && strcmp(next.node, request->node) == 0;

        if (is_meant && mu_drain_record_is_open(&next)) {
            next.progress.stage = MU_DRAIN_CANCELLED;
            next.progress.serial++;
            drain_replace(work, &record->drains[i], &next);
        }
    }
}

struct mu_job_answer
mu_job_procedure_apply(const struct mu_job_work *work)
{
    struct mu_procedures *record = &work->jobs->procedures;
    struct mu_procedure_request request = {0};
    struct mu_reader reader;

    mu_reader_init(&reader, work->entry->update);
    mu_procedure_visit_request(&(struct mu_archive){.reader = &reader, .arena = work->arena},
                               &request);
    if (!mu_reader_is_done(&reader) || request.kind <= MU_PROCEDURE_UPDATE ||
        request.duration_ms < 0 || request.duration_ms > INT32_MAX) {
        return mu_job_refuse(work, -EBADMSG, "invalid request for a procedure");
    }
    if (request.kind == MU_PROCEDURE_DRILL &&
        (request.owner == record->drill.owner || request.drill.progress.serial > 0)) {
        return drill_apply(work, &request);
    }
    if (request.action == MU_PROCEDURE_START) {
        return request.drain.owner != 0 ? drain_apply(work, &request) : start_apply(work, &request);
    }
    if (kind_empties_node(request.kind)) {
        drains_end(work, &request);
    }
    if (has_same_owner(&record->current, &request)) {
        if (request.action == MU_PROCEDURE_CANCEL && request.kind == MU_PROCEDURE_BALANCE) {
            last_balance_change_drop(record);
        } else if (request.action == MU_PROCEDURE_CANCEL && request.kind != MU_PROCEDURE_DRAIN) {
            record->cancelled_owner = request.owner;
        }
        record->current = (struct mu_procedure){0};
    }
    return mu_job_answer_ok();
}
