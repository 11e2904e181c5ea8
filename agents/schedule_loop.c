/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/schedule_loop.h"

#include <string.h>
#include <syslog.h>
#include <time.h>

#include "base/field.h"
#include "base/text.h"
#include "base/time.h"
#include "client/connection.h"
#include "sys/clock.h"

enum {
    ANSWER_MS = 30 * 1000,
    RETRY_MS = 1000,
    SLEEP_MAX_MS = 10 * 1000, /* The clock can be set. */
    CONFIRM_TURNS = 6,
};

struct loop {
    struct mu_schedule_timer *timer;
    struct mu_schedule_form form;
    struct mu_schedule_form other_form;
    /* From the last answer of the daemon: */
    json_t *answer;
    struct mu_job_series series; /* Its calendar belongs to 'answer'. */
    bool has_series;
    bool is_busy;       /* A job of the series is waiting or running. */
    bool is_old_daemon; /* Release 0.2 refuses the fields of an announcement. */
};

void
mu_schedule_loop_sleep(int64_t span_ms)
{
    (void)nanosleep(
        &(struct timespec){.tv_sec = span_ms / 1000, .tv_nsec = span_ms % 1000 * 1000000}, NULL);
}

/* Asks until there is a result, and logs each refusal once. Takes the reference; returns a
 * new one. */
static json_t *
daemon_request(const struct loop *loop, json_t *request)
{
    char last_logged[MU_ERRBUF_SIZE] = "";

    for (;;) {
        struct mu_connection *ipc = NULL;
        struct mu_errbuf err = {.text = ""};
        json_t *answer = NULL;
        json_t *result;
        const char *text;
        int rc = mu_connection_open(NULL, ANSWER_MS, &ipc, &err);

        rc = rc < 0 ? rc : mu_connection_request_json(ipc, request, ANSWER_MS, &answer, &err);
        mu_connection_close(ipc);
        result = json_incref(json_object_get(answer, "result"));
        if (rc == 0 && result) {
            json_decref(answer);
            json_decref(request);
            return result;
        }
        text = mu_field_text(json_object_get(answer, "error"), "text");
        if (text && strncmp(text, last_logged, sizeof(last_logged) - 1) != 0) {
            (void)mu_text_format(last_logged, sizeof(last_logged), "%s", text);
            syslog(LOG_WARNING, "schedule \"%s\": %s", loop->timer->series, text);
        }
        json_decref(answer);
        mu_schedule_loop_sleep(RETRY_MS);
    }
}

static void
jobs_refresh(struct loop *loop)
{
    const json_t *rows;
    const json_t *newest;
    const char *calendar;

    json_decref(loop->answer);
    loop->answer = daemon_request(
        loop, json_pack("{s:s, s:s}", "request", "jobs", "schedule", loop->timer->series));
    rows = json_object_get(loop->answer, "series");
    newest = json_object_get(loop->answer, "newest_due_ms");
    calendar = mu_field_text(json_array_get(rows, 0), "calendar");
    loop->is_old_daemon = !rows;
    loop->is_busy = json_array_size(json_object_get(loop->answer, "jobs")) > 0;
    loop->has_series = json_is_integer(newest);
    loop->series = (struct mu_job_series){
        .newest_due_ms = json_integer_value(newest),
        .next_due_ms = mu_field_number(json_array_get(rows, 0), "next_due_ms"),
        .calendar = calendar ? calendar : "",
    };
}

static void
job_submit(const struct loop *loop, struct mu_schedule_submission submission)
{
    json_t *request = json_deep_copy(loop->form.request);
    json_t *job = json_object_get(request, "job");

    (void)json_object_set_new(job, "due_ms", json_integer(submission.due_ms));
    (void)json_object_set_new(job, "left_out", json_boolean(submission.is_left_out));
    (void)json_object_set_new(job, "not_before_ms", json_integer(submission.not_before_ms));
    if (!loop->is_old_daemon) {
        (void)json_object_set_new(job, "next_due_ms", json_integer(submission.next_due_ms));
        (void)json_object_set_new(job, "calendar", json_string(loop->timer->calendar));
    }
    json_decref(daemon_request(loop, request));
}

/* Continues in the other form if the schedule has become a clone, or has ceased to be one. The
 * due time that has come is then still to be served. */
static bool
clone_mode_switch(struct loop *loop)
{
    struct mu_schedule_form former = loop->form;

    if (!mu_field_is_true(loop->answer, "superseded") ||
        strcmp(former.series, loop->other_form.series) == 0) {
        return false;
    }
    loop->form = loop->other_form;
    loop->other_form = former;
    loop->timer->series = loop->form.series;
    jobs_refresh(loop);
    mu_schedule_timer_start(loop->timer, loop->has_series ? &loop->series : NULL,
                            loop->timer->next_s * 1000 - 1);
    return true;
}

/* Serves the due time that has come. The clock is read after each wait. */
static void
due_run_handle(struct loop *loop)
{
    struct mu_schedule_submission submission;
    char due[MU_TIME_SIZE];
    bool is_missed;

    jobs_refresh(loop);
    if (clone_mode_switch(loop)) {
        return;
    }
    is_missed = mu_schedule_timer_is_missed(loop->timer, mu_clock_wall_ms());
    while (loop->is_busy && loop->timer->schedule->is_queued && !is_missed) {
        mu_schedule_loop_sleep(RETRY_MS);
        jobs_refresh(loop);
    }
    submission = mu_schedule_timer_fire(loop->timer, mu_clock_wall_ms());
    submission.is_left_out = is_missed || loop->is_busy;
    if (submission.is_left_out) {
        mu_time_format(submission.due_ms, due);
        syslog(LOG_NOTICE, "schedule \"%s\": skipped the run of %s: %s", loop->timer->series, due,
               is_missed ? "it was missed (missed=skip)"
                         : "the previous run has not finished (overlap=skip)");
    }
    job_submit(loop, submission);
}

/* A cluster that is being upgraded discards announcements. Returns true once one is stored. */
static bool
next_due_announce(struct loop *loop)
{
    jobs_refresh(loop);
    if (strcmp(loop->series.calendar, loop->timer->calendar) == 0) {
        return true;
    }
    if (!loop->is_old_daemon) {
        job_submit(loop, mu_schedule_timer_make_next_due_notice(loop->timer));
    }
    return false;
}

void
mu_schedule_loop_run(struct mu_schedule_timer *timer,
                     const struct mu_schedule_form forms[MU_SCHEDULE_FORMS_COUNT])
{
    struct loop loop = {.timer = timer, .form = forms[0], .other_form = forms[1]};
    int64_t started_ms = mu_clock_wall_ms();
    bool is_confirmed = false;

    jobs_refresh(&loop);
    mu_schedule_timer_start(timer, loop.has_series ? &loop.series : NULL, started_ms);
    if (!mu_schedule_timer_is_due(timer, started_ms)) {
        job_submit(&loop, mu_schedule_timer_make_next_due_notice(timer));
    }
    for (unsigned turn = 1;; turn++) {
        int64_t now_ms = mu_clock_wall_ms();

        if (mu_schedule_timer_adjust_to_clock(timer, now_ms)) {
            job_submit(&loop, mu_schedule_timer_make_next_due_notice(timer));
        } else if (mu_schedule_timer_is_due(timer, now_ms)) {
            due_run_handle(&loop);
        } else if (!is_confirmed && turn % CONFIRM_TURNS == 0) {
            is_confirmed = next_due_announce(&loop);
        } else {
            mu_schedule_loop_sleep(mu_schedule_timer_is_due(timer, now_ms + SLEEP_MAX_MS)
                                       ? timer->next_s * 1000 - now_ms
                                       : SLEEP_MAX_MS);
        }
    }
}
