/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/drill/service.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>

#include "base/panic.h"
#include "base/size.h"
#include "base/text.h"
#include "daemon/drill/runner.h"
#include "daemon/drill/scheduled.h"
#include "daemon/services/background.h"
#include "drill/collect.h"
#include "drill/json.h"
#include "drill/results.h"
#include "procedure/procedure_step.h"
#include "replica/remotes.h"
#include "sys/atomic_file.h"
#include "sys/clock.h"
#include "sys/log.h"

enum {
    FORMAT = 1,
    TICK_MS = 500,
    SCHEDULE_TICK_MS = 5000,
    LOGGED_FAILURES_COUNT = 3, /* A single comparison can fail because a node leaves. */
};

static const size_t ARENA_SIZE_MAX = MU_SIZE_GIB(4);

struct mu_drills {
    struct mu_drills_config config;
    struct mu_drill_runner *runner;
    struct mu_drill_runner *copier; /* Separate, because only root may reach its helper. */
    json_t *table;
    json_t *summary;
    uint64_t version;
    struct mu_digest summarized; /* The configuration of the summary. */
    uint64_t members_sum;        /* Of the incarnations of the active members. */
    struct mu_loop_timer tick;
    struct mu_loop_timer announcement;
    char path[PATH_MAX];
    struct mu_background writer;
    int write_error;
    bool is_unsaved;
    struct mu_background scheduled;
    struct mu_errbuf failure;   /* The answer of 'scheduled'. */
    struct mu_instant launched; /* When a full drill was last started; 0: never. */
    bool is_comparing;          /* 'scheduled' runs a comparison. */
    struct {
        struct mu_instant started;
        struct mu_instant ended;
        struct mu_instant changed; /* When the summary last changed. */
        struct mu_digest config;   /* The configuration at its start. */
        uint64_t activity;         /* Of the services and the members at its start. */
        uint64_t failures_count;   /* In a row. */
    } comparison;
};

static void
tick_arm_within(struct mu_drills *drills, int64_t delay_ms)
{
    mu_loop_timer_arm(&drills->tick, mu_instant_min(drills->tick.deadline,
                                                    mu_instant_after(mu_clock_now(), delay_ms)));
}

/* Returns null unless this node is a member of a cluster that has a configuration. */
static const struct mu_state *
state_get(const struct mu_drills *drills)
{
    const struct mu_state *state = mu_core_get_state(drills->config.core);

    return mu_core_get_phase(drills->config.core) == MU_CORE_ACTIVE && state->config ? state : NULL;
}

/* ---- Results -------------------------------------------------------------------------- */

static char *
results_serialize(const struct mu_drills *drills)
{
    json_t *document = json_pack("{s:i, s:O}", "format", FORMAT, "table", drills->table);
    char *text = json_dumps(document, JSON_COMPACT);

    mu_assert(text);
    json_decref(document);
    return text;
}

static bool
results_file_write(void *user, struct mu_arena *arena)
{
    struct mu_drills *drills = user;
    char *text = results_serialize(drills);

    drills->write_error = mu_atomic_file_replace(
        &(struct mu_atomic_file){.directory_fd = AT_FDCWD,
                                 .name = drills->path,
                                 .temporary_name = mu_text_make(arena, "%s.new", drills->path),
                                 .mode = 0600,
                                 .sync = MU_ATOMIC_FILE_SYNC_CONTENT},
        (struct mu_span){(const unsigned char *)text, strlen(text)});
    free(text);
    return true;
}

static void
on_results_written(void *user, bool has_answer)
{
    const struct mu_drills *drills = user;

    if (!has_answer || drills->write_error) {
        mu_log(MU_TRACE_WARNING, "cannot write the drill results to \"%s\": %s", drills->path,
               has_answer ? strerror(-drills->write_error) : "timed out");
    }
}

static void
summary_update(struct mu_drills *drills, const struct mu_state *state, bool is_changed)
{
    struct mu_arena arena;
    json_t *old = drills->summary;

    is_changed |= mu_drill_results_expire(drills->table, state);
    drills->is_unsaved |= is_changed;
    if (!is_changed && mu_digest_is_equal(drills->summarized, state->config_digest)) {
        return;
    }
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    drills->summary = mu_drill_results_summarize(drills->table, state->config, &arena);
    drills->summarized = state->config_digest;
    mu_arena_done(&arena);
    if (old != drills->summary && !json_equal(old, drills->summary)) {
        drills->version++;
        drills->comparison.changed = mu_clock_now();
        drills->config.changed(drills->config.user);
    }
    json_decref(old);
}

static void
new_failures_log(const struct mu_drills *drills, json_t *rows)
{
    const char *key;
    json_t *row;

    json_object_foreach(rows, key, row)
    {
        if (mu_drill_field_equals(row, "result", "failed") &&
            !mu_drill_field_equals(json_object_get(drills->table, key), "result", "failed")) {
            mu_log(MU_TRACE_WARNING,
                   "resource \"%s\" failed the drill on node \"%s\"; run \"muster drill\"",
                   mu_drill_get_text(row, "resource"), mu_drill_get_text(row, "node"));
        }
    }
}

char *
mu_drills_receive_results(struct mu_drills *drills, const char *text)
{
    const struct mu_state *state = state_get(drills);
    json_t *document = json_loads(text, 0, NULL);
    json_t *table = json_object_get(document, "table");
    json_t *rows = json_object_get(document, "rows");

    if (state && mu_field_number(document, "format") == FORMAT) {
        new_failures_log(drills, rows);
        mu_drill_results_record(drills->table, rows);
        summary_update(drills, state, mu_drill_results_merge(drills->table, table) || rows);
        if (json_equal(table, drills->table)) {
            mu_loop_timer_disarm(&drills->announcement);
        }
        tick_arm_within(drills, 0);
    }
    json_decref(document);
    return strdup("{}");
}

static void
on_results_broadcast_due(void *user)
{
    struct mu_drills *drills = user;

    if (state_get(drills) && json_object_size(drills->table) > 0) {
        char *text = results_serialize(drills);

        drills->config.send(
            drills->config.user,
            &(struct mu_node_query){.type = MU_NODE_QUERY_DRILL_RESULTS, .text = text});
        free(text);
    }
}

/* The members take turns, so that only those with other results than the first one send any. */
static void
results_broadcast_schedule(struct mu_drills *drills, const struct mu_state *state)
{
    uint64_t sum = 0;
    int64_t turn = 1;

    for (const struct mu_state_node *node = mu_remotes_next_voter(state, NULL); node;
         node = mu_remotes_next_voter(state, node)) {
        if (node->state == MU_NODE_STATE_ACTIVE) {
            sum += node->incarnation;
            turn += node->id < mu_core_get_node_id(drills->config.core);
        }
    }
    if (sum != drills->members_sum) {
        drills->members_sum = sum;
        mu_loop_timer_arm(&drills->announcement, mu_instant_after(mu_clock_now(), turn * TICK_MS));
    }
}

/* ---- Schedule ------------------------------------------------------------------------- */

static bool
scheduled_drill_run(void *user, struct mu_arena *arena)
{
    struct mu_drills *drills = user;

    mu_drill_scheduled_run(drills->config.core, drills->is_comparing ? drills->table : NULL, arena,
                           &drills->failure);
    return true;
}

static void
on_scheduled_drill_done(void *user, bool has_answer)
{
    struct mu_drills *drills = user;
    const char *cause =
        has_answer ? drills->failure.text : "the process was killed or has timed out";

    if (drills->is_comparing) {
        drills->comparison.ended = mu_clock_now();
        drills->comparison.failures_count = *cause ? drills->comparison.failures_count + 1 : 0;
        if (drills->comparison.failures_count == LOGGED_FAILURES_COUNT) {
            mu_log(MU_TRACE_WARNING,
                   "cannot compare the nodes of the protected services: %s; run \"muster drill\"",
                   cause);
        }
    } else if (*cause) {
        mu_log(MU_TRACE_WARNING, "cannot finish the scheduled drill: %s; run \"muster drill\"",
               cause);
    } else {
        mu_log(MU_TRACE_INFO, "scheduled drill finished");
    }
}

static bool
is_comparison_due(const struct mu_drills *drills, const struct mu_state *state, uint64_t activity)
{
    const int64_t now_ms = mu_clock_now().ms;
    const int64_t ended_ms = drills->comparison.ended.ms;
    const bool is_current = activity == drills->comparison.activity &&
                            mu_digest_is_equal(drills->comparison.config, state->config_digest);

    return now_ms - ended_ms >= mu_drill_collect_choose_pause_ms(
                                    drills->summary, ended_ms - drills->comparison.started.ms,
                                    is_current ? now_ms - drills->comparison.changed.ms : -1);
}

/* During a cluster update, the nodes differ on purpose. */
static void
drill_start_if_due(struct mu_drills *drills, const struct mu_state *state)
{
    const struct mu_core *core = drills->config.core;
    int64_t interval_ms = mu_drill_interval_ms(state->config);
    int64_t rested_ms =
        drills->launched.ms != 0 ? mu_clock_now().ms - drills->launched.ms : INT64_MAX;
    uint64_t activity;
    int error;

    if (mu_core_get_coordinator(core) != mu_core_get_node_id(core)) {
        return;
    }
    activity = mu_drill_collect_sum_activity(state);
    if (interval_ms == 0 && activity == 0) {
        return;
    }
    tick_arm_within(drills, SCHEDULE_TICK_MS);
    if (!mu_core_is_quorate(core) || !mu_core_is_idle(core) || mu_procedure_is_in_progress(state) ||
        drills->scheduled.pid != 0) {
        return;
    }
    if (interval_ms > 0 &&
        mu_drill_collect_is_due(drills->summary, interval_ms, rested_ms, mu_clock_wall_ms())) {
        drills->is_comparing = false;
        drills->launched = mu_clock_now();
    } else if (activity != 0 && is_comparison_due(drills, state, activity + drills->members_sum)) {
        drills->is_comparing = true;
        drills->comparison.started = mu_clock_now();
        drills->comparison.ended = drills->comparison.started;
        drills->comparison.config = state->config_digest;
        drills->comparison.activity = activity + drills->members_sum;
    } else {
        return;
    }
    error = mu_background_start(&drills->scheduled);
    if (error) {
        mu_log(MU_TRACE_WARNING, "cannot start the scheduled drill: %s", strerror(-error));
    }
}

static void
on_tick(void *user)
{
    struct mu_drills *drills = user;
    const struct mu_state *state = state_get(drills);

    (void)mu_background_reap(&drills->scheduled);
    if (state) {
        summary_update(drills, state, false);
        results_broadcast_schedule(drills, state);
        drill_start_if_due(drills, state);
    }
    if (mu_background_reap(&drills->writer) && drills->is_unsaved) {
        drills->is_unsaved = mu_background_start(&drills->writer) < 0;
    }
    if (drills->writer.pid != 0 || drills->scheduled.pid != 0 || drills->is_unsaved) {
        tick_arm_within(drills, TICK_MS);
    }
}

/* ---- Tests ---------------------------------------------------------------------------- */

/* Returns the task for the runner, on the heap. The agent and its parameters come from the
 * configuration, never from the client. */
static char *
task_build_from_config(const struct mu_drills *drills, const struct mu_node_query *query,
                       struct mu_arena *arena)
{
    const struct mu_state *state = state_get(drills);
    json_t *task = json_loads(query->text, 0, NULL);
    uint32_t resource =
        state ? mu_config_find_resource(state->config, mu_drill_get_text(task, "resource"))
              : MU_CONFIG_NONE;
    const struct mu_snapshot *snapshot = NULL;
    char *text;

    (void)json_object_del(task, "type");
    (void)json_object_del(task, "step");
    if (resource != MU_CONFIG_NONE &&
        state->config->resources[resource].kind == MU_RESOURCE_PRIMITIVE) {
        snapshot = mu_core_make_snapshot(drills->config.core, arena, mu_clock_wall_ms());
    }
    for (uint32_t i = 0; snapshot && i < snapshot->status->nodes_count; i++) {
        if (mu_text_equal(snapshot->status->nodes[i].name, query->node)) {
            (void)json_object_update_new(task,
                                         mu_drill_resource_to_json(snapshot, resource, i, arena));
        }
    }
    text = json_dumps(task, JSON_COMPACT);
    json_decref(task);
    return text;
}

char *
mu_drills_handle_query(struct mu_drills *drills, const struct mu_effect_node_query *effect,
                       const struct mu_node_query *query, struct mu_query_relay *relay)
{
    const struct mu_state *state = mu_core_get_state(drills->config.core);
    const struct mu_state_node *target = mu_state_find_node_by_name(state, query->node);
    const struct mu_state_node *executor =
        target ? mu_state_find_executor(state, target->id) : NULL;
    struct mu_effect_node_query relayed = *effect;
    struct mu_node_query expanded = *query;
    struct mu_arena arena;
    char *reply = NULL;
    char *task;

    if (!executor || executor->id != mu_core_get_node_id(drills->config.core)) {
        return NULL;
    }
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    task = query->type == MU_NODE_QUERY_PROTECT ? strdup(query->text)
                                                : task_build_from_config(drills, query, &arena);
    expanded.type = MU_NODE_QUERY_DRILL; /* A remote node runs the task as it is. */
    expanded.text = task ? task : "{}";
    if (target->is_remote) {
        relayed.facts = mu_node_query_format(&expanded, &arena);
        mu_query_relay_queue_for_remotes(relay, state, &relayed, &expanded);
    } else {
        reply = mu_drill_runner_reply(drills->runner, expanded.text);
    }
    free(task);
    mu_arena_done(&arena);
    return reply;
}

char *
mu_drills_handle_copy(struct mu_drills *drills, const char *text)
{
    if (!drills->copier) {
        drills->copier = mu_drill_runner_new_for(drills->config.exec, MU_COPY_PROGRAM);
    }
    return mu_drill_runner_reply(drills->copier, text);
}

/* ---- Life cycle ----------------------------------------------------------------------- */

struct mu_drills *
mu_drills_new(const struct mu_drills_config *config)
{
    struct mu_drills *drills = calloc(1, sizeof(*drills));
    struct mu_loop *loop = config->exec->loop;
    json_t *document;

    mu_assert(drills);
    drills->config = *config;
    drills->runner = mu_drill_runner_new(config->exec);
    drills->table = json_object();
    drills->writer = (struct mu_background){.loop = loop,
                                            .name = "muster-drill",
                                            .answer = &drills->write_error,
                                            .answer_size = sizeof(drills->write_error),
                                            .compute = results_file_write,
                                            .done = on_results_written,
                                            .user = drills};
    mu_loop_timer_init(&drills->tick, loop, on_tick, drills);
    mu_loop_timer_init(&drills->announcement, loop, on_results_broadcast_due, drills);
    drills->scheduled = (struct mu_background){.loop = loop,
                                               .name = "muster-drill",
                                               .extra_s = MU_DRILL_TIMEOUT_MS / 1000,
                                               .answer = &drills->failure,
                                               .answer_size = sizeof(drills->failure),
                                               .compute = scheduled_drill_run,
                                               .done = on_scheduled_drill_done,
                                               .user = drills};
    (void)mu_text_format(drills->path, sizeof(drills->path), "%s/drill.json",
                         config->state_directory);
    document = json_load_file(drills->path, 0, NULL);
    if (mu_field_number(document, "format") == FORMAT) {
        (void)mu_drill_results_merge(drills->table, json_object_get(document, "table"));
    }
    json_decref(document);
    return drills;
}

void
mu_drills_free(struct mu_drills *drills)
{
    if (drills) {
        mu_loop_timer_disarm(&drills->tick);
        mu_loop_timer_disarm(&drills->announcement);
        mu_background_stop(&drills->writer);
        mu_background_stop(&drills->scheduled);
        mu_drill_runner_free(drills->runner);
        mu_drill_runner_free(drills->copier);
        json_decref(drills->table);
        json_decref(drills->summary);
        free(drills);
    }
}

/* Stored results count from the first status on, and outdated ones not a moment longer. */
void
mu_drills_on_state_change(struct mu_drills *drills)
{
    const struct mu_state *state = state_get(drills);

    if (state && !mu_digest_is_equal(drills->summarized, state->config_digest)) {
        summary_update(drills, state, false);
    }
    tick_arm_within(drills, TICK_MS);
}

bool
mu_drills_is_comparing(const struct mu_drills *drills, int pid)
{
    return drills->is_comparing && pid > 0 && pid == drills->scheduled.pid;
}

const json_t *
mu_drills_get_summary(const struct mu_drills *drills, uint64_t *version)
{
    *version += drills->version;
    return drills->summary;
}
