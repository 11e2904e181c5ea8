/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The planning of a cluster update. Each cluster is configured in the crm language, and started
 * by the scheduler. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/name_ranges.h"
#include "crm/crm.h"
#include "explain/annotate.h"
#include "explain/why.h"
#include "model/cib_status.h"
#include "model/update_mark.h"
#include "procedure/drill_step.h"
#include "procedure/tolerance.h"
#include "procedure/update_failback.h"
#include "procedure/update_forecast.h"
#include "procedure/update_return.h"
#include "sched/replication.h"
#include "sched/sched.h"
#include "whatif/audit.h"
#include "whatif/inject.h"
#include "whatif/rebalance.h"

#define DUMMY(id) "primitive " id " ocf:heartbeat:Dummy\n"
#define DATABASE(agent) "primitive db ocf:" agent "\nclone dbs db meta promotable=true\n"
#define assert_contains(text, part) \
    ck_assert_msg((text) && strstr(text, part), "got \"%s\"", shown(text))

static struct mu_arena arena;
static struct mu_update_plan_input input;
static const struct mu_update_forecast *forecast;

static const char *
shown(const char *text)
{
    return text ? text : "(null)";
}

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 28);
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

static struct mu_span
span_of(const char *text)
{
    return (struct mu_span){(const unsigned char *)text, strlen(text)};
}

static void
settle(void)
{
    input.snapshot = mu_audit_make(&arena, input.snapshot)->snapshot;
}

/* The members are n1 and so on. All nodes are to be updated. */
static void
cluster_start(unsigned members, const char *configuration)
{
    static const char empty[] = "<cib have-quorum=\"1\"><configuration><crm_config/><nodes/>"
                                "<resources/><constraints/></configuration><status/></cib>";
    struct mu_errbuf err = {0};
    struct mu_snapshot *snapshot;
    struct mu_text_buffer text;
    struct mu_report report;
    struct mu_doc *cib;
    const char **names;

    mu_report_init(&report, &arena);
    mu_text_buffer_init(&text, &arena);
    for (unsigned i = 1; i <= members; i++) {
        mu_text_buffer_add(&text, "node %u: n%u\n", i, i);
    }
    mu_text_buffer_add(&text, "property stonith-enabled=false\n%s", configuration);
    ck_assert_int_eq(mu_doc_parse(span_of(empty), &cib, &err), 0);
    ck_assert_int_eq(mu_crm_apply(cib, span_of(text.data), &(struct mu_crm_options){0}, &report),
                     0);
    mu_text_buffer_init(&text, &arena);
    mu_doc_write_file(cib, &text);
    mu_doc_free(cib);
    ck_assert_msg(mu_cib_status_read_cib(&arena, span_of(text.data), 1000000, MU_CONFIG_STRICT,
                                         &snapshot, &err) == 0,
                  "%s", err.text);
    names = mu_arena_new(&arena, const char *, snapshot->status->nodes_count);
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        names[i] = snapshot->status->nodes[i].name;
        snapshot = i < members ? mu_inject_node_joined(&arena, snapshot, i) : snapshot;
    }
    input = (struct mu_update_plan_input){
        .snapshot = snapshot, .nodes = names, .nodes_count = snapshot->status->nodes_count};
    settle();
}

static void
attributes_set(const char *name, const char *first, const char *second, const char *third)
{
    const char *values[] = {first, second, third};

    for (uint32_t i = 0; i < 3 && i < input.snapshot->status->nodes_count; i++) {
        input.snapshot = mu_inject_attribute(&arena, input.snapshot, i, name, values[i]);
    }
}

static void
scores_set(const char *first, const char *second, const char *third)
{
    attributes_set("master-db", first, second, third);
    settle();
}

START_TEST(a_hold_time_does_not_use_up_the_timeout_of_a_live_drill)
{
    struct mu_drill_service service = {.id = "web", .top = "web"};
    struct mu_drill_record drill = {.method = MU_DRILL_MOVE,
                                    .resource = "web",
                                    .origin = "n1",
                                    .timeout_ms = 10000,
                                    .services = &service,
                                    .services_count = 1,
                                    .progress = {.stage = MU_DRILL_RETURNING,
                                                 .since_ms = 1000000,
                                                 .until_ms = 9000000,
                                                 .is_applied = true}};
    struct mu_snapshot now;

    cluster_start(1, "primitive web ocf:heartbeat:Dummy meta hold-time=60s\n");
    /* The cluster never becomes idle. */
    for (now = *input.snapshot; drill.progress.stage == MU_DRILL_RETURNING; now.now_ms += 1000) {
        ck_assert_int_le(now.now_ms, 1070000);
        (void)mu_drill_step(&arena, &(struct mu_drill_step_input){.snapshot = &now}, &drill);
    }
    ck_assert_int_eq(drill.progress.outcomes[MU_DRILL_RETURNING].cause, MU_DRILL_CAUSE_TIMEOUT);
    ck_assert_int_ge(now.now_ms, 1065000);
}
END_TEST

/* Returns the forecast as "n2; n1 web>n2; end", with "!" in the place of an obstacle. */
static const char *
course(void)
{
    struct mu_text_buffer text;

    forecast = mu_update_forecast_make(&arena, &input);
    mu_text_buffer_init(&text, &arena);
    for (size_t i = 0; i <= forecast->steps.count; i++) {
        bool is_end = i == forecast->steps.count;
        const struct mu_update_forecast_step *step =
            is_end ? &forecast->end : &forecast->steps.items[i];

        mu_text_buffer_add(&text, "%s%s", i > 0 ? "; " : "",
                           is_end ? (forecast->obstacle ? "!" : "end")
                                  : mu_name_ranges_format(&arena, step->plan.nodes,
                                                          step->plan.nodes_count, SIZE_MAX));
        for (size_t k = 0; k < step->moves.count; k++) {
            const struct mu_update_forecast_move *move = &step->moves.items[k];

            mu_text_buffer_add(&text, " %s>%s", move->service, move->to ? move->to : "");
        }
    }
    return text.data;
}

static struct mu_update_plan_check
return_check(const char *node)
{
    return mu_update_return_check(&arena, input.snapshot, &node, 1);
}

START_TEST(each_service_moves_once_to_an_updated_node)
{
    cluster_start(3, DUMMY("a") DUMMY("b") "rsc_defaults resource-stickiness=1\n");
    ck_assert_str_eq(course(), "n3; n1 a>n3; n2 b>n1; end");
    cluster_start(3, DUMMY("a"));
    ck_assert_str_eq(course(), "n2; n3; n1 a>n2; end");
}
END_TEST

START_TEST(the_node_that_a_service_falls_back_to_goes_first)
{
    cluster_start(
        3, DUMMY("a")
               DUMMY("b") "rsc_defaults resource-stickiness=1000\n"
                          "location a1 a 100: n1\nlocation a2 a 50: n2\nlocation b2 b 100: n2\n");
    ck_assert_str_eq(course(), "n3; n2 b>n3; n1 a>n2; end");
}
END_TEST

START_TEST(a_service_returns_to_its_preferred_node)
{
    cluster_start(2, DUMMY("a") "location a1 a 100: n1\n");
    ck_assert_str_eq(course(), "n2; n1 a>n2 a>n1; end");
    ck_assert_uint_eq(forecast->services.items[0].moves_count, 2);
}
END_TEST

START_TEST(services_fail_back)
{
    static const char *const stickiness[] = {"0", "1", "100000"};

    cluster_start(2, mu_text_make(&arena,
                                  DUMMY("a") DUMMY("b")
                                      DUMMY("c") "group g b c\n"
                                                 "rsc_defaults resource-stickiness=%s\n",
                                  stickiness[_i]));
    input.has_failback = true;
    ck_assert_str_eq(course(), "n1 a>n2 a>n1; n2 b>n1 c>n1 b>n2 c>n2; end");
}
END_TEST

START_TEST(a_failed_drill_prevents_a_failback)
{
    static const struct mu_audit_obstacle drill = {"a", "n1", false};

    cluster_start(2, DUMMY("a") "rsc_defaults resource-stickiness=1\n");
    input.has_failback = true;
    input.failed_drills = &drill;
    input.failed_drills_count = 1;
    ck_assert_str_eq(course(), "n2; n1 a>n2; end");
}
END_TEST

START_TEST(the_failures_of_an_updated_node_are_cleared)
{
    cluster_start(2, DUMMY("a") "rsc_defaults resource-stickiness=1\n");
    attributes_set("fail-count-a#start_0", NULL, "INFINITY", NULL);
    ck_assert_str_eq(course(), "n2; n1 a>n2; end");
}
END_TEST

START_TEST(infinite_stickiness_prevents_a_failback)
{
    cluster_start(2, DUMMY("a") "rsc_defaults resource-stickiness=INFINITY\n");
    input.has_failback = true;
    ck_assert_str_eq(course(), "n2; n1 a>n2; end");
}
END_TEST

START_TEST(a_failback_causes_no_second_switchover)
{
    static const char *const ties[] = {
        "colocation c inf: a dbs:Promoted", "colocation c inf: dbs:Promoted a",
        "colocation c 100: dbs:Promoted a", "order o Mandatory: a dbs"};

    cluster_start(
        2, mu_text_make(&arena,
                        DUMMY("a") DATABASE(
                            "pacemaker:Stateful") "rsc_defaults resource-stickiness=100\n%s\n",
                        ties[_i]));
    scores_set("10", "10", NULL);
    input.has_failback = true;
    ck_assert_str_eq(course(), "n2; n1 a>n2 db>n2; end");
}
END_TEST

/* The cases: no update, an update, an update with an opt-out, and SAP HANA without an update. */
START_TEST(a_former_primary_is_stopped_where_a_demotion_might_not_suffice)
{
    static const char *const databases[] = {
        DATABASE("pacemaker:Stateful"), DATABASE("pacemaker:Stateful"),
        DATABASE("pacemaker:Stateful meta stop-before-promote=false"), DATABASE("suse:SAPHana")};
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;
    int stops = 0;

    cluster_start(2, databases[_i]);
    scores_set("10", "5", NULL);
    snapshot = mu_inject_update_mark(&arena, input.snapshot, input.nodes, input.nodes_count,
                                     _i == 1 || _i == 2 ? MU_UPDATE_MARK_DONE : NULL);
    plan = mu_sched_plan(&arena, mu_inject_attribute(&arena, snapshot, 1, "master-db", "99"), 0);
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        stops +=
            plan->actions[i].kind == MU_ACTION_RESOURCE && plan->actions[i].task == MU_TASK_STOP;
    }
    ck_assert_int_eq(stops, _i % 2);
}
END_TEST

START_TEST(a_primary_switches_over_once)
{
    cluster_start(3, DATABASE("pacemaker:Stateful") "rsc_defaults resource-stickiness=0\n");
    scores_set("10", "5", "5");
    ck_assert_str_eq(course(), "n2; n3; n1 db>n2; end");
}
END_TEST

START_TEST(a_preference_moves_a_primary_only_after_the_update)
{
    cluster_start(3, DATABASE("pacemaker:Stateful") "location l dbs role=Promoted 100: n1\n");
    scores_set("10", "5", "5");
    ck_assert_str_eq(course(), "n2; n3; n1 db>n2; end db>n1");
    assert_contains(forecast->warnings.items[0], "switches over again");
}
END_TEST

START_TEST(the_agent_can_move_a_held_primary)
{
    cluster_start(2, DATABASE("pacemaker:Stateful"));
    scores_set("10", "5", NULL);
    attributes_set(MU_UPDATE_MARK, MU_UPDATE_MARK_DONE, MU_UPDATE_MARK_WAITING, NULL);
    scores_set("1", "5", NULL);
    ck_assert_str_eq(course(), "n1; n2 db>n1; end");
}
END_TEST

START_TEST(pgsql_needs_a_synchronous_standby_but_only_one)
{
    cluster_start(3, DATABASE("heartbeat:pgsql"));
    scores_set("1000", "100", "-INFINITY");
    attributes_set("db-status", "PRI", "HS:sync", "HS:async");
    ck_assert_str_eq(course(), "n3; n2; n1 db>n3; end");
    ck_assert_int_eq(return_check("n3").state, MU_UPDATE_PLAN_READY);

    attributes_set("db-status", "PRI", "HS:sync", "HS:connected");
    assert_contains(return_check("n3").text, "not streaming");
    input.nodes_count = 2;
    ck_assert_str_eq(course(), "n2; !");

    attributes_set("db-status", "PRI", "HS:async", "HS:async");
    scores_set("1000", "-INFINITY", "-INFINITY");
    input.may_stop = true;
    ck_assert_str_eq(course(), "n2; n1; !");
    assert_contains(forecast->obstacle, "no replica can be promoted");
}
END_TEST

static void
replication_start(unsigned members, const char *state, const char *score)
{
    cluster_start(members, DATABASE("any:Agent"));
    attributes_set("replication-state-db", "primary", state, "sync");
    scores_set("1000", score, "100");
}

static uint32_t
tolerance(void)
{
    return mu_tolerance_measure(&arena, input.snapshot, &(struct mu_audit_facts){0}, NULL)
        ->tolerates;
}

START_TEST(an_update_waits_for_a_rejoining_replica)
{
    replication_start(3, "copying", "-INFINITY");
    assert_contains(return_check("n2").text, "\"copying\"");
    assert_contains(mu_update_plan_next_batch(&arena, &input).obstacle, "\"copying\"");
    ck_assert_str_eq(course(), "n2; n3; n1 db>n3; end");
    replication_start(3, "starting", "100");
    ck_assert_int_eq(return_check("n2").state, MU_UPDATE_PLAN_WAITING);
    ck_assert_int_eq(return_check("n3").state, MU_UPDATE_PLAN_READY);
    attributes_set("replication-problem-db", NULL, "no space", NULL);
    assert_contains(course(), "!");
}
END_TEST

START_TEST(a_copy_concerns_only_the_nodes_of_its_resource)
{
    mu_replications list;

    cluster_start(3, DATABASE("any:Agent") "location l dbs -inf: n3\n");
    attributes_set("replication-state-db", "primary", "copying", NULL);
    scores_set("1000", "-INFINITY", NULL);
    list = mu_replication_list(&arena, input.snapshot, NULL);
    ck_assert(mu_replication_has_copy(&list, 0) && mu_replication_has_copy(&list, 1));
    ck_assert(!mu_replication_has_copy(&list, 2));
}
END_TEST

START_TEST(the_address_of_a_primary_is_not_expected_back)
{
    struct mu_update_replicas now = {.arena = &arena};
    struct mu_update_services returns;

    cluster_start(2, DATABASE("any:Agent") DUMMY("a")
                         DUMMY("b") "colocation c inf: a dbs:Promoted\nlocation l b inf: n1\n");
    scores_set("10", "5", NULL);
    now.snapshot = input.snapshot;
    now.plan = mu_sched_plan(&arena, input.snapshot, MU_SCHED_STATE);
    returns = mu_update_failback_list_services(&now, 0);
    ck_assert_uint_eq(returns.list.count, 2);
    ck_assert_str_eq(mu_update_failback_describe_remaining(&now, "n2", &returns),
                     "not moved back: b");
}
END_TEST

START_TEST(only_promotable_standbys_count)
{
    replication_start(3, "copying", "-INFINITY");
    ck_assert_uint_eq(tolerance(), 1);
    ck_assert_ptr_null(mu_replication_check_drain(&arena, input.snapshot, "n1").harm);
    attributes_set("replication-required-db", "1", NULL, NULL);
    ck_assert_uint_eq(tolerance(), 0);
    ck_assert(mu_replication_check_drain(&arena, input.snapshot, "n3").is_temporary);
    ck_assert_ptr_null(mu_replication_check_drain(&arena, input.snapshot, "n2").harm);
    attributes_set("replication-required-db", NULL, NULL, NULL);
    scores_set("1000", "-INFINITY", "-INFINITY");
    ck_assert_uint_eq(tolerance(), 0);
    ck_assert(mu_replication_check_drain(&arena, input.snapshot, "n1").is_temporary);
    replication_start(1, NULL, NULL);
    assert_contains(mu_replication_check_drain(&arena, input.snapshot, "n1").harm, "too few");
    replication_start(3, "sync", "100");
    attributes_set("replication-state-db", "blocked", "sync", "sync");
    ck_assert_uint_eq(tolerance(), 0);
}
END_TEST

START_TEST(reports_of_stopped_instances_and_lost_nodes_are_ignored)
{
    replication_start(3, NULL, "100");
    ck_assert_uint_eq(mu_replication_list(&arena, input.snapshot, NULL).count, 3);
    assert_contains(return_check("n2").text, "\"unknown\"");
    input.snapshot = mu_inject_node_standby(&arena, input.snapshot, 2);
    settle();
    ck_assert_uint_eq(mu_replication_list(&arena, input.snapshot, NULL).count, 2);
    input.snapshot = mu_inject_node_lost(&arena, input.snapshot, 0);
    ck_assert_uint_eq(mu_replication_list(&arena, input.snapshot, NULL).count, 0);
}
END_TEST

START_TEST(only_a_copy_extends_the_wait_for_a_failback)
{
    const int64_t limit_ms = _i ? MU_REPLICATION_COPY_MS_MAX : 3600000;
    struct mu_drill_service service = {
        .id = "db", .top = "dbs", .is_promoted = true, .home = {&(struct mu_pair){"n2", "n2"}, 1}};
    struct mu_drill_record drill = {.method = MU_DRILL_MOVE,
                                    .resource = "dbs",
                                    .origin = "n2",
                                    .timeout_ms = 3600000,
                                    .services = &service,
                                    .services_count = 1,
                                    .progress = {.stage = MU_DRILL_AWAY,
                                                 .since_ms = 1000000,
                                                 .until_ms = INT32_MAX,
                                                 .is_applied = true}};
    struct mu_snapshot now;

    replication_start(2, _i ? "copying" : "waiting", "100");
    for (now = *input.snapshot; drill.progress.stage == MU_DRILL_AWAY; now.now_ms += 900000) {
        ck_assert_int_le(now.now_ms, limit_ms + 7200000);
        (void)mu_drill_step(
            &arena, &(struct mu_drill_step_input){.snapshot = &now, .is_idle = true}, &drill);
    }
    ck_assert_int_eq(drill.progress.outcomes[MU_DRILL_AWAY].cause, MU_DRILL_CAUSE_TIMEOUT);
    ck_assert_int_ge(now.now_ms, limit_ms);
}
END_TEST

static const struct {
    const char *configuration;
    const char *primary, *behind, *current;
} agents[] = {
    {DATABASE("linbit:drbd"), "10000", "10", "10000"},
    {DATABASE("linbit:drbd params adjust_master_score=\"0 5 20 30\""), "30", "5", "29"},
    {DATABASE("heartbeat:pgsqlms"), "1001", "1", "990"},
    {DATABASE("heartbeat:mysql"), "3601", "0", "1"},
    {DATABASE("heartbeat:redis"), "1000", NULL, "1"},
    {"primitive db ocf:heartbeat:galera\nclone dbs db meta promotable=true promoted-max=2\n", "100",
     NULL, "100"},
};

START_TEST(a_replica_must_catch_up)
{
    cluster_start(2, agents[_i].configuration);
    input.nodes_count = 1;
    scores_set(agents[_i].primary, agents[_i].behind, NULL);
    ck_assert_int_eq(return_check("n2").state, MU_UPDATE_PLAN_WAITING);
    assert_contains(mu_update_plan_next_batch(&arena, &input).obstacle, "has not caught up");
    scores_set(agents[_i].primary, agents[_i].current, NULL);
    ck_assert_int_eq(return_check("n2").state, MU_UPDATE_PLAN_READY);
    ck_assert_pstr_eq(mu_update_plan_next_batch(&arena, &input).obstacle, NULL);
}
END_TEST

#define PINNED "location home dbs role=Promoted inf: n1\n"

static const struct {
    const char *configuration;
    const char *scores[2];
    const char *standby_state; /* Null: the agent reports nothing. */
    const char *primary_problem;
    const char *only_copy; /* Null: both are current. */
} mirrors[] = {
    {DATABASE("linbit:drbd"), {"10000", "10000"}, NULL, NULL, NULL},
    {DATABASE("linbit:drbd"), {"10000", "10"}, NULL, NULL, "n1"},
    {DATABASE("linbit:drbd"), {"10000", "1000"}, NULL, NULL, "n1"},
    {DATABASE("linbit:drbd"), {"10000", NULL}, NULL, NULL, "n1"},
    {DATABASE("linbit:drbd") PINNED, {"10", "10000"}, NULL, NULL, "n2"},
    {DATABASE(
         "linbit:drbd") "location drbd-fence-by-handler-r0-dbs dbs rule role=Promoted -inf: #uname ne n1\n",
     {"10000", "10000"},
     NULL,
     NULL,
     "n1"},
    {DATABASE("muster:drbd"), {"10000", "10000"}, "sync", NULL, NULL},
    {DATABASE("muster:drbd"), {"10000", "-INFINITY"}, "failed", NULL, "n1"},
    {DATABASE("muster:drbd") PINNED, {"10", "10000"}, "sync", "no disk", "n2"},
    {DATABASE("any:Agent"), {"100", "10"}, "copying", NULL, "n1"},
};

START_TEST(the_only_current_copy_must_stay)
{
    cluster_start(2, mirrors[_i].configuration);
    if (mirrors[_i].standby_state) {
        attributes_set("replication-state-db", "primary", mirrors[_i].standby_state, NULL);
        attributes_set("replication-problem-db", mirrors[_i].primary_problem, NULL, NULL);
    }
    scores_set(mirrors[_i].scores[0], mirrors[_i].scores[1], NULL);
    ck_assert_uint_eq(tolerance(), mirrors[_i].only_copy ? 0 : 1);
    input.nodes_count = 1;
    for (unsigned i = 0; i < 2; i++, input.nodes++) {
        const bool must_stay = mu_text_equal_or_null(*input.nodes, mirrors[_i].only_copy);

        ck_assert_int_eq(
            mu_replication_check_drain(&arena, input.snapshot, *input.nodes).is_temporary,
            must_stay);
        if (must_stay) {
            assert_contains(mu_update_plan_next_batch(&arena, &input).obstacle,
                            "has not caught up");
        }
    }
}
END_TEST

START_TEST(the_last_instance_of_linbit_can_be_drained)
{
    cluster_start(2, DATABASE("linbit:drbd") "location away dbs -inf: n2\n");
    scores_set("10000", NULL, NULL);
    ck_assert(mu_replication_list(&arena, input.snapshot, NULL).items[0].is_promoted);
    ck_assert_ptr_null(mu_replication_check_drain(&arena, input.snapshot, "n1").harm);
}
END_TEST

START_TEST(a_third_drbd_node_can_be_unknown)
{
    cluster_start(3, DATABASE("linbit:drbd"));
    scores_set("10000", "1000", NULL);
    ck_assert_ptr_null(mu_replication_check_drain(&arena, input.snapshot, "n1").harm);
    scores_set("10000", "10000", "10000");
    ck_assert_ptr_null(strchr(course(), '!'));
}
END_TEST

START_TEST(a_diskless_client_replaces_no_copy)
{
    cluster_start(3, DATABASE("linbit:drbd"));
    scores_set("10000", "10", "999");
    ck_assert_uint_eq(tolerance(), 0);
    ck_assert(mu_replication_check_drain(&arena, input.snapshot, "n1").is_temporary);
    scores_set("10000", "10000", "9999");
    ck_assert_uint_eq(tolerance(), 1);
    ck_assert_ptr_null(strchr(course(), '!'));
}
END_TEST

START_TEST(no_replica_leaves_during_an_election)
{
    cluster_start(2, DATABASE("heartbeat:pgsql"));
    assert_contains(mu_update_plan_next_batch(&arena, &input).obstacle, "has no promoted instance");
    ck_assert_int_eq(return_check("n1").state, MU_UPDATE_PLAN_WAITING);
    cluster_start(2, DATABASE("heartbeat:pgsql") "rsc_defaults target-role=Unpromoted\n");
    ck_assert_str_eq(course(), "n1; n2; end");
}
END_TEST

START_TEST(the_command_waits_for_the_next_synchronous_standby)
{
    cluster_start(3, DATABASE("heartbeat:pgsql params rep_mode=sync"));
    input.nodes_count = 1;
    attributes_set(MU_UPDATE_MARK, MU_UPDATE_MARK_DRAINED, NULL, NULL);
    attributes_set("db-status", "STOP", "PRI", "HS:async");
    scores_set("-INFINITY", "1000", "-INFINITY");
    assert_contains(mu_update_plan_check_drain(&arena, &input, NULL).text, "no synchronous");
    scores_set("-INFINITY", "1000", "100");
    ck_assert_int_eq(mu_update_plan_check_drain(&arena, &input, NULL).state, MU_UPDATE_PLAN_READY);
}
END_TEST

START_TEST(mariadb_replicas_have_no_score)
{
    cluster_start(3, DATABASE("heartbeat:mariadb"));
    scores_set("100", NULL, NULL);
    assert_contains(course(), "n2; n3; n1 db>n");
    assert_contains(forecast->warnings.items[0], "does not report");
}
END_TEST

START_TEST(quorum_must_last)
{
    struct mu_votes_node nodes[] = {{"n1", 1, 1, true, true}, {"n2", 2, 1, true, true}};
    struct mu_votes votes = {.nodes = nodes, .nodes_count = 2, .expected = 2};

    cluster_start(2, "");
    input.votes = &votes;
    ck_assert_str_eq(course(), "n1; !");
    assert_contains(forecast->obstacle, "would lose quorum");
    votes.is_two_node = true;
    ck_assert_str_eq(course(), "n1; n2; end");
    votes.is_two_node = false;
    votes.expected = 3;
    votes.device = (struct mu_votes_device){MU_VOTES_FFSPLIT, NULL, 1};
    ck_assert_str_eq(course(), "n1; n2; end");
    nodes[0].has_device_vote = nodes[1].has_device_vote = false;
    ck_assert_str_eq(course(), "n1; !");
}
END_TEST

START_TEST(leases_must_last)
{
    cluster_start(2, DUMMY("a") "property stonith-enabled=true self-fencing=true "
                                "self-fencing-witness=192.0.2.9\n");
    ck_assert_str_eq(course(), "n2; n1 a>n2; end");
    attributes_set("#lease", "degraded 3000 4188", "degraded 3000 4188", NULL);
    attributes_set("#lease-missing", "witness: no answer", "witness: no answer", NULL);
    ck_assert_str_eq(course(), "n2; !");
    assert_contains(forecast->obstacle, "n1 loses its lease");
}
END_TEST

START_TEST(the_lease_of_an_empty_node_must_last)
{
    cluster_start(2, "property stonith-enabled=true self-fencing=true "
                     "self-fencing-witness=192.0.2.9\n");
    attributes_set("#lease", "degraded 3000 4188", "degraded 3000 4188", NULL);
    attributes_set("#lease-missing", "witness: no answer", "witness: no answer", NULL);
    assert_contains(course(), "!");
    assert_contains(forecast->obstacle, "loses its lease and cannot start");
}
END_TEST

START_TEST(a_pinned_resource_stops_only_with_permission)
{
    cluster_start(2, DUMMY("a") "location pin a -inf: n2\n");
    ck_assert_str_eq(course(), "n2; n1; !");
    assert_contains(forecast->obstacle, "\"a\" would stop");
    input.may_stop = true;
    ck_assert_str_eq(course(), "n2; n1 a> a>n1; end");
    ck_assert_uint_eq(forecast->steps.items[1].plan.services.list.count, 0);
    ck_assert_int_eq(forecast->services.items[0].downtime.expected_ms, MU_UPDATE_FORECAST_UNKNOWN);
    attributes_set("maintenance", "true", NULL, NULL);
    ck_assert_str_eq(course(), "n2; n1; !");
    assert_contains(forecast->obstacle, "cannot leave");
}
END_TEST

/* Each remote node has the capacity for one resource. Only they are to be updated. */
static void
remotes_start(unsigned nodes, unsigned resources)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &arena);
    mu_text_buffer_add(&text, "property placement-strategy=utilization\n"
                              "rsc_defaults resource-stickiness=1\n");
    for (unsigned i = 1; i <= nodes; i++) {
        mu_text_buffer_add(&text,
                           "primitive r%u ocf:pacemaker:remote\n"
                           "node r%u:remote utilization cpu=1\n",
                           i, i);
    }
    for (unsigned i = 1; i <= resources; i++) {
        mu_text_buffer_add(&text, "primitive s%u ocf:heartbeat:Dummy utilization cpu=1\n", i);
    }
    cluster_start(3, text.data);
    input.nodes += 3;
    input.nodes_count -= 3;
}

START_TEST(remote_nodes_go_in_batches)
{
    remotes_start(100, 90);
    input.batch_size = 10;
    (void)course();
    ck_assert_pstr_eq(forecast->obstacle, NULL);
    ck_assert_uint_eq(forecast->steps.count, 10);
    ck_assert_uint_eq(forecast->services.count, 90);
    for (size_t i = 0; i < forecast->services.count; i++) {
        ck_assert_uint_eq(forecast->services.items[i].moves_count, 1);
    }
}
END_TEST

START_TEST(a_batch_shrinks_to_the_free_capacity)
{
    remotes_start(6, 4);
    input.batch_size = 4;
    ck_assert_uint_eq(mu_update_plan_next_batch(&arena, &input).nodes_count, 2);
    remotes_start(2, 2);
    assert_contains(mu_update_plan_next_batch(&arena, &input).obstacle, "would stop");
}
END_TEST

START_TEST(a_batch_takes_one_replica_of_a_resource)
{
    cluster_start(
        1,
        DATABASE(
            "pacemaker:Stateful") "primitive r1 ocf:pacemaker:remote\n"
                                  "primitive r2 ocf:pacemaker:remote\nprimitive r3 ocf:pacemaker:remote\n"
                                  "location l dbs -inf: r3\n");
    scores_set("10", "5", "5");
    input.nodes++;
    input.nodes_count--;
    input.batch_size = 3;
    ck_assert_str_eq(course(), "r[1,3]; r2; end");
}
END_TEST

START_TEST(a_primary_in_a_bundle_counts_for_its_host)
{
    cluster_start(3, "primitive db ocf:pacemaker:Stateful\n"
                     "bundle x podman image=i replicas=3 promoted-max=1 network control-port=3121 "
                     "primitive db meta container-attribute-target=host\n");
    scores_set("10", "5", "5");
    input.nodes_count = 3;
    ck_assert_str_eq(course(), "n2; n3; n1 db>x-1; end");
    scores_set("10", "5", NULL);
    assert_contains(return_check("n3").text, "has not caught up");
}
END_TEST

START_TEST(a_resource_in_a_guest_restarts_with_the_guest)
{
    cluster_start(2, DUMMY("a") "primitive vm ocf:heartbeat:Dummy meta remote-node=x\n"
                                "location l a inf: x\nrsc_defaults resource-stickiness=1\n");
    input.nodes_count = 2;
    ck_assert_str_eq(course(), "n2; n1 a>x vm>n2; end");
}
END_TEST

START_TEST(an_assumed_downtime_is_marked)
{
    struct mu_status_duration durations[] = {{"a", "start", 700}, {"a", "stop", 200}};
    const int64_t expected[] = {MU_UPDATE_FORECAST_UNKNOWN, 1400, 900};
    const int64_t limits[] = {40000, 20700, 900};
    struct mu_snapshot snapshot;
    struct mu_status status;

    cluster_start(2, DUMMY("a") DUMMY("c") "clone cs c\nrsc_defaults resource-stickiness=1\n");
    snapshot = *input.snapshot;
    status = *snapshot.status;
    status.durations = durations;
    status.durations_count = (uint32_t)_i;
    snapshot.status = &status;
    forecast = mu_update_forecast_make(&arena, &(struct mu_update_plan_input){.snapshot = &snapshot,
                                                                              .nodes = input.nodes,
                                                                              .nodes_count = 2});
    ck_assert_int_eq(forecast->services.items[0].downtime.expected_ms, expected[_i]);
    ck_assert_int_eq(forecast->services.items[0].downtime.limit_ms, limits[_i]);
    ck_assert_int_eq(forecast->services.items[0].downtime.doubt != NULL, _i < 2);
    ck_assert_int_eq(forecast->services.items[1].downtime.expected_ms, 0);
}
END_TEST

/* Runs the next plan, in which a start fails, and the plans after it. */
static void
start_fail(void)
{
    const struct mu_plan *plan = mu_sched_plan(&arena, input.snapshot, 0);
    uint32_t at = 0;

    while (plan->actions[at].task != MU_TASK_START ||
           plan->actions[at].kind != MU_ACTION_RESOURCE) {
        ck_assert_uint_lt(++at, plan->actions_count);
    }
    input.snapshot = mu_inject_plan_with_failure(&arena, input.snapshot, plan, at);
    settle();
}

START_TEST(a_drain_ends_when_the_services_run_elsewhere)
{
    const struct mu_snapshot *draining;
    struct mu_update_services services;

    cluster_start(2, DUMMY("a"));
    input.nodes_count = 1;
    services = mu_update_plan_next_batch(&arena, &input).services;
    attributes_set(MU_UPDATE_MARK, MU_UPDATE_MARK_DRAINED, NULL, NULL);
    draining = input.snapshot;
    assert_contains(mu_update_plan_check_drain(&arena, &input, &services).text, "has not started");
    settle();
    ck_assert_int_eq(mu_update_plan_check_drain(&arena, &input, &services).state,
                     MU_UPDATE_PLAN_READY);
    input.snapshot = draining;
    start_fail();
    ck_assert_int_eq(mu_update_plan_check_drain(&arena, &input, &services).state,
                     MU_UPDATE_PLAN_FAILED);
}
END_TEST

START_TEST(a_failed_start_is_no_return)
{
    cluster_start(2, DUMMY("c") "clone cs c\n");
    attributes_set(MU_UPDATE_MARK, MU_UPDATE_MARK_DRAINED, NULL, NULL);
    settle();
    attributes_set(MU_UPDATE_MARK, MU_UPDATE_MARK_DONE, NULL, NULL);
    assert_contains(return_check("n1").text, "start of resource \"c\"");
    start_fail();
    ck_assert_int_eq(return_check("n1").state, MU_UPDATE_PLAN_FAILED);
    input.snapshot = mu_inject_node_down(&arena, input.snapshot, 0);
    assert_contains(return_check("n1").text, "not online");
    assert_contains(mu_update_plan_next_batch(&arena, &input).obstacle, "not online");
}
END_TEST

START_TEST(a_crash_on_an_updated_node_is_a_failure)
{
    cluster_start(2, DUMMY("a"));
    attributes_set("fail-count-a#monitor_10000", "1", NULL, NULL);
    ck_assert_int_eq(return_check("n1").state, MU_UPDATE_PLAN_FAILED);
    assert_contains(return_check("n1").text, "failed its monitor");
    ck_assert_int_eq(return_check("n2").state, MU_UPDATE_PLAN_READY);
}
END_TEST

START_TEST(a_held_primary_follows_a_dependent_that_cannot_run)
{
    const struct mu_audit *audit;

    cluster_start(
        2,
        DATABASE("pacemaker:Stateful") DUMMY(
            "vip") "colocation c inf: vip dbs:Promoted\nlocation l vip rule -inf: defined broken\n");
    scores_set("10", "5", NULL);
    attributes_set(MU_UPDATE_MARK, MU_UPDATE_MARK_DONE, MU_UPDATE_MARK_WAITING, NULL);
    attributes_set("broken", "1", NULL, NULL);
    audit = mu_audit_make(&arena, input.snapshot);
    ck_assert_uint_eq(audit->tally.running[mu_config_find_resource(input.snapshot->config, "vip")],
                      1);
}
END_TEST

START_TEST(a_drained_node_does_not_wait_while_a_service_needs_it)
{
    cluster_start((unsigned)_i, DUMMY("a"));
    input.nodes_count = 1;
    attributes_set(MU_UPDATE_MARK, MU_UPDATE_MARK_DRAINED, NULL, NULL);
    settle();
    input.snapshot = mu_inject_node_down(&arena, input.snapshot, 1);
    settle();
    ck_assert_int_eq(mu_update_plan_check_drain(&arena, &input, NULL).state,
                     _i == 2 ? MU_UPDATE_PLAN_FAILED : MU_UPDATE_PLAN_WAITING);
}
END_TEST

START_TEST(replicas_in_guests_are_protected)
{
    cluster_start(
        1, DATABASE("pacemaker:Stateful") "location l dbs -inf: n1\n"
                                          "primitive v1 ocf:heartbeat:Dummy meta remote-node=x1\n"
                                          "primitive v2 ocf:heartbeat:Dummy meta remote-node=x2\n");
    scores_set(NULL, "10", "5");
    input.nodes++;
    input.nodes_count--;
    input.batch_size = 2;
    ck_assert_str_eq(course(), "x2; x1 db>x2; end");
    input.nodes_count = 1;
    scores_set(NULL, "10", NULL);
    assert_contains(mu_update_plan_next_batch(&arena, &input).obstacle, "has not caught up");
}
END_TEST

START_TEST(a_node_that_failed_the_drill_takes_nothing_over)
{
    static const struct mu_audit_obstacle failed = {.resource = "a", .node = "n2"};

    cluster_start(2, DUMMY("a"));
    input.failed_drills = &failed;
    input.failed_drills_count = 1;
    ck_assert_str_eq(course(), "n2; n1; !");
    assert_contains(forecast->obstacle, "failed the drill");
}
END_TEST

START_TEST(the_only_node_is_refused_as_such)
{
    cluster_start(1, DUMMY("a"));
    assert_contains(mu_update_plan_next_batch(&arena, &input).obstacle, "\"n1\" is the only node");
}
END_TEST

/* In a drained node's history, a stop means that a probe has found the resource. */
START_TEST(a_stray_service_fails_its_node_only_if_it_runs_elsewhere)
{
    cluster_start(2, _i ? DUMMY("a") : DUMMY("a") "location pin a -inf: n2\n");
    attributes_set(MU_UPDATE_MARK, MU_UPDATE_MARK_DRAINED, NULL, NULL);
    settle();
    ck_assert_int_eq(mu_update_return_check_probes(&arena, input.snapshot, input.nodes, 1).state,
                     _i ? MU_UPDATE_PLAN_FAILED : MU_UPDATE_PLAN_READY);
}
END_TEST

START_TEST(an_ignored_failure_does_not_fail_its_node)
{
    cluster_start(2, "primitive a ocf:heartbeat:Dummy op monitor interval=10s on-fail=ignore\n");
    input.snapshot = mu_inject_resource_failed(&arena, input.snapshot, 0, "a", false);
    attributes_set("fail-count-a#monitor_10000", "1", NULL, NULL);
    ck_assert_int_ne(return_check("n1").state, MU_UPDATE_PLAN_FAILED);
}
END_TEST

START_TEST(a_failure_in_a_guest_does_not_fail_its_host)
{
    cluster_start(1, DUMMY("a") "primitive vm ocf:heartbeat:Dummy meta remote-node=x\n"
                                "location l a inf: x\n");
    attributes_set("fail-count-a#monitor_10000", NULL, "1", NULL);
    ck_assert_int_eq(return_check("n1").state, MU_UPDATE_PLAN_READY);
    ck_assert_int_eq(return_check("x").state, MU_UPDATE_PLAN_FAILED);
}
END_TEST

/* The resource moves because of a preference, or of a failback. */
START_TEST(stickiness_is_no_remedy_for_a_failback)
{
    const struct mu_plan *plan;

    cluster_start(2, DUMMY("a") "rsc_defaults resource-stickiness=1\n"
                                "location l a rule 100: defined fast\n");
    attributes_set(MU_UPDATE_MARK, NULL, _i ? MU_UPDATE_MARK_DONE : NULL, NULL);
    attributes_set(_i ? MU_UPDATE_MARK_RETURN "a" : "fast", NULL, "1", NULL);
    plan = mu_annotate_plan(&arena, input.snapshot, 0);
    ck_assert_uint_eq(plan->after[0].node, 1);
    ck_assert_int_eq(mu_rebalance_list_moves(&arena, input.snapshot, plan).stickiness,
                     _i ? 0 : 101);
}
END_TEST

START_TEST(only_a_drained_node_is_in_standby_for_the_update)
{
    struct mu_why why = {.arena = &arena};

    cluster_start(2, "");
    attributes_set(MU_UPDATE_MARK, MU_UPDATE_MARK_DRAINED, NULL, NULL);
    why.snapshot = mu_inject_node_standby(&arena, input.snapshot, 1);
    why.plan = mu_annotate_plan(&arena, why.snapshot, 0);
    ck_assert_str_eq(mu_why_node(&why, 0), "the node is in standby for a cluster update");
    ck_assert_str_eq(mu_why_node(&why, 1), "the node is in standby");
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("update_plan");
    TCase *tcase = tcase_create("update_plan");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 300);
    tcase_add_test(tcase, each_service_moves_once_to_an_updated_node);
    tcase_add_test(tcase, the_node_that_a_service_falls_back_to_goes_first);
    tcase_add_test(tcase, a_service_returns_to_its_preferred_node);
    tcase_add_loop_test(tcase, services_fail_back, 0, 3);
    tcase_add_test(tcase, a_failed_drill_prevents_a_failback);
    tcase_add_test(tcase, the_failures_of_an_updated_node_are_cleared);
    tcase_add_test(tcase, infinite_stickiness_prevents_a_failback);
    tcase_add_loop_test(tcase, a_former_primary_is_stopped_where_a_demotion_might_not_suffice, 0,
                        4);
    tcase_add_loop_test(tcase, a_failback_causes_no_second_switchover, 0, 4);
    tcase_add_test(tcase, a_primary_switches_over_once);
    tcase_add_test(tcase, a_preference_moves_a_primary_only_after_the_update);
    tcase_add_test(tcase, the_agent_can_move_a_held_primary);
    tcase_add_test(tcase, pgsql_needs_a_synchronous_standby_but_only_one);
    tcase_add_test(tcase, mariadb_replicas_have_no_score);
    tcase_add_test(tcase, quorum_must_last);
    tcase_add_test(tcase, leases_must_last);
    tcase_add_test(tcase, the_lease_of_an_empty_node_must_last);
    tcase_add_test(tcase, a_pinned_resource_stops_only_with_permission);
    tcase_add_test(tcase, remote_nodes_go_in_batches);
    tcase_add_test(tcase, a_batch_shrinks_to_the_free_capacity);
    tcase_add_test(tcase, a_drain_ends_when_the_services_run_elsewhere);
    tcase_add_test(tcase, a_failed_start_is_no_return);
    tcase_add_test(tcase, a_batch_takes_one_replica_of_a_resource);
    tcase_add_test(tcase, a_primary_in_a_bundle_counts_for_its_host);
    tcase_add_test(tcase, a_resource_in_a_guest_restarts_with_the_guest);
    tcase_add_test(tcase, no_replica_leaves_during_an_election);
    tcase_add_test(tcase, the_command_waits_for_the_next_synchronous_standby);
    tcase_add_loop_test(tcase, the_only_current_copy_must_stay, 0,
                        sizeof(mirrors) / sizeof(mirrors[0]));
    tcase_add_test(tcase, the_last_instance_of_linbit_can_be_drained);
    tcase_add_test(tcase, a_diskless_client_replaces_no_copy);
    tcase_add_test(tcase, a_third_drbd_node_can_be_unknown);
    tcase_add_loop_test(tcase, a_replica_must_catch_up, 0, sizeof(agents) / sizeof(agents[0]));
    tcase_add_loop_test(tcase, an_assumed_downtime_is_marked, 0, 3);
    tcase_add_test(tcase, a_crash_on_an_updated_node_is_a_failure);
    tcase_add_test(tcase, a_held_primary_follows_a_dependent_that_cannot_run);
    tcase_add_loop_test(tcase, a_drained_node_does_not_wait_while_a_service_needs_it, 2, 4);
    tcase_add_test(tcase, replicas_in_guests_are_protected);
    tcase_add_test(tcase, a_node_that_failed_the_drill_takes_nothing_over);
    tcase_add_test(tcase, the_only_node_is_refused_as_such);
    tcase_add_loop_test(tcase, a_stray_service_fails_its_node_only_if_it_runs_elsewhere, 0, 2);
    tcase_add_test(tcase, an_ignored_failure_does_not_fail_its_node);
    tcase_add_test(tcase, a_failure_in_a_guest_does_not_fail_its_host);
    tcase_add_loop_test(tcase, stickiness_is_no_remedy_for_a_failback, 0, 2);
    tcase_add_test(tcase, only_a_drained_node_is_in_standby_for_the_update);
    tcase_add_test(tcase, a_hold_time_does_not_use_up_the_timeout_of_a_live_drill);
    tcase_add_test(tcase, an_update_waits_for_a_rejoining_replica);
    tcase_add_test(tcase, a_copy_concerns_only_the_nodes_of_its_resource);
    tcase_add_test(tcase, the_address_of_a_primary_is_not_expected_back);
    tcase_add_test(tcase, only_promotable_standbys_count);
    tcase_add_test(tcase, reports_of_stopped_instances_and_lost_nodes_are_ignored);
    tcase_add_loop_test(tcase, only_a_copy_extends_the_wait_for_a_failback, 0, 2);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
