/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adopt unit: switches the systemd units of this node. */

#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/common/cli/error.h"
#include "tools/setup/adopt.h"
#include "tools/setup/adopt_sbd.h"
#include "tools/setup/guard.h"
#include "tools/setup/handover.h"

static int
systemctl_run(const struct mu_adopt *adopt, const struct mu_adopt_side *side, const char *verb)
{
    const char *unit = side->manager.service;
    bool is_lasting = strstr(verb, "able") != NULL;
    int rc = mu_setup_machine_run_program(
        (const char *[]){"systemctl", "-q", verb, unit, is_lasting ? "--now" : NULL, NULL}, false);

    if (mu_setup_machine_is_interrupted()) {
        return mu_tool_fail(adopt->tool, "interrupted");
    }
    return rc ? mu_tool_fail(adopt->tool,
                             "cannot %s systemd unit %s; see \"journalctl -u "
                             "%s\"",
                             verb, unit, unit)
              : MU_TOOL_OK;
}

/* The watchdog has one user: sbd beside Pacemaker, or the guard, which musterd's
 * unit starts. */
int
mu_adopt_change_unit(const struct mu_adopt *adopt, const struct mu_adopt_side *side,
                     const char *verb)
{
    bool is_start = mu_text_equal(verb, "start") || mu_text_equal(verb, "enable");

    if (side->manager.is_ours) {
        return systemctl_run(adopt, side, verb) || (!is_start && mu_setup_guard_stop(adopt->tool))
                   ? MU_TOOL_FAILED
                   : MU_TOOL_OK;
    }
    if (is_start ? mu_setup_guard_stop(adopt->tool) || mu_adopt_sbd_enable(adopt)
                 : mu_adopt_sbd_stop(adopt)) {
        return MU_TOOL_FAILED;
    }
    return systemctl_run(adopt, side, verb);
}

/* Returns the file that exists if the unit was enabled before the change. */
static const char *
enabled_marker_path(const struct mu_adopt *adopt, const struct mu_adopt_side *side)
{
    return mu_text_make(&adopt->tool->arena, MU_HANDOVER_DIRECTORY "/%s.enabled",
                        side->manager.service);
}

int
mu_adopt_save_unit_enabled(const struct mu_adopt *adopt, const struct mu_adopt_side *side)
{
    const char *path = enabled_marker_path(adopt, side);
    int error = 0;

    if (mu_setup_machine_systemctl("is-enabled", side->manager.service)) {
        error = mu_tool_write_file(path, "", 0);
    } else {
        (void)unlink(path);
    }
    return error ? mu_error_file(adopt->tool, "write", path, error) : MU_TOOL_OK;
}

int
mu_adopt_restore_unit(const struct mu_adopt *adopt, const struct mu_adopt_side *side,
                      bool is_active)
{
    bool was_enabled = access(enabled_marker_path(adopt, side), F_OK) == 0;

    return mu_adopt_change_unit(adopt, side,
                                is_active ? (was_enabled ? "enable" : "start")
                                          : (was_enabled ? "stop" : "disable"));
}
