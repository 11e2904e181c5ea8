/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Authorization of requests by groups and ACLs, on a state without a daemon. */

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/authorize.h"
#include "api/request.h"
#include "base/text.h"

#define DUMMY(id) "<primitive id='" id "' class='ocf' provider='heartbeat' type='Dummy'/>"
#define STOPPED_WEB \
    "<primitive id='web' class='ocf' provider='heartbeat' type='Dummy'>" \
    "<meta_attributes id='m'><nvpair id='r' name='target-role' value='Stopped'/>" \
    "</meta_attributes></primitive>"
#define ROLE(id, permissions) "<acl_role id='" id "'>" permissions "</acl_role>"
#define GRANT(id, kind, xpath) \
    "<acl_permission id='" id "' kind='" kind "' xpath=\"" xpath "\"/>"
#define USER(id, role) "<acl_target id='" id "'><role id='" role "'/></acl_target>"

static const char acls[] =
    ROLE("all", GRANT("all-1", "write", "/cib"))
    ROLE("monitor", GRANT("monitor-1", "read", "/cib"))
    ROLE("web-team", GRANT("web-1", "read", "/cib")
                     GRANT("web-2", "write", "//primitive[@id='web']")
                     GRANT("web-3", "deny", "//primitive[@id='db']"))
    ROLE("no-db", GRANT("no-db-1", "deny", "//primitive[@id='db']"))
    USER("admin", "all") USER("viewer", "all") USER("auditor", "monitor")
    USER("webmaster", "web-team")
    "<acl_group id='guests'><role id='no-db'/></acl_group>";

static const struct mu_api_credentials root = {.user = "root", .may_change = true};
static const struct mu_api_credentials admin = {
    .uid = 1, .user = "admin", .may_change = true};
static const struct mu_api_credentials viewer = {.uid = 2, .user = "viewer"};
static const struct mu_api_credentials auditor = {
    .uid = 3, .user = "auditor", .may_change = true};
static const struct mu_api_credentials webmaster = {
    .uid = 4, .user = "webmaster", .may_change = true};
static const struct mu_api_credentials roleless = {
    .uid = 5, .user = "roleless", .may_change = true};
static const struct mu_api_credentials submitter = {
    .uid = 6, .user = "submitter", .may_submit = true, .is_job_only = true};
static const struct mu_api_credentials unresolved = {
    .uid = 1, .user = "admin", .may_change = true, .incomplete = "lookup timed out"};

static struct mu_arena arena;
static struct mu_arena state_arena;
static struct mu_arena config_arena;
static struct mu_state state;
static struct mu_acl_view cache;
static struct mu_request change;
static struct mu_errbuf err;

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 26);
    mu_arena_init(&state_arena, 1 << 26);
    mu_arena_init(&config_arena, 1 << 26);
    mu_state_init(&state, &state_arena, &config_arena);
    mu_acl_view_init(&cache);
}

static void
teardown(void)
{
    mu_acl_view_done(&cache);
    mu_arena_done(&config_arena);
    mu_arena_done(&state_arena);
    mu_arena_done(&arena);
}

static const char *
config_make(bool has_acls, const char *resources)
{
    return mu_text_make(&arena,
                        "<configuration><crm_config><cluster_property_set id='o'>"
                        "<nvpair id='e' name='enable-acl' value='%s'/>"
                        "</cluster_property_set></crm_config>"
                        "<nodes><node id='1' uname='n1'/></nodes>"
                        "<resources>%s</resources><constraints/><acls>%s</acls>"
                        "</configuration>",
                        has_acls ? "true" : "false", resources, acls);
}

static void
configure(bool has_acls)
{
    const char *xml = config_make(has_acls, DUMMY("web") DUMMY("db"));
    int rc = mu_state_set_config(
        &state, (struct mu_span){(const unsigned char *)xml, strlen(xml)}, &err);

    ck_assert_msg(rc == 0, "%s", err.text);
}

/* Runs the checks in the order of the daemon. Takes the reference to 'request'. */
static int
authorize(const struct mu_api_credentials *who, json_t *request)
{
    const struct mu_authorize_client client = mu_authorize_client(&cache, &state, who, 1000);
    const struct mu_request_kind *kind = NULL;
    int rc = mu_request_kind_find(request, &kind, &err);

    ck_assert_ptr_nonnull(request);
    rc = rc < 0 ? rc : mu_authorize_request(&client, kind, request, &err);
    rc = rc < 0 ? rc : mu_request_kind_check(kind, request, &err);
    if (rc == 0 && kind->is_change && !kind->runs_alerts) {
        change = (struct mu_request){0};
        ck_assert_int_eq(mu_request_read(request, who->user, &change, &arena, &err), 0);
        rc = mu_authorize_change(&client, request, &change, &arena, &err);
    }
    json_decref(request);
    return rc;
}

#define ASK(name, fields) "{\"request\": \"" name "\"" fields "}"
#define FENCE             ASK("fence", ", \"node\": \"n1\"")
#define SUBMIT            ASK("job-submit", ", \"job\": {}")
#define QUERY(name)       ASK("survey", ", \"name\": \"" name "\"")

static const struct {
    const struct mu_api_credentials *who;
    const char *request;
    int without_acls;
    int with_acls;
} cases[] = {
    {&root, FENCE, 0, 0},
    {&root, QUERY("job-output 1 0 n1"), 0, 0},
    {&root, QUERY("reboot"), -EACCES, -EACCES},
    {&root, ASK("reboot", ""), -ENOSYS, -ENOSYS},
    {&root, "{}", -EBADMSG, -EBADMSG},
    {&root, ASK("fence", ""), -EINVAL, -EINVAL},
    {&root, ASK("fence", ", \"node\": 1"), -EINVAL, -EINVAL},
    {&root, ASK("status", ", \"node\": \"n1\""), -EINVAL, -EINVAL},
    {&admin, FENCE, 0, 0},
    {&admin, ASK("state", ""), 0, 0},
    {&admin, ASK("alert-test", ""), 0, 0},
    {&admin, QUERY("nodelist {}"), 0, 0},
    {&admin, QUERY("job-output 1 0 n1"), -EACCES, -EACCES},
    {&admin, QUERY("watchdog-test n1 start"), 0, 0},
    {&admin, SUBMIT, 0, 0},
    /* A role with write access does not replace the group. */
    {&viewer, ASK("status", ""), 0, 0},
    {&viewer, ASK("survey", ""), 0, 0},
    {&viewer, QUERY("fencing"), -EPERM, -EPERM},
    {&viewer, QUERY("watchdog-test n1 start"), -EPERM, -EPERM},
    {&viewer, FENCE, -EPERM, -EPERM},
    {&auditor, ASK("counts", ""), 0, 0},
    {&auditor, ASK("state", ""), 0, -EACCES},
    {&auditor, FENCE, 0, -EACCES},
    {&auditor, ASK("alert-test", ""), 0, -EACCES},
    {&auditor, QUERY("nodelist {}"), 0, -EACCES},
    {&auditor, QUERY("watchdog-test n1 start"), 0, -EACCES},
    {&auditor, SUBMIT, 0, -EACCES},
    {&webmaster, ASK("status", ""), 0, 0},
    {&webmaster, ASK("counts", ""), 0, -EACCES},
    {&roleless, ASK("hello", ""), 0, 0},
    {&roleless, ASK("status", ""), 0, -EACCES},
    {&submitter, SUBMIT, 0, 0},
    {&submitter, ASK("hello", ""), 0, 0},
    {&submitter, ASK("status", ""), -EPERM, -EPERM},
    /* The group with the deny role might be among those that were not resolved. */
    {&unresolved, ASK("status", ""), 0, -EACCES},
};

START_TEST(groups_and_acls_decide)
{
    bool has_acls = _i % 2;
    int expected = has_acls ? cases[_i / 2].with_acls : cases[_i / 2].without_acls;
    int rc;

    configure(has_acls);
    err.text[0] = '\0';
    rc = authorize(cases[_i / 2].who, json_loads(cases[_i / 2].request, 0, NULL));
    ck_assert_msg(rc == expected, "%s, %s: %d, expected %d: %s", cases[_i / 2].who->user,
                  cases[_i / 2].request, rc, expected, err.text);
    ck_assert(rc == 0 || err.text[0] != '\0');
}
END_TEST

static int
authorize_config(const struct mu_api_credentials *who, const char *resources)
{
    return authorize(who, json_pack("{s:s, s:s}", "request", "config", "xml",
                                    config_make(true, resources)));
}

START_TEST(hidden_objects_survive_a_change)
{
    const char *xml;

    configure(true);
    ck_assert_msg(authorize_config(&webmaster, STOPPED_WEB) == 0, "%s", err.text);
    xml = mu_arena_strndup(&arena, (const char *)change.xml.data, change.xml.size);
    ck_assert_ptr_nonnull(strstr(xml, "id=\"db\""));
    ck_assert_ptr_nonnull(strstr(xml, "value=\"Stopped\""));
    ck_assert_ptr_nonnull(change.base_revision);
}
END_TEST

START_TEST(a_change_outside_the_role_is_denied)
{
    configure(true);
    ck_assert_int_eq(authorize_config(&webmaster, DUMMY("web") DUMMY("new")), -EACCES);
    ck_assert_int_eq(authorize_config(&auditor, STOPPED_WEB DUMMY("db")), -EACCES);
    ck_assert_int_eq(authorize_config(&admin, DUMMY("web") DUMMY("new")), 0);
}
END_TEST

START_TEST(a_reader_cannot_get_the_raw_state)
{
    configure(false);
    ck_assert_int_eq(authorize(&viewer, json_pack("{s:s}", "request", "state")), -EACCES);
}
END_TEST

START_TEST(jobs_belong_to_their_owner_and_root)
{
    const struct mu_job job = {.user = "submitter"};

    ck_assert(mu_authorize_is_job_owner(&submitter, &job));
    ck_assert(mu_authorize_is_job_owner(&root, &job));
    ck_assert(!mu_authorize_is_job_owner(&admin, &job));
    ck_assert_int_eq(mu_authorize_job_change(&submitter, &err), 0);
    ck_assert_int_eq(mu_authorize_job_change(&admin, &err), 0);
    ck_assert_int_eq(mu_authorize_job_change(&viewer, &err), -EPERM);
}
END_TEST

START_TEST(groups_grant_rights)
{
    struct mu_api_credentials user = {.user = "ann"};

    ck_assert(!mu_credentials_grant(&user, "staff\nmuster-viewer\n"));
    ck_assert(mu_credentials_grant(&user, "staff\nhaclient\n") && user.may_change);
    ck_assert(mu_credentials_grant(&user, "muster-view\nmuster-job\n"));
    ck_assert(!user.may_change && user.may_submit && !user.is_job_only);
    ck_assert(mu_credentials_grant(&user, "muster-job\n") && user.is_job_only);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("authorize");
    TCase *tcase = tcase_create("authorize");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, groups_and_acls_decide, 0,
                        (int)(2 * sizeof(cases) / sizeof(cases[0])));
    tcase_add_test(tcase, hidden_objects_survive_a_change);
    tcase_add_test(tcase, a_change_outside_the_role_is_denied);
    tcase_add_test(tcase, a_reader_cannot_get_the_raw_state);
    tcase_add_test(tcase, jobs_belong_to_their_owner_and_root);
    tcase_add_test(tcase, groups_grant_rights);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
