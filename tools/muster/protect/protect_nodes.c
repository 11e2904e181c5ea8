/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Examines and changes the nodes with the node query PROTECT, and previews those changes. */

#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/array.h"
#include "cib/cib_request.h"
#include "drill/collect.h"
#include "drill/evaluate.h"
#include "model/advice.h"
#include "model/params.h"
#include "sched/sched.h"
#include "sys/clock.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/machines.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/draft.h"
#include "tools/common/preview/preview.h"
#include "tools/muster/protect/protect.h"

enum { STEP_MS = 60000, SETUP_MS = 660000, PAUSE_MIN_MS = 30, PAUSE_MAX_MS = 1000 };

/* The nodes of a step, and its unit. Each member is optional. */
struct scope {
    mu_protect_filter *filter;
    const struct mu_takeover_unit *unit;
    mu_protect_unit_filter *unit_filter;
};

static bool
is_in_scope(const struct mu_takeover *takeover, struct scope scope,
            const struct mu_takeover_node *node)
{
    return (!scope.filter || scope.filter(takeover, node)) &&
           (!scope.unit || !scope.unit_filter || scope.unit_filter(takeover, scope.unit, node));
}

bool
mu_protect_is_holder(const struct mu_takeover *takeover, const struct mu_takeover_node *node)
{
    return node == takeover->holder;
}

static int
cluster_check(struct mu_protect *protect)
{
    struct mu_tool *tool = protect->tool;
    const struct mu_node_query query = {.type = MU_NODE_QUERY_PROTECT, .node = "-", .text = "{}"};
    const char *refusal = NULL;

    if (!mu_client_authorize(tool, mu_machines_request(tool, &query), &refusal) && refusal) {
        return mu_tool_fail(tool, "%s", refusal);
    }
    return mu_snapshot_get(tool, &protect->snapshot);
}

int
mu_protect_run_command(struct mu_protect *protect, mu_cib_edit_change *run)
{
    struct mu_tool *tool = protect->tool;
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    const char *draft = tool->draft;
    int code;

    if (tool->file) {
        return mu_error_needs_cluster(tool);
    }
    if (draft && mu_draft_is_open(tool, draft)) {
        return mu_tool_fail(tool, "the session has uncommitted changes; run \"commit\" first");
    }
    tool->draft = NULL;
    protect->replies = json_array();
    protect->steps = json_array();
    protect->edit = &edit;
    code = mu_cib_edit_open(tool, true, &edit);
    code = code ? code : cluster_check(protect);
    code = code ? code : run(&edit, protect);
    if (protect->lock) {
        (void)fclose(protect->lock);
    }
    json_decref(protect->replies);
    json_decref(protect->steps);
    protect->edit = NULL;
    tool->draft = draft;
    return code;
}

json_t *
mu_protect_keep_json(struct mu_protect *protect, json_t *value)
{
    (void)json_array_append_new(protect->replies, value);
    return value;
}

static json_t *
task_make(struct mu_protect *protect, const char *step, const struct mu_takeover_unit *unit)
{
    const struct mu_takeover *takeover = &protect->takeover;
    const char *id = mu_text_make(takeover->arena, "protect-%d-%lld", (int)getpid(),
                                  (long long)mu_clock_monotonic_us());
    const struct mu_health_check *health = &protect->health;
    json_t *check = json_pack("{s:s*, s:s*, s:s*, s:s*, s:I}", "target", health->target, "address",
                              health->address, "ca", health->ca, "text", health->text, "timeout_ms",
                              (json_int_t)health->timeout_ms);
    int64_t timeout_ms = STEP_MS + mu_params_unit_advice_ms(
                                       0, unit ? mu_takeover_find_longest_ms(unit, "stop_ms") : 0);

    /* A correct stop can take longer than TimeoutStopSec. */
    if (mu_text_equal_or_null(step, "stop") && timeout_ms < MU_ADVICE_MS_MAX) {
        timeout_ms = MU_ADVICE_MS_MAX;
    }
    return mu_protect_keep_json(
        protect,
        json_pack("{s:s, s:s*, s:s, s:s*, s:s*, s:o, s:I, s:{s:s*, s:s*, s:s*, s:s*}}", "id", id,
                  "step", step, "class", "systemd", "type", unit ? unit->name : NULL, "resource",
                  unit ? unit->id : mu_protect_find_checked_id(protect), "check", check,
                  "timeout_ms", (json_int_t)timeout_ms, "params", "ip", takeover->address,
                  "cidr_netmask", protect->prefix, "nic", protect->nic, "gateway",
                  protect->gateway));
}

/* Starts the task, or polls it if 'replies' has an entry for the node. */
static int
node_ask(struct mu_protect *protect, const struct mu_takeover_node *node, json_t *task,
         json_t *replies)
{
    json_auto_t *poll_task = json_pack("{s:O}", "id", json_object_get(task, "id"));
    struct mu_node_query query = {.type = MU_NODE_QUERY_PROTECT};
    json_auto_t *machines = NULL;
    json_t *reply;
    char *text;
    int code;

    mu_field_set(task, "node", json_string(node->name));
    text = json_dumps(json_object_get(replies, node->name) ? poll_task : task, JSON_COMPACT);
    query.text = text ? text : "{}";
    (void)mu_text_format(query.node, sizeof(query.node), "%s", node->name);
    code = mu_machines_query(protect->tool, &query, &machines);
    free(text);
    reply = json_object_get(mu_field_find(machines, "node", node->name), "facts");
    if (!json_is_object(reply)) {
        reply =
            mu_protect_keep_json(protect, json_pack("{s:s}", "error", "the node did not reply"));
    } else if (json_object_get(task, "step") && json_object_get(reply, "inventory")) {
        reply = mu_protect_keep_json(protect,
                                     json_pack("{s:s}", "error", "its muster-remoted is too old"));
    }
    mu_field_set(replies, node->name, json_incref(reply));
    return code;
}

/* Fills 'replies' by node name. Each node ends its task at the task's deadline. */
static int
task_run(struct mu_protect *protect, json_t *task, struct scope scope, json_t *replies)
{
    for (int pause_ms = PAUSE_MIN_MS;; pause_ms += pause_ms < PAUSE_MAX_MS ? pause_ms / 3 : 0) {
        bool is_running = false;

        for (size_t i = 0; i < protect->takeover.nodes.count; i++) {
            const struct mu_takeover_node *node = &protect->takeover.nodes.items[i];
            const json_t *last = json_object_get(replies, node->name);
            int code;

            if (json_object_get(node->facts, "error") ||
                !is_in_scope(&protect->takeover, scope, node) ||
                (last && !mu_field_is_true(last, "running"))) {
                continue;
            }
            mu_field_set(task, "managed", json_boolean(scope.unit && !scope.unit->is_new));
            mu_field_set(task, "active",
                         json_boolean(scope.unit && mu_takeover_is_running(scope.unit, node)));
            code = node_ask(protect, node, task, replies);
            if (code) {
                return code;
            }
            is_running |= mu_field_is_true(json_object_get(replies, node->name), "running");
        }
        if (!is_running) {
            return MU_TOOL_OK;
        }
        (void)poll(NULL, 0, pause_ms);
    }
}

int
mu_protect_collect_step(struct mu_protect *protect, const char *step, mu_protect_filter *filter,
                        json_t *replies)
{
    json_t *task = task_make(protect, step, NULL);

    if (mu_text_equal(step, "setup")) {
        const int64_t given_ms = mu_tool_timeout_ms(protect->tool, 0);

        mu_field_set(task, "setup", json_incref(protect->setup));
        mu_field_set(task, "timeout_ms", json_integer(given_ms > SETUP_MS ? given_ms : SETUP_MS));
    }
    return task_run(protect, task, (struct scope){.filter = filter}, replies);
}

int
mu_protect_report_errors(const struct mu_protect *protect, json_t *replies, int code)
{
    const char *node;
    json_t *reply;

    json_object_foreach(replies, node, reply)
    {
        if (mu_field_text(reply, "error")) {
            code = mu_tool_reject(protect->tool, MU_TOOL_FAILED, mu_field_text(reply, "option"),
                                  "node \"%s\": %s", node, mu_field_text(reply, "error"));
        }
    }
    return code;
}

int
mu_protect_run_step(struct mu_protect *protect, const char *step, mu_protect_filter *filter)
{
    json_auto_t *replies = json_object();

    return mu_protect_report_errors(protect, replies,
                                    mu_protect_collect_step(protect, step, filter, replies));
}

int
mu_protect_run_unit_step(struct mu_protect *protect, const char *step,
                         const struct mu_takeover_unit *unit, mu_protect_unit_filter *filter)
{
    json_auto_t *replies = json_object();
    int code = task_run(protect, task_make(protect, step, unit), (struct scope){NULL, unit, filter},
                        replies);

    return mu_protect_report_errors(protect, replies, code);
}

static bool
is_recorded_as_missing(const struct mu_status_node *node, const char *id)
{
    const struct mu_status_resource *history =
        MU_FIND(one, node->resources, node->resources_count, mu_text_equal(one->id, id));

    return history && MU_ANY(op, history->ops, history->ops_count, op->rc == MU_RC_NOT_INSTALLED);
}

static bool
has_lacked_unit(const struct mu_protect *protect, const struct mu_status_node *node)
{
    return is_recorded_as_missing(node, protect->unit_id) ||
           MU_ANY(unit, protect->takeover.units.items, protect->takeover.units.count,
                  unit->id && is_recorded_as_missing(node, unit->id));
}

static void
nodes_list(struct mu_protect *protect, const struct mu_doc *cib, const json_t *status)
{
    struct mu_takeover *takeover = &protect->takeover;
    const struct mu_snapshot *snapshot = protect->snapshot;
    const struct mu_plan *plan = mu_sched_plan(takeover->arena, snapshot, 0);
    /* A repeated command must not stop an instance that an administrator is working on. */
    const bool is_unmanaged =
        takeover->units.count > 0 && !takeover->is_unit_new && !takeover->is_address_new &&
        json_is_false(json_object_get(mu_live_resource(status, protect->unit_id), "managed"));

    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const char *name = snapshot->status->nodes[i].name;
        const struct mu_plan_node *state = &plan->nodes_before[i];

        if (mu_field_text_equals(mu_live_node(status, name), "kind", "bundle")) {
            continue;
        }
        *mu_vec_add(takeover->arena, &takeover->nodes) = (struct mu_takeover_node){
            .name = name,
            .facts =
                state->is_online && !state->is_unclean
                    ? NULL
                    : mu_protect_keep_json(protect, json_pack("{s:s}", "error", "it is offline")),
            .is_local = mu_field_text_equals(json_object_get(status, "cluster"), "local", name),
            .is_remote = !mu_field_text_equals(mu_live_node(status, name), "kind", "member"),
            .is_standby = state->is_standby,
            .is_in_maintenance = is_unmanaged || state->is_in_maintenance ||
                                 snapshot->config->options.maintenance_mode,
            .lacked_unit = has_lacked_unit(protect, &snapshot->status->nodes[i]),
            .is_banned = mu_doc_find(mu_doc_root(cib), mu_protect_make_ban_id(protect, name))};
    }
}

int
mu_protect_examine_nodes(struct mu_protect *protect, const struct mu_doc *cib)
{
    struct mu_takeover *takeover = &protect->takeover;
    json_t *replies = mu_protect_keep_json(protect, json_object());
    json_auto_t *status = NULL;
    int code = mu_live_status(protect->tool, &status);

    if (code) {
        return code;
    }
    nodes_list(protect, cib, status);
    protect->places = mu_live_places(protect->tool, status, protect->name);
    code = mu_protect_limit_nodes(protect, cib);
    code = code ? code : mu_protect_collect_step(protect, "inspect", NULL, replies);
    for (size_t i = 0; i < takeover->nodes.count; i++) {
        struct mu_takeover_node *node = &takeover->nodes.items[i];

        node->facts = node->facts ? node->facts : json_object_get(replies, node->name);
        if (mu_live_has_place(protect->places, node->name)) {
            takeover->holder = node;
        }
    }
    return code;
}

int
mu_protect_examine_unit(struct mu_protect *protect, struct mu_takeover_unit *unit)
{
    json_t *replies = mu_protect_keep_json(protect, json_object());
    json_t *task = task_make(protect, "inspect", unit);
    int code;

    (void)json_object_del(task, "params");
    code = task_run(protect, task, (struct scope){.unit = unit}, replies);
    unit->facts = mu_protect_keep_json(protect, json_object());
    for (size_t i = 0; i < protect->takeover.nodes.count; i++) {
        struct mu_takeover_node *node = &protect->takeover.nodes.items[i];
        json_t *reply = json_object_get(replies, node->name);

        mu_field_set(unit->facts, node->name, json_incref(json_object_get(reply, "unit")));
        if (json_object_get(reply, "error")) {
            node->facts = reply;
        }
    }
    return code;
}

static bool
is_reference(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
             const struct mu_takeover_node *node)
{
    return node == takeover->holder && mu_takeover_is_running(unit, node);
}

/* Once the cluster manages the unit, "muster drill" compares the nodes that are not excluded. */
static bool
is_compared(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
            const struct mu_takeover_node *node)
{
    return !node->fault && !is_reference(takeover, unit, node) &&
           (unit->is_new || node->was_outside || node->is_banned || node->lacked_unit);
}

int
mu_protect_compare_nodes(struct mu_protect *protect, const struct mu_takeover_unit *unit)
{
    struct mu_takeover *takeover = &protect->takeover;
    json_auto_t *replies = json_object();
    const struct scope compared = {NULL, unit, is_compared};
    json_t *task = task_make(protect, NULL, unit);
    const char *accepted =
        mu_edit_get(protect->edit->doc, protect->name, MU_EDIT_META, "drill-accept");
    struct mu_drill_site site = {.accepted = accepted ? accepted : "",
                                 .is_stateless = protect->is_stateless};
    json_t *reference = NULL;
    int code;

    (void)json_object_update_new(task,
                                 json_pack("{s:b, s:b, s:O*}", "protected", true, "validate",
                                           !mu_drill_is_finding_accepted(&site, "validate-all", ""),
                                           "provided", takeover->directories));
    code = task_run(protect, task, (struct scope){NULL, unit, is_reference}, replies);
    if (takeover->holder) {
        reference = json_object_get(json_object_get(replies, takeover->holder->name), "inventory");
    }
    mu_takeover_review_data(takeover, protect->name, reference, &site);
    mu_field_set(task, "wanted", mu_drill_collect_list_subjects(reference));
    code = code ? code : task_run(protect, task, compared, replies);
    for (size_t i = 0; !code && i < takeover->nodes.count; i++) {
        struct mu_takeover_node *node = &takeover->nodes.items[i];
        const json_t *reply = json_object_get(replies, node->name);

        if (mu_field_text(reply, "error")) {
            mu_takeover_add_finding(takeover, MU_TAKEOVER_FORCIBLE, NULL,
                                    "cannot examine node \"%s\": %s; try again, or use --force",
                                    node->name, mu_field_text(reply, "error"));
        } else if (reply && is_in_scope(takeover, compared, node)) {
            site.is_active = mu_takeover_is_running(unit, node);
            mu_takeover_review_inventory(takeover, node, json_object_get(reply, "inventory"),
                                         reference, site);
        }
    }
    return code;
}

static void
step_announce(struct mu_protect *protect, const char *step, struct scope scope, const char *text)
{
    json_auto_t *nodes = json_array();
    struct mu_text_buffer line;

    mu_text_buffer_init(&line, &protect->tool->arena);
    for (size_t i = 0; i < protect->takeover.nodes.count; i++) {
        const struct mu_takeover_node *node = &protect->takeover.nodes.items[i];

        if (is_in_scope(&protect->takeover, scope, node)) {
            mu_text_buffer_add(&line, "%s%s", line.length > 0 ? ", " : "", node->name);
            (void)json_array_append_new(nodes, json_string(node->name));
        }
    }
    if (line.length > 0) {
        mu_text_buffer_add(&line, ": %s", text);
        (void)json_array_append_new(protect->steps, json_pack("{s:s, s:O, s:s}", "step", step,
                                                              "nodes", nodes, "text", line.data));
    }
}

void
mu_protect_announce_step(struct mu_protect *protect, const char *step, mu_protect_filter *filter,
                         const char *text)
{
    step_announce(protect, step, (struct scope){.filter = filter}, text);
}

void
mu_protect_announce_units(struct mu_protect *protect, const char *step,
                          mu_protect_unit_filter *filter, const char *verb, const char *rest)
{
    mu_takeover_foreach_unit(unit, &protect->takeover)
    {
        step_announce(protect, step, (struct scope){NULL, unit, filter},
                      mu_text_make(&protect->tool->arena, "%s %s%s", verb, unit->name, rest));
    }
}

int
mu_protect_report_findings(struct mu_protect *protect)
{
    const struct mu_takeover_finding *findings = protect->takeover.findings.items;
    size_t count = protect->takeover.findings.count;
    struct mu_tool *tool = protect->tool;
    int code = MU_TOOL_OK;

    protect->takeover.findings.count = 0;
    for (size_t i = 0; i < count; i++) {
        if (findings[i].level == MU_TAKEOVER_REFUSAL) {
            return mu_tool_reject(tool, MU_TOOL_FAILED, findings[i].option, "%s", findings[i].text);
        }
    }
    for (size_t i = 0; i < count && !tool->is_forced; i++) {
        if (findings[i].level == MU_TAKEOVER_FORCIBLE &&
            mu_diagnostic_refuse(tool, findings[i].text, true)) {
            code = MU_TOOL_FAILED;
        }
    }
    for (size_t i = 0; i < count && !code; i++) {
        if (findings[i].level == MU_TAKEOVER_WARNING || tool->is_forced) {
            mu_tool_warn(tool, "%s", findings[i].text);
        }
    }
    return code;
}

/* No node is changed for a configuration that the daemon would then refuse. */
static int
commit_check(struct mu_cib_edit *edit)
{
    struct mu_tool *tool = edit->tool;
    const char *refusal = NULL;
    struct mu_text_buffer xml;

    mu_text_buffer_init(&xml, &tool->arena);
    mu_doc_write_pretty(mu_cib_request_find_section(edit->doc, "configuration"), 1, &xml);
    if (mu_client_authorize(
            tool,
            json_pack("{s:s, s:s, s:s?}", "request", "config", "xml", xml.data, "base", edit->base),
            &refusal)) {
        refusal = mu_snapshot_find_refusal(tool, mu_tool_span(xml.data, xml.length));
    }
    return refusal ? mu_diagnostic_refuse(tool, refusal, false) : MU_TOOL_OK;
}

void
mu_protect_report_unchanged(const struct mu_protect *protect, const struct mu_cib_edit *edit,
                            const char *node)
{
    mu_diagnostic_annotate(edit->tool, json_pack("{s:s, s:O, s:s*}", "name", protect->name, "steps",
                                                 protect->steps, "node", node));
    mu_result_set_changed(edit->tool, false);
    mu_cib_edit_report_unchanged(edit);
    mu_tool_say(edit->tool, "nothing to change");
}

int
mu_protect_confirm(struct mu_protect *protect, struct mu_cib_edit *edit, struct mu_snapshot *after)
{
    struct mu_tool *tool = protect->tool;
    bool is_shown = tool->is_dry_run || !(tool->is_json || (tool->is_quiet && tool->is_yes));
    int code = commit_check(edit);

    if (code) {
        return code;
    }
    mu_diagnostic_annotate(tool,
                           json_pack("{s:s, s:O}", "name", protect->name, "steps", protect->steps));
    code = is_shown ? mu_preview_show_assuming(edit, after) : MU_TOOL_OK;
    /* The steps can overwrite a disk or stop the service, so they must not scroll away. */
    if (!code && is_shown && !tool->is_json && json_array_size(protect->steps) > 0) {
        mu_output_line("this command itself would take these steps:");
        mu_field_foreach_in(step, protect->steps)
        {
            mu_output_line(mu_field_text(step, "text"));
        }
    }
    (void)fflush(stdout);
    if (!code && !tool->is_dry_run && !mu_tool_ask(tool, "Continue")) {
        return mu_tool_fail(tool, "cancelled: nothing was changed; to continue without a prompt, "
                                  "use --yes");
    }
    mu_result_set_changed(tool, code == MU_TOOL_OK);
    return code;
}
