/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Live drill plan: decides with the scheduler whether a drill can succeed, and predicts it. */

#include <string.h>

#include "api/fence_answers.h"
#include "crm/edit.h"
#include "explain/annotate.h"
#include "model/params.h"
#include "procedure/drill_override.h"
#include "sched/intent.h"
#include "show/failures.h"
#include "show/hazard.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/machines.h"
#include "tools/common/config/cib_edit.h"
#include "tools/common/preview/forecast.h"
#include "tools/common/preview/job_loss.h"
#include "tools/muster/drill/live_drill.h"
#include "tools/muster/job/job_query.h"
#include "whatif/downtime.h"
#include "whatif/inject.h"

#define REFUSED "cannot start the drill: "

bool
mu_live_drill_is_cluster_healthy(const struct mu_live_drill *drill)
{
    bool has_failed_drill = false;
    bool has_other = false;

    mu_field_foreach(one, drill->status, "problems")
    {
        const bool is_drill = mu_field_text_equals(one, "what", MU_FAILURES_LIVE_DRILL) &&
                              mu_field_text_equals(one, "code", "drill");

        has_failed_drill |= is_drill;
        has_other |= !is_drill && !mu_field_text_equals(one, "severity", "notice");
    }
    return mu_field_text_equals(drill->status, "health", "healthy") ||
           (mu_field_text_equals(drill->status, "health", "degraded") && has_failed_drill &&
            !has_other);
}

int
mu_live_drill_check_cluster(struct mu_live_drill *drill)
{
    struct mu_tool *tool = drill->tool;
    const char *conflict;
    const json_t *one;
    size_t i;
    int code;

    json_decref(drill->status);
    code = mu_live_status(tool, &drill->status);
    if (code) {
        return code;
    }
    json_array_foreach(json_object_get(drill->status, "overrides"), i, one)
    {
        if (mu_field_text(one, "until")) {
            return mu_tool_fail(tool,
                                REFUSED "a temporary %s, possibly of another drill, is in effect "
                                        "until %s; wait, or run \"%s\"",
                                mu_field_text(one, "kind"), mu_field_text(one, "until"),
                                mu_field_text(one, "clear"));
        }
    }
    conflict = mu_admission_start_procedure(tool, &drill->admission);
    if (conflict) {
        return mu_tool_fail(tool, REFUSED "%s; see \"muster status\"", conflict);
    }
    if (!mu_live_drill_is_cluster_healthy(drill)) {
        return mu_tool_fail(tool, REFUSED "the cluster is not healthy; fix the problems that "
                                          "\"muster status\" shows");
    }
    if (!mu_field_is_true(json_object_get(drill->status, "cluster"), "idle")) {
        return mu_tool_fail(tool, REFUSED "the cluster is not idle; run \"muster wait\" first");
    }
    return MU_TOOL_OK;
}

/* Returns what mu_machines_ask() does, or null. */
static json_t *
nodes_query(struct mu_tool *tool, const struct mu_node_query *query)
{
    struct mu_connection *ipc;
    json_t *machines = NULL;

    if (mu_client_open(tool, &ipc) == MU_TOOL_OK) {
        machines = mu_machines_ask(tool, ipc, query, &machines) ? NULL : machines;
        mu_connection_close(ipc);
    }
    return machines;
}

static void
versions_read(struct mu_live_drill *drill)
{
    json_t *machines = nodes_query(drill->tool, NULL);
    const json_t *one;
    size_t i;

    json_array_foreach(machines, i, one)
    {
        const char *version = mu_field_text(json_object_get(one, "facts"), "version");

        (void)json_object_set_new(drill->versions, mu_field_text(one, "node"),
                                  version ? json_string(version) : json_null());
    }
    json_decref(machines);
}

/* Returns why the origin must not be fenced, or null. */
static const char *
fence_obstacle_find(const struct mu_live_drill *drill, const struct mu_snapshot *snapshot)
{
    const json_t *cluster = json_object_get(drill->status, "cluster");
    const struct mu_votes *votes = mu_hazard_read_audit_facts(cluster, &drill->tool->arena).votes;
    struct mu_config_options options = {0};
    json_t *machines;
    json_t *nodes;
    bool *lost;
    bool works;

    mu_config_options_at(snapshot->config, snapshot->now_ms, &options, NULL);
    if (mu_field_text_equals(cluster, "local", drill->record.origin)) {
        return "the command runs on that node; run it on another node";
    }
    if (!options.fencing_enabled) {
        return "fencing is disabled; omit --fence";
    }
    if (!mu_text_equal_or_null(options.fencing_action, "reboot")) {
        return "fencing-action is not reboot, so the node would not return; omit --fence";
    }
    if (!votes) {
        return "Corosync's votes are unknown; try again later";
    }
    lost = mu_arena_new(&drill->tool->arena, bool, votes->nodes_count);
    if (mu_votes_find_node(votes, drill->record.origin) != MU_CONFIG_NONE) {
        lost[mu_votes_find_node(votes, drill->record.origin)] = true;
    }
    if (!mu_votes_is_quorate_without(votes, lost)) {
        return "the other nodes would lose quorum; omit --fence";
    }
    machines = nodes_query(drill->tool, &(struct mu_node_query){.type = MU_NODE_QUERY_FENCING});
    nodes = machines ? mu_fence_answers_evaluate(machines) : NULL;
    works = mu_field_is_true(mu_field_find(nodes, "node", drill->record.origin), "can_be_fenced");
    json_decref(nodes);
    json_decref(machines);
    return works ? NULL : "no working fence device was found; run \"muster fence check\"";
}

static void
fencing_warn(const struct mu_live_drill *drill)
{
    json_t *jobs = mu_job_query_list_active(drill->tool);
    json_t *losses = mu_job_loss_list_for_node(jobs, drill->record.origin);

    mu_tool_warn(drill->tool, "a fencing cannot be withdrawn: if it fails, the node stays unclean "
                              "until you repair the fence device or power the node off");
    if (json_array_size(losses) > 0) {
        mu_tool_warn(drill->tool,
                     "the fencing kills the jobs that run on node \"%s\"; to list them, run "
                     "\"muster simulate node-down %s\"",
                     drill->record.origin, drill->record.origin);
    }
    json_decref(losses);
    json_decref(jobs);
}

static int
node_failover_plan(struct mu_live_drill *drill, const json_t *node, const struct mu_forecast *now)
{
    bool is_fenced = mu_arguments_has(drill->tool, "--fence");
    const char *obstacle;

    drill->record.origin = mu_field_text(node, "name");
    drill->record.method = is_fenced ? MU_DRILL_FENCE : MU_DRILL_STANDBY;
    if (!mu_field_text_equals(node, "state", "online")) {
        return mu_tool_fail(drill->tool, REFUSED "the state of node \"%s\" is %s; expected online",
                            drill->record.origin, mu_field_text(node, "state"));
    }
    obstacle = is_fenced ? fence_obstacle_find(drill, now->snapshot) : NULL;
    if (is_fenced && !obstacle) {
        fencing_warn(drill);
    }
    return obstacle ? mu_tool_fail(drill->tool, "cannot fence node \"%s\" for a drill: %s",
                                   drill->record.origin, obstacle)
                    : MU_TOOL_OK;
}

static int
forecast_make(const struct mu_live_drill *drill, const struct mu_doc *cib, int phase,
              struct mu_forecast *ret_forecast)
{
    struct mu_doc *changed = mu_doc_copy(cib);
    struct mu_drill_record record = drill->record;
    struct mu_report report;
    int code = MU_TOOL_FAILED;

    record.progress.stage = phase == MU_LIVE_DRILL_FAILOVER ? MU_DRILL_LEAVING : MU_DRILL_RETURNING;
    record.progress.until_ms = mu_tool_now_ms() + INT32_MAX;
    mu_report_init(&report, &drill->tool->arena);
    if (mu_drill_override_apply(&record, changed, &report)) {
        mu_diagnostic_report(drill->tool, NULL, "", &report, true);
    } else {
        code = mu_forecast_make(drill->tool, changed, ret_forecast);
    }
    ret_forecast->is_promoted = drill->record.is_promotable;
    mu_doc_free(changed);
    return code;
}

/* The target is the node that the cluster would choose after a real failure. */
static int
resource_failover_plan(struct mu_live_drill *drill, const char *name, const struct mu_doc *cib,
                       struct mu_forecast forecast)
{
    struct mu_tool *tool = drill->tool;
    const struct mu_config *config = forecast.snapshot->config;
    uint32_t index = mu_config_find_resource(config, name);
    int code;

    if (index == MU_CONFIG_NONE) {
        return mu_error_not_found(tool, "resource or node", name, NULL, "status");
    }
    if (mu_arguments_has(tool, "--fence")) {
        return mu_tool_usage(tool, "--fence requires a node, but \"%s\" is a resource", name);
    }
    drill->record.resource = config->resources[mu_config_outermost(config, index)].id;
    drill->record.is_promotable = forecast.is_promoted =
        mu_edit_promotable(cib, drill->record.resource) != NULL;
    drill->record.origin = mu_forecast_place(&forecast, name, false);
    if (!drill->record.origin) {
        return mu_tool_fail(tool, REFUSED "resource \"%s\" is not %s; run \"muster why %s\"", name,
                            drill->record.is_promotable ? "promoted" : "running", name);
    }
    if (!drill->record.is_promotable && mu_intent_is_multi_instance(config, index)) {
        return mu_tool_fail(tool,
                            REFUSED "resource \"%s\" is cloned, and has no role that fails "
                                    "over; specify a node",
                            name);
    }
    drill->record.method = MU_DRILL_BAN;
    code = forecast_make(drill, cib, MU_LIVE_DRILL_FAILOVER, &forecast);
    drill->record.target = code ? NULL : mu_forecast_place(&forecast, drill->record.resource, true);
    if (drill->record.target) {
        drill->record.method = MU_DRILL_MOVE;
        code = forecast_make(drill, cib, MU_LIVE_DRILL_FAILOVER, &forecast);
        if (!code &&
            mu_forecast_is_at(&forecast, drill->record.resource, drill->record.origin, true)) {
            drill->record.method = MU_DRILL_BAN;
        }
    }
    return code;
}

static struct mu_drill_nodes
service_nodes_list(const struct mu_forecast *forecast, const struct mu_drill_service *service,
                   bool is_after)
{
    return mu_drill_step_list_service_nodes(forecast->arena, forecast->snapshot, forecast->plan,
                                            service, is_after);
}

static void
service_add(struct mu_drill_record *record, const struct mu_forecast *now, uint32_t index,
            bool is_promoted)
{
    const struct mu_config *config = now->snapshot->config;
    struct mu_drill_service service = {
        .id = config->resources[index].id,
        .top = config->resources[mu_config_outermost(config, index)].id,
        .is_promoted = is_promoted,
        .has_copies = !is_promoted && mu_intent_is_multi_instance(config, index)};

    service.home = service_nodes_list(now, &service, false);
    service.is_tested =
        mu_drill_record_find_host(service.home, record->origin) &&
        (!*record->resource || (!service.has_copies && strcmp(service.top, record->resource) == 0));
    if (service.home.count > 0) {
        record->services[record->services_count++] = service;
    }
}

/* Fence devices, connections and the parts of a bundle's replicas serve no client themselves. */
static void
services_list(struct mu_live_drill *drill, const struct mu_forecast *now)
{
    const struct mu_config *config = now->snapshot->config;
    const size_t count_max = 2 * (size_t)config->resources_count + 1;

    drill->record.services = mu_arena_new(now->arena, struct mu_drill_service, count_max);
    for (int i = 0; i < MU_LIVE_DRILL_PHASES; i++) {
        drill->phases[i].effects = mu_arena_new(now->arena, struct mu_live_drill_effect, count_max);
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const json_t *entry = mu_live_resource(drill->status, config->resources[i].id);
        const char *agent = mu_field_text(entry, "agent");

        if (!(agent && strncmp(agent, "stonith:", 8) == 0) &&
            !mu_field_text(entry, "remote_node") &&
            !(mu_field_is_true(entry, "implied") && mu_intent_is_multi_instance(config, i))) {
            service_add(&drill->record, now, i, false);
            service_add(&drill->record, now, i, true);
        }
    }
}

static void
replan(struct mu_forecast *forecast, const struct mu_snapshot *snapshot)
{
    forecast->snapshot = snapshot;
    forecast->plan = mu_annotate_plan(forecast->arena, snapshot, MU_SCHED_AHEAD);
}

/* Marks the promoted roles that the failover moves, unless the configuration has decided. */
static int
stop_before_promote_mark(struct mu_live_drill *drill, const struct mu_doc *cib)
{
    struct mu_forecast away = {0};
    int code = forecast_make(drill, cib, MU_LIVE_DRILL_FAILOVER, &away);

    for (size_t i = 0; i < drill->record.services_count && !code; i++) {
        struct mu_drill_service *service = &drill->record.services[i];
        const struct mu_params_context context = {
            .config = away.snapshot->config,
            .resource = mu_config_find_resource(away.snapshot->config, service->id),
            .now_ms = away.snapshot->now_ms};
        const struct mu_drill_nodes nodes = service_nodes_list(&away, service, true);

        service->needs_stop =
            service->is_promoted &&
            (service->is_tested || !mu_drill_step_is_on_home_nodes(service, nodes)) &&
            !mu_params_meta(&context, MU_OVERRIDE_STOP_FIRST, NULL);
    }
    return code;
}

/* Advances 'forecast' by one plan, because a former primary starts only in the next plan. */
static void
effects_predict(struct mu_live_drill *drill, struct mu_forecast *forecast, int phase)
{
    struct mu_arena *arena = &drill->tool->arena;
    const struct mu_downtimes *all =
        mu_downtime_estimate(arena, forecast->snapshot, forecast->plan);

    replan(forecast, mu_inject_plan(arena, forecast->snapshot, forecast->plan));
    for (size_t i = 0; i < drill->record.services_count; i++) {
        struct mu_drill_service *service = &drill->record.services[i];
        struct mu_live_drill_effect *effect = mu_live_drill_get_effect(drill, service, phase);
        uint32_t primitive = mu_config_find_resource(forecast->snapshot->config, service->id);
        const struct mu_drill_nodes nodes = service_nodes_list(forecast, service, true);
        size_t interrupted = 0;

        effect->predicted = mu_live_drill_join_node_names(arena, nodes);
        for (const struct mu_downtime *one = all->items; one != all->items + all->count; one++) {
            if (one->primitive == primitive && one->is_promotion == service->is_promoted &&
                (one->kind == MU_DOWNTIME_PAUSES || one->kind == MU_DOWNTIME_BEGINS) &&
                ++interrupted == nodes.count) {
                effect->predicted_ms = one->end_ms - one->begin_ms;
                effect->is_upper_bound = one->unmeasured != MU_PLAN_NONE;
            }
        }
        effect->predicted_ms = *effect->predicted ? effect->predicted_ms : -1;
        if (phase == MU_LIVE_DRILL_FAILOVER) {
            service->is_stopping = !*effect->predicted;
            service->is_returning =
                !service->has_copies && !mu_drill_step_is_on_home_nodes(service, nodes);
        }
    }
}

/* Returns a move or ban of the resource 'top' or of a part of it, or null. */
static const json_t *
move_or_ban_find(const json_t *status, const char *top)
{
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(status, "overrides"), i, one)
    {
        if (mu_field_text(one, "constraint") &&
            mu_live_is_below(status, mu_live_resource(status, mu_field_text(one, "resource")),
                             top)) {
            return one;
        }
    }
    return NULL;
}

static int
service_check(const struct mu_live_drill *drill, const struct mu_drill_service *service)
{
    struct mu_tool *tool = drill->tool;
    const json_t *override = move_or_ban_find(drill->status, service->top);
    bool is_subject = *drill->record.resource && service->is_tested;

    if (override && (is_subject || service->is_returning)) {
        return mu_tool_fail(tool, REFUSED "a %s of resource \"%s\" is in effect; run \"%s\"",
                            mu_field_text(override, "kind"), service->top,
                            mu_field_text(override, "clear"));
    }
    if (service->is_stopping && (is_subject || !mu_arguments_has(tool, "--allow-stop"))) {
        return mu_tool_fail(tool,
                            REFUSED "no other node could %s resource \"%s\"; run \"muster why "
                                    "%s\"%s",
                            service->is_promoted ? "promote" : "run", service->id, service->id,
                            is_subject ? "" : ", or use --allow-stop to let it stop");
    }
    if (service->is_tested &&
        mu_live_has_place(
            mu_live_drill_get_effect(drill, service, MU_LIVE_DRILL_FAILOVER)->predicted,
            drill->record.origin)) {
        return mu_tool_fail(tool,
                            REFUSED "resource \"%s\" would not leave node \"%s\"; run \"muster why "
                                    "%s\" to check that it is managed",
                            service->id, drill->record.origin, service->id);
    }
    return MU_TOOL_OK;
}

static int
services_check(const struct mu_live_drill *drill, const struct mu_config *config)
{
    bool has_test = false;
    int code = MU_TOOL_OK;

    for (size_t i = 0; i < drill->record.services_count && !code; i++) {
        const struct mu_drill_service *service = &drill->record.services[i];
        const char *type = config->resources[mu_config_find_resource(config, service->id)].type;

        has_test |= (service->is_tested || service->is_returning) && !service->is_stopping;
        code = service_check(drill, service);
        if (!code && service->is_promoted && service->is_returning &&
            mu_text_equal_or_null(type, "pgsql")) {
            mu_tool_warn(drill->tool,
                         "the failback of resource \"%s\" will fail: the pgsql agent does not "
                         "restart a former primary until you replace its data; see POSTGRESQL in "
                         "muster-drill-live(8)",
                         service->id);
        }
    }
    if (!code && !has_test) {
        return mu_tool_fail(drill->tool,
                            REFUSED "no service would fail over from node \"%s\"; "
                                    "specify another resource or node",
                            drill->record.origin);
    }
    return code;
}

/* The order of the nodes depends on which remote nodes have an entry in the configuration. */
static void
config_replace(struct mu_arena *arena, struct mu_snapshot *snapshot, const struct mu_config *config)
{
    struct mu_status *status = mu_arena_copy(arena, snapshot->status, sizeof(*status));
    struct mu_status_node *nodes =
        mu_arena_copy(arena, status->nodes, status->nodes_count * sizeof(*nodes));

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_config_node *node = mu_config_find_node(config, nodes[i].name);

        nodes[i].config_node = node ? (uint32_t)(node - config->nodes) : MU_CONFIG_NONE;
    }
    status->nodes = nodes;
    snapshot->status = status;
    snapshot->config = config;
}

static int
phases_predict(struct mu_live_drill *drill, const struct mu_doc *cib)
{
    struct mu_arena *arena = &drill->tool->arena;
    bool is_fenced = drill->record.method == MU_DRILL_FENCE;
    struct mu_forecast away = {0};
    struct mu_forecast back = {0};
    struct mu_snapshot *later;
    uint32_t origin = 0;
    int code = forecast_make(drill, cib, MU_LIVE_DRILL_FAILOVER, &away);

    if (code) {
        return code;
    }
    while (strcmp(away.snapshot->status->nodes[origin].name, drill->record.origin) != 0) {
        if (++origin == away.snapshot->status->nodes_count) {
            return mu_error_no_node(drill->tool, drill->record.origin);
        }
    }
    if (is_fenced) {
        replan(&away, mu_inject_node_lost(arena, away.snapshot, origin));
    }
    effects_predict(drill, &away, MU_LIVE_DRILL_FAILOVER);
    code = services_check(drill, away.snapshot->config);
    code = code ? code : forecast_make(drill, cib, MU_LIVE_DRILL_FAILBACK, &back);
    if (code) {
        return code;
    }
    later = mu_inject_plan(arena, away.snapshot, away.plan);
    later = is_fenced ? mu_inject_node_joined(arena, later, origin) : later;
    config_replace(arena, later, back.snapshot->config);
    replan(&back, later);
    /* A role returns only in the plan after the one that starts its instance. */
    effects_predict(drill, &back, MU_LIVE_DRILL_FAILBACK);
    effects_predict(drill, &back, MU_LIVE_DRILL_FAILBACK);
    return MU_TOOL_OK;
}

int
mu_live_drill_plan(struct mu_live_drill *drill, const char *name)
{
    struct mu_tool *tool = drill->tool;
    const json_t *nodes = json_object_get(drill->before, "nodes");
    const json_t *node = mu_live_resource(drill->before, name)
                             ? mu_field_find(nodes, "name", name)
                             : mu_field_find_any_case(nodes, "name", name);
    struct mu_forecast now = {0};
    struct mu_cib_edit edit;
    int code = mu_cib_edit_open(tool, true, &edit);

    if (code) {
        return code;
    }
    if (tool->is_partial) {
        mu_cib_edit_close(&edit);
        return mu_tool_fail(tool, "permission denied: a live drill requires read access to the "
                                  "whole cluster");
    }
    drill->record.listed = mu_drill_override_list_remotes(&tool->arena, edit.doc);
    code = mu_forecast_make(tool, edit.doc, &now);
    if (!code) {
        code = node ? node_failover_plan(drill, node, &now)
                    : resource_failover_plan(drill, name, edit.doc, now);
    }
    if (!code) {
        services_list(drill, &now);
        code = stop_before_promote_mark(drill, edit.doc);
        code = code ? code : phases_predict(drill, edit.doc);
    }
    if (!code && mu_drill_record_is_draining(&drill->record) &&
        mu_field_number(node, "tasks") > 0) {
        mu_tool_warn(tool,
                     "the failover waits for the job tasks on node \"%s\"; restartable tasks are "
                     "stopped after 5 min, or after half of --timeout",
                     drill->record.origin);
    }
    if (!code) {
        versions_read(drill);
    }
    mu_cib_edit_close(&edit);
    return code;
}
