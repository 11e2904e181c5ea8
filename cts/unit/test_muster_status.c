/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a person sees: recorded answers of the daemon against the text that
 * must come of them. With REWRITE=1 in the environment the expected texts are
 * written anew, to be reviewed as a difference. */

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/status/muster_status.h"
#include "tools/common/status/new_failures.h"

static struct mu_arena arena;

static const struct {
    const char *json;
    const char *text;
    struct mu_muster_status_view view;
    int exit;
} cases[] = {
    {"healthy", "healthy", {.width = 100}, 0},
    {"healthy", "healthy-narrow", {.width = 50}, 0},
    {"healthy", "healthy-full", {.width = 100, .is_full = true}, 0},
    {"degraded", "degraded", {.width = 100}, 1},
    {"degraded", "degraded-narrow", {.width = 60}, 1},
    {"degraded", "degraded-ascii", {.width = 100, .is_ascii = true}, 1},
    {"degraded", "degraded-color", {.width = 100, .is_color = true}, 1},
    {"degraded",
     "degraded-utc",
     {.width = 110, .is_utc = true, .is_quiet = true},
     1},
    {"outage", "outage", {.width = 80}, 2},
    {"empty", "empty", {.width = 80}, 0},
    {"fault-fenced", "fault-fenced", {.width = 100}, 1},
    {"fault-fencing-fails", "fault-fencing-fails", {.width = 100}, 2},
    {"fault-quorum", "fault-quorum", {.width = 100}, 2},
    {"fault-start", "fault-start", {.width = 100}, 2},
    {"fault-stop", "fault-stop", {.width = 100}, 2},
    {"fault-stop", "fault-stop-full", {.width = 100, .is_full = true}, 2},
};

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 24);
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

static json_t *
load(const char *name)
{
    char path[512];
    json_error_t error;
    json_t *status;

    mu_text_format(path, sizeof(path), "%s/%s.json", STATUS_DIR, name);
    status = json_load_file(path, 0, &error);
    ck_assert_msg(status, "%s: %s", path, error.text);
    return status;
}

/* What a terminal gets of 'text'. */
static char *
shown(const struct mu_text_buffer *text)
{
    char *data = NULL;
    size_t size = 0;
    FILE *file = open_memstream(&data, &size);

    ck_assert_ptr_nonnull(file);
    mu_output_write(file, text->data);
    fclose(file);
    return data;
}

static void
compare(const char *name, const struct mu_text_buffer *text)
{
    char *seen = shown(text);
    char path[512];
    char *expected;
    FILE *file;
    size_t size;

    mu_text_format(path, sizeof(path), "%s/%s.txt", STATUS_DIR, name);
    if (getenv("REWRITE")) {
        file = fopen(path, "w");
        ck_assert_ptr_nonnull(file);
        ck_assert_int_ge(fputs(seen, file), 0);
        fclose(file);
        free(seen);
        return;
    }
    file = fopen(path, "r");
    ck_assert_msg(file, "%s is missing", path);
    expected = mu_arena_new(&arena, char, 1 << 16);
    size = fread(expected, 1, (1 << 16) - 1, file);
    fclose(file);
    expected[size] = '\0';
    ck_assert_str_eq(seen, expected);
    free(seen);
}

/* Agents and users name things and give reasons: none of it may steer the
 * terminal of whoever looks, nor begin a line of its own. */
START_TEST(texts_of_others_do_not_steer_the_terminal)
{
    struct mu_muster_status_view view = {.width = 100, .is_color = true};
    static const char evil[] = "a\033[32mb\xc2\x9b" "31mc\rd\x7f\xe2\x80\xae";
    json_t *status = load("degraded");
    json_t *nodes = json_object_get(status, "nodes");
    struct mu_text_buffer text;
    char *seen;

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        (void)json_object_set_new(json_array_get(nodes, i), "name",
                                  json_string(evil));
    }
    mu_text_buffer_init(&text, &arena);
    mu_muster_status_render(status, &view, &text);
    seen = shown(&text);
    ck_assert_ptr_nonnull(
        strstr(seen, "a\\u001b[32mb\\u009b31mc d\\u007f\\u202e"));
    ck_assert_ptr_null(strstr(seen, "\033[32mb"));
    ck_assert_ptr_null(strstr(seen, "\xc2\x9b"));
    free(seen);
    json_decref(status);
}
END_TEST

START_TEST(node_that_was_rebooted_by_hand_is_not_called_fenced)
{
    const struct mu_muster_status_view view = {.width = 200};
    json_t *status = load("fault-start");
    struct mu_text_buffer text;

    (void)json_object_set_new(json_array_get(json_object_get(status, "fencing"), 0), "device",
                              json_string("the node has rejoined after a reboot"));
    mu_text_buffer_init(&text, &arena);
    mu_muster_status_render(status, &view, &text);
    ck_assert_ptr_nonnull(
        strstr(text.data, "fencing ended 10s ago: the node has rejoined after a reboot"));
    ck_assert_ptr_null(strstr(text.data, "was fenced"));
    json_decref(status);
}
END_TEST

START_TEST(text_is_as_recorded)
{
    struct mu_text_buffer text;
    json_t *status = load(cases[_i].json);

    mu_text_buffer_init(&text, &arena);
    mu_muster_status_render(status, &cases[_i].view, &text);
    compare(cases[_i].text, &text);
    ck_assert_int_eq(mu_muster_status_exit(status), cases[_i].exit);
    json_decref(status);
}
END_TEST

/* A screen must do for a healthy cluster of three nodes and twenty resources,
 * or people stop reading it. */
START_TEST(healthy_cluster_fits_one_screen)
{
    struct mu_muster_status_view view = {.width = 80};
    struct mu_text_buffer text;
    json_t *status = load("healthy");
    unsigned lines = 0;

    mu_text_buffer_init(&text, &arena);
    mu_muster_status_render(status, &view, &text);
    for (const char *at = text.data; *at; at++) {
        lines += *at == '\n' ? 1 : 0;
    }
    ck_assert_uint_le(lines, 24);
    json_decref(status);
}
END_TEST

/* Whatever the width, no line is longer: terminals would break it where it
 * hurts. Commands to copy are the exception, and here they are short. */
START_TEST(no_line_is_wider_than_the_terminal)
{
    struct mu_muster_status_view view = {.width = 72, .is_ascii = true};
    struct mu_text_buffer text;
    json_t *status = load("degraded");
    const char *at;

    mu_text_buffer_init(&text, &arena);
    mu_muster_status_render(status, &view, &text);
    at = text.data;
    while (*at) {
        size_t length = strcspn(at, "\n");

        ck_assert_msg(length <= 72, "%.*s", (int)length, at);
        at += length + 1;
    }
    json_decref(status);
}
END_TEST

/* An answer of another version lacks members or has others: that must not end
 * in a crash at three in the morning. */
START_TEST(strange_answers_are_shown_as_far_as_they_go)
{
    static const char *const answers[] = {
        "{}",
        "{\"nodes\":[{}],\"resources\":[{}],\"problems\":[{}],"
        "\"fencing\":[{}],\"overrides\":[{}]}",
        "{\"nodes\":7,\"resources\":\"x\",\"problems\":null}",
        "{\"now\":\"yesterday\",\"resources\":[{\"id\":\"a\",\"parent\":\"a\","
        "\"since\":\"never\"}]}",
        "{\"resources\":[{\"id\":\"a\",\"parent\":\"b\"},{\"id\":\"b\","
        "\"parent\":\"a\"}]}",
        "{\"fencing\":[{\"target\":\"n\"}],\"nodes\":[{\"name\":\"n\"}]}",
    };
    struct mu_muster_status_view view = {.width = 80};
    struct mu_text_buffer text;
    json_t *status = json_loads(answers[_i], 0, NULL);

    ck_assert_ptr_nonnull(status);
    mu_text_buffer_init(&text, &arena);
    mu_muster_status_render(status, &view, &text);
    ck_assert(strncmp(text.data, "cluster ", 8) == 0);
    mu_muster_status_line_write(status, &text);
    ck_assert_int_eq(mu_muster_status_exit(status), 1);
    json_decref(status);
}
END_TEST

/* Monitoring greps this line. */
START_TEST(one_line_names_the_first_problem)
{
    struct mu_text_buffer text;
    json_t *status = load("degraded");

    mu_text_buffer_init(&text, &arena);
    mu_muster_status_line_write(status, &text);
    ck_assert_str_eq(text.data,
                     "CLUSTER DEGRADED: web: 2 of 3 nodes online, quorate, 4 "
                     "problems: lost-agent: probe failed: the agent is not "
                     "installed\n");
    json_decref(status);
}
END_TEST

static const char *
heading_of(const json_t *status)
{
    struct mu_muster_status_view view = {.width = 300};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &arena);
    mu_muster_status_render(status, &view, &text);
    return mu_arena_strndup(&arena, text.data, strcspn(text.data, "\n"));
}

START_TEST(an_earlier_fencing_does_not_explain_an_offline_node)
{
    struct mu_muster_status_view view = {.width = 300};
    struct mu_text_buffer text;
    json_t *status = load("healthy");
    json_t *later = json_pack("{s:s, s:b, s:s}", "state", "offline", "online", 0, "since",
                              "2026-11-21T19:00:00.000Z");

    ck_assert_int_eq(json_object_update(json_array_get(json_object_get(status, "nodes"), 1), later),
                     0);
    mu_text_buffer_init(&text, &arena);
    mu_muster_status_render(status, &view, &text);
    ck_assert_ptr_nonnull(strstr(text.data, "offline"));
    ck_assert_ptr_null(strstr(text.data, "fenced"));
    json_decref(later);
    json_decref(status);
}
END_TEST

START_TEST(a_node_that_waits_for_the_start_is_up)
{
    json_t *status =
        json_pack("{s:{s:s}, s:[{s:s, s:b}, {s:s}]}", "cluster", "waiting_for", "n2", "nodes",
                  "name", "n1", "pending", 1, "name", "n2");

    ck_assert_ptr_nonnull(strstr(heading_of(status), "1 of 2 nodes up, waiting for n2"));
    json_decref(status);
}
END_TEST

START_TEST(the_age_of_a_probed_state_is_a_lower_bound)
{
    json_auto_t *status = load("healthy");
    struct mu_text_buffer text;

    json_object_set_new(json_array_get(json_object_get(status, "resources"), 0), "since_inexact",
                        json_true());
    mu_text_buffer_init(&text, &arena);
    mu_muster_status_render(status, &(struct mu_muster_status_view){.width = 100}, &text);
    ck_assert_ptr_nonnull(strstr(text.data, " >4d\n"));
}
END_TEST

START_TEST(a_wait_reports_a_new_failure_once_with_its_consequence)
{
    json_auto_t *status = json_pack(
        "{s:[{s:s, s:s}], s:[{s:s}], s:[{s:s, s:s, s:s, s:s, s:s}]}", "fencing", "target", "n2",
        "action", _i ? "reboot" : "on", "resources", "id", "app", "problems", "what", "app", "node", "n2",
        "text", "stop failed", "next", "waiting for the fencing of n2", "since",
        "1970-01-01T00:00:05.000Z");
    int64_t since_ms = 5000;
    const char *text = mu_new_failures_describe(&arena, status, MU_NEW_FAILURES_FENCING, &since_ms);

    ck_assert_int_eq(text != NULL, _i);
    text = text ? text : mu_new_failures_describe(&arena, status, MU_NEW_FAILURES_ALL, &since_ms);
    ck_assert_str_eq(text,
                     "resource \"app\" on node \"n2\": stop failed; waiting for the fencing of n2");
    ck_assert_ptr_null(mu_new_failures_describe(&arena, status, MU_NEW_FAILURES_ALL, &since_ms));
}
END_TEST

START_TEST(a_command_is_not_wrapped)
{
    struct mu_muster_status_view view = {.width = 60};
    json_t *status = json_pack("{s:[{s:s, s:s}]}", "problems", "text", "stopped", "next",
                               "only if you are sure, run: muster configure property a=b");
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &arena);
    mu_muster_status_render(status, &view, &text);
    ck_assert_ptr_nonnull(strstr(text.data, " muster configure property a=b\n"));
    json_decref(status);
}
END_TEST

START_TEST(a_healthy_cluster_that_tolerates_nothing_is_at_risk)
{
    json_t *status = load("healthy");
    json_t *cluster = json_object_get(status, "cluster");

    ck_assert_ptr_null(strstr(heading_of(status), "at risk"));
    json_object_set_new(cluster, "verdict", json_null());
    ck_assert_ptr_nonnull(strstr(heading_of(status), "failure tolerance unknown"));
    json_object_set_new(cluster, "tolerates", json_integer(0));
    json_object_set_new(cluster, "verdict", json_string("web is not recovered"));
    ck_assert_ptr_nonnull(strstr(heading_of(status), "healthy but at risk"));
    ck_assert_ptr_nonnull(strstr(heading_of(status), "web is not recovered"));
    ck_assert_int_eq(mu_muster_status_exit(status), 0);
    json_decref(status);
}
END_TEST

START_TEST(a_node_that_waits_does_not_deny_quorum)
{
    json_t *status = load("outage");

    ck_assert_ptr_nonnull(strstr(heading_of(status), "NO QUORUM"));
    json_object_set_new(json_object_get(status, "cluster"), "waiting_for", json_string("b, c"));
    ck_assert_ptr_nonnull(strstr(heading_of(status), "waiting for b, c"));
    ck_assert_ptr_null(strstr(heading_of(status), "NO QUORUM"));
    json_decref(status);
}
END_TEST

static const char *
text_of(const json_t *status)
{
    struct mu_muster_status_view view = {.width = 300};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &arena);
    mu_muster_status_render(status, &view, &text);
    return text.data;
}

/* Replaces fields in the entry of 'list' whose 'key' is 'name'. */
static void
update_entry(json_t *status, const char *list, const char *key, const char *name, json_t *fields)
{
    json_t *array = json_object_get(status, list);
    size_t i = 0;

    while (!mu_field_text_equals(json_array_get(array, i), key, name)) {
        ck_assert_uint_lt(++i, json_array_size(array));
    }
    ck_assert_int_eq(json_object_update_new(json_array_get(array, i), fields), 0);
}

static void
add_resource_problem(json_t *status, const char *what, const char *node, const char *text)
{
    json_array_append_new(json_object_get(status, "problems"),
                          json_pack("{s:s, s:s, s:s, s:s?, s:s}", "code", "resource", "severity",
                                    "error", "what", what, "node", node, "text", text));
}

START_TEST(another_problem_of_an_affected_resource_is_no_consequence)
{
    json_t *status = load(_i == 0 ? "fault-stop" : "fault-quorum");

    add_resource_problem(status, "fs", NULL, "active without its ticket");
    add_resource_problem(status, "db", "node2", "monitor failed");
    ck_assert_ptr_nonnull(strstr(heading_of(status), "3 problems"));
    ck_assert_ptr_nonnull(strstr(text_of(status), "fs   active without its ticket"));
    ck_assert_ptr_nonnull(strstr(text_of(status), "db on node2   monitor failed"));
    json_decref(status);
}
END_TEST

START_TEST(a_promotion_that_waits_for_fencing_is_a_consequence)
{
    json_t *status = load("fault-fencing-fails");

    update_entry(status, "resources", "id", "db:0",
                 json_pack("{s:s, s:s, s:s, s:s}", "state", "unpromoted", "role", "Unpromoted",
                           "target_role", "Promoted", "reason", "scheduled to become Promoted"));
    add_resource_problem(status, "db:0", NULL, "role change pending: scheduled to become Promoted");
    ck_assert_ptr_nonnull(strstr(heading_of(status), "1 problem"));
    json_decref(status);
}
END_TEST

START_TEST(lost_quorum_does_not_hide_a_node_that_is_known_to_run)
{
    json_t *status = load("fault-quorum");

    update_entry(status, "problems", "what", "node2",
                 json_pack("{s:n, s:s}", "remedy", "clear", "power it off first"));
    ck_assert_ptr_nonnull(strstr(heading_of(status), "2 problems"));
    ck_assert_ptr_nonnull(strstr(text_of(status), "power it off first"));
    ck_assert_ptr_nonnull(strstr(text_of(status), "node3: unclean"));
    json_decref(status);
}
END_TEST

START_TEST(an_offline_node_explains_only_one_stopped_instance)
{
    json_t *status = load("fault-fenced");

    update_entry(status, "resources", "id", "db:0",
                 json_pack("{s:s, s:[], s:s}", "state", "stopped", "nodes", "reason", "banned"));
    ck_assert_ptr_nonnull(strstr(text_of(status), "banned"));
    json_decref(status);
}
END_TEST

START_TEST(an_offline_node_does_not_explain_an_instance_that_an_online_node_lacks)
{
    json_t *status = load("fault-fenced");

    json_array_append_new(json_object_get(status, "nodes"),
                          json_pack("{s:s, s:s}", "name", "node4", "state", "online"));
    update_entry(status, "resources", "id", "db:2", json_pack("{s:s}", "reason", "banned"));
    ck_assert_ptr_nonnull(strstr(text_of(status), "banned"));
    json_decref(status);
}
END_TEST

START_TEST(a_bundle_node_lacks_no_instance_of_a_clone)
{
    json_auto_t *status = load("fault-fenced");

    json_array_append_new(
        json_object_get(status, "nodes"),
        json_pack("{s:s, s:s, s:s}", "name", "box-0", "state", "online", "kind", "bundle"));
    if (_i == 1) { /* The default of clone-max counts the nodes of an earlier bundle. */
        json_array_append_new(json_object_get(status, "resources"),
                              json_pack("{s:s, s:s, s:s, s:b}", "id", "db:3", "parent", "db-clone",
                                        "state", "stopped", "managed", 1));
    }
    ck_assert_ptr_nonnull(strstr(text_of(status), "affected: db-clone"));
}
END_TEST

START_TEST(a_quorum_device_warning_explains_no_stopped_resource)
{
    json_t *status = load("fault-fenced");

    update_entry(status, "resources", "id", "app",
                 json_pack("{s:s, s:[], s:s}", "state", "stopped", "nodes", "reason", "no ticket"));
    add_resource_problem(status, "app", NULL, "stopped: no ticket");
    json_array_append_new(json_object_get(status, "problems"),
                          json_pack("{s:s, s:s, s:s, s:s}", "code", "quorum", "severity", "warning",
                                    "what", "quorum device", "text", "it is not voting"));
    ck_assert_ptr_nonnull(strstr(text_of(status), "app   stopped: no ticket"));
    json_decref(status);
}
END_TEST

/* Appends a stopped member to a group, and the problem that restates its reason. */
static void
add_stopped_member(json_t *status, const char *group, const char *id, const char *reason,
                   bool needs_member)
{
    json_array_append_new(json_object_get(status, "resources"),
                          json_pack("{s:s, s:s, s:s, s:s, s:s, s:b, s:b}", "id", id, "parent", group,
                                    "kind", "primitive", "state", "stopped", "reason", reason,
                                    "managed", 1, "needs_member", needs_member));
    add_resource_problem(status, id, NULL, mu_text_make(&arena, "stopped: %s", reason));
}

START_TEST(a_failed_member_explains_the_members_that_need_it)
{
    json_auto_t *status = load("fault-start");

    add_stopped_member(status, "web", "ip", "its group keeps it with app", _i);
    ck_assert_ptr_nonnull(strstr(heading_of(status), _i ? "1 problem" : "2 problems"));
    ck_assert_int_eq(strstr(text_of(status), "affected: ip\n") != NULL, _i);
    ck_assert_ptr_nonnull(strstr(text_of(status), "its group keeps it with app"));
}
END_TEST

START_TEST(groups_that_cannot_be_placed_for_one_reason_are_one_problem)
{
    json_auto_t *status = json_pack("{s:[], s:[{s:s, s:s}, {s:s, s:s}]}", "problems", "resources",
                                    "id", "g", "kind", "group", "id", "h", "kind", "group");

    add_stopped_member(status, "g", "a", "no node can run it", false);
    add_stopped_member(status, "g", "b", "its group keeps it with a", true);
    add_stopped_member(status, "g", "c", "its group keeps it with b", true);
    add_stopped_member(status, "h", "d", "no node can run it", false);
    add_stopped_member(status, "h", "e", "its group keeps it with d", true);
    ck_assert_ptr_nonnull(strstr(heading_of(status), "1 problem"));
    ck_assert_ptr_nonnull(
        strstr(text_of(status), "a, d   stopped: no node can run it\n      affected: b, c, e\n"));
}
END_TEST

static void
add_blocked_member(json_t *status, const char *id, json_t *nodes, const char *command)
{
    json_array_append_new(json_object_get(status, "resources"),
                          json_pack("{s:s, s:s, s:s, s:s, s:o, s:b}", "id", id, "parent", "g", "kind",
                                    "primitive", "state", "started", "nodes", nodes, "blocked", 1));
    json_array_append_new(json_object_get(status, "problems"),
                          json_pack("{s:s, s:s, s:s, s:s+, s:s}", "code", "resource", "severity",
                                    "error", "what", id, "text", "blocked: ", id, "clear", command));
}

START_TEST(a_duplicate_explains_the_members_that_its_remedy_releases)
{
    json_auto_t *status =
        json_pack("{s:[], s:[{s:s, s:s}]}", "problems", "resources", "id", "g", "kind", "group");

    add_blocked_member(status, "a", json_pack("[s]", "n1"), "muster resource refresh b");
    add_blocked_member(status, "b", json_pack("[s, s]", "n1", "n2"), "muster resource refresh b");
    add_blocked_member(status, "c", json_pack("[s]", "n1"), "muster resource cleanup c");
    ck_assert_ptr_nonnull(strstr(heading_of(status), "2 problems"));
    ck_assert_ptr_nonnull(strstr(text_of(status), "affected: a\n"));
}
END_TEST

START_TEST(a_node_that_has_not_joined_does_not_deny_resources)
{
    json_auto_t *alone = json_pack("{s:[], s:[]}", "nodes", "resources");
    json_auto_t *joined = load("empty");

    ck_assert_ptr_nonnull(
        strstr(text_of(alone), "RESOURCES\n  unknown until this node has joined the cluster\n"));
    ck_assert_ptr_nonnull(strstr(text_of(joined), "RESOURCES\n  none "));
}
END_TEST

#define MEMBER(id, fields) "{'id': '" id "', 'parent': 'g', " fields "}"
#define GROUP(first, second) \
    "{'id': 'g', 'kind': 'group'}, " MEMBER("a", first) ", " MEMBER("b", second)
#define STARTING "'nodes': ['n1'], 'pending': 'start', 'serving': false"
#define FAILED "'nodes': ['n1'], 'failed': true"

/* Returns a status of JSON that has single quotes. */
static json_t *
parse(const char *quoted)
{
    char *text = mu_arena_strdup(&arena, quoted);
    json_t *status;

    for (char *at = text; (at = strchr(at, '\''));) {
        *at = '"';
    }
    status = json_loads(text, 0, NULL);
    ck_assert_ptr_nonnull(status);
    return status;
}

START_TEST(only_a_member_that_serves_counts_as_started)
{
    static const char *const groups[][2] = {
        {GROUP("'nodes': ['n1']", STARTING), "group 1/2  ● partly started"},
        {GROUP("'nodes': ['n1']", FAILED), "group 1/2  ● partly started"},
        {GROUP(STARTING, "'nodes': []"), "group 0/2  ◌ starting"},
        {GROUP(FAILED, "'nodes': []"), "group 0/2  ✗ failed"},
    };
    json_auto_t *status = parse(mu_text_make(&arena, "{'resources': [%s]}", groups[_i][0]));

    ck_assert_msg(strstr(text_of(status), groups[_i][1]), "%s", text_of(status));
}
END_TEST

START_TEST(an_action_that_is_only_planned_has_no_age)
{
    json_auto_t *status = parse(mu_text_make(
        &arena,
        "{'now': '2027-01-01T00:00:42.000Z',"
        " 'resources': [{'id': 'a', 'since': '2027-01-01T00:00:00.000Z', %s}]}",
        _i ? STARTING : "'nodes': [], 'pending': 'start'"));

    ck_assert_int_eq(strstr(text_of(status), "42s") != NULL, _i);
}
END_TEST

START_TEST(the_heading_names_the_services_that_do_not_serve)
{
    static const char names[] = "down: db; possibly down: mail; not serving now: web";
    json_auto_t *status =
        parse("{'health': 'outage', 'unserved': [{'id': 'web', 'state': 'pending'},"
              " {'id': 'db', 'state': 'down'}, {'id': 'mail', 'state': 'unknown'}]}");
    struct mu_text_buffer line;

    ck_assert_ptr_nonnull(strstr(heading_of(status), names));
    mu_text_buffer_init(&line, &arena);
    mu_muster_status_line_write(status, &line);
    ck_assert_ptr_nonnull(strstr(line.data, names));
}
END_TEST

START_TEST(the_heading_names_the_resources_that_are_not_monitored)
{
    json_auto_t *status = parse("{'health': 'healthy', 'resources': [{'id': 'web'},"
                                " {'id': 'db:0', 'monitored': false},"
                                " {'id': 'db:1', 'monitored': false}]}");
    const char *piece = strstr(heading_of(status), "not monitored: ");
    struct mu_text_buffer line;

    ck_assert_pstr_eq(piece, "not monitored: db");
    mu_text_buffer_init(&line, &arena);
    mu_muster_status_line_write(status, &line);
    ck_assert_ptr_nonnull(strstr(line.data, ", not monitored: db"));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("muster_status");
    TCase *tcase = tcase_create("text");
    SRunner *runner;
    int failed;

    tcase_add_test(tcase, texts_of_others_do_not_steer_the_terminal);
    tcase_add_test(tcase, node_that_was_rebooted_by_hand_is_not_called_fenced);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, text_is_as_recorded, 0,
                        (int)(sizeof(cases) / sizeof(cases[0])));
    tcase_add_test(tcase, healthy_cluster_fits_one_screen);
    tcase_add_test(tcase, no_line_is_wider_than_the_terminal);
    tcase_add_loop_test(tcase, strange_answers_are_shown_as_far_as_they_go, 0,
                        6);
    tcase_add_test(tcase, one_line_names_the_first_problem);
    tcase_add_test(tcase, a_healthy_cluster_that_tolerates_nothing_is_at_risk);
    tcase_add_test(tcase, a_node_that_waits_does_not_deny_quorum);
    tcase_add_test(tcase, a_node_that_waits_for_the_start_is_up);
    tcase_add_test(tcase, an_earlier_fencing_does_not_explain_an_offline_node);
    tcase_add_test(tcase, the_age_of_a_probed_state_is_a_lower_bound);
    tcase_add_loop_test(tcase, a_wait_reports_a_new_failure_once_with_its_consequence, 0, 2);
    tcase_add_test(tcase, a_command_is_not_wrapped);
    tcase_add_loop_test(tcase, another_problem_of_an_affected_resource_is_no_consequence, 0, 2);
    tcase_add_test(tcase, a_promotion_that_waits_for_fencing_is_a_consequence);
    tcase_add_test(tcase, lost_quorum_does_not_hide_a_node_that_is_known_to_run);
    tcase_add_test(tcase, an_offline_node_explains_only_one_stopped_instance);
    tcase_add_test(tcase, an_offline_node_does_not_explain_an_instance_that_an_online_node_lacks);
    tcase_add_loop_test(tcase, a_bundle_node_lacks_no_instance_of_a_clone, 0, 2);
    tcase_add_test(tcase, a_quorum_device_warning_explains_no_stopped_resource);
    tcase_add_loop_test(tcase, a_failed_member_explains_the_members_that_need_it, 0, 2);
    tcase_add_test(tcase, groups_that_cannot_be_placed_for_one_reason_are_one_problem);
    tcase_add_test(tcase, a_duplicate_explains_the_members_that_its_remedy_releases);
    tcase_add_test(tcase, a_node_that_has_not_joined_does_not_deny_resources);
    tcase_add_loop_test(tcase, only_a_member_that_serves_counts_as_started, 0, 4);
    tcase_add_loop_test(tcase, an_action_that_is_only_planned_has_no_age, 0, 2);
    tcase_add_test(tcase, the_heading_names_the_services_that_do_not_serve);
    tcase_add_test(tcase, the_heading_names_the_resources_that_are_not_monitored);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed ? 1 : 0;
}
