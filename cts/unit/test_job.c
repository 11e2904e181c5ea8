/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Work that ends: each part has one outcome, whatever fails; what may not be started
 * twice is not; who waits is told why. */

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/prng.h"
#include "base/text.h"
#include "job/lost.h"
#include "job/pick.h"
#include "replica/body.h"

static struct mu_arena arena;
static struct mu_arena scratch;
static struct mu_jobs jobs;

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 30);
    mu_arena_init(&scratch, 1 << 30);
    mu_job_table_init(&jobs);
}

static void
teardown(void)
{
    mu_arena_done(&arena);
    mu_arena_done(&scratch);
}

static struct mu_job
job_of(uint32_t parts)
{
    return (struct mu_job){.name = "night",
                           .user = "ann",
                           .queue = "",
                           .node = "",
                           .resource = "",
                           .series = "",
                           .parts = parts};
}

static struct mu_job_answer
apply(struct mu_job_entry entry)
{
    entry.user = entry.user ? entry.user : "ann";
    entry.text = "";
    entry.wall_ms = entry.wall_ms ? entry.wall_ms : 1000;
    return mu_job_table_apply(&jobs, &arena, &scratch, 100, &entry);
}

static uint64_t
submit(struct mu_job job)
{
    struct mu_job_answer answer =
        apply((struct mu_job_entry){.type = MU_JOB_ENTRY_SUBMIT, .job = job});

    ck_assert_msg(answer.error == 0, "%s", answer.text);
    return answer.id;
}

static uint64_t
grant(uint64_t id, uint32_t part, uint32_t node_id)
{
    return apply((struct mu_job_entry){.type = MU_JOB_ENTRY_GRANT,
                                       .id = id,
                                       .part = part,
                                       .node_id = node_id,
                                       .life = node_id})
        .id;
}

static void
end(uint64_t number, uint32_t node_id, enum mu_job_end_cause how, int rc)
{
    (void)apply((struct mu_job_entry){
        .type = MU_JOB_ENTRY_END, .number = number, .node_id = node_id, .how = how, .rc = rc});
}

static void
lose(uint32_t node_id)
{
    (void)apply(
        (struct mu_job_entry){.type = MU_JOB_ENTRY_LOST, .node_id = node_id, .life = node_id});
}

static int
control(uint64_t id, enum mu_job_control word, const char *user)
{
    return apply((struct mu_job_entry){
                     .type = MU_JOB_ENTRY_CONTROL, .id = id, .word = word, .user = user})
        .error;
}

static struct mu_job_capacity rooms[3][2];
static struct mu_job_node nodes[3];

/* Three unequal nodes. */
static struct mu_job_context
context_make(void)
{
    static const char *const names[] = {"node1", "node2", "node3"};

    for (uint32_t i = 0; i < 3; i++) {
        rooms[i][0] = (struct mu_job_capacity){"cpu", 4 << i, 4 << i};
        rooms[i][1] = (struct mu_job_capacity){"memory", 16, 16};
        nodes[i] = (struct mu_job_node){
            .id = i + 1, .name = names[i], .life = i + 1, .rooms = rooms[i], .rooms_count = 2};
    }
    return (struct mu_job_context){
        .jobs = &jobs, .nodes = nodes, .nodes_count = 3, .wall_ms = 1000};
}

static uint32_t
pick(struct mu_job_context *scene, struct mu_job_entry **entries)
{
    return mu_job_pick_next_entries(scene, &scratch, 1000, entries);
}

/* One outcome, recorded once: a second report of the same run changes nothing. */
START_TEST(a_saved_job_with_a_used_id_might_have_finished)
{
    struct mu_jobs current = {.next_job = submit(job_of(1)) + (uint64_t)_i};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &arena);
    ck_assert_uint_eq(mu_job_lost_describe(&jobs, &current, &text), 1);
    ck_assert_int_eq(strstr(text.data, "might have finished") != NULL, _i);
}
END_TEST

START_TEST(ends_once)
{
    uint64_t id = submit(job_of(1));
    uint64_t run = grant(id, 1, 1);

    ck_assert_uint_ne(run, 0);
    ck_assert_uint_eq(grant(id, 1, 2), 0); /* It runs already. */
    end(run, 2, MU_JOB_EXITED, 0);         /* Not that node's. */
    ck_assert_uint_eq(jobs.runs_count, 1);
    end(run, 1, MU_JOB_EXITED, 3);
    end(run, 1, MU_JOB_EXITED, 0);
    ck_assert_uint_eq(mu_job_table_find(&jobs, id)->counts.failed, 1);
    ck_assert_uint_eq(mu_job_table_find(&jobs, id)->counts.ok, 0);
    ck_assert_int_ne(mu_job_table_find(&jobs, id)->ended_ms, 0);
    ck_assert_uint_eq(jobs.ends_count, 1);
}
END_TEST

/* Who cannot run it as it is meant has not started it: others are tried, each once, and
 * what the last one says is the outcome. A retry asks all of them again. */
START_TEST(nodes_refuse)
{
    struct mu_job once = job_of(2);
    struct mu_job_context scene;
    struct mu_job_entry *entries = NULL;
    const struct mu_job *job = NULL;
    uint64_t id;

    once.is_once = true;
    id = submit(once);
    for (uint32_t round = 0; round < 2; round++) {
        for (uint32_t tried = 0; tried < 3; tried++) {
            scene = context_make();
            ck_assert_uint_eq(pick(&scene, &entries), 2);
            for (uint32_t i = 0; i < 2; i++) {
                end(grant(id, entries[i].part, 3 - tried), 3 - tried, MU_JOB_REFUSED, 0);
            }
        }
        scene = context_make();
        ck_assert_uint_eq(pick(&scene, &entries), 1);
        ck_assert_int_eq(entries[0].type, MU_JOB_ENTRY_GIVE_UP);
        job = mu_job_table_find(&jobs, id);
        if (round == 0) { /* Somebody has mended a node, and says so. */
            ck_assert_int_eq(control(id, MU_JOB_RELEASE, "ann"), 0);
            (void)apply(entries[0]);
            ck_assert_uint_eq(mu_job_count_waiting_tasks(job), 2);
        }
    }
    ck_assert(!jobs.ends[jobs.ends_count - 1].is_final);
    (void)apply(entries[0]);
    ck_assert_uint_eq(job->counts.failed, 2);
    ck_assert_int_ne(job->ended_ms, 0);
    ck_assert(jobs.ends[jobs.ends_count - 1].is_final);
}
END_TEST

/* A node that is away may know better; one that is too small never will. */
START_TEST(nodes_that_may_still_take_it)
{
    struct mu_job_context scene;
    struct mu_job_entry *entries;
    uint64_t id = submit(job_of(1));

    end(grant(id, 1, 1), 1, MU_JOB_REFUSED, 0);
    end(grant(id, 1, 2), 2, MU_JOB_REFUSED, 0);
    scene = context_make();
    nodes[2].obstacle = "it is down";
    ck_assert_uint_eq(pick(&scene, &entries), 0);
    ck_assert_str_eq(mu_job_explain_wait(&scene, mu_job_table_find(&jobs, id), &scratch),
                     "node3: it is down, and the other nodes cannot run the job");
    rooms[2][0].capacity = 0;
    ck_assert_uint_eq(pick(&scene, &entries), 1);
    ck_assert_int_eq(entries[0].type, MU_JOB_ENTRY_GIVE_UP);
}
END_TEST

/* What is remembered of a schedule goes with it, unless it has been due again. */
START_TEST(forgets_schedules)
{
    struct mu_job job = job_of(1);
    struct mu_job_entry forget = {
        .type = MU_JOB_ENTRY_REMOVE_SERIES, .text = "nightly", .due_ms = 4000};

    job.series = "nightly";
    job.due_ms = 5000;
    (void)submit(job);
    (void)mu_job_table_apply(&jobs, &arena, &scratch, 100, &forget);
    ck_assert_uint_eq(jobs.series_count, 1);
    forget.due_ms = 5000;
    (void)mu_job_table_apply(&jobs, &arena, &scratch, 100, &forget);
    ck_assert_uint_eq(jobs.series_count, 0);
}
END_TEST

/* What a dead node ran is started again, without counting as a failure; what may be
 * started once only is lost. */
START_TEST(node_dies)
{
    struct mu_job once = job_of(1);
    uint64_t first;
    uint64_t second;
    uint64_t run;

    once.is_once = true;
    first = submit(job_of(1));
    second = submit(once);
    run = grant(first, 1, 1);
    ck_assert_uint_ne(grant(second, 1, 1), 0);
    lose(1);
    ck_assert_uint_eq(mu_job_table_find(&jobs, second)->counts.lost, 1);
    ck_assert_uint_eq(grant(second, 1, 2), 0);
    ck_assert_int_eq(control(second, MU_JOB_RETRY, "ann"), -EPROTO);
    ck_assert_uint_eq(mu_job_count_waiting_tasks(mu_job_table_find(&jobs, first)), 1);
    end(run, 1, MU_JOB_EXITED, 0); /* Too late: it will be done again. */
    ck_assert_uint_gt(grant(first, 1, 2), run);
    ck_assert_uint_eq(jobs.runs[0].tries, 1);
    ck_assert_uint_eq(jobs.runs[0].losses, 1);
}
END_TEST

/* A part under which one node after the other dies is taken for the cause. */
START_TEST(part_kills_nodes)
{
    uint64_t id = submit(job_of(1));

    for (uint32_t i = 1; i <= MU_JOB_LOSSES_MAX; i++) {
        ck_assert_uint_ne(grant(id, 1, i), 0);
        lose(i);
    }
    ck_assert_uint_eq(mu_job_table_find(&jobs, id)->counts.lost, 1);
}
END_TEST

START_TEST(waits_for_success)
{
    struct mu_job next = job_of(1);
    uint64_t first = submit(job_of(1));
    uint64_t second;

    next.after[0] = first;
    next.after_count = 1;
    second = submit(next);
    ck_assert_uint_eq(grant(second, 1, 1), 0);
    end(grant(first, 1, 1), 1, MU_JOB_EXITED, 1);
    ck_assert_uint_eq(grant(second, 1, 1), 0);
    ck_assert_int_eq(control(first, MU_JOB_RETRY, "eve"), -EACCES);
    ck_assert_int_eq(control(first, MU_JOB_RETRY, "root"), 0);
    end(grant(first, 1, 1), 1, MU_JOB_EXITED, 0);
    ck_assert_uint_ne(grant(second, 1, 1), 0);
}
END_TEST

/* A submission that comes twice, or a due time, leads to one job. */
START_TEST(comes_twice)
{
    struct mu_job_entry entry = {
        .type = MU_JOB_ENTRY_SUBMIT, .incarnation = 7, .request = 3, .job = job_of(1)};
    struct mu_job due = job_of(1);
    uint64_t id = apply(entry).id;

    ck_assert_uint_eq(apply(entry).id, id);
    due.series = "nightly";
    due.due_ms = 5000;
    id = submit(due);
    ck_assert_uint_eq(submit(due), id);
    due.due_ms = 4000;
    ck_assert_uint_eq(submit(due), 0);
    due.due_ms = 6000; /* Left out, */
    due.parts = 0;
    ck_assert_uint_eq(submit(due), 0);
    due.parts = 1; /* and so it stays. */
    ck_assert_uint_eq(submit(due), 0);
    ck_assert_uint_eq(jobs.jobs_count, 2);
}
END_TEST

START_TEST(cancel_array)
{
    uint64_t id = submit(job_of(100));
    uint64_t run = grant(id, 1, 1);

    ck_assert_int_eq(control(id, MU_JOB_CANCEL, "ann"), 0);
    ck_assert_int_eq(mu_job_table_find(&jobs, id)->ended_ms, 0);
    ck_assert_int_eq(jobs.runs[0].stop, MU_JOB_STOP_CANCEL);
    end(run, 1, MU_JOB_STOPPED, 15);
    ck_assert_uint_eq(mu_job_table_find(&jobs, id)->counts.cancelled, 100);
    ck_assert_int_eq(control(id, MU_JOB_CANCEL, "ann"), -EALREADY);
    ck_assert_int_eq(control(id, MU_JOB_RETRY, "ann"), 0);
    ck_assert_uint_eq(mu_job_count_waiting_tasks(mu_job_table_find(&jobs, id)), 100);
}
END_TEST

static void
whole_visit(struct mu_archive *archive, struct mu_jobs *table)
{
    mu_job_table_visit(archive, table);
    mu_job_table_visit_refusing_nodes(archive, table);
}

static struct mu_span
encode(struct mu_arena *to)
{
    return mu_body_encode(to, whole_visit, &jobs);
}

/* Whatever happens in whatever order, all that job.h promises holds: the reader
 * takes nothing else. And the same bytes come out again. */
START_TEST(random_steps)
{
    struct mu_prng prng;
    struct mu_jobs copy;

    mu_prng_init(&prng, (uint64_t)_i);
    for (uint32_t step = 0; step < 3000; step++) {
        struct mu_job_entry entry = {
            .type = (enum mu_job_entry_type)mu_prng_below(&prng, MU_JOB_ENTRY_REMOVE_SERIES),
            .job = job_of((uint32_t)mu_prng_below(&prng, 9) + 1),
            .wall_ms = step + 1,
            .word = (enum mu_job_control)mu_prng_below(&prng, 4),
            .node_id = (uint32_t)mu_prng_below(&prng, 3),
            .stop = (enum mu_job_stop)mu_prng_below(&prng, 3),
            .how = (enum mu_job_end_cause)mu_prng_below(&prng, 5),
            .rc = (int32_t)mu_prng_below(&prng, 2),
        };
        const struct mu_job *job;
        struct mu_digest digest;
        struct mu_span bytes;

        entry.job.is_once = mu_prng_below(&prng, 4) == 0;
        entry.job.retries = entry.job.is_once ? 0 : (uint32_t)mu_prng_below(&prng, 3);
        entry.job.begin_by_ms = step + 50;
        entry.id = jobs.next_job - 1 - mu_prng_below(&prng, 10);
        if (jobs.runs_count > 0) {
            entry.number = jobs.runs[mu_prng_below(&prng, jobs.runs_count)].number;
        }
        job = mu_job_table_find(&jobs, entry.id);
        if (job) {
            entry.part = job->again.count > 0 ? job->again.items[0].first : job->next;
        }
        if (mu_prng_below(&prng, 4) == 0) {
            entry.job.after[entry.job.after_count++] = jobs.next_job - 1;
        }
        (void)apply(entry);
        digest = mu_job_table_digest(&jobs, &scratch);
        if (step % 50 == 0) {
            bytes = encode(&scratch);
            memset(&copy, 0xff, sizeof(copy)); /* The reader must set every member. */
            ck_assert(mu_body_decode(&scratch, bytes, whole_visit, &copy));
            /* What the rows remember is what they are. */
            ck_assert(mu_digest_is_equal(mu_job_table_digest(&copy, &scratch), digest));
            ck_assert_uint_eq(copy.totals.open, jobs.totals.open);
            ck_assert_uint_eq(copy.totals.parts, jobs.totals.parts);
            ck_assert_uint_eq(copy.totals.ended, jobs.totals.ended);
            ck_assert_uint_eq(copy.totals.waiting, jobs.totals.waiting);
            ck_assert_uint_eq(copy.totals.size, jobs.totals.size);
            jobs = copy;
            ck_assert(encode(&scratch).size == bytes.size);
            ck_assert(memcmp(encode(&scratch).data, bytes.data, bytes.size) == 0);
        }
    }
    ck_assert_uint_gt(jobs.ends_count, 100);
}
END_TEST

/* Who submits without end hears where it is, and what waits already is unharmed. */
START_TEST(flood)
{
    struct mu_job_answer answer = {0};

    for (int i = 0; i < 100000; i++) {
        mu_arena_reset(&scratch);
        answer = apply((struct mu_job_entry){.type = MU_JOB_ENTRY_SUBMIT, .job = job_of(1)});
        ck_assert_int_eq(answer.error, i < MU_JOBS_COUNT_MAX ? 0 : -ENOSPC);
    }
    ck_assert_ptr_nonnull(strstr(answer.text, "job table is full"));
    ck_assert_uint_eq(jobs.jobs_count, MU_JOBS_COUNT_MAX);
    end(grant(1, 1, 1), 1, MU_JOB_EXITED, 0);
    ck_assert_uint_eq(submit(job_of(1)), MU_JOBS_COUNT_MAX + 1);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("job");
    TCase *tcase = tcase_create("job");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, a_saved_job_with_a_used_id_might_have_finished, 0, 2);
    tcase_add_test(tcase, ends_once);
    tcase_add_test(tcase, nodes_refuse);
    tcase_add_test(tcase, nodes_that_may_still_take_it);
    tcase_add_test(tcase, forgets_schedules);
    tcase_add_test(tcase, node_dies);
    tcase_add_test(tcase, part_kills_nodes);
    tcase_add_test(tcase, waits_for_success);
    tcase_add_test(tcase, comes_twice);
    tcase_add_test(tcase, cancel_array);
    tcase_add_loop_test(tcase, random_steps, 0, 20);
    tcase_add_test(tcase, flood);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
