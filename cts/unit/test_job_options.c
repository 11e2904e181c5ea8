/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The options of jobs, from the API request through the codec to the table. */

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/job_request.h"
#include "base/prng.h"
#include "base/text.h"
#include "daemon/api/api.h"
#include "job/downgrade.h"
#include "job/range.h"
#include "job/spec.h"
#include "job/totals.h"
#include "node/core.h"
#include "replica/body.h"
#include "replica/feature.h"
#include "replica/state.h"

static struct mu_arena arena;
static struct mu_state state;
static struct mu_state_member member;
static struct mu_api_credentials client;
static const char *refusal;
static const char *refused_field;

static void
become(const char *user)
{
    client.uid = strcmp(user, "root") == 0 ? 0 : 1000;
    ck_assert(mu_text_format(client.user, sizeof(client.user), "%s", user));
}

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 30);
    mu_state_init(&state, &arena, &arena);
    member.feature_level = MU_FEATURE_LEVEL;
    state.members = &member;
    state.members_count = 1;
    state.wall_ms = 1000000;
    become("root");
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

/* Returns the ID in the answer, or a negative errno. */
static int64_t
apply(struct mu_job_entry entry)
{
    struct mu_job_entry read = {0};
    struct mu_job_answer answer;
    struct mu_span bytes;

    entry.wall_ms = state.wall_ms;
    bytes = mu_body_encode(&arena, mu_job_entry_visit, &entry);
    ck_assert(mu_body_decode(&arena, bytes, mu_job_entry_visit, &read));
    answer = mu_job_table_apply(&state.jobs, &arena, &arena, 100, &read);
    refusal = answer.text;
    return answer.error < 0 ? answer.error : (int64_t)answer.id;
}

/* 'text' is JSON with single quotes. */
static int
admit(char *text, struct mu_job_entry *ret_entry)
{
    struct mu_errbuf err = {.text = ""};
    json_t *request;
    int r;

    for (char *at = strchr(text, '\''); at; at = strchr(at, '\'')) {
        *at = '"';
    }
    request = json_loads(text, 0, NULL);
    ck_assert_msg(request, "%.200s", text);
    r = mu_job_request_read(request, &client, &arena, ret_entry, &err);
    r = r < 0 ? r : mu_job_request_admit(&state, &client, ret_entry, &err);
    refusal = mu_arena_strdup(&arena, err.text);
    refused_field = err.field;
    json_decref(request);
    return r;
}

static char *
submission(const char *fields)
{
    return mu_text_make(&arena, "{'job':{'command':['x']%s%s}}", *fields ? "," : "", fields);
}

static int64_t
ask(char *text)
{
    struct mu_job_entry entry;
    int r = admit(text, &entry);

    return r < 0 ? r : apply(entry);
}

static int64_t
submit(const char *fields)
{
    return ask(submission(fields));
}

static int64_t
control(const char *word, int64_t id, const char *tasks)
{
    return ask(mu_text_make(&arena, "{'word':'%s','id':%lld,'tasks':%s}", word, (long long)id,
                            tasks ? mu_text_make(&arena, "'%s'", tasks) : "null"));
}

static const struct mu_job *
job_of(int64_t id)
{
    const struct mu_job *job = mu_job_table_find(&state.jobs, (uint64_t)id);

    ck_assert_msg(job, "no job %lld: %s", (long long)id, refusal);
    return job;
}

/* Starts the first task that is ready, and returns the number of its run, or 0. */
static int64_t
start(int64_t id)
{
    return apply(
        (struct mu_job_entry){.type = MU_JOB_ENTRY_GRANT,
                              .id = (uint64_t)id,
                              .part = mu_job_nth_ready_task(job_of(id), state.wall_ms, 0)});
}

static void
finish(int64_t number, enum mu_job_end_cause how, int32_t rc)
{
    (void)apply((struct mu_job_entry){
        .type = MU_JOB_ENTRY_END, .number = (uint64_t)number, .how = how, .rc = rc});
}

static void
table_visit(struct mu_archive *archive, struct mu_jobs *jobs)
{
    mu_job_table_visit(archive, jobs);
    mu_job_table_visit_refusing_nodes(archive, jobs);
}

/* Replaces the table by what a joining node would have. */
static void
transfer(void)
{
    struct mu_digest digest = mu_job_table_digest(&state.jobs, &arena);
    struct mu_span bytes = mu_body_encode(&arena, table_visit, &state.jobs);
    struct mu_jobs copy = {0};

    ck_assert(mu_body_decode(&arena, bytes, table_visit, &copy));
    ck_assert(mu_digest_is_equal(mu_job_table_digest(&copy, &arena), digest));
    ck_assert_uint_eq(copy.totals.waiting, state.jobs.totals.waiting);
    ck_assert_uint_eq(copy.totals.size, state.jobs.totals.size);
    ck_assert_uint_eq(copy.totals.users_count, state.jobs.totals.users_count);
    state.jobs = copy;
}

START_TEST(a_refusal_names_the_option)
{
    const char *const cases[][2] = {{mu_text_make(&arena, "'name':'%0999d'", 1), "--name"},
                                    {mu_text_make(&arena, "'queue':'%0999d'", 1), "--queue"},
                                    {"'once':true,'retries':1", "--retries"},
                                    {"'needs':{'cpu':-1}", "--need"},
                                    {"'script':' '", "command"}};

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ck_assert_int_lt(submit(cases[i][0]), 0);
        ck_assert_pstr_eq(refused_field, cases[i][1]);
    }
}
END_TEST

START_TEST(tasks_are_cancelled_and_retried_by_index)
{
    int64_t id = submit("'parts':10,'first_index':0,'index_step':10");
    int64_t first = start(id);

    ck_assert_uint_eq(mu_job_task_index(job_of(id), 10), 90);
    ck_assert_uint_eq(mu_job_task_number_from_index(job_of(id), 0), 1);
    ck_assert_uint_eq(mu_job_task_number_from_index(job_of(id), 5), 0);
    finish(start(id), MU_JOB_EXITED, 1);
    ck_assert_int_eq(control("cancel", id, "5"), -ENOENT);
    ck_assert_int_eq(control("cancel", id, "20-100"), -ENOENT);
    ck_assert_int_eq(control("cancel", id, "10"), -EALREADY);
    ck_assert_int_eq(control("hold", id, "10"), -EINVAL);
    ck_assert_int_eq(control("cancel", id, "0,35-75"), 0);
    ck_assert_int_eq(state.jobs.runs[0].stop, MU_JOB_STOP_CANCEL);
    finish(first, MU_JOB_STOPPED, 0);
    transfer();
    ck_assert_uint_eq(job_of(id)->counts.cancelled, 5);
    ck_assert_uint_eq(mu_job_nth_ready_task(job_of(id), 0, 1), 4);
    ck_assert_uint_eq(mu_job_nth_ready_task(job_of(id), 0, 2), 9);
    ck_assert_int_eq(control("retry", id, "20"), -EALREADY);
    ck_assert_int_eq(control("retry", id, "10-50:40"), 0);
    ck_assert_uint_eq(job_of(id)->counts.failed, 0);
    ck_assert_uint_eq(job_of(id)->counts.cancelled, 4);
    ck_assert_uint_eq(mu_job_count_waiting_tasks(job_of(id)), 6);
    transfer();
}
END_TEST

/* A batch, and at a cold start a thousand of them, share one arena. */
START_TEST(requests_for_tasks_leave_no_garbage)
{
    int64_t id = submit("'parts':20000");
    size_t used;

    ck_assert_int_eq(control("cancel", id, "1-20000:2"), 0);
    used = arena.used;
    for (unsigned i = 0; i < 20; i++) {
        ck_assert_int_eq(control("retry", id, "1-10000:2"), 0);
        ck_assert_int_eq(control("cancel", id, "1-10000:2"), 0);
    }
    ck_assert_uint_lt(arena.used - used, 2 << 20);
    ck_assert_uint_eq(job_of(id)->failed.count, 10000);
    transfer();
}
END_TEST

START_TEST(deadline_reaches_tasks_before_a_cancelled_one)
{
    int64_t id = submit("'parts':3,'begin_by_ms':2000000");

    ck_assert_int_eq(control("cancel", id, "3"), 0);
    ck_assert(mu_job_has_unstarted(job_of(id)));
    state.wall_ms = 2000000;
    (void)apply((struct mu_job_entry){.type = MU_JOB_ENTRY_EXPIRE, .id = (uint64_t)id});
    transfer();
    ck_assert_int_eq(mu_job_outcome(job_of(id)), MU_JOB_OUTCOME_CANCELLED);
    ck_assert(job_of(id)->has_expired);
}
END_TEST

START_TEST(dependencies_follow_the_outcome)
{
    const bool is_ok = _i == 0;
    int64_t before = submit("");
    int64_t success = submit("'after':[1]");
    int64_t failure = submit("'after_failure':[1]");
    int64_t any = submit("'after_any':[1,3]");

    transfer();
    ck_assert_int_eq(start(failure), 0);
    finish(start(before), MU_JOB_EXITED, is_ok ? 0 : 1);
    ck_assert_int_eq(start(success) != 0, is_ok);
    ck_assert_uint_eq(job_of(failure)->unmet, is_ok ? 1 : 0);
    ck_assert_int_eq(start(failure) != 0, !is_ok);
    ck_assert_int_eq(start(any) != 0, is_ok);
    ck_assert_int_eq(submit("'after_failure':[1]") == -EPROTO, is_ok);
    if (!is_ok) {
        ck_assert_int_eq(control("retry", before, NULL), 0);
        finish(start(before), MU_JOB_EXITED, 0);
        ck_assert_int_gt(start(success), 0);
    }
}
END_TEST

START_TEST(only_a_failure_is_followed_by_the_pause)
{
    int64_t id = submit("'parts':2,'retries':1,'retry_delay_ms':60000");
    int64_t ready_ms;

    finish(start(id), MU_JOB_EXITED, 1);
    finish(start(id), MU_JOB_STOPPED, 0);
    transfer();
    ready_ms = mu_job_next_ready_ms(job_of(id), state.wall_ms);
    ck_assert_int_ge(ready_ms, state.wall_ms + 60000);
    ck_assert_uint_eq(mu_job_ready_tasks_count(job_of(id), ready_ms - 1), 1);
    ck_assert_uint_eq(mu_job_nth_ready_task(job_of(id), ready_ms - 1, 0), 2);
    ck_assert_uint_eq(mu_job_ready_tasks_count(job_of(id), ready_ms), 2);
}
END_TEST

START_TEST(clock_that_is_set_back_does_not_prolong_the_pause)
{
    int64_t id = submit("'retries':1,'retry_delay_ms':5000");

    finish(start(id), MU_JOB_EXITED, 1);
    ck_assert_uint_eq(mu_job_ready_tasks_count(job_of(id), state.wall_ms - 30000), 0);
    ck_assert_uint_eq(mu_job_ready_tasks_count(job_of(id), state.wall_ms - 600000), 1);
    ck_assert_int_eq(mu_job_next_ready_ms(job_of(id), state.wall_ms - 600000), 0);
}
END_TEST

START_TEST(users_leave_a_reserve)
{
    static const char *const users[] = {"ann", "bob", "cid"};
    struct mu_job_entry racing;

    become("ann");
    ck_assert_int_eq(admit(submission("'parts':100000"), &racing), 0);
    for (unsigned i = 0; i < 8; i++) {
        become(users[i / 3]);
        ck_assert_int_gt(submit("'parts':100000"), 0);
    }
    ck_assert_int_eq(submit(""), -ENOSPC);
    ck_assert_int_eq(apply(racing), -EDQUOT);
    become("ann");
    ck_assert_int_eq(control("cancel", 1, NULL), 0);
    ck_assert_int_gt(submit("'parts':100000"), 0);
    ck_assert_int_eq(control("retry", 1, NULL), -EDQUOT);
    become("root");
    ck_assert_int_gt(submit("'parts':100000"), 0);
    ck_assert_int_gt(submit("'parts':100000"), 0);
    ck_assert_int_eq(submit(""), -ENOSPC);
    ck_assert_int_gt(submit("'series':'backup','due_ms':1"), 0);
}
END_TEST

START_TEST(finished_scripts_do_not_fill_the_table)
{
    char *script = mu_arena_new(&arena, char, MU_JOB_SCRIPT_SIZE_MAX + 2);
    struct mu_job_entry entry;
    int64_t small = submit("");

    ck_assert_int_eq(control("cancel", small, NULL), 0);
    memset(script, ':', MU_JOB_SCRIPT_SIZE_MAX + 1);
    ck_assert_int_eq(submit(mu_text_make(&arena, "'script':'%s'", script)), -EINVAL);
    ck_assert_int_eq(admit(submission(mu_text_make(&arena, "'script':'%s'", script + 1)), &entry),
                     0);
    for (unsigned i = 0; i < MU_JOBS_SIZE_MAX / MU_JOB_SCRIPT_SIZE_MAX + 1; i++) {
        ck_assert_int_eq(control("cancel", apply(entry), NULL), 0);
    }
    ck_assert_int_eq(mu_job_outcome(job_of(small)), MU_JOB_OUTCOME_CANCELLED);
}
END_TEST

START_TEST(old_job_can_be_retried_after_it_has_failed)
{
    int64_t old = submit("");
    int64_t number = start(old);

    for (unsigned i = 0; i < MU_JOBS_ENDED_MAX + MU_JOBS_ENDED_MAX / 8; i++) {
        ck_assert_int_eq(control("cancel", submit(""), NULL), 0);
    }
    state.wall_ms++;
    (void)apply((struct mu_job_entry){
        .type = MU_JOB_ENTRY_END, .number = (uint64_t)number, .rc = 1, .has_options = true});
    ck_assert_uint_eq(state.jobs.totals.ended, MU_JOBS_ENDED_MAX);
    ck_assert_int_eq(control("retry", old, NULL), 0);
    transfer();
}
END_TEST

START_TEST(series_knows_its_next_and_last_run)
{
    int64_t id = submit("'series':'s','due_ms':10,'next_due_ms':20,'calendar':'a'");
    const struct mu_job_series *series;

    finish(start(id), MU_JOB_EXITED, 0);
    ck_assert_int_eq(submit("'series':'s','due_ms':10,'next_due_ms':30,'calendar':'b'"), id);
    id = submit("'series':'s','manual':true");
    state.wall_ms += 5;
    finish(start(id), MU_JOB_SIGNALLED, 9);
    transfer();
    series = mu_job_table_find_series(&state.jobs, "s");
    ck_assert_int_eq(series->newest_due_ms, 10);
    ck_assert_int_eq(series->next_due_ms, 30);
    ck_assert_str_eq(series->calendar, "b");
    ck_assert_uint_eq(series->last_job, (uint64_t)id);
    ck_assert_int_eq(series->last_status, 137);
    ck_assert_int_eq(series->last_success_ms, state.wall_ms - 5);
    ck_assert_int_gt(submit("'series':'s','manual':true"), id);
    /* A run under a clock that was far ahead does not silence it. */
    ck_assert_int_gt(submit("'series':'s','due_ms':90000000000,'calendar':'b'"), 0);
    ck_assert_int_gt(submit("'series':'s','due_ms':40,'calendar':'b'"), 0);
    ck_assert_int_eq(submit("'series':'s','due_ms':35,'calendar':'b'"), 0);
}
END_TEST

/* As after a power loss that resets the clocks, until the time service corrects them. */
START_TEST(due_time_is_not_served_again_after_a_clock_error)
{
    static const char nightly[] = "'series':'s','due_ms':900000000,'next_due_ms':986400000";
    int64_t id;

    state.wall_ms = 900000000;
    id = submit(nightly);
    state.wall_ms = 5000;
    ck_assert_int_eq(submit("'series':'s','left_out':true,'due_ms':5000,'next_due_ms':9000"), 0);
    ck_assert_int_eq(state.jobs.series[0].newest_due_ms, 5000);
    state.wall_ms = 900600000;
    ck_assert_int_eq(submit(nightly), id);
    ck_assert_int_eq(state.jobs.series[0].newest_due_ms, 900000000);
    ck_assert_int_eq(state.jobs.series[0].next_due_ms, 986400000);
    /* If the earlier time was the right one, the due time comes again by itself. */
    state.wall_ms = 5000;
    ck_assert_int_eq(submit("'series':'s','left_out':true,'due_ms':5000,'next_due_ms':9000"), 0);
    state.wall_ms = 900000000;
    ck_assert_int_eq(submit(nightly), id + 1);
}
END_TEST

START_TEST(bytes_arrive_unchanged)
{
    int64_t id = submit("'command':[{'hex':'636166E9'}],'folder':{'hex':'2fff'},"
                        "'script':'\\ufeff#!/bin/sh','output':'%x.%j.%a.%N%%',"
                        "'output_pattern':true");
    struct mu_job_order order = {.job = 7, .index = 0, .name = "../a", .node = "n1"};

    ck_assert_int_eq(mu_job_spec_read(job_of(id)->spec, &arena, &order.spec), 0);
    ck_assert_str_eq(order.spec.words[0], "caf\351");
    ck_assert_str_eq(order.spec.folder, "/\377");
    ck_assert_str_eq(order.spec.script, "#!/bin/sh");
    ck_assert_str_eq(job_of(id)->name, "caf?");
    ck_assert_str_eq(mu_job_order_output_path(&order, &arena), ".._a.7.0.n1%");
    ck_assert_int_eq(mu_job_declared_need(job_of(id), "cpu"), 0);
    ck_assert_int_eq(mu_job_declared_need(job_of(submit("'needs':{'cpu':1}")), "cpu"), 1);
}
END_TEST

static const struct mu_pair mistakes[] = {
    {"'after':3", "expected an array"},
    {"'after':[1],'after_failure':[1]", "different outcomes"},
    {"'needs':['cpu=2']", "expected an object"},
    {"'environment':'A=b'", "expected an object"},
    {"'command':[{'hex':'6'}]", "array of strings"},
    {"'command':[{'hex':'6100'}]", "array of strings"},
    {"'folder':'.'", "absolute path"},
    {"'directory':'.'", "absolute path"},
    {"'output':'/tmp/'", "not a directory"},
    {"'output':'%j%u','output_pattern':true", "\"%u\""},
    {"'script':'true\\r\\n'", "dos2unix"},
    {"'script':' \\n'", "is empty"},
    {"'priority':2147483648", "to 2147483647"},
    {"'priority':-2147483649", "to 2147483647"},
    {"'uid':0", "\"user\""},
    {"'retry_delay_ms':5", "--retries"},
    {"'parts':2,'first_index':2147483647", "highest task index"},
    {"'begin_by_ms':5", "has passed"},
    {"'begin_by_ms':2000000,'not_before_ms':3000000", "never start"},
    {"'manual':true", "\"series\""},
};

START_TEST(mistakes_are_refused)
{
    ck_assert(job_of(submit("'priority':2000000000,'user':'ann','uid':7"))->is_priority_granted);
    become("ann");
    ck_assert(!job_of(submit("'priority':5000"))->is_priority_granted);
    ck_assert_int_lt(submit(mistakes[_i].name), 0);
    ck_assert_msg(strstr(refusal, mistakes[_i].value), "%s", refusal);
}
END_TEST

START_TEST(downgrade_starts_nothing_differently)
{
    int64_t indexed = submit("'parts':3,'first_index':0,'retries':2");
    int64_t cleanup = submit("'after_failure':[1]");
    int64_t delayed = submit("'retries':1,'retry_delay_ms':5");
    int64_t scheduled = submit("'series':'s','next_due_ms':9");
    int64_t running = start(indexed);
    struct mu_job_downgraded *stopped;

    ck_assert_uint_eq(mu_job_downgrade_table(&state.jobs, &arena, &arena, 5, &stopped), 3);
    transfer();
    ck_assert_int_eq(state.jobs.runs[0].stop, MU_JOB_STOP_NONE);
    ck_assert(mu_job_downgrade_has_lost_indexes(job_of(indexed)));
    ck_assert(!mu_job_downgrade_has_lost_indexes(job_of(delayed)));
    finish(running, MU_JOB_STOPPED, 0);
    ck_assert_uint_eq(mu_job_count_waiting_tasks(job_of(indexed)), 0);
    ck_assert_int_eq(control("retry", indexed, NULL), -EPROTO);
    ck_assert_int_eq(mu_job_outcome(job_of(cleanup)), MU_JOB_OUTCOME_CANCELLED);
    ck_assert(job_of(delayed)->is_held);
    ck_assert(!job_of(scheduled)->has_options);
    ck_assert_int_gt(start(scheduled), 0);
    ck_assert_int_eq(state.jobs.series[0].next_due_ms, 0);
}
END_TEST

static void
random_step(struct mu_prng *prng)
{
    static const char *const kinds[] = {"'parts':9,'after':[%d]", "'after_failure':[%d]",
                                        "'parts':9,'first_index':0,'after_any':[%d]"};
    int64_t id = (int64_t)state.jobs.next_job - 1 - (int64_t)mu_prng_below(prng, 4);
    uint32_t first = (uint32_t)mu_prng_below(prng, 9);
    const char *tasks = mu_text_make(&arena, "%u-%u:%u", first, first + first % 4, first % 3 + 1);
    const char *kind = kinds[first % 3];
    uint64_t action = mu_prng_below(prng, 12);

    if (action == 0) {
        (void)submit(
            mu_text_make(&arena, "%.*s%lld]", (int)strcspn(kind, "%"), kind, (long long)id));
    } else if (action == 1) {
        (void)submit(first % 2 ? "'parts':9" : "'parts':9,'retries':1,'retry_delay_ms':9");
    } else if (action < 6) {
        (void)control(action % 2 ? "cancel" : "retry", id, first == 8 ? NULL : tasks);
    } else if (action < 9 && id > 0) {
        (void)start(id);
    } else if (state.jobs.runs_count > 0) {
        finish((int64_t)state.jobs.runs[0].number, (enum mu_job_end_cause)(first % 5), first >= 5);
    }
}

/* The reader takes only a sound table. */
START_TEST(table_stays_sound)
{
    struct mu_job_downgraded *stopped;
    struct mu_prng prng;

    mu_prng_init(&prng, (uint64_t)_i);
    for (unsigned step = 1; step <= 2000; step++) {
        random_step(&prng);
        state.wall_ms += 300;
        (void)mu_job_table_digest(&state.jobs, &arena);
        if (step % 700 == 0) {
            (void)mu_job_downgrade_table(&state.jobs, &arena, &arena, state.wall_ms, &stopped);
        }
        if (step % 50 == 0) {
            transfer();
        }
    }
    ck_assert_uint_gt(state.jobs.ends_count, 50);
}
END_TEST

START_TEST(selection_of_every_second_task_is_allocated_once)
{
    enum { TASKS = 20000 };
    bool *is_selected = mu_arena_new(&arena, bool, TASKS + 1);
    struct mu_job_ranges all = {0};
    size_t used;

    mu_job_ranges_add_tasks(&all, &arena, (struct mu_job_range){.first = 1, .count = TASKS});
    for (unsigned i = 1; i <= TASKS; i += 2) {
        is_selected[i] = true;
    }
    used = arena.used;
    ck_assert_uint_eq(mu_job_ranges_select(&all, &arena, is_selected, true).count, TASKS / 2);
    ck_assert_uint_lt(arena.used - used, sizeof(struct mu_job_range) * TASKS * 3 / 4);
}
END_TEST

START_TEST(queue_and_capacity_may_be_defined_later)
{
    static const struct mu_config empty;

    state.config = &empty;
    ck_assert_int_gt(submit("'queue':'night'"), 0);
    ck_assert_int_gt(submit("'needs':{'cores':2}"), 0);
}
END_TEST

static const char *response;

static const struct mu_core *
on_core(void *context)
{
    return context;
}

static int64_t
on_clock(void *context)
{
    (void)context;
    return state.wall_ms;
}

static const char *
on_trouble(void *context)
{
    (void)context;
    return NULL;
}

static void
on_response(void *context, uint64_t asker, struct mu_mapping_text json)
{
    (void)context;
    (void)asker;
    response = mu_arena_strndup(&arena, json.data, json.size);
}

static uint64_t
on_submit(void *context, const struct mu_request *change)
{
    (void)context;
    response = "submitted";
    return change->client;
}

/* Sends 'request' to the API of a daemon that has not joined its cluster. */
static void
response_expect(const char *request, const char *part)
{
    static const struct mu_api_credentials root = {.user = "root", .may_change = true};
    struct mu_core *core = mu_core_new();
    struct mu_api *api = mu_api_new(&(struct mu_api_host){.context = core,
                                                          .core = on_core,
                                                          .wall_ms = on_clock,
                                                          .trouble = on_trouble,
                                                          .respond = on_response,
                                                          .submit = on_submit});

    response = "";
    mu_api_request(api, 1, &root, request, strlen(request));
    mu_api_free(api);
    mu_core_free(core);
    ck_assert_msg(strstr(response, part), "got %s", response);
}

static const char *
schedule_change(const char *where, bool is_restore)
{
    return mu_text_make(
        &arena,
        "{\"request\": \"config\", \"restore\": %s, \"xml\": \"<configuration><crm_config/><nodes/>"
        "<resources><primitive id='s' class='ocf' provider='muster' type='schedule'>"
        "<instance_attributes id='i'><nvpair id='w' name='where' value='%s'/></instance_attributes>"
        "</primitive></resources><constraints/></configuration>\"}",
        is_restore ? "true" : "false", where);
}

START_TEST(only_a_restore_may_bring_an_invalid_schedule)
{
    response_expect(schedule_change("there", false), "expected here or best");
    response_expect(schedule_change("there", true), "submitted");
}
END_TEST

/* The message shortens the value, in one of the two cases within a character. */
START_TEST(refusal_of_a_long_value_arrives)
{
    const char *value = _i ? "x" : "";

    for (unsigned i = 0; i < 100; i++) {
        value = mu_text_make(&arena, "%s\303\251", value);
    }
    response_expect(schedule_change(value, false), "expected here or best");
}
END_TEST

START_TEST(joining_daemon_reports_no_job_or_update_as_missing)
{
    response_expect("{\"request\": \"jobs\", \"id\": 1}", "try again");
    response_expect("{\"request\": \"job-wait\", \"id\": 1}", "try again");
    response_expect("{\"request\": \"job-output\", \"id\": 1}", "try again");
    response_expect("{\"request\": \"update\"}", "try again");
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("job options");
    TCase *tcase = tcase_create("job options");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_refusal_names_the_option);
    tcase_add_test(tcase, tasks_are_cancelled_and_retried_by_index);
    tcase_add_test(tcase, requests_for_tasks_leave_no_garbage);
    tcase_add_test(tcase, deadline_reaches_tasks_before_a_cancelled_one);
    tcase_add_loop_test(tcase, dependencies_follow_the_outcome, 0, 2);
    tcase_add_test(tcase, only_a_failure_is_followed_by_the_pause);
    tcase_add_test(tcase, clock_that_is_set_back_does_not_prolong_the_pause);
    tcase_add_test(tcase, users_leave_a_reserve);
    tcase_add_test(tcase, finished_scripts_do_not_fill_the_table);
    tcase_add_test(tcase, old_job_can_be_retried_after_it_has_failed);
    tcase_add_test(tcase, series_knows_its_next_and_last_run);
    tcase_add_test(tcase, due_time_is_not_served_again_after_a_clock_error);
    tcase_add_test(tcase, bytes_arrive_unchanged);
    tcase_add_loop_test(tcase, mistakes_are_refused, 0, sizeof(mistakes) / sizeof(mistakes[0]));
    tcase_add_test(tcase, downgrade_starts_nothing_differently);
    tcase_add_loop_test(tcase, table_stays_sound, 0, 8);
    tcase_add_test(tcase, selection_of_every_second_task_is_allocated_once);
    tcase_add_test(tcase, queue_and_capacity_may_be_defined_later);
    tcase_add_test(tcase, only_a_restore_may_bring_an_invalid_schedule);
    tcase_add_loop_test(tcase, refusal_of_a_long_value_arrives, 0, 2);
    tcase_add_test(tcase, joining_daemon_reports_no_job_or_update_as_missing);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
