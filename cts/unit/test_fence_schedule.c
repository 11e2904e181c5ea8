/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When the fence devices are checked. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "node/fence_schedule.h"
#include "replica/fence.h"
#include "replica/state.h"

enum { HOUR_MS = 3600000, NODES_COUNT = 300 };

static struct mu_arena arena;
static struct mu_arena config_arena;
static struct mu_state state;
static struct mu_fence_schedule schedule;

static void
configure(const char *password)
{
    const char *xml =
        mu_text_make(&arena,
                     "<configuration><crm_config><cluster_property_set id='o'>"
                     "<nvpair id='i' name='fencing-check-interval' value='1h'/>"
                     "</cluster_property_set></crm_config><nodes/><resources>"
                     "<primitive id='power' class='stonith' type='fence_dummy'>"
                     "<instance_attributes id='a'><nvpair id='p' name='password' value='%s'/>"
                     "</instance_attributes></primitive></resources><constraints/></configuration>",
                     password);

    ck_assert_int_eq(mu_state_set_config(
                         &state, (struct mu_span){(const unsigned char *)xml, strlen(xml)}, NULL),
                     0);
}

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 26);
    mu_arena_init(&config_arena, 1 << 26);
    mu_state_init(&state, &arena, &config_arena);
    schedule = (struct mu_fence_schedule){.checked = MU_INSTANT_NEVER};
    configure("first");
}

static void
teardown(void)
{
    mu_arena_done(&arena);
    mu_arena_done(&config_arena);
}

static struct mu_fence_schedule_step
step(bool is_idle, int64_t now_ms)
{
    return mu_fence_schedule_step(&schedule, &state, is_idle, (struct mu_instant){now_ms});
}

START_TEST(devices_are_checked_at_the_interval_and_after_a_change)
{
    ck_assert(step(true, 1000).is_due);
    ck_assert(!step(true, 2000).is_due);
    ck_assert_int_eq(step(true, 3000).next.ms, 1000 + HOUR_MS);
    ck_assert(step(true, 1000 + HOUR_MS).is_due);
    configure("second");
    ck_assert(step(true, 2000 + HOUR_MS).is_due);
}
END_TEST

START_TEST(a_check_by_hand_is_repeated_if_its_change_is_undone)
{
    configure("right");
    ck_assert(step(true, 1000).is_due);
    mu_fence_schedule_record_check(&schedule, &state, (struct mu_instant){1000});
    ck_assert(!step(true, 2000).is_due);
    configure("wrong");
    mu_fence_schedule_record_check(&schedule, &state, (struct mu_instant){3000});
    configure("right");
    ck_assert(step(true, 4000).is_due);
}
END_TEST

START_TEST(a_busy_cluster_is_checked_later_and_sooner_after_a_fault)
{
    int64_t later_ms = step(false, 1000).next.ms;

    ck_assert(!step(false, 1000).is_due);
    schedule.has_fault = true;
    ck_assert_int_gt(step(false, 1000).next.ms, 1000);
    ck_assert_int_lt(step(false, 1000).next.ms, later_ms);
    ck_assert(step(true, later_ms).is_due);
}
END_TEST

/* The daemon used to abort here, because each search of the list took 100 kB. */
START_TEST(a_device_can_list_hundreds_of_nodes)
{
    static const char *const parameters[] = {"pcmk_host_list", "pcmk_host_map"};
    const struct mu_fence_way *ways;
    struct mu_text_buffer xml;
    struct mu_arena small;

    mu_text_buffer_init(&xml, &arena);
    mu_text_buffer_add(&xml,
                       "<configuration><crm_config/><nodes/><resources>"
                       "<primitive id='power' class='stonith' type='fence_dummy'>"
                       "<instance_attributes id='a'><nvpair id='p' name='%s' value='",
                       parameters[_i]);
    for (uint32_t id = 1; id <= NODES_COUNT; id++) {
        (void)mu_state_add_node(&state, id, mu_text_make(&arena, "worker%u", id));
        mu_text_buffer_add(&xml, "WORKER%u%s ", id, _i == 0 ? "" : ":a\\;b");
    }
    mu_text_buffer_add(&xml, "'/></instance_attributes></primitive></resources><constraints/>"
                             "</configuration>");
    ck_assert_int_eq(
        mu_state_set_config(&state, (struct mu_span){(unsigned char *)xml.data, xml.length}, NULL),
        0);
    mu_arena_init(&small, 4096);
    ck_assert_uint_eq(mu_fence_ways(&state, NODES_COUNT, &small, &ways), 1);
    ck_assert_str_eq(ways[0].port, _i == 0 ? "worker300" : "a;b");
    mu_arena_done(&small);
    ck_assert(step(true, 1000).is_due);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("fence_schedule");
    TCase *tcase = tcase_create("fence_schedule");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, devices_are_checked_at_the_interval_and_after_a_change);
    tcase_add_test(tcase, a_check_by_hand_is_repeated_if_its_change_is_undone);
    tcase_add_test(tcase, a_busy_cluster_is_checked_later_and_sooner_after_a_fault);
    tcase_add_loop_test(tcase, a_device_can_list_hundreds_of_nodes, 0, 2);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
