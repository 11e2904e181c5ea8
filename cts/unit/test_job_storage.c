/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What batches of job entries cost a disk, counted in a simulated cluster: the whole job table
 * is written rarely, even by a node that the majority leaves behind. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "cts/sim/sim.h"
#include "procedure/drain_director.h"
#include "replica/state.h"

#define SECOND_US ((int64_t)1000000)

enum {
    NODES_COUNT = 3,
    SLOW = 1, /* Of equal disks, a cold start loads this node's. */
    JOBS_COUNT = 60,
    BATCHES_PER_TABLE = 32,
};

static const char config[] =
    "<configuration><crm_config><cluster_property_set id='o'>"
    "<nvpair id='f' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>"
    "<nodes/><resources/><constraints/></configuration>";

static struct mu_sim *sim;

static void
run_for(int64_t duration_us)
{
    mu_sim_run_until(sim, sim->world.now_us + duration_us);
    ck_assert_msg(!sim->is_failed, "%s", sim->failure);
}

static void
power_on(void)
{
    for (uint32_t node = 1; node <= NODES_COUNT; node++) {
        mu_sim_node_power_on(sim, node);
    }
    run_for(60 * SECOND_US);
}

static void
setup(void)
{
    sim = calloc(1, sizeof(*sim));
    mu_assert(sim);
    sim->options = (struct mu_sim_options){
        .nodes_count = NODES_COUNT, .ring = {.detect_us_min = 300000, .detect_us_max = 300000}};
    mu_sim_init(sim);
    power_on();
    mu_sim_client_configure(sim, 1,
                            (struct mu_span){(const unsigned char *)config, strlen(config)});
    run_for(10 * SECOND_US);
}

static void
teardown(void)
{
    mu_sim_done(sim);
    free(sim);
}

static const struct mu_jobs *
table_of(uint32_t node)
{
    return &mu_core_get_state(sim->nodes[node].core)->jobs;
}

/* Each job is one batch, and is followed by a pause. */
static void
submit(uint32_t count, int64_t pause_us)
{
    const struct mu_job_entry entry = {
        .type = MU_JOB_ENTRY_SUBMIT,
        .job = {.name = "held", .user = "root", .series = "", .parts = 1, .is_held = true}};

    for (uint32_t i = 0; i < count; i++) {
        const struct mu_sim_job *job = mu_sim_job_ask(sim, 2, &entry);

        run_for(pause_us);
        ck_assert_uint_ne(job->id, 0);
    }
}

/* The others commit many batches while the slow node stores one. */
static void
submit_beside_slow_disk(uint32_t count)
{
    sim->nodes[SLOW].disk.slow_until_us = INT64_MAX;
    submit(count, SECOND_US / 5);
    sim->nodes[SLOW].disk.slow_until_us = 0;
    run_for(30 * SECOND_US);
}

START_TEST(no_node_writes_the_table_for_a_batch)
{
    submit_beside_slow_disk(JOBS_COUNT);
    ck_assert_uint_eq(table_of(SLOW)->decided, JOBS_COUNT);
    for (uint32_t node = 1; node <= NODES_COUNT; node++) {
        ck_assert_uint_le(sim->nodes[node].disk.configs_count, 1 + JOBS_COUNT / BATCHES_PER_TABLE);
    }
}
END_TEST

START_TEST(cold_start_finds_the_batches_that_were_stored_late)
{
    struct mu_digest before;

    submit_beside_slow_disk(JOBS_COUNT / 2);
    ck_assert_uint_eq(sim->nodes[SLOW].disk.configs_count, 1);
    ck_assert_uint_lt(sim->nodes[SLOW].disk.steps_count, JOBS_COUNT / 2);
    before = mu_job_table_digest(table_of(SLOW), &sim->world.arena);
    for (uint32_t node = 1; node <= NODES_COUNT; node++) {
        mu_sim_node_power_off(sim, node);
    }
    run_for(10 * SECOND_US);
    power_on();
    ck_assert_uint_eq(table_of(SLOW)->jobs_count, JOBS_COUNT / 2);
    ck_assert(mu_digest_is_equal(before, mu_job_table_digest(table_of(SLOW), &sim->world.arena)));
    ck_assert_uint_eq(sim->nodes[SLOW].disk.configs_count, 1); /* It had everything. */
}
END_TEST

static bool
has_step_with(const struct mu_sim_disk *disk, struct mu_span bytes)
{
    return MU_ANY(step, disk->steps, disk->steps_count,
                  memmem(step->bytes.data, step->bytes.size, bytes.data, bytes.size));
}

/* Release 0.4 would skip such a step, and start the cluster with a different job table. */
START_TEST(drain_is_never_stored_as_a_step)
{
    const struct mu_job_entry entry = mu_procedure_make_entry(
        mu_drain_director_make_start(
            mu_core_get_state(sim->nodes[2].core),
            (struct mu_drain_record){.owner = 1, .node = "n3", .user = "root", .message = ""}),
        &sim->world.arena);

    /* The slow node stores the drain with the batches that it has missed. */
    sim->nodes[SLOW].disk.slow_until_us = INT64_MAX;
    submit(2, SECOND_US / 5);
    mu_sim_procedure_submit(sim, 2, &entry);
    submit_beside_slow_disk(2);
    for (uint32_t node = 1; node <= NODES_COUNT; node++) {
        const struct mu_sim_disk *disk = &sim->nodes[node].disk;

        ck_assert_uint_eq(table_of(node)->procedures.drains_count, 1);
        ck_assert_uint_gt(disk->steps_count, 0);
        ck_assert(!has_step_with(disk, entry.update));
    }
}
END_TEST

START_TEST(series_with_only_manual_runs_is_forgotten)
{
    const struct mu_job_entry entry = {.type = MU_JOB_ENTRY_SUBMIT,
                                       .job = {.name = "now",
                                               .user = "root",
                                               .series = "removed",
                                               .parts = 1,
                                               .has_options = true,
                                               .is_manual = true}};

    (void)mu_sim_job_ask(sim, 2, &entry);
    run_for(30 * SECOND_US);
    ck_assert_uint_eq(table_of(SLOW)->jobs_count, 1);
    ck_assert_uint_eq(table_of(SLOW)->series_count, 0);
}
END_TEST

START_TEST(result_that_is_stored_late_keeps_its_time)
{
    const struct mu_job_entry entry = {
        .type = MU_JOB_ENTRY_SUBMIT,
        .job = {.name = "late", .user = "root", .series = "", .node = "n2", .parts = 1}};
    int64_t outage_end_ms;

    (void)mu_sim_job_ask(sim, 2, &entry);
    while (sim->jobs.runs_count == 0) {
        run_for(1000);
    }
    mu_sim_node_power_off(sim, 1);
    mu_sim_node_power_off(sim, 3);
    run_for(100 * SECOND_US);
    ck_assert(mu_core_has_run_ended(sim->nodes[2].core, &table_of(2)->runs[0]));
    outage_end_ms = mu_core_get_state(sim->nodes[2].core)->wall_ms;
    mu_sim_node_power_on(sim, 1);
    run_for(60 * SECOND_US);
    ck_assert_uint_gt(table_of(2)->ends_count, 0);
    ck_assert_int_lt(table_of(2)->ends[0].ended_ms, outage_end_ms - 60000);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("job_storage");
    TCase *tcase = tcase_create("all");
    SRunner *runner;
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 120);
    tcase_add_test(tcase, no_node_writes_the_table_for_a_batch);
    tcase_add_test(tcase, cold_start_finds_the_batches_that_were_stored_late);
    tcase_add_test(tcase, drain_is_never_stored_as_a_step);
    tcase_add_test(tcase, series_with_only_manual_runs_is_forgotten);
    tcase_add_test(tcase, result_that_is_stored_late_keeps_its_time);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
