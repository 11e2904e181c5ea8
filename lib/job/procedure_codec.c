/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Encodes the record of procedures, and the requests that change it. */

#include "job/job.h"

/* Precedes the record, in the place where release 0.3 has the ID of the update. */
#define RECORD_TAG UINT64_MAX
/* Precedes the drains, in the same place. */
#define DRAINS_TAG (UINT64_MAX - 1)

/* A request with the record of a drain has this number added to its action. */
enum { ACTIONS = MU_PROCEDURE_CANCEL + 1 };

static void
visit_move_endpoint(struct mu_archive *archive, struct mu_balance_end *end)
{
    mu_archive_text(archive, &end->node);
    mu_archive_i32(archive, &end->before);
    mu_archive_i32(archive, &end->after);
}

static void
visit_change(struct mu_archive *archive, struct mu_procedure_change *change)
{
    struct mu_balance_move *move = &change->balance.move;
    uint32_t capacity;

    mu_archive_i64(archive, &change->config_epoch);
    mu_archive_text(archive, &change->user);
    mu_archive_i64(archive, &change->wall_ms);
    change->balance.action = (enum mu_balance_action)mu_archive_enum(
        archive, change->balance.action, MU_BALANCE_PAUSE + 1);
    if (change->balance.action != MU_BALANCE_MOVE) {
        return;
    }
    mu_archive_text(archive, &move->resource);
    MU_ARCHIVE_ROWS(archive, move->members, move->members_count, capacity, mu_archive_text);
    (void)capacity; /* They never change. */
    move->metric =
        (enum mu_balance_metric)mu_archive_enum(archive, move->metric, MU_BALANCE_METRICS_COUNT);
    visit_move_endpoint(archive, &move->from);
    visit_move_endpoint(archive, &move->to);
    mu_archive_bool(archive, &move->is_live);
}

static void
visit_kind(struct mu_archive *archive, enum mu_procedure_kind *kind)
{
    *kind = (enum mu_procedure_kind)mu_archive_enum(archive, *kind, MU_PROCEDURE_KINDS_COUNT);
}

static bool
is_empty(const struct mu_procedures *record)
{
    return record->current.kind == MU_PROCEDURE_NONE && record->changes_count == 0 &&
           record->drill.owner == 0 && record->cancelled_owner == 0;
}

bool
mu_procedure_has_record(const struct mu_jobs *jobs)
{
    return jobs->update.id != 0 || !is_empty(&jobs->procedures) ||
           jobs->procedures.drains_count > 0;
}

static bool
is_tag_next(struct mu_reader ahead, uint64_t tag)
{
    return mu_reader_u64(&ahead) == tag;
}

void
mu_procedure_visit(struct mu_archive *archive, struct mu_jobs *jobs)
{
    struct mu_procedures *record = &jobs->procedures;
    uint64_t tag = RECORD_TAG;
    uint32_t capacity;

    if (archive->reader ? is_tag_next(*archive->reader, tag) : !is_empty(record)) {
        mu_archive_u64(archive, &tag);
        visit_kind(archive, &record->current.kind);
        mu_archive_u64(archive, &record->current.owner);
        mu_archive_text(archive, &record->current.node);
        mu_archive_i64(archive, &record->current.started_ms);
        mu_archive_i64(archive, &record->current.until_ms);
        mu_archive_text(archive, &record->current.user);
        mu_archive_u64(archive, &record->cancelled_owner);
        MU_ARCHIVE_ROWS(archive, record->changes, record->changes_count, capacity, visit_change);
        (void)capacity; /* The rows are copied when they grow. */
        mu_drill_record_visit(archive, &record->drill);
    }
    tag = DRAINS_TAG;
    if (archive->reader ? is_tag_next(*archive->reader, tag) : record->drains_count > 0) {
        mu_archive_u64(archive, &tag);
        MU_ARCHIVE_ROWS(archive, record->drains, record->drains_count, capacity,
                        mu_drain_record_visit);
        (void)capacity;
    }
    mu_update_visit(archive, &jobs->update);
}

void
mu_procedure_visit_request(struct mu_archive *archive, struct mu_procedure_request *request)
{
    const unsigned action = mu_archive_enum(
        archive, request->action + (request->drain.owner != 0 ? ACTIONS : 0U), 2 * ACTIONS);

    request->action = (enum mu_procedure_action)(action % ACTIONS);
    visit_kind(archive, &request->kind);
    mu_archive_u64(archive, &request->owner);
    mu_archive_text(archive, &request->node);
    mu_archive_text(archive, &request->user);
    mu_archive_i64(archive, &request->duration_ms);
    if (request->kind == MU_PROCEDURE_BALANCE) {
        visit_change(archive, &request->change);
    } else if (request->kind == MU_PROCEDURE_DRILL) {
        mu_drill_record_visit(archive, &request->drill);
    } else if (request->kind == MU_PROCEDURE_DRAIN && action >= ACTIONS) {
        mu_drain_record_visit(archive, &request->drain);
    }
}

struct mu_job_entry
mu_procedure_make_entry(struct mu_procedure_request request, struct mu_arena *arena)
{
    struct mu_writer writer;

    mu_writer_init(&writer, arena);
    mu_procedure_visit_request(&(struct mu_archive){.writer = &writer}, &request);
    return (struct mu_job_entry){.type = MU_JOB_ENTRY_PROCEDURE, .update = mu_writer_get(&writer)};
}

bool
mu_procedure_needs_feature_level(const struct mu_job_entry *entry)
{
    return entry->type == MU_JOB_ENTRY_PROCEDURE ||
           (entry->type == MU_JOB_ENTRY_UPDATE && mu_update_has_extended_format(entry->update));
}

bool
mu_procedure_is_drain_entry(const struct mu_job_entry *entry)
{
    struct mu_reader reader;

    if (entry->type != MU_JOB_ENTRY_PROCEDURE) {
        return false;
    }
    mu_reader_init(&reader, entry->update);
    return mu_reader_enum(&reader, 2 * ACTIONS) >= ACTIONS;
}
