/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The archive of job results: what is selected, merged, kept and deleted. */

#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cts/unit/stage.h"
#include "daemon/job/job_archive.h"
#include "job/retention.h"
#include "sys/clock.h"

static struct mu_stage stage;
static struct mu_arena arena;
static struct mu_job_results_list list;
static uint64_t next_run;

static void
setup(void)
{
    mu_stage_open(&stage, "job-archive");
    mu_arena_init(&arena, (size_t)1 << 30);
    next_run = 1;
}

static void
teardown(void)
{
    mu_arena_done(&arena);
    mu_stage_close(&stage);
}

static struct mu_job_results
job_of(uint64_t id, const char *user, uint32_t tasks)
{
    return mu_job_results_make_empty(
        &(struct mu_job){.id = id, .user = user, .series = "", .parts = tasks, .submitted_ms = 5});
}

static void
run_add(struct mu_job_results *job, uint32_t part, int32_t rc)
{
    mu_job_results_add_run(job, &arena,
                           &(struct mu_job_end){.number = next_run,
                                                .part = part,
                                                .how = MU_JOB_EXITED,
                                                .rc = rc,
                                                .is_final = true,
                                                .ended_ms = 10 + (int64_t)next_run,
                                                .text = rc == 0 ? "" : "two\nlines"});
    next_run++;
}

static void
job_finish(struct mu_job_results *job, int64_t ended_ms, bool is_ok)
{
    job->ended_ms = ended_ms;
    job->is_ok = is_ok;
    job->summary = is_ok ? "ok" : "failed";
    job->details = "details";
}

static void
append(struct mu_job_results job)
{
    ck_assert_int_gt(mu_job_archive_append(stage.folder, &job, false), 0);
}

/* As another node gets it. */
static struct mu_job_results *
ask(struct mu_job_results_query query)
{
    struct mu_job_results_list local = {0};
    const char *answer;

    mu_job_archive_read(stage.folder, &query, &local, &arena);
    answer = mu_job_results_format_reply(&local, &query, &arena);
    list = (struct mu_job_results_list){0};
    mu_job_results_read(&list, &arena, answer, strlen(answer));
    ck_assert_str_eq(mu_job_results_format_reply(&list, &query, &arena), answer);
    return mu_job_results_find(&list, query.id, query.submitted_ms);
}

static struct mu_job_results *
ask_all(uint64_t id)
{
    return ask((struct mu_job_results_query){.id = id, .last = UINT32_MAX});
}

static const char *
path_of(uint64_t id)
{
    return mu_text_make(&arena, "%s/%d/%d", stage.folder, (int)id / 1000, (int)id);
}

static void
age_set(uint64_t id, int64_t age_s)
{
    struct timespec time = {.tv_sec = mu_clock_wall_ms() / 1000 - age_s};

    ck_assert_int_eq(utimensat(AT_FDCWD, path_of(id), (struct timespec[]){time, time}, 0), 0);
}

static uint32_t
tidy(int64_t size_max, uint64_t live)
{
    return mu_job_archive_tidy(stage.folder,
                               &(struct mu_job_archive_limits){.now_s = mu_clock_wall_ms() / 1000,
                                                               .size_max = size_max,
                                                               .live = &live,
                                                               .live_count = 1});
}

START_TEST(early_failure_of_the_largest_array_is_found)
{
    struct mu_job_results job = job_of(1, "anna", MU_JOB_PARTS_MAX);
    const struct mu_job_results *found;

    for (uint32_t part = 1; part <= MU_JOB_PARTS_MAX; part++) {
        run_add(&job, part, part == 3 ? 7 : 0);
    }
    job_finish(&job, 99, false);
    append(job);
    found = ask_all(1);
    ck_assert_uint_eq(found->ends.count, MU_JOB_RESULTS_RUNS_MAX);
    ck_assert_uint_eq(found->ends_total, MU_JOB_PARTS_MAX);
    ck_assert(mu_job_results_is_failure(found, 0));
    ck_assert_int_eq(found->ends.items[0].rc, 7);
    ck_assert_str_eq(found->ends.items[0].text, "two lines");
    ck_assert_uint_eq(found->ends.items[MU_JOB_RESULTS_RUNS_MAX - 1].part, MU_JOB_PARTS_MAX);
    found = ask((struct mu_job_results_query){.id = 1, .first = 500, .last = 500});
    ck_assert_uint_eq(found->ends.count, 1);
    ck_assert_uint_eq(found->ends.items[0].number, 500);
    found = ask((struct mu_job_results_query){.is_page = true, .id = 1});
    ck_assert_str_eq(found->summary, "failed");
}
END_TEST

START_TEST(retry_replaces_the_failure_in_any_order)
{
    struct mu_job_results before = job_of(1, "anna", 1);
    struct mu_job_results after = before;
    const struct mu_job_results *found;

    run_add(&before, 1, 7);
    job_finish(&before, 50, false);
    run_add(&after, 1, 0);
    job_finish(&after, 60, true);
    append(_i ? before : after);
    append(_i ? after : before);
    append(before);
    found = ask_all(1);
    ck_assert_str_eq(found->summary, "ok");
    ck_assert_uint_eq(found->ends.count, 2);
    ck_assert(!mu_job_results_is_failure(found, 0) && !mu_job_results_is_failure(found, 1));
}
END_TEST

START_TEST(tasks_have_the_indexes_of_the_user)
{
    struct mu_job_results job = job_of(1, "anna", 3);

    job.first_index = 10;
    job.index_step = 5;
    run_add(&job, 1, 0);
    run_add(&job, 3, 4);
    append(job);
    ck_assert_uint_eq(ask((struct mu_job_results_query){.id = 1})->ends.items[0].part, 10);
    ck_assert_int_eq(
        ask((struct mu_job_results_query){.id = 1, .first = 20, .last = 20})->ends.items[0].rc, 4);
    for (uint32_t index = 10; index < 30; index++) {
        ck_assert_uint_eq(mu_job_results_count_tasks(
                              &job, &(struct mu_job_results_query){.first = index, .last = index}),
                          index % 5 == 0 && index <= 20);
    }
}
END_TEST

START_TEST(reused_id_does_not_mix_jobs)
{
    struct mu_job_results old = job_of(1, "anna", 1);
    struct mu_job_results new = job_of(1, "bob", 1);

    new.submitted_ms++;
    run_add(&old, 1, 1);
    run_add(&new, 1, 2);
    append(new);
    append(old);
    ck_assert_uint_eq(ask_all(1)->owner, mu_job_results_hash_owner("bob"));
    ck_assert_uint_eq(ask_all(1)->ends.count, 1);
    ck_assert_int_eq(ask_all(1)->ends.items[0].rc, 2);
}
END_TEST

START_TEST(write_torn_anywhere_loses_only_itself)
{
    struct mu_job_results torn = job_of(1, "anna", 2);
    struct mu_job_results later = torn;
    struct stat file;

    run_add(&torn, 1, 123);
    job_finish(&torn, 50, false);
    run_add(&later, 2, 0);
    append(torn);
    ck_assert_int_eq(stat(path_of(1), &file), 0);
    for (off_t size = 0; size < file.st_size; size++) {
        const struct mu_job_results *found;

        ck_assert_int_eq(truncate(path_of(1), 0), 0);
        append(torn);
        ck_assert_int_eq(truncate(path_of(1), size), 0);
        append(later);
        found = ask_all(1);
        ck_assert_uint_eq(found->ends.items[found->ends.count - 1].part, 2);
        ck_assert(found->ends.count == 1 || strcmp(found->ends.items[0].text, "two lines") == 0);
        ck_assert(found->ended_ms == 0 || strcmp(found->details, "details") == 0);
    }
}
END_TEST

START_TEST(copy_of_the_table_adds_only_what_is_missing)
{
    struct mu_job_results job = job_of(1, "anna", 2);
    struct mu_job_results copy;

    run_add(&job, 1, 0);
    job_finish(&job, 50, false);
    append(job);
    copy = job;
    ck_assert_int_eq(mu_job_archive_append(stage.folder, &copy, true), 0);
    run_add(&job, 2, 0);
    ck_assert_int_gt(mu_job_archive_append(stage.folder, &job, true), 0);
    ck_assert_uint_eq(job.ends.count, 1);
    ck_assert_uint_eq(ask_all(1)->ends.count, 2);
}
END_TEST

static void
single_append(uint64_t id, const char *user, int64_t age_s)
{
    struct mu_job_results job = job_of(id, user, 1);

    job_finish(&job, 50, true);
    append(job);
    age_set(id, age_s);
}

START_TEST(page_names_the_next_older_job)
{
    single_append(7, "anna", 0);
    single_append(5100, "anna", 0);
    single_append(5150, "anna", 0);
    (void)ask((struct mu_job_results_query){.is_page = true, .id = 5200});
    ck_assert_uint_eq(list.jobs.count, 2);
    ck_assert_uint_eq(list.older, 7);
    ck_assert_ptr_nonnull(ask((struct mu_job_results_query){.is_page = true, .id = 7}));
    ck_assert_uint_eq(list.older, 0);
}
END_TEST

START_TEST(results_expire_after_seven_days_unless_the_table_has_the_job)
{
    single_append(1, "anna", MU_JOB_RETENTION_S + 3600);
    single_append(2, "anna", MU_JOB_RETENTION_S + 3600);
    single_append(3, "anna", MU_JOB_RETENTION_S - 3600);
    ck_assert_uint_eq(tidy(1 << 20, 2), 0);
    ck_assert_ptr_null(ask_all(1));
    ck_assert_ptr_nonnull(ask_all(2));
    ck_assert_ptr_nonnull(ask_all(3));
}
END_TEST

START_TEST(bulk_work_evicts_only_itself)
{
    struct mu_job_results array = job_of(3, "anna", 5000);

    single_append(1, "anna", 9000);
    single_append(2, "root", 9000);
    for (uint32_t part = 1; part <= array.tasks; part++) {
        run_add(&array, part, 0);
    }
    append(array);
    for (uint64_t id = 10; id < 40; id++) {
        single_append(id, "bob", 1000 - (int64_t)id);
    }
    ck_assert_uint_eq(tidy((int64_t)12 * 4096, 0), 21);
    ck_assert(ask_all(1) && ask_all(2) && ask_all(30) && ask_all(39));
    ck_assert(!ask_all(3) && !ask_all(29));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("job_archive");
    TCase *tcase = tcase_create("job_archive");
    SRunner *runner = srunner_create(suite);
    int failed_count;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 120);
    tcase_add_test(tcase, early_failure_of_the_largest_array_is_found);
    tcase_add_loop_test(tcase, retry_replaces_the_failure_in_any_order, 0, 2);
    tcase_add_test(tcase, tasks_have_the_indexes_of_the_user);
    tcase_add_test(tcase, reused_id_does_not_mix_jobs);
    tcase_add_test(tcase, write_torn_anywhere_loses_only_itself);
    tcase_add_test(tcase, copy_of_the_table_adds_only_what_is_missing);
    tcase_add_test(tcase, page_names_the_next_older_job);
    tcase_add_test(tcase, results_expire_after_seven_days_unless_the_table_has_the_job);
    tcase_add_test(tcase, bulk_work_evicts_only_itself);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed_count = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed_count == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
