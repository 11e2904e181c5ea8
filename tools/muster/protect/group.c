/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The target for the group that holds the members of the other targets.
 *
 * The nodes are first brought into the state that the group will have, so that the probes of the
 * single commit find nothing to start or stop.
 *
 * The cluster stops a deleted resource wherever it is recorded as active, or could have been
 * probed. So the group is first put in maintenance with resource-discovery=never, then its history
 * is cleared, and only then is it deleted. */

#include "base/array.h"
#include "cib/cib_request.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/request.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/xml.h"
#include "tools/muster/drill/drill.h"
#include "tools/muster/protect/data.h"
#include "whatif/inject.h"

enum { START_WAIT_MS = 300000, IDLE_WAIT_MS = 300000 };

static int
group_inspect(struct mu_protect *protect)
{
    int code = mu_protect_find_group(protect, protect->edit->doc);

    if (!code && protect->takeover.units.count == 0 && !protect->takeover.address) {
        return mu_error_missing_argument(protect->tool, "UNIT or --ip ADDRESS");
    }
    return code ? code : mu_protect_examine_nodes(protect, protect->edit->doc);
}

static int
group_review(struct mu_protect *protect)
{
    struct mu_takeover *takeover = &protect->takeover;
    const char *stateless =
        mu_edit_get(protect->edit->doc, protect->name, MU_EDIT_META, "stateless");
    const struct mu_takeover_unit *added =
        MU_FIND(unit, takeover->units.items, takeover->units.count, unit->is_new);
    bool was_stateless = false;

    if (stateless && mu_text_parse_bool(stateless, &was_stateless) == 0 && was_stateless) {
        if (added && !protect->is_stateless) {
            return mu_tool_fail(protect->tool,
                                "group \"%s\" is stateless; if two instances of unit \"%s\" can do "
                                "no harm either, use --stateless",
                                protect->name, added->name);
        }
        protect->is_stateless = true;
    }
    if (!takeover->holder && protect->nodes && *protect->places) {
        return mu_tool_reject(
            protect->tool, MU_TOOL_FAILED, "--nodes",
            "group \"%s\" runs on %s, which --nodes omits; first move it with \"muster resource move\"",
            protect->name, protect->places);
    }
    mu_takeover_review_facts(takeover);
    if (!protect->is_stateless && (takeover->is_unit_new || takeover->is_address_new)) {
        mu_takeover_review_fencing(takeover, protect->snapshot, !mu_data_moves_in(protect));
        if (!protect->data || !protect->data->is_switched) {
            mu_takeover_review_instances(takeover);
        }
    }
    return MU_TOOL_OK;
}

static const struct mu_protect_member *
configured_member_find(const struct mu_protect *protect, size_t from)
{
    return MU_FIND(one, protect->members.items + from, protect->members.count - from,
                   mu_protect_find_object(protect->edit->doc, one->id));
}

static int
members_create(struct mu_protect *protect)
{
    const struct mu_protect_member *members = protect->members.items;
    const struct mu_doc *cib = protect->edit->doc;
    const char *name = protect->name;
    const bool has_group = mu_protect_find_object(cib, name) != NULL;
    const char *ids = "";
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &protect->tool->arena);
    for (size_t i = 0; i < protect->members.count; i++) {
        const struct mu_protect_member *next = configured_member_find(protect, i);

        if (next == &members[i]) {
            continue;
        }
        mu_text_buffer_add(&text, "primitive %s %s\n", members[i].id, members[i].definition);
        ids = mu_text_make(&protect->tool->arena, "%s %s", ids, members[i].id);
        if (has_group) {
            mu_text_buffer_add(&text, "modgroup %s add %s %s %s\n", name, members[i].id,
                               next ? "before" : "", next ? next->id : "");
        }
    }
    if (!has_group) {
        mu_text_buffer_add(
            &text,
            "group %s%s meta resource-stickiness=100 migration-threshold=3 failure-backoff=2s\n",
            name, ids);
        if (!protect->snapshot->config->options.symmetric_cluster) {
            mu_text_buffer_add(&text, "location %s-anywhere %s rule 0: defined #uname\n", name,
                               name);
        }
    }
    return text.length > 0 ? mu_protect_apply_crm(protect->edit, "%s", text.data) : MU_TOOL_OK;
}

static int
group_configure(struct mu_protect *protect)
{
    int code = members_create(protect);

    if (!code && protect->is_stateless) {
        code = mu_protect_write_value(protect->edit, protect->name,
                                      (struct mu_edit_value){MU_EDIT_META, "stateless", "true"});
    }
    return code ? code : mu_protect_write_exclusions(protect->edit, protect);
}

static bool
is_taken_running(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
                 const struct mu_takeover_node *node)
{
    return unit->is_new && node == takeover->holder && mu_takeover_is_running(unit, node);
}

static int
group_preview(struct mu_protect *protect)
{
    mu_protect_announce_units(protect, "keep", is_taken_running, "take over the running", "");
    return MU_TOOL_OK;
}

/* Refuses a plan that would disturb a new member. Members stop from the last one on. */
static int
group_predict(struct mu_protect *protect)
{
    struct mu_takeover *takeover = &protect->takeover;
    const struct mu_takeover_node *holder = takeover->holder;
    uint32_t node =
        holder ? mu_status_find_node(protect->after->status, holder->name) : MU_CONFIG_NONE;
    const char *kept = NULL;
    const struct mu_plan *plan;

    if (!holder || node == MU_CONFIG_NONE) {
        return MU_TOOL_OK;
    }
    if (protect->data && !protect->data->is_configured) {
        protect->after =
            mu_inject_found_running(takeover->arena, protect->after, node, protect->data->id);
    }
    if (takeover->is_address_new && !protect->is_address_replaced) {
        kept = protect->address_id;
        protect->after = mu_inject_found_running(takeover->arena, protect->after, node, kept);
    }
    mu_takeover_foreach_unit(unit, takeover)
    {
        if (is_taken_running(takeover, unit, holder)) {
            kept = mu_takeover_is_trigger(unit->name) ? kept : unit->id;
            protect->after =
                mu_inject_found_running(takeover->arena, protect->after, node, unit->id);
        }
    }
    if (mu_data_moves_in(protect)) {
        return MU_TOOL_OK; /* The preview announces a restart anyway. */
    }
    plan =
        mu_snapshot_plan_change(protect->tool, protect->after, mu_cib_edit_before(protect->edit));
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *one = &plan->actions[i];

        if (kept && one->task == MU_TASK_STOP && mu_text_equal_or_null(one->op.resource, kept)) {
            mu_takeover_add_finding(takeover, MU_TAKEOVER_FORCIBLE, NULL,
                                    "the cluster would stop the service on node \"%s\"; --dry-run "
                                    "shows the cause, and --force accepts the interruption",
                                    holder->name);
        }
    }
    return MU_TOOL_OK;
}

static int
group_cancel(struct mu_protect *protect)
{
    if (protect->is_incomplete) {
        mu_tool_warn(protect->tool,
                     "the takeover is incomplete; repeat the command to complete it");
    }
    return MU_TOOL_OK;
}

static bool
is_settled(const json_t *status, void *context)
{
    return mu_field_is_true(json_object_get(status, "cluster"), "idle") &&
           mu_live_resource(status, ((const struct mu_protect *)context)->name);
}

static int
result_await(struct mu_protect *protect)
{
    struct mu_tool *tool = protect->tool;
    const char *last = protect->members.items[protect->members.count - 1].id;
    json_auto_t *status = NULL;
    bool is_idle = false;
    const char *place;
    int code = mu_live_wait(tool, mu_tool_timeout_ms(tool, START_WAIT_MS), is_settled, protect,
                            &status, &is_idle);

    if (code) {
        return code;
    }
    place = mu_live_places(tool, status, last);
    if (!*place && mu_field_text_equals(mu_live_resource(status, last), "target_role", "Stopped")) {
        mu_tool_say(tool, "%s stays stopped until \"muster resource start %s\"", protect->name,
                    protect->name);
        return MU_TOOL_OK;
    }
    if (!is_idle || !*place || mu_field_is_true(mu_live_resource(status, last), "failed")) {
        mu_diagnostic_annotate(tool, json_pack("{s:b, s:n}", "ok", false, "node"));
        return mu_tool_fail(tool, "group \"%s\" is configured, but %s; run \"muster why %s\"",
                            protect->name, is_idle ? "is not running" : "the cluster is still busy",
                            last);
    }
    mu_diagnostic_annotate(tool, json_pack("{s:s}", "node", place));
    mu_tool_say(tool, "%s is protected and runs on %s; to undo this, run \"muster unprotect %s\"",
                protect->name, place, protect->name);
    return protect->takeover.lowers_tolerance ? mu_muster_drill_compare(tool, protect->name)
                                              : MU_TOOL_OK;
}

static int
group_report(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    const struct mu_takeover_node *holder = takeover->holder;
    const struct mu_takeover_unit *stopped = MU_FIND(
        unit, takeover->units.items, takeover->units.count, !mu_takeover_is_running(unit, holder));
    const bool is_running = holder && (!stopped || json_object_get(holder->facts, "error"));

    if (!protect->is_unchanged) {
        return result_await(protect);
    }
    if (!is_running) {
        mu_tool_warn(protect->tool,
                     "group \"%s\" is configured, but is not running; run \"muster why %s\"",
                     protect->name, stopped ? stopped->id : protect->address_id);
    }
    mu_protect_report_unchanged(protect, protect->edit, is_running ? holder->name : NULL);
    return mu_client_settle(protect->tool);
}

static int
group_inspect_undo(struct mu_protect *protect)
{
    const struct mu_doc *cib = protect->edit->doc;
    const uint32_t index = mu_config_find_resource(protect->snapshot->config, protect->name);
    const struct mu_takeover *takeover = &protect->takeover;
    bool is_group = index != MU_CONFIG_NONE &&
                    protect->snapshot->config->resources[index].kind == MU_RESOURCE_GROUP;
    const char *owner = is_group ? NULL : mu_protect_find_owner(protect, protect->name);
    int code;

    if (owner) {
        return mu_tool_fail(
            protect->tool,
            "\"%s\" is part of group \"%s\"; to release the whole group, run \"muster unprotect %s\"",
            protect->name, owner, owner);
    }
    if (index == MU_CONFIG_NONE &&
        (mu_text_equal(protect->name, "postgresql") ||
         mu_protect_find_object(
             cib, mu_text_make(takeover->arena, "%s-db-replication", protect->name)))) {
        return mu_tool_fail(
            protect->tool,
            "resource \"%s\" not found; if a delete or a rollback has removed it, the database stays disabled; run \"muster protect postgresql --name %s --ip ADDRESS\" on the last primary, and then repeat this command; see muster-protect(8)",
            protect->name, protect->name);
    }
    code = index == MU_CONFIG_NONE ? mu_error_no_resource(protect->tool, protect->name)
                                   : mu_protect_read_group(protect, cib);
    if (!code && protect->snapshot->config->resources[index].children_count >
                     takeover->units.count + (takeover->address ? 1 : 0) +
                         (mu_data_has_volume(protect, cib) ? 1 : 0)) {
        return mu_tool_fail(protect->tool,
                            "group \"%s\" has further members; first run \"muster configure "
                            "modgroup %s remove ID\" for each of them",
                            protect->name, protect->name);
    }
    return code ? code : mu_protect_examine_nodes(protect, cib);
}

static int
group_delete(struct mu_cib_edit *edit, const struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    const char *ids = takeover->address ? protect->address_id : "";

    if (protect->data && protect->data->is_configured) {
        ids = mu_text_make(takeover->arena, "%s %s", ids, protect->data->id);
    }
    mu_takeover_foreach_unit(unit, takeover)
    {
        ids = mu_text_make(takeover->arena, "%s %s", ids, unit->id);
    }
    return mu_protect_apply_crm(edit, "delete %s %s", protect->name, ids);
}

static int
group_configure_undo(struct mu_protect *protect)
{
    return group_delete(protect->edit, protect);
}

static int
holder_find(struct mu_protect *protect)
{
    struct mu_takeover *takeover = &protect->takeover;

    /* After an interruption, only the nodes know it. */
    for (size_t i = 0; !takeover->holder && i < takeover->nodes.count; i++) {
        struct mu_takeover_node *node = &takeover->nodes.items[i];

        if (takeover->units.count > 0 ? mu_takeover_runs_any_unit(takeover, node)
                                      : mu_takeover_has_address(node)) {
            takeover->holder = node;
        }
    }
    if (takeover->holder && mu_field_text(takeover->holder->facts, "error")) {
        return mu_tool_fail(protect->tool,
                            "cannot examine node \"%s\", which runs the service: %s; repeat the "
                            "command after the recovery",
                            takeover->holder->name,
                            mu_field_text(takeover->holder->facts, "error"));
    }
    return MU_TOOL_OK;
}

static int
group_preview_undo(struct mu_protect *protect)
{
    const struct mu_snapshot *cleared = protect->snapshot;
    const uint32_t index = mu_config_find_resource(cleared->config, protect->name);

    for (uint32_t i = 0; i < cleared->status->nodes_count; i++) {
        cleared = mu_inject_cleanup(&protect->tool->arena, cleared, i, index, true);
    }
    protect->after->status = cleared->status;
    return holder_find(protect);
}

/* The group loses its constraints now, or its dependents would stop with its history. */
static int
group_detach(struct mu_cib_edit *edit, void *context)
{
    const struct mu_protect *protect = context;
    struct mu_doc_element *resources;
    MU_XML_AUTO struct mu_doc *before = mu_doc_copy(edit->doc);
    const struct mu_doc_element *group =
        mu_doc_find(mu_cib_request_find_section(before, "resources"), protect->name);

    if (group_delete(edit, context)) {
        return MU_TOOL_FAILED;
    }
    resources = mu_doc_edit(edit->doc, mu_cib_request_find_section(edit->doc, "resources"));
    mu_doc_append(resources, mu_doc_make_copy(edit->doc, group));
    if (mu_protect_enter_maintenance(edit, protect)) {
        return MU_TOOL_FAILED;
    }
    /* A repeated command must ignore the same nodes. */
    if (mu_protect_write_limit(edit, protect, protect->name)) {
        return MU_TOOL_FAILED;
    }
    return mu_protect_apply_crm(edit,
                                "location %s %s resource-discovery=never rule -inf: defined #uname",
                                protect->release_id, protect->name);
}

static bool
is_cluster_idle(const json_t *status, void *context)
{
    (void)context;
    return mu_field_is_true(json_object_get(status, "cluster"), "idle");
}

/* Fails if the group is then active anywhere but on the node 'expected', which may be empty. */
int
mu_protect_enter_maintenance(struct mu_cib_edit *edit, const struct mu_protect *protect)
{
    struct mu_report report;

    mu_report_init(&report, &edit->tool->arena);
    if (mu_edit_maintenance(edit->doc, protect->name, true, &report) < 0) {
        mu_diagnostic_report(edit->tool, NULL, "", &report, true);
        return MU_TOOL_FAILED;
    }
    return MU_TOOL_OK;
}

int
mu_protect_await_idle(struct mu_protect *protect, const char *expected)
{
    struct mu_tool *tool = protect->tool;
    json_auto_t *status = NULL;
    bool is_done = false;
    int code = mu_live_wait(tool, mu_tool_timeout_ms(tool, IDLE_WAIT_MS), is_cluster_idle, NULL,
                            &status, &is_done);
    const char *places = code ? "" : mu_live_places(tool, status, protect->name);

    if (!code && (!is_done || (*places && !mu_text_equal(places, expected)))) {
        return mu_tool_fail(tool,
                            "cannot continue with group \"%s\", which is now in maintenance: %s; "
                            "check \"muster status\", and repeat the command",
                            protect->name,
                            is_done ? mu_text_make(&tool->arena, "it is recorded on %s", places)
                                    : "the cluster is still busy");
    }
    return code;
}

static int
group_release(struct mu_protect *protect)
{
    struct mu_tool *tool = protect->tool;
    const struct mu_takeover_node *holder = protect->takeover.holder;
    struct mu_tool_voice voice = mu_tool_hush(tool);
    int code = mu_cib_edit_run(tool, group_detach, protect);

    code = code ? code : mu_protect_await_idle(protect, holder ? holder->name : "");
    code =
        code ? code
             : mu_request_send(tool, "refresh", (const char *[]){"resource", protect->name, NULL});
    code = code ? code : mu_protect_await_idle(protect, "");
    mu_tool_speak(tool, voice);
    return code;
}

const struct mu_protect_target mu_protect_group = {{
    [MU_PROTECT_INSPECT] = group_inspect,
    [MU_PROTECT_REVIEW] = group_review,
    [MU_PROTECT_CONFIGURE] = group_configure,
    [MU_PROTECT_PREVIEW] = group_preview,
    [MU_PROTECT_PREDICT] = group_predict,
    [MU_PROTECT_CANCEL] = group_cancel,
    [MU_PROTECT_REPORT] = group_report,
    [MU_PROTECT_UNDO_INSPECT] = group_inspect_undo,
    [MU_PROTECT_UNDO_CONFIGURE] = group_configure_undo,
    [MU_PROTECT_UNDO_PREVIEW] = group_preview_undo,
    [MU_PROTECT_UNDO] = group_release,
}};
