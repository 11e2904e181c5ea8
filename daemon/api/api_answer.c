/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers: which requests there are, what belongs to each, and what those that only
 * read are answered with. muster-api(7) tells the same; a test compares them. */

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/api/api_job.h"
#include "daemon/api/api_private.h"
#include "replica/state_dump.h"

enum { HISTORY_LIMIT = 100 };

static json_t *kinds_build(void); /* The table names the function that tells it. */

/* ---- Questions -------------------------------------------------------------------- */

static void
answer_hello(struct mu_api *api, const struct mu_api_call *call)
{
    const json_t *wanted = json_object_get(call->request, "api");

    if (json_is_integer(wanted) &&
        (json_integer_value(wanted) < 1 ||
         json_integer_value(wanted) > MU_API_VERSION)) {
        mu_api_access_refuse(
            api, call->client, -EPROTONOSUPPORT,
            mu_text_make(&api->scratch,
                         "musterd " PACKAGE_VERSION " speaks version %d of the "
                         "interface, not %lld; upgrade this node",
                         MU_API_VERSION, (long long)json_integer_value(wanted)));
        return;
    }
    mu_api_access_tell(
        api, call->client,
        json_pack("{s:s, s:s, s:i, s:s, s:b, s:o}", "program", "musterd",
                  "version", PACKAGE_VERSION, "api", MU_API_VERSION, "user",
                  call->credentials->user, "may_change",
                  call->credentials->may_change ? 1 : 0, "requests",
                  kinds_build()));
}

static void
answer_version(struct mu_api *api, const struct mu_api_call *call)
{
    mu_api_respond(api, call->client,
                   json_pack("{s:s, s:s}", "program", "musterd", "version",
                             PACKAGE_VERSION));
}

static void
answer_status(struct mu_api *api, const struct mu_api_call *call)
{
    mu_api_sight_refresh(api);
    mu_api_respond_text(api, call->client, mu_api_cache_status);
}

/* Asked by agents while they run: it must not cost a plan. */
static void
answer_nodes(struct mu_api *api, const struct mu_api_call *call)
{
    mu_api_respond(api, call->client,
                   mu_show_nodes(mu_api_sight_facts(api), &api->scratch));
}

static void
answer_plan(struct mu_api *api, const struct mu_api_call *call)
{
    mu_api_respond(api, call->client,
                   mu_show_plan(mu_api_sight_look(api), &api->scratch));
}

static void
answer_revisions(struct mu_api *api, const struct mu_api_call *call)
{
    mu_api_respond(api, call->client, mu_show_revisions(mu_api_state(api)));
}

static void
answer_history(struct mu_api *api, const struct mu_api_call *call)
{
    const json_t *limit = json_object_get(call->request, "limit");

    if (json_is_integer(limit) && json_integer_value(limit) < 1) {
        mu_api_respond_error(api, call->client, -EINVAL,
                             "\"limit\" must be at least 1");
        return;
    }
    mu_api_respond(api, call->client,
                   mu_notes_build(api->history,
                                  json_is_integer(limit)
                                      ? (size_t)json_integer_value(limit)
                                      : HISTORY_LIMIT));
}

/* What monitoring counts, and how many losses would cost a service. */
static void
answer_counts(struct mu_api *api, const struct mu_api_call *call)
{
    json_t *counts = mu_counts_build(&api->counts);
    const struct mu_resilience_answer *outlook =
        api->host.outlook ? api->host.outlook(api->host.context) : NULL;
    json_t *ring = api->host.ring_facts ? api->host.ring_facts(api->host.context) : NULL;

    if (outlook) {
        (void)json_object_set_new(
            counts, "outlook",
            json_pack("{s:I, s:I, s:I}", "nodes", (json_int_t)outlook->nodes,
                      "lost_nodes", (json_int_t)outlook->lost_nodes, "lost_pairs",
                      (json_int_t)outlook->lost_pairs));
    }
    if (ring) {
        (void)json_object_set_new(counts, "corosync", ring);
    }
    mu_api_respond(api, call->client, counts);
}

static void
answer_wait(struct mu_api *api, const struct mu_api_call *call)
{
    const struct mu_core *core = api->host.core(api->host.context);

    if (core && mu_core_is_at_rest(core)) {
        mu_api_respond(api, call->client, json_pack("{s:b}", "idle", 1));
    } else if (!mu_api_wait(api, call->client, 0)) {
        mu_api_respond_error(api, call->client, -EAGAIN, "too many clients wait");
    }
}

static void
answer_events(struct mu_api *api, const struct mu_api_call *call)
{
    if (mu_api_subscribe(api, call->client)) {
        mu_api_respond(api, call->client, json_pack("{s:b}", "subscribed", 1));
    } else {
        mu_api_respond_error(api, call->client, -EAGAIN,
                             "too many clients listen");
    }
}

static void
answer_revision(struct mu_api *api, const struct mu_api_call *call)
{
    const char *name = json_string_value(json_object_get(call->request, "revision"));
    const struct mu_state *state = mu_api_state(api);
    struct mu_errbuf err = {.text = ""};
    json_t *answer;

    if (!state) {
        mu_api_respond_not_ready(api, call->client);
        return;
    }
    answer = mu_show_revision(state, name, &api->scratch, &err);
    if (answer) {
        mu_api_respond(api, call->client, answer);
    } else {
        mu_api_respond_error(api, call->client, -ENOENT, err.text);
    }
}

/* The configuration alone needs no plan, and is another one each time it is asked for:
 * by those who change it. */
static void
configuration_tell(struct mu_api *api, uint64_t client, const struct mu_sight *sight)
{
    struct mu_span xml = {0};
    json_t *rest = mu_show_cib_apart(sight, false, &api->scratch, &xml);
    size_t size;
    char *text = mu_api_respond_make(xml, rest, &size);

    if (text) {
        mu_api_access_respond(api, client, text, size);
    } else {
        mu_api_respond_error(api, client, -ENOMEM, "the answer could not be made");
    }
    free(text);
}

static void
answer_cib(struct mu_api *api, const struct mu_api_call *call)
{
    bool with_status = !json_is_false(json_object_get(call->request, "status"));
    const struct mu_sight *sight = mu_api_sight_facts(api);

    if (!sight->state || (!sight->state->config && sight->phase != MU_CORE_ACTIVE)) {
        mu_api_respond_not_ready(api, call->client);
    } else if (with_status) {
        mu_api_respond_text(api, call->client, mu_api_cache_cib);
    } else {
        configuration_tell(api, call->client, sight);
    }
}

static void
answer_timeline(struct mu_api *api, const struct mu_api_call *call)
{
    json_t *one = mu_notes_timeline(
        api->history, json_string_value(json_object_get(call->request, "id")));

    if (one) {
        mu_api_respond(api, call->client, one);
    } else {
        mu_api_respond_error(api, call->client, -ENOENT,
                      "no such timeline is known on this node; see which there "
                      "are: muster timeline");
    }
}

/* The one answer that is no JSON: see replica/state_dump.h. */
static void
answer_state(struct mu_api *api, const struct mu_api_call *call)
{
    const struct mu_core *core = api->host.core(api->host.context);
    struct mu_span picture;

    if (!core || mu_core_get_phase(core) != MU_CORE_ACTIVE) {
        mu_api_respond_error(api, call->client, -EAGAIN,
                      "this node has not received the state of the cluster "
                      "yet; try again in a moment");
        return;
    }
    picture = mu_state_dump_encode(mu_core_get_state(core),
                                   mu_core_get_coordinator(core), PACKAGE_VERSION,
                                   &api->scratch);
    mu_api_access_respond(api, call->client, (const char *)picture.data,
                      picture.size);
}

/* Programs run on this node alone: nothing of it concerns the others. */
static void
answer_alert_test(struct mu_api *api, const struct mu_api_call *call)
{
    const char *id = json_string_value(json_object_get(call->request, "alert"));
    struct mu_errbuf err = {.text = ""};
    int rc = mu_api_alerts_begin(api, call->client, id, &err);

    if (rc < 0) {
        mu_api_respond_error(api, call->client, rc, err.text);
    }
}

/* ---- The table -------------------------------------------------------------------- */

#define TEXT(name) {name, MU_API_TEXT, false}
#define NEEDED(name) {name, MU_API_TEXT, true}
/* With what a change is asked for, and why. */
#define RECORD TEXT("program"), TEXT("message")

static const struct mu_api_kind kinds[] = {
    {.name = "hello",
     .is_open = true,
     .answer = answer_hello,
     .members = {{"api", MU_API_NUMBER, false}}},
    {.name = "version", .is_open = true, .answer = answer_version},
    {.name = "status", .answer = answer_status},
    {.name = "nodes", .answer = answer_nodes},
    {.name = "plan", .answer = answer_plan},
    {.name = "wait", .is_open = true, .answer = answer_wait},
    {.name = "events", .answer = answer_events},
    {.name = "history",
     .answer = answer_history,
     .members = {{"limit", MU_API_NUMBER, false}}},
    {.name = "timeline", .answer = answer_timeline, .members = {TEXT("id")}},
    {.name = "counts", .is_whole = true, .answer = answer_counts},
    {.name = "cib",
     .answer = answer_cib,
     .members = {{"status", MU_API_FLAG, false}}},
    {.name = "revisions", .answer = answer_revisions},
    {.name = "revision",
     .is_whole = true,
     .answer = answer_revision,
     .members = {NEEDED("revision")}},
    {.name = "state", .is_whole = true, .is_raw = true, .answer = answer_state},
    {.name = "config",
     .is_change = true,
     .members = {NEEDED("xml"), TEXT("base"), {"head", MU_API_NUMBER, false},
                 {"tail", MU_API_NUMBER, false}, TEXT("digest"), RECORD}},
    {.name = "cleanup",
     .is_change = true,
     .members = {TEXT("resource"), TEXT("node"), TEXT("name"), RECORD}},
    {.name = "refresh",
     .is_change = true,
     .members = {TEXT("resource"), TEXT("node"), RECORD}},
    {.name = "fail",
     .is_change = true,
     .members = {NEEDED("resource"), NEEDED("node"), RECORD}},
    {.name = "attribute",
     .is_change = true,
     .members = {NEEDED("node"), NEEDED("name"), TEXT("value"), TEXT("delay"),
                 RECORD}},
    {.name = "ticket",
     .is_change = true,
     .members = {NEEDED("name"), NEEDED("value"), RECORD}},
    {.name = "fence",
     .is_change = true,
     .members = {NEEDED("node"), RECORD}},
    {.name = "confirm",
     .is_change = true,
     .members = {NEEDED("node"), RECORD}},
    {.name = "force-start", .is_change = true, .members = {TEXT("value"), RECORD}},
    {.name = "alert-test",
     .is_change = true,
     .answer = answer_alert_test,
     .members = {TEXT("alert")}},
    {.name = "survey",
     .is_change = true,
     .is_whole = true,
     .members = {TEXT("name")}},
    {.name = "jobs",
     .is_job = true,
     .answer = mu_api_job_list,
     .members = {{"id", MU_API_NUMBER, false},
                 {"all", MU_API_FLAG, false},
                 {"schedule", MU_API_TEXT, false}}},
    {.name = "job-submit",
     .is_job = true,
     .is_work = true,
     .answer = mu_api_job_ask,
     .members = {{"job", MU_API_OBJECT, true}}},
    {.name = "job-word",
     .is_job = true,
     .is_work = true,
     .answer = mu_api_job_ask,
     .members = {{"id", MU_API_NUMBER, true}, NEEDED("word")}},
    {.name = "job-wait",
     .is_job = true,
     .answer = mu_api_job_wait,
     .members = {{"id", MU_API_NUMBER, true}}},
    {.name = "job-output",
     .is_job = true,
     .answer = mu_api_job_output,
     .members = {{"id", MU_API_NUMBER, true},
                 {"part", MU_API_NUMBER, false},
                 {"offset", MU_API_NUMBER, false}}},
};

static const char *
type_word(enum mu_api_type type)
{
    static const char *const words[] = {[MU_API_TEXT] = "text",
                                        [MU_API_NUMBER] = "number",
                                        [MU_API_FLAG] = "flag",
                                        [MU_API_OBJECT] = "object"};

    return words[type];
}

static json_t *
kinds_build(void)
{
    json_t *all = json_array();

    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        json_t *members = json_array();

        for (const struct mu_api_member *one = kinds[i].members; one->name;
             one++) {
            (void)json_array_append_new(
                members, json_pack("{s:s, s:s, s:b}", "name", one->name, "type",
                                   type_word(one->type), "needed",
                                   one->is_needed ? 1 : 0));
        }
        (void)json_array_append_new(
            all, json_pack("{s:s, s:b, s:o}", "name", kinds[i].name, "changes",
                           kinds[i].is_change || kinds[i].is_work, "members",
                           members));
    }
    return all;
}

const struct mu_api_kind *
mu_api_answer_find(const char *name)
{
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if (strcmp(kinds[i].name, name) == 0) {
            return &kinds[i];
        }
    }
    return NULL;
}

static bool
is_of_type(const json_t *value, enum mu_api_type type)
{
    switch (type) {
    case MU_API_TEXT:
        return json_is_string(value);
    case MU_API_NUMBER:
        return json_is_integer(value);
    case MU_API_FLAG:
        return json_is_boolean(value);
    case MU_API_OBJECT:
        return json_is_object(value);
    }
    mu_unreachable();
}

static const struct mu_api_member *
member_find(const struct mu_api_kind *kind, const char *name)
{
    for (const struct mu_api_member *one = kind->members; one->name; one++) {
        if (strcmp(one->name, name) == 0) {
            return one;
        }
    }
    return NULL;
}

int
mu_api_answer_check(const struct mu_api_kind *kind, json_t *request,
                    struct mu_errbuf *err)
{
    const char *key;
    json_t *value;

    json_object_foreach(request, key, value)
    {
        const struct mu_api_member *member = member_find(kind, key);

        if (strcmp(key, "request") == 0) {
            continue;
        }
        if (!member) {
            mu_errbuf_set(err,
                          "\"%s\" takes no member \"%.64s\"; is the tool newer "
                          "than musterd? See muster-api(7)",
                          kind->name, key);
            return -EINVAL;
        }
        if (!json_is_null(value) && !is_of_type(value, member->type)) {
            mu_errbuf_set(err, "member \"%s\" of \"%s\" must be a %s", key,
                          kind->name, type_word(member->type));
            return -EINVAL;
        }
    }
    for (const struct mu_api_member *one = kind->members; one->name; one++) {
        value = json_object_get(request, one->name);
        if (one->is_needed && (!value || json_is_null(value))) {
            mu_errbuf_set(err, "the request \"%s\" needs the member \"%s\"",
                          kind->name, one->name);
            return -EINVAL;
        }
    }
    return 0;
}
