/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends every request and node query of the tables to the daemon's API, as each kind of user. */

#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api/access_log.h"
#include "api/request_log.h"
#include "base/array.h"
#include "base/field.h"
#include "base/text.h"
#include "cts/api/fixture.h"

/* The users who are permitted, by the initials of enum fixture_user: Root, Admin, Viewer, Operator,
 * No role, Submitter, and the remote node W1. The operator may also write the nodes section. */
#define EVERYONE "RAVONSW", "RAVONSW"
#define READERS "RAVO..W", "RAVON.W"
#define JOB_READERS "RAVO.SW", "RAVONSW"
#define GROUP "RA.O...", "RA.ON.."
#define WRITERS "RA.....", "RA.ON.."
#define WRITERS_AND_W1 "RA....W", "RA.ON.W"
#define ROOT "R......", "R......"

struct expectation {
    const char *name;
    const char *with_acls;
    const char *without_acls;
    const char *sample; /* The fields, or the text of a query; with single quotes. */
};

static const struct expectation requests[] = {
    {"hello", EVERYONE, ""},
    {"version", EVERYONE, ""},
    {"wait", EVERYONE, ""},
    {"permissions", READERS, ""},
    {"status", READERS, ""},
    {"nodes", READERS, ""},
    {"load", READERS, ""},
    {"load-history", READERS, ""},
    {"plan", READERS, ""},
    {"events", READERS, ""},
    {"history", READERS, ""},
    {"timeline", READERS, ""},
    {"counts", READERS, ""},
    {"cib", READERS, ""},
    {"revisions", READERS, ""},
    {"writers", READERS, ""},
    {"revision", READERS, "'revision': '0.0'"},
    {"recorded", "RAVO...", "RAVON..", "'at': '2023-01-01T00:00:00Z'"},
    {"update", READERS, ""},
    {"state", "RAV....", "RA.ON..", ""},
    {"authorize", WRITERS, "'change': {'request': 'cleanup'}"},
    {"review", WRITERS, "'change': {'request': 'cleanup'}"},
    {"config", WRITERS, "'xml': '<configuration/>'"},
    {"cleanup", WRITERS, ""},
    {"cleanup", WRITERS_AND_W1, "'node': 'w1'"},
    {"refresh", WRITERS_AND_W1, "'node': 'w1'"},
    {"fail", WRITERS_AND_W1, "'node': 'w1', 'resource': 'db'"},
    {"attribute", WRITERS_AND_W1, "'node': 'w1', 'name': 'rack'"},
    {"attribute", GROUP, "'node': 'n1', 'name': 'standby'"},
    {"ticket", WRITERS, "'name': 'site', 'value': 'grant'"},
    {"fence", WRITERS, "'node': 'w1'"},
    {"unfence", WRITERS, "'node': 'w1'"},
    {"confirm", WRITERS, "'node': 'w1'"},
    {"fence-release", WRITERS, ""},
    {"force-start", WRITERS, ""},
    {"alert-test", WRITERS, ""},
    {"survey", ".......", ".......", "'name': 'unknown'"},
    {"update-control", ROOT, "'action': 'abort'"},
    {"procedure-control", GROUP, "'action': 'check', 'kind': 'drain', 'owner': 7"},
    {"jobs", JOB_READERS, ""},
    {"job-wait", JOB_READERS, "'id': 1"},
    {"job-output", JOB_READERS, "'id': 1"},
    {"job-word", "RA...S.", "RA.ONS.", "'id': 1, 'word': 'cancel'"},
    {"job-submit", "RA...S.", "RA.ONS.", "'job': {'command': ['true']}"},
    {"job-submit", ROOT, "'job': {'command': ['true'], 'user': 'other', 'uid': 9}"},
    {"job-submit", ROOT, "'job': {'command': ['true'], 'series': 'nightly', 'manual': true}"},
};

static const struct expectation queries[] = {
    {"", "RAVO...", "RAVON..", ""},
    {"fencing", GROUP, ""},
    {"history", GROUP, "0"},
    {"fence-device", WRITERS, "{}"},
    {"watchdog-test", WRITERS, "start"},
    {"service-log", "R......", "RA.ON..", "{'resource': 'web', 'at': 1, 'lines': 1}"},
    {"drill", WRITERS, "{}"},
    {"protect", WRITERS, "{}"},
    {"drill-results", WRITERS, "{}"},
    {"dismiss", WRITERS, "-"},
    {"dismiss-all", ROOT, ""},
    {"nodelist", ROOT, "{'stop': true}"},
    {"job-output", ROOT, ""},
    {"job-output direct", ROOT, ""},
    {"job-output results", ROOT, "{}"},
    {"job-output logs", ROOT, "{}"},
    {"corosync", ROOT, "{}"},
    {"remote-key", ROOT, "new"},
    {"copy", ROOT, "{}"},
};

static const enum mu_node_query_type query_types[] = {
#define QUERY(type, handler, name, argument, permission, description) MU_NODE_QUERY_##type,
#include "api/node_query.def"
#undef QUERY
};

static struct fixture fixture;

static void
teardown(void)
{
    fixture_done(&fixture);
}

static const char *
quotes_replace(const char *text)
{
    char *copy = mu_arena_strdup(&fixture.arena, text);

    for (char *at = strchr(copy, '\''); at; at = strchr(at, '\'')) {
        *at = '"';
    }
    return copy;
}

static bool
was_permitted(void)
{
    const char *text = (const char *)fixture.response.data;
    json_auto_t *response = json_loads(text, 0, NULL);
    json_int_t code = mu_field_number(json_object_get(response, "error"), "code");

    /* The fields of a job that require root are refused with EINVAL. */
    if (code == -EPERM || code == -EACCES || strstr(text, "permission denied")) {
        ck_assert(!fixture.is_submitted);
        return false;
    }
    ck_assert_msg(code != -EINVAL && code != -EBADMSG, "the sample is invalid: %s", text);
    return true;
}

static void
users_try(const char *request, const char *expected)
{
    char permitted[] = "RAVONSW";

    for (enum fixture_user user = 0; user < FIXTURE_USERS_COUNT; user++) {
        fixture_send(&fixture, user, request);
        if (!was_permitted()) {
            permitted[user] = '.';
        }
    }
    ck_assert_msg(strcmp(permitted, expected) == 0, "%s: permitted for %s, expected %s", request,
                  permitted, expected);
}

static bool
has_expectation(const char *name)
{
    return MU_ANY(row, requests, MU_COUNT(requests), strcmp(row->name, name) == 0);
}

START_TEST(every_request_as_every_user)
{
    json_auto_t *kinds = mu_request_kind_list();

    fixture_init(&fixture, _i, FIXTURE_WEB_ROLE FIXTURE_WRITE("p3", "//nodes"));
    for (size_t i = 0; i < json_array_size(kinds); i++) {
        const char *name = mu_field_text(json_array_get(kinds, i), "name");

        ck_assert_msg(has_expectation(name), "request \"%s\" has no expectation", name);
    }
    for (const struct expectation *row = requests; row < requests + MU_COUNT(requests); row++) {
        users_try(quotes_replace(mu_text_make(&fixture.arena, "{'request': '%s'%s%s}", row->name,
                                              *row->sample ? ", " : "", row->sample)),
                  _i ? row->with_acls : row->without_acls);
    }
}
END_TEST

START_TEST(every_node_query_as_every_user)
{
    struct mu_node_query query = {.type = query_types[_i / 2], .node = "w1"};
    const char *name = mu_node_query_name(query.type);
    const struct expectation *row =
        MU_FIND(one, queries, MU_COUNT(queries), strcmp(one->name, name) == 0);
    json_auto_t *request = NULL;
    char *text;

    ck_assert_msg(row, "node query \"%s\" has no expectation", name);
    fixture_init(&fixture, _i % 2, FIXTURE_WEB_ROLE FIXTURE_WRITE("p3", "//nodes"));
    query.text = quotes_replace(row->sample);
    request = json_pack("{s:s, s:s*}", "request", "survey", "name",
                        mu_node_query_format(&query, &fixture.arena));
    text = json_dumps(request, 0);
    users_try(text, _i % 2 ? row->with_acls : row->without_acls);
    free(text);
}
END_TEST

#define MAY(xpath) FIXTURE_WRITE("p", xpath)
#define SET "<resource_set id='s'><resource_ref id='db'/><resource_ref id='old'/></resource_set>"
#define RULE "<rule id='r' score='1'><expression id='x' attribute='a' operation='defined'/></rule>"
#define BAN(attributes, content) \
    "<constraints>", "<rsc_location id='c' node='n1' score='-INFINITY' " attributes ">" content \
                     "</rsc_location>"
#define LEVEL(attributes) \
    "<fencing-topology>", "<fencing-level id='l' index='1' devices='watchdog' " attributes "/>"
#define IN_WEB "id='web' class='ocf' provider='heartbeat' type='Dummy'>"
#define IN_META "id='web-meta'>"
#define NO_PRIORITY \
    FIXTURE_WEB_ROLE \
    "<acl_permission id='d' kind='deny' xpath=\"//*[@id='web']//*[@name='priority']\"/>"

#define TERMINATE(value) \
    "<nodes>", "<node id='9' uname='n9'><instance_attributes id='i'>" \
               "<nvpair id='n' name='terminate' value='" value "'/></instance_attributes></node>"

static const struct {
    bool is_permitted;
    const char *permissions;
    const char *anchor;
    const char *xml;
} insertions[] = {
    {true, FIXTURE_WEB_ROLE, BAN("rsc='web'", "")},
    {true, FIXTURE_WEB_ROLE, BAN("rsc='web'", RULE)},
    {true, MAY("//constraints"), BAN("rsc='web'", SET)},
    /* The permission matches an attribute that is ignored. */
    {false, FIXTURE_WEB_ROLE, BAN("rsc='web'", SET)},
    {false, FIXTURE_WEB_ROLE, BAN("rsc='web'", "<resource_set id-ref='both-set'/>")},
    {false, FIXTURE_WEB_ROLE, "id='both-set'>", "<resource_ref id='db'/>"},
    {false, MAY("//*[@rsc-pattern='^web']"), BAN("rsc='db' rsc-pattern='^web'", "")},
    {false, MAY("//*[@node='n1']"), BAN("rsc='db'", RULE)},
    {false, MAY("//*[@rsc='web']"), "<constraints>",
     "<rsc_colocation id='c' rsc='web' score='1'>" SET "</rsc_colocation>"},
    {false, MAY("//*[@then='web']"), "<constraints>",
     "<rsc_order id='c' then='web'>" SET "</rsc_order>"},
    {false, MAY("//*[@rsc='web']"), "<constraints>",
     "<rsc_ticket id='c' rsc='web' ticket='t'>" SET "</rsc_ticket>"},
    {true, MAY("//*[@target-pattern='w.']"), LEVEL("target-pattern='w.'")},
    {false, MAY("//*[@target-pattern='w.']"), LEVEL("target-pattern='w.' target='n1'")},
    {false, MAY("//*[@target-value='a']"), LEVEL("target-pattern='.' target-value='a'")},
    /* An element has nothing but an id. */
    {true, "", IN_WEB, "<utilization id='u'/>"},
    {true, MAY("//obj_ref[@id='web']"), "<tags>", "<tag id='t'><obj_ref id='web'/></tag>"},
    {false, "", "id='retired'>", "<obj_ref id='db'/>"},
    {false, "", "id='ban'>", SET},
    {false, "", "<constraints>", "<rsc_order id='c'>" SET "</rsc_order>"},
    {false, "", "id='mail'>", "<select/>"},
    /* An element refers to another. */
    {true, FIXTURE_WEB_ROLE, IN_META, "<nvpair id-ref='db-prio'/>"},
    {true, FIXTURE_WEB_ROLE, IN_WEB, "<meta_attributes id-ref='db-meta'/>"},
    {false, NO_PRIORITY, IN_META, "<nvpair id-ref='db-prio'/>"},
    {false, NO_PRIORITY, IN_WEB, "<meta_attributes id-ref='db-meta'/>"},
    {false, MAY("//nvpair[@value='1']"), IN_META, "<nvpair id-ref='db-prio' value='1'/>"},
    {false, MAY("//nvpair[@name='target-role']"), IN_WEB,
     "<meta_attributes id='cli-x' id-ref='db-meta'><rule id='r' score='0'>"
     "<date_expression id='x' operation='lt' end='2099-01-01'/></rule>"
     "<nvpair id='n' name='target-role' value='Stopped'/></meta_attributes>"},
    {false, FIXTURE_WEB_ROLE, IN_META, "<nvpair id-ref='db-pw' name='note'/>"},
    {false, FIXTURE_WEB_ROLE, IN_META, "<nvpair id='n' name='container' value='db'/>"},
    {false, FIXTURE_WEB_ROLE, IN_META, "<nvpair id='n' name='container' value='b-podman-0'/>"},
    {true, FIXTURE_WEB_ROLE, IN_META, "<nvpair id='n' name='remote-node' value='guest'/>"},
    {false, FIXTURE_WEB_ROLE, IN_META,
     "<nvpair id='n' name='note' value='old'/><nvpair id-ref='n' name='container'/>"},
    {false, FIXTURE_WEB_ROLE, IN_META, "<nvpair id='n' name='remote-node' value='retired'/>"},
    /* An attribute requests a fencing. */
    {false, MAY("//nodes"), TERMINATE("true")},
    {false, MAY("//nodes"), TERMINATE("2")},
    {true, MAY("//nodes"), TERMINATE("false")},
    {true, MAY("//nodes|//status"), TERMINATE("true")},
    {true, MAY("//configuration"), TERMINATE("true")},
};

START_TEST(a_role_covers_what_the_cluster_reads)
{
    fixture_init(&fixture, true, insertions[_i].permissions);
    fixture_insert(&fixture, FIXTURE_OPERATOR, insertions[_i].anchor, insertions[_i].xml);
    ck_assert_msg(was_permitted() == insertions[_i].is_permitted, "%s: %s", insertions[_i].xml,
                  fixture.response.data);
    for (enum fixture_user user = FIXTURE_ROOT; user <= FIXTURE_ADMIN; user++) {
        fixture_insert(&fixture, user, insertions[_i].anchor, insertions[_i].xml);
        ck_assert_msg(fixture.is_submitted, "%s", fixture.response.data);
    }
}
END_TEST

/* Returns what the daemon logs for 'request'. */
static const char *
log_capture(enum fixture_user user, const char *request)
{
    char *text = mu_arena_new(&fixture.arena, char, BUFSIZ);
    int saved = dup(STDERR_FILENO);
    FILE *file = tmpfile();

    ck_assert_int_ge(dup2(fileno(file), STDERR_FILENO), 0);
    fixture_send(&fixture, user, quotes_replace(request));
    ck_assert_int_ge(dup2(saved, STDERR_FILENO), 0);
    ck_assert_int_ge(pread(fileno(file), text, BUFSIZ - 1, 0), 0);
    (void)fclose(file);
    (void)close(saved);
    return text;
}

START_TEST(the_log_reports_a_failed_request)
{
    struct mu_request request = {.type = MU_REQUEST_CLEANUP,
                                 .client = 1,
                                 .request = 7,
                                 .user = "root",
                                 .resource = "site",
                                 .program = "muster",
                                 .message = "muster resource cleanup nginx"};
    static struct mu_request_log log;
    struct mu_arena arena;

    fixture_init(&fixture, true, "");
    mu_arena_init(&arena, 1 << 20);
    ck_assert_str_eq(
        mu_request_log_add(&log, &request, &arena),
        "user \"root\" requested a cleanup of resource site (muster resource cleanup nginx)");
    ck_assert_str_eq(
        mu_request_log_describe_failure(&log, 7, "no quorum", &arena),
        "the request of user \"root\" for a cleanup of resource site failed: no quorum");
    ck_assert_ptr_null(mu_request_log_describe_failure(&log, 8, "no quorum", &arena));
    request.message = NULL;
    ck_assert(strstr(mu_request_log_add(&log, &request, &arena), "site (muster)"));
    mu_arena_done(&arena);
}
END_TEST

START_TEST(the_log_names_the_user)
{
    const char *query = "{'request': 'survey', 'name': 'remote-key w1 0123abcd'}";
    const char *line;

    fixture_init(&fixture, true, "");
    line = log_capture(FIXTURE_ROOT, query);
    ck_assert(strstr(line, "requested by user \"root\"") && strstr(line, "\"remote-key\" node=w1"));
    ck_assert(strstr(line, ": replace the key of a remote node (node query \"remote-key\""));
    ck_assert_ptr_null(strstr(line, "0123abcd"));
    ck_assert(strstr(log_capture(FIXTURE_ADMIN, query), "refused for user \"admin\" (uid 1"));
    ck_assert(strstr(log_capture(FIXTURE_REMOTE, query), "refused for user \"root on w1\""));
    line = log_capture(FIXTURE_ADMIN, "{'request': 'fence', 'node': 'n1\\nforged'}");
    ck_assert(strstr(line, "fence node=n1") && !strstr(line, "\nforged"));
    ck_assert_str_eq(log_capture(FIXTURE_ADMIN, "{'request': 'nodes'}"), "");
    line = log_capture(FIXTURE_OPERATOR, "{'request': 'config', 'xml': 'x', 'digest': '0'}");
    ck_assert(strstr((const char *)fixture.response.data, "send the complete configuration"));
    ck_assert_str_eq(line, "");
}
END_TEST

static unsigned
lines_count(struct mu_access_log *log, const struct mu_access_log_entry *entry, int64_t now_ms)
{
    unsigned count = 0;

    for (int i = 0; i < 1000; i++) {
        count += mu_access_log_admit_entry(log, entry, (struct mu_instant){now_ms},
                                           &fixture.arena) != NULL;
    }
    return count;
}

START_TEST(only_polls_and_refusals_are_limited)
{
    struct mu_access_log log = {0};

    fixture_init(&fixture, false, "");
    for (int64_t now_ms = 0; now_ms <= MU_ACCESS_LOG_PERIOD_MS; now_ms += MU_ACCESS_LOG_PERIOD_MS) {
        for (uint32_t uid = 0; uid < 2; uid++) {
            const struct mu_access_log_entry refusal = {.uid = uid, .is_refused = true};

            ck_assert_uint_eq(lines_count(&log, &refusal, now_ms), MU_ACCESS_LOG_REFUSALS_MAX);
        }
        ck_assert_uint_eq(
            lines_count(&log, &(struct mu_access_log_entry){.is_polled = true}, now_ms), 1);
        ck_assert_uint_eq(lines_count(&log, &(struct mu_access_log_entry){0}, now_ms), 1000);
    }
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("api_access");
    TCase *tcase = tcase_create("api_access");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_loop_test(tcase, every_request_as_every_user, 0, 2);
    tcase_add_loop_test(tcase, every_node_query_as_every_user, 0, 2 * (int)MU_COUNT(query_types));
    tcase_add_loop_test(tcase, a_role_covers_what_the_cluster_reads, 0, (int)MU_COUNT(insertions));
    tcase_add_test(tcase, the_log_names_the_user);
    tcase_add_test(tcase, the_log_reports_a_failed_request);
    tcase_add_test(tcase, only_polls_and_refusals_are_limited);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
