/* SPDX-License-Identifier: GPL-2.0-or-later */
/* daemon/load, on a /proc and cgroups that are made of plain files. */

#include <check.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "cts/unit/stage.h"
#include "daemon/load/census.h"
#include "daemon/load/host.h"
#include "doc/doc.h"
#include "replica/load_targets.h"
#include "sys/atomic_file.h"

/* Above every real pid, because the census leaves out its own. */
enum { PID = 5000000 };

static const char CONFIGURATION[] =
    "<configuration><crm_config/><nodes/><resources>"
    "<primitive id='app' class='ocf' provider='x' type='App'/>"
    "<primitive id='ip' class='ocf' provider='heartbeat' type='IPaddr2'/>"
    "<primitive id='mail' class='systemd' type='postfix'/>"
    "<primitive id='pg' class='ocf' provider='heartbeat' type='pgsql'><instance_attributes id='a'>"
    "<nvpair id='b' name='pgdata' value='/srv/pg/'/></instance_attributes></primitive>"
    "<primitive id='vm' class='ocf' provider='heartbeat' type='VirtualDomain'>"
    "<instance_attributes id='c'><nvpair id='d' name='config' value='/etc/libvirt/one.xml'/>"
    "</instance_attributes></primitive></resources><constraints/></configuration>";

enum { APP, IP, MAIL, PG, VM, TARGETS_COUNT };

static struct mu_stage stage;
static struct mu_arena arena;
static struct mu_load_census census;
static struct mu_load_target targets[TARGETS_COUNT];
static struct mu_load_tally tallies[TARGETS_COUNT];
static struct mu_load_host host;

static void
setup(void)
{
    static const char *const ids[TARGETS_COUNT] = {"app", "ip", "mail", "pg", "vm"};
    const struct mu_span xml = {(const unsigned char *)CONFIGURATION, strlen(CONFIGURATION)};
    const struct mu_config *config;
    struct mu_errbuf err = {.text = ""};
    struct mu_doc *doc;

    mu_stage_open(&stage, "load");
    mu_arena_init(&arena, 1 << 26);
    mu_load_census_init(&census, stage.folder);
    ck_assert_int_eq(mu_doc_parse(xml, &doc, &err), 0);
    ck_assert_msg(mu_config_read(&arena, doc, MU_CONFIG_STRICT, &config, &err) == 0, "%s",
                  err.text);
    mu_doc_free(doc);
    for (size_t i = 0; i < TARGETS_COUNT; i++) {
        targets[i] = mu_load_target_make(config, ids[i], &arena);
    }
}

static void
teardown(void)
{
    mu_load_census_done(&census);
    mu_arena_done(&arena);
    mu_stage_close(&stage);
}

/* Each '|' in 'text' stands for NUL. */
static void
file_put(const char *directory, const char *name, const char *text)
{
    const char *path = mu_text_make(&arena, "%s/%s", stage.folder, directory);
    const struct mu_atomic_file file = {
        .directory_fd = AT_FDCWD, .name = mu_text_make(&arena, "%s/%s", path, name), .mode = 0600};
    unsigned char *bytes = (unsigned char *)mu_arena_strdup(&arena, text);

    for (size_t i = 0; text[i]; i++) {
        bytes[i] = text[i] == '|' ? '\0' : bytes[i];
    }
    (void)mkdir(path, 0700);
    ck_assert_int_eq(mu_atomic_file_replace(&file, (struct mu_span){bytes, strlen(text)}), 0);
}

static const char *
directory_of(int number)
{
    return mu_text_make(&arena, "%d", PID + number);
}

/* Parent 0 is the init process. Each has 10 private and 90 shared pages. */
static void
process_put(int number, const char *name, int parent, int ticks, int children_ticks)
{
    file_put(directory_of(number), "stat",
             mu_text_make(&arena, "%d (%s) S %d 1 1 0 -1 0 0 0 0 0 %d 0 %d 0 20 0 1 0 77 0 0\n",
                          PID + number, name, parent ? PID + parent : 1, ticks, children_ticks));
    file_put(directory_of(number), "statm", "500 100 90 1 0 1 0\n");
}

static void
count(void)
{
    memset(tallies, 0, sizeof(tallies));
    ck_assert(mu_load_census_measure_usage(
        &census, &(struct mu_load_targets){targets, TARGETS_COUNT}, false, tallies));
}

START_TEST(processes_are_found_by_environment_parent_unit_and_command)
{
    process_put(9, "a) b", 0, 0, 0);
    file_put(directory_of(9), "environ", "A=1|OCF_RESOURCE_INSTANCE=app|");
    process_put(1, "worker", 9, 0, 0);
    process_put(2, "master", 0, 0, 0);
    file_put(directory_of(2), "cgroup", "0::/system.slice/postfix.service\n");
    process_put(3, "postgres", 0, 0, 0);
    file_put(directory_of(3), "cmdline", "postgres|-D|/srv/pg|");
    process_put(4, "qemu-system-x86", 0, 0, 0);
    file_put(directory_of(4), "cmdline", "qemu|-name|guest=one,debug-threads=on|");
    process_put(5, "qemu-system-x86", 0, 0, 0);
    file_put(directory_of(5), "cmdline", "qemu|-name|guest=one2,debug-threads=on|");
    process_put(6, "tar", 0, 0, 0);
    file_put(directory_of(6), "cmdline", "tar|c|/srv/pg|");
    file_put(directory_of(6), "cgroup", "0::/system.slice/my-postfix.service\n");
    file_put(directory_of(6), "environ", "OCF_RESOURCE_INSTANCE=app|MUSTER_JOB_NODE=n1|");
    count();
    ck_assert_uint_eq(tallies[APP].processes_count, 2);
    ck_assert_int_eq(tallies[APP].memory_bytes, (10 + 10 + 90) * sysconf(_SC_PAGESIZE));
    ck_assert(tallies[MAIL].processes_count == 1 && tallies[PG].processes_count == 1);
    ck_assert(tallies[VM].processes_count == 1 && tallies[IP].processes_count == 0);
    ck_assert(targets[IP].is_processless && !targets[APP].is_processless);
}
END_TEST

START_TEST(the_time_of_an_ended_child_counts_once)
{
    process_put(1, "app", 0, 1000, 0);
    file_put(directory_of(1), "environ", "OCF_RESOURCE_INSTANCE=app|");
    process_put(2, "worker", 1, 100, 0);
    count();
    file_put(directory_of(1), "environ", "a new title");
    process_put(1, "app", 0, 1010, 150);
    file_put(directory_of(2), "stat", "");
    process_put(3, "worker", 1, 5, 0);
    count();
    ck_assert_int_eq(tallies[APP].cpu_us, (10 + 50 + 5) * (1000000 / sysconf(_SC_CLK_TCK)));
}
END_TEST

static struct mu_load_counters
host_read(void)
{
    file_put(".", "meminfo", "MemTotal:  8192 kB\nMemFree:  1 kB\nMemAvailable:  6144 kB\n");
    mu_load_host_init(&host, stage.folder);
    return mu_load_host_read(&host);
}

START_TEST(a_machine_needs_neither_cgroups_nor_pressure)
{
    struct mu_load_counters counters = host_read();
    struct mu_text_buffer stat;

    ck_assert(counters.cpu_us < 0 && counters.pressure_cpu < 0 && counters.pressure_io < 0);
    ck_assert_int_eq(counters.memory_available_bytes, 6 << 20);
    mu_text_buffer_init(&stat, &arena);
    mu_text_buffer_add(&stat, "cpu  9 9 9 9 9 9 9 9 9 9\n");
    for (int i = 0; i < 1024; i++) {
        mu_text_buffer_add(&stat, "cpu%d 1 2 3 500 600 4 5 6 700 800\n", i);
    }
    file_put(".", "stat", stat.data);
    file_put("pressure", "io", "some avg10=12.50 avg60=1.00\nfull avg10=3.00\n");
    counters = host_read();
    ck_assert_int_eq(counters.cpu_us, counters.cpu_capacity_milli / 1000 * INT64_C(21) *
                                          (1000000 / sysconf(_SC_CLK_TCK)));
    ck_assert_int_eq(counters.pressure_io, 12);
}
END_TEST

/* Returns the busy time of one CPU, of which the kernel has sampled almost nothing. */
static int64_t
guest_busy_us(const char *uptime, int64_t idle_s)
{
    struct mu_load_counters counters;
    struct mu_text_buffer stat;

    mu_text_buffer_init(&stat, &arena);
    mu_text_buffer_add(&stat, "cpu  9 9 9 9 9 9 9 9 9 9\n");
    for (int i = 0; i < 1024; i++) {
        mu_text_buffer_add(&stat, "cpu%d 1 0 0 %lld 0 0 0 0 0 0\n", i,
                           (long long)idle_s * sysconf(_SC_CLK_TCK));
    }
    file_put(".", "stat", stat.data);
    file_put(".", "uptime", uptime);
    counters = mu_load_host_read(&host);
    return counters.cpu_us / (counters.cpu_capacity_milli / 1000);
}

START_TEST(a_guest_that_misses_samples_is_busy_unless_it_is_idle)
{
    (void)host_read();
    ck_assert_int_eq(guest_busy_us("100.05 0.00\n", 90), 10050000);
    ck_assert_int_eq(guest_busy_us("102.05 0.00\n", 90), 12050000);
    /* Rounding does not turn the counter back. */
    ck_assert_int_eq(guest_busy_us("104.04 0.00\n", 92), 12050000);
}
END_TEST

START_TEST(a_container_has_the_limits_and_usage_of_its_cgroup)
{
    struct mu_load_counters counters;

    file_put("self", "cgroup", "0::/system\n");
    file_put("self", "mountinfo",
             mu_text_make(&arena, "1 2 0:3 / %s/cg rw - cgroup2 none rw\n", stage.folder));
    file_put("cg", "cgroup.procs", "");
    file_put("cg", "cpu.max", "25000 100000\n");
    file_put("cg", "cpu.stat", "usage_usec 4711\n");
    file_put("cg", "cpu.pressure", "some avg10=40.00 avg60=1.00\n");
    file_put("cg", "memory.max", "4194304\n");
    file_put("cg", "memory.stat", "anon 1048576\nfile 3000000\nshmem 0\n");
    ck_assert_int_eq(host_read().memory_total_bytes, 8 << 20);
    file_put("cg", "cgroup.type", "domain\n");
    counters = host_read();
    ck_assert(counters.cpu_capacity_milli == 250 && counters.cpu_us == 4711);
    ck_assert(counters.memory_total_bytes == 4 << 20 && counters.memory_available_bytes == 3 << 20);
    ck_assert(counters.pressure_cpu == 40 && counters.pressure_io < 0);
    file_put("cg", "cpu.max", "max 100000\n");
    file_put("cg", "memory.max", "max\n");
    counters = host_read();
    ck_assert(counters.cpu_capacity_milli >= 1000 && counters.memory_total_bytes == 8 << 20);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("load_proc");
    TCase *tcase = tcase_create("load_proc");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 300);
    tcase_add_test(tcase, processes_are_found_by_environment_parent_unit_and_command);
    tcase_add_test(tcase, the_time_of_an_ended_child_counts_once);
    tcase_add_test(tcase, a_machine_needs_neither_cgroups_nor_pressure);
    tcase_add_test(tcase, a_guest_that_misses_samples_is_busy_unless_it_is_idle);
    tcase_add_test(tcase, a_container_has_the_limits_and_usage_of_its_cgroup);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
