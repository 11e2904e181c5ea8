/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The logic of muster-remoted, against scripted executors. */

#include <check.h>
#include <stdlib.h>

#include "model/names.h"
#include "model/status.h"
#include "remote/remote.h"

enum { LEASE_MS = 30000, EFFECTS_COUNT = MU_REMOTE_EFFECT_EXIT + 1 };

static struct mu_arena arena;
static struct mu_remote *remote;
static struct mu_instant now;
static uint64_t link_id; /* The newest. */

/* What the server has done. */
static unsigned counts[EFFECTS_COUNT];
static struct mu_link_frame frames[MU_LINK_TYPES_COUNT]; /* The newest of each type. */
static unsigned frame_counts[MU_LINK_TYPES_COUNT];
static struct mu_exec_request exec; /* The newest. */
static struct mu_remote_memory memory;
static bool is_watchdog_running;

static void
effect_note(const struct mu_remote_effect *effect)
{
    struct mu_link_frame frame = {.type = MU_LINK_DO};

    counts[effect->type]++;
    if (effect->type == MU_REMOTE_EFFECT_SEND) {
        ck_assert(mu_link_frame_decode(&arena, effect->link.bytes, &frame));
        frames[frame.type] = frame;
        frame_counts[frame.type]++;
    } else if (effect->type == MU_REMOTE_EFFECT_EXEC) {
        frame.run.request = effect->exec;
        ck_assert(mu_link_frame_decode(&arena, mu_link_frame_encode(&arena, &frame), &frame));
        exec = frame.run.request;
        exec.exec_id = effect->exec.exec_id;
    } else if (effect->type == MU_REMOTE_EFFECT_REMEMBER) {
        memory = effect->memory;
    } else if (effect->type == MU_REMOTE_EFFECT_WATCHDOG_FEED) {
        is_watchdog_running = true;
    } else if (effect->type == MU_REMOTE_EFFECT_WATCHDOG_STOP ||
               effect->type == MU_REMOTE_EFFECT_WATCHDOG_CLOSE) {
        is_watchdog_running = false;
    }
}

static void
step(struct mu_remote_event event)
{
    struct mu_remote_effects effects;

    event.now = now;
    mu_remote_handle_event(remote, &event, &effects);
    for (uint32_t i = 0; i < effects.count; i++) {
        effect_note(&effects.items[i]);
    }
}

static void
pass(int64_t duration_ms)
{
    int64_t end_ms = now.ms + duration_ms;

    while (mu_remote_deadline(remote).ms <= end_ms) {
        ck_assert_int_gt(mu_remote_deadline(remote).ms, now.ms);
        now = mu_remote_deadline(remote);
        step((struct mu_remote_event){.type = MU_REMOTE_EVENT_TIMER});
    }
    now.ms = end_ms;
}

static void
start(const struct mu_remote_memory *kept)
{
    mu_remote_free(remote);
    remote = mu_remote_new();
    step((struct mu_remote_event){
        .type = MU_REMOTE_EVENT_BOOT,
        .boot = {.boot_id = "b", .incarnation = (uint64_t)now.ms, .release = "1", .memory = kept}});
}

static void
send_on(uint64_t id, struct mu_link_frame frame)
{
    step((struct mu_remote_event){
        .type = MU_REMOTE_EVENT_FRAME,
        .link = {.id = id, .bytes = mu_link_frame_encode(&arena, &frame)}});
}

static struct mu_link_take
take_make(uint64_t op_id)
{
    return (struct mu_link_take){.version_min = MU_LINK_VERSION_MIN,
                                 .version_max = MU_LINK_VERSION,
                                 .cluster = "alpha",
                                 .executor = "n1",
                                 .node = "r1",
                                 .link = {.epoch = 100, .op_id = op_id}};
}

/* Returns the refusal, or null. */
static const char *
take(struct mu_link_take request)
{
    unsigned before = frame_counts[MU_LINK_WELCOME];

    step((struct mu_remote_event){.type = MU_REMOTE_EVENT_OPENED, .link.id = ++link_id});
    send_on(link_id, (struct mu_link_frame){.type = MU_LINK_TAKE, .take = request});
    return frame_counts[MU_LINK_WELCOME] > before ? NULL : frames[MU_LINK_REFUSED].text;
}

static struct mu_link_frame
order_make(uint64_t sequence, const char *name, const char *value)
{
    struct mu_pair *param = mu_arena_new(&arena, struct mu_pair, 1);

    *param = (struct mu_pair){.name = "p", .value = value};
    return (struct mu_link_frame){.type = MU_LINK_DO,
                                  .number = 1000 * link_id + sequence,
                                  .run = {.sequence = sequence,
                                          .request = {.op = {.resource = "web", .name = name},
                                                      .timeout_ms = 20000,
                                                      .params = param,
                                                      .params_count = 1}}};
}

static void
order(uint64_t sequence, const char *name, const char *value)
{
    send_on(link_id, order_make(sequence, name, value));
}

static void
finish(int32_t rc)
{
    step((struct mu_remote_event){.type = MU_REMOTE_EVENT_OP_RESULT,
                                  .op_result = {.exec_id = exec.exec_id, .rc = rc}});
}

static void
grant(uint64_t number, bool is_empty)
{
    send_on(link_id,
            (struct mu_link_frame){.type = MU_LINK_BEAT,
                                   .beat = {.number = number,
                                            .terms = {.lease_ms = LEASE_MS, .watchdog_ms = 5000},
                                            .is_empty = is_empty}});
}

static void
watchdog_answer(const char *fault)
{
    step((struct mu_remote_event){.type = MU_REMOTE_EVENT_WATCHDOG,
                                  .watchdog = {.timeout_ms = 5000, .fault = fault}});
}

static void
arm(bool is_empty)
{
    grant(1, is_empty);
    watchdog_answer(NULL);
    ck_assert_int_eq(frames[MU_LINK_BEAT].beat.terms.lease_ms, 0);
    grant(1, is_empty);
    ck_assert_int_eq(frames[MU_LINK_BEAT].beat.terms.lease_ms, LEASE_MS);
}

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 28);
    memset(counts, 0, sizeof(counts));
    memset(frame_counts, 0, sizeof(frame_counts));
    is_watchdog_running = false;
    now.ms = 1000;
    start(NULL);
    ck_assert_ptr_null(take(take_make(10)));
}

static void
teardown(void)
{
    mu_remote_free(remote);
    remote = NULL;
    mu_arena_done(&arena);
}

START_TEST(a_takeover_runs_nothing_twice_and_loses_no_result)
{
    uint64_t former = link_id;

    order(1, "start", "old");
    ck_assert_ptr_null(take(take_make(11)));
    ck_assert_uint_eq(frame_counts[MU_LINK_MOVED], 1);
    ck_assert_uint_eq(frames[MU_LINK_WELCOME].welcome.sequence, 1);
    ck_assert_uint_eq(frames[MU_LINK_WELCOME].welcome.previous.op_id, 10);
    send_on(former, order_make(2, "stop", "old"));
    order(1, "start", "new");
    finish(0);
    ck_assert_uint_eq(frames[MU_LINK_DONE].number, 1000 * link_id + 1);
    ck_assert_ptr_null(take(take_make(12)));
    order(1, "start", "new");
    ck_assert_uint_eq(frames[MU_LINK_DONE].number, 1000 * link_id + 1);
    ck_assert_str_eq(frames[MU_LINK_DONE].done.params[0].value, "old");
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_EXEC], 1);
}
END_TEST

START_TEST(results_outlast_compaction_and_an_older_sequence_is_refused)
{
    order(1, "start", "kept");
    finish(0);
    for (uint64_t sequence = 2; sequence < 1000; sequence++) {
        order(sequence, "notify", "x");
        finish(0);
    }
    order(1, "start", "x");
    ck_assert_str_eq(frames[MU_LINK_DONE].done.params[0].value, "kept");
    order(998, "notify", "x");
    ck_assert_int_eq(frames[MU_LINK_DONE].done.result.end, MU_OP_END_CANCELLED);
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_EXEC], 999);
}
END_TEST

START_TEST(what_only_the_first_executor_knew_survives_it)
{
    static const struct mu_pair meta[] = {{"timeout", "1"}, {"clone", "3"}};
    struct mu_link_frame monitor = order_make(1, "monitor", "old");
    struct mu_link_frame stop = order_make(2, "stop", "recovered");

    monitor.run.request.op.interval_ms = 5000;
    monitor.run.request.meta = meta;
    monitor.run.request.meta_count = 2;
    monitor.run.planned_count = 1;
    send_on(link_id, monitor);
    finish(0);
    ck_assert_ptr_null(take(take_make(11)));
    monitor.run.sequence = monitor.run.planned_count = monitor.run.request.meta_count = 0;
    send_on(link_id, monitor);
    ck_assert_uint_eq(exec.meta_count, 1);
    ck_assert_str_eq(exec.meta[0].name, "clone");
    ck_assert_ptr_null(take(take_make(12)));
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_KILL], 1);
    stop.run.is_removed = true;
    send_on(link_id, stop);
    ck_assert_str_eq(exec.params[0].value, "old");
}
END_TEST

START_TEST(a_masked_secret_is_the_one_that_the_resource_was_started_with)
{
    order(1, "monitor", MU_NAMES_HIDDEN);
    ck_assert_str_eq(exec.params[0].value, MU_NAMES_HIDDEN);
    order(2, "start", "hunter2");
    order(3, "stop", MU_NAMES_HIDDEN);
    ck_assert_str_eq(exec.params[0].value, "hunter2");
}
END_TEST

START_TEST(a_presumed_resource_is_stopped_only_if_it_runs)
{
    struct mu_link_frame stop = order_make(1, "stop", "x");

    stop.run.probe_ms = 1000;
    send_on(link_id, stop);
    ck_assert_str_eq(exec.op.name, "monitor");
    finish(_i == 0 ? MU_RC_NOT_RUNNING : MU_RC_OK);
    if (_i == 1) {
        ck_assert_str_eq(exec.op.name, "stop");
        finish(0);
    }
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_EXEC], (unsigned)_i + 1);
    ck_assert_uint_eq(frame_counts[MU_LINK_DONE], 1);
    ck_assert_int_eq(frames[MU_LINK_DONE].done.result.rc, 0);
}
END_TEST

START_TEST(not_installed_is_an_error_after_the_probe_found_it_running)
{
    struct mu_link_frame stop = order_make(1, "stop", "x");

    stop.run.probe_ms = 1000;
    send_on(link_id, stop);
    finish(_i == 0 ? MU_RC_OK : MU_RC_NO_PERMISSION);
    finish(MU_RC_NOT_INSTALLED);
    ck_assert_int_eq(frames[MU_LINK_DONE].done.result.rc, _i == 0 ? 1 : MU_RC_NOT_INSTALLED);
}
END_TEST

START_TEST(a_migration_that_no_executor_adopts_is_reported_by_the_probe)
{
    order(1, "migrate_to", "x");
    ck_assert_ptr_null(take(take_make(11)));
    if (_i == 1) {
        order(1, "migrate_to", "x");
    }
    finish(0);
    order(2, "monitor", "x");
    finish(MU_RC_NOT_RUNNING);
    ck_assert(frames[MU_LINK_DONE].done.has_moved == (_i == 0));
}
END_TEST

START_TEST(other_claims_are_refused_with_a_remedy)
{
    struct mu_link_take request = take_make(11);

    request.cluster = "beta";
    ck_assert_ptr_nonnull(strstr(take(request), "belongs to the cluster \"alpha\""));
    request = take_make(11);
    request.version_min = request.version_max = MU_LINK_VERSION + 1;
    ck_assert_ptr_nonnull(strstr(take(request), "upgrade Muster on the remote node"));
    request.version_min = request.version_max = MU_LINK_VERSION_MIN - 1;
    ck_assert_ptr_nonnull(strstr(take(request), "upgrade Muster on the cluster nodes"));
    request = take_make(11);
    request.node = "r2";
    ck_assert_ptr_nonnull(strstr(take(request), "already connected as node \"r1\""));
    ck_assert(!frames[MU_LINK_REFUSED].is_in_use);
    ck_assert_ptr_nonnull(strstr(take(take_make(9)), "newer connection"));
    ck_assert(frames[MU_LINK_REFUSED].is_in_use);
    request = take_make(9);
    request.version_max = MU_LINK_VERSION_IN_USE - 1;
    ck_assert(take(request) && !frames[MU_LINK_REFUSED].is_in_use);
    ck_assert(mu_remote_is_connected(remote));
    pass(60000);
    ck_assert_ptr_null(take(take_make(9)));
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_BIND], 1);
}
END_TEST

START_TEST(a_lease_runs_from_the_beat_and_its_end_resets_a_node_with_work)
{
    arm(true);
    ck_assert(!is_watchdog_running);
    order(1, "start", "x");
    ck_assert(is_watchdog_running && memory.is_holding);
    grant(1, true); /* The start is still running. */
    pass(10000);
    grant(1, false);
    grant(1000000, false);
    pass(LEASE_MS - 10001);
    ck_assert(is_watchdog_running);
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_RESET], 0);
    pass(1);
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_RESET], 1);
}
END_TEST

START_TEST(an_empty_node_is_not_reset_and_takes_no_late_work)
{
    arm(false);
    ck_assert(is_watchdog_running);
    grant(1, true);
    ck_assert(!is_watchdog_running);
    for (int i = 0; i < LEASE_MS / 1000; i++) {
        grant(0, true);
        pass(1000);
    }
    order(1, "start", "x");
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_RESET] + counts[MU_REMOTE_EFFECT_EXEC], 0);
    ck_assert_ptr_null(take(take_make(11)));
    ck_assert_int_eq(frames[MU_LINK_WELCOME].welcome.terms.lease_ms, 0);
}
END_TEST

START_TEST(a_restart_does_not_prolong_the_lease)
{
    arm(false);
    now.ms += _i == 0 ? LEASE_MS - 1 : LEASE_MS;
    start(&memory);
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_WATCHDOG_OPEN], _i == 0 ? 2 : 1);
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_RESET], (unsigned)_i);
    pass(1);
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_RESET], 1);
}
END_TEST

/* Lets the keepalive that was just sent fail, and the following ones. */
static void
keepalives_fail(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        watchdog_answer("busy");
        pass(250);
    }
}

START_TEST(keepalives_may_fail_while_an_earlier_one_lasts)
{
    arm(false);
    for (unsigned i = 0; i < 3; i++) {
        pass(1000);
        keepalives_fail(15);
    }
    ck_assert(is_watchdog_running && memory.terms.lease_ms > 0);
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_RESET], 0);
    pass(1000);
    keepalives_fail(17);
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_RESET], 0);
    ck_assert_ptr_null(take(take_make(11)));
    ck_assert_int_eq(frames[MU_LINK_WELCOME].welcome.terms.lease_ms, 0);
    /* The cluster might still rely on the lease. */
    pass(LEASE_MS);
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_RESET], 1);
}
END_TEST

START_TEST(a_node_is_unarmed_until_its_watchdog_starts)
{
    const struct mu_link_beat *beat = &frames[MU_LINK_BEAT].beat;

    arm(false);
    for (int i = 0; i < 2 * LEASE_MS / 1000; i++) {
        watchdog_answer("busy");
        ck_assert(beat->terms.lease_ms == 0 && *beat->fault);
        grant(beat->number, false);
        pass(1000);
    }
    pass(1000);
    grant(beat->number, false);
    pass(1000);
    ck_assert(beat->terms.lease_ms == LEASE_MS && !*beat->fault);
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_RESET], 0);
}
END_TEST

START_TEST(the_terms_allow_for_a_late_watchdog)
{
    grant(1, false);
    step((struct mu_remote_event){.type = MU_REMOTE_EVENT_WATCHDOG,
                                  .watchdog = {.timeout_ms = 5000, .late_ms = 6000}});
    grant(1, false);
    ck_assert_int_eq(frames[MU_LINK_BEAT].beat.terms.watchdog_ms, 11000);
}
END_TEST

START_TEST(only_an_empty_node_tests_its_watchdog_and_takes_no_work_meanwhile)
{
    const struct mu_remote_event test = {.type = MU_REMOTE_EVENT_TEST};

    arm(false);
    step(test);
    ck_assert(mu_remote_check_watchdog_test(remote) && mu_remote_is_connected(remote));
    grant(1, true);
    /* The second round tests a device that has failed the first. */
    for (unsigned i = 0; i < 2; i++) {
        counts[MU_REMOTE_EFFECT_WATCHDOG_FEED] = 0;
        step(test);
        watchdog_answer(NULL);
        order(1, "start", "x");
        pass(15000);
        ck_assert(take(take_make(11 + i)) && is_watchdog_running);
        ck_assert(counts[MU_REMOTE_EFFECT_WATCHDOG_FEED] == 1 && !counts[MU_REMOTE_EFFECT_EXEC]);
        step((struct mu_remote_event){.type = MU_REMOTE_EVENT_WATCHDOG,
                                      .watchdog = {.fault = "never", .is_refused = true}});
        ck_assert(!take(take_make(11 + i)) && !is_watchdog_running);
    }
}
END_TEST

START_TEST(the_watchdog_is_described_only_to_an_executor_that_can_decode_it)
{
    const struct mu_link_watchdog report = {"iTCO", "untested", ""};
    struct mu_link_take request = take_make(11);

    grant(1, true);
    step((struct mu_remote_event){.type = MU_REMOTE_EVENT_WATCHDOG,
                                  .watchdog = {.timeout_ms = 5000, .report = &report}});
    ck_assert_str_eq(frames[MU_LINK_BEAT].beat.watchdog.timing, "untested");
    request.version_max = MU_LINK_VERSION_WATCHDOG - 1;
    ck_assert_ptr_null(take(request));
    ck_assert_uint_eq(frames[MU_LINK_WELCOME].welcome.version, request.version_max);
    ck_assert(!frames[MU_LINK_BEAT].beat.has_watchdog);
}
END_TEST

START_TEST(a_node_without_a_watchdog_reports_it_and_is_never_reset)
{
    grant(1, false);
    watchdog_answer("no device");
    ck_assert_str_eq(frames[MU_LINK_BEAT].beat.fault, "no device");
    grant(1, false);
    pass((int64_t)10 * LEASE_MS);
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_RESET], 0);
}
END_TEST

START_TEST(a_stop_waits_for_the_cluster_across_a_takeover)
{
    order(1, "start", "x");
    step((struct mu_remote_event){.type = MU_REMOTE_EVENT_SHUTDOWN});
    step((struct mu_remote_event){.type = MU_REMOTE_EVENT_CLOSED, .link.id = link_id});
    pass(5000);
    ck_assert_ptr_null(take(take_make(11)));
    ck_assert_uint_eq(frame_counts[MU_LINK_LEAVE], 2);
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_EXIT], 0);
    send_on(link_id, (struct mu_link_frame){.type = MU_LINK_BYE});
    ck_assert_uint_eq(counts[MU_REMOTE_EFFECT_EXIT], 1);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("remote_server");
    TCase *tcase = tcase_create("remote_server");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 300);
    tcase_add_test(tcase, a_takeover_runs_nothing_twice_and_loses_no_result);
    tcase_add_test(tcase, results_outlast_compaction_and_an_older_sequence_is_refused);
    tcase_add_test(tcase, what_only_the_first_executor_knew_survives_it);
    tcase_add_test(tcase, a_masked_secret_is_the_one_that_the_resource_was_started_with);
    tcase_add_loop_test(tcase, a_presumed_resource_is_stopped_only_if_it_runs, 0, 2);
    tcase_add_loop_test(tcase, not_installed_is_an_error_after_the_probe_found_it_running, 0, 2);
    tcase_add_loop_test(tcase, a_migration_that_no_executor_adopts_is_reported_by_the_probe, 0, 2);
    tcase_add_test(tcase, other_claims_are_refused_with_a_remedy);
    tcase_add_test(tcase, a_lease_runs_from_the_beat_and_its_end_resets_a_node_with_work);
    tcase_add_test(tcase, an_empty_node_is_not_reset_and_takes_no_late_work);
    tcase_add_loop_test(tcase, a_restart_does_not_prolong_the_lease, 0, 2);
    tcase_add_test(tcase, keepalives_may_fail_while_an_earlier_one_lasts);
    tcase_add_test(tcase, a_node_is_unarmed_until_its_watchdog_starts);
    tcase_add_test(tcase, the_terms_allow_for_a_late_watchdog);
    tcase_add_test(tcase, only_an_empty_node_tests_its_watchdog_and_takes_no_work_meanwhile);
    tcase_add_test(tcase, the_watchdog_is_described_only_to_an_executor_that_can_decode_it);
    tcase_add_test(tcase, a_node_without_a_watchdog_reports_it_and_is_never_reset);
    tcase_add_test(tcase, a_stop_waits_for_the_cluster_across_a_takeover);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
