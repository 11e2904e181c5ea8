/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nodes, voters and executors in the replicated state: majorities count voters only, a
 * result counts only from the executor of its node, and each node has its own history. */

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "doc/doc.h"
#include "model/votes.h"
#include "replica/apply.h"
#include "replica/apply_link.h"
#include "replica/feature.h"
#include "replica/fence.h"
#include "replica/state.h"
#include "replica/state_dump.h"

/* Voters have the ids 1 to 'voters_count'. */
enum { REMOTE = 1000, INTERVAL_MS = 10000 };

static struct mu_arena arena;
static struct mu_arena config_arena;
static struct mu_arena scratch;
static struct mu_state state;
static uint32_t voters_count;

static const char config_xml[] =
    "<configuration><crm_config/><nodes/><resources>"
    "<primitive id=\"web\" class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\"/>"
    "<primitive id=\"power\" class=\"stonith\" type=\"fence_dummy\"/>"
    "</resources><constraints/></configuration>";
static const struct mu_span config = {(const unsigned char *)config_xml, sizeof(config_xml) - 1};

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 26);
    mu_arena_init(&config_arena, 1 << 26);
    mu_arena_init(&scratch, 1 << 26);
    mu_state_init(&state, &arena, &config_arena);
    voters_count = 3;
}

static void
teardown(void)
{
    mu_arena_done(&arena);
    mu_arena_done(&config_arena);
    mu_arena_done(&scratch);
}

/* A daemon's incarnation is the id of its node. */
static struct mu_apply
from(uint32_t sender_id)
{
    return (struct mu_apply){.state = &state,
                             .scratch = &scratch,
                             .sender_id = sender_id,
                             .sender_incarnation = sender_id};
}

/* Voter 2 is the executor of all of them. */
static void
add_remote_nodes(uint32_t count, enum mu_node_state node_state)
{
    for (uint32_t i = 0; i < count; i++) {
        struct mu_state_node *node =
            mu_state_add_node(&state, REMOTE + i, mu_text_make(&scratch, "r%u", i));

        node->is_remote = true;
        state.remotes_count++;
        node->executor_id = 2;
        node->state = node_state;
    }
}

/* Applies a view of the first 'members_count' voters. The first view is a cold start. */
static void
apply_view(uint32_t members_count)
{
    struct mu_apply apply = from(1);
    const struct mu_body_view view = {
        .number = state.view + 1,
        .epoch = mu_state_epoch_after(state.epoch),
        .is_quorate = true,
        .is_cold = state.view == 0,
        .members = mu_arena_new(&scratch, struct mu_body_view_member, members_count),
        .members_count = members_count,
        .nodelist = mu_arena_new(&scratch, struct mu_body_node, voters_count),
        .nodelist_count = voters_count};

    for (uint32_t id = 1; id <= voters_count; id++) {
        view.nodelist[id - 1].id = id;
        view.nodelist[id - 1].name = mu_text_make(&scratch, "n%u", id);
    }
    for (uint32_t id = 1; id <= members_count; id++) {
        view.members[id - 1] = (struct mu_body_view_member){
            .node_id = id, .incarnation = id, .boot_id = "b", .feature_level = MU_FEATURE_LEVEL};
    }
    mu_apply_view(&apply, &view);
}

static void
promise(uint32_t sender_id)
{
    struct mu_apply apply = from(sender_id);
    struct mu_body_promised body = {.epoch = state.epoch};

    mu_apply_message(&apply, MU_MSG_PROMISED, mu_body_encode(&scratch, mu_body_promised, &body));
}

static void
store(uint32_t sender_id)
{
    struct mu_apply apply = from(sender_id);

    mu_apply_stored(&apply, &(struct mu_body_stored){.epoch = state.epoch,
                                                     .index = state.proposal.index,
                                                     .is_stored = true});
}

/* Three active voters and one active remote node. */
static void
start_cluster(void)
{
    ck_assert_int_eq(mu_state_set_config(&state, config, NULL), 0);
    apply_view(3);
    add_remote_nodes(1, MU_NODE_STATE_ACTIVE);
}

static struct mu_state_history *
put(uint32_t node_id, const char *resource)
{
    return mu_state_put_history(&state, &(struct mu_state_history){.node_id = node_id,
                                                                   .op.resource = resource,
                                                                   .op.name = "start"});
}

static uint32_t
count_entries(uint32_t node_id)
{
    return mu_state_node_history(&state, node_id)->count;
}

static void
begin_start(uint64_t op_id, uint32_t node_id)
{
    struct mu_pending_op *flight = mu_state_add_pending_op(&state, op_id);

    flight->node_id = node_id;
    flight->op.resource = flight->instance = "web";
    flight->agent.class_name = "ocf";
    flight->agent.provider = flight->agent.type = "";
    flight->migrate_source = flight->migrate_target = "";
    flight->task = MU_TASK_START;
    flight->op.name = "start";
    flight->action = MU_PLAN_NONE;
}

static void
report(uint32_t sender_id, uint64_t op_id)
{
    struct mu_apply apply = from(sender_id);
    struct mu_body_result body = {
        .op_id = op_id, .result.reason = "", .params_digest = "", .parts = mu_state_no_parts()};

    mu_apply_message(&apply, MU_MSG_RESULT, mu_body_encode(&scratch, mu_body_result, &body));
}

START_TEST(a_cold_start_needs_promises_from_a_majority_of_the_voters)
{
    add_remote_nodes(MU_NODES_COUNT_MAX - 3, MU_NODE_STATE_UNKNOWN);
    apply_view(2);
    ck_assert_uint_eq(state.nodes_count, MU_NODES_COUNT_MAX);
    ck_assert_uint_eq(mu_state_count_voters(&state), 3);
    ck_assert_uint_eq(mu_state_majority(&state), 2);
    ck_assert_int_eq(mu_state_find_node(&state, 3)->state, MU_NODE_STATE_UNKNOWN);
    promise(1);
    promise(REMOTE);
    ck_assert(!state.is_complete);
    promise(2);
    ck_assert(state.is_complete);
}
END_TEST

START_TEST(remote_nodes_give_a_minority_no_majority)
{
    add_remote_nodes(10, MU_NODE_STATE_ACTIVE);
    apply_view(1);
    promise(1);
    ck_assert(!state.is_complete);
}
END_TEST

START_TEST(half_of_the_voters_suffice_when_the_other_voters_are_down)
{
    voters_count = 2;
    add_remote_nodes(10, MU_NODE_STATE_UNCLEAN);
    apply_view(1);
    ck_assert(!mu_apply_may_complete(&state));
    mu_state_get_node(&state, 2)->state = MU_NODE_STATE_DOWN;
    ck_assert(mu_apply_may_complete(&state));
}
END_TEST

START_TEST(a_majority_of_the_voters_commits_a_configuration)
{
    struct mu_apply apply = from(1);
    struct mu_body_config change = {
        .request = 1, .base_revision = "", .user = "", .program = "", .message = "", .xml = config};

    add_remote_nodes(10, MU_NODE_STATE_ACTIVE);
    apply_view(3);
    promise(1);
    promise(2);
    mu_apply_config(&apply, &change);
    ck_assert_uint_eq(state.proposal.needed_count, 2);
    store(1);
    store(REMOTE);
    ck_assert_uint_eq(state.config_index, 0);
    store(3);
    ck_assert_uint_eq(state.config_index, 1);
}
END_TEST

/* Proposes a configuration with 'count' nodes; returns whether it was committed. */
static bool
commit_nodes(uint32_t count)
{
    uint64_t index = state.config_index;
    struct mu_apply apply = from(1);
    struct mu_body_config change = {
        .request = index + 1, .base_revision = "", .user = "", .program = "", .message = ""};
    struct mu_text_buffer xml;

    mu_text_buffer_init(&xml, &scratch);
    mu_text_buffer_add(&xml, "<configuration><crm_config/><nodes>");
    for (uint32_t id = 1; id <= count; id++) {
        mu_text_buffer_add(&xml, "<node id=\"%u\" uname=\"n%u\"/>", id, id);
    }
    mu_text_buffer_add(&xml, "</nodes><resources/><constraints/></configuration>");
    change.xml = (struct mu_span){(const unsigned char *)xml.data, xml.length};
    mu_apply_config(&apply, &change);
    store(1);
    store(2);
    return state.config_index > index;
}

START_TEST(the_limit_on_nodes_applies_once_all_members_have_it)
{
    apply_view(3);
    promise(1);
    promise(2);
    ck_assert(commit_nodes(MU_NODES_COUNT_MAX));
    ck_assert(!commit_nodes(MU_NODES_COUNT_MAX + 1));

    /* Release 0.2 accepts any number, and all replicas must decide alike. */
    state.members[2].feature_level = MU_FEATURE_RULES_0_3 - 1;
    ck_assert(commit_nodes(MU_NODES_COUNT_MAX + 2));

    /* After the upgrade that configuration can change, but not grow. */
    state.members[2].feature_level = MU_FEATURE_LEVEL;
    ck_assert(!commit_nodes(MU_NODES_COUNT_MAX + 3));
    ck_assert(commit_nodes(MU_NODES_COUNT_MAX + 2));
    ck_assert(commit_nodes(MU_NODES_COUNT_MAX + 1));
}
END_TEST

START_TEST(a_view_neither_loses_nor_removes_a_remote_node)
{
    apply_view(3);
    add_remote_nodes(2, MU_NODE_STATE_ACTIVE);
    mu_state_get_node(&state, REMOTE + 1)->state = MU_NODE_STATE_UNKNOWN;
    apply_view(2);
    ck_assert_int_eq(mu_state_find_node(&state, 3)->state, MU_NODE_STATE_UNCLEAN);
    ck_assert_int_eq(mu_state_find_node(&state, REMOTE)->state, MU_NODE_STATE_ACTIVE);
    ck_assert_ptr_nonnull(mu_state_find_node(&state, REMOTE + 1));
}
END_TEST

START_TEST(voters_have_a_limit_of_their_own)
{
    voters_count = MU_MEMBERS_COUNT_MAX + 1;
    add_remote_nodes(500, MU_NODE_STATE_ACTIVE);
    apply_view(1);
    ck_assert_uint_eq(mu_state_count_voters(&state), MU_MEMBERS_COUNT_MAX);
}
END_TEST

START_TEST(the_status_has_all_nodes_and_votes_for_voters_only)
{
    const struct mu_status *status;

    apply_view(3);
    add_remote_nodes(MU_NODES_COUNT_MAX - 3, MU_NODE_STATE_ACTIVE);
    status = mu_state_make_status(&state, &scratch);
    ck_assert_uint_eq(status->nodes_count, MU_NODES_COUNT_MAX);
    ck_assert_str_eq(status->nodes[MU_NODES_COUNT_MAX - 1].name, "r1020");
    ck_assert_uint_eq(mu_votes_make_default(&scratch, status)->expected, 3);
}
END_TEST

START_TEST(compaction_keeps_remote_nodes_and_histories)
{
    start_cluster();
    put(REMOTE, "web")->call_id = 7;
    (void)mu_arena_new(&arena, char, 1 << 20);
    mu_state_compact(&state, &scratch);
    ck_assert_uint_lt(arena.used, 1 << 20);
    ck_assert_uint_eq(mu_state_count_voters(&state), 3);
    ck_assert_uint_eq(mu_state_find_executor(&state, REMOTE)->id, 2);
    ck_assert_int_eq(mu_state_node_history(&state, REMOTE)->rows[0].call_id, 7);
}
END_TEST

START_TEST(an_executor_is_a_voter)
{
    start_cluster();
    ck_assert_uint_eq(mu_state_find_executor(&state, 3)->id, 3);
    ck_assert_uint_eq(mu_state_find_executor(&state, REMOTE)->id, 2);
    ck_assert_ptr_null(mu_state_find_executor(&state, 99));
    ck_assert(mu_state_is_reachable(&state, REMOTE));
    apply_view(1);
    ck_assert(!mu_state_is_reachable(&state, REMOTE));
    mu_state_get_node(&state, REMOTE)->executor_id = 0;
    ck_assert_ptr_null(mu_state_find_executor(&state, REMOTE));
    mu_state_get_node(&state, REMOTE)->executor_id = REMOTE;
    ck_assert_ptr_null(mu_state_find_executor(&state, REMOTE));
}
END_TEST

START_TEST(a_remote_node_runs_no_fence_agent)
{
    const struct mu_fence_way *ways;

    start_cluster();
    put(REMOTE, "power")->agent.class_name = "stonith";
    ck_assert_uint_eq(mu_fence_ways(&state, 1, &scratch, &ways), 1);
    ck_assert_uint_eq(ways[0].executor_id, 2);
}
END_TEST

START_TEST(a_result_belongs_to_its_node_and_comes_from_the_executor)
{
    const uint32_t node_id = _i == 0 ? REMOTE : 2;

    start_cluster();
    begin_start(50, node_id);
    report(1, 50);
    report(REMOTE, 50);
    ck_assert_ptr_nonnull(mu_state_get_pending_op(&state, 50));
    ck_assert_uint_eq(count_entries(node_id), 0);
    report(2, 50);
    ck_assert_ptr_null(mu_state_get_pending_op(&state, 50));
    ck_assert_uint_eq(count_entries(node_id), 1);
    ck_assert_uint_eq(count_entries(2) + count_entries(REMOTE), 1);
}
END_TEST

/* Release 0.2 does not check the sender, and all replicas must agree. */
START_TEST(a_mixed_cluster_accepts_a_result_from_any_member)
{
    start_cluster();
    state.members[2].feature_level = MU_FEATURE_RULES_0_3 - 1;
    begin_start(50, 2);
    report(1, 50);
    ck_assert_uint_eq(count_entries(2), 1);
}
END_TEST

START_TEST(a_fencing_result_comes_from_the_member_that_runs_the_agent)
{
    struct mu_state_fence *fence;

    start_cluster();
    fence = mu_state_add_fence(&state, 60);
    fence->target_id = 3;
    fence->executor_id = 2;
    fence->action = "off";
    fence->action_index = MU_PLAN_NONE;
    report(1, 60);
    ck_assert_int_eq(mu_state_get_fence(&state, 60)->state, MU_FENCE_RUNNING);
    report(2, 60);
    ck_assert_int_eq(mu_state_get_fence(&state, 60)->state, MU_FENCE_DONE);
}
END_TEST

START_TEST(a_recurring_result_belongs_to_its_node_and_comes_from_the_executor)
{
    const struct mu_body_recurring failure = {.op.resource = "web",
                                              .op.name = "monitor",
                                              .op.interval_ms = INTERVAL_MS,
                                              .result.rc = MU_RC_NOT_RUNNING,
                                              .result.reason = ""};
    struct mu_state_history key = {.node_id = 2,
                                   .op.resource = "web",
                                   .slot = MU_SLOT_RECURRING,
                                   .op.name = "monitor",
                                   .op.interval_ms = INTERVAL_MS};
    struct mu_apply apply = from(1);

    start_cluster();
    (void)mu_state_put_history(&state, &key);
    key.node_id = REMOTE;
    (void)mu_state_put_history(&state, &key);
    mu_apply_recurring(&apply, REMOTE, &failure);
    apply = from(2);
    apply.sender_incarnation++;
    mu_apply_recurring(&apply, REMOTE, &failure);
    ck_assert_int_eq(mu_state_find_history(&state, &key)->rc, MU_RC_OK);
    apply = from(2);
    mu_apply_recurring(&apply, REMOTE, &failure);
    ck_assert_int_eq(mu_state_find_history(&state, &key)->rc, MU_RC_NOT_RUNNING);
    ck_assert_uint_gt(mu_state_find_node(&state, REMOTE)->attributes_count, 0);
    key.node_id = 2;
    ck_assert_int_eq(mu_state_find_history(&state, &key)->rc, MU_RC_OK);
    ck_assert_uint_eq(mu_state_find_node(&state, 2)->attributes_count, 0);
}
END_TEST

/* Returns all history entries, in the order of the cursor. */
static const char *
list_entries(void)
{
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;
    const char *list = "";

    while ((row = mu_state_next_history(&state, &cursor))) {
        list = mu_text_make(&scratch, "%s%u%s ", list, row->node_id, row->op.resource);
    }
    return list;
}

/* Node 9 is not in the nodelist: its history is encoded all the same. */
START_TEST(histories_are_separate_and_survive_the_encoding)
{
    apply_view(3);
    (void)put(9, "a");
    (void)put(1, "c");
    (void)put(2, "a");
    (void)put(3, "b");
    (void)put(1, "a");
    ck_assert_uint_eq(mu_state_forget(&state, &(struct mu_state_filter){.node_id = 2}), 1);
    ck_assert_str_eq(list_entries(), "1a 1c 3b 9a ");
    ck_assert_int_eq(mu_state_decode(&state, mu_state_encode(&state, &scratch)), 0);
    (void)put(1, "d"); /* The decoded rows of node 3 are next in memory. */
    ck_assert_str_eq(list_entries(), "1a 1c 1d 3b 9a ");
    ck_assert_uint_eq(mu_state_forget(&state, &(struct mu_state_filter){.resource = "a"}), 2);
    ck_assert_str_eq(list_entries(), "1c 1d 3b ");
}
END_TEST

START_TEST(an_encoded_state_that_is_not_sorted_by_node_is_refused)
{
    apply_view(3);
    (void)put(1, "a");
    (void)put(2, "a");
    if (_i == 0) {
        put(1, "a")->node_id = 3;
    } else {
        state.nodes[0].id = 4;
    }
    ck_assert_int_eq(mu_state_decode(&state, mu_state_encode(&state, &scratch)), -EBADMSG);
}
END_TEST

START_TEST(a_cleanup_reports_that_an_unclean_node_keeps_its_history)
{
    static const char *const nodes[] = {"n1", "n3", NULL};
    const struct mu_request cleanup = {
        .request = 1, .type = MU_REQUEST_CLEANUP, .user = "root", .node = nodes[_i]};
    const char *answer;

    start_cluster();
    apply_view(2);
    ck_assert_int_eq(mu_state_dump_change(&state, &cleanup, 0, &scratch, &answer), 0);
    ck_assert_int_eq(strstr(answer, "\"n3\" is kept until that node is fenced") != NULL, _i > 0);
}
END_TEST

START_TEST(only_a_configured_resource_gets_a_shutdown_lock)
{
    struct mu_pending_op *stop;

    start_cluster();
    begin_start(50, 2);
    stop = mu_state_get_pending_op(&state, 50);
    stop->task = MU_TASK_STOP;
    stop->op.name = "stop";
    stop->op.resource = stop->instance = _i ? "web" : "removed";
    stop->lock_ms = 1000;
    report(2, 50);
    ck_assert_int_eq(state.locks_count, _i);
}
END_TEST

static unsigned parses_count;
static unsigned node_lookups_count;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */
__typeof__(mu_doc_parse) __real_mu_doc_parse, __wrap_mu_doc_parse;
__typeof__(mu_config_find_node) __real_mu_config_find_node, __wrap_mu_config_find_node;

int
__wrap_mu_doc_parse(struct mu_span xml, struct mu_doc **ret_doc, struct mu_errbuf *err)
{
    parses_count++;
    return __real_mu_doc_parse(xml, ret_doc, err);
}

const struct mu_config_node *
__wrap_mu_config_find_node(const struct mu_config *in, const char *name)
{
    node_lookups_count++;
    return __real_mu_config_find_node(in, name);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl*,readability-identifier-naming) */

START_TEST(a_proposal_is_parsed_once)
{
    struct mu_apply apply = from(1);
    struct mu_body_config change = {
        .request = 1, .base_revision = "", .user = "", .program = "", .message = "", .xml = config};

    apply_view(3);
    promise(1);
    promise(2);
    parses_count = 0;
    mu_apply_config(&apply, &change);
    ck_assert_uint_eq(state.proposal.needed_count, 2);
    ck_assert_uint_eq(parses_count, 1);
}
END_TEST

START_TEST(a_recorded_probe_costs_no_search_of_the_configuration)
{
    enum { NODES = 100 };
    struct mu_apply apply = from(1);

    ck_assert_int_eq(mu_state_set_config(&state, config, NULL), 0);
    apply_view(3);
    add_remote_nodes(NODES, MU_NODE_STATE_ACTIVE);
    for (uint32_t id = REMOTE; id < REMOTE + NODES; id++) {
        mu_state_get_node(&state, id)->remote.kind = MU_REMOTE_KIND_REMOTE;
        mu_state_get_node(&state, id)->remote.is_unprobed = true;
        (void)put(id, "web");
    }
    node_lookups_count = 0;
    mu_apply_remote_on_new_plan(&apply);
    ck_assert(!mu_state_find_node(&state, REMOTE)->remote.is_unprobed);
    ck_assert_uint_lt(node_lookups_count, NODES);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("voters");
    TCase *tcase = tcase_create("voters");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_cold_start_needs_promises_from_a_majority_of_the_voters);
    tcase_add_test(tcase, remote_nodes_give_a_minority_no_majority);
    tcase_add_test(tcase, half_of_the_voters_suffice_when_the_other_voters_are_down);
    tcase_add_test(tcase, a_majority_of_the_voters_commits_a_configuration);
    tcase_add_test(tcase, the_limit_on_nodes_applies_once_all_members_have_it);
    tcase_add_test(tcase, a_view_neither_loses_nor_removes_a_remote_node);
    tcase_add_test(tcase, voters_have_a_limit_of_their_own);
    tcase_add_test(tcase, the_status_has_all_nodes_and_votes_for_voters_only);
    tcase_add_test(tcase, compaction_keeps_remote_nodes_and_histories);
    tcase_add_test(tcase, an_executor_is_a_voter);
    tcase_add_test(tcase, a_remote_node_runs_no_fence_agent);
    tcase_add_loop_test(tcase, a_result_belongs_to_its_node_and_comes_from_the_executor, 0, 2);
    tcase_add_test(tcase, a_mixed_cluster_accepts_a_result_from_any_member);
    tcase_add_test(tcase, a_fencing_result_comes_from_the_member_that_runs_the_agent);
    tcase_add_test(tcase, a_recurring_result_belongs_to_its_node_and_comes_from_the_executor);
    tcase_add_test(tcase, histories_are_separate_and_survive_the_encoding);
    tcase_add_loop_test(tcase, an_encoded_state_that_is_not_sorted_by_node_is_refused, 0, 2);
    tcase_add_loop_test(tcase, a_cleanup_reports_that_an_unclean_node_keeps_its_history, 0, 3);
    tcase_add_loop_test(tcase, only_a_configured_resource_gets_a_shutdown_lock, 0, 2);
    tcase_add_test(tcase, a_proposal_is_parsed_once);
    tcase_add_test(tcase, a_recorded_probe_costs_no_search_of_the_configuration);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
