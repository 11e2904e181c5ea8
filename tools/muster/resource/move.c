/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Move: place resources by hand. A move is an intention with an end: the
 * cluster takes its constraint back when the resource is there, or cannot get
 * there, whatever becomes of this process; here it is only followed. */

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "crm/edit.h"
#include "procedure/update_replica.h"
#include "sched/intent.h"
#include "sched/replication.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/config/xml.h"
#include "tools/common/preview/forecast.h"
#include "tools/common/preview/preview.h"
#include "tools/common/status/new_failures.h"
#include "tools/muster/commands.h"
#include "tools/muster/node/drain_role.h"

enum {
    MOVE_LIMIT_MS = 3600000,  /* A move ends after that in any case. */
    MOVE_WAIT_MS = 600000,    /* So long it is followed. */
};

/* What the words ask for. */
struct place {
    enum {
        PLACE_MOVE,
        PLACE_BAN,
        PLACE_CLEAR,
    } kind;
    const char *resource;
    const char *named; /* The argument NODE, or null. */
    const char *node;  /* That node, or the one that the tool has found. */
    const char *until; /* Null: no end. */
    bool is_once;      /* A move that ends when it has come about. */
    bool is_there;     /* It runs there already. */
    bool is_promoted;  /* It is the promoted role of a clone that moves. */
    bool is_leaving;   /* A move that bans the current node, as "force" does in crmsh. */
    bool is_plain;     /* See struct mu_edit_place. */
    bool is_followed;  /* The command waits for the move. */
    const char *from;  /* The node that such a move has banned, or null. */
    const char *note;  /* What comes after it, for --dry-run. */
};

static int
read_end(struct mu_tool *tool, const char *span, bool is_staying,
         struct place *place)
{
    if ((span || place->until) && is_staying) {
        return mu_tool_usage(tool, "--stay cannot be combined with --for or a "
                                   "lifetime");
    }
    if (span) {
        return mu_timespec_after(tool, "--for", span, &place->until);
    }
    if (place->kind == PLACE_MOVE && !place->until && !is_staying) {
        place->is_followed = true;
        place->is_once = !place->is_leaving && !mu_muster_is_crm(tool);
    }
    if (place->is_once) {
        place->until = mu_moment_text(tool, mu_tool_now_ms() + MOVE_LIMIT_MS);
    }
    return MU_TOOL_OK;
}

/* RESOURCE [NODE] [LIFETIME] [force] [--for SPAN] [--stay] */
static int
read_words(struct mu_tool *tool, int argc, char **argv, struct place *place)
{
    const char *span = mu_arguments_text(tool, "--for");
    bool is_staying = mu_arguments_has(tool, "--stay");
    int code;

    if (argc > 1 && strcmp(argv[argc - 1], "force") == 0) {
        tool->is_forced = true;
        place->is_leaving = true;
        argc--;
    }
    if (argc > 1 && strcmp(argv[argc - 1], "forever") == 0) {
        is_staying = true;
        argc--;
    } else if (argc > 1 && !span) {
        code = mu_timespec_read(tool, argv[argc - 1], &place->until);
        if (code) {
            return code;
        }
        argc -= place->until ? 1 : 0;
    }
    if (argc < 1 || argc > 3) {
        return argc < 1 ? mu_error_missing_argument(tool, "RESOURCE")
                        : mu_error_unexpected_argument(tool, argv[3]);
    }
    if (argc == 3) {
        return mu_error_invalid_value(tool, argv[2], "LIFETIME",
                                "a date, or a duration such as PT5M");
    }
    place->resource = argv[0];
    place->node = place->named = argc == 2 ? argv[1] : NULL;
    place->is_leaving |= tool->is_forced && mu_muster_is_crm(tool);
    place->is_leaving &= place->kind == PLACE_MOVE;
    return read_end(tool, span, is_staying, place);
}

static int
put(struct mu_doc *doc, const struct place *place, struct mu_report *report)
{
    /* How long a role must be held until it stays nobody knows. */
    bool is_held = place->is_promoted && place->is_once;
    const struct mu_edit_place where = {.resource = place->resource,
                                        .node = place->node,
                                        .until = is_held ? NULL : place->until,
                                        .is_promoted = place->is_promoted,
                                        .is_once = place->is_once,
                                        .is_plain = place->is_plain};

    switch (place->kind) {
    case PLACE_MOVE:
        return mu_edit_move(doc, &where, report);
    case PLACE_BAN:
        return mu_edit_ban(doc, &where, report);
    case PLACE_CLEAR:
        return mu_edit_clear(doc, place->resource, place->node, report);
    }
    return -EINVAL;
}

static bool
lacks_quorum(const struct mu_cib_edit *edit)
{
    return !edit->tool->file && !edit->tool->draft &&
           mu_doc_attribute_equals(mu_doc_root(edit->doc), "have-quorum", "0");
}

/* Finds the only node on which the resource is promoted or, failing that, active. It is an error
 * that there is none, unless the command has named a node. Of several, a ban takes the first. */
static int
source_find(struct mu_cib_edit *edit, const struct place *place, const char **ret_node)
{
    struct mu_forecast now;
    int code = mu_forecast_make(edit->tool, edit->doc, &now);
    size_t count;

    *ret_node = NULL;
    if (code) {
        return code;
    }
    now.is_promoted = true;
    now.is_promoted = mu_forecast_place(&now, place->resource, false) != NULL;
    count = mu_forecast_count_nodes(&now, place->resource);
    if (count == 1) {
        *ret_node = mu_forecast_place(&now, place->resource, false);
    } else if (!place->named && count == 0 && (edit->tool->file || edit->tool->draft)) {
        return mu_error_missing_argument(edit->tool, "NODE");
    } else if (!place->named && count == 0 && lacks_quorum(edit)) {
        return mu_live_fail_without_quorum(edit->tool, place->kind == PLACE_BAN ? "ban" : "move",
                                           place->resource);
    } else if (!place->named && count == 0) {
        return mu_tool_fail(edit->tool, "resource \"%s\" is not running on any node; specify a node",
                            place->resource);
    } else if (!place->named && place->kind == PLACE_BAN) {
        *ret_node = mu_forecast_place(&now, place->resource, false);
        mu_tool_warn(edit->tool,
                     "resource \"%s\" is active on several nodes, and the ban applies to node "
                     "\"%s\" only; to choose the node, specify it",
                     place->resource, *ret_node);
    }
    return MU_TOOL_OK;
}

/* Bans every role from the current node, so that a former primary stops before a promotion. */
static int
source_ban(struct mu_cib_edit *edit, struct place *place)
{
    struct mu_edit_place ban = {.resource = place->resource,
                                .until = place->is_once ? NULL : place->until};
    struct mu_report report;
    int code = source_find(edit, place, &ban.node);

    place->from = NULL;
    if (code || !ban.node || (place->named && mu_text_casecmp(ban.node, place->named) == 0)) {
        return code;
    }
    place->from = ban.node;
    mu_report_init(&report, &edit->tool->arena);
    code = mu_edit_ban(edit->doc, &ban, &report) ? MU_TOOL_FAILED : MU_TOOL_OK;
    mu_diagnostic_report(edit->tool, NULL, "", &report, code != 0);
    return code;
}

/* A forced move without a node is only a ban. Sets 'node' to the predicted target, if any. */
static int
leave(struct mu_cib_edit *edit, struct place *place)
{
    struct mu_forecast after;
    int code = mu_forecast_make(edit->tool, edit->doc, &after);

    place->until = place->is_once ? NULL : place->until;
    place->is_once = false;
    if (!code) {
        after.is_promoted = place->is_promoted;
        place->node = mu_forecast_place(&after, place->resource, true);
        place->node = mu_text_equal_or_null(place->node, place->from) ? NULL : place->node;
    }
    return code;
}

/* A move without a node goes where the cluster would put the resource if its node were banned. */
static int
find_node(struct mu_cib_edit *edit, struct place *place)
{
    struct mu_tool *tool = edit->tool;
    struct mu_forecast foresee;
    struct place ban = *place;
    struct mu_report report;
    struct mu_doc *doc;
    int code;

    if (lacks_quorum(edit)) {
        return mu_live_fail_without_quorum(tool, "move", place->resource);
    }
    code = mu_forecast_make(tool, edit->doc, &foresee);
    if (code) {
        return code;
    }
    foresee.is_promoted = place->is_promoted;
    ban.node = mu_forecast_place(&foresee, place->resource, false);
    if (!ban.node) {
        return mu_tool_fail(tool,
                            "resource \"%s\" is not %s on any node; specify a "
                            "node",
                            place->resource,
                            place->is_promoted ? "promoted" : "running");
    }
    ban.kind = PLACE_BAN;
    ban.until = NULL;
    ban.is_once = false;
    mu_report_init(&report, &tool->arena);
    doc = mu_doc_copy(edit->doc);
    code = put(doc, &ban, &report) ? MU_TOOL_FAILED
                                   : mu_forecast_make(tool, doc, &foresee);
    mu_doc_free(doc);
    if (code) {
        mu_diagnostic_report(tool, NULL, "", &report, true);
        return code;
    }
    foresee.is_promoted = place->is_promoted;
    place->node = mu_forecast_place(&foresee, place->resource, true);
    if (!place->node) {
        return mu_tool_fail(tool,
                            "cannot move resource \"%s\": no other node can "
                            "run it; run \"muster why %s\"",
                            place->resource, place->resource);
    }
    return MU_TOOL_OK;
}

/* Agents give their scores after the promotion: before it nobody can tell
 * whether the role would stay without the constraint. The cluster can, later. */
static const char *
promoted_note(struct mu_tool *tool, const struct place *place)
{
    return mu_text_make(&tool->arena,
                        "a temporary constraint keeps the promoted role on %s; "
                        "the cluster removes the constraint once the role "
                        "would stay there without it; to remove the constraint "
                        "earlier, run \"muster resource clear %s\"",
                        place->node, place->resource);
}

/* Describes what a finished move leaves in the configuration. */
static const char *
remains(struct mu_tool *tool, const struct place *place)
{
    if (place->is_once && !place->from) {
        return "no constraint remains";
    }
    return mu_text_make(&tool->arena, "%s stays %s %s until you run \"%s resource clear %s\"",
                        place->resource, place->from ? "banned from" : "pinned to",
                        place->from ? place->from : place->node, tool->program, place->resource);
}

/* Returns whether 'resource' can run only beside the promoted instance of 'primitive'. */
static bool
needs_primary(const struct mu_config *config, uint32_t resource, uint32_t primitive)
{
    return MU_ANY(one, config->colocations, config->colocations_count,
                  one->dependent != MU_CONFIG_NONE && one->primary_role == MU_ROLE_PROMOTED &&
                      one->score >= MU_SCORE_INFINITY && !one->node_attribute &&
                      one->primary == mu_config_outermost(config, primitive) &&
                      mu_config_outermost(config, one->dependent) ==
                          mu_config_outermost(config, resource));
}

/* A constraint on the promoted role outweighs a finite score with which the agent objects. */
static int
score_check(struct mu_tool *tool, const struct mu_forecast *forecast, const struct place *place)
{
    const struct mu_snapshot *snapshot = forecast->snapshot;
    const struct mu_update_replicas now = {&tool->arena, snapshot, forecast->plan};
    const uint32_t resource = mu_config_find_resource(snapshot->config, place->resource);

    for (uint32_t i = 0; i < now.plan->before_count; i++) {
        const struct mu_plan_placement *one = &now.plan->before[i];
        struct mu_replication replica;
        int32_t score;
        bool is_own;

        if (!mu_update_replica_is_replica(&now, one) || one->role == MU_ROLE_PROMOTED ||
            strcmp(snapshot->status->nodes[mu_update_replica_host(&now, one->node)].name,
                   place->node) != 0) {
            continue;
        }
        is_own = mu_config_is_descendant(snapshot->config, one->primitive, resource);
        if (!is_own && (resource == MU_CONFIG_NONE ||
                        !needs_primary(snapshot->config, resource, one->primitive))) {
            continue;
        }
        replica = mu_replication_read(now.arena, snapshot, now.plan, one);
        if (replica.is_async_only) {
            return mu_tool_fail(tool,
                                "cannot promote resource \"%s\" on node \"%s\": the standby is "
                                "asynchronous only; first make it a synchronous standby",
                                replica.id, place->node);
        }
        if (replica.state != MU_REPLICATION_NONE && !(replica.is_current && replica.is_promotable)) {
            return mu_tool_fail(tool,
                                "cannot promote resource \"%s\" on node \"%s\": the instance is not "
                                "current (%s); %s",
                                is_own ? place->resource : replica.id, place->node,
                                mu_replication_describe(now.arena, &replica),
                                replica.problem ? replica.problem
                                                : "try again when \"muster status\" shows that it "
                                                  "has caught up");
        }
        score = mu_update_replica_score(&now, one);
        if (is_own && score < 0 && score > -MU_SCORE_INFINITY) {
            return mu_diagnostic_refuse(
                tool,
                mu_text_make(&tool->arena,
                             "cannot promote resource \"%s\" on node \"%s\": its promotion score is "
                             "%d, so its data might be outdated; wait for it to catch up, or run "
                             "\"muster resource move %s %s --force\"",
                             place->resource, place->node, score, place->resource, place->node),
                true);
        }
    }
    return MU_TOOL_OK;
}

/* Tells whether the plan starts the instance on the target node. Its promotion can follow later. */
static bool
is_target_starting(struct mu_forecast forecast, const struct place *place)
{
    forecast.is_promoted = false;
    return place->is_promoted && !mu_forecast_is_at(&forecast, place->resource, place->node, false) &&
           mu_forecast_is_at(&forecast, place->resource, place->node, true);
}

/* Refuses a move that leads nowhere, or back. */
static int
judge(struct mu_cib_edit *edit, struct place *place)
{
    struct mu_tool *tool = edit->tool;
    struct mu_forecast foresee;
    const char *back;
    const char *why = NULL;
    int code = mu_forecast_make(tool, edit->doc, &foresee);

    if (!code && !place->is_plain && (!tool->is_forced || place->is_leaving)) {
        code = score_check(tool, &foresee, place);
    }
    if (code || is_target_starting(foresee, place)) {
        return code;
    }
    foresee.is_promoted = place->is_promoted;
    if (!mu_forecast_is_at(&foresee, place->resource, place->node, true)) {
        if (lacks_quorum(edit) && !(tool->is_forced && tool->is_dry_run)) {
            return mu_live_fail_without_quorum(tool, "move", place->resource);
        }
        why = mu_forecast_reason(&foresee, place->resource, place->node);
        /* The ban would stop the primary for a move that is known to fail. crmsh does that. */
        if (!tool->is_forced ||
            (place->is_promoted && place->from && place->is_followed && !mu_muster_is_crm(tool))) {
            return mu_tool_fail(
                tool,
                "cannot %s resource \"%s\" %s node \"%s\"%s%s; run "
                "\"muster why %s %s\"",
                place->is_promoted ? "promote" : "move", place->resource,
                place->is_promoted ? "on" : "to", place->node, why ? ": " : "",
                why ? why : "", place->resource, place->node);
        }
        place->note = place->is_once ? "the resource cannot run on the target node, so the "
                                       "cluster would cancel the move"
                                     : "the resource cannot run on the target node";
        return MU_TOOL_OK;
    }
    place->is_there =
        mu_forecast_is_at(&foresee, place->resource, place->node, false);
    if (!place->is_once) {
        return MU_TOOL_OK;
    }
    if (place->is_promoted) {
        place->note = promoted_note(tool, place);
        return MU_TOOL_OK;
    }
    code = mu_forecast_return(tool, edit->doc, &foresee, place->resource,
                              place->node, &back, &why);
    if (code) {
        return code;
    }
    if (!back) {
        place->note =
            mu_text_make(&tool->arena,
                         "after %s has moved, the temporary constraint is "
                         "removed and the resource stays on the new node",
                         place->resource);
        return MU_TOOL_OK;
    }
    place->note = mu_text_make(
        &tool->arena,
        "after %s has moved, the temporary constraint is removed and the "
        "resource moves back to %s%s%s",
        place->resource, back, why ? ": " : "", why ? why : "");
    if (tool->is_dry_run && tool->is_json) {
        mu_tool_warn(tool, "%s", place->note);
    }
    if (!tool->is_forced) {
        return mu_diagnostic_refuse(
            tool,
            mu_text_make(&tool->arena,
                         "resource \"%s\" was not moved, because it would move back to %s "
                         "afterwards%s%s%s; use --stay to keep it on %s, or --for 2h to keep it "
                         "there temporarily",
                         place->resource, back, why ? " (" : "", why ? why : "", why ? ")" : "",
                         place->node),
            true);
    }
    return MU_TOOL_OK;
}

/* Tells whether only a constraint on the promoted role can move it: in a bundle; for MariaDB, whose
 * agent gives no score to a replica; and for a group, whose other instances would be restarted. */
static bool
needs_role(const struct mu_doc *cib, const char *id)
{
    const struct mu_doc_element *top = mu_doc_find(mu_doc_root(cib), mu_edit_promotable(cib, id));

    return mu_doc_is(top, "primitive") || mu_xml_search(top, "group", NULL, NULL) ||
           mu_xml_search(top, NULL, "type", "mariadb");
}

static int
change(struct mu_cib_edit *edit, void *context)
{
    struct place *place = context;
    struct mu_tool *tool = edit->tool;
    bool is_live = edit->has_status && !tool->file && !tool->draft;
    struct mu_report report;
    MU_XML_AUTO struct mu_doc *old = NULL;
    int code = MU_TOOL_OK;

    mu_report_init(&report, &tool->arena);
    place->is_promoted = place->kind == PLACE_MOVE &&
                         mu_edit_promotable(edit->doc, place->resource);
    place->node = place->named;
    if (place->is_leaving || (!place->node && place->kind == PLACE_MOVE && tool->is_forced &&
                              (place->is_promoted || !is_live))) {
        code = source_ban(edit, place);
    }
    if (!code && !place->node && place->from) {
        return leave(edit, place);
    }
    if (!code && !place->node && place->kind != PLACE_CLEAR) {
        code = place->kind == PLACE_BAN ? source_find(edit, place, &place->node)
                                        : find_node(edit, place);
    }
    /* A lasting constraint on the role would promote the node when it returns with old data. */
    if (place->is_promoted && (place->is_leaving || mu_muster_is_crm(tool))) {
        place->is_plain = !needs_role(edit->doc, place->resource);
        place->is_once = !place->is_plain && place->is_followed && is_live;
    }
    if (!code && place->is_once) {
        old = mu_doc_copy(edit->doc);
    }
    if (!code && put(edit->doc, place, &report)) {
        code = MU_TOOL_FAILED;
    }
    mu_diagnostic_report(tool, NULL, "", &report, code != 0);
    if (!code && is_live && place->kind == PLACE_MOVE) {
        if (!tool->is_status_hidden) {
            code = judge(edit, place);
        } else if (!tool->is_dry_run) {
            mu_tool_warn(tool, MU_PREVIEW_UNKNOWN);
        }
    }
    if (!code && place->is_promoted && !place->from && !place->is_there) {
        mu_drain_role_warn_old_members(tool, false);
    }
    if (!code && place->is_once && place->is_there) {
        mu_doc_free(edit->doc); /* There is nothing to be done. */
        edit->doc = old;
        old = NULL;
    }
    return code;
}

enum promotion {
    PROMOTION_NONE,
    PROMOTION_DONE,
    PROMOTION_PENDING,
    PROMOTION_FAILED,
};

/* Returns how far the promotion on the node has come; of several primitives, the last value in the
 * enumeration. The status shows the role as soon as the operation starts. */
static enum promotion
promotion_find(const json_t *status, const struct place *place)
{
    enum promotion found = PROMOTION_NONE;

    mu_field_foreach(one, status, "resources") {
        const enum promotion own = mu_field_is_true(one, "failed")          ? PROMOTION_FAILED
                                   : mu_field_text_equals(one, "pending", "promote") ? PROMOTION_PENDING
                                                                            : PROMOTION_DONE;
        const json_t *parent;

        if (!mu_field_text_equals(one, "kind", "primitive") ||
            !mu_field_text_equals(one, "role", "Promoted") ||
            !mu_live_is_below(status, one, place->resource)) {
            continue;
        }
        /* In a bundle the role moves between hosts. */
        parent = mu_live_resource(status, mu_field_text(one, "parent"));
        parent = mu_field_text_equals(parent, "kind", "replica") ? parent : one;
        if (own > found && mu_field_contains(json_object_get(parent, "nodes"), place->node)) {
            found = own;
        }
    }
    return found;
}

/* Whether every primitive of the resource has started on the node. */
static bool
is_all_there(const json_t *status, const struct place *place)
{
    mu_field_foreach(one, status, "resources") {
        const char *node = json_string_value(json_array_get(json_object_get(one, "nodes"), 0));

        if (mu_field_text_equals(one, "kind", "primitive") && mu_live_is_below(status, one, place->resource) &&
            (!mu_text_equal_or_null(node, place->node) || !mu_field_text_equals(one, "state", "started") ||
             mu_field_text(one, "pending"))) {
            return false;
        }
    }
    return true;
}

static bool
is_over(const json_t *status, void *context)
{
    const struct place *place = context;
    const enum promotion promotion =
        place->is_promoted ? promotion_find(status, place) : PROMOTION_NONE;

    if (promotion != PROMOTION_NONE) {
        return promotion != PROMOTION_PENDING;
    }
    if (!place->is_once) {
        return mu_field_is_true(json_object_get(status, "cluster"), "idle") ||
               (!place->is_promoted && is_all_there(status, place));
    }
    return !mu_live_is_intended(status, "move", place->resource);
}

static int
preference_remove(struct mu_cib_edit *edit, void *context)
{
    const struct place *place = context;
    struct mu_report report;

    mu_report_init(&report, &edit->tool->arena);
    return mu_edit_clear(edit->doc, place->resource, place->node, &report) ? MU_TOOL_FAILED
                                                                           : MU_TOOL_OK;
}

/* While the move's constraint exists, the cluster promotes no other instance. */
static int
promotion_abandon(struct mu_tool *tool, struct place place)
{
    const struct mu_tool_voice voice = mu_tool_hush(tool);
    const bool is_cancelled = place.is_once && !mu_cib_edit_run(tool, preference_remove, &place);

    mu_tool_speak(tool, voice);
    return mu_tool_fail(tool,
                        "move failed: the promotion of resource \"%s\" failed on node \"%s\"; %s; "
                        "run \"muster status\" for the cause",
                        place.resource, place.node,
                        is_cancelled ? "the move is cancelled"
                                     : "the cluster might retry it until you run \"muster resource "
                                       "clear\"");
}

static int
tell_promoted(struct mu_tool *tool, const struct place *place,
              const json_t *status, int64_t took_ms)
{
    const enum promotion promotion = promotion_find(status, place);
    bool is_there = promotion == PROMOTION_DONE;
    bool is_held = mu_live_is_intended(status, "move", place->resource);

    (void)mu_tool_answer(tool,
                         json_pack("{s:s, s:s, s:s, s:b, s:I}", "resource",
                                   place->resource, "role", "Promoted", "node",
                                   place->node, "moved", is_there ? 1 : 0,
                                   "took_ms", (json_int_t)took_ms));
    if (promotion == PROMOTION_FAILED) {
        return promotion_abandon(tool, *place);
    }
    if (!is_there && !is_held) {
        return mu_tool_fail(tool,
                            "move failed: resource \"%s\" was not promoted on "
                            "node \"%s\"; run \"muster why %s %s\"",
                            place->resource, place->node, place->resource,
                            place->node);
    }
    if (!is_there) {
        return mu_tool_fail(tool,
                            "resource \"%s\" is not promoted on node \"%s\" "
                            "yet; the move is still in progress; run \"muster "
                            "why %s %s\" for details, or \"muster resource "
                            "clear %s\" to cancel",
                            place->resource, place->node, place->resource,
                            place->node, place->resource);
    }
    if (place->is_there) {
        mu_tool_say(tool, "%s is already promoted on %s", place->resource,
                    place->node);
        return MU_TOOL_OK;
    }
    mu_tool_say(tool, "%s was promoted on %s in %s; %s", place->resource, place->node,
                mu_tool_format_span(&tool->arena, took_ms),
                is_held ? promoted_note(tool, place) : remains(tool, place));
    return MU_TOOL_OK;
}

static bool
has_instance_on(const json_t *status, const char *id, const char *node)
{
    mu_field_foreach(one, status, "resources") {
        if (mu_text_is_instance(mu_field_text_or(one, "id", ""), id) &&
            mu_field_contains(json_object_get(one, "nodes"), node) &&
            !mu_field_is_true(one, "failed")) {
            return true;
        }
    }
    return false;
}

/* Returns the first group member in the resource that should run on the node but does not, or
 * null. */
static const char *
missing_member_find(struct mu_tool *tool, const json_t *status, const struct place *place)
{
    mu_field_foreach(one, status, "resources") {
        const char *id = mu_field_text_or(one, "id", "");

        if (!mu_live_is_below(status, one, place->resource) || mu_live_is_disabled(status, one) ||
            !mu_field_text_equals(mu_live_resource(status, mu_field_text(one, "parent")), "kind",
                                  "group")) {
            continue;
        }
        id = mu_text_make(&tool->arena, "%.*s", (int)strcspn(id, ":"), id);
        if (!has_instance_on(status, id, place->node)) {
            return id;
        }
    }
    return NULL;
}

static int
tell(struct mu_tool *tool, const struct place *place, const json_t *status,
     int64_t took_ms)
{
    const char *places = mu_live_places(tool, status, place->resource);
    const json_t *entry = mu_live_resource(status, place->resource);
    /* Only a resource with several instances has arrived while it also runs elsewhere. */
    bool is_there = mu_field_text_equals(entry, "kind", "group") ||
                            mu_field_text_equals(entry, "kind", "primitive")
                        ? mu_text_equal(places, place->node)
                        : mu_live_has_place(places, place->node);
    /* The last known location on a lost node is no result. */
    const bool is_unknown = mu_field_text_equals(entry, "state", "unknown");
    const char *missing = is_there ? missing_member_find(tool, status, place) : NULL;
    const char *reason = mu_live_reason(status, missing ? missing : place->resource);

    (void)mu_tool_answer(tool,
                         json_pack("{s:s, s:s, s:b, s:s, s:I}", "resource",
                                   place->resource, "node", place->node,
                                   "moved", is_there && !missing && !is_unknown, "places", places,
                                   "took_ms", (json_int_t)took_ms));
    if ((!is_there || is_unknown) &&
        json_is_false(json_object_get(json_object_get(status, "cluster"), "quorate"))) {
        return mu_live_fail_without_quorum(tool, "move", place->resource);
    }
    if (is_there && is_unknown) {
        return mu_tool_fail(tool,
                            "move failed: the state of resource \"%s\" is unknown, because node "
                            "\"%s\" is unclean; run \"muster status\"",
                            place->resource, place->node);
    }
    if (missing) {
        return mu_tool_fail(tool,
                            "move failed: resource \"%s\" is only partly started on node \"%s\", "
                            "because its member \"%s\" is not running%s%s; run \"muster why %s %s\"",
                            place->resource, place->node, missing, reason ? ": " : "",
                            reason ? reason : "", missing, place->node);
    }
    if (!is_there) {
        return mu_tool_fail(tool,
                            "move failed: resource \"%s\" did not start on "
                            "node \"%s\"%s%s; it is %s%s; run \"muster why %s "
                            "%s\"",
                            place->resource, place->node, reason ? ": " : "",
                            reason ? reason : "",
                            *places ? "running on " : "stopped", places,
                            place->resource, place->node);
    }
    if (place->is_there) {
        mu_tool_say(tool, "%s is already running on %s", place->resource,
                    place->node);
    } else {
        mu_tool_say(tool, "%s moved to %s in %s; %s", place->resource, places,
                    mu_tool_format_span(&tool->arena, took_ms), remains(tool, place));
    }
    return MU_TOOL_OK;
}

/* Waits until the cluster has taken the constraint back, and tells what has
 * come of it. */
static int
follow(struct mu_tool *tool, const struct place *place)
{
    int64_t began_ms = mu_tool_now_ms();
    json_t *status;
    bool is_done;
    int code = mu_live_wait(tool, mu_live_time_left_ms(tool, MOVE_WAIT_MS), is_over,
                            (void *)(uintptr_t)place, &status, &is_done);

    if (code) {
        return code;
    }
    if (!is_done) {
        mu_new_failures_warn(tool, status, MU_NEW_FAILURES_ALL);
    }
    if (place->is_promoted && (is_done || place->is_once)) {
        code = tell_promoted(tool, place, status, mu_tool_now_ms() - began_ms);
    } else if (!is_done) {
        code = mu_tool_fail(tool,
                            "timed out waiting for resource \"%s\" to move; "
                            "the move continues in the background; run "
                            "\"muster status\"",
                            place->resource);
    } else {
        code = tell(tool, place, status, mu_tool_now_ms() - began_ms);
    }
    if (code && !place->is_once) {
        mu_tool_warn(tool, "%s", remains(tool, place));
    }
    json_decref(status);
    return code;
}

int
mu_muster_move_run(struct mu_tool *tool, int argc, char **argv)
{
    struct place *place = &(struct place){
        .kind = tool->datum ? PLACE_BAN : PLACE_MOVE};
    bool is_live = !tool->file && !tool->draft;
    struct mu_tool_voice voice;
    int code = read_words(tool, argc, argv, place);

    if (code) {
        return code;
    }
    if (!is_live) {
        if (!place->node && place->kind == PLACE_MOVE && !tool->is_forced) {
            return mu_error_missing_argument(tool, "NODE");
        }
        /* Nobody would take it back. */
        place->until = place->is_once ? NULL : place->until;
        place->is_once = false;
        return place->node && !place->is_leaving ? mu_cib_edit_run(tool, change, place)
                                                 : mu_cib_edit_run_seeing(tool, change, place);
    }
    if (!place->is_followed || tool->is_dry_run) {
        code = mu_cib_edit_run_seeing(tool, change, place);
        if (!code && tool->is_dry_run && place->note && !tool->is_json) {
            mu_output_format("%s\n", place->note);
        }
        return code;
    }
    /* One answer at the end, about the move and not about the revision. */
    voice = mu_tool_hush(tool);
    code = mu_cib_edit_run_seeing(tool, change, place);
    mu_tool_speak(tool, voice);
    if (!code && !place->node) {
        (void)mu_tool_answer(tool, json_pack("{s:s, s:n, s:b}", "resource", place->resource, "node",
                                             "moved", 0));
        mu_tool_warn(tool, "no other node can take over resource \"%s\" now; %s", place->resource,
                     remains(tool, place));
        return MU_TOOL_OK;
    }
    return code ? code : follow(tool, place);
}

int
mu_muster_move_clear(struct mu_tool *tool, int argc, char **argv)
{
    struct place place = {.kind = PLACE_CLEAR,
                          .resource = argc > 0 ? argv[0] : NULL,
                          .named = argc > 1 ? argv[1] : NULL};

    return mu_cib_edit_run(tool, change, &place);
}
