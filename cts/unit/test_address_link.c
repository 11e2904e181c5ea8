/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The damping of links, and the attribute that reports them. */

#include <check.h>
#include <stdlib.h>

#include "base/array.h"
#include "health/address_damper.h"

static struct mu_address_damper damper;

static void
damper_reset(void)
{
    damper = (struct mu_address_damper){0};
}

static int64_t
feed(enum mu_address_link_state state, int64_t now_ms)
{
    return mu_address_damper_update(&damper, (struct mu_address_sample){.state = state},
                                    (struct mu_instant){now_ms})
        .ms;
}

/* Returns the time from the return of the link to the end of its hold-down. */
static int64_t
flap(int64_t now_ms, enum mu_address_link_state held)
{
    int64_t due_ms;

    feed(MU_ADDRESS_LINK_NO_CARRIER, now_ms);
    ck_assert_int_eq(damper.state, MU_ADDRESS_LINK_NO_CARRIER);
    due_ms = feed(MU_ADDRESS_LINK_UP, feed(MU_ADDRESS_LINK_UP, now_ms));
    feed(MU_ADDRESS_LINK_UP, due_ms - 1);
    ck_assert_int_eq(damper.state, held);
    ck_assert_int_eq(feed(MU_ADDRESS_LINK_UP, due_ms), INT64_MAX);
    ck_assert_int_eq(damper.state, MU_ADDRESS_LINK_UP);
    return due_ms - now_ms;
}

START_TEST(the_hold_down_grows_until_the_link_is_stable)
{
    static const int64_t holds_s[] = {5, 10, 20, 40, 80, 160, 160};
    int64_t now_ms = 1;

    for (size_t i = 0; i < MU_COUNT(holds_s); i++, now_ms += 200000) {
        ck_assert_int_eq(flap(now_ms, i < 2 ? MU_ADDRESS_LINK_HELD : MU_ADDRESS_LINK_FLAPPING),
                         holds_s[i] * 1000);
    }
    ck_assert_int_eq(flap(now_ms + 100000, MU_ADDRESS_LINK_HELD), 5000);
}
END_TEST

START_TEST(fast_flapping_is_one_loss)
{
    for (int64_t i = 0; i < 1000; i++) {
        feed(i % 2 ? MU_ADDRESS_LINK_UP : MU_ADDRESS_LINK_NO_CARRIER, i * 100);
        ck_assert_int_eq(damper.state, MU_ADDRESS_LINK_NO_CARRIER);
    }
}
END_TEST

/* The holder notices the loss one request earlier than the standby, and the return one later. */
START_TEST(a_router_that_fails_for_all_never_favors_the_standby)
{
    struct mu_address_damper standby = {0};

    for (uint32_t i = 0; i < 50; i++) {
        const struct mu_instant now = {(int64_t)i * MU_ADDRESS_DAMPER_PROBE_MS};

        mu_address_damper_update(
            &damper,
            (struct mu_address_sample){.unanswered = i <= 20 ? i + 1 : 1, .is_holder = true}, now);
        ck_assert(damper.state <= MU_ADDRESS_LINK_HELD || damper.state == standby.state);
        mu_address_damper_update(&standby, (struct mu_address_sample){.unanswered = i < 20 ? i : 1},
                                 now);
        ck_assert(damper.state <= MU_ADDRESS_LINK_HELD || damper.state == standby.state);
        ck_assert(i != 6 || damper.state == MU_ADDRESS_LINK_NO_GATEWAY);
    }
    ck_assert_int_eq(standby.state, MU_ADDRESS_LINK_UP);
}
END_TEST

/* The standby notices each return one request earlier. */
START_TEST(the_holder_is_first_to_end_a_common_hold_down)
{
    struct mu_address_damper standby = {0};

    for (uint32_t i = 0; i < 100; i++) {
        const struct mu_instant now = {(int64_t)i * MU_ADDRESS_DAMPER_PROBE_MS};
        const struct mu_address_sample first = {.unanswered = i < 30 && i % 10 < 2 ? 9 : 1};
        const struct mu_address_sample second = {.unanswered = i < 30 && i % 10 < 3 ? 9 : 1,
                                                 .is_holder = true};

        mu_address_damper_update(&standby, first, now);
        mu_address_damper_update(&damper, second, now);
        ck_assert_int_le(damper.state, standby.state);
        ck_assert(i != 40 || damper.state == MU_ADDRESS_LINK_FLAPPING);
    }
}
END_TEST

START_TEST(the_attribute_groups_addresses_and_survives_damage)
{
    static const struct mu_address_link links[] = {
        {"ip1", MU_ADDRESS_LINK_NO_CARRIER, "eth1"},
        {"eth1", MU_ADDRESS_LINK_UP, ""},
        {"ip", MU_ADDRESS_LINK_NO_INTERFACE, ""},
        {"ip10", MU_ADDRESS_LINK_NO_CARRIER, "eth1"},
    };
    static const char *const damaged[] = {NULL,   "",        " / / ",
                                          "down", "down ip", "odd name-of-too-many-characters ip"};
    struct mu_arena arena;
    const char *value;

    mu_arena_init(&arena, 1 << 20);
    value = mu_address_link_format(&arena, links, MU_COUNT(links));
    ck_assert_str_eq(value, "no-carrier eth1 ip1 ip10 / no-interface - ip");
    ck_assert_ptr_null(mu_address_link_format(&arena, &links[1], 1));
    for (size_t i = 0; i < MU_COUNT(links); i++) {
        const struct mu_address_link found = mu_address_link_parse(value, links[i].resource);

        ck_assert(mu_address_link_is_same(&found, &links[i]));
    }
    for (size_t i = 0; i < MU_COUNT(damaged); i++) {
        ck_assert_int_eq(mu_address_link_parse(damaged[i], "ip").state, MU_ADDRESS_LINK_UP);
    }
    mu_arena_done(&arena);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("address_link");
    TCase *tests = tcase_create("address_link");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tests, damper_reset, NULL);
    tcase_add_test(tests, the_hold_down_grows_until_the_link_is_stable);
    tcase_add_test(tests, fast_flapping_is_one_loss);
    tcase_add_test(tests, a_router_that_fails_for_all_never_favors_the_standby);
    tcase_add_test(tests, the_holder_is_first_to_end_a_common_hold_down);
    tcase_add_test(tests, the_attribute_groups_addresses_and_survives_damage);
    suite_add_tcase(suite, tests);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
