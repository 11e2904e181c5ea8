/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Entries without options have the bytes, the answers and the effect that they had in release
 * 0.2. So its journal and its table open unchanged, and a mixed cluster agrees on digests. */

#include <check.h>
#include <stdlib.h>

#include "base/prng.h"
#include "job/job.h"
#include "job/spec.h"
#include "replica/body.h"

enum { STEPS = 30000 };

/* What history() returns when it is compiled with lib/job of release 0.2. */
static const uint64_t history_of_release[] = {
    UINT64_C(0xb99a817c4d376b24), UINT64_C(0x09205647a34001ec), UINT64_C(0xa2193a02219592e0)};

static uint32_t
draw(struct mu_prng *prng, uint32_t bound)
{
    return (uint32_t)mu_prng_below(prng, bound);
}

static void
submission_draw(struct mu_prng *prng, const struct mu_jobs *jobs, struct mu_job_entry *entry)
{
    static struct mu_job_need needs[] = {{"cpu", 1}, {"memory", 64}};
    static const char *const series[] = {"", "", "", "daily", "hourly", "weekly"};
    struct mu_job *job = &entry->job;

    *job = (struct mu_job){.name = "night", .user = "ann", .needs = needs};
    job->needs_count = draw(prng, 3);
    job->parts = draw(prng, 7);
    job->at_once = draw(prng, 4);
    job->priority = (int32_t)draw(prng, 100000);
    job->is_once = draw(prng, 4) == 0;
    job->retries = job->is_once ? 0 : draw(prng, 3);
    job->begin_by_ms = entry->wall_ms + 20;
    job->series = series[draw(prng, 6)];
    job->due_ms = entry->wall_ms / 50 - draw(prng, 2);
    while (job->after_count < 3 && draw(prng, 4) == 0) {
        job->after[job->after_count++] = jobs->next_job - draw(prng, 4);
    }
    entry->incarnation = draw(prng, 2);
    entry->request = (uint64_t)entry->wall_ms / 8;
}

static struct mu_job_entry
entry_draw(struct mu_prng *prng, const struct mu_jobs *jobs, int64_t wall_ms)
{
    struct mu_job_entry entry = {.wall_ms = wall_ms, .user = "ann", .text = "daily"};
    const struct mu_job *job;

    entry.type = (enum mu_job_entry_type)draw(prng, MU_JOB_ENTRY_REMOVE_SERIES + 6);
    entry.type = entry.type <= MU_JOB_ENTRY_REMOVE_SERIES ? entry.type : entry.type % 3;
    entry.word = (enum mu_job_control)(draw(prng, 7) % 5 % 4);
    entry.node_id = draw(prng, 2);
    entry.life = draw(prng, 8) == 0 ? 1 : 0;
    entry.stop = (enum mu_job_stop)draw(prng, 3);
    entry.how = (enum mu_job_end_cause)(draw(prng, 8) % 5);
    entry.rc = (int32_t)draw(prng, 2);
    entry.id = jobs->next_job - 1 - draw(prng, 6);
    entry.due_ms = wall_ms / 50;
    if (jobs->runs_count > 0) {
        entry.number = jobs->runs[draw(prng, jobs->runs_count)].number;
    }
    job = mu_job_table_find(jobs, entry.id);
    if (job) {
        entry.part = job->again.count > 0 ? job->again.items[0].first : job->next;
    }
    if (entry.type == MU_JOB_ENTRY_SUBMIT) {
        submission_draw(prng, jobs, &entry);
    }
    return entry;
}

static void
table_visit(struct mu_archive *archive, struct mu_jobs *jobs)
{
    mu_job_table_visit(archive, jobs);
    mu_job_table_visit_refusing_nodes(archive, jobs);
}

static struct mu_digest
digest_add(struct mu_digest digest, struct mu_span bytes)
{
    return mu_digest_join(digest, mu_digest_of(bytes.data, bytes.size));
}

/* Sums up all that a random history stores and answers. Everything is read back on the way. */
static uint64_t
history(uint64_t seed)
{
    static const char *words[] = {"echo", "caf\351"};
    struct mu_job_spec spec = {
        .uid = 7, .folder = "rel", .output = "%j", .words = words, .words_count = 2};
    struct mu_digest sum = {0};
    struct mu_arena arena;
    struct mu_prng prng;
    struct mu_jobs jobs;

    mu_arena_init(&arena, 1 << 30);
    mu_prng_init(&prng, seed);
    mu_job_table_init(&jobs);
    for (int64_t step = 1; step <= STEPS; step++) {
        struct mu_job_entry drawn = entry_draw(&prng, &jobs, step);
        struct mu_job_entry entry = {0};
        struct mu_job_answer answer;
        struct mu_span bytes;

        drawn.job.spec = mu_body_encode(&arena, mu_job_spec_visit, &spec);
        bytes = mu_body_encode(&arena, mu_job_entry_visit, &drawn);
        ck_assert(mu_body_decode(&arena, bytes, mu_job_entry_visit, &entry));
        answer = mu_job_table_apply(&jobs, &arena, &arena, 100, &entry);
        sum = mu_digest_join(digest_add(sum, bytes),
                             (struct mu_digest){answer.id, (uint64_t)answer.error});
        if (step % 2500 == 0) {
            sum = mu_digest_join(sum, mu_job_table_digest(&jobs, &arena));
            bytes = mu_body_encode(&arena, table_visit, &jobs);
            sum = digest_add(sum, bytes);
            ck_assert(mu_body_decode(&arena, bytes, table_visit, &jobs));
        }
    }
    ck_assert_uint_gt(jobs.ends_count, 500);
    mu_arena_done(&arena);
    return sum.low;
}

START_TEST(history_is_that_of_the_release)
{
    ck_assert_uint_eq(history((uint64_t)_i), history_of_release[_i]);
}
END_TEST

/* The run directories of release 0.2 hold such orders. */
START_TEST(order_of_the_release_is_read)
{
    static const char *words[] = {"true"};
    struct mu_job_order order = {.part = 3, .node = "", .name = "", .user = "", .schedule = ""};
    struct mu_job_order read = {0};
    struct mu_arena arena;
    struct mu_span bytes;

    mu_arena_init(&arena, 1 << 20);
    order.spec =
        (struct mu_job_spec){.folder = "", .output = "/%j", .words = words, .words_count = 1};
    bytes = mu_body_encode(&arena, mu_job_order_visit, &order);
    bytes.size -= 4 + 1 + 3 * 4; /* The script, its flag, the index and two needs. */
    ck_assert(mu_body_decode(&arena, bytes, mu_job_order_visit, &read));
    ck_assert_uint_eq(read.index, 3);
    ck_assert_str_eq(read.spec.script, "");
    ck_assert_str_eq(mu_job_order_output_path(&read, &arena), "/%j");
    mu_arena_done(&arena);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("job format");
    TCase *tcase = tcase_create("job format");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_set_timeout(tcase, 120);
    tcase_add_loop_test(tcase, history_is_that_of_the_release, 0, 3);
    tcase_add_test(tcase, order_of_the_release_is_read);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
