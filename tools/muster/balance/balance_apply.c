/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster balance --apply": makes each move as a revision of its own, and waits for it. The
 * cluster removes the move's constraint by itself, whatever becomes of this process. */

#include <stdio.h>

#include "crm/edit.h"
#include "procedure/balance_auto.h"
#include "procedure/balance_trial.h"
#include "show/balance.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/admission.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/cib_edit.h"
#include "tools/muster/balance/balance.h"
#include "tools/muster/check/tolerance_watch.h"

enum { WAIT_MS = 600000 };

struct change {
    struct mu_balance_input input;
    const struct mu_balance_move *move;
    struct mu_admission admission;
    struct mu_tolerance_watch tolerance;
};

/* Runs again if another change was faster, so the check always sees the base revision. */
static int
move_add_to_cib(struct mu_cib_edit *edit, void *context)
{
    struct change *change = context;
    struct mu_tool *tool = edit->tool;
    const struct mu_edit_place place = {
        .resource = change->move->resource,
        .node = change->move->to.node,
        .until = mu_balance_time_text(&tool->arena, mu_tool_now_ms() + MU_BALANCE_MOVE_LIMIT_MS),
        .is_once = true};
    const struct mu_diagnostic *obstacle;
    const char *refusal;
    struct mu_report report;
    int code = mu_snapshot_get(tool, &change->input.snapshot);

    code = code ? code : mu_muster_balance_fetch_history(tool, &change->input.history);
    if (code) {
        return code;
    }
    obstacle = mu_balance_recheck_move(&tool->arena, &change->input, change->move);
    refusal = obstacle ? obstacle->message : mu_admission_start_procedure(tool, &change->admission);
    if (refusal) {
        return mu_tool_fail(tool, "cannot move resource \"%s\": %s; run \"muster balance\"",
                            place.resource, refusal);
    }
    mu_report_init(&report, &tool->arena);
    code = mu_edit_move(edit->doc, &place, &report) ? MU_TOOL_FAILED : MU_TOOL_OK;
    mu_diagnostic_report(tool, NULL, "", &report, code != 0);
    return code;
}

static bool
is_move_finished(const json_t *status, void *context)
{
    const struct change *change = context;

    return !mu_live_is_intended(status, "move", change->move->resource);
}

static int
fencing_check(struct mu_tool *tool, const struct change *change)
{
    const char *fencing = mu_admission_find_fencing(tool, &change->admission);

    return fencing ? mu_tool_fail(tool, "load balancing has stopped: %s; run \"muster status\"",
                                  fencing)
                   : MU_TOOL_OK;
}

static int
move_await(struct mu_tool *tool, struct change *change)
{
    const char *resource = change->move->resource;
    const char *node = change->move->to.node;
    json_t *status = NULL;
    bool is_done = false;
    int code = mu_live_wait(tool, tool->timeout_ms >= 0 ? tool->timeout_ms : (int64_t)WAIT_MS,
                            is_move_finished, change, &status, &is_done);

    code = code ? code : fencing_check(tool, change);
    if (!code && !is_done) {
        code = mu_tool_fail(tool,
                            "timed out waiting for resource \"%s\" to move; the move "
                            "continues in the background; run \"muster status\"",
                            resource);
    } else if (!code && !mu_live_has_place(mu_live_places(tool, status, resource), node)) {
        code = mu_tool_fail(tool,
                            "move failed: resource \"%s\" did not start on node \"%s\"; run "
                            "\"muster why %s %s\"",
                            resource, node, resource, node);
    }
    json_decref(status);
    return code;
}

static int
move_execute(struct mu_tool *tool, struct change *change)
{
    const char *own_message = tool->message;
    const char *record = mu_balance_format_move_message(&tool->arena, change->move);
    const char *members = mu_balance_format_members(&tool->arena, change->move);
    const int64_t began_ms = mu_tool_now_ms();
    const struct mu_tool_voice voice = mu_tool_hush(tool);
    int code;

    change->admission =
        (struct mu_admission){.kind = MU_PROCEDURE_BALANCE,
                              .node = change->move->from.node,
                              .duration_ms = MU_PROCEDURE_BALANCE_MS,
                              .move = mu_show_balance_change_json(
                                  &(struct mu_balance_change){MU_BALANCE_MOVE, *change->move})};
    tool->message =
        own_message ? mu_text_make(&tool->arena, "%s; %s", record, own_message) : record;
    code = mu_cib_edit_run(tool, move_add_to_cib, change);
    tool->message = own_message;
    mu_tool_speak(tool, voice);
    if (!code && !tool->is_json) {
        mu_output_format("moving %s to %s; the move continues if this command is interrupted\n",
                         members, change->move->to.node);
        (void)fflush(stdout);
    }
    if (code) {
        mu_admission_end_procedure(tool, &change->admission, MU_PROCEDURE_CANCEL);
    }
    code = code ? code : move_await(tool, change);
    if (!code) {
        mu_admission_end_procedure(tool, &change->admission, MU_PROCEDURE_FINISH);
    }
    json_decref(change->admission.move);
    if (!code && !tool->is_json) {
        mu_output_format("%s moved to %s in %s\n", members, change->move->to.node,
                         mu_balance_format_duration(&tool->arena, mu_tool_now_ms() - began_ms));
    }
    return code;
}

/* Waits until the cluster is idle, and checks that another move may follow. */
static int
move_review(struct mu_tool *tool, struct change *change)
{
    json_auto_t *status = NULL;
    const char *loss;
    bool is_idle;
    int code = mu_client_wait_idle(tool, &is_idle);

    code = code ? code : fencing_check(tool, change);
    code = code ? code : mu_live_status(tool, &status);
    loss = code ? NULL : mu_tolerance_watch_find_loss(tool, &change->tolerance, status);
    return loss ? mu_tool_fail(tool, "cannot move resource \"%s\": %s; run \"muster check\"",
                               change->move->resource, loss)
                : code;
}

/* An obstacle is no failure while no node needs relief. */
static int
no_moves_report(struct mu_tool *tool, const struct mu_balance *balance)
{
    bool is_wanted = balance->policy.mode == MU_BALANCE_OFF;

    for (uint32_t i = 0; i < balance->nodes_count; i++) {
        is_wanted = is_wanted || balance->nodes[i].overloaded_ms > 0;
    }
    if (is_wanted && balance->obstacles_count > 1) {
        return mu_tool_fail(tool,
                            "cannot move any resource: %u conditions are missing; the "
                            "output lists them with their remedies",
                            balance->obstacles_count);
    }
    if (is_wanted && balance->obstacles_count > 0) {
        return mu_tool_fail(tool, "cannot move any resource: %s; remedy: %s",
                            balance->obstacles[0].message, balance->obstacles[0].remedies.advice);
    }
    mu_tool_say(tool, "nothing to change");
    return MU_TOOL_OK;
}

int
mu_muster_balance_apply(struct mu_tool *tool, const struct mu_balance_input *input,
                        const struct mu_balance *balance, json_t *answer)
{
    struct change change = {
        .input = *input,
        .tolerance = {.snapshot = input->snapshot, .facts = input->facts, .baseline = UINT32_MAX}};
    int code = MU_TOOL_OK;

    (void)json_object_set_new(answer, "dry_run", json_boolean(tool->is_dry_run));
    if (!tool->is_json && balance->moves_count > 0) {
        mu_output_line(tool->is_dry_run ? "\nDry run: nothing was changed." : "");
    }
    (void)fflush(stdout);
    if (balance->moves_count == 0) {
        return no_moves_report(tool, balance);
    }
    for (uint32_t i = 0; i < balance->moves_count; i++) {
        change.move = &balance->moves[i];
        if (!code && !tool->is_dry_run) {
            code = i > 0 ? move_review(tool, &change) : MU_TOOL_OK;
            code = code ? code : move_execute(tool, &change);
        }
        (void)json_object_set_new(json_array_get(json_object_get(answer, "moves"), i), "moved",
                                  json_boolean(!code && !tool->is_dry_run));
    }
    return code || tool->is_dry_run ? code : mu_client_settle(tool);
}
