/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/node/drain_follow.h"

#include <stdlib.h>

#include "base/size.h"
#include "procedure/drain_step.h"
#include "replica/body.h"
#include "show/hazard.h"
#include "sys/clock.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/cib_edit.h"
#include "tools/common/config/precondition.h"
#include "tools/muster/commands.h"
#include "tools/muster/node/drain_role.h"

enum { STATE_WAIT_MS = 30000 };

struct following {
    struct mu_tool *tool;
    struct mu_drain_follow *drain;
    struct mu_drain_record *record;
    struct mu_admission admission;
    const char *base;           /* The revision of --if-revision, or null. */
    const char *conflict;       /* What the admission waits for, or null. */
    struct mu_instant deadline; /* For the next stage. */
    bool is_stored;             /* The cluster had the record at the last poll. */
    bool is_edited;             /* The standby has been set. */
    bool has_tasks;
    int code;
};

/* The standby has been confirmed, and the answer is about the node and not about the revision. */
int
mu_drain_follow_set_standby(struct mu_tool *tool, const char *node)
{
    char *arguments[] = {mu_arena_strdup(&tool->arena, node), NULL};
    const struct mu_tool_voice voice = mu_tool_hush(tool);
    const bool was_yes = tool->is_yes;
    int code;

    if (tool->is_dry_run) {
        mu_tool_speak(tool, voice);
    }
    tool->is_yes |= !tool->is_dry_run;
    tool->datum = "on";
    tool->is_reviewed = true;
    code = mu_muster_node_standby(tool, 1, arguments); /* It reads --for. */
    tool->is_reviewed = false;
    tool->is_yes = was_yes;
    mu_tool_speak(tool, voice);
    return code;
}

/* ---- Submission ----------------------------------------------------------------------- */

/* A duration counts from the admission. */
static int
standby_end_read(struct mu_tool *tool, int64_t *ret_end_ms)
{
    const struct mu_timespec spec = {"--for", mu_arguments_text(tool, "--for"),
                                     .kind = MU_USER_TIME_DATED};
    const char *until;
    const int code = spec.text ? mu_timespec_after(tool, spec.name, spec.text, &until) : MU_TOOL_OK;

    return code || !spec.text ? code : mu_timespec_parse(tool, spec, ret_end_ms);
}

static int
base_read(struct following *self)
{
    struct mu_tool *tool = self->tool;
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    int code = mu_cib_edit_open(tool, false, &edit);

    code = code ? code : mu_precondition_check_revision(&edit);
    self->base = mu_arguments_text(tool, "--if-revision") ? edit.base : NULL;
    return code;
}

static const char *
drain_submit(struct following *self)
{
    const struct mu_drain_record *record = self->record;
    json_auto_t *options = json_pack("{s:s*, s:I, s:b, s:b}", "base", self->base, "until_ms",
                                     (json_int_t)record->standby_end_ms, "ignore_tasks",
                                     record->is_job, "strict", record->is_strict);
    const char *conflict;

    mu_client_sign(self->tool, options);
    (void)json_object_del(options, "program");
    self->admission.drain = options;
    conflict = mu_admission_start_procedure(self->tool, &self->admission);
    self->admission.drain = NULL;
    return conflict;
}

/* The standby of a node that is not online disrupts nothing. Without quorum, the record might be
 * outdated, and the standby reports the real obstacle. */
static bool
is_admitted(const json_t *status, void *context)
{
    struct following *self = context;
    struct mu_tool *tool = self->tool;
    const json_t *node = mu_live_node(status, self->record->node);
    const bool was_waiting = self->conflict != NULL;

    self->conflict = NULL;
    self->code = node ? standby_end_read(tool, &self->record->standby_end_ms)
                      : mu_error_no_node(tool, self->record->node);
    if (self->code) {
        return true;
    }
    self->admission.node = self->record->node =
        mu_arena_strdup(&tool->arena, mu_field_text(node, "name"));
    if (mu_field_is_true(node, "online") &&
        mu_field_is_true(json_object_get(status, "cluster"), "quorate")) {
        self->conflict = drain_submit(self);
    }
    self->code = self->conflict ? mu_precondition_check_current(tool) : MU_TOOL_OK;
    if (self->conflict && !was_waiting && !self->code) {
        mu_tool_say(tool, "waiting: %s", self->conflict);
    }
    return !self->conflict || self->code;
}

/* ---- A drain that the cluster does not direct ----------------------------------------- */

/* The admission has expired if the drain has waited for replicas. */
static int
standby_set(struct following *self, const struct mu_snapshot *snapshot, const json_t *status)
{
    struct mu_tool *tool = self->tool;
    const char *node = self->record->node;
    const char *conflict =
        self->admission.is_started ? mu_admission_start_procedure(tool, &self->admission) : NULL;

    if (conflict) {
        return mu_tool_fail(tool, "cannot drain node \"%s\": %s; try again later", node, conflict);
    }
    if (!snapshot && self->admission.is_started) {
        mu_tool_warn(
            tool,
            "the drain cannot wait for replicas, because the cluster does not direct it and your roles hide part of the cluster");
    }
    mu_drain_role_mark_all_displaced(tool, node, snapshot, status);
    self->is_edited = true;
    return mu_drain_follow_set_standby(tool, node);
}

/* Returns null if ACLs hide a part. A daemon of another version provides only XML. */
static const struct mu_snapshot *
snapshot_fetch(struct mu_tool *tool)
{
    struct mu_state *state;
    uint32_t coordinator;
    const struct mu_snapshot *snapshot = mu_snapshot_try(tool, STATE_WAIT_MS, &state, &coordinator);

    return snapshot || tool->is_partial || tool->is_status_hidden ||
                   mu_snapshot_get(tool, &snapshot) == MU_TOOL_OK
               ? snapshot
               : NULL;
}

static void
client_side_steps_run(struct following *self, const json_t *status, const char *fencing)
{
    const json_t *cluster = json_object_get(status, "cluster");
    const json_t *node = mu_live_node(status, self->record->node);
    struct mu_drain_step_input input = {
        .now_ms = mu_tool_now_ms(),
        .fencing = fencing,
        .is_idle = mu_field_is_true(cluster, "idle"),
        .is_standby = mu_field_is_true(node, "standby"),
        .has_resources = mu_field_number(node, "resources") > 0 ||
                         (!self->has_tasks && json_is_false(json_object_get(node, "empty"))),
        .has_tasks = self->has_tasks,
        .is_edited = self->is_edited};
    struct mu_tool scratch = *self->tool;
    enum mu_drain_step step;

    mu_arena_init(&scratch.arena, MU_SIZE_GIB(4));
    input.snapshot = snapshot_fetch(&scratch);
    input.facts = mu_hazard_read_audit_facts(cluster, &scratch.arena);
    input.incident = mu_admission_find_new_incident(&scratch, &self->admission);
    while ((step = mu_drain_step(&scratch.arena, &input, self->record)) == MU_DRAIN_STEP_STORE) {
        const struct mu_span bytes =
            mu_body_encode(&scratch.arena, mu_drain_record_visit, self->record);

        (void)mu_body_decode(&self->tool->arena, bytes, mu_drain_record_visit, self->record);
    }
    if (step == MU_DRAIN_STEP_EDIT) {
        self->code = standby_set(self, input.snapshot, status);
    }
    mu_arena_done(&scratch.arena);
}

/* ---- Following ------------------------------------------------------------------------ */

static void
progress_read(struct following *self, const json_t *stored)
{
    struct mu_drain_progress *progress = &self->record->progress;
    struct mu_arena *arena = &self->tool->arena;

    for (enum mu_drain_stage stage = progress->stage + 1; stage < MU_DRAIN_STAGES_COUNT; stage++) {
        if (mu_field_text_equals(stored, "stage", mu_drain_record_stage_name(stage))) {
            progress->stage = stage;
            progress->since_ms = mu_tool_now_ms();
        }
    }
    progress->obstacle = mu_arena_strdup(arena, mu_field_text_or(stored, "obstacle", ""));
    progress->incident = mu_arena_strdup(arena, mu_field_text_or(stored, "incident", ""));
    progress->needs_idle =
        true; /* The list of resources is unknown, should the command take over. */
}

static void
tasks_report(struct following *self, const json_t *node)
{
    const bool has_tasks = mu_field_number(node, "tasks") > 0;

    if (has_tasks && !self->has_tasks && !self->record->is_job) {
        mu_tool_say(
            self->tool,
            "waiting for the job tasks on node \"%s\"; restartable tasks are stopped after 5 min, or after half of --deadline",
            self->record->node);
    }
    if (!has_tasks && self->has_tasks && !mu_field_is_true(node, "online")) {
        mu_tool_warn(
            self->tool,
            "node \"%s\" has left the cluster, so its job tasks might be lost; see \"muster job list --all\"",
            self->record->node);
    }
    self->has_tasks = has_tasks;
}

static void
progress_report(const struct following *self, const struct mu_drain_progress *old)
{
    const struct mu_drain_progress *progress = &self->record->progress;

    if (*progress->obstacle && !*old->obstacle && progress->stage == MU_DRAIN_WAITING) {
        mu_tool_say(self->tool, "waiting: %s", progress->obstacle);
        if (self->is_stored) {
            mu_tool_say(
                self->tool,
                "the drain continues if this command is interrupted; to cancel it, run \"muster node online %s\"",
                self->record->node);
        }
    }
    if (*progress->incident && !*old->incident && progress->stage != MU_DRAIN_STOPPED) {
        mu_tool_warn(self->tool,
                     "during the drain: %s; check \"muster status\" before you work on node \"%s\"",
                     progress->incident, self->record->node);
    }
}

/* The cluster discards its record when a member of release 0.4 joins; the command then goes on. */
static bool
has_ended(const json_t *status, void *context)
{
    struct following *self = context;
    struct mu_drain_progress *progress = &self->record->progress;
    const struct mu_drain_progress old = *progress;
    json_auto_t *result =
        self->admission.is_started ? mu_admission_query_progress(&self->admission) : NULL;
    const json_t *stored = json_object_get(result, "drain");

    tasks_report(self, mu_live_node(status, self->record->node));
    self->is_stored = result ? mu_field_text(stored, "stage") != NULL : self->is_stored;
    if (!self->is_stored) {
        client_side_steps_run(self, status, mu_field_text(result, "fencing"));
    } else if (result) {
        progress_read(self, stored);
    }
    if (progress->stage == MU_DRAIN_WAITING && *progress->obstacle) {
        json_decref(self->drain->before);
        self->drain->before = json_deep_copy(status);
        self->drain->started_ms = mu_tool_now_ms();
    }
    if (progress->stage != old.stage) {
        self->deadline = mu_instant_after(mu_clock_now(), mu_drain_step_duration_ms(self->record));
    }
    progress_report(self, &old);
    return self->code || !mu_drain_record_is_open(self->record) ||
           mu_instant_is_due(self->deadline, mu_clock_now());
}

static int
result_await(struct following *self)
{
    struct mu_tool *tool = self->tool;
    const int64_t stage_ms = mu_drain_step_duration_ms(self->record);
    json_auto_t *status = NULL;
    bool is_done;
    int code;

    self->is_stored = self->admission.is_started && self->admission.can_direct_drain;
    self->record->progress.since_ms = self->drain->started_ms = mu_tool_now_ms();
    self->deadline = mu_instant_after(mu_clock_now(), stage_ms);
    code = mu_live_wait(tool, 3 * stage_ms, has_ended, self, &status, &is_done);
    code = code ? code : self->code;
    if (!code && mu_drain_record_is_open(self->record)) {
        const char *fencing = mu_admission_find_fencing(tool, &self->admission);

        code = mu_tool_fail(tool, "cannot drain node \"%s\": %s; run \"muster status\"",
                            self->record->node,
                            fencing ? fencing : "timed out, and the cluster reports no progress");
    }
    if (!code || !self->is_stored) {
        mu_admission_end_procedure(tool, &self->admission, MU_PROCEDURE_FINISH);
    }
    return !code && self->base && self->record->progress.stage == MU_DRAIN_OUTDATED
               ? mu_precondition_report_conflict(tool, self->base)
               : code;
}

int
mu_drain_follow_run(struct mu_tool *tool, struct mu_drain_follow *drain)
{
    struct mu_drain_record *record = &drain->record;
    struct following self = {
        .tool = tool,
        .drain = drain,
        .record = record,
        .admission = {.kind = MU_PROCEDURE_DRAIN,
                      .duration_ms = record->timeout_ms > 0 ? record->timeout_ms : 1}};
    bool is_done;
    int code = tool->file ? MU_TOOL_OK : base_read(&self);

    record->is_job = getenv("MUSTER_JOB") != NULL;
    record->is_strict = getenv(MU_ADMISSION_REMOVAL_VARIABLE) != NULL;
    record->progress = (struct mu_drain_progress){.obstacle = "", .incident = ""};
    code =
        code ? code
             : mu_live_wait(tool, record->timeout_ms, is_admitted, &self, &drain->before, &is_done);
    if (code || self.code) {
        return code ? code : self.code;
    }
    if (self.conflict) {
        record->progress.stage = MU_DRAIN_REFUSED;
        record->progress.obstacle = self.conflict;
        return MU_TOOL_OK;
    }
    return result_await(&self);
}
