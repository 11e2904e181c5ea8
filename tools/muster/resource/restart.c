/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Restart: an intention with an end, as a move is. The resource is kept
 * stopped by a set of its own, and the cluster takes that back as soon as the
 * resource has stopped; nobody has to be there to start it again. */

#include <string.h>

#include "base/array.h"
#include "crm/edit.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/client/live.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/preview/forecast.h"
#include "tools/common/status/new_failures.h"
#include "tools/muster/commands.h"
#include "tools/muster/resource/restart_rolling.h"

enum {
    RESTART_LIMIT_MS = 3600000, /* It ends after that in any case. */
    RESTART_WAIT_MS = 600000,   /* So long it is followed. */
    SETTLE_WAIT_MS = 20000,     /* So long it may still be starting. */
    PRIMARY_WAIT_MS = 30000,    /* For a promotion, while nothing is in progress. */
};

struct restart {
    char **ids;
    int count;
    const char *until;
    const json_t *before; /* The status before the restart. */
    int64_t progress_ms;  /* When the cluster or a replica was last seen working. */
};

/* Refuses to restart what does not run, or would not be stopped. */
static int
check(struct mu_tool *tool, const char *id, bool is_running, bool would_stop)
{
    if (!is_running && !mu_muster_is_crm(tool)) {
        return mu_tool_fail(tool,
                            "cannot restart resource \"%s\": it is not "
                            "running; run \"muster resource start %s\", or if it has failed, "
                            "\"muster resource cleanup %s\"",
                            id, id, id);
    }
    return would_stop ? MU_TOOL_OK
                      : mu_tool_fail(tool,
                                     "cannot restart resource \"%s\": it is "
                                     "unmanaged, in maintenance or blocked; "
                                     "run \"muster why %s\"",
                                     id, id);
}

static int
check_by_plan(struct mu_cib_edit *edit, const struct restart *restart,
              const struct mu_forecast *before)
{
    struct mu_forecast after;
    int code = mu_forecast_make(edit->tool, edit->doc, &after);

    for (int i = 0; i < restart->count && !code; i++) {
        const char *id = restart->ids[i];

        code = check(edit->tool, id, mu_forecast_place(before, id, false),
                     !mu_forecast_place(&after, id, true));
    }
    return code;
}

/* A plan for a partial CIB might not show that a resource runs. */
static int
check_by_status(struct mu_tool *tool, const struct restart *restart)
{
    json_auto_t *status = NULL;
    int code = mu_live_status(tool, &status);

    for (int i = 0; i < restart->count && !code; i++) {
        bool is_running = false;
        bool would_stop = true;

        mu_field_foreach(one, status, "resources") {
            if (mu_live_is_below(status, one, restart->ids[i]) &&
                json_array_size(json_object_get(one, "nodes")) > 0) {
                is_running = true;
                would_stop &= !json_is_false(json_object_get(one, "managed")) &&
                              !mu_field_is_true(one, "blocked");
            }
        }
        code = check(tool, restart->ids[i], is_running, would_stop);
    }
    return code;
}

static int
change(struct mu_cib_edit *edit, void *context)
{
    const struct restart *restart = context;
    struct mu_forecast before = {0};
    struct mu_report report;
    int code = edit->tool->is_status_hidden
                   ? MU_TOOL_OK
                   : mu_forecast_make(edit->tool, edit->doc, &before);

    mu_report_init(&report, &edit->tool->arena);
    for (int i = 0; i < restart->count && !code; i++) {
        const struct mu_edit_timed timed = {.kind = MU_EDIT_TIMED_RESTART,
                                            .resource = restart->ids[i],
                                            .until = restart->until};

        /* In crmsh, a restart ends with a start, whatever the state was before. */
        if ((mu_muster_is_crm(edit->tool) && before.plan &&
             !mu_forecast_place(&before, timed.resource, false) &&
             mu_edit_target_role(edit->doc, timed.resource, "Started", &report)) ||
            mu_edit_timed(edit->doc, &timed, &report)) {
            code = MU_TOOL_FAILED;
        }
    }
    mu_diagnostic_report(edit->tool, NULL, "", &report, code != 0);
    if (code) {
        return code;
    }
    if (restart->count > 0 &&
        json_is_false(json_object_get(json_object_get(restart->before, "cluster"), "quorate"))) {
        return mu_live_fail_without_quorum(edit->tool, "restart", restart->ids[0]);
    }
    return edit->tool->is_partial ? check_by_status(edit->tool, restart)
                                  : check_by_plan(edit, restart, &before);
}

static bool
runs_as_wanted(const json_t *status, const char *id)
{
    bool is_active = false;

    mu_field_foreach(one, status, "resources") {
        if (!mu_field_text_equals(one, "kind", "primitive") || !mu_live_is_below(status, one, id) ||
            mu_live_is_disabled(status, one)) {
            continue;
        }
        if (mu_field_text(one, "reason") || mu_field_text(one, "pending")) {
            return false;
        }
        is_active =
            is_active || json_array_size(json_object_get(one, "nodes")) > 0;
    }
    return is_active;
}

/* All run again, or nothing more is going to happen. */
static bool
is_enough(const json_t *status, void *context)
{
    const struct restart *restart = context;
    bool is_idle = mu_field_is_true(json_object_get(status, "cluster"), "idle");

    for (int i = 0; i < restart->count; i++) {
        if (mu_live_is_intended(status, "restart", restart->ids[i]) ||
            (!is_idle && !runs_as_wanted(status, restart->ids[i]))) {
            return false;
        }
    }
    return true;
}

static bool
has_primary(const json_t *status, const char *id)
{
    mu_field_foreach(one, status, "resources") {
        if (json_object_get(one, "replication") && mu_field_text_equals(one, "role", "Promoted") &&
            mu_live_is_below(status, one, id)) {
            return true;
        }
    }
    return false;
}

static bool
lacks_primary(const struct restart *restart, const json_t *status, const char *id)
{
    return has_primary(restart->before, id) && !has_primary(status, id);
}

static bool
has_starting_replica(const json_t *status, const char *id)
{
    mu_field_foreach(one, status, "resources") {
        const json_t *replica = json_object_get(one, "replication");

        if (mu_field_text_equals(replica, "state", "starting") &&
            !mu_field_text(replica, "problem") && mu_live_is_below(status, one, id)) {
            return true;
        }
    }
    return false;
}

/* Replicas get their promotion scores some time after the start, while the cluster is idle. */
static bool
is_over(const json_t *status, void *context)
{
    struct restart *restart = context;
    bool is_working = !mu_field_is_true(json_object_get(status, "cluster"), "idle");
    bool is_started = is_enough(status, context);
    bool is_lacking = false;

    for (int i = 0; i < restart->count; i++) {
        if (lacks_primary(restart, status, restart->ids[i])) {
            is_lacking = true;
            is_working |= has_starting_replica(status, restart->ids[i]);
        }
    }
    if (is_working || !is_started || restart->progress_ms == 0) {
        restart->progress_ms = mu_tool_now_ms();
    }
    return is_started && (!is_lacking || mu_tool_now_ms() - restart->progress_ms > PRIMARY_WAIT_MS);
}

static int
follow(struct mu_tool *tool, struct restart *restart, json_t *answer)
{
    int64_t began_ms = mu_tool_now_ms();
    json_auto_t *status = NULL;
    bool is_done;
    int code = mu_live_wait(tool, mu_live_time_left_ms(tool, RESTART_WAIT_MS), is_over, restart,
                            &status, &is_done);

    for (int i = 0; i < restart->count && status; i++) {
        const char *id = restart->ids[i];
        const char *places = mu_live_places(tool, status, id);
        const char *reason = mu_live_reason(status, id);
        bool is_lacking = lacks_primary(restart, status, id);
        bool is_well = is_done && !is_lacking && runs_as_wanted(status, id);

        (void)json_array_append_new(
            answer, json_pack("{s:s, s:b, s:s}", "resource", id, "restarted",
                              is_well ? 1 : 0, "places", places));
        if (is_well) {
            mu_new_failures_warn(tool, status, MU_NEW_FAILURES_ALL); /* It might have moved. */
            mu_tool_say(tool, "%s restarted on %s in %s", id, places,
                        mu_tool_format_span(&tool->arena, mu_tool_now_ms() - began_ms));
        } else if (is_lacking && *places && is_enough(status, restart)) {
            code = mu_tool_fail(tool,
                                "resource \"%s\" has no primary after the restart%s%s; the "
                                "cluster keeps trying; run \"muster status\"",
                                id, reason ? ": " : "", reason ? reason : "");
        } else if (!is_done) {
            mu_new_failures_warn(tool, status, MU_NEW_FAILURES_ALL);
            code = mu_tool_fail(tool,
                                "timed out waiting for resource \"%s\" to "
                                "restart; the restart continues in the "
                                "background; run \"muster status\"",
                                id);
        } else {
            code =
                mu_tool_fail(tool,
                             "resource \"%s\" did not restart "
                             "successfully%s%s; run \"muster why %s\"",
                             id, reason ? ": " : "", reason ? reason : "", id);
        }
    }
    return code;
}

/* What is just being started cannot be stopped in the same plan, and would be
 * refused: lets it come up first. */
static int
settle(struct mu_tool *tool, struct restart *restart, json_t **ret_status)
{
    const int64_t left_ms = mu_live_time_left_ms(tool, INT64_MAX);
    const bool is_last_wait = left_ms <= SETTLE_WAIT_MS;
    bool is_done;
    const int code = mu_live_wait(tool, is_last_wait ? left_ms : SETTLE_WAIT_MS, is_enough, restart,
                                  ret_status, &is_done);

    for (int i = 0; i < restart->count && !code && !is_done && is_last_wait; i++) {
        mu_field_foreach(one, *ret_status, "resources") {
            if (mu_field_text_equals(one, "pending", "start") &&
                mu_live_is_below(*ret_status, one, restart->ids[i])) {
                return mu_tool_fail(tool,
                                    "timed out waiting for resource \"%s\" to finish starting; "
                                    "nothing was restarted; try again with a longer --timeout",
                                    restart->ids[i]);
            }
        }
    }
    return code;
}

static void
id_add(struct mu_tool *tool, struct restart *restart, const char *id)
{
    char **ids = mu_arena_new(&tool->arena, char *, (size_t)restart->count + 1);

    for (int i = 0; i < restart->count; i++) {
        if (mu_text_equal(restart->ids[i], id)) {
            return;
        }
        ids[i] = restart->ids[i];
    }
    ids[restart->count++] = mu_arena_strdup(&tool->arena, id);
    restart->ids = ids;
}

static void
dependent_add(struct mu_tool *tool, struct restart *restart, const char *id)
{
    if (json_is_false(json_object_get(mu_live_resource(restart->before, id), "managed"))) {
        mu_tool_warn(tool, "the dependent resource \"%s\" is unmanaged; restart it yourself", id);
    } else if (*mu_live_places(tool, restart->before, id)) {
        id_add(tool, restart, id);
    }
}

static void
successors_add(struct mu_tool *tool, struct restart *restart, const struct mu_config *config,
               const struct mu_config_order *order, uint32_t top)
{
    bool was_seen = false;

    if (order->first != MU_CONFIG_NONE && order->then != MU_CONFIG_NONE &&
        mu_config_outermost(config, order->first) == top) {
        dependent_add(tool, restart, config->resources[order->then].id);
    }
    for (uint32_t i = 0; i < order->sets_count; i++) {
        const struct mu_config_set *set = &order->sets[i];
        const bool is_later_set = was_seen;

        for (uint32_t k = 0; k < set->resources_count; k++) {
            if (mu_config_outermost(config, set->resources[k]) == top) {
                was_seen = true;
            } else if (is_later_set || (was_seen && set->is_sequential)) {
                dependent_add(tool, restart, config->resources[set->resources[k]].id);
            }
        }
    }
}

/* The scheduler does not see a rolling restart, so it restarts nothing that is ordered after it. */
static int
dependents_add(struct mu_tool *tool, struct restart *restart, const char *id)
{
    const struct mu_snapshot *snapshot;
    const int code = mu_snapshot_get(tool, &snapshot);
    const struct mu_config *config = code ? NULL : snapshot->config;
    const uint32_t own = config ? mu_config_find_resource(config, id) : MU_CONFIG_NONE;

    for (uint32_t i = 0; own != MU_CONFIG_NONE && i < config->orders_count; i++) {
        if (config->orders[i].kind == MU_ORDER_MANDATORY && config->orders[i].is_symmetrical) {
            successors_add(tool, restart, config, &config->orders[i], mu_config_outermost(config, own));
        }
    }
    return code;
}

/* Restarts the resources whose agents do that node by node, and leaves the others in 'restart'. */
static int
rolling_run(struct mu_tool *tool, struct restart *restart, json_t *answer)
{
    const int count = restart->count;
    char **ids = restart->ids;
    /* A mistyped name is refused later, and nothing may have restarted by then. */
    const bool are_known =
        MU_ALL(id, ids, count,
               mu_live_resource(restart->before, *id) || *mu_live_places(tool, restart->before, *id));
    int code = MU_TOOL_OK;

    restart->count = 0;
    for (int i = 0; i < count && !code; i++) {
        if (!are_known || !mu_restart_rolling_is_possible(tool, restart->before, ids[i])) {
            id_add(tool, restart, ids[i]);
            continue;
        }
        code = mu_restart_rolling_run(tool, restart->before, ids[i]);
        (void)json_array_append_new(
            answer, json_pack("{s:s, s:b, s:s}", "resource", ids[i], "restarted", !code, "places",
                              mu_live_places(tool, restart->before, ids[i])));
        code = code ? code : dependents_add(tool, restart, ids[i]);
    }
    return code;
}

int
mu_muster_restart_run(struct mu_tool *tool, int argc, char **argv)
{
    struct restart restart = {.ids = argv, .count = argc};
    json_auto_t *before = NULL;
    json_auto_t *answer = json_array();
    struct mu_tool_voice voice;
    int code;

    if (tool->file || tool->draft) {
        return mu_tool_usage(tool, "cannot restart resources in a CIB file or "
                                   "while there are uncommitted changes: a "
                                   "restart acts on the running cluster");
    }
    restart.until = mu_moment_text(tool, mu_tool_now_ms() + RESTART_LIMIT_MS);
    code = tool->is_dry_run ? mu_live_status(tool, &before) : settle(tool, &restart, &before);
    restart.before = before;
    code = code ? code : rolling_run(tool, &restart, answer);
    if (tool->is_dry_run) {
        return code || (restart.count == 0 && !tool->is_json)
                   ? code
                   : mu_cib_edit_run_seeing(tool, change, &restart);
    }
    if (!code && restart.count > 0) {
        /* One answer at the end, about the restart and not about the revision. */
        voice = mu_tool_hush(tool);
        code = mu_cib_edit_run_seeing(tool, change, &restart);
        mu_tool_speak(tool, voice);
        code = code ? code : follow(tool, &restart, answer);
    }
    if (json_array_size(answer) > 0) {
        (void)mu_tool_answer(tool, json_incref(answer));
    }
    return code;
}
