/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The scheduler's entry point applies the probe gate and start-delay for every caller, and
 * the plan keeps its reasons. test_converge.c covers convergence. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "explain/annotate.h"
#include "explain/why.h"
#include "model/cib_status.h"
#include "sched/inject_plan.h"

enum { NOW_MS = 1000000 };

#define AGENT "class='ocf' provider='pacemaker' type='Dummy'"
#define CIB(resources, constraints) \
    "<cib have-quorum='1'><configuration><crm_config><cluster_property_set id='o'>" \
    "<nvpair id='f' name='stonith-enabled' value='false'/></cluster_property_set>" \
    "</crm_config><nodes><node id='1' uname='n1'/></nodes><resources>" resources \
    "</resources><constraints>" constraints "</constraints></configuration><status>" \
    "<node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' " \
    "expected='member'/></status></cib>"
#define DB "<primitive id='db' " AGENT "/>"
#define NEW "<primitive id='new' " AGENT "/>"
#define WEB \
    "<primitive id='web' " AGENT "><operations>" \
    "<op id='m' name='monitor' interval='10s' start-delay='30s'/></operations></primitive>"
#define ORDER(first, then) "<rsc_order id='" first "-" then "' first='" first "' then='" then "'/>"
#define BAN(id) "<rsc_location id='ban-" id "' rsc='" id "' node='n1' score='-INFINITY'/>"

static struct mu_arena arena;

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 26);
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

static struct mu_snapshot *
snapshot_read(const char *xml)
{
    struct mu_snapshot *snapshot;
    struct mu_errbuf err = {.text = ""};
    int rc =
        mu_cib_status_read_cib(&arena, (struct mu_span){(const unsigned char *)xml, strlen(xml)},
                               NOW_MS, MU_CONFIG_STRICT, &snapshot, &err);

    ck_assert_msg(rc == 0, "%s", err.text);
    return snapshot;
}

static uint32_t
action_find(const struct mu_plan *plan, const char *label, const struct mu_snapshot *snapshot)
{
    const struct mu_why why = {&arena, snapshot, plan};

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (strcmp(mu_why_action(&why, i), label) == 0) {
            return i;
        }
    }
    return MU_PLAN_NONE;
}

/* Returns the plan with reasons, after checking that its graph is the coordinator's. */
static const struct mu_plan *
plan_make(const struct mu_snapshot *snapshot, unsigned flags)
{
    const struct mu_plan *plain = mu_sched_plan(&arena, snapshot, flags);
    const struct mu_plan *plan = mu_annotate_plan(&arena, snapshot, flags);

    ck_assert_uint_eq(plan->actions_count, plain->actions_count);
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        ck_assert_int_eq(plan->actions[i].task, plain->actions[i].task);
        ck_assert_uint_eq(plan->actions[i].after_count, plain->actions[i].after_count);
        for (uint32_t k = 0; k < plan->actions[i].after_count; k++) {
            ck_assert_uint_eq(plan->actions[i].after[k], plain->actions[i].after[k]);
        }
    }
    return plan;
}

static const char *
wait_of(const struct mu_snapshot *snapshot, const struct mu_plan *plan, const char *label)
{
    const struct mu_why why = {&arena, snapshot, plan};
    struct mu_why_waits waits = mu_why_waits_look(&why);
    uint32_t action = action_find(plan, label, snapshot);
    const char *wait;

    ck_assert_uint_ne(action, MU_PLAN_NONE);
    wait = mu_why_wait(&waits, action, false);
    return wait ? wait : "";
}

START_TEST(a_delayed_monitor_is_planned_when_due)
{
    struct mu_snapshot *snapshot = snapshot_read(CIB(DB WEB, ORDER("db", "web")));
    const struct mu_plan *plan = plan_make(snapshot, 0);

    ck_assert_uint_eq(action_find(plan, "monitor web on n1", snapshot), MU_PLAN_NONE);
    ck_assert_ptr_nonnull(strstr(wait_of(snapshot, plan, "start web on n1"), "db-web"));
    ck_assert_uint_ne(
        action_find(plan_make(snapshot, MU_SCHED_AHEAD), "monitor web on n1", snapshot),
        MU_PLAN_NONE);

    snapshot = mu_inject_plan(&arena, snapshot, plan);
    plan = plan_make(snapshot, 0);
    ck_assert(mu_plan_is_empty(plan));
    ck_assert_int_eq(plan->next_change_ms, NOW_MS + 30000);
    snapshot->now_ms = plan->next_change_ms;
    ck_assert_uint_ne(action_find(plan_make(snapshot, 0), "monitor web on n1", snapshot),
                      MU_PLAN_NONE);
}
END_TEST

START_TEST(a_stop_waits_for_the_probe_of_a_related_resource)
{
    struct mu_snapshot *snapshot = snapshot_read(CIB(DB WEB, ORDER("db", "web")));
    const struct mu_plan *plan;
    const char **causes;
    uint32_t stop;

    snapshot = mu_inject_plan(&arena, snapshot, plan_make(snapshot, MU_SCHED_AHEAD));
    snapshot->config =
        snapshot_read(CIB(DB WEB NEW,
                          ORDER("db", "web") BAN(
                              "db") "<rsc_colocation id='c' rsc='new' with-rsc='web' score='1'/>"))
            ->config;
    plan = plan_make(snapshot, 0);
    ck_assert_ptr_nonnull(strstr(wait_of(snapshot, plan, "stop web on n1"), "probe new"));
    ck_assert_ptr_nonnull(strstr(wait_of(snapshot, plan, "stop db on n1"), "db-web"));
    stop = action_find(plan, "stop web on n1", snapshot);
    ck_assert(plan->actions[stop].is_gated);
    ck_assert(!mu_plan_is_sparing(&plan->actions[stop], plan->actions[stop].after_count - 1));

    /* The gate is listed after the stop that waits for it. */
    causes = mu_arena_new(&arena, const char *, plan->actions_count);
    causes[action_find(plan, "probe new on n1", snapshot)] = "blocked";
    mu_plan_propagate(plan, causes);
    ck_assert_pstr_eq(causes[stop], "blocked");
    ck_assert_uint_eq(action_find(mu_plan_without(&arena, plan, causes), "stop db on n1", snapshot),
                      MU_PLAN_NONE);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("real_plan");
    TCase *tcase = tcase_create("real_plan");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_delayed_monitor_is_planned_when_due);
    tcase_add_test(tcase, a_stop_waits_for_the_probe_of_a_related_resource);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
