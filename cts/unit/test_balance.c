/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each condition of load balancing, the automatic steps, and the proposed utilization. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "cts/unit/balance_world.h"
#include "procedure/balance_needs.h"
#include "whatif/inject.h"

#define DUMMY " ocf:heartbeat:Dummy"

static struct world world;

/* On n1, web uses 40 % and may restart; db uses 45 % and may not. n3 is the idlest node. */
static void
setup(void)
{
    world_init(&world, 3);
    world_configure(&world, "primitive power stonith:fence_dummy\n"
                            "primitive web" DUMMY " meta balance=true\n"
                            "primitive db" DUMMY "\n"
                            "primitive ip" DUMMY "\n"
                            "rsc_defaults resource-stickiness=100\n"
                            "location l1 web 9: n1\nlocation l2 db 9: n1\nlocation l3 ip 9: n1\n");
    world_configure(&world, "delete l1 l2 l3");
    world_demand(&world, "web", 1600, 1000);
    world_demand(&world, "db", 1800, 1000);
    world.foreign[1].cpu_milli = 400;
}

static void
teardown(void)
{
    world_done(&world);
}

static const struct mu_balance *
decide(void)
{
    const struct mu_balance_input input = world_input(&world);

    return mu_balance_choose_moves(&world.arena, &input);
}

static const struct mu_balance_move *
assert_move(const char *members, const char *node)
{
    const struct mu_balance *balance = decide();

    ck_assert_msg(balance->moves_count == 1, "%u moves: %s", balance->moves_count,
                  balance->obstacles_count > 0 ? balance->obstacles[0].message : "");
    ck_assert_str_eq(mu_balance_format_members(&world.arena, &balance->moves[0]), members);
    ck_assert_str_eq(balance->moves[0].to.node, node);
    return &balance->moves[0];
}

static const struct mu_diagnostic *
assert_obstacle(enum mu_code condition)
{
    const struct mu_balance *balance = decide();

    ck_assert_uint_eq(balance->moves_count, 0);
    ck_assert_uint_gt(balance->obstacles_count, 0);
    ck_assert_msg(balance->obstacles[0].code == condition, "%s", balance->obstacles[0].message);
    ck_assert_ptr_nonnull(balance->obstacles[0].remedies.advice);
    return &balance->obstacles[0];
}

static struct mu_balance_step
step_after(int64_t wait_ms)
{
    struct mu_balance_input input;

    world.snapshot.now_ms += wait_ms;
    input = world_input(&world);
    return mu_balance_step(&world.arena, &input, 0);
}

START_TEST(one_move_to_the_idlest_node)
{
    const struct mu_balance_move *move = assert_move("web", "n3");

    ck_assert_int_eq(move->from.after, 45);
    ck_assert_int_eq(move->to.after, 40);
    ck_assert_int_eq(mu_balance_gain(move), 40);
    world_move(&world, move, "root");
    ck_assert_uint_eq(decide()->moves_count + decide()->obstacles_count, 0);
}
END_TEST

static const struct {
    const char *text;
    enum mu_code condition;
} refusals[] = {
    {"property balance=off", MU_CODE_DISABLED},
    {"property maintenance-mode=true", MU_CODE_MAINTENANCE},
    {"property balance-hold=11min", MU_CODE_HOLD},
    {"node 2: n2 attributes standby=on\nnode 3: n3 attributes maintenance=true", MU_CODE_NO_TARGET},
    {"location cli-prefer-web web inf: n1", MU_CODE_NOT_MOVABLE},
    {"rsc_defaults is-managed=false", MU_CODE_NOT_MOVABLE},
    {"colocation c inf: ip web", MU_CODE_NOT_ALLOWED},
    {"location l web rule -inf: #uname ne n1", MU_CODE_CONSTRAINT},
    {"order o Mandatory: web db", MU_CODE_SIDE_EFFECT},
    {"location l web 150: n1", MU_CODE_STICKINESS},
};

START_TEST(missing_conditions)
{
    world_configure(&world, refusals[_i].text);
    (void)assert_obstacle(refusals[_i].condition);
}
END_TEST

START_TEST(the_stickiness_remedy_works)
{
    world_configure(&world, "location l web 150: n1");
    world_configure(&world, assert_obstacle(MU_CODE_STICKINESS)->remedies.advice +
                                strlen("muster configure "));
    (void)assert_move("web", "n3");
}
END_TEST

/* Without stickiness, c can move, but a move of a would push b away. */
START_TEST(a_default_configuration_gets_a_remedy)
{
    teardown();
    world_init(&world, 2);
    world_configure(&world, "property stonith-enabled=false\nrsc_defaults balance=true\n"
                            "primitive a" DUMMY "\nprimitive b" DUMMY "\nprimitive c" DUMMY);
    world_demand(&world, "a", 1600, 100);
    world_demand(&world, "c", 1800, 100);
    (void)assert_move("c", "n2");
    world_configure(&world, "location l c -inf: n2");
    world_configure(&world, assert_obstacle(MU_CODE_STICKINESS)->remedies.advice +
                                strlen("muster configure "));
    world_move(&world, assert_move("a", "n2"), "root");
}
END_TEST

START_TEST(nothing_moves_in_a_troubled_cluster)
{
    const struct mu_snapshot healthy = world.snapshot;

    world.snapshot.is_quorate = false;
    (void)assert_obstacle(MU_CODE_QUORUM);
    world.snapshot = *mu_inject_resource_failed(&world.arena, &healthy, 0, "ip", false);
    (void)assert_obstacle(MU_CODE_BUSY);
    world_configure(&world, "property balance=suggest");
    world.snapshot.now_ms -= 1000;
    (void)assert_obstacle(MU_CODE_FAILURE);
    world.snapshot.now_ms += 1000;
    (void)assert_move("web", "n3");
}
END_TEST

START_TEST(unknown_load_is_no_target)
{
    world.is_unknown[2] = true;
    (void)assert_move("web", "n2");
    world.is_unknown[1] = true;
    ck_assert_str_eq(assert_obstacle(MU_CODE_NO_TARGET)->remedies.advice,
                     "if n2 runs release 0.2, upgrade it");
    ck_assert_str_eq(decide()->nodes[1].state, "reports no load");
}
END_TEST

START_TEST(the_remedy_for_a_missing_target_is_not_to_wait_in_vain)
{
    world.foreign[1].cpu_milli = 3900;
    world_configure(&world, "node 3: n3 attributes standby=on");
    ck_assert_str_eq(assert_obstacle(MU_CODE_NO_TARGET)->remedies.advice, "muster node online n3");
    ck_assert_str_eq(decide()->nodes[2].state, "standby");
    world_configure(&world, "node 3: n3 attributes standby=off maintenance=true");
    ck_assert_str_eq(assert_obstacle(MU_CODE_NO_TARGET)->remedies.advice, "muster node ready n3");
}
END_TEST

START_TEST(an_unclean_node_is_not_called_offline)
{
    world.snapshot = *mu_inject_node_lost(&world.arena, &world.snapshot, 2);
    ck_assert_str_eq(decide()->nodes[2].state, "unclean");
}
END_TEST

START_TEST(colocated_resources_move_together)
{
    world_configure(&world, "colocation c inf: web ip\nrsc_defaults allow-migrate=true");
    world_demand(&world, "db", 3200, 1000);
    world_demand(&world, "web", 150, 1000);
    world_demand(&world, "ip", 150, 0);
    ck_assert(assert_move("ip,web", "n3")->is_live);
}
END_TEST

START_TEST(the_target_needs_capacity)
{
    world.foreign[1].cpu_milli = 1600;
    world.foreign[2].memory_mib = 13500;
    (void)assert_obstacle(MU_CODE_CAPACITY);
}
END_TEST

START_TEST(a_saturated_node_hides_demand)
{
    world_demand(&world, "web", 3200, 1000);
    ck_assert_int_eq(decide()->nodes[0].percent[MU_BALANCE_CPU], 100);
    (void)assert_obstacle(MU_CODE_CAPACITY); /* The measured 64 % would fit. */
}
END_TEST

START_TEST(a_shortage_of_memory)
{
    world_demand(&world, "web", 100, 7000);
    world_demand(&world, "db", 100, 8500);
    ck_assert_int_eq(assert_move("web", "n2")->metric, MU_BALANCE_MEMORY);
}
END_TEST

START_TEST(jobs_are_no_overload)
{
    struct mu_balance_input input = world_input(&world);

    world.loads[2].cpu_used_milli = world.loads[2].cpu_jobs_milli = 4000;
    ck_assert_str_eq(mu_balance_choose_moves(&world.arena, &input)->moves[0].to.node, "n3");
}
END_TEST

/* ip may only run on n2 and n3, and never with web. With web on either, it has no spare node. */
START_TEST(the_tolerance_never_drops)
{
    world_configure(&world, "location l ip -inf: n1\ncolocation c -inf: ip web");
    (void)assert_obstacle(MU_CODE_TOLERANCE);
}
END_TEST

START_TEST(a_moved_resource_rests_and_does_not_return)
{
    world.is_unknown[1] = true;
    world_move(&world, assert_move("web", "n3"), "root");
    world_demand(&world, "db", 0, 0);
    world.foreign[2].cpu_milli = 1800;
    (void)assert_obstacle(MU_CODE_SETTLING);
    world.snapshot.now_ms += WORLD_HOLD_MS;
    ck_assert_ptr_nonnull(strstr(assert_obstacle(MU_CODE_RESTING)->message, "recently"));
    world.snapshot.now_ms += (int64_t)WORLD_HOLD_MS * MU_BALANCE_REST_HOLDS;
    ck_assert_ptr_nonnull(strstr(assert_obstacle(MU_CODE_RESTING)->message, "reverse"));
    world.snapshot.now_ms += (int64_t)WORLD_HOLD_MS * MU_BALANCE_DAY_HOLDS;
    (void)assert_move("web", "n1");
}
END_TEST

START_TEST(a_full_revision_log_does_not_end_the_rest)
{
    for (unsigned i = 0; i < MU_REVISIONS_COUNT_MAX; i++) {
        world_record(&world, "root", "something else");
    }
    (void)assert_obstacle(MU_CODE_RESTING);
    world.snapshot.now_ms += (int64_t)WORLD_HOLD_MS * MU_BALANCE_REST_HOLDS;
    (void)assert_move("web", "n3");
}
END_TEST

START_TEST(a_move_is_checked_again)
{
    const struct mu_balance_move *move = assert_move("web", "n3");
    const struct mu_balance_input input = world_input(&world);

    ck_assert_ptr_null(mu_balance_recheck_move(&world.arena, &input, move));
    world_configure(&world, "order o Mandatory: web db");
    ck_assert_int_eq(mu_balance_recheck_move(&world.arena, &input, move)->code,
                     MU_CODE_SIDE_EFFECT);
}
END_TEST

START_TEST(only_auto_moves_by_itself)
{
    ck_assert_int_eq(step_after(0).action, MU_BALANCE_WAIT);
    ck_assert_str_eq(step_after(0).text, "n1 is short of CPU; moving web to n3 would help");
    world_configure(&world, "property balance=off");
    ck_assert_ptr_null(step_after(0).text);
    world_configure(&world, "property balance=auto balance-paused-until=soon");
    ck_assert_int_eq(step_after(0).action, MU_BALANCE_WAIT);
    world_configure(&world, "property balance-paused-until=2020-01-01T00:00:00Z");
    ck_assert_str_eq(step_after(0).message,
                     "load balancing: move web from n1 (CPU 85%, expected 45%) to n3 (CPU 0%, "
                     "expected 40%) by stop and start");
}
END_TEST

START_TEST(automatic_moves_are_spaced_and_limited)
{
    const char *other = "load balancing: move x from n8 (CPU 85%, expected 45%) to n9 (CPU 0%, "
                        "expected 40%) by live migration";

    world_configure(&world, "property balance=auto");
    for (unsigned i = 0; i < 23; i++) {
        world_record(&world, "musterd", other);
        ck_assert_int_eq(step_after(WORLD_HOLD_MS - 1).action, MU_BALANCE_WAIT);
        ck_assert_int_eq(step_after(1).action, MU_BALANCE_MOVE);
    }
    world_record(&world, "musterd", other);
    ck_assert_int_eq(step_after((int64_t)WORLD_HOLD_MS * 120).action, MU_BALANCE_WAIT);
    ck_assert_int_eq(step_after(WORLD_HOLD_MS).action, MU_BALANCE_MOVE);
}
END_TEST

START_TEST(a_disappointing_move_pauses)
{
    struct mu_balance_step step;

    world_configure(&world, "property balance=auto");
    world_move(&world, step_after(0).move, "musterd");
    ck_assert_int_eq(step_after(WORLD_HOLD_MS).action, MU_BALANCE_WAIT);
    ck_assert_int_ne(step_after(0).reviewed_ms, 0);
    world.foreign[0].cpu_milli = 1000;
    step = step_after(0);
    ck_assert_int_eq(step.action, MU_BALANCE_PAUSE);
    ck_assert_int_eq(step.until_ms - world.snapshot.now_ms, (int64_t)24 * 3600 * 1000);
    world_record(&world, "musterd", step.message);
    ck_assert_int_eq(step_after(0).action, MU_BALANCE_WAIT); /* As after "resume". */
}
END_TEST

START_TEST(a_fencing_after_a_move_pauses)
{
    struct mu_balance_input input;

    world_configure(&world, "property balance=auto");
    world_move(&world, step_after(0).move, "musterd");
    ck_assert_int_eq(step_after(WORLD_HOLD_MS).action, MU_BALANCE_WAIT);
    input = world_input(&world);
    input.fencing = "node \"n1\" had to be fenced";
    ck_assert_int_eq(mu_balance_step(&world.arena, &input, 0).action, MU_BALANCE_PAUSE);
}
END_TEST

START_TEST(hidden_demand_that_is_served_counts_as_gain)
{
    world_configure(&world, "property balance=auto");
    world_demand(&world, "web", 4000, 1000);
    world_demand(&world, "db", 4000, 1000);
    world_move(&world, step_after(0).move, "musterd");
    ck_assert_int_eq(step_after(WORLD_HOLD_MS).action, MU_BALANCE_WAIT);
}
END_TEST

START_TEST(other_work_that_saturates_the_source_pauses)
{
    world_configure(&world, "property balance=auto");
    world.foreign[0].cpu_milli = 4000;
    world_move(&world, step_after(0).move, "musterd");
    ck_assert_int_eq(step_after(WORLD_HOLD_MS).action, MU_BALANCE_PAUSE);
}
END_TEST

START_TEST(needs_come_from_measurements)
{
    struct mu_balance_input input;
    struct mu_balance_needs needs;

    world.is_unknown[1] = true;
    world.capacity[2].cpu_milli = 300;
    input = world_input(&world);
    needs = mu_balance_needs(&world.arena, &world.snapshot, &input.loads);
    ck_assert_uint_eq(needs.count, 6);
    ck_assert_int_eq(needs.items[0].proposed[MU_BALANCE_CPU], 4);
    ck_assert_int_eq(needs.items[1].proposed[MU_BALANCE_MEMORY], MU_LOAD_UNKNOWN);
    ck_assert_int_eq(needs.items[2].proposed[MU_BALANCE_CPU], 1);
    ck_assert_str_eq(needs.items[3].name, "web");
    ck_assert_int_eq(needs.items[3].proposed[MU_BALANCE_CPU], 2);
    ck_assert_int_eq(needs.items[3].proposed[MU_BALANCE_MEMORY], 1000);
    ck_assert_int_eq(needs.items[3].observed_ms, WORLD_HOLD_MS);
    ck_assert_int_eq(needs.items[5].proposed[MU_BALANCE_CPU], 0);
    ck_assert(mu_balance_needs_lack_capacity(&needs, &needs.items[1], MU_BALANCE_MEMORY));
    ck_assert(!mu_balance_needs_lack_capacity(&needs, &needs.items[0], MU_BALANCE_MEMORY));
    needs.count = 3; /* Without the resources. */
    ck_assert(!mu_balance_needs_lack_capacity(&needs, &needs.items[1], MU_BALANCE_MEMORY));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("balance");
    TCase *all = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_set_timeout(all, 0);
    tcase_add_checked_fixture(all, setup, teardown);
    tcase_add_loop_test(all, missing_conditions, 0, sizeof(refusals) / sizeof(refusals[0]));
    tcase_add_test(all, one_move_to_the_idlest_node);
    tcase_add_test(all, the_stickiness_remedy_works);
    tcase_add_test(all, a_default_configuration_gets_a_remedy);
    tcase_add_test(all, nothing_moves_in_a_troubled_cluster);
    tcase_add_test(all, unknown_load_is_no_target);
    tcase_add_test(all, the_remedy_for_a_missing_target_is_not_to_wait_in_vain);
    tcase_add_test(all, an_unclean_node_is_not_called_offline);
    tcase_add_test(all, colocated_resources_move_together);
    tcase_add_test(all, the_target_needs_capacity);
    tcase_add_test(all, a_saturated_node_hides_demand);
    tcase_add_test(all, a_shortage_of_memory);
    tcase_add_test(all, jobs_are_no_overload);
    tcase_add_test(all, the_tolerance_never_drops);
    tcase_add_test(all, a_moved_resource_rests_and_does_not_return);
    tcase_add_test(all, a_full_revision_log_does_not_end_the_rest);
    tcase_add_test(all, a_move_is_checked_again);
    tcase_add_test(all, only_auto_moves_by_itself);
    tcase_add_test(all, automatic_moves_are_spaced_and_limited);
    tcase_add_test(all, a_fencing_after_a_move_pauses);
    tcase_add_test(all, a_disappointing_move_pauses);
    tcase_add_test(all, hidden_demand_that_is_served_counts_as_gain);
    tcase_add_test(all, other_work_that_saturates_the_source_pauses);
    tcase_add_test(all, needs_come_from_measurements);
    suite_add_tcase(suite, all);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
