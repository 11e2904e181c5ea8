/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the daemon says of a state: the shape that scripts rely on, and which
 * problems a person is told of. State and plan are made by hand, so each test
 * shows all that its answer depends on. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "api/fence_lease.h"
#include "base/steps.h"
#include "base/text.h"
#include "daemon/api/api_private.h"
#include "doc/doc.h"
#include "explain/annotate.h"
#include "explain/why.h"
#include "model/failure_mark.h"
#include "show/hazard.h"
#include "show/job_status.h"
#include "show/readiness.h"
#include "show/show.h"
#include "show/timeline.h"

static struct mu_arena arena;
static struct mu_state state;
static struct mu_state_member members[3] = {{.node_id = 1}, {.node_id = 2}, {.node_id = 3}};
static struct mu_revision revision;
static struct mu_state_node nodes[3];
static struct mu_state_history histories[8];
static struct mu_state_node_history node_history; /* Of node 1. */
static struct mu_status status;
static struct mu_status_node status_nodes[3];
static struct mu_plan_node plan_nodes[3];
static struct mu_plan_placement before[8];
static struct mu_plan_placement after[8];
static struct mu_plan plan;
static struct mu_snapshot snapshot;
static struct mu_status_context sight;

static const char configuration[] =
    "<configuration><crm_config><cluster_property_set id='o'>"
    "<nvpair id='o1' name='stonith-enabled' value='false'/>"
    "</cluster_property_set></crm_config><nodes/><resources>"
    "<primitive id='web' class='ocf' provider='heartbeat' type='nginx'/>"
    "<clone id='ping-clone'><primitive id='ping' class='ocf' "
    "provider='pacemaker' type='ping'/></clone>"
    "<clone id='db-clone'><meta_attributes id='m'>"
    "<nvpair id='m1' name='promotable' value='true'/></meta_attributes>"
    "<primitive id='db' class='ocf' provider='heartbeat' type='pgsql'/></clone>"
    "<primitive id='power' class='stonith' type='fence_apc'/>"
    "</resources><constraints/></configuration>";

static void
setup(void)
{
    static const char *const names[] = {"node1", "node2", "node3"};
    const struct mu_config *config;
    struct mu_errbuf err;
    struct mu_doc *doc;

    mu_arena_init(&arena, 1 << 24);
    ck_assert_int_eq(
        mu_doc_parse((struct mu_span){(const unsigned char *)configuration,
                                      strlen(configuration)},
                     &doc, &err),
        0);
    ck_assert_msg(
        mu_config_read(&arena, doc, MU_CONFIG_STRICT, &config, &err) == 0, "%s",
        err.text);
    mu_doc_free(doc);
    memset(&state, 0, sizeof(state));
    memset(nodes, 0, sizeof(nodes));
    memset(histories, 0, sizeof(histories));
    memset(before, 0, sizeof(before));
    memset(after, 0, sizeof(after));
    memset(plan_nodes, 0, sizeof(plan_nodes));
    memset(status_nodes, 0, sizeof(status_nodes));
    for (uint32_t i = 0; i < 3; i++) {
        nodes[i] = (struct mu_state_node){.id = i + 1,
                                          .name = names[i],
                                          .state = MU_NODE_STATE_ACTIVE,
                                          .boot_id = "b",
                                          .since_ms = 1000};
        status_nodes[i].name = names[i];
        plan_nodes[i].is_online = true;
    }
    state.nodes = nodes;
    state.nodes_count = 3;
    node_history = (struct mu_state_node_history){.node_id = 1, .rows = histories};
    state.node_histories = &node_history;
    state.node_histories_count = 1;
    state.members_count = 3;
    state.members = members;
    state.config = config;
    state.config_epoch = 12;
    state.version = 3;
    state.revisions.items = &revision;
    state.revisions.count = 1;
    revision.author = mu_revision_nobody();
    revision.author.user = "root";
    status = (struct mu_status){.nodes = status_nodes, .nodes_count = 3};
    plan = (struct mu_plan){.nodes_before = plan_nodes,
                            .nodes_after = plan_nodes,
                            .nodes_count = 3,
                            .before = before,
                            .after = after,
                            .next_change_ms = INT64_MAX};
    snapshot = (struct mu_snapshot){
        .config = config, .status = &status, .is_quorate = true};
    sight = (struct mu_status_context){.state = &state,
                                  .snapshot = &snapshot,
                                  .plan = &plan,
                                  .phase = MU_CORE_ACTIVE,
                                  .node_id = 1,
                                  .coordinator = 2,
                                  .is_quorate = true,
                                  .is_idle = true,
                                  .wall_ms = INT64_C(1795289896204),
                                  .cluster_name = "lab"};
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

static void
place(const char *resource, const char *instance, uint32_t node_before,
      uint32_t node_after, const char *reason)
{
    uint32_t primitive = mu_config_find_resource(snapshot.config, resource);

    before[plan.before_count] = (struct mu_plan_placement){
        .index = plan.before_count,
        .resource = resource,
        .instance = instance,
        .primitive = primitive,
        .node = node_before,
        .role = node_before == MU_PLAN_NONE ? MU_ROLE_STOPPED : MU_ROLE_STARTED,
        .is_managed = true};
    after[plan.after_count++] = (struct mu_plan_placement){
        .index = plan.before_count++,
        .resource = resource,
        .instance = instance,
        .primitive = primitive,
        .node = node_after,
        .role = node_after == MU_PLAN_NONE ? MU_ROLE_STOPPED : MU_ROLE_STARTED,
        .is_managed = true,
        .reason = reason};
}

static const json_t *
find(const json_t *array, const char *name, const char *value)
{
    const json_t *one;
    size_t i;

    json_array_foreach(array, i, one)
    {
        const char *its = json_string_value(json_object_get(one, name));

        if (its && strcmp(its, value) == 0) {
            return one;
        }
    }
    return NULL;
}

static const char *
text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text ? text : "(none)";
}

/* Scripts read these members; none may go or change its type. */
START_TEST(members_are_those_that_are_documented)
{
    static const char *const expected[][14] = {
        {"cluster", "name", "quorate", "coordinator", "revision", "maintenance",
         "idle", NULL},
        {"nodes", "name", "id", "state", "online", "coordinator", "standby",
         "maintenance", "unclean", "pending", "attributes", "resources", NULL},
        {"resources", "id", "kind", "agent", "parent", "role", "target_role",
         "nodes", "managed", "failed", "blocked", "pending", "since", "reason"},
    };
    json_t *answer;

    place("web", NULL, 0, 0, NULL);
    answer = mu_show_status(&sight, &arena);
    ck_assert_ptr_nonnull(answer);
    for (unsigned i = 0; i < 3; i++) {
        const json_t *part = json_object_get(answer, expected[i][0]);

        part = json_is_array(part) ? json_array_get(part, 0) : part;
        for (unsigned j = 1; j < 14 && expected[i][j]; j++) {
            ck_assert_msg(json_object_get(part, expected[i][j]) != NULL,
                          "%s.%s", expected[i][0], expected[i][j]);
        }
    }
    ck_assert(json_is_array(json_object_get(answer, "problems")));
    ck_assert(json_is_array(json_object_get(answer, "fencing")));
    ck_assert_str_eq(text_of(json_object_get(answer, "cluster"), "revision"),
                     "0.12.3");
    ck_assert_str_eq(text_of(answer, "health"), "healthy");
    json_decref(answer);
}
END_TEST

static json_t *
fencing_answers(void)
{
    return json_pack("[{s:s, s:b, s:[{s:s, s:n}]}, {s:s, s:b, s:[{s:s, s:s}]}]",
                     "node", "node1", "can_be_fenced", 1, "devices", "device",
                     "f", "text", "node", "node2",
                     "can_be_fenced", 0, "devices", "device", "f", "text",
                     "login failed");
}

/* A device that was started may still refuse, or not know the node. */
START_TEST(what_devices_answered_is_told_before_it_matters)
{
    json_t *answers = fencing_answers();
    static const char fencing[] =
        "<configuration><crm_config/><nodes/><resources><primitive id='f' "
        "class='stonith' type='fence_x'/></resources><constraints/>"
        "</configuration>";
    struct mu_errbuf err;
    struct mu_doc *doc;
    const json_t *problem;
    json_t *answer;

    ck_assert_int_eq(
        mu_doc_parse((struct mu_span){(const unsigned char *)fencing,
                                      strlen(fencing)},
                     &doc, &err),
        0);
    ck_assert_int_eq(mu_config_read(&arena, doc, MU_CONFIG_STRICT,
                                    &state.config, &err),
                     0);
    mu_doc_free(doc);
    snapshot.config = state.config;
    histories[0] = (struct mu_state_history){.node_id = 1,
                                             .op.resource = "f",
                                             .op.name = "start",
                                             .slot = MU_SLOT_LAST};
    node_history.count = 1;
    sight.readings.fencing = answers;
    answer = mu_show_status(&sight, &arena);
    sight.readings.fencing = NULL;
    json_decref(answers);
    problem = find(json_object_get(answer, "problems"), "what", "fencing");
    ck_assert_str_eq(text_of(problem, "node"), "node2");
    ck_assert_str_eq(text_of(problem, "text"),
                     "node2 cannot currently be fenced: "
                     "fence device \"f\" failed its last check: login failed");
    json_decref(answer);
}
END_TEST

/* Whoever says of a node that runs that it is off starts its work twice. */
START_TEST(only_a_node_that_is_to_end_may_be_called_off)
{
    static const char *const actions[] = {"reboot", "on"};

    for (int i = 0; i < 2; i++) {
        struct mu_state_fence fence = {.op_id = 5,
                                       .cause = "",
                                       .target_id = 2,
                                       .action = actions[i],
                                       .device = "f",
                                       .reason = "no light",
                                       .state = MU_FENCE_PAUSING};
        const json_t *problem;
        json_t *answer;

        state.fences = &fence;
        state.fences_count = 1;
        answer = mu_show_status(&sight, &arena);
        problem = find(json_object_get(answer, "problems"), "what", "fencing");
        ck_assert_str_eq(text_of(problem, "node"), "node2");
        ck_assert(json_is_null(json_object_get(problem, "clear")) == (i == 1));
        json_decref(answer);
    }
    state.fences_count = 0;
}
END_TEST

/* What would be lost with the next node is no problem yet, but worth a line: it
 * must not turn a healthy cluster into a degraded one. */
START_TEST(what_is_not_survived_is_a_notice)
{
    static const struct mu_resilience_answer outlook = {
        .text = "does not survive the loss of node2",
        .is_current = true,
        .nodes = 3,
        .lost_nodes = 1};
    const json_t *problems;
    json_t *answer;

    place("web", NULL, 0, 0, NULL);
    sight.outlook = &outlook;
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(json_object_get(answer, "cluster"), "verdict"),
                     outlook.text);
    problems = json_object_get(answer, "problems");
    ck_assert_uint_eq(json_array_size(problems), 1);
    ck_assert_str_eq(text_of(json_array_get(problems, 0), "severity"),
                     "notice");
    ck_assert_str_eq(text_of(json_array_get(problems, 0), "what"),
                     "resilience");
    ck_assert_str_eq(text_of(answer, "health"), "healthy");
    json_decref(answer);
}
END_TEST

START_TEST(an_outdated_verdict_is_not_shown)
{
    static struct mu_resilience_answer outlook = {.text = "tolerates 1 node failure",
                                                  .tolerates = 1, .is_unverified = true};

    sight.outlook = &outlook;
    for (int round = 0; round < 3; round++) {
        json_t *answer;
        const json_t *cluster;

        outlook.is_current = round == 0;
        plan_nodes[2].is_unclean = round == 2;
        answer = mu_show_status(&sight, &arena);
        cluster = json_object_get(answer, "cluster");
        ck_assert(json_is_null(json_object_get(cluster, "tolerates")) == (round == 1));
        ck_assert_int_eq(json_integer_value(json_object_get(cluster, "tolerates")),
                         round == 0);
        ck_assert(json_is_string(json_object_get(cluster, "survives")));
        ck_assert(json_is_true(json_object_get(cluster, "tolerance_unverified")) == (round == 0));
        json_decref(answer);
    }
}
END_TEST

START_TEST(votes_and_disks_reach_the_problems_and_an_audit)
{
    json_t *votes = json_loads(
        "{\"expected\": 4, \"tie_breaker\": \"3 1\", \"device\": {\"host\": \"q\","
        "\"algorithm\": \"lms\", \"votes\": 1}, \"nodes\": [{\"name\": \"node1\","
        "\"id\": 1, \"votes\": 2, \"member\": true}]}",
        0, NULL);
    json_t *disks = json_pack("{s:s}", "node2", "full");
    struct mu_audit_facts facts;
    const json_t *problems;
    json_t *answer;

    sight.readings = (struct mu_readings){.votes = votes, .disks = disks};
    answer = mu_show_status(&sight, &arena);
    problems = json_object_get(answer, "problems");
    ck_assert_str_eq(text_of(find(problems, "what", "quorum device"), "text"),
                     "the quorum device q is not voting for node1");
    ck_assert_str_eq(text_of(find(problems, "what", "state disk"), "node"), "node2");
    ck_assert_uint_eq(mu_show_stand(&sight, &arena).hazards_count, 2);
    facts = mu_hazard_read_audit_facts(json_object_get(answer, "cluster"), &arena);
    ck_assert_uint_eq(facts.votes->nodes[0].votes, 2);
    ck_assert_int_eq(facts.votes->device.algorithm, MU_VOTES_LMS);
    ck_assert_uint_eq(facts.votes->tie_ids_count, 2);
    ck_assert_uint_eq(facts.votes->tie_ids[0], 3);
    ck_assert_str_eq(facts.faults[0].disk, "full");
    json_decref(answer);
    json_decref(disks);
    json_decref(votes);
}
END_TEST

START_TEST(clone_instances_are_entries_of_their_own)
{
    const json_t *resources;
    const json_t *one;
    json_t *answer;

    place("ping", "ping:0", 0, 0, NULL);
    place("ping", "ping:1", 1, 1, NULL);
    answer = mu_show_status(&sight, &arena);
    resources = json_object_get(answer, "resources");
    one = find(resources, "id", "ping:1");
    ck_assert_ptr_nonnull(one);
    ck_assert_str_eq(text_of(one, "parent"), "ping-clone");
    ck_assert_str_eq(text_of(one, "agent"), "ocf:pacemaker:ping");
    one = find(resources, "id", "ping-clone");
    ck_assert_str_eq(text_of(one, "kind"), "clone");
    ck_assert_uint_eq(json_array_size(json_object_get(one, "nodes")), 2);
    json_decref(answer);
}
END_TEST

START_TEST(what_is_not_where_it_is_wanted_has_a_reason)
{
    const json_t *one;
    json_t *answer;

    place("web", NULL, 0, 1, NULL);
    sight.is_idle = false;
    answer = mu_show_status(&sight, &arena);
    one = find(json_object_get(answer, "resources"), "id", "web");
    ck_assert_str_eq(text_of(one, "reason"), "scheduled to run on node2");
    ck_assert_str_eq(text_of(answer, "health"), "degraded");
    json_decref(answer);
}
END_TEST

START_TEST(stopped_without_a_place_is_a_problem_with_its_reason)
{
    const json_t *one;
    json_t *answer;

    place("web", NULL, MU_PLAN_NONE, MU_PLAN_NONE, "no node may run it");
    answer = mu_show_status(&sight, &arena);
    one = find(json_object_get(answer, "problems"), "what", "web");
    ck_assert_str_eq(text_of(one, "text"), "stopped: no node may run it");
    ck_assert_str_eq(text_of(one, "next"),
                     "no recovery is planned; for details, run: muster why web");
    ck_assert_str_eq(text_of(answer, "health"), "outage");
    json_decref(answer);
}
END_TEST

/* Copies that all run hide best that none of them does the work. */
/* What a node shows that hears nothing is old. */
START_TEST(a_node_that_hears_nothing_says_so)
{
    json_t *answer = mu_show_status(&sight, &arena);
    size_t count = json_array_size(json_object_get(answer, "problems"));

    json_decref(answer);
    sight.is_lease_expired = true;
    answer = mu_show_status(&sight, &arena);
    ck_assert_uint_eq(json_array_size(json_object_get(answer, "problems")), count + 1);
    ck_assert_str_eq(json_string_value(json_object_get(
                         json_array_get(json_object_get(answer, "problems"), 0), "what")),
                     "corosync");
    json_decref(answer);
}
END_TEST

START_TEST(copies_of_which_none_is_promoted_are_a_problem)
{
    struct mu_alert_health stand;
    json_t *answer;

    place("db", "db:0", 0, 0, NULL);
    place("db", "db:1", 1, 1, NULL);
    before[0].role = before[1].role = after[0].role = after[1].role = MU_ROLE_UNPROMOTED;
    for (int wanted = 0; wanted < 2; wanted++) {
        answer = mu_show_status(&sight, &arena);
        ck_assert_str_eq(text_of(answer, "health"), wanted ? "degraded" : "outage");
        ck_assert_str_eq(text_of(find(json_object_get(answer, "problems"), "what",
                                      "db-clone"),
                                 "text"),
                         wanted ? "(none)" : "no instance is promoted");
        stand = mu_show_stand(&sight, &arena);
        ck_assert_uint_eq(stand.down_count, 0);
        /* A promotion that is planned may take for ever. */
        ck_assert_uint_eq(stand.no_primary_count, 1);
        ck_assert_str_eq(stand.vacant[0].resource, "db-clone");
        json_decref(answer);
        after[1].role = MU_ROLE_PROMOTED; /* That will be over soon. */
        sight.is_idle = false;
    }
    sight.is_quorate = false; /* The others may have promoted somebody. */
    ck_assert_uint_eq(mu_show_stand(&sight, &arena).no_primary_count, 0);
    sight.is_quorate = true;
    before[1].role = MU_ROLE_PROMOTED;
    ck_assert_uint_eq(mu_show_stand(&sight, &arena).no_primary_count, 0);
}
END_TEST

START_TEST(what_is_down_and_unmanaged_is_unresolved)
{
    struct mu_alert_health stand;

    place("web", NULL, MU_PLAN_NONE, MU_PLAN_NONE, "no node may run it");
    place("db", "db:0", 0, 0, NULL);
    before[1].role = after[1].role = MU_ROLE_UNPROMOTED;
    ck_assert_uint_eq(mu_show_stand(&sight, &arena).unresolved_count, 0);
    before[0].is_managed = after[0].is_managed = false;
    before[1].is_managed = after[1].is_managed = false;
    stand = mu_show_stand(&sight, &arena);
    ck_assert_uint_eq(stand.down_count + stand.no_primary_count, 0);
    ck_assert_uint_eq(stand.unresolved_count, 2);
    ck_assert_str_eq(stand.unresolved[0], "web");
    ck_assert_str_eq(stand.unresolved[1], "db-clone");
}
END_TEST

START_TEST(a_stopped_fence_device_is_a_hazard_and_no_outage)
{
    struct mu_alert_health stand;
    json_t *answer;

    place("web", NULL, 0, 0, NULL);
    place("power", NULL, MU_PLAN_NONE, MU_PLAN_NONE, "no node may run it");
    stand = mu_show_stand(&sight, &arena);
    ck_assert_uint_eq(stand.down_count + stand.retried_count, 0);
    ck_assert_uint_eq(stand.hazards_count, 1);
    ck_assert_str_eq(stand.hazards[0].message,
                     "fence device \"power\" is not running: no node may run it");
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(answer, "health"), "degraded");
    ck_assert_uint_eq(json_array_size(json_object_get(answer, "down")), 0);
    json_decref(answer);
}
END_TEST

/* The administrator might have stopped it. */
START_TEST(an_unmanaged_resource_is_not_listed_as_down)
{
    place("web", NULL, MU_PLAN_NONE, MU_PLAN_NONE, "no node may run it");
    for (int is_managed = 0; is_managed < 2; is_managed++) {
        json_t *answer;

        before[0].is_managed = after[0].is_managed = is_managed;
        answer = mu_show_status(&sight, &arena);
        ck_assert_int_eq((int)json_array_size(json_object_get(answer, "down")), is_managed);
        json_decref(answer);
    }
}
END_TEST

START_TEST(no_fence_device_is_a_hazard_once_there_are_resources)
{
    plan.lacks_fence_device = true;
    ck_assert(mu_show_stand(&sight, &arena).lacks_fence_device);
    ck_assert_uint_eq(mu_show_stand(&sight, &arena).hazards_count, 0);
    place("web", NULL, 0, 0, NULL);
    ck_assert_uint_eq(mu_show_stand(&sight, &arena).hazards_count, 1);
}
END_TEST

/* It runs until it is stopped, and the configuration says nothing of it any more. */
START_TEST(what_is_no_longer_configured_is_shown)
{
    const json_t *one;
    json_t *answer;

    place("web", NULL, 0, MU_PLAN_NONE, NULL);
    before[0].primitive = after[0].primitive = MU_PLAN_NONE;
    answer = mu_show_status(&sight, &arena);
    one = find(json_object_get(answer, "resources"), "id", "web");
    ck_assert_str_eq(text_of(one, "role"), "Started");
    (void)mu_show_stand(&sight, &arena);
    json_decref(answer);
}
END_TEST

/* People stop services on purpose; monitoring must not page for that. */
/* What is looked for, or about to start, is no fault; what waits for a fencing
 * may be down for long. */
START_TEST(what_the_plan_brings_up_is_no_problem)
{
    static struct mu_action actions[] = {{.kind = MU_ACTION_RESOURCE,
                                          .task = MU_TASK_START,
                                          .op.resource = "web",
                                          .op.name = "start"},
                                         {.kind = MU_ACTION_FENCE}};
    const json_t *web;
    json_t *answer;

    place("web", NULL, MU_PLAN_NONE, 1, NULL);
    plan.actions = actions;
    sight.is_idle = false;
    for (uint32_t count = 0; count < 3; count++) {
        plan.actions_count = count;
        answer = mu_show_status(&sight, &arena);
        web = find(json_object_get(answer, "resources"), "id", "web");
        ck_assert(json_is_null(json_object_get(web, "pending")) ==
                  (count != 1));
        ck_assert_str_eq(text_of(answer, "health"),
                         count == 1 ? "healthy" : "degraded");
        json_decref(answer);
    }
}
END_TEST

START_TEST(a_repeated_probe_is_not_shown_as_a_deletion)
{
    static struct mu_action action = {.kind = MU_ACTION_RESOURCE,
                                      .task = MU_TASK_DELETE,
                                      .op.resource = "web",
                                      .op.name = "delete"};
    json_auto_t *answer = NULL;

    place("web", NULL, MU_PLAN_NONE, 1, NULL);
    plan.actions = &action;
    plan.actions_count = 1;
    sight.is_idle = false;
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(find(json_object_get(answer, "resources"), "id", "web"), "pending"),
                     "monitor");
}
END_TEST

START_TEST(stopped_by_will_is_no_problem)
{
    json_t *answer;

    place("web", NULL, MU_PLAN_NONE, MU_PLAN_NONE, NULL);
    before[0].is_disabled = true;
    after[0].is_disabled = true;
    answer = mu_show_status(&sight, &arena);
    ck_assert_uint_eq(json_array_size(json_object_get(answer, "problems")), 0);
    ck_assert_str_eq(text_of(answer, "health"), "healthy");
    ck_assert_str_eq(
        text_of(find(json_object_get(answer, "resources"), "id", "web"),
                "target_role"),
        "Stopped");
    json_decref(answer);
}
END_TEST

static void
fail_web(void)
{
    histories[0] = (struct mu_state_history){.node_id = 1,
                                             .op.resource = "web",
                                             .slot = MU_SLOT_FAILURE,
                                             .op.name = "monitor",
                                             .op.interval_ms = 10000,
                                             .rc = 7,
                                             .status = MU_OP_STATUS_DONE,
                                             .changed_ms = 5000,
                                             .exit_reason = "disk \xff full"};
    node_history.count = 1;
}

/* A failure that the cluster has mended stays visible, but nobody need get up
 * for it. */
START_TEST(an_ignored_failure_is_not_called_recovered)
{
    json_t *answer;

    fail_web();
    place("web", NULL, 0, 0, NULL);
    before[0].is_failure_ignored = true;
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(find(json_object_get(answer, "problems"), "what", "web"), "next"),
                     "running on node1; on-fail=ignore prevents a recovery");
    json_decref(answer);
}
END_TEST

START_TEST(a_dependent_has_the_retry_of_what_blocks_it)
{
    static struct mu_plan_instance instances[] = {
        {.id = "web", .parent = MU_PLAN_NONE, .reason_first = MU_PLAN_NONE, .blocker = 1},
        {.id = "files", .retry_node = 1, .retry_ms = 1}};
    json_t *answer;

    place("web", NULL, MU_PLAN_NONE, MU_PLAN_NONE, "waiting for files");
    plan.instances = instances;
    plan.instances_count = 2;
    answer = mu_show_status(&sight, &arena);
    ck_assert_ptr_nonnull(
        strstr(text_of(find(json_object_get(answer, "problems"), "what", "web"), "next"),
               "waiting for files; the next retry is on node2"));
    json_decref(answer);
}
END_TEST

START_TEST(recovered_failure_is_a_notice_and_the_cluster_healthy)
{
    const json_t *one;
    json_t *answer;

    fail_web();
    place("web", NULL, 1, 1, NULL);
    answer = mu_show_status(&sight, &arena);
    one = find(json_object_get(answer, "problems"), "what", "web");
    ck_assert_str_eq(text_of(one, "severity"), "notice");
    ck_assert_str_eq(text_of(one, "node"), "node1");
    ck_assert_str_eq(text_of(one, "next"), "recovered: running on node2");
    ck_assert_str_eq(text_of(one, "clear"), "muster resource cleanup web");
    ck_assert_str_eq(text_of(one, "remedy"), "cleanup");
    ck_assert_str_eq(text_of(answer, "health"), "healthy");
    json_decref(answer);
}
END_TEST

#define DRILLED(result) "'drill': {'at': 'noon', 'counts': {'" result "': 1}}"
#define CHECKED "'fencing_checked': true, "

static const struct {
    const char *cluster;
    uint32_t tolerates;
    const char *state;
} readiness_cases[] = {
#define ROOMS(arbiters) CHECKED "'self_fencing': {'armed': 4, " arbiters "}, " DRILLED("passed")
    {ROOMS("'witness': {'granting': true}"), 2, "ready"},
    {ROOMS("'witness': {'granting': true}"), 1, "unknown"},
    {ROOMS("'witness': {'granting': false}"), 1, "at risk"},
    {ROOMS("'witness': {'granting': null}"), 2, "unknown"},
    {ROOMS("'witness': null, 'disks': [{'granting': true}]"), 2, "ready"},
    {ROOMS("'disks': [{'granting': false}]"), 1, "at risk"},
    {CHECKED DRILLED("passed"), 1, "ready"},
    {CHECKED DRILLED("passed"), 0, "at risk"},
    {CHECKED DRILLED("failed"), 1, "at risk"},
    {CHECKED DRILLED("outdated"), 1, "unknown"},
    {CHECKED "'faults': []", 1, "unknown"},
    {CHECKED "'self_fencing': {'unknown': 1}, " DRILLED("passed"), 1, "unknown"},
    {CHECKED "'forced': true, " DRILLED("passed"), 1, "at risk"},
    {CHECKED DRILLED("passed") "}, 'problems': [{'code': 'split-brain', 'severity': 'warning', "
                               "'node': 'n1', 'text': ''}], 'procedure': {", 1, "at risk"},
    {DRILLED("passed"), 1, "unknown"},
    {"'faults': [{'node': 'n1', 'fencing': 'off'}], " DRILLED("passed"), 1, "at risk"},
};

START_TEST(a_failover_is_ready_only_if_every_area_is_known)
{
    char *text = mu_text_make(&arena, "{'cluster': {%s}}", readiness_cases[_i].cluster);
    const struct mu_verdict verdict = {.tolerates = readiness_cases[_i].tolerates, .text = ""};
    struct mu_readiness_input input = {.findings = &(struct mu_diagnostics){0}, .verdict = &verdict,
                                       .has_fencing = true, .has_self_fencing = true,
                                       .voters_count = strstr(text, "granting") ? 4 : 3,
                                       .device_votes_count = 4, .sites.nodes = "",
                                       .needs_drill = true};
    json_t *parsed;
    json_t *answer;

    for (char *quote; (quote = strchr(text, '\''));) {
        *quote = '"';
    }
    input.status = parsed = json_loads(text, 0, NULL);
    ck_assert_ptr_nonnull(parsed);
    answer = mu_readiness_build(&input, &arena);
    ck_assert_str_eq(text_of(answer, "state"), readiness_cases[_i].state);
    json_decref(answer);
    json_decref(parsed);
}
END_TEST

START_TEST(rooms_are_ok_only_if_either_half_can_take_over)
{
    static const char *const states[] = {"ok", "failed", "failed", "unknown", "ok", "failed"};
    const struct mu_verdict verdict = {.tolerates = _i >= 3 ? 1 : 2, .text = ""};
    json_auto_t *parsed = json_pack("{s:{s:{s:i, s:{s:b}}}}", "cluster", "self_fencing", "armed",
                                    _i == 1 ? 3 : 4, "witness", "granting", 1);
    const struct mu_readiness_input input = {
        .findings = &(struct mu_diagnostics){0}, .status = parsed, .verdict = &verdict,
        .voters_count = 4, .device_votes_count = _i == 2 ? 3 : 4,
        .sites = {.is_known = _i >= 4, .site = _i == 5 ? "east" : NULL, .cause = "",
                  .nodes = "remote2"}};
    json_auto_t *answer = mu_readiness_build(&input, &arena);

    ck_assert_str_eq(text_of(find(json_object_get(answer, "areas"), "area", "rooms"), "state"),
                     states[_i]);
    ck_assert(_i != 3 ||
              strstr(text_of(find(json_object_get(answer, "areas"), "area", "rooms"), "text"),
                     "remote2"));
}
END_TEST

START_TEST(an_exit_reason_is_not_repeated)
{
    json_t *answer;

    fail_web();
    histories[0] = (struct mu_state_history){
        .node_id = 1, .op = {.resource = "web", .name = "start"}, .slot = MU_SLOT_FAILURE,
        .agent = {"ocf", "heartbeat", "nginx"}, .call_id = 1, .rc = 6, .status = MU_OP_STATUS_DONE,
        .exit_reason = "no such file", .params_digest = "", .migrate_source = "",
        .migrate_target = "", .parts = {"", "", "", ""}};
    histories[1] = histories[0];
    histories[1].slot = MU_SLOT_LAST;
    histories[1].op.name = "stop";
    histories[1].call_id = 2;
    histories[1].rc = 0;
    node_history.count = 2;
    state.is_quorate = true;
    sight.snapshot = mu_state_make_snapshot(&state, 1, sight.wall_ms, &arena);
    sight.plan = mu_annotate_plan(&arena, sight.snapshot, 0);
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(find(json_object_get(answer, "problems"), "what", "web"), "next"),
                     "stays stopped until you fix the cause and clean up the failure");
    json_decref(answer);
}
END_TEST

START_TEST(a_clone_instance_that_stays_stopped_is_not_recovered)
{
    json_t *answer;

    fail_web();
    histories[0].op.resource = "ping";
    place("ping", "ping:0", 1, 1, NULL);
    place("ping", "ping:1", MU_PLAN_NONE, MU_PLAN_NONE, "no node may run it");
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(
        text_of(find(json_object_get(answer, "problems"), "what", "ping"), "next"),
        "stays stopped: no node may run it");
    ck_assert_str_eq(text_of(answer, "health"), "degraded");
    json_decref(answer);
}
END_TEST

/* Agents print what they like; the answer must still be JSON. */
START_TEST(reasons_that_are_no_utf8_are_made_so)
{
    const json_t *one;
    json_t *answer;

    fail_web();
    place("web", NULL, 0, 0, NULL);
    before[0].is_failed = true;
    answer = mu_show_status(&sight, &arena);
    ck_assert_ptr_nonnull(answer);
    one = find(json_object_get(answer, "problems"), "what", "web");
    ck_assert_str_eq(text_of(one, "text"),
                     "monitor found it not running: disk ? full");
    ck_assert_str_eq(text_of(one, "severity"), "error");
    json_decref(answer);
}
END_TEST

START_TEST(only_the_coordinator_reports_a_postponement)
{
    json_auto_t *answer = NULL;

    place("web", NULL, 0, 0, NULL);
    state.arena = &arena;
    ck_assert(mu_state_set_attribute(&state, &nodes[0], "#postponed", "db"));
    ck_assert(mu_state_set_attribute(&state, &nodes[1], "#postponed", "web"));
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(answer, "health"), "degraded");
    ck_assert_uint_eq(json_array_size(json_object_get(answer, "problems")), 1);
    ck_assert_ptr_nonnull(find(json_object_get(answer, "problems"), "what", "web"));
}
END_TEST

START_TEST(lost_node_comes_first_with_what_is_waited_for)
{
    const json_t *one;
    json_t *answer;

    nodes[2].state = MU_NODE_STATE_UNCLEAN;
    plan_nodes[2].is_online = false;
    plan_nodes[2].is_unclean = true;
    place("web", NULL, 2, 0, NULL);
    ((struct mu_config *)(uintptr_t)state.config)->options.fencing_enabled = true;
    answer = mu_show_status(&sight, &arena);
    one = json_array_get(json_object_get(answer, "problems"), 0);
    ck_assert_str_eq(text_of(one, "what"), "node3");
    ck_assert_str_eq(text_of(one, "next"),
                     "its resources are recovered when it is fenced, or when you confirm that it is off");
    one = find(json_object_get(answer, "nodes"), "name", "node3");
    ck_assert_str_eq(text_of(one, "state"), "unclean");
    json_decref(answer);

    sight.is_quorate = false;
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(find(json_object_get(answer, "problems"), "what", "node3"), "next"),
                     "fencing and recovery wait until this partition has quorum");
    json_decref(answer);
}
END_TEST

START_TEST(one_service_down_is_an_outage_though_others_run)
{
    json_t *answer;

    place("web", NULL, MU_PLAN_NONE, MU_PLAN_NONE, "no node may run it");
    place("ping", "ping:0", 0, 0, NULL);
    place("ping", "ping:1", MU_PLAN_NONE, MU_PLAN_NONE, "no node may run it");
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(answer, "health"), "outage");
    ck_assert_uint_eq(json_array_size(json_object_get(answer, "down")), 1);
    json_decref(answer);
}
END_TEST

START_TEST(a_task_on_an_unclean_node_is_counted_as_unknown)
{
    struct mu_job job = {.id = 1, .running = 2, .ended_ms = 1};
    struct mu_job_run runs[] = {{.job = 1, .node_id = 1}, {.job = 1, .node_id = 2}};

    state.jobs = (struct mu_jobs){.jobs = &job, .jobs_count = 1, .runs = runs, .runs_count = 2};
    for (int unclean = 0; unclean < 2; unclean++) {
        json_t *counts;

        nodes[1].state = unclean ? MU_NODE_STATE_UNCLEAN : MU_NODE_STATE_ACTIVE;
        counts = mu_job_status_count_tasks(&sight);
        ck_assert_int_eq(json_integer_value(json_object_get(counts, "running")), 2);
        ck_assert_int_eq(json_integer_value(json_object_get(counts, "unknown")), unclean);
        json_decref(counts);
    }
}
END_TEST

START_TEST(a_resource_on_an_unclean_node_is_unknown_and_then_down)
{
    struct mu_action action = {.kind = MU_ACTION_FENCE, .node = 2};
    struct mu_state_fence fence = {
        .target_id = 3, .action = "reboot", .device = "", .reason = "", .cause = ""};

    plan_nodes[2] = (struct mu_plan_node){.is_unclean = true};
    plan.actions = &action;
    plan.actions_count = 1;
    state.fences = &fence;
    state.fences_count = 1;
    sight.is_idle = false;
    place("web", NULL, 2, 0, NULL);
    for (fence.rounds = 0; fence.rounds < 2; fence.rounds++) {
        json_t *answer = mu_show_status(&sight, &arena);

        ck_assert_str_eq(
            text_of(find(json_object_get(answer, "resources"), "id", "web"), "state"),
            "unknown");
        ck_assert_str_eq(
            text_of(find(json_object_get(answer, "problems"), "what", "web"), "next"),
            "waiting for the fencing of node3");
        ck_assert_str_eq(text_of(answer, "health"), fence.rounds ? "outage" : "degraded");
        json_decref(answer);
    }
}
END_TEST

START_TEST(without_fencing_no_work_waits_for_proof)
{
    json_t *answer;

    nodes[2].state = MU_NODE_STATE_UNCLEAN;
    answer = mu_show_status(&sight, &arena);
    ck_assert(json_is_false(
        json_object_get(json_object_get(answer, "cluster"), "fencing_enabled")));
    ck_assert_ptr_nonnull(strstr(
        text_of(find(json_object_get(answer, "problems"), "what", "node3"), "next"),
        "might run on two nodes"));
    json_decref(answer);
}
END_TEST

START_TEST(a_resource_on_two_nodes_is_a_problem)
{
    json_t *answer;

    place("web", NULL, 0, 0, NULL);
    place("web", NULL, 1, 1, NULL);
    before[1].index = after[1].index = 0;
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(
        text_of(find(json_object_get(answer, "resources"), "id", "web"), "reason"),
        "active on 2 nodes");
    ck_assert_str_eq(text_of(answer, "health"), "degraded");
    json_decref(answer);

    /* A stop in progress does not end the problem. */
    before[0].is_duplicated = before[0].is_pending = true;
    before[0].pending_task = "stop";
    sight.is_idle = false;
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(answer, "health"), "degraded");
    ck_assert_ptr_nonnull(find(json_object_get(answer, "problems"), "what", "web"));
    json_decref(answer);

    /* An operation of an unmanaged resource stops nothing. */
    before[0].pending_task = "monitor";
    before[0].is_managed = false;
    answer = mu_show_status(&sight, &arena);
    ck_assert_ptr_nonnull(
        strstr(text_of(find(json_object_get(answer, "problems"), "what", "web"), "next"),
               "stop it manually"));
    ck_assert_str_eq(text_of(find(json_object_get(answer, "problems"), "what", "web"), "clear"),
                     "muster resource refresh web");
    json_decref(answer);
}
END_TEST

START_TEST(an_unmanaged_instance_beyond_clone_max_is_a_problem)
{
    json_t *answer;

    place("ping", "ping:0", 0, 0, NULL);
    place("ping", "ping:1", 1, 1, NULL);
    before[0].is_managed = before[1].is_managed = false;
    before[1].is_removed = true;
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(answer, "health"), "degraded");
    ck_assert_ptr_nonnull(
        strstr(text_of(find(json_object_get(answer, "problems"), "what", "ping:1"), "text"),
               "clone-max"));
    json_decref(answer);
}
END_TEST

START_TEST(a_daemon_that_is_too_old_is_named)
{
    const json_t *one;
    json_t *answer;

    nodes[2].state = MU_NODE_STATE_DOWN;
    plan_nodes[2].is_online = false;
    sight.outdated_id = nodes[2].id;
    place("web", NULL, 0, 0, NULL);
    answer = mu_show_status(&sight, &arena);
    one = find(json_object_get(answer, "problems"), "what", "node3");
    ck_assert_ptr_nonnull(strstr(text_of(one, "next"), "upgrade"));
    ck_assert_str_eq(text_of(one, "severity"), "warning");
    json_decref(answer);

    nodes[2].state = MU_NODE_STATE_UNCLEAN;
    answer = mu_show_status(&sight, &arena);
    one = find(json_object_get(answer, "problems"), "what", "node3");
    ck_assert_str_eq(text_of(one, "remedy"), "upgrade");
    ck_assert_str_eq(text_of(one, "severity"), "error");
    json_decref(answer);
}
END_TEST

/* Returns a field of the problem about 'what'. */
static const char *
problem_field(const char *what, const char *field)
{
    json_t *answer = mu_show_status(&sight, &arena);
    const char *text = mu_arena_strdup(
        &arena, text_of(find(json_object_get(answer, "problems"), "what", what), field));

    json_decref(answer);
    return text;
}

START_TEST(a_node_that_refuses_an_old_cluster_gives_the_upgrade_path)
{
    sight.phase = MU_CORE_GATHERING;
    sight.is_quorate = false;
    sight.awaited = "node2";
    sight.unsupported = "node3";
    ck_assert_ptr_nonnull(strstr(problem_field("cluster", "text"), "on node3 is older"));
    ck_assert_ptr_nonnull(strstr(problem_field("cluster", "next"), "to 0.3 first"));
    ck_assert_ptr_nonnull(strstr(problem_field("cluster", "next"), "maintenance mode"));
}
END_TEST

/* Makes 'count' members with self-fencing and without a device. Each node reports 'lease'. */
static void
lease_setup(uint32_t count, const char *witness, const struct mu_pair lease[2])
{
    const char *xml = mu_text_make(
        &arena,
        "<configuration><crm_config><cluster_property_set id='o'>"
        "<nvpair id='o1' name='self-fencing' value='true'/>%s</cluster_property_set></crm_config>"
        "<nodes/><resources><primitive id='web' class='ocf' provider='heartbeat' type='nginx'/>"
        "</resources><constraints/></configuration>",
        witness ? mu_text_make(&arena, "<nvpair id='o2' name='self-fencing-witness' value='%s'/>",
                               witness)
                : "");
    struct mu_doc *doc;

    ck_assert_int_eq(
        mu_doc_parse((struct mu_span){(const unsigned char *)xml, strlen(xml)}, &doc, NULL), 0);
    ck_assert_int_eq(mu_config_read(&arena, doc, MU_CONFIG_STRICT, &state.config, NULL), 0);
    mu_doc_free(doc);
    snapshot.config = state.config;
    state.nodes_count = state.members_count = status.nodes_count = plan.nodes_count = count;
    for (uint32_t i = 0; i < count; i++) {
        status_nodes[i] = (struct mu_status_node){.name = nodes[i].name,
                                                  .is_member = true,
                                                  .join = MU_JOIN_MEMBER,
                                                  .expected = MU_EXPECTED_MEMBER,
                                                  .attributes = lease,
                                                  .attributes_count = 2};
    }
    place("web", NULL, 0, 0, NULL);
}

/* Returns the health and the field "self_fencing". */
static const char *
lease_summary(void)
{
    json_t *answer = mu_show_status(&sight, &arena);
    char *summary = json_dumps(json_object_get(json_object_get(answer, "cluster"), "self_fencing"),
                               JSON_COMPACT);
    const char *text = mu_text_make(&arena, "%s %s", text_of(answer, "health"), summary);

    free(summary);
    json_decref(answer);
    return text;
}

static const struct mu_pair armed[] = {{"#lease", "armed 3000 4188"}, {"#lease-watchdog", "w"}};
static const struct mu_pair unarmed[] = {{"#lease", "unarmed 0 0"}, {"#lease-problem", "broken"}};

START_TEST(a_cluster_is_healthy_only_while_all_nodes_are_armed)
{
    lease_setup(3, NULL, armed);
    ck_assert_str_eq(lease_summary(),
                     "healthy {\"online\":3,\"armed\":3,\"unknown\":0,\"fenceable\":3,"
                     "\"failover_ms\":4188,\"outage_ms\":3000,\"witness\":null,\"disks\":[]}");
    status_nodes[1].attributes = unarmed;
    ck_assert_ptr_nonnull(strstr(lease_summary(), "degraded {\"online\":3,\"armed\":2,"));
    ck_assert_str_eq(problem_field("self-fencing", "node"), "node2");
    ck_assert_ptr_nonnull(strstr(problem_field("self-fencing", "text"), "not armed: broken"));
    for (uint32_t i = 0; i < 3; i++) {
        status_nodes[i].attributes_count = 0;
    }
    ck_assert_ptr_nonnull(
        strstr(lease_summary(), "degraded {\"online\":3,\"armed\":0,\"unknown\":3"));
}
END_TEST

START_TEST(an_untested_watchdog_is_shown_with_its_failover_time)
{
    static const struct mu_pair untested[] = {{"#lease", "armed 3000 8688"},
                                              {"#lease-timing", "untested"}};

    lease_setup(3, NULL, armed);
    status_nodes[1].attributes = untested;
    ck_assert_ptr_nonnull(strstr(lease_summary(), "healthy {"));
    ck_assert_ptr_nonnull(strstr(lease_summary(), "\"failover_ms\":8688"));
    ck_assert_ptr_nonnull(strstr(problem_field("self-fencing", "text"), "takes 8.7 s"));
    ck_assert_ptr_nonnull(strstr(problem_field("self-fencing", "next"), "check --watchdog"));
}
END_TEST

START_TEST(a_witness_is_unknown_until_a_guard_reports_on_it)
{
    static const struct mu_pair gone[] = {{"#lease", "degraded 3000 4188"},
                                          {"#lease-missing", "witness: wrong key"}};

    lease_setup(2, "192.0.2.9", unarmed);
    ck_assert_ptr_nonnull(strstr(lease_summary(), "\"granting\":null"));
    status_nodes[0].attributes = status_nodes[1].attributes = armed;
    ck_assert_ptr_nonnull(strstr(lease_summary(), "\"granting\":true"));
    status_nodes[1].attributes = gone;
    ck_assert_ptr_nonnull(strstr(lease_summary(), "\"granting\":false"));
    ck_assert_str_eq(problem_field("witness 192.0.2.9", "text"),
                     "grants no lease to node2: wrong key");
    ck_assert_ptr_nonnull(strstr(problem_field("witness 192.0.2.9", "next"), "fence witness-key"));
}
END_TEST

/* Returns what the check of the lease finds wrong with node2. */
static const char *
lease_fault(void)
{
    json_t *way = json_pack("{s:s}", "node", "node2");
    const char *text;

    mu_fence_lease_fill_answer(way, &state);
    text = json_string_value(json_object_get(way, "text"));
    text = mu_arena_strdup(&arena, text ? text : "");
    json_decref(way);
    return text;
}

START_TEST(a_lease_fails_its_check_while_fencing_is_off_or_the_node_is_offline)
{
    nodes[1].attributes = mu_arena_copy(&arena, armed, sizeof(armed));
    nodes[1].attributes_count = 2;
    ck_assert_ptr_nonnull(strstr(lease_fault(), "off, because fencing is disabled"));
    lease_setup(3, NULL, armed);
    ck_assert_str_eq(lease_fault(), "");
    state.members_count = 1;
    state.fences = mu_arena_new(&arena, struct mu_state_fence, 1);
    state.fences_count = 1;
    *state.fences = (struct mu_state_fence){
        .target_id = nodes[1].id, .action = "reboot", .lease_attempt = 1, .reason = "no record"};
    ck_assert_ptr_nonnull(strstr(lease_fault(), "has failed so far: no record"));
    nodes[1].attributes_count = 0;
    ck_assert_ptr_nonnull(strstr(lease_fault(), "the node is offline"));
}
END_TEST

START_TEST(the_lease_of_a_remote_node_is_checked_by_its_row)
{
    lease_setup(3, NULL, armed);
    state.members_count = 1;
    nodes[1].is_remote = true;
    nodes[1].remote.lease_ms = 33000;
    ck_assert_ptr_nonnull(strstr(lease_fault(), "the node is offline"));
    nodes[1].executor_id = nodes[0].id;
    ck_assert_ptr_nonnull(strstr(lease_fault(), "no usable watchdog"));
    nodes[1].attributes_count = 0;
    nodes[1].remote.lease_wait_ms = 48000;
    ck_assert_str_eq(lease_fault(), "");
}
END_TEST

START_TEST(a_cause_is_not_split_inside_parentheses)
{
    const char *rest = "too few (witness: wrong key; install it; n2: no answer); wait";

    ck_assert_str_eq(mu_steps_split_next(&arena, &rest),
                     "too few (witness: wrong key; install it; n2: no answer)");
    ck_assert_str_eq(rest, "wait");
}
END_TEST

START_TEST(an_unfenced_remote_node_of_a_conflict_is_a_warning)
{
    state.arena = &arena;
    ck_assert(mu_state_set_attribute(&state, &nodes[0], "muster-unknown-remotes", "far"));
    ck_assert_ptr_nonnull(strstr(problem_field(nodes[0].name, "text"), "(far)"));
    ck_assert_str_eq(problem_field(nodes[0].name, "severity"), "warning");
}
END_TEST

START_TEST(a_split_brain_does_not_say_how_the_node_was_fenced)
{
    const struct mu_core_splits splits = {.items = {{2, sight.wall_ms, false}}, .count = 1};

    sight.splits = &splits;
    ck_assert_ptr_nonnull(strstr(problem_field("split brain", "text"), "was assumed to be off"));
}
END_TEST

START_TEST(the_survivor_of_two_nodes_is_disarmed_without_alarm)
{
    lease_setup(2, "192.0.2.9", unarmed);
    ck_assert_str_eq(problem_field("self-fencing", "severity"), "warning");
    nodes[1].state = MU_NODE_STATE_DOWN;
    status_nodes[1] = (struct mu_status_node){.name = "node2", .expected = MU_EXPECTED_DOWN};
    ck_assert_str_eq(problem_field("self-fencing", "severity"), "notice");
    ck_assert_uint_eq(mu_show_stand(&sight, &arena).hazards_count, 0);
}
END_TEST

START_TEST(an_unclean_member_is_not_called_lost)
{
    nodes[2].state = MU_NODE_STATE_UNCLEAN;
    ck_assert_ptr_nonnull(strstr(problem_field("node3", "text"), "online, but must be fenced"));
    ck_assert_str_eq(problem_field("node3", "remedy"), "(none)");
    state.members_count = 2;
    ck_assert_str_eq(problem_field("node3", "remedy"), "clearstate");
    ck_assert_ptr_nonnull(strstr(problem_field("node3", "text"), "was lost"));
}
END_TEST

START_TEST(a_missing_agent_needs_more_than_a_cleanup)
{
    fail_web();
    histories[0].op.interval_ms = 0;
    histories[0].rc = MU_RC_NOT_INSTALLED;
    histories[0].status = MU_OP_STATUS_NOT_INSTALLED;
    place("web", NULL, MU_PLAN_NONE, MU_PLAN_NONE, "no node can run it");
    ck_assert_ptr_nonnull(strstr(problem_field("web", "next"),
                                 "name with \"muster configure edit web\", or install the agent"));
    ck_assert_str_eq(problem_field("web", "clear"), "muster resource cleanup web");
    fail_web();
    histories[0].rc = MU_RC_UNIMPLEMENTED;
    ck_assert_ptr_nonnull(strstr(problem_field("web", "next"), "correct or remove the operation"));
}
END_TEST

START_TEST(neither_a_probe_nor_a_new_instance_dates_a_service)
{
    struct mu_state_history rows[] = {
        {.node_id = 1, .op = {"ping", "start", 0}, .slot = MU_SLOT_LAST, .changed_ms = 1000},
        {.node_id = 1, .op = {"web", "monitor", 0}, .slot = MU_SLOT_LAST, .changed_ms = 5000},
        {.node_id = 2, .op = {"ping", "start", 0}, .slot = MU_SLOT_LAST, .changed_ms = 9000}};
    struct mu_state_node_history both[] = {{.node_id = 1, .count = 2, .rows = rows},
                                           {.node_id = 2, .count = 1, .rows = rows + 2}};
    json_auto_t *answer = NULL;
    const json_t *one;

    state.node_histories = both;
    state.node_histories_count = 2;
    place("web", NULL, 0, 0, NULL);
    place("ping", "ping:0", 0, 0, NULL);
    place("ping", "ping:1", 1, 1, NULL);
    answer = mu_show_status(&sight, &arena);
    one = find(json_object_get(answer, "resources"), "id", "ping-clone");
    ck_assert_str_eq(text_of(one, "since"), "1970-01-01T00:00:01.000Z");
    ck_assert_ptr_null(json_object_get(one, "since_inexact"));
    one = find(json_object_get(answer, "resources"), "id", "web");
    ck_assert_str_eq(text_of(one, "since"), "1970-01-01T00:00:05.000Z");
    ck_assert(json_is_true(json_object_get(one, "since_inexact")));
}
END_TEST

START_TEST(a_failed_stop_with_a_failing_device_has_remedies_that_work)
{
    struct mu_state_fence fence = {.target_id = 1,
                                   .action = "reboot",
                                   .device = "power",
                                   .state = MU_FENCE_PAUSING,
                                   .attempt = 2,
                                   .rounds = 1,
                                   .reason = "no light",
                                   .cause = "web failed there: busy"};

    ((struct mu_config *)(uintptr_t)state.config)->options.fencing_enabled = true;
    nodes[0].state = MU_NODE_STATE_UNCLEAN;
    plan_nodes[0] = (struct mu_plan_node){.is_unclean = true};
    state.fences = &fence;
    state.fences_count = 1;
    sight.is_idle = false;
    fail_web();
    histories[0].op = (struct mu_op){"web", "stop", 0};
    place("web", NULL, 0, MU_PLAN_NONE, "its target-role is Stopped");
    before[0].is_disabled = after[0].is_disabled = true;
    ck_assert_ptr_nonnull(strstr(problem_field("node1", "text"), "; cause: web failed"));
    ck_assert_ptr_nonnull(strstr(problem_field("node1", "next"), "fencing has failed"));
    ck_assert_ptr_nonnull(strstr(problem_field("node1", "clear"), "power it off first"));
    ck_assert_str_eq(problem_field("fencing", "next"),
                     "fencing attempt 3 follows automatically within a minute "
                     "(see muster-recovery(7)); "
                     "if a device parameter is wrong, change it, which retries at once: "
                     "muster resource param power "
                     "set NAME VALUE");
    ck_assert_str_eq(problem_field("fencing", "clear"), "(none)");
    fence.due_ms = state.time_ms + 900000;
    ck_assert_ptr_nonnull(strstr(problem_field("fencing", "next"), "within 15 minutes, or sooner"));
    ck_assert_str_eq(problem_field("web", "severity"), "error");
    ck_assert_str_eq(problem_field("web", "next"),
                     "the resource might still be running; waiting for the fencing of node1");
    ck_assert_str_eq(problem_field("web", "clear"), "(none)");
    fence.state = MU_FENCE_RUNNING;
    ck_assert_ptr_nonnull(strstr(problem_field("fencing", "next"), "attempt 2 is in progress"));
}
END_TEST

START_TEST(a_node_that_cannot_be_fenced_has_the_failure_of_its_device)
{
    ((struct mu_config *)(uintptr_t)state.config)->options.fencing_enabled = true;
    ck_assert_str_eq(problem_field("fencing", "text"),
                     "node1 cannot currently be fenced: "
                     "fence device \"power\" is not running on an online node");
    fail_web();
    histories[0].op.resource = "power";
    histories[0].exit_reason = "cannot log in";
    ck_assert_str_eq(
        problem_field("fencing", "text"),
        "node1 cannot currently be fenced: fence device \"power\" has failed: cannot log in");
}
END_TEST

START_TEST(a_resource_that_is_down_is_not_counted_again_as_a_risk)
{
    const struct mu_resilience_answer outlook = {
        .is_current = true, .nodes = 3, .lost_nodes = 1, .text = "web is already down"};

    sight.outlook = &outlook;
    ck_assert_str_eq(problem_field("resilience", "severity"), "notice");
    place("web", NULL, MU_PLAN_NONE, MU_PLAN_NONE, "no node may run it");
    ck_assert_str_eq(problem_field("web", "severity"), "error");
    ck_assert_str_eq(problem_field("resilience", "severity"), "(none)");
}
END_TEST

START_TEST(a_blocked_failure_is_an_error_even_if_the_resource_is_disabled)
{
    fail_web();
    place("web", NULL, 0, 0, NULL);
    before[0].is_failed = true;
    before[0].is_disabled = after[0].is_disabled = true;
    ck_assert_str_eq(problem_field("web", "severity"), "notice");
    before[0].is_blocked = after[0].is_blocked = true;
    ck_assert_str_eq(problem_field("web", "severity"), "error");
}
END_TEST

START_TEST(a_forced_start_is_advised_only_if_it_can_work)
{
    json_t *votes = json_pack("{s:[{s:i, s:b}, {s:i, s:b}]}", "nodes", "id", 1, "member", 1,
                              "id", 3, "member", 1);

    sight.phase = MU_CORE_GATHERING;
    sight.is_quorate = false;
    sight.readings.votes = votes;
    sight.awaited = "node2";
    ck_assert_str_eq(problem_field("cluster", "clear"),
                     "muster cluster force-start   (only if you have verified that the missing "
                     "nodes are powered off)");
    sight.last_reset = "03:12 no lease";
    ck_assert_ptr_nonnull(strstr(problem_field("self-fencing", "text"), "03:12 no lease"));
    sight.awaited = "node2, node3";
    ck_assert_str_eq(problem_field("cluster", "clear"), "muster cluster start --all");
    ck_assert_ptr_nonnull(strstr(problem_field("cluster", "next"), "running on node3, but"));
    json_decref(votes);
}
END_TEST

START_TEST(an_unseen_node_is_shown_with_the_time_until_it_is_fenced)
{
    struct mu_config config = *state.config;

    nodes[1].state = MU_NODE_STATE_UNKNOWN;
    ck_assert_str_eq(problem_field("node2", "next"),
                     "the node joins when musterd is started on it");
    config.options.fencing_enabled = true;
    state.config = &config;
    state.time_ms = MU_STATE_UNSEEN_GRACE_MS - 7000;
    ck_assert_ptr_nonnull(
        strstr(problem_field("node2", "next"), "will be fenced unless it joins within 7 s"));
    state.time_ms = MU_STATE_UNSEEN_GRACE_MS;
    ck_assert_ptr_nonnull(strstr(problem_field("node2", "next"), "must be fenced"));
    nodes[1].is_doubted = true;
    ck_assert_ptr_nonnull(strstr(problem_field("node2", "next"), "muster node clearstate node2"));
}
END_TEST

START_TEST(a_start_that_waits_for_a_doubted_node_is_an_outage)
{
    place("web", NULL, MU_PLAN_NONE, 0, NULL);
    sight.is_idle = false;
    nodes[1].state = MU_NODE_STATE_UNKNOWN;
    for (int is_doubted = 0; is_doubted < 2; is_doubted++) {
        json_t *answer;

        nodes[1].is_doubted = is_doubted;
        answer = mu_show_status(&sight, &arena);
        ck_assert_str_eq(text_of(answer, "health"), is_doubted ? "outage" : "degraded");
        json_decref(answer);
    }
}
END_TEST

START_TEST(without_quorum_it_is_an_outage)
{
    json_t *answer;

    place("web", NULL, 0, 0, NULL);
    sight.is_quorate = false;
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(answer, "health"), "outage");
    ck_assert_str_eq(
        text_of(json_array_get(json_object_get(answer, "problems"), 0), "what"),
        "quorum");
    json_decref(answer);
}
END_TEST

/* The first minutes of a cluster: members, and nothing configured. */
START_TEST(without_a_configuration_the_nodes_are_shown)
{
    json_t *answer;

    sight.snapshot = NULL;
    sight.plan = NULL;
    state.config = NULL;
    answer = mu_show_status(&sight, &arena);
    ck_assert_uint_eq(json_array_size(json_object_get(answer, "nodes")), 3);
    ck_assert_str_eq(text_of(answer, "health"), "healthy");
    json_decref(answer);
    sight.state = NULL;
    sight.phase = MU_CORE_GATHERING;
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(answer, "health"), "outage");
    json_decref(answer);
}
END_TEST

/* A ticket can be granted before anything needs it. */
START_TEST(without_a_configuration_tickets_are_shown)
{
    struct mu_status_ticket ticket = {.id = "geo", .is_granted = true};
    json_t *answer;

    state.config = NULL;
    state.revisions.count = 0;
    state.tickets = &ticket;
    state.tickets_count = 1;
    sight.snapshot = NULL;
    sight.plan = NULL;
    answer = mu_show_cib(&sight, true, &arena);
    ck_assert_ptr_nonnull(
        strstr(json_string_value(json_object_get(answer, "xml")),
               "<ticket_state id=\"geo\" granted=\"true\""));
    json_decref(answer);
}
END_TEST

START_TEST(broken_utf8_is_replaced_byte_by_byte)
{
    static const struct {
        const char *from;
        const char *to;
    } cases[] = {
        {"plain", "plain"},
        {"gr\xc3\xbc\xc3\x9f", "gr\xc3\xbc\xc3\x9f"},
        {"\xff", "?"},
        {"\xc3", "?"},
        {"\xe2\x82", "??"},
        {"\xc0\xaf", "??"},
        {"\xed\xa0\x80", "???"},
        {"\xf0\x9f\x98\x80!", "\xf0\x9f\x98\x80!"},
        {"\xf5\x80\x80\x80", "????"},
    };

    ck_assert_str_eq(mu_show_clean(mu_arena_strdup(&arena, cases[_i].from)),
                     cases[_i].to);
}
END_TEST

START_TEST(a_pending_start_or_promotion_is_no_recovery)
{
    static const char *const tasks[] = {"monitor", "start", "promote"};
    const json_t *one;
    json_t *answer;

    fail_web();
    place("web", NULL, 1, 1, NULL);
    before[0].pending_task = tasks[_i];
    answer = mu_show_status(&sight, &arena);
    one = find(json_object_get(answer, "problems"), "what", "web");
    ck_assert_str_eq(text_of(one, "severity"), _i == 0 ? "notice" : "error");
    ck_assert_int_eq(strstr(text_of(one, "next"), "recovered") != NULL, _i == 0);
    json_decref(answer);
}
END_TEST

START_TEST(a_retry_is_advised_only_if_the_lost_job_may_run_again)
{
    const struct mu_job job = {
        .id = 4, .name = "dump", .user = "root", .queue = "", .node = "", .resource = "",
        .series = "", .parts = 1, .counts.lost = 1, .is_once = _i, .ended_ms = sight.wall_ms};
    const json_t *one;
    json_t *answer;

    state.jobs.jobs = mu_arena_copy(&arena, &job, sizeof(job));
    state.jobs.jobs_count = 1;
    answer = mu_show_status(&sight, &arena);
    one = find(json_object_get(answer, "problems"), "what", "jobs");
    ck_assert_ptr_nonnull(one);
    ck_assert_str_eq(text_of(one, "clear"), job.is_once ? "(none)" : "muster job retry 4");
    json_decref(answer);
}
END_TEST

/* A forced start confirms the node without a fencing operation. */
START_TEST(a_failover_completes_after_a_forced_start)
{
    struct mu_timeline *timeline = mu_timeline_new();
    json_t *ended = json_array();

    mu_timeline_begin(timeline, "1", "node3", NULL, sight.wall_ms - 60000);
    nodes[2].state = MU_NODE_STATE_UNCLEAN;
    mu_timeline_look(timeline, &sight, ended);
    ck_assert_uint_eq(json_array_size(ended), 0);
    nodes[2].state = MU_NODE_STATE_DOWN;
    nodes[2].was_fenced = true;
    mu_timeline_look(timeline, &sight, ended);
    ck_assert_uint_eq(json_array_size(ended), 1);
    json_decref(ended);
    mu_timeline_free(timeline);
}
END_TEST

START_TEST(a_start_that_waits_for_a_lost_node_needs_no_cleanup)
{
    struct mu_state_action start = {.kind = MU_ACTION_RESOURCE, .task = MU_TASK_START,
                                    .run = MU_RUN_HELD, .node_id = 2,
                                    .op = {.resource = "web", .name = "start"},
                                    .agent = {"ocf", "heartbeat", "nginx"}};
    struct mu_config config = *state.config;
    json_auto_t *answer = NULL;
    const json_t *problem;

    config.options.fencing_enabled = true;
    state.config = &config;
    state.is_quorate = true;
    state.actions = &start;
    state.actions_count = 1;
    nodes[0].state = _i ? MU_NODE_STATE_UNCLEAN : MU_NODE_STATE_ACTIVE;
    answer = mu_show_status(&sight, &arena);
    problem = find(json_object_get(answer, "problems"), "what", "web");
    ck_assert_ptr_nonnull(strstr(text_of(problem, "text"), "node1"));
    ck_assert_str_eq(text_of(problem, "clear"), _i ? "(none)" : "muster resource cleanup web");
}
END_TEST

START_TEST(a_fail_count_without_its_failure_has_a_cleanup)
{
    struct mu_pair count = {"fail-count-web#start_0", "INFINITY"};
    json_auto_t *answer = NULL;

    state.nodes_count = state.members_count = 1;
    nodes[0].attributes = &count;
    nodes[0].attributes_count = 1;
    histories[0] = (struct mu_state_history){
        .node_id = 1, .op = {.resource = "web", .name = "stop"}, .slot = MU_SLOT_LAST,
        .agent = {"ocf", "heartbeat", "nginx"}, .call_id = 1, .status = MU_OP_STATUS_DONE,
        .exit_reason = "", .params_digest = "", .migrate_source = "", .migrate_target = "",
        .parts = {"", "", "", ""}};
    node_history.count = 1;
    state.is_quorate = true;
    sight.snapshot = mu_state_make_snapshot(&state, 1, sight.wall_ms, &arena);
    sight.plan = mu_annotate_plan(&arena, sight.snapshot, 0);
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(find(json_object_get(answer, "problems"), "what", "web"), "clear"),
                     "muster resource cleanup web");
}
END_TEST

START_TEST(readiness_shows_that_an_update_is_paused)
{
    struct mu_readiness_input input = {.findings = &(struct mu_diagnostics){0}};
    json_auto_t *shown = NULL;
    json_auto_t *answer = NULL;

    state.jobs.update =
        (struct mu_update){.id = 1, .state = MU_UPDATE_PAUSED, .started_ms = 1, .waiting = ""};
    input.status = shown = mu_show_status(&sight, &arena);
    answer = mu_readiness_build(&input, &arena);
    ck_assert_ptr_nonnull(strstr(
        text_of(find(json_object_get(answer, "areas"), "area", "procedure"), "text"), "is paused"));
}
END_TEST

static void
configure(const char *resources, const char *rest)
{
    const char *xml = mu_text_make(&arena, "<configuration><nodes/><resources>%s</resources>%s"
                                           "</configuration>", resources, rest);
    struct mu_errbuf err;
    struct mu_doc *doc;

    ck_assert_int_eq(mu_doc_parse((struct mu_span){(const void *)xml, strlen(xml)}, &doc, &err), 0);
    ck_assert_msg(mu_config_read(&arena, doc, MU_CONFIG_STRICT, &state.config, &err) == 0, "%s",
                  err.text);
    mu_doc_free(doc);
    snapshot.config = state.config;
}

/* Records a successful operation on node1. Call it in the order of the resource names. */
static void
record(const char *resource, const char *operation)
{
    histories[node_history.count++] = (struct mu_state_history){
        .node_id = 1, .op = {.resource = resource, .name = operation}, .slot = MU_SLOT_LAST,
        .agent = {"ocf", "heartbeat", "Dummy"}, .call_id = 1, .status = MU_OP_STATUS_DONE,
        .exit_reason = "", .params_digest = "", .migrate_source = "", .migrate_target = "",
        .parts = {"", "", "", ""}};
}

#define DEVICE(id) "<primitive id='" id "' class='stonith' type='fence_x'/>"
#define PASSED(id) "{\"device\": \"" id "\"}"
#define FAILED(id) "{\"device\": \"" id "\", \"text\": \"wrong password\"}"
#define BAD_PASSWORD \
    "node2 cannot currently be fenced: fence device \"bad\" failed its last check: wrong password"

static const struct {
    const char *results;
    bool can_be_fenced; /* As far as the results go. */
    bool is_pb_running;
    bool is_checked;
    const char *text;
} level_cases[] = {
    {FAILED("bad") "," PASSED("pa") "," PASSED("pb"), true, true, true, "(none)"},
    {FAILED("bad"), false, true, false, "(none)"},
    {FAILED("bad") "," PASSED("pa"), true, true, false, "(none)"},
    {FAILED("bad") "," FAILED("pb"), false, true, false,
     BAD_PASSWORD},
    {FAILED("bad"), false, false, false, BAD_PASSWORD},
};

/* The results of a node are discarded when that node leaves. */
START_TEST(a_fencing_level_without_results_has_neither_failed_nor_passed)
{
    static const char format[] = "{\"node\": \"node%d\", \"can_be_fenced\": %s, \"devices\": [%s]}";
    json_auto_t *results = json_array();
    json_auto_t *facts = NULL;

    configure(DEVICE("bad") DEVICE("pa") DEVICE("pb"),
              "<crm_config/><constraints/><fencing-topology>"
              "<fencing-level id='l1' target='node2' index='1' devices='bad'/>"
              "<fencing-level id='l2' target='node2' index='2' devices='pa,pb'/>"
              "</fencing-topology>");
    record("bad", "start");
    record("pa", "start");
    record("pb", level_cases[_i].is_pb_running ? "start" : "stop");
    for (int i = 1; i <= 3; i++) {
        const char *text = mu_text_make(
            &arena, format, i, i != 2 || level_cases[_i].can_be_fenced ? "true" : "false",
            level_cases[i == 2 ? _i : 0].results);

        ck_assert_int_eq(json_array_append_new(results, json_loads(text, 0, NULL)), 0);
    }
    sight.readings.fencing = results;
    ck_assert_str_eq(problem_field("fencing", "text"), level_cases[_i].text);
    facts = mu_hazard_build_audit_facts(&sight, &arena);
    ck_assert_int_eq(json_is_true(json_object_get(facts, "fencing_checked")),
                     level_cases[_i].is_checked);
}
END_TEST

START_TEST(a_recovery_names_the_fencing_that_it_waits_for)
{
    static const char *const expected[] = {
        "stop on node1, then start on node2",
        "stop on node1, then waiting for the fencing of node3, then start on node2",
        "waiting for the fencing of node3, then stop on node1, then start on node2"};
    static const uint32_t earlier[] = {0, 1, 2};
    const struct mu_action actions[] = {
        {.kind = MU_ACTION_FENCE, .task = MU_TASK_FENCE_REBOOT, .node = 2},
        {.kind = MU_ACTION_PSEUDO, .task = MU_TASK_PSEUDO, .after = earlier, .after_count = 1},
        {.task = MU_TASK_STOP, .op = {.resource = "web", .name = "stop"}, .node = 0,
         .after = &earlier[1], .after_count = _i == 2},
        {.task = MU_TASK_START, .op = {.resource = "web", .name = "start"}, .node = 1,
         .after = &earlier[_i == 1 ? 1 : 2], .after_count = _i == 1 ? 2 : 1}};

    fail_web();
    place("web", NULL, 0, 1, NULL);
    plan.actions = actions;
    plan.actions_count = 4;
    ck_assert_str_eq(problem_field("web", "next"), expected[_i]);
}
END_TEST

#define DUMMY(id) "<primitive id='" id "' class='ocf' provider='heartbeat' type='Dummy'/>"
#define META(id, pairs) "<meta_attributes id='" id "'>" pairs "</meta_attributes>"
#define PAIR(name, value) "<nvpair id='" name "' name='" name "' value='" value "'/>"
#define NO_FENCING                                                                                 \
    "<crm_config><cluster_property_set id='o'>" PAIR("stonith-enabled", "false")                   \
    "</cluster_property_set></crm_config>"

/* Returns the status of node1 alone, as the scheduler plans for it. */
static json_t *
scheduled_status(void)
{
    state.nodes_count = state.members_count = 1;
    state.is_quorate = true;
    sight.snapshot = mu_state_make_snapshot(&state, 1, sight.wall_ms, &arena);
    sight.plan = mu_annotate_plan(&arena, sight.snapshot, 0);
    return mu_show_status(&sight, &arena);
}

#define MONITOR(attributes) "<op id='op' name='monitor' " attributes "/>"

static const struct {
    const char *ops;
    const char *last;
    bool is_flagged;
} monitor_cases[] = {
    {"", "start", true},
    {"", "stop", false},
    {MONITOR("interval='10s'"), "start", false},
    {MONITOR("interval='0'"), "start", true},
    {MONITOR("interval='10s' enabled='false'"), "start", true},
    {MONITOR("interval='10s' role='Stopped'"), "start", true},
    {MONITOR("interval='10s' role='Unpromoted'"), "start", false},
    {MONITOR("interval='10s'"), "promote", true},
    {MONITOR("interval='10s' role='Promoted'"), "promote", false},
};

START_TEST(an_active_resource_without_a_monitor_for_its_role_is_flagged)
{
    json_auto_t *answer = NULL;
    const json_t *entry;

    configure(mu_text_make(&arena,
                           "<clone id='c'>" META("m", PAIR("promotable", "true"))
                           "<primitive id='a' class='ocf' provider='heartbeat' type='Dummy'>"
                           "<operations>%s</operations></primitive></clone>",
                           monitor_cases[_i].ops),
              NO_FENCING "<constraints/>");
    record("a", monitor_cases[_i].last);
    answer = scheduled_status();
    entry = find(json_object_get(answer, "resources"), "id", "a:0");
    ck_assert_ptr_nonnull(entry);
    ck_assert_int_eq(json_is_false(json_object_get(entry, "monitored")),
                     monitor_cases[_i].is_flagged);
}
END_TEST

START_TEST(an_instance_beyond_clone_max_is_shown_until_it_has_stopped)
{
#define ONE_COPY META("m", PAIR("clone-max", "1") PAIR("globally-unique", "true"))
    const bool is_running = _i % 2;
    const bool is_group = _i / 2;
    json_auto_t *answer = NULL;
    const json_t *resources;

    configure(is_group ? "<clone id='c'>" ONE_COPY "<group id='g'>" DUMMY("a") DUMMY("k")
                         "</group></clone>"
                       : "<clone id='c'>" ONE_COPY DUMMY("k") "</clone>",
              NO_FENCING "<constraints/>");
    if (is_group) {
        record("a:0", "start");
        record("a:1", "stop");
    }
    record("k:0", "start");
    record("k:1", is_running ? "start" : "stop");
    answer = scheduled_status();
    resources = json_object_get(answer, "resources");
    ck_assert_str_eq(text_of(find(resources, "id", "k:0"), "state"), "started");
    ck_assert_str_eq(text_of(find(resources, "id", "k:1"), "state"),
                     is_running ? "started" : "(none)");
    ck_assert(is_running || json_is_null(json_object_get(find(resources, "id", "c"), "reason")));
}
END_TEST

START_TEST(every_member_that_a_duplicate_blocks_is_a_problem)
{
    json_auto_t *answer = NULL;

    configure("<group id='g'>" DUMMY("a") DUMMY("b") "</group>", NO_FENCING "<constraints/>");
    place("a", NULL, 0, 0, NULL);
    place("b", NULL, 0, 0, NULL);
    place("b", NULL, 1, 1, NULL);
    before[2].index = after[2].index = 1;
    for (size_t i = 0; i < 3; i++) {
        before[i].is_blocked = true;
        before[i].is_managed = false;
        before[i].is_duplicated = i > 0;
    }
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(find(json_object_get(answer, "problems"), "what", "a"), "clear"),
                     "muster resource refresh b");
    ck_assert_str_eq(text_of(find(json_object_get(answer, "problems"), "what", "b"), "clear"),
                     "muster resource refresh b");
}
END_TEST

START_TEST(a_failed_probe_is_shown_until_its_failure_timeout)
{
    const bool is_expired = _i;
    json_auto_t *answer = NULL;

    configure("<primitive id='a' class='ocf' provider='heartbeat' type='Dummy'>" META(
                  "m", PAIR("failure-timeout", "10s")) "</primitive>",
              NO_FENCING "<constraints/>");
    record("a", "stop");
    record("a", "monitor");
    histories[1].slot = MU_SLOT_FAILURE;
    histories[1].rc = 1;
    histories[1].expected_rc = MU_RC_NOT_RUNNING;
    histories[1].changed_ms = sight.wall_ms - (is_expired ? 10000 : 9000);
    histories[0].call_id = 2;
    answer = scheduled_status();
    ck_assert_int_eq(!find(json_object_get(answer, "problems"), "node", "node1"), is_expired);
}
END_TEST

#define BAN(id) "<rsc_location id='no-" id "' rsc='" id "' node='node1' score='-INFINITY'/>"

static const struct {
    const char *meta;
    const char *constraints;
    bool needs_member;
} member_cases[] = {
    {"", BAN("g"), true},
    {"", BAN("b"), true},
    {"", BAN("x") "<rsc_colocation id='l' rsc='g' with-rsc='x' score='INFINITY'/>", true},
    {"", BAN("x") "<rsc_order id='l' first='x' then='g'/>", true},
    {"", BAN("b") BAN("c"), false},
    {"", BAN("c"), false},
    {META("m", PAIR("ordered", "0") PAIR("collocated", "0")), BAN("g"), false},
};

START_TEST(a_member_needs_the_preceding_one_unless_it_has_a_fault_of_its_own)
{
    json_auto_t *answer = NULL;
    const json_t *resources;

    configure(mu_text_make(&arena,
                           "<group id='g'>%s" DUMMY("a") DUMMY("b") DUMMY("c") "</group>" DUMMY("x"),
                           member_cases[_i].meta),
              mu_text_make(&arena, NO_FENCING "<constraints>%s</constraints>",
                           member_cases[_i].constraints));
    record("a", "stop");
    record("b", "stop");
    record("c", "stop");
    record("x", "stop");
    answer = scheduled_status();
    resources = json_object_get(answer, "resources");
    ck_assert_ptr_null(json_object_get(find(resources, "id", "a"), "needs_member"));
    ck_assert_int_eq(json_is_true(json_object_get(find(resources, "id", "c"), "needs_member")),
                     member_cases[_i].needs_member);
    ck_assert_ptr_nonnull(find(json_object_get(answer, "problems"), "what", "c"));
}
END_TEST

START_TEST(a_resource_does_not_serve_while_it_starts_or_stops)
{
    json_auto_t *answer = NULL;
    const json_t *one;

    place("web", NULL, 1, 1, NULL);
    before[0].pending_task = _i == 0 ? "start" : "stop";
    before[0].pending_node = _i == 2 ? 0 : 1; /* 2: the source of a live migration. */
    answer = mu_show_status(&sight, &arena);
    one = find(json_object_get(answer, "resources"), "id", "web");
    ck_assert_int_eq(json_is_false(json_object_get(one, "serving")), _i < 2);
}
END_TEST

START_TEST(since_is_the_time_of_the_state_that_is_shown)
{
    struct mu_pending_op start = {
        .op_id = 1, .node_id = 1, .op = {.resource = "web", .name = "start"}, .released_wall_ms = 9000};
    json_auto_t *answer = NULL;
    const json_t *one;

    histories[0] = (struct mu_state_history){
        .node_id = 1, .op = {.resource = "web", .name = "monitor"}, .slot = MU_SLOT_LAST, .changed_ms = 2000};
    node_history.count = 1;
    place("web", NULL, _i == 3 ? MU_PLAN_NONE : 0, 0, NULL);
    if (_i == 0) {
        before[0].pending_task = "start";
        state.pending_ops = &start;
        state.pending_ops_count = 1;
    } else if (_i == 1) {
        plan_nodes[0].is_unclean = true;
        nodes[0].state = MU_NODE_STATE_UNCLEAN;
        nodes[0].since_ms = 9000;
    } else if (_i == 2) {
        histories[1] = histories[0];
        histories[1].slot = MU_SLOT_FAILURE;
        histories[1].exit_reason = "";
        histories[1].changed_ms = 9000;
        node_history.count = 2;
        before[0].is_failed = true;
    } else {
        nodes[2].state = MU_NODE_STATE_DOWN;
        nodes[2].was_fenced = true;
        nodes[2].since_ms = 9000;
    }
    answer = mu_show_status(&sight, &arena);
    one = find(json_object_get(answer, "resources"), "id", "web");
    ck_assert_str_eq(text_of(one, "since"), "1970-01-01T00:00:09.000Z");
    ck_assert_int_eq(json_is_true(json_object_get(one, "since_inexact")), _i == 3);
}
END_TEST

START_TEST(a_service_is_unknown_on_a_node_that_rejoined_during_its_fencing)
{
    struct mu_state_fence fence = {.target_id = 1,
                                   .state = MU_FENCE_CANCELLED,
                                   .due_ms = _i ? 5000 : 0,
                                   .ended_wall_ms = 1,
                                   .action = "reboot",
                                   .device = "",
                                   .cause = "",
                                   .cause_resource = "",
                                   .reason = ""};
    json_auto_t *answer = NULL;

    place("web", NULL, 0, 0, NULL);
    nodes[0].state = MU_NODE_STATE_PENDING;
    status_nodes[0].join = MU_JOIN_PENDING;
    state.fences = &fence;
    state.fences_count = 1;
    answer = mu_show_status(&sight, &arena);
    ck_assert_str_eq(text_of(find(json_object_get(answer, "resources"), "id", "web"), "state"),
                     _i ? "unknown" : "started");
    ck_assert_str_eq(text_of(find(json_object_get(answer, "unserved"), "id", "web"), "state"),
                     _i ? "unknown" : "(none)");
}
END_TEST

START_TEST(a_service_is_unserved_even_during_its_recovery)
{
    static const char *const states[] = {"(none)", "pending", "unknown", "down", "unknown"};
    json_auto_t *answer = NULL;
    const json_t *unserved;

    place("web", NULL, _i >= 3 ? MU_PLAN_NONE : 0, _i >= 3 ? MU_PLAN_NONE : 0, NULL);
    place("ping", "ping:0", 0, 0, NULL);
    place("ping", "ping:1", 1, 1, NULL);
    before[0].pending_task = _i == 1 ? "start" : NULL;
    plan_nodes[0].is_unclean = _i == 2;
    sight.is_idle = _i >= 3;
    sight.is_quorate = _i != 4;
    answer = mu_show_status(&sight, &arena);
    unserved = json_object_get(answer, "unserved");
    ck_assert_str_eq(text_of(find(unserved, "id", "web"), "state"), states[_i]);
    ck_assert_uint_eq(json_array_size(unserved), _i > 0);
    ck_assert_int_eq(mu_text_equal(text_of(answer, "health"), "outage"), _i >= 3);
}
END_TEST

START_TEST(a_fencing_shows_its_delay_until_it_has_passed)
{
    static const char fencing[] =
        "<configuration><crm_config/><nodes/><resources><primitive id='f' class='stonith' "
        "type='fence_x'><instance_attributes id='i'><nvpair id='i1' name='pcmk_delay_base' "
        "value='10s'/><nvpair id='i2' name='pcmk_host_list' value='node3'/>"
        "</instance_attributes></primitive></resources><constraints/></configuration>";
    struct mu_state_fence fence = {.target_id = 3, .action = "reboot", .device = "f", .reason = "",
                                   .cause = "", .attempt = 1, .asked_wall_ms = 1000};
    json_auto_t *answer = NULL;
    struct mu_errbuf err;
    struct mu_doc *doc;

    ck_assert_int_eq(
        mu_doc_parse((struct mu_span){(const unsigned char *)fencing, strlen(fencing)}, &doc, &err), 0);
    ck_assert_int_eq(mu_config_read(&arena, doc, MU_CONFIG_STRICT, &state.config, &err), 0);
    mu_doc_free(doc);
    snapshot.config = state.config;
    nodes[2].state = MU_NODE_STATE_UNCLEAN;
    state.fences = &fence;
    state.fences_count = 1;
    sight.wall_ms = _i ? 11000 : 4000;
    answer = mu_show_status(&sight, &arena);
    ck_assert_ptr_nonnull(
        strstr(text_of(find(json_object_get(answer, "problems"), "what", "node3"), "next"),
               _i ? "fencing is in progress;"
                  : "fencing is waiting for a planned delay of 10s to end at 1970-01-01T00:00:11Z;"));
}
END_TEST

START_TEST(lost_quorum_does_not_revive_a_recovered_failure)
{
    const struct mu_failure_mark mark = {
        .resource = "web", .count = 1, .phase = _i ? MU_SERIES_FAILED : MU_SERIES_STABLE};
    struct mu_pair attribute = mu_failure_mark_format(&arena, &mark);
    json_auto_t *answer = NULL;
    const json_t *problems;

    fail_web();
    nodes[0].attributes = &attribute;
    nodes[0].attributes_count = 1;
    place("web", NULL, MU_PLAN_NONE, MU_PLAN_NONE, "no quorum");
    sight.is_quorate = false;
    answer = mu_show_status(&sight, &arena);
    problems = json_object_get(answer, "problems");
    ck_assert_str_eq(text_of(find(problems, "what", "web"), "severity"), _i ? "error" : "notice");
    ck_assert_ptr_null(find(problems, "remedy", "cleanup"));
    ck_assert_int_eq(find(problems, "text", "stopped: no quorum") != NULL, !_i);
}
END_TEST

static void
add_recovery_tests(TCase *tcase)
{
    tcase_add_loop_test(tcase, lost_quorum_does_not_revive_a_recovered_failure, 0, 2);
    tcase_add_loop_test(tcase, a_fencing_shows_its_delay_until_it_has_passed, 0, 2);
    tcase_add_loop_test(tcase, a_service_is_unknown_on_a_node_that_rejoined_during_its_fencing, 0,
                        2);
    tcase_add_loop_test(tcase, an_active_resource_without_a_monitor_for_its_role_is_flagged, 0,
                        sizeof(monitor_cases) / sizeof(monitor_cases[0]));
    tcase_add_loop_test(tcase, a_service_is_unserved_even_during_its_recovery, 0, 5);
    tcase_add_loop_test(tcase, since_is_the_time_of_the_state_that_is_shown, 0, 4);
    tcase_add_loop_test(tcase, a_resource_does_not_serve_while_it_starts_or_stops, 0, 3);
    tcase_add_loop_test(tcase, a_member_needs_the_preceding_one_unless_it_has_a_fault_of_its_own, 0,
                        sizeof(member_cases) / sizeof(member_cases[0]));
    tcase_add_loop_test(tcase, an_instance_beyond_clone_max_is_shown_until_it_has_stopped, 0, 4);
    tcase_add_loop_test(tcase, a_recovery_names_the_fencing_that_it_waits_for, 0, 3);
    tcase_add_loop_test(tcase, a_fencing_level_without_results_has_neither_failed_nor_passed, 0,
                        sizeof(level_cases) / sizeof(level_cases[0]));
    tcase_add_test(tcase, readiness_shows_that_an_update_is_paused);
    tcase_add_test(tcase, a_fail_count_without_its_failure_has_a_cleanup);
    tcase_add_loop_test(tcase, a_start_that_waits_for_a_lost_node_needs_no_cleanup, 0, 2);
    tcase_add_loop_test(tcase, a_pending_start_or_promotion_is_no_recovery, 0, 3);
    tcase_add_loop_test(tcase, a_retry_is_advised_only_if_the_lost_job_may_run_again, 0, 2);
    tcase_add_test(tcase, a_failover_completes_after_a_forced_start);
}

int
main(void)
{
    Suite *suite = suite_create("show");
    TCase *tcase = tcase_create("answers");
    SRunner *runner;
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, only_a_node_that_is_to_end_may_be_called_off);
    tcase_add_test(tcase, members_are_those_that_are_documented);
    tcase_add_test(tcase, what_is_not_survived_is_a_notice);
    tcase_add_test(tcase, a_forced_start_is_advised_only_if_it_can_work);
    tcase_add_test(tcase, an_unseen_node_is_shown_with_the_time_until_it_is_fenced);
    tcase_add_test(tcase, what_devices_answered_is_told_before_it_matters);
    tcase_add_test(tcase, clone_instances_are_entries_of_their_own);
    tcase_add_test(tcase, what_is_not_where_it_is_wanted_has_a_reason);
    tcase_add_test(tcase, an_ignored_failure_is_not_called_recovered);
    tcase_add_test(tcase, a_dependent_has_the_retry_of_what_blocks_it);
    tcase_add_test(tcase, stopped_without_a_place_is_a_problem_with_its_reason);
    tcase_add_test(tcase, what_the_plan_brings_up_is_no_problem);
    tcase_add_test(tcase, a_node_that_hears_nothing_says_so);
    tcase_add_test(tcase, copies_of_which_none_is_promoted_are_a_problem);
    tcase_add_test(tcase, what_is_down_and_unmanaged_is_unresolved);
    tcase_add_test(tcase, a_stopped_fence_device_is_a_hazard_and_no_outage);
    tcase_add_test(tcase, an_unmanaged_resource_is_not_listed_as_down);
    tcase_add_test(tcase, no_fence_device_is_a_hazard_once_there_are_resources);
    tcase_add_test(tcase, what_is_no_longer_configured_is_shown);
    tcase_add_test(tcase, a_repeated_probe_is_not_shown_as_a_deletion);
    tcase_add_test(tcase, stopped_by_will_is_no_problem);
    tcase_add_test(tcase,
                   recovered_failure_is_a_notice_and_the_cluster_healthy);
    tcase_add_test(tcase, reasons_that_are_no_utf8_are_made_so);
    tcase_add_test(tcase, an_unclean_member_is_not_called_lost);
    tcase_add_test(tcase, a_cluster_is_healthy_only_while_all_nodes_are_armed);
    tcase_add_test(tcase, a_missing_agent_needs_more_than_a_cleanup);
    tcase_add_test(tcase, neither_a_probe_nor_a_new_instance_dates_a_service);
    tcase_add_test(tcase, an_untested_watchdog_is_shown_with_its_failover_time);
    tcase_add_test(tcase, a_witness_is_unknown_until_a_guard_reports_on_it);
    tcase_add_test(tcase, a_lease_fails_its_check_while_fencing_is_off_or_the_node_is_offline);
    tcase_add_test(tcase, the_lease_of_a_remote_node_is_checked_by_its_row);
    tcase_add_test(tcase, a_cause_is_not_split_inside_parentheses);
    tcase_add_test(tcase, an_unfenced_remote_node_of_a_conflict_is_a_warning);
    tcase_add_test(tcase, a_split_brain_does_not_say_how_the_node_was_fenced);
    tcase_add_test(tcase, the_survivor_of_two_nodes_is_disarmed_without_alarm);
    tcase_add_test(tcase, a_failed_stop_with_a_failing_device_has_remedies_that_work);
    tcase_add_test(tcase, a_node_that_cannot_be_fenced_has_the_failure_of_its_device);
    tcase_add_test(tcase, a_blocked_failure_is_an_error_even_if_the_resource_is_disabled);
    tcase_add_test(tcase, only_the_coordinator_reports_a_postponement);
    tcase_add_test(tcase, lost_node_comes_first_with_what_is_waited_for);
    tcase_add_test(tcase, a_daemon_that_is_too_old_is_named);
    tcase_add_test(tcase, a_node_that_refuses_an_old_cluster_gives_the_upgrade_path);
    tcase_add_test(tcase, a_start_that_waits_for_a_doubted_node_is_an_outage);
    tcase_add_test(tcase, without_quorum_it_is_an_outage);
    tcase_add_test(tcase, an_exit_reason_is_not_repeated);
    tcase_add_loop_test(tcase, rooms_are_ok_only_if_either_half_can_take_over, 0, 6);
    tcase_add_loop_test(tcase, a_failover_is_ready_only_if_every_area_is_known, 0,
                        sizeof(readiness_cases) / sizeof(readiness_cases[0]));
    tcase_add_test(tcase, a_clone_instance_that_stays_stopped_is_not_recovered);
    tcase_add_test(tcase, an_outdated_verdict_is_not_shown);
    tcase_add_test(tcase, votes_and_disks_reach_the_problems_and_an_audit);
    tcase_add_test(tcase, one_service_down_is_an_outage_though_others_run);
    tcase_add_test(tcase, a_task_on_an_unclean_node_is_counted_as_unknown);
    tcase_add_test(tcase, a_resource_on_an_unclean_node_is_unknown_and_then_down);
    tcase_add_test(tcase, without_fencing_no_work_waits_for_proof);
    tcase_add_test(tcase, a_resource_on_two_nodes_is_a_problem);
    tcase_add_test(tcase, an_unmanaged_instance_beyond_clone_max_is_a_problem);
    tcase_add_test(tcase, every_member_that_a_duplicate_blocks_is_a_problem);
    tcase_add_loop_test(tcase, a_failed_probe_is_shown_until_its_failure_timeout, 0, 2);
    tcase_add_test(tcase, without_a_configuration_the_nodes_are_shown);
    tcase_add_test(tcase, without_a_configuration_tickets_are_shown);
    tcase_add_loop_test(tcase, broken_utf8_is_replaced_byte_by_byte, 0, 9);
    tcase_add_test(tcase, a_resource_that_is_down_is_not_counted_again_as_a_risk);
    add_recovery_tests(tcase);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
