/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/review_json.h"

#include <errno.h>

#include "api/response.h"
#include "base/array.h"
#include "base/field.h"
#include "base/panic.h"
#include "base/text.h"
#include "show/acl_view.h"
#include "show/diagnostic.h"

/* A draft never reaches the daemon, so that entrance has no name. */
static const char *const entrance_names[] = {
    [MU_ENTRANCE_API] = "api",         [MU_ENTRANCE_PACEMAKER] = "pacemaker",
    [MU_ENTRANCE_COMMAND] = "command", [MU_ENTRANCE_FILE] = "file",
    [MU_ENTRANCE_REMOVAL] = "removal", [MU_ENTRANCE_RESTORE] = "restore",
};

static const char *const action_names[] = {
    [MU_REVIEW_SKIP] = "skip",     [MU_REVIEW_REPORT] = "report", [MU_REVIEW_NOTE] = "note",
    [MU_REVIEW_WARN] = "warn",     [MU_REVIEW_ASK] = "ask",       [MU_REVIEW_REFUSE] = "refuse",
    [MU_REVIEW_REJECT] = "reject",
};

bool
mu_review_json_is_required(const json_t *request)
{
    if (mu_field_text_equals(request, "request", "procedure-control")) {
        return mu_field_text_equals(request, "action", "start") &&
               json_is_object(json_object_get(request, "drain"));
    }
    return mu_field_text_equals(request, "request", "config") ||
           (mu_field_text_equals(request, "request", "attribute") &&
            mu_field_text_equals(request, "name", "standby"));
}

int
mu_review_json_read_options(const json_t *request, struct mu_review_options *ret_options,
                            struct mu_errbuf *err)
{
    const json_t *inner = json_object_get(request, "change");
    const json_t *change = json_is_object(inner) ? inner : request;
    json_t *fields =
        json_object_get(json_object_get(request, "review") ? request : change, "review");
    const char *entrance = mu_field_is_true(change, "restore") ? "restore" : "api";
    const char *objects = NULL;
    int is_forced = 0;
    int can_ask = 0;
    const bool is_valid =
        !json_is_object(fields) ||
        json_unpack_ex(fields, NULL, 0, "{s?s, s?b, s?b, s?s!}", "entrance", &entrance, "force",
                       &is_forced, "ask", &can_ask, "objects", &objects) == 0;

    for (unsigned i = 0; is_valid && i < MU_COUNT(entrance_names); i++) {
        if (mu_text_equal(entrance, entrance_names[i])) {
            *ret_options =
                (struct mu_review_options){(enum mu_review_entrance)i, is_forced, can_ask, objects};
            return 0;
        }
    }
    mu_errbuf_set(
        err,
        "invalid value for field \"review\": expected \"entrance\" (api, pacemaker, command, file, removal or restore), \"force\" and \"ask\" (booleans), or \"objects\" (a string)");
    return -EINVAL;
}

json_t *
mu_review_json_write_options(const struct mu_review_options *options)
{
    return json_pack("{s:s, s:b, s:b, s:s*}", "entrance", entrance_names[options->entrance],
                     "force", options->is_forced, "ask", options->can_ask, "objects",
                     options->objects);
}

static const char *
clause_append(struct mu_arena *arena, const char *text, const char *clause)
{
    return clause ? mu_text_make(arena, "%s; %s", text, clause) : text;
}

/* Accepts null. A message can end in a value that was cut within a character. */
static const char *
text_mask(const struct mu_acl_view *view, struct mu_arena *arena, const char *text)
{
    return text ? mu_acl_view_mask_names(view, arena, mu_text_clean(arena, text, MU_TEXT_LINE))
                : NULL;
}

json_t *
mu_review_json_write_findings(const mu_review_findings *findings, const struct mu_acl_view *view,
                              struct mu_arena *arena)
{
    const bool sees_all = !view || (view->is_open && view->is_writer);
    json_t *all = json_array();

    for (size_t i = 0; i < findings->count; i++) {
        const struct mu_review_finding *finding = &findings->items[i];
        struct mu_diagnostic shown = finding->diagnostic;
        json_t *item;

        shown.message = clause_append(arena, shown.message, sees_all ? shown.detail : NULL);
        shown.message = clause_append(arena, shown.message, mu_diagnostic_get_remedy(&shown));
        shown.message = text_mask(view, arena, shown.message);
        shown.object = text_mask(view, arena, shown.object);
        item = mu_diagnostic_to_json(&shown, MU_DIAGNOSTIC_INPUT);
        (void)json_object_set_new(item, "action", json_string(action_names[finding->action]));
        (void)json_object_set_new(item, "forcible", json_boolean(finding->is_forcible));
        (void)json_array_append_new(all, item);
    }
    return all;
}

json_t *
mu_review_json_write_disruptions(struct mu_review_outcome *outcome, const struct mu_acl_view *view)
{
    static const char *const conditions[] = {
        [MU_DISRUPTION_IF_SAME_SCORES] = "same-scores",
        [MU_DISRUPTION_IF_NEW_SCORE] = "new-score",
    };
    const mu_disruptions list = mu_outcome_list_disruptions(outcome);
    json_t *all = json_array();

    for (size_t i = 0; i < list.count; i++) {
        const struct mu_disruption *one = &list.items[i];
        const char *resource = text_mask(view, outcome->arena, one->resource);
        const bool is_hidden = resource && !mu_text_equal(resource, one->resource);

        (void)json_array_append_new(
            all, json_pack("{s:s+, s:s?, s:s?, s:s*}", "kind", one->is_possible ? "possible-" : "",
                           mu_outcome_disruption_name(one->kind), "node",
                           is_hidden ? resource : text_mask(view, outcome->arena, one->node),
                           "resource", resource, "condition", conditions[one->condition]));
    }
    return all;
}

enum mu_review_action
mu_review_json_read_action(const json_t *finding)
{
    for (unsigned i = 0; i < MU_COUNT(action_names); i++) {
        if (mu_field_text_equals(finding, "action", action_names[i])) {
            return (enum mu_review_action)i;
        }
    }
    return MU_REVIEW_WARN;
}

static int
objection_errno(const struct mu_review_finding *objection)
{
    if (objection->action == MU_REVIEW_ASK) {
        return -ECANCELED;
    }
    if (objection->diagnostic.code == MU_CODE_LIMIT) {
        return -E2BIG;
    }
    return objection->diagnostic.code == MU_CODE_VALUE ? -EBADMSG : -EBUSY;
}

json_t *
mu_review_json_make_refusal(const mu_review_findings *findings, json_t *diagnostics)
{
    const struct mu_review_finding *objection = mu_review_find_objection(findings);
    const json_t *item;
    json_t *response;

    if (!objection) {
        return NULL;
    }
    item = json_array_get(diagnostics, (size_t)(objection - findings->items));
    response = mu_response_make_error(objection_errno(objection),
                                      mu_field_text_or(item, "text", "the change was refused"));
    mu_assert(response); /* Without it, the change would pass. */
    (void)json_object_set(json_object_get(response, "error"), "diagnostics", diagnostics);
    return response;
}
