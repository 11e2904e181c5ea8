/* SPDX-License-Identifier: GPL-2.0-or-later */
/* People write corosync.conf by hand: a node that comes or goes must not cost
 * them a comment, and never the quorum. */

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "ring/invite.h"
#include "ring/ringconf.h"

static struct mu_arena arena;
static struct mu_errbuf err;

static const struct mu_ringconf_node alpha = {"alpha", 1, {"192.0.2.1"}, NULL};
static const struct mu_ringconf_node beta = {"beta", 2, {"192.0.2.2"}, NULL};
static const struct mu_ringconf_node gamma_node = {"gamma", 3, {"192.0.2.3"}, NULL};

/* 'text' with carriage returns. */
static char *
dos_of(const char *text)
{
    struct mu_text_buffer buffer;

    mu_text_buffer_init(&buffer, &arena);
    for (; *text; text++) {
        mu_text_buffer_add(&buffer, *text == '\n' ? "\r\n" : "%c", *text);
    }
    return buffer.data;
}

static char *
added(const char *text, const struct mu_ringconf_node *node)
{
    char *after = NULL;

    ck_assert_int_eq(mu_ringconf_add_node(&arena, text, node, &after, &err), 0);
    return after;
}

static char *
removed(const char *text, const char *name)
{
    char *after = NULL;

    ck_assert_int_eq(mu_ringconf_remove_node(&arena, text, name, &after, &err), 0);
    return after;
}

static char *
fresh(void)
{
    struct mu_ringconf_node first = alpha;
    struct mu_ringconf conf = {.cluster_name = "web", .nodes = &first, .nodes_count = 1};

    ck_assert(mu_token_profile_choose("fast", 0, &conf.pace));
    return mu_ringconf_format(&arena, &conf, false);
}

START_TEST(a_new_file_says_what_was_asked)
{
    struct mu_ringconf conf;

    mu_ringconf_read(&arena, fresh(), &conf);
    ck_assert_str_eq(conf.cluster_name, "web");
    ck_assert_uint_eq(conf.nodes_count, 1);
    ck_assert_str_eq(conf.nodes[0].addresses[0], "192.0.2.1");
    ck_assert_str_eq(conf.pace.name, "fast");
    ck_assert_uint_eq(conf.pace.token_ms, 300);
    ck_assert_uint_eq(mu_ringconf_links_count(&conf), 1);
}
END_TEST

/* Two nodes decide alone, one or three do not; and back to the first byte. */
START_TEST(quorum_follows_the_nodes)
{
    char *one = fresh();
    char *two = added(one, &beta);
    char *three = added(two, &gamma_node);

    ck_assert_ptr_null(strstr(one, "two_node"));
    ck_assert_ptr_nonnull(strstr(two, "\n    two_node: 1\n}"));
    ck_assert_ptr_null(strstr(three, "two_node"));
    ck_assert_str_eq(removed(three, "gamma"), two);
    ck_assert_str_eq(removed(two, "beta"), one);
}
END_TEST

#define HAND_WRITTEN \
    "# Ask Anna before you touch this {\n" \
    "totem {\n\tversion: 2\n\tinterface {\n\t\tlinknumber: 0\n\t}\n}\n" \
    "\n" \
    "nodelist {\n" \
    "\tnode {  # the old one\n\t\tring0_addr: 10.0.0.1\n\t\tnodeid: 7\n" \
    "\t\tname: old\n\t}\n" \
    "\t# room for more }\n" \
    "%s" \
    "}\n" \
    "unheard_of {\n  key: value }\n}\n" \
    "quorum {\n\tprovider: corosync_votequorum\n\texpected_votes: %d\n%s}"

/* Comments, unknown sections, tabs, and no newline at the end. */
START_TEST(what_people_wrote_stays)
{
    const char *before = mu_text_make(&arena, HAND_WRITTEN, "", 1, "");
    const char *after =
        mu_text_make(&arena, HAND_WRITTEN,
                     "\tnode {\n\t\tname: beta\n\t\tnodeid: 2\n\t\tring0_addr: 192.0.2.2\n"
                     "\t}\n",
                     2, "\ttwo_node: 1\n");

    ck_assert_str_eq(added(before, &beta), after);
    ck_assert_str_eq(removed(after, "beta"), before);
    before = mu_text_make(&arena, "\xef\xbb\xbf%s", dos_of(before));
    after = mu_text_make(&arena, "\xef\xbb\xbf%s", dos_of(after));
    ck_assert_str_eq(added(before, &beta), after);
    ck_assert_str_eq(removed(after, "beta"), before);
}
END_TEST

START_TEST(a_device_votes_with_two_nodes)
{
    const char *text = "nodelist {\n node {\n  name: alpha\n  nodeid: 1\n"
                       "  ring0_addr: a\n }\n}\n"
                       "quorum {\n device {\n  model: net\n }\n}\n";

    ck_assert_ptr_null(strstr(added(text, &beta), "two_node"));
}
END_TEST

#define DEVICE(votes, algorithm) \
    " device {\n  model: net\n" votes "  net {\n   algorithm: " algorithm "\n  }\n }\n"

/* Nodes without a name, as older pcs wrote them; 'first' is a line of node a. */
static char *
unnamed(const char *first, bool has_third, const char *quorum)
{
    return mu_text_make(&arena,
                        "nodelist {\n node {\n  ring0_addr: a\n  nodeid: 1\n%s }\n"
                        " node {\n  ring0_addr: b\n  nodeid: 2\n }\n%s}\n"
                        "quorum {\n provider: corosync_votequorum\n%s}\n",
                        first, has_third ? " node {\n  ring0_addr: c\n  nodeid: 3\n }\n" : "",
                        quorum);
}

START_TEST(votes_follow_the_nodes)
{
    static const char *const cases[][3] = {
        {"", " expected_votes: 4\n" DEVICE("  votes: 1\n", "ffsplit"),
         " expected_votes: 3\n" DEVICE("  votes: 1\n", "ffsplit")},
        {"", " expected_votes: 5\n" DEVICE("  votes: 2\n", "lms"),
         " expected_votes: 3\n" DEVICE("  votes: 1\n", "lms")},
        {"", DEVICE("", "lms"), DEVICE("", "lms")},
        {"  quorum_votes: 3\n", " expected_votes: 6\n" DEVICE("  votes: 1\n", "ffsplit"),
         " expected_votes: 5\n" DEVICE("  votes: 1\n", "ffsplit")},
        {"", " auto_tie_breaker: 1\n", " auto_tie_breaker: 1\n"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ck_assert_str_eq(removed(unnamed(cases[i][0], true, cases[i][1]), "c"),
                         unnamed(cases[i][0], false, cases[i][2]));
    }
    ck_assert_ptr_nonnull(strstr(added(unnamed("", false, cases[1][2]), &gamma_node), cases[1][1]));
    ck_assert_ptr_null(strstr(removed(unnamed("", false, cases[0][2]), "b"), "expected_votes"));
}
END_TEST

#define ATB " auto_tie_breaker: 1\n"

START_TEST(tie_breakers_follow_the_nodes)
{
    static const char *const cases[][2] = {
        {ATB " auto_tie_breaker_node: 3 1\n", ATB " auto_tie_breaker_node: 1\n"},
        {ATB " auto_tie_breaker_node: 3\n", ATB " auto_tie_breaker_node: lowest\n"},
        {ATB " auto_tie_breaker_node: 13  2\n", ATB " auto_tie_breaker_node: 13  2\n"},
        {DEVICE("  tie_breaker: 3\n", "lms"), DEVICE("  tie_breaker: lowest\n", "lms")},
        {" two_node: 0\n two_node: 0\n", " two_node: 1\n two_node: 1\n"},
        {" wait_for_all: 1\n", " wait_for_all: 1\n two_node: 1\n"},
    };
    static const char *const refused[] = {ATB " last_man_standing: 1\n", ATB " wait_for_all: 0\n"};
    char *after = NULL;

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ck_assert_str_eq(removed(unnamed("", true, cases[i][0]), "c"),
                         unnamed("", false, cases[i][1]));
    }
    ck_assert_ptr_nonnull(strstr(added(unnamed("", false, ATB), &gamma_node), "wait_for_all: 1"));
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        ck_assert_int_eq(
            mu_ringconf_add_node(&arena, unnamed("", false, refused[i]), &gamma_node, &after, &err),
            -ENOTSUP);
    }
    ck_assert_ptr_null(strstr(removed(unnamed("  quorum_votes: 2\n", true, ""), "c"), "two_node"));
    ck_assert_int_eq(mu_ringconf_remove_node(&arena, unnamed("  quorum_votes: 0\n", false, ""), "b",
                                             &after, &err),
                     -ENOTSUP);
}
END_TEST

START_TEST(an_edit_raises_the_version_and_can_be_undone)
{
    const char *text = mu_text_make(&arena, "totem {\n\tconfig_version: 9\n}\n%s",
                                    unnamed("  quorum_votes: 3\n", true, ""));
    struct mu_ringconf conf;

    mu_ringconf_read(&arena, text, &conf);
    text = added(removed(text, "a"), &conf.nodes[0]);
    ck_assert_ptr_nonnull(strstr(text, "\tconfig_version: 11\n"));
    ck_assert_ptr_nonnull(strstr(text, "quorum_votes: 3\n"));
}
END_TEST

START_TEST(risks_of_an_edit_are_known)
{
    static const struct {
        const char *first, *quorum, *name;
        bool has_third, is_quorate;
    } cases[] = {
        {"", "", "a", true, true},
        {"  quorum_votes: 2\n", "", "a", true, false},
        {"", "", "a", false, false},
        {"", " two_node: 1\n", "a", false, true},
        {"", DEVICE("  votes: 1\n", "ffsplit"), "a", false, true},
        {"", ATB, "a", false, false},
        {"", ATB, "b", false, true},
        {"", ATB " auto_tie_breaker_node: highest\n", "b", false, false},
    };
    const char *device = DEVICE("  votes: 1\n", "ffsplit");

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ck_assert_int_eq(mu_ringconf_is_quorate_without(
                             &arena, unnamed(cases[i].first, cases[i].has_third, cases[i].quorum),
                             cases[i].name),
                         cases[i].is_quorate);
    }
    ck_assert_ptr_nonnull(
        strstr(mu_ringconf_quorum_warning(&arena, unnamed("", true, device)), "ffsplit"));
    ck_assert_ptr_null(mu_ringconf_quorum_warning(&arena, unnamed("", false, device)));
    ck_assert_ptr_nonnull(
        strstr(mu_ringconf_quorum_warning(&arena, removed(unnamed("", false, device), "a")),
               "no quorum without the quorum device"));
    ck_assert_ptr_null(mu_ringconf_quorum_warning(
        &arena, removed(unnamed("", false, DEVICE("  votes: 1\n", "lms")), "a")));
}
END_TEST

START_TEST(a_device_is_written_and_read_again)
{
    struct mu_ringconf_node nodes[] = {alpha, beta};
    struct mu_ringconf conf = {
        .cluster_name = "web", .nodes = nodes, .nodes_count = 2, .device_host = "192.0.2.9"};
    const char *text;

    ck_assert(mu_token_profile_choose("fast", 0, &conf.pace));
    text = mu_ringconf_format(&arena, &conf, false);
    ck_assert_ptr_null(strstr(text, "two_node"));
    mu_ringconf_read(&arena, text, &conf);
    ck_assert(!mu_ringconf_is_example(&conf));
    ck_assert(conf.has_device);
    ck_assert_str_eq(conf.device_host, "192.0.2.9");
    ck_assert_uint_eq(conf.nodes_count, 2);
    ck_assert_ptr_null(strstr(removed(text, "beta"), "two_node"));
}
END_TEST

/* Names go into a file of lines: none can bring a line of its own. */
START_TEST(what_cannot_be_is_refused)
{
    const struct mu_ringconf_node wrong[] = {
        {"a b", 4, {"192.0.2.4"}, NULL},   {"a\n}", 4, {"192.0.2.4"}, NULL},
        {"", 4, {"192.0.2.4"}, NULL},      {"delta", 0, {"192.0.2.4"}, NULL},
        {"delta", 4, {NULL}, NULL},        {"delta", 4, {"192.0.2.4\n"}, NULL},
        {"alpha", 4, {"192.0.2.4"}, NULL}, {"delta", 1, {"192.0.2.4"}, NULL},
        {"delta", 4, {"192.0.2.1"}, NULL},
    };
    char *after = NULL;

    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        ck_assert_int_lt(mu_ringconf_add_node(&arena, fresh(), &wrong[i], &after, &err), 0);
    }
    ck_assert_int_lt(mu_ringconf_add_node(&arena, "totem {\n}\n", &beta, &after, &err), 0);
    ck_assert_int_lt(mu_ringconf_remove_node(&arena, fresh(), "alpha", &after, &err), 0);
    ck_assert_int_lt(mu_ringconf_remove_node(&arena, added(fresh(), &beta), "gamma", &after, &err),
                     0);
    ck_assert_ptr_null(after);
}
END_TEST

START_TEST(slow_first_pings_do_not_count_as_distance)
{
    /* One ping of 400 ms, and then 15 of 0.1 ms. */
    ck_assert_uint_le(mu_token_profile_estimate_round_trip(25094, 400000, 16), 100);
    ck_assert_uint_eq(mu_token_profile_estimate_round_trip(400000, 400000, 1), 0);
    ck_assert_uint_eq(mu_token_profile_estimate_round_trip(90000, 90000, 5), 90000);
    ck_assert_uint_gt(mu_token_profile_estimate_round_trip(90000, 400000, 2048), 89000);
}
END_TEST

START_TEST(the_network_bounds_the_pace)
{
    struct mu_token_profile pace;
    struct mu_ringconf conf;

    ck_assert(!mu_token_profile_choose("brisk", 0, &pace));
    ck_assert(mu_token_profile_choose("fast", 200, &pace));
    ck_assert_uint_eq(mu_token_profile_detection_ms(&pace, 2), 660);
    ck_assert_uint_eq(mu_token_profile_detection_ms(&pace, 3), 770);
    ck_assert_uint_eq(mu_token_profile_qdevice_detect_ms(&pace, 3), 12000);
    ck_assert(mu_token_profile_choose("fast", 20000, &pace));
    ck_assert_uint_eq(mu_token_profile_token_ms(&pace, 2), 1000);
    mu_ringconf_read(&arena, mu_ringconf_set_token_profile(&arena, fresh(), &pace), &conf);
    ck_assert_uint_eq(conf.pace.token_ms, 1000);
    ck_assert_str_eq(conf.pace.name, "fast");
}
END_TEST

START_TEST(each_link_of_the_fast_profile_has_a_ping_timeout)
{
    struct mu_ringconf_link link = {2, "198.51.100.1", MU_RINGCONF_NO_LINK};
    struct mu_ringconf conf;
    char *added;
    char *text;

    ck_assert_ptr_nonnull(strstr(fresh(), "linknumber: 0\n        knet_ping_interval: 200\n"
                                          "        knet_ping_timeout: 500\n    }\n"));
    ck_assert_int_eq(mu_ringconf_set_link(&arena, fresh(), &link, &added, NULL), 0);
    ck_assert_ptr_nonnull(strstr(added, "linknumber: 2\n        knet_ping_interval: 200\n"));
    ck_assert_int_eq(mu_ringconf_set_link(&arena, added, &link, &text, NULL), 0);
    ck_assert_str_eq(text, added);
    link.addresses = NULL;
    ck_assert_int_eq(mu_ringconf_set_link(&arena, added, &link, &text, NULL), 0);
    ck_assert_str_eq(text, fresh());
    mu_ringconf_read(&arena, text, &conf);
    ck_assert(mu_token_profile_choose("normal", 0, &conf.pace));
    ck_assert_ptr_nonnull(strstr(mu_ringconf_format(&arena, &conf, false), "interval: 200\n"));
    ck_assert(mu_token_profile_choose("patient", 0, &conf.pace));
    ck_assert_ptr_null(strstr(mu_ringconf_format(&arena, &conf, false), "interface"));
}
END_TEST

START_TEST(codes_survive_people)
{
    unsigned char random[MU_INVITE_RANDOM_SIZE] = {0, 1, 33, 3, 250, 31, 6};
    char code[MU_INVITE_SIZE];
    char read[MU_INVITE_SIZE];

    mu_invite_format_code(random, code);
    ck_assert_uint_eq(strlen(code), MU_INVITE_SIZE - 1);
    ck_assert_int_eq(mu_invite_parse_code(code, read), 0);
    ck_assert_str_eq(read, code);
    ck_assert_str_eq(code, "0113-TZ60-0000-000A");
    ck_assert_int_eq(mu_invite_parse_code("oil3 tz6oooooooooa", read), -EINVAL);
    ck_assert_int_eq(mu_invite_parse_code("oli3 tz60 0000 000a", read), 0);
    ck_assert_str_eq(read, code);
    for (size_t i = 0; code[i]; i++) { /* Every single typing error. */
        char typed[MU_INVITE_SIZE];

        mu_text_format(typed, sizeof(typed), "%s", code);
        typed[i] = typed[i] == 'X' ? 'Y' : 'X';
        ck_assert_int_eq(mu_invite_parse_code(typed, read), -EINVAL);
    }
}
END_TEST

START_TEST(weak_secrets_are_refused)
{
    static const char *const rows[][2] = {{"", "empty"},
                                          {"7c1e9a40b3f85d26e0a", "short"},
                                          {"7c1e9a40b3f85d26\ne0a47b91c5d3f862", "line"},
                                          {"{{ muster_cluster_secret }}", "template"},
                                          {"passwordpasswordpassword", "weak"},
                                          {"abcdefghijklmnopqrstuvwxyz0123456789", "weak"}};

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const char *problem = mu_invite_check_secret(rows[i][0]);

        ck_assert_msg(problem && strstr(problem, rows[i][1]), "%s", rows[i][0]);
    }
    ck_assert_ptr_null(mu_invite_check_secret("7c1e9a40b3f85d26e0a4"));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("ringconf");
    TCase *tests = tcase_create("ringconf");
    SRunner *runner;
    int failed;

    mu_arena_init(&arena, 1 << 24);
    tcase_add_test(tests, a_new_file_says_what_was_asked);
    tcase_add_test(tests, quorum_follows_the_nodes);
    tcase_add_test(tests, what_people_wrote_stays);
    tcase_add_test(tests, a_device_votes_with_two_nodes);
    tcase_add_test(tests, votes_follow_the_nodes);
    tcase_add_test(tests, tie_breakers_follow_the_nodes);
    tcase_add_test(tests, an_edit_raises_the_version_and_can_be_undone);
    tcase_add_test(tests, risks_of_an_edit_are_known);
    tcase_add_test(tests, a_device_is_written_and_read_again);
    tcase_add_test(tests, what_cannot_be_is_refused);
    tcase_add_test(tests, the_network_bounds_the_pace);
    tcase_add_test(tests, slow_first_pings_do_not_count_as_distance);
    tcase_add_test(tests, each_link_of_the_fast_profile_has_a_ping_timeout);
    tcase_add_test(tests, codes_survive_people);
    tcase_add_test(tests, weak_secrets_are_refused);
    suite_add_tcase(suite, tests);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    mu_arena_done(&arena);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
