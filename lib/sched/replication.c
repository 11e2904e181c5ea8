/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/replication.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/params.h"
#include "model/replication_mark.h"
#include "sched/intent.h"
#include "sched/linbit.h"
#include "sched/sched.h"

static const char *const STATE_NAMES[] = {
    [MU_REPLICATION_NONE] = "none",           [MU_REPLICATION_UNKNOWN] = "unknown",
    [MU_REPLICATION_PRIMARY] = "primary",     [MU_REPLICATION_BLOCKED] = "blocked",
    [MU_REPLICATION_SYNC] = "sync",           [MU_REPLICATION_ASYNC] = "async",
    [MU_REPLICATION_CATCHUP] = "catchup",     [MU_REPLICATION_STARTING] = "starting",
    [MU_REPLICATION_REWINDING] = "rewinding", [MU_REPLICATION_COPYING] = "copying",
    [MU_REPLICATION_WAITING] = "waiting",     [MU_REPLICATION_FAILED] = "failed",
};

struct reader {
    struct mu_arena *arena;
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;
};

static bool
is_active(const struct reader *reader, const struct mu_plan_placement *place)
{
    return place->node != MU_PLAN_NONE && place->primitive != MU_CONFIG_NONE &&
           place->role >= MU_ROLE_STARTED && reader->plan->nodes_before[place->node].is_online &&
           !reader->plan->nodes_before[place->node].is_unclean &&
           !reader->snapshot->status->nodes[place->node].is_held;
}

static uint32_t
host_find(const struct reader *reader, const struct mu_plan_placement *place)
{
    return mu_intent_find_host_node(reader->snapshot, reader->plan->before,
                                    reader->plan->before_count, place);
}

/* The node of the context is the one that has the instance's attributes. */
static struct mu_params_context
context_make(const struct reader *reader, const struct mu_plan_placement *place)
{
    const struct mu_snapshot *snapshot = reader->snapshot;
    struct mu_params_context context = {.config = snapshot->config,
                                        .resource = place->primitive,
                                        .node = &snapshot->status->nodes[place->node],
                                        .now_ms = snapshot->now_ms};

    if (context.node->is_remote &&
        mu_text_equal_or_null(mu_params_meta(&context, "container-attribute-target", NULL),
                              "host")) {
        context.node = &snapshot->status->nodes[host_find(reader, place)];
    }
    return context;
}

static const char *
text_read(const struct reader *reader, const struct mu_plan_placement *place, const char *prefix)
{
    const struct mu_params_context context = context_make(reader, place);
    const char *id = context.config->resources[place->primitive].id;

    for (uint32_t i = 0; i < context.node->attributes_count; i++) {
        const struct mu_pair *one = &context.node->attributes[i];

        if (strncmp(one->name, prefix, strlen(prefix)) == 0 &&
            strcmp(one->name + strlen(prefix), id) == 0) {
            return one->value && *one->value ? one->value : NULL;
        }
    }
    return NULL;
}

/* Returns -1 for a missing or invalid number. */
static int64_t
number_parse(const char *text, int64_t max)
{
    int64_t number;

    return text && mu_text_parse_int64(text, &number) == 0 && number >= 0 && number <= max ? number
                                                                                           : -1;
}

static enum mu_replication_state
state_read(const struct reader *reader, const struct mu_plan_placement *place)
{
    const char *text = text_read(reader, place, MU_REPLICATION_MARK_STATE);

    if (!text && !MU_ANY(peer, reader->plan->before, reader->plan->before_count,
                         peer->primitive == place->primitive && is_active(reader, peer) &&
                             text_read(reader, peer, MU_REPLICATION_MARK_STATE))) {
        return MU_REPLICATION_NONE;
    }
    if (place->is_failed) {
        return MU_REPLICATION_FAILED;
    }
    for (enum mu_replication_state state = MU_REPLICATION_PRIMARY;
         text && state <= MU_REPLICATION_FAILED; state++) {
        if (strcmp(text, STATE_NAMES[state]) == 0) {
            return state;
        }
    }
    return MU_REPLICATION_UNKNOWN;
}

static int32_t
score_read(const struct reader *reader, const struct mu_plan_placement *place)
{
    const struct mu_params_context context = context_make(reader, place);
    const char *text = mu_params_node_attribute(
        &context, mu_text_make(reader->arena, "master-%s", place->resource), NULL);
    int32_t score;

    return text && mu_text_parse_score(text, &score) == 0 ? score : 0;
}

static void
linbit_infer(const struct reader *reader, struct mu_replication *one)
{
    struct mu_linbit_instance instance = {.context = context_make(reader, one->place),
                                          .score = score_read(reader, one->place),
                                          .is_promoted = one->place->role == MU_ROLE_PROMOTED};
    bool has_scores = false;
    uint32_t count = 0;

    for (uint32_t i = 0; i < reader->plan->before_count; i++) {
        const struct mu_plan_placement *peer = &reader->plan->before[i];

        if (peer->primitive != one->place->primitive) {
            continue;
        }
        count++;
        if (is_active(reader, peer)) {
            instance.has_primary |= peer->role == MU_ROLE_PROMOTED;
            has_scores |= score_read(reader, peer) > 0;
        }
    }
    /* The administrator can turn the scores off, and promote by a constraint. */
    if (instance.has_primary && !has_scores) {
        return;
    }
    instance.is_pair = count <= 2;
    one->problem = mu_linbit_find_problem(reader->arena, &instance);
    one->is_promotable = one->has_data = !one->problem;
    if (one->place->is_failed) {
        one->state = MU_REPLICATION_FAILED;
    } else if (instance.is_promoted) {
        one->state = MU_REPLICATION_PRIMARY;
    } else {
        one->state = one->problem ? MU_REPLICATION_UNKNOWN : MU_REPLICATION_SYNC;
    }
}

static bool
has_better_peer(const struct reader *reader, const struct mu_replication *one, int32_t score)
{
    return MU_ANY(peer, reader->plan->before, reader->plan->before_count,
                  peer->primitive == one->place->primitive && is_active(reader, peer) &&
                      score_read(reader, peer) > score);
}

/* The primary of a mirror survives the failure of its disk by using the standby's. Its agent then
 * reports a problem and prefers the standby, but stickiness can keep the role in place. */
static void
report_read(const struct reader *reader, struct mu_replication *one)
{
    const int32_t score = score_read(reader, one->place);

    one->problem = text_read(reader, one->place, MU_REPLICATION_MARK_PROBLEM);
    one->is_promotable = score > 0;
    if (one->place->role == MU_ROLE_PROMOTED) {
        one->has_data = !one->problem || !has_better_peer(reader, one, score);
    } else {
        one->has_data = one->is_promotable && one->state != MU_REPLICATION_COPYING;
    }
}

static void
replica_classify(const struct reader *reader, struct mu_replication *one)
{
    const enum mu_replication_state state = one->state;

    one->is_promoted = one->place->role == MU_ROLE_PROMOTED;
    one->is_current = one->is_promoted
                          ? state == MU_REPLICATION_PRIMARY
                          : state == MU_REPLICATION_SYNC || state == MU_REPLICATION_ASYNC;
    one->is_async_only =
        state == MU_REPLICATION_ASYNC && score_read(reader, one->place) <= -MU_SCORE_INFINITY;
    one->is_healthy = one->is_current && !one->problem;
    one->is_rejoining =
        !one->is_promoted && !one->is_current && !one->problem && state != MU_REPLICATION_FAILED &&
        MU_ANY(peer, reader->plan->before, reader->plan->before_count,
               peer->primitive == one->place->primitive && peer->role == MU_ROLE_PROMOTED);
    one->is_copying =
        one->is_rejoining && (state == MU_REPLICATION_COPYING || state == MU_REPLICATION_REWINDING);
    /* A simulated promotion leaves the state of a standby behind, and so can a real one. */
    one->is_outage = one->is_promoted && !one->place->is_pending && !one->place->is_failed &&
                     (state == MU_REPLICATION_BLOCKED || state > MU_REPLICATION_ASYNC);
}

struct mu_replication
mu_replication_read(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                    const struct mu_plan *plan, const struct mu_plan_placement *place)
{
    const struct reader reader = {arena, snapshot, plan};
    struct mu_replication one = {.place = place};
    int64_t required;
    int64_t quorum;

    if (!is_active(&reader, place) ||
        !mu_params_is_promotable(snapshot->config, place->primitive, snapshot->now_ms)) {
        return one;
    }
    one.state = state_read(&reader, place);
    if (one.state != MU_REPLICATION_NONE) {
        report_read(&reader, &one);
    } else if (mu_linbit_is_agent(&snapshot->config->resources[place->primitive])) {
        linbit_infer(&reader, &one);
    }
    if (one.state == MU_REPLICATION_NONE) {
        return one;
    }
    required = number_parse(text_read(&reader, place, MU_REPLICATION_MARK_REQUIRED), INT32_MAX);
    one.id = snapshot->config->resources[place->primitive].id;
    one.node = snapshot->status->nodes[place->node].name;
    one.host = host_find(&reader, place);
    one.lag_bytes =
        place->is_failed
            ? -1
            : number_parse(text_read(&reader, place, MU_REPLICATION_MARK_LAG), INT64_MAX);
    one.progress = number_parse(text_read(&reader, place, MU_REPLICATION_MARK_PROGRESS), 100);
    one.required = required > 0 ? (uint32_t)required : 0;
    quorum = number_parse(text_read(&reader, place, MU_REPLICATION_MARK_QUORUM), INT32_MAX);
    one.quorum = quorum > 0 ? (uint32_t)quorum : 0;
    one.loss = text_read(&reader, place, MU_REPLICATION_MARK_LOSS);
    one.notice = text_read(&reader, place, MU_REPLICATION_MARK_NOTICE);
    replica_classify(&reader, &one);
    return one;
}

static bool
has_report(const struct mu_status_node *node)
{
    return MU_ANY(
        one, node->attributes, node->attributes_count,
        strncmp(one->name, MU_REPLICATION_MARK_STATE, strlen(MU_REPLICATION_MARK_STATE)) == 0);
}

mu_replications
mu_replication_list(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                    const struct mu_plan *plan)
{
    mu_replications list = {0};

    if (!MU_ANY(node, snapshot->status->nodes, snapshot->status->nodes_count, has_report(node)) &&
        !MU_ANY(one, snapshot->config->resources, snapshot->config->resources_count,
                mu_linbit_is_agent(one))) {
        return list;
    }
    plan = plan ? plan : mu_sched_plan(arena, snapshot, MU_SCHED_STATE);
    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_replication one =
            mu_replication_read(arena, snapshot, plan, &plan->before[i]);

        if (one.state != MU_REPLICATION_NONE) {
            *mu_vec_add(arena, &list) = one;
        }
    }
    return list;
}

const struct mu_replication *
mu_replication_find(const mu_replications *list, uint32_t primitive, uint32_t node)
{
    return MU_FIND(one, list->items, list->count,
                   one->place->primitive == primitive && one->place->node == node);
}

bool
mu_replication_is_blocked(const mu_replications *list, uint32_t primitive)
{
    return MU_ANY(one, list->items, list->count,
                  one->place->primitive == primitive && one->is_outage) &&
           !MU_ANY(one, list->items, list->count,
                   one->place->primitive == primitive && one->is_promoted && !one->is_outage);
}

static bool
is_without_data(const mu_replications *list, const char *id, const char *node)
{
    return MU_ANY(one, list->items, list->count,
                  !one->has_data && mu_text_equal(one->id, id) && mu_text_equal(one->node, node));
}

bool
mu_replication_lacks_data(const mu_replications *list, const struct mu_snapshot *snapshot,
                          const struct mu_plan *plan, const char *id)
{
    const uint32_t primitive = mu_config_find_resource(snapshot->config, id);
    bool has_primary = false;

    for (uint32_t i = 0; list->count > 0 && i < plan->after_count; i++) {
        const struct mu_plan_placement *place = &plan->after[i];

        if (place->primitive != primitive || place->node == MU_PLAN_NONE ||
            place->role < MU_ROLE_STARTED) {
            continue;
        }
        if (!is_without_data(list, id, snapshot->status->nodes[place->node].name)) {
            return false;
        }
        has_primary |= place->role == MU_ROLE_PROMOTED;
    }
    return has_primary;
}

static bool
is_being_copied(const mu_replications *list, uint32_t primitive)
{
    return MU_ANY(one, list->items, list->count,
                  one->is_copying && one->place->primitive == primitive);
}

bool
mu_replication_has_copy(const mu_replications *list, uint32_t node)
{
    return MU_ANY(one, list->items, list->count,
                  (one->host == node || one->place->node == node) &&
                      is_being_copied(list, one->place->primitive));
}

const char *
mu_replication_state_name(enum mu_replication_state state)
{
    return STATE_NAMES[state];
}

static const char *
lag_format(struct mu_arena *arena, int64_t size)
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
    size_t unit = 0;

    for (; size >= 10240; unit++) {
        size /= 1024;
    }
    return size < 0 ? "unknown" : mu_text_make(arena, "%d %s", (int)size, units[unit]);
}

const char *
mu_replication_describe(struct mu_arena *arena, const struct mu_replication *replica)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    mu_text_buffer_add(&text, "%s", replica->is_promoted ? "primary" : "standby");
    if (!replica->is_promoted || !replica->is_current) {
        mu_text_buffer_add(&text, ", %s%s",
                           replica->state <= MU_REPLICATION_PRIMARY ? "state " : "",
                           STATE_NAMES[replica->state]);
    }
    if (replica->progress >= 0 && !replica->is_current) {
        mu_text_buffer_add(&text, " %d%%", (int)replica->progress);
    }
    if (!replica->is_promoted) {
        mu_text_buffer_add(&text, ", lag %s%s", lag_format(arena, replica->lag_bytes),
                           replica->is_promotable ? "" : ", cannot be promoted");
    }
    return text.data;
}

const char *
mu_replication_find_obstacle(struct mu_arena *arena, const struct mu_replication *replica)
{
    if (replica->is_promoted && !replica->has_data) {
        return "the primary depends on the copy of a standby";
    }
    if (replica->state == MU_REPLICATION_NONE || replica->is_promoted ||
        (replica->is_healthy && replica->is_promotable)) {
        return NULL;
    }
    return mu_text_make(arena, "its replication state is \"%s\"%s", STATE_NAMES[replica->state],
                        replica->problem      ? ", with a problem that \"muster status\" shows"
                        : replica->is_current ? ", without a positive promotion score"
                                              : "");
}

/* Checks the other instances of the clone of 'primary'. */
static struct mu_replication_drain
clone_drain_check(const struct reader *reader, const mu_replications *list,
                  const struct mu_replication *primary, uint32_t node)
{
    const struct mu_plan *plan = reader->plan;
    const char *cause = "too few other instances are running";
    bool has_successor = false;
    uint32_t current = 0;
    uint32_t placed = 0;

    for (uint32_t i = 0; i < plan->after_count; i++) {
        const struct mu_plan_placement *place = &plan->after[i];
        const struct mu_replication *one = mu_replication_find(list, place->primitive, place->node);
        const char *obstacle = one ? mu_replication_find_obstacle(reader->arena, one) : NULL;

        if (place->primitive != primary->place->primitive || place->node == MU_PLAN_NONE ||
            place->role < MU_ROLE_STARTED || (one && one->host == node)) {
            continue;
        }
        placed += !one || !one->is_async_only;
        current += one && one->is_current && !one->is_async_only;
        has_successor |= one && one->has_data && (one->is_promoted || one->is_current);
        if (obstacle) {
            cause = mu_text_make(reader->arena, "on node \"%s\", %s", one->node, obstacle);
        }
    }
    /* Release 0.4 drained the last instance of LINBIT's agent, and its stop loses no write. */
    if ((has_successor && current > primary->required) ||
        (placed == 0 &&
         mu_linbit_is_agent(&reader->snapshot->config->resources[primary->place->primitive]))) {
        return (struct mu_replication_drain){0};
    }
    return (struct mu_replication_drain){mu_text_make(reader->arena,
                                                      "resource \"%s\" would accept no writes: %s",
                                                      primary->id, cause),
                                         placed > primary->required};
}

static bool
is_current_on(const mu_replications *list, uint32_t primitive, uint32_t host)
{
    return MU_ANY(one, list->items, list->count,
                  one->place->primitive == primitive && one->host == host &&
                      (one->is_current || one->is_promoted));
}

struct mu_replication_drain
mu_replication_check_drain(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                           const char *node)
{
    const mu_replications list = mu_replication_list(arena, snapshot, NULL);
    const struct reader reader = {arena, snapshot,
                                  list.count > 0 ? mu_sched_plan(arena, snapshot, 0) : NULL};
    const uint32_t index = mu_status_find_node(snapshot->status, node);
    struct mu_replication_drain result = {0};

    for (size_t i = 0; !result.is_temporary && i < list.count; i++) {
        const struct mu_replication *primary = &list.items[i];

        if (primary->is_promoted && primary->place->is_managed &&
            is_current_on(&list, primary->place->primitive, index)) {
            const struct mu_replication_drain own =
                clone_drain_check(&reader, &list, primary, index);

            result = own.harm ? own : result;
        }
    }
    return result;
}
