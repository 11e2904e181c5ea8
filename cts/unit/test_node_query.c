/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of node queries: the strings that release 0.2 sends, their permissions, and
 * the denial of everything else. The addresses in the reply about a host. */

#include <arpa/inet.h>
#include <check.h>
#include <errno.h>
#include <ifaddrs.h>
#include <string.h>

#include "api/node_query.h"
#include "base/text.h"
#include "cts/unit/lone_core.h"
#include "daemon/services/host_facts.h"

static const struct {
    const char *wire;
    struct mu_node_query query;
    enum mu_node_query_permission permission;
} known[] = {
    {NULL, {.type = MU_NODE_QUERY_HOST_INFO}, MU_NODE_PERMISSION_READ},
    {"fencing", {.type = MU_NODE_QUERY_FENCING}, MU_NODE_PERMISSION_WRITE},
    {"history n1 2026-01-02 03:04",
     {.type = MU_NODE_QUERY_HISTORY, .node = "n1", .text = "2026-01-02 03:04"},
     MU_NODE_PERMISSION_WRITE},
    {"history n1 ",
     {.type = MU_NODE_QUERY_HISTORY, .node = "n1", .text = ""},
     MU_NODE_PERMISSION_WRITE},
    {"nodelist {\"stop\": true}",
     {.type = MU_NODE_QUERY_NODELIST, .text = "{\"stop\": true}"},
     MU_NODE_PERMISSION_ROOT},
    {"dismiss w1 -",
     {.type = MU_NODE_QUERY_DISMISS, .node = "w1", .text = "-"},
     MU_NODE_PERMISSION_WRITE_ALL},
    {"protect n1 {}",
     {.type = MU_NODE_QUERY_PROTECT, .node = "n1", .text = "{}"},
     MU_NODE_PERMISSION_WRITE_RESOURCES},
    {"corosync {}", {.type = MU_NODE_QUERY_COROSYNC, .text = "{}"}, MU_NODE_PERMISSION_ROOT},
    {"copy n1 {}",
     {.type = MU_NODE_QUERY_COPY, .node = "n1", .text = "{}"},
     MU_NODE_PERMISSION_ROOT},
    {"remote-key w1 new",
     {.type = MU_NODE_QUERY_REMOTE_KEY, .node = "w1", .text = "new"},
     MU_NODE_PERMISSION_ROOT},
    {"dismiss-all", {.type = MU_NODE_QUERY_DISMISS_ALL}, MU_NODE_PERMISSION_ROOT},
    {"watchdog-test n2 start",
     {.type = MU_NODE_QUERY_WATCHDOG_TEST, .node = "n2", .text = "start"},
     MU_NODE_PERMISSION_FENCE},
    {"job-output 18446744073709551615 32768 n2",
     {.type = MU_NODE_QUERY_JOB_OUTPUT, .node = "n2", .run = UINT64_MAX, .offset = 32768},
     MU_NODE_PERMISSION_ROOT},
    {"job-output direct 7 0 n2",
     {.type = MU_NODE_QUERY_JOB_TRANSFER, .node = "n2", .run = 7},
     MU_NODE_PERMISSION_ROOT},
    {"job-output logs n2 {}",
     {.type = MU_NODE_QUERY_LOGS, .node = "n2", .text = "{}"},
     MU_NODE_PERMISSION_ROOT},
    {"service-log n2 {}",
     {.type = MU_NODE_QUERY_SERVICE_LOG, .node = "n2", .text = "{}"},
     MU_NODE_PERMISSION_JOURNAL},
    {"job-output results n2 0 7 0 0 0 0 ;",
     {.type = MU_NODE_QUERY_JOB_RESULTS, .node = "n2", .text = "0 7 0 0 0 0 ;"},
     MU_NODE_PERMISSION_ROOT},
};

/* clang-format off */
static const char *const denied[] = {
    "reboot",             " ",
    "Fencing",            "fencing ",
    "fencing now",        "fencings",
    "nodelist",           "nodelist{}",
    "history",            "history n1",
    "history  x",         "job-output",
    "job-output 1 0",     "job-output 1 0 ",
    "job-output 1 n2",    "job-output -1 0 n2",
    "job-output 1x 0 n2", "job-output 18446744073709551616 0 n2",
};
/* clang-format on */

START_TEST(known_query_round_trips)
{
    const struct mu_node_query *expected = &known[_i].query;
    struct mu_node_query query;
    struct mu_errbuf err;
    struct mu_arena arena;

    mu_arena_init(&arena, 1 << 20);
    ck_assert_pstr_eq(mu_node_query_format(expected, &arena), known[_i].wire);
    ck_assert_int_eq(mu_node_query_parse(known[_i].wire, &query, &err), 0);
    ck_assert_int_eq(query.type, expected->type);
    ck_assert_str_eq(query.node, expected->node);
    ck_assert_pstr_eq(query.text, expected->text);
    ck_assert_uint_eq(query.run, expected->run);
    ck_assert_uint_eq(query.offset, expected->offset);
    ck_assert_int_eq(mu_node_query_permission(known[_i].wire), known[_i].permission);
    mu_arena_done(&arena);
}
END_TEST

START_TEST(unknown_query_is_denied)
{
    struct mu_node_query query;
    struct mu_errbuf err;

    ck_assert_int_eq(mu_node_query_parse(denied[_i], &query, &err), -EACCES);
    ck_assert_ptr_nonnull(strstr(err.text, denied[_i]));
    ck_assert_int_eq(mu_node_query_permission(denied[_i]), MU_NODE_PERMISSION_DENIED);
}
END_TEST

/* An earlier row must not capture a later one, which may need more permission. */
START_TEST(no_row_shadows_another)
{
    static const enum mu_node_query_type types[] = {
#define QUERY(type, handler, name, argument, permission, description) MU_NODE_QUERY_##type,
#include "api/node_query.def"
#undef QUERY
    };
    struct mu_arena arena;

    mu_arena_init(&arena, 1 << 20);
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        struct mu_node_query query = {.type = types[i], .node = "n1", .text = "x"};
        const char *wire = mu_node_query_format(&query, &arena);
        struct mu_errbuf err;

        ck_assert_int_eq(mu_node_query_parse(wire, &query, &err), 0);
        ck_assert_int_eq(query.type, types[i]);
    }
    mu_arena_done(&arena);
}
END_TEST

START_TEST(node_name_is_bounded)
{
    char wire[2 * MU_NAME_SIZE_MAX];

    mu_text_format(wire, sizeof(wire), "job-output 1 0 %0*d", MU_NAME_SIZE_MAX - 1, 0);
    ck_assert_int_eq(mu_node_query_permission(wire), MU_NODE_PERMISSION_ROOT);
    mu_text_format(wire, sizeof(wire), "job-output 1 0 %0*d", MU_NAME_SIZE_MAX, 0);
    ck_assert_int_eq(mu_node_query_permission(wire), MU_NODE_PERMISSION_DENIED);
}
END_TEST

START_TEST(only_the_named_node_replies)
{
    const struct mu_node_query all = {.type = MU_NODE_QUERY_FENCING};
    const struct mu_node_query one = {.type = MU_NODE_QUERY_HISTORY, .node = "n1"};

    ck_assert(mu_node_query_targets_node(&all, "n10"));
    ck_assert(mu_node_query_targets_node(&one, "n1"));
    ck_assert(!mu_node_query_targets_node(&one, "n10"));
}
END_TEST

int wrap_getifaddrs(struct ifaddrs **ret_list) __asm__("__wrap_getifaddrs");
void wrap_freeifaddrs(struct ifaddrs *list) __asm__("__wrap_freeifaddrs");

static struct ifaddrs interface;

int
wrap_getifaddrs(struct ifaddrs **ret_list)
{
    *ret_list = &interface;
    return 0;
}

void
wrap_freeifaddrs(struct ifaddrs *list)
{
    ck_assert_ptr_eq(list, &interface);
}

static struct {
    char name[16];
    bool is_reported;
} interfaces[] = {{"eth0", true},     {"br0", true},     {"docker0", false},
                  {"podman1", false}, {"virbr0", false}, {"cni-podman0", false}};

/* It is the same on every host, so "muster check" would report a duplicate. */
START_TEST(address_of_a_local_bridge_is_omitted)
{
    static struct sockaddr_in address = {.sin_family = AF_INET};
    const struct mu_exec_config exec = {.run_folder = "."};
    json_t *facts;

    ck_assert_int_eq(inet_pton(AF_INET, "192.0.2.1", &address.sin_addr), 1);
    interface.ifa_name = interfaces[_i].name;
    interface.ifa_addr = (struct sockaddr *)&address;
    facts =
        mu_host_facts_make(&(struct mu_host_facts_context){.exec = &exec, .state_directory = "."});
    ck_assert_uint_eq(json_array_size(json_object_get(facts, "addresses")),
                      interfaces[_i].is_reported);
    json_decref(facts);
}
END_TEST

/* The ring can deliver both a query and the copy that its sender has sent again. */
START_TEST(repeated_query_is_answered_once)
{
    const struct mu_request query = {.type = MU_REQUEST_NODE_QUERY, .name = "fencing"};
    struct mu_lone_core lone;

    mu_lone_core_start(&lone, (struct mu_crash_record){0});
    mu_lone_core_submit(&lone, query);
    lone.requests_count--;
    mu_lone_core_submit(&lone, query);
    ck_assert_uint_eq(lone.queries_count, 1);
    mu_lone_core_submit(&lone, query);
    ck_assert_uint_eq(lone.queries_count, 2);
    lone.requests_count--;
    mu_lone_core_submit(&lone, (struct mu_request){.type = MU_REQUEST_NODE_QUERY, .name = ""});
    ck_assert_uint_eq(lone.queries_count, 3);
    mu_lone_core_done(&lone);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("node_query");
    TCase *tcase = tcase_create("all");
    SRunner *runner;
    int failed;

    tcase_add_loop_test(tcase, known_query_round_trips, 0, sizeof(known) / sizeof(known[0]));
    tcase_add_loop_test(tcase, unknown_query_is_denied, 0, sizeof(denied) / sizeof(denied[0]));
    tcase_add_test(tcase, no_row_shadows_another);
    tcase_add_test(tcase, node_name_is_bounded);
    tcase_add_test(tcase, repeated_query_is_answered_once);
    tcase_add_test(tcase, only_the_named_node_replies);
    tcase_add_loop_test(tcase, address_of_a_local_bridge_is_omitted, 0,
                        sizeof(interfaces) / sizeof(interfaces[0]));
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
