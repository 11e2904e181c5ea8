/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The guard's disk workers on a file. What sbd would write is written here byte by byte;
 * cts/vm/self_fencing.py compares with the real program. */

#include <check.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemon/guard/disk.h"
#include "sys/sbd_disk.h"

enum { NODES_COUNT = 6, WAIT_S = 100, CLUSTER = 77 };

static const char *const names[NODES_COUNT] = {"n1", "n2", "n3", "n4", "n5", "n6"};
static struct mu_disks *guards[NODES_COUNT];
static char path[64];
static int fd;
static off_t sector_size;
static uint64_t number;

static void
put(off_t sector, off_t offset, const char *bytes, size_t size)
{
    ck_assert_int_eq(pwrite(fd, bytes, size, sector * sector_size + offset), (ssize_t)size);
    ck_assert_int_eq(fdatasync(fd), 0);
}

static const char *
get(off_t sector)
{
    static char bytes[MU_SBD_RECORD_SIZE];

    ck_assert_int_eq(pread(fd, bytes, sizeof(bytes), sector * sector_size), sizeof(bytes));
    return bytes;
}

/* As "sbd -1 5 -4 10 create": it erases 511 sectors, and no heartbeat. */
static void
sbd_create(off_t size, char uuid)
{
    char header[49] = "SBD_SBD_\2\377\0\0"
                      "\0\0\0\0\0\0\0\5\0\0\0\2\0\0\0\1\0\0\0\12\1";
    char *zeros = calloc(511, (size_t)size);

    sector_size = size;
    header[14] = (char)(size >> 8);
    memset(header + 33, uuid, 16);
    put(0, 0, zeros, 511 * (size_t)size);
    put(0, 0, header, sizeof(header));
    free(zeros);
}

static void
setup(void)
{
    (void)snprintf(path, sizeof(path), "test_sbd_disk.XXXXXX");
    fd = mkstemp(path);
    ck_assert_int_eq(ftruncate(fd, 4 << 20), 0);
    sbd_create(512, 'a');
    for (int i = 0; i < NODES_COUNT; i++) {
        guards[i] = mu_disks_new();
    }
}

static void
teardown(void)
{
    for (int i = 0; i < NODES_COUNT; i++) {
        mu_disks_free(guards[i]);
    }
    while (wait(NULL) > 0) { /* Each worker exits by itself. */
    }
    close(fd);
    (void)unlink(path);
}

static struct mu_guard_disk_request
beat(int node)
{
    number++;
    return (struct mu_guard_disk_request){
        .number = number,
        .path = path,
        .cluster = CLUSTER,
        .node = names[node],
        .has_heartbeat = true,
        .heartbeat = {(uint32_t)node + 1, 9, number, {11, 12, 4188}, true}};
}

static struct mu_guard_disk_result
receive(int node)
{
    struct pollfd ready = {.fd = mu_disks_fd(guards[node]), .events = POLLIN};
    struct mu_guard_disk_result result;

    do {
        ck_assert_int_eq(poll(&ready, 1, WAIT_S * 1000), 1);
    } while (!mu_disks_take_result(guards[node], &result));
    return result;
}

static struct mu_guard_disk_result
perform(int node, struct mu_guard_disk_request request)
{
    struct mu_guard_disk_result result;

    mu_disks_submit_request(guards[node], &request);
    result = receive(node);
    ck_assert_uint_eq(result.number, request.number);
    return result;
}

static struct mu_guard_disk_result
succeed(int node, struct mu_guard_disk_request request)
{
    struct mu_guard_disk_result result = perform(node, request);

    ck_assert_msg(!result.fault, "%s", result.fault);
    return result;
}

static void
expect_fault(int node, struct mu_guard_disk_request request, const char *cause)
{
    const char *fault = perform(node, request).fault;

    ck_assert_msg(fault && strstr(fault, cause), "%s", fault ? fault : "no fault");
}

/* Returns the only child. */
static pid_t
worker_find(void)
{
    char line[32] = "";
    FILE *file = fopen("/proc/thread-self/children", "re");

    if (file) {
        ck_assert(fgets(line, sizeof(line), file));
        (void)fclose(file);
    }
    return (pid_t)strtol(line, NULL, 10);
}

START_TEST(heartbeats_and_pills_use_the_slots_of_sbd)
{
    const struct mu_guard_disk_pill pills[] = {{"gone", MU_GUARD_PILL_RESET},
                                               {"n2", MU_GUARD_PILL_OFF}};
    struct mu_guard_disk_request request;
    struct mu_guard_disk_result result;

    sbd_create(_i == 0 ? 512 : 4096, 'b');
    put(1 + 2 * 40, 0, "\1N2", 3);
    (void)succeed(1, beat(1));
    request = beat(0);
    request.pills = pills;
    request.pills_count = 2;
    result = succeed(0, request);
    ck_assert(result.watchdog_ms == 5000 && result.msgwait_ms == 10000 && result.uuid[15] == 'b');
    ck_assert_uint_eq(result.rows_count, 2);
    ck_assert_uint_eq(result.rows[1].heartbeat.node_id, 2);
    ck_assert_uint_eq(result.rows[1].heartbeat.counter, request.number - 1);
    ck_assert_int_eq(result.rows[1].heartbeat.binding.wait_ms, 4188);
    ck_assert_int_eq(result.rows[1].pill, MU_GUARD_PILL_OFF);
    ck_assert_str_eq(get(1), "\1n1");
    ck_assert_str_eq(get(2 + 2 * 40), "\3n1");
    ck_assert_mem_eq(get(511 + 40), "MUSTERH1", 8);

    result = succeed(1, beat(1));
    ck_assert(result.pill == MU_GUARD_PILL_OFF && result.is_from_guard);
    request = beat(1);
    request.clears_mailbox = true;
    ck_assert_int_eq(succeed(1, request).pill, MU_GUARD_PILL_NONE);
    put(2 + 2 * 40, 0, "\2admin", 6);
    result = succeed(1, beat(1));
    ck_assert(result.pill == MU_GUARD_PILL_RESET && !result.is_from_guard);
    ck_assert_str_eq(result.sender, "admin");
}
END_TEST

START_TEST(nodes_that_allocate_at_once_get_a_slot_each)
{
    for (int round = 0; round < 3; round++) {
        for (int i = 0; i < NODES_COUNT; i++) {
            struct mu_guard_disk_request request = beat(i);

            mu_disks_submit_request(guards[i], &request);
        }
        for (int i = 0; i < NODES_COUNT; i++) {
            (void)receive(i);
        }
    }
    for (int i = 0; i < NODES_COUNT; i++) {
        (void)succeed(i, beat(i));
    }
    ck_assert_uint_eq(succeed(0, beat(0)).rows_count, NODES_COUNT);
    ck_assert_str_eq(get(1 + 2 * NODES_COUNT), "");
}
END_TEST

START_TEST(a_node_that_loses_its_slot_takes_the_next)
{
    (void)succeed(0, beat(0));
    put(1, 0, "\1sbd", 4);
    ck_assert_uint_eq(succeed(0, beat(0)).rows_count, 1);
    ck_assert_str_eq(get(1), "\1sbd");
    ck_assert_str_eq(get(3), "\1n1");
}
END_TEST

START_TEST(a_renamed_node_has_one_heartbeat)
{
    struct mu_guard_disk_request request;

    (void)succeed(0, beat(0));
    request = beat(0);
    request.node = "renamed";
    ck_assert_uint_eq(succeed(0, request).rows_count, 1);
    ck_assert_str_eq(get(3), "\1renamed");
}
END_TEST

START_TEST(a_torn_heartbeat_is_no_row)
{
    (void)succeed(1, beat(1));
    ck_assert_uint_eq(succeed(0, beat(0)).rows_count, 2);
    ck_assert(succeed(0, beat(0)).rows[0].heartbeat.has_claim);
    put(511, 39, "\377", 1);
    ck_assert_uint_eq(succeed(0, beat(0)).rows_count, 1);
}
END_TEST

START_TEST(the_disk_of_another_cluster_is_not_written)
{
    struct mu_guard_disk_request request = beat(1);

    request.cluster = CLUSTER + 1;
    (void)succeed(1, request);
    expect_fault(0, beat(0), "node \"n2\" of another cluster");
    ck_assert_str_eq(get(3), "");
    sbd_create(512, 'c');
    put(1, 0, "\1n2", 3);
    ck_assert_uint_eq(succeed(0, beat(0)).rows_count, 1);
}
END_TEST

START_TEST(each_fault_has_its_cause)
{
    struct mu_guard_disk_request request = beat(0);

    request.path = "/nonexistent";
    expect_fault(0, request, "does not exist");
    request.path = ".";
    expect_fault(0, request, "neither a block device nor a file");
    put(0, 8, "\3", 1);
    expect_fault(0, beat(0), "not of version 2.1");
    put(0, 0, "XFSB", 4);
    expect_fault(0, beat(0), "no SBD header");
    ck_assert_str_eq(get(1), "");
    sbd_create(512, 'a');
    put(0, 9, "\1", 1);
    (void)succeed(0, beat(0));
    expect_fault(1, beat(1), "all of its 1 slots are in use");
    ck_assert_int_eq(ftruncate(fd, 256 << 10), 0);
    expect_fault(2, beat(2), "it has 256 KiB, and 766 sectors of 512 bytes need 383 KiB");
    ck_assert_int_eq(unlink(path), 0);
    expect_fault(0, beat(0), "does not exist");
}
END_TEST

START_TEST(a_failed_write_is_a_fault)
{
    struct rlimit before;

    /* The worker inherits a limit that ends before the heartbeats. */
    ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &(struct rlimit){65536, before.rlim_max}), 0);
    expect_fault(0, beat(0), "a write failed");
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &before), 0);
}
END_TEST

START_TEST(a_hung_worker_blocks_only_the_heartbeat_of_its_successor)
{
    struct mu_guard_disk_request request;
    struct mu_guard_disk_result result;
    pid_t pid;

    (void)succeed(0, beat(0));
    pid = worker_find();
    if (pid == 0) {
        return; /* The kernel does not list children. */
    }
    ck_assert_int_eq(kill(pid, SIGSTOP), 0);
    ck_assert_int_eq(waitpid(pid, NULL, WUNTRACED), pid);
    request = beat(0);
    mu_disks_submit_request(guards[0], &request);
    ck_assert(!mu_disks_take_result(guards[0], &result));
    mu_disks_free(guards[0]);
    guards[0] = mu_disks_new();
    expect_fault(0, beat(0), "an earlier muster-guard");
    ck_assert_int_eq(kill(pid, SIGCONT), 0);
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
    (void)succeed(0, beat(0));

    pid = worker_find();
    ck_assert_int_eq(kill(pid, SIGKILL), 0);
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
    expect_fault(0, beat(0), "worker process");
    (void)succeed(0, beat(0));
}
END_TEST

START_TEST(a_new_header_fits_the_lease)
{
    struct mu_sbd_disk *disk = mu_sbd_disk_new();
    struct mu_errbuf err;

    for (int64_t outage_ms = 500; outage_ms < 100000; outage_ms += 500) {
        struct mu_sbd_header header = mu_sbd_make_header(512, outage_ms);

        ck_assert(mu_sbd_check_msgwait(&header, header.watchdog_s * INT64_C(1000),
                                       MU_GUARD_TIMING_LATE, NULL));
    }
    ck_assert_int_eq(mu_sbd_disk_open(disk, path, MU_SBD_DISK_EXCLUSIVE, &err), 0);
    ck_assert_int_eq(mu_sbd_disk_format(disk, mu_sbd_make_header(512, 3000), &err), 0);
    ck_assert_mem_eq(get(0), "SBD_SBD_\2\377\0\0\0\0\2\0\0\0\0\3\0\0\0\2\0\0\0\1\0\0\0\12\1", 33);
    ck_assert(!mu_sbd_check_msgwait(&disk->header, 13000, MU_GUARD_TIMING_EXACT, &err));
    ck_assert_msg(strstr(err.text, "10 s is less than the 15.8 s"), "%s", err.text);
    ck_assert(mu_sbd_check_msgwait(&disk->header, 5000, MU_GUARD_TIMING_EXACT, &err));
    ck_assert(!mu_sbd_check_msgwait(&disk->header, 5000, MU_GUARD_TIMING_LATE, &err));
    ck_assert_msg(strstr(err.text, "10 s is less than the 13.6 s"), "%s", err.text);
    mu_sbd_disk_free(disk);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("sbd_disk");
    TCase *all = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(all, setup, teardown);
    tcase_set_timeout(all, WAIT_S);
    tcase_add_loop_test(all, heartbeats_and_pills_use_the_slots_of_sbd, 0, 2);
    tcase_add_test(all, nodes_that_allocate_at_once_get_a_slot_each);
    tcase_add_test(all, a_node_that_loses_its_slot_takes_the_next);
    tcase_add_test(all, a_renamed_node_has_one_heartbeat);
    tcase_add_test(all, a_torn_heartbeat_is_no_row);
    tcase_add_test(all, the_disk_of_another_cluster_is_not_written);
    tcase_add_test(all, each_fault_has_its_cause);
    tcase_add_test(all, a_failed_write_is_a_fault);
    tcase_add_test(all, a_hung_worker_blocks_only_the_heartbeat_of_its_successor);
    tcase_add_test(all, a_new_header_fits_the_lease);
    suite_add_tcase(suite, all);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
