/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Expensive requests run in workers, and the shortcuts for ACLs change no result.
 * Permissions hold on the whole way from a request to its response. */

#include <check.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api/recorded.h"
#include "daemon/api/api_private.h"
#include "model/cib_status.h"
#include "node/core_private.h"
#include "replica/apply.h"
#include "show/acl_history.h"
#include "sys/loop.h"

#define ASK(name, fields) "{\"request\": \"" name "\"" fields "}"
#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))
#define RULE(id, kind, selector) "<acl_permission id='" id "' kind='" kind "' " selector "/>"
#define XPATH(id, kind, path) RULE(id, kind, "xpath=\"" path "\"")
#define READ_ALL XPATH("all", "read", "/cib")
#define WRITE_ALL XPATH("all", "write", "/cib")
#define HIDE_R2 RULE("p", "deny", "reference='r2'")
#define SECRET \
    "<instance_attributes id='i'><nvpair id='s' name='passwd' value='swordfish'/>" \
    "</instance_attributes>"
#define CLEANUP ASK("cleanup", ", \"resource\": \"r1\", \"node\": \"n4\"")

enum { NODES = 16, RESOURCES = 20 };

static const struct mu_api_credentials root = {.user = "root", .may_change = true};
static const struct mu_api_credentials olga = {.uid = 1, .user = "olga", .may_change = true};
/* Has the same role, and a rule that matches nothing but needs the whole status. */
static const struct mu_api_credentials twin = {.uid = 2, .user = "twin", .may_change = true};

static struct mu_arena arena;
static struct mu_core *core;
static struct mu_loop *loop;
static struct mu_api *api;
static struct mu_api *direct; /* Has no workers. */
static struct mu_text_buffer output;
static unsigned awaited;
static bool was_mapped;
static uint64_t last_client;

static void
on_output(void *context, uint64_t client, const char *json, size_t size)
{
    (void)context;
    (void)client;
    mu_text_buffer_append(&output, json, size);
    if (awaited > 0 && --awaited == 0) {
        mu_loop_stop(loop);
    }
}

static void
on_response(void *context, uint64_t client, struct mu_mapping_text json)
{
    was_mapped = json.mapping != NULL;
    on_output(context, client, json.data, json.size);
}

static char *
on_host_info(void *context)
{
    (void)context;
    return strdup(mu_api_worker_is_available(api) ? "daemon" : "worker");
}

static void
on_node_reply(void *context, const struct mu_effect_node_query *query, const char *text)
{
    text = mu_text_make(&arena, "%s %d %s;", query->node, (int)query->request, text);
    on_output(context, 0, text, strlen(text));
}

static uint64_t
on_submit(void *context, const struct mu_request *change)
{
    const char *text = mu_text_make(&arena, "submitted %s %s %zu", change->node ? change->node : "",
                                    change->resource ? change->resource : "", change->xml.size);

    on_output(context, change->client, text, strlen(text));
    return change->client;
}

/* Stands for work that crashes, times out, or (without a number) never ends. */
static char *
on_replay(void *context, const struct mu_recorded_query *query)
{
    (void)context;
    (void)raise((int)strtol(query->name, NULL, 10));
    (void)pause();
    return NULL;
}

/* The daemon arms a timer here, which a worker does not have. */
static void
on_refresh(void *context, bool is_worker)
{
    (void)context;
    if (is_worker == mu_api_worker_is_available(api)) {
        abort();
    }
}

static const struct mu_core *
on_core(void *context)
{
    return context;
}

static int64_t
on_clock(void *context)
{
    return context ? 1700000000000 : 0;
}

static const char *
on_trouble(void *context)
{
    return context ? NULL : "no core";
}

static void
configure_with(const char *rules, const char *constraints)
{
    struct mu_errbuf err = {.text = ""};
    struct mu_text_buffer xml;

    mu_text_buffer_init(&xml, &arena);
    mu_text_buffer_add(&xml, "<configuration><crm_config><cluster_property_set id='o'>"
                             "<nvpair id='e' name='enable-acl' value='true'/>"
                             "<nvpair id='m' name='maintenance-mode' value='true'/>"
                             "</cluster_property_set></crm_config><nodes/><resources>");
    for (int i = 0; i < RESOURCES; i++) {
        mu_text_buffer_add(&xml,
                           "<primitive id='r%d' class='ocf' provider='a' type='b'>%s</primitive>",
                           i, i == 6 ? SECRET : "");
    }
    mu_text_buffer_add(&xml,
                       "</resources><constraints>%s</constraints>"
                       "<acls><acl_role id='role'>%s</acl_role>"
                       "<acl_role id='whole'>%s</acl_role>"
                       "<acl_target id='olga'><role id='role'/></acl_target>"
                       "<acl_group id='staff'><role id='role'/></acl_group>"
                       "<acl_target id='twin'><role id='role'/><role id='whole'/></acl_target>"
                       "</acls></configuration>",
                       constraints, rules, XPATH("none", "read", "/cib[2]"));
    ck_assert_msg(mu_state_set_config(&core->state,
                                      (struct mu_span){(const unsigned char *)xml.data, xml.length},
                                      &err) == 0,
                  "%s", err.text);
    core->state.position++;
    core->state.config_index++;
}

static void
configure(const char *rules)
{
    configure_with(rules, "");
}

static void
node_add(uint32_t id)
{
    mu_state_add_node(&core->state, id, mu_text_make(&arena, "n%u", id))->state =
        MU_NODE_STATE_ACTIVE;
    for (int i = 0; i < RESOURCES + (id == 9); i++) {
        struct mu_state_history *row = mu_state_put_history(
            &core->state, &(struct mu_state_history){
                              .node_id = id,
                              .op = {.resource = mu_text_make(&arena, "r%d", i), .name = "monitor"},
                              .agent = {.class_name = "ocf", .provider = "a", .type = "b"}});

        row->rc = id == 5 ? 0 : 7;
        row->exit_reason = id == 7 && i == 3 ? "password=hunter2 was refused" : "";
    }
}

static void
setup(void)
{
    struct mu_api_host host = {.respond = on_response,
                               .notify = on_output,
                               .submit = on_submit,
                               .replay = on_replay,
                               .core = on_core,
                               .wall_ms = on_clock,
                               .trouble = on_trouble,
                               .host_info = on_host_info,
                               .node_reply = on_node_reply};

    mu_arena_init(&arena, 1 << 28);
    host.context = core = mu_core_new();
    direct = mu_api_new(&host);
    host.loop = loop = mu_loop_new();
    api = mu_api_new(&host);
    for (uint32_t id = 1; id <= NODES; id++) {
        node_add(id);
    }
    configure(WRITE_ALL HIDE_R2);
}

static void
teardown(void)
{
    mu_api_free(api);
    mu_api_free(direct);
    mu_loop_free(loop);
    mu_core_free(core);
    mu_arena_done(&arena);
}

/* Returns the immediate output for a new client, or null. */
static const char *
ask(struct mu_api *to, const struct mu_api_credentials *who, const char *request)
{
    mu_text_buffer_init(&output, &arena);
    mu_api_request(to, ++last_client, who, request, strlen(request));
    return output.data;
}

static const char *
await(unsigned count)
{
    ck_assert_ptr_null(output.data);
    awaited = count;
    mu_loop_run(loop);
    return output.data;
}

static const char *
ask_worker(const struct mu_api_credentials *who, const char *request)
{
    (void)ask(api, who, request);
    return await(1);
}

static const struct {
    const struct mu_api_credentials *who;
    const char *request;
} expensive[] = {
    {&root, ASK("status", "")},
    {&root, ASK("cib", "")},
    {&root, ASK("plan", "")},
    {&root, ASK("history", "")},
    {&olga, ASK("status", "")},
    {&olga, ASK("cib", "")},
    {&twin, ASK("nodes", "")},
    {&olga, ASK("state", "")},
    {&twin, ASK("events", "")},
    {&olga, ASK("permissions", "")},
    {&olga, ASK("cleanup", ", \"resource\": \"r1\", \"node\": \"n4\"")},
    {&olga, ASK("cleanup", ", \"resource\": \"r2\", \"node\": \"n4\"")},
};

START_TEST(a_worker_answers_as_the_daemon_would)
{
    const char *expected = ask(direct, expensive[_i].who, expensive[_i].request);

    ck_assert_int_eq(strcmp(ask_worker(expensive[_i].who, expensive[_i].request), expected), 0);
    ck_assert(!api->has_plan);
    ck_assert_uint_eq(api->subscribers_count, direct->subscribers_count);
    ck_assert_uint_eq(api->waiters_count, direct->waiters_count);
    ck_assert_uint_eq(api->counts.rows_count, direct->counts.rows_count);
    ck_assert_uint_eq(api->origins.count, direct->origins.count);
    for (uint32_t i = 0; i < api->origins.count; i++) {
        ck_assert_str_eq(api->origins.items[i].key, direct->origins.items[i].key);
    }
}
END_TEST

START_TEST(only_a_small_request_is_parsed_in_the_daemon)
{
    ck_assert_ptr_nonnull(ask(api, &olga, ASK("version", "")));
    ck_assert_ptr_nonnull(
        strstr(ask_worker(&root, mu_text_make(&arena, ASK("version", "%99999s"), "")), "musterd"));
}
END_TEST

START_TEST(only_a_small_role_is_evaluated_in_the_daemon)
{
    const char *expected = ask(direct, &olga, ASK("nodes", ""));
    struct mu_text_buffer rules;

    ck_assert_int_eq(strcmp(ask(api, &olga, ASK("nodes", "")), expected), 0);
    mu_text_buffer_init(&rules, &arena);
    for (int i = 0; i < 1000; i++) {
        mu_text_buffer_add(&rules, XPATH("p%d", "read", "/cib"), i);
    }
    configure(rules.data);
    ck_assert_ptr_nonnull(strstr(ask_worker(&olga, ASK("nodes", "")), "\"n1\""));
}
END_TEST

START_TEST(a_large_invalid_change_does_not_reach_the_cluster)
{
    const char *xml =
        mu_text_make(&arena, ASK("config", ", \"xml\": \"<configuration>%200000s\""), "");
    const char *name = mu_text_make(&arena, ASK("cleanup", ", \"resource\": \"%300000s\""), "");

    ck_assert_ptr_nonnull(strstr(ask_worker(&root, xml), "\"error\""));
    ck_assert_ptr_nonnull(strstr(ask_worker(&root, name), "at most"));
    name = mu_text_make(&arena, ASK("survey", ", \"name\": \"drill-results [%300000s]\""), "");
    ck_assert_ptr_nonnull(strstr(ask_worker(&root, name), "at most"));
}
END_TEST

START_TEST(a_long_message_or_query_is_accepted)
{
    const char *message = mu_text_make(&arena, ASK("cleanup", ", \"message\": \"%300000s\""), "");
    const char *query =
        mu_text_make(&arena, ASK("survey", ", \"name\": \"drill-results {%300000s}\""), "");

    ck_assert_ptr_nonnull(strstr(ask_worker(&root, message), "submitted"));
    ck_assert_ptr_nonnull(strstr(ask_worker(&root, query), "submitted"));
}
END_TEST

START_TEST(a_cached_status_is_for_one_user_and_one_state)
{
    const struct mu_api_credentials other = {.uid = 3, .user = "other", .may_change = true};
    const char *first = ask_worker(&olga, ASK("status", ""));

    ck_assert_ptr_null(strstr(first, "\"r2\""));
    ck_assert_int_eq(strcmp(ask(api, &olga, ASK("status", "")), first), 0);
    ck_assert_ptr_nonnull(strstr(ask(api, &root, ASK("status", "")), "\"r2\""));
    ck_assert_ptr_nonnull(strstr(ask_worker(&other, ASK("status", "")), "permission denied"));
    configure(HIDE_R2);
    ck_assert_ptr_nonnull(strstr(ask_worker(&olga, ASK("status", "")), "permission denied"));
}
END_TEST

START_TEST(events_are_filtered_in_order)
{
    (void)ask_worker(&twin, ASK("events", ""));
    mu_text_buffer_init(&output, &arena);
    for (int i = 1; i <= 3; i++) {
        const char *event = mu_text_make(&arena, "{\"id\":\"r%d\"}", i);

        mu_api_access_send_event(api, last_client, event, strlen(event));
    }
    ck_assert_str_eq(await(2), "{\"id\":\"r1\"}{\"id\":\"r3\"}");
}
END_TEST

static const char *
replay_make(int signal_number)
{
    return mu_text_make(&arena,
                        ASK("recorded", ", \"at\": \"2026-01-01T00:00:00Z\", \"name\": \"%d\""),
                        signal_number);
}

START_TEST(a_failed_worker_is_reported)
{
    ck_assert_ptr_nonnull(strstr(ask_worker(&root, replay_make(SIGKILL)), "failed"));
    ck_assert_ptr_nonnull(strstr(ask_worker(&root, replay_make(SIGALRM)), "timed out"));
}
END_TEST

START_TEST(a_busy_user_delays_no_other)
{
    uint64_t first = last_client + 1;

    configure(READ_ALL);
    for (int i = 0; i < 20; i++) {
        (void)ask(api, &twin, replay_make(0));
    }
    (void)ask(api, &twin, ASK("events", ""));
    ck_assert_ptr_nonnull(strstr(ask_worker(&root, ASK("status", "")), "\"r2\""));
    ck_assert_ptr_nonnull(strstr(ask_worker(&olga, ASK("status", "")), "\"r2\""));
    mu_text_buffer_init(&output, &arena);
    for (uint64_t client = first; client < first + 20; client++) {
        mu_api_client_gone(api, client);
    }
    ck_assert_ptr_nonnull(strstr(await(1), "subscribed"));
}
END_TEST

START_TEST(two_busy_users_delay_no_third)
{
    const struct mu_api_credentials third = {.uid = 3, .user = "third", .groups = "staff\n"};

    configure(READ_ALL);
    for (int i = 0; i < 8; i++) {
        (void)ask(api, i % 2 ? &twin : &olga, replay_make(0));
    }
    ck_assert_ptr_nonnull(strstr(ask_worker(&third, ASK("status", "")), "\"r2\""));
}
END_TEST

START_TEST(a_change_is_authorized_again_under_a_new_configuration)
{
    (void)ask(api, &twin, CLEANUP);
    configure(WRITE_ALL);
    ck_assert_str_eq(await(1), "submitted n4 r1 0");
    (void)ask(api, &twin, CLEANUP);
    configure(READ_ALL);
    ck_assert_ptr_nonnull(strstr(await(1), "permission denied"));
}
END_TEST

START_TEST(changes_outlast_their_clients_in_order)
{
    for (int i = 1; i <= 4; i++) {
        char groups[] = "staff\n";
        const struct mu_api_credentials who = {
            .uid = 3, .user = "third", .may_change = true, .groups = groups};

        (void)ask(api, &who, mu_text_make(&arena, ASK("cleanup", ", \"node\": \"n%d\""), i));
        mu_api_client_gone(api, last_client);
        explicit_bzero(groups, sizeof(groups));
    }
    ck_assert_str_eq(await(4), "submitted n1  0submitted n2  0submitted n3  0submitted n4  0");
    ck_assert_ptr_null(mu_api_access_find_credentials(api->access, last_client));
    ck_assert_uint_eq(api->waiters_count, 0);
}
END_TEST

START_TEST(a_response_follows_earlier_events)
{
    const char *version = ASK("version", "");

    (void)ask_worker(&twin, ASK("events", ""));
    mu_text_buffer_init(&output, &arena);
    mu_api_access_send_event(api, last_client, "[1]", 3);
    mu_api_access_respond_unfiltered(api, last_client, json_true());
    mu_api_request(api, last_client, &twin, version, strlen(version));
    ck_assert_ptr_nonnull(strstr(await(3), "[1]{\"result\":true}{\"result\":{\"program\""));
}
END_TEST

static unsigned forks_count;

static void
fork_count(void)
{
    forks_count++;
}

START_TEST(waiting_requests_share_one_response_without_a_copy)
{
    ck_assert_int_eq(pthread_atfork(fork_count, NULL, NULL), 0);
    for (int i = 0; i < 20; i++) {
        (void)ask(api, &olga, ASK("cib", ""));
    }
    ck_assert_ptr_null(strstr(await(20), "id=\\\"r2\\\""));
    ck_assert_uint_le(forks_count, 3);
    ck_assert(was_mapped);
    ck_assert_ptr_null(strstr(ask_worker(&olga, ASK("status", "")), "<cib"));
    ck_assert_ptr_nonnull(strstr(ask_worker(&root, ASK("cib", "")), "id=\\\"r2\\\""));
    configure(HIDE_R2);
    ck_assert_ptr_nonnull(strstr(ask_worker(&olga, ASK("cib", "")), "permission denied"));
}
END_TEST

START_TEST(a_worker_examines_the_host)
{
    mu_text_buffer_init(&output, &arena);
    mu_api_query_host(api, &(struct mu_effect_node_query){.node = "n1", .request = 7});
    mu_api_query_host(api, &(struct mu_effect_node_query){.node = "n2", .request = 8});
    ck_assert_str_eq(await(2), "n1 7 worker;n2 8 worker;");
}
END_TEST

static const struct {
    const char *rules;
    bool is_abridged;
} roles[] = {
    {READ_ALL XPATH("p", "write", "//primitive[@id='r1']/meta_attributes"), true},
    {WRITE_ALL HIDE_R2, true},
    {READ_ALL XPATH("p", "write", "//*[@id='r2']"), true},
    {READ_ALL XPATH("p", "write", "//node_state[@uname='n1']"), true},
    {WRITE_ALL XPATH("p", "deny", "//node_state[@uname='n4']//lrm_resource[@id='r2']"), true},
    {WRITE_ALL RULE("p", "deny", "reference='1'"), true},
    {XPATH("p", "read", "/cib/configuration"), true},
    {XPATH("p", "read", "//lrm"), true},
    {READ_ALL XPATH("p", "deny", "//primitive[@id='r2']"), true},
    {READ_ALL XPATH("p", "deny", "//lrm_resource[@id='r4']/*"), true},
    {READ_ALL XPATH("p", "deny", "//node_state[@uname='n8']"), true},
    {RULE("p", "read", "reference='r5'"), true},
    {READ_ALL XPATH("p", "deny", "//lrm_rsc_op[@rc-code='0']"), false},
    {READ_ALL XPATH("p", "deny", "//node_state[4]//lrm_resource"), false},
    {READ_ALL RULE("p", "deny", "object-type='lrm_rsc_op' attribute='exit-reason'"), false},
};

/* Returns all that 'view' says about the elements of 'whole'. */
static const char *
view_describe(const struct mu_acl_view *view, const struct mu_doc_element *whole)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &arena);
    mu_text_buffer_add(&text, "%d%d%d%d %zu ", view->is_open, view->is_all_hidden, view->is_writer,
                       view->is_status_hidden, (size_t)view->secrets.count);
    for (const struct mu_doc_element *one = whole; one; one = mu_doc_walk(one, whole)) {
        const char *id = mu_doc_get(one, "id") ? mu_doc_get(one, "id") : "";

        mu_text_buffer_add(&text, "%d%d", mu_index_find(&view->hidden, id) == MU_INDEX_NONE,
                           mu_index_find(&view->visible, id) == MU_INDEX_NONE);
    }
    return text.data;
}

START_TEST(an_abridged_status_gives_the_same_access)
{
    const char *cleanup = ASK("cleanup", ", \"resource\": \"r2\", \"node\": \"n4\"");
    const struct mu_acl_view *part;
    const struct mu_acl_view *whole;
    const char *expected;

    configure(roles[_i].rules);
    part = mu_api_access_get_permissions(api, &olga).view;
    whole = mu_api_access_get_permissions(direct, &twin).view;
    expected = view_describe(whole, mu_doc_root(whole->cib));
    ck_assert_str_eq(view_describe(part, mu_doc_root(whole->cib)), expected);
    ck_assert(roles[_i].is_abridged ==
              (strlen(view_describe(part, mu_doc_root(part->cib))) < strlen(expected) / 2));
    expected = ask(direct, &twin, ASK("permissions", ""));
    ck_assert_str_eq(ask(direct, &olga, ASK("permissions", "")), expected);
    expected = ask(direct, &twin, cleanup);
    ck_assert(!strstr(ask(direct, &olga, cleanup), "submitted") == !strstr(expected, "submitted"));
}
END_TEST

START_TEST(folded_histories_give_the_same_cib)
{
    const char *request = _i % 2 ? ASK("cib", "") : ASK("cib", ", \"status\": false");
    const char *whole;
    char *expected;

    configure(roles[_i / 2].rules);
    whole = ask(direct, &root, request);
    expected = mu_acl_view_filter(mu_api_access_get_permissions(direct, &twin).view, whole,
                                  strlen(whole), false);
    ck_assert_int_eq(strcmp(ask(direct, &olga, request), expected), 0);
    free(expected);
}
END_TEST

START_TEST(most_histories_bypass_the_filter)
{
    const struct mu_acl_view *view = mu_api_access_get_permissions(direct, &olga).view;
    struct mu_span xml = {0};

    json_decref(mu_show_cib_apart(mu_api_sight_look(direct), true, &arena, &xml));
    ck_assert_uint_lt(mu_acl_history_replace_with_placeholders(&arena, view, xml).folded.size,
                      xml.size / 4);
}
END_TEST

static void
assert_contains(const char *text, const char *part)
{
    ck_assert_msg(text && strstr(text, part), "no %s in: %.500s", part, text ? text : "");
}

START_TEST(the_host_knows_that_a_worker_refreshes_the_verdict)
{
    api->host.outlook_refresh = on_refresh;
    core->phase = MU_CORE_ACTIVE;
    core->state.is_plan_dropped = false;
    core->state.plan_version = core->state.version;
    ck_assert(mu_core_is_idle(core));
    assert_contains(ask_worker(&root, ASK("status", "")), "\"r2\"");
}
END_TEST

START_TEST(a_worker_lists_the_writers_of_a_large_configuration)
{
    struct mu_text_buffer rules;

    assert_contains(ask(api, &root, ASK("writers", "")), "\"result\"");
    mu_text_buffer_init(&rules, &arena);
    for (int i = 0; i < 3000; i++) {
        mu_text_buffer_add(&rules, XPATH("p%d", "read", "/cib"), i);
    }
    configure(rules.data);
    assert_contains(ask_worker(&root, ASK("writers", "")), "\"result\"");
}
END_TEST

START_TEST(permissions_exist_before_the_first_configuration)
{
    const struct mu_api_credentials viewer = {.uid = 3, .user = "viewer"};
    struct mu_core *empty = mu_core_new();

    direct->host.context = empty;
    assert_contains(ask(direct, &olga, ASK("permissions", "")), "\"new_resource\":true");
    assert_contains(ask(direct, &viewer, ASK("permissions", "")), "\"new_resource\":false");
    direct->host.context = core;
    mu_core_free(empty);
}
END_TEST

/* Job 1 belongs to root, and waits for resource r2. */
static void
job_add(void)
{
    static struct mu_job job = {.id = 1,
                                .name = "dump",
                                .user = "root",
                                .queue = "",
                                .node = "",
                                .resource = "r2",
                                .series = "",
                                .parts = 1,
                                .next = 1};

    core->phase = MU_CORE_ACTIVE;
    core->state.jobs = (struct mu_jobs){.jobs = &job, .jobs_count = 1, .next_job = 2};
}

static const char *const job_requests[] = {"\"jobs\"", "\"job-wait\"", "\"job-output\"",
                                           "\"job-word\", \"word\": \"cancel\""};

START_TEST(a_hidden_job_is_like_a_missing_one)
{
    const char *answers[2];

    job_add();
    for (int i = 0; i < 2; i++) {
        answers[i] =
            ask(direct, &olga,
                mu_text_make(&arena, "{\"request\": %s, \"id\": %d}", job_requests[_i], i + 1));
        assert_contains(answers[i], "not found");
    }
    ck_assert_str_eq(answers[0], answers[1]);
}
END_TEST

START_TEST(a_remote_node_is_referred_to_a_member)
{
    const char *request = ASK("job-output", ", \"id\": 1");
    struct mu_api_credentials remote;

    mu_credentials_make_remote(
        "w1", &(struct mu_api_frame){.is_root = true, .may_change = true, .user = "root"}, &remote);
    configure(WRITE_ALL);
    job_add();
    assert_contains(ask(direct, &olga, request), "owner and root");
    assert_contains(ask(direct, &remote, request), "on a cluster member");
    assert_contains(ask(direct, &remote, ASK("config", ", \"xml\": \"<configuration/>\"")),
                    "muster node status-attr");
}
END_TEST

static void
set_attribute(const char *user, const char *name, const char *value, int64_t delay_ms)
{
    struct mu_apply apply = {.state = &core->state, .scratch = &arena};

    mu_apply_request(&apply, &(struct mu_body_request){.request = ++core->state.position,
                                                       .type = MU_REQUEST_ATTRIBUTE,
                                                       .user = user,
                                                       .message = "",
                                                       .resource = "",
                                                       .node = "n1",
                                                       .name = name,
                                                       .value = value,
                                                       .has_value = true,
                                                       .delay_ms = delay_ms});
}

START_TEST(an_attribute_does_not_confirm_a_guess)
{
    static const char *const requests[] = {ASK("cib", ""), ASK("nodes", "")};

    configure(READ_ALL);
    set_attribute("root", "note", "login with swordfish failed", 0);
    set_attribute("twin", "message", "is it swordfish", 0);
    set_attribute("twin", "message", "or swordfish later", 5000);
    set_attribute("twin", "note", "a value that waits", 5000);
    set_attribute("twin", "kind", "job", 0);
    assert_contains(ask(direct, &olga, requests[_i]), "is it swordfish");
    assert_contains(output.data, "login with [removed] failed");
    ck_assert_ptr_null(strstr(output.data, "[removed] later"));
}
END_TEST

static const struct {
    const char *json;
    bool is_masked;
} quotations[] = {
    {"{\"by\":\"twin\",\"message\":\"swordfish\"}", true},
    {"{\"by\":\"olga\",\"message\":\"swordfish\",\"program\":\"a swordfish\"}", false},
    {"{\"by\":\"root\",\"message\":\"no-swordfish\"}", true},
    {"{\"kind\":\"configuration\",\"by\":\"olga\",\"text\":\"swordfish\"}", false},
    {"{\"kind\":\"configuration\",\"text\":\"swordfish\"}", true},
    {"{\"kind\":\"job\",\"text\":\"job 1 (swordfish) failed\"}", false},
    {"{\"code\":\"job\",\"text\":\"job 1 (swordfish) was lost\"}", false},
    {"{\"parts\":{},\"user\":\"twin\",\"command\":[\"/swordfish\"]}", false},
    {"{\"parts\":{},\"user\":\"root\",\"folder\":\"/swordfish\"}", true},
    {"{\"reason\":\"banned by no-swordfish\"}", false},
    {"{\"by\":\"n1\",\"reason\":\"swordfish was refused\"}", true},
    {"{\"chain\":\"o1\",\"operation\":{\"reason\":\"no-swordfish\"}}", true},
};

START_TEST(the_author_of_a_text_decides_whether_it_is_masked)
{
    const char *json = quotations[_i].json;
    struct mu_acl_view view = {0};
    char *seen;

    configure_with(READ_ALL, "<rsc_location id='no-swordfish' rsc='r1' node='n1' score='-1'/>");
    mu_acl_view_init(&view);
    (void)mu_acl_view_make(&view, &core->state, &(struct mu_acl_user){"olga", ""}, false, 0);
    seen = mu_acl_view_filter(&view, json, strlen(json), false);
    ck_assert_ptr_null(strstr(seen, quotations[_i].is_masked ? "swordfish" : "[removed]"));
    free(seen);
    mu_acl_view_done(&view);
}
END_TEST

START_TEST(a_secret_that_an_attribute_quotes_is_masked)
{
    (void)mu_state_set_attribute(&core->state, mu_state_get_node(&core->state, 1), "note",
                                 "login with swordfish failed");
    configure(READ_ALL);
    assert_contains(ask(direct, &root, ASK("cib", "")), "login with swordfish failed");
    assert_contains(ask(direct, &olga, ASK("cib", "")), "login with [removed] failed");
    ck_assert(!strstr(output.data, "swordfish") && !strstr(output.data, "hunter2"));
}
END_TEST

START_TEST(a_resource_on_a_hidden_node_does_not_appear_stopped)
{
    assert_contains(ask(direct, &olga, ASK("cib", "")), "\"status_hidden\":false");
    configure(XPATH("p", "read", "//resources"));
    assert_contains(ask(direct, &olga, ASK("cib", "")), "\"status_hidden\":true");
    assert_contains(ask(direct, &olga, ASK("status", "")), "\"nodes\":[\"(hidden)\"]");
    assert_contains(output.data, "\"nodes_hidden\":true");
}
END_TEST

/* A plan that is made from the CIB would fence it. */
START_TEST(a_node_outside_corosync_has_no_status_in_the_cib)
{
    static const char config[] =
        "<configuration><crm_config/><nodes><node id='99' uname='former'/></nodes>"
        "<resources/><constraints/></configuration>";
    struct mu_span xml = {(const unsigned char *)config, strlen(config)};
    struct mu_snapshot *snapshot = NULL;

    ck_assert_int_eq(mu_state_set_config(&core->state, xml, NULL), 0);
    json_decref(mu_show_cib_apart(mu_api_sight_look(direct), true, &arena, &xml));
    ck_assert_int_eq(mu_cib_status_read_cib(&arena, xml, 0, MU_CONFIG_STRICT, &snapshot, NULL), 0);
    ck_assert_uint_eq(snapshot->status->nodes_count, NODES);
}
END_TEST

START_TEST(a_role_does_not_permit_jobs_to_a_read_only_user)
{
    const struct mu_api_credentials viewer = {.uid = 3, .user = "viewer", .groups = "staff\n"};
    const char *submit = ASK("authorize", ", \"change\": " ASK("job-submit", ", \"job\": {}"));

    configure(WRITE_ALL);
    assert_contains(ask(direct, &olga, submit), "permitted");
    assert_contains(ask(direct, &viewer, submit), "permission denied");
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("api_cost");
    TCase *tcase = tcase_create("api_cost");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, a_worker_answers_as_the_daemon_would, 0, COUNT(expensive));
    tcase_add_test(tcase, only_a_small_request_is_parsed_in_the_daemon);
    tcase_add_test(tcase, only_a_small_role_is_evaluated_in_the_daemon);
    tcase_add_test(tcase, a_large_invalid_change_does_not_reach_the_cluster);
    tcase_add_test(tcase, a_cached_status_is_for_one_user_and_one_state);
    tcase_add_test(tcase, events_are_filtered_in_order);
    tcase_add_test(tcase, a_failed_worker_is_reported);
    tcase_add_test(tcase, a_busy_user_delays_no_other);
    tcase_add_loop_test(tcase, an_abridged_status_gives_the_same_access, 0, COUNT(roles));
    tcase_add_test(tcase, two_busy_users_delay_no_third);
    tcase_add_test(tcase, a_change_is_authorized_again_under_a_new_configuration);
    tcase_add_test(tcase, changes_outlast_their_clients_in_order);
    tcase_add_test(tcase, a_response_follows_earlier_events);
    tcase_add_test(tcase, waiting_requests_share_one_response_without_a_copy);
    tcase_add_test(tcase, a_worker_examines_the_host);
    tcase_add_test(tcase, most_histories_bypass_the_filter);
    tcase_add_loop_test(tcase, folded_histories_give_the_same_cib, 0, 2 * COUNT(roles));
    tcase_add_test(tcase, a_long_message_or_query_is_accepted);
    tcase_add_test(tcase, the_host_knows_that_a_worker_refreshes_the_verdict);
    tcase_add_test(tcase, a_worker_lists_the_writers_of_a_large_configuration);
    tcase_add_test(tcase, permissions_exist_before_the_first_configuration);
    tcase_add_loop_test(tcase, a_hidden_job_is_like_a_missing_one, 0, COUNT(job_requests));
    tcase_add_test(tcase, a_remote_node_is_referred_to_a_member);
    tcase_add_loop_test(tcase, an_attribute_does_not_confirm_a_guess, 0, 2);
    tcase_add_loop_test(tcase, the_author_of_a_text_decides_whether_it_is_masked, 0,
                        COUNT(quotations));
    tcase_add_test(tcase, a_secret_that_an_attribute_quotes_is_masked);
    tcase_add_test(tcase, a_resource_on_a_hidden_node_does_not_appear_stopped);
    tcase_add_test(tcase, a_node_outside_corosync_has_no_status_in_the_cib);
    tcase_add_test(tcase, a_role_does_not_permit_jobs_to_a_read_only_user);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
