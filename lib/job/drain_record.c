/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/drain_record.h"

const char *
mu_drain_record_stage_name(enum mu_drain_stage stage)
{
    static const char *const names[MU_DRAIN_STAGES_COUNT] = {"waiting",  "preparing", "moving",
                                                             "empty",    "occupied",  "refused",
                                                             "outdated", "stopped",   "cancelled"};

    return names[stage];
}

static void
visit_progress(struct mu_archive *archive, struct mu_drain_progress *progress)
{
    uint32_t capacity;

    progress->stage =
        (enum mu_drain_stage)mu_archive_enum(archive, progress->stage, MU_DRAIN_STAGES_COUNT);
    mu_archive_u32(archive, &progress->serial);
    mu_archive_i64(archive, &progress->since_ms);
    mu_archive_i64(archive, &progress->prepared_ms);
    mu_archive_i64(archive, &progress->idle_ms);
    mu_archive_u32(archive, &progress->tolerance);
    mu_archive_text(archive, &progress->obstacle);
    mu_archive_text(archive, &progress->incident);
    mu_archive_bool(archive, &progress->has_primary);
    mu_archive_bool(archive, &progress->needs_idle);
    MU_ARCHIVE_ROWS(archive, progress->resources, progress->resources_count, capacity,
                    mu_archive_text);
    (void)capacity; /* They never grow. */
    mu_archive_pairs(archive, &progress->replicas, &progress->replicas_count);
}

void
mu_drain_record_visit(struct mu_archive *archive, struct mu_drain_record *drain)
{
    mu_archive_u64(archive, &drain->owner);
    mu_archive_text(archive, &drain->node);
    mu_archive_i64(archive, &drain->timeout_ms);
    mu_archive_i64(archive, &drain->standby_end_ms);
    mu_archive_i64(archive, &drain->fencing_mark_ms);
    mu_archive_u64(archive, &drain->config_index);
    mu_archive_bool(archive, &drain->needs_same_config);
    mu_archive_bool(archive, &drain->is_job);
    mu_archive_bool(archive, &drain->is_strict);
    mu_archive_bool(archive, &drain->is_restricted);
    mu_archive_text(archive, &drain->user);
    mu_archive_text(archive, &drain->groups);
    mu_archive_text(archive, &drain->message);
    visit_progress(archive, &drain->progress);
}
