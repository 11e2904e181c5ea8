/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/drill/live_drill.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "api/drill_field.h"
#include "base/size.h"
#include "base/time.h"
#include "crm/preserve.h"
#include "procedure/drill_override.h"
#include "replica/body.h"
#include "sched/replication.h"
#include "sched/sched.h"
#include "show/hazard.h"
#include "show/writers.h"
#include "sys/atomic_file.h"
#include "sys/clock.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/replica_wait.h"
#include "tools/common/client/request.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/cib_edit.h"
#include "tools/muster/node/drain_role.h"

enum {
    TIMEOUT_MS = 600000,
    POLL_MS = 200,
    STEP_GRACE_MS = 30000, /* For the cluster to make a step that is due. */
    EVENTS_COUNT_MAX = 2000,
};

static const char CHANGED[] = "cannot start the drill: the configuration has changed since the "
                              "preview; run the command again";

static volatile sig_atomic_t is_interrupted;

static void
on_signal(int number)
{
    (void)number;
    is_interrupted = 1;
}

static void
finding_add(struct mu_live_drill *drill, const char *text)
{
    (void)json_array_append_new(drill->findings, json_string(text));
    mu_tool_say(drill->tool, "  %s", text);
}

/* ---- Observing ------------------------------------------------------------------------ */

/* A probe that finds a resource running is no failure, nor is the loss of a fenced remote node. */
static bool
is_failure(const struct mu_live_drill *drill, const json_t *event)
{
    const json_t *operation = json_object_get(event, "operation");

    return operation && !mu_field_is_true(operation, "ok") &&
           !mu_field_is_true(operation, "unconfirmed") &&
           !(mu_field_text_equals(operation, "task", "monitor") &&
             mu_field_number(operation, "interval") == 0) &&
           !(drill->record.method == MU_DRILL_FENCE &&
             mu_field_text_equals(event, "resource", drill->record.origin));
}

static void
events_fetch(struct mu_live_drill *drill)
{
    char since[MU_TIME_SIZE];
    json_t *history = NULL;
    json_t *event;
    const char *oldest;
    size_t i;

    mu_time_format(drill->events_ms, since);
    if (mu_client_ask(drill->tool,
                      json_pack("{s:s, s:s, s:i}", "request", "history", "since", since, "limit",
                                EVENTS_COUNT_MAX),
                      &history)) {
        drill->has_event_gap = true;
        return;
    }
    oldest = mu_field_text(history, "oldest");
    drill->has_event_gap |= oldest && strcmp(oldest, since) > 0;
    drill->has_event_gap |= json_array_size(json_object_get(history, "notes")) >= EVENTS_COUNT_MAX;
    json_array_foreach(json_object_get(history, "notes"), i, event)
    {
        const char *id = mu_field_text(event, "id");

        if (!json_object_get(drill->events, id) &&
            mu_time_parse(mu_field_text(event, "at"), &drill->events_ms) == 0) {
            (void)json_object_set(drill->events, id, event);
            if (is_failure(drill, event)) {
                finding_add(drill, mu_field_text(event, "text"));
            }
        }
    }
    json_decref(history);
}

/* Returns false if the daemon does not respond, as during its restart. */
static bool
status_poll(struct mu_live_drill *drill)
{
    json_t *status = mu_client_try_status();

    if (!status) {
        drill->has_event_gap = true;
        return false;
    }
    json_decref(drill->status);
    drill->status = status;
    events_fetch(drill);
    return true;
}

static bool
was_fenced(const struct mu_live_drill *drill)
{
    const char *id;
    json_t *event;

    json_object_foreach(drill->events, id, event)
    {
        if (mu_field_text_equals(event, "kind", "fencing") &&
            mu_field_text_equals(event, "node", drill->record.origin) &&
            mu_field_is_true(json_object_get(event, "operation"), "ok")) {
            return true;
        }
    }
    return false;
}

static bool
is_fencing_pending(const struct mu_live_drill *drill)
{
    return drill->record.method == MU_DRILL_FENCE && drill->has_started &&
           !drill->record.progress.is_fenced && !was_fenced(drill);
}

static bool
is_idle(const struct mu_live_drill *drill)
{
    return mu_field_is_true(json_object_get(drill->status, "cluster"), "idle");
}

/* Agents such as pgsql record a failover in permanent node attributes. */
static struct mu_digest
config_digest_make(const struct mu_doc *cib, bool has_attributes)
{
    struct mu_doc *copy = mu_doc_copy(cib);
    const struct mu_doc_element *top = mu_doc_first_named(mu_doc_root(copy), "configuration");
    const struct mu_doc_element *nodes = has_attributes ? NULL : mu_doc_first_named(top, "nodes");
    struct mu_digest digest;

    for (const struct mu_doc_element *one = nodes; one; one = mu_doc_walk(one, nodes)) {
        if (mu_doc_is(one, "instance_attributes") && !mu_doc_first_named(one, "rule")) {
            const struct mu_doc_element *node = mu_doc_parent(one);

            mu_doc_remove(mu_doc_edit(copy, one));
            one = node;
        }
    }
    digest = mu_doc_digest(top);
    mu_doc_free(copy);
    return digest;
}

/* The values that agents have written since the preview are no change. */
static bool
matches_original(const struct mu_live_drill *drill, const struct mu_cib_edit *edit,
                 bool has_attributes)
{
    const struct mu_digest current = config_digest_make(edit->doc, has_attributes);
    struct mu_doc *original = mu_doc_copy(drill->original);
    bool is_equal = mu_digest_is_equal(config_digest_make(original, has_attributes), current);

    if (!is_equal && edit->has_writers) {
        json_auto_t *writers = mu_client_try("writers");

        (void)mu_preserve_merge_into_proposal(
            &edit->tool->arena,
            &(struct mu_preserve){.proposed = original,
                                  .current = edit->doc,
                                  .writers = mu_show_writers_read(writers, &edit->tool->arena),
                                  .scope = MU_PRESERVE_OVERRIDES});
        is_equal = mu_digest_is_equal(config_digest_make(original, has_attributes), current);
    }
    mu_doc_free(original);
    return is_equal;
}

static bool
is_config_unchanged(const struct mu_live_drill *drill, bool has_attributes)
{
    struct mu_cib_edit edit;
    bool is_equal;

    if (mu_cib_edit_open(drill->tool, false, &edit)) {
        return false;
    }
    is_equal = matches_original(drill, &edit, has_attributes);
    mu_cib_edit_close(&edit);
    return is_equal;
}

/* Returns where each service runs now, or null. */
static struct mu_drill_nodes *
placement_fetch(const struct mu_live_drill *drill)
{
    struct mu_arena *arena = &drill->tool->arena;
    const struct mu_drill_record *record = &drill->record;
    struct mu_drill_nodes *nodes =
        mu_arena_new(arena, struct mu_drill_nodes, record->services_count);
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;

    if (mu_snapshot_get(drill->tool, &snapshot)) {
        return NULL;
    }
    plan = mu_sched_plan(arena, snapshot, MU_SCHED_STATE);
    for (uint32_t i = 0; i < record->services_count; i++) {
        nodes[i] =
            mu_drill_step_list_service_nodes(arena, snapshot, plan, &record->services[i], false);
    }
    return nodes;
}

/* ---- The report file ------------------------------------------------------------------ */

/* No link is followed: in a shared directory, another user could point it at any file. */
static int
report_save(const struct mu_live_drill *drill)
{
    struct mu_tool *tool = drill->tool;
    json_t *report = mu_live_drill_build_report(drill);
    char *json = mu_text_equal_or_null(strrchr(drill->path, '.'), ".json")
                     ? json_dumps(report, JSON_INDENT(2))
                     : NULL;
    const char *text = json ? mu_text_make(&tool->arena, "%s\n", json)
                            : mu_live_drill_format_report(&tool->arena, report);
    int error =
        mu_atomic_file_replace(&(struct mu_atomic_file){.directory_fd = AT_FDCWD,
                                                        .name = drill->path,
                                                        .mode = 0640,
                                                        .sync = MU_ATOMIC_FILE_SYNC_CONTENT},
                               (struct mu_span){(const unsigned char *)text, strlen(text)});

    free(json);
    json_decref(report);
    return error ? mu_error_file(tool, "write", drill->path, error) : MU_TOOL_OK;
}

static void
report_print(const struct mu_live_drill *drill, FILE *file)
{
    json_t *report = mu_live_drill_build_report(drill);

    if (file != stdout || !mu_tool_answer(drill->tool, json_incref(report))) {
        mu_output_write(file, mu_live_drill_format_report(&drill->tool->arena, report));
    }
    (void)fflush(file);
    json_decref(report);
}

static int
report_path_choose(struct mu_live_drill *drill)
{
    struct mu_tool *tool = drill->tool;
    char now[MU_TIME_SIZE];

    mu_time_format(mu_tool_now_ms(), now);
    drill->path = mu_arguments_text(tool, "--output");
    if (!drill->path) {
        drill->path =
            mu_text_make(&tool->arena, "muster-drill-%.64s-%.10s-%.2s%.2s%.2s.%s",
                         *drill->record.resource ? drill->record.resource : drill->record.origin,
                         now, now + 11, now + 14, now + 17, tool->is_json ? "json" : "txt");
    }
    return access(drill->path, F_OK) == 0
               ? mu_tool_fail(tool, "file \"%s\" already exists; specify another with --output",
                              drill->path)
               : MU_TOOL_OK;
}

/* ---- Following ------------------------------------------------------------------------ */

static void
reached_nodes_set(struct mu_live_drill *drill, int phase, uint32_t service,
                  struct mu_drill_nodes nodes)
{
    drill->phases[phase].effects[service].reached =
        mu_live_drill_join_node_names(&drill->tool->arena, nodes);
    drill->phases[phase].effects[service].reached_count = nodes.count;
}

/* The coordinator's clock can differ from this node's, which dates the events. */
static void
failover_finish(struct mu_live_drill *drill)
{
    const struct mu_drill_progress *progress = &drill->record.progress;
    const struct mu_drill_outcome *outcome = &progress->outcomes[MU_DRILL_LEAVING];
    struct mu_live_drill_phase *phase = &drill->phases[MU_LIVE_DRILL_FAILOVER];
    const int64_t now_ms = mu_tool_now_ms();

    phase->ended_ms = outcome->ended_ms < now_ms ? outcome->ended_ms : now_ms;
    phase->ended_ms = phase->ended_ms > drill->polled_ms ? phase->ended_ms : drill->polled_ms;
    phase->is_complete = outcome->cause == MU_DRILL_CAUSE_COMPLETED;
    phase->is_settled = outcome->was_idle;
    /* The state of an unclean node is unknown. */
    for (uint32_t i = 0; !is_fencing_pending(drill) && i < drill->record.services_count; i++) {
        reached_nodes_set(drill, MU_LIVE_DRILL_FAILOVER, i, drill->record.services[i].away);
    }
    (void)report_save(drill);
    if (progress->stage == MU_DRILL_AWAY || progress->outcomes[MU_DRILL_AWAY].ended_ms != 0) {
        mu_tool_say(drill->tool, "failing back to node \"%s\"", drill->record.origin);
        drill->phases[MU_LIVE_DRILL_FAILBACK].started_ms = phase->ended_ms;
    }
}

/* Copies 'next', and reports the stages that have ended. */
static void
progress_record_update(struct mu_live_drill *drill, struct mu_drill_record next,
                       struct mu_arena *scratch)
{
    const struct mu_span bytes = mu_body_encode(scratch, mu_drill_record_visit, &next);
    enum mu_drill_stage stage = drill->record.progress.stage;

    (void)mu_body_decode(&drill->tool->arena, bytes, mu_drill_record_visit, &drill->record);
    events_fetch(drill);
    for (; stage < next.progress.stage; stage++) {
        const char *finding = mu_live_drill_describe_outcome(drill, stage);

        if (finding) {
            finding_add(drill, finding);
        }
        if (stage == MU_DRILL_LEAVING) {
            failover_finish(drill);
        }
    }
}

static int
overrides_apply(struct mu_cib_edit *edit, void *context)
{
    const struct mu_live_drill *drill = context;
    struct mu_report report;

    /* Without a stored admission, this lets only one of two simultaneous drills start. */
    if (!drill->has_started && drill->record.progress.stage == MU_DRILL_LEAVING &&
        !matches_original(drill, edit, true)) {
        return mu_tool_fail(edit->tool, "%s", CHANGED);
    }
    mu_report_init(&report, &edit->tool->arena);
    if (mu_drill_override_apply(&drill->record, edit->doc, &report)) {
        mu_diagnostic_report(edit->tool, NULL, "", &report, true);
        return MU_TOOL_FAILED;
    }
    return MU_TOOL_OK;
}

/* Makes a step of a drill that the cluster does not direct. Fails only if the drill cannot start.
 */
static int
client_side_step_run(struct mu_live_drill *drill, struct mu_tool *scratch,
                     const struct mu_snapshot *snapshot)
{
    const json_t *origin = mu_live_node(drill->status, drill->record.origin);
    struct mu_drill_step_input input = {
        .snapshot = snapshot,
        .facts =
            mu_hazard_read_audit_facts(json_object_get(drill->status, "cluster"), &scratch->arena),
        .is_occupied = json_is_false(json_object_get(origin, "empty")),
        .is_idle = is_idle(drill),
        .has_unplanned_fencing = mu_admission_find_fencing(scratch, &drill->admission) != NULL,
        .is_fenced = was_fenced(drill)};
    struct mu_drill_record next = drill->record;
    enum mu_drill_step step;

    next.progress.is_aborted |= is_interrupted != 0;
    step = mu_drill_step(&scratch->arena, &input, &next);
    if (step == MU_DRILL_STEP_EDIT) {
        const struct mu_tool_voice voice = mu_tool_hush(scratch);
        const int code = mu_cib_edit_run(scratch, overrides_apply, drill);

        mu_tool_speak(scratch, voice);
        if (code && !drill->has_started) {
            return code;
        }
        input.is_refused = code != MU_TOOL_OK;
        input.is_edited = !input.is_refused;
        step = mu_drill_step(&scratch->arena, &input, &next);
    }
    if (step == MU_DRILL_STEP_STORE) {
        const char *conflict = mu_admission_start_procedure(drill->tool, &drill->admission);

        if (drill->admission.is_refused && !next.progress.is_aborted &&
            next.progress.stage < MU_DRILL_RELEASING) {
            finding_add(drill, conflict);
            next.progress.is_aborted = true;
        }
        next.progress.serial++;
        progress_record_update(drill, next, &scratch->arena);
    }
    return MU_TOOL_OK;
}

/* The cluster discards its record when a member of release 0.3 joins; the command then goes on. */
static int
drill_poll(struct mu_live_drill *drill)
{
    const int64_t now_ms = mu_tool_now_ms();
    struct mu_tool scratch = *drill->tool;
    const struct mu_snapshot *snapshot;
    json_auto_t *answer =
        drill->may_be_stored ? mu_admission_query_incidents(&drill->admission) : NULL;
    const json_t *result = json_object_get(answer, "result");
    const char *text = mu_field_text(result, "drill");
    struct mu_drill_record stored = {0};
    int code = MU_TOOL_OK;

    mu_arena_init(&scratch.arena, MU_SIZE_GIB(4));
    if (text && *text && mu_drill_field_decode(text, &scratch.arena, &stored)) {
        if (!drill->is_stored || stored.progress.serial != drill->record.progress.serial) {
            progress_record_update(drill, stored, &scratch.arena);
        }
        drill->is_stored = true;
        drill->polled_ms = now_ms;
        if (is_interrupted && !stored.progress.is_aborted) {
            struct mu_admission admission = drill->admission;

            mu_admission_end_procedure(&scratch, &admission, MU_PROCEDURE_CANCEL);
        }
    } else if ((result ? !text || (!*text && !drill->is_stored) : !drill->may_be_stored) &&
               mu_snapshot_get(&scratch, &snapshot) == MU_TOOL_OK) {
        drill->is_stored = false;
        code = client_side_step_run(drill, &scratch, snapshot);
        drill->polled_ms = now_ms;
    }
    mu_arena_done(&scratch.arena);
    return code;
}

/* A fencing waits until the overrides of the failover are in force. */
static int
failover_announce(struct mu_live_drill *drill)
{
    const struct mu_drill_record *record = &drill->record;
    int code = MU_TOOL_OK;

    if (record->method == MU_DRILL_FENCE) {
        struct mu_tool_voice voice;

        if (record->progress.stage != MU_DRILL_LEAVING || record->progress.is_aborted ||
            record->progress.has_failure || is_interrupted) {
            return MU_TOOL_OK;
        }
        voice = mu_tool_hush(drill->tool);
        code =
            mu_request_send(drill->tool, "fence", (const char *[]){"node", record->origin, NULL});
        mu_tool_speak(drill->tool, voice);
    }
    drill->has_started = !code;
    if (!code) {
        mu_tool_say(drill->tool, "failing over from node \"%s\"", record->origin);
    }
    if (!code && !drill->is_stored) {
        mu_tool_warn(drill->tool,
                     "the drill fails back only while this command runs; see RECOVERY in "
                     "muster-drill-live(8)");
    }
    return code;
}

/* Fails only if the drill cannot start. */
static int
drill_follow(struct mu_live_drill *drill)
{
    const struct mu_drill_progress *progress = &drill->record.progress;
    /* During a long hold time, the only steps are the renewals of the overrides. */
    const int64_t silence_ms = drill->record.timeout_ms > MU_DRILL_LIFETIME_MS / 2
                                   ? drill->record.timeout_ms
                                   : MU_DRILL_LIFETIME_MS / 2;
    struct mu_instant changed = mu_clock_now();
    bool was_interrupted = false;
    int refusal = MU_TOOL_OK;

    while (progress->stage != MU_DRILL_DONE) {
        const uint32_t serial = progress->serial;
        const int code = status_poll(drill) ? drill_poll(drill) : MU_TOOL_OK;

        if (code) {
            return code;
        }
        if (!drill->has_started && !refusal && progress->is_applied) {
            refusal = failover_announce(drill);
        }
        if (refusal) {
            is_interrupted = 1;
        }
        if (serial != progress->serial || (is_interrupted && !was_interrupted)) {
            changed = mu_clock_now();
            was_interrupted = is_interrupted;
        } else if (mu_clock_now().ms - changed.ms - STEP_GRACE_MS >
                   (was_interrupted ? 0 : silence_ms)) {
            finding_add(drill, "timed out: the cluster reports no progress, and might continue the "
                               "drill later; run \"muster status\"");
            break;
        } else {
            (void)poll(NULL, 0, POLL_MS);
        }
    }
    return refusal;
}

/* ---- The command ---------------------------------------------------------------------- */

static int
drill_submit(struct mu_live_drill *drill)
{
    struct mu_tool *tool = drill->tool;
    struct mu_admission *admission = &drill->admission;
    const char *conflict;
    json_auto_t *answer = mu_admission_query_incidents(admission);

    drill->may_be_stored = mu_field_text(json_object_get(answer, "result"), "drill") != NULL;
    drill->record.owner = (uint64_t)admission->owner;
    drill->record.message = tool->message ? tool->message : tool->line;
    admission->node = drill->record.origin;
    admission->duration_ms = MU_DRILL_LIFETIME_MS * 3 / 4; /* It must not outlast the overrides. */
    admission->drill =
        drill->may_be_stored ? mu_drill_field_encode_plan(drill->record, &tool->arena) : NULL;
    conflict = mu_admission_start_procedure(tool, admission);
    admission->drill = NULL;
    if (conflict && !admission->is_refused) {
        admission->is_started = true; /* The cluster might have stored the drill nevertheless. */
        mu_admission_end_procedure(tool, admission, MU_PROCEDURE_CANCEL);
    }
    return conflict
               ? mu_tool_fail(tool, "cannot start the drill: %s; see \"muster status\"", conflict)
               : MU_TOOL_OK;
}

static int
drill_run(struct mu_live_drill *drill)
{
    /* The file can have appeared while the command waited for the confirmation. */
    int fd = open(drill->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640);
    int code;

    if (fd < 0) {
        return mu_error_file(drill->tool, "write", drill->path, -errno);
    }
    (void)close(fd);
    drill->verdict = "incomplete";
    drill->events_ms = drill->phases[MU_LIVE_DRILL_FAILOVER].started_ms = mu_tool_now_ms();
    code = is_config_unchanged(drill, true) ? report_save(drill)
                                            : mu_tool_fail(drill->tool, "%s", CHANGED);
    for (size_t i = 0; i < drill->record.services_count && !code; i++) {
        const struct mu_drill_service *service = &drill->record.services[i];

        /* After an abort, the role can return when the overrides are gone. */
        if (service->needs_stop) {
            mu_drain_role_mark_displaced(drill->tool, drill->record.origin, service->id,
                                         service->home.items[0].name);
        }
    }
    code = code ? code : drill_submit(drill);
    code = code ? code : drill_follow(drill);
    if (code) {
        (void)unlink(drill->path);
    }
    return code;
}

static void
failback_finish(struct mu_live_drill *drill)
{
    const struct mu_instant copy_end = mu_instant_after(mu_clock_now(), MU_REPLICATION_COPY_MS_MAX);
    struct mu_instant deadline = mu_instant_after(mu_clock_now(), drill->record.timeout_ms);
    const struct mu_drill_progress *progress = &drill->record.progress;
    struct mu_live_drill_phase *phase = &drill->phases[MU_LIVE_DRILL_FAILBACK];
    const struct mu_drill_nodes *nodes;

    while (!(status_poll(drill) && mu_live_drill_is_cluster_healthy(drill)) && !is_interrupted &&
           !progress->is_aborted && json_array_size(drill->findings) == 0) {
        if (mu_replica_wait_has_copy(drill->status) &&
            !mu_instant_is_due(copy_end, mu_clock_now())) {
            deadline = mu_instant_after(mu_clock_now(), drill->record.timeout_ms);
        }
        if (mu_instant_is_due(deadline, mu_clock_now())) {
            finding_add(drill, "the cluster is not healthy after --timeout; run \"muster status\"");
        }
        (void)poll(NULL, 0, POLL_MS);
    }
    nodes = placement_fetch(drill);
    phase->ended_ms = mu_tool_now_ms();
    phase->is_complete = progress->outcomes[MU_DRILL_RETURNING].cause == MU_DRILL_CAUSE_COMPLETED;
    phase->is_settled = is_idle(drill);
    for (uint32_t i = 0; nodes && i < drill->record.services_count; i++) {
        reached_nodes_set(drill, MU_LIVE_DRILL_FAILBACK, i, nodes[i]);
    }
}

static int
drill_finish(struct mu_live_drill *drill)
{
    const char *fencing;
    bool has_passed;
    int code;

    if (drill->record.progress.has_failure && json_array_size(drill->findings) == 0) {
        finding_add(drill, "an operation has failed; run \"muster history\"");
    }
    if (drill->phases[MU_LIVE_DRILL_FAILBACK].started_ms != 0) {
        failback_finish(drill);
    }
    fencing = mu_admission_find_fencing(drill->tool, &drill->admission);
    if (fencing) {
        finding_add(drill,
                    mu_text_make(&drill->tool->arena, "%s; run \"muster fence history\"", fencing));
    }
    if (is_fencing_pending(drill)) {
        finding_add(drill,
                    "the fencing is still pending, and cannot be withdrawn: the node is reset "
                    "as soon as a fence device works; see RECOVERY in muster-drill-live(8)");
    }
    drill->is_restored = is_config_unchanged(drill, false);
    if (!drill->is_restored) {
        finding_add(drill, "the configuration is not confirmed to be as before the drill; run "
                           "\"muster revisions\"");
    }
    drill->verdict = "failed";
    if (is_interrupted || drill->record.progress.is_aborted) {
        drill->verdict = "interrupted";
        finding_add(drill, "interrupted: resources are not moved back; run \"muster status\"");
    }
    has_passed = json_array_size(drill->findings) == 0;
    drill->verdict = has_passed ? "passed" : drill->verdict;
    code = report_save(drill);
    report_print(drill, stdout);
    if (code) {
        return code;
    }
    mu_tool_say(drill->tool, "drill %s; the report is in %s", drill->verdict, drill->path);
    return has_passed ? MU_TOOL_OK : MU_TOOL_WARNED;
}

/* The drill continues without its terminal. A repeated signal, as from timeout(1), must not
 * cut the cleanup short. */
static int
drill_run_and_finish(struct mu_live_drill *drill)
{
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
    int code;

    (void)signal(SIGHUP, SIG_IGN);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    (void)prctl(PR_SET_PDEATHSIG, 0); /* With --format json, a killed parent must not abort it. */
    code = drill_run(drill);
    return code ? code : drill_finish(drill);
}

/* The cluster is checked again, because the answer can take any time. */
static int
drill_confirm(struct mu_live_drill *drill)
{
    struct mu_tool *tool = drill->tool;
    const struct mu_drill_nodes *nodes;
    int code;

    if (tool->is_yes) {
        return MU_TOOL_OK;
    }
    report_print(drill, stderr);
    if (!mu_tool_ask(tool, "\nThis drill interrupts the services above. Continue")) {
        return mu_tool_fail(tool, "cancelled: the drill was not confirmed; to start it without a "
                                  "prompt, use --yes");
    }
    code = mu_live_drill_check_cluster(drill);
    nodes = code ? NULL : placement_fetch(drill);
    for (uint32_t i = 0; !code && i < drill->record.services_count; i++) {
        if (!nodes || !mu_drill_step_is_on_home_nodes(&drill->record.services[i], nodes[i])) {
            code = mu_tool_fail(tool, "cannot start the drill: resources have moved since the "
                                      "preview; run the command again");
        }
    }
    return code;
}

static int
drill_prepare(struct mu_live_drill *drill, const char *name)
{
    struct mu_cib_edit edit;
    int code = drill->tool->is_dry_run ? MU_TOOL_OK
                                       : mu_replica_wait_run(drill->tool, drill->record.timeout_ms);

    code = code ? code : mu_cib_edit_open(drill->tool, false, &edit);
    if (code) {
        return code;
    }
    drill->original = mu_doc_copy(edit.doc);
    mu_cib_edit_close(&edit);
    code = mu_live_drill_check_cluster(drill);
    drill->before = json_incref(drill->status);
    code = code ? code : mu_live_drill_plan(drill, name);
    return code ? code : report_path_choose(drill);
}

static bool
has_start_option(const struct mu_tool *tool)
{
    return mu_arguments_has(tool, "--fence") || mu_arguments_has(tool, "--allow-stop") ||
           mu_arguments_has(tool, "--output") || tool->message;
}

static int
drill_abort(struct mu_tool *tool, int argc)
{
    json_auto_t *status = NULL;
    const json_t *procedure;
    const char *refusal;
    int code;

    if (argc > 0 || has_start_option(tool) || tool->is_full) {
        return mu_tool_usage(tool, "--abort takes no argument and no option of a new drill");
    }
    if (tool->file || tool->draft) {
        return mu_error_needs_cluster(tool);
    }
    code = mu_live_status(tool, &status);
    if (code) {
        return code;
    }
    procedure = json_object_get(status, "procedure");
    if (!mu_field_text_equals(procedure, "kind", "drill")) {
        return mu_tool_fail(tool, "the cluster directs no live drill; if a command directs one, "
                                  "interrupt that command");
    }
    refusal = mu_admission_cancel_current(tool, status);
    if (refusal) {
        return mu_tool_fail(tool, "%s", refusal);
    }
    mu_tool_say(tool, "%s the live drill on node \"%s\"; resources are not moved back",
                tool->is_dry_run ? "would abort" : "aborting", mu_field_text(procedure, "node"));
    return MU_TOOL_OK;
}

bool
mu_live_drill_is_requested(const struct mu_tool *tool)
{
    return mu_arguments_has(tool, "--live") || mu_arguments_has(tool, "--abort") ||
           has_start_option(tool);
}

int
mu_live_drill_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_live_drill drill = {
        .tool = tool,
        .record = {.resource = "",
                   .is_job = getenv("MUSTER_JOB") != NULL,
                   .timeout_ms = tool->timeout_ms >= 0 ? tool->timeout_ms : TIMEOUT_MS},
        .admission.kind = MU_PROCEDURE_DRILL,
        .verdict = "planned"};
    int code;

    if (mu_arguments_has(tool, "--abort")) {
        return drill_abort(tool, argc);
    }
    if (!mu_arguments_has(tool, "--live")) {
        return mu_tool_usage(tool, "--fence, --allow-stop, --output and --message require --live");
    }
    if (tool->is_full) {
        mu_tool_warn(tool, "option \"--full\" has no effect with --live");
    }
    if (argc != 1) {
        return argc == 0 ? mu_error_missing_argument(tool, "RESOURCE|NODE")
                         : mu_error_unexpected_argument(tool, argv[1]);
    }
    if (tool->file || tool->draft) {
        return mu_error_needs_cluster(tool);
    }
    tool->timeout_ms = -1; /* A short limit for the waits must not cut the cleanup short. */
    drill.versions = json_object();
    drill.events = json_object();
    drill.findings = json_array();
    code = drill_prepare(&drill, argv[0]);
    for (size_t i = 0; i < drill.record.services_count && !code; i++) {
        const struct mu_drill_service *service = &drill.record.services[i];

        if (service->needs_stop || (service->is_promoted && service->is_tested)) {
            mu_drain_role_warn_old_members(tool, true);
            break;
        }
    }
    if (!code && tool->is_dry_run) {
        report_print(&drill, stdout);
    } else if (!code) {
        code = drill_confirm(&drill);
        code = code ? code : drill_run_and_finish(&drill);
        mu_admission_end_procedure(tool, &drill.admission, MU_PROCEDURE_FINISH);
    }
    json_decref(drill.versions);
    json_decref(drill.events);
    json_decref(drill.findings);
    json_decref(drill.before);
    json_decref(drill.status);
    mu_doc_free(drill.original);
    return code;
}
