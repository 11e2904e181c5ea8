/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The scope, evaluation and results of drills, and their effect on the audit. */

#include <check.h>

#include "base/text.h"
#include "cts/unit/balance_world.h"
#include "drill/collect.h"
#include "drill/evaluate.h"
#include "drill/json.h"
#include "drill/results.h"
#include "drill/takeover.h"
#include "show/show.h"
#include "whatif/verdict.h"

#define MIRROR \
    "primitive drbd ocf:linbit:drbd\nclone mirror drbd meta promotable=true\n" \
    "order o Mandatory: mirror:promote app:start\n"
#define FILESYSTEM "primitive app ocf:heartbeat:Filesystem params directory=/srv device="
#define APP "primitive app ocf:heartbeat:Dummy\n"
#define SHARED \
    APP "primitive fs ocf:heartbeat:Filesystem params " \
        "directory=/srv/a/\ngroup g fs app\n"
#define VOLUME \
    APP "primitive v ocf:muster:volume params device=/dev/x directories=\"/a /b\"\ngroup g v app\n"
#define STATELESS "primitive app ocf:heartbeat:Dummy meta stateless=true\n"
#define FOUND "'exists': true"
#define INVALID FOUND ", 'need': 4, 'fault': 'exit status 5', 'detail': "
#define ADDRESS "primitive ip ocf:heartbeat:IPaddr2 params ip=192.0.2.10\ngroup g ip app\n"

static struct world world;

static void
setup(void)
{
    world_init(&world, 3);
    world_configure(&world, "primitive power stonith:fence_dummy");
}

static void
teardown(void)
{
    world_done(&world);
}

static json_t *
parse(const char *quoted)
{
    char *text = mu_arena_strdup(&world.arena, quoted);
    json_t *json;

    for (char *at; (at = strchr(text, '\''));) {
        *at = '"';
    }
    json = json_loads(text, 0, NULL);
    ck_assert_ptr_nonnull(json);
    return json;
}

static const struct {
    const char *configuration, *check, *name, *own, *active, *result;
} cases[] = {
    {VOLUME, "validate-all", "", INVALID "'AH02291: Cannot access directory /b/logs/'", FOUND,
     "partly tested"},
    {VOLUME, "file", "/b/x", "'need': 4", FOUND, "partly tested"},
    {APP, "data", "/d", FOUND, FOUND ", 'use': 3", "failed"},
    {APP, "data", "/d", FOUND, FOUND ", 'use': 2", "passed"},
    {APP, "data", "/d", FOUND, FOUND ", 'use': 2, 'partial': true", "failed"},
    {APP, "data", "/d", "'digest': 'a'", FOUND ", 'use': 2, 'digest': 'b'", "failed"},
    {APP, "data", "/d", "'digest': 'a'", FOUND ", 'use': 1, 'digest': 'b'", "warning"},
    {APP, "data", "/d", "'partial': true", FOUND ", 'use': 1, 'names': 'a'", "partly tested"},
    {STATELESS, "data", "/d", "'digest': 'a'", FOUND ", 'use': 3, 'digest': 'b'", "warning"},
    {STATELESS, "data", "/d", "'names': 'a'", FOUND ", 'names': 'b', 'files': 1", "failed"},
    {APP, "certificate", "/c", FOUND, FOUND ", 'keyed': true", "failed"},
    {APP, "certificate", "/c", FOUND ", 'fault': 'old'", FOUND, "failed"},
    {APP, "certificate", "/c", FOUND ", 'fault': 'old'", FOUND ", 'fault': 'old'", "warning"},
    {SHARED, "file", "/srv/a/x", "'need': 3", FOUND, "partly tested"},
    {SHARED, "file", "/srv/ab", "'need': 3", FOUND, "failed"},
    {SHARED, "file", "/etc/x", "'need': 3", FOUND ", 'real': '/srv/a/x'", "partly tested"},
    {SHARED, "file", "/etc/x", "'need': 0", FOUND ", 'need': 2, 'origin': '/srv/a/x'", "failed"},
    {SHARED, "file", "/etc/x", "'need': 0", FOUND ", 'need': 2, 'origin': '/etc/y'", "warning"},
    {APP, "user", "u", FOUND ", 'id': '1'", FOUND ", 'id': '2'", "passed"},
    {APP, "file", "/usr/x", FOUND ", 'fault': 'read-only', 'tolerable': true",
     FOUND ", 'fault': 'read-only'", "passed"},
    {FILESYSTEM "/dev/drbd0\n" MIRROR, "device", "/dev/drbd0", "'need': 4", FOUND, "failed"},
    {FILESYSTEM "LABEL=x\n" MIRROR, "device", "/dev/x", "'need': 3", FOUND, "partly tested"},
    {"primitive app ocf:heartbeat:LVM-activate\n" MIRROR, "validate-all", "",
     FOUND ", 'need': 4, 'fault': 'no volume group'", FOUND, "partly tested"},
    {"primitive app ocf:heartbeat:LVM-activate\n" MIRROR, "validate-all", "",
     INVALID "'couldn\\u0027t find command: lvm'", FOUND, "failed"},
    {SHARED, "validate-all", "", INVALID "'no /srv/a/x'", FOUND, "partly tested"},
    {SHARED, "validate-all", "", INVALID "'no /var/srv/a/, /srv/a-b'", FOUND, "failed"},
    {"primitive app ocf:heartbeat:Route\n" ADDRESS, "validate-all", "", INVALID "'no gateway'",
     FOUND, "partly tested"},
    {APP "primitive d systemd:docker.service\ngroup g d app\n", "validate-all", "",
     INVALID "'no image'", FOUND, "partly tested"},
    {SHARED, "file", "/log", "'need': 2, 'logs': true", FOUND ", 'directory': true", "warning"},
    {SHARED, "file", "/log",
     "'need': 2, 'logs': true}, 'validate-all ': {'check': 'validate-all', " INVALID "'/srv/a'",
     FOUND ", 'directory': true", "failed"},
    {APP ADDRESS, "port", "tcp/192.0.2.10:80", "'need': 4", FOUND, "passed"},
    {APP ADDRESS, "port", "tcp/192.0.2.101:80", "'need': 4", FOUND, "partly tested"},
    {APP, "file", "/etc/key", FOUND ", 'group': 'root'", FOUND ", 'group': 'ssl'", "warning"},
    {APP, "user", "u", FOUND ", 'groups': 'a\\nb\\n'", FOUND ", 'groups': 'b\\na\\n'", "passed"},
    {APP, "user", "u", FOUND ", 'groups': 'ab\\n'", FOUND ", 'groups': 'ab\\nb\\n'", "warning"},
    {APP, "file", "/www", FOUND ", 'empty': true", FOUND ", 'empty': false", "warning"},
    {APP, "program", "/bin/x", FOUND ", 'fault': 'library', 'detail': 'libx', 'tolerable': true",
     FOUND ", 'fault': 'library'", "partly tested"},
};

START_TEST(evaluation)
{
    const char *head = mu_text_make(&world.arena, "{'key': {'check': '%s', 'name': '%s', ",
                                    cases[_i].check, cases[_i].name);
    json_t *own = parse(mu_text_make(&world.arena, "%s%s}}", head, cases[_i].own));
    json_t *active = parse(mu_text_make(&world.arena, "%s%s}}", head, cases[_i].active));
    struct mu_drill_site site;
    json_t *test;

    world_configure(
        &world, mu_text_make(&world.arena, "%slocation l app 100: n1\n", cases[_i].configuration));
    site = mu_drill_node_context_make(mu_drill_scope_make(&world.arena, &world.snapshot),
                                      mu_config_find_resource(world.snapshot.config, "app"), 2,
                                      &world.arena);
    test = mu_drill_evaluate(&site, own, active, &world.arena);
    ck_assert_str_eq(mu_drill_get_text(test, "result"), cases[_i].result);
    json_decref(test);
    json_decref(own);
    json_decref(active);
}
END_TEST

static const char *const layouts[] = {
    APP "location l app 100: n1\n",
    SHARED "location l g 100: n1\n",
    APP "clone c app meta promotable=true\nnode n1 attributes master-app=9\n"
        "node n2 attributes master-app=5\nnode n3 attributes master-app=1\n",
};

START_TEST(a_failure_is_tolerated_while_one_standby_works)
{
    static const struct mu_audit_obstacle obstacles[] = {{"app", "n2", false},
                                                         {"app", "n3", false}};

    world_configure(&world, layouts[_i]);
    for (uint32_t count = 0; count <= 2; count++) {
        const struct mu_audit_facts facts = {.obstacles = obstacles, .obstacles_count = count};
        const struct mu_verdict *verdict = mu_verdict_make(
            &world.arena, mu_audit_make_with(&world.arena, &world.snapshot, &facts), NULL);

        ck_assert_msg(verdict->tolerates == (count < 2), "%u: %s", count, verdict->text);
    }
}
END_TEST

START_TEST(the_later_drill_wins_despite_its_clock)
{
    json_t *table = parse("{'k': {'result': 'failed', 'at': 900, 'serial': 900}}");
    json_t *stale = json_deep_copy(table);
    json_t *rows = parse("{'k': {'result': 'passed', 'at': 100}, 'invalid': 7}");

    mu_drill_results_record(table, rows);
    ck_assert(!mu_drill_results_merge(table, stale));
    ck_assert(mu_drill_results_merge(stale, table));
    ck_assert_uint_eq(json_object_size(stale), 1);
    ck_assert(mu_drill_field_equals(json_object_get(stale, "k"), "result", "passed"));
    json_decref(table);
    json_decref(stale);
    json_decref(rows);
}
END_TEST

START_TEST(the_verdict_names_the_failure_that_causes_the_loss)
{
    static const struct mu_audit_obstacle obstacles[] = {
        {"app", "n2", false}, {"app", "n3", false}, {"web", "n2", false}, {"web", "n3", false}};
    const struct mu_audit_facts facts = {.obstacles = obstacles, .obstacles_count = 4};
    const struct mu_verdict *verdict;

    world_configure(&world, APP "primitive web ocf:heartbeat:Dummy\ngroup g app web\n"
                                "location l g 100: n1\n");
    verdict = mu_verdict_make(&world.arena,
                              mu_audit_make_with(&world.arena, &world.snapshot, &facts), NULL);
    ck_assert_msg(strstr(verdict->text, "(app failed the drill on n"), "%s", verdict->text);
}
END_TEST

START_TEST(no_node_is_tried_after_a_fatal_failure)
{
    const struct mu_audit_obstacle obstacle = {"app", _i ? "n3" : "n2", true};
    const struct mu_audit_facts facts = {.obstacles = &obstacle, .obstacles_count = 1};
    const struct mu_verdict *verdict;

    world_configure(&world, APP "location l app 100: n1\nlocation next app 50: n2\n");
    verdict = mu_verdict_make(&world.arena,
                              mu_audit_make_with(&world.arena, &world.snapshot, &facts), NULL);
    ck_assert_int_eq(verdict->tolerates, _i);
}
END_TEST

/* Enters a test of "app", and returns how often the status then counts 'result'. */
static int64_t
count_after(json_t *table, const char *fields, const char *result)
{
    json_t *test = parse(mu_text_make(&world.arena, "{'resource': 'app', %s}", fields));
    json_t *rows = json_object();
    json_t *summary;
    int64_t count;

    mu_drill_results_add(rows, test, &world.snapshot, &world.arena);
    mu_drill_results_record(table, rows);
    summary = mu_drill_results_summarize(table, world.snapshot.config, &world.arena);
    count = mu_field_number(json_object_get(summary, "counts"), result);
    json_decref(summary);
    json_decref(rows);
    json_decref(test);
    return count;
}

START_TEST(what_was_not_tested_is_not_cleared)
{
    static const struct {
        const char *fields, *result;
        int64_t count;
    } steps[] = {
        {"'node': 'n2', 'result': 'failed', 'compared_with': 'n1'", "failed", 1},
        {"'node': 'n2', 'result': 'partly tested'", "failed", 1},
        {"'node': 'n2', 'result': 'partly tested', 'compared_with': 'n1'", "failed", 0},
        {"'node': 'n1', 'result': 'none'", "not tested", 1},
        {"'node': 'n3', 'result': 'failed'", "not tested", 0},
        {"'node': 'n3', 'result': 'partly tested'", "failed", 0},
    };
    json_t *table = json_object();

    world_configure(&world, APP);
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        ck_assert_msg(count_after(table, steps[i].fields, steps[i].result) == steps[i].count,
                      "step %zu", i);
    }
    ck_assert_int_eq(count_after(table, steps[0].fields, "failed"), 1);
    world_configure(&world, "rsc_defaults drill-files=/x");
    ck_assert_int_eq(count_after(table, steps[3].fields, "failed"), 1);
    ck_assert_int_eq(count_after(table, steps[3].fields, "outdated"), 1);
    json_decref(table);
}
END_TEST

START_TEST(a_comparison_publishes_only_changes)
{
    static const struct {
        const char *key, *result;
        bool is_change;
    } steps[] = {{"old", "failed", false},
                 {"old", "passed", true},
                 {"old", "not tested", false},
                 {"new", "warning", true},
                 {"new", "passed", false}};
    json_auto_t *table = parse("{'old': {'result': 'failed'}}");

    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        json_auto_t *rows = json_pack("{s:{s:s}}", steps[i].key, "result", steps[i].result);

        ck_assert_msg(mu_drill_results_has_change(rows, table) == steps[i].is_change, "step %zu",
                      i);
    }
}
END_TEST

START_TEST(a_comparison_is_frequent_only_after_a_change)
{
    json_auto_t *summary = parse("{'findings': [{}]}");

    ck_assert_int_eq(mu_drill_collect_choose_pause_ms(NULL, 100, -1), 5000);
    ck_assert_int_eq(mu_drill_collect_choose_pause_ms(NULL, 100, 0), 60000);
    ck_assert_int_eq(mu_drill_collect_choose_pause_ms(summary, 100, 0), 5000);
    ck_assert_int_eq(mu_drill_collect_choose_pause_ms(summary, 100, 3600000), 60000);
    ck_assert_int_eq(mu_drill_collect_choose_pause_ms(summary, 90000, 0), 300000);
}
END_TEST

/* If the link is on the volume, only the active node sees it. */
START_TEST(missing_linked_settings_do_not_refuse_a_takeover)
{
    json_auto_t *own =
        parse(mu_text_make(&world.arena, "{'file /etc/a': {'check': 'file', 'name': '/etc/a', %s}}",
                           _i ? "'need': 0" : "'need': 2, 'advisory': true"));
    json_auto_t *active =
        parse("{'file /etc/a': {" FOUND ", 'need': 2, 'advisory': true, 'origin': '/www/a'}}");
    json_auto_t *directories = parse(_i ? "['/www']" : "[]");
    struct mu_takeover takeover = {.arena = &world.arena, .directories = directories};
    struct mu_takeover_node node = {.name = "n2"};

    mu_takeover_review_inventory(&takeover, &node, own, active,
                                 (struct mu_drill_site){.accepted = ""});
    ck_assert(takeover.lowers_tolerance);
    ck_assert_uint_eq(takeover.findings.count, 1);
    ck_assert_int_eq(takeover.findings.items[0].level, MU_TAKEOVER_WARNING);
}
END_TEST

static const char *const guards[][2] = {
    {"clone a-b-mirror app meta is-managed=false", "muster resource manage a-b-mirror"},
    {"clone a-b-mirror app meta is-managed=false\nlocation a-b-mirror-setup a-b-mirror rule -inf: #uname ne n1",
     "muster unprotect a-b"},
    {"group a-b app meta maintenance=true\nlocation a-b-data-transfer a-b rule -inf: #uname ne n1",
     "muster unprotect a-b"},
};

START_TEST(only_unprotect_undoes_the_guard_of_a_transfer)
{
    json_auto_t *overrides = NULL;

    world_configure(&world, mu_text_make(&world.arena, APP "%s", guards[_i][0]));
    overrides =
        mu_show_overrides(&(struct mu_status_context){.snapshot = &world.snapshot}, &world.arena);
    ck_assert_uint_eq(json_array_size(overrides), 1);
    ck_assert_str_eq(mu_drill_get_text(json_array_get(overrides, 0), "clear"), guards[_i][1]);
}
END_TEST

START_TEST(a_checked_kernel_server_with_a_helper_causes_no_warning)
{
    json_auto_t *facts = parse(mu_text_make(
        &world.arena,
        "{'n1': {'LoadState': 'loaded', 'Id': 'nfs.service', 'Type': 'oneshot', 'RemainAfterExit': 'yes', 'start_ms': 1, 'stop_ms': 1, "
        "'can_be_exclusive': true, 'starter': 'm.service', 'BoundBy': 'm.service', '%s': 'm.service'}}",
        _i ? "After" : "Before"));
    struct mu_takeover takeover = {
        .arena = &world.arena, .check = _i ? "tcp://127.0.0.1:2049" : NULL, .is_unit_new = true};

    *mu_vec_add(&world.arena, &takeover.nodes) = (struct mu_takeover_node){.name = "n1"};
    *mu_vec_add(&world.arena, &takeover.units) =
        (struct mu_takeover_unit){.name = "nfs.service", .facts = facts, .is_new = true};
    mu_takeover_review_facts(&takeover);
    ck_assert_uint_eq(takeover.findings.count, _i ? 0 : 2);
}
END_TEST

START_TEST(an_untested_resource_has_its_cause)
{
    const struct mu_drill_scope *scope;
    struct mu_snapshot before;
    uint32_t app;

    world_configure(&world, APP);
    before = world.snapshot;
    scope = mu_drill_scope_make(&world.arena, &before);
    app = mu_config_find_resource(world.snapshot.config, "app");
    ck_assert_ptr_null(mu_drill_describe_change(scope, app, &world.snapshot, &world.arena));
    world_configure(&world, "rsc_defaults target-role=Stopped");
    ck_assert_ptr_nonnull(
        strstr(mu_drill_describe_change(scope, app, &world.snapshot, &world.arena),
               "the resource is not running"));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("drill");
    TCase *tcase = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, evaluation, 0, sizeof(cases) / sizeof(cases[0]));
    tcase_add_loop_test(tcase, a_failure_is_tolerated_while_one_standby_works, 0,
                        sizeof(layouts) / sizeof(layouts[0]));
    tcase_add_test(tcase, the_later_drill_wins_despite_its_clock);
    tcase_add_test(tcase, the_verdict_names_the_failure_that_causes_the_loss);
    tcase_add_test(tcase, what_was_not_tested_is_not_cleared);
    tcase_add_test(tcase, an_untested_resource_has_its_cause);
    tcase_add_loop_test(tcase, no_node_is_tried_after_a_fatal_failure, 0, 2);
    tcase_add_test(tcase, a_comparison_publishes_only_changes);
    tcase_add_test(tcase, a_comparison_is_frequent_only_after_a_change);
    tcase_add_loop_test(tcase, missing_linked_settings_do_not_refuse_a_takeover, 0, 2);
    tcase_add_loop_test(tcase, only_unprotect_undoes_the_guard_of_a_transfer, 0,
                        sizeof(guards) / sizeof(guards[0]));
    tcase_add_loop_test(tcase, a_checked_kernel_server_with_a_helper_causes_no_warning, 0, 2);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
