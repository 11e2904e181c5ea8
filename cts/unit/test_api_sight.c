/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The plan that the API keeps between requests. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/api/api_private.h"
#include "node/core_private.h"

static const struct mu_core *
core_get(void *context)
{
    return context;
}

static int64_t
wall_ms_get(void *context)
{
    (void)context;
    return 1000;
}

static const char *
trouble_get(void *context)
{
    (void)context;
    return NULL;
}

static void
commit(struct mu_core *core)
{
    static const char xml[] =
        "<configuration><crm_config/><nodes/><resources/><constraints/></configuration>";
    const struct mu_span span = {(const unsigned char *)xml, strlen(xml)};

    ck_assert_int_eq(mu_state_set_config(&core->state, span, NULL), 0);
    core->state.position++;
}

START_TEST(a_request_after_a_commit_gets_no_former_snapshot)
{
    struct mu_core *core = mu_core_new();
    struct mu_api *api = mu_api_new(&(struct mu_api_host){
        .context = core, .core = core_get, .wall_ms = wall_ms_get, .trouble = trouble_get});

    commit(core);
    ck_assert_ptr_nonnull(mu_api_sight_look(api)->snapshot);
    ck_assert_ptr_nonnull(mu_api_sight_facts(api)->snapshot);
    commit(core);
    ck_assert_ptr_null(mu_api_sight_facts(api)->snapshot);
    ck_assert_ptr_eq(mu_api_sight_look(api)->snapshot->config, core->state.config);
    mu_api_free(api);
    mu_core_free(core);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("api_sight");
    TCase *all = tcase_create("all");
    SRunner *runner;
    int failed;

    tcase_set_timeout(all, 120);
    tcase_add_test(all, a_request_after_a_commit_gets_no_former_snapshot);
    suite_add_tcase(suite, all);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
