/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which task starts where, and why the others wait. */

#include <check.h>
#include <stdlib.h>

#include "cts/unit/pick_world.h"
#include "job/prefetch.h"

static uint64_t
submit_plain(const char *user, uint32_t tasks)
{
    return world_submit(world_job(user, tasks));
}

static uint64_t
submit_need(const char *user, uint32_t tasks, const char *name, int32_t amount)
{
    struct mu_job job = world_job(user, tasks);

    world_add_need(&job, name, amount);
    return world_submit(job);
}

static uint64_t
submit_on(const char *node, uint32_t tasks)
{
    struct mu_job job = world_job("ann", tasks);

    job.node = node;
    return world_submit(job);
}

static uint64_t
submit_priority(const char *user, uint32_t tasks, int32_t priority)
{
    struct mu_job job = world_job(user, tasks);

    job.priority = priority;
    return world_submit(job);
}

static uint64_t
submit_schedule(void)
{
    struct mu_job job = world_job("root", 1);

    job.series = "backup";
    return world_submit(job);
}

START_TEST(nodes_are_filled_to_their_capacity)
{
    for (int32_t cpus = 4; cpus <= 16; cpus *= 2) {
        world_add_node(cpus);
    }
    (void)submit_plain("ann", 100);
    ck_assert_uint_eq(world_pick(), 28);
    ck_assert_uint_eq(world.entries[0].node_id, 3);
    ck_assert_uint_eq(world_count_on(1), 4);
    ck_assert_uint_eq(world_count_on(3), 16);
    ck_assert_uint_eq(world_pick(), 0);
}
END_TEST

START_TEST(resources_evict_the_lowest_priority)
{
    uint64_t low = submit_plain("ann", 2);
    uint64_t run;

    world_add_node(4);
    (void)world_pick();
    run = world.jobs.runs[1].number;
    (void)submit_priority("root", 2, 5);
    (void)world_pick();
    world.rooms[0][0].left = 3;
    ck_assert_uint_eq(world_pick(), 1);
    ck_assert_int_eq(world.entries[0].type, MU_JOB_ENTRY_STOP);
    ck_assert_uint_eq(world.entries[0].number, run);
    ck_assert_uint_eq(world_pick(), 0);
    world_end(run, MU_JOB_STOPPED, 15);
    ck_assert_uint_eq(mu_job_count_waiting_tasks(world_find(low)), 1);
}
END_TEST

START_TEST(measurements_evict_nothing)
{
    struct mu_load *load = world_add_measured_node(4000, 0);

    (void)submit_need("ann", 4, "memory", 200);
    ck_assert_uint_eq(world_pick(), 4);
    load->memory_available_mib = 0;
    world.rooms[0][0].capacity = world.rooms[0][0].left = 1;
    ck_assert_uint_eq(world_pick(), 0);
}
END_TEST

START_TEST(the_node_with_most_spare_cpu_is_first)
{
    (void)world_add_measured_node(8000, 6000);
    (void)world_add_measured_node(4000, 100);
    (void)world_add_measured_node(1000, 0);
    (void)submit_plain("ann", 1);
    ck_assert_uint_eq(world_pick(), 1);
    ck_assert_uint_eq(world.entries[0].node_id, 2);
}
END_TEST

START_TEST(a_saturated_node_is_passed_over_for_a_while)
{
    uint64_t id = submit_plain("ann", 10);

    (void)world_add_measured_node(1000, 990);
    (void)world_add_measured_node(1000, 0);
    for (int i = 0; i < 4; i++) {
        ck_assert_uint_eq(world_pick(), 1);
        ck_assert_uint_eq(world.entries[0].node_id, 2);
        world.scene.wall_ms += 15000;
        ck_assert_str_eq(world_why(id), "waiting up to 20 s for a faster node: node1 is "
                                        "overloaded by other work");
        world_finish(id, 1);
    }
    ck_assert_uint_eq(world_pick(), 1);
    world.scene.wall_ms += 20000;
    ck_assert_uint_eq(world_pick(), 1);
    ck_assert_uint_eq(world.entries[0].node_id, 1);
}
END_TEST

START_TEST(load_delays_no_job_without_a_better_node)
{
    (void)world_add_measured_node(2000, 2000);
    (void)world_add_measured_node(1000, 0);
    (void)submit_on("node1", 1);
    ck_assert_uint_eq(world_pick(), 1);
    world.loads[1].cpu_used_milli = 1000;
    (void)submit_plain("ann", 2);
    ck_assert_uint_eq(world_pick(), 2);
}
END_TEST

START_TEST(memory_in_use_is_not_free)
{
    struct mu_load *load = world_add_measured_node(8000, 0);
    uint64_t id = submit_need("ann", 5, "memory", 200);
    const struct mu_load_job usage = {.id = id, .memory_mib = 400};

    load->memory_available_mib = 500;
    ck_assert_uint_eq(world_pick(), 2);
    ck_assert_uint_eq(world_pick(), 0); /* They have not allocated it yet. */
    load->jobs = &usage;
    load->jobs_count = 1;
    load->memory_jobs_mib = 400;
    load->memory_available_mib = 300; /* Other work has freed 200. */
    ck_assert_uint_eq(world_pick(), 1);
    ck_assert_str_eq(world_why(id), "needs memory=200, but at most 100 is free (on node1); "
                                    "capacity on node1 is being reserved for it");
    ck_assert_str_eq(world_why(submit_need("ann", 1, "memory", 900)),
                     "needs memory=900, but at most 100 is free (on node1); resources or other "
                     "processes use too much of it");
}
END_TEST

START_TEST(a_need_for_measured_memory_takes_a_cpu)
{
    (void)world_add_measured_node(2000, 0);
    (void)submit_need("ann", 100, "memory", 1);
    ck_assert_uint_eq(world_pick(), 2);
}
END_TEST

/* Lets the tasks of 'id' that can start succeed at once, and picks again. */
static uint32_t
pick_after_short_tasks(uint64_t id)
{
    world_finish(id, world_pick());
    return world_pick();
}

START_TEST(short_tasks_get_extra_slots)
{
    uint64_t id = submit_plain("ann", 100);
    uint64_t other;

    (void)world_add_measured_node(2000, 0);
    world_add_node(2);
    ck_assert_uint_eq(pick_after_short_tasks(id), 8);
    ck_assert_uint_eq(world_count_on(2), 2);
    ck_assert_uint_eq(world_pick(), 0);
    world_finish(id, 8);
    other = submit_plain("bob", 1);
    (void)world_pick();
    ck_assert_uint_eq(world_find(other)->running, 1);
}
END_TEST

/* All runs of the table belong to 'node'. */
static struct mu_job_prefetch
prefetch_find(struct mu_job_prefetch_node node)
{
    uint64_t numbers[64];

    ck_assert_uint_le(world.jobs.runs_count, 64);
    for (uint32_t i = 0; i < world.jobs.runs_count; i++) {
        numbers[node.runs_count++] = world.jobs.runs[i].number;
    }
    node.runs = numbers;
    return mu_job_prefetch_find_runs(&world.jobs, &node);
}

START_TEST(the_stock_of_tasks_follows_the_recent_rate)
{
    uint64_t id = submit_plain("ann", 10000);
    struct mu_job_prefetch_node node = {.cpus = 2};
    uint32_t granted = 0;

    (void)world_add_measured_node(2000, 0);
    for (int round = 0; round < 30; round++) {
        world_finish(id, granted);
        granted = world_pick();
    }
    ck_assert_uint_eq(granted, 2 + 48);
    ck_assert_uint_eq(prefetch_find(node).surplus, world.jobs.runs[2 + MU_JOB_PREFETCH_MIN].number);
    world_finish(id, granted);
    world.scene.wall_ms += 2000;
    ck_assert_uint_eq(world_pick(), 2 + MU_JOB_PREFETCH_MIN);
    ck_assert_uint_eq(prefetch_find(node).surplus, 0);
}
END_TEST

START_TEST(extra_slots_need_memory_and_a_plain_job)
{
    struct mu_load *load = world_add_measured_node(2000, 0);
    struct mu_job job = world_job("ann", 100);

    if (_i == 0) {
        load->memory_jobs_mib = 400;
    } else if (_i == 1) {
        job.is_once = true;
    } else {
        world_add_need(&job, "cpu", 1);
        job.has_options = job.is_cpu_declared = true;
    }
    ck_assert_uint_eq(pick_after_short_tasks(world_submit(job)), 2);
}
END_TEST

START_TEST(a_node_starts_extra_tasks_when_a_cpu_is_free)
{
    uint64_t id = submit_plain("ann", 100);
    struct mu_job_prefetch_node node = {.cpus = 2};
    struct mu_job_prefetch prefetch;
    uint64_t first;

    (void)world_add_measured_node(2000, 0);
    ck_assert_uint_eq(pick_after_short_tasks(id), 6);
    first = world.jobs.runs[0].number;
    prefetch = prefetch_find(node);
    ck_assert_uint_eq(prefetch.first, first + 2);
    ck_assert_uint_eq(prefetch.count, 4);
    node.started = first + 1;
    node.finished = &first;
    node.finished_count = 1;
    ck_assert_uint_eq(prefetch_find(node).first, first + 3);
    node.cpus = 0;
    ck_assert_uint_eq(prefetch_find(node).count, 0);
    node.cpus = 2;
    (void)submit_need("bob", 1, "cpu", 0); /* It must not wait behind them. */
    ck_assert_uint_eq(world_pick(), 1);
    ck_assert_uint_eq(prefetch_find(node).count, 0);
}
END_TEST

START_TEST(the_last_short_tasks_avoid_a_slow_node)
{
    uint64_t id = submit_plain("ann", 5);

    (void)world_add_measured_node(100, 0);
    (void)world_add_measured_node(1000, 0);
    ck_assert_uint_gt(pick_after_short_tasks(id), 0);
    ck_assert_uint_eq(world_count_on(1), 0);
}
END_TEST

START_TEST(a_schedule_is_first)
{
    uint64_t bulk = submit_priority("root", 100, 1000);
    uint64_t id;

    world_add_node(2);
    (void)world_pick();
    id = submit_schedule();
    ck_assert_str_eq(world_why(bulk), "needs cpu=1, but at most 0 is free (on node1); job 2 is "
                                      "ahead (from a schedule)");
    world_finish(bulk, 1);
    ck_assert_uint_eq(world_pick(), 1);
    ck_assert_uint_eq(world.entries[0].id, id);
}
END_TEST

START_TEST(schedules_do_not_wait_for_long_tasks)
{
    world_add_node(1);
    (void)submit_plain("ann", 100);
    (void)world_pick();
    for (int i = 0; i < 10; i++) {
        (void)submit_schedule();
    }
    world.scene.wall_ms += 9999;
    ck_assert_uint_eq(world_pick(), 0);
    world.scene.wall_ms++;
    ck_assert_uint_eq(world_pick(), 3);
    ck_assert_uint_eq(world_pick(), 0); /* And no task is stopped for them. */
}
END_TEST

START_TEST(users_get_equal_shares)
{
    uint64_t ann = submit_plain("ann", 1000);
    uint64_t bob;

    world_add_node(8);
    (void)world_pick();
    bob = submit_plain("bob", 1000);
    world_finish(ann, 3);
    (void)world_pick();
    ck_assert_uint_eq(world_find(bob)->running, 3);
    world_finish(ann, 4);
    (void)world_pick();
    ck_assert_uint_eq(world_find(bob)->running, 4);
    ck_assert_uint_eq(world_find(ann)->running, 4);
}
END_TEST

START_TEST(one_job_passes_the_backlog_of_another_user)
{
    uint64_t id;

    world_add_node(1);
    for (int32_t i = 0; i < 300; i++) {
        struct mu_job job = world_job("ann", 1);

        world_add_need(&job, "cpu", 1);
        world_add_need(&job, "memory", i + 1);
        (void)world_submit(job);
    }
    (void)world_pick();
    world.scene.wall_ms += 2 * world.scene.aging_ms;
    id = submit_plain("bob", 1);
    world_finish(1, 1);
    ck_assert_uint_eq(world_pick(), 1);
    ck_assert_uint_eq(world.entries[0].id, id);
}
END_TEST

START_TEST(a_raised_priority_orders_only_the_own_jobs)
{
    uint64_t bob = submit_plain("bob", 100);

    world_add_node(1);
    for (int32_t priority = 0; priority < 5; priority++) {
        (void)submit_priority("ann", 1, priority);
    }
    for (uint64_t turn = 0; turn < 8; turn++) {
        ck_assert_uint_eq(world_pick(), 1);
        ck_assert_uint_eq(world.entries[0].id, turn % 2 ? 6 - turn / 2 : bob);
        world_finish(world.entries[0].id, 1);
    }
}
END_TEST

START_TEST(a_raised_priority_protects_only_from_the_own_jobs)
{
    uint64_t low = submit_plain(_i == 0 ? "ann" : "bob", 1);
    uint64_t high;

    world_add_node(2);
    (void)world_pick();
    high = submit_priority("ann", 1, 1000);
    (void)world_pick();
    world.rooms[0][0].left = 1;
    ck_assert_uint_eq(world_pick(), 1);
    ck_assert_uint_eq(mu_job_table_find_run(&world.jobs, world.entries[0].number)->job,
                      _i == 0 ? low : high);
}
END_TEST

START_TEST(many_priorities_do_not_multiply_aging)
{
    uint64_t id;

    world_add_node(4);
    for (int32_t priority = -1; priority > -10; priority--) {
        (void)submit_priority("ann", 1, priority);
    }
    world.scene.wall_ms += world.scene.aging_ms;
    id = submit_plain("bob", 10);
    ck_assert_uint_eq(world_pick(), 4);
    ck_assert_uint_eq(world_find(id)->running, 3);
}
END_TEST

START_TEST(a_user_has_a_limit)
{
    uint64_t id = submit_plain("root", 10);

    world_add_node(8);
    world.scene.user_limit = 2;
    (void)submit_plain("bob", 10);
    (void)submit_schedule();
    ck_assert_uint_eq(world_pick(), 5);
    ck_assert_str_eq(world_why(id), "user \"root\" has reached job-user-limit (2 running tasks)");
}
END_TEST

START_TEST(a_reservation_counts_for_the_limits)
{
    struct mu_job job = world_job("ann", 1);
    uint64_t other = submit_plain("bob", 1);
    uint64_t wide;

    world_add_node(2);
    (void)world_pick();
    world_add_node(1);
    world.scene.user_limit = _i == 0;
    world.queue.at_once = _i == 1;
    job.queue = "night";
    world_add_need(&job, "cpu", 2);
    wide = world_submit(job);
    job.needs_count = 0;
    ck_assert_str_eq(world_why(world_submit(job)),
                     _i == 0 ? "user \"ann\" has reached job-user-limit (1 running tasks, counting "
                               "reservations)"
                             : "queue night has reached its limit of running tasks, counting "
                               "reservations");
    ck_assert_uint_eq(world_pick(), 0);
    world_finish(other, 1);
    ck_assert_uint_eq(world_pick(), 1);
    ck_assert_uint_eq(world.entries[0].id, wide);
}
END_TEST

START_TEST(tasks_without_needs_leave_rows_for_others)
{
    world_add_node(1);
    world.pick_max = MU_JOB_RUNS_MAX;
    (void)submit_need("ann", MU_JOB_PARTS_MAX, "cpu", 0);
    ck_assert_uint_eq(world_pick(), MU_JOB_RUNS_MAX / 2);
    (void)submit_plain("bob", 1);
    ck_assert_uint_eq(world_pick(), 1);
}
END_TEST

START_TEST(a_low_priority_gets_one_slot_in_the_end)
{
    uint64_t low = submit_priority("ann", 100, -5);
    uint64_t high = submit_priority("root", 100, 5);

    world_add_node(4);
    (void)world_pick();
    ck_assert_str_eq(world_why(low), "needs cpu=1, but at most 0 is free (on node1); job 2 is "
                                     "ahead (higher priority)");
    world.scene.wall_ms += world.scene.aging_ms;
    world_finish(high, 4);
    (void)world_pick();
    ck_assert_uint_eq(world_find(low)->running, 1);
    world.scene.wall_ms += 2 * world.scene.aging_ms;
    world_finish(high, 3);
    (void)world_pick();
    ck_assert_uint_eq(world_find(low)->running, 1);
}
END_TEST

START_TEST(wide_jobs_share_one_reservation)
{
    uint64_t first = submit_plain("ann", 8);
    uint64_t small;

    world_add_node(4);
    world_add_node(4);
    (void)world_pick();
    (void)submit_need("ann", 1, "cpu", 4);
    (void)submit_need("ann", 1, "cpu", 4);
    world_finish(first, 4);
    small = submit_plain("ann", 100);
    ck_assert_uint_eq(world_pick(), 2);
    ck_assert_str_eq(world_why(2), "needs cpu=4, but at most 2 is free (on node1); capacity on "
                                   "node1 is being reserved for it");
    ck_assert_str_eq(world_why(small), "the free capacity of node1 is reserved for job 2 (older)");
    world_finish(first, 4);
    (void)world_pick();
    ck_assert_uint_eq(world_find(2)->running, 1);
}
END_TEST

START_TEST(a_reservation_avoids_a_long_task)
{
    uint64_t small;

    world_add_node(4);
    world_add_node(4);
    (void)submit_on("node1", 1);
    (void)world_pick();
    world.scene.wall_ms += 60000;
    (void)submit_on("node2", 3);
    (void)world_pick();
    (void)submit_need("ann", 1, "cpu", 4);
    small = submit_plain("ann", 100);
    ck_assert_uint_eq(world_pick(), 3);
    ck_assert_str_eq(world_why(small), "the free capacity of node2 is reserved for job 3 (older)");
}
END_TEST

/* With tasks of an hour, a node is not idle for the first hour, and the job starts by the third. */
START_TEST(no_node_stays_idle_behind_a_long_task)
{
    uint64_t small;
    uint64_t wide;

    world_add_node(2);
    (void)submit_plain("ann", 1);
    (void)world_pick();
    wide = submit_need("ann", 1, "cpu", 2);
    small = submit_plain("ann", 100);
    for (int minute = 0; world_find(wide)->running == 0; minute++) {
        ck_assert_int_le(minute, 180);
        ck_assert(minute != 20 || world_find(small)->running == 0);
        ck_assert(minute != 25 || world_find(small)->running == 1);
        if (world.scene.wall_ms - world.jobs.runs[0].granted_ms >= 3600000) {
            world_end(world.jobs.runs[0].number, MU_JOB_EXITED, 0);
        }
        (void)world_pick();
        world.scene.wall_ms += 60000;
    }
}
END_TEST

START_TEST(a_job_that_cannot_fit_reserves_nothing)
{
    world_add_node(4);
    world_add_node(8);
    world_add_node(16);
    world.rooms[1][0].left = 4;
    world.nodes[2].obstacle = "node is in standby";
    ck_assert_str_eq(world_why(submit_need("ann", 1, "cpu", 8)),
                     "needs cpu=8, but at most 4 is free (on node1); resources or other "
                     "processes use too much of it");
    ck_assert_str_eq(world_why(submit_need("ann", 1, "cpu", 16)),
                     "needs cpu=16, but at most 4 is free (on node1); node3: node is in standby");
    ck_assert_str_eq(world_why(submit_need("ann", 1, "cpu", 17)),
                     "needs cpu=17, but at most 4 is free (on node1); it can never start, because "
                     "no eligible node is large enough; run \"muster job cancel 3\"");
    (void)submit_plain("ann", 100);
    ck_assert_uint_eq(world_pick(), 8);
}
END_TEST

START_TEST(expired_jobs_delay_no_grant)
{
    struct mu_job job = world_job("ann", 1);
    uint64_t id;

    world_add_node(1);
    job.begin_by_ms = world.scene.wall_ms + 1;
    for (int i = 0; i < 600; i++) {
        (void)world_submit(job);
    }
    id = submit_plain("bob", 1);
    world.scene.wall_ms++;
    world.scene.table_lag_ms = 1;
    ck_assert_uint_eq(world_pick(), 1);
    world_finish(id, 1);
    id = submit_plain("bob", 1);
    world.scene.table_lag_ms = 0;
    ck_assert_uint_le(world_pick(), world.pick_max);
    ck_assert_uint_eq(world_find(id)->running, 1);
    while (world_pick() > 0) {
    }
    ck_assert_uint_eq(world.jobs.totals.open, 1);
}
END_TEST

START_TEST(reasons_name_the_obstacle)
{
    struct mu_job job = world_job("ann", 3);
    uint64_t id;

    world_add_node(4);
    world_add_node(4);
    world.nodes[1].obstacle = "node is in standby";
    ck_assert_str_eq(world_why(submit_need("ann", 1, "licence", 64)),
                     "needs licence=64, but no node defines this capacity; run \"muster node "
                     "utilization node1 set licence AMOUNT\"");
    ck_assert_str_eq(world_why(submit_on("node2", 1)), "node2: node is in standby");
    ck_assert_str_eq(world_why(submit_on("node9", 1)), "node \"node9\" not found");
    job.resource = "db";
    ck_assert_str_eq(world_why(world_submit(job)), "db is not active");
    job.is_held = true;
    ck_assert_str_eq(world_why(world_submit(job)),
                     "held; run \"muster job release 5\" to release it");
    job = world_job("ann", 3);
    job.queue = "night";
    id = world_submit(job);
    ck_assert_str_eq(world_why(id), "about to start");
    world.queue.at_once = 2;
    ck_assert_uint_eq(world_pick(), 2);
    ck_assert_str_eq(world_why(id), "queue night has reached its limit of running tasks");
    world.nodes[0].is_memory_automatic = true;
    world.nodes[0].rooms_count = 1;
    ck_assert_str_eq(world_why(submit_need("ann", 1, "memory", 5)),
                     "needs memory=5, but no node has reported its memory yet; run \"muster node "
                     "utilization node1 set memory AMOUNT\"");
}
END_TEST

START_TEST(a_failed_dependency_has_a_way_out)
{
    struct mu_job job = world_job("ann", 1);

    world_add_node(1);
    job.after[0] = submit_plain("ann", 1);
    job.after_count = 1;
    ck_assert_str_eq(world_why(world_submit(job)), "waiting for job 1");
    ck_assert_uint_eq(world_pick(), 1);
    world_end(world.jobs.runs[0].number, MU_JOB_EXITED, 1);
    ck_assert_str_eq(world_why(2), "job 1 has not succeeded; run \"muster job retry 1\" or "
                                   "\"muster job cancel 2\"");
}
END_TEST

static void
placement_add(TCase *tcase)
{
    tcase_add_test(tcase, nodes_are_filled_to_their_capacity);
    tcase_add_test(tcase, resources_evict_the_lowest_priority);
    tcase_add_test(tcase, measurements_evict_nothing);
    tcase_add_test(tcase, the_node_with_most_spare_cpu_is_first);
    tcase_add_test(tcase, a_saturated_node_is_passed_over_for_a_while);
    tcase_add_test(tcase, load_delays_no_job_without_a_better_node);
    tcase_add_test(tcase, memory_in_use_is_not_free);
    tcase_add_test(tcase, a_need_for_measured_memory_takes_a_cpu);
    tcase_add_test(tcase, short_tasks_get_extra_slots);
    tcase_add_test(tcase, the_stock_of_tasks_follows_the_recent_rate);
    tcase_add_loop_test(tcase, extra_slots_need_memory_and_a_plain_job, 0, 3);
    tcase_add_test(tcase, a_node_starts_extra_tasks_when_a_cpu_is_free);
    tcase_add_test(tcase, the_last_short_tasks_avoid_a_slow_node);
}

int
main(void)
{
    Suite *suite = suite_create("job_pick");
    TCase *tcase = tcase_create("job_pick");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, world_setup, world_teardown);
    tcase_set_timeout(tcase, 120);
    placement_add(tcase);
    tcase_add_test(tcase, a_schedule_is_first);
    tcase_add_test(tcase, schedules_do_not_wait_for_long_tasks);
    tcase_add_test(tcase, users_get_equal_shares);
    tcase_add_test(tcase, one_job_passes_the_backlog_of_another_user);
    tcase_add_test(tcase, a_raised_priority_orders_only_the_own_jobs);
    tcase_add_loop_test(tcase, a_raised_priority_protects_only_from_the_own_jobs, 0, 2);
    tcase_add_test(tcase, many_priorities_do_not_multiply_aging);
    tcase_add_test(tcase, a_user_has_a_limit);
    tcase_add_loop_test(tcase, a_reservation_counts_for_the_limits, 0, 2);
    tcase_add_test(tcase, tasks_without_needs_leave_rows_for_others);
    tcase_add_test(tcase, a_low_priority_gets_one_slot_in_the_end);
    tcase_add_test(tcase, wide_jobs_share_one_reservation);
    tcase_add_test(tcase, a_reservation_avoids_a_long_task);
    tcase_add_test(tcase, no_node_stays_idle_behind_a_long_task);
    tcase_add_test(tcase, a_job_that_cannot_fit_reserves_nothing);
    tcase_add_test(tcase, expired_jobs_delay_no_grant);
    tcase_add_test(tcase, reasons_name_the_obstacle);
    tcase_add_test(tcase, a_failed_dependency_has_a_way_out);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
