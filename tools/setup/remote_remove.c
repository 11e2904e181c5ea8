/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remote remove: a remote or guest node leaves the cluster for good.
 *
 * Its salt goes with its connection, so its key is dead even if the machine cannot be reached. */
#include "base/name_ranges.h"
#include "base/text.h"
#include "tools/common/cib_edit.h"
#include "tools/common/diagnostic.h"
#include "tools/common/field.h"
#include "tools/common/live.h"
#include "tools/common/output.h"
#include "tools/setup/members.h"
#include "tools/setup/remote.h"
#include "tools/setup/remote_entry.h"
#include "tools/setup/setup.h"

enum { LEAVE_MS = 600000, NAMES_LENGTH_MAX = 200 };

struct removal {
    char *name;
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
        if ((mu_field_is(node, "kind", "remote") || mu_field_is(node, "kind", "guest")) &&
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

/* Empties a node that is online and has it destroy itself. */
static int
node_end(struct mu_tool *tool, char *name, bool *ret_is_retired)
{
    int code = mu_setup_remove_drain(tool, name);

    if (code) {
        return code;
    }
    *ret_is_retired = mu_setup_members_dismiss_remote(tool, name);
    if (*ret_is_retired && !mu_setup_remove_wait_gone(tool, LEAVE_MS, name)) {
        return mu_tool_fail(tool,
                            "node \"%s\" has not stopped; run \"muster cluster destroy --force\" "
                            "on it, then run this command again",
                            name);
    }
    return MU_TOOL_OK;
}

int
mu_setup_remote_remove(struct mu_tool *tool, const json_t *status, char *name)
{
    const json_t *node = mu_live_node(status, name);
    struct removal removal = {.name = name, .guest = mu_field_text(node, "container")};
    bool is_online = mu_field_is_true(node, "online");
    bool is_retired = false;
    int code;

    if (!is_online && *mu_setup_resources_on(tool, status, name, false)) {
        return mu_tool_fail(tool,
                            "cannot remove node \"%s\": it is not connected and might still be "
                            "running resources; wait until it is connected or fenced",
                            name);
    }
    if (tool->is_dry_run) {
        mu_output_format("Node \"%s\" would %sbe removed from the cluster configuration%s.\n", name,
                         is_online ? "stop and disable muster-remoted, delete its key, and " : "",
                         removal.guest ? "; its resource would keep running" : "");
        return MU_TOOL_OK;
    }
    if (!tool->message) {
        tool->message = mu_text_make(&tool->arena, "muster cluster remove %s", name);
    }
    code = is_online ? node_end(tool, name, &is_retired) : MU_TOOL_OK;
    code = code ? code : mu_cib_edit_run(tool, entry_delete, &removal);
    if (!code) {
        mu_output_format("Node \"%s\" was removed from the cluster.\n", name);
        mu_output_line(is_retired ? "The removed node has stopped muster-remoted, and is deleting "
                                    "its key."
                                  : "Run \"muster cluster destroy\" on the removed node before you "
                                    "reuse the machine.");
    }
    return code;
}
