/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remote destroy: this machine stops being a remote or guest node. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/remote_key.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/setup/remote.h"
#include "tools/setup/setup.h"
#include "tools/setup/state.h"
#include "tools/setup/units.h"

enum { RELEASE_MS = 30 * 60 * 1000, PAUSE_US = 500000 };

bool
mu_setup_remote_is_bound(struct mu_tool *tool)
{
    return access(mu_text_make(&tool->arena, "%s/remote-cluster", mu_setup_state_directory(tool)),
                  F_OK) == 0;
}

bool
mu_setup_remote_is_configured(struct mu_tool *tool)
{
    return access(MU_REMOTE_KEY_PATH, F_OK) == 0 || mu_setup_remote_is_bound(tool);
}

int
mu_setup_remote_fail_if_set_up(struct mu_tool *tool)
{
    return mu_setup_remote_is_configured(tool)
               ? mu_tool_fail(tool, "this machine is set up as a remote node; if its cluster no "
                                    "longer needs it, run \"muster cluster destroy\" first")
               : MU_TOOL_OK;
}

/* A cluster that dismisses this node stops the resources here before it disconnects. */
static int
cluster_disconnect_wait(struct mu_tool *tool)
{
    int64_t end_ms = mu_tool_now_ms() + mu_tool_timeout_ms(tool, RELEASE_MS);
    json_t *status;

    while ((status = mu_setup_machine_daemon_status(tool))) {
        json_decref(status);
        if (mu_setup_machine_is_interrupted() || mu_tool_now_ms() > end_ms) {
            return mu_tool_fail(tool, "the cluster is still connected to this node; nothing was "
                                      "changed");
        }
        (void)usleep(PAUSE_US);
    }
    return MU_TOOL_OK;
}

static int
local_destroy(struct mu_tool *tool)
{
    const char *retired = NULL;
    int code;

    (void)mu_setup_machine_run_program(
        (const char *[]){"systemctl", "disable", "--now", MU_SETUP_REMOTE_UNIT, NULL}, true);
    code = mu_setup_state_stop_daemon(tool);
    code = code ? code : mu_setup_state_archive_in(tool, mu_setup_state_directory(tool), &retired);
    if (code) {
        return code;
    }
    mu_setup_units_release(tool);
    if (retired) {
        mu_output_format("Moved the state to %s\n", retired);
    }
    if (unlink(MU_REMOTE_KEY_PATH) < 0 && errno != ENOENT) {
        return mu_tool_fail(tool, "cannot delete \"" MU_REMOTE_KEY_PATH "\": %s", strerror(errno));
    }
    mu_output_line("This machine is no longer part of a Muster cluster.");
    if (access(MU_REMOTE_KEY_PACEMAKER_PATH, F_OK) == 0) {
        mu_tool_warn(tool, MU_REMOTE_KEY_PACEMAKER_PATH " is the shared key of all remote nodes; "
                                                        "delete it unless Pacemaker needs it");
    }
    return MU_TOOL_OK;
}

int
mu_setup_remote_destroy(struct mu_tool *tool)
{
    bool is_after_all = mu_arguments_has(tool, "--after-all");
    json_auto_t *status = NULL;
    const char *name;
    int code;

    if (mu_arguments_has(tool, "--all")) {
        return mu_tool_fail(tool, "cannot use --all on a remote node; run the command on a "
                                  "cluster node");
    }
    if (is_after_all && !tool->is_dry_run && cluster_disconnect_wait(tool)) {
        return MU_TOOL_FAILED;
    }
    status = is_after_all ? NULL : mu_setup_machine_daemon_status(tool);
    name = mu_field_text(json_object_get(status, "cluster"), "local");
    if (name && !tool->is_forced) {
        return mu_tool_fail(tool,
                            "cannot destroy this node: the cluster is connected to it; run "
                            "\"muster cluster remove %s\" on a cluster node, or use --force",
                            name);
    }
    mu_output_format("On this remote node:\n  %s\n  stop and disable muster-remoted\n"
                     "  delete the key, and move the state to %s/retired\n",
                     status         ? "have the cluster move or stop the resources"
                     : is_after_all ? "wait until the cluster has disconnected"
                                    : "no cluster is connected, so any resources that are running "
                                      "on this node will not be stopped",
                     mu_setup_state_directory(tool));
    if (tool->is_dry_run) {
        return MU_TOOL_OK;
    }
    code = mu_setup_confirm(tool, "Destroy?");
    return code ? code : local_destroy(tool);
}
