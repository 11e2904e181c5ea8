/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The formats of the PostgreSQL agent, and how it evaluates standbys. cts/pg tests its policy. */

#include <check.h>
#include <stdlib.h>

#include "agents/pg/peers.h"
#include "agents/pg/syntax.h"

static struct mu_arena arena;
static struct mu_pg_names names;

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 20);
    names.count = 0;
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

START_TEST(stored_state_keeps_its_format)
{
    static const char text[] = "primary=b holders=a,b members=a,b,c term=7 serial=9 "
                               "system=17724933165395120174 timeline=3 lossy-term=2 copy-term=4 "
                               "async=1 doubtful=1 replicated=1 data=rewound data-term=6 floor=5 "
                               "mark=8 writable=1 own-commits=1";
    struct mu_pg_local local;

    mu_pg_decode(&arena, &names, MU_PG_LOCAL, mu_text_make(&arena, "new=x %s\n", text), &local);
    ck_assert_uint_eq(local.stored.holders, 3);
    ck_assert_int_eq(local.data, MU_PG_REWOUND);
    ck_assert_str_eq(mu_pg_encode(&arena, &names, MU_PG_LOCAL, &local), text);
    mu_pg_decode(&arena, &names, MU_PG_LOCAL, "term=7 data=other", &local);
    ck_assert_uint_eq(local.stored.term, 0);
}
END_TEST

START_TEST(a_new_standby_comes_first_and_all_are_awaited)
{
    struct mu_pg_standbys list;

    ck_assert(mu_pg_syntax_parse_standbys(&arena, &names, "FIRST 1 (\"a\")", &list));
    ck_assert_str_eq(mu_pg_syntax_format_standbys(&arena, &names, &list,
                                                  list.nodes | mu_pg_names_add(&names, "b-1")),
                     "FIRST 2 (\"b-1\", \"a\")");
    ck_assert(!mu_pg_syntax_parse_standbys(&arena, &names, "FIRST 1 (\"a\", \"b\")", &list));
    ck_assert(!mu_pg_syntax_parse_standbys(&arena, &names, "*", &list));
    ck_assert_uint_eq(list.nodes, 0);
}
END_TEST

START_TEST(other_settings_stay)
{
    static const char file[] = "# port = 1\r\n PORT='2'\r\nports = 3\nport = '4'";

    ck_assert_str_eq(mu_pg_syntax_get_setting(&arena, file, "port"), "4");
    ck_assert_str_eq(mu_pg_syntax_set_setting(&arena, file, "port", "it's"),
                     "# port = 1\r\nports = 3\nport = 'it\\'s'\n");
}
END_TEST

START_TEST(a_timeline_ends_at_the_earliest_later_fork)
{
    static const char history[] = "1\t0/A0\treason\n\n# note\n3\t2/F0\treason\n\n4\t2/E0\treason\n";

    ck_assert_uint_eq(mu_pg_syntax_find_fork(history, 1), 0xA0);
    ck_assert_uint_eq(mu_pg_syntax_find_fork(history, 2), 0);
    ck_assert_uint_eq(mu_pg_syntax_find_fork(history, 3), 0x2000000E0);
}
END_TEST

START_TEST(similar_nodes_have_different_slots)
{
    ck_assert_str_eq(mu_pg_syntax_make_slot(&arena, "db_1", 7), "muster_db_1_7");
    ck_assert_str_ne(mu_pg_syntax_make_slot(&arena, "db-1", 7),
                     mu_pg_syntax_make_slot(&arena, "db.1", 7));
}
END_TEST

START_TEST(standbys_are_evaluated_by_progress_lag_and_slot)
{
    static struct mu_pg_peer peers[MU_PG_NODES_MAX] = {
        [1] = {.is_connected = true, .is_streaming = true, .flushed = 90, .retained = 50}};
    static struct mu_pg_facts facts = {.self = 1,
                                       .settings = {.max_lag = 10, .standby_timeout_ms = 5},
                                       .cluster.record = {.members = 3, .holders = 3},
                                       .server.position = 100,
                                       .progress.barrier = 91};

    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 50, 1).at_barrier, 0);
    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 50, 1).oversized, 0);
    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 49, 1).oversized, 2);
    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 50, 5).lost, 0);
    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 50, 6).lost, 2);
    peers[1].flushed = 91;
    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 50, 7).at_barrier, 2);
    facts.server.position = 102;
    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 50, 8).lost, 0);
    facts.settings.is_async = true;
    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 50, 8).lost, 2);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("pg");
    TCase *tests = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tests, setup, teardown);
    tcase_add_test(tests, stored_state_keeps_its_format);
    tcase_add_test(tests, a_new_standby_comes_first_and_all_are_awaited);
    tcase_add_test(tests, other_settings_stay);
    tcase_add_test(tests, a_timeline_ends_at_the_earliest_later_fork);
    tcase_add_test(tests, similar_nodes_have_different_slots);
    tcase_add_test(tests, standbys_are_evaluated_by_progress_lag_and_slot);
    suite_add_tcase(suite, tests);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
