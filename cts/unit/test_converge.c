/* SPDX-License-Identifier: GPL-2.0-or-later */
/* No configuration restarts a service endlessly, and no restraint prevents necessary work. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "explain/annotate.h"
#include "model/cib_status.h"
#include "sched/damper.h"
#include "sched/sched.h"
#include "whatif/inject.h"
#include "whatif/oscillation.h"

static struct mu_arena arena;

#define PRIMITIVE(id, body) \
    "<primitive id='" id "' class='ocf' provider='pacemaker' type='Dummy'>" body "</primitive>"
#define PAIR(set, id, name, value) \
    "<" set " id='" id name "s'><nvpair id='" id name "' name='" name "' value='" value \
    "'/></" set ">"
#define CPU(id, value) PAIR("utilization", id, "cpu", value)
#define META(id, name, value) PAIR("meta_attributes", id, name, value)
#define WITH(id, other, score) \
    "<rsc_colocation id='" id "-with' rsc='" id "' with-rsc='" other "' score='" score "'/>"
#define GROUP(id, first, then) \
    "<group id='" id "'>" PRIMITIVE(first, "") PRIMITIVE(then, "") "</group>"
#define ORDER(first, then) "<rsc_order id='" first "-first' first='" first "' then='" then "'/>"
#define PREFERENCE \
    "<rsc_location id='home' rsc='fs'><rule id='r' score='500'>" \
    "<expression id='e' attribute='home' operation='defined'/></rule></rsc_location>"
#define PROMOTABLE \
    "<clone id='dbs'>" META("dbs", "promotable", "true") PRIMITIVE("db", "") "</clone>"
#define PROMOTED_WITHOUT_WEB \
    "<rsc_location id='l' rsc='dbs' role='Promoted' node='n1' score='10'/>" \
    "<rsc_colocation id='apart' rsc='dbs' rsc-role='Promoted' with-rsc='web' score='-INFINITY'/>"
#define ONLINE "in_ccm='true' crmd='online' join='member' expected='member'"

enum {
    CONTRADICTION,
    CAPACITY,
    LOAD,
    LOOP,
    DOUBLE_LOOP,
    GUEST,
    SHAPES,
    FUTILE = SHAPES,
    UNPROBED,
    CROWDED,
    ATTRACTED,
    TRIANGLE,
    PROMOTED_APART,
    PROMOTED_NEAR,
    PLANS_MAX = 16
};

static const struct {
    const char *resources;
    const char *constraints;
} shapes[] = {
    /* The start of "last" restarts "web", which comes first. Only a whole plan gets past that. */
    [FUTILE] = {PRIMITIVE("db", META("db", "is-managed", "false")) GROUP("g", "web", "last"),
                ORDER("db", "g") ORDER("g", "db")},
    [UNPROBED] =
        {PRIMITIVE("web", META("web", "allow-migrate", "true")),
         "<rsc_location id='l' rsc='web' node='n2' score='0' resource-discovery='never'/>"},
    [CROWDED] = {PRIMITIVE("db", CPU("db", "1")) PRIMITIVE("web", ""),
                 WITH("web", "db", "INFINITY")},
    [ATTRACTED] = {PRIMITIVE("db", CPU("db", "1") META("db", "priority", "1")) PRIMITIVE("web", ""),
                   "<rsc_location id='l' rsc='web' node='n2' score='INFINITY'/>"},
    [TRIANGLE] = {PRIMITIVE("a", "") PRIMITIVE("b", "") PRIMITIVE("c", ""),
                  WITH("a", "b", "INFINITY") WITH("b", "c", "INFINITY")
                      WITH("c", "a", "-INFINITY")},
    [PROMOTED_APART] = {PRIMITIVE("web", "") PROMOTABLE, PROMOTED_WITHOUT_WEB},
    [PROMOTED_NEAR] = {PRIMITIVE("web", "") PROMOTABLE,
                       PROMOTED_WITHOUT_WEB "<rsc_colocation id='near' rsc='web' with-rsc='dbs' "
                                            "with-rsc-role='Promoted' score='1000'/>"},
    [CONTRADICTION] = {PRIMITIVE("db", CPU("db", "3")) PRIMITIVE("web", ""),
                       WITH("web", "db", "INFINITY") WITH("db", "web", "INFINITY")},
    [CAPACITY] = {PRIMITIVE("db", CPU("db", "2"))
                      PRIMITIVE("web", CPU("web", "1") META("web", "resource-stickiness", "50")),
                  WITH("web", "db", "100")},
    [LOAD] = {PRIMITIVE("other", "") PRIMITIVE("web", "") PRIMITIVE("db", ""), ORDER("db", "web")},
    [LOOP] = {PRIMITIVE("db", "") PRIMITIVE("web", ""), ORDER("db", "web") ORDER("web", "db")},
    [DOUBLE_LOOP] = {PRIMITIVE("db", "") PRIMITIVE("web", ""),
                     ORDER("db", "web")
                         ORDER("web", "db") "<rsc_order id='again' first='web' then='db'/>"},
    [GUEST] = {PRIMITIVE("db", "") PRIMITIVE("web", META("web", "remote-node", "guest")),
               ORDER("db", "web")},
};

static struct mu_snapshot *
cluster_make(int shape, bool has_base)
{
    const char *xml = mu_text_make(
        &arena,
        "<cib have-quorum='1'><configuration><crm_config>%s%s%s</crm_config><nodes>"
        "<node id='1' uname='n1'>%s</node><node id='2' uname='n2'>%s</node></nodes>"
        "<resources>%s%s</resources><constraints>%s%s</constraints></configuration><status>"
        "<node_state id='1' uname='n1' " ONLINE "/><node_state id='2' uname='n2' " ONLINE "/>"
        "</status></cib>",
        PAIR("cluster_property_set", "", "stonith-enabled", "false"),
        shape == ATTRACTED ? PAIR("cluster_property_set", "", "no-quorum-policy", "freeze") : "",
        PAIR("cluster_property_set", "", "placement-strategy", "utilization"), CPU("n1", "2"),
        CPU("n2", "2"), shapes[shape].resources, has_base ? PRIMITIVE("fs", "") : "",
        shapes[shape].constraints, has_base ? ORDER("fs", "web") PREFERENCE : "");
    struct mu_snapshot *snapshot;
    struct mu_errbuf err = {0};
    int r =
        mu_cib_status_read_cib(&arena, (struct mu_span){(const unsigned char *)xml, strlen(xml)},
                               1000000, MU_CONFIG_STRICT, &snapshot, &err);

    ck_assert_msg(r == 0, "%s", err.text);
    return snapshot;
}

static struct mu_snapshot *
settle(struct mu_snapshot *snapshot, bool is_interrupted)
{
    const struct mu_plan *plan;

    for (int i = 0; !mu_plan_is_empty(plan = mu_sched_plan(&arena, snapshot, 0)); i++) {
        ck_assert_int_lt(i, PLANS_MAX);
        snapshot = mu_inject_plan(&arena, snapshot,
                                  is_interrupted ? mu_inject_find_step(&arena, plan) : plan);
    }
    return snapshot;
}

static uint32_t
node_find(const struct mu_snapshot *snapshot, const char *id)
{
    const struct mu_plan *plan = mu_annotate_plan(&arena, snapshot, 0);
    const struct mu_plan_placement *place =
        MU_FIND(one, plan->after, plan->after_count, mu_text_equal(one->resource, id));

    ck_assert(place && place->is_managed);
    return place->node;
}

START_TEST(every_shape_settles_with_its_service)
{
    const struct mu_snapshot *snapshot = settle(cluster_make(_i / 2, false), _i % 2);
    const uint32_t db = node_find(snapshot, "db");

    ck_assert_uint_ne(node_find(snapshot, "web"), MU_PLAN_NONE);
    ck_assert(_i / 2 == CONTRADICTION
                  ? db == MU_PLAN_NONE
                  : db != MU_PLAN_NONE && !snapshot->status->nodes[db].is_remote);
}
END_TEST

START_TEST(a_restraint_is_predicted_and_reported)
{
    struct mu_snapshot *snapshot = cluster_make(_i, false);
    const char *predicted =
        mu_oscillation_predict(&arena, snapshot, mu_sched_plan(&arena, snapshot, 0));
    const struct mu_plan *plan = mu_annotate_plan(&arena, settle(snapshot, false), 0);
    const bool is_reported =
        MU_ANY(one, plan->warnings, plan->warnings_count, *one == plan->oscillation);

    ck_assert(mu_text_equal_or_null(predicted, plan->oscillation));
    ck_assert(is_reported == (_i <= CAPACITY));
}
END_TEST

START_TEST(only_a_violated_colocation_is_reported)
{
    static const int obeyed_then_violated[] = {CROWDED, TRIANGLE, PROMOTED_APART, PROMOTED_NEAR};
    const struct mu_plan *plan =
        mu_annotate_plan(&arena, settle(cluster_make(obeyed_then_violated[_i], false), false), 0);
    const bool is_reported =
        MU_ANY(one, plan->warnings, plan->warnings_count, strstr(*one, "colocations conflict"));

    ck_assert_int_eq(is_reported, _i % 2);
}
END_TEST

START_TEST(a_restraint_prevents_no_evacuation)
{
    struct mu_snapshot *snapshot = settle(cluster_make(_i, false), false);
    const uint32_t node = node_find(snapshot, "web");

    ck_assert_uint_ne(
        node_find(settle(mu_inject_node_standby(&arena, snapshot, node), false), "web"), node);
    snapshot->is_quorate = false;
    ck_assert_uint_eq(node_find(snapshot, "web"), MU_PLAN_NONE);
}
END_TEST

static bool
is_stopped(const struct mu_plan *plan, const char *id)
{
    return MU_ANY(one, plan->actions, plan->actions_count,
                  one->task == MU_TASK_STOP && mu_text_equal(one->op.resource, id));
}

START_TEST(a_prerequisite_moves_after_its_restless_dependent_has_stopped)
{
    struct mu_snapshot *snapshot = settle(cluster_make(_i, true), false);
    const struct mu_plan *plan;

    mu_inject_set_attribute(&arena, &snapshot->status->nodes[1 - node_find(snapshot, "fs")], "home",
                            "1");
    plan = mu_sched_plan(&arena, snapshot, 0);
    ck_assert(is_stopped(plan, "fs") && is_stopped(plan, "web"));
    ck_assert(!is_stopped(mu_inject_find_step(&arena, plan), "fs"));
}
END_TEST

START_TEST(an_interrupted_migration_to_an_unprobed_node_continues)
{
    struct mu_snapshot *snapshot = settle(cluster_make(UNPROBED, false), false);

    ck_assert_uint_eq(node_find(snapshot, "web"), 0);
    ck_assert_uint_eq(node_find(settle(mu_inject_node_standby(&arena, snapshot, 0), true), "web"),
                      1);
}
END_TEST

static struct mu_snapshot *
futile_cluster_make(void)
{
    struct mu_snapshot *snapshot = settle(cluster_make(LOOP, false), false);

    snapshot->config = cluster_make(FUTILE, false)->config;
    return snapshot;
}

static const struct mu_plan *
damped_plan_make(struct mu_damper *damper, const struct mu_snapshot *snapshot, uint64_t revision)
{
    return mu_damper_apply(damper, &arena, snapshot, revision, mu_sched_plan(&arena, snapshot, 0));
}

/* Interrupts every plan until the damper postpones the next one, and returns its delay. */
static int64_t
delay_provoke(struct mu_damper *damper, struct mu_snapshot **snapshot)
{
    const struct mu_plan *plan;

    for (int i = 0; !mu_plan_is_empty(plan = damped_plan_make(damper, *snapshot, 0)); i++) {
        ck_assert_int_lt(i, PLANS_MAX);
        *snapshot = mu_inject_plan(&arena, *snapshot, mu_inject_find_step(&arena, plan));
        (*snapshot)->now_ms++;
    }
    ck_assert_ptr_nonnull(plan->oscillation);
    ck_assert_msg(strstr(plan->oscillation, "postponed"), "%s", plan->oscillation);
    ck_assert(is_stopped(mu_sched_plan(&arena, *snapshot, 0), "web"));
    return plan->next_change_ms - (*snapshot)->now_ms;
}

START_TEST(futile_restarts_become_rarer_until_one_succeeds)
{
    struct mu_damper *damper = mu_damper_new(&arena);
    struct mu_snapshot *snapshot = futile_cluster_make();

    for (int64_t delay_ms = 10000; delay_ms <= 160000; delay_ms *= 4) {
        ck_assert_int_eq(delay_provoke(damper, &snapshot), delay_ms);
        snapshot->now_ms += delay_ms;
    }
    snapshot = mu_inject_plan(&arena, snapshot, damped_plan_make(damper, snapshot, 0));
    ck_assert(mu_plan_is_empty(mu_sched_plan(&arena, snapshot, 0)));
}
END_TEST

enum { STANDBY, NO_QUORUM, NEW_REVISION, EARLIER_TIME, CAUSES };

START_TEST(a_new_cause_ends_a_delay)
{
    struct mu_damper *damper = mu_damper_new(&arena);
    struct mu_snapshot *snapshot = futile_cluster_make();

    (void)delay_provoke(damper, &snapshot);
    if (_i == STANDBY) {
        snapshot = mu_inject_node_standby(&arena, snapshot, node_find(snapshot, "web"));
    }
    snapshot->is_quorate = _i != NO_QUORUM;
    snapshot->now_ms -= _i == EARLIER_TIME ? 5000 : 0;
    ck_assert(is_stopped(damped_plan_make(damper, snapshot, _i == NEW_REVISION), "web"));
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

/* An infinite preference ties with the stickiness, and the empty node has more room. */
START_TEST(a_frozen_partition_breaks_no_tie_by_a_move)
{
    struct mu_snapshot *snapshot = settle(cluster_make(CROWDED, false), false);

    ck_assert_uint_eq(node_find(snapshot, "web"), 0);
    snapshot->config = cluster_make(ATTRACTED, false)->config;
    snapshot->is_quorate = false;
    ck_assert(!is_stopped(mu_sched_plan(&arena, snapshot, 0), "web"));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("converge");
    TCase *tcase = tcase_create("rest");
    SRunner *runner;
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, every_shape_settles_with_its_service, 0, 2 * SHAPES);
    tcase_add_loop_test(tcase, a_restraint_is_predicted_and_reported, 0, SHAPES);
    tcase_add_loop_test(tcase, a_restraint_prevents_no_evacuation, 0, SHAPES);
    tcase_add_loop_test(tcase, a_prerequisite_moves_after_its_restless_dependent_has_stopped, 0,
                        GUEST);
    tcase_add_loop_test(tcase, only_a_violated_colocation_is_reported, 0, 4);
    tcase_add_test(tcase, futile_restarts_become_rarer_until_one_succeeds);
    tcase_add_loop_test(tcase, a_new_cause_ends_a_delay, 0, CAUSES);
    tcase_add_test(tcase, an_interrupted_migration_to_an_unprobed_node_continues);
    tcase_add_test(tcase, a_frozen_partition_breaks_no_tie_by_a_move);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
