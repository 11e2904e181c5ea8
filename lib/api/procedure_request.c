/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/procedure_request.h"

#include <errno.h>

#include "acl/acl_override.h"
#include "api/drill_field.h"
#include "base/field.h"
#include "procedure/drain_director.h"
#include "procedure/drill_override.h"
#include "procedure/drill_step.h"
#include "procedure/procedure_inspect.h"
#include "replica/body.h"
#include "replica/feature.h"
#include "replica/job_context.h"
#include "show/balance.h"
#include "show/show.h"

enum { ACTION_CHECK = MU_PROCEDURE_CANCEL + 1, ENTRY_SIZE_MAX = 16 << 10 };
#define DATE_MS_MAX INT64_C(253402300799999) /* The end of the year 9999. */

static bool
owns_drill(const struct mu_authorize_client *client, uint64_t owner)
{
    const struct mu_drill_record *drill = &client->state->jobs.procedures.drill;

    return owner != 0 && drill->owner == owner && strcmp(drill->user, client->who->user) == 0;
}

/* Returns the client's own stored drill, which has no secret. It is empty if there is none, and
 * null if the members cannot store any. */
static const char *
drill_find(const json_t *json, const struct mu_authorize_client *client, struct mu_arena *arena)
{
    const struct mu_procedures *record = &client->state->jobs.procedures;
    struct mu_drill_record drill = record->drill;

    if (!owns_drill(client, (uint64_t)mu_field_number(json, "owner")) ||
        (client->view && !client->view->is_open)) {
        return mu_state_level(client->state) >= MU_FEATURE_PROCEDURE ? "" : NULL;
    }
    /* It has expired, and another procedure has replaced it. */
    if (drill.progress.stage != MU_DRILL_DONE && !mu_procedure_has_drill(record)) {
        drill.progress.outcomes[drill.progress.stage].cause = MU_DRILL_CAUSE_TIMEOUT;
        drill.progress.stage = MU_DRILL_DONE;
        drill.progress.serial++;
    }
    return mu_drill_field_encode(drill, arena);
}

/* Returns 'text' without what the client's roles hide; null if 'text' is null or empty. */
static const char *
text_redact(const struct mu_authorize_client *client, const char *text, struct mu_arena *arena)
{
    json_auto_t *event =
        text && *text ? json_pack("{s:s}", "text", mu_text_clean(arena, text, MU_TEXT_LINE)) : NULL;
    json_auto_t *visible = NULL;

    if (!event) {
        return NULL;
    }
    if (!client->view || client->view->is_open || client->view->cib) {
        visible = mu_acl_view_redact_event_text(client->view, event);
    }
    return visible ? mu_arena_strdup(arena, json_string_value(visible)) : "...";
}

/* The method of a drill that its client directs is unknown. */
static const char *
fencing_find(const json_t *json, const struct mu_state *state, struct mu_arena *arena)
{
    const struct mu_drill_record *drill = &state->jobs.procedures.drill;
    const bool is_planned = mu_field_text_equals(json, "kind", "drill") &&
                            (drill->owner != (uint64_t)mu_field_number(json, "owner") ||
                             drill->method == MU_DRILL_FENCE);

    return json_object_get(json, "mark")
               ? mu_procedure_find_fencing(arena, state, mu_field_number(json, "mark"),
                                           is_planned ? mu_field_text(json, "node") : NULL)
               : NULL;
}

/* Only its user may follow or end a drain, unless the client is not restricted. */
static const struct mu_drain_record *
own_drain_find(const struct mu_authorize_client *client, uint64_t owner)
{
    const struct mu_drain_record *drain =
        mu_procedure_find_drain(&client->state->jobs.procedures, owner);

    return drain && (!client->view || client->view->is_writer ||
                     strcmp(drain->user, client->who->user) == 0)
               ? drain
               : NULL;
}

static bool
can_direct_drain(const struct mu_authorize_client *client)
{
    return mu_state_level(client->state) >= MU_FEATURE_DIRECTED_DRAIN && client->state->config &&
           !client->who->remote_node[0];
}

static json_t *
drain_show(const json_t *json, const struct mu_authorize_client *client, struct mu_arena *arena)
{
    const struct mu_drain_record *drain =
        own_drain_find(client, (uint64_t)mu_field_number(json, "owner"));

    if (!drain) {
        return can_direct_drain(client) ? json_object() : NULL;
    }
    return json_pack("{s:s, s:s*, s:s*}", "stage",
                     mu_drain_record_stage_name(drain->progress.stage), "obstacle",
                     text_redact(client, drain->progress.obstacle, arena), "incident",
                     text_redact(client, drain->progress.incident, arena));
}

json_t *
mu_procedure_request_make_result(const json_t *json, const struct mu_authorize_client *client,
                                 int64_t wall_ms, struct mu_arena *arena)
{
    return json_pack("{s:I, s:I, s:s*, s:s*, s:o*}", "now_ms", (json_int_t)wall_ms, "mark",
                     (json_int_t)mu_procedure_mark_start(client->state), "fencing",
                     text_redact(client, fencing_find(json, client->state, arena), arena), "drill",
                     drill_find(json, client, arena), "drain", drain_show(json, client, arena));
}

static const char *
message_clean(const char *message, struct mu_arena *arena)
{
    return mu_text_clean(arena, mu_text_make(arena, "%.*s", MU_CHANGE_TEXT_SIZE_MAX - 1, message),
                         MU_TEXT_LINE);
}

/* Turns 'request' into the start of a drain that the cluster directs, if it can. Returns 0 or a
 * negative errno. */
static int
drain_read(json_t *json, const struct mu_authorize_client *client, struct mu_arena *arena,
           struct mu_procedure_request *request, struct mu_errbuf *err)
{
    const char *message = "";
    const char *base = NULL;
    json_int_t end_ms = 0;
    int is_job = 0;
    int is_strict = 0;

    if (request->kind != MU_PROCEDURE_DRAIN || request->action != MU_PROCEDURE_START ||
        json_unpack(json, "{s?s, s?s, s?I, s?b, s?b!}", "message", &message, "base", &base,
                    "until_ms", &end_ms, "ignore_tasks", &is_job, "strict", &is_strict) < 0 ||
        end_ms < 0 || end_ms > DATE_MS_MAX) {
        mu_errbuf_set(err, "invalid options of a drain; see muster-api(7)");
        return -EINVAL;
    }
    if (base && strcmp(base, mu_show_revision_name(client->state, arena, false)) != 0) {
        mu_errbuf_set(err, "the configuration was modified after the base revision of the drain");
        return -ESTALE;
    }
    if (can_direct_drain(client) && mu_config_find_node(client->state->config, request->node)) {
        *request = mu_drain_director_make_start(
            client->state,
            (struct mu_drain_record){.owner = request->owner,
                                     .node = request->node,
                                     .timeout_ms = request->duration_ms,
                                     .standby_end_ms = end_ms,
                                     .needs_same_config = base != NULL,
                                     .is_job = is_job != 0,
                                     .is_strict = is_strict != 0,
                                     .is_restricted = client->view != NULL,
                                     .user = request->user,
                                     .groups = client->view ? client->view->user.groups : "",
                                     .message = message_clean(message, arena)});
    }
    return 0;
}

/* The client supplies only the plan. Returns whether it is valid. */
static bool
drill_read(const char *text, const struct mu_acl_view *view, struct mu_arena *arena,
           struct mu_procedure_request *request)
{
    struct mu_drill_record *drill = &request->drill;

    if (strlen(text) / 2 > MU_DRILL_FIELD_PLAN_SIZE_MAX || request->kind != MU_PROCEDURE_DRILL ||
        request->action != MU_PROCEDURE_START || !mu_drill_field_decode(text, arena, drill) ||
        drill->owner != request->owner || drill->timeout_ms < 0) {
        return false;
    }
    drill->is_restricted = view != NULL;
    drill->groups = view ? view->user.groups : "";
    drill->resource = mu_text_clean(arena, drill->resource, MU_TEXT_LINE);
    drill->origin = request->node;
    drill->user = request->change.user;
    drill->message = message_clean(drill->message, arena);
    drill->progress = (struct mu_drill_progress){0};
    return true;
}

/* Returns the node of the drain of 'owner'. The replicas end a drain only by its owner and node. */
static const char *
drained_node_find(const struct mu_state *state, uint64_t owner)
{
    const struct mu_drain_record *drain = mu_procedure_find_drain(&state->jobs.procedures, owner);
    const struct mu_procedure first = mu_procedure_find_active(&state->jobs, state->wall_ms);

    if (drain) {
        return drain->node;
    }
    return first.kind == MU_PROCEDURE_DRAIN && first.owner == owner ? first.node : "";
}

/* Returns the action, or -EINVAL. */
static int
fields_read(const json_t *json, const struct mu_authorize_client *client, struct mu_arena *arena,
            struct mu_procedure_request *request)
{
    static const char *const actions[] = {"start", "finish", "cancel", "check"};
    const char *name = mu_field_text(json, "node");
    const struct mu_state_node *node =
        name ? mu_state_find_node_by_name(client->state, name) : NULL;
    int action = ACTION_CHECK;

    *request = (struct mu_procedure_request){
        .kind = MU_PROCEDURE_KINDS_COUNT - 1,
        .owner = (uint64_t)mu_field_number(json, "owner"),
        .node = node ? node->name : "",
        .user = client->who->user,
        .duration_ms = mu_field_number(json, "duration_ms"),
        .change = {.config_epoch = client->state->config_epoch + 1,
                   .user = client->who->user,
                   .balance = mu_show_balance_read_change(json_object_get(json, "move"), arena)}};
    while (action >= 0 && !mu_field_text_equals(json, "action", actions[action])) {
        action--;
    }
    while (request->kind > MU_PROCEDURE_UPDATE &&
           !mu_field_text_equals(json, "kind", mu_procedure_kind_name(request->kind))) {
        request->kind--;
    }
    if (action < 0 || request->kind == MU_PROCEDURE_UPDATE ||
        (request->owner == MU_PROCEDURE_OWNER_CLUSTER && action != MU_PROCEDURE_CANCEL)) {
        return -EINVAL;
    }
    request->action =
        action == ACTION_CHECK ? MU_PROCEDURE_START : (enum mu_procedure_action)action;
    if (!name && request->kind == MU_PROCEDURE_DRAIN && action != MU_PROCEDURE_START) {
        request->node = drained_node_find(client->state, request->owner);
    }
    return action == MU_PROCEDURE_START &&
                   (!node || request->duration_ms <= 0 || request->duration_ms > INT32_MAX ||
                    (request->kind == MU_PROCEDURE_BALANCE) !=
                        (request->change.balance.action == MU_BALANCE_MOVE))
               ? -EINVAL
               : action;
}

/* A fencing is part of the plan only for a drill. */
static int
start_conflicts_check(const struct mu_authorize_client *client,
                      const struct mu_procedure_request *request, struct mu_arena *arena,
                      struct mu_errbuf *err)
{
    const struct mu_state *state = client->state;
    const struct mu_procedure first = mu_procedure_find_active(&state->jobs, state->wall_ms);
    const char *conflict = mu_procedure_find_conflict(&state->jobs, request, state->wall_ms, arena);
    const char *fencing = first.owner == request->owner && first.kind != MU_PROCEDURE_DRILL
                              ? mu_procedure_find_fencing(arena, state, first.started_ms, NULL)
                              : NULL;

    if (conflict || fencing) {
        mu_errbuf_set(err, "%s", text_redact(client, conflict ? conflict : fencing, arena));
        return conflict ? -EBUSY : -ECANCELED;
    }
    return 0;
}

/* The client has the start time, because the record can end before its last check. */
static int
incident_check(const struct mu_authorize_client *client, const char *node, int64_t since_ms,
               struct mu_arena *arena, struct mu_errbuf *err)
{
    const char *incident = mu_procedure_find_incident(arena, client->state, node, since_ms);

    if (incident) {
        mu_errbuf_set(err, "%s", text_redact(client, incident, arena));
    }
    return incident ? -ECANCELED : 0;
}

static bool
may_start_drill(const struct mu_authorize_client *client, struct mu_drill_record drill,
                struct mu_arena *arena)
{
    const struct mu_procedure_edit edit = mu_drill_override_make_edit(&drill);
    struct mu_request fence = {.type = MU_REQUEST_FENCE, .node = drill.origin};
    struct mu_errbuf err = {0};

    drill.progress.stage = MU_DRILL_LEAVING;
    drill.progress.until_ms = client->state->wall_ms + MU_DRILL_LIFETIME_MS;
    return client->view->is_open &&
           mu_procedure_edit_is_permitted(&edit, client->view->cib, arena) &&
           (drill.method != MU_DRILL_FENCE ||
            mu_authorize_change(client, NULL, &fence, arena, &err) == 0);
}

/* A record makes other work wait, so it needs the right to make the change that it announces. */
static bool
may_record_procedure(const struct mu_authorize_client *client,
                     const struct mu_procedure_request *request, struct mu_arena *arena)
{
    const struct mu_acl_view *view = client->view;
    const struct mu_procedure first =
        mu_procedure_find_active(&client->state->jobs, client->state->wall_ms);

    if (!view || view->is_writer) {
        return true;
    }
    if (!view->cib || view->is_reader) {
        return false;
    }
    if (request->kind == MU_PROCEDURE_DRILL) {
        return request->drill.owner != 0
                   ? may_start_drill(client, request->drill, arena)
                   : request->action != MU_PROCEDURE_START && owns_drill(client, request->owner);
    }
    if (request->drain.owner != 0) {
        const struct mu_procedure_edit edit = mu_drain_director_make_edit(&request->drain);

        return mu_acl_override_may_set(arena, view->cib, &view->user, request->node, "standby") &&
               mu_procedure_edit_is_permitted(&edit, view->cib, arena);
    }
    if (mu_procedure_find_drain(&client->state->jobs.procedures, request->owner)) {
        return request->kind == MU_PROCEDURE_DRAIN && request->action != MU_PROCEDURE_START &&
               own_drain_find(client, request->owner);
    }
    /* Such a user joins the drain of another user, and does not replace it. */
    return request->kind == MU_PROCEDURE_DRAIN &&
           (first.kind != MU_PROCEDURE_DRAIN || strcmp(first.user, request->user) == 0) &&
           mu_acl_override_may_set(arena, view->cib, &view->user, request->node, "standby");
}

/* Directs a cancellation without an owner at the procedure in progress. A move keeps its stored
 * change, which might have been made. Returns 1 or a negative errno. */
static int
cancel_target_resolve(const struct mu_authorize_client *client,
                      struct mu_procedure_request *request, struct mu_errbuf *err)
{
    const struct mu_procedure first =
        mu_procedure_find_active(&client->state->jobs, client->state->wall_ms);

    if (first.kind != request->kind || (*request->node && strcmp(first.node, request->node) != 0)) {
        mu_errbuf_set(err, "no such procedure is in progress; see \"muster status\"");
        return -ENOENT;
    }
    if (client->view && !client->view->is_writer && strcmp(first.user, request->user) != 0) {
        mu_errbuf_set(
            err,
            "permission denied: user \"%s\" cannot end the %s of another user; run the command as root",
            request->user, mu_procedure_kind_name(first.kind));
        return -EACCES;
    }
    request->owner = first.owner;
    request->node = first.node;
    request->action = first.kind == MU_PROCEDURE_BALANCE ? MU_PROCEDURE_FINISH : request->action;
    return 1;
}

int
mu_procedure_request_read(const json_t *json, const struct mu_authorize_client *client,
                          struct mu_arena *arena, struct mu_job_entry *ret_entry,
                          struct mu_errbuf *err)
{
    const struct mu_state *state = client->state;
    struct mu_procedure_request request;
    const int action = fields_read(json, client, arena, &request);
    const char *drill = mu_field_text(json, "drill");
    json_t *drain = json_object_get(json, "drain");
    int error;

    *ret_entry = mu_procedure_make_entry(request, arena);
    if (action < 0 || ret_entry->update.size > ENTRY_SIZE_MAX) {
        mu_errbuf_set(err,
                      "invalid action, kind, owner, node, duration or move of a procedure; see "
                      "muster-api(7)");
        return -EINVAL;
    }
    if (action == ACTION_CHECK && json_object_get(json, "since_ms")) {
        return incident_check(client, request.node, mu_field_number(json, "since_ms"), arena, err);
    }
    if (request.owner == MU_PROCEDURE_OWNER_CLUSTER) {
        error = cancel_target_resolve(client, &request, err);
        *ret_entry = mu_procedure_make_entry(request, arena);
        return error;
    }
    if (drill && !drill_read(drill, client->view, arena, &request)) {
        mu_errbuf_set(err,
                      "invalid plan of a live drill; compare versions with \"muster version\"");
        return -EINVAL;
    }
    error = json_is_object(drain) ? drain_read(drain, client, arena, &request, err) : 0;
    if (error) {
        return error;
    }
    if ((drill || drain) && !client->who->remote_node[0]) {
        *ret_entry = mu_procedure_make_entry(request, arena);
    }
    error = request.action == MU_PROCEDURE_START
                ? start_conflicts_check(client, &request, arena, err)
                : 0;
    if (request.action == MU_PROCEDURE_CANCEL && request.kind == MU_PROCEDURE_DRILL &&
        mu_procedure_has_drill(&state->jobs.procedures) &&
        may_record_procedure(client, &request, arena)) {
        return 1; /* If an abort cannot be stored, its client must get the error. */
    }
    if (error) {
        return error;
    }
    return action != ACTION_CHECK && may_record_procedure(client, &request, arena) &&
           mu_state_level(state) >= MU_FEATURE_PROCEDURE &&
           !mu_job_context_explain_read_only(state, arena);
}
