/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/balance_auto.h"

#include "base/text.h"
#include "base/time.h"
#include "procedure/balance_trial.h"

enum {
    DAY_MOVES_MAX = 24, /* Automatic moves within MU_BALANCE_DAY_HOLDS. */
    REVIEW_HOLDS = 3,   /* Later, the load proves nothing about a move any more. */
};

const char *
mu_balance_time_text(struct mu_arena *arena, int64_t wall_ms)
{
    char text[MU_TIME_SIZE];

    mu_time_format(wall_ms, text);
    return mu_text_make(arena, "%.19sZ", text);
}

static bool
last_move_awaits_review(const struct mu_balance_history *history, int64_t reviewed_ms)
{
    return history->count > 0 && history->items[0].is_automatic &&
           history->items[0].wall_ms > reviewed_ms &&
           history->items[0].wall_ms > history->paused_ms;
}

bool
mu_balance_is_due(const struct mu_balance_policy *policy, const struct mu_loads *loads,
                  const struct mu_balance_history *history, int64_t reviewed_ms)
{
    if (policy->mode == MU_BALANCE_OFF) {
        return false;
    }
    for (uint32_t i = 0; i < loads->count; i++) {
        const struct mu_load *load = &loads->items[i];

        if (mu_load_is_overloaded(load) &&
            (load->cpu_short_ms >= policy->hold_ms || load->memory_short_ms >= policy->hold_ms)) {
            return true;
        }
    }
    return policy->mode == MU_BALANCE_AUTO &&
           (policy->paused_until_ms != 0 || last_move_awaits_review(history, reviewed_ms));
}

/* Returns when the spacing and the rate limit permit the next automatic move. */
static int64_t
next_move_ms(const struct mu_balance_input *input, const struct mu_balance_policy *policy)
{
    const struct mu_balance_history *history = &input->history;
    int64_t next_ms =
        (history->count > 0 ? mu_balance_move_finished_ms(input->snapshot, &history->items[0])
                            : history->known_since_ms) +
        policy->settle_ms;
    uint32_t count = 0;

    for (uint32_t i = 0; i < history->count; i++) {
        const int64_t free_ms =
            history->items[i].wall_ms + policy->settle_ms * MU_BALANCE_DAY_HOLDS;

        if (history->items[i].is_automatic && ++count == DAY_MOVES_MAX && free_ms > next_ms) {
            next_ms = free_ms;
        }
    }
    return next_ms;
}

const struct mu_diagnostic *
mu_balance_find_auto_obstacle(struct mu_arena *arena, const struct mu_balance_input *input)
{
    const struct mu_snapshot *snapshot = input->snapshot;
    const struct mu_balance_policy policy = mu_balance_policy(snapshot->config, snapshot->now_ms);
    const int64_t left_ms = next_move_ms(input, &policy) - snapshot->now_ms;
    const char *coordinator = snapshot->coordinator == MU_CONFIG_NONE
                                  ? NULL
                                  : snapshot->status->nodes[snapshot->coordinator].name;

    if (policy.paused_until_ms != 0) {
        return mu_balance_make_obstacle(
            arena, MU_CODE_PAUSED,
            "for the cause, run: muster revisions; to end the pause, run: muster balance resume",
            "automatic load balancing is paused until %s",
            policy.paused_until_ms == INT64_MAX
                ? "it is resumed, because " MU_BALANCE_PAUSE_PROPERTY " is not a valid time"
                : mu_config_option(snapshot->config, MU_BALANCE_PAUSE_PROPERTY));
    }
    if (coordinator && !mu_loads_find(&input->loads, coordinator)) {
        return mu_balance_make_obstacle(
            arena, MU_CODE_UNKNOWN_LOAD, "muster balance --apply",
            "automatic moves need the coordinator, %s, which reports no load", coordinator);
    }
    if (left_ms > 0) {
        return mu_balance_make_obstacle(arena, MU_CODE_RATE,
                                        mu_text_make(arena,
                                                     "wait %s, or run: muster balance --apply",
                                                     mu_balance_format_duration(arena, left_ms)),
                                        "the rate limit delays the next automatic move");
    }
    return NULL;
}

/* Returns the present load at one end of 'move', or MU_LOAD_UNKNOWN. Resources that were
 * waiting for a saturated node now use more than expected. That is work done, not a
 * disappointment, so it is left out; growth of other work is not. */
static int32_t
endpoint_load_measure(const struct mu_loads *loads, const struct mu_balance_move *move,
                      const struct mu_balance_end *end)
{
    const struct mu_load *load = mu_loads_find(loads, end->node);
    const int32_t percent = mu_balance_node_load_percent(load, move->metric);
    int64_t resources_milli = 0;
    int64_t excess;

    if (percent < 0 || move->metric != MU_BALANCE_CPU || move->from.before < MU_BALANCE_SATURATED) {
        return percent;
    }
    for (uint32_t i = 0; i < load->resources_count; i++) {
        resources_milli += load->resources[i].cpu_milli > 0 ? load->resources[i].cpu_milli : 0;
    }
    excess = resources_milli * 100 / load->cpu_capacity_milli - end->after;
    return excess <= 0 ? percent : excess < percent ? percent - (int32_t)excess : 0;
}

/* Returns the gain that 'move' has brought, or INT32_MAX if that is unknown. */
static int32_t
gain_measure(const struct mu_loads *loads, const struct mu_balance_move *move)
{
    const int32_t from = endpoint_load_measure(loads, move, &move->from);
    const int32_t to = endpoint_load_measure(loads, move, &move->to);

    return from < 0 || to < 0 ? INT32_MAX : move->from.before - (from > to ? from : to);
}

static void
move_gain_verify(struct mu_arena *arena, const struct mu_balance_input *input,
                 const struct mu_balance_policy *policy, struct mu_balance_step *step)
{
    const struct mu_balance_record *record = &input->history.items[0];
    const struct mu_balance_move *move = &record->move;
    const int64_t now_ms = input->snapshot->now_ms;
    const int64_t age_ms = now_ms - mu_balance_move_finished_ms(input->snapshot, record);
    const int32_t gain = gain_measure(&input->loads, move);

    if (age_ms < policy->settle_ms && !input->fencing) {
        return;
    }
    if (age_ms >= policy->settle_ms * REVIEW_HOLDS ||
        (!input->fencing && (int64_t)gain * 2 >= mu_balance_gain(move))) {
        step->reviewed_ms = record->wall_ms;
        return;
    }
    step->action = MU_BALANCE_PAUSE;
    step->until_ms = now_ms + policy->settle_ms * MU_BALANCE_DAY_HOLDS;
    step->message = mu_balance_format_pause_message(
        arena,
        input->fencing
            ? mu_text_make(arena, "after the move in revision %s, %s", record->revision,
                           input->fencing)
            : mu_text_make(arena,
                           "the move of %s to %s in revision %s gained %d percentage points of "
                           "%s, less than half of the expected %d",
                           move->resource, move->to.node, record->revision, gain > 0 ? gain : 0,
                           mu_balance_metric_name(move->metric), mu_balance_gain(move)));
}

static void
overload_notice_set(struct mu_arena *arena, const struct mu_balance *balance,
                    struct mu_balance_step *step)
{
    if (balance->moves_count > 0) {
        const struct mu_balance_move *move = &balance->moves[0];

        step->node = move->from.node;
        step->text =
            mu_text_make(arena, "%s is short of %s; moving %s to %s would help", step->node,
                         mu_balance_metric_name(move->metric), move->resource, move->to.node);
        step->next = "for details, run: muster balance; to move, run: muster balance --apply";
        return;
    }
    for (uint32_t i = 0; i < balance->obstacles_count && !step->text; i++) {
        const struct mu_diagnostic *one = &balance->obstacles[i];

        if (one->node && one->code != MU_CODE_HOLD && one->code != MU_CODE_SETTLING) {
            step->node = one->node;
            step->text =
                mu_text_make(arena, "%s is overloaded, and no resource can move away", one->node);
            step->next = "for the reasons, run: muster balance";
        }
    }
}

struct mu_balance_step
mu_balance_step(struct mu_arena *arena, const struct mu_balance_input *input, int64_t reviewed_ms)
{
    struct mu_balance_input first = *input;
    struct mu_balance_step step = {.action = MU_BALANCE_WAIT, .reviewed_ms = reviewed_ms};
    const struct mu_diagnostic *delay;
    const struct mu_balance *balance;

    first.moves_max = 1;
    balance = mu_balance_choose_moves(arena, &first);
    overload_notice_set(arena, balance, &step);
    if (balance->policy.mode != MU_BALANCE_AUTO) {
        return step;
    }
    delay = mu_balance_find_auto_obstacle(arena, input);
    if (delay && delay->code != MU_CODE_RATE &&
        (delay->code == MU_CODE_PAUSED || balance->moves_count > 0)) {
        step.node = NULL;
        step.text = delay->message;
        step.next = delay->remedies.advice;
        return step;
    }
    if (balance->obstacles_count > 0 && !balance->obstacles[0].node) {
        return step; /* The cluster permits no change now. */
    }
    if (last_move_awaits_review(&input->history, reviewed_ms)) {
        move_gain_verify(arena, input, &balance->policy, &step);
    }
    if (step.action == MU_BALANCE_WAIT && !delay && balance->moves_count > 0) {
        step.action = MU_BALANCE_MOVE;
        step.move = &balance->moves[0];
        step.until_ms = input->snapshot->now_ms + MU_BALANCE_MOVE_LIMIT_MS;
        step.message = mu_balance_format_move_message(arena, step.move);
        step.node = step.text = step.next = NULL;
    }
    return step;
}
