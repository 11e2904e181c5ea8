/* SPDX-License-Identifier: GPL-2.0-or-later */
/* /etc/default/sbd as packages, pcs, crmsh and editors save it. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "guard/sbd_settings.h"

static struct mu_sbd_settings settings;

static void
parse(const char *text)
{
    mu_sbd_parse_settings("FILE", (struct mu_span){(const unsigned char *)text, strlen(text)},
                          &settings);
}

START_TEST(an_empty_file_gives_the_defaults)
{
    parse("## Type: string\n#SBD_DEVICE=\"/dev/sda\"\n; SBD_STARTMODE=clean\nSBD_OPTS=\n");
    ck_assert_uint_eq(settings.disks_count, 0);
    ck_assert_int_eq(settings.watchdog_ms, 5000);
    ck_assert(!settings.is_start_clean && !settings.is_watchdog_off);
    ck_assert_str_eq(settings.watchdog, "");
    ck_assert_str_eq(settings.notes, "");
    ck_assert_str_eq(settings.problem, "");
}
END_TEST

static const char *const two_disks[] = {
    "SBD_DEVICE=\"/dev/a;/dev/b\"\n",
    "SBD_DEVICE=/dev/a;/dev/b",
    "\xEF\xBB\xBFSBD_DEVICE='/dev/a; /dev/b;'\r\n",
    "  export SBD_DEVICE = \"/dev/a /dev/b\"   # it's shared\n",
    "SBD_DEVICE=\"/dev/a;\\\n/dev/b\"\n",
    "SBD_DEVICE=\"/dev/a;\n    /dev/b\"\n",
    "SBD_DEVICE=/dev/old\n# don't\nSBD_DEVICE=\"/dev/a;/dev/b;/dev/a\"\n",
    "# Disks\rSBD_DEVICE=/dev/a;\\\r/dev/b\rSBD_STARTMODE=always\r",
    "SBD_OPTS=\"-d/dev/b\"\nSBD_DEVICE=/dev/a\n",
};

START_TEST(devices_are_read_in_each_spelling)
{
    parse(two_disks[_i]);
    ck_assert_str_eq(settings.problem, "");
    ck_assert_uint_eq(settings.disks_count, 2);
    ck_assert_str_eq(settings.disks[0], "/dev/a");
    ck_assert_str_eq(settings.disks[1], "/dev/b");
}
END_TEST

START_TEST(each_setting_is_obeyed_or_noted)
{
    parse("SBD_DEVICE=\"/dev/disk/by-label/a\\x20b\"\nSBD_WATCHDOG_DEV=/dev/watchdog1\n"
          "SBD_WATCHDOG_TIMEOUT=15s\nSBD_STARTMODE=clean\nSBD_TIMEOUT_ACTION=flush,crashdump\n"
          "SBD_OPTS=\"-vW -n node1\"\nSBD_DELAY_START=216\nSBD_PIDFILE=/run/x\n");
    ck_assert_str_eq(settings.problem, "");
    ck_assert_str_eq(settings.disks[0], "/dev/disk/by-label/a\\x20b");
    ck_assert_str_eq(settings.watchdog, "/dev/watchdog1");
    ck_assert_int_eq(settings.watchdog_ms, 15000);
    ck_assert(settings.is_start_clean && !settings.is_watchdog_off);
    ck_assert_int_eq(settings.action, MU_GUARD_CRASHDUMP);
    ck_assert_str_eq(settings.node, "node1");
    ck_assert(strstr(settings.notes, "SBD_DELAY_START is ignored: "));
    ck_assert(strstr(settings.notes, "SBD_PIDFILE is ignored: "));
    ck_assert(strstr(settings.notes, "-v in SBD_OPTS is ignored: "));
    ck_assert(strstr(settings.notes, "\"flush\" in SBD_TIMEOUT_ACTION is ignored: "));
}
END_TEST

START_TEST(options_override_variables)
{
    parse("SBD_OPTS='-1 9 -S0 -r noflush,off -w /dev/null'\nSBD_WATCHDOG_TIMEOUT=5\n"
          "SBD_STARTMODE=clean\nSBD_WATCHDOG_DEV=/dev/watchdog\n");
    ck_assert_int_eq(settings.watchdog_ms, 9000);
    ck_assert(!settings.is_start_clean && settings.is_watchdog_off);
    ck_assert_str_eq(settings.watchdog, "");
    ck_assert_int_eq(settings.action, MU_GUARD_OFF);
}
END_TEST

static const char *const invalid[][2] = {
    {"SBD_DEVICE=\"/a;/b;/c;/d\"", "\"/d\" of SBD_DEVICE in FILE: expected at most 3 disks"},
    {"SBD_DEVICE=sdb", "expected an absolute path"},
    {"SBD_DEVICE=/dev/$DISK", "expected an absolute path"},
    {"SBD_DEVICE=\"/dev/a\nSBD_STARTMODE=clean\n", "a closing quotation mark"},
    {"SBD_WATCHDOG_TIMEOUT=five", "expected 1 to 3600 seconds"},
    {"SBD_STARTMODE=never", "expected always or clean"},
    {"SBD_TIMEOUT_ACTION=halt", "\"halt\" of SBD_TIMEOUT_ACTION"},
    {"SBD_OPTS=-n", "-n in SBD_OPTS in FILE: expected an argument"},
};

START_TEST(an_invalid_value_is_a_problem)
{
    parse(invalid[_i][0]);
    ck_assert_msg(strstr(settings.problem, invalid[_i][1]), "%s", settings.problem);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("sbd_settings");
    TCase *all = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_test(all, an_empty_file_gives_the_defaults);
    tcase_add_loop_test(all, devices_are_read_in_each_spelling, 0,
                        sizeof(two_disks) / sizeof(two_disks[0]));
    tcase_add_test(all, each_setting_is_obeyed_or_noted);
    tcase_add_test(all, options_override_variables);
    tcase_add_loop_test(all, an_invalid_value_is_a_problem, 0,
                        sizeof(invalid) / sizeof(invalid[0]));
    suite_add_tcase(suite, all);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
