/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/drill_record.h"

#include "base/array.h"

bool
mu_drill_record_is_draining(const struct mu_drill_record *drill)
{
    return drill->method == MU_DRILL_STANDBY && drill->progress.stage <= MU_DRILL_LEAVING &&
           !drill->is_job && !MU_ANY(one, drill->services, drill->services_count, one->is_stopping);
}

static void
visit_service(struct mu_archive *archive, struct mu_drill_service *service)
{
    mu_archive_text(archive, &service->id);
    mu_archive_text(archive, &service->top);
    mu_archive_pairs(archive, &service->home.items, &service->home.count);
    mu_archive_pairs(archive, &service->away.items, &service->away.count);
    mu_archive_bool(archive, &service->is_promoted);
    mu_archive_bool(archive, &service->needs_stop);
    mu_archive_bool(archive, &service->has_copies);
    mu_archive_bool(archive, &service->had_score);
    mu_archive_bool(archive, &service->is_tested);
    mu_archive_bool(archive, &service->is_stopping);
    mu_archive_bool(archive, &service->is_returning);
}

static void
visit_progress(struct mu_archive *archive, struct mu_drill_progress *progress)
{
    mu_archive_u32(archive, &progress->serial);
    progress->stage =
        (enum mu_drill_stage)mu_archive_enum(archive, progress->stage, MU_DRILL_DONE + 1);
    mu_archive_i64(archive, &progress->since_ms);
    mu_archive_i64(archive, &progress->down_ms);
    mu_archive_i64(archive, &progress->until_ms);
    mu_archive_i64(archive, &progress->former_until_ms);
    mu_archive_i32(archive, &progress->call_id);
    mu_archive_u32(archive, &progress->members_count);
    mu_archive_u32(archive, &progress->tolerance);
    mu_archive_bool(archive, &progress->is_applied);
    mu_archive_bool(archive, &progress->is_fenced);
    mu_archive_bool(archive, &progress->has_failure);
    mu_archive_bool(archive, &progress->is_aborted);
    for (unsigned i = 0; i < MU_DRILL_DONE; i++) {
        struct mu_drill_outcome *one = &progress->outcomes[i];

        one->cause = (enum mu_drill_cause)mu_archive_enum(archive, one->cause,
                                                          MU_DRILL_CAUSE_NO_FENCING + 1);
        one->wait = (enum mu_drill_wait)mu_archive_enum(archive, one->wait, MU_DRILL_WAIT_HOLD + 1);
        mu_archive_text(archive, &one->service);
        mu_archive_i64(archive, &one->ended_ms);
        mu_archive_bool(archive, &one->was_idle);
    }
}

void
mu_drill_record_visit(struct mu_archive *archive, struct mu_drill_record *drill)
{
    uint32_t capacity;

    mu_archive_u64(archive, &drill->owner);
    if (drill->owner == 0) {
        return;
    }
    drill->method =
        (enum mu_drill_method)mu_archive_enum(archive, drill->method, MU_DRILL_FENCE + 1);
    mu_archive_text(archive, &drill->resource);
    mu_archive_text(archive, &drill->origin);
    mu_archive_text(archive, &drill->target);
    mu_archive_bool(archive, &drill->is_promotable);
    mu_archive_bool(archive, &drill->is_job);
    mu_archive_i64(archive, &drill->timeout_ms);
    mu_archive_text(archive, &drill->user);
    mu_archive_bool(archive, &drill->is_restricted);
    mu_archive_text(archive, &drill->groups);
    mu_archive_text(archive, &drill->message);
    mu_archive_pairs(archive, &drill->listed.items, &drill->listed.count);
    MU_ARCHIVE_ROWS(archive, drill->services, drill->services_count, capacity, visit_service);
    (void)capacity; /* They never grow. */
    visit_progress(archive, &drill->progress);
}
