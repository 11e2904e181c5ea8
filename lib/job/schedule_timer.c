/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/schedule_timer.h"

#include <string.h>

#include "base/prng.h"
#include "base/text.h"

enum {
    MISSED_S = 60,
    /* As in cron(8): a clock that goes back further was wrong, and its past does not count. */
    CORRECTION_MS = 3 * 3600 * 1000,
};

_Static_assert(MU_CALENDAR_TEXT_SIZE + MU_DUE_ZONE_SIZE <= MU_JOB_CALENDAR_SIZE_MAX,
               "the job table can store every calendar");

const char *
mu_schedule_timer_calendar_text(const struct mu_schedule *schedule, struct mu_arena *arena)
{
    const char *text = mu_text_make(arena, "%s%s%s", schedule->when,
                                    schedule->timezone[0] ? " " : "", schedule->timezone);

    return mu_text_clean(arena, text, MU_TEXT_LINE);
}

static void
timer_restart_from(struct mu_schedule_timer *timer, int64_t from_ms)
{
    timer->done_ms = from_ms;
    timer->next_s = mu_due_next_s(&timer->schedule->due, from_ms / 1000);
}

/* 'next_s' might have been computed in another time zone: on another node, or before the
 * zone was changed. The nearest due time in this zone stands for the same run. */
static void
due_time_align(struct mu_schedule_timer *timer)
{
    const struct mu_due *due = &timer->schedule->due;
    int64_t planned_s = timer->next_s;
    int64_t done_s = timer->done_ms / 1000;
    int64_t before_s;

    if (planned_s == MU_CALENDAR_NEVER) {
        return;
    }
    timer->next_s = mu_due_next_s(due, planned_s > done_s ? planned_s - 1 : done_s);
    if (timer->next_s == planned_s) {
        return;
    }
    before_s = mu_due_last_s(due, done_s, planned_s);
    if (before_s != MU_CALENDAR_NEVER && planned_s - before_s < timer->next_s - planned_s) {
        timer->next_s = before_s;
    }
}

void
mu_schedule_timer_start(struct mu_schedule_timer *timer, const struct mu_job_series *series,
                        int64_t now_ms)
{
    bool has_past =
        series && series->newest_due_ms >= 0 && series->newest_due_ms <= now_ms + CORRECTION_MS;
    /* Release 0.2 stored no calendar, so no change can be seen. */
    bool is_changed =
        has_past && series->calendar[0] && strcmp(series->calendar, timer->calendar) != 0;
    bool catches_up = has_past && !is_changed && !timer->schedule->skips_missed;

    timer_restart_from(timer, catches_up || (has_past && series->newest_due_ms > now_ms)
                                  ? series->newest_due_ms
                                  : now_ms);
    if (has_past && !is_changed && series->next_due_ms > timer->done_ms) {
        timer->next_s = series->next_due_ms / 1000;
        due_time_align(timer);
    }
}

bool
mu_schedule_timer_adjust_to_clock(struct mu_schedule_timer *timer, int64_t now_ms)
{
    int64_t next_s = timer->next_s;

    if (timer->done_ms > now_ms + CORRECTION_MS) {
        timer_restart_from(timer, now_ms);
        return true;
    }
    due_time_align(timer);
    return timer->next_s != next_s;
}

struct mu_schedule_submission
mu_schedule_timer_make_next_due_notice(const struct mu_schedule_timer *timer)
{
    return (struct mu_schedule_submission){
        .due_ms = timer->done_ms,
        .next_due_ms = timer->next_s == MU_CALENDAR_NEVER ? 0 : timer->next_s * 1000,
        .is_left_out = true,
    };
}

bool
mu_schedule_timer_is_due(const struct mu_schedule_timer *timer, int64_t now_ms)
{
    return timer->next_s <= now_ms / 1000;
}

static int64_t
newest_due_s(const struct mu_schedule_timer *timer, int64_t now_ms)
{
    int64_t due_s = mu_due_last_s(&timer->schedule->due, timer->next_s, now_ms / 1000);

    return due_s == MU_CALENDAR_NEVER ? timer->next_s : due_s;
}

bool
mu_schedule_timer_is_missed(const struct mu_schedule_timer *timer, int64_t now_ms)
{
    return timer->schedule->skips_missed && now_ms / 1000 - newest_due_s(timer, now_ms) > MISSED_S;
}

/* The delay ends before the next due time, which would otherwise be skipped as an overlap.
 * It differs between schedules, between the nodes of a clone and between due times. */
static int64_t
start_jitter_ms(const struct mu_schedule_timer *timer, int64_t now_ms)
{
    int64_t max_ms = timer->schedule->random_delay_ms;
    struct mu_prng prng;

    if (timer->next_s != MU_CALENDAR_NEVER && max_ms > timer->next_s * 1000 - now_ms) {
        max_ms = timer->next_s * 1000 - now_ms;
    }
    mu_prng_init(&prng, (uint64_t)timer->done_ms);
    for (const char *at = timer->series; *at; at++) {
        mu_prng_init(&prng, mu_prng_next(&prng) ^ (unsigned char)*at);
    }
    return max_ms > 0 ? (int64_t)mu_prng_below(&prng, (uint64_t)max_ms) : 0;
}

struct mu_schedule_submission
mu_schedule_timer_fire(struct mu_schedule_timer *timer, int64_t now_ms)
{
    struct mu_schedule_submission submission;

    timer_restart_from(timer, newest_due_s(timer, now_ms) * 1000);
    submission = mu_schedule_timer_make_next_due_notice(timer);
    submission.is_left_out = false;
    if (timer->schedule->random_delay_ms > 0) {
        submission.not_before_ms = now_ms + start_jitter_ms(timer, now_ms);
    }
    return submission;
}
