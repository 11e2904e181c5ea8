/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adopt: the command, which begins, continues or cancels the change of this
 * node. */

#include <stdio.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/config/xml.h"
#include "tools/setup/adopt.h"
#include "tools/setup/adopt_sbd.h"
#include "tools/setup/adopt_settings.h"
#include "tools/setup/followers.h"
#include "tools/setup/handover.h"
#include "tools/setup/setup.h"
#include "tools/setup/state.h"

static int
cluster_manager_switch(struct mu_adopt *adopt, const struct mu_doc *before, const char **ret_left)
{
    struct mu_tool *tool = adopt->tool;
    MU_XML_AUTO struct mu_doc *cib = NULL;
    int code;

    /* These can be left from an earlier change. */
    (void)unlink(adopt->from.saved_cib);
    (void)unlink(adopt->to.saved_cib);
    (void)unlink(MU_ADOPT_RETURNING);
    code = mu_handover_enter_maintenance(tool, &adopt->from.manager, before);
    if (!code) {
        code = mu_setup_manager_query_cib(tool, &adopt->from.manager, &cib);
    }
    if (!code) {
        *ret_left = mu_adopt_list_other_nodes(adopt, cib, true);
        code = mu_handover_convert_cib(tool, &adopt->to.manager, &cib, NULL);
    }
    code = code ? code : mu_handover_save_cib(tool, cib, adopt->to.saved_cib);
    code = code ? code : mu_adopt_sbd_save_marker(adopt, cib);
    if (code || mu_adopt_save_unit_enabled(adopt, &adopt->from) ||
        mu_adopt_save_unit_enabled(adopt, &adopt->to) ||
        mu_setup_state_archive_in(tool, adopt->to.manager.state, &adopt->retired)) {
        return MU_TOOL_FAILED;
    }
    adopt->is_retired = true;
    adopt->is_switching = true;
    code = mu_adopt_change_unit(adopt, &adopt->from, "disable");
    /* musterd writes its copy of cib.xml until it exits. Pacemaker must not
     * start from that copy, which is not converted and can be outdated. */
    if (!code && mu_setup_manager_has_config(tool, &adopt->to.manager)) {
        const char *copy;

        code = mu_setup_state_archive_in(tool, adopt->to.manager.state, &copy);
    }
    return code ? code : mu_adopt_change_unit(adopt, &adopt->to, "enable");
}

static void
plan_print(const struct mu_adopt *adopt, const struct mu_doc *cib, const struct mu_review *review)
{
    mu_output_format("%s will take over from %s on this node:\n", adopt->to.manager.name,
                     adopt->from.manager.name);
    for (size_t i = 0; i < review->steps.count; i++) {
        mu_output_format("  %s\n", review->steps.items[i]);
    }
    if (adopt->is_first) {
        mu_output_line("  enable maintenance mode: resources keep running, but "
                       "are not monitored until all nodes have switched");
    }
    mu_output_format("  systemctl disable --now %s\n"
                     "  systemctl enable --now %s\n"
                     "  on the last node: hand over the configuration, and end "
                     "maintenance mode if no resource would be affected\n",
                     adopt->from.manager.service, adopt->to.manager.service);
    mu_adopt_sbd_print_plan(adopt, cib);
    for (size_t i = 0; i < review->warnings.count; i++) {
        mu_tool_warn(adopt->tool, "%s", review->warnings.items[i]);
    }
    if (adopt->is_first && adopt->machine.conf.nodes_count > 1) {
        mu_output_format("Only the files of this node were checked; run \"%s --dry-run\" on the "
                         "other nodes before you continue.\n",
                         adopt->to.command);
    }
}

/* While Pacemaker's log exists, "crm history" reads it instead of the journal.
 */
static void
old_log_rotate(const struct mu_adopt *adopt)
{
    static const char path[] = "/var/log/pacemaker/pacemaker.log";

    if (adopt->to.manager.is_ours) {
        (void)rename(path, mu_text_make(&adopt->tool->arena, "%s-%lld", path,
                                        (long long)(mu_tool_now_ms() / 1000)));
    }
}

/* Changes a node on which the old manager runs, with the CIB 'cib'. */
static int
node_hand_over(struct mu_adopt *adopt, const struct mu_doc *cib)
{
    struct mu_adopt_settings settings;
    const char *left = "";
    int code = mu_adopt_check(adopt, cib);

    adopt->is_first = !mu_handover_is_in_progress(cib);
    code = code ? code : mu_adopt_settings_review(adopt, cib, &settings);
    if (code) {
        return adopt->is_first ? code : mu_adopt_print_remedy(adopt);
    }
    adopt->changed_count = mu_adopt_count_absent_nodes(adopt, cib);
    plan_print(adopt, cib, &settings.review);
    if (settings.review.casualty && !adopt->tool->is_forced) {
        code = mu_tool_fail(
            adopt->tool,
            "cannot hand over this node: %s needs %s; apply the remedy above, or use --force",
            settings.review.casualty, adopt->from.manager.name);
        return adopt->is_first ? code : mu_adopt_print_remedy(adopt);
    }
    mu_adopt_warn_of_hooks(adopt, cib);
    if (adopt->is_first && adopt->to.manager.is_ours) {
        mu_output_line("Members of the group haclient keep their access; see "
                       "muster-security(7).");
    }
    if (adopt->tool->is_dry_run) {
        return MU_TOOL_OK;
    }
    code = mu_setup_confirm(adopt->tool, "Continue?");
    if (code) {
        return code;
    }
    mu_result_set_changed(adopt->tool, true);
    if (mu_adopt_settings_write(adopt, &settings)) {
        return adopt->is_first ? MU_TOOL_FAILED : mu_adopt_handle_failure(adopt, false);
    }
    (void)mu_followers_stop();
    if (cluster_manager_switch(adopt, cib, &left)) {
        return mu_adopt_handle_failure(adopt, false);
    }
    if (mu_adopt_continue_after_start(adopt, left)) {
        return mu_adopt_handle_failure(adopt, !*left);
    }
    if (!adopt->to.manager.is_ours) {
        mu_adopt_settings_print_copies(adopt->tool);
    }
    old_log_rotate(adopt);
    return MU_TOOL_OK;
}

/* Returns a node that has changed to a manager without a configuration. The
 * other manager still has its state. 'cib' is null if there is no answer. */
static int
handover_cancel(struct mu_adopt *adopt, const struct mu_doc *cib)
{
    const char *left = cib ? mu_adopt_list_other_nodes(adopt, cib, true) : NULL;
    int code;

    mu_output_format("The handover to %s is incomplete; returning this node to "
                     "%s.\n",
                     adopt->from.manager.name, adopt->to.manager.name);
    if (adopt->tool->is_dry_run) {
        return MU_TOOL_OK;
    }
    code = mu_setup_confirm(adopt->tool, "Continue?");
    if (code) {
        return code;
    }
    adopt->is_returning = true;
    (void)mu_followers_stop();
    if (mu_adopt_restore_unit(adopt, &adopt->from, false) ||
        mu_adopt_restore_unit(adopt, &adopt->to, true)) {
        return mu_adopt_print_remedy(adopt);
    }
    mu_adopt_start_rollback(&adopt->from, &adopt->to);
    return mu_adopt_continue_after_start(adopt, left && *left ? left : NULL)
               ? mu_adopt_print_remedy(adopt)
               : MU_TOOL_OK;
}

/* Continues on a node where the old manager has stopped. */
static int
handover_resume(struct mu_adopt *adopt)
{
    const struct mu_setup_manager *to = &adopt->to.manager;
    bool is_active = mu_setup_manager_is_active(to);
    bool is_saved = access(adopt->to.saved_cib, F_OK) == 0;
    struct mu_doc *cib = is_active ? mu_setup_manager_try_query_cib(adopt->tool, to) : NULL;
    bool is_marked = cib && mu_handover_is_in_progress(cib);
    bool is_silent = is_active && !cib;
    bool is_done = cib && !is_marked && !mu_handover_is_unconfigured(cib);
    const char *absent;

    /* A node without a saved CIB has never left the manager that has the mark.
     */
    adopt->is_returning = !is_saved || access(MU_ADOPT_RETURNING, F_OK) == 0;
    absent = cib ? mu_adopt_list_other_nodes(adopt, cib, false) : "";
    mu_doc_free(cib);
    if (!is_saved && !is_active) {
        return mu_tool_fail(adopt->tool,
                            "%s is not running on this node, so there is "
                            "nothing to take over; run \"systemctl start %s\" "
                            "first",
                            adopt->from.manager.name, adopt->from.manager.service);
    }
    /* A node that has lost its follower still has its saved CIB. */
    if (is_done || (!is_saved && !is_marked)) {
        if (!adopt->tool->is_dry_run) {
            (void)unlink(adopt->to.saved_cib);
        }
        mu_result_set_changed(adopt->tool, false);
        mu_output_format("%s already manages this node.\n", to->name);
        return MU_TOOL_OK;
    }
    /* A node that waits for the others has nothing to do. */
    mu_result_set_changed(adopt->tool, !is_active || (!is_silent && !*absent));
    if (adopt->tool->is_dry_run) {
        mu_output_format("The handover to %s would continue.\n", to->name);
        return MU_TOOL_OK;
    }
    /* The follower exits when the last node has changed. */
    if (mu_followers_stop() && is_silent) {
        absent = "the other nodes";
    }
    return (!is_active && mu_adopt_change_unit(adopt, &adopt->to, "enable")) ||
                   mu_adopt_continue_after_start(adopt, *absent ? absent : NULL)
               ? mu_adopt_print_remedy(adopt)
               : MU_TOOL_OK;
}

static int
run(struct mu_adopt *adopt)
{
    const struct mu_setup_manager *from = &adopt->from.manager;
    bool is_active = mu_setup_manager_is_active(from);
    MU_XML_AUTO struct mu_doc *cib =
        is_active ? mu_setup_manager_try_query_cib(adopt->tool, from) : NULL;
    int code = MU_TOOL_OK;

    if (access(adopt->from.saved_cib, F_OK) == 0 &&
        (cib ? mu_handover_is_unconfigured(cib)
             : !mu_setup_manager_has_config(adopt->tool, from))) {
        code = handover_cancel(adopt, cib);
    } else if (!is_active) {
        code = handover_resume(adopt);
    } else {
        if (!cib) {
            code = mu_setup_manager_query_cib(adopt->tool, from, &cib);
        }
        code = code ? code : node_hand_over(adopt, cib);
    }
    return code;
}

int
mu_setup_adopt_run(struct mu_tool *tool, int argc, char **argv)
{
    bool is_back = mu_arguments_has(tool, "--back");
    const struct mu_adopt_side muster = {mu_setup_manager_get(tool, true), "muster cluster adopt",
                                         MU_ADOPTION_CIB};
    const struct mu_adopt_side pacemaker = {mu_setup_manager_get(tool, false),
                                            "muster cluster adopt --back",
                                            MU_HANDOVER_DIRECTORY "/cib-back.xml"};
    struct mu_adopt adopt = {
        .tool = tool, .from = is_back ? muster : pacemaker, .to = is_back ? pacemaker : muster};
    int code;

    if (argc > 0) {
        return mu_error_unexpected_argument(tool, argv[0]);
    }
    code = mu_setup_machine_inspect(tool, &adopt.machine);
    if (code) {
        return code;
    }
    if (!mu_setup_machine_corosync_conf(&adopt.machine)) {
        return mu_tool_fail(tool, MU_SETUP_CONF " not found, so this machine "
                                                "is not a cluster node; to create a cluster, "
                                                "run \"muster cluster init\"");
    }
    code = mu_setup_machine_check_in_nodelist(&adopt.machine, &adopt.machine.conf);
    if (code) {
        return code;
    }
    if (!mu_arguments_has(tool, "--follower")) {
        return run(&adopt);
    }
    return tool->is_dry_run ? mu_tool_usage(tool, "--follower does not support --dry-run")
                            : mu_adopt_run_follower(&adopt);
}
