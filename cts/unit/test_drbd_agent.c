/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parsers and the reports of the DRBD agent, and the requests that cts/drbd does not model. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "agents/drbd/summary.h"
#include "base/array.h"

static const char proc[] =
    "version: 8.4.11 (api:1/proto:86-101)\nsrcversion: 0\n"
    " 0: cs:Connected ro:Secondary/Primary ds:UpToDate/UpToDate C r-----\n    ns:0 oos:0\n"
    " 1: cs:SyncTarget ro:Secondary/Primary ds:Inconsistent/UpToDate C r-----\n    ns:0 oos:9\n"
    "\t[=======>............] sync'ed: 43.1% (9/16)K\n"
    " 2: cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   s-----\n"
    " 3: cs:Unconfigured\n"
    " 4: cs:WFConnection ro:Secondary/Unknown ds:Consistent/DUnknown C r----s\n"
    " 5: cs:Connected ro:Primary/Secondary ds:Failed/UpToDate C r-----\n\n"
    "106: cs:WFReportParams ro:Primary/Unknown ds:UpToDate/Outdated C r-----\n";
enum { IN_SYNC, TARGET, FROZEN, NO_DISK, BOOTED, DISKLESS_PRIMARY, MISSING, ALONE = 106 };

static const struct mu_drbd_settings valid = {
    "shop-drbd", "b", "shop", "a=/dev/x b=/dev/y", "0", "7788", "a=2001:db8::1 b=2001:db8::2", "s"};

static struct mu_arena arena;
static struct mu_drbd_params params;

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 20);
    ck_assert(mu_drbd_params_parse(&arena, &valid, &params, NULL));
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

static struct mu_drbd_facts
facts_make(int minor, enum mu_drbd_holders holders)
{
    struct mu_drbd_facts facts = {.state = mu_drbd_state_parse(proc, minor), .holders = holders};

    facts.evidence = mu_drbd_policy_update_evidence(&facts);
    return facts;
}

START_TEST(each_minor_is_parsed_by_itself)
{
    ck_assert(mu_drbd_state_is_supported(proc));
    ck_assert(!mu_drbd_state_is_supported("version: 9.2.8 (api:2/proto:86-122)\n"));
    ck_assert(!mu_drbd_state_parse(proc, MISSING).exists);
    ck_assert(mu_drbd_state_parse(proc, NO_DISK).exists);
    ck_assert(!mu_drbd_state_parse(proc, BOOTED).is_suspended);
    ck_assert_int_eq(mu_drbd_state_parse(proc, IN_SYNC).progress, 0);
    ck_assert_int_eq(mu_drbd_state_parse(proc, TARGET).progress, 43);
    ck_assert_int_eq(mu_drbd_state_parse(proc, ALONE).link, MU_DRBD_CONNECTING);
}
END_TEST

static bool
is_flag_stale(const char *text)
{
    const struct mu_drbd_flags flags = mu_drbd_state_parse_flags(text);

    return mu_drbd_policy_is_flag_stale(&flags);
}

START_TEST(the_metadata_of_a_resynchronization_is_no_evidence)
{
    ck_assert(is_flag_stale("A5:B4:C4:04:1:1:0:1:0:1:0\n"));
    ck_assert(is_flag_stale(""));
    ck_assert(!is_flag_stale("warning: text\nA5:B4:C4:04:1:1:1:0:1:1:1\n"));
    ck_assert(!is_flag_stale("A5:00:C4:04:1:1:1:1:1:0:1\n"));
}
END_TEST

START_TEST(the_file_has_the_values_of_this_node)
{
    const char *file = mu_drbd_params_format_file(&arena, &params, "b.example", "/agent");

    ck_assert(strstr(file, "disk \"/dev/y\";"));
    ck_assert(strstr(file, "fencing resource-and-stonith;"));
    ck_assert(strstr(file, "/agent fence-peer shop-drbd b\""));
    ck_assert(strstr(file, "on \"b.example\" { address ipv6 [2001:db8::2]:7788; }"));
}
END_TEST

START_TEST(invalid_parameters_are_refused)
{
    static struct mu_drbd_settings bad;
    static const struct {
        const char **field;
        const char *value;
    } cases[] = {
        {&bad.resource, "all"},
        {&bad.resource, "a/b"},
        {&bad.minor, NULL},
        {&bad.port, "65536"},
        {&bad.secret, "a\"b"},
        {&bad.disk, "vdb"},
        {&bad.disk, "b=/dev/x c=/dev/y"},
        {&bad.disk, NULL},
        {&bad.hosts, "b=192.0.2.1"},
        {&bad.hosts, "a=192.0.2.1 b=2001:db8::1"},
        {&bad.hosts, "a=192.0.2.1 b=192.0.2.2 c=192.0.2.3"},
        {&bad.hosts, NULL},
    };

    for (size_t i = 0; i < MU_COUNT(cases); i++) {
        bad = valid;
        *cases[i].field = cases[i].value;
        ck_assert_msg(!mu_drbd_params_parse(&arena, &bad, &params, NULL), "case %zu", i);
        ck_assert(!params.peer);
    }
}
END_TEST

static const struct report {
    int minor;
    enum mu_drbd_holders holders;
    const char *state;
    const char *score;
    const char *remedy;
    enum mu_drbd_step step;
} reports[] = {
    {IN_SYNC, MU_DRBD_BOTH, "sync", "10000", NULL, MU_DRBD_NO_STEP},
    {IN_SYNC, MU_DRBD_OTHER, "catchup", "-INFINITY", NULL, MU_DRBD_NO_STEP},
    {TARGET, MU_DRBD_BOTH, "copying", "-INFINITY", NULL, MU_DRBD_NO_STEP},
    {FROZEN, MU_DRBD_BOTH, "blocked", "10000", "node clearstate a", MU_DRBD_NO_STEP},
    {NO_DISK, MU_DRBD_OTHER, "failed", "-INFINITY", "mirror replace shop b", MU_DRBD_NO_STEP},
    {BOOTED, MU_DRBD_BOTH, "waiting", "-INFINITY", "mirror promote shop b", MU_DRBD_NO_STEP},
    {DISKLESS_PRIMARY, MU_DRBD_BOTH, "primary", "10", "mirror replace shop b", MU_DRBD_RECORD_PEER},
    {ALONE, MU_DRBD_BOTH, "primary", "10000", NULL, MU_DRBD_RECORD_SELF},
};

START_TEST(each_state_has_its_score_and_remedy)
{
    const struct report *want = &reports[_i];
    const struct mu_drbd_facts facts = facts_make(want->minor, want->holders);
    const struct mu_drbd_summary got = mu_drbd_summary_make(&arena, &params, &facts);

    ck_assert_str_eq(got.state, want->state);
    ck_assert_str_eq(got.score, want->score);
    ck_assert_pstr_eq(got.freezes, want->minor == FROZEN || facts.state.link == MU_DRBD_CONNECTED
                                       ? "true"
                                       : NULL);
    ck_assert(want->remedy ? got.problem && strstr(got.problem, want->remedy) : !got.problem);
    ck_assert_int_eq(mu_drbd_policy_choose_step(&facts), want->step);
}
END_TEST

START_TEST(a_forced_promotion_ends_when_a_better_copy_connects)
{
    struct mu_drbd_facts facts = facts_make(BOOTED, MU_DRBD_OTHER);

    facts.is_promotion_requested = true;
    ck_assert_int_eq(mu_drbd_policy_choose_step(&facts), MU_DRBD_RECORD_AND_FORCE);
    facts.holders = MU_DRBD_SELF;
    facts.evidence.is_forced = true;
    facts.evidence = mu_drbd_policy_update_evidence(&facts);
    ck_assert_int_eq(mu_drbd_policy_check_promotion(&facts), MU_DRBD_PERMIT_IF_STORED);
    facts.state = mu_drbd_state_parse(proc, TARGET);
    facts.evidence = mu_drbd_policy_update_evidence(&facts);
    ck_assert_int_eq(mu_drbd_policy_check_promotion(&facts), MU_DRBD_REFUSE);
    ck_assert_int_eq(mu_drbd_policy_choose_step(&facts), MU_DRBD_NO_STEP);
}
END_TEST

START_TEST(no_loss_is_advised_while_the_peer_starts)
{
    struct mu_drbd_facts facts = facts_make(BOOTED, MU_DRBD_OTHER);

    facts.is_peer_member = true;
    ck_assert(!mu_drbd_summary_make(&arena, &params, &facts).problem);
    facts.is_overdue = true;
    ck_assert(strstr(mu_drbd_summary_make(&arena, &params, &facts).problem, "mirror promote"));
    facts.is_peer_attached = true;
    ck_assert(strstr(mu_drbd_summary_make(&arena, &params, &facts).problem, "port 7788"));
}
END_TEST

START_TEST(a_split_brain_waits_for_a_user)
{
    struct mu_drbd_facts facts = facts_make(BOOTED, MU_DRBD_OTHER);

    facts.is_split = facts.is_peer_attached = facts.evidence.is_trusted = true;
    ck_assert(strstr(mu_drbd_summary_make(&arena, &params, &facts).problem, "discard shop b"));
    ck_assert_int_eq(mu_drbd_policy_choose_step(&facts), MU_DRBD_NO_STEP);
    facts.is_discard_requested = true;
    ck_assert_int_eq(mu_drbd_policy_choose_step(&facts), MU_DRBD_DISCARD);
    facts.holders = MU_DRBD_SELF;
    ck_assert(strstr(mu_drbd_summary_make(&arena, &params, &facts).problem, "discard shop a"));
    facts.holders = MU_DRBD_BOTH;
    ck_assert_int_eq(mu_drbd_policy_check_promotion(&facts), MU_DRBD_REFUSE);
}
END_TEST

START_TEST(a_primary_whose_disk_hangs_yields_only_to_a_current_copy)
{
    struct mu_drbd_facts facts = {
        .state = mu_drbd_state_parse(
            "\n 0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----\n"
            "    ns:9 nr:0 dw:100 dr:20 al:7 bm:3 lo:2 pe:0 ua:0 ap:2 ep:1 wo:f oos:0\n",
            0),
        .is_disk_hung = true};
    const struct mu_drbd_summary got = mu_drbd_summary_make(&arena, &params, &facts);

    ck_assert(facts.state.is_disk_busy);
    ck_assert_uint_eq(facts.state.disk_activity, 123);
    ck_assert_str_eq(got.state, "blocked");
    ck_assert_str_eq(got.score, "-INFINITY");
    ck_assert(strstr(got.problem, "/dev/y does not respond"));
    facts.state.peer_disk = MU_DRBD_INCONSISTENT;
    ck_assert_str_eq(mu_drbd_summary_make(&arena, &params, &facts).score, "10000");
}
END_TEST

START_TEST(only_the_holder_is_promoted_despite_a_broken_handler)
{
    struct mu_drbd_facts facts = facts_make(IN_SYNC, MU_DRBD_SELF);

    ck_assert(!mu_drbd_policy_needs_force(&facts, true));
    facts.state.link = MU_DRBD_CONNECTING;
    ck_assert(!mu_drbd_policy_needs_force(&facts, false));
    ck_assert(mu_drbd_policy_needs_force(&facts, true));
    facts.holders = MU_DRBD_BOTH;
    ck_assert(!mu_drbd_policy_needs_force(&facts, true));
}
END_TEST

START_TEST(a_former_peer_is_no_holder)
{
    ck_assert_int_eq(mu_drbd_params_parse_holders(&arena, &params, NULL), MU_DRBD_BOTH);
    ck_assert_int_eq(mu_drbd_params_parse_holders(&arena, &params, "a b"), MU_DRBD_BOTH);
    ck_assert_int_eq(mu_drbd_params_parse_holders(&arena, &params, "b old"), MU_DRBD_SELF);
    ck_assert_int_eq(mu_drbd_params_parse_holders(&arena, &params, "a bb"), MU_DRBD_OTHER);
    params.peer = NULL;
    ck_assert_int_eq(mu_drbd_params_parse_holders(&arena, &params, "a b"), MU_DRBD_BOTH);
    ck_assert_int_eq(mu_drbd_params_parse_holders(&arena, &params, "b"), MU_DRBD_SELF);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("drbd");
    TCase *tests = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tests, setup, teardown);
    tcase_add_test(tests, each_minor_is_parsed_by_itself);
    tcase_add_test(tests, the_metadata_of_a_resynchronization_is_no_evidence);
    tcase_add_test(tests, the_file_has_the_values_of_this_node);
    tcase_add_test(tests, invalid_parameters_are_refused);
    tcase_add_loop_test(tests, each_state_has_its_score_and_remedy, 0, (int)MU_COUNT(reports));
    tcase_add_test(tests, a_forced_promotion_ends_when_a_better_copy_connects);
    tcase_add_test(tests, no_loss_is_advised_while_the_peer_starts);
    tcase_add_test(tests, a_split_brain_waits_for_a_user);
    tcase_add_test(tests, a_primary_whose_disk_hangs_yields_only_to_a_current_copy);
    tcase_add_test(tests, only_the_holder_is_promoted_despite_a_broken_handler);
    tcase_add_test(tests, a_former_peer_is_no_holder);
    suite_add_tcase(suite, tests);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
