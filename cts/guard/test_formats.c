/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The arithmetic of guard/terms.h, and the bounds of the guard's datagrams and messages. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "guard/control.h"
#include "guard/packet.h"

static const struct mu_digest KEY = {1, 2};

static struct mu_arena arena;
static struct mu_guard_order order;
static struct mu_guard_order decoded;

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 26);
    order = (struct mu_guard_order){.terms = {.self_id = 1, .outage_ms = 3000, .voters_count = 3}};
    for (uint32_t i = 0; i < MU_GUARD_VOTERS_MAX; i++) {
        order.terms.voters[i] = (struct mu_guard_voter){.id = i + 1, .weight = 2};
    }
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

static bool
is_order_accepted(void)
{
    return mu_guard_decode_order(mu_guard_encode_order(&order, &arena), &arena, &decoded);
}

START_TEST(the_presets_have_the_documented_times)
{
    ck_assert_int_eq(mu_guard_default_outage_ms(0), 1000);
    ck_assert_int_eq(mu_guard_default_outage_ms(1000), 1000);
    ck_assert_int_eq(mu_guard_default_outage_ms(1001), 2000);
    ck_assert_int_eq(mu_guard_default_outage_ms(12400), 13000);
    ck_assert_int_eq(mu_guard_lease_ms(3000), 3500);
    ck_assert_int_eq(mu_guard_fencing_wait_ms(1000), 1938);
    ck_assert_int_eq(mu_guard_fencing_wait_ms(3000), 4188);
}
END_TEST

START_TEST(the_wait_outlasts_a_late_keepalive_on_a_slow_watchdog)
{
    for (int64_t outage_ms = 1000; outage_ms <= MU_GUARD_OUTAGE_MS_MAX; outage_ms += 1000) {
        int64_t fed_ms = mu_guard_lease_ms(outage_ms) - outage_ms + MU_GUARD_LATE_MS;

        ck_assert_int_gt(mu_guard_fencing_wait_ms(outage_ms), fed_ms + outage_ms * 10 / 9);
    }
}
END_TEST

START_TEST(a_set_is_blocking_exactly_if_the_rest_is_no_majority)
{
    static const uint32_t weights[][4] = {
        {2, 2, 0, 0}, {2, 2, 1, 0}, {3, 2, 2, 2}, {2, 2, 2, 2}, {UINT32_MAX, UINT32_MAX, 2, 1}};

    order.terms.voters_count = 4;
    for (uint32_t set = 0; set < 16; set++) {
        bool marks[4];
        bool rest[4];
        uint64_t marked = 0;
        uint64_t total = 0;

        for (uint32_t i = 0; i < 4; i++) {
            order.terms.voters[i].weight = weights[_i][i];
            marks[i] = set >> i & 1;
            rest[i] = !marks[i];
            marked += marks[i] ? weights[_i][i] : 0;
            total += weights[_i][i];
        }
        ck_assert_int_eq(mu_guard_is_majority(&order.terms, marks), 2 * marked > total);
        ck_assert_int_ne(mu_guard_blocks_majority(&order.terms, marks),
                         mu_guard_is_majority(&order.terms, rest));
    }
}
END_TEST

START_TEST(the_disks_that_grant_and_those_that_prove_overlap)
{
    static const uint32_t expected[][2] = {{0, 0}, {1, 1}, {1, 2}, {2, 2}};

    order.terms.disks_count = (uint32_t)_i;
    ck_assert_uint_eq(mu_guard_disks_needed_to_grant_lease(&order.terms), expected[_i][0]);
    ck_assert_uint_eq(mu_guard_disks_needed_to_prove_expiry(&order.terms), expected[_i][1]);
}
END_TEST

START_TEST(two_nodes_need_a_third_voter)
{
    ck_assert(mu_guard_has_third_voter(&order.terms));
    order.terms.voters_count = 2;
    ck_assert(!mu_guard_has_third_voter(&order.terms));
    order.terms.disks_count = 1;
    ck_assert(mu_guard_has_third_voter(&order.terms));
    order.terms.voters[1].id = MU_GUARD_WITNESS_ID;
    ck_assert(!mu_guard_has_third_voter(&order.terms));
}
END_TEST

START_TEST(the_set_id_covers_only_what_all_nodes_must_agree_on)
{
    uint64_t id = mu_guard_voter_set_digest(&order.terms);

    order.terms.self_id = 2;
    order.terms.outage_ms = 1000;
    ck_assert_uint_eq(mu_guard_voter_set_digest(&order.terms), id);
    order.terms.disks_count = 1;
    ck_assert_uint_ne(mu_guard_voter_set_digest(&order.terms), id);
    order.terms.disks_count = 0;
    order.terms.voters[2].weight = 3;
    ck_assert_uint_ne(mu_guard_voter_set_digest(&order.terms), id);
}
END_TEST

START_TEST(no_changed_or_cut_datagram_is_authentic)
{
    struct mu_guard_packet packet = {.type = _i ? MU_GUARD_REPLY : MU_GUARD_RENEW,
                                     .entries_count = 2};
    struct mu_span bytes = mu_guard_encode_packet(&packet, KEY, &arena);
    unsigned char *copy = mu_arena_copy(&arena, bytes.data, bytes.size);

    ck_assert(mu_guard_is_authentic(bytes, KEY));
    ck_assert(!mu_guard_is_authentic(bytes, (struct mu_digest){1, 3}));
    for (size_t i = 0; i < 8 * bytes.size; i++) {
        copy[i / 8] ^= (unsigned char)(1U << i % 8);
        ck_assert(!mu_guard_is_authentic((struct mu_span){copy, bytes.size}, KEY));
        copy[i / 8] = bytes.data[i / 8];
    }
    for (size_t size = 0; size < bytes.size; size++) {
        ck_assert(!mu_guard_is_authentic((struct mu_span){copy, size}, KEY));
        /* An older guard sends no claim. */
        ck_assert_int_eq(mu_guard_decode_packet((struct mu_span){copy, size}, &packet),
                         size == bytes.size - 1);
    }
}
END_TEST

START_TEST(the_largest_reply_fits_into_the_least_ipv6_frame)
{
    struct mu_guard_packet packet = {.type = MU_GUARD_REPLY, .entries_count = MU_GUARD_ENTRIES_MAX};
    struct mu_span bytes = mu_guard_encode_packet(&packet, KEY, &arena);

    ck_assert_uint_le(bytes.size, 1280 - 40 - 8);
    ck_assert(mu_guard_decode_packet(bytes, &packet));
    ck_assert_uint_eq(packet.entries_count, MU_GUARD_ENTRIES_MAX);
}
END_TEST

/* A WRONG_KEY does not encode its entries, so any count can be written. */
START_TEST(a_datagram_with_too_many_entries_is_refused)
{
    struct mu_guard_packet packet = {.type = MU_GUARD_WRONG_KEY,
                                     .entries_count = MU_GUARD_ENTRIES_MAX + 1};

    ck_assert(!mu_guard_decode_packet(mu_guard_encode_packet(&packet, KEY, &arena), &packet));
}
END_TEST

START_TEST(the_largest_order_fits_into_one_packet)
{
    order.terms.voters_count = MU_GUARD_VOTERS_MAX;
    order.terms.disks_count = MU_GUARD_DISKS_MAX;
    order.revocations_count = MU_MEMBERS_COUNT_MAX;
    for (uint32_t i = 0; i < MU_GUARD_VOTERS_MAX; i++) {
        memset(order.terms.voters[i].name, 'n', MU_GUARD_NAME_SIZE - 1);
        order.terms.voters[i].addresses_count = MU_GUARD_LINKS_MAX;
        memset(order.terms.disks[i % MU_GUARD_DISKS_MAX], 'd', MU_GUARD_PATH_SIZE - 1);
    }
    ck_assert_uint_le(mu_guard_encode_order(&order, &arena).size, MU_GUARD_CONTROL_SIZE_MAX);
    ck_assert(is_order_accepted());
    ck_assert(mu_guard_terms_equal(&order.terms, &decoded.terms));
}
END_TEST

START_TEST(impossible_terms_are_refused)
{
    order.terms.self_id = 4;
    ck_assert(!is_order_accepted());
    order.terms.self_id = 3;
    ck_assert(is_order_accepted());
    order.terms.outage_ms = 0;
    ck_assert(!is_order_accepted());
    order.terms.outage_ms = MU_GUARD_OUTAGE_MS_MAX + 1;
    ck_assert(!is_order_accepted());
}
END_TEST

START_TEST(a_message_can_grow_but_not_shrink)
{
    static struct mu_guard_report report = {
        .problem = "p", .missing = "", .watchdog = "", .last_reset = "", .last_test = "t"};
    struct mu_span bytes =
        _i ? mu_guard_encode_report(&report, &arena) : mu_guard_encode_order(&order, &arena);
    unsigned char *grown = mu_arena_new(&arena, unsigned char, bytes.size + 8);
    size_t old_size = bytes.size - 6; /* Release 0.3 ends a report before its timing. */
    size_t size_0_4 = bytes.size - 1;

    memcpy(grown, bytes.data, bytes.size);
    for (size_t size = 0; size <= bytes.size + 8; size++) {
        struct mu_span part = {grown, size};

        ck_assert_int_eq(mu_guard_decode_order(part, &arena, &decoded), !_i && size >= size_0_4);
        ck_assert_int_eq(mu_guard_decode_report(part, &arena, &report),
                         _i && (size >= size_0_4 || size == old_size));
    }
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("guard formats");
    TCase *tcase = tcase_create("guard formats");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, the_presets_have_the_documented_times);
    tcase_add_test(tcase, the_wait_outlasts_a_late_keepalive_on_a_slow_watchdog);
    tcase_add_loop_test(tcase, a_set_is_blocking_exactly_if_the_rest_is_no_majority, 0, 5);
    tcase_add_loop_test(tcase, the_disks_that_grant_and_those_that_prove_overlap, 0, 4);
    tcase_add_test(tcase, two_nodes_need_a_third_voter);
    tcase_add_test(tcase, the_set_id_covers_only_what_all_nodes_must_agree_on);
    tcase_add_loop_test(tcase, no_changed_or_cut_datagram_is_authentic, 0, 2);
    tcase_add_test(tcase, the_largest_reply_fits_into_the_least_ipv6_frame);
    tcase_add_test(tcase, a_datagram_with_too_many_entries_is_refused);
    tcase_add_test(tcase, the_largest_order_fits_into_one_packet);
    tcase_add_test(tcase, impossible_terms_are_refused);
    tcase_add_loop_test(tcase, a_message_can_grow_but_not_shrink, 0, 2);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
