/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A folded report is short, and still names or counts everything. */

#include <check.h>
#include <stdlib.h>

#include "base/text.h"
#include "tools/common/cli/line_fold.h"

#define FOOTER "Similar entries are summarized; use -v to list all.\n"

static struct mu_arena arena;
static struct mu_text_buffer text;

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 26);
    mu_text_buffer_init(&text, &arena);
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

START_TEST(similar_entries_are_named_in_one_line)
{
    mu_text_buffer_add(&text, "plan:\n");
    for (int i = 1; i <= 100; i++) {
        mu_text_buffer_add(&text, "  \3772stop\3770 d:%d on w%d:%*s%d ms\n    after w%d\n", i,
                           i + 1, i < 10 ? 2 : 1, "", i, i);
        if (i == 50) {
            mu_text_buffer_add(&text, "  stop db on w7\n");
        }
    }
    ck_assert_str_eq(mu_line_fold(&arena, text.data),
                     "plan:\n  \3772stop\3770 d:1 on w2:  1 ms\n    after w1\n"
                     "  (99 more like this: d:[2-100]; w[3-101])\n  stop db on w7\n" FOOTER);
}
END_TEST

START_TEST(entries_with_other_values_or_details_are_kept)
{
    for (int i = 0; i < 20; i++) {
        mu_text_buffer_add(&text, "w%d score %d\n\n", i, i);
        mu_text_buffer_add(&text, "r%d stops\n  reason %c\n", i, 'a' + i);
    }
    mu_text_buffer_add(&text, "a1\na2\na3\na4");
    ck_assert_str_eq(mu_line_fold(&arena, text.data), text.data);
    ck_assert_str_eq(mu_line_fold(&arena, NULL), "");
}
END_TEST

START_TEST(entries_with_lists_of_different_lengths_are_similar)
{
    for (int i = 0; i < 5; i++) {
        mu_text_buffer_add(&text, "d:%d\n", i);
        for (int k = 0; k < 6 + i; k++) {
            mu_text_buffer_add(&text, "  w%d no\n", k);
        }
    }
    ck_assert_str_eq(mu_line_fold(&arena, text.data), "d:0\n  w0 no\n  (5 more like this: w[1-5])\n"
                                                      "(4 more like this: d:[1-4])\n" FOOTER);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("line_fold");
    TCase *tcase = tcase_create("line_fold");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, similar_entries_are_named_in_one_line);
    tcase_add_test(tcase, entries_with_other_values_or_details_are_kept);
    tcase_add_test(tcase, entries_with_lists_of_different_lengths_are_similar);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
