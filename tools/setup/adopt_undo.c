/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adopt undo: returns this node, or the whole cluster, after a failure. */

#include <stdio.h>
#include <unistd.h>

#include "tools/common/cli/output.h"
#include "tools/common/config/xml.h"
#include "tools/setup/adopt.h"
#include "tools/setup/adopt_settings.h"
#include "tools/setup/followers.h"
#include "tools/setup/handover.h"
#include "tools/setup/state.h"

enum { FOLLOW_MS = 24 * 3600 * 1000 };

void
mu_adopt_start_rollback(const struct mu_adopt_side *abandoned, const struct mu_adopt_side *origin)
{
    (void)rename(abandoned->saved_cib, origin->saved_cib);
    /* Without the file, the return only makes the checks of a new change. */
    if (mu_tool_write_file(MU_ADOPT_RETURNING, "", 0)) {
        (void)unlink(MU_ADOPT_RETURNING);
    }
}

int
mu_adopt_print_remedy(const struct mu_adopt *adopt)
{
    mu_tool_warn(adopt->tool,
                 "the cluster is still in maintenance mode, so failed "
                 "resources are not recovered; to continue with %s, run \"%s\" "
                 "on this node again and then on each node that its output "
                 "lists; to return to %s, run \"%s\" in the same way",
                 adopt->to.manager.name, adopt->to.command, adopt->from.manager.name,
                 adopt->from.command);
    return MU_TOOL_FAILED;
}

static struct mu_adopt
reversed_handover_make(const struct mu_adopt *adopt)
{
    return (struct mu_adopt){.tool = adopt->tool,
                             .machine = adopt->machine,
                             .from = adopt->to,
                             .to = adopt->from,
                             .is_returning = true};
}

/* Returns the other nodes to the old manager, and ends the handover there. */
static int
cluster_restore(const struct mu_adopt *adopt)
{
    struct mu_adopt back = reversed_handover_make(adopt);
    bool is_restarted = adopt->is_switching || adopt->changed_count > 0;

    mu_adopt_start_rollback(&adopt->to, &adopt->from);
    if (adopt->changed_count > 0) {
        mu_output_format("The other nodes are returning to %s.\n", adopt->from.manager.name);
        mu_followers_send_order(&adopt->to.manager, MU_FOLLOWERS_RETURN);
    }
    return mu_adopt_finish_rollback(&back, is_restarted);
}

static int
undo(const struct mu_adopt *adopt, bool is_whole)
{
    int code = MU_TOOL_OK;

    if (adopt->is_switching) {
        code = mu_adopt_restore_unit(adopt, &adopt->to, false);
    }
    if (!code && adopt->is_retired) {
        mu_setup_state_unarchive_in(adopt->tool, adopt->to.manager.state, adopt->retired);
    }
    if (!code && adopt->is_switching) {
        code = mu_adopt_restore_unit(adopt, &adopt->from, true);
    }
    if (!code && is_whole) {
        code = cluster_restore(adopt);
    }
    if (code) {
        return mu_adopt_print_remedy(adopt);
    }
    (void)unlink(adopt->to.saved_cib);
    if (adopt->to.manager.is_ours) {
        mu_adopt_settings_print_copies(adopt->tool);
    }
    mu_output_format("%s manages this %s as before.\n", adopt->from.manager.name,
                     is_whole ? "cluster" : "node");
    return is_whole ? MU_TOOL_FAILED : mu_adopt_print_remedy(adopt);
}

int
mu_adopt_handle_failure(const struct mu_adopt *adopt, bool is_last)
{
    if (adopt->is_ending) {
        return mu_adopt_print_remedy(adopt);
    }
    mu_setup_machine_ignore_signals();
    if (adopt->changed_count == 0 ||
        mu_followers_count(&adopt->to.manager) == adopt->changed_count) {
        return undo(adopt, true);
    }
    /* The last of several nodes would gain nothing by returning alone. */
    return is_last && mu_setup_manager_is_active(&adopt->to.manager) ? mu_adopt_print_remedy(adopt)
                                                                     : undo(adopt, false);
}

/* Stopping a manager that is out of maintenance would stop services, so one
 * that has a configuration and does not respond is left running. */
static bool
can_stop_manager_safely(const struct mu_adopt *adopt)
{
    const struct mu_setup_manager *to = &adopt->to.manager;
    MU_XML_AUTO struct mu_doc *cib = mu_setup_manager_try_query_cib(adopt->tool, to);

    return cib ? mu_handover_is_unconfigured(cib) || mu_handover_is_in_maintenance(cib)
               : !mu_setup_manager_is_active(to) || !mu_setup_manager_has_config(adopt->tool, to);
}

int
mu_adopt_run_follower(const struct mu_adopt *adopt)
{
    enum mu_followers_order order = mu_followers_receive_order(&adopt->to.manager, FOLLOW_MS);

    if (order == MU_FOLLOWERS_EXIT) {
        (void)unlink(adopt->to.saved_cib);
    }
    if (order != MU_FOLLOWERS_RETURN || access(adopt->to.saved_cib, F_OK) != 0 ||
        !can_stop_manager_safely(adopt)) {
        return MU_TOOL_OK;
    }
    mu_setup_machine_ignore_signals();
    mu_output_format("The handover failed on another node; returning to %s.\n",
                     adopt->from.manager.name);
    if (mu_adopt_restore_unit(adopt, &adopt->to, false) ||
        mu_adopt_restore_unit(adopt, &adopt->from, true)) {
        return mu_adopt_print_remedy(adopt);
    }
    mu_adopt_start_rollback(&adopt->to, &adopt->from);
    return MU_TOOL_OK;
}
