/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Services come first: jobs get the room that they leave, give way when the plan needs
 * it, and wait again. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "model/series_name.h"
#include "replica/job_context.h"

static struct mu_arena arena;
static struct mu_arena config_arena;
static struct mu_arena scratch;
static struct mu_state state;
static struct mu_loads loads;

static const char config_xml[] =
    "<configuration><crm_config><cluster_property_set id=\"o\">"
    "<nvpair id=\"o1\" name=\"job-queue-night\" value=\"at-once=3 per-node=1\"/>"
    "<nvpair id=\"o2\" name=\"job-user-limit\" value=\"7\"/>"
    "</cluster_property_set></crm_config><nodes><node id=\"1\" uname=\"a\">"
    "<utilization id=\"a-u\"><nvpair id=\"a-c\" name=\"cpu\" value=\"4\"/>"
    "<nvpair id=\"a-m\" name=\"memory\" value=\"16\"/></utilization></node>"
    "<node id=\"2\" uname=\"b\"/></nodes><resources><group id=\"shop\">"
    "<primitive id=\"db\" class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\">"
    "<utilization id=\"db-u\"><nvpair id=\"db-c\" name=\"cpu\" value=\"3\"/>"
    "<nvpair id=\"db-m\" name=\"memory\" value=\"10\"/></utilization></primitive>"
    "</group></resources><constraints/></configuration>";

static void
setup(void)
{
    static const char *const names[] = {"a", "b"};
    struct mu_span xml = {(const unsigned char *)config_xml, sizeof(config_xml) - 1};

    mu_arena_init(&arena, 1 << 26);
    mu_arena_init(&config_arena, 1 << 26);
    mu_arena_init(&scratch, 1 << 26);
    loads = (struct mu_loads){0};
    mu_state_init(&state, &arena, &config_arena);
    for (uint32_t i = 0; i < 2; i++) {
        struct mu_state_node *node = mu_state_add_node(&state, i + 1, names[i]);

        node->state = MU_NODE_STATE_ACTIVE;
        node->boot_id = names[i];
    }
    state.members = mu_arena_new(&arena, struct mu_state_member, 2);
    state.members_count = 2;
    for (uint32_t i = 0; i < 2; i++) {
        state.members[i].node_id = i + 1;
        state.members[i].processors = 2;
    }
    state.is_quorate = true;
    state.is_complete = true;
    ck_assert_int_eq(mu_state_set_config(&state, xml, NULL), 0);
}

static void
teardown(void)
{
    mu_arena_done(&arena);
    mu_arena_done(&config_arena);
    mu_arena_done(&scratch);
}

static void
record(uint32_t node_id, const char *op_name)
{
    const struct mu_state_history key = {
        .node_id = node_id, .op.resource = "db", .op.name = op_name};
    struct mu_state_history *row = mu_state_put_history(&state, &key);

    row->op.name = op_name;
    row->agent.class_name = "ocf";
}

static void
plan(enum mu_task task, uint32_t node_id)
{
    state.actions = mu_arena_new(&arena, struct mu_state_action, 1);
    state.actions[0] = (struct mu_state_action){
        .kind = MU_ACTION_RESOURCE, .task = task, .op.resource = "db", .node_id = node_id};
    state.actions_count = 1;
}

static int32_t
left(uint32_t node, const char *name)
{
    struct mu_job_context scene = mu_job_context_make(&state, &loads, 1000, &scratch);

    for (uint32_t i = 0; i < scene.nodes[node].rooms_count; i++) {
        if (strcmp(scene.nodes[node].rooms[i].name, name) == 0) {
            return scene.nodes[node].rooms[i].left;
        }
    }
    return INT32_MAX;
}

static struct mu_job_answer
apply(struct mu_job_entry entry)
{
    entry.user = "ann";
    entry.text = "";
    entry.wall_ms = 1000;
    return mu_job_table_apply(&state.jobs, &arena, &scratch, 100, &entry);
}

/* A run of three processors on node a. */
static uint64_t
run_make(void)
{
    struct mu_job_need need = {"cpu", 3};
    struct mu_job job = {.name = "night",
                         .user = "ann",
                         .queue = "",
                         .node = "",
                         .resource = "",
                         .series = "",
                         .parts = 1,
                         .needs = &need,
                         .needs_count = 1};
    uint64_t id = apply((struct mu_job_entry){.type = MU_JOB_ENTRY_SUBMIT, .job = job}).id;

    return apply((struct mu_job_entry){.type = MU_JOB_ENTRY_GRANT,
                                       .id = id,
                                       .part = 1,
                                       .node_id = 1,
                                       .life = mu_job_hash_boot_id("a")})
        .id;
}

START_TEST(uncommitted_grant_of_a_wide_job_counts_for_its_nodes)
{
    struct mu_state_job_entry entry = {.type = MU_JOB_ENTRY_GRANT, .node_id = 1};

    state.job_entries = &entry;
    state.job_entries_count = 1;
    ck_assert(mu_job_context_may_have_grant(&state, 1));
    ck_assert(!mu_job_context_may_have_grant(&state, 2));
    entry = (struct mu_state_job_entry){.type = MU_JOB_ENTRY_GRANT_WIDE};
    ck_assert(mu_job_context_may_have_grant(&state, 2));
    state.job_entries = NULL;
}
END_TEST

START_TEST(array_that_costs_nodes_is_held)
{
    const struct mu_job array = {.name = "",
                                 .user = "ann",
                                 .queue = "",
                                 .node = "",
                                 .resource = "",
                                 .series = "",
                                 .parts = 100};
    const uint64_t id = apply((struct mu_job_entry){.type = MU_JOB_ENTRY_SUBMIT, .job = array}).id;
    struct mu_job_entry entry;

    for (uint64_t life = 1; life <= MU_JOB_LOSSES_MAX; life++) {
        ck_assert(!mu_job_table_find(&state.jobs, id)->is_held);
        (void)apply((struct mu_job_entry){
            .type = MU_JOB_ENTRY_GRANT, .id = id, .part = 1, .node_id = 1, .life = life});
        while (mu_job_context_find_stale_runs(&state, &scratch, &entry, 1) > 0) {
            ck_assert_int_eq(apply(entry).error, 0);
        }
    }
    ck_assert(mu_job_table_find(&state.jobs, id)->is_held);
    ck_assert_uint_eq(mu_job_table_find(&state.jobs, id)->counts.lost, 1);
}
END_TEST

START_TEST(room_is_what_services_leave)
{
    ck_assert_int_eq(left(0, "cpu"), 4);
    ck_assert_int_eq(left(1, "cpu"), 2); /* Its processors: nothing is declared. */
    record(1, "start");
    ck_assert_int_eq(left(0, "cpu"), 1);
    ck_assert_int_eq(left(0, "memory"), 6);
    record(1, "stop");
    ck_assert_int_eq(left(0, "cpu"), 4);
}
END_TEST

START_TEST(measured_capacity_counts_unless_declared)
{
    struct mu_load reports[2] = {mu_load_make_unknown(), mu_load_make_unknown()};

    ck_assert_int_eq(left(1, "memory"), INT32_MAX);
    for (uint32_t i = 0; i < 2; i++) {
        reports[i].node_id = i + 1;
        reports[i].cpu_capacity_milli = 400;
        reports[i].memory_total_mib = 512;
    }
    loads = (struct mu_loads){.items = reports, .count = 2};
    ck_assert_int_eq(left(0, "cpu"), 4);
    ck_assert_int_eq(left(0, "memory"), 16);
    ck_assert_int_eq(left(1, "cpu"), 1);
    ck_assert_int_eq(left(1, "memory"), 512);
    ck_assert_uint_eq(mu_job_context_measured_cpus(&state, &reports[0]), 0);
    ck_assert_uint_eq(mu_job_context_measured_cpus(&state, &reports[1]), 1);
}
END_TEST

/* The plan does not wait for a job: the job goes at once, and waits again. */
START_TEST(job_gives_way_to_a_start)
{
    uint64_t number = run_make();
    struct mu_job_context scene = mu_job_context_make(&state, &loads, 1000, &scratch);
    struct mu_job_entry *entries;

    ck_assert_uint_eq(mu_job_pick_next_entries(&scene, &scratch, 8, &entries), 0);
    plan(MU_TASK_START, 1);
    scene = mu_job_context_make(&state, &loads, 1000, &scratch);
    ck_assert_uint_eq(mu_job_pick_next_entries(&scene, &scratch, 8, &entries), 1);
    ck_assert_int_eq(entries[0].type, MU_JOB_ENTRY_STOP);
    ck_assert_uint_eq(entries[0].number, number);
    (void)apply(entries[0]);
    (void)apply((struct mu_job_entry){
        .type = MU_JOB_ENTRY_END, .number = number, .node_id = 1, .how = MU_JOB_STOPPED});
    ck_assert_uint_eq(mu_job_count_waiting_tasks(&state.jobs.jobs[0]), 1);
    ck_assert_uint_eq(state.jobs.jobs[0].failed.count, 0);
    scene = mu_job_context_make(&state, &loads, 1000, &scratch);
    ck_assert_str_eq(mu_job_explain_wait(&scene, &state.jobs.jobs[0], &scratch),
                     "needs cpu=3, but at most 2 is free (on b); resources or other processes "
                     "use too much of it");
}
END_TEST

START_TEST(job_leaves_with_its_resource)
{
    uint64_t number = run_make();
    struct mu_job_entry entry;

    state.jobs.jobs[0].resource = "shop";
    ck_assert_uint_eq(mu_job_context_find_stale_runs(&state, &scratch, &entry, 1),
                      0); /* Not probed. */
    record(1, "start");
    ck_assert_uint_eq(mu_job_context_find_stale_runs(&state, &scratch, &entry, 1), 0);
    plan(MU_TASK_STOP, 1);
    ck_assert_uint_eq(mu_job_context_find_stale_runs(&state, &scratch, &entry, 1), 1);
    ck_assert_int_eq(entry.type, MU_JOB_ENTRY_STOP);
    ck_assert_uint_eq(entry.number, number);
    state.jobs.jobs[0].resource = "";
    ck_assert_uint_eq(mu_job_context_find_stale_runs(&state, &scratch, &entry, 1), 0);
}
END_TEST

/* Silence is no proof. */
START_TEST(life_is_over_by_proof)
{
    uint64_t life = mu_job_hash_boot_id("a");

    ck_assert(!mu_job_context_has_boot_ended(&state, 1, life));
    state.nodes[0].state = MU_NODE_STATE_LOST_GRACE;
    ck_assert(!mu_job_context_has_boot_ended(&state, 1, life));
    state.nodes[0].state = MU_NODE_STATE_UNCLEAN;
    ck_assert(!mu_job_context_has_boot_ended(&state, 1, life));
    state.nodes[0].state = MU_NODE_STATE_DOWN;
    ck_assert(mu_job_context_has_boot_ended(&state, 1, life));
    state.nodes[0].state = MU_NODE_STATE_PENDING;
    ck_assert(!mu_job_context_has_boot_ended(&state, 1, life));
    state.nodes[0].boot_id = "a, booted anew";
    ck_assert(mu_job_context_has_boot_ended(&state, 1, life));
}
END_TEST

START_TEST(unfenced_peer_is_the_reason_for_waiting)
{
    state.members_count = 1;
    state.is_complete = false;
    state.nodes[1].state = MU_NODE_STATE_UNCLEAN;
    ck_assert_str_eq(mu_job_context_make(&state, &loads, 1000, &scratch).obstacle,
                     "node \"b\" has not been fenced; fix its fencing, or power it off and run "
                     "\"muster node clearstate b\"");
    state.nodes[1].state = MU_NODE_STATE_DOWN;
    state.is_complete = true;
    ck_assert_ptr_null(mu_job_context_make(&state, &loads, 1000, &scratch).obstacle);
}
END_TEST

START_TEST(limits_come_from_the_configuration)
{
    struct mu_job_context scene = mu_job_context_make(&state, &loads, 1000, &scratch);

    ck_assert_uint_eq(scene.user_limit, 7);
    ck_assert_int_eq(scene.aging_ms, 600000);
    ck_assert_uint_eq(scene.queues_count, 1);
    ck_assert_str_eq(scene.queues[0].name, "night");
    ck_assert_uint_eq(scene.queues[0].at_once, 3);
    ck_assert_uint_eq(scene.queues[0].per_node, 1);
}
END_TEST

/* What is remembered of a schedule goes when it, or the node of its clone, is no more. */
START_TEST(schedules_belong_to_the_configuration)
{
    ck_assert(mu_job_context_has_schedule(&state, "db"));
    ck_assert(mu_job_context_has_schedule(&state, "db@b"));
    ck_assert(!mu_job_context_has_schedule(&state, "db@c"));
    ck_assert(!mu_job_context_has_schedule(&state, "nightly"));
    ck_assert(!mu_job_context_has_schedule(&state, "nightly@b"));
}
END_TEST

START_TEST(series_name_is_split_at_the_node)
{
    char too_long[2 * MU_NAME_SIZE_MAX] = "";
    struct mu_series_name name = mu_series_name_split(mu_series_name_join(&scratch, "db", "b"));

    ck_assert_str_eq(name.resource, "db");
    ck_assert_str_eq(name.node, "b");
    name = mu_series_name_split(mu_series_name_join(&scratch, "db", ""));
    ck_assert_str_eq(name.resource, "db");
    ck_assert_ptr_null(name.node);
    memset(too_long, 'x', sizeof(too_long) - 1);
    name = mu_series_name_split(too_long);
    ck_assert_str_eq(name.resource, "");
}
END_TEST

static uint64_t
scheduled_submit(const char *series, const char *resource)
{
    struct mu_job job = {.name = "night",
                         .user = "ann",
                         .queue = "",
                         .node = "",
                         .resource = resource,
                         .series = series,
                         .due_ms = 1000,
                         .parts = 1};
    struct mu_job_answer answer =
        apply((struct mu_job_entry){.type = MU_JOB_ENTRY_SUBMIT, .job = job});

    ck_assert_int_eq(answer.error, 0);
    return answer.id;
}

START_TEST(waiting_job_of_a_deleted_schedule_is_cancelled)
{
    const uint64_t running = scheduled_submit("busy", "busy");
    struct mu_job_entry entry = {
        .type = MU_JOB_ENTRY_GRANT, .id = running, .part = 1, .node_id = 1};
    uint64_t orphans[2];

    ck_assert_int_eq(apply(entry).error, 0);
    (void)scheduled_submit("db", "db");   /* Configured, but stopped. */
    (void)scheduled_submit("db@b", "db"); /* The same as a clone. */
    (void)scheduled_submit("best", "");   /* It can still run. */
    (void)scheduled_submit("", "later");  /* Not of a schedule. */
    ck_assert(!mu_job_context_find_orphan(&state, &entry));
    orphans[0] = scheduled_submit("gone", "gone");
    orphans[1] = scheduled_submit("each@b", "each");
    for (size_t i = 0; i < 2; i++) {
        ck_assert(mu_job_context_find_orphan(&state, &entry));
        entry.wall_ms = 2000;
        ck_assert_int_eq(mu_job_table_apply(&state.jobs, &arena, &scratch, 100, &entry).error, 0);
        ck_assert_int_eq(mu_job_outcome(mu_job_table_find(&state.jobs, orphans[i])),
                         MU_JOB_OUTCOME_CANCELLED);
    }
    ck_assert(!mu_job_context_find_orphan(&state, &entry));
}
END_TEST

static unsigned lookups_count;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */
__typeof__(mu_state_find_history) __real_mu_state_find_history, __wrap_mu_state_find_history;

const struct mu_state_history *
__wrap_mu_state_find_history(const struct mu_state *in, const struct mu_state_history *key)
{
    lookups_count++;
    return __real_mu_state_find_history(in, key);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */

START_TEST(history_lookups_are_linear_in_the_nodes)
{
    enum { NODES = 200 };

    for (uint32_t id = 3; id <= NODES; id++) {
        mu_state_add_node(&state, id, mu_text_make(&scratch, "n%u", id))->state =
            MU_NODE_STATE_ACTIVE;
        record(id, "stop");
    }
    record(1, "start");
    lookups_count = 0;
    ck_assert_int_eq(left(0, "cpu"), 1);
    ck_assert_uint_gt(lookups_count, 0);
    ck_assert_uint_le(lookups_count / NODES, 4);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("job_scene");
    TCase *tcase = tcase_create("job_scene");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, uncommitted_grant_of_a_wide_job_counts_for_its_nodes);
    tcase_add_test(tcase, array_that_costs_nodes_is_held);
    tcase_add_test(tcase, room_is_what_services_leave);
    tcase_add_test(tcase, measured_capacity_counts_unless_declared);
    tcase_add_test(tcase, job_gives_way_to_a_start);
    tcase_add_test(tcase, job_leaves_with_its_resource);
    tcase_add_test(tcase, life_is_over_by_proof);
    tcase_add_test(tcase, unfenced_peer_is_the_reason_for_waiting);
    tcase_add_test(tcase, limits_come_from_the_configuration);
    tcase_add_test(tcase, schedules_belong_to_the_configuration);
    tcase_add_test(tcase, series_name_is_split_at_the_node);
    tcase_add_test(tcase, waiting_job_of_a_deleted_schedule_is_cancelled);
    tcase_add_test(tcase, history_lookups_are_linear_in_the_nodes);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
