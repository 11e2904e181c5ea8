/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans that lead nowhere are known by what would follow them, and leave everything
 * as it is; all others are carried out. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "explain/annotate.h"
#include "model/cib_status.h"
#include "sched/sched.h"
#include "whatif/inject.h"
#include "whatif/oscillation.h"

static struct mu_arena arena;

/* One node without memory to give. The web is to be with the database, which needs
 * 'memory', and the database with the web. */
static const struct mu_snapshot *
cluster(const char *memory)
{
    const char *xml = mu_text_make(
        &arena,
        "<cib have-quorum=\"1\"><configuration><crm_config>"
        "<cluster_property_set id=\"o\"><nvpair id=\"o-f\" name=\"stonith-enabled\" "
        "value=\"false\"/><nvpair id=\"o-p\" name=\"placement-strategy\" "
        "value=\"minimal\"/></cluster_property_set></crm_config><nodes>"
        "<node id=\"1\" uname=\"n1\"/></nodes><resources>"
        "<primitive id=\"database\" class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\">"
        "<utilization id=\"u\"><nvpair id=\"u-m\" name=\"memory\" value=\"%s\"/>"
        "</utilization></primitive>"
        "<primitive id=\"web\" class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\"/>"
        "</resources><constraints>"
        "<rsc_colocation id=\"a\" rsc=\"web\" with-rsc=\"database\" score=\"INFINITY\"/>"
        "<rsc_colocation id=\"b\" rsc=\"database\" with-rsc=\"web\" score=\"INFINITY\"/>"
        "</constraints></configuration><status>"
        "<node_state id=\"1\" uname=\"n1\" in_ccm=\"true\" crmd=\"online\" "
        "join=\"member\" expected=\"member\"/></status></cib>",
        memory);
    struct mu_snapshot *snapshot;
    struct mu_errbuf err = {0};
    int r =
        mu_cib_status_read_cib(&arena, (struct mu_span){(const unsigned char *)xml, strlen(xml)},
                               1000000, MU_CONFIG_STRICT, &snapshot, &err);

    ck_assert_msg(r == 0, "%s", err.text);
    return snapshot;
}

START_TEST(circle_is_left)
{
    const struct mu_snapshot *snapshot = cluster("2");
    const struct mu_plan *plan = mu_sched_plan(&arena, snapshot, 0);

    ck_assert_ptr_nonnull(
        strstr(mu_oscillation_predict(&arena, snapshot, plan), "\"web\" contradict"));
    /* To start the web disturbs nobody. */
    ck_assert_uint_eq(mu_sched_plan(&arena, snapshot, MU_SCHED_IDLE)->actions_count,
                      plan->actions_count);

    snapshot = mu_inject_plan(&arena, snapshot, plan);
    plan = mu_annotate_plan(&arena, snapshot, 0);
    ck_assert_uint_gt(plan->actions_count, 0);
    ck_assert_ptr_null(plan->oscillating);
    plan = mu_annotate_plan(&arena, snapshot, MU_SCHED_IDLE);
    ck_assert_str_eq(plan->oscillating, "web");
    ck_assert_uint_eq(plan->actions_count, 0);
    ck_assert_uint_eq(plan->after_count, 2);
    for (uint32_t i = 0; i < plan->after_count; i++) {
        bool is_web = strcmp(plan->after[i].resource, "web") == 0;

        ck_assert_int_eq(plan->after[i].role, is_web ? MU_ROLE_STARTED : MU_ROLE_STOPPED);
        ck_assert(!is_web || strcmp(plan->after[i].reason, MU_PLAN_LEFT_REASON) == 0);
    }
}
END_TEST

START_TEST(work_is_done)
{
    const struct mu_snapshot *snapshot = cluster("0");
    const struct mu_plan *plan = mu_sched_plan(&arena, snapshot, 0);
    struct mu_snapshot *after;

    ck_assert_ptr_null(mu_oscillation_predict(&arena, snapshot, plan));
    after = mu_inject_plan(&arena, snapshot, plan);
    after->is_quorate = false;
    plan = mu_sched_plan(&arena, after, MU_SCHED_IDLE);
    ck_assert_uint_gt(plan->actions_count, 0); /* Both are stopped, permanently. */
    ck_assert_ptr_null(plan->oscillating);
}
END_TEST

static void
setup(void)
{
    mu_arena_init(&arena, 64 << 20);
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

int
main(void)
{
    Suite *suite = suite_create("converge");
    TCase *tcase = tcase_create("rest");
    SRunner *runner;
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, circle_is_left);
    tcase_add_test(tcase, work_is_done);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
