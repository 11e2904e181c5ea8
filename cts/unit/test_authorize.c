/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Authorization of requests by groups and ACLs, on a state without a daemon. */

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/authorize.h"
#include "api/permissions.h"
#include "api/remote_throttle.h"
#include "api/request.h"
#include "api/request_cost.h"
#include "api/schedule_remote.h"
#include "base/text.h"

#define DUMMY(id) "<primitive id='" id "' class='ocf' provider='heartbeat' type='Dummy'/>"
#define STOPPED_WEB \
    "<primitive id='web' class='ocf' provider='heartbeat' type='Dummy'>" \
    "<meta_attributes id='m'><nvpair id='r' name='target-role' value='Stopped'/>" \
    "</meta_attributes></primitive>"
#define ROLE(id, permissions) "<acl_role id='" id "'>" permissions "</acl_role>"
#define GRANT(id, kind, xpath) "<acl_permission id='" id "' kind='" kind "' xpath=\"" xpath "\"/>"
#define USER(id, role) "<acl_target id='" id "'><role id='" role "'/></acl_target>"

static const char acls[] =
    ROLE("all", GRANT("all-1", "write", "/cib")) ROLE("monitor", GRANT("monitor-1", "read", "/cib"))
        ROLE("web-team",
             GRANT("web-1", "read", "/cib") GRANT("web-2", "write", "//primitive[@id='web']")
                 GRANT("web-3", "deny", "//primitive[@id='db']"))
            ROLE("no-db", GRANT("no-db-1", "deny", "//primitive[@id='db']"))
                ROLE("operator",
                     GRANT("op-1", "read", "/cib") GRANT("op-2", "deny", "//*[@id='db']")
                         GRANT("op-3", "write", "//nvpair[@name='target-role' or @name='standby']")
                             GRANT("op-4", "write", "//rsc_location[@rsc='web']")
                                 GRANT("op-5", "write", "/cib/status")) USER("operator", "operator")
                    USER("admin", "all") USER("viewer", "all") USER("auditor", "monitor")
                        USER("webmaster",
                             "web-team") "<acl_group id='guests'><role id='no-db'/></acl_group>";

static const struct mu_api_credentials root = {.user = "root", .may_change = true};
static const struct mu_api_credentials admin = {.uid = 1, .user = "admin", .may_change = true};
static const struct mu_api_credentials viewer = {.uid = 2, .user = "viewer"};
static const struct mu_api_credentials auditor = {.uid = 3, .user = "auditor", .may_change = true};
static const struct mu_api_credentials webmaster = {
    .uid = 4, .user = "webmaster", .may_change = true};
static const struct mu_api_credentials operator_user = {
    .uid = 7, .user = "operator", .may_change = true};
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
    int rc = mu_state_set_config(&state, (struct mu_span){(const unsigned char *)xml, strlen(xml)},
                                 &err);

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
#define FENCE ASK("fence", ", \"node\": \"n1\"")
#define SUBMIT ASK("job-submit", ", \"job\": {}")
#define QUERY(name) ASK("survey", ", \"name\": \"" name "\"")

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
    {&admin, QUERY("nodelist {}"), -EACCES, -EACCES},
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
    {&auditor, QUERY("dismiss w1 -"), 0, -EACCES},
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
    return authorize(
        who, json_pack("{s:s, s:s}", "request", "config", "xml", config_make(true, resources)));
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

/* Each secret that is restored becomes a change of the text that the client has seen. */
START_TEST(many_secrets_do_not_multiply_the_cost_of_a_change)
{
    enum { COUNT = 200, COPIES_MAX = 100 };
    const char *resources[2] = {"", ""};
    const char *xml;
    size_t used;

    for (unsigned i = 0; i < 2 * COUNT; i++) {
        resources[i % 2] = mu_text_make(
            &arena,
            "%s<primitive id='r%u' class='ocf' provider='heartbeat' type='Dummy'>"
            "<instance_attributes id='s%u'><nvpair id='p%u' name='password' value='%s'/>"
            "</instance_attributes></primitive>",
            resources[i % 2], i / 2, i / 2, i / 2, i % 2 ? "[removed]" : "secret");
    }
    xml = config_make(true, mu_text_make(&arena, DUMMY("web") "%s", resources[0]));
    ck_assert_int_eq(mu_state_set_config(
                         &state, (struct mu_span){(const unsigned char *)xml, strlen(xml)}, &err),
                     0);
    used = arena.used;
    ck_assert_int_eq(
        authorize_config(&webmaster, mu_text_make(&arena, STOPPED_WEB "%s", resources[1])), 0);
    ck_assert_uint_lt(arena.used - used, COPIES_MAX * strlen(xml));
}
END_TEST

static const char *
resources_with(const char *name, const char *value)
{
    return mu_text_make(
        &arena,
        DUMMY("web") "<primitive id='app' class='ocf' provider='heartbeat' "
                     "type='Dummy'><instance_attributes id='s'><nvpair id='p' name='%s' "
                     "value='%s'/></instance_attributes></primitive>",
        name, value);
}

START_TEST(a_correct_secret_is_refused_like_a_wrong_one)
{
    static const struct {
        const char *name, *correct, *wrong, *shown;
    } secrets[] = {
        {"password", "sesame", "barley", "[removed]"},
        {"dsn", "port=1 password=sesame", "port=1 password=barley", "port=1 password=[removed]"}};
    const char *name = secrets[_i].name;
    const char *correct = resources_with(name, secrets[_i].correct);
    const char *xml = config_make(true, correct);
    const struct mu_span span = {(const unsigned char *)xml, strlen(xml)};
    struct mu_errbuf refusal;

    ck_assert_int_eq(mu_state_set_config(&state, span, &err), 0);
    ck_assert_int_eq(authorize_config(&auditor, resources_with(name, secrets[_i].wrong)), -EACCES);
    refusal = err;
    ck_assert_int_eq(authorize_config(&auditor, correct), -EACCES);
    ck_assert_str_eq(err.text, refusal.text);
    ck_assert_int_eq(authorize_config(&auditor, resources_with(name, secrets[_i].shown)), 0);
    xml = mu_arena_strndup(&arena, (const char *)change.xml.data, change.xml.size);
    ck_assert_ptr_nonnull(strstr(xml, "sesame"));
    ck_assert_int_eq(authorize_config(&admin, correct), 0);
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

    ck_assert(!mu_credentials_set_group_rights(&user, "staff\nmuster-viewer\n"));
    ck_assert(mu_credentials_set_group_rights(&user, "staff\nhaclient\n") && user.may_change);
    ck_assert(mu_credentials_set_group_rights(&user, "muster-view\nmuster-job\n"));
    ck_assert(!user.may_change && user.may_submit && !user.is_job_only);
    ck_assert(mu_credentials_set_group_rights(&user, "muster-job\n") && user.is_job_only);
}
END_TEST

#define SET(node, name) ASK("attribute", ", \"node\": \"" node "\", \"name\": \"" name "\"")

static const struct {
    const char *asker;
    const char *request;
    int result;
} remote_cases[] = {
    {"w1", ASK("status", ""), 0},
    {"w1", SET("w1", "master-db"), 0},
    {"w1", SET("w1", "#health-disk"), 0},
    {"w1", ASK("cleanup", ", \"node\": \"w1\""), 0},
    {"w1", SET("w1", "#lease"), -EPERM},
    {"w1", SET("n1", "master-db"), -EPERM},
    {"w1", SET("w1", "\\u001b[2J"), -EINVAL},
    {"w1", ASK("cleanup", ""), -EPERM},
    {"w1", ASK("cleanup", ", \"node\": \"w1\", \"name\": \"fencing\""), -EPERM},
    {"w1", ASK("fail", ", \"node\": \"n1\", \"resource\": \"db\""), -EPERM},
    {"w1", ASK("confirm", ", \"node\": \"n1\""), -EPERM},
    {"w1", ASK("fence-release", ""), -EPERM},
    {"w1", ASK("force-start", ""), -EPERM},
    {"w1", ASK("procedure-control", ", \"action\": \"start\", \"kind\": \"drain\""), -EPERM},
    {"w1", ASK("update-control", ", \"action\": \"abort\""), -EPERM},
    {"w1", ASK("alert-test", ""), -EPERM},
    {"w1", ASK("fence", ", \"node\": \"w1\""), -EPERM},
    {"w1", ASK("config", ", \"xml\": \"<configuration/>\""), -EPERM},
    {"w1", ASK("ticket", ", \"name\": \"t\", \"value\": \"granted\""), -EPERM},
    {"w1", ASK("state", ""), -EPERM},
    {"w1", ASK("job-word", ", \"id\": 1, \"word\": \"cancel\""), -EPERM},
    {"w1", QUERY(""), -EPERM},
    {"box-0", SET("n1", "master-db"), 0},
    {"box-0", SET("n1", "db-last-committed"), 0},
    {"box-0", SET("n1", "standby"), -EPERM},
    {"box-0", SET("n1", "master-web"), -EPERM},
    {"box-0", SET("w1", "master-db"), -EPERM},
};

/* The container of box-0 runs on n1. */
static void
remote_configure(bool has_acls)
{
    const char *xml =
        config_make(has_acls, "<primitive id='w1' class='ocf' provider='pacemaker' type='remote'/>"
                              "<bundle id='box'><podman image='i'/><network control-port='3122'/>"
                              "<meta_attributes id='m'>"
                              "<nvpair id='t' name='container-attribute-target' value='host'/>"
                              "</meta_attributes>" DUMMY("db") "</bundle>");
    const struct mu_state_history started = {
        .node_id = 1,
        .op = {.resource = "box-podman-0", .name = "start"},
        .agent = {.class_name = "ocf", .provider = "heartbeat", .type = "podman"}};
    const struct mu_span span = {(const unsigned char *)xml, strlen(xml)};

    ck_assert_int_eq(mu_state_set_config(&state, span, &err), 0);
    (void)mu_state_add_node(&state, 1, "n1");
    (void)mu_state_add_node(&state, 2, "w1");
    mu_state_put_history(&state, &started)->exit_reason = "";
}

static int
remote_authorize(const char *node, bool is_root, const char *request)
{
    struct mu_api_credentials who;

    mu_credentials_make_remote(
        node, &(struct mu_api_frame){.is_root = is_root, .may_change = true, .user = "root"}, &who);
    ck_assert(!mu_authorize_is_job_owner(&who, &(struct mu_job){.user = "root"}));
    return authorize(&who, json_loads(request, 0, NULL));
}

START_TEST(a_remote_node_changes_only_its_own_status)
{
    remote_configure(_i % 2);
    ck_assert_int_eq(
        remote_authorize(remote_cases[_i / 2].asker, true, remote_cases[_i / 2].request),
        remote_cases[_i / 2].result);
    ck_assert_int_eq(remote_authorize("w1", false, ASK("status", "")), _i % 2 ? -EACCES : 0);
}
END_TEST

START_TEST(the_attributes_of_a_remote_node_are_bounded)
{
    static const char request[] =
        ASK("attribute", ", \"node\": \"w1\", \"name\": \"%d\", \"value\": \"%0*d\"");
    int count = 0;

    remote_configure(false);
    ck_assert_int_eq(remote_authorize("w1", true, mu_text_make(&arena, request, 0, 5000, 0)),
                     -E2BIG);
    while (count < 1000 &&
           remote_authorize("w1", true, mu_text_make(&arena, request, count, 1, 0)) == 0) {
        (void)mu_state_set_attribute(&state, mu_state_get_node(&state, 2), change.name, "0");
        count++;
    }
    ck_assert_int_eq(count, 512);
    ck_assert_int_eq(remote_authorize("w1", true, mu_text_make(&arena, request, 0, 1, 1)), 0);
}
END_TEST

START_TEST(a_change_names_the_remote_node_that_it_comes_from)
{
    remote_configure(false);
    ck_assert_int_eq(remote_authorize("box-0", true, SET("n1", "master-db")), 0);
    ck_assert_uint_eq(change.remote_id, mu_state_remote_id("box-0"));
}
END_TEST

START_TEST(only_reads_and_idempotent_changes_are_repeated)
{
    static const char *const repeated[] = {ASK("status", ""), SET("w1", "a"), SUBMIT, "nonsense"};
    static const char *const once[] = {ASK("fail", ""), ASK("cleanup", ""), ASK("refresh", "")};

    for (size_t i = 0; i < sizeof(repeated) / sizeof(repeated[0]); i++) {
        ck_assert(mu_request_kind_is_repeatable(mu_request_kind_parse(repeated[i])));
    }
    for (size_t i = 0; i < sizeof(once) / sizeof(once[0]); i++) {
        ck_assert(!mu_request_kind_is_repeatable(mu_request_kind_parse(once[i])));
    }
}
END_TEST

/* The node sends a change every 20 ms, and each discards the plan that is being computed. */
START_TEST(the_changes_of_a_remote_node_leave_time_for_plans)
{
    static const int64_t PLAN_MS[] = {100, 2000, INT32_MAX};
    static const uint64_t PLANS_MIN[] = {100, 20, 0};
    struct mu_remote_throttle pace = {0};
    int64_t changed_ms = 0;

    for (int64_t now_ms = 20; now_ms <= 60000; now_ms += 20) {
        if (state.is_plan_dropped && now_ms - changed_ms >= PLAN_MS[_i]) {
            state.is_plan_dropped = false;
            state.plan_number++;
        }
        if (mu_remote_throttle_admit_change(&pace, &state, (struct mu_instant){now_ms})) {
            state.is_plan_dropped = true;
            changed_ms = now_ms;
        }
        ck_assert_int_le(now_ms - changed_ms, MU_REMOTE_THROTTLE_WAIT_MS);
    }
    ck_assert_uint_ge(state.plan_number, PLANS_MIN[_i]);
}
END_TEST

/* The node has reported the schedule as active in both cases. */
START_TEST(a_remote_node_submits_no_job_of_a_schedule_that_is_banned_from_it)
{
    const char *xml = mu_text_make(
        &arena,
        "<configuration><crm_config/><nodes/><resources>"
        "<primitive id='w1' class='ocf' provider='pacemaker' type='remote'/>"
        "<primitive id='night' class='ocf' provider='muster' type='schedule'>"
        "<instance_attributes id='i'><nvpair id='a' name='when' value='daily'/>"
        "<nvpair id='b' name='command' value='true'/></instance_attributes></primitive>"
        "</resources><constraints><rsc_location id='l' rsc='night' node='w1' score='%s'/>"
        "</constraints></configuration>",
        _i ? "-INFINITY" : "0");
    const struct mu_state_history started = {
        .node_id = 2,
        .op = {.resource = "night", .name = "start"},
        .agent = {.class_name = "ocf", .provider = "muster", .type = "schedule"}};
    const struct mu_schedule_reader reader = {.arena = &arena, .err = &err};
    json_t *request = json_pack("{s:s, s:{s:s, s:i, s:i}}", "request", "job-submit", "job",
                                "series", "night", "uid", 0, "due_ms", 1000);
    const struct mu_span span = {(const unsigned char *)xml, strlen(xml)};
    struct mu_api_credentials who;
    struct mu_job_entry entry;
    int rc;

    ck_assert_int_eq(mu_state_set_config(&state, span, &err), 0);
    (void)mu_state_add_node(&state, 2, "w1");
    mu_state_put_history(&state, &started)->exit_reason = "";
    mu_credentials_make_remote("w1", &(struct mu_api_frame){.is_root = true, .user = "root"}, &who);
    rc = mu_schedule_remote_read_request(&reader, &state, &who, request, &entry);
    ck_assert_msg(rc == (_i ? -EPERM : 0), "%d: %s", rc, err.text);
    json_decref(request);
}
END_TEST

#define EVERYTHING \
    "read_all fence_check jobs configuration rollback new_resource constraints options " \
    "maintenance resource start move cleanup resource_maintenance node standby " \
    "node_maintenance fence job_preview "

static const struct {
    const struct mu_api_credentials *who;
    bool has_acls;
    const char *granted;
} grants[] = {
    {&root, true, EVERYTHING},
    {&admin, true, EVERYTHING},
    {&webmaster, false, EVERYTHING},
    {&viewer, false, "read_all "},
    {&viewer, true, "read_all job_preview "}, /* Its role is "all". */
    {&auditor, true, "read_all fence_check "},
    {&webmaster, true, "configuration resource start resource_maintenance "},
    {&operator_user, true, "configuration start move cleanup standby fence "},
    {&roleless, true, ""},
};

START_TEST(permissions_predict_the_authorization)
{
    const struct mu_api_credentials *who = grants[_i].who;
    struct mu_authorize_client client;
    const char *granted = "";
    const char *key;
    json_t *value;
    json_t *list;

    configure(grants[_i].has_acls);
    client = mu_authorize_client(&cache, &state, who, 1000);
    list = mu_permissions_list(&client, &arena);
    json_object_foreach(list, key, value)
    {
        /* "db" is hidden from the restricted users, so "web" is all that they see. */
        ck_assert(json_is_boolean(value));
        granted = json_is_true(value) ? mu_text_make(&arena, "%s%s ", granted, key) : granted;
    }
    ck_assert_str_eq(granted, grants[_i].granted);
    ck_assert_int_eq(json_is_true(json_object_get(list, "fence")),
                     authorize(who, json_loads(FENCE, 0, NULL)) == 0);
    ck_assert_int_eq(
        json_is_true(json_object_get(list, "cleanup")),
        authorize(who, json_loads(ASK("cleanup", ", \"resource\": \"web\""), 0, NULL)) == 0);
    json_decref(list);
}
END_TEST

static int
attribute_try(const char *node, const char *name, const char *value)
{
    change = (struct mu_request){
        .type = MU_REQUEST_ATTRIBUTE, .node = node, .name = name, .value = value};
    return mu_request_cost_check_attribute(&state, &change, &err);
}

START_TEST(transient_attributes_are_bounded)
{
    const char *large = mu_text_make(&arena, "%0*d", 256 << 10, 0);
    struct mu_state_node *node;

    remote_configure(false);
    node = mu_state_get_node(&state, 2);
    for (int i = 0; i < 33; i++) {
        const char *name = mu_text_make(&arena, "a%d", i);

        ck_assert_int_eq(attribute_try("n1", name, large), i < 32 ? 0 : -ENOSPC);
        (void)mu_state_set_attribute(&state, node, name, large);
    }
    ck_assert_int_eq(attribute_try("w1", "a0", large), 0);
    ck_assert_int_eq(attribute_try("w1", "a0", NULL), 0);
    ck_assert_int_eq(attribute_try("w1", "pingd", "1000"), 0);
    node->attributes_count = 16384;
    node->attributes = mu_arena_new(&arena, struct mu_pair, node->attributes_count);
    for (uint32_t i = 0; i < node->attributes_count; i++) {
        node->attributes[i] = (struct mu_pair){mu_text_make(&arena, "a%05u", i), "1"};
    }
    ck_assert_int_eq(attribute_try("w1", "new", "1"), -ENOSPC);
    ck_assert_int_eq(attribute_try("w1", "a00007", "1000"), 0);
    ck_assert_int_eq(attribute_try("w1", "master-db", "5"), 0);
    ck_assert_int_eq(attribute_try("n1", "new", "1"), 0);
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
    tcase_add_loop_test(tcase, permissions_predict_the_authorization, 0,
                        (int)(sizeof(grants) / sizeof(grants[0])));
    tcase_add_test(tcase, hidden_objects_survive_a_change);
    tcase_add_test(tcase, many_secrets_do_not_multiply_the_cost_of_a_change);
    tcase_add_loop_test(tcase, a_correct_secret_is_refused_like_a_wrong_one, 0, 2);
    tcase_add_test(tcase, a_change_outside_the_role_is_denied);
    tcase_add_test(tcase, a_reader_cannot_get_the_raw_state);
    tcase_add_test(tcase, jobs_belong_to_their_owner_and_root);
    tcase_add_test(tcase, groups_grant_rights);
    tcase_add_loop_test(tcase, a_remote_node_changes_only_its_own_status, 0,
                        (int)(2 * sizeof(remote_cases) / sizeof(remote_cases[0])));
    tcase_add_test(tcase, the_attributes_of_a_remote_node_are_bounded);
    tcase_add_test(tcase, a_change_names_the_remote_node_that_it_comes_from);
    tcase_add_test(tcase, only_reads_and_idempotent_changes_are_repeated);
    tcase_add_loop_test(tcase, the_changes_of_a_remote_node_leave_time_for_plans, 0, 3);
    tcase_add_loop_test(tcase, a_remote_node_submits_no_job_of_a_schedule_that_is_banned_from_it, 0,
                        2);
    tcase_add_test(tcase, transient_attributes_are_bounded);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
