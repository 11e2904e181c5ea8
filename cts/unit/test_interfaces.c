/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lower devices, and the events that cause a dump of the routes. */

#include <check.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "daemon/services/interfaces.h"

static atomic_uint dumps_count;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): for --wrap. */
__typeof__(mu_netlink_read) __real_mu_netlink_read, __wrap_mu_netlink_read;

int
__wrap_mu_netlink_read(struct mu_arena *arena, unsigned parts, struct mu_netlink_state *ret_state)
{
    dumps_count += (parts & MU_NETLINK_ROUTES) != 0;
    return __real_mu_netlink_read(arena, parts, ret_state);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

START_TEST(a_vlan_on_a_bridge_on_a_bond_needs_one_port)
{
    struct mu_netlink_link links[] = {
        {.index = 1, .kind = MU_NETLINK_STACKED, .parent = 2},
        {.index = 2, .kind = MU_NETLINK_BRIDGE},
        {.index = 3, .kind = MU_NETLINK_BOND, .master = 2},
        {.index = 4, .master = 3},
        {.index = 5, .master = 3},
        {.index = 6, .kind = MU_NETLINK_INTERNAL, .master = 2},
    };
    const struct mu_netlink_state state = {.links = {.items = links, .count = MU_COUNT(links)}};

    for (size_t i = 0; i < MU_COUNT(links); i++) {
        links[i].is_up = true;
        links[i].has_carrier = i != 3;
    }
    ck_assert(!mu_netlink_find_lost_carrier(&state, links));
    links[2].is_blocked = true;
    ck_assert(mu_netlink_find_lost_carrier(&state, links) == &links[1]);
    links[2].is_blocked = false;
    links[4].has_carrier = false;
    ck_assert(mu_netlink_find_lost_carrier(&state, links) == &links[4]);
    links[2].master = 0;
    ck_assert(!mu_netlink_find_lost_carrier(&state, links));
}
END_TEST

static void
shell_run(const char *command)
{
    ck_assert_int_eq(system(command), 0); /* NOLINT(cert-env33-c): constant commands. */
}

static struct mu_interfaces *interfaces;

/* Each step starts when the copy shows the result of the one before. */
static void
on_changed(void *loop)
{
    static unsigned step;
    const struct mu_netlink_state *state = mu_interfaces_get(interfaces);

    if (step == 0) {
        shell_run(
            "ip route add 198.51.100.0/24 via 192.0.2.9 && ip link set xb down && ip link add xc up type veth peer name xd && ip link set xd up");
        mu_interfaces_refresh(interfaces);
    } else if (step == 1 && mu_netlink_find_link(state, "xc")) {
        ck_assert(dumps_count == 1 && state->routes.count == 1);
        shell_run("ip route add 203.0.113.0/24 dev xa");
    } else if (step == 2 && state->routes.count == 2) {
        shell_run("ip route add default via 192.0.2.9");
    } else if (step == 3 && state->routes.count == 3) {
        shell_run("ip link set xa down");
    } else if (step == 4 && state->routes.count == 0) {
        mu_loop_stop(loop);
    } else {
        return;
    }
    step++;
}

static bool
needs_polling(void *user, uint32_t link)
{
    (void)user;
    (void)link;
    return false;
}

START_TEST(routes_are_dumped_only_when_they_change)
{
    struct mu_loop *loop;

    if (unshare(CLONE_NEWNET) < 0) {
        (void)puts("skipped: the test of routes needs a network namespace");
        return;
    }
    shell_run(
        "ip link add xa up type veth peer name xb && ip link set xb up && ip address add 192.0.2.1/24 dev xa");
    loop = mu_loop_new();
    interfaces =
        mu_interfaces_new(&(struct mu_interfaces_config){loop, on_changed, needs_polling, loop});
    mu_loop_run(loop);
    mu_interfaces_free(interfaces);
    mu_loop_free(loop);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("interfaces");
    TCase *tests = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_set_timeout(tests, 60);
    tcase_add_test(tests, a_vlan_on_a_bridge_on_a_bond_needs_one_port);
    tcase_add_test(tests, routes_are_dumped_only_when_they_change);
    suite_add_tcase(suite, tests);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
