/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/protect/target.h"

#include <errno.h>
#include <signal.h>
#include <unistd.h>

#include "base/array.h"
#include "tools/common/client/client.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/precondition.h"
#include "tools/muster/protect/protect.h"

static volatile sig_atomic_t caught_signal;

static void
on_signal(int number)
{
    static const char text[] =
        "muster: interrupted; waiting for the current step; a second interrupt can leave the address unmanaged until you repeat the command\n";
    const int saved_errno = errno;
    ssize_t written = write(STDERR_FILENO, text, sizeof(text) - 1);

    (void)written;
    (void)signal(number, SIG_DFL);
    caught_signal = number;
    errno = saved_errno;
}

bool
mu_protect_is_interrupted(void)
{
    return caught_signal != 0;
}

int
mu_protect_block_signals(void)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};
    sigset_t blocked;

    (void)sigemptyset(&blocked);
    for (size_t i = 0; i < MU_COUNT(numbers); i++) {
        (void)sigaddset(&blocked, numbers[i]);
    }
    (void)sigprocmask(SIG_BLOCK, &blocked, NULL);
    return caught_signal ? MU_TOOL_FAILED : MU_TOOL_OK;
}

static int
stage_run(struct mu_protect *protect, enum mu_protect_stage stage)
{
    int code = MU_TOOL_OK;

    for (const struct mu_protect_target *const *target = protect->targets; !code && *target;
         target++) {
        code = (*target)->stages[stage] ? (*target)->stages[stage](protect) : MU_TOOL_OK;
        if (stage == MU_PROTECT_PREPARE && caught_signal) {
            code = MU_TOOL_FAILED;
        }
    }
    return code;
}

struct commit {
    struct mu_protect *protect;
    enum mu_protect_stage stage;
};

static int
commit_edit(struct mu_cib_edit *edit, void *context)
{
    const struct commit *commit = context;
    struct mu_cib_edit *previewed = commit->protect->edit;
    int code;

    commit->protect->edit = edit;
    code = stage_run(commit->protect, commit->stage);
    commit->protect->edit = previewed;
    return code;
}

/* Ends the effect of mu_protect_block_signals(). The caller waits for the cluster afterwards. */
static int
change_run(struct mu_protect *protect, int (*change)(struct mu_protect *protect))
{
    const bool is_waiting = protect->tool->is_waiting;
    sigset_t before;
    int code;

    (void)sigprocmask(SIG_BLOCK, NULL, &before);
    protect->tool->is_waiting = false;
    code = change(protect);
    protect->tool->is_waiting = is_waiting;
    (void)fflush(stdout);
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    return code;
}

static int
takeover_run(struct mu_protect *protect)
{
    int code = stage_run(protect, MU_PROTECT_PREPARE);

    protect->is_prepared = code == MU_TOOL_OK;
    if (!code && mu_cib_edit_has_changed(protect->edit)) {
        code = mu_cib_edit_run(protect->tool, commit_edit,
                               &(struct commit){protect, MU_PROTECT_CONFIGURE});
    }
    if (!code) {
        protect->takeover.is_address_new = false; /* The cluster manages it, whatever fails now. */
        code = stage_run(protect, MU_PROTECT_FINISH);
    }
    if (code) {
        protect->is_incomplete |= caught_signal != 0;
        (void)stage_run(protect, MU_PROTECT_CANCEL);
    }
    return code;
}

/* Defers a signal until the takeover is cancelled or, once the commit has begun, finished. */
static int
takeover_run_interruptible(struct mu_protect *protect)
{
    static const int numbers[] = {SIGINT, SIGTERM};
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
    struct sigaction before[MU_COUNT(numbers)] = {0};
    int code;

    for (size_t i = 0; i < MU_COUNT(numbers); i++) {
        if (sigaction(numbers[i], NULL, &before[i]) == 0 && before[i].sa_handler == SIG_DFL) {
            (void)sigaction(numbers[i], &action, NULL);
        }
    }
    code = change_run(protect, takeover_run);
    for (size_t i = 0; i < MU_COUNT(numbers); i++) {
        (void)sigaction(numbers[i], &before[i], NULL);
    }
    if (caught_signal) {
        (void)fflush(stdout);
        (void)raise(caught_signal);
    }
    return code;
}

/* The nodes change before the commit, so a later conflict would leave the service unmanaged. */
static int
precondition_consume(struct mu_tool *tool)
{
    const int code = mu_precondition_check_current(tool);

    mu_precondition_clear(tool);
    return code;
}

int
mu_protect_take_targets(struct mu_cib_edit *edit, void *context)
{
    struct mu_protect *protect = context;
    struct mu_tool *tool = edit->tool;
    int code = stage_run(protect, MU_PROTECT_INSPECT);

    code = code ? code : stage_run(protect, MU_PROTECT_REVIEW);
    code = code ? code : mu_protect_report_findings(protect);
    code = code ? code : stage_run(protect, MU_PROTECT_CONFIGURE);
    code = code ? code : stage_run(protect, MU_PROTECT_PREVIEW);
    if (!code && !mu_cib_edit_has_changed(edit) && json_array_size(protect->steps) == 0) {
        protect->is_unchanged = true;
        return stage_run(protect, MU_PROTECT_REPORT);
    }
    code = code ? code : mu_snapshot_foretell(tool, edit->doc, &protect->after);
    code = code ? code : stage_run(protect, MU_PROTECT_PREDICT);
    code = code ? code : mu_protect_report_findings(protect);
    code = code ? code : mu_protect_confirm(protect, edit, protect->after);
    if (code || tool->is_dry_run) {
        return code;
    }
    code = precondition_consume(tool);
    code = code ? code : takeover_run_interruptible(protect);
    return code ? code : stage_run(protect, MU_PROTECT_REPORT);
}

/* The resources are deleted last, because a repetition needs their parameters. */
static int
release_run(struct mu_protect *protect)
{
    int code = stage_run(protect, MU_PROTECT_UNDO_PREPARE);

    code = code ? code : stage_run(protect, MU_PROTECT_UNDO);
    if (!code && mu_cib_edit_has_changed(protect->edit)) {
        code = mu_cib_edit_run(protect->tool, commit_edit,
                               &(struct commit){protect, MU_PROTECT_UNDO_CONFIGURE});
    }
    return code ? code : stage_run(protect, MU_PROTECT_UNDO_FINISH);
}

int
mu_protect_release_targets(struct mu_cib_edit *edit, void *context)
{
    struct mu_protect *protect = context;
    int code = stage_run(protect, MU_PROTECT_UNDO_INSPECT);

    code = code ? code : stage_run(protect, MU_PROTECT_UNDO_CONFIGURE);
    code = code ? code : mu_snapshot_foretell(edit->tool, edit->doc, &protect->after);
    code = code ? code : stage_run(protect, MU_PROTECT_UNDO_PREVIEW);
    code = code ? code : mu_protect_confirm(protect, edit, protect->after);
    if (code || edit->tool->is_dry_run) {
        return code;
    }
    code = precondition_consume(edit->tool);
    code = code ? code : change_run(protect, release_run);
    return code ? code : mu_client_settle(edit->tool);
}
