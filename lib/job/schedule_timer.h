/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_SCHEDULE_TIMER_H
#define MU_JOB_SCHEDULE_TIMER_H

/* Schedule timer: decides which due times of a schedule get a job.
 *
 * It reads no clock and submits nothing; the agent does both.
 *
 * Invariants: only a time that was due under the calendar in force at that time is caught
 * up. Of several due times that have passed, only the newest gets a job. */

#include "job/schedule.h"

struct mu_schedule_timer {
    const struct mu_schedule *schedule;
    const char *series;   /* The name of its jobs' series. */
    const char *calendar; /* See mu_schedule_timer_calendar_text(). */
    int64_t done_ms;      /* No time up to this one is due any more. */
    int64_t next_s;       /* The next due time, or MU_CALENDAR_NEVER. */
};

/* What a schedule submits to the cluster. */
struct mu_schedule_submission {
    int64_t due_ms;
    int64_t not_before_ms; /* 0: no delay. */
    int64_t next_due_ms;   /* 0: never. */
    bool is_left_out;      /* There is no job for 'due_ms'. */
};

/* Returns the text by which the job table knows the due times of 'schedule'. */
const char *mu_schedule_timer_calendar_text(const struct mu_schedule *schedule,
                                            struct mu_arena *arena);

/* Sets 'done_ms' and 'next_s' of a timer that starts at 'now_ms'. 'series' is what the
 * cluster has stored, or null. */
void mu_schedule_timer_start(struct mu_schedule_timer *timer, const struct mu_job_series *series,
                             int64_t now_ms);

/* Adapts the timer to a clock that was corrected, or a time zone that was changed. Returns true if
 * it has changed, which must be announced to the cluster. */
bool mu_schedule_timer_adjust_to_clock(struct mu_schedule_timer *timer, int64_t now_ms);

/* Returns the submission that only announces the next due time. */
struct mu_schedule_submission
mu_schedule_timer_make_next_due_notice(const struct mu_schedule_timer *timer);

/* Returns whether a due time has come. */
bool mu_schedule_timer_is_due(const struct mu_schedule_timer *timer, int64_t now_ms);

/* Returns whether the newest due time that has come is too long ago for missed=skip. */
bool mu_schedule_timer_is_missed(const struct mu_schedule_timer *timer, int64_t now_ms);

/* Returns the submission for the newest due time that has come, and advances the timer. */
struct mu_schedule_submission mu_schedule_timer_fire(struct mu_schedule_timer *timer,
                                                     int64_t now_ms);

#endif /* MU_JOB_SCHEDULE_TIMER_H */
