/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One guard, step by step: what the simulator does not reach or does not check. The guard is the
 * first of two nodes with a disk; the test plays the other node, the disk and the watchdog. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "guard/guard.h"
#include "guard/guard_private.h"
#include "guard/packet.h"

static const struct mu_digest KEY = {1, 2};
static const struct mu_digest NEW_KEY = {3, 4};

static struct mu_arena arena;
static struct mu_guard *guard;
static struct mu_guard_order order;
static struct mu_guard_report report;
static struct mu_guard_packet renew; /* The next one of the other node. */
static struct mu_guard_disk_result disks[MU_GUARD_DISKS_MAX];

/* What the guard has done. */
static struct outside {
    int64_t now_ms;
    struct mu_span record;
    const struct mu_guard_memory *memory;
    struct mu_guard_packet reply;
    size_t reply_size; /* 0: there was no reply. */
    int64_t timeout_ms;
    uint32_t feeds_count;
    bool is_reset;
    enum mu_guard_action action;
    const char *test_refusal;
} outside;

static void
send_take(struct mu_span bytes)
{
    struct mu_guard_packet packet;

    ck_assert(mu_guard_decode_packet(bytes, &packet));
    if (packet.type != MU_GUARD_RENEW) {
        outside.reply = packet;
        outside.reply_size = bytes.size;
    }
}

/* Returns whether 'effect' has an answer. */
static bool
perform(const struct mu_guard_effect *effect, struct mu_guard_event *ret_answer)
{
    *ret_answer = (struct mu_guard_event){.type = MU_GUARD_EVENT_TIMER};
    if (effect->type == MU_GUARD_EFFECT_SEND) {
        send_take(effect->send.bytes);
    } else if (effect->type == MU_GUARD_EFFECT_STORE) {
        outside.record = (struct mu_span){
            mu_arena_copy(&arena, effect->record.data, effect->record.size), effect->record.size};
        ret_answer->type = MU_GUARD_EVENT_STORED;
    } else if (effect->type == MU_GUARD_EFFECT_REMEMBER) {
        outside.memory = mu_arena_copy(&arena, &effect->memory, sizeof(effect->memory));
    } else if (effect->type == MU_GUARD_EFFECT_OPEN) {
        ret_answer->type = MU_GUARD_EVENT_WATCHDOG;
        ret_answer->watchdog.timeout_ms = outside.timeout_ms = effect->open.timeout_ms;
    } else if (effect->type == MU_GUARD_EFFECT_FEED) {
        ret_answer->type = MU_GUARD_EVENT_FED;
        outside.feeds_count++;
    } else if (effect->type == MU_GUARD_EFFECT_DISK) {
        if (effect->disk.clears_mailbox) {
            disks[effect->disk.disk].pill = MU_GUARD_PILL_NONE;
        }
        ret_answer->type = MU_GUARD_EVENT_DISK;
        ret_answer->disk = disks[effect->disk.disk];
        ret_answer->disk.number = effect->disk.number;
    } else if (effect->type == MU_GUARD_EFFECT_RESET) {
        outside.is_reset = true;
        outside.action = effect->reset.action;
    } else if (effect->type == MU_GUARD_EFFECT_TEST) {
        outside.test_refusal = mu_arena_strdup(&arena, effect->text);
    }
    return ret_answer->type != MU_GUARD_EVENT_TIMER;
}

/* The newest answer comes first, which is that of a FEED if there is one. */
static void
step(struct mu_guard_event event)
{
    struct mu_guard_event pending[16] = {event};
    struct mu_guard_effects effects;

    for (uint32_t count = 1; count > 0;) {
        pending[--count].now.ms = outside.now_ms;
        mu_guard_handle_event(guard, &pending[count], &effects);
        for (uint32_t i = 0; i < effects.count; i++) {
            ck_assert_uint_lt(count, 16);
            count += perform(&effects.items[i], &pending[count]);
        }
    }
    mu_guard_make_report(guard, &arena, &report);
}

static void
order_send(void)
{
    step((struct mu_guard_event){.type = MU_GUARD_EVENT_ORDER, .order = &order});
}

static void
pass(int64_t duration_ms)
{
    int64_t end_ms = outside.now_ms + duration_ms;

    while (outside.now_ms < end_ms) {
        outside.now_ms += 10;
        if (mu_guard_next_timer(guard).ms <= outside.now_ms) {
            step((struct mu_guard_event){.type = MU_GUARD_EVENT_TIMER});
        }
    }
}

static void
boot(void)
{
    mu_guard_free(guard);
    guard = mu_guard_new();
    step((struct mu_guard_event){.type = MU_GUARD_EVENT_BOOT,
                                 .boot = {.session = (uint64_t)outside.now_ms,
                                          .record = outside.record,
                                          .memory = outside.memory}});
}

static void
arm(void)
{
    order_send();
    pass(1000);
    order.lease_id = report.lease_id;
    order_send();
}

static struct mu_span
renew_make(struct mu_digest key)
{
    renew.stamp_ms++;
    return mu_guard_encode_packet(&renew, key, &arena);
}

static bool
is_granted(struct mu_span bytes)
{
    outside.reply_size = 0;
    step((struct mu_guard_event){.type = MU_GUARD_EVENT_DATAGRAM, .datagram.bytes = bytes});
    return outside.reply_size > 0 && outside.reply.type == MU_GUARD_REPLY &&
           outside.reply.grant == MU_GUARD_GRANTED;
}

/* Returns the datagram that has started the session. */
static struct mu_span
session_start(void)
{
    struct mu_span bytes;

    renew.session++;
    ck_assert(!is_granted(renew_make(KEY)));
    ck_assert_int_eq(outside.reply.grant, MU_GUARD_CHALLENGED);
    renew.challenge = outside.reply.challenge;
    bytes = renew_make(KEY);
    ck_assert(is_granted(bytes));
    return bytes;
}

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 26);
    outside = (struct outside){.now_ms = 1000};
    order = (struct mu_guard_order){
        .has_policy = true,
        .terms = {.self_id = 1,
                  .key = KEY,
                  .voters = {{1, 2, "n1", {{{1}, 1}}, 1}, {2, 2, "n2", {{{2}, 1}}, 1}},
                  .voters_count = 2,
                  .disks = {"/a", "/b"},
                  .disks_count = 1,
                  .outage_ms = 3000},
        .is_wanted = true,
        .work = MU_GUARD_WORK_NONE};
    renew = (struct mu_guard_packet){.type = MU_GUARD_RENEW, .holder_id = 2, .voter_id = 1};
    disks[0] = disks[1] = (struct mu_guard_disk_result){.uuid = {1}, .sender = "root"};
    boot();
}

static void
teardown(void)
{
    mu_guard_free(guard);
    guard = NULL;
    mu_arena_done(&arena);
}

START_TEST(a_replayed_renewal_is_not_granted)
{
    struct mu_span first;
    struct mu_span second;

    arm();
    first = session_start();
    ck_assert(is_granted(first)); /* The copy on another link. */
    pass(300);
    ck_assert(!is_granted(first));
    second = renew_make(KEY);
    ck_assert(is_granted(second));
    ck_assert(!is_granted(first));
    second = session_start();
    ck_assert(!is_granted(first));
    boot();
    pass(1000);
    ck_assert(!is_granted(second));
}
END_TEST

START_TEST(a_forged_renewal_gets_no_answer)
{
    struct mu_span bytes;
    unsigned char *forged;

    arm();
    (void)session_start();
    bytes = renew_make(KEY);
    forged = mu_arena_copy(&arena, bytes.data, bytes.size);
    forged[bytes.size - 1] ^= 1;
    ck_assert(!is_granted((struct mu_span){forged, bytes.size}));
    ck_assert_uint_eq(outside.reply_size, 0);
    ck_assert(is_granted(bytes));
}
END_TEST

START_TEST(a_wrong_key_gets_a_shorter_answer)
{
    struct mu_span bytes = renew_make(NEW_KEY);

    arm();
    ck_assert(!mu_guard_has_packet_key(guard, bytes));
    ck_assert(!is_granted(bytes));
    ck_assert_int_eq(outside.reply.type, MU_GUARD_WRONG_KEY);
    ck_assert_uint_lt(outside.reply_size, bytes.size);
}
END_TEST

START_TEST(the_former_key_works_until_every_node_has_the_new_one)
{
    arm();
    (void)session_start();
    order.terms.key = NEW_KEY;
    arm();
    ck_assert(is_granted(renew_make(KEY)));
    ck_assert(is_granted(renew_make(NEW_KEY)));
    ck_assert(!is_granted(renew_make(KEY)));
    boot();
    ck_assert(!mu_guard_has_packet_key(guard, renew_make(KEY)));
    ck_assert(mu_guard_has_packet_key(guard, renew_make(NEW_KEY)));
}
END_TEST

START_TEST(a_new_node_does_not_inherit_the_binding_of_a_removed_one)
{
    order.terms.voters[2] = (struct mu_guard_voter){.id = 3, .weight = 2, .name = "n3"};
    order.terms.voters_count = 3;
    arm();
    renew.holder_id = 3;
    renew.set_id = mu_guard_voter_set_digest(&order.terms);
    renew.binding = (struct mu_guard_binding){7, renew.set_id, 2000};
    (void)session_start();
    order.terms.voters_count = _i == 0 ? 3 : 2;
    arm();
    if (_i == 2) {
        ck_assert(is_granted(renew_make(KEY)));
    }
    order.terms.voters_count = 3;
    arm();
    boot();
    pass(3000);
    renew.holder_id = 2;
    renew.entries[0] = (struct mu_guard_entry){.target_id = 3, .ask = MU_GUARD_ASK_BLOCK};
    renew.entries_count = 1;
    (void)session_start();
    ck_assert_int_eq(outside.reply.entries[0].answer,
                     _i == 0 ? MU_GUARD_EXPIRED : MU_GUARD_NOT_BOUND);
}
END_TEST

START_TEST(a_damaged_record_binds_until_it_is_replaced)
{
    ck_assert(!mu_guard_is_record_armed(outside.record));
    arm();
    ck_assert(mu_guard_is_record_armed(outside.record));
    ck_assert(mu_guard_record_wants_arming(outside.record, &arena));
    order.is_wanted = false;
    arm();
    ck_assert(!mu_guard_is_record_armed(outside.record));
    ck_assert(!mu_guard_record_wants_arming(outside.record, &arena));
    outside.record.size--;
    ck_assert(mu_guard_is_record_armed(outside.record));
    boot();
    ck_assert(!mu_guard_is_record_armed(outside.record));
}
END_TEST

START_TEST(a_deadly_message_of_a_user_is_obeyed_at_once)
{
    static const enum mu_guard_pill pills[] = {[MU_GUARD_REBOOT] = MU_GUARD_PILL_RESET,
                                               [MU_GUARD_OFF] = MU_GUARD_PILL_OFF,
                                               [MU_GUARD_CRASHDUMP] = MU_GUARD_PILL_CRASHDUMP};

    arm();
    disks[0].pill = pills[_i];
    pass(MU_GUARD_PERIOD_MS);
    ck_assert(outside.is_reset);
    ck_assert_int_eq(outside.action, _i);
}
END_TEST

/* The watchdog would win at the end of the lease, and an empty node has none running. */
START_TEST(the_pill_off_of_a_guard_powers_the_node_off)
{
    arm();
    order.work = _i ? MU_GUARD_WORK_SOME : MU_GUARD_WORK_NONE;
    order_send();
    disks[0].pill = MU_GUARD_PILL_OFF;
    disks[0].is_from_guard = true;
    pass(MU_GUARD_PERIOD_MS);
    pass(_i ? outside.memory->deadline_ms - outside.now_ms - 200 : 5000);
    ck_assert(outside.is_reset);
    ck_assert_int_eq(outside.action, MU_GUARD_OFF);
}
END_TEST

START_TEST(the_messages_test_and_exit_reset_nothing)
{
    arm();
    order.work = MU_GUARD_WORK_SOME;
    order_send();
    disks[0].pill = _i ? MU_GUARD_PILL_EXIT : MU_GUARD_PILL_TEST;
    pass(10000);
    ck_assert(!outside.is_reset && report.is_holding);
    ck_assert_int_eq(disks[0].pill, MU_GUARD_PILL_NONE);
    ck_assert_int_eq(report.is_bound, !_i);
}
END_TEST

START_TEST(a_pill_for_an_earlier_boot_is_cleared_unless_the_start_must_be_clean)
{
    disks[0].pill = MU_GUARD_PILL_RESET;
    order.is_start_clean = _i;
    arm();
    ck_assert(!outside.is_reset);
    ck_assert_int_eq(disks[0].pill, _i ? MU_GUARD_PILL_RESET : MU_GUARD_PILL_NONE);
    ck_assert_int_eq(report.lease_id == 0, _i);
    disks[0].pill = MU_GUARD_PILL_NONE;
    pass(1000);
    ck_assert(report.is_bound && report.lease_id != 0);
}
END_TEST

START_TEST(a_restart_neither_obeys_nor_clears_a_pill_for_an_earlier_boot)
{
    disks[0].pill = MU_GUARD_PILL_RESET;
    order.is_start_clean = true;
    arm();
    boot();
    arm();
    ck_assert(!outside.is_reset);
    ck_assert_int_eq(disks[0].pill, MU_GUARD_PILL_RESET);
    ck_assert_uint_eq(report.lease_id, 0);
}
END_TEST

START_TEST(the_header_of_a_disk_overrides_only_the_default_outage)
{
    disks[0].watchdog_ms = 15000;
    order.is_outage_default = _i;
    arm();
    ck_assert_int_eq(report.outage_ms, _i ? 15000 : 3000);
    ck_assert_int_eq(outside.timeout_ms, report.outage_ms);
}
END_TEST

/* The other node answers each round from its first 'count' addresses. */
static void
rounds_answer(unsigned rounds, unsigned count)
{
    for (unsigned i = 0; i < rounds; i++) {
        struct mu_guard_packet reply = {
            .type = MU_GUARD_REPLY, .holder_id = 1, .voter_id = 2, .session = guard->session};

        pass(MU_GUARD_PERIOD_MS);
        reply.stamp_ms = guard->holder.stamp_ms;
        for (unsigned k = 0; k < count; k++) {
            step((struct mu_guard_event){.type = MU_GUARD_EVENT_DATAGRAM,
                                         .datagram = {mu_guard_encode_packet(&reply, KEY, &arena),
                                                      order.terms.voters[1].addresses[k]}});
        }
    }
}

START_TEST(a_link_is_reported_while_only_the_others_answer)
{
    order.terms.voters[1].addresses[1] =
        (struct mu_guard_address){{[10] = 0xff, 0xff, 192, 0, 2, 2}, MU_GUARD_PORT};
    order.terms.voters[1].addresses_count = 2;
    arm();
    rounds_answer(20, 2);
    rounds_answer(20, 0);
    rounds_answer(10, 1);
    ck_assert_str_eq(report.silent_links, "");
    rounds_answer(5, 1);
    ck_assert_str_eq(report.silent_links, "n2: no answer from 192.0.2.2 on UDP port 5415");
    ck_assert_str_eq(report.missing, "");
    rounds_answer(5, 0);
    ck_assert_str_eq(report.silent_links, "");
    rounds_answer(1, 2);
    ck_assert_str_eq(report.silent_links, "");
}
END_TEST

START_TEST(a_node_stays_armed_when_a_voter_gets_another_address)
{
    arm();
    order.terms.voters[1].addresses[0].ip[15] = 9;
    step((struct mu_guard_event){.type = MU_GUARD_EVENT_ORDER, .order = &order});
    ck_assert_int_eq(guard->arming.phase, MU_GUARD_BOUND);
    ck_assert(mu_guard_terms_equal(&guard->arming.terms, &order.terms));
}
END_TEST

START_TEST(one_disk_under_two_paths_counts_once)
{
    order.terms.disks_count = 2;
    arm();
    ck_assert_ptr_nonnull(strstr(report.missing, "it is the same disk as"));
}
END_TEST

START_TEST(only_an_empty_node_tests_its_watchdog)
{
    uint32_t feeds_count;

    arm();
    order.work = MU_GUARD_WORK_SOME;
    order_send();
    step((struct mu_guard_event){.type = MU_GUARD_EVENT_TEST});
    ck_assert_ptr_nonnull(outside.test_refusal);
    order.work = MU_GUARD_WORK_NONE;
    order_send();
    feeds_count = outside.feeds_count;
    step((struct mu_guard_event){.type = MU_GUARD_EVENT_TEST});
    ck_assert_ptr_null(outside.test_refusal);
    order.work = MU_GUARD_WORK_SOME;
    order_send();
    pass(5000);
    ck_assert(!report.is_holding);
    ck_assert_uint_eq(outside.feeds_count, feeds_count + 1);
}
END_TEST

START_TEST(no_proof_comes_before_the_least_wait)
{
    struct mu_guard_disk_row row = {.pill = MU_GUARD_PILL_RESET};

    arm();
    renew.binding = (struct mu_guard_binding){7, mu_guard_voter_set_digest(&order.terms), 2000};
    (void)session_start();
    row.heartbeat = (struct mu_guard_heartbeat){2, 1, 1, renew.binding, false};
    disks[0].rows = &row;
    disks[0].rows_count = 1;
    order.revocations[0] =
        (struct mu_guard_revocation){.op_id = 1, .target_id = 2, .least_ms = 9000};
    order.revocations_count = 1;
    order_send();
    pass(8990);
    ck_assert_int_eq(report.proofs[0].verdict, MU_GUARD_WAITING);
    pass(200);
    ck_assert_int_eq(report.proofs[0].verdict, MU_GUARD_PROVEN);
    disks[0].rows = NULL;
}
END_TEST

/* Of four nodes, two (_i is 0) or one answer this one, which breaks ties. */
START_TEST(the_tie_breaker_is_blamed_only_where_it_decides)
{
    order.terms.voters[0].weight = 3;
    order.terms.voters[2] = (struct mu_guard_voter){3, 2, "n3", {{{3}, 1}}, 1};
    order.terms.voters[3] = (struct mu_guard_voter){4, 2, "n4", {{{4}, 1}}, 1};
    order.terms.voters_count = 4;
    arm();
    guard->holder.links[1].granted_ms = outside.now_ms;
    guard->holder.links[2].granted_ms = _i == 0 ? outside.now_ms : 0;
    mu_guard_make_report(guard, &arena, &report);
    ck_assert_int_eq(report.state, MU_GUARD_DEGRADED);
    ck_assert_int_eq(strstr(report.problem, "tie-breaking vote") != NULL, _i == 0);
}
END_TEST

/* The other node grants the lease, but never stores the binding. */
START_TEST(the_voters_get_time_to_store_a_binding)
{
    order_send();
    rounds_answer(2, 1);
    ck_assert_str_eq(report.problem, "the voters are still storing that the node is armed");
    rounds_answer(20, 1);
    ck_assert_ptr_nonnull(strstr(report.problem, "check their state directories"));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("guard steps");
    TCase *tcase = tcase_create("guard steps");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_replayed_renewal_is_not_granted);
    tcase_add_test(tcase, a_forged_renewal_gets_no_answer);
    tcase_add_test(tcase, a_wrong_key_gets_a_shorter_answer);
    tcase_add_test(tcase, the_former_key_works_until_every_node_has_the_new_one);
    tcase_add_loop_test(tcase, a_new_node_does_not_inherit_the_binding_of_a_removed_one, 0, 3);
    tcase_add_test(tcase, a_damaged_record_binds_until_it_is_replaced);
    tcase_add_loop_test(tcase, a_deadly_message_of_a_user_is_obeyed_at_once, 0, 3);
    tcase_add_loop_test(tcase, the_pill_off_of_a_guard_powers_the_node_off, 0, 2);
    tcase_add_loop_test(tcase, the_messages_test_and_exit_reset_nothing, 0, 2);
    tcase_add_loop_test(tcase, a_pill_for_an_earlier_boot_is_cleared_unless_the_start_must_be_clean,
                        0, 2);
    tcase_add_test(tcase, a_restart_neither_obeys_nor_clears_a_pill_for_an_earlier_boot);
    tcase_add_loop_test(tcase, the_header_of_a_disk_overrides_only_the_default_outage, 0, 2);
    tcase_add_test(tcase, a_link_is_reported_while_only_the_others_answer);
    tcase_add_test(tcase, a_node_stays_armed_when_a_voter_gets_another_address);
    tcase_add_test(tcase, one_disk_under_two_paths_counts_once);
    tcase_add_test(tcase, only_an_empty_node_tests_its_watchdog);
    tcase_add_test(tcase, no_proof_comes_before_the_least_wait);
    tcase_add_loop_test(tcase, the_tie_breaker_is_blamed_only_where_it_decides, 0, 2);
    tcase_add_test(tcase, the_voters_get_time_to_store_a_binding);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
