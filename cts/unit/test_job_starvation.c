/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Bounded waiting, in generated clusters whose users never stop submitting.
 *
 * The oldest job that can fit starts a task within a bound that depends only on job-aging-time
 * and on the duration of tasks. By induction, every job then starts within that bound times the
 * number of older tasks. A job of a schedule starts within its own, shorter bound. Limits and
 * declared capacities hold throughout, and the reasons agree with what the pick does. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/prng.h"
#include "cts/unit/pick_world.h"

/* The much slower sanitizer build runs a sample. */
#ifndef SAMPLE_DIVISOR
#define SAMPLE_DIVISOR 1
#endif

enum {
    SEEDS = 250 / SAMPLE_DIVISOR,
    WIDE_SEEDS = 700 / SAMPLE_DIVISOR,
    TICKS = 300,
    TICK_MS = 1000,
    TASK_MS_MAX = 8000,
    AGING_MS = 30000,
    RETRY_DELAY_MS = 3000,
    SCHEDULE_BOUND_MS = 10000 + TICK_MS,
    /* Its own last task finishes, it ages, and a node drains twice: once more for a schedule. */
    BOUND_MS = AGING_MS + 3 * (TASK_MS_MAX + TICK_MS),
    STREAMS = 5,
};

/* Keeps 'backlog' jobs like 'job' in the table. */
struct stream {
    struct mu_job job;
    uint32_t backlog;
};

static struct mu_prng prng;
static struct stream streams[STREAMS];
static uint64_t endless; /* A job with one task on node1 that never finishes; or 0. */
static bool has_wide_jobs;
static uint64_t oldest;
static int64_t oldest_since_ms;

static int32_t
draw(int32_t low, int32_t high)
{
    return low + (int32_t)mu_prng_below(&prng, (uint64_t)high - (uint64_t)low + 1);
}

static void
cluster_draw(void)
{
    for (int32_t i = draw(1, WORLD_NODES_MAX); i > 0; i--) {
        int32_t capacity = draw(2, 8) * 1000;

        if (draw(0, 1)) {
            world_add_node(capacity / 1000);
        } else {
            (void)world_add_measured_node(capacity, draw(0, 2) ? 0 : capacity);
        }
    }
    world.queue.at_once = (uint32_t)draw(0, 3);
    world.queue.per_node = (uint32_t)draw(0, 2);
    world.scene.user_limit = draw(0, 2) ? 0 : (uint32_t)draw(1, 6);
    world.scene.aging_ms = AGING_MS;
    world.pick_max = draw(0, 3) ? 256 : 2;
}

static struct mu_job
job_draw(const char *name)
{
    static const char *const users[] = {"root", "ann", "bob"};
    const char *user = users[draw(0, 2)]; /* Apart, as compilers evaluate arguments in any order. */
    struct mu_job job = world_job(user, draw(0, 2) ? 1 : (uint32_t)draw(2, 20));

    job.name = name;
    job.priority = draw(0, 1) ? 0 : draw(-2, 2);
    job.queue = draw(0, 3) ? "" : "night";
    job.node = draw(0, 3) ? "" : world.nodes[draw(1, (int32_t)world.scene.nodes_count) - 1].name;
    if (draw(0, 1)) {
        world_add_need(&job, "cpu", draw(1, 9));
    }
    if (draw(0, 3) == 0) {
        world_add_need(&job, "memory", draw(1, WORLD_MEMORY_MIB + 100));
    }
    if (draw(0, 3) == 0) {
        job.has_options = true;
        job.retries = 2;
        job.retry_delay_ms = RETRY_DELAY_MS;
    }
    if (has_wide_jobs && draw(0, 2) == 0) {
        job.kind = MU_JOB_KIND_WIDE;
        job.parts = (uint32_t)draw(1, (int32_t)world.scene.nodes_count);
        job.node = "";
    }
    return job;
}

static int32_t
need(const struct mu_job *job, const char *name)
{
    for (uint32_t i = 0; i < job->needs_count; i++) {
        if (strcmp(job->needs[i].name, name) == 0) {
            return job->needs[i].amount;
        }
    }
    return 0;
}

static bool
can_fit(const struct mu_job *job)
{
    uint32_t missing = job->kind == MU_JOB_KIND_WIDE ? job->parts : 1;

    if ((*job->queue && world.queue.at_once > 0 && missing > world.queue.at_once) ||
        (world.scene.user_limit > 0 && missing > world.scene.user_limit)) {
        return false;
    }
    for (uint32_t i = 0; i < world.scene.nodes_count; i++) {
        if ((!*job->node || strcmp(job->node, world.nodes[i].name) == 0) &&
            need(job, "cpu") <= world.rooms[i][0].capacity - (i == 0 && endless ? 1 : 0) &&
            need(job, "memory") <= WORLD_MEMORY_MIB && --missing == 0) {
            return true;
        }
    }
    return false;
}

static void
streams_feed(void)
{
    for (int i = 0; i < STREAMS; i++) {
        uint32_t open = 0;

        for (uint32_t k = 0; k < world.jobs.jobs_count; k++) {
            open += world.jobs.jobs[k].ended_ms == 0 &&
                    strcmp(world.jobs.jobs[k].name, streams[i].job.name) == 0;
        }
        for (; open < streams[i].backlog; open++) {
            (void)world_submit(streams[i].job);
        }
    }
    if (draw(0, 30) == 0) {
        (void)world_submit(job_draw("single"));
    }
}

static void
tasks_finish(void)
{
    for (uint32_t i = world.jobs.runs_count; i > 0; i--) {
        const struct mu_job_run *run = &world.jobs.runs[i - 1];

        if (run->job != endless &&
            (world.scene.wall_ms - run->granted_ms >= TASK_MS_MAX || draw(0, 5) == 0)) {
            world_end(run->number, MU_JOB_EXITED, draw(0, 3) == 0);
        }
    }
}

static void
node_check(uint32_t node)
{
    int32_t cpu = 0;
    int32_t memory = 0;
    uint32_t queued = 0;

    for (uint32_t i = 0; i < world.jobs.runs_count; i++) {
        const struct mu_job *job = world_find(world.jobs.runs[i].job);

        if (world.jobs.runs[i].node_id == node + 1 && !*job->series) {
            cpu += need(job, "cpu");
            memory += need(job, "memory");
            queued += *job->queue != '\0';
        }
    }
    if (cpu > world.rooms[node][0].capacity || memory > WORLD_MEMORY_MIB ||
        (world.queue.per_node > 0 && queued > world.queue.per_node)) {
        ck_abort_msg("node%u is overcommitted", node + 1);
    }
}

static void
limits_check(void)
{
    uint32_t queued = 0;
    uint32_t by_ann = 0;

    for (uint32_t i = 0; i < world.scene.nodes_count; i++) {
        node_check(i);
    }
    for (uint32_t i = 0; i < world.jobs.runs_count; i++) {
        const struct mu_job *job = world_find(world.jobs.runs[i].job);

        queued += *job->queue != '\0';
        by_ann += strcmp(job->user, "ann") == 0;
    }
    if ((world.queue.at_once > 0 && queued > world.queue.at_once) ||
        (world.scene.user_limit > 0 && by_ann > world.scene.user_limit)) {
        ck_abort_msg("a limit is exceeded");
    }
}

/* After a pick that did nothing, every waiting job must have a reason that says so. */
static void
reason_check(const struct mu_job *job)
{
    const char *why = world_why(job->id);

    if (!why || strcmp(why, "about to start") == 0 ||
        (can_fit(job) == (strstr(why, "can never start") != NULL) && !endless &&
         job->kind != MU_JOB_KIND_WIDE)) {
        ck_abort_msg("job %d has a wrong reason: %s", (int)job->id, why);
    }
}

static void
waiting_check(void)
{
    const struct mu_job *first = NULL;
    struct mu_job_memo memo = {.arena = &world.scratch};

    world.scene.memo = &memo;
    for (uint32_t i = 0; i < world.jobs.jobs_count; i++) {
        const struct mu_job *job = &world.jobs.jobs[i];

        if (job->ended_ms != 0 || job->id == endless) {
            continue;
        }
        if (mu_job_ready_tasks_count(job, world.scene.wall_ms) > 0) {
            reason_check(job);
        }
        if (*job->series && job->running == 0 &&
            world.scene.wall_ms - job->submitted_ms > SCHEDULE_BOUND_MS) {
            ck_abort_msg("a schedule starves: %s", world_why(job->id));
        }
        first = first || *job->series || !can_fit(job) ? first : job;
    }
    if (!first || first->id != oldest || first->running > 0) {
        oldest = first ? first->id : 0;
        oldest_since_ms = world.scene.wall_ms;
    } else if (world.scene.wall_ms - oldest_since_ms > BOUND_MS) {
        ck_abort_msg("job %d starves: %s", (int)oldest, world_why(oldest));
    }
    world.scene.memo = NULL;
}

START_TEST(waiting_is_bounded)
{
    static const char *const names[STREAMS] = {"s0", "s1", "s2", "s3", "s4"};
    struct mu_job job = world_job("eve", 1);

    mu_prng_init(&prng, (uint64_t)_i);
    has_wide_jobs = _i >= SEEDS;
    cluster_draw();
    job.node = "node1";
    endless = draw(0, 3) ? 0 : world_submit(job);
    oldest = 0;
    (void)world_pick();
    world.scene.wall_ms += AGING_MS; /* From then on, nothing is reserved behind that task. */
    for (int i = 0; i < STREAMS; i++) {
        streams[i] = (struct stream){.job = job_draw(names[i]), .backlog = (uint32_t)draw(0, 6)};
    }
    streams[0] = (struct stream){.job = world_job("root", 1), .backlog = (uint32_t)draw(0, 2)};
    streams[0].job.name = streams[0].job.series = names[0];
    for (int tick = 0; tick < TICKS; tick++) {
        world.scene.wall_ms += TICK_MS;
        tasks_finish();
        streams_feed();
        while (world_pick() > 0) {
            limits_check();
        }
        waiting_check();
    }
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("job_starvation");
    TCase *tcase = tcase_create("job_starvation");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, world_setup, world_teardown);
    tcase_set_timeout(tcase, 120);
    tcase_add_loop_test(tcase, waiting_is_bounded, 0, SEEDS + WIDE_SEEDS);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
