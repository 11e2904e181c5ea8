/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What monitoring is told of a running cluster: what moves is not broken, and numbers
 * that are counted only grow. */

#include <check.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/arena.h"
#include "show/counts.h"
#include "tools/common/metrics/metrics_live.h"

static struct mu_arena arena;
static struct mu_text_buffer text;

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 20);
    mu_text_buffer_init(&text, &arena);
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

static void
has(const char *line)
{
    ck_assert_msg(strstr(text.data, line) != NULL, "no %s in:\n%s", line, text.data);
}

START_TEST(moving_is_not_broken)
{
    json_t *status = json_load_file(STATUS_DIR "/degraded.json", 0, NULL);

    ck_assert_ptr_nonnull(status);
    mu_metrics_live_add_status(status, &text);
    json_decref(status);
    has("muster_health 1\n");
    has("muster_resources{state=\"moving\"} 1\n");
    has("muster_resources{state=\"broken\"} 1\n");
    has("muster_override_age_seconds{id=\"cli-maintenance-on-gamma\","
        "kind=\"maintenance\",resource=\"\",node=\"gamma\"} 1800\n");
    has("muster_revision_info{revision=\"0.12.3\"} 1\n");
}
END_TEST

START_TEST(an_unknown_result_of_a_schedule_has_no_sample)
{
    json_t *status =
        json_loads("{\"jobs\": null, \"schedules\": [{\"name\": \"new\", \"overdue\": \"late\"},"
                   "{\"name\": \"old\", \"last_outcome\": \"lost\","
                   "\"last_success\": \"1970-01-01T00:01:00.000Z\"}]}",
                   0, NULL);

    mu_metrics_live_add_status(status, &text);
    json_decref(status);
    has("muster_job_tasks{state=\"waiting\"} 0\n");
    has("muster_job_tasks_unknown 0\n");
    has("muster_schedule_overdue{schedule=\"new\"} 1\n");
    has("muster_schedule_overdue{schedule=\"old\"} 0\n");
    has("muster_schedule_last_run_failed{schedule=\"old\"} 1\n");
    has("muster_schedule_last_success_timestamp_seconds{schedule=\"old\"} 60\n");
    ck_assert_ptr_null(strstr(text.data, "failed{schedule=\"new\"}"));
}
END_TEST

START_TEST(without_quorum_a_schedule_is_not_called_punctual)
{
    json_t *status =
        json_loads("{\"cluster\": {\"quorate\": false}, \"schedules\": [{\"name\": \"s\","
                   "\"last_outcome\": \"ok\", \"next\": \"1970-01-01T00:01:00.000Z\"}]}",
                   0, NULL);

    mu_metrics_live_add_status(status, &text);
    json_decref(status);
    has("muster_schedule_last_run_failed{schedule=\"s\"} 0\n");
    ck_assert_ptr_null(strstr(text.data, "muster_schedule_overdue{"));
    ck_assert_ptr_null(strstr(text.data, "muster_schedule_next_run_timestamp_seconds{"));
}
END_TEST

START_TEST(an_unverified_tolerance_is_marked)
{
    json_t *status = json_pack("{s:{s:i, s:o*}}", "cluster", "tolerates", 1, "tolerance_unverified",
                               _i ? json_true() : NULL);

    mu_metrics_live_add_status(status, &text);
    json_decref(status);
    has("muster_tolerated_node_failures 1\n");
    has(_i ? "muster_tolerance_unverified 1\n" : "muster_tolerance_unverified 0\n");
}
END_TEST

START_TEST(steps_add_up)
{
    static struct mu_counts counts;
    json_t *notes =
        json_pack("[{s:s, s:{s:s, s:b, s:i}}, {s:s, s:{s:s, s:b, s:i}}, {s:s}]", "kind", "result",
                  "operation", "task", "start", "ok", 1, "ms", 20, "kind", "result", "operation",
                  "task", "start", "ok", 1, "ms", 2001, "kind", "view");
    json_t *failovers = json_pack("[{s:i}]", "settled_after_ms", 350);
    json_t *answer;

    mu_counts_add_events(&counts, notes);
    mu_counts_add_failovers(&counts, failovers);
    answer = mu_counts_to_json(&counts);
    mu_metrics_live_add_counts(answer, &text);
    json_decref(answer);
    json_decref(failovers);
    json_decref(notes);
    has("muster_operation_seconds_bucket{task=\"start\",result=\"ok\",le=\"0.005\"} 0\n");
    has("muster_operation_seconds_bucket{task=\"start\",result=\"ok\",le=\"0.020\"} 1\n");
    has("muster_operation_seconds_bucket{task=\"start\",result=\"ok\",le=\"3.000\"} 2\n");
    has("muster_operation_seconds_bucket{task=\"start\",result=\"ok\",le=\"+Inf\"} 2\n");
    has("muster_operation_seconds_count{task=\"start\",result=\"ok\"} 2\n");
    has("muster_operation_seconds_sum{task=\"start\",result=\"ok\"} 2.021\n");
    has("muster_failover_seconds_bucket{le=\"1.000\"} 1\n");
    has("muster_failover_seconds_sum 0.350\n");
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("metrics");
    TCase *all = tcase_create("all");
    SRunner *runner;
    int failed;

    tcase_add_checked_fixture(all, setup, teardown);
    tcase_add_test(all, moving_is_not_broken);
    tcase_add_test(all, an_unknown_result_of_a_schedule_has_no_sample);
    tcase_add_test(all, without_quorum_a_schedule_is_not_called_punctual);
    tcase_add_loop_test(all, an_unverified_tolerance_is_marked, 0, 2);
    tcase_add_test(all, steps_add_up);
    suite_add_tcase(suite, all);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
