/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster unprotect": returns a protected service to systemd without stopping it.
 *
 * The cluster stops a deleted resource wherever it is recorded as active, or could have been
 * probed. So the group is first put in maintenance with resource-discovery=never, then its history
 * is cleared, and only then is it deleted. */

#include "crm/edit.h"
#include "model/cib_request.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/request.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/xml.h"
#include "tools/muster/commands.h"
#include "tools/muster/protect/protect.h"
#include "whatif/inject.h"

enum { IDLE_WAIT_MS = 300000 };

static int
group_delete(struct mu_cib_edit *edit, void *context)
{
    const struct mu_protect *protect = context;

    return mu_protect_apply_crm(edit, "delete %s %s %s", protect->name,
                                protect->takeover.address ? protect->address_id : "",
                                protect->takeover.unit ? protect->unit_id : "");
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
    struct mu_report report;

    if (group_delete(edit, context)) {
        return MU_TOOL_FAILED;
    }
    resources = mu_doc_edit(edit->doc, mu_cib_request_find_section(edit->doc, "resources"));
    mu_doc_append(resources, mu_doc_make_copy(edit->doc, group));
    mu_report_init(&report, &edit->tool->arena);
    if (mu_edit_maintenance(edit->doc, protect->name, true, &report) < 0) {
        mu_diagnostic_report(edit->tool, NULL, "", &report, true);
        return MU_TOOL_FAILED;
    }
    return mu_protect_apply_crm(edit,
                                "location %s %s resource-discovery=never rule -inf: defined #uname",
                                protect->release_id, protect->name);
}

static bool
is_idle(const json_t *status, void *context)
{
    (void)context;
    return mu_field_is_true(json_object_get(status, "cluster"), "idle");
}

/* Fails if the group is then active anywhere but on the node 'expected', which may be empty. */
static int
idle_await(struct mu_protect *protect, const char *expected)
{
    struct mu_tool *tool = protect->tool;
    json_auto_t *status = NULL;
    bool is_done = false;
    int code = mu_live_wait(tool, mu_tool_timeout_ms(tool, IDLE_WAIT_MS), is_idle, NULL, &status,
                            &is_done);
    const char *places = code ? "" : mu_live_places(tool, status, protect->name);

    if (!code && (!is_done || (*places && !mu_text_equal(places, expected)))) {
        return mu_tool_fail(tool,
                            "cannot release group \"%s\": %s; the group stays in maintenance; "
                            "check \"muster status\", and repeat the command",
                            protect->name,
                            is_done ? mu_text_make(&tool->arena, "it is recorded on %s", places)
                                    : "the cluster is still busy");
    }
    return code;
}

static int
group_release(struct mu_protect *protect, bool was_enabled)
{
    struct mu_tool *tool = protect->tool;
    const struct mu_takeover_node *holder = protect->takeover.holder;
    struct mu_tool_voice voice = mu_tool_hush(tool);
    int code = mu_cib_edit_run(tool, group_detach, protect);

    code = code ? code : idle_await(protect, holder ? holder->name : "");
    if (!code && was_enabled) {
        code = mu_protect_run_step(protect, "enable", mu_protect_is_holder);
    }
    code =
        code ? code
             : mu_request_send(tool, "refresh", (const char *[]){"resource", protect->name, NULL});
    code = code ? code : idle_await(protect, "");
    if (!code && protect->takeover.unit) {
        code = mu_protect_run_step(protect, "release", NULL);
    }
    mu_tool_speak(tool, voice);
    return code ? code : mu_cib_edit_run(tool, group_delete, protect);
}

static int
holder_find(struct mu_protect *protect)
{
    struct mu_takeover *takeover = &protect->takeover;

    /* After an interruption, only the nodes know it. */
    for (size_t i = 0; !takeover->holder && i < takeover->nodes.count; i++) {
        struct mu_takeover_node *node = &takeover->nodes.items[i];

        if (takeover->unit ? mu_takeover_is_running(node) : mu_takeover_has_address(node)) {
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

static void
steps_announce(struct mu_protect *protect, bool was_enabled)
{
    const struct mu_takeover *takeover = &protect->takeover;
    const struct mu_takeover_node *holder = takeover->holder;
    const char *unit = takeover->unit;

    if (holder && mu_takeover_is_running(holder)) {
        mu_protect_announce_step(
            protect, "keep", mu_protect_is_holder,
            mu_text_make(takeover->arena, "keep %s running, without failover", unit));
    } else if (unit) {
        mu_tool_warn(protect->tool,
                     "unit \"%s\" is not running; to start it, run \"systemctl enable --now %s\" "
                     "on %s",
                     unit, unit, holder ? holder->name : "one node");
    }
    if (was_enabled) {
        mu_protect_announce_step(protect, "enable", mu_protect_is_holder,
                                 mu_text_make(takeover->arena, "enable %s at boot", unit));
    }
    if (holder && mu_takeover_has_address(holder)) {
        const json_t *facts = json_object_get(holder->facts, "address");

        mu_protect_announce_step(
            protect, "keep-address", mu_protect_is_holder,
            mu_text_make(takeover->arena,
                         "keep the address until the next boot or \"ip address del %s/%d dev %s\"",
                         takeover->address, (int)mu_field_number(facts, "prefix"),
                         mu_field_text_or(facts, "nic", "INTERFACE")));
    }
}

static int
group_check(struct mu_protect *protect, const struct mu_doc *cib, uint32_t index)
{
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
                     (takeover->unit && takeover->address ? 2U : 1U)) {
        return mu_tool_fail(protect->tool,
                            "group \"%s\" has further members; first run \"muster configure "
                            "modgroup %s remove ID\" for each of them",
                            protect->name, protect->name);
    }
    return code;
}

static int
service_unprotect(struct mu_cib_edit *edit, void *context)
{
    struct mu_protect *protect = context;
    struct mu_tool *tool = edit->tool;
    uint32_t index = mu_config_find_resource(protect->snapshot->config, protect->name);
    const char *mark =
        mu_edit_get(edit->doc, protect->unit_id, MU_EDIT_META, MU_PROTECT_WAS_ENABLED);
    bool was_enabled = false;
    const struct mu_snapshot *cleared = protect->snapshot;
    struct mu_snapshot *after = NULL;
    int code = group_check(protect, edit->doc, index);

    was_enabled = mark && mu_text_parse_bool(mark, &was_enabled) == 0 && was_enabled;
    code = code ? code : mu_protect_examine_nodes(protect, edit->doc);
    code = code ? code : holder_find(protect);
    code = code ? code : group_delete(edit, protect);
    code = code ? code : mu_snapshot_foretell(tool, edit->doc, &after);
    if (code) {
        return code;
    }
    for (uint32_t i = 0; i < cleared->status->nodes_count; i++) {
        cleared = mu_inject_cleanup(&tool->arena, cleared, i, index, true);
    }
    after->status = cleared->status;
    steps_announce(protect, was_enabled);
    code = mu_protect_confirm(protect, edit, after);
    return code || tool->is_dry_run ? code : group_release(protect, was_enabled);
}

static int
resource_unprotect(struct mu_cib_edit *edit, void *context)
{
    return mu_protect_is_database(context, edit->doc) ? mu_protect_release_database(edit, context)
                                                      : service_unprotect(edit, context);
}

int
mu_muster_unprotect_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_protect protect = {.tool = tool, .takeover.arena = &tool->arena};

    (void)argc;
    mu_protect_set_name(&protect, argv[0]);
    return mu_protect_run_command(&protect, resource_unprotect);
}
