/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The sets of remote nodes on which a resource is not running. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "model/inactive.h"
#include "replica/feature.h"
#include "replica/inactive_set.h"

enum { REMOTES_COUNT = 130 }; /* Three words of a set. */

static struct mu_arena arena;
static struct mu_arena config_arena;
static struct mu_state state;

static void
configure(const char *resources)
{
    const char *xml = mu_text_make(&arena,
                                   "<configuration><crm_config/><nodes/><resources>%s</resources>"
                                   "<constraints/></configuration>",
                                   resources);

    ck_assert_int_eq(mu_state_set_config(
                         &state, (struct mu_span){(const unsigned char *)xml, strlen(xml)}, NULL),
                     0);
}

#define WEB(type) "<primitive id=\"web\" class=\"ocf\" provider=\"lab\" type=\"" type "\"/>"

static uint32_t
remote_id(unsigned number)
{
    return mu_state_remote_id(mu_text_make(&arena, "r%u", number));
}

static bool
probe(uint32_t node_id, int32_t rc)
{
    return mu_inactive_set_record(
        &state, &(struct mu_state_history){
                    .node_id = node_id,
                    .op = {"web", "monitor", 0},
                    .agent = {.class_name = "ocf", .provider = "lab", .type = "Dummy"},
                    .status = MU_OP_STATUS_DONE,
                    .rc = rc,
                    .expected_rc = MU_RC_NOT_RUNNING});
}

static const struct mu_state_history *
history_find(uint32_t node_id)
{
    return mu_state_find_history(
        &state, &(struct mu_state_history){.node_id = node_id, .op.resource = "web"});
}

static uint32_t
rows_count(void)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < state.node_histories_count; i++) {
        count += state.node_histories[i].count;
    }
    return count;
}

static void
assert_even_are_probed(unsigned first)
{
    for (unsigned i = first; i < REMOTES_COUNT; i++) {
        const struct mu_state_history *row = history_find(remote_id(i));

        ck_assert_int_eq(row ? row->rc : -1, i % 2 == 0 ? MU_RC_NOT_RUNNING : -1);
    }
}

/* The remote nodes with even numbers have been probed. */
static void
setup(void)
{
    mu_arena_init(&arena, 1 << 26);
    mu_arena_init(&config_arena, 1 << 26);
    mu_state_init(&state, &arena, &config_arena);
    mu_state_add_node(&state, 1, "a")->state = MU_NODE_STATE_ACTIVE;
    state.members = mu_arena_new(&arena, struct mu_state_member, 1);
    state.members[0] =
        (struct mu_state_member){.node_id = 1, .feature_level = MU_FEATURE_PROBE_SETS};
    state.members_count = 1;
    configure(WEB("Dummy"));
    /* Ids are hashes, so most nodes are inserted in front of some that are in the set. */
    for (unsigned i = 0; i < REMOTES_COUNT; i++) {
        mu_state_add_remote(&state, mu_text_make(&arena, "r%u", i), MU_REMOTE_KIND_REMOTE)->state =
            MU_NODE_STATE_ACTIVE;
        ck_assert(i % 2 == 1 || probe(remote_id(i), MU_RC_NOT_RUNNING));
    }
}

static void
teardown(void)
{
    mu_arena_done(&arena);
    mu_arena_done(&config_arena);
}

START_TEST(a_set_follows_added_and_removed_nodes)
{
    assert_even_are_probed(0);
    for (unsigned i = 0; i < REMOTES_COUNT; i++) {
        mu_state_remove_node(&state,
                             (uint32_t)(mu_state_find_node(&state, remote_id(i)) - state.nodes));
        assert_even_are_probed(i + 1);
    }
    ck_assert_uint_eq(rows_count(), 0);
    ck_assert(mu_node_set_is_empty(&state.inactive[0].nodes));
}
END_TEST

START_TEST(other_results_need_a_row)
{
    ck_assert(!probe(remote_id(1), MU_RC_OK));
    ck_assert(!probe(1, MU_RC_NOT_RUNNING));
    state.members[0].feature_level = MU_FEATURE_PROBE_SETS - 1;
    ck_assert(!probe(remote_id(1), MU_RC_NOT_RUNNING));
    assert_even_are_probed(0);
}
END_TEST

START_TEST(a_change_affects_only_its_node)
{
    const struct mu_state_history key = {.node_id = remote_id(0), .op.resource = "web"};

    mu_state_get_history(&state, &key)->rc = MU_RC_OK;
    ck_assert_int_eq(history_find(remote_id(0))->rc, MU_RC_OK);
    ck_assert(!probe(remote_id(0), MU_RC_NOT_RUNNING));
    ck_assert_uint_eq(rows_count(), 1);
    ck_assert_uint_eq(mu_state_forget(&state, &(struct mu_state_filter){.node_id = remote_id(2)}),
                      1);
    ck_assert_ptr_null(history_find(remote_id(2)));
    assert_even_are_probed(3);
}
END_TEST

START_TEST(a_refresh_of_all_nodes_renews_the_time)
{
    state.wall_ms = 5000;
    (void)mu_state_forget(&state, &(struct mu_state_filter){.resource = "web"});
    ck_assert(probe(remote_id(1), MU_RC_NOT_RUNNING));
    ck_assert_int_eq(history_find(remote_id(1))->changed_ms, 5000);
}
END_TEST

/* The scheduler must see that the probes were made with the former agent. */
START_TEST(a_new_agent_gives_each_node_a_row)
{
    configure(WEB("Other"));
    mu_inactive_set_expand_changed(&state);
    ck_assert_uint_eq(state.inactive_count, 0);
    ck_assert_uint_eq(rows_count(), REMOTES_COUNT / 2);
    ck_assert_str_eq(history_find(remote_id(0))->agent.type, "Dummy");
    assert_even_are_probed(0);
}
END_TEST

START_TEST(a_resource_that_is_added_again_is_unknown)
{
    configure("");
    mu_inactive_set_drop_removed(&state);
    configure(WEB("Dummy"));
    ck_assert_ptr_null(history_find(remote_id(0)));
}
END_TEST

START_TEST(a_cib_lists_the_probes_of_the_same_nodes)
{
    const struct mu_status *status =
        mu_inactive_expand(&arena, mu_state_make_status(&state, &arena));

    ck_assert_uint_eq(status->nodes_count, REMOTES_COUNT + 1);
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_status_node *node = &status->nodes[i];

        ck_assert_uint_eq(node->resources_count,
                          node->name[0] == 'r' && strtoul(node->name + 1, NULL, 10) % 2 == 0);
    }
}
END_TEST

START_TEST(a_status_with_other_nodes_inherits_the_sets)
{
    const struct mu_status *former = mu_state_make_status(&state, &arena);
    const struct mu_status_node nodes[] = {{.name = "r2"}, {.name = "r3"}, {.name = "new"}};
    const struct mu_status *status = mu_inactive_inherit(
        &arena,
        &(struct mu_status){.nodes = mu_arena_copy(&arena, nodes, sizeof(nodes)), .nodes_count = 3},
        former);

    ck_assert_uint_eq(mu_inactive_find(status, "web")->nodes.words[0], 1);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("inactive");
    TCase *tcase = tcase_create("sets");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_set_follows_added_and_removed_nodes);
    tcase_add_test(tcase, other_results_need_a_row);
    tcase_add_test(tcase, a_change_affects_only_its_node);
    tcase_add_test(tcase, a_refresh_of_all_nodes_renews_the_time);
    tcase_add_test(tcase, a_new_agent_gives_each_node_a_row);
    tcase_add_test(tcase, a_resource_that_is_added_again_is_unknown);
    tcase_add_test(tcase, a_cib_lists_the_probes_of_the_same_nodes);
    tcase_add_test(tcase, a_status_with_other_nodes_inherits_the_sets);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
