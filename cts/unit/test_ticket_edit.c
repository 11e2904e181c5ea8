/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What becomes of tickets. Booth writes all that it wants to find again in one go:
 * half of it would let two sites run the same service. */

#include <check.h>
#include <errno.h>
#include <stdlib.h>

#include "model/ticket_edit.h"

static struct mu_arena arena;

START_TEST(a_grant_brings_what_its_keeper_wrote)
{
    struct mu_status_ticket ticket = {.id = "site", .last_granted_s = -1};
    struct mu_errbuf err = {0};

    ck_assert_int_eq(
        mu_ticket_edit(&arena, &ticket, "grant\nowner=17\nexpires=99\nterm=", 5000, &err), 0);
    ck_assert(ticket.is_granted);
    ck_assert_int_eq(ticket.last_granted_s, 5);
    ck_assert_uint_eq(ticket.attributes_count, 3);
    ck_assert_str_eq(ticket.attributes[0].name, "expires");
    ck_assert_str_eq(ticket.attributes[1].value, "17");
    ck_assert_str_eq(ticket.attributes[2].value, "");
    ck_assert_int_eq(mu_ticket_edit(&arena, &ticket, "-owner\n-none\nexpires=100", 6000, &err), 0);
    ck_assert_uint_eq(ticket.attributes_count, 2);
    ck_assert_str_eq(ticket.attributes[0].value, "100");
    ck_assert_int_eq(ticket.last_granted_s, 5);
}
END_TEST

START_TEST(what_is_refused_changes_nothing)
{
    static const char *const wishes[] = {
        "grant\ngranted=false",
        "grant\nid=x",
        "grant\na b=c",
        "grant\n=c",
        "grant\n",
        "grant\nsell",
        "grant\nxmlns:a=b",
        "",
    };

    for (size_t i = 0; i < sizeof(wishes) / sizeof(wishes[0]); i++) {
        struct mu_status_ticket ticket = {.id = "site", .last_granted_s = -1};
        struct mu_errbuf err = {0};

        ck_assert_int_eq(mu_ticket_edit(&arena, &ticket, wishes[i], 5, &err), -EBADMSG);
        ck_assert(!ticket.is_granted);
        ck_assert_int_eq(ticket.last_granted_s, -1);
        ck_assert_uint_eq(ticket.attributes_count, 0);
        ck_assert(err.text[0]);
    }
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("ticket_edit");
    TCase *tcase = tcase_create("edit");
    SRunner *runner = srunner_create(suite);
    int failed;

    mu_arena_init(&arena, 1 << 20);
    tcase_add_test(tcase, a_grant_brings_what_its_keeper_wrote);
    tcase_add_test(tcase, what_is_refused_changes_nothing);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    mu_arena_done(&arena);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
