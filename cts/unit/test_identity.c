/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which stored state belongs to which cluster. */

#include <check.h>
#include <stdlib.h>

#include "cts/unit/stage.h"
#include "daemon/identity.h"

static const struct {
    struct mu_identity stored;
    struct mu_identity found;
    bool may_be_renamed;
    bool is_same;
} cases[] = {
    {{"u", "web", "", "k"}, {"u", "shop", "", "new"}, false, true},
    {{"u", "web", "", "k"}, {"v", "web", "", "new"}, true, false},
    {{"u", "web", "", "k"}, {"v", "web", "", "k"}, true, true},
    {{"u", "web", "", "k"}, {"v", "shop", "", "k"}, true, false},
    {{"u", "web", "", ""}, {"v", "web", "", ""}, true, false},
    {{"", "web", "", "k"}, {"u", "web", "", "k"}, false, true},
    {{"", "web", "", "k"}, {"", "web", "", "new"}, true, false},
    {{"", "web", "", "k"}, {"", "shop", "", "k"}, true, true},
    {{"", "web", "", "k"}, {"", "shop", "", "k"}, false, false},
    {{"", "web", "", ""}, {"", "web", "", "k"}, false, true},
};

START_TEST(clusters_are_told_apart)
{
    ck_assert_int_eq(mu_identity_is_same(&cases[_i].stored, &cases[_i].found,
                                         cases[_i].may_be_renamed),
                     cases[_i].is_same);
}
END_TEST

START_TEST(an_identity_is_read_back)
{
    static struct mu_stage stage;
    struct mu_identity identity;

    mu_stage_open(&stage, "identity");
    ck_assert(!mu_identity_load(stage.folder, &identity));
    mu_identity_store(stage.folder, &cases[0].stored);
    ck_assert(mu_identity_load(stage.folder, &identity));
    ck_assert_str_eq(identity.uuid, "u");
    ck_assert_str_eq(identity.name, "web");
    ck_assert_str_eq(identity.key, "k");
    mu_stage_close(&stage);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("identity");
    TCase *tcase = tcase_create("identity");
    SRunner *runner;
    int failed;

    tcase_add_loop_test(tcase, clusters_are_told_apart, 0,
                        sizeof(cases) / sizeof(cases[0]));
    tcase_add_test(tcase, an_identity_is_read_back);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
