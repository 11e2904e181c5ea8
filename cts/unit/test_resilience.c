/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the cluster would survive, found by a child beside the daemon: the
 * answer comes through the loop, and nothing else of the daemon is touched. */

#include <check.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>

#include "base/text.h"
#include "daemon/services/background.h"
#include "daemon/services/resilience.h"
#include "model/cib_status.h"
#include "sys/clock.h"

enum { DEADLINE_MS = 30000 };

static struct mu_loop *loop;
static struct mu_resilience *outlook;
static struct mu_loop_timer deadline;
static const char *constraints;
static bool has_nothing;
static unsigned asked_here; /* Counts in this process only. */

static const struct mu_snapshot *
cluster(void *user, struct mu_arena *arena, struct mu_audit_facts *facts)
{
    const char *xml = mu_text_make(
        arena,
        "<cib have-quorum='1'><configuration><crm_config>"
        "<cluster_property_set id='o'><nvpair id='o-f' "
        "name='stonith-enabled' value='false'/></cluster_property_set>"
        "</crm_config><nodes><node id='1' uname='n1'/><node id='2' "
        "uname='n2'/><node id='3' uname='n3'/></nodes><resources>"
        "<primitive id='web' class='ocf' provider='heartbeat' type='Dummy'/>"
        "</resources><constraints>%s</constraints></configuration><status>"
        "<node_state id='1' uname='n1' in_ccm='true' crmd='online' "
        "join='member' expected='member'/><node_state id='2' uname='n2' "
        "in_ccm='true' crmd='online' join='member' expected='member'/>"
        "<node_state id='3' uname='n3' in_ccm='true' crmd='online' "
        "join='member' expected='member'/></status></cib>",
        constraints);
    struct mu_snapshot *snapshot = NULL;
    struct mu_errbuf err = {0};

    (void)user;
    (void)facts;
    asked_here++;
    if (has_nothing ||
        mu_cib_status_read_cib(
            arena, (struct mu_span){(const unsigned char *)xml, strlen(xml)}, 0,
            MU_CONFIG_STRICT, &snapshot, &err) < 0) {
        return NULL;
    }
    return snapshot;
}

static void
on_told(void *user)
{
    (void)user;
    mu_loop_stop(loop);
}

static void
on_deadline(void *user)
{
    (void)user;
    mu_loop_stop(loop);
}

static void
setup(void)
{
    struct mu_resilience_config config = {
        .quiet_ms = 1, .snapshot = cluster, .told = on_told};

    constraints = "";
    has_nothing = false;
    asked_here = 0;
    loop = mu_loop_new();
    ck_assert_ptr_nonnull(loop);
    config.loop = loop;
    outlook = mu_resilience_new(&config);
    ck_assert_ptr_nonnull(outlook);
    mu_loop_timer_init(&deadline, loop, on_deadline, NULL);
}

static void
teardown(void)
{
    mu_resilience_free(outlook);
    mu_loop_timer_disarm(&deadline);
    mu_loop_free(loop);
}

static void
wait_for_answer(int64_t most_ms)
{
    mu_loop_timer_arm(&deadline, mu_instant_after(mu_clock_now(), most_ms));
    mu_loop_run(loop);
}

/* Nobody asked yet: there is nothing to show, rather than something made up. */
START_TEST(there_is_no_answer_at_first)
{
    ck_assert_ptr_null(mu_resilience_get(outlook));
}
END_TEST

/* The daemon itself must not spend the time: only the child looks. */
START_TEST(a_change_is_answered_by_a_child)
{
    const struct mu_resilience_answer *answer;

    mu_resilience_changed(outlook);
    wait_for_answer(DEADLINE_MS);
    answer = mu_resilience_get(outlook);
    ck_assert_ptr_nonnull(answer);
    ck_assert_str_eq(answer->figure, "survives any 1 node failure, but not 2");
    ck_assert_uint_eq(answer->nodes, 3);
    ck_assert_uint_eq(answer->lost_nodes, 0);
    ck_assert_uint_eq(answer->lost_pairs, 3);
    ck_assert_uint_eq(asked_here, 0);
}
END_TEST

/* A ban is the usual way in which a cluster becomes weaker without anybody
 * noticing. */
START_TEST(the_next_change_has_a_new_answer)
{
    mu_resilience_changed(outlook);
    wait_for_answer(DEADLINE_MS);
    constraints = "<rsc_location id='a' rsc='web' node='n1' "
                  "score='-INFINITY'/><rsc_location id='b' rsc='web' "
                  "node='n2' score='-INFINITY'/>";
    mu_resilience_changed(outlook);
    wait_for_answer(DEADLINE_MS);
    ck_assert_str_eq(mu_resilience_get(outlook)->figure,
                     "does not survive the failure of n3");
    ck_assert_uint_eq(mu_resilience_get(outlook)->lost_nodes, 1);
}
END_TEST

/* A change while the child is on its way must not be forgotten. */
START_TEST(a_change_on_the_way_is_looked_at_afterwards)
{
    mu_resilience_changed(outlook);
    wait_for_answer(5);
    constraints = "<rsc_location id='a' rsc='web' node='n1' "
                  "score='-INFINITY'/><rsc_location id='b' rsc='web' "
                  "node='n2' score='-INFINITY'/>";
    mu_resilience_changed(outlook);
    for (int i = 0; i < 3; i++) {
        wait_for_answer(DEADLINE_MS / 3);
        if (mu_resilience_get(outlook) &&
            mu_resilience_get(outlook)->lost_nodes == 1) {
            break;
        }
    }
    ck_assert_ptr_nonnull(mu_resilience_get(outlook));
    ck_assert_uint_eq(mu_resilience_get(outlook)->lost_nodes, 1);
}
END_TEST

START_TEST(a_change_outdates_the_answer_until_it_is_refreshed)
{
    ck_assert(mu_resilience_refresh(outlook));
    ck_assert(mu_resilience_get(outlook)->is_current);
    ck_assert_uint_eq(mu_resilience_get(outlook)->tolerates, 1);
    constraints = "<rsc_location id='a' rsc='web' node='n1' "
                  "score='-INFINITY'/><rsc_location id='b' rsc='web' "
                  "node='n2' score='-INFINITY'/>";
    mu_resilience_changed(outlook);
    ck_assert(!mu_resilience_get(outlook)->is_current);
    ck_assert(mu_resilience_refresh(outlook));
    ck_assert(mu_resilience_get(outlook)->is_current);
    ck_assert_uint_eq(mu_resilience_get(outlook)->tolerates, 0);
}
END_TEST

/* Without a configuration the child has nothing to say; the daemon ends while
 * it may still run. */
START_TEST(no_configuration_gives_no_answer)
{
    has_nothing = true;
    mu_resilience_changed(outlook);
    wait_for_answer(200);
    ck_assert_ptr_null(mu_resilience_get(outlook));
}
END_TEST

static int64_t skipped_s; /* The clock and the timers are so far ahead. */
static int64_t audit_s;   /* The next audit skips so much, and stops the loop. */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */
__typeof__(mu_clock_now) __real_mu_clock_now, __wrap_mu_clock_now;
__typeof__(timerfd_settime) __real_timerfd_settime, __wrap_timerfd_settime;
__typeof__(mu_background_start) __real_mu_background_start, __wrap_mu_background_start;

struct mu_instant
__wrap_mu_clock_now(void)
{
    return mu_instant_after(__real_mu_clock_now(), skipped_s * 1000);
}

int
__wrap_timerfd_settime(int fd, int flags, const struct itimerspec *due, struct itimerspec *old)
{
    struct itimerspec real = *due;

    real.it_value.tv_sec -= real.it_value.tv_sec > skipped_s ? skipped_s : 0;
    return __real_timerfd_settime(fd, flags, &real, old);
}

int
__wrap_mu_background_start(struct mu_background *child)
{
    if (audit_s > 0) {
        skipped_s += audit_s;
        audit_s = 0;
        mu_loop_stop(loop);
    }
    return __real_mu_background_start(child);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */

/* Waits until the next audit has started, which then seems to take ten seconds. */
static void
slow_audit_start(void)
{
    audit_s = 10;
    mu_resilience_changed(outlook);
    wait_for_answer(DEADLINE_MS);
    ck_assert_msg(audit_s == 0, "no audit has started");
}

START_TEST(a_slow_audit_delays_the_next_by_a_minute_at_most)
{
    slow_audit_start();
    wait_for_answer(DEADLINE_MS);
    ck_assert_ptr_nonnull(mu_resilience_get(outlook));
    skipped_s += 60;
    slow_audit_start();
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("outlook");
    TCase *all = tcase_create("all");
    SRunner *runner;
    int failed;

    tcase_add_checked_fixture(all, setup, teardown);
    tcase_set_timeout(all, 120);
    tcase_add_test(all, there_is_no_answer_at_first);
    tcase_add_test(all, a_change_is_answered_by_a_child);
    tcase_add_test(all, the_next_change_has_a_new_answer);
    tcase_add_test(all, a_change_on_the_way_is_looked_at_afterwards);
    tcase_add_test(all, a_change_outdates_the_answer_until_it_is_refreshed);
    tcase_add_test(all, no_configuration_gives_no_answer);
    tcase_add_test(all, a_slow_audit_delays_the_next_by_a_minute_at_most);
    suite_add_tcase(suite, all);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
