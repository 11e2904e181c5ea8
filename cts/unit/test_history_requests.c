/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests "history" and "load-history": filters, pages, gaps, and what ACLs hide. */

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "show/event_search.h"
#include "show/load_series.h"

enum { MINUTE_MS = 60000, DAY_MINUTES = 24 * 60 };

static json_t *events;
static struct mu_load_series series;
static struct mu_acl_view view;
static struct mu_arena arena;

/* Quotes are written as apostrophes. */
static json_t *
parse(const char *text)
{
    char *copy = mu_arena_strdup(&arena, text);
    json_t *json;

    for (char *at = copy; (at = strchr(at, '\''));) {
        *at = '"';
    }
    json = json_loads(copy, 0, NULL);
    ck_assert_ptr_nonnull(json);
    return json;
}

static void
assert_field(const json_t *object, const char *key, const char *expected)
{
    char *text = json_dumps(json_object_get(object, key), JSON_COMPACT | JSON_ENCODE_ANY);

    ck_assert_pstr_eq(text, expected);
    free(text);
}

static void
setup(void)
{
    static const char cib[] = "<cib/>";
    const struct mu_span xml = {.data = (const unsigned char *)cib, .size = sizeof(cib) - 1};
    static struct mu_state_node nodes[] = {{.id = 1, .name = "n0"}, {.id = 2, .name = "n1"}};
    static const struct mu_state state = {.nodes = nodes, .nodes_count = 2};

    mu_arena_init(&arena, 1 << 24);
    events = parse(
        "[{'number':1,'at':'2026-01-01T00:00:01.000Z','kind':'result','chain':'a',"
        "  'resource':'vault','node':'n0','text':'start of vault: failed'},"
        " {'number':2,'at':'2026-01-01T00:00:02.000Z','kind':'configuration','chain':'b',"
        "  'text':'configuration 0.2 by alice: private'},"
        " {'number':3,'at':'2026-01-01T00:00:03.000Z','kind':'plan','chain':'b','text':'plan'},"
        " {'number':4,'at':'2026-01-01T00:00:04.000Z','kind':'result','chain':'b','node':'n0',"
        "  'resource':'web:1','text':'Monitor of web: ok',"
        "  'operation':{'task':'monitor','ok':true}},"
        " {'number':5,'at':'2026-01-01T00:00:05.000Z','kind':'result','chain':'c','node':'n0',"
        "  'resource':'web2','text':'monitor of web2: vault is gone, see http://u:pw1234@h/',"
        "  'operation':{'task':'monitor','ok':false}}]");
    mu_acl_view_init(&view);
    mu_index_init(&view.hidden, &view.arena);
    mu_index_init(&view.visible, &view.arena);
    ck_assert(mu_index_add(&view.hidden, "vault", 0));
    ck_assert(mu_index_add(&view.hidden, "n1", 0));
    ck_assert(mu_index_add(&view.visible, "web", 0));
    ck_assert(mu_index_add(&view.visible, "web2", 0));
    view.user.name = "bob";
    view.state = &state;
    ck_assert_int_eq(mu_doc_parse(xml, &view.cib, NULL), 0);
}

static void
teardown(void)
{
    json_decref(events);
    mu_load_series_done(&series);
    mu_acl_view_done(&view);
    mu_arena_done(&arena);
}

static const struct {
    const char *request;
    const char *numbers; /* One digit for each event; null: the request is refused. */
    const char *next;
    bool is_restricted;
} SEARCHES[] = {
    {"{}", "12345", "null", false},
    {"{'limit':2}", "45", "4", false},
    {"{'limit':2,'before':4}", "23", "2", false},
    {"{'limit':1,'before':2}", "1", "null", false},
    {"{'text':' OK  monitor '}", "4", "null", false},
    {"{'text':'','node':''}", "12345", "null", false},
    {"{'kinds':'plan,configuration'}", "23", "null", false},
    {"{'kinds':'drill,plan,update'}", "3", "null", false},
    {"{'resource':'web'}", "4", "null", false},
    {"{'resource':'web:0,web2'}", "5", "null", false},
    {"{'node':'n0','routine':false}", "15", "null", false},
    {"{'chain':'b','routine':false}", "2", "null", false},
    {"{'since':'2026-01-01T00:00:02Z','until':'2026-01-01T00:00:03Z'}", "23", "null", false},
    {"{'text':'vault'}", "15", "null", false},
    {"{'text':'vault'}", "", "null", true},
    {"{'resource':'vault'}", "", "null", true},
    {"{'text':'private'}", "2", "null", false},
    {"{'text':'private'}", "", "null", true},
    {"{'text':'pw1234'}", "5", "null", false},
    {"{'text':'pw1234'}", "", "null", true},
    {"{'text':'gone'}", "5", "null", true},
    {"{'limit':4}", "2345", "null", true},
    {"{'limit':0}", NULL, NULL, false},
    {"{'kinds':'node,nodes'}", NULL, NULL, false},
    {"{'since':'yesterday'}", NULL, NULL, false},
};

START_TEST(a_search_finds_only_what_matches_and_is_readable)
{
    json_t *request = parse(SEARCHES[_i].request);
    struct mu_errbuf err = {.text = ""};
    struct mu_event_search search;
    char numbers[8] = "";

    ck_assert_int_eq(mu_event_search_parse_request(request, &search, &err),
                     SEARCHES[_i].numbers ? 0 : -EINVAL);
    if (SEARCHES[_i].numbers) {
        struct mu_note_log log = {0};
        const json_t *notes;
        json_t *page;

        for (size_t i = 0; i < json_array_size(events); i++) {
            mu_note_log_insert(&log, log.count, json_array_get(events, i));
        }
        page = mu_event_search_run(&search, &log, SEARCHES[_i].is_restricted ? &view : NULL);
        mu_note_log_done(&log);
        notes = json_object_get(page, "notes");
        for (size_t i = 0; i < json_array_size(notes); i++) {
            const json_t *number = json_object_get(json_array_get(notes, i), "number");

            numbers[i] = (char)('0' + json_integer_value(number));
        }
        ck_assert_str_eq(numbers, SEARCHES[_i].numbers);
        assert_field(page, "next", SEARCHES[_i].next);
        assert_field(page, "oldest",
                     SEARCHES[_i].is_restricted ? "\"2026-01-01T00:00:02.000Z\""
                                                : "\"2026-01-01T00:00:01.000Z\"");
        json_decref(page);
    }
    json_decref(request);
}
END_TEST

static void
report(int node, int64_t minute, int32_t percent)
{
    struct mu_load load = mu_load_make_unknown();

    load.node = mu_text_make(&arena, "n%d", node);
    load.cpu_capacity_milli = 1000;
    load.cpu_used_milli = percent * 10;
    mu_load_series_add(&series, &(struct mu_loads){.items = &load, .count = 1},
                       (struct mu_instant){minute * MINUTE_MS});
}

/* Returns null if the request is refused. */
static json_t *
load_ask(const char *text, int64_t minute, const struct mu_acl_view *limits)
{
    json_t *request = parse(text);
    const struct mu_load_series_query query = {.request = request,
                                               .view = limits,
                                               .now = {minute * MINUTE_MS},
                                               .wall_ms = minute * MINUTE_MS,
                                               .scratch = &arena};
    json_t *result = NULL;
    int rc = mu_load_series_build_json(&series, &query, &result, &(struct mu_errbuf){.text = ""});

    ck_assert_int_eq(rc, result ? 0 : -EINVAL);
    json_decref(request);
    return result;
}

static void
assert_load(json_t *result, const char *key, const char *expected)
{
    assert_field(result, key, expected);
    json_decref(result);
}

START_TEST(a_minute_without_a_report_is_a_gap)
{
    assert_load(load_ask("{}", 4, NULL), "start", "null");
    report(0, 5, 10);
    report(1, 5, 30);
    report(0, 7, 50);
    assert_load(load_ask("{}", 8, NULL), "start", "\"1970-01-01T00:05:00.000Z\"");
    assert_load(load_ask("{}", 8, NULL), "cpu_mean", "[20,null,50,null]");
    assert_load(load_ask("{}", 8, NULL), "cpu_max", "[30,null,50,null]");
    assert_load(load_ask("{}", 8, NULL), "memory_max", "[null,null,null,null]");
    /* The ring has wrapped: the samples of the previous day must not reappear. */
    report(0, DAY_MINUTES + 8, 1);
    assert_load(load_ask("{'minutes':4}", DAY_MINUTES + 8, NULL), "cpu_max", "[null,null,null,1]");
    assert_load(load_ask("{'minutes':1440}", DAY_MINUTES + 8, NULL), "step_ms", "360000");
    ck_assert_ptr_null(load_ask("{'minutes':1441}", 8, NULL));
    ck_assert_ptr_null(load_ask("{'node':'1,2,3,4,5,6,7,8,9'}", 8, NULL));
}
END_TEST

START_TEST(a_hidden_or_removed_node_is_part_of_no_figure)
{
    report(0, 5, 10);
    report(1, 5, 80);
    report(2, 5, 90);
    assert_load(load_ask("{}", 5, &view), "cpu_max", "[10]");
    assert_load(load_ask("{'node':'n1,n2'}", 5, &view), "series", "[]");
}
END_TEST

START_TEST(the_longest_silent_node_makes_way_for_a_new_one)
{
    report(0, 5, 90);
    for (int node = 1; node <= MU_NODES_COUNT_MAX; node++) {
        report(node, 6, 10);
    }
    assert_load(load_ask("{}", 6, NULL), "cpu_max", "[null,10]");
    assert_load(load_ask("{}", 6, NULL), "series", "[]");
    assert_load(load_ask("{'node':'n7'}", 6, NULL), "series",
                "[{\"node\":\"n7\",\"cpu_mean\":[null,10],\"memory_mean\":[null,null]}]");
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("history requests");
    TCase *all = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(all, setup, teardown);
    tcase_add_loop_test(all, a_search_finds_only_what_matches_and_is_readable, 0,
                        sizeof(SEARCHES) / sizeof(SEARCHES[0]));
    tcase_add_test(all, a_minute_without_a_report_is_a_gap);
    tcase_add_test(all, a_hidden_or_removed_node_is_part_of_no_figure);
    tcase_add_test(all, the_longest_silent_node_makes_way_for_a_new_one);
    suite_add_tcase(suite, all);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
