/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Retiring a state directory on a real disk: it ends up empty and nothing is
 * lost. */

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cts/unit/stage.h"
#include "sys/retire.h"

static struct mu_stage stage;
static char path[PATH_MAX];

static void
setup(void)
{
    mu_stage_open(&stage, "retire");
}

static void
teardown(void)
{
    mu_stage_close(&stage);
}

static bool
has(const char *directory, const char *name)
{
    static char file[2 * PATH_MAX];

    (void)snprintf(file, sizeof(file), "%s/%s", directory, name);
    return access(file, F_OK) == 0;
}

START_TEST(state_moves_to_a_private_directory_each_time)
{
    static char second[PATH_MAX];
    struct stat about;

    mu_stage_make_folder(&stage, "config");
    mu_stage_write(&stage, "config/1", "one", 0600);
    mu_stage_write(&stage, "reserve", "", 0600);
    ck_assert_int_eq(mu_retire_archive_state_dir(stage.folder, path, NULL), 0);
    ck_assert(has(path, "config/1") && !has(stage.folder, "config"));
    ck_assert(!has(path, "reserve") && !has(stage.folder, "reserve"));
    ck_assert_int_eq(stat(path, &about), 0);
    ck_assert_uint_eq(about.st_mode & 0777, 0700);

    mu_stage_write(&stage, "epoch", "two", 0600);
    ck_assert_int_eq(mu_retire_archive_state_dir(stage.folder, second, NULL), 0);
    ck_assert(has(second, "epoch") && !has(second, "config") && has(path, "config/1"));
}
END_TEST

START_TEST(an_empty_directory_is_left_alone)
{
    mu_stage_make_folder(&stage, "lost+found");
    mu_stage_write(&stage, MU_RETIRE_GUARD_NOTES, "refused=/dev/watchdog", 0600);
    ck_assert_int_eq(mu_retire_archive_state_dir(stage.folder, path, NULL), 0);
    ck_assert_str_eq(path, "");
    ck_assert(!has(stage.folder, "retired"));
}
END_TEST

START_TEST(an_interrupted_call_is_detected_and_completed)
{
    mu_stage_make_folder(&stage, "retired");
    mu_stage_make_folder(&stage, "retired/incomplete");
    mu_stage_write(&stage, "retired/incomplete/epoch", "moved", 0600);
    mu_stage_write(&stage, "epoch", "created again", 0600);
    ck_assert(mu_retire_is_interrupted(stage.folder));
    ck_assert_int_eq(mu_retire_archive_state_dir(stage.folder, path, NULL), 0);
    ck_assert(has(path, "epoch") && has(path, "epoch.1") && !has(stage.folder, "epoch"));
    ck_assert(!mu_retire_is_interrupted(stage.folder));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("retire");
    TCase *all = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(all, setup, teardown);
    tcase_add_test(all, state_moves_to_a_private_directory_each_time);
    tcase_add_test(all, an_empty_directory_is_left_alone);
    tcase_add_test(all, an_interrupted_call_is_detected_and_completed);
    suite_add_tcase(suite, all);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
