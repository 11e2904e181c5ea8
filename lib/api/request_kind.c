/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/request_kind.h"

#include <errno.h>
#include <string.h>

#include "base/field.h"
#include "base/panic.h"

/* clang-format off */
#define TEXT(name) {name, MU_API_TEXT, false}
#define REQUIRED(name) {name, MU_API_TEXT, true}
/* clang-format on */
/* With what a change is asked for, and why. */
#define RECORD TEXT("program"), TEXT("message")

static const struct mu_request_kind kinds[] = {
    {.name = "hello", .is_open = true, .fields = {{"api", MU_API_NUMBER, false}}},
    {.name = "version", .is_open = true},
    {.name = "permissions", .cost = MU_COST_CONFIG},
    {.name = "status", .cost = MU_COST_CLUSTER},
    {.name = "nodes", .cost = MU_COST_NODES},
    {.name = "load", .cost = MU_COST_NODES},
    {.name = "load-history",
     .cost = MU_COST_UNKNOWN,
     .fields = {{"minutes", MU_API_NUMBER, false}, TEXT("node")}},
    {.name = "plan", .cost = MU_COST_CLUSTER},
    {.name = "wait", .is_open = true},
    {.name = "events"},
    {.name = "history",
     .cost = MU_COST_UNKNOWN,
     .fields = {{"limit", MU_API_NUMBER, false},
                {"before", MU_API_NUMBER, false},
                TEXT("text"),
                TEXT("kinds"),
                TEXT("node"),
                TEXT("resource"),
                TEXT("chain"),
                TEXT("since"),
                TEXT("until"),
                {"routine", MU_API_FLAG, false}}},
    {.name = "timeline", .cost = MU_COST_CLUSTER, .fields = {TEXT("id"), TEXT("lost")}},
    {.name = "counts", .is_whole = true},
    {.name = "cib", .cost = MU_COST_CLUSTER, .fields = {{"status", MU_API_FLAG, false}}},
    {.name = "revisions"},
    {.name = "writers", .cost = MU_COST_CONFIG},
    {.name = "revision",
     .cost = MU_COST_UNKNOWN,
     .is_whole = true,
     .fields = {REQUIRED("revision")}},
    {.name = "recorded",
     .cost = MU_COST_UNKNOWN,
     .is_whole = true,
     .fields = {REQUIRED("at"), TEXT("name")}},
    {.name = "state", .cost = MU_COST_CLUSTER, .is_whole = true, .is_raw = true},
    {.name = "authorize", .cost = MU_COST_CONFIG, .fields = {{"change", MU_API_OBJECT, true}}},
    {.name = "review",
     .cost = MU_COST_UNKNOWN,
     .fields = {{"change", MU_API_OBJECT, false},
                TEXT("drain"),
                TEXT("shutdown"),
                {"review", MU_API_OBJECT, false}}},
    {.name = "config",
     .cost = MU_COST_UNKNOWN,
     .is_change = true,
     .fields = {REQUIRED("xml"),
                TEXT("base"),
                {"head", MU_API_NUMBER, false},
                {"tail", MU_API_NUMBER, false},
                TEXT("digest"),
                {"restore", MU_API_FLAG, false},
                TEXT("source"),
                {"review", MU_API_OBJECT, false},
                RECORD}},
    {.name = "cleanup",
     .is_change = true,
     .fields = {TEXT("resource"), TEXT("node"), TEXT("name"), RECORD}},
    {.name = "refresh", .is_change = true, .fields = {TEXT("resource"), TEXT("node"), RECORD}},
    {.name = "fail", .is_change = true, .fields = {REQUIRED("resource"), REQUIRED("node"), RECORD}},
    {.name = "attribute",
     .is_change = true,
     .is_idempotent = true,
     .fields = {REQUIRED("node"), REQUIRED("name"), TEXT("value"), TEXT("delay"), RECORD}},
    {.name = "ticket", .is_change = true, .fields = {REQUIRED("name"), REQUIRED("value"), RECORD}},
    {.name = "fence",
     .is_change = true,
     .fields = {REQUIRED("node"), TEXT("action"), TEXT("client"), TEXT("delay"), TEXT("timeout"),
                RECORD}},
    {.name = "unfence",
     .is_change = true,
     .fields = {REQUIRED("node"), TEXT("client"), TEXT("delay"), TEXT("timeout"), RECORD}},
    {.name = "confirm", .is_change = true, .fields = {REQUIRED("node"), TEXT("client"), RECORD}},
    {.name = "fence-release", .is_change = true, .fields = {RECORD}},
    {.name = "force-start", .is_change = true, .fields = {TEXT("value"), RECORD}},
    {.name = "alert-test", .is_change = true, .runs_alerts = true, .fields = {TEXT("alert")}},
    {.name = "survey", .is_change = true, .is_whole = true, .fields = {TEXT("name")}},
    {.name = "update", .cost = MU_COST_NODES, .is_whole = true},
    {.name = "update-control",
     .is_change = true,
     .needs_root = true,
     .fields = {REQUIRED("action"), {"update", MU_API_OBJECT, false}}},
    {.name = "procedure-control",
     .is_change = true,
     .fields = {REQUIRED("action"),
                REQUIRED("kind"),
                TEXT("node"),
                {"owner", MU_API_NUMBER, false},
                {"since_ms", MU_API_NUMBER, false},
                {"mark", MU_API_NUMBER, false},
                {"duration_ms", MU_API_NUMBER, false},
                {"move", MU_API_OBJECT, false},
                {"drain", MU_API_OBJECT, false},
                TEXT("drill")}},
    {.name = "jobs",
     .cost = MU_COST_JOBS,
     .is_job = true,
     .fields = {{"id", MU_API_NUMBER, false},
                {"all", MU_API_FLAG, false},
                {"task", MU_API_NUMBER, false},
                {"last_task", MU_API_NUMBER, false},
                {"above", MU_API_NUMBER, false},
                {"archive", MU_API_NUMBER, false},
                {"schedule", MU_API_TEXT, false}}},
    {.name = "job-submit",
     .is_job = true,
     .is_work = true,
     .fields = {{"job", MU_API_OBJECT, true}}},
    {.name = "job-word",
     .is_job = true,
     .is_work = true,
     .fields = {{"id", MU_API_NUMBER, true}, REQUIRED("word"), {"tasks", MU_API_TEXT, false}}},
    {.name = "job-wait", .is_job = true, .fields = {{"id", MU_API_NUMBER, true}}},
    {.name = "job-output",
     .is_job = true,
     .fields = {{"id", MU_API_NUMBER, true},
                {"part", MU_API_NUMBER, false},
                {"run", MU_API_NUMBER, false},
                {"offset", MU_API_NUMBER, false}}},
};

static const char *
type_name(enum mu_api_type type)
{
    static const char *const words[] = {[MU_API_TEXT] = "text",
                                        [MU_API_NUMBER] = "number",
                                        [MU_API_FLAG] = "flag",
                                        [MU_API_OBJECT] = "object"};

    return words[type];
}

json_t *
mu_request_kind_list(void)
{
    json_t *all = json_array();

    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        json_t *members = json_array();

        for (const struct mu_request_field *one = kinds[i].fields; one->name; one++) {
            (void)json_array_append_new(members, json_pack("{s:s, s:s, s:b}", "name", one->name,
                                                           "type", type_name(one->type), "needed",
                                                           one->is_required ? 1 : 0));
        }
        (void)json_array_append_new(
            all, json_pack("{s:s, s:b, s:o}", "name", kinds[i].name, "changes",
                           kinds[i].is_change || kinds[i].is_work, "members", members));
    }
    return all;
}

int
mu_request_kind_find(const json_t *request, const struct mu_request_kind **ret_kind,
                     struct mu_errbuf *err)
{
    const char *name = mu_field_text(request, "request");

    if (!name) {
        mu_errbuf_set(err, "invalid request: missing field \"request\"");
        return -EBADMSG;
    }
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if (strcmp(kinds[i].name, name) == 0) {
            *ret_kind = &kinds[i];
            return 0;
        }
    }
    mu_errbuf_set(err,
                  "unknown request \"%.64s\"; the client might be newer than "
                  "musterd; compare versions with \"muster version\"",
                  name);
    return -ENOSYS;
}

const struct mu_request_kind *
mu_request_kind_parse(const char *request)
{
    json_t *json = json_loads(request, JSON_REJECT_DUPLICATES, NULL);
    const struct mu_request_kind *kind = NULL;
    int rc = mu_request_kind_find(json, &kind, &(struct mu_errbuf){.text = ""});

    json_decref(json);
    return rc == 0 ? kind : NULL;
}

bool
mu_request_kind_is_repeatable(const struct mu_request_kind *kind)
{
    return !kind || !kind->is_change || kind->is_idempotent;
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

static const struct mu_request_field *
field_find(const struct mu_request_kind *kind, const char *name)
{
    for (const struct mu_request_field *one = kind->fields; one->name; one++) {
        if (strcmp(one->name, name) == 0) {
            return one;
        }
    }
    return NULL;
}

int
mu_request_kind_check(const struct mu_request_kind *kind, json_t *request, struct mu_errbuf *err)
{
    const char *key;
    json_t *value;

    json_object_foreach(request, key, value)
    {
        const struct mu_request_field *field = field_find(kind, key);

        if (strcmp(key, "request") == 0) {
            continue;
        }
        if (!field) {
            mu_errbuf_set(err,
                          "request \"%s\" has no field \"%.64s\"; the client "
                          "might be newer than musterd; see muster-api(7)",
                          kind->name, key);
            return -EINVAL;
        }
        if (!json_is_null(value) && !is_of_type(value, field->type)) {
            mu_errbuf_set(err,
                          "invalid value for field \"%s\" of request "
                          "\"%s\": expected type %s",
                          key, kind->name,
                          field->type == MU_API_TEXT   ? "string"
                          : field->type == MU_API_FLAG ? "boolean"
                                                       : type_name(field->type));
            return -EINVAL;
        }
    }
    for (const struct mu_request_field *one = kind->fields; one->name; one++) {
        value = json_object_get(request, one->name);
        if (one->is_required && (!value || json_is_null(value))) {
            mu_errbuf_set(err, "request \"%s\" requires the field \"%s\"", kind->name, one->name);
            return -EINVAL;
        }
    }
    return 0;
}
