/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verdict must never promise a recovery that votes, fencing or disks
 * prevent. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "model/cib_status.h"
#include "model/failure_mark.h"
#include "sched/sched.h"
#include "whatif/inject.h"
#include "whatif/verdict.h"

#define POWER "<primitive id='power' class='stonith' type='fence_dummy'/>"
#define DUMMY(id, inner) \
    "<primitive id='" id "' class='ocf' provider='heartbeat' type='Dummy'>" inner "</primitive>"
#define WEB DUMMY("web", "")
#define DISABLED \
    "<meta_attributes id='m'><nvpair id='t' name='target-role' " \
    "value='Stopped'/></meta_attributes>"
#define BAN(resource, node) \
    "<rsc_location id='" resource node "' rsc='" resource "' node='" node "' score='-INFINITY'/>"

static struct mu_arena arena;
static struct mu_snapshot *snapshot;
static struct mu_votes_node voters[8];
static struct mu_votes votes;
static struct mu_audit_fault fault;

static void
cluster(unsigned count, const char *resources, const char *constraints)
{
    struct mu_text_buffer nodes;
    struct mu_text_buffer states;
    struct mu_errbuf err = {0};
    const char *xml;

    mu_text_buffer_init(&nodes, &arena);
    mu_text_buffer_init(&states, &arena);
    for (unsigned i = 1; i <= count; i++) {
        mu_text_buffer_add(&nodes, "<node id='%u' uname='n%u'/>", i, i);
        mu_text_buffer_add(&states,
                           "<node_state id='%u' uname='n%u' in_ccm='true' "
                           "crmd='online' join='member' expected='member'/>",
                           i, i);
    }
    xml = mu_text_make(&arena,
                       "<cib have-quorum='1'><configuration><crm_config/>"
                       "<nodes>%s</nodes><resources>%s</resources>"
                       "<constraints>%s</constraints></configuration>"
                       "<status>%s</status></cib>",
                       nodes.data, resources, constraints, states.data);
    ck_assert_msg(mu_cib_status_read_cib(&arena,
                                         (struct mu_span){(const unsigned char *)xml, strlen(xml)},
                                         0, MU_CONFIG_STRICT, &snapshot, &err) == 0,
                  "%s", err.text);
    votes = *mu_votes_make_default(&arena, snapshot->status);
    memcpy(voters, votes.nodes, count * sizeof(*voters));
    votes.nodes = voters;
    fault = (struct mu_audit_fault){.node = "n1"};
}

static void
device_add(enum mu_votes_algorithm algorithm, uint32_t count)
{
    votes.device = (struct mu_votes_device){algorithm, "q", count};
    votes.expected += count;
    votes.is_two_node = false;
    for (uint32_t i = 0; i < votes.nodes_count; i++) {
        voters[i].has_device_vote = true;
    }
}

static const struct mu_verdict *
verdict(void)
{
    const struct mu_audit_facts facts = {.votes = &votes, .faults = &fault, .faults_count = 1};

    return mu_verdict_make(&arena, mu_audit_make_with(&arena, snapshot, &facts), NULL);
}

static void
assert_refused(const char *cause)
{
    ck_assert_uint_eq(verdict()->tolerates, 0);
    ck_assert_str_eq(verdict()->text,
                     mu_text_make(&arena, "cannot tolerate a node failure: %s", cause));
}

START_TEST(equal_votes_need_a_majority)
{
    static const uint32_t tolerated[] = {0, 0, 1, 1, 1, 2, 2, 3};

    cluster((unsigned)_i, POWER WEB, "");
    ck_assert_uint_eq(verdict()->tolerates, tolerated[_i]);
}
END_TEST

START_TEST(a_quorum_device_counts_only_where_it_votes)
{
    cluster(2, POWER WEB, "");
    device_add(MU_VOTES_FFSPLIT, 1);
    ck_assert_str_eq(verdict()->text, "tolerates 1 node failure");
    voters[1].has_device_vote = false;
    assert_refused("quorum would be lost without n1 (1 of 3 votes would remain)");
    ck_assert_ptr_null(verdict()->causes[1]);
    cluster(3, POWER WEB, "");
    device_add(MU_VOTES_LMS, 2);
    ck_assert_uint_eq(verdict()->tolerates, 2);
}
END_TEST

START_TEST(unequal_votes_and_tie_breakers_single_out_a_node)
{
    static const uint32_t ids[] = {9, 2, 1};

    cluster(3, POWER WEB, "");
    voters[2].votes = 2;
    votes.expected = 4;
    assert_refused("quorum would be lost without n3 (2 of 4 votes would remain)");
    votes.tie_breaker = MU_VOTES_TIE_LOWEST;
    ck_assert_uint_eq(verdict()->tolerates, 1);
    votes.tie_breaker = MU_VOTES_TIE_HIGHEST;
    ck_assert_uint_eq(verdict()->tolerates, 0);
    cluster(2, POWER WEB, "");
    votes.is_two_node = false;
    votes.tie_breaker = MU_VOTES_TIE_LIST;
    votes.tie_ids = ids;
    votes.tie_ids_count = 3;
    assert_refused("quorum would be lost without n2 (1 of 2 votes would remain)");
}
END_TEST

START_TEST(fencing_and_disks_must_work)
{
    cluster(3, POWER WEB, "");
    fault.fencing = "login failed";
    assert_refused("n1 cannot be fenced (login failed)");
    fault = (struct mu_audit_fault){.node = "n1", .disk = "disk full"};
    assert_refused("n1 cannot write to its state directory (disk full)");
    cluster(2, POWER WEB, BAN("power", "n1"));
    assert_refused("n2 cannot be fenced (no other node can run its fence device)");
    cluster(3, WEB, "");
    ck_assert_uint_eq(verdict()->tolerates, 0);
}
END_TEST

START_TEST(only_wanted_services_count)
{
    cluster(2, POWER WEB, BAN("web", "n1") BAN("web", "n2"));
    assert_refused("resource web is already down");
    cluster(2, POWER WEB, BAN("web", "n1"));
    assert_refused("web is not recovered if n2 fails");
    cluster(2, POWER "<group id='g'>" DUMMY("ip", DISABLED) WEB "</group>", "");
    ck_assert_uint_eq(verdict()->tolerates, 1);
    cluster(2, POWER DUMMY("ip", DISABLED) WEB, "<rsc_order id='o' first='ip' then='web'/>");
    ck_assert_uint_eq(verdict()->tolerates, 1);
}
END_TEST

#define CHECKED(provider, type) \
    "<primitive id='a' class='ocf' provider='" provider "' type='" type "'>" \
    "<meta_attributes id='m'><nvpair id='c' name='health-check' value='/bin/true'/>" \
    "</meta_attributes></primitive>"

START_TEST(the_service_behind_an_address_is_unverified)
{
    cluster(3, POWER CHECKED("muster", "ip"), "");
    ck_assert_str_eq(verdict()->text, "tolerates 1 node failure (unverified: the service behind a "
                                      "is checked on one node only)");
    ck_assert(verdict()->is_unverified);
    cluster(3, POWER CHECKED("heartbeat", "nginx"), "");
    ck_assert(!verdict()->is_unverified);
    ck_assert_str_eq(verdict()->text, "tolerates 1 node failure");
}
END_TEST

static void
standby_mark(struct mu_failure_mark mark)
{
    const struct mu_pair pair = mu_failure_mark_format(&arena, &mark);

    mu_inject_set_attribute(&arena, &snapshot->status->nodes[1], pair.name, pair.value);
}

#define HOME "<rsc_location id='home' rsc='web' node='n1' score='10'/>"

START_TEST(a_past_loop_counts_as_long_as_its_failures)
{
    cluster(3, POWER WEB, HOME BAN("web", "n3"));
    standby_mark((struct mu_failure_mark){.resource = "web",
                                          .count = 3,
                                          .phase = MU_SERIES_STABLE,
                                          .is_loop = true,
                                          .cause = MU_SERIES_CRASH});
    ck_assert_uint_eq(verdict()->tolerates, 1);
    mu_inject_set_attribute(&arena, &snapshot->status->nodes[1], "fail-count-web#monitor_1000",
                            "3");
    ck_assert_uint_eq(verdict()->tolerates, 0);
}
END_TEST

START_TEST(a_failed_fencing_leaves_the_tolerance_unverified)
{
    const struct mu_audit_facts facts = {.votes = &votes, .fencing_failed = "n2"};
    const struct mu_verdict *found;

    cluster(3, POWER WEB, "");
    found = mu_verdict_make(&arena, mu_audit_make_with(&arena, snapshot, &facts), NULL);
    ck_assert(found->is_unverified);
    ck_assert_str_eq(found->text,
                     "tolerates 1 node failure (unverified: the last fencing of n2 failed)");
}
END_TEST

START_TEST(an_untested_standby_matters_only_without_another)
{
    cluster(3, POWER WEB, _i ? HOME BAN("web", "n3") : HOME);
    standby_mark((struct mu_failure_mark){.kind = MU_MARK_UNTESTED, .resource = "web", .count = 1});
    ck_assert_int_eq(verdict()->is_unverified, _i);
    ck_assert_str_eq(
        verdict()->text,
        _i ? "tolerates 1 node failure (unverified: web is untested on n2 since it failed there)"
           : "tolerates 1 node failure");
}
END_TEST

#define BACKOFF \
    "<meta_attributes id='m'><nvpair id='b' name='failure-backoff' value='1h'/></meta_attributes>"

static void
start_fail(uint32_t node)
{
    const struct mu_inject_failure failure = {
        {.id = "web"}, mu_config_find_resource(snapshot->config, "web"), "start", false};

    snapshot->now_ms = 1000000;
    snapshot = mu_inject_op_failed(&arena, snapshot, node, &failure);
    snapshot = mu_inject_plan(&arena, snapshot, mu_sched_plan(&arena, snapshot, MU_SCHED_AHEAD));
}

START_TEST(a_retry_is_reported_but_is_no_tolerance)
{
    const struct mu_audit_outcome *outcome;

    cluster(3, POWER WEB, BAN("web", "n3"));
    start_fail(1);
    assert_refused("web is not recovered if n1 fails");

    cluster(3, POWER DUMMY("web", BACKOFF), BAN("web", "n3"));
    start_fail(1);
    assert_refused("if n1 fails, web is down until a retry on n2 succeeds");
    outcome = mu_audit_lose(&arena, mu_audit_make(&arena, snapshot), &(uint32_t){0}, 1);
    ck_assert_ptr_nonnull(strstr(outcome->losses[0].text, "the cluster retries it on n2"));

    cluster(3, POWER DUMMY("web", BACKOFF) DUMMY("wiki", ""),
            HOME BAN("web", "n3") BAN("wiki", "n2") BAN("wiki", "n3"));
    start_fail(1);
    assert_refused("wiki is not recovered if n1 fails");

    cluster(3, POWER DUMMY("web", BACKOFF), HOME BAN("web", "n3"));
    snapshot->now_ms = 1000000;
    standby_mark((struct mu_failure_mark){
        .resource = "web", .count = 3, .is_loop = true, .cause = MU_SERIES_CRASH});
    assert_refused("web is not recovered if n1 fails (web was in a crash loop on n2)");
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("verdict");
    TCase *tests = tcase_create("verdict");
    SRunner *runner = srunner_create(suite);
    int failed;

    mu_arena_init(&arena, 1 << 28);
    tcase_set_timeout(tests, 120);
    tcase_add_loop_test(tests, equal_votes_need_a_majority, 1, 8);
    tcase_add_test(tests, a_quorum_device_counts_only_where_it_votes);
    tcase_add_test(tests, unequal_votes_and_tie_breakers_single_out_a_node);
    tcase_add_test(tests, fencing_and_disks_must_work);
    tcase_add_test(tests, only_wanted_services_count);
    tcase_add_test(tests, the_service_behind_an_address_is_unverified);
    tcase_add_test(tests, a_failed_fencing_leaves_the_tolerance_unverified);
    tcase_add_test(tests, a_past_loop_counts_as_long_as_its_failures);
    tcase_add_loop_test(tests, an_untested_standby_matters_only_without_another, 0, 2);
    tcase_add_test(tests, a_retry_is_reported_but_is_no_tolerance);
    suite_add_tcase(suite, tests);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    mu_arena_done(&arena);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
