/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each refusal of replica/safety.h: an action is permitted, one fact changes, and it is refused.
 * cts/sim/safety_mutants.py removes each rule, and expects the test of the same name to fail. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "replica/feature.h"
#include "replica/safety.h"

#define DUMMY "class='ocf' provider='pacemaker' type='Dummy'"

static struct mu_arena arena;
static struct mu_arena config_arena;
static struct mu_state state;
static struct mu_errbuf err;
static struct mu_state_node *a; /* All actions are for this node. */
static struct mu_state_node *b;
static struct mu_state_node *remote;

static void
configure(const char *property, const char *value)
{
    const char *xml = mu_text_make(
        &arena,
        "<configuration><crm_config><cluster_property_set id='o'>"
        "<nvpair id='f' name='%s' value='%s'/></cluster_property_set></crm_config>"
        "<nodes><node id='1' uname='a'/><node id='2' uname='b'/></nodes><resources>"
        "<primitive id='remote' class='ocf' provider='pacemaker' type='remote'/>"
        "<primitive id='web' " DUMMY "><meta_attributes id='w'>"
        "<nvpair id='l' name='allow-migrate' value='true'/></meta_attributes></primitive>"
        "<primitive id='free' " DUMMY "><meta_attributes id='m'>"
        "<nvpair id='r' name='requires' value='quorum'/></meta_attributes></primitive>"
        "<clone id='dbs'><meta_attributes id='n'><nvpair id='p' name='promotable' value='true'/>"
        "<nvpair id='x' name='clone-max' value='2'/></meta_attributes>"
        "<primitive id='db' " DUMMY "/></clone></resources><constraints>"
        "<rsc_location id='ban' rsc='free' node='remote' score='-INFINITY'/>"
        "</constraints></configuration>",
        property, value);

    ck_assert_int_eq(
        mu_state_set_config(&state, (struct mu_span){(const void *)xml, strlen(xml)}, NULL), 0);
}

static void
record(const struct mu_state_node *node, const char *resource, const char *operation)
{
    const struct mu_state_history key = {.node_id = node->id, .op = {resource, operation, 0}};
    struct mu_state_history *row = mu_state_put_history(&state, &key);

    row->op.name = operation;
    row->agent.class_name = "ocf";
}

static void
forget(const struct mu_state_node *node)
{
    mu_state_get_node_history(&state, node->id)->count = 0;
}

static void
launch(const struct mu_state_node *node, const char *resource, enum mu_task task)
{
    struct mu_pending_op *flight = mu_state_add_pending_op(&state, 1);

    flight->node_id = node->id;
    flight->op = (struct mu_op){resource, mu_plan_task_name(task), 0};
    flight->task = task;
}

static void
migrate_to(const struct mu_state_node *node)
{
    state.moves = mu_arena_new(&arena, struct mu_state_move, 1);
    state.moves[state.moves_count++] =
        (struct mu_state_move){.target_id = node->id, .resource = "web"};
}

/* Everything is stopped, and the remote node has lost its connection. */
static void
setup(void)
{
    mu_arena_init(&arena, 1 << 26);
    mu_arena_init(&config_arena, 1 << 26);
    mu_state_init(&state, &arena, &config_arena);
    mu_state_add_node(&state, 1, "a")->state = MU_NODE_STATE_ACTIVE;
    mu_state_add_node(&state, 2, "b")->state = MU_NODE_STATE_ACTIVE;
    remote = mu_state_add_remote(&state, "remote", MU_REMOTE_KIND_REMOTE);
    remote->state = MU_NODE_STATE_LOST_GRACE;
    a = mu_state_get_node(&state, 1);
    b = mu_state_get_node(&state, 2);
    state.members = mu_arena_new(&arena, struct mu_state_member, 1);
    state.members[state.members_count++] =
        (struct mu_state_member){.node_id = 1, .feature_level = MU_FEATURE_LEVEL};
    state.is_quorate = state.is_complete = true;
    configure("stonith-enabled", "true");
    for (uint32_t i = 0; i < state.nodes_count; i++) {
        record(&state.nodes[i], "db", "stop");
        record(&state.nodes[i], "free", "stop");
        record(&state.nodes[i], "web", "stop");
    }
}

static void
teardown(void)
{
    mu_arena_done(&config_arena);
    mu_arena_done(&arena);
}

/* The next three functions return the reason for a refusal, or "". */
static const char *
release(enum mu_task task, const char *resource)
{
    const struct mu_state_action action = {
        .task = task, .op.resource = resource, .agent.class_name = "ocf", .node_id = a->id};

    return mu_safety_may_release(&state, &action, &err) ? "" : err.text;
}

static const char *
begin(void)
{
    const struct mu_pending_op start = {
        .task = MU_TASK_START, .op.resource = "web", .agent.class_name = "ocf", .node_id = a->id};

    return mu_safety_may_begin(&state, &start) ? "" : "refused";
}

static const char *
leave(void)
{
    return mu_safety_may_leave(&state, a, &err) ? "" : err.text;
}

static void
expect(const char *reason, const char *part)
{
    ck_assert_msg(*part ? strstr(reason, part) != NULL : !*reason, "expected \"%s\", found \"%s\"",
                  part, reason);
}

START_TEST(inactive_node)
{
    expect(release(MU_TASK_START, "web"), "");
    a->state = MU_NODE_STATE_PENDING;
    expect(release(MU_TASK_START, "web"), "not an active member");
}
END_TEST

START_TEST(second_operation)
{
    expect(release(MU_TASK_START, "web"), "");
    launch(a, "web", MU_TASK_STOP);
    expect(release(MU_TASK_START, "web"), "in progress");
}
END_TEST

START_TEST(no_quorum)
{
    expect(release(MU_TASK_START, "web"), "");
    state.is_quorate = false;
    expect(release(MU_TASK_START, "web"), "no quorum");
}
END_TEST

START_TEST(quorum_lost_before_launch)
{
    const struct mu_pending_op migration = {
        .task = MU_TASK_MIGRATE_TO, .op.resource = "web", .node_id = a->id};

    expect(begin(), "");
    ck_assert(mu_safety_may_begin(&state, &migration));
    state.is_quorate = false;
    ck_assert(!mu_safety_may_begin(&state, &migration));
    expect(begin(), "refused");
    configure("no-quorum-policy", "freeze");
    launch(a, "web", MU_TASK_START);
    expect(begin(), "refused");
    record(a, "web", "start");
    expect(begin(), "");
}
END_TEST

START_TEST(frozen_migration)
{
    configure("no-quorum-policy", "freeze");
    record(a, "web", "start");
    expect(release(MU_TASK_MIGRATE_TO, "web"), "");
    state.is_quorate = false;
    expect(release(MU_TASK_MIGRATE_TO, "web"), "no quorum");
}
END_TEST

START_TEST(failed_stop)
{
    expect(release(MU_TASK_START, "web"), "");
    state.unproven.blocks = mu_arena_new(&arena, struct mu_state_block, 1);
    state.unproven.blocks[state.unproven.blocks_count++] =
        (struct mu_state_block){.node_id = b->id, .resource = "web"};
    expect(release(MU_TASK_START, "web"), "failed stop");
}
END_TEST

START_TEST(active_elsewhere)
{
    expect(release(MU_TASK_START, "web"), "");
    record(b, "web", "start");
    expect(release(MU_TASK_START, "web"), "is active on");
}
END_TEST

START_TEST(starting_elsewhere)
{
    expect(release(MU_TASK_START, "web"), "");
    launch(b, "web", MU_TASK_START);
    expect(release(MU_TASK_START, "web"), "is active on");
}
END_TEST

START_TEST(migrating_elsewhere)
{
    expect(release(MU_TASK_START, "web"), "");
    migrate_to(b);
    expect(release(MU_TASK_START, "web"), "is active on");
}
END_TEST

START_TEST(unprobed_member)
{
    expect(release(MU_TASK_START, "web"), "");
    forget(b);
    expect(release(MU_TASK_START, "web"), "not been probed");
}
END_TEST

START_TEST(returning_member)
{
    b->state = MU_NODE_STATE_PENDING;
    expect(release(MU_TASK_START, "web"), "");
    b->has_run = true;
    expect(release(MU_TASK_START, "web"), "not been probed");
}
END_TEST

START_TEST(unknown_member)
{
    expect(release(MU_TASK_START, "web"), "");
    b->state = MU_NODE_STATE_UNKNOWN;
    expect(release(MU_TASK_START, "web"), "is unknown");
}
END_TEST

START_TEST(unclean_member)
{
    expect(release(MU_TASK_START, "web"), "");
    b->state = MU_NODE_STATE_UNCLEAN;
    expect(release(MU_TASK_START, "web"), "not been fenced");
}
END_TEST

START_TEST(active_on_unclean_member)
{
    b->state = MU_NODE_STATE_UNCLEAN;
    expect(release(MU_TASK_START, "free"), "");
    record(b, "free", "start");
    expect(release(MU_TASK_START, "free"), "not been fenced");
}
END_TEST

START_TEST(active_on_remote)
{
    expect(release(MU_TASK_START, "web"), "");
    record(remote, "web", "start");
    expect(release(MU_TASK_START, "web"), "not connected");
}
END_TEST

START_TEST(unheard_remote)
{
    expect(release(MU_TASK_START, "web"), "");
    remote->is_unheard = true;
    expect(release(MU_TASK_START, "web"), "not connected");
}
END_TEST

START_TEST(doubtful_ban)
{
    remote->is_unheard = true;
    expect(release(MU_TASK_START, "free"), "");
    remote->remote.is_unprobed = true;
    expect(release(MU_TASK_START, "free"), "not connected");
}
END_TEST

START_TEST(interrupted_proposal)
{
    remote->is_unheard = state.proposal.is_present = true;
    expect(release(MU_TASK_START, "free"), "");
    state.proposal.was_interrupted = true;
    expect(release(MU_TASK_START, "free"), "not connected");
}
END_TEST

START_TEST(full_clone)
{
    record(b, "db", "start");
    expect(release(MU_TASK_START, "db"), "");
    record(remote, "db", "start");
    expect(release(MU_TASK_START, "db"), "instance limit");
}
END_TEST

START_TEST(former_instance)
{
    state.removed = mu_arena_new(&arena, struct mu_state_removed, 1);
    state.removed[state.removed_count++].resource = "db:0";
    expect(release(MU_TASK_START, "db"), "");
    record(b, "db:0", "start");
    expect(release(MU_TASK_START, "db"), "former instance");
}
END_TEST

START_TEST(promoted_elsewhere)
{
    expect(release(MU_TASK_PROMOTE, "db"), "");
    record(b, "db", "promote");
    expect(release(MU_TASK_PROMOTE, "db"), "might be promoted on");
}
END_TEST

START_TEST(promoting_elsewhere)
{
    expect(release(MU_TASK_PROMOTE, "db"), "");
    launch(b, "db", MU_TASK_PROMOTE);
    expect(release(MU_TASK_PROMOTE, "db"), "might be promoted on");
}
END_TEST

START_TEST(replica_on_unclean_member)
{
    record(b, "db", "start");
    expect(release(MU_TASK_PROMOTE, "db"), "");
    b->state = MU_NODE_STATE_UNCLEAN;
    expect(release(MU_TASK_PROMOTE, "db"), "might be promoted on");
}
END_TEST

START_TEST(unprobed_replica)
{
    expect(release(MU_TASK_PROMOTE, "db"), "");
    forget(b);
    expect(release(MU_TASK_PROMOTE, "db"), "might be promoted there");
}
END_TEST

START_TEST(late_start)
{
    configure("stonith-enabled", "false");
    expect(begin(), "");
    record(b, "web", "start");
    expect(begin(), "refused");
}
END_TEST

START_TEST(leave_with_operation)
{
    expect(leave(), "");
    launch(a, "web", MU_TASK_MONITOR);
    expect(leave(), "in progress");
}
END_TEST

START_TEST(leave_with_task)
{
    expect(leave(), "");
    state.jobs.runs = mu_arena_new(&arena, struct mu_job_run, 1);
    state.jobs.runs[state.jobs.runs_count++].node_id = a->id;
    expect(leave(), "job tasks");
}
END_TEST

START_TEST(leave_with_resource)
{
    expect(leave(), "");
    record(a, "web", "start");
    expect(leave(), "still active");
}
END_TEST

START_TEST(leave_with_migration)
{
    expect(leave(), "");
    migrate_to(a);
    expect(leave(), "might have migrated");
}
END_TEST

START_TEST(leave_during_probe)
{
    launch(b, "free", MU_TASK_MONITOR);
    expect(leave(), "");
    state.pending_ops[0].op.resource = "web";
    expect(leave(), "might be migrating");
}
END_TEST

START_TEST(leave_unprobed)
{
    expect(leave(), "");
    forget(a);
    expect(leave(), "not been probed");
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("safety");
    TCase *tcase = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, inactive_node);
    tcase_add_test(tcase, second_operation);
    tcase_add_test(tcase, no_quorum);
    tcase_add_test(tcase, quorum_lost_before_launch);
    tcase_add_test(tcase, frozen_migration);
    tcase_add_test(tcase, failed_stop);
    tcase_add_test(tcase, active_elsewhere);
    tcase_add_test(tcase, starting_elsewhere);
    tcase_add_test(tcase, migrating_elsewhere);
    tcase_add_test(tcase, unprobed_member);
    tcase_add_test(tcase, returning_member);
    tcase_add_test(tcase, unknown_member);
    tcase_add_test(tcase, unclean_member);
    tcase_add_test(tcase, active_on_unclean_member);
    tcase_add_test(tcase, active_on_remote);
    tcase_add_test(tcase, unheard_remote);
    tcase_add_test(tcase, doubtful_ban);
    tcase_add_test(tcase, interrupted_proposal);
    tcase_add_test(tcase, full_clone);
    tcase_add_test(tcase, former_instance);
    tcase_add_test(tcase, promoted_elsewhere);
    tcase_add_test(tcase, promoting_elsewhere);
    tcase_add_test(tcase, replica_on_unclean_member);
    tcase_add_test(tcase, unprobed_replica);
    tcase_add_test(tcase, late_start);
    tcase_add_test(tcase, leave_with_operation);
    tcase_add_test(tcase, leave_with_task);
    tcase_add_test(tcase, leave_with_resource);
    tcase_add_test(tcase, leave_with_migration);
    tcase_add_test(tcase, leave_during_probe);
    tcase_add_test(tcase, leave_unprobed);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
