/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Overdue schedules and failed jobs are found, and reported once. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "alert/alert_queue.h"
#include "base/text.h"
#include "replica/feature.h"
#include "replica/job_health.h"

enum { SECOND = 1000, MINUTE = 60 * SECOND, HOUR = 60 * MINUTE, DAY = 24 * HOUR };

static const char config_format[] =
    "<configuration><crm_config/><nodes/><resources><group id='g'>"
    "<primitive id='db' class='ocf' provider='pacemaker' type='Dummy'><meta_attributes id='m'>"
    "<nvpair id='r' name='target-role' value='%s'/></meta_attributes></primitive>"
    "<primitive id='backup' class='ocf' provider='muster' type='schedule'/>"
    "</group></resources><constraints/>"
    "<alerts><alert id='mail' path='/usr/share/muster/alerts/mail'/></alerts></configuration>";

static const struct mu_zone zone;
static struct mu_arena arena;
static struct mu_arena config_arena;
static struct mu_arena queue_arena;
static struct mu_arena scratch;
static struct mu_state state;
static struct mu_alert_queue queue;
static int64_t now_ms;

static void
configure(const char *role)
{
    const char *xml = mu_text_make(&scratch, config_format, role);

    ck_assert_int_eq(mu_state_set_config(
                         &state, (struct mu_span){(const unsigned char *)xml, strlen(xml)}, NULL),
                     0);
}

/* Lets 'span_ms' pass. Returns how many messages node 'node_id' sends then. */
static uint32_t
update_on(uint32_t node_id, int64_t span_ms)
{
    struct mu_alert_context moment = {node_id, now_ms + span_ms, &zone, {now_ms + span_ms}};
    uint32_t before = queue.runs_count;
    bool is_changed;

    now_ms += span_ms;
    ck_assert_uint_eq(mu_alert_queue_add_job_events(&queue, &state, &moment, &scratch, &is_changed),
                      0);
    ck_assert(is_changed || queue.runs_count == before);
    /* As a restart of the daemon does. */
    ck_assert_int_eq(mu_alert_queue_decode(&queue, mu_alert_queue_encode(&queue, &scratch)), 0);
    return queue.runs_count - before;
}

static uint32_t
update(int64_t span_ms)
{
    return update_on(1, span_ms);
}

static const char *
sent(const char *name)
{
    const struct mu_alert_run *run = &queue.runs[queue.runs_count - 1];

    return mu_pair_find(run->env, run->env_count, mu_text_make(&scratch, "CRM_alert_%s", name));
}

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 26);
    mu_arena_init(&config_arena, 1 << 26);
    mu_arena_init(&queue_arena, 1 << 26);
    mu_arena_init(&scratch, 1 << 26);
    mu_state_init(&state, &arena, &config_arena);
    state.members = mu_arena_new(&arena, struct mu_state_member, 1);
    state.members[0] = (struct mu_state_member){.node_id = 1, .feature_level = MU_FEATURE_LEVEL};
    state.members_count = 1;
    state.is_quorate = true;
    mu_state_add_node(&state, 1, "node1")->state = MU_NODE_STATE_ACTIVE;
    configure("Started");
    mu_alert_queue_init(&queue, &queue_arena);
    now_ms = (int64_t)20000 * DAY;
    ck_assert_uint_eq(update(0), 0);
}

static void
teardown(void)
{
    mu_arena_done(&arena);
    mu_arena_done(&config_arena);
    mu_arena_done(&queue_arena);
    mu_arena_done(&scratch);
}

static uint64_t
apply(struct mu_job_entry *entry)
{
    struct mu_job_answer answer;

    entry->user = "root";
    entry->text = "";
    entry->wall_ms = now_ms;
    answer = mu_job_table_apply(&state.jobs, &arena, &scratch, 1, entry);
    ck_assert_msg(answer.error == 0, "%s", answer.text);
    return answer.id;
}

/* Submits the run that is due now, or with 0 tasks only the next due time. */
static uint64_t
submit(const char *series, uint32_t tasks, int64_t period_ms)
{
    return apply(&(struct mu_job_entry){.type = MU_JOB_ENTRY_SUBMIT,
                                        .has_options = true,
                                        .calendar = "daily",
                                        .next_due_ms = *series ? now_ms + period_ms : 0,
                                        .job = {.name = "dump",
                                                .user = "root",
                                                .queue = "",
                                                .node = "",
                                                .resource = "",
                                                .series = series,
                                                .due_ms = *series ? now_ms : 0,
                                                .has_options = true,
                                                .parts = tasks}});
}

static uint64_t
start(uint64_t job)
{
    return apply(
        &(struct mu_job_entry){.type = MU_JOB_ENTRY_GRANT, .id = job, .part = 1, .node_id = 1});
}

static void
run(uint64_t job, int32_t status)
{
    uint64_t number = start(job);

    (void)apply(&(struct mu_job_entry){
        .type = MU_JOB_ENTRY_END, .number = number, .node_id = 1, .rc = status});
}

static const char *
overdue_after(int64_t span_ms)
{
    struct mu_schedule_healths list =
        mu_job_health_list_schedules(&state, now_ms + span_ms, &scratch);

    ck_assert_uint_eq(list.count, 1);
    return list.items[0].overdue;
}

START_TEST(a_job_that_does_not_start_is_overdue)
{
    uint64_t job = submit("backup", 1, DAY);

    ck_assert_int_eq(mu_job_health_list_schedules(&state, now_ms, &scratch).next_change_ms,
                     now_ms + MINUTE);
    ck_assert_ptr_null(overdue_after(MINUTE - 1));
    ck_assert_ptr_nonnull(strstr(overdue_after(MINUTE), "job 1 has not started"));
    (void)start(job);
    ck_assert_ptr_null(overdue_after(HOUR + MINUTE));
}
END_TEST

START_TEST(a_frequent_schedule_is_overdue_sooner)
{
    (void)submit("backup", 1, SECOND);
    ck_assert_ptr_null(overdue_after(9 * (int64_t)SECOND));
    ck_assert_ptr_nonnull(overdue_after(10 * (int64_t)SECOND));
}
END_TEST

START_TEST(a_due_time_without_a_job_is_overdue_unless_that_is_intended_or_unknown)
{
    run(submit("backup", 1, DAY), 0);
    ck_assert_ptr_null(overdue_after(DAY));
    ck_assert_ptr_nonnull(strstr(overdue_after(DAY + MINUTE), "no job was submitted"));
    state.is_quorate = false;
    ck_assert_ptr_null(overdue_after(DAY + MINUTE));
    state.is_quorate = true;
    configure("Stopped");
    ck_assert_ptr_null(overdue_after(DAY + MINUTE));
}
END_TEST

START_TEST(a_run_that_hangs_makes_the_next_one_overdue)
{
    (void)start(submit("backup", 1, DAY));
    ck_assert_ptr_null(overdue_after(DAY - 1));
    now_ms += DAY;
    (void)submit("backup", 0, DAY);
    ck_assert_ptr_nonnull(strstr(overdue_after(0), "holds up later runs"));
}
END_TEST

START_TEST(a_run_may_delay_the_next_ones_for_an_hour)
{
    (void)start(submit("backup", 1, MINUTE));
    ck_assert_ptr_null(overdue_after(HOUR - 1));
    ck_assert_ptr_nonnull(strstr(overdue_after(HOUR), "holds up later runs"));
}
END_TEST

START_TEST(an_overdue_schedule_is_one_incident)
{
    uint64_t job = submit("backup", 1, DAY);

    ck_assert_uint_eq(update(MINUTE), 0);
    ck_assert_uint_eq(update(3 * (int64_t)SECOND), 1);
    ck_assert_str_eq(sent("incident"), "overdue:backup");
    ck_assert_str_eq(sent("rsc"), "backup");
    ck_assert_uint_eq(update(HOUR), 0);
    run(job, 0);
    ck_assert_uint_eq(update(SECOND), 1);
    ck_assert_str_eq(sent("phase"), "end");
}
END_TEST

START_TEST(a_failing_schedule_is_reported_hourly_until_it_succeeds)
{
    run(submit("backup", 1, DAY), 2);
    ck_assert_uint_eq(update(SECOND), 1);
    ck_assert_str_eq(sent("summary"),
                     "schedule backup: job 1 (dump) failed: exited with status 2 on node1");
    run(submit("backup", 1, DAY), 2);
    ck_assert_uint_eq(update(SECOND), 0);
    ck_assert_uint_eq(update(HOUR), 0);
    run(submit("backup", 1, DAY), 3);
    ck_assert_uint_eq(update(SECOND), 1);
    ck_assert_str_eq(sent("job"), "3");
    run(submit("backup", 1, DAY), 0);
    ck_assert_uint_eq(update(SECOND), 1);
    ck_assert_str_eq(sent("incident"), "schedule:backup");
    ck_assert_str_eq(sent("phase"), "end");
}
END_TEST

START_TEST(the_trouble_of_a_job_is_reported_for_a_day)
{
    const struct mu_job unfinished = {.ended_ms = 0};
    const struct mu_job finished = {.ended_ms = HOUR};

    ck_assert(mu_job_health_is_recent(&unfinished, (int64_t)2 * DAY));
    ck_assert(mu_job_health_is_recent(&finished, HOUR + DAY - 1));
    ck_assert(!mu_job_health_is_recent(&finished, HOUR + DAY));
}
END_TEST

START_TEST(many_failed_jobs_make_few_messages)
{
    run(submit("", 1, 0), 0);
    ck_assert_uint_eq(update(SECOND), 0);
    run(submit("", 1, 0), 1);
    ck_assert_uint_eq(update(SECOND), 1);
    ck_assert_str_eq(sent("incident"), "job:2");
    for (int i = 0; i < 50; i++) {
        run(submit("", 1, 0), 1);
        ck_assert_uint_eq(update(SECOND), 0);
    }
    ck_assert_uint_eq(update(MINUTE), 1);
    ck_assert_ptr_nonnull(strstr(sent("summary"), "job 3 (dump) failed"));
    ck_assert_ptr_nonnull(strstr(sent("summary"), "49 more jobs failed"));
    ck_assert_uint_eq(update(HOUR), 0);
}
END_TEST

START_TEST(a_node_that_takes_over_repeats_nothing)
{
    run(submit("", 1, 0), 1);
    ck_assert_uint_eq(update_on(2, SECOND), 0);
    ck_assert_uint_eq(update_on(1, HOUR), 0);
}
END_TEST

START_TEST(a_former_clone_is_not_overdue_under_its_old_name)
{
    run(submit("backup@node1", 1, MINUTE), 0);
    run(submit("backup", 1, DAY), 0);
    ck_assert_ptr_null(overdue_after(HOUR));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("job trouble");
    TCase *tcase = tcase_create("all");
    SRunner *runner;
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_job_that_does_not_start_is_overdue);
    tcase_add_test(tcase, a_frequent_schedule_is_overdue_sooner);
    tcase_add_test(tcase, a_due_time_without_a_job_is_overdue_unless_that_is_intended_or_unknown);
    tcase_add_test(tcase, a_run_that_hangs_makes_the_next_one_overdue);
    tcase_add_test(tcase, a_run_may_delay_the_next_ones_for_an_hour);
    tcase_add_test(tcase, an_overdue_schedule_is_one_incident);
    tcase_add_test(tcase, a_failing_schedule_is_reported_hourly_until_it_succeeds);
    tcase_add_test(tcase, the_trouble_of_a_job_is_reported_for_a_day);
    tcase_add_test(tcase, many_failed_jobs_make_few_messages);
    tcase_add_test(tcase, a_node_that_takes_over_repeats_nothing);
    tcase_add_test(tcase, a_former_clone_is_not_overdue_under_its_old_name);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
