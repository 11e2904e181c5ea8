/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The limits of patterns and plans, and the suspension of planning. */

#include <check.h>
#include <regex.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "cts/unit/lone_core.h"
#include "cts/unit/stage.h"
#include "daemon/store/crash_file.h"
#include "model/pattern.h"
#include "node/core_private.h"
#include "replica/state.h"
#include "replica/state_dump.h"
#include "review/review.h"
#include "sched/plan_limit.h"
#include "sched/suspension.h"

#define PRIMITIVE(id) "<primitive id='" id "' class='ocf' provider='x' type='y'/>"
#define PAIR(name, value) "<nvpair id='" name "' name='" name "' value='" value "'/>"
#define CLONE(count) \
    "<clone id='web'><meta_attributes id='m'>" PAIR("clone-max", count) \
        PAIR("clone-node-max", count) PAIR("globally-unique", "true") \
            PAIR("notify", "true") "</meta_attributes><group id='g'>" PRIMITIVE("frontend-cache") \
                PRIMITIVE("frontend-proxy") "</group></clone>"
#define COSTLY "w++++++++++++++++++++++++"

static struct mu_lone_core lone;

static void
teardown(void)
{
    mu_lone_core_done(&lone);
    lone = (struct mu_lone_core){0};
}

static void
configure(const char *resources, const char *sections)
{
    const char *xml = mu_text_make(
        &lone.arena,
        "<configuration><crm_config><cluster_property_set id='o'>%s</cluster_property_set>"
        "</crm_config><resources>%s%s</resources>%s</configuration>",
        PAIR("stonith-enabled", "false") PAIR("node-health-strategy", "migrate-on-red"),
        PRIMITIVE("db"), resources, sections);

    mu_lone_core_submit(&lone, (struct mu_request){.type = MU_REQUEST_CONFIG,
                                                   .xml = {(const void *)xml, strlen(xml)}});
}

static void
start(uint32_t crashes_count)
{
    mu_lone_core_start(&lone, (struct mu_crash_record){.count = crashes_count});
    configure("", "");
}

/* As a command or another member makes it. */
static struct mu_snapshot *
snapshot_make(void)
{
    return mu_arena_copy(&lone.arena,
                         mu_state_make_snapshot(mu_core_get_state(lone.core), 1, 0, &lone.arena),
                         sizeof(struct mu_snapshot));
}

static void
last_finding_expect(const struct mu_review *review, enum mu_code code, bool is_held_back)
{
    const mu_review_findings findings = mu_review_list_findings(review);

    ck_assert_int_eq(findings.count > 0 ? findings.items[findings.count - 1].diagnostic.code
                                        : MU_CODE_NONE,
                     code);
    ck_assert_int_eq(mu_review_find_objection(&findings) != NULL, is_held_back);
}

START_TEST(test_unfinished_review)
{
    struct mu_review review = {.arena = &lone.arena};
    struct mu_request request = {.type = MU_REQUEST_CONFIG};

    start(0);
    request.xml = mu_core_get_state(lone.core)->config_xml;
    ck_assert_int_eq(
        mu_review_propose_config(&review, snapshot_make(), &request, &(struct mu_errbuf){0}), 0);
    last_finding_expect(&review, MU_CODE_LIMIT, true);
    mu_review_run_stage(&review);
    last_finding_expect(&review, MU_CODE_UNREVIEWED, false);
    mu_review_run_stage(&review);
    last_finding_expect(&review, MU_CODE_NONE, false);
}
END_TEST

static bool
has_fencing(mu_review_findings found)
{
    return MU_ANY(one, found.items, found.count, one->diagnostic.code == MU_CODE_FENCING);
}

START_TEST(test_review_of_a_new_agent_beside_an_older_member)
{
    static const struct {
        const char *resources;
        uint32_t level;
        bool is_warned;
    } cases[] = {
        {PRIMITIVE("db") PRIMITIVE("new"), 9, true},
        {PRIMITIVE("db") PRIMITIVE("new"), 10, false},
        {PRIMITIVE("db"), 9, false},
        {"<primitive id='db' class='lsb' type='z'/>", 9, true},
        {"<primitive id='db' class='lsb' type='z'><operations><op id='s' name='stop' interval='0' "
         "on-fail='block'/></operations></primitive>",
         9, false},
    };

    start(0);
    for (size_t i = 0; i < MU_COUNT(cases); i++) {
        struct mu_state *state =
            mu_arena_copy(&lone.arena, mu_core_get_state(lone.core), sizeof(*state));
        struct mu_review review = {.arena = &lone.arena, .former = state->config};
        const char *xml =
            mu_text_make(&lone.arena, "<configuration><resources>%s</resources></configuration>",
                         cases[i].resources);
        const struct mu_request request = {.type = MU_REQUEST_CONFIG,
                                           .xml = {(const void *)xml, strlen(xml)}};

        ck_assert_int_eq(
            mu_review_propose_config(&review, snapshot_make(), &request, &(struct mu_errbuf){0}),
            0);
        state->members[0].feature_level = cases[i].level;
        review.outcome->state = state;
        ck_assert_msg(has_fencing(mu_review_run(&review)) == cases[i].is_warned, "case %zu", i);
    }
}
END_TEST

START_TEST(test_review_of_limited_discovery)
{
    static const struct {
        const char *node;
        const char *discovery;
        const char *is_managed;
        enum mu_code code;
    } cases[] = {
        {"n1", "never", "true", MU_CODE_RESOURCE}, {"n2", "exclusive", "false", MU_CODE_RESOURCE},
        {"n2", "never", "true", MU_CODE_NONE},     {"n1", "exclusive", "true", MU_CODE_NONE},
        {"n1", "never", "false", MU_CODE_NONE},
    };
    struct mu_state *state;
    struct mu_state_history *row;

    start(0);
    state = &lone.core->state;
    row = mu_state_put_history(
        state, &(struct mu_state_history){
                   .node_id = 1, .op = {.resource = "db", .name = "start"}, .slot = MU_SLOT_LAST});
    row->status = MU_OP_STATUS_DONE;
    row->rc = row->expected_rc = MU_RC_OK;
    row->call_id = state->next_call_id++;
    for (size_t i = 0; i < MU_COUNT(cases); i++) {
        struct mu_review review = {.arena = &lone.arena};
        const char *xml = mu_text_make(
            &lone.arena,
            "<configuration><resources>%s</resources><constraints><rsc_location id='l' rsc='db' "
            "node='%s' score='-INFINITY' resource-discovery='%s'/></constraints><rsc_defaults>"
            "<meta_attributes id='m'><nvpair id='v' name='is-managed' value='%s'/>"
            "</meta_attributes></rsc_defaults></configuration>",
            PRIMITIVE("db"), cases[i].node, cases[i].discovery, cases[i].is_managed);
        const struct mu_request request = {.type = MU_REQUEST_CONFIG,
                                           .xml = {(const void *)xml, strlen(xml)}};

        ck_assert_int_eq(
            mu_review_propose_config(&review, snapshot_make(), &request, &(struct mu_errbuf){0}),
            0);
        (void)mu_review_run(&review);
        last_finding_expect(&review, cases[i].code, false);
    }
}
END_TEST

START_TEST(test_patterns)
{
    static const char *const cheap[] = {
        "^(web|db)-[0-9]+$",
        "^[a-z]{1,255}$",
        "^([a-z]+-)+([0-9]+)?$",
        "!.*",
        "(.*)*",
        "([a-z]*|[0-9]*)+",
        "w+++",
        "(-|$)+",
        "(^|$)*",
        "(^b|)+",
        "a{1\\,2}",
        "[]++++++++++++++++++++]",
        "[[:alpha:]++++++++++++++++++++]",
        "(^|-)db($|-)",
        "\\ba\\b|\\bb\\b|\\bc\\b|\\bd\\b|\\be\\b|\\bf\\b|\\bg\\b|\\bh\\b",
        "(",
        "[",
        "\\"};
    static const char *const costly[] = {COSTLY,
                                         "((((((((((((((w+)+)+)+)+)+)+)+)+)+)+)+)+)+)+",
                                         "^(a?|b?){40}",
                                         "(\\b){40}",
                                         "(a*){1,}{1,}{1,}{1,}{1,}{1,}{1,}{1,}",
                                         "(b*){2}(^|\\b|\\B)*",
                                         "[{](a*)\\1}",
                                         "(w+++++++++++++++++){0}"};

    for (size_t i = 0; i < MU_COUNT(cheap); i++) {
        ck_assert_msg(!mu_pattern_is_too_complex(cheap[i]), "%s", cheap[i]);
    }
    for (size_t i = 0; i < MU_COUNT(costly); i++) {
        ck_assert_msg(mu_pattern_is_too_complex(costly[i]), "%s", costly[i]);
        ck_assert(!mu_config_pattern_fits(costly[i], "w"));
    }
}
END_TEST

START_TEST(test_validity_is_that_of_the_library)
{
    static const char *const tokens[] = {"",   "a", "(", ")", "|", "+",  "{2",
                                         ",1", "}", "[", "]", "^", "\\", "-"};
    const size_t n = MU_COUNT(tokens);

    for (size_t i = 0; i < n * n * n * n; i++) {
        char text[16];
        regex_t regex;
        bool is_valid;

        (void)mu_text_format(text, sizeof(text), "%s%s%s%s", tokens[i % n], tokens[i / n % n],
                             tokens[i / n / n % n], tokens[i / n / n / n]);
        is_valid = mu_config_pattern_is_bounded(text) && regcomp(&regex, text, REG_EXTENDED) == 0;
        if (is_valid) {
            regfree(&regex);
        }
        ck_assert_msg(mu_pattern_is_valid(text) == is_valid, "%s", text);
    }
}
END_TEST

#define BAN(pattern, attribute) \
    "<constraints><rsc_location id='web' rsc-pattern='" pattern \
    "'><rule id='r' score='-INFINITY'><expression id='e' attribute='" attribute \
    "' operation='not_defined'/></rule></rsc_location></constraints>"

static const char *const obeyed[] = {BAN("db(-|$)+", "a%1"), BAN("(^d|b*)+", "a%0"),
                                     BAN("(a*|d*|c*)+", "a")};

START_TEST(test_a_repeated_empty_group_is_obeyed)
{
    start(0);
    configure("", obeyed[_i]);
    ck_assert_uint_eq(lone.stops_count, 1);
}
END_TEST

START_TEST(test_an_invalid_pattern_is_rejected_even_if_complex)
{
    start(0);
    configure("", BAN("(" COSTLY, "a"));
    configure("", BAN("[z-a]" COSTLY, "a"));
    configure("", BAN("!*" COSTLY, "a"));
    ck_assert_uint_eq(mu_core_get_state(lone.core)->config_index, 1);
}
END_TEST

START_TEST(test_failures_reduce_the_model_until_a_retry)
{
    static const struct mu_crash_record records[] = {
        {.count = 3, .is_loading = true}, {.count = 4, .is_loading = true}, {.count = 6}};
    struct mu_snapshot *snapshot;
    struct mu_state *state;
    struct mu_span dump;

    mu_lone_core_start(&lone, records[_i]);
    configure("<primitive id='new' class='ocf' provider='x' type='y'><operations>"
              "<op id='s' name='stop' interval='0'/></operations><instance_attributes id='i'>"
              "<nvpair id='p' name='p' value='1'/></instance_attributes></primitive>",
              "<constraints><rsc_location id='a' rsc='db' node='n1' score='-INFINITY'/>"
              "<rsc_location id='b' rsc='new' node='n1' score='1' resource-discovery='exclusive'/>"
              "</constraints>");
    state = &lone.core->state;
    dump = mu_state_dump_encode(state, 1, "v", &lone.arena);
    mu_state_init(state, state->arena, state->config_arena);
    ck_assert_int_eq(mu_state_dump_decode(dump, "v", state, &(uint32_t){0}), 0);
    ck_assert_uint_eq(state->config->locations_count, _i == 0);
    ck_assert_uint_eq(state->config->resources[1].ops_count, _i == 0);
    ck_assert_uint_eq(state->config->resources[1].params.count, 1);
    snapshot = snapshot_make();
    snapshot->coordinator = MU_CONFIG_NONE;
    ck_assert(mu_suspension_find_cause(&lone.arena, snapshot));
    ck_assert(mu_crash_loop_get_record(lone.core).is_loading);
    mu_lone_core_submit(&lone, (struct mu_request){.type = MU_REQUEST_CLEANUP});
    mu_lone_core_advance(&lone, 15);
    ck_assert_uint_eq(state->config->locations_count, 2);
    ck_assert_uint_eq(state->config->resources[1].ops_count, 1);
    ck_assert_uint_eq(lone.starts_count, 1);
}
END_TEST

START_TEST(test_a_failed_retry_omits_no_more)
{
    mu_lone_core_start(&lone, (struct mu_crash_record){.count = 3, .is_loading = true});
    configure("", "");
    ck_assert_uint_eq(mu_crash_loop_get_record(lone.core).count, 3);
    mu_lone_core_advance(&lone, 13);
    ck_assert_uint_eq(mu_crash_loop_get_record(lone.core).count, 2);
    ck_assert_uint_eq(lone.starts_count, 0);
}
END_TEST

START_TEST(test_failed_retries_never_stop_a_working_daemon)
{
    start(MU_CRASH_LOOP_FINAL_COUNT - 1);
    ck_assert_uint_eq(mu_crash_loop_get_record(lone.core).count + 1, MU_CRASH_LOOP_FINAL_COUNT);
    mu_lone_core_advance(&lone, 10);
    ck_assert(mu_core_is_planning_suspended(lone.core));
    ck_assert_uint_lt(mu_crash_loop_get_record(lone.core).count + 1, MU_CRASH_LOOP_FINAL_COUNT);
}
END_TEST

#define OLD_FAULT \
    "<primitive id='old' class='ocf' provider='x' type='y'><meta_attributes id='m'>" PAIR( \
        "health-check", "invalid") "</meta_attributes></primitive>"

START_TEST(test_differently_reduced_replicas_agree_on_a_change)
{
    static const char xml[] = "<configuration><resources>" OLD_FAULT "</resources></configuration>";

    mu_lone_core_start(&lone,
                       (struct mu_crash_record){.count = 3 + (uint32_t)_i, .is_loading = true});
    configure("", "");
    ck_assert_int_eq(mu_state_set_config(&lone.core->state,
                                         (struct mu_span){(const void *)xml, strlen(xml)}, NULL),
                     0);
    configure(OLD_FAULT, "");
    ck_assert_uint_eq(lone.core->state.config_index, 1);
    configure("", "");
    ck_assert_uint_eq(lone.core->state.config_index, 2);
}
END_TEST

static const char *const oversized[][2] = {
    {CLONE("1024"), ""},
    {"", BAN("(a*|d*|c*)+", "a%1")},
    {CLONE("480"), ""}, /* Only the plan shows its size. */
    {"", "<constraints><rsc_location id='web' rsc-pattern='" COSTLY "' node='n1' score='1'/>"
         "</constraints>"},
    {"<primitive id='power' class='stonith' type='y'/>",
     "<fencing-topology><fencing-level id='web' index='1' devices='power' target-pattern='" COSTLY
     "'/></fencing-topology>"},
};

START_TEST(test_a_stored_excess_suspends_planning_until_it_is_removed)
{
    const struct mu_diagnostic *cause;

    start(0);
    configure(oversized[_i][0], oversized[_i][1]);
    ck_assert(mu_core_is_planning_suspended(lone.core));
    ck_assert(!mu_core_is_idle(lone.core));
    ck_assert_int_gt(mu_core_deadline(lone.core).ms, lone.now.ms);
    cause = mu_sched_plan(&lone.arena, snapshot_make(), 0)->suspension;
    ck_assert(cause && mu_text_equal(cause->object, "web"));
    ck_assert_uint_eq(lone.starts_count, 1);
    ck_assert_uint_eq(lone.stops_count, 0);
    configure(PRIMITIVE("new"), "");
    ck_assert(!mu_core_is_planning_suspended(lone.core));
    ck_assert(mu_core_is_idle(lone.core));
    ck_assert_uint_eq(lone.starts_count, 2);
}
END_TEST

START_TEST(test_a_smaller_excess_has_a_smaller_estimate)
{
    struct mu_plan_estimate before;
    struct mu_plan_estimate after;

    start(0);
    configure(CLONE("1024"), "");
    before = mu_plan_limit_estimate(&lone.arena, snapshot_make());
    configure(CLONE("1000"), "");
    after = mu_plan_limit_estimate(&lone.arena, snapshot_make());
    ck_assert(before.excess && after.excess && after.size < before.size);
}
END_TEST

START_TEST(test_references_count_as_expanded)
{
    struct mu_text_buffer text;
    struct mu_plan_estimate estimate;

    start(3);
    mu_text_buffer_init(&text, &lone.arena);
    mu_text_buffer_add(&text, "<op_defaults><meta_attributes id='d'>" PAIR("long", "%0*d"),
                       MU_VALUE_SIZE_MAX / 2, 0);
    for (unsigned i = 0; i < MU_PLAN_CONFIG_SIZE_MAX / (MU_VALUE_SIZE_MAX / 2); i++) {
        mu_text_buffer_add(&text, "<nvpair id-ref='long'/>");
    }
    mu_text_buffer_add(&text, "</meta_attributes></op_defaults>");
    configure("", text.data);
    estimate = mu_plan_limit_estimate(&lone.arena, snapshot_make());
    ck_assert(estimate.excess && !estimate.is_unplannable);
}
END_TEST

START_TEST(test_unique_instances_are_limited_without_notifications)
{
    static const char defaults[] =
        "<rsc_defaults><meta_attributes id='d'>" PAIR("clone-max", "1024")
            PAIR("globally-unique", "true") "</meta_attributes></rsc_defaults>";
    const int count = MU_PLAN_UNIQUE_COUNT_MAX / 1024 + _i;
    struct mu_text_buffer text;

    start(3);
    mu_text_buffer_init(&text, &lone.arena);
    for (int i = 0; i < count; i++) {
        mu_text_buffer_add(&text, "<clone id='c%d'>" PRIMITIVE("r%d") "</clone>", i, i);
    }
    configure(text.data, defaults);
    ck_assert_int_eq(mu_plan_limit_estimate(&lone.arena, snapshot_make()).excess != NULL, _i);
    ck_assert_int_eq(mu_plan_limit_estimate(&lone.arena, snapshot_make()).is_unplannable, _i);
    ck_assert_uint_eq(mu_sched_plan(&lone.arena, snapshot_make(), 0)->before_count, 0);
}
END_TEST

START_TEST(test_only_the_status_makes_a_large_cluster_exceed_the_limit)
{
    static const struct mu_pair red = {"#health-disk", "red"};
    struct mu_status status = {.nodes_count = MU_NODES_COUNT_MAX};
    struct mu_text_buffer resources;
    struct mu_snapshot *snapshot;

    start(3);
    mu_text_buffer_init(&resources, &lone.arena);
    for (unsigned i = 0; i < 5000; i++) {
        mu_text_buffer_add(&resources, PRIMITIVE("r%u"), i);
    }
    configure(resources.data, "");
    status.nodes = mu_arena_new(&lone.arena, struct mu_status_node, status.nodes_count);
    for (uint32_t i = 0; i < status.nodes_count; i++) {
        status.nodes[i] =
            (struct mu_status_node){.is_remote = i >= MU_MEMBERS_COUNT_MAX, .attributes = &red};
    }
    snapshot = snapshot_make();
    snapshot->status = &status;
    ck_assert(!mu_plan_limit_estimate(&lone.arena, snapshot).excess);
    for (uint32_t i = 0; i < 100; i++) {
        status.nodes[i].attributes_count = 1;
    }
    ck_assert(mu_suspension_find_cause(&lone.arena, snapshot));
}
END_TEST

START_TEST(test_a_crash_loop_ends_by_change_cleanup_or_time)
{
    start(3);
    mu_lone_core_advance(&lone, 300);
    ck_assert_uint_eq(lone.starts_count, 0);
    ck_assert(mu_sched_plan(&lone.arena, snapshot_make(), 0)->suspension);
    if (_i == 0) {
        configure("", "<constraints/>");
    } else if (_i == 1) {
        mu_lone_core_submit(&lone, (struct mu_request){.type = MU_REQUEST_CLEANUP});
    } else {
        mu_lone_core_advance(&lone, 300);
    }
    ck_assert_uint_eq(lone.starts_count, 1);
    ck_assert_uint_eq(mu_crash_loop_get_record(lone.core).count, 2);
    mu_lone_core_advance(&lone, 120);
    ck_assert_uint_eq(mu_crash_loop_get_record(lone.core).count, 0);
}
END_TEST

START_TEST(test_a_further_crash_omits_the_resources_and_a_retry_waits)
{
    start(4);
    configure("", "<constraints/>");
    ck_assert_uint_eq(mu_sched_plan(&lone.arena, snapshot_make(), 0)->before_count, 0);
    ck_assert_uint_eq(lone.starts_count, 0);
    mu_lone_core_advance(&lone, 15);
    ck_assert_uint_eq(lone.starts_count, 1);
}
END_TEST

static const struct {
    int signal; /* 0: it hangs. */
    bool is_computing;
    bool is_worker;
    unsigned count;
} deaths[] = {
    {SIGKILL, false, false, 0}, {SIGKILL, true, false, 1}, {SIGABRT, false, false, 1},
    {SIGABRT, true, true, 0},   {0, true, false, 1},
};

START_TEST(test_which_deaths_count)
{
    struct mu_stage stage;
    int status;

    mu_stage_open(&stage, "suspension");
    if (fork() == 0) {
        (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
        (void)signal(SIGABRT, SIG_DFL);
        mu_crash_file_open(stage.folder);
        mu_crash_file_set_timeout(1);
        if (deaths[_i].is_worker && fork() != 0) {
            (void)wait(NULL);
            (void)raise(SIGKILL);
        }
        if (deaths[_i].is_computing) {
            mu_crash_file_enter();
        }
        for (;;) {
            (void)raise(deaths[_i].signal);
        }
    }
    ck_assert(wait(&status) > 0 && WIFSIGNALED(status));
    mu_crash_file_open(stage.folder);
    ck_assert_uint_eq(mu_crash_file_read().count, deaths[_i].count);
    mu_crash_file_close();
    mu_stage_close(&stage);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("suspension");
    TCase *tests = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed_count;

    tcase_set_timeout(tests, 300);
    tcase_add_checked_fixture(tests, NULL, teardown);
    tcase_add_test(tests, test_patterns);
    tcase_add_test(tests, test_validity_is_that_of_the_library);
    tcase_add_loop_test(tests, test_a_repeated_empty_group_is_obeyed, 0, MU_COUNT(obeyed));
    tcase_add_test(tests, test_an_invalid_pattern_is_rejected_even_if_complex);
    tcase_add_loop_test(tests, test_failures_reduce_the_model_until_a_retry, 0, 3);
    tcase_add_test(tests, test_a_failed_retry_omits_no_more);
    tcase_add_test(tests, test_unfinished_review);
    tcase_add_test(tests, test_review_of_limited_discovery);
    tcase_add_test(tests, test_review_of_a_new_agent_beside_an_older_member);
    tcase_add_loop_test(tests, test_a_stored_excess_suspends_planning_until_it_is_removed, 0,
                        MU_COUNT(oversized));
    tcase_add_test(tests, test_a_smaller_excess_has_a_smaller_estimate);
    tcase_add_test(tests, test_references_count_as_expanded);
    tcase_add_loop_test(tests, test_unique_instances_are_limited_without_notifications, 0, 2);
    tcase_add_test(tests, test_only_the_status_makes_a_large_cluster_exceed_the_limit);
    tcase_add_test(tests, test_failed_retries_never_stop_a_working_daemon);
    tcase_add_loop_test(tests, test_differently_reduced_replicas_agree_on_a_change, 0, 2);
    tcase_add_loop_test(tests, test_a_crash_loop_ends_by_change_cleanup_or_time, 0, 3);
    tcase_add_test(tests, test_a_further_crash_omits_the_resources_and_a_retry_waits);
    tcase_add_loop_test(tests, test_which_deaths_count, 0, MU_COUNT(deaths));
    suite_add_tcase(suite, tests);
    srunner_set_fork_status(runner, CK_FORK);
    srunner_run_all(runner, CK_ENV);
    failed_count = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed_count == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
