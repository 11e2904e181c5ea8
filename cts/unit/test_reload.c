/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who is told wrongly that a parameter can be reloaded runs on with the old one;
 * who is told wrongly that it cannot loses a service for a moment. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "model/reload.h"

#define PARAMS \
    "<parameters>" \
    "<parameter name='state' unique='1' reloadable='0'/>" \
    "<parameter name='level' unique='0' reloadable='1'/>" \
    "<parameter name='key' private='1'/>" \
    "</parameters>"

static struct mu_arena arena;

static struct mu_reload
read_metadata(const char *version, const char *actions)
{
    struct mu_reload reload = {.action = "unset"};
    struct mu_errbuf err;
    const char *xml =
        mu_text_make(&arena,
                     "<?xml version='1.0'?>\n<!DOCTYPE resource-agent SYSTEM "
                     "'ra-api-1.dtd'>\n<resource-agent name='x'><version>%s</version>%s"
                     "<actions>%s</actions></resource-agent>",
                     version, PARAMS, actions);

    ck_assert_int_eq(
        mu_reload_parse_metadata(&arena, (struct mu_span){(const unsigned char *)xml, strlen(xml)},
                                 &reload, &err),
        0);
    return reload;
}

#define START "<action name='start'/>"
#define OLD "<action name='reload'/>"
#define NEW "<action name='reload-agent'/>"

START_TEST(agents_of_each_standard_are_understood)
{
    struct mu_reload reload = read_metadata("1.1", START OLD NEW);

    ck_assert_str_eq(reload.action, "reload-agent");
    ck_assert_str_eq(reload.restart_params, " state key ");
    ck_assert_str_eq(reload.private_params, " key ");
    reload = read_metadata("1.0", START OLD);
    ck_assert_str_eq(reload.action, "reload");
    ck_assert_str_eq(reload.restart_params, " state ");
}
END_TEST

/* Since OCF 1.1 "reload" makes a service read its own files again. */
START_TEST(others_restart)
{
    const struct mu_reload none[] = {read_metadata("1.1", START OLD), read_metadata("1.0", START),
                                     read_metadata("1.0", START NEW)};

    for (size_t i = 0; i < sizeof(none) / sizeof(none[0]); i++) {
        ck_assert(!none[i].action && !none[i].restart_params);
        ck_assert_str_eq(none[i].private_params, " key ");
    }
}
END_TEST

START_TEST(what_is_no_metadata_is_refused)
{
    static const char text[] = "usage: x start|stop";
    struct mu_reload reload;
    struct mu_errbuf err;

    ck_assert_int_lt(
        mu_reload_parse_metadata(
            &arena, (struct mu_span){(const unsigned char *)text, strlen(text)}, &reload, &err),
        0);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("reload");
    TCase *tcase = tcase_create("metadata");
    SRunner *runner = srunner_create(suite);
    int failed;

    mu_arena_init(&arena, 1 << 20);
    tcase_add_test(tcase, agents_of_each_standard_are_understood);
    tcase_add_test(tcase, others_restart);
    tcase_add_test(tcase, what_is_no_metadata_is_refused);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    mu_arena_done(&arena);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
