/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/drill/live_drill.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/seconds.h"
#include "base/time.h"
#include "sys/atomic_file.h"
#include "sys/clock.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/request.h"
#include "tools/common/config/cib_edit.h"
#include "tools/muster/node/drain_role.h"

enum { TIMEOUT_MS = 600000, POLL_MS = 200, EVENTS_COUNT_MAX = 2000 };

/* What a wait is for. */
enum goal {
    GOAL_AWAY,    /* The services run without the origin. */
    GOAL_READY,   /* The origin can take its services back. */
    GOAL_HOME,    /* The services run where they did before. */
    GOAL_HEALTHY, /* As HOME, and the status reports no problem. */
};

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
           !(mu_field_is(operation, "task", "monitor") &&
             mu_field_number(operation, "interval") == 0) &&
           !(drill->method == MU_LIVE_DRILL_FENCE && mu_field_is(event, "resource", drill->origin));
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
    if (mu_client_ask(drill->tool, json_pack("{s:s, s:s, s:i}", "request", "history", "since",
                                             since, "limit", EVENTS_COUNT_MAX), &history)) {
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
observe(struct mu_live_drill *drill)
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

/* Returns the nodes that run 'service', as the keys of a new object. */
static json_t *
nodes_observe(const json_t *status, const struct mu_live_drill_service *service)
{
    json_t *nodes = json_object();
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(status, "resources"), i, one)
    {
        if (mu_text_is_instance(mu_field_text(one, "id"), service->id) &&
            (mu_field_is(one, "state", "promoted") ||
             (!service->is_promoted &&
              (mu_field_is(one, "state", "started") || mu_field_is(one, "state", "unpromoted"))))) {
            const char *node = json_string_value(json_array_get(json_object_get(one, "nodes"), 0));

            (void)json_object_set_new(nodes, node, json_true());
        }
    }
    return nodes;
}

/* Returns whether 'node' has a transient promotion score that permits a promotion. */
static bool
has_score(const json_t *status, const char *node, const char *id)
{
    const json_t *attributes = json_object_get(mu_live_node(status, node), "attributes");
    char name[512];
    int32_t score;

    mu_text_format(name, sizeof(name), "master-%s", id);
    return mu_field_text(attributes, name) &&
           mu_text_parse_score(mu_field_text(attributes, name), &score) == 0 && score >= 0;
}

/* A move outweighs a finite score, so it must wait until the agent accepts the replica again. */
static bool
may_return(const struct mu_live_drill *drill, const struct mu_live_drill_service *service)
{
    const char *node;
    json_t *host;

    json_object_foreach(service->home, node, host)
    {
        if (service->is_promoted && has_score(drill->before, node, service->id) &&
            !has_score(drill->status, node, service->id)) {
            return false;
        }
    }
    return true;
}

static bool
is_service_at(const struct mu_live_drill *drill, const struct mu_live_drill_service *service,
              enum goal goal)
{
    json_t *nodes = nodes_observe(drill->status, service);
    size_t count = json_object_size(nodes);
    bool is_on_origin = json_object_get(nodes, drill->origin) != NULL;
    bool is_home;

    (void)json_object_update(nodes, service->home);
    is_home = count >= json_object_size(service->has_copies ? service->home : nodes);
    json_decref(nodes);
    if (goal == GOAL_AWAY) {
        return (count > 0 || service->is_stopping) && !(service->is_tested && is_on_origin);
    }
    return goal == GOAL_READY ? may_return(drill, service) : is_home;
}

static bool
was_fenced(const struct mu_live_drill *drill)
{
    const char *id;
    json_t *event;

    json_object_foreach(drill->events, id, event)
    {
        if (mu_field_is(event, "kind", "fencing") && mu_field_is(event, "node", drill->origin) &&
            mu_field_is_true(json_object_get(event, "operation"), "ok")) {
            return true;
        }
    }
    return false;
}

static bool
is_fencing_pending(const struct mu_live_drill *drill)
{
    return drill->method == MU_LIVE_DRILL_FENCE && !was_fenced(drill);
}

static bool
is_idle(const struct mu_live_drill *drill)
{
    return mu_field_is_true(json_object_get(drill->status, "cluster"), "idle");
}

/* Returns what keeps the cluster from 'goal', or null. */
static const char *
obstacle_find(const struct mu_live_drill *drill, enum goal goal)
{
    static const char *const texts[] = {[GOAL_AWAY] = "has not failed over",
                                        [GOAL_READY] = "cannot be promoted on its original node",
                                        [GOAL_HOME] = "has not returned",
                                        [GOAL_HEALTHY] = "has not stayed on its original node"};
    struct mu_arena *arena = &drill->tool->arena;
    bool is_online = mu_field_is(mu_live_node(drill->status, drill->origin), "state", "online");
    bool is_fencing = goal == GOAL_AWAY && drill->method == MU_LIVE_DRILL_FENCE;

    if (is_fencing && !was_fenced(drill)) {
        return "the node has not been fenced; run \"muster fence history\"";
    }
    if (goal != GOAL_AWAY && !is_online) {
        return mu_text_make(arena, "node \"%s\" is not online; run \"muster status\"",
                            drill->origin);
    }
    for (size_t i = 0; i < drill->services.count; i++) {
        struct mu_live_drill_service service = drill->services.items[i];

        /* A fenced node can rejoin, and get its services back, between two observations. */
        service.is_tested &= !(is_fencing && (service.has_copies ||
                                              mu_live_drill_has_left(drill, &service)));
        if (!is_service_at(drill, &service, goal) ||
            (goal == GOAL_HOME && mu_live_is_intended(drill->status, "move", service.top))) {
            return mu_text_make(arena, "resource \"%s\" %s; run \"muster why %s\"", service.id,
                                texts[goal], service.id);
        }
    }
    if (goal == GOAL_HEALTHY && !mu_field_is(drill->status, "health", "healthy")) {
        return "the cluster is not healthy; run \"muster status\"";
    }
    return is_idle(drill) ? NULL : "the cluster is not idle; run \"muster status\"";
}

/* An idle cluster can still reach the goal, when a node boots or a replica catches up. That is
 * not awaited after a failure, because a service might be down until the overrides are removed. */
static bool
goal_await(struct mu_live_drill *drill, enum goal goal)
{
    struct mu_instant deadline = mu_instant_after(mu_clock_now(), drill->timeout_ms);
    struct mu_arena *arena = &drill->tool->arena;

    while (!is_interrupted) {
        bool has_failed = json_array_size(drill->findings) > 0;
        bool is_observed = observe(drill);
        const char *obstacle = is_observed ? obstacle_find(drill, goal) : "musterd does not respond";

        if (!obstacle) {
            return true;
        }
        if (is_observed && has_failed && is_idle(drill)) {
            finding_add(drill, obstacle);
            return false;
        }
        if (mu_instant_is_due(deadline, mu_clock_now())) {
            finding_add(drill, mu_text_make(arena, "timed out after %s (see --timeout): %s",
                                            mu_seconds_format(arena, drill->timeout_ms), obstacle));
            return false;
        }
        if (is_observed && mu_instant_is_due(drill->renewal, mu_clock_now()) &&
            ((drill->resource && mu_live_drill_find_override(drill, drill->resource)) ||
             mu_live_drill_hold(drill, drill->held))) {
            finding_add(drill, "cannot renew the drill's overrides; run \"muster status\"");
            return false;
        }
        (void)poll(NULL, 0, POLL_MS);
    }
    return false;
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
    int error = mu_atomic_file_replace(&(struct mu_atomic_file){.directory_fd = AT_FDCWD,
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
path_choose(struct mu_live_drill *drill)
{
    struct mu_tool *tool = drill->tool;
    char now[MU_TIME_SIZE];

    mu_time_format(mu_tool_now_ms(), now);
    drill->path = mu_arguments_text(tool, "--output");
    if (!drill->path) {
        drill->path = mu_text_make(&tool->arena, "muster-drill-%.64s-%.10s-%.2s%.2s%.2s.%s",
                                   drill->resource ? drill->resource : drill->origin, now, now + 11,
                                   now + 14, now + 17, tool->is_json ? "json" : "txt");
    }
    return access(drill->path, F_OK) == 0
               ? mu_tool_fail(tool, "file \"%s\" already exists; specify another with --output",
                              drill->path)
               : MU_TOOL_OK;
}

/* ---- The phases ----------------------------------------------------------------------- */

static void
phase_finish(struct mu_live_drill *drill, int phase, bool is_complete)
{
    bool is_observed = is_complete || observe(drill);

    is_observed &= !is_fencing_pending(drill); /* The state of an unclean node is unknown. */
    drill->phases[phase].ended_ms = mu_tool_now_ms();
    drill->phases[phase].is_complete = is_complete;
    drill->phases[phase].is_settled = is_idle(drill);
    for (size_t i = 0; is_observed && i < drill->services.count; i++) {
        struct mu_live_drill_service *service = &drill->services.items[i];
        json_t *nodes = nodes_observe(drill->status, service);

        service->effects[phase].reached = mu_live_drill_join(&drill->tool->arena, nodes);
        json_decref(nodes);
    }
}

static bool
overrides_set(struct mu_live_drill *drill, int phase)
{
    if (mu_live_drill_hold(drill, phase)) {
        finding_add(drill, "cannot change the configuration; the drill's overrides expire by "
                           "themselves; run \"muster status\"");
        return false;
    }
    return true;
}

static int
failover_start(struct mu_live_drill *drill)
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
    code = report_save(drill);
    for (size_t i = 0; i < drill->services.count && !code; i++) {
        const struct mu_live_drill_service *service = &drill->services.items[i];
        const char *home = json_object_iter_key(json_object_iter(service->home));

        /* If the drill is killed, the role returns just when the overrides have expired. */
        if (service->needs_stop && home) {
            mu_drain_role_mark(drill->tool, drill->origin, service->id, home);
        }
    }
    code = code ? code : mu_live_drill_hold(drill, MU_LIVE_DRILL_FAILOVER);
    if (!code && drill->method == MU_LIVE_DRILL_FENCE) {
        struct mu_tool_voice voice = mu_tool_hush(drill->tool);

        code = mu_request_send(drill->tool, "fence", (const char *[]){"node", drill->origin, NULL});
        mu_tool_speak(drill->tool, voice);
    }
    if (code) {
        (void)unlink(drill->path);
    }
    return code;
}

static void
failback_run(struct mu_live_drill *drill)
{
    bool is_complete;

    mu_tool_say(drill->tool, "failing back to node \"%s\"", drill->origin);
    drill->phases[MU_LIVE_DRILL_FAILBACK].started_ms =
        drill->phases[MU_LIVE_DRILL_FAILOVER].ended_ms;
    is_complete = overrides_set(drill, MU_LIVE_DRILL_BETWEEN) && goal_await(drill, GOAL_READY);
    for (size_t i = 0; i < drill->services.count; i++) {
        struct mu_live_drill_service *service = &drill->services.items[i];

        service->is_returning = !service->has_copies && !is_service_at(drill, service, GOAL_HOME);
    }
    is_complete = is_complete && overrides_set(drill, MU_LIVE_DRILL_FAILBACK) &&
                  goal_await(drill, GOAL_HOME);
    if (overrides_set(drill, MU_LIVE_DRILL_PHASES) && is_complete) {
        (void)goal_await(drill, GOAL_HEALTHY);
    }
    phase_finish(drill, MU_LIVE_DRILL_FAILBACK, is_complete);
}

static int
drill_finish(struct mu_live_drill *drill)
{
    bool has_passed;
    int code;

    drill->is_restored = mu_live_drill_is_original(drill);
    if (!drill->is_restored) {
        finding_add(drill, "the configuration is not confirmed to be as before the drill; run "
                           "\"muster revisions\"");
    }
    drill->verdict = is_interrupted ? "interrupted" : "failed";
    if (is_interrupted) {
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
drill_execute(struct mu_live_drill *drill)
{
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
    int code;

    (void)signal(SIGHUP, SIG_IGN);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    code = failover_start(drill);
    if (code) {
        return code;
    }
    mu_tool_say(drill->tool, "failing over from node \"%s\"", drill->origin);
    phase_finish(drill, MU_LIVE_DRILL_FAILOVER, goal_await(drill, GOAL_AWAY));
    (void)report_save(drill);
    if (is_fencing_pending(drill)) {
        finding_add(drill, "the fencing is still pending, and cannot be withdrawn: the node is reset "
                           "as soon as a fence device works; see RECOVERY in muster-drill-live(8)");
    }
    if (is_fencing_pending(drill) || is_interrupted) {
        (void)overrides_set(drill, MU_LIVE_DRILL_PHASES);
    } else {
        failback_run(drill);
    }
    return drill_finish(drill);
}

/* The cluster is checked again, because the answer can take any time. */
static int
drill_confirm(struct mu_live_drill *drill)
{
    struct mu_tool *tool = drill->tool;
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
    return !code && obstacle_find(drill, GOAL_HOME)
               ? mu_tool_fail(tool, "cannot start the drill: resources have moved since the "
                                    "preview; run the command again")
               : code;
}

static int
drill_prepare(struct mu_live_drill *drill, const char *name)
{
    struct mu_cib_edit edit;
    int code = mu_cib_edit_open(drill->tool, false, &edit);

    if (code) {
        return code;
    }
    drill->original = mu_doc_copy(edit.doc);
    mu_cib_edit_close(&edit);
    code = mu_live_drill_check_cluster(drill);
    drill->before = json_incref(drill->status);
    code = code ? code : mu_live_drill_plan(drill, name);
    return code ? code : path_choose(drill);
}

bool
mu_live_drill_is_requested(const struct mu_tool *tool)
{
    return mu_arguments_has(tool, "--live") || mu_arguments_has(tool, "--fence") ||
           mu_arguments_has(tool, "--allow-stop") || mu_arguments_has(tool, "--output") ||
           tool->message;
}

int
mu_live_drill_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_live_drill drill = {.tool = tool,
                                  .timeout_ms = tool->timeout_ms >= 0 ? tool->timeout_ms : TIMEOUT_MS,
                                  .admission.kind = MU_PROCEDURE_DRILL,
                                  .verdict = "planned"};
    int code;

    if (!mu_arguments_has(tool, "--live")) {
        return mu_tool_usage(tool, "--fence, --allow-stop, --output and --message require --live");
    }
    if (tool->is_full) {
        mu_tool_warn(tool, "option \"--full\" has no effect with --live");
    }
    if (argc != 1) {
        return argc == 0 ? mu_error_missing(tool, "RESOURCE|NODE")
                         : mu_error_unexpected(tool, argv[1]);
    }
    if (tool->file || tool->draft) {
        return mu_error_needs_cluster(tool);
    }
    tool->timeout_ms = -1; /* A short limit for the waits must not cut the cleanup short. */
    drill.versions = json_object();
    drill.events = json_object();
    drill.expiries = json_object();
    drill.findings = json_array();
    code = drill_prepare(&drill, argv[0]);
    for (size_t i = 0; i < drill.services.count && !code; i++) {
        const struct mu_live_drill_service *service = &drill.services.items[i];

        if (service->needs_stop || (service->is_promoted && service->is_tested)) {
            mu_drain_role_warn_mixed(tool, true);
            break;
        }
    }
    if (!code && tool->is_dry_run) {
        report_print(&drill, stdout);
    } else if (!code) {
        code = drill_confirm(&drill);
        code = code ? code : drill_execute(&drill);
        mu_admission_release(tool, &drill.admission, MU_PROCEDURE_FINISH);
    }
    for (size_t i = 0; i < drill.services.count; i++) {
        json_decref(drill.services.items[i].home);
    }
    json_decref(drill.versions);
    json_decref(drill.events);
    json_decref(drill.expiries);
    json_decref(drill.findings);
    json_decref(drill.before);
    json_decref(drill.status);
    mu_doc_free(drill.original);
    return code;
}
