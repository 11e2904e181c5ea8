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
#define STATELESS \
    "<meta_attributes id='s'><nvpair id='t' name='stateless' value='true'/></meta_attributes>"

static struct mu_arena arena;
static struct mu_arena config_arena;
static struct mu_state state;
static struct mu_errbuf err;
static struct mu_state_node *a; /* All actions are for this node. */
static struct mu_state_node *b;
static struct mu_state_node *remote;
static const char *extra_resources;
static const char *extra_constraints;

static void
load(const char *xml)
{
    ck_assert_int_eq(
        mu_state_set_config(&state, (struct mu_span){(const void *)xml, strlen(xml)}, NULL), 0);
}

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
        "<primitive id='db' " DUMMY "/></clone>%s</resources><constraints>"
        "<rsc_location id='ban' rsc='free' node='remote' score='-INFINITY'/>"
        "%s</constraints></configuration>",
        property, value, extra_resources, extra_constraints);

    load(xml);
}

static void
extend(const char *resources, const char *constraints)
{
    extra_resources = resources;
    extra_constraints = constraints;
    configure("stonith-enabled", "true");
}

static void
disable_discovery(const char *node)
{
    extend("", mu_text_make(&arena,
                            "<rsc_location id='d' rsc='web' node='%s' score='-INFINITY' "
                            "resource-discovery='never'/>",
                            node));
}

static struct mu_state_history *
record(const struct mu_state_node *node, const char *resource, const char *operation)
{
    const struct mu_state_history key = {.node_id = node->id, .op = {resource, operation, 0}};
    struct mu_state_history *row = mu_state_put_history(&state, &key);

    row->op.name = operation;
    row->agent.class_name = "ocf";
    return row;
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

static void
plan_probe(const struct mu_state_node *node)
{
    state.actions = mu_arena_new(&arena, struct mu_state_action, 1);
    state.actions[state.actions_count++] = (struct mu_state_action){.kind = MU_ACTION_RESOURCE,
                                                                    .task = MU_TASK_MONITOR,
                                                                    .op = {"web", "monitor", 0},
                                                                    .node_id = node->id};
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
    extend("", "");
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
begin(enum mu_task task, const char *resource)
{
    const struct mu_pending_op pending = {
        .task = task, .op.resource = resource, .agent.class_name = "ocf", .node_id = a->id};

    return mu_safety_may_begin(&state, &pending) ? "" : "refused";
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

START_TEST(promotion_without_quorum)
{
    expect(release(MU_TASK_PROMOTE, "db"), "");
    state.is_quorate = false;
    expect(release(MU_TASK_PROMOTE, "db"), "no quorum");
}
END_TEST

START_TEST(migration_without_quorum)
{
    expect(release(MU_TASK_MIGRATE_TO, "web"), "");
    state.is_quorate = false;
    expect(release(MU_TASK_MIGRATE_TO, "web"), "no quorum");
}
END_TEST

START_TEST(no_quorum_or_configuration)
{
    state.config = NULL;
    expect(release(MU_TASK_MIGRATE_TO, "web"), "");
    state.is_quorate = false;
    expect(release(MU_TASK_MIGRATE_TO, "web"), "no quorum");
}
END_TEST

START_TEST(no_quorum_by_policy)
{
    state.is_quorate = false;
    configure("no-quorum-policy", "ignore");
    expect(release(MU_TASK_START, "web"), "");
    configure("no-quorum-policy", "demote");
    expect(release(MU_TASK_START, "web"), "no quorum");
    configure("no-quorum-policy", "suicide");
    expect(release(MU_TASK_START, "web"), "no quorum");
}
END_TEST

START_TEST(stateless_after_quorum)
{
    load("<configuration><crm_config/><nodes/><resources><primitive id='web' " DUMMY ">" STATELESS
         "</primitive></resources><constraints/></configuration>");
    state.is_quorate = false;
    expect(release(MU_TASK_START, "web"), "");
    state.had_quorum = true;
    expect(release(MU_TASK_START, "web"), "no quorum");
}
END_TEST

START_TEST(stateless_with_peer)
{
    load("<configuration><crm_config/><nodes/><resources><primitive id='web' " DUMMY ">" STATELESS
         "</primitive></resources><constraints/></configuration>");
    state.is_quorate = false;
    state.members = mu_arena_new(&arena, struct mu_state_member, 2);
    state.members[0] = (struct mu_state_member){.node_id = 1, .feature_level = MU_FEATURE_LEVEL};
    expect(release(MU_TASK_START, "web"), "");
    state.members[state.members_count++] =
        (struct mu_state_member){.node_id = 2, .feature_level = MU_FEATURE_LEVEL};
    expect(release(MU_TASK_START, "web"), "no quorum");
}
END_TEST

START_TEST(quorum_lost_before_launch)
{
    expect(begin(MU_TASK_START, "web"), "");
    expect(begin(MU_TASK_MIGRATE_TO, "web"), "");
    state.is_quorate = false;
    expect(begin(MU_TASK_MIGRATE_TO, "web"), "refused");
    expect(begin(MU_TASK_START, "web"), "refused");
}
END_TEST

START_TEST(frozen_start)
{
    configure("no-quorum-policy", "freeze");
    launch(a, "web", MU_TASK_START);
    expect(begin(MU_TASK_START, "web"), "");
    state.is_quorate = false;
    expect(begin(MU_TASK_START, "web"), "refused");
    record(a, "web", "start");
    expect(begin(MU_TASK_START, "web"), "");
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

START_TEST(former_agent_probe)
{
    launch(b, "web", MU_TASK_MONITOR);
    state.pending_ops[0].agent =
        (struct mu_agent_spec){.class_name = "ocf", .provider = "pacemaker", .type = "Stateful"};
    expect(release(MU_TASK_START, "web"), "");
    state.removed = mu_arena_new(&arena, struct mu_state_removed, 1);
    state.removed[state.removed_count++] =
        (struct mu_state_removed){"web", MU_AGENT_OCF, "ocf", "pacemaker", "Stateful"};
    expect(release(MU_TASK_START, "web"), "is active on");
}
END_TEST

START_TEST(former_agent_of_connection)
{
    record(a, "remote", "stop");
    record(b, "remote", "stop");
    expect(release(MU_TASK_START, "remote"), "");
    record(b, "remote", "start");
    expect(release(MU_TASK_START, "remote"), "is active on");
}
END_TEST

START_TEST(migrating_elsewhere)
{
    expect(release(MU_TASK_START, "web"), "");
    migrate_to(b);
    expect(release(MU_TASK_START, "web"), "is active on");
}
END_TEST

START_TEST(pending_migration)
{
    launch(a, "free", MU_TASK_MIGRATE_TO);
    state.pending_ops[0].migrate_target = "b";
    expect(release(MU_TASK_START, "web"), "");
    /* The source is not in the state, so that only the target can object. */
    state.pending_ops[0].node_id = 3;
    state.pending_ops[0].op.resource = "web";
    expect(release(MU_TASK_START, "web"), "is active on");
}
END_TEST

START_TEST(recorded_migration)
{
    expect(release(MU_TASK_START, "web"), "");
    record(a, "web", "migrate_to")->migrate_target = "b";
    forget(b);
    expect(release(MU_TASK_START, "web"), "is active on");
}
END_TEST

START_TEST(many_migrations)
{
    state.moves = mu_arena_new(&arena, struct mu_state_move, 5);
    while (state.moves_count < 4) {
        state.moves[state.moves_count++] =
            (struct mu_state_move){.target_id = a->id, .resource = "web"};
    }
    expect(release(MU_TASK_START, "web"), "");
    state.moves[state.moves_count++] =
        (struct mu_state_move){.target_id = b->id, .resource = "web"};
    expect(release(MU_TASK_START, "web"), "is active on");
}
END_TEST

START_TEST(unique_instance)
{
    record(a, "db:0", "stop");
    record(b, "db:0", "stop");
    expect(release(MU_TASK_START, "db:0"), "");
    record(b, "db:0", "start");
    expect(release(MU_TASK_START, "db:0"), "is active on");
}
END_TEST

START_TEST(unprobed_member)
{
    expect(release(MU_TASK_START, "web"), "");
    forget(b);
    expect(release(MU_TASK_START, "web"), "not been probed");
}
END_TEST

START_TEST(awaited_probe)
{
    disable_discovery("remote");
    forget(b);
    expect(release(MU_TASK_START, "web"), "");
    plan_probe(b);
    expect(release(MU_TASK_START, "web"), "not been probed");
}
END_TEST

START_TEST(awaited_probe_set)
{
    disable_discovery("remote");
    forget(b);
    expect(release(MU_TASK_START, "web"), "");
    plan_probe(b);
    state.actions[0].node_id = 0;
    state.actions[0].nodes = mu_arena_new(&arena, struct mu_node_set, 1);
    mu_node_set_add(state.actions[0].nodes, (uint32_t)(b - state.nodes));
    expect(release(MU_TASK_START, "web"), "not been probed");
}
END_TEST

START_TEST(awaited_joining_member)
{
    disable_discovery("remote");
    forget(b);
    b->has_run = true;
    expect(release(MU_TASK_START, "web"), "");
    b->state = MU_NODE_STATE_PENDING;
    expect(release(MU_TASK_START, "web"), "not been probed");
}
END_TEST

START_TEST(awaited_lost_member)
{
    disable_discovery("remote");
    forget(b);
    expect(release(MU_TASK_START, "web"), "");
    b->state = MU_NODE_STATE_LOST_GRACE;
    expect(release(MU_TASK_START, "web"), "not been probed");
}
END_TEST

START_TEST(awaited_unheard_member)
{
    disable_discovery("b");
    forget(b);
    b->state = MU_NODE_STATE_LOST_GRACE;
    expect(release(MU_TASK_START, "web"), "");
    b->is_unheard = true;
    expect(release(MU_TASK_START, "web"), "not been probed");
}
END_TEST

START_TEST(pending_numbered_probe)
{
    forget(a);
    record(a, "db:0", "stop");
    expect(release(MU_TASK_START, "db"), "");
    record(a, "db", "monitor")->status = MU_OP_STATUS_PENDING;
    expect(release(MU_TASK_START, "db"), "not been probed");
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

START_TEST(unheard_member)
{
    expect(release(MU_TASK_START, "web"), "");
    b->is_unheard = true;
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

START_TEST(stateless_on_member)
{
    extend("<primitive id='cache' " DUMMY ">" STATELESS "</primitive>", "");
    record(a, "cache", "stop");
    record(b, "cache", "start");
    b->state = MU_NODE_STATE_UNCLEAN;
    expect(release(MU_TASK_START, "cache"), "");
    state.members[0].node_id = b->id;
    expect(release(MU_TASK_START, "cache"), "not been fenced");
}
END_TEST

START_TEST(stateless_on_remote)
{
    extend("<primitive id='cache' " DUMMY ">" STATELESS "</primitive>", "");
    record(a, "cache", "stop");
    record(b, "cache", "stop");
    remote->state = MU_NODE_STATE_UNCLEAN;
    expect(release(MU_TASK_START, "cache"), "");
    record(remote, "cache", "start");
    expect(release(MU_TASK_START, "cache"), "not connected");
}
END_TEST

START_TEST(active_on_remote)
{
    expect(release(MU_TASK_START, "web"), "");
    record(remote, "web", "start");
    expect(release(MU_TASK_START, "web"), "not connected");
}
END_TEST

START_TEST(starting_on_probed_remote)
{
    forget(remote);
    state.inactive = mu_arena_new(&arena, struct mu_state_inactive, 1);
    state.inactive[state.inactive_count++].row =
        (struct mu_state_history){.op = {"web", "monitor", 0}, .rc = MU_RC_NOT_RUNNING};
    mu_node_set_add(&state.inactive[0].nodes, (uint32_t)(remote - state.nodes));
    expect(release(MU_TASK_START, "web"), "");
    launch(remote, "web", MU_TASK_START);
    remote->remote.first_op_id = state.pending_ops[0].op_id;
    expect(release(MU_TASK_START, "web"), "not connected");
}
END_TEST

START_TEST(unprobed_bundle_host)
{
    extend("<bundle id='box'><podman image='i'/></bundle>", "");
    record(a, "box-podman-0", "stop");
    record(b, "box-podman-0", "stop");
    expect(release(MU_TASK_START, "box-podman-0"), "");
    remote->state = MU_NODE_STATE_ACTIVE;
    remote->executor_id = a->id;
    expect(release(MU_TASK_START, "box-podman-0"), "not been probed");
}
END_TEST

START_TEST(unheard_remote)
{
    expect(release(MU_TASK_START, "web"), "");
    remote->is_unheard = true;
    expect(release(MU_TASK_START, "web"), "not connected");
}
END_TEST

START_TEST(unprobed_remote)
{
    expect(release(MU_TASK_START, "web"), "");
    remote->remote.is_unprobed = true;
    expect(release(MU_TASK_START, "web"), "not connected");
}
END_TEST

START_TEST(lost_remote)
{
    configure("startup-fencing", "false");
    expect(release(MU_TASK_START, "web"), "");
    remote->is_unheard = true;
    expect(release(MU_TASK_START, "web"), "not connected");
}
END_TEST

START_TEST(unclean_remote)
{
    configure("startup-fencing", "false");
    remote->state = MU_NODE_STATE_UNCLEAN;
    expect(release(MU_TASK_START, "web"), "");
    remote->is_unheard = true;
    expect(release(MU_TASK_START, "web"), "not connected");
}
END_TEST

START_TEST(unknown_remote)
{
    configure("startup-fencing", "false");
    remote->state = MU_NODE_STATE_UNKNOWN;
    remote->is_unheard = true;
    expect(release(MU_TASK_START, "web"), "");
    configure("startup-fencing", "true");
    expect(release(MU_TASK_START, "web"), "not connected");
}
END_TEST

START_TEST(untried_connection)
{
    extend("", "<rsc_order id='first' first='free' then='remote'/>");
    remote->remote.is_unprobed = true;
    remote->remote.attempts = 1;
    expect(release(MU_TASK_START, "free"), "");
    remote->remote.attempts = 0;
    expect(release(MU_TASK_START, "free"), "not connected");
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

START_TEST(ban_in_incomplete_state)
{
    remote->is_unheard = true;
    expect(release(MU_TASK_START, "free"), "");
    state.is_complete = false;
    expect(release(MU_TASK_START, "free"), "not connected");
}
END_TEST

START_TEST(ban_on_unknown_remote)
{
    remote->is_unheard = true;
    expect(release(MU_TASK_START, "free"), "");
    remote->state = MU_NODE_STATE_UNKNOWN;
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

START_TEST(unprobed_instance)
{
    record(remote, "db", "start");
    expect(release(MU_TASK_START, "db"), "");
    forget(b);
    expect(release(MU_TASK_START, "db"), "instance limit");
}
END_TEST

START_TEST(numbered_instance)
{
    record(remote, "db", "start");
    expect(release(MU_TASK_START, "db"), "");
    record(b, "db:0", "start");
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

START_TEST(replica_on_unheard_remote)
{
    expect(release(MU_TASK_PROMOTE, "db"), "");
    remote->is_unheard = true;
    expect(release(MU_TASK_PROMOTE, "db"), "might be promoted there");
}
END_TEST

START_TEST(replica_on_unknown_member)
{
    forget(b);
    b->state = MU_NODE_STATE_UNKNOWN;
    configure("startup-fencing", "false");
    expect(release(MU_TASK_PROMOTE, "db"), "");
    configure("startup-fencing", "true");
    expect(release(MU_TASK_PROMOTE, "db"), "might be promoted there");
}
END_TEST

START_TEST(unrecorded_replica)
{
    expect(release(MU_TASK_PROMOTE, "db"), "");
    b->state = MU_NODE_STATE_UNCLEAN;
    expect(release(MU_TASK_PROMOTE, "db"), "might be promoted there");
}
END_TEST

START_TEST(unprobed_unclean_replica)
{
    forget(b);
    b->state = MU_NODE_STATE_UNCLEAN;
    configure("stonith-enabled", "false");
    expect(release(MU_TASK_PROMOTE, "db"), "");
    configure("stonith-enabled", "true");
    expect(release(MU_TASK_PROMOTE, "db"), "might be promoted there");
}
END_TEST

START_TEST(returning_replica)
{
    b->state = MU_NODE_STATE_PENDING;
    expect(release(MU_TASK_PROMOTE, "db"), "");
    b->has_run = true;
    expect(release(MU_TASK_PROMOTE, "db"), "might be promoted there");
}
END_TEST

START_TEST(late_start)
{
    configure("stonith-enabled", "false");
    expect(begin(MU_TASK_START, "web"), "");
    record(b, "web", "start");
    expect(begin(MU_TASK_START, "web"), "refused");
}
END_TEST

START_TEST(late_stateless_start)
{
    extend("<primitive id='cache' " DUMMY ">" STATELESS "</primitive>", "");
    record(a, "cache", "stop");
    record(b, "cache", "stop");
    expect(begin(MU_TASK_START, "cache"), "");
    record(b, "cache", "start");
    expect(begin(MU_TASK_START, "cache"), "refused");
}
END_TEST

START_TEST(late_promotion)
{
    configure("stonith-enabled", "false");
    expect(begin(MU_TASK_PROMOTE, "db"), "");
    record(b, "db", "promote");
    expect(begin(MU_TASK_PROMOTE, "db"), "refused");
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

START_TEST(leave_before_probe)
{
    disable_discovery("remote");
    forget(a);
    record(a, "db", "stop");
    record(a, "free", "stop");
    expect(leave(), "");
    plan_probe(a);
    expect(leave(), "not been probed");
}
END_TEST

START_TEST(leave_in_maintenance)
{
    load("<configuration><crm_config/><nodes><node id='1' uname='a'><instance_attributes id='i'>"
         "<nvpair id='m' name='maintenance' value='true'/></instance_attributes></node></nodes>"
         "<resources><primitive id='web' " DUMMY "/></resources><constraints/></configuration>");
    record(a, "web", "start");
    expect(leave(), "");
    forget(a);
    expect(leave(), "not been probed");
}
END_TEST

static void
add_start_tests(TCase *tcase)
{
    tcase_add_test(tcase, inactive_node);
    tcase_add_test(tcase, second_operation);
    tcase_add_test(tcase, no_quorum);
    tcase_add_test(tcase, promotion_without_quorum);
    tcase_add_test(tcase, migration_without_quorum);
    tcase_add_test(tcase, no_quorum_or_configuration);
    tcase_add_test(tcase, no_quorum_by_policy);
    tcase_add_test(tcase, stateless_after_quorum);
    tcase_add_test(tcase, stateless_with_peer);
    tcase_add_test(tcase, quorum_lost_before_launch);
    tcase_add_test(tcase, frozen_start);
    tcase_add_test(tcase, frozen_migration);
    tcase_add_test(tcase, failed_stop);
    tcase_add_test(tcase, active_elsewhere);
    tcase_add_test(tcase, starting_elsewhere);
    tcase_add_test(tcase, former_agent_probe);
    tcase_add_test(tcase, former_agent_of_connection);
    tcase_add_test(tcase, migrating_elsewhere);
    tcase_add_test(tcase, pending_migration);
    tcase_add_test(tcase, recorded_migration);
    tcase_add_test(tcase, many_migrations);
    tcase_add_test(tcase, unique_instance);
    tcase_add_test(tcase, unprobed_member);
    tcase_add_test(tcase, awaited_probe);
    tcase_add_test(tcase, awaited_probe_set);
    tcase_add_test(tcase, awaited_joining_member);
    tcase_add_test(tcase, awaited_lost_member);
    tcase_add_test(tcase, awaited_unheard_member);
    tcase_add_test(tcase, pending_numbered_probe);
    tcase_add_test(tcase, returning_member);
    tcase_add_test(tcase, unheard_member);
    tcase_add_test(tcase, unknown_member);
    tcase_add_test(tcase, unclean_member);
    tcase_add_test(tcase, active_on_unclean_member);
    tcase_add_test(tcase, stateless_on_member);
    tcase_add_test(tcase, stateless_on_remote);
    tcase_add_test(tcase, active_on_remote);
    tcase_add_test(tcase, starting_on_probed_remote);
    tcase_add_test(tcase, unprobed_bundle_host);
    tcase_add_test(tcase, unheard_remote);
    tcase_add_test(tcase, unprobed_remote);
    tcase_add_test(tcase, lost_remote);
    tcase_add_test(tcase, unclean_remote);
    tcase_add_test(tcase, unknown_remote);
    tcase_add_test(tcase, untried_connection);
    tcase_add_test(tcase, doubtful_ban);
    tcase_add_test(tcase, ban_in_incomplete_state);
    tcase_add_test(tcase, ban_on_unknown_remote);
    tcase_add_test(tcase, interrupted_proposal);
    tcase_add_test(tcase, late_start);
    tcase_add_test(tcase, late_stateless_start);
    tcase_add_test(tcase, late_promotion);
}

static void
add_clone_tests(TCase *tcase)
{
    tcase_add_test(tcase, full_clone);
    tcase_add_test(tcase, unprobed_instance);
    tcase_add_test(tcase, numbered_instance);
    tcase_add_test(tcase, former_instance);
    tcase_add_test(tcase, promoted_elsewhere);
    tcase_add_test(tcase, promoting_elsewhere);
    tcase_add_test(tcase, replica_on_unclean_member);
    tcase_add_test(tcase, unprobed_replica);
    tcase_add_test(tcase, replica_on_unheard_remote);
    tcase_add_test(tcase, replica_on_unknown_member);
    tcase_add_test(tcase, unrecorded_replica);
    tcase_add_test(tcase, unprobed_unclean_replica);
    tcase_add_test(tcase, returning_replica);
}

static void
add_leave_tests(TCase *tcase)
{
    tcase_add_test(tcase, leave_with_operation);
    tcase_add_test(tcase, leave_with_task);
    tcase_add_test(tcase, leave_with_resource);
    tcase_add_test(tcase, leave_with_migration);
    tcase_add_test(tcase, leave_during_probe);
    tcase_add_test(tcase, leave_unprobed);
    tcase_add_test(tcase, leave_before_probe);
    tcase_add_test(tcase, leave_in_maintenance);
}

int
main(void)
{
    Suite *suite = suite_create("safety");
    TCase *tcase = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    add_start_tests(tcase);
    add_clone_tests(tcase);
    add_leave_tests(tcase);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
