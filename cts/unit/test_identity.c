/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which stored state belongs to which cluster. */

#include <check.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "cts/unit/stage.h"
#include "daemon/store/identity.h"
#include "sys/file_io.h"

static const struct {
    struct mu_identity stored;
    struct mu_identity found;
    bool is_marked;
    bool is_same;
} cases[] = {
    {{"u", "web", "", "k", "n"}, {"u", "shop", "", "new", "n"}, false, true},
    {{"u", "web", "", "k", "n"}, {"v", "web", "", "new", "n"}, true, false},
    {{"u", "web", "", "k", "n"}, {"v", "web", "", "k", "n"}, true, true},
    {{"u", "web", "", "k", "n"}, {"v", "shop", "", "k", "n"}, true, false},
    {{"u", "web", "", "", "n"}, {"v", "web", "", "", "n"}, true, false},
    {{"", "web", "", "k", "n"}, {"u", "web", "", "k", "n"}, false, true},
    {{"", "web", "", "k", "n"}, {"", "web", "", "new", "n"}, true, true},
    {{"", "web", "", "k", "n"}, {"", "web", "", "new", "n"}, false, false},
    {{"", "web", "", "k", "n"}, {"", "web", "", "new", "m"}, true, false},
    {{"", "web", "", "k", "n"}, {"", "shop", "", "new", "n"}, true, false},
    {{"", "web", "", "k", "n"}, {"u", "web", "", "new", "n"}, true, false},
    {{"", "web", "", "k", "n"}, {"", "shop", "", "k", "n"}, true, true},
    {{"", "web", "", "k", "n"}, {"", "shop", "", "k", "n"}, false, false},
    {{"", "web", "", "", "n"}, {"", "web", "", "k", "n"}, false, true},
};

START_TEST(clusters_are_told_apart)
{
    ck_assert_int_eq(mu_identity_is_same(&cases[_i].stored, &cases[_i].found, cases[_i].is_marked),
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
    ck_assert_str_eq(identity.nodes, "n");
    mu_stage_close(&stage);
}
END_TEST

static void
write_file(const char *path, const void *bytes, size_t size)
{
    FILE *file = fopen(path, "we");

    ck_assert_ptr_nonnull(file);
    ck_assert_uint_eq(fwrite(bytes, 1, size, file), size);
    ck_assert_int_eq(fclose(file), 0);
}

START_TEST(damage_never_makes_another_cluster)
{
    static const struct mu_identity own = {"", "web", "", "0123", "4567"};
    static const char old[] = "uuid=\nname=web\nkey=0123\nnodes=4567\n";
    static char path[PATH_MAX];
    static struct mu_stage stage;
    struct mu_identity found;
    unsigned char bytes[256];
    ssize_t size;

    mu_stage_open(&stage, "identity");
    mu_text_format(path, sizeof(path), "%s/identity", stage.folder);
    write_file(path, old, strlen(old));
    ck_assert(mu_identity_load(stage.folder, &found) && mu_identity_is_same(&found, &own, false));
    mu_identity_store(stage.folder, &own);
    size = mu_file_read(path, 0, bytes, sizeof(bytes));
    ck_assert_int_gt(size, (ssize_t)strlen(old));
    for (size_t i = 0; i < (size_t)size; i++) {
        /* Flips each bit, and then truncates the file at this byte. */
        for (unsigned bit = 0; bit <= CHAR_BIT; bit++) {
            bytes[i] ^= (unsigned char)(1U << bit);
            write_file(path, bytes, bit < CHAR_BIT ? (size_t)size : i);
            bytes[i] ^= (unsigned char)(1U << bit);
            ck_assert_msg(!mu_identity_load(stage.folder, &found) ||
                              mu_identity_is_same(&found, &own, false),
                          "byte %zu, bit %u", i, bit);
        }
    }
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

    tcase_add_loop_test(tcase, clusters_are_told_apart, 0, sizeof(cases) / sizeof(cases[0]));
    tcase_add_test(tcase, an_identity_is_read_back);
    tcase_add_test(tcase, damage_never_makes_another_cluster);
    tcase_set_timeout(tcase, 120);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
