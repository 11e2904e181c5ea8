/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lib/load, and how its figures are shown. */

#include <check.h>
#include <stdlib.h>

#include "load/history.h"
#include "load/interval.h"
#include "load/level.h"
#include "load/meter.h"
#include "load/report.h"
#include "show/loads.h"
#include "tools/common/metrics/metrics_load.h"
#include "tools/common/status/load_text.h"

#define MINUTE_MS INT64_C(60000)
#define DAY_MS (1440 * MINUTE_MS)

static struct mu_arena arena;
static struct mu_load_meter meter;
static struct mu_load_counters counters;

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 28);
    meter = (struct mu_load_meter){0};
    counters = (struct mu_load_counters){.cpu_capacity_milli = 2000,
                                         .memory_total_bytes = 1000 << 20,
                                         .memory_available_bytes = 700 << 20,
                                         .pressure_io = -1,
                                         .jobs_cpu_us = -1,
                                         .jobs_memory_bytes = -1};
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

/* Lets the node use 'cpu' thousandths of a core, of which jobs use 'jobs'. */
static struct mu_load
pass(int64_t duration_ms, int64_t cpu, int64_t jobs)
{
    struct mu_load load = mu_load_make_unknown();

    for (int64_t ms = 0; ms < duration_ms; ms += MU_LOAD_SAMPLE_MS) {
        counters.at.ms += MU_LOAD_SAMPLE_MS;
        counters.cpu_us += cpu * MU_LOAD_SAMPLE_MS;
        counters.jobs_cpu_us += jobs * MU_LOAD_SAMPLE_MS;
        load = mu_load_meter_add_sample(&meter, &counters,
                                        (struct mu_load_policy){80, 10 * MINUTE_MS});
    }
    return load;
}

START_TEST(the_first_reading_knows_no_cpu_usage)
{
    struct mu_load load = pass(1, 1900, 0);

    ck_assert_int_eq(load.cpu_capacity_milli, 2000);
    ck_assert_int_eq(load.cpu_used_milli, MU_LOAD_UNKNOWN);
    ck_assert_int_eq(load.memory_available_mib, 700);
    ck_assert_int_eq(load.pressure_io, MU_LOAD_UNKNOWN);
    ck_assert(!mu_load_is_overloaded(&load) && load.calm_ms == 0);
    ck_assert_int_eq(pass(1, 1900, 0).cpu_used_milli, 1900);
}
END_TEST

START_TEST(a_counter_that_decreases_gives_no_rate)
{
    const int64_t hour_us = (int64_t)60 * MINUTE_MS * 1000;

    ck_assert_int_eq(mu_load_cpu_rate(4 * hour_us, 4 * hour_us + 8000000, 2000), 4000);
    /* One of four tasks has ended. */
    ck_assert_int_eq(mu_load_cpu_rate(4 * hour_us, 3 * hour_us, 2000), MU_LOAD_UNKNOWN);
}
END_TEST

START_TEST(jobs_do_not_overload_a_node)
{
    struct mu_load load;

    counters.has_jobs = true;
    counters.jobs_cpu_us = 0;
    counters.jobs_memory_bytes = 600 << 20;
    counters.memory_available_bytes = 20 << 20;
    load = pass(MINUTE_MS, 2000, 1500);
    ck_assert_int_eq(mu_load_other_cpu_milli(&load), 500);
    ck_assert(!mu_load_is_overloaded(&load) && load.calm_ms > 0);
    counters.jobs_memory_bytes = 50 << 20;
    load = pass(MINUTE_MS, 2000, 400);
    ck_assert(load.cpu_short_ms > 0 && load.memory_short_ms > 0 && load.calm_ms == 0);
}
END_TEST

START_TEST(jobs_without_a_cgroup_make_the_verdict_unknown)
{
    struct mu_load load;

    counters.has_jobs = true;
    load = pass(MINUTE_MS, 2000, 0);
    ck_assert_int_eq(load.cpu_jobs_milli, MU_LOAD_UNKNOWN);
    ck_assert(!mu_load_is_overloaded(&load) && load.calm_ms == 0);
}
END_TEST

START_TEST(a_dip_shortens_an_overload_and_a_pause_ends_it)
{
    ck_assert_int_gt(pass(60 * MINUTE_MS, 1700, 0).cpu_short_ms, 59 * MINUTE_MS);
    ck_assert_int_eq(pass(2000, 0, 0).cpu_short_ms, 0);
    ck_assert_int_gt(pass(MINUTE_MS, 1700, 0).cpu_short_ms, 58 * MINUTE_MS);
    (void)pass(MINUTE_MS, 0, 0);
    ck_assert_int_le(pass(MINUTE_MS, 1700, 0).cpu_short_ms, MINUTE_MS);
}
END_TEST

START_TEST(regular_peaks_do_not_add_up_and_a_frozen_daemon_starts_anew)
{
    for (int i = 0; i < 100; i++) {
        ck_assert_int_lt(pass(20000, 2000, 0).cpu_short_ms, MINUTE_MS);
        (void)pass(4000, 0, 0);
    }
    (void)pass(20 * MINUTE_MS, 2000, 0);
    counters.at.ms += 20 * MINUTE_MS;
    ck_assert_int_eq(pass(1, 2000, 0).cpu_short_ms, 0);
}
END_TEST

static struct mu_load
example(void)
{
    static const struct mu_load_resource resources[] = {{"db", 250, 120, 300, 128, 5000},
                                                        {"vm", -1, -1, -1, -1, 0}};
    static const struct mu_load_job jobs[] = {{7, 100, 20}};
    struct mu_load load = pass(MINUTE_MS, 1800, 0);

    load.containment = "cgroup";
    load.resources = resources;
    load.resources_count = 2;
    load.jobs = jobs;
    load.jobs_count = 1;
    return load;
}

static bool
is_same(const struct mu_load *a, const struct mu_load *b)
{
    struct mu_span first = mu_load_encode(a, &arena);
    struct mu_span second = mu_load_encode(b, &arena);

    return first.size == second.size && memcmp(first.data, second.data, first.size) == 0;
}

START_TEST(a_report_survives_the_wire_and_json)
{
    struct mu_load load = example();
    struct mu_span bytes = mu_load_encode(&load, &arena);
    json_t *json = mu_show_loads(&(struct mu_loads){.items = &load, .count = 1});
    struct mu_load read;

    ck_assert(mu_load_decode(bytes, &arena, &read) && is_same(&read, &load));
    ck_assert_int_eq(mu_load_find_resource(&read, "db:1")->cpu_p95_milli, 300);
    ck_assert(is_same(mu_show_loads_read(json, &arena).items, &load));
    ck_assert(json_is_null(json_object_get(json_array_get(json, 0), "pressure_io")));
    for (size_t size = 0; size < bytes.size; size++) {
        ck_assert(!mu_load_decode((struct mu_span){bytes.data, size}, &arena, &read));
    }
    json_decref(json);
}
END_TEST

START_TEST(only_a_change_of_five_per_cent_is_news)
{
    struct mu_load sent = example();
    struct mu_load load = mu_load_advance_age(&sent, 5000);

    load.cpu_used_milli += 99;
    ck_assert(!mu_load_has_changed(&sent, &load));
    load.cpu_used_milli += 1;
    ck_assert(mu_load_has_changed(&sent, &load));
    load = sent;
    load.cpu_short_ms = 0;
    ck_assert(mu_load_has_changed(&sent, &load));
    load = sent;
    load.resources_count = 1;
    ck_assert(mu_load_has_changed(&sent, &load));
}
END_TEST

START_TEST(an_unknown_figure_is_never_shown_as_zero)
{
    struct mu_load load = example();
    json_t *status = json_pack("{s:[{s:s},{s:s}]}", "nodes", "name", "n1", "name", "old");
    const json_t *first = json_array_get(json_object_get(status, "nodes"), 0);
    const json_t *old = json_array_get(json_object_get(status, "nodes"), 1);
    struct mu_text_buffer metrics;
    json_t *answer;

    load.node = "n1";
    answer =
        json_pack("{s:o}", "nodes", mu_show_loads(&(struct mu_loads){.items = &load, .count = 1}));
    ck_assert_ptr_null(mu_load_text_brief(first, &arena));
    mu_load_text_add_to_status(status, answer);
    ck_assert_str_eq(mu_load_text_overload(first, &arena), "overloaded: cpu 90%, memory 30%");
    ck_assert_str_eq(mu_load_text_brief(old, &arena), "load unknown");
    ck_assert_ptr_null(mu_load_text_overload(old, &arena));
    ck_assert_str_eq(mu_load_text_resource(first, "db:0", &arena), "cpu 0.25, memory 120 MiB");
    ck_assert_str_eq(mu_load_text_resource(first, "vm", &arena), "usage unknown");
    ck_assert(strstr(mu_load_text_details(first, &arena), "io unknown\n"));
    mu_text_buffer_init(&metrics, &arena);
    mu_metrics_load_add(answer, &metrics);
    ck_assert(strstr(metrics.data, "\nmuster_node_cpu_used_cores{node=\"n1\"} 1.8\n"));
    ck_assert(!strstr(metrics.data, "io_pressure") && !strstr(metrics.data, "\"vm\""));
    json_decref(answer);
    json_decref(status);
}
END_TEST

START_TEST(the_shares_of_a_node_add_up)
{
    struct mu_load_resource resources[] = {{.id = "ip"},
                                           {.id = "web", .cpu_milli = 200, .memory_mib = 900},
                                           {.id = "db", .cpu_milli = 400, .memory_mib = 100}};
    struct mu_load load = {.cpu_capacity_milli = 2000,
                           .cpu_used_milli = 2000,
                           .cpu_jobs_milli = 200,
                           .memory_total_mib = 1000,
                           .memory_available_mib = 50,
                           .resources = resources,
                           .resources_count = 3};

    ck_assert_str_eq(mu_load_text_top_consumers(&load, false, &arena),
                     "db 20%, web 10%, other processes 60%");
    ck_assert_str_eq(mu_load_text_top_consumers(&load, true, &arena),
                     "web 90%, db 10%, other processes 0%");
    resources[2].cpu_milli = MU_LOAD_UNKNOWN;
    ck_assert_str_eq(mu_load_text_top_consumers(&load, false, &arena),
                     "web 10%, other resources and processes 80%");
}
END_TEST

static struct mu_load_resource
record(struct mu_load_history *history, int32_t amount, int64_t wall_ms)
{
    struct mu_load_resource resource = {.id = "db", .cpu_milli = amount, .memory_mib = amount};

    mu_load_history_add_usage(history, &resource, MINUTE_MS, wall_ms);
    return resource;
}

START_TEST(the_percentile_ignores_rare_peaks_and_forgets_after_a_week)
{
    struct mu_load_history history;
    struct mu_load_resource last = {0};
    int64_t now_ms = 20000 * DAY_MS;

    mu_load_history_init(&history, &arena);
    for (int i = 0; i < 1000; i++) {
        last = record(&history, i % 25 == 0 ? 9000 : i % 25 == 1 ? 1001 : 10, now_ms += MINUTE_MS);
    }
    ck_assert_int_eq(last.cpu_p95_milli, 1024);
    ck_assert_int_eq(last.observed_ms, 1000 * MINUTE_MS);
    ck_assert_int_eq(record(&history, -1, now_ms + 6 * DAY_MS).memory_p95_mib, 1024);
    ck_assert_int_eq(record(&history, -1, now_ms + 7 * DAY_MS).memory_p95_mib, MU_LOAD_UNKNOWN);
}
END_TEST

START_TEST(a_stored_history_is_read_only_if_it_is_intact)
{
    struct mu_load_history history;
    struct mu_span bytes;

    mu_load_history_init(&history, &arena);
    (void)record(&history, 20, DAY_MS);
    bytes = mu_load_history_encode(&history, DAY_MS, &arena);
    for (size_t i = 0; i < bytes.size; i++) {
        unsigned char *copy = mu_arena_copy(&arena, bytes.data, bytes.size);

        copy[i] ^= 1;
        mu_load_history_init(&history, &arena);
        ck_assert(!mu_load_history_decode(&history, (struct mu_span){copy, bytes.size}));
    }
    ck_assert(mu_load_history_decode(&history, bytes));
    ck_assert_int_eq(record(&history, -1, DAY_MS).cpu_p95_milli, 20);
}
END_TEST

static int32_t
level_at(struct mu_load_level *level, int32_t figure, int64_t now_ms)
{
    mu_load_level_update(level, figure, (struct mu_instant){now_ms}, 100);
    return level->is_set ? level->value : MU_LOAD_UNKNOWN;
}

START_TEST(a_level_follows_only_a_clear_and_lasting_change)
{
    struct mu_load_level level = {0};

    ck_assert_int_eq(level_at(&level, MU_LOAD_UNKNOWN, 0), MU_LOAD_UNKNOWN);
    ck_assert_int_eq(level_at(&level, 48, 1), 50);
    ck_assert_int_eq(level_at(&level, 57, 1000), 50);
    ck_assert_int_eq(level_at(&level, 57, 2000), 50);
    ck_assert_int_eq(level_at(&level, 90, 3000), 50);
    ck_assert_int_eq(level_at(&level, 10, 3100), 50);
    ck_assert_int_eq(level_at(&level, 21, 3200), 20);
    ck_assert_int_eq(level_at(&level, MU_LOAD_UNKNOWN, 4000), 20);
    ck_assert_int_eq(level_at(&level, MU_LOAD_UNKNOWN, 4100), MU_LOAD_UNKNOWN);
}
END_TEST

START_TEST(many_processes_are_read_less_often_unless_the_hold_time_is_short)
{
    struct mu_load_interval pace = {.hold_ms = 10 * MINUTE_MS, .processes_count = 300};

    ck_assert_int_eq(mu_load_interval_resources_ms(&pace), MINUTE_MS);
    pace.processes_count = 4000;
    ck_assert_int_eq(mu_load_interval_resources_ms(&pace), 2 * MINUTE_MS);
    pace.hold_ms = 20000;
    ck_assert_int_eq(mu_load_interval_resources_ms(&pace), 5000);
}
END_TEST

START_TEST(a_restless_load_is_reported_less_often_after_a_burst)
{
    struct mu_instant paid_until = {0};
    unsigned count = 0;

    for (struct mu_instant now = {0}; now.ms < 9 * MINUTE_MS; now.ms += MU_LOAD_SAMPLE_MS) {
        bool is_admitted = mu_load_interval_admit_report(&paid_until, now, 10 * MINUTE_MS, 3);

        ck_assert(is_admitted || now.ms >= 10000);
        count += is_admitted;
    }
    ck_assert(count >= 60 && count <= 65);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("load");
    TCase *tcase = tcase_create("load");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 300);
    tcase_add_test(tcase, the_first_reading_knows_no_cpu_usage);
    tcase_add_test(tcase, a_counter_that_decreases_gives_no_rate);
    tcase_add_test(tcase, jobs_do_not_overload_a_node);
    tcase_add_test(tcase, jobs_without_a_cgroup_make_the_verdict_unknown);
    tcase_add_test(tcase, a_dip_shortens_an_overload_and_a_pause_ends_it);
    tcase_add_test(tcase, regular_peaks_do_not_add_up_and_a_frozen_daemon_starts_anew);
    tcase_add_test(tcase, a_report_survives_the_wire_and_json);
    tcase_add_test(tcase, only_a_change_of_five_per_cent_is_news);
    tcase_add_test(tcase, an_unknown_figure_is_never_shown_as_zero);
    tcase_add_test(tcase, the_shares_of_a_node_add_up);
    tcase_add_test(tcase, the_percentile_ignores_rare_peaks_and_forgets_after_a_week);
    tcase_add_test(tcase, a_stored_history_is_read_only_if_it_is_intact);
    tcase_add_test(tcase, a_level_follows_only_a_clear_and_lasting_change);
    tcase_add_test(tcase, many_processes_are_read_less_often_unless_the_hold_time_is_short);
    tcase_add_test(tcase, a_restless_load_is_reported_less_often_after_a_burst);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
