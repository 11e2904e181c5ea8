/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Apply: does what a plan shows, and tells what came of it. */

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/vec.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/cli/table.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/precondition.h"
#include "tools/common/preview/audit_run.h"
#include "tools/common/preview/preview.h"
#include "tools/muster/commands.h"

enum { NOTES_COUNT_MAX = 1000 };

struct apply {
    struct mu_tool *tool;
    struct mu_muster_input input;
    bool is_waiting;
};

/* An action, planned or not, and what came of it. */
struct step {
    const char *task;
    const char *resource; /* As in results; empty for fencing. */
    const char *shown;    /* Numbered name. */
    const char *node;
    const char *outcome; /* done, failed, not done; null: not known yet. */
    const char *reason;  /* Of a failure; empty when none. */
    int64_t ms;          /* How long it took; -1: not known. */
    bool is_foreseen;
    bool is_follow_up; /* Of a later plan, which depends on what probes and agents report. */
};

struct report {
    MU_VEC(struct step) steps; /* In the order of the plan, then of time. */
    json_int_t last_note;      /* Of the journal before the change. */
    const char *alarm;         /* A loss of failure tolerance, or null. */
    const char *revision;      /* That was made. */
    bool has_settled;
    bool is_complete; /* The journal still held everything. */
};

static void
steps_add(struct mu_tool *tool, const struct mu_plan_step *planned, bool is_follow_up,
          struct report *report)
{
    const struct mu_snapshot *snapshot = planned->snapshot;
    const struct mu_plan *plan = planned->plan;

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];
        struct step *step;

        if (!mu_preview_is_of_interest(tool, action) ||
            action->kind == MU_ACTION_NODE || action->node == MU_PLAN_NONE) {
            continue;
        }
        step = mu_vec_add(&tool->arena, &report->steps);
        *step = (struct step){
            .task = mu_plan_word(action->task, action->op.name),
            .resource = action->op.resource ? action->op.resource : "",
            .shown = action->instance   ? action->instance
                     : action->op.resource ? action->op.resource
                                        : "",
            .node = snapshot->status->nodes[action->node].name,
            .reason = "",
            .ms = -1,
            .is_foreseen = true,
            .is_follow_up = is_follow_up};
    }
}

/* Notes what the plans for the new configuration hold. */
static int
foresee(struct apply *apply, const struct mu_cib_edit *edit,
        struct report *report)
{
    struct mu_tool *tool = apply->tool;
    struct mu_review_outcome outcome;
    const struct mu_plan_chain *chain;
    int code;

    if (tool->is_status_hidden) {
        mu_tool_warn(tool, MU_PREVIEW_UNKNOWN);
        return MU_TOOL_OK;
    }
    code = mu_snapshot_get_outcome(tool, edit->doc, &outcome);
    if (code) {
        return code;
    }
    report->alarm = mu_audit_run_alarm(tool, mu_cib_edit_before(edit), outcome.after);
    chain = mu_outcome_get_chain(&outcome);
    for (uint32_t i = 0; i < chain->count; i++) {
        steps_add(tool, &chain->steps[i], i > 0, report);
    }
    return MU_TOOL_OK;
}

/* The newest notes of this node's journal, a new reference; null when it
 * cannot be had. */
static json_t *
journal(struct mu_tool *tool)
{
    json_auto_t *answer = NULL;

    if (mu_client_ask(tool,
                      json_pack("{s:s, s:i}", "request", "history", "limit",
                                NOTES_COUNT_MAX),
                      &answer) != MU_TOOL_OK) {
        return NULL;
    }
    return json_incref(json_object_get(answer, "notes"));
}

static json_int_t
journal_last(const json_t *notes)
{
    size_t count = json_array_size(notes);

    return count == 0 ? 0 : mu_field_number(json_array_get(notes, count - 1), "number");
}

/* Plans and commits. 'report->revision' stays null when nothing was to be
 * changed, or nothing but shown. */
static int
apply_once(struct apply *apply, struct mu_cib_edit *edit,
           struct report *report)
{
    struct mu_tool *tool = apply->tool;
    int code;

    code = mu_muster_input_put(edit, &apply->input);
    if (!code && !tool->is_dry_run && mu_cib_edit_has_changed(edit)) {
        /* The plan includes actions of earlier changes, which can finish before the commit. */
        json_auto_t *notes = journal(tool);

        report->last_note = journal_last(notes);
        code = foresee(apply, edit, report);
    }
    if (code) {
        return code;
    }
    edit->is_silent = true;
    code = mu_cib_edit_commit(edit);
    /* After a concurrent change, as by an agent, the audit has compared unrelated states. */
    if (report->alarm && !edit->was_refused) {
        mu_tool_warn(tool, "%s", report->alarm);
    }
    report->revision = edit->revision;
    return code;
}

/* Puts a result beside what was planned, or behind it. */
static void
note_take(struct apply *apply, struct report *report, const json_t *note)
{
    struct mu_tool *tool = apply->tool;
    const json_t *operation = json_object_get(note, "operation");
    const char *task = mu_field_text(operation, "task");
    const char *node = mu_field_text(note, "node");
    const char *resource = mu_field_text(note, "resource");
    bool is_ok = mu_field_is_true(operation, "ok");
    struct step *found = NULL;

    if (!task || !node || (is_ok && mu_field_number(operation, "interval") > 0)) {
        return;
    }
    resource = resource ? resource : "";
    for (size_t i = 0; i < report->steps.count && !found; i++) {
        struct step *step = &report->steps.items[i];

        if (!step->outcome && strcmp(step->task, task) == 0 &&
            strcmp(step->resource, resource) == 0 &&
            strcmp(step->node, node) == 0) {
            found = step;
        }
    }
    if (!found) {
        found = mu_vec_add(&tool->arena, &report->steps);
        found->task = mu_arena_strdup(&tool->arena, task);
        found->resource = mu_arena_strdup(&tool->arena, resource);
        found->shown = found->resource;
        found->node = mu_arena_strdup(&tool->arena, node);
    }
    found->outcome = is_ok ? "done" : "failed";
    found->reason = mu_arena_strdup(&tool->arena, mu_field_text_or(operation, "reason", ""));
    found->ms = mu_field_number(operation, "ms");
}

static json_t *
tell_json(const struct report *report)
{
    json_t *planned = json_array();
    json_t *unforeseen = json_array();

    for (size_t i = 0; i < report->steps.count; i++) {
        const struct step *step = &report->steps.items[i];

        (void)json_array_append_new(
            step->is_foreseen ? planned : unforeseen,
            json_pack("{s:s, s:s, s:s, s:s?, s:o, s:s}", "task", step->task,
                      "resource", step->shown, "node", step->node, "outcome",
                      step->outcome, "ms",
                      step->ms < 0 ? json_null() : json_integer(step->ms),
                      "reason", step->reason));
    }
    return json_pack("{s:s, s:b, s:b, s:o, s:o}", "revision", report->revision,
                     "settled", report->has_settled ? 1 : 0, "complete",
                     report->is_complete ? 1 : 0, "planned", planned,
                     "unforeseen", unforeseen);
}

static void
step_row(struct mu_tool *tool, const struct step *step, struct mu_table *table)
{
    struct mu_table_row *row = mu_table_add(table);
    bool is_done = step->outcome && strcmp(step->outcome, "done") == 0;

    row->indent = 2;
    row->cells[0].text = step->task;
    row->cells[1].text =
        mu_text_make(&tool->arena, "%s%s%s", step->shown,
                     *step->shown ? " on " : "", step->node);
    row->cells[2].color = is_done         ? MU_TABLE_GREEN
                          : step->outcome ? MU_TABLE_RED
                                          : MU_TABLE_YELLOW;
    row->cells[2].text =
        !step->outcome ? "not run"
        : step->ms < 0 ? step->outcome
                       : mu_text_make(&tool->arena, "%s, %lld ms%s%s",
                                      step->outcome, (long long)step->ms,
                                      *step->reason ? ": " : "", step->reason);
}

static void
tell_text(struct mu_tool *tool, const struct report *report)
{
    struct mu_table planned = mu_table_make(tool, 3);
    struct mu_table other = planned;
    struct mu_text_buffer text;

    for (size_t i = 0; i < report->steps.count; i++) {
        const struct step *step = &report->steps.items[i];

        step_row(tool, step, step->is_foreseen ? &planned : &other);
    }
    mu_text_buffer_init(&text, &tool->arena);
    mu_text_buffer_add(&text, "revision %s\n", report->revision);
    if (planned.rows.count > 0) {
        mu_text_buffer_add(&text, "planned:\n");
        mu_table_write(&planned, &text);
    } else {
        mu_text_buffer_add(&text, "no actions were required\n");
    }
    if (other.rows.count > 0) {
        mu_text_buffer_add(&text, "unplanned:\n");
        mu_table_write(&other, &text);
    }
    if (report->has_settled && !report->is_complete) {
        mu_text_buffer_add(&text, "cannot report the results of all actions, "
                                  "because the event history of this node is "
                                  "incomplete; run \"muster status\"\n");
    }
    mu_output_print(text.data);
}

static int
tell(struct apply *apply, const struct report *report)
{
    struct mu_tool *tool = apply->tool;
    bool is_good = true;

    if (!mu_tool_answer(tool, tell_json(report))) {
        tell_text(tool, report);
    }
    if (!apply->is_waiting) {
        return MU_TOOL_OK;
    }
    if (!report->has_settled) {
        return mu_tool_fail(tool,
                            "revision %s was applied, but actions are "
                            "still in progress; run \"muster plan\" to "
                            "list them",
                            report->revision);
    }
    for (size_t i = 0; i < report->steps.count; i++) {
        const struct step *step = &report->steps.items[i];

        is_good = is_good && (step->outcome
                                  ? strcmp(step->outcome, "done") == 0
                                  : !report->is_complete || step->is_follow_up);
    }
    return is_good ? MU_TOOL_OK
                   : mu_tool_fail(tool,
                                  "revision %s was applied, but the result "
                                  "differs from the plan; to restore the "
                                  "previous configuration, run \"muster "
                                  "rollback -1\"",
                                  report->revision);
}

static bool
is_undisturbed(const struct report *report, const struct step *step)
{
    return !MU_ANY(other, report->steps.items, report->steps.count,
                   other->outcome && mu_text_equal(other->resource, step->resource) &&
                       mu_text_equal(other->node, step->node) &&
                       (mu_text_equal(other->task, "stop") ||
                        mu_text_equal(other->outcome, "failed")));
}

/* The journal has only the reloads that failed. An idle cluster has reloaded every managed
 * resource that kept running. */
static int
reloads_resolve(struct mu_tool *tool, struct report *report)
{
    json_auto_t *status = NULL;
    int code = MU_TOOL_OK;

    for (size_t i = 0; i < report->steps.count && !code; i++) {
        struct step *step = &report->steps.items[i];

        if (step->outcome || !mu_text_equal(step->task, mu_plan_task_name(MU_TASK_RELOAD_AGENT)) ||
            !is_undisturbed(report, step)) {
            continue;
        }
        code = status ? MU_TOOL_OK : mu_live_status(tool, &status);
        mu_field_foreach(one, status, "resources") {
            if (mu_live_is_below(status, one, step->resource) &&
                mu_field_contains(json_object_get(one, "nodes"), step->node) &&
                !json_is_false(json_object_get(one, "managed")) &&
                !mu_field_is_true(one, "blocked")) {
                step->outcome = "done";
            }
        }
    }
    return code;
}

static int
follow(struct apply *apply, struct report *report)
{
    struct mu_tool *tool = apply->tool;
    json_auto_t *notes = NULL;
    int code = mu_client_wait_idle(tool, &report->has_settled);

    if (code) {
        return code;
    }
    notes = journal(tool);
    /* A smaller number: the daemon was started again meanwhile. */
    report->is_complete =
        journal_last(notes) >= report->last_note &&
        mu_field_number(json_array_get(notes, 0), "number") <= report->last_note + 1;
    mu_field_foreach_in(note, notes) {
        if (mu_field_number(note, "number") > report->last_note) {
            note_take(apply, report, note);
        }
    }
    code = report->has_settled && report->is_complete ? reloads_resolve(tool, report) : MU_TOOL_OK;
    return code ? code : tell(apply, report);
}

static int
apply_cluster(struct apply *apply)
{
    struct mu_tool *tool = apply->tool;

    for (unsigned i = 0; i < MU_PRECONDITION_TRIES_MAX; i++) {
        struct report report = {0};
        struct mu_cib_edit edit;
        int code = mu_cib_edit_open(tool, true, &edit);

        if (code) {
            return code;
        }
        code = apply_once(apply, &edit, &report);
        mu_cib_edit_close(&edit);
        if (edit.was_refused) {
            continue; /* It is planned anew on what is there now. */
        }
        if (!code) {
            mu_result_set_changed(tool, apply->input.is_changed);
        }
        if (code || !report.revision) {
            return code;
        }
        return apply->is_waiting ? follow(apply, &report)
                                 : tell(apply, &report);
    }
    return mu_tool_fail(tool, "cannot apply the change: another user or "
                              "program changed the configuration first; try "
                              "again");
}

int
mu_muster_apply_run(struct mu_tool *tool, int argc, char **argv)
{
    struct apply apply = {.tool = tool,
                          .input.mode = mu_arguments_has(tool, "--update") ? "apply-update" : "apply",
                          .is_waiting = !mu_arguments_has(tool, "--no-wait")};
    int code;

    if (argc != 1) {
        return argc > 1 ? mu_error_unexpected_argument(tool, argv[1])
                        : mu_error_missing_argument(tool, "FILE; use - for standard input");
    }
    code = mu_muster_input_read(tool, argv[0], &apply.input);
    if (code) {
        return code;
    }
    if (tool->file) {
        tool->is_waiting = false;
        return mu_muster_input_commit(tool, &apply.input);
    }
    tool->draft = NULL;
    return apply_cluster(&apply);
}
