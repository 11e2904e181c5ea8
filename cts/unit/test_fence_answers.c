/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A node that cannot be fenced keeps its services down when it is lost. Who
 * says that one can be must have seen all devices of a level answer well. */

#include <check.h>
#include <stdbool.h>
#include <string.h>

#include "api/fence_answers.h"
#include "api/fence_lease.h"
#include "base/text.h"

/* What a node has found out about a device for n2. */
struct way {
    const char *by;
    const char *device;
    int level;
    const char *state;
};

/* Returns whether n2 can be fenced, by three ways at most. */
static bool
evaluate(const struct way *ways, bool is_member)
{
    json_t *machines = json_array();
    json_t *nodes;
    bool is_good;

    (void)json_array_append_new(
        machines, json_pack("{s:s, s:b, s:n}", "node", "n2", "member", is_member, "facts"));
    for (int i = 0; i < 3 && ways[i].by; i++) {
        (void)json_array_append_new(
            machines, json_pack("{s:s, s:b, s:{s:[{s:s, s:s, s:i, s:s}]}}", "node", ways[i].by,
                                "member", 1, "facts", "fencing", "node", "n2", "device",
                                ways[i].device, "level", ways[i].level, "state", ways[i].state));
    }
    nodes = mu_fence_answers_evaluate(machines);
    ck_assert_uint_eq(json_array_size(nodes), json_array_size(machines));
    is_good = json_is_true(json_object_get(json_array_get(nodes, 0), "can_be_fenced"));
    json_decref(nodes);
    json_decref(machines);
    return is_good;
}

START_TEST(one_whole_level_is_enough)
{
    static const struct {
        struct way ways[3];
        bool is_member;
        bool can_be_fenced;
    } cases[] = {
        {{{NULL, NULL, 0, NULL}}, true, false},
        {{{"n1", "a", 1, "on"}}, true, true},
        {{{"n1", "a", 1, "off"}}, true, false}, /* It switches another one. */
        {{{"n1", "a", 1, "off"}}, false, true},
        {{{"n1", "a", 1, "failed"}}, true, false},
        {{{"n1", "a", 1, "nobody"}}, true, false},
        {{{"n1", "a", 1, "on"}, {"n3", "b", 1, "failed"}}, true, false},
        {{{"n1", "a", 1, "on"}, {"n1", "b", 2, "failed"}}, true, true},
        {{{"n1", "a", 1, "failed"}, {"n3", "b", 2, "on"}}, true, true},
        {{{"n1", "a", 1, "failed"}, {"n1", "b", 2, "on"}, {"n3", "c", 2, "failed"}}, true, false},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ck_assert_msg(evaluate(cases[i].ways, cases[i].is_member) == cases[i].can_be_fenced,
                      "case %zu", i);
    }
}
END_TEST

START_TEST(a_silent_member_is_named_if_no_device_was_reported)
{
    json_t *machines = json_pack("[{s:s, s:b, s:n}]", "node", "n1", "member", 1, "facts");
    json_t *nodes = mu_fence_answers_evaluate(machines);

    ck_assert_str_eq(json_string_value(json_object_get(json_array_get(nodes, 0), "hint")),
                     "node \"n1\" did not respond, so its devices were not checked");
    json_decref(nodes);
    json_decref(machines);
}
END_TEST

START_TEST(a_level_needs_a_reply_for_each_device)
{
    json_t *machines =
        json_pack("[{s:s, s:b, s:n}, {s:s, s:b, s:{s:[{s:s, s:s, s:i, s:i, s:s}]}}]", "node", "n1",
                  "member", 1, "facts", "node", "n2", "member", 1, "facts", "fencing", "node", "n1",
                  "device", "a", "level", 1, "level_size", 1 + _i, "state", "on");
    json_t *nodes = mu_fence_answers_evaluate(machines);
    const json_t *node = json_array_get(nodes, 0);

    ck_assert_int_eq(json_is_true(json_object_get(node, "can_be_fenced")), _i == 0);
    ck_assert_int_eq(json_is_string(json_object_get(node, "hint")), _i == 1);
    json_decref(nodes);
    json_decref(machines);
}
END_TEST

/* The facts are text of another daemon: nothing in them may hurt. */
START_TEST(what_is_no_answer_counts_as_none)
{
    static const char *const texts[] = {
        "[]",
        "[1, null, {}]",
        "[{\"node\": \"a\", \"member\": true, \"facts\": 7}]",
        ("[{\"node\": \"a\", \"member\": true, \"facts\": {\"fencing\": [1, "
         "{\"node\": 2}, {\"node\": \"a\", \"level\": \"x\", \"state\": "
         "[]}]}}]"),
    };

    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        json_t *machines = json_loads(texts[i], 0, NULL);
        json_t *nodes;
        const json_t *node;
        size_t k;

        ck_assert_ptr_nonnull(machines);
        nodes = mu_fence_answers_evaluate(machines);
        json_array_foreach(nodes, k, node)
        {
            ck_assert(!json_is_true(json_object_get(node, "can_be_fenced")));
        }
        json_decref(nodes);
        json_decref(machines);
    }
}
END_TEST

START_TEST(an_armed_node_fails_its_check_while_fencing_is_disabled)
{
    json_t *way = json_pack("{s:s}", "node", "n1");
    struct mu_arena rows;
    struct mu_arena configuration;
    struct mu_state state;
    const char *xml;

    mu_arena_init(&rows, 1 << 24);
    mu_arena_init(&configuration, 1 << 24);
    mu_state_init(&state, &rows, &configuration);
    xml = mu_text_make(&rows,
                       "<configuration><crm_config><cluster_property_set id='o'>"
                       "<nvpair id='s' name='self-fencing' value='true'/>"
                       "<nvpair id='f' name='stonith-enabled' value='%d'/></cluster_property_set>"
                       "</crm_config><nodes/><resources/><constraints/></configuration>",
                       _i);
    ck_assert_int_eq(
        mu_state_set_config(&state, (struct mu_span){(const void *)xml, strlen(xml)}, NULL), 0);
    (void)mu_state_set_attribute(&state, mu_state_add_node(&state, 1, "n1"), "#lease",
                                 "armed 1000 1938");
    state.members = &(struct mu_state_member){.node_id = 2};
    state.members_count = 1;
    mu_fence_lease_fill_answer(way, &state);
    ck_assert_int_eq(strcmp(json_string_value(json_object_get(way, "state")), "failed") != 0, _i);
    json_decref(way);
    mu_arena_done(&configuration);
    mu_arena_done(&rows);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("fence_answers");
    TCase *tcase = tcase_create("all");
    SRunner *runner;
    int failed;

    tcase_add_test(tcase, one_whole_level_is_enough);
    tcase_add_test(tcase, what_is_no_answer_counts_as_none);
    tcase_add_test(tcase, a_silent_member_is_named_if_no_device_was_reported);
    tcase_add_loop_test(tcase, a_level_needs_a_reply_for_each_device, 0, 2);
    tcase_add_loop_test(tcase, an_armed_node_fails_its_check_while_fencing_is_disabled, 0, 2);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
