/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The journal on a real disk: what was added comes back in its order, however the
 * daemon before ended, and the files stay small. */

#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cts/unit/stage.h"
#include "daemon/store/event_log.h"

enum { LINES_COUNT = 60000, LINE_SIZE = 80, FILE_SIZE_MAX = 2 << 20 };

static struct mu_stage stage;
static char last[LINE_SIZE];
static long lines_count;
static long newest;

static void
setup(void)
{
    mu_stage_open(&stage, "journal");
}

static void
teardown(void)
{
    mu_stage_close(&stage);
}

static void
on_line(void *user, const char *line, size_t size)
{
    long number = strtol(line, NULL, 10);

    ck_assert_ptr_eq(user, &stage);
    ck_assert_uint_lt(size, sizeof(last));
    ck_assert_int_gt(number, newest);
    newest = number;
    memcpy(last, line, size);
    last[size] = '\0';
    lines_count++;
}

static struct mu_event_log *
open_journal(void)
{
    struct mu_event_log *journal;

    lines_count = 0;
    newest = 0;
    journal = mu_event_log_open(stage.folder, on_line, &stage);
    ck_assert_ptr_nonnull(journal);
    return journal;
}

START_TEST(lines_come_back_and_a_torn_one_is_left_out)
{
    static const char torn[] = "3 half";
    struct mu_event_log *journal = open_journal();
    char path[sizeof(stage.folder) + 16];
    int fd;

    ck_assert_int_eq(lines_count, 0);
    mu_event_log_add(journal, "1 one", 5);
    mu_event_log_add(journal, "2 two", 5);
    mu_event_log_close(journal);
    (void)snprintf(path, sizeof(path), "%s/history", stage.folder);
    fd = open(path, O_WRONLY | O_APPEND);
    ck_assert_int_eq(write(fd, torn, strlen(torn)), (ssize_t)strlen(torn));
    (void)close(fd);
    journal = open_journal();
    ck_assert_int_eq(lines_count, 2);
    ck_assert_str_eq(last, "2 two");
    mu_event_log_add(journal, "4 four", 6);
    mu_event_log_close(journal);
    mu_event_log_close(open_journal());
    ck_assert_str_eq(last, "4 four");
}
END_TEST

START_TEST(files_stay_small_and_the_newest_lines_are_there)
{
    static const char *const names[] = {"history", "history.1"};
    char line[LINE_SIZE];

    for (int i = 0; i < LINES_COUNT;) {
        struct mu_event_log *journal = open_journal();

        for (int end = i + LINES_COUNT / 8; i < end; i++) {
            int size = snprintf(line, sizeof(line), "%d %060d", i + 1, i);

            mu_event_log_add(journal, line, (size_t)size);
        }
        mu_event_log_close(journal);
    }
    mu_event_log_close(open_journal());
    ck_assert_int_eq(newest, LINES_COUNT);
    ck_assert_int_lt(lines_count, LINES_COUNT);
    for (int i = 0; i < 2; i++) {
        char path[sizeof(stage.folder) + 16];
        struct stat about;

        (void)snprintf(path, sizeof(path), "%s/%s", stage.folder, names[i]);
        ck_assert_int_eq(stat(path, &about), 0);
        ck_assert_int_lt(about.st_size, FILE_SIZE_MAX);
    }
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("journal");
    TCase *all = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(all, setup, teardown);
    tcase_add_test(all, lines_come_back_and_a_torn_one_is_left_out);
    tcase_add_test(all, files_stay_small_and_the_newest_lines_are_there);
    suite_add_tcase(suite, all);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
