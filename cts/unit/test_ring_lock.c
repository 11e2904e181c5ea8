/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The lock of Corosync's handles. */

#include <check.h>
#include <stdlib.h>

#include "daemon/corosync/ring_lock.h"

START_TEST(a_forked_worker_does_not_inherit_the_lock)
{
    pid_t pid;

    mu_ring_lock_acquire();
    pid = check_fork();
    if (pid == 0) {
        ck_assert_int_eq(MU_RING_LOCKED(CS_ERR_TRY_AGAIN), CS_ERR_TRY_AGAIN);
    }
    check_waitpid_and_exit(pid);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("ring_lock");
    TCase *tests = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_test(tests, a_forked_worker_does_not_inherit_the_lock);
    suite_add_tcase(suite, tests);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
