/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What muster-web decides without a network: which node may be sent work, what a
 * click may become, and who asks too often. */

#include <check.h>
#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/web/action.h"
#include "daemon/web/rate.h"
#include "daemon/web/ready.h"

static json_t *status;
static char text[MU_WEB_READY_TEXT_SIZE];

static void
setup(void)
{
    status = json_load_file(STATUS_DIR "/degraded.json", 0, NULL);
    ck_assert_ptr_nonnull(status);
}

static void
teardown(void)
{
    json_decref(status);
}

static enum mu_web_ready_result
evaluate(const char *node, const char *resource, const char *role)
{
    return mu_web_ready_evaluate(status, &(struct mu_web_ready_query){node, resource, role}, text);
}

/* Writers go where the promoted role is, and nowhere else. */
START_TEST(role_decides)
{
    ck_assert_int_eq(evaluate("beta", "pgsql", "promoted"), MU_WEB_READY_YES);
    ck_assert_int_eq(evaluate("beta", "pgsql-ha", "promoted"), MU_WEB_READY_YES);
    ck_assert_int_eq(evaluate("beta", "pgsql", "unpromoted"), MU_WEB_READY_NO);
    ck_assert_int_eq(evaluate("alpha", "pgsql", "promoted"), MU_WEB_READY_NO);
    ck_assert_int_eq(evaluate("alpha", "cache", NULL), MU_WEB_READY_YES);
}
END_TEST

START_TEST(hidden_node_names_the_remedy)
{
    ck_assert_int_eq(evaluate("omega", NULL, NULL), MU_WEB_READY_UNKNOWN);
    json_object_set_new(status, "nodes_hidden", json_true());
    ck_assert_int_eq(evaluate("omega", NULL, NULL), MU_WEB_READY_NO);
    ck_assert_ptr_nonnull(strstr(text, "give muster-web a role"));
    ck_assert_int_eq(evaluate("beta", "web", NULL), MU_WEB_READY_YES);
}
END_TEST

/* A group serves when all of it runs there. */
START_TEST(group_is_whole)
{
    json_t *resources = json_object_get(status, "resources");

    ck_assert_int_eq(evaluate("beta", "web", NULL), MU_WEB_READY_YES);
    ck_assert_int_eq(evaluate("alpha", "web", NULL), MU_WEB_READY_NO);
    json_object_set_new(json_array_get(resources, 3), "nodes", json_array());
    ck_assert_int_eq(evaluate("beta", "web", NULL), MU_WEB_READY_NO);
}
END_TEST

/* Without quorum others may have started to serve. */
START_TEST(doubt_is_no)
{
    ck_assert_int_eq(evaluate("beta", NULL, NULL), MU_WEB_READY_YES);
    ck_assert_int_eq(evaluate("gamma", NULL, NULL), MU_WEB_READY_NO);
    json_object_set_new(json_object_get(status, "cluster"), "quorate", json_false());
    ck_assert_int_eq(evaluate("beta", NULL, NULL), MU_WEB_READY_NO);
    ck_assert_int_eq(evaluate("beta", "pgsql", "promoted"), MU_WEB_READY_NO);
}
END_TEST

/* A typing mistake in a balancer must not look like a service that is down. */
START_TEST(mistakes_are_told)
{
    ck_assert_int_eq(evaluate("delta", NULL, NULL), MU_WEB_READY_UNKNOWN);
    ck_assert_int_eq(evaluate("beta", "pgsq", NULL), MU_WEB_READY_UNKNOWN);
    ck_assert_int_eq(evaluate("beta", "pgsql", "primary"), MU_WEB_READY_WRONG);
}
END_TEST

static int
deed_read(const char *request, struct mu_web_action *deed)
{
    static json_t *json; /* The deed borrows from it. */
    struct mu_errbuf err = {0};

    json_decref(json);
    json = json_loads(request, 0, NULL);
    return mu_web_action_read(json, deed, &err);
}

/* Who says nothing about it gets a preview. */
START_TEST(preview_comes_first)
{
    static const char *const preview[] = {
        "--format", "json", "--dry-run", "-m",    "move web to node2 (web interface)",
        "resource", "move", "web",       "node2", NULL};
    static struct mu_web_action deed;

    ck_assert_int_eq(deed_read("{\"do\":\"move\",\"resource\":\"web\",\"node\":\"node2\"}", &deed),
                     0);
    for (unsigned i = 0; preview[i]; i++) {
        ck_assert_str_eq(deed.words[i], preview[i]);
    }
    ck_assert_int_eq(deed_read("{\"do\":\"standby\",\"node\":\"node2\","
                               "\"preview\":false}",
                               &deed),
                     0);
    ck_assert_str_eq(deed.words[2], "--yes");
}
END_TEST

/* Nothing that a browser sends becomes an option, or another command. */
START_TEST(names_are_names)
{
    static const char *const bad[] = {
        "null",
        "{\"do\":\"delete\",\"resource\":\"web\"}",
        "{\"do\":\"erase\"}",
        "{\"do\":\"delete\",\"ids\":[]}",
        "{\"do\":\"delete\",\"ids\":[\"web\",\"--force\"]}",
        "{\"do\":\"stop\",\"resource\":\"web\",\"for\":\"1h\"}",
        "{\"do\":\"apply\"}",
        "{\"do\":\"move\"}",
        "{\"do\":\"move\",\"resource\":\"--force\"}",
        "{\"do\":\"move\",\"resource\":\"web node2\"}",
        "{\"do\":\"move\",\"resource\":\"\"}",
        "{\"do\":\"stop\",\"resource\":\"web\",\"node\":\"node2\"}",
        "{\"do\":\"standby\",\"node\":[\"node2\"]}",
    };
    static struct mu_web_action deed;

    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        ck_assert_msg(deed_read(bad[i], &deed) == -EINVAL, "%s", bad[i]);
    }
}
END_TEST

START_TEST(actions_of_0_2_accept_stay)
{
    static struct mu_web_action action;

    ck_assert_int_eq(deed_read("{\"do\":\"stop\",\"resource\":\"web\",\"stay\":true}", &action), 0);
    ck_assert_str_eq(action.words[action.words_count - 1], "web");
    ck_assert_int_eq(deed_read("{\"do\":\"drain\",\"node\":\"node2\",\"stay\":true}", &action),
                     -EINVAL);
}
END_TEST

START_TEST(value_is_joined_to_its_option)
{
    static struct mu_web_action action;

    ck_assert_int_eq(
        deed_read("{\"do\":\"standby\",\"node\":\"node2\",\"for\":\"--force\"}", &action), 0);
    ck_assert_str_eq(action.words[action.words_count - 1], "--for=--force");
    ck_assert_ptr_null(action.words[action.words_count]);
}
END_TEST

/* One who guesses passwords does not keep others from logging in. */
START_TEST(rate_is_of_one_address)
{
    static struct mu_web_rate rate = {.tokens_max = 5, .tokens_per_minute = 5};

    for (unsigned i = 0; i < 5; i++) {
        ck_assert(mu_web_rate_take_token(&rate, "192.0.2.1", 1000));
    }
    ck_assert(!mu_web_rate_take_token(&rate, "192.0.2.1", 1000));
    ck_assert(mu_web_rate_take_token(&rate, "192.0.2.2", 1000));
    ck_assert(!mu_web_rate_take_token(&rate, "192.0.2.1", 12000));
    ck_assert(mu_web_rate_take_token(&rate, "192.0.2.1", 25000));
    ck_assert(!mu_web_rate_take_token(&rate, "192.0.2.1", 25000));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("web");
    TCase *ready = tcase_create("ready");
    TCase *rest = tcase_create("requests");
    SRunner *runner;
    int failed;

    tcase_add_checked_fixture(ready, setup, teardown);
    tcase_add_test(ready, role_decides);
    tcase_add_test(ready, hidden_node_names_the_remedy);
    tcase_add_test(ready, group_is_whole);
    tcase_add_test(ready, doubt_is_no);
    tcase_add_test(ready, mistakes_are_told);
    suite_add_tcase(suite, ready);
    tcase_add_test(rest, preview_comes_first);
    tcase_add_test(rest, names_are_names);
    tcase_add_test(rest, actions_of_0_2_accept_stay);
    tcase_add_test(rest, value_is_joined_to_its_option);
    tcase_add_test(rest, rate_is_of_one_address);
    suite_add_tcase(suite, rest);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
