/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The fast serializer, compared with Jansson's. */

#include <check.h>
#include <limits.h>
#include <stdlib.h>

#include "api/json_text.h"

static void
assert_same(json_t *json)
{
    char *expected = json_dumps(json, JSON_COMPACT);
    char *text = mu_json_text_make(json);

    ck_assert_ptr_nonnull(json);
    ck_assert_pstr_eq(text, expected);
    free(text);
    free(expected);
    json_decref(json);
}

START_TEST(every_type_equals_jansson)
{
    assert_same(json_pack("{s:[], s:{}, s:[b,b,n,I,I,f], s:{s:[[s]]}}", "a", "", "\"k\xc3\xa4\n", 1,
                          0, (json_int_t)LLONG_MIN, (json_int_t)LLONG_MAX, 0.1, "o", "p", "a/b"));
    ck_assert_ptr_null(mu_json_text_make(NULL));
}
END_TEST

/* A byte above 127 is invalid alone, and both fail. */
START_TEST(every_byte_equals_jansson)
{
    for (unsigned c = 0; c <= UCHAR_MAX; c++) {
        const char text[] = {'a', (char)c, 'b'};

        assert_same(json_pack("[o]", json_stringn_nocheck(text, sizeof(text))));
    }
}
END_TEST

START_TEST(a_long_text_equals_jansson)
{
    json_t *list = json_array();

    for (int i = 0; i < 5000; i++) {
        ck_assert_int_eq(json_array_append_new(list, json_pack("{s:i}", "number", i)), 0);
    }
    assert_same(list);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("json_text");
    TCase *tcase = tcase_create("text");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_test(tcase, every_type_equals_jansson);
    tcase_add_test(tcase, every_byte_equals_jansson);
    tcase_add_test(tcase, a_long_text_equals_jansson);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
