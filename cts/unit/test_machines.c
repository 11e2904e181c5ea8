/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The estimate of the clock offset of another node. */

#include <check.h>
#include <stdlib.h>

#include "tools/common/client/machines.h"

START_TEST(a_slow_answer_is_no_slow_clock)
{
    ck_assert_int_eq(mu_machines_bound_offset(1010, 1000, 3000), 0);
    ck_assert_int_eq(mu_machines_bound_offset(300, 1000, 3000), -700);
    ck_assert_int_eq(mu_machines_bound_offset(3700, 1000, 3000), 700);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("machines");
    TCase *tcase = tcase_create("machines");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_test(tcase, a_slow_answer_is_no_slow_clock);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
