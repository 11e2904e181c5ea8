/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "drill/collect.h"

#include "base/field.h"
#include "base/size.h"
#include "drill/evaluate.h"
#include "drill/json.h"
#include "drill/results.h"
#include "model/params.h"
#include "sched/replication.h"

enum {
    PAUSE_MIN_MS = 40,
    PAUSE_MAX_MS = 1000,
    BATCH_ROWS_COUNT = 200,
    RETEST_MS = 600000, /* After a failure or a change, if the interval is longer. */
    COMPARISON_MIN_MS = 5000,
    COMPARISON_MS = 60000,
    COMPARISON_MAX_MS = 300000,
};

struct probe {
    uint32_t node;
    struct mu_drill_site site;
    json_t *reply; /* The newest one; null before the first. */
};

struct round {
    struct mu_drill_collector *collector;
    const char *resource;
    const char *id;
    json_t *wanted;     /* The subjects of the active node, or null. */
    json_t *provided;   /* The paths that move with the resource. */
    const char *change; /* How the resource has changed since the drill began, or null. */
};

/* Starts the test, or polls it. */
static int
probe_start_or_poll(const struct round *round, struct probe *probe)
{
    struct mu_drill_collector *collector = round->collector;
    const char **absence = &collector->absences[probe->node];
    json_t *task = probe->reply
                       ? json_pack("{s:s}", "id", round->id)
                       : json_pack("{s:s, s:s, s:b, s:b, s:O*, s:O}", "id", round->id, "resource",
                                   round->resource, "active", probe->site.is_active, "validate",
                                   !mu_drill_is_finding_accepted(&probe->site, "validate-all", ""),
                                   "wanted", round->wanted, "provided", round->provided);
    json_t *reply = NULL;
    int code = 0;

    if (!*absence && !collector->io.pause(collector->io.user, 0)) {
        *absence = "the drill timed out; raise --timeout";
    }
    if (!*absence) {
        code = collector->io.ask(collector->io.user, probe->site.node, task, &reply);
    }
    if (!*absence && !json_is_object(reply)) {
        *absence = "the node did not reply";
    }
    json_decref(probe->reply);
    probe->reply = *absence ? json_pack("{s:s}", "error", *absence) : json_incref(reply);
    json_decref(reply);
    json_decref(task);
    return code;
}

static int
probes_run(const struct round *round, struct probe *probes, size_t count)
{
    for (int pause_ms = PAUSE_MIN_MS;; pause_ms += pause_ms < PAUSE_MAX_MS ? pause_ms / 3 : 0) {
        bool is_running = false;

        for (size_t i = 0; i < count; i++) {
            int code = !probes[i].reply || mu_field_is_true(probes[i].reply, "running")
                           ? probe_start_or_poll(round, &probes[i])
                           : 0;

            if (code) {
                return code;
            }
            is_running |= mu_field_is_true(probes[i].reply, "running");
        }
        if (!is_running) {
            return 0;
        }
        (void)round->collector->io.pause(round->collector->io.user, pause_ms);
    }
}

/* A resource that has moved would be validated while it runs, and reported for its own port. */
static int
resource_move_detect(struct round *round, uint32_t resource, struct mu_arena *arena)
{
    const struct mu_snapshot *now;
    const int code = round->collector->io.fetch(round->collector->io.user, &now);

    round->change = code ? "cannot read the state of the cluster; repeat the drill"
                         : mu_drill_describe_change(round->collector->scope, resource, now, arena);
    return code;
}

json_t *
mu_drill_collect_list_subjects(json_t *reference)
{
    json_t *wanted = json_object();
    const char *key;
    json_t *subject;

    json_object_foreach(reference, key, subject)
    {
        if (mu_field_is_true(subject, "exists")) {
            mu_field_set(wanted, key,
                         json_pack("{s:s, s:s, s:b}", "check", mu_drill_get_text(subject, "check"),
                                   "name", mu_drill_get_text(subject, "name"), "compared",
                                   json_object_get(subject, "digest") != NULL));
        }
    }
    return wanted;
}

/* Without the inventory of the active node, a result could clear a finding that still applies. */
static json_t *
test_result_build(const struct round *round, const struct probe *probe, const struct probe *active,
                  struct mu_arena *arena)
{
    json_t *inventory = json_object_get(probe->reply, "inventory");
    json_t *reference = json_object_get(active->reply, "inventory");
    json_t *test = json_pack("{s:s, s:s, s:s?, s:s, s:n, s:[]}", "resource", round->resource,
                             "node", probe->site.node, "compared_with", active->site.node, "result",
                             "not tested", "text", "checks");

    if (round->change) {
        mu_drill_set_text(test, "text", round->change);
    } else if (active->reply && !reference) {
        mu_drill_set_text(test, "text",
                          mu_text_make(arena, "cannot examine the active node \"%s\": %s",
                                       active->site.node,
                                       mu_drill_get_text(active->reply, "error")));
    } else if (inventory) {
        (void)json_object_update_new(test,
                                     mu_drill_evaluate(&probe->site, inventory, reference, arena));
    } else {
        mu_drill_set_text(test, "text", mu_drill_get_text(probe->reply, "error"));
    }
    round->collector->is_incomplete |= mu_drill_field_equals(test, "result", "not tested");
    return test;
}

static int
resource_test_on_nodes(struct mu_drill_collector *collector, uint32_t resource,
                       const bool *is_tested, json_t *tests)
{
    const struct mu_drill_scope *scope = collector->scope;
    struct round round = {.collector = collector,
                          .provided = json_array(),
                          .resource = scope->snapshot->config->resources[resource].id};
    struct probe active = {.node = mu_drill_find_reference_node(scope, resource)};
    MU_VEC(struct probe) probes = {0};
    struct mu_arena arena;
    int code = 0;

    mu_arena_init(&arena, MU_SIZE_GIB(4));
    round.id = mu_text_make(&arena, "%s-%u", collector->id, resource);
    for (uint32_t i = 0; i < scope->snapshot->status->nodes_count; i++) {
        if (is_tested[i]) {
            *mu_vec_add(&arena, &probes) =
                (struct probe){i, mu_drill_node_context_make(scope, resource, i, &arena), NULL};
        }
    }
    for (size_t i = 0; probes.count > 0 && i < probes.items[0].site.mounts.count; i++) {
        (void)json_array_append_new(round.provided,
                                    json_string(probes.items[0].site.mounts.items[i]));
    }
    if (probes.count > 0 && active.node != MU_CONFIG_NONE) {
        active.site = mu_drill_node_context_make(scope, resource, active.node, &arena);
        code = probes_run(&round, &active, 1);
        round.wanted = mu_drill_collect_list_subjects(json_object_get(active.reply, "inventory"));
    }
    if (!code && probes.count > 0) {
        code = resource_move_detect(&round, resource, &arena);
    }
    if (!code && probes.count > 0 && !round.change) {
        code = probes_run(&round, probes.items, probes.count);
        code = code ? code : resource_move_detect(&round, resource, &arena);
    }
    for (size_t i = 0; i < probes.count; i++) {
        (void)json_array_append_new(tests,
                                    test_result_build(&round, &probes.items[i], &active, &arena));
        json_decref(probes.items[i].reply);
    }
    json_decref(active.reply);
    json_decref(round.wanted);
    json_decref(round.provided);
    mu_arena_done(&arena);
    return code;
}

static json_t *
untested_result_build(const char *resource, const char *node, const char *result, const char *cause)
{
    return json_pack("{s:s, s:s, s:n, s:s, s:s?, s:[]}", "resource", resource, "node", node,
                     "compared_with", "result", result, "text", cause, "checks");
}

/* Reports the bans of users that leave a resource without a standby. They are not published,
 * because the status shows a ban for exactly as long as it lasts. */
static void
bans_report(const struct mu_drill_collector *drill, uint32_t resource, json_t *tests)
{
    const struct mu_snapshot *snapshot = drill->scope->snapshot;
    const struct mu_config *config = snapshot->config;

    for (uint32_t i = 0; i < drill->overrides.count; i++) {
        const struct mu_override *ban = &drill->overrides.items[i];
        const uint32_t node =
            ban->node ? mu_status_find_node(snapshot->status, ban->node) : MU_CONFIG_NONE;

        if (ban->kind == MU_OVERRIDE_BAN && node != MU_CONFIG_NONE &&
            (!drill->nodes || drill->nodes[node]) &&
            mu_config_is_descendant(config, resource, ban->resource)) {
            const char *text = mu_text_make(
                drill->scope->arena,
                "a ban excludes this node; if it is left over, run \"muster resource clear %s\"",
                config->resources[ban->resource].id);

            (void)json_array_append_new(tests, untested_result_build(config->resources[resource].id,
                                                                     ban->node, "warning", text));
        }
    }
}

/* Adds a finding to 'test' if its standby is not current. Like a ban, that is not published. */
static void
replication_report(const struct mu_drill_collector *drill, const mu_replications *replicas,
                   json_t *test)
{
    const struct mu_snapshot *snapshot = drill->scope->snapshot;
    struct mu_arena *arena = drill->scope->arena;
    const struct mu_replication *replica = mu_replication_find(
        replicas, mu_config_find_resource(snapshot->config, mu_drill_get_text(test, "resource")),
        mu_status_find_node(snapshot->status, mu_drill_get_text(test, "node")));
    const char *obstacle = replica ? mu_replication_find_obstacle(arena, replica) : NULL;

    if (!obstacle || mu_drill_field_equals(test, "result", "not tested")) {
        return;
    }
    (void)json_array_append_new(json_object_get(test, "checks"),
                                json_pack("{s:s, s:s, s:s, s:s+, s:n}", "check", "replication",
                                          "subject", "", "result", "warning", "text",
                                          "the standby is not ready to take over: ", obstacle,
                                          "detail"));
    if (!mu_drill_field_equals(test, "result", "failed")) {
        mu_drill_set_text(test, "result", "warning");
    }
}

static int
resource_test(struct mu_drill_collector *drill, uint32_t resource, json_t *rows)
{
    const struct mu_snapshot *snapshot = drill->scope->snapshot;
    const struct mu_config_resource *one = &snapshot->config->resources[resource];
    struct mu_arena *arena = drill->scope->arena;
    bool *is_tested = mu_arena_new(arena, bool, snapshot->status->nodes_count + 1);
    uint32_t active = mu_drill_find_reference_node(drill->scope, resource);
    json_t *tests = json_object_get(drill->report, "tests");
    size_t first = json_array_size(tests);
    int code;

    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const char *node = snapshot->status->nodes[i].name;

        if (!mu_drill_is_standby_candidate(drill->scope, resource, i)) {
            json_t *none = untested_result_build(one->id, node, "none", NULL);

            mu_drill_results_add(rows, none, snapshot, arena);
            json_decref(none);
        } else if (drill->nodes && !drill->nodes[i]) {
            continue;
        } else if (one->bundle || drill->is_dry_run) {
            (void)json_array_append_new(
                tests,
                untested_result_build(one->id, node, "not tested",
                                      one->bundle ? "bundles are not supported" : "dry run"));
        } else {
            is_tested[i] = true;
        }
    }
    code = resource_test_on_nodes(drill, resource, is_tested, tests);
    for (size_t i = first; i < json_array_size(tests); i++) {
        mu_drill_results_add(rows, json_array_get(tests, i), snapshot, arena);
    }
    if (first == json_array_size(tests) && !drill->nodes) {
        (void)json_array_append_new(json_object_get(drill->report, "without_standby"),
                                    json_string(one->id));
    }
    if (first == json_array_size(tests) && !drill->is_dry_run) {
        bans_report(drill, resource, tests);
    }
    if (active != MU_CONFIG_NONE) {
        drill->is_active[active] = true;
    }
    return code;
}

int
mu_drill_collect_publish(const struct mu_drill_io *io, json_t *rows)
{
    json_t *document =
        json_pack("{s:i, s:O*}", "format", 1, "rows", json_object_size(rows) > 0 ? rows : NULL);
    json_t *reply = NULL;
    const int code = io->ask(io->user, NULL, document, &reply);

    (void)json_object_clear(rows);
    json_decref(reply);
    json_decref(document);
    return code;
}

static bool
is_selected(const struct mu_drill_collector *collector, uint32_t resource)
{
    const struct mu_drill_scope *scope = collector->scope;
    const struct mu_params_context context = {.config = scope->snapshot->config,
                                              .resource = resource};

    if (collector->is_comparison &&
        (!mu_drill_is_protected(context.config, resource) ||
         mu_drill_find_reference_node(scope, resource) == MU_CONFIG_NONE ||
         mu_text_equal_or_null(mu_params_meta(&context, "drill-accept", NULL), "*"))) {
        return false;
    }
    return collector->resources ? collector->resources[resource]
                                : mu_drill_covers_resource(context.config, resource);
}

int
mu_drill_collect_results(struct mu_drill_collector *collector, const struct mu_state *state)
{
    const struct mu_config *config = collector->scope->snapshot->config;
    const struct mu_status *status = collector->scope->snapshot->status;
    struct mu_arena *arena = collector->scope->arena;
    const mu_replications replicas = mu_replication_list(arena, collector->scope->snapshot, NULL);
    const json_t *tests = json_object_get(collector->report, "tests");
    json_t *rows = json_object();
    int code = 0;

    collector->overrides = mu_override_list(arena, config);
    collector->is_active = mu_arena_new(arena, bool, status->nodes_count + 1);
    collector->absences = mu_arena_new(arena, const char *, status->nodes_count + 1);
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_state_node *node = mu_state_find_node_by_name(state, status->nodes[i].name);

        if (!node || node->state != MU_NODE_STATE_ACTIVE) {
            collector->absences[i] = "the node is offline";
        }
    }
    for (uint32_t i = 0; !code && i < config->resources_count; i++) {
        if (is_selected(collector, i)) {
            code = resource_test(collector, i, rows);
        }
        if (collector->is_comparison && !mu_drill_results_has_change(rows, collector->known)) {
            (void)json_object_clear(rows);
        }
        if (!code && !collector->is_dry_run && json_object_size(rows) > 0 &&
            (json_object_size(rows) >= BATCH_ROWS_COUNT || i + 1 == config->resources_count)) {
            code = mu_drill_collect_publish(&collector->io, rows);
        }
    }
    for (size_t i = 0; replicas.count > 0 && i < json_array_size(tests); i++) {
        replication_report(collector, &replicas, json_array_get(tests, i));
    }
    json_decref(rows);
    return code;
}

bool
mu_drill_collect_is_due(const json_t *summary, int64_t interval_ms, int64_t rested_ms,
                        int64_t wall_ms)
{
    const json_t *counts = json_object_get(summary, "counts");
    const int64_t age_ms = wall_ms - mu_field_time_or(summary, "at", wall_ms - interval_ms);

    return (rested_ms >= interval_ms || rested_ms >= RETEST_MS) &&
           (mu_field_number(counts, "failed") > 0 || mu_field_number(counts, "outdated") > 0 ||
            age_ms >= interval_ms || -age_ms >= interval_ms);
}

uint64_t
mu_drill_collect_sum_activity(const struct mu_state *state)
{
    uint64_t sum = 0;

    for (uint32_t i = 0; i < state->config->resources_count; i++) {
        const bool is_protected = mu_drill_is_protected(state->config, i);

        for (uint32_t k = 0; is_protected && k < state->nodes_count; k++) {
            const struct mu_state_history *last = mu_state_find_history(
                state, &(struct mu_state_history){.node_id = state->nodes[k].id,
                                                  .op.resource = state->config->resources[i].id,
                                                  .slot = MU_SLOT_LAST});

            sum += last ? (uint64_t)last->changed_ms + 1 : 0;
        }
    }
    return sum;
}

/* A recent finding is probably being repaired. Slow comparisons take a tenth of the time at most.
 */
int64_t
mu_drill_collect_choose_pause_ms(const json_t *summary, int64_t duration_ms, int64_t quiet_ms)
{
    int64_t pause_ms = COMPARISON_MS;

    if (quiet_ms < 0) {
        return COMPARISON_MIN_MS;
    }
    if (json_array_size(json_object_get(summary, "findings")) > 0 &&
        COMPARISON_MIN_MS + quiet_ms / 4 < pause_ms) {
        pause_ms = COMPARISON_MIN_MS + quiet_ms / 4;
    }
    pause_ms = pause_ms > 10 * duration_ms ? pause_ms : 10 * duration_ms;
    return pause_ms < COMPARISON_MAX_MS ? pause_ms : COMPARISON_MAX_MS;
}
