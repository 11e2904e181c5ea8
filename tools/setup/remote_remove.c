/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remote remove: a remote or guest node leaves the cluster permanently.
 *
 * Its salt goes with its connection, so its key is dead even if the machine cannot be reached. */
#include "base/name_ranges.h"
#include "base/text.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/machines.h"
#include "tools/common/config/cib_edit.h"
#include "tools/setup/remote.h"
#include "tools/setup/remote_entry.h"
#include "tools/setup/setup.h"

enum { NAMES_LENGTH_MAX = 200, UNLISTED_MS = 10000 };

struct removal {
    const char *name;
    const char *guest; /* The resource of a guest node; else null. */
};

const char *
mu_setup_remote_names(struct mu_tool *tool, const json_t *status, bool are_online)
{
    MU_VEC(const char *) names = {0};
    const json_t *node;
    size_t i;

    json_array_foreach(json_object_get(status, "nodes"), i, node)
    {
        if ((mu_field_text_equals(node, "kind", "remote") ||
             mu_field_text_equals(node, "kind", "guest")) &&
            mu_field_is_true(node, "online") == are_online) {
            *mu_vec_add(&tool->arena, &names) = mu_field_text(node, "name");
        }
    }
    return names.count > 0
               ? mu_name_ranges_format(&tool->arena, names.items, names.count, NAMES_LENGTH_MAX)
               : "";
}

static int
entry_delete(struct mu_cib_edit *edit, void *context)
{
    const struct removal *removal = context;
    struct mu_report report;
    int error;

    edit->is_silent = true;
    mu_report_init(&report, &edit->tool->arena);
    error = mu_setup_remote_entry_delete(edit->doc, removal->name, removal->guest, &report);
    mu_diagnostic_report(edit->tool, NULL, "", &report, error != 0);
    return error ? MU_TOOL_FAILED : MU_TOOL_OK;
}

/* Returns whether the node will destroy itself when its connection stops. If it left by itself,
 * the cluster would try to recover it. */
static bool
self_destroy_request(struct mu_tool *tool, const char *name)
{
    struct mu_node_query query = {.type = MU_NODE_QUERY_DISMISS, .text = "-"};
    struct mu_connection *ipc;
    json_t *machines = NULL;
    bool is_dismissed;

    if (!mu_text_format(query.node, sizeof(query.node), "%s", name) || mu_client_open(tool, &ipc)) {
        return false;
    }
    is_dismissed = mu_machines_ask(tool, ipc, &query, &machines) == MU_TOOL_OK &&
                   mu_field_is_true(json_object_get(mu_field_find(machines, "node", name), "facts"),
                                    "dismissed");
    mu_connection_close(ipc);
    json_decref(machines);
    return is_dismissed;
}

int
mu_setup_remote_destroy_all(struct mu_tool *tool)
{
    const struct mu_node_query query = {.type = MU_NODE_QUERY_DISMISS_ALL};
    json_t *result = NULL;
    int code = mu_client_ask(tool, mu_machines_request(tool, &query), &result);

    json_decref(result);
    return code;
}

static bool
is_absent_from_status(const json_t *status, void *context)
{
    const struct removal *removal = context;

    return !mu_live_node(status, removal->name);
}

/* The cluster lists the node until its connection has stopped. */
static void
wait_absent_from_status(struct mu_tool *tool, struct removal *removal)
{
    json_t *status = NULL;
    bool is_gone = false;

    if (mu_live_wait(tool, UNLISTED_MS, is_absent_from_status, removal, &status, &is_gone) ||
        !is_gone) {
        mu_tool_warn(tool,
                     "the status lists node \"%s\" until its connection has stopped; to see what "
                     "that waits for, run \"muster plan\"",
                     removal->name);
    }
    json_decref(status);
}

int
mu_setup_remote_remove(struct mu_tool *tool, const json_t *status, struct mu_admission *admission)
{
    const char *name = admission->node;
    const json_t *node = mu_live_node(status, name);
    struct removal removal = {.name = name, .guest = mu_field_text(node, "container")};
    bool is_online = mu_field_is_true(node, "online");
    const char *running = mu_setup_resources_on(tool, status, name, false);
    bool is_retired;
    int code;

    if (!is_online && *running) {
        return mu_tool_fail(tool,
                            "cannot remove node \"%s\": it is not connected and might still be "
                            "running resources; wait until it is connected or fenced",
                            name);
    }
    if (tool->is_dry_run) {
        if (*running) {
            mu_output_format("These resources would move or stop: %s\n", running);
            mu_setup_remove_preview_drain(tool, name);
        }
        mu_output_format("Node \"%s\" would %sbe removed from the cluster configuration%s.\n", name,
                         is_online ? "stop and disable muster-remoted, delete its key, and " : "",
                         removal.guest ? "; its resource would keep running" : "");
        return MU_TOOL_OK;
    }
    if (!tool->message) {
        tool->message = mu_text_make(&tool->arena, "muster cluster remove %s", name);
    }
    code = is_online ? mu_setup_remove_drain(tool, admission) : MU_TOOL_OK;
    is_retired = !code && is_online && self_destroy_request(tool, name);
    code = code ? code : mu_cib_edit_run(tool, entry_delete, &removal);
    if (!code) {
        wait_absent_from_status(tool, &removal);
        mu_output_format("Node \"%s\" was removed from the cluster.\n", name);
        mu_output_line(is_retired ? "The removed node is stopping muster-remoted and deleting "
                                    "its key."
                                  : "Run \"muster cluster destroy\" on the removed node before you "
                                    "reuse the machine.");
    }
    return code;
}
