/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adopt finish: waits for the new manager, and ends the handover on the last
 * node. */

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/setup/adopt.h"
#include "tools/setup/adopt_sbd.h"
#include "tools/setup/followers.h"
#include "tools/setup/handover.h"

enum {
    START_MS = 180000,
    REJOIN_MS = 45000,
    PAUSE_US = 300000,
};

enum progress {
    PROGRESS_UNKNOWN,  /* The manager does not answer. */
    PROGRESS_WAITING,  /* The manager does not run on all nodes. */
    PROGRESS_COMPLETE, /* It runs on all nodes; the handover is not finished. */
    PROGRESS_DONE,
};

static enum progress
progress_get(const struct mu_adopt *adopt, const char **ret_absent)
{
    struct mu_doc *cib = mu_setup_manager_try_query_cib(adopt->tool, &adopt->to.manager);
    enum progress progress;

    if (!cib) {
        return PROGRESS_UNKNOWN;
    }
    *ret_absent = mu_adopt_list_other_nodes(adopt, cib, false);
    if (!mu_handover_is_unconfigured(cib) && !mu_handover_is_in_progress(cib)) {
        progress = PROGRESS_DONE;
    } else if (**ret_absent || !mu_adopt_is_manager_running(adopt, cib)) {
        progress = PROGRESS_WAITING;
    } else {
        progress = PROGRESS_COMPLETE;
    }
    mu_doc_free(cib);
    return progress;
}

/* Waits until the new manager runs on all nodes, or for 'wait_ms'. Returns an
 * exit code. */
static int
new_manager_wait(const struct mu_adopt *adopt, int64_t wait_ms, enum progress *ret_progress,
                 const char **ret_absent)
{
    const struct mu_setup_manager *to = &adopt->to.manager;
    int64_t end_ms = mu_tool_now_ms() + wait_ms;

    do {
        (void)usleep(PAUSE_US);
        *ret_progress = progress_get(adopt, ret_absent);
        if (mu_setup_machine_is_interrupted()) {
            return mu_tool_fail(adopt->tool, "interrupted");
        }
        if (!mu_setup_manager_is_active(to)) {
            return mu_tool_fail(adopt->tool, "%s has exited; see \"journalctl -u %s\"", to->name,
                                to->service);
        }
    } while (*ret_progress < PROGRESS_COMPLETE && mu_tool_now_ms() < end_ms);
    return MU_TOOL_OK;
}

/* '*ret_cib' stays null if there is no such file. */
static int
saved_cib_read(const struct mu_adopt *adopt, struct mu_doc **ret_cib)
{
    const char *path = adopt->to.saved_cib;
    struct mu_errbuf err = {0};
    char *text = NULL;
    size_t size = 0;
    int error = mu_tool_read_file(adopt->tool, path, &text, &size);

    if (error == -ENOENT) {
        return MU_TOOL_OK;
    }
    return error || mu_doc_parse(mu_tool_span(text, size), ret_cib, &err)
               ? mu_tool_fail(adopt->tool, "cannot read \"%s\": %s", path,
                              error ? strerror(-error) : err.text)
               : MU_TOOL_OK;
}

/* Finishes the handover to a manager that runs on all nodes. */
static int
finish(struct mu_adopt *adopt, bool is_restarted)
{
    const struct mu_setup_manager *to = &adopt->to.manager;
    struct mu_doc *saved = NULL;
    int code = saved_cib_read(adopt, &saved);

    if (!code) {
        code = mu_handover_load_saved_cib(adopt->tool, to, saved);
    }
    mu_doc_free(saved);
    /* Nothing may keep the old manager from recovering what has failed since.
     */
    if (!code && is_restarted && adopt->is_returning) {
        mu_handover_wait_probes(adopt->tool, to);
    } else if (!code && is_restarted) {
        code = to->is_ours ? mu_adopt_sbd_wait_guards_armed(adopt) : MU_TOOL_OK;
        code = code ? code : mu_handover_check_final_plan(adopt->tool, to);
    }
    if (!code) {
        adopt->is_ending = true;
        mu_setup_machine_ignore_signals();
        code = mu_handover_leave_maintenance(adopt->tool, to);
    }
    if (!code) {
        (void)unlink(adopt->to.saved_cib);
        (void)unlink(MU_ADOPT_RETURNING);
        mu_followers_send_order(to, MU_FOLLOWERS_EXIT);
    }
    return code;
}

static int64_t
start_timeout_ms(const struct mu_adopt *adopt)
{
    return adopt->tool->timeout_ms >= 0 ? adopt->tool->timeout_ms : START_MS;
}

static int
timeout_fail(const struct mu_adopt *adopt, const char *absent)
{
    return mu_tool_fail(adopt->tool,
                        "timed out waiting for %s on %s; run \"journalctl -u "
                        "%s\" on each of those nodes",
                        adopt->to.manager.name, *absent ? absent : adopt->machine.name,
                        adopt->to.manager.service);
}

int
mu_adopt_finish_rollback(struct mu_adopt *adopt, bool is_restarted)
{
    enum progress progress = PROGRESS_COMPLETE;
    const char *absent = "";
    int code = MU_TOOL_OK;

    if (is_restarted) {
        code = new_manager_wait(adopt, START_MS, &progress, &absent);
    }
    if (!code && progress < PROGRESS_COMPLETE) {
        code = timeout_fail(adopt, absent);
    }
    return code ? code : finish(adopt, is_restarted);
}

int
mu_adopt_continue_after_start(struct mu_adopt *adopt, const char *left)
{
    const char *name = adopt->to.manager.name;
    const char *absent = "";
    enum progress progress;
    int code = new_manager_wait(adopt,
                                !left   ? REJOIN_MS
                                : *left ? 0
                                        : start_timeout_ms(adopt),
                                &progress, &absent);

    if (code) {
        return code;
    }
    if (progress == PROGRESS_DONE) {
        (void)unlink(adopt->to.saved_cib);
        mu_output_format("%s manages this cluster.\n", name);
    } else if (progress == PROGRESS_COMPLETE && !(left && *left)) {
        mu_result_set_changed(adopt->tool, true);
        code = finish(adopt, true);
        if (!code && adopt->is_returning) {
            mu_output_format("%s manages this cluster as before.\n", name);
        } else if (!code) {
            mu_output_format("%s manages this cluster now; %s.\n", name,
                             adopt->tool->is_forced ? "maintenance mode has ended"
                                                    : "no resource was affected");
        }
    } else if (left && !*left) {
        code = timeout_fail(adopt, absent);
    } else {
        if (!adopt->is_returning) {
            mu_followers_start(adopt->tool, &adopt->to.manager);
        }
        mu_output_format("%s is now running on this node. Resources keep "
                         "running, and the cluster stays in maintenance mode "
                         "until all nodes have switched.\n"
                         "Now run on %s:\n"
                         "  %s\n",
                         name,
                         left      ? left
                         : *absent ? absent
                                   : "the other nodes",
                         adopt->to.command);
    }
    return code;
}
