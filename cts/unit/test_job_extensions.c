/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The extensions of job/job.h: wide jobs, maps, the choice of nodes, and their downgrade.
 *
 * After each step of a test of the table, the table is replaced by its decoded encoding. */

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/prng.h"
#include "base/text.h"
#include "cts/unit/pick_world.h"
#include "job/dispatch.h"
#include "job/downgrade.h"
#include "job/placeholder.h"

enum { TICK_MS = 1000, AGING_MS = 30000, ALL_NODES = 15 };

/* ---- The table ----------------------------------------------------------------------- */

static void
table_reload(void)
{
    const struct mu_digest before = mu_job_table_digest(&world.jobs, &world.scratch);
    struct mu_writer writer;
    struct mu_reader reader;
    struct mu_archive out = {.writer = &writer};
    struct mu_archive in = {.reader = &reader, .arena = &world.arena};
    struct mu_digest after;

    mu_writer_init(&writer, &world.arena);
    mu_job_table_visit(&out, &world.jobs);
    mu_job_table_visit_refusing_nodes(&out, &world.jobs);
    mu_reader_init(&reader, (struct mu_span){writer.data, writer.size});
    mu_job_table_init(&world.jobs);
    mu_job_table_visit(&in, &world.jobs);
    mu_job_table_visit_refusing_nodes(&in, &world.jobs);
    ck_assert(mu_reader_is_done(&reader));
    after = mu_job_table_digest(&world.jobs, &world.scratch);
    ck_assert(before.high == after.high && before.low == after.low);
}

static struct mu_job_answer
apply(struct mu_job_entry entry)
{
    struct mu_writer writer;
    struct mu_reader reader;
    struct mu_job_entry decoded = {0};
    struct mu_job_answer answer;

    entry.user = "root";
    entry.wall_ms = world.scene.wall_ms;
    mu_writer_init(&writer, &world.arena);
    mu_job_entry_visit(&(struct mu_archive){.writer = &writer}, &entry);
    mu_reader_init(&reader, (struct mu_span){writer.data, writer.size});
    mu_job_entry_visit(&(struct mu_archive){.reader = &reader, .arena = &world.arena}, &decoded);
    ck_assert(mu_reader_is_done(&reader));
    answer = mu_job_table_apply(&world.jobs, &world.arena, &world.scratch, 1, &decoded);
    table_reload();
    return answer;
}

static struct mu_job_answer
submit(struct mu_job job)
{
    return apply((struct mu_job_entry){.type = MU_JOB_ENTRY_SUBMIT, .job = job});
}

static struct mu_job
job_make(enum mu_job_kind kind, uint32_t parts)
{
    struct mu_job job = world_job("ann", parts);

    job.kind = kind;
    job.has_options = true;
    return job;
}

static void
nodes_add(uint32_t count, int32_t cpus)
{
    for (uint32_t i = 0; i < count; i++) {
        world_add_node(cpus);
    }
}

/* Starts 'job' on three nodes of one CPU each. */
static uint64_t
start(struct mu_job job)
{
    const uint64_t id = submit(job).id;

    nodes_add(3, 1);
    (void)world_pick();
    table_reload();
    ck_assert_uint_eq(world_find(id)->running, job.parts < 3 ? job.parts : 3);
    return id;
}

static const struct mu_job_run *
run_find(uint32_t part)
{
    const struct mu_job_run *found =
        MU_FIND(run, world.jobs.runs, world.jobs.runs_count, run->part == part);

    ck_assert_ptr_nonnull(found);
    return found;
}

static void
finish(uint32_t part, enum mu_job_end_cause how, int32_t rc)
{
    const struct mu_job_run *run = run_find(part);

    (void)apply(
        (struct mu_job_entry){.type = how == MU_JOB_LOST ? MU_JOB_ENTRY_LOST : MU_JOB_ENTRY_END,
                              .number = run->number,
                              .node_id = run->node_id,
                              .life = run->life,
                              .how = how,
                              .rc = rc});
}

static int
control(uint64_t id, enum mu_job_control word)
{
    return apply((struct mu_job_entry){.type = MU_JOB_ENTRY_CONTROL, .id = id, .word = word}).error;
}

static uint32_t
final_ends_count(void)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < world.jobs.ends_count; i++) {
        count += world.jobs.ends[i].is_final;
    }
    return count;
}

START_TEST(wide_job_gets_distinct_nodes_at_once)
{
    uint64_t id;

    nodes_add(2, 8);
    id = submit(job_make(MU_JOB_KIND_WIDE, 3)).id;
    ck_assert_uint_eq(world_pick(), 0);
    ck_assert_ptr_nonnull(strstr(world_why(id), "only 2"));
    (void)apply((struct mu_job_entry){.type = MU_JOB_ENTRY_GRANT, .id = id, .part = 1});
    ck_assert_uint_eq(world.jobs.runs_count, 0);
    nodes_add(1, 8);
    ck_assert_uint_eq(world_pick(), 1);
    (void)apply(world.entries[0]); /* A repeated grant has no effect. */
    for (uint32_t node = 1; node <= 3; node++) {
        ck_assert_uint_eq(world_count_on(node), 1);
    }
}
END_TEST

/* The command and the second task end in either order, and then the third with status 0. */
static const struct {
    enum mu_job_end_cause command;
    int32_t command_rc;
    enum mu_job_end_cause helper;
    int32_t helper_rc;
    enum mu_job_outcome outcome;
    int32_t status;
} ranks[] = {
    {MU_JOB_EXITED, 0, MU_JOB_EXITED, 0, MU_JOB_OUTCOME_OK, 0},
    {MU_JOB_EXITED, 3, MU_JOB_EXITED, 0, MU_JOB_OUTCOME_FAILED, 3},
    {MU_JOB_EXITED, 125, MU_JOB_SIGNALLED, 9, MU_JOB_OUTCOME_FAILED, 137},
    {MU_JOB_LATE, 0, MU_JOB_SIGNALLED, 9, MU_JOB_OUTCOME_FAILED, MU_JOB_STATUS_LATE},
    {MU_JOB_EXITED, 125, MU_JOB_LATE, 0, MU_JOB_OUTCOME_FAILED, MU_JOB_STATUS_LATE},
    {MU_JOB_EXITED, 125, MU_JOB_STOPPED, 0, MU_JOB_OUTCOME_NONE, 0},
    {MU_JOB_EXITED, 125, MU_JOB_REFUSED, 0, MU_JOB_OUTCOME_NONE, 0},
    {MU_JOB_EXITED, 125, MU_JOB_LOST, 0, MU_JOB_OUTCOME_NONE, 0},
    {MU_JOB_LOST, 0, MU_JOB_EXITED, 0, MU_JOB_OUTCOME_NONE, 0},
};

START_TEST(cause_outranks_the_failure_of_the_command)
{
    const uint64_t id = start(job_make(MU_JOB_KIND_WIDE, 3));
    const int row = _i / 2;

    for (int k = 0; k < 2; k++) {
        if (k == _i % 2) {
            finish(1, ranks[row].command, ranks[row].command_rc);
        } else {
            finish(2, ranks[row].helper, ranks[row].helper_rc);
        }
        ck_assert_uint_eq(world_pick(), 0);
    }
    ck_assert_int_eq(run_find(3)->stop != MU_JOB_STOP_NONE,
                     ranks[row].outcome == MU_JOB_OUTCOME_NONE);
    finish(3, MU_JOB_EXITED, 0);
    ck_assert_int_eq(mu_job_outcome(world_find(id)), ranks[row].outcome);
    ck_assert_uint_eq(final_ends_count(), ranks[row].outcome != MU_JOB_OUTCOME_NONE);
    if (ranks[row].outcome != MU_JOB_OUTCOME_NONE) {
        const struct mu_job_end *last = &world.jobs.ends[world.jobs.ends_count - 1];

        ck_assert(last->is_final);
        ck_assert_int_eq(mu_job_run_exit_status(last->how, last->rc), ranks[row].status);
    }
}
END_TEST

START_TEST(success_of_the_command_survives_a_later_end)
{
    static const enum mu_job_end_cause causes[] = {MU_JOB_LOST, MU_JOB_STOPPED, MU_JOB_LATE,
                                                   MU_JOB_SIGNALLED};
    const uint64_t id = start(job_make(MU_JOB_KIND_WIDE, 3));

    finish(1, MU_JOB_EXITED, 0);
    finish(2, causes[_i], 9);
    finish(3, MU_JOB_EXITED, 0);
    ck_assert_int_eq(mu_job_outcome(world_find(id)), MU_JOB_OUTCOME_OK);
    ck_assert_uint_eq(final_ends_count(), 1);
}
END_TEST

START_TEST(killed_task_outranks_an_earlier_success)
{
    const uint64_t id = start(job_make(MU_JOB_KIND_WIDE, 2));

    finish(1, MU_JOB_EXITED, 0);
    finish(2, MU_JOB_EXITED, MU_JOB_STATUS_KILLED);
    ck_assert_int_eq(mu_job_outcome(world_find(id)), MU_JOB_OUTCOME_FAILED);
}
END_TEST

/* The command might have ignored that it has lost a node. */
START_TEST(success_after_a_loss_does_not_count)
{
    const uint64_t id = start(job_make(MU_JOB_KIND_WIDE, 2));

    finish(2, MU_JOB_LOST, 0);
    finish(1, MU_JOB_EXITED, 0);
    ck_assert_uint_eq(mu_job_count_waiting_tasks(world_find(id)), 2);
}
END_TEST

START_TEST(lost_wide_job_restarts_as_a_whole)
{
    struct mu_job job = job_make(MU_JOB_KIND_WIDE, 3);
    uint64_t id;

    job.is_once = _i == 1;
    id = start(job);
    for (uint32_t losses = 0; losses < (job.is_once ? 1 : MU_JOB_LOSSES_MAX); losses++) {
        ck_assert_uint_eq(world_find(id)->running, 3);
        ck_assert_uint_eq(run_find(2)->tries, 1);
        ck_assert_uint_eq(run_find(2)->losses, losses);
        finish(2, MU_JOB_LOST, 0);
        ck_assert_int_eq(run_find(1)->stop, MU_JOB_STOP_ROOM);
        finish(1, MU_JOB_STOPPED, 0);
        ck_assert_uint_eq(world_pick(), 0);
        finish(3, MU_JOB_LOST, 0);
        (void)world_pick();
    }
    ck_assert_uint_eq(world_find(id)->counts.lost, 3);
    ck_assert_uint_eq(final_ends_count(), 1);
}
END_TEST

/* The command starts only when all tasks have, so this also holds for --once. */
START_TEST(refused_wide_job_moves_until_too_few_nodes_remain)
{
    struct mu_job job = job_make(MU_JOB_KIND_WIDE, 2);
    uint64_t id;

    job.is_once = _i == 1;
    id = start(job);
    for (int attempt = 0; attempt < 2; attempt++) {
        const uint32_t node = run_find(2)->node_id;

        finish(2, MU_JOB_REFUSED, 0);
        finish(1, MU_JOB_STOPPED, 0);
        ck_assert_uint_eq(world_pick(), 1);
        ck_assert_uint_eq(world_count_on(node), 0);
    }
    table_reload();
    ck_assert_uint_eq(world_find(id)->counts.failed, 2);
}
END_TEST

START_TEST(retry_of_a_wide_job_leaves_a_bad_node)
{
    struct mu_job job = job_make(MU_JOB_KIND_WIDE, 2);
    uint32_t bad;
    uint64_t id;

    job.retries = 2;
    id = start(job);
    bad = run_find((uint32_t)_i + 1)->node_id;
    while (world_find(id)->running > 0) {
        finish(1, MU_JOB_EXITED, world_count_on(bad) > 0);
        finish(2, MU_JOB_EXITED, 0);
        (void)world_pick();
    }
    ck_assert_uint_eq(world_find(id)->counts.ok, 2);
}
END_TEST

START_TEST(wide_job_is_retried_after_its_delay)
{
    struct mu_job job = job_make(MU_JOB_KIND_WIDE, 2);
    uint64_t id;

    job.retries = 1;
    job.retry_delay_ms = 5000;
    id = start(job);
    for (uint32_t tries = 1; tries <= 2; tries++) {
        ck_assert_uint_eq(run_find(2)->tries, tries);
        finish(1, MU_JOB_EXITED, 1);
        finish(2, MU_JOB_EXITED, 0);
        world.scene.wall_ms += 4999;
        ck_assert_uint_eq(world_pick(), 0);
        world.scene.wall_ms += 2000;
        ck_assert_uint_eq(world_pick(), 2 - tries);
    }
    ck_assert_uint_eq(world_find(id)->counts.failed, 2);
    ck_assert_int_eq(control(id, MU_JOB_RETRY), 0);
    ck_assert_uint_eq(world_pick(), 1);
    ck_assert_uint_eq(run_find(1)->tries, 1);
}
END_TEST

START_TEST(cancellation_while_draining_is_final)
{
    const uint64_t id = start(job_make(MU_JOB_KIND_WIDE, 3));
    struct mu_job_span span = {2, 2, 1};

    ck_assert_int_eq(apply((struct mu_job_entry){.type = MU_JOB_ENTRY_CONTROL,
                                                 .id = id,
                                                 .has_options = true,
                                                 .spans = &span,
                                                 .spans_count = 1})
                         .error,
                     -EPROTO);
    finish(2, MU_JOB_LOST, 0);
    ck_assert_int_eq(control(id, MU_JOB_CANCEL), 0);
    finish(1, MU_JOB_STOPPED, 0);
    finish(3, MU_JOB_EXITED, 0);
    ck_assert_uint_eq(world_find(id)->counts.cancelled, 3);
    ck_assert_int_eq(mu_job_outcome(world_find(id)), MU_JOB_OUTCOME_CANCELLED);
    ck_assert_uint_eq(world_pick(), 0);
}
END_TEST

START_TEST(retry_is_refused_while_a_cancelled_wide_job_drains)
{
    const uint64_t id = start(job_make(MU_JOB_KIND_WIDE, 2));

    finish(2, MU_JOB_LOST, 0);
    ck_assert_int_eq(control(id, MU_JOB_CANCEL), 0);
    ck_assert_int_eq(control(id, MU_JOB_RETRY), -EPROTO);
    finish(1, MU_JOB_STOPPED, 0);
    ck_assert_int_eq(control(id, MU_JOB_RETRY), 0);
    ck_assert_uint_eq(world_pick(), 1);
}
END_TEST

START_TEST(first_exit_of_a_slot_decides_a_map)
{
    const uint64_t id = start(job_make(MU_JOB_KIND_MAP, 5));

    finish(1, MU_JOB_STOPPED, 0);
    finish(2, MU_JOB_LOST, 0);
    ck_assert_uint_eq(world_pick(), 2);
    finish(1, MU_JOB_EXITED, _i);
    ck_assert_uint_eq(world_pick(), 0);
    finish(2, MU_JOB_LOST, 0);
    finish(3, MU_JOB_REFUSED, 0);
    ck_assert_uint_eq(_i ? world_find(id)->counts.failed : world_find(id)->counts.ok, 5);
    ck_assert_ptr_null(world_find(id)->decisive_end);
    ck_assert_int_eq(control(id, MU_JOB_RETRY), -EPROTO);
}
END_TEST

START_TEST(rerun_restarts_only_the_tasks_that_have_succeeded)
{
    const uint64_t id = start(job_make(MU_JOB_KIND_ARRAY, 5));
    struct mu_job_entry rerun = {.type = MU_JOB_ENTRY_CONTROL,
                                 .id = id,
                                 .word = MU_JOB_RERUN,
                                 .has_options = true,
                                 .spans = &(struct mu_job_span){.first = 1, .last = 5, .step = 1},
                                 .spans_count = 1};

    ck_assert_int_eq(apply(rerun).error, -EALREADY);
    finish(1, MU_JOB_EXITED, 0);
    finish(2, MU_JOB_EXITED, 1);
    ck_assert_int_eq(apply(rerun).error, 0);
    ck_assert_int_eq(apply(rerun).error, -EALREADY);
    ck_assert_uint_eq(world_find(id)->counts.ok, 0);
    ck_assert_uint_eq(world_find(id)->counts.failed, 1);
    ck_assert_uint_eq(mu_job_count_waiting_tasks(world_find(id)), 3);
    ck_assert(mu_job_entry_has_extensions(&rerun));
    mu_job_downgrade_entry_extensions(&rerun);
    ck_assert_int_eq(apply(rerun).error, -ENOENT);
}
END_TEST

START_TEST(contradictory_submissions_are_refused)
{
    static struct mu_job jobs[7];

    for (size_t i = 0; i < MU_COUNT(jobs); i++) {
        jobs[i] = job_make(i < 4 ? MU_JOB_KIND_WIDE : MU_JOB_KIND_MAP, 2);
    }
    jobs[0].parts = MU_NODES_COUNT_MAX + 1;
    jobs[1].node = "node1";
    jobs[2].at_once = 1;
    jobs[3].series = "nightly";
    jobs[4].retries = 1;
    jobs[5].is_once = true;
    jobs[6].filter.constraint = "a&b";
    for (size_t i = 0; i < MU_COUNT(jobs); i++) {
        ck_assert_int_lt(submit(jobs[i]).error, 0);
    }
}
END_TEST

/* ---- The downgrade ------------------------------------------------------------------- */

START_TEST(downgrade_cancels_jobs_with_extensions)
{
    struct mu_job job = job_make((enum mu_job_kind)_i, 3);
    struct mu_job_downgraded *stopped;
    uint64_t plain;
    uint64_t id;

    job.filter.excluded = _i == MU_JOB_KIND_ARRAY ? "other" : NULL;
    id = start(job);
    plain = submit(job_make(MU_JOB_KIND_ARRAY, 1)).id;
    finish(2, MU_JOB_STOPPED, 0);
    ck_assert_uint_eq(
        mu_job_downgrade_extensions(&world.jobs, &world.arena, &world.scratch, 1, &stopped), 1);
    ck_assert_uint_eq(stopped->id, id);
    table_reload();
    ck_assert(!mu_job_has_extensions(world_find(id)));
    ck_assert_int_eq(run_find(1)->stop,
                     _i == MU_JOB_KIND_ARRAY ? MU_JOB_STOP_NONE : MU_JOB_STOP_CANCEL);
    finish(1, MU_JOB_STOPPED, 0);
    finish(3, MU_JOB_LOST, 0);
    ck_assert_int_gt(world_find(id)->ended_ms, 0);
    ck_assert_int_eq(control(id, MU_JOB_RETRY), -EPROTO);
    ck_assert_uint_eq(world_pick(), 1);
    ck_assert_uint_eq(world_find(plain)->running, 1);
}
END_TEST

START_TEST(downgraded_entries_start_nothing)
{
    struct mu_job_host hosts[] = {{1, 1}, {2, 2}};
    struct mu_job_entry entries[] = {
        {.type = MU_JOB_ENTRY_SUBMIT, .job = job_make(MU_JOB_KIND_WIDE, 2)},
        {.type = MU_JOB_ENTRY_GRANT_WIDE, .id = 1, .hosts = hosts, .hosts_count = 2},
    };

    nodes_add(2, 1);
    for (size_t i = 0; i < MU_COUNT(entries); i++) {
        mu_job_downgrade_entry_extensions(&entries[i]);
        ck_assert(!mu_job_entry_has_extensions(&entries[i]));
        ck_assert_int_eq(apply(entries[i]).error, 0);
    }
    (void)world_pick();
    ck_assert_uint_eq(world_find(1)->counts.cancelled, 2);
}
END_TEST

/* ---- Starvation and limits ----------------------------------------------------------- */

/* Each task takes 2 to 5 ticks, so that the nodes are not free together by chance. */
static void
tick(uint64_t endless)
{
    world.scene.wall_ms += TICK_MS;
    for (uint32_t i = world.jobs.runs_count; i-- > 0;) {
        const struct mu_job_run *run = &world.jobs.runs[i];

        if (run->job != endless &&
            world.scene.wall_ms - run->granted_ms >= (2 + (int64_t)run->number % 4) * TICK_MS) {
            world_end(run->number, MU_JOB_EXITED, 0);
        }
    }
    (void)world_pick();
}

static void
assert_finishes(uint64_t id, int64_t within_ms, uint64_t endless)
{
    for (int64_t ms = 0; ms < within_ms && world_find(id)->ended_ms == 0; ms += TICK_MS) {
        tick(endless);
    }
    ck_assert_msg(world_find(id)->ended_ms != 0, "job %d starves: %s", (int)id, world_why(id));
}

/* Each case but the first limits the tasks of ann in the queue to one on each of four nodes. */
static void
limit_set(int which)
{
    world.scene.aging_ms = AGING_MS;
    world.queue.at_once = which == 1 ? 4 : 0;
    world.queue.per_node = which == 2 ? 1 : 0;
    world.scene.user_limit = which == 3 ? 4 : 0;
}

static uint64_t
queued_job_submit(enum mu_job_kind kind, uint32_t parts, int32_t priority)
{
    struct mu_job job = job_make(kind, parts);

    job.queue = "night";
    job.priority = priority;
    return world_submit(job);
}

START_TEST(small_jobs_do_not_starve_a_wide_job)
{
    uint64_t wide;

    nodes_add(4, 2);
    limit_set(_i);
    (void)queued_job_submit(MU_JOB_KIND_ARRAY, 5, 0);
    (void)world_pick();
    wide = queued_job_submit(MU_JOB_KIND_WIDE, 4, -1);
    (void)queued_job_submit(MU_JOB_KIND_ARRAY, 10000, 0);
    (void)world_submit(world_job("bob", 10000));
    assert_finishes(wide, (int64_t)2 * AGING_MS, 0);
}
END_TEST

START_TEST(wide_jobs_do_not_starve_a_small_job)
{
    nodes_add(4, 1);
    limit_set(_i);
    for (int i = 0; i < 100; i++) {
        (void)queued_job_submit(MU_JOB_KIND_WIDE, 4, 0);
    }
    (void)world_pick();
    assert_finishes(world_submit(world_job("bob", 1)), AGING_MS, 0);
}
END_TEST

START_TEST(wide_job_behind_an_endless_task_releases_the_nodes)
{
    uint64_t endless;
    uint64_t wide;

    nodes_add(4, 1);
    limit_set(0);
    endless = queued_job_submit(MU_JOB_KIND_ARRAY, 1, 0);
    (void)world_pick();
    wide = queued_job_submit(MU_JOB_KIND_WIDE, 4, 0);
    assert_finishes(world_submit(world_job("bob", 1)), (int64_t)3 * AGING_MS, endless);
    assert_finishes(wide, AGING_MS, 0);
}
END_TEST

START_TEST(wide_job_behind_an_endless_task_releases_a_limit)
{
    uint64_t endless;
    uint64_t wide;

    nodes_add(4, 2);
    limit_set(_i);
    endless = queued_job_submit(MU_JOB_KIND_ARRAY, 1, 0);
    (void)world_pick();
    wide = queued_job_submit(MU_JOB_KIND_WIDE, 4, 0);
    assert_finishes(queued_job_submit(MU_JOB_KIND_ARRAY, 1, 0), (int64_t)3 * AGING_MS, endless);
    ck_assert_uint_eq(world_find(wide)->next, 1);
    assert_finishes(wide, AGING_MS, 0);
}
END_TEST

START_TEST(wide_jobs_that_wait_for_their_queue_reserve_no_nodes)
{
    uint64_t other;

    nodes_add(4, 2);
    limit_set(_i);
    for (int i = 0; i < 5; i++) {
        (void)queued_job_submit(MU_JOB_KIND_WIDE, 4, 0);
    }
    (void)world_pick();
    other = world_submit(world_job("ann", 8));
    (void)world_pick();
    ck_assert_uint_eq(world_find(other)->running, 4);
}
END_TEST

START_TEST(each_node_of_a_wide_job_counts_against_limits)
{
    nodes_add(4, 8);
    limit_set(_i);
    (void)queued_job_submit(MU_JOB_KIND_WIDE, 3, 0);
    (void)queued_job_submit(MU_JOB_KIND_WIDE, 2, 0);
    (void)world_pick();
    ck_assert_uint_eq(world.jobs.runs_count, _i == 0 ? 5 : 3);
    world_finish(1, 3);
    (void)world_pick();
    ck_assert_uint_eq(world_find(2)->running, 2);
}
END_TEST

START_TEST(wide_job_beyond_a_limit_blocks_nothing)
{
    uint64_t wide;
    uint64_t narrower;

    nodes_add(4, 1);
    *(_i ? &world.queue.at_once : &world.scene.user_limit) = 3;
    wide = queued_job_submit(MU_JOB_KIND_WIDE, 4, 0);
    narrower = queued_job_submit(MU_JOB_KIND_WIDE, 2, 0);
    (void)queued_job_submit(MU_JOB_KIND_ARRAY, 4, 0);
    (void)world_pick();
    ck_assert_uint_eq(world.jobs.runs_count, 3);
    ck_assert_uint_eq(world_find(narrower)->running, 2);
    ck_assert_ptr_nonnull(strstr(world_why(wide), _i ? "queue" : "job-user-limit"));
}
END_TEST

/* ---- Filters and queues -------------------------------------------------------------- */

static const struct mu_pair attributes[] = {
    {"gpu", "true"}, {"site", "North"}, {"site", "south"},
    {"ssd", "no"},   {"empty", ""},     {"unset", NULL},
};

static const struct {
    struct mu_job_filter filter;
    bool is_match;
} matches[] = {
    {{NULL, NULL}, true},
    {{"gpu,site,!ssd,!empty,!unset,!absent", ""}, true},
    {{"gp", ""}, false},
    {{"gpus", ""}, false},
    {{"gpu,ssd", ""}, false},
    {{"site=north", ""}, true},
    {{"site=south", ""}, false},
    {{"site=nor|northern", ""}, false},
    {{"site=east|north|west", ""}, true},
    {{"site!=east|north", ""}, false},
    {{"absent!=x", ""}, true},
    {{"unset=x", ""}, false},
    {{"", "node,node10,ode1"}, true},
    {{"gpu", "node10,NODE1"}, false},
};

START_TEST(filter_selects_by_attributes_and_names)
{
    struct mu_errbuf err;

    ck_assert_int_eq(mu_job_filter_validate(&matches[_i].filter, &err), 0);
    ck_assert_int_eq(
        mu_job_filter_matches(&matches[_i].filter, "node1", attributes, MU_COUNT(attributes)),
        matches[_i].is_match);
}
END_TEST

static const struct mu_job_filter invalid_filters[] = {
    {",", ""},       {"gpu,", ""},    {"gpu,,site", ""}, {"!", ""},         {"!!ssd", ""},
    {"=x", ""},      {"gpu=", ""},    {"gpu!=", ""},     {"gpu==true", ""}, {"!ssd=x", ""},
    {"gpu ssd", ""}, {"gpu|ssd", ""}, {"gpu&site", ""},  {"gpu>1", ""},     {"", ","},
    {"", "a,"},      {"", "a,,b"},    {"", "a b"},       {"", "n[1-3]"},    {"", "n*"},
};

START_TEST(invalid_filter_matches_no_node)
{
    struct mu_errbuf err;

    ck_assert_int_eq(mu_job_filter_validate(&invalid_filters[_i], &err), -EINVAL);
    ck_assert(
        !mu_job_filter_matches(&invalid_filters[_i], "node1", attributes, MU_COUNT(attributes)));
}
END_TEST

START_TEST(filter_has_a_size_limit)
{
    static char text[MU_JOB_FILTER_SIZE_MAX + 2] = "";
    struct mu_errbuf err;

    memset(text, 'a', sizeof(text) - 1);
    ck_assert_int_eq(mu_job_filter_validate(&(struct mu_job_filter){text + 1, text + 1}, &err), 0);
    ck_assert_int_lt(mu_job_filter_validate(&(struct mu_job_filter){text, ""}, &err), 0);
    ck_assert_int_lt(mu_job_filter_validate(&(struct mu_job_filter){"", text}, &err), 0);
}
END_TEST

START_TEST(queue_text_has_limits_and_filters)
{
    struct mu_job_queue queue = mu_job_queue_read(
        "q", " exclude=a,b  at-once=4 constraint=gpu x per-node=2 constraint=s=n exclude=c ",
        &world.arena);

    ck_assert_uint_eq(queue.at_once, 4);
    ck_assert_uint_eq(queue.per_node, 2);
    ck_assert_str_eq(queue.filter.constraint, "gpu,s=n");
    ck_assert_str_eq(queue.filter.excluded, "a,b,c");
    queue = mu_job_queue_read("q", "at-once=x per-node=99999999999999 exclude=", &world.arena);
    ck_assert_uint_eq(queue.at_once, 0);
    ck_assert_uint_ge(queue.per_node, MU_JOB_RUNS_MAX);
    ck_assert(mu_job_filter_is_empty(&queue.filter));
}
END_TEST

START_TEST(job_obeys_its_filter_and_that_of_its_queue)
{
    struct mu_job job = job_make((enum mu_job_kind)_i, 2);

    nodes_add(4, 1);
    for (uint32_t i = 1; i < 4; i++) {
        world.nodes[i].attributes = attributes;
        world.nodes[i].attributes_count = 1;
    }
    world.queue.filter.constraint = "gpu";
    job.queue = "night";
    job.filter.excluded = "node2";
    (void)submit(job);
    (void)submit(job);
    (void)world_pick();
    ck_assert_uint_eq(world_count_on(1) + world_count_on(2), 0);
    ck_assert_uint_eq(world.jobs.runs_count, 2);
    /* That the second job has found no node says nothing about one with another filter. */
    job.filter.excluded = "";
    job.parts = 1;
    (void)submit(job);
    (void)world_pick();
    ck_assert_uint_eq(world_count_on(2), 1);
    job.filter.constraint = "!gpu";
    ck_assert_ptr_nonnull(strstr(world_why(submit(job).id), "constraint"));
}
END_TEST

START_TEST(only_root_places_jobs_on_reserved_members)
{
    struct mu_job job = world_job("ann", 1);
    uint64_t pinned;

    nodes_add(2, 4);
    world.nodes[0].is_reserved_member = true;
    job.node = "node1";
    pinned = world_submit(job);
    (void)world_submit(job_make(MU_JOB_KIND_WIDE, 2));
    (void)world_submit(world_job("root", 8));
    (void)world_pick();
    ck_assert_uint_eq(world_count_on(1), 0);
    ck_assert_uint_eq(world_count_on(2), 4);
    ck_assert_ptr_nonnull(strstr(world_why(pinned), "job-use-members"));
    job.user = "root";
    (void)world_submit(job);
    (void)world_pick();
    ck_assert_uint_eq(world_count_on(1), 1);
}
END_TEST

/* ---- Suspect nodes ------------------------------------------------------------------- */

/* Tasks fail at once on the nodes in the bit set 'bad'. On the others they take 'good_ticks', and
 * 'percent' of them fail. Returns the number of ticks until the job has finished. */
static uint32_t
array_run(struct mu_job job, unsigned bad, uint64_t percent, int64_t good_ticks)
{
    const uint64_t id = world_submit(job);
    struct mu_prng prng;
    uint32_t ticks = 0;

    mu_prng_init(&prng, job.parts);
    for (; world_find(id)->ended_ms == 0 && ticks < 10000; ticks++) {
        (void)world_pick();
        world.scene.wall_ms += TICK_MS;
        for (uint32_t i = world.jobs.runs_count; i-- > 0;) {
            const struct mu_job_run *run = &world.jobs.runs[i];
            const bool is_bad = (bad >> (run->node_id - 1) & 1) != 0;

            if (is_bad || world.scene.wall_ms - run->granted_ms >= good_ticks * TICK_MS) {
                world_end(run->number, MU_JOB_EXITED,
                          is_bad || mu_prng_below(&prng, 100) < percent);
            }
        }
    }
    return ticks;
}

static unsigned
suspect_nodes_find(void)
{
    const struct mu_job_failures failures =
        mu_job_failures_read(&world.jobs, world.scene.wall_ms, &world.scratch);
    const struct mu_job_group *group = mu_job_failures_find_group(&failures, world_find(1));
    unsigned nodes = 0;

    for (size_t i = 0; group && i < group->nodes.count; i++) {
        if (mu_job_tally_is_suspect(&group->nodes.items[i].tally, &group->reference)) {
            nodes |= 1U << (group->nodes.items[i].node_id - 1);
        }
    }
    return nodes;
}

START_TEST(bad_nodes_take_few_tasks)
{
    const unsigned bad = _i == 1 ? 1 : 3;

    nodes_add(4, 1);
    (void)array_run(job_make(MU_JOB_KIND_ARRAY, 200), bad, 0, 5);
    ck_assert_uint_le(world_find(1)->counts.failed, 7 * (uint64_t)_i);
    ck_assert_uint_eq(suspect_nodes_find(), bad);
    world.scene.wall_ms += (int64_t)3 * 3600 * 1000;
    ck_assert_uint_eq(suspect_nodes_find(), 0);
}
END_TEST

START_TEST(retry_avoids_the_node_of_the_failure)
{
    struct mu_job job = job_make(MU_JOB_KIND_ARRAY, 200);

    nodes_add(4, 1);
    job.retries = 1;
    (void)array_run(job, 1, 0, 5);
    ck_assert_uint_eq(world_find(1)->counts.ok, 200);
}
END_TEST

START_TEST(retries_do_not_alternate_between_bad_nodes)
{
    struct mu_job job = job_make(MU_JOB_KIND_ARRAY, 1);

    nodes_add(4, 1);
    job.retries = 3;
    ck_assert_uint_eq(array_run(job, 7, 0, 1), 4);
    ck_assert_uint_eq(world_find(1)->counts.ok, 1);
}
END_TEST

START_TEST(job_that_fails_everywhere_does_not_wait)
{
    struct mu_job job = job_make(MU_JOB_KIND_ARRAY, 100);

    nodes_add(4, 1);
    job.retries = (uint32_t)_i;
    ck_assert_uint_le(array_run(job, ALL_NODES, 0, 1), 25 * (job.retries + 1) + 3);
    job.parts = 1;
    job.retries = 10;
    ck_assert_uint_eq(array_run(job, ALL_NODES, 0, 1), 11);
}
END_TEST

START_TEST(random_failures_pause_nodes_little)
{
    struct mu_job job = job_make(MU_JOB_KIND_ARRAY, 1000 + (uint32_t)_i);
    const uint64_t first_run = UINT64_C(1) << 24; /* Of epoch 1. */
    uint64_t ticks;

    nodes_add(4, 1);
    job.retries = _i % 2 ? 3 : 0;
    ticks = array_run(job, 0, 50, 1);
    ck_assert_uint_le(ticks * 4 * 100 / (world.jobs.next_run - first_run), 120);
}
END_TEST

START_TEST(wide_job_does_not_clear_a_suspect_node)
{
    nodes_add(4, 1);
    (void)array_run(job_make(MU_JOB_KIND_ARRAY, 20), 2, 0, 5);
    ck_assert_uint_eq(suspect_nodes_find(), 2);
    (void)array_run(job_make(MU_JOB_KIND_WIDE, 4), 0, 0, 1);
    ck_assert_uint_eq(suspect_nodes_find(), 2);
}
END_TEST

/* ---- Maps ---------------------------------------------------------------------------- */

static struct mu_dispatch *
dispatch_make(uint32_t nodes, uint64_t tasks)
{
    struct mu_dispatch *dispatch = mu_arena_new(&world.arena, struct mu_dispatch, 1);

    for (uint32_t i = 0; i < nodes; i++) {
        dispatch->nodes[i].has_slots = true;
    }
    dispatch->end = tasks;
    return dispatch;
}

START_TEST(dispatch_limits_the_runs_of_a_task)
{
    static const struct {
        enum mu_dispatch_result result;
        bool is_once;
        uint32_t runs;
    } cases[] = {
        {MU_DISPATCH_SUCCEEDED, false, 1}, {MU_DISPATCH_ABORTED, false, 1},
        {MU_DISPATCH_FAILED, false, 3},    {MU_DISPATCH_LOST, false, MU_JOB_LOSSES_MAX},
        {MU_DISPATCH_LOST, true, 1},       {MU_DISPATCH_NOT_STARTED, true, 8},
    };
    struct mu_dispatch *dispatch = dispatch_make(1, 1);
    uint32_t runs = 0;
    uint64_t task;

    dispatch->retries = 2;
    dispatch->is_once = cases[_i].is_once;
    for (; mu_dispatch_take_task(dispatch, 0, true, 0, &task); runs++) {
        ck_assert(!mu_dispatch_is_first_finished(dispatch));
        (void)mu_dispatch_record_result(dispatch, task, 0, cases[_i].result, 0);
    }
    ck_assert_uint_eq(runs, cases[_i].runs);
    ck_assert(mu_dispatch_is_first_finished(dispatch));
}
END_TEST

START_TEST(dispatch_releases_in_order_within_its_window)
{
    struct mu_dispatch *dispatch = dispatch_make(1, MU_DISPATCH_WINDOW);
    uint64_t task;

    ck_assert(mu_dispatch_take_task(dispatch, 0, false, 0, &task));
    ck_assert(!mu_dispatch_take_task(dispatch, 0, false, 0, &task));
    while (mu_dispatch_take_task(dispatch, 0, true, 0, &task)) {
        (void)mu_dispatch_record_result(dispatch, task, 0, MU_DISPATCH_SUCCEEDED, 0);
    }
    ck_assert(!mu_dispatch_is_first_finished(dispatch) && !mu_dispatch_has_room(dispatch));
    ck_assert(mu_dispatch_record_result(dispatch, 0, 0, MU_DISPATCH_SUCCEEDED, 0));
    mu_dispatch_release_first(dispatch);
    ck_assert(mu_dispatch_has_room(dispatch));
    dispatch->end++;
    ck_assert(mu_dispatch_take_task(dispatch, 0, true, 0, &task));
    while (mu_dispatch_is_first_finished(dispatch)) {
        mu_dispatch_release_first(dispatch);
    }
    ck_assert_uint_eq(dispatch->first, task);
}
END_TEST

/* The time stands still, so no pause may be needed to finish. */
START_TEST(dispatch_avoids_bad_nodes_unless_all_are)
{
    const unsigned bad = (unsigned)_i;
    struct mu_dispatch *dispatch = dispatch_make(4, 400);
    uint32_t failed = 0;
    uint64_t task;

    dispatch->retries = 3;
    for (uint32_t step = 0; step < 4 * 2 * 400 && dispatch->first < dispatch->end; step++) {
        const uint32_t node = step % 4;
        const bool is_bad = (bad >> node & 1) != 0;

        if (mu_dispatch_take_task(dispatch, node, true, 0, &task) &&
            mu_dispatch_record_result(dispatch, task, node,
                                      is_bad ? MU_DISPATCH_FAILED : MU_DISPATCH_SUCCEEDED, 0)) {
            failed += is_bad;
        }
        while (mu_dispatch_is_first_finished(dispatch)) {
            mu_dispatch_release_first(dispatch);
        }
    }
    ck_assert_uint_eq(dispatch->first, 400);
    ck_assert_uint_eq(failed, bad == ALL_NODES ? 400 : 0);
    for (uint32_t node = 0; bad != ALL_NODES && node < 4; node++) {
        ck_assert_int_eq(mu_dispatch_is_node_broken(dispatch, node), bad >> node & 1);
        ck_assert_uint_le(dispatch->nodes[node].tally.failures, 4);
    }
}
END_TEST

/* A word, an input, and the command with its words joined by "|". */
static const char *const expansions[][3] = {
    {"{} {/} {//} {.} {/.} {#}", "a/b.c/d.e.f", "a/b.c/d.e.f d.e.f a/b.c a/b.c/d.e d.e 7"},
    {"{//} {.} {/.}", "a.b/c", "a.b a.b/c c"},
    {"{//}", "c", "."},
    {"{//}", "/c", "/"},
    {"{//}", "a/b/", "a"},
    {"{//}", "a//b", "a"},
    {"{//}", "d/", "."},
    {"{//}", "/", "/"},
    {"{//}", "", "."},
    {"{}", "", ""},
    {"{}", "{#} {}; $x", "{#} {}; $x"},
    {"{{}} {x} {", "a", "{a} {x} {"},
    {"-n{#}", "a b", "-n7|a b"},
    {"{} {#}", NULL, "{} 7"},
    {"cat", NULL, "cat"},
};

START_TEST(placeholders_keep_input_as_data)
{
    const char *const words[] = {expansions[_i][0], NULL};
    const struct mu_placeholder_values values = {.input = expansions[_i][1], .number = 7};
    const char *const *command = mu_placeholder_expand_command(words, &values, &world.arena);

    ck_assert(!command[1] || !command[2]);
    ck_assert_str_eq(command[1] ? mu_text_make(&world.arena, "%s|%s", command[0], command[1])
                                : command[0],
                     expansions[_i][2]);
}
END_TEST

static void
table_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, wide_job_gets_distinct_nodes_at_once);
    tcase_add_loop_test(tcase, cause_outranks_the_failure_of_the_command, 0, 2 * MU_COUNT(ranks));
    tcase_add_loop_test(tcase, success_of_the_command_survives_a_later_end, 0, 4);
    tcase_add_test(tcase, killed_task_outranks_an_earlier_success);
    tcase_add_test(tcase, success_after_a_loss_does_not_count);
    tcase_add_loop_test(tcase, lost_wide_job_restarts_as_a_whole, 0, 2);
    tcase_add_loop_test(tcase, refused_wide_job_moves_until_too_few_nodes_remain, 0, 2);
    tcase_add_loop_test(tcase, retry_of_a_wide_job_leaves_a_bad_node, 0, 2);
    tcase_add_test(tcase, wide_job_is_retried_after_its_delay);
    tcase_add_test(tcase, cancellation_while_draining_is_final);
    tcase_add_test(tcase, retry_is_refused_while_a_cancelled_wide_job_drains);
    tcase_add_loop_test(tcase, first_exit_of_a_slot_decides_a_map, 0, 2);
    tcase_add_test(tcase, rerun_restarts_only_the_tasks_that_have_succeeded);
    tcase_add_test(tcase, contradictory_submissions_are_refused);
    tcase_add_loop_test(tcase, downgrade_cancels_jobs_with_extensions, 0, MU_JOB_KINDS_COUNT);
    tcase_add_test(tcase, downgraded_entries_start_nothing);
}

static void
pick_tests_add(TCase *tcase)
{
    tcase_add_loop_test(tcase, small_jobs_do_not_starve_a_wide_job, 0, 4);
    tcase_add_loop_test(tcase, wide_jobs_do_not_starve_a_small_job, 0, 4);
    tcase_add_test(tcase, wide_job_behind_an_endless_task_releases_the_nodes);
    tcase_add_loop_test(tcase, wide_job_behind_an_endless_task_releases_a_limit, 1, 4);
    tcase_add_loop_test(tcase, wide_jobs_that_wait_for_their_queue_reserve_no_nodes, 1, 3);
    tcase_add_loop_test(tcase, each_node_of_a_wide_job_counts_against_limits, 0, 4);
    tcase_add_loop_test(tcase, wide_job_beyond_a_limit_blocks_nothing, 0, 2);
    tcase_add_loop_test(tcase, job_obeys_its_filter_and_that_of_its_queue, 0, MU_JOB_KINDS_COUNT);
    tcase_add_test(tcase, only_root_places_jobs_on_reserved_members);
    tcase_add_loop_test(tcase, bad_nodes_take_few_tasks, 1, 3);
    tcase_add_test(tcase, retry_avoids_the_node_of_the_failure);
    tcase_add_test(tcase, retries_do_not_alternate_between_bad_nodes);
    tcase_add_loop_test(tcase, job_that_fails_everywhere_does_not_wait, 0, 3);
    tcase_add_loop_test(tcase, random_failures_pause_nodes_little, 0, 10);
    tcase_add_test(tcase, wide_job_does_not_clear_a_suspect_node);
}

int
main(void)
{
    Suite *suite = suite_create("job_extensions");
    TCase *tcase = tcase_create("job_extensions");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, world_setup, world_teardown);
    tcase_set_timeout(tcase, 120);
    table_tests_add(tcase);
    pick_tests_add(tcase);
    tcase_add_loop_test(tcase, filter_selects_by_attributes_and_names, 0, MU_COUNT(matches));
    tcase_add_loop_test(tcase, invalid_filter_matches_no_node, 0, MU_COUNT(invalid_filters));
    tcase_add_test(tcase, filter_has_a_size_limit);
    tcase_add_test(tcase, queue_text_has_limits_and_filters);
    tcase_add_loop_test(tcase, dispatch_limits_the_runs_of_a_task, 0, 6);
    tcase_add_test(tcase, dispatch_releases_in_order_within_its_window);
    tcase_add_loop_test(tcase, dispatch_avoids_bad_nodes_unless_all_are, 0, ALL_NODES + 1);
    tcase_add_loop_test(tcase, placeholders_keep_input_as_data, 0, MU_COUNT(expansions));
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
