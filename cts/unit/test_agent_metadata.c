/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The metadata of the agents in C. */

#include <check.h>
#include <stdlib.h>

#include "agents/metadata.h"

static struct mu_metadata_parameter
parameter_get(size_t index)
{
    return (struct mu_metadata_parameter){.name = index == 0 ? "lag" : NULL,
                                          .type = "string",
                                          .fallback = "\"",
                                          .description = "a<b&c",
                                          .is_reloadable = true};
}

START_TEST(roles_are_printed_and_strings_are_escaped)
{
    static const struct mu_metadata_action actions[] = {{"monitor", 20, 9, "Promoted"}, {0}};
    char text[1024] = "";
    FILE *out = fmemopen(text, sizeof(text), "w");

    mu_metadata_print(&(struct mu_metadata){"db", "Short", "Long", parameter_get, actions}, out);
    ck_assert_int_eq(fclose(out), 0);
    ck_assert(strstr(text, "<parameter name=\"lag\" required=\"0\" reloadable=\"1\">"));
    ck_assert(strstr(text, ">a&#60;b&#38;c<") && strstr(text, "default=\"&#34;\""));
    ck_assert(strstr(text, "timeout=\"20s\" interval=\"9s\" depth=\"0\" role=\"Promoted\"/>"));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("agent_metadata");
    TCase *tests = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_test(tests, roles_are_printed_and_strings_are_escaped);
    suite_add_tcase(suite, tests);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
