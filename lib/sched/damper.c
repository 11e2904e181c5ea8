/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/damper.h"

#include "base/array.h"
#include "base/map.h"
#include "base/text.h"
#include "base/vec.h"
#include "sched/attempt.h"
#include "sched/converge.h"
#include "sched/stages.h"
#include "sched/ties.h"

enum {
    REPEATS_FREE = 3, /* A start and a promotion in flight can look like two repetitions. */
    DELAY_MS_MIN = 10000,
    DELAY_FACTOR = 4,
    TRIALS_MAX = 8, /* A service that stays changes the loads, and so can displace another. */
    RECORDS_MAX = 4 * MU_RESOURCES_COUNT_MAX,
};

struct record {
    uint64_t service;
    uint64_t work;
    int64_t call_sum;
    int32_t active_count;
    uint32_t repeats;
    int64_t since_ms; /* The last repetition. */
    int64_t delay_ms;
    uint64_t revision; /* Of the configuration at that time. */
    bool is_waiting;   /* The current plan postpones it. */
};

struct mu_damper {
    struct mu_arena *arena;
    uint64_t permissions; /* Under which the records were made. */
    MU_VEC(struct record) records;
    struct mu_map by_work;  /* 1 + the index of a record. */
    struct mu_map services; /* 1 for each that has a record. */
    const char *postponed;
};

/* One call of mu_damper_apply(). */
struct round {
    struct mu_damper *damper;
    struct mu_arena *arena;
    const struct mu_snapshot *snapshot;
    uint64_t revision;
    const uint32_t *ties;
    bool *is_postponed;
    bool is_busy;   /* The last plan acts on a service that has a record. */
    int64_t due_ms; /* The end of the first delay, */
    const char *id; /* and a resource that waits for it. */
};

static void
records_clear(struct mu_damper *damper)
{
    mu_arena_done(damper->arena);
    *damper = (struct mu_damper){.arena = damper->arena, .permissions = damper->permissions};
    mu_map_init(&damper->by_work, damper->arena);
    mu_map_init(&damper->services, damper->arena);
}

struct mu_damper *
mu_damper_new(struct mu_arena *arena)
{
    struct mu_damper *damper = mu_arena_new(arena, struct mu_damper, 1);

    damper->arena = mu_arena_new_child(arena, SIZE_MAX);
    records_clear(damper);
    return damper;
}

/* Returns the record with the work of 'fresh', which is added if there is none. */
static struct record *
record_get(struct mu_damper *damper, const struct record *fresh)
{
    uint32_t *number = mu_map_at(&damper->by_work, fresh->work);

    if (*number == 0) {
        *mu_vec_add(damper->arena, &damper->records) = *fresh;
        *number = (uint32_t)damper->records.count;
        *mu_map_at(&damper->services, fresh->service) = 1;
    }
    return &damper->records.items[*number - 1];
}

/* A service that waits keeps all its records, because its work can have several forms. */
static void
records_keep_waiting(struct mu_damper *damper, struct mu_arena *scratch)
{
    const size_t count = damper->records.count;
    const struct record *old = mu_arena_copy(scratch, damper->records.items, count * sizeof(*old));

    records_clear(damper);
    for (size_t i = 0; i < count; i++) {
        if (old[i].is_waiting) {
            (void)record_get(damper, &old[i]);
        }
    }
    for (size_t i = 0; i < count && count <= RECORDS_MAX; i++) {
        if (mu_map_find(&damper->services, old[i].service)) {
            (void)record_get(damper, &old[i]);
        }
    }
}

static bool
is_delayed(const struct round *round, const struct record *record)
{
    const int64_t age_ms = round->snapshot->now_ms - record->since_ms;

    return record->revision == round->revision && age_ms >= 0 && age_ms < record->delay_ms;
}

/* A state that has not recurred since the last repetition is no part of the cycle. */
static bool
is_best_state(const struct mu_damper *damper, const struct record *record)
{
    return !MU_ANY(other, damper->records.items, damper->records.count,
                   other->service == record->service && other->since_ms >= record->since_ms &&
                       other->active_count > record->active_count);
}

static struct record *
attempt_record(const struct round *round, const struct mu_attempt *attempt)
{
    const struct mu_snapshot *snapshot = round->snapshot;
    struct mu_damper *damper = round->damper;
    struct record *record = record_get(
        damper, &(struct record){attempt->service, attempt->work, .call_sum = attempt->call_sum});

    record->active_count = attempt->active_count;
    if (record->call_sum != attempt->call_sum && !is_delayed(round, record)) {
        if (++record->repeats < REPEATS_FREE || !is_best_state(damper, record)) {
            record->delay_ms = 0;
        } else if (record->delay_ms == 0 || record->revision != round->revision) {
            record->delay_ms = DELAY_MS_MIN;
        } else if (snapshot->now_ms > record->since_ms) {
            record->delay_ms *= DELAY_FACTOR;
        }
        record->since_ms = snapshot->now_ms;
        record->revision = round->revision;
    }
    record->call_sum = attempt->call_sum;
    return record;
}

/* Returns whether further services have to wait. */
static bool
plan_record(struct round *round, const struct mu_plan *plan)
{
    const uint32_t count = round->snapshot->config->resources_count;
    const struct mu_attempt *attempts =
        mu_attempt_list(round->arena, round->snapshot, plan, round->ties);
    bool has_grown = false;

    round->is_busy = false;
    for (uint32_t i = 0; i < count; i++) {
        struct record *record = attempts[i].disruption && !round->is_postponed[i]
                                    ? attempt_record(round, &attempts[i])
                                    : NULL;

        round->is_busy |=
            attempts[i].service != 0 && mu_map_find(&round->damper->services, attempts[i].service);
        if (!record || !is_delayed(round, record)) {
            continue;
        }
        round->is_postponed[i] = record->is_waiting = has_grown = true;
        if (!round->id || record->since_ms + record->delay_ms < round->due_ms) {
            round->due_ms = record->since_ms + record->delay_ms;
            round->id = attempts[i].disruption->op.resource;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        round->is_postponed[i] = round->is_postponed[round->ties[i]];
    }
    return has_grown;
}

static const struct mu_plan *
postponed_plan_make(const struct round *round)
{
    struct mu_plan *plan = mu_arena_new(round->arena, struct mu_plan, 1);

    *plan = *mu_stages_run(round->arena, round->snapshot, 0, NULL, round->is_postponed);
    if (round->due_ms < plan->next_change_ms) {
        plan->next_change_ms = round->due_ms;
    }
    plan->oscillation = mu_damper_describe(round->arena, round->id);
    return plan;
}

const struct mu_plan *
mu_damper_apply(struct mu_damper *damper, struct mu_arena *arena,
                const struct mu_snapshot *snapshot, uint64_t revision, const struct mu_plan *plan)
{
    struct round round = {
        .damper = damper, .arena = arena, .snapshot = snapshot, .revision = revision};
    const uint64_t permissions = mu_attempt_digest_permissions(snapshot);

    damper->postponed = NULL;
    if (damper->permissions != permissions) {
        damper->permissions = permissions;
        records_clear(damper);
    }
    if (plan->suspension ||
        (damper->records.count == 0 &&
         !MU_ANY(one, plan->actions, plan->actions_count, mu_converge_is_avoidable(one)))) {
        return plan;
    }
    round.ties = mu_ties_find(arena, snapshot->config);
    round.is_postponed = mu_arena_new(arena, bool, snapshot->config->resources_count + 1);
    for (size_t i = 0; i < damper->records.count; i++) {
        damper->records.items[i].is_waiting = false;
    }
    for (unsigned trial = 0; trial < TRIALS_MAX && plan_record(&round, plan); trial++) {
        plan = postponed_plan_make(&round);
    }
    if (!round.is_busy || damper->records.count > RECORDS_MAX) {
        records_keep_waiting(damper, arena);
    }
    damper->postponed = round.id;
    return plan;
}

bool
mu_damper_has_repetitions(const struct mu_damper *damper)
{
    return MU_ANY(one, damper->records.items, damper->records.count,
                  one->repeats + 1 >= REPEATS_FREE);
}

const char *
mu_damper_get_postponed(const struct mu_damper *damper)
{
    return damper->postponed;
}

const char *
mu_damper_describe(struct mu_arena *arena, const char *resource)
{
    return mu_text_make(
        arena,
        "the move or restart of resource \"%s\" was postponed, because other events have interrupted it repeatedly",
        resource);
}
