/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/failure_record.h"

#include "base/value.h"
#include "base/vec.h"
#include "health/hold_time.h"
#include "model/lookup.h"
#include "model/stateless.h"
#include "replica/evidence.h"
#include "replica/former_params.h"
#include "replica/remotes.h"
#include "replica/safety.h"

enum {
    SERIES_GAP_MS = 600000, /* A resource that has run for so long has ended its series. */
    SUSPECT_MS_MIN = 60000,
    SUSPECT_FACTOR = 3,
    SHORT_RUN_MS = 30000,
    SLOW_LOOP_COUNT = 2 * MU_FAILURE_LOOP_COUNT, /* So many are a loop even after longer runs. */
    STREAK_OF_ONE_RUN = 2,                       /* The crashes before and after it. */
    STOPS_GAP_MS = 24 * 3600 * 1000,
    SHARED_CAUSE_MS = 24 * 3600 * 1000,
    TICK_MS = 1000, /* By so much the state's wall clock can be late. */
};

static bool
is_enabled(const struct mu_state *state)
{
    return state->config && mu_state_level(state) >= MU_FEATURE_CRASH_LOOP;
}

static struct mu_failure_mark
mark_find(const struct mu_state_node *node, enum mu_failure_mark_kind kind, const char *resource)
{
    return mu_failure_mark_find(node->attributes, node->attributes_count, kind, resource);
}

static void
mark_write(struct mu_apply *apply, struct mu_state_node *node, const struct mu_failure_mark *mark)
{
    struct mu_failure_mark stored = *mark;
    struct mu_pair pair;

    if (mu_state_level(apply->state) < MU_FEATURE_SEPARATE_CAUSES) {
        stored.cause = MU_SERIES_UNCLASSIFIED;
        stored.streak = 0;
    }
    pair = mu_failure_mark_format(apply->scratch, &stored);
    (void)mu_state_set_attribute(apply->state, node, pair.name, pair.value);
}

/* Returns whether it has changed 'mark'. */
typedef bool mark_function(struct mu_apply *apply, struct mu_state_node *node,
                           struct mu_failure_mark *mark);

static void
marks_update(struct mu_apply *apply, mark_function *update)
{
    for (uint32_t i = 0; i < apply->state->nodes_count; i++) {
        struct mu_state_node *node = &apply->state->nodes[i];
        struct mu_failure_mark mark;
        uint32_t at = 0;

        while (mu_failure_mark_next(node->attributes, node->attributes_count, &at, &mark)) {
            if (update(apply, node, &mark)) {
                mark_write(apply, node, &mark);
                mu_apply_touch(apply);
                at -= mark.count == 0;
            }
        }
    }
}

/* ---- Fail counts ---------------------------------------------------------------------- */

static int64_t
failcount_sum(const struct mu_state_node *node, const char *resource)
{
    return mu_failure_sum_counts(node->attributes, node->attributes_count, resource);
}

/* A failure-timeout is the user's own rule for how long failures count. */
static bool
does_failcount_follow_series(const struct mu_state *state, uint32_t primitive)
{
    const char *timeout =
        mu_lookup_meta(state->config, primitive, state->wall_ms, "failure-timeout");

    return mu_failure_backoff_ms(state->config, primitive, state->wall_ms) > 0 &&
           mu_value_duration_ms(timeout, 0) <= 0;
}

/* A ban stays, so that a working resource does not move back. */
static void
failcount_expire(struct mu_state *state, struct mu_state_node *node, uint32_t primitive,
                 const char *resource)
{
    const int32_t threshold = mu_value_score(
        mu_lookup_meta(state->config, primitive, state->wall_ms, "migration-threshold"),
        MU_SCORE_INFINITY);

    if (!does_failcount_follow_series(state, primitive) ||
        failcount_sum(node, resource) >= threshold) {
        return;
    }
    for (uint32_t i = node->attributes_count; i-- > 0;) {
        struct mu_failcount_key key;

        if (mu_failcount_parse_name(node->attributes[i].name, &key) &&
            mu_failcount_matches_op(&key, &(struct mu_op){resource, NULL, -1})) {
            (void)mu_state_set_attribute(state, node, node->attributes[i].name, NULL);
        }
    }
}

/* ---- Replicas ------------------------------------------------------------------------- */

static bool
is_same_service(const struct mu_config *config, uint32_t primitive, const char *resource)
{
    const uint32_t other = mu_state_find_primitive(config, resource);

    return other != MU_CONFIG_NONE &&
           mu_config_outermost(config, other) == mu_config_outermost(config, primitive);
}

static uint32_t
host_id(const struct mu_state *state, uint32_t node_id)
{
    const struct mu_state_node *node = mu_state_find_node(state, node_id);
    const char *container = node && node->remote.kind == MU_REMOTE_KIND_BUNDLE
                                ? mu_remotes_find_container(state, node)
                                : NULL;
    const struct mu_state_node *host =
        container ? MU_FIND(one, state->nodes, state->nodes_count,
                            mu_safety_hold(state, one, container) == MU_HOLD_YES)
                  : NULL;

    return host ? host->id : node_id;
}

/* Returns whether the service of 'primitive' has a primary, and none on 'node'. */
static bool
is_promoted_elsewhere(const struct mu_state *state, const struct mu_state_node *node,
                      uint32_t primitive)
{
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;
    bool is_found = false;

    while ((row = mu_state_next_history(state, &cursor))) {
        if (row->slot != MU_SLOT_FAILURE &&
            (row->rc == MU_RC_PROMOTED || row->rc == MU_RC_DEGRADED_PROMOTED ||
             mu_text_equal(row->op.name, "promote")) &&
            is_same_service(state->config, primitive, row->op.resource)) {
            if (row->node_id == node->id || host_id(state, row->node_id) == node->id) {
                return false;
            }
            is_found = true;
        }
    }
    return is_found;
}

/* The data of a bundle stays on the host, so a promotion is recorded for the container too. */
static void
host_promotion_record(struct mu_apply *apply, uint32_t guest_id, uint32_t primitive)
{
    struct mu_state *state = apply->state;
    const uint32_t host = host_id(state, guest_id);

    if (host == guest_id) {
        return;
    }
    mu_state_measure(
        state, &(struct mu_state_duration){
                   .name = mu_remotes_find_container(state, mu_state_find_node(state, guest_id)),
                   .task = MU_TASK_PROMOTE,
                   .node_id = host,
                   .call_id = state->next_call_id - 1});
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];
        struct mu_failure_mark mark;
        uint32_t at = 0;

        while (node->id != guest_id &&
               mu_failure_mark_next(node->attributes, node->attributes_count, &at, &mark)) {
            if (mark.kind == MU_MARK_SERIES &&
                is_same_service(state->config, primitive, mark.resource)) {
                mark.was_primary &= node->id == host;
                mark.is_stale &= node->id != host;
                mark_write(apply, node, &mark);
            }
        }
    }
}

static bool
is_last_primary_host(const struct mu_state *state, const struct mu_state_node *node,
                     uint32_t primitive)
{
    int32_t here = -1;
    int32_t last = 0;

    for (uint32_t i = 0; i < state->durations_count; i++) {
        const struct mu_state_duration *one = &state->durations[i];

        if (one->task == MU_TASK_PROMOTE && is_same_service(state->config, primitive, one->name)) {
            last = one->call_id > last ? one->call_id : last;
            here = one->node_id == node->id && one->call_id > here ? one->call_id : here;
        }
    }
    return here == last && !is_promoted_elsewhere(state, node, primitive);
}

/* Any later score is the agent's verdict on the data as it is now. */
static void
promotion_scores_delete(struct mu_state *state, struct mu_state_node *node, uint32_t primitive)
{
    static const char PREFIX[] = "master-";

    for (uint32_t i = node->attributes_count; i-- > 0;) {
        const char *name = node->attributes[i].name;

        if (strncmp(name, PREFIX, strlen(PREFIX)) == 0 &&
            mu_value_score(node->attributes[i].value, 0) > 0 &&
            is_same_service(state->config, primitive, name + strlen(PREFIX))) {
            (void)mu_state_set_attribute(state, node, name, NULL);
        }
    }
}

/* Returns whether a retry or a promotion still depends on a series that is due to end. */
static bool
is_needed_by_replica(const struct mu_state *state, const struct mu_state_node *node,
                     uint32_t primitive, const struct mu_failure_mark *mark)
{
    const bool is_down = mu_safety_hold(state, node, mark->resource) != MU_HOLD_YES;

    if (mu_failure_backoff_ms(state->config, primitive, state->wall_ms) == 0) {
        return false;
    }
    return mark->is_stale ? is_down || !is_promoted_elsewhere(state, node, primitive)
                          : is_down && !mark->is_here &&
                                (mark->was_primary ||
                                 mu_params_is_promotable(state->config, primitive, state->wall_ms));
}

/* ---- Untested nodes ------------------------------------------------------------------- */

/* A node that has failed alone before keeps its lasting mark. */
static void
untested_record(struct mu_apply *apply, struct mu_state_node *node, const char *resource,
                enum mu_failure_cause cause)
{
    struct mu_failure_mark mark = mark_find(node, MU_MARK_UNTESTED, resource);

    mark.phase = mark.until_ms > 0 ? MU_SERIES_FAILED : mark.phase;
    mark.count = 1;
    mark.cause = cause;
    mark.last_ms = apply->state->wall_ms;
    mark.until_ms = 0;
    mark_write(apply, node, &mark);
}

/* A failure with other parameters says nothing about the current ones. */
static bool
is_reconfigured(struct mu_apply *apply, const struct mu_state_node *node, const char *resource)
{
    const struct mu_state_history key = {
        .node_id = node->id, .op.resource = resource, .slot = MU_SLOT_FAILURE};

    return mu_former_params_differ(apply, mu_state_find_history(apply->state, &key)) ||
           mu_former_params_differ(apply,
                                   mu_evidence_find_last_op(apply->state, node->id, resource));
}

/* If 'resource' has started on a 'host' that has failed alike in the same outage, the cause was
 * shared, and the other marks expire. They stay for a while, because a faulty file might have been
 * repaired on that host only. */
static void
untested_resolve(struct mu_apply *apply, const struct mu_state_node *host, const char *resource)
{
    struct mu_state *state = apply->state;
    const struct mu_failure_mark own = mark_find(host, MU_MARK_UNTESTED, resource);
    const bool is_shared = own.cause == MU_SERIES_START && own.phase == MU_SERIES_FAILED;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];
        struct mu_failure_mark mark = mark_find(node, MU_MARK_UNTESTED, resource);

        if (mark.count > 0 && (node == host || mark.phase == MU_SERIES_FAILED)) {
            mark.count = node == host ? 0 : mark.count;
            mark.phase = MU_SERIES_STABLE;
            mark.until_ms =
                is_shared && mark.cause == own.cause ? state->wall_ms + SHARED_CAUSE_MS : 0;
            mark_write(apply, node, &mark);
        }
    }
}

/* ---- Series --------------------------------------------------------------------------- */

static bool
has_copies(const struct mu_config *config, uint32_t primitive)
{
    return config->resources[mu_config_outermost(config, primitive)].kind >= MU_RESOURCE_CLONE;
}

/* A slow monitor or a long back-off must not end a series. */
static int64_t
series_gap_ms(const struct mu_apply *apply, uint32_t primitive, const struct mu_failure_mark *mark)
{
    const struct mu_state *state = apply->state;

    return SERIES_GAP_MS +
           mu_hold_time_read(apply->scratch, state->config, primitive, state->wall_ms).monitor_ms +
           mu_failure_delay_ms(mu_failure_backoff_ms(state->config, primitive, state->wall_ms),
                               mark->retries);
}

/* Without a known promotion, as after a cold start, only a probe can have found a primary. Of
 * several primaries, the last is the one that fails last. */
static bool
is_last_primary(const struct mu_state *state, const struct mu_state_node *node, uint32_t primitive,
                bool was_promoted)
{
    const char *id = state->config->resources[primitive].id;
    const struct mu_state_duration *last = NULL;
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    for (uint32_t i = 0; i < state->durations_count; i++) {
        const struct mu_state_duration *one = &state->durations[i];

        if (one->task == MU_TASK_PROMOTE && mu_text_is_instance(one->name, id) &&
            (!last || one->call_id > last->call_id)) {
            last = one;
        }
    }
    while ((row = mu_state_next_history(state, &cursor))) {
        if (row->node_id != node->id && row->slot != MU_SLOT_FAILURE && row->rc == MU_RC_PROMOTED &&
            mu_text_is_instance(row->op.resource, id)) {
            return false;
        }
    }
    return was_promoted || !last || last->node_id == node->id;
}

/* A resource that the cluster moves and retries by itself collects failures of separate causes. */
static bool
does_separate_causes(const struct mu_state *state, uint32_t primitive)
{
    return mu_state_level(state) >= MU_FEATURE_SEPARATE_CAUSES &&
           does_failcount_follow_series(state, primitive) && !has_copies(state->config, primitive);
}

static bool
has_recovered_from_start(const struct mu_failure_mark *mark)
{
    return mark->count > 0 && mark->phase > MU_SERIES_HOLDING && mark->cause == MU_SERIES_START;
}

/* Returns the series with the last failure of 'resource' on any node, or an empty one. */
static struct mu_failure_mark
latest_series_find(const struct mu_state *state, const char *resource)
{
    struct mu_failure_mark latest = {0};

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_failure_mark mark = mark_find(&state->nodes[i], MU_MARK_SERIES, resource);

        if (mark.cause != MU_SERIES_UNCLASSIFIED &&
            (mark.last_ms > latest.last_ms ||
             (mark.last_ms == latest.last_ms && mark.streak > latest.streak))) {
            latest = mark;
        }
    }
    return latest;
}

static bool
is_short_run(const struct mu_apply *apply, uint32_t primitive, int64_t run_ms)
{
    const struct mu_state *state = apply->state;

    return run_ms <= SHORT_RUN_MS +
                         mu_hold_time_read(apply->scratch, state->config, primitive, state->wall_ms)
                             .monitor_ms;
}

/* Returns the longest run that is still similar to one of 'run_ms'. */
static int64_t
similar_run_ms(int64_t run_ms)
{
    return run_ms + run_ms / 2;
}

/* One lasting cause ends each run early, or after about the same time. Separate causes do not. */
static void
crash_classify(const struct mu_apply *apply, uint32_t primitive,
               const struct mu_failure_mark *previous, struct mu_failure_mark *mark)
{
    const int64_t now_ms = apply->state->wall_ms;
    const int64_t run_ms = previous->phase != MU_SERIES_FAILED && now_ms > previous->started_ms
                               ? now_ms - previous->started_ms
                               : 0;
    const bool are_short = is_short_run(apply, primitive, run_ms) &&
                           is_short_run(apply, primitive, previous->uptime_ms);
    const bool are_similar = run_ms <= similar_run_ms(previous->uptime_ms) &&
                             previous->uptime_ms <= similar_run_ms(run_ms);

    mark->cause = MU_SERIES_CRASH;
    mark->uptime_ms = run_ms;
    mark->streak = are_short || are_similar || previous->streak == 0 ? previous->streak + 1
                                                                     : STREAK_OF_ONE_RUN;
    mark->is_loop = mark->streak >= (are_short ? MU_FAILURE_LOOP_COUNT : SLOW_LOOP_COUNT);
}

/* A single failed start does not replace a loop of crashes. */
static void
start_classify(const struct mu_failure_mark *previous, struct mu_failure_mark *mark)
{
    mark->uptime_ms = previous->uptime_ms;
    mark->streak = previous->streak < STREAK_OF_ONE_RUN ? previous->streak : STREAK_OF_ONE_RUN;
    mark->is_loop &= mark->count > 1;
    if (!mark->is_loop || mark->retries > 0) {
        mark->is_loop |= mark->count >= MU_FAILURE_LOOP_COUNT && mark->cause == MU_SERIES_START;
        mark->cause = MU_SERIES_START;
    }
}

static void
series_extend(struct mu_apply *apply, struct mu_state_node *node, uint32_t primitive,
              const struct mu_op *op, enum mu_role role)
{
    struct mu_state *state = apply->state;
    const bool is_shared = op->interval_ms > 0 && !has_copies(state->config, primitive);
    const bool is_start = mu_text_equal(op->name, "start");
    const bool does_separate = does_separate_causes(state, primitive);
    struct mu_failure_mark mark = mark_find(node, MU_MARK_SERIES, op->resource);
    struct mu_failure_mark previous = latest_series_find(state, op->resource);
    int64_t total;

    if (mark.phase == MU_SERIES_FAILED &&
        state->wall_ms - mark.last_ms > series_gap_ms(apply, primitive, &mark)) {
        mark.count = 0;
    }
    if (does_separate && has_recovered_from_start(&mark)) {
        /* Starts that kept failing have needed a repair, which ends the series. */
        mark.count = mark.retries > 0 ? 0 : mark.count - 1;
        previous.streak = mark.retries > 0 ? 0 : previous.streak;
        mark.cause = MU_SERIES_CRASH;
        mark.retries = 0;
        mark.is_loop = false;
    } else if (mark.count > 0 && failcount_sum(node, op->resource) == 0) {
        mark.retries++;
        if (does_failcount_follow_series(state, primitive)) { /* A retry is a single attempt. */
            (void)mu_state_set_attribute(
                state, node, mu_failcount_name(apply->scratch, op),
                mu_text_make(apply->scratch, "%lld", (long long)mark.count));
        }
    }
    if (mark.is_here && state->wall_ms - mark.started_ms > mark.uptime_ms) {
        mark.uptime_ms = state->wall_ms - mark.started_ms;
    }
    total = ++mark.count;
    for (uint32_t i = 0; is_shared && i < state->nodes_count; i++) {
        if (&state->nodes[i] != node) {
            total += mark_find(&state->nodes[i], MU_MARK_SERIES, op->resource).count;
        }
    }
    mark.phase = MU_SERIES_FAILED;
    mark.last_ms = state->wall_ms;
    mark.until_ms = 0;
    mark.is_here = false;
    if (!does_separate) {
        mark.cause = is_start ? MU_SERIES_START : MU_SERIES_UNCLASSIFIED;
        mark.is_loop = total >= MU_FAILURE_LOOP_COUNT;
    } else if (is_start) {
        start_classify(&previous, &mark);
    } else {
        crash_classify(apply, primitive, &previous, &mark);
    }
    if (does_separate && (is_start || mark.is_loop)) {
        untested_record(apply, node, op->resource, is_start ? MU_SERIES_START : MU_SERIES_CRASH);
    }
    mark.was_primary =
        mu_params_is_promotable(state->config, primitive, state->wall_ms)
            ? !mark.is_stale && is_last_primary(state, node, primitive,
                                                mark.was_primary || (op->interval_ms > 0 &&
                                                                     role == MU_ROLE_PROMOTED))
            : is_last_primary_host(state, node, primitive);
    mark_write(apply, node, &mark);
}

/* Returns how long a resource must run where it has looped until the loop is over. */
static int64_t
suspect_time_ms(const struct mu_apply *apply, uint32_t primitive,
                const struct mu_failure_mark *mark)
{
    const int64_t run_ms = similar_run_ms(mark->uptime_ms);

    if (!does_separate_causes(apply->state, primitive)) {
        return SUSPECT_MS_MIN + SUSPECT_FACTOR * mark->uptime_ms;
    }
    return mark->streak >= MU_FAILURE_LOOP_COUNT && run_ms > SUSPECT_MS_MIN ? run_ms
                                                                            : SUSPECT_MS_MIN;
}

/* Sets the phase of a series whose resource has started. */
static void
series_advance(const struct mu_apply *apply, uint32_t primitive, struct mu_failure_mark *mark)
{
    const struct mu_state *state = apply->state;
    const int64_t wait_ms =
        mu_hold_time_read(apply->scratch, state->config, primitive, state->wall_ms).wait_ms;
    const int64_t gap_ms = series_gap_ms(apply, primitive, mark);
    const int64_t suspect_ms = suspect_time_ms(apply, primitive, mark);
    const int64_t spans_ms[] = {
        [MU_SERIES_HOLDING] = wait_ms > 0 ? wait_ms + TICK_MS : 0,
        [MU_SERIES_SUSPECT] =
            mark->is_loop && mark->is_here ? (suspect_ms < gap_ms ? suspect_ms : gap_ms) : 0,
        [MU_SERIES_STABLE] = gap_ms};

    if (mark->started_ms > state->wall_ms) {
        mark->started_ms = state->wall_ms; /* The clock was set back. */
    }
    for (unsigned phase = mark->phase; phase <= MU_SERIES_STABLE; phase++) {
        mark->phase = (enum mu_failure_phase)phase;
        mark->until_ms = mark->started_ms + spans_ms[phase];
        if (state->wall_ms < mark->until_ms) {
            return;
        }
    }
    mark->count = 0;
}

/* Keeps 'mark' for another gap, in the phase that does not affect the health. */
static void
series_prolong(const struct mu_apply *apply, uint32_t primitive, struct mu_failure_mark *mark)
{
    mark->count = mark->count > 0 ? mark->count : 1;
    mark->phase = MU_SERIES_STABLE;
    mark->started_ms = apply->state->wall_ms;
    series_advance(apply, primitive, mark);
}

/* A failed probe is no crash, but its retry needs a delay and, for a replica, the last primary. */
static void
probe_failure_record(struct mu_apply *apply, struct mu_state_node *node, uint32_t primitive,
                     const char *resource)
{
    const struct mu_state *state = apply->state;
    struct mu_failure_mark mark = mark_find(node, MU_MARK_SERIES, resource);

    if (mu_failure_backoff_ms(state->config, primitive, state->wall_ms) == 0 ||
        (mark.count > 0 && mark.phase != MU_SERIES_STABLE)) {
        return;
    }
    if (mark.count > 0) {
        mark.retries++;
    } else if (mu_params_is_promotable(state->config, primitive, state->wall_ms)) {
        mark.was_primary = is_last_primary(state, node, primitive, false);
    } else {
        return; /* Many nodes lack the software on purpose, and are never retried. */
    }
    mark.last_ms = state->wall_ms;
    series_prolong(apply, primitive, &mark);
    mark_write(apply, node, &mark);
}

void
mu_failure_record_on_clear(struct mu_apply *apply, struct mu_state_node *node, const char *resource)
{
    struct mu_state *state = apply->state;
    const uint32_t primitive = node && is_enabled(state)
                                   ? mu_state_find_primitive(state->config, resource)
                                   : MU_CONFIG_NONE;
    struct mu_failure_mark mark;

    /* The failed start can have been running when the parameters changed. */
    if (primitive != MU_CONFIG_NONE && mark_find(node, MU_MARK_UNTESTED, resource).count > 0 &&
        is_reconfigured(apply, node, resource)) {
        mark_write(apply, node,
                   &(struct mu_failure_mark){.kind = MU_MARK_UNTESTED, .resource = resource});
    }
    if (primitive == MU_CONFIG_NONE ||
        mu_failure_backoff_ms(state->config, primitive, state->wall_ms) == 0 ||
        mu_remotes_find_by_connection(state, resource) ||
        mu_safety_hold(state, node, resource) == MU_HOLD_YES) {
        return;
    }
    mark = mark_find(node, MU_MARK_SERIES, resource);
    if (!mu_failure_retries_any_replica(state->config, primitive, state->wall_ms) &&
        is_promoted_elsewhere(state, node, primitive)) {
        mark.is_stale = true;
        mark.was_primary = false;
        promotion_scores_delete(state, node, primitive);
    }
    /* Only a probe fails without a fail count. */
    if (mark.count == 0 && (mark.is_stale || failcount_sum(node, resource) == 0)) {
        mark.last_ms = state->wall_ms;
        series_prolong(apply, primitive, &mark);
    }
    mark_write(apply, node, &mark);
}

void
mu_failure_record_on_success(struct mu_apply *apply, const struct mu_pending_op *operation)
{
    struct mu_state *state = apply->state;
    const char *resource = operation->op.resource;
    const bool is_up = operation->task == MU_TASK_START || operation->task == MU_TASK_PROMOTE ||
                       operation->task == MU_TASK_MIGRATE_FROM;
    const uint32_t primitive = is_up && is_enabled(state)
                                   ? mu_state_find_primitive(state->config, resource)
                                   : MU_CONFIG_NONE;
    const struct mu_state_node *host = mu_state_find_node(state, operation->node_id);

    if (primitive != MU_CONFIG_NONE && host) {
        untested_resolve(apply, host, resource);
    }
    if (primitive != MU_CONFIG_NONE && operation->task == MU_TASK_PROMOTE) {
        host_promotion_record(apply, operation->node_id, primitive);
    }
    for (uint32_t i = 0; primitive != MU_CONFIG_NONE && i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];
        struct mu_failure_mark mark = mark_find(node, MU_MARK_SERIES, resource);
        const bool is_here = node->id == operation->node_id;
        const bool is_copy = has_copies(state->config, primitive);

        if (mark.count == 0) {
            continue;
        }
        if (mark.phase == MU_SERIES_FAILED ||
            (is_here && !mark.is_here &&
             (is_copy || mark.is_loop || failcount_sum(node, resource) == 0))) {
            mark.phase = MU_SERIES_HOLDING;
            mark.started_ms = state->wall_ms;
        }
        mark.is_here = is_here || (mark.is_here && is_copy);
        mark.was_primary &= is_here || operation->task != MU_TASK_PROMOTE;
        mark.is_stale &= !is_here || operation->task != MU_TASK_PROMOTE;
        series_advance(apply, primitive, &mark);
        if (mark.count == 0 && is_needed_by_replica(state, node, primitive, &mark)) {
            series_prolong(apply, primitive, &mark);
        }
        mark_write(apply, node, &mark);
    }
}

static bool
mark_expire(struct mu_apply *apply, struct mu_state_node *node, struct mu_failure_mark *mark)
{
    struct mu_state *state = apply->state;
    uint32_t primitive;

    if (mark->until_ms == 0 ||
        (state->wall_ms < mark->until_ms && state->wall_ms >= mark->started_ms)) {
        return false;
    }
    primitive = mu_state_find_primitive(state->config, mark->resource);
    if (mark->kind != MU_MARK_SERIES || primitive == MU_CONFIG_NONE) {
        mark->count = 0;
        return true;
    }
    series_advance(apply, primitive, mark);
    if (mark->count == 0) {
        failcount_expire(state, node, primitive, mark->resource);
        if (is_needed_by_replica(state, node, primitive, mark)) {
            series_prolong(apply, primitive, mark);
        }
    }
    return true;
}

/* A probe can fail before that of another node finds the primary. */
static bool
primary_revise(struct mu_apply *apply, struct mu_state_node *node, struct mu_failure_mark *mark)
{
    const uint32_t primitive =
        mark->was_primary && mark->phase == MU_SERIES_STABLE && !mark->is_here
            ? mu_state_find_primitive(apply->state->config, mark->resource)
            : MU_CONFIG_NONE;

    if (primitive == MU_CONFIG_NONE) {
        return false;
    }
    mark->was_primary = is_last_primary(apply->state, node, primitive, true);
    return !mark->was_primary;
}

void
mu_failure_record_on_tick(struct mu_apply *apply)
{
    if (is_enabled(apply->state)) {
        marks_update(apply, mark_expire);
        marks_update(apply, primary_revise);
    }
}

/* ---- Live drills ---------------------------------------------------------------------- */

static bool
has_node(struct mu_drill_nodes nodes, const char *name)
{
    return MU_ANY(one, nodes.items, nodes.count,
                  mu_text_equal(one->name, name) || mu_text_equal(one->value, name));
}

static bool
is_part_of(const struct mu_config *config, const char *resource,
           const struct mu_drill_service *service)
{
    const uint32_t primitive = mu_state_find_primitive(config, resource);

    return primitive != MU_CONFIG_NONE &&
           mu_text_equal(config->resources[mu_config_outermost(config, primitive)].id,
                         service->top);
}

static void
drill_mark_write(struct mu_apply *apply, struct mu_state_node *node, const char *resource,
                 bool does_stay)
{
    mark_write(apply, node,
               &(struct mu_failure_mark){.kind = MU_MARK_DRILL,
                                         .resource = resource,
                                         .count = 1,
                                         .is_here = does_stay,
                                         .last_ms = apply->state->wall_ms});
    mu_apply_touch(apply);
}

/* A failure counts on a node that has to take the service over. */
static void
drill_failure_record(struct mu_apply *apply, struct mu_state_node *node, const char *resource,
                     bool does_stay)
{
    struct mu_state *state = apply->state;
    const struct mu_drill_record *drill = &state->jobs.procedures.drill;

    if (node->remote.kind == MU_REMOTE_KIND_BUNDLE) {
        resource = mu_remotes_find_container(state, node);
        node = resource ? mu_state_get_node(state, node->executor_id) : NULL;
    }
    if (node && MU_ANY(one, drill->services, drill->services_count,
                       is_part_of(state->config, resource, one) &&
                           (!has_node(one->home, node->name) ||
                            (!one->has_copies && drill->progress.stage > MU_DRILL_AWAY)))) {
        drill_mark_write(apply, node, resource, does_stay);
    }
}

static bool
drill_mark_clear(struct mu_apply *apply, struct mu_state_node *node, struct mu_failure_mark *mark)
{
    const struct mu_drill_record *drill = &apply->state->jobs.procedures.drill;

    if (mark->kind == MU_MARK_DRILL &&
        MU_ANY(one, drill->services, drill->services_count,
               is_part_of(apply->state->config, mark->resource, one) &&
                   has_node(one->away, node->name) != has_node(one->home, node->name))) {
        mark->count = 0;
    }
    return mark->count == 0;
}

/* A health check can fail a stage without a failed operation. */
static void
drill_check_record(struct mu_apply *apply, enum mu_drill_stage stage)
{
    struct mu_state *state = apply->state;
    const struct mu_drill_record *drill = &state->jobs.procedures.drill;
    const struct mu_drill_outcome *outcome = &drill->progress.outcomes[stage];
    const struct mu_drill_service *service =
        MU_FIND(one, drill->services, drill->services_count,
                outcome->wait == MU_DRILL_WAIT_HOLD && outcome->cause == MU_DRILL_CAUSE_DOWN &&
                    mu_text_equal(one->id, outcome->service));

    for (uint32_t i = 0; service && i < state->nodes_count; i++) {
        if (has_node(stage == MU_DRILL_LEAVING ? service->away : service->home,
                     state->nodes[i].name)) {
            drill_failure_record(apply, &state->nodes[i], service->id, true);
        }
    }
}

void
mu_failure_record_on_drill_step(struct mu_apply *apply, enum mu_drill_stage before)
{
    struct mu_state *state = apply->state;
    const struct mu_drill_record *drill = &state->jobs.procedures.drill;
    const struct mu_drill_outcome *failover = &drill->progress.outcomes[MU_DRILL_LEAVING];
    const struct mu_state_node *target;

    if (drill->progress.stage <= before || drill->progress.has_failure || !is_enabled(state)) {
        return;
    }
    if (MU_ALL(one, failover, MU_DRILL_DONE - MU_DRILL_LEAVING,
               one->cause == MU_DRILL_CAUSE_COMPLETED)) {
        marks_update(apply, drill_mark_clear);
    }
    drill_check_record(apply, before);
    /* A start that hangs has no failure yet. */
    target = mu_state_find_node_by_name(state, drill->target);
    if (before == MU_DRILL_LEAVING && target && failover->wait == MU_DRILL_WAIT_SERVICE &&
        (failover->cause == MU_DRILL_CAUSE_TIMEOUT || failover->cause == MU_DRILL_CAUSE_DOWN)) {
        drill_mark_write(apply, mu_state_get_node(state, target->id), failover->service, false);
    }
}

/* ---- Other events --------------------------------------------------------------------- */

void
mu_failure_record_on_failure(struct mu_apply *apply, struct mu_state_node *node,
                             const struct mu_op *op)
{
    const struct mu_state *state = apply->state;
    const struct mu_params_context context = {
        .config = state->config,
        .resource = is_enabled(state) ? mu_state_find_primitive(state->config, op->resource)
                                      : MU_CONFIG_NONE,
        .now_ms = state->wall_ms};
    struct mu_params params;

    if (context.resource == MU_CONFIG_NONE || mu_remotes_find_by_connection(state, op->resource)) {
        return;
    }
    mu_params_resolve_values(apply->scratch, &context, op->name, op->interval_ms, &params);
    if (params.on_fail == MU_ON_FAIL_IGNORE) {
        return;
    }
    /* The demotion of a crashed primary fails too, but is no second crash. */
    if (op->interval_ms > 0 || mu_names_is_among(op->name, "start promote asyncmon")) {
        series_extend(apply, node, context.resource, op, params.role);
        if (mu_procedure_has_drill(&state->jobs.procedures)) {
            drill_failure_record(apply, node, op->resource, false);
        }
    } else if (mu_text_equal(op->name, "monitor")) {
        probe_failure_record(apply, node, context.resource, op->resource);
    } else if (mu_text_equal(op->name, "stop") &&
               mu_failure_backoff_ms(state->config, context.resource, state->wall_ms) > 0) {
        struct mu_failure_mark mark = mark_find(node, MU_MARK_STOPS, op->resource);

        mark.count = state->wall_ms - mark.last_ms > STOPS_GAP_MS ? 1 : mark.count + 1;
        mark.last_ms = state->wall_ms;
        mark.until_ms = mark.count < MU_FAILURE_LOOP_COUNT ? state->wall_ms + STOPS_GAP_MS : 0;
        mark_write(apply, node, &mark);
    }
}

/* The instances of an anonymous clone share a name, and are no duplicates of each other. */
static bool
stays_stopped_if_duplicated(const struct mu_state *state, const char *resource)
{
    const uint32_t primitive = mu_state_find_primitive(state->config, resource);

    return mu_state_level(state) >= MU_FEATURE_STOP_ONLY && primitive != MU_CONFIG_NONE &&
           mu_text_equal_or_null(
               mu_lookup_meta(state->config, primitive, state->wall_ms, "multiple-active"),
               "stop_only") &&
           (mu_lookup_clone(state->config, primitive) == MU_CONFIG_NONE ||
            !mu_text_equal(state->config->resources[primitive].id, resource));
}

static bool
is_confirmed_on(const struct mu_state *state, const struct mu_state_node *node,
                const char *resource)
{
    return mu_state_is_reachable(state, node->id) &&
           mu_evidence_is_confirmed_active(state,
                                           mu_evidence_find_last_op(state, node->id, resource));
}

void
mu_failure_record_on_stop(struct mu_apply *apply, uint32_t node_id, const char *resource)
{
    const struct mu_state *state = apply->state;
    struct mu_state_node *node = mu_state_get_node(apply->state, node_id);

    if (is_enabled(state) && node && stays_stopped_if_duplicated(state, resource) &&
        is_confirmed_on(state, node, resource) &&
        MU_ANY(other, state->nodes, state->nodes_count,
               other != node && is_confirmed_on(state, other, resource)) &&
        MU_ALL(one, state->nodes, state->nodes_count,
               mark_find(one, MU_MARK_DUPLICATE, resource).count == 0)) {
        mark_write(apply, node,
                   &(struct mu_failure_mark){.kind = MU_MARK_DUPLICATE,
                                             .resource = resource,
                                             .count = 1,
                                             .last_ms = state->wall_ms});
    }
}

const char *
mu_failure_record_find_block(struct mu_arena *arena, const struct mu_state *state,
                             const struct mu_state_node *leaving)
{
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        struct mu_failure_mark mark;
        uint32_t at = 0;

        while (mu_failure_mark_next(node->attributes, node->attributes_count, &at, &mark)) {
            if (mark.kind == MU_MARK_STOPS && mark.count >= MU_FAILURE_LOOP_COUNT &&
                mu_safety_hold(state, node, mark.resource) == MU_HOLD_YES &&
                mu_safety_hold(state, leaving, mark.resource) == MU_HOLD_YES &&
                !mu_stateless_retries_stop(state->config,
                                           mu_state_find_primitive(state->config, mark.resource),
                                           state->wall_ms, arena)) {
                return mu_text_make(arena, "resource \"%s\" is %s", mark.resource,
                                    mu_failure_describe_block(arena, mark.resource, node->name));
            }
        }
    }
    return NULL;
}

void
mu_failure_record_on_shutdown(struct mu_apply *apply, const struct mu_state_node *leaving)
{
    const char *text = mu_failure_record_find_block(apply->scratch, apply->state, leaving);

    if (text) {
        mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_RELEASE, NULL, "%s", text);
    }
}

static bool
mark_revise(struct mu_apply *apply, struct mu_state_node *node, struct mu_failure_mark *mark)
{
    const struct mu_state *state = apply->state;
    const uint32_t primitive =
        is_enabled(state) ? mu_state_find_primitive(state->config, mark->resource) : MU_CONFIG_NONE;
    const int64_t until_ms = mark->until_ms;

    if (primitive == MU_CONFIG_NONE ||
        (mark->kind == MU_MARK_DUPLICATE && !stays_stopped_if_duplicated(state, mark->resource)) ||
        (mark->kind == MU_MARK_UNTESTED && (!does_separate_causes(state, primitive) ||
                                            is_reconfigured(apply, node, mark->resource)))) {
        mark->count = 0;
    } else if (mark->phase == MU_SERIES_HOLDING) {
        series_advance(apply, primitive, mark); /* The hold time can have changed. */
    }
    return mark->count == 0 || mark->until_ms != until_ms;
}

void
mu_failure_record_revise(struct mu_apply *apply)
{
    marks_update(apply, mark_revise);
}

/* The fail count of a stop that keeps failing stays, or the node would be fenced without end. */
static bool
outlives_reboot(const struct mu_apply *apply, const struct mu_state_node *node,
                const struct mu_pair *attribute)
{
    struct mu_failcount_key key;
    const char *resource;

    if (!mu_failcount_parse_name(attribute->name, &key)) {
        return mu_failure_mark_parse(attribute).kind != MU_MARK_SERIES;
    }
    resource = mu_arena_strndup(apply->scratch, key.resource, key.resource_length);
    return mu_failcount_matches_op(&key, &(struct mu_op){resource, "stop", 0}) &&
           mark_find(node, MU_MARK_STOPS, resource).count >= MU_FAILURE_LOOP_COUNT;
}

void
mu_failure_record_reset_attributes(struct mu_apply *apply, struct mu_state_node *node)
{
    MU_VEC(struct mu_pair) kept = {0};

    for (uint32_t i = 0; is_enabled(apply->state) && i < node->attributes_count; i++) {
        if (outlives_reboot(apply, node, &node->attributes[i])) {
            *mu_vec_add(apply->scratch, &kept) = node->attributes[i];
        }
    }
    mu_remotes_clear_attributes(apply->state, node);
    for (size_t i = 0; i < kept.count; i++) {
        (void)mu_state_set_attribute(apply->state, node, kept.items[i].name, kept.items[i].value);
    }
}
