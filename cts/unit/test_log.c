/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A log that stands still holds nobody up, and what it missed is counted. */

#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "sys/log.h"

enum { LINES_COUNT = 5000 }; /* More than any pipe or socket takes. */

static char text[1 << 22];

/* Returns all that is there now. */
static const char *
drain(int fd)
{
    size_t size = 0;
    ssize_t part;

    while (size < sizeof(text) - 1 && (part = read(fd, text + size, sizeof(text) - 1 - size)) > 0) {
        size += (size_t)part;
    }
    text[size] = '\0';
    return text;
}

static void
check_log(int ear, const char *line)
{
    const char *heard;
    unsigned taken = 0;
    unsigned missing = 0;

    for (unsigned i = 0; i < LINES_COUNT; i++) {
        mu_log(MU_TRACE_INFO, "a line\nof user's text %u", i);
    }
    heard = drain(ear);
    ck_assert_ptr_nonnull(strstr(heard, line));
    while ((heard = strstr(heard, "user's text"))) {
        taken++;
        heard++;
    }
    ck_assert_uint_lt(taken, LINES_COUNT);
    mu_log(MU_TRACE_ERROR, "it goes on");
    heard = drain(ear);
    ck_assert_ptr_nonnull(strstr(heard, "it goes on\n"));
    heard = strstr(heard, " earlier log messages were dropped");
    ck_assert_ptr_nonnull(heard);
    while (heard > text && heard[-1] >= '0' && heard[-1] <= '9') {
        heard--;
    }
    missing = (unsigned)strtoul(heard, NULL, 10);
    ck_assert_uint_eq(taken + missing, LINES_COUNT);
}

START_TEST(a_pipe_that_nobody_reads_holds_nobody_up)
{
    int before = dup(STDERR_FILENO);
    int ends[2];

    ck_assert_int_eq(pipe2(ends, O_CLOEXEC), 0);
    ck_assert_int_eq(fcntl(ends[0], F_SETFL, O_NONBLOCK), 0);
    ck_assert_int_ge(dup2(ends[1], STDERR_FILENO), 0);
    mu_log_init(&(struct mu_log_config){.name = "test", .is_stderr = true});
    check_log(ends[0], "test: a line of user's text 0\n");
    mu_log_done();
    ck_assert_int_ge(dup2(before, STDERR_FILENO), 0);
}
END_TEST

START_TEST(a_journal_that_stands_still_holds_nobody_up)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char directory[] = "/tmp/test_log.XXXXXX";
    struct stat status;
    char stream[64];
    int ear = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    ck_assert_ptr_nonnull(mkdtemp(directory));
    (void)snprintf(address.sun_path, sizeof(address.sun_path), "%s/socket", directory);
    ck_assert_int_eq(bind(ear, (struct sockaddr *)&address, sizeof(address)), 0);
    ck_assert_int_eq(fstat(STDERR_FILENO, &status), 0);
    (void)snprintf(stream, sizeof(stream), "%ju:%ju", (uintmax_t)status.st_dev,
                   (uintmax_t)status.st_ino);
    ck_assert_int_eq(setenv("JOURNAL_STREAM", stream, 1), 0);
    mu_log_init(&(struct mu_log_config){.name = "test", .journal = address.sun_path});
    mu_log_with(MU_TRACE_WARNING, &(struct mu_log_fields){.resource = "db", .node = "n1"}, "first");
    ck_assert_str_eq(drain(ear), "PRIORITY=4\nSYSLOG_IDENTIFIER=test\nMESSAGE=first\n"
                                 "MUSTER_RESOURCE=db\nMUSTER_NODE=n1\n");
    check_log(ear, "\nMESSAGE=a line of user's text 0\n");
    mu_log_done();
    (void)unlink(address.sun_path);
    (void)rmdir(directory);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("log");
    TCase *tcase = tcase_create("log");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_test(tcase, a_pipe_that_nobody_reads_holds_nobody_up);
    tcase_add_test(tcase, a_journal_that_stands_still_holds_nobody_up);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
