/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The worker thread, and the file reader that its users share. */

#include <check.h>
#include <errno.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "sys/file_io.h"
#include "sys/worker.h"

enum { ITEMS_COUNT = 100 };

static struct mu_worker_item items[ITEMS_COUNT];
static struct mu_loop *loop;
static sem_t permits;
static int runs_count;
static int finishes_count;

static void
item_run(struct mu_worker_item *item)
{
    (void)sem_wait(&permits);
    runs_count += item == &items[runs_count];
}

static void
item_finish(struct mu_worker_item *item)
{
    ck_assert_ptr_eq(item, &items[finishes_count++]);
    mu_loop_stop(loop);
}

static struct mu_worker *
worker_new(bool is_on_demand)
{
    for (int i = 0; i < ITEMS_COUNT; i++) {
        items[i] = (struct mu_worker_item){.run = item_run, .finish = item_finish};
    }
    runs_count = 0;
    finishes_count = 0;
    (void)sem_init(&permits, 0, 0);
    loop = mu_loop_new();
    return mu_worker_new(&(struct mu_worker_config){.loop = loop, .is_on_demand = is_on_demand});
}

START_TEST(work_runs_and_finishes_in_order)
{
    struct mu_worker *worker = worker_new(_i != 0);

    for (int i = 0; i < ITEMS_COUNT; i++) {
        (void)mu_worker_submit(worker, &items[i]);
        (void)sem_post(&permits);
        if (i < ITEMS_COUNT / 2) {
            mu_loop_run(loop);
        }
    }
    ck_assert(finishes_count == ITEMS_COUNT / 2);
    ck_assert(mu_worker_free(worker, MU_WORKER_NO_TIMEOUT));
    ck_assert(runs_count == ITEMS_COUNT && finishes_count == ITEMS_COUNT);
    mu_loop_free(loop);
}
END_TEST

START_TEST(blocked_work_does_not_block_the_caller)
{
    struct mu_worker *worker = worker_new(_i != 0);

    (void)mu_worker_submit(worker, &items[0]);
    ck_assert(!mu_worker_wait(worker, 0));
    ck_assert(!mu_worker_free(worker, 1) && finishes_count == 0);
    (void)sem_post(&permits);
    ck_assert(mu_worker_free(worker, MU_WORKER_NO_TIMEOUT) && finishes_count == 1);
    mu_loop_free(loop);
}
END_TEST

START_TEST(a_short_read_is_not_the_end)
{
    char text[8] = "";
    int fds[2];

    ck_assert(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, fds) == 0);
    ck_assert(write(fds[1], "ab", 2) == 2 && write(fds[1], "c", 1) == 1);
    (void)close(fds[1]);
    ck_assert(mu_file_read_fd(fds[0], text, sizeof(text)) == 3 && strcmp(text, "abc") == 0);
    ck_assert(mu_file_read(".", 0, text, sizeof(text)) == -EISDIR);
    (void)close(fds[0]);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("worker");
    TCase *all = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_set_timeout(all, 120);
    tcase_add_loop_test(all, work_runs_and_finishes_in_order, 0, 2);
    tcase_add_loop_test(all, blocked_work_does_not_block_the_caller, 0, 2);
    tcase_add_test(all, a_short_read_is_not_the_end);
    suite_add_tcase(suite, all);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
