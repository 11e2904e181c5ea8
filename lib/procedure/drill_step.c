/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/drill_step.h"

#include "base/array.h"
#include "base/text.h"
#include "base/vec.h"
#include "health/hold_time.h"
#include "procedure/check_wait.h"
#include "procedure/drill_override.h"
#include "procedure/tolerance.h"
#include "sched/intent.h"
#include "sched/replication.h"
#include "sched/sched.h"

enum {
    START_GRACE_MS = 5000,      /* For a service that is down in an idle cluster. */
    PROMOTION_GRACE_MS = 30000, /* Agents can need several monitors to set a promotion score. */
    FENCING_GRACE_MS = 30000,   /* For the client to request the fencing. */
    STORE_GAP_MS_MIN = 500,
};

struct stepping {
    struct mu_arena *arena;
    const struct mu_drill_step_input *input;
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;
    struct mu_drill_record *drill;
    struct mu_drill_progress *progress;
    struct mu_overrides overrides;
    mu_replications replicas;
    struct mu_drill_nodes *nodes;        /* By service. */
    uint32_t origin;                     /* Can be MU_CONFIG_NONE. */
    bool has_removal;                    /* The origin or a service no longer exists. */
    const struct mu_drill_service *down; /* A service that should run and does not, or null. */
};

/* ---- Observations --------------------------------------------------------------------- */

struct mu_drill_nodes
mu_drill_step_list_service_nodes(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                                 const struct mu_plan *plan, const struct mu_drill_service *service,
                                 bool is_after)
{
    const struct mu_status_node *nodes = snapshot->status->nodes;
    const struct mu_plan_placement *all = is_after ? plan->after : plan->before;
    const uint32_t count = is_after ? plan->after_count : plan->before_count;
    const uint32_t primitive = mu_config_find_resource(snapshot->config, service->id);
    MU_VEC(struct mu_pair) list = {0};

    for (uint32_t i = 0; primitive != MU_CONFIG_NONE && i < count; i++) {
        const struct mu_plan_placement *one = &all[i];
        size_t at = list.count;

        if (one->primitive != primitive || one->node == MU_PLAN_NONE ||
            (service->is_promoted ? one->role != MU_ROLE_PROMOTED : one->role <= MU_ROLE_STOPPED) ||
            (!is_after && (one->is_failed || plan->nodes_before[one->node].is_unclean)) ||
            mu_pair_find(list.items, (uint32_t)list.count, nodes[one->node].name)) {
            continue;
        }
        (void)mu_vec_add(arena, &list);
        for (; at > 0 && mu_text_natural_cmp(list.items[at - 1].name, nodes[one->node].name) > 0;
             at--) {
            list.items[at] = list.items[at - 1];
        }
        list.items[at] = (struct mu_pair){
            nodes[one->node].name, nodes[mu_intent_find_host_node(snapshot, all, count, one)].name};
    }
    return (struct mu_drill_nodes){list.items, (uint32_t)list.count};
}

bool
mu_drill_step_is_on_home_nodes(const struct mu_drill_service *service, struct mu_drill_nodes nodes)
{
    for (uint32_t i = 0; !service->has_copies && i < service->home.count; i++) {
        if (!mu_drill_record_find_host(nodes, service->home.items[i].name)) {
            return false;
        }
    }
    return nodes.count >= service->home.count;
}

/* Returns whether transient promotion scores permit a promotion at home. */
static bool
has_home_promotion_score(const struct stepping *work, const struct mu_drill_service *service)
{
    const struct mu_status *status = work->snapshot->status;
    const char *name = mu_text_make(work->arena, "master-%s", service->id);

    for (uint32_t i = 0; i < service->home.count; i++) {
        const uint32_t node = mu_status_find_node(status, service->home.items[i].name);
        const char *value = node == MU_CONFIG_NONE
                                ? NULL
                                : mu_pair_find(status->nodes[node].attributes,
                                               status->nodes[node].attributes_count, name);
        int32_t score;

        if (!value || mu_text_parse_score(value, &score) < 0 || score < 0) {
            return false;
        }
    }
    return true;
}

static bool
is_fence_target(const struct stepping *work, const char *name)
{
    return work->drill->method == MU_DRILL_FENCE && mu_text_equal(name, work->drill->origin);
}

/* The call IDs of the newest operations. */
struct calls {
    int32_t any;
    int32_t failure; /* A probe that finds a resource running is none. */
    int32_t action;  /* Not a monitor. */
};

/* Reads the history of the primitive 'id', or of all. It omits the node that the drill fences, and
 * the connection of that node. */
static struct calls
op_history_summarize(const struct stepping *work, const char *id)
{
    const struct mu_status *status = work->snapshot->status;
    struct calls calls = {0};

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        for (uint32_t k = 0; k < status->nodes[i].resources_count; k++) {
            const struct mu_status_resource *history = &status->nodes[i].resources[k];
            const bool is_read = !is_fence_target(work, status->nodes[i].name) &&
                                 !is_fence_target(work, history->id) &&
                                 (!id || mu_text_is_instance(history->id, id));

            for (uint32_t n = 0; is_read && n < history->ops_count; n++) {
                const struct mu_status_op *op = &history->ops[n];
                const bool is_action = op->task != MU_OP_TASK_MONITOR;
                const bool is_failure = op->is_failure && (is_action || op->key.interval_ms > 0);

                calls.any = op->call_id > calls.any ? op->call_id : calls.any;
                calls.action = is_action && op->call_id > calls.action ? op->call_id : calls.action;
                calls.failure =
                    is_failure && op->call_id > calls.failure ? op->call_id : calls.failure;
            }
        }
    }
    return calls;
}

static bool
is_online(const struct stepping *work, uint32_t node)
{
    return work->plan->nodes_before[node].is_online && !work->plan->nodes_before[node].is_unclean;
}

/* The loss of a remote node shows as a failure of its connection. */
static uint32_t
members_count(const struct stepping *work)
{
    const struct mu_status *status = work->snapshot->status;
    uint32_t count = 0;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        count += !status->nodes[i].is_remote && !is_fence_target(work, status->nodes[i].name) &&
                 (is_online(work, i) || status->nodes[i].is_held);
    }
    return count;
}

enum {
    FOUND_CURRENT = 1 << 0, /* An override of this stage. */
    FOUND_FORMER = 1 << 1,
    FOUND_PLACING = 1 << 2, /* The drill's move, ban or standby. */
    FOUND_ONCE = 1 << 3,    /* The drill's move of a role, which the cluster ends. */
    FOUND_FOREIGN = 1 << 4, /* A user's move or ban. */
};

/* Returns the FOUND flags for the overrides of the resource 'top', or for all. */
static unsigned
overrides_find(const struct stepping *work, const char *top)
{
    const struct mu_config *config = work->snapshot->config;
    unsigned found = 0;

    for (uint32_t i = 0; i < work->overrides.count; i++) {
        const struct mu_override *one = &work->overrides.items[i];

        if (top && (one->resource == MU_CONFIG_NONE || mu_config_outermost(config, one->resource) !=
                                                           mu_config_find_resource(config, top))) {
            continue;
        }
        if (one->is_ours && mu_drill_override_is_own(work->progress, one->until_ms)) {
            found |= one->until_ms == work->progress->until_ms ? FOUND_CURRENT : FOUND_FORMER;
            found |= one->kind != MU_OVERRIDE_DRILL ? FOUND_PLACING : 0U;
            found |= one->is_once ? FOUND_ONCE : 0U;
        } else if (one->kind == MU_OVERRIDE_MOVE || one->kind == MU_OVERRIDE_BAN) {
            found |= FOUND_FOREIGN;
        }
    }
    return found;
}

/* ---- Goals ---------------------------------------------------------------------------- */

/* A promotion is complete when writes are acknowledged, and a failback needs a current standby. */
static bool
awaits_replication(const struct stepping *work, const struct mu_drill_service *service)
{
    return service->is_promoted &&
           MU_ANY(one, work->replicas.items, work->replicas.count,
                  mu_text_equal(one->id, service->id) &&
                      (work->progress->stage == MU_DRILL_AWAY
                           ? mu_drill_record_find_host(service->home, one->node) &&
                                 mu_replication_find_obstacle(work->arena, one)
                           : one->is_outage));
}

static bool
is_service_at_destination(const struct stepping *work, const struct mu_drill_service *service,
                          struct mu_drill_nodes nodes)
{
    /* A move outweighs a finite score, so it must wait until the agent accepts the replica again.
     */
    if (work->progress->stage == MU_DRILL_AWAY) {
        return !service->had_score || has_home_promotion_score(work, service);
    }
    /* After an incident, a clone can lack a node that the drill cannot bring back. */
    if (work->progress->stage > MU_DRILL_AWAY && service->has_copies &&
        (work->progress->outcomes[MU_DRILL_LEAVING].cause != MU_DRILL_CAUSE_COMPLETED ||
         members_count(work) < work->progress->members_count)) {
        return nodes.count > 0;
    }
    if (work->progress->stage > MU_DRILL_AWAY) {
        return mu_drill_step_is_on_home_nodes(service, nodes) &&
               !(overrides_find(work, service->top) & FOUND_ONCE);
    }
    if (service->is_tested && mu_drill_record_find_host(nodes, work->drill->origin)) {
        /* A fenced node can rejoin, and get its services back, between two steps. */
        return work->drill->method == MU_DRILL_FENCE &&
               (service->has_copies || service->is_stopping ||
                op_history_summarize(work, service->id).action > work->progress->call_id);
    }
    return nodes.count > 0 || service->is_stopping;
}

/* Returns whether 'service' is in its hold time. At home, where it has worked before, only a
 * configured one counts. */
static bool
is_holding(const struct stepping *work, const struct mu_drill_service *service)
{
    const struct mu_snapshot *snapshot = work->snapshot;
    const struct mu_hold_time hold =
        mu_hold_time_read(work->arena, snapshot->config,
                          mu_config_find_resource(snapshot->config, service->id), snapshot->now_ms);

    if (work->progress->stage != MU_DRILL_LEAVING &&
        (work->progress->stage != MU_DRILL_RETURNING || !hold.is_configured ||
         work->progress->has_failure)) {
        return false;
    }
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &snapshot->status->nodes[i];

        for (uint32_t k = 0; k < node->resources_count; k++) {
            if (mu_text_is_instance(node->resources[k].id, service->id) &&
                mu_hold_time_find_end(&hold, &node->resources[k], snapshot->now_ms) != 0) {
                return true;
            }
        }
    }
    return false;
}

static enum mu_check_wait_state
health_check_state(const struct stepping *work, const char *id)
{
    const struct mu_drill_progress *progress = work->progress;

    return progress->stage == MU_DRILL_LEAVING ||
                   (progress->stage == MU_DRILL_RETURNING && !progress->has_failure)
               ? mu_check_wait_find(work->arena, work->snapshot, id, 0).state
               : MU_CHECK_WAIT_PASSED;
}

static struct mu_drill_outcome
wait_reason_find(const struct stepping *work)
{
    const struct mu_drill_record *drill = work->drill;
    const struct mu_plan_node *origin = &work->plan->nodes_before[work->origin];

    if (drill->method == MU_DRILL_FENCE && !work->progress->is_fenced) {
        return (struct mu_drill_outcome){.wait = MU_DRILL_WAIT_FENCING};
    }
    if (work->progress->stage > MU_DRILL_LEAVING &&
        (!is_online(work, work->origin) || origin->is_pending || origin->has_no_lease ||
         origin->is_standby || origin->is_in_maintenance)) {
        return (struct mu_drill_outcome){.wait = MU_DRILL_WAIT_ORIGIN};
    }
    for (uint32_t i = 0; i < drill->services_count; i++) {
        if (!is_service_at_destination(work, &drill->services[i], work->nodes[i]) ||
            awaits_replication(work, &drill->services[i])) {
            return (struct mu_drill_outcome){.wait = MU_DRILL_WAIT_SERVICE,
                                             .service = drill->services[i].id};
        }
    }
    if (work->input->is_idle && work->input->is_occupied && mu_drill_record_is_draining(drill)) {
        return (struct mu_drill_outcome){.wait = MU_DRILL_WAIT_EMPTY};
    }
    /* A failed check must not wait for the hold time of another service. */
    for (uint32_t i = 0; i < drill->services_count; i++) {
        if (health_check_state(work, drill->services[i].id) >= MU_CHECK_WAIT_OVERDUE) {
            return (struct mu_drill_outcome){.wait = MU_DRILL_WAIT_HOLD,
                                             .service = drill->services[i].id};
        }
    }
    for (uint32_t i = 0; i < drill->services_count; i++) {
        if (is_holding(work, &drill->services[i]) ||
            health_check_state(work, drill->services[i].id) != MU_CHECK_WAIT_PASSED) {
            return (struct mu_drill_outcome){.wait = MU_DRILL_WAIT_HOLD,
                                             .service = drill->services[i].id};
        }
    }
    return (struct mu_drill_outcome){.wait = work->input->is_idle ? MU_DRILL_WAIT_NONE
                                                                  : MU_DRILL_WAIT_IDLE};
}

/* Returns whether a user has overruled what the stage waits for. */
static bool
is_overruled_by_user(const struct stepping *work)
{
    const struct mu_drill_record *drill = work->drill;

    if (work->progress->stage == MU_DRILL_LEAVING) {
        return (overrides_find(work, drill->resource) & FOUND_FOREIGN) ||
               (work->progress->is_applied && drill->method != MU_DRILL_FENCE &&
                !(overrides_find(work, NULL) & FOUND_PLACING));
    }
    for (uint32_t i = 0; work->progress->stage == MU_DRILL_RETURNING && i < drill->services_count;
         i++) {
        if (drill->services[i].is_returning &&
            (overrides_find(work, drill->services[i].top) & FOUND_FOREIGN)) {
            return true;
        }
    }
    return false;
}

/* Returns why the stage must end, whether or not its overrides are in force. */
static enum mu_drill_cause
interruption_find(const struct stepping *work)
{
    const struct mu_drill_progress *progress = work->progress;

    if (work->input->is_refused ||
        (!progress->is_applied && work->snapshot->now_ms >= progress->until_ms)) {
        return MU_DRILL_CAUSE_REFUSED;
    }
    if (progress->stage == MU_DRILL_RELEASING && !progress->is_applied) {
        return MU_DRILL_CAUSE_NONE;
    }
    if (progress->is_aborted) {
        return MU_DRILL_CAUSE_ABORTED;
    }
    if (work->has_removal || is_overruled_by_user(work)) {
        return MU_DRILL_CAUSE_CHANGED;
    }
    /* A failover that has been stopped is still undone. */
    if (work->input->has_unplanned_fencing &&
        progress->outcomes[MU_DRILL_LEAVING].cause <= MU_DRILL_CAUSE_COMPLETED) {
        return MU_DRILL_CAUSE_NODE_LOST;
    }
    return progress->stage == MU_DRILL_LEAVING && members_count(work) < progress->members_count
               ? MU_DRILL_CAUSE_NODE_LOST
               : MU_DRILL_CAUSE_NONE;
}

static uint32_t
tolerance_measure(const struct stepping *work)
{
    return mu_tolerance_measure(work->arena, work->snapshot, &work->input->facts,
                                work->drill->origin)
        ->tolerates;
}

/* The drill's own switchover disturbs the promotion scores for some time. */
static bool
has_lost_tolerance(const struct stepping *work, enum mu_drill_wait wait)
{
    const struct mu_drill_record *drill = work->drill;
    const struct mu_drill_progress *progress = work->progress;
    const int64_t planned_ms = progress->outcomes[MU_DRILL_PLANNED].ended_ms;
    const int64_t started_ms = planned_ms < progress->since_ms ? planned_ms : progress->since_ms;

    return progress->stage == MU_DRILL_LEAVING && progress->tolerance > 0 &&
           !progress->has_failure && work->input->is_idle && !work->down &&
           ((wait != MU_DRILL_WAIT_NONE &&
             work->snapshot->now_ms - started_ms >= PROMOTION_GRACE_MS) ||
            !MU_ANY(one, drill->services, drill->services_count, one->is_promoted)) &&
           tolerance_measure(work) < progress->tolerance;
}

/* The service that a stage awaits, which can be null, need not be the one that has failed. */
static const char *
failed_service_find(const struct stepping *work, const char *awaited)
{
    const struct mu_drill_service *failed =
        MU_FIND(one, work->drill->services, work->drill->services_count,
                op_history_summarize(work, one->id).failure > work->progress->call_id);

    return failed && awaited ? failed->id : awaited;
}

static bool
awaits_copy(const struct stepping *work)
{
    return work->progress->stage == MU_DRILL_AWAY &&
           work->snapshot->now_ms - work->progress->outcomes[MU_DRILL_LEAVING].ended_ms <
               MU_REPLICATION_COPY_MS_MAX &&
           MU_ANY(one, work->replicas.items, work->replicas.count, one->is_copying);
}

/* An idle cluster can still reach the goal, when a node boots or a replica catches up. That is not
 * awaited if the overrides might keep a service down. */
static struct mu_drill_outcome
stage_outcome_find(const struct stepping *work)
{
    const struct mu_drill_progress *progress = work->progress;
    const int64_t now_ms = work->snapshot->now_ms;
    struct mu_drill_outcome outcome = wait_reason_find(work);
    const bool is_stuck = work->input->is_idle && outcome.wait == MU_DRILL_WAIT_SERVICE;
    const bool is_moving =
        progress->stage == MU_DRILL_LEAVING && work->drill->method != MU_DRILL_FENCE &&
        (outcome.wait == MU_DRILL_WAIT_SERVICE || outcome.wait == MU_DRILL_WAIT_EMPTY);

    if (has_lost_tolerance(work, outcome.wait)) {
        outcome = (struct mu_drill_outcome){.cause = MU_DRILL_CAUSE_TOLERANCE};
    } else if (outcome.wait == MU_DRILL_WAIT_NONE) {
        outcome.cause = MU_DRILL_CAUSE_COMPLETED;
    } else if ((is_stuck || is_moving || outcome.wait == MU_DRILL_WAIT_HOLD) &&
               progress->has_failure) {
        outcome.cause = MU_DRILL_CAUSE_FAILURE;
        outcome.service = failed_service_find(work, outcome.service);
    } else if (outcome.wait == MU_DRILL_WAIT_HOLD &&
               health_check_state(work, outcome.service) >= MU_CHECK_WAIT_OVERDUE) {
        outcome.cause = MU_DRILL_CAUSE_DOWN;
    } else if (is_stuck && work->down &&
               now_ms - progress->down_ms >=
                   (work->down->is_promoted ? PROMOTION_GRACE_MS : START_GRACE_MS)) {
        outcome.cause = MU_DRILL_CAUSE_DOWN;
        outcome.service = work->down->id;
    } else if (outcome.wait == MU_DRILL_WAIT_FENCING && work->input->is_idle &&
               now_ms - progress->since_ms >= FENCING_GRACE_MS) {
        outcome.cause = MU_DRILL_CAUSE_NO_FENCING;
    } else if (outcome.wait == MU_DRILL_WAIT_ORIGIN && progress->stage > MU_DRILL_AWAY &&
               work->input->is_idle) {
        outcome.cause = MU_DRILL_CAUSE_NODE_LOST;
    } else if (outcome.wait != MU_DRILL_WAIT_HOLD && /* A hold time has its own end. */
               now_ms - progress->since_ms >= work->drill->timeout_ms) {
        outcome.cause = MU_DRILL_CAUSE_TIMEOUT;
    }
    return outcome;
}

/* ---- Transitions ---------------------------------------------------------------------- */

/* Each set of overrides gets a later expiry than the last, in whole seconds as in the CIB. */
static enum mu_drill_step
overrides_renew(const struct stepping *work)
{
    struct mu_drill_progress *progress = work->progress;
    const int64_t until_ms = (work->snapshot->now_ms + MU_DRILL_LIFETIME_MS) / 1000 * 1000;

    progress->is_applied = false;
    if (!(overrides_find(work, NULL) & FOUND_FORMER)) {
        progress->former_until_ms = progress->until_ms;
    } else if (progress->stage == MU_DRILL_RELEASING &&
               progress->until_ms - work->snapshot->now_ms > MU_DRILL_LIFETIME_MS / 4) {
        /* Their replacement might be on its way, so the release must recognize both sets. */
        return MU_DRILL_STEP_STORE;
    }
    progress->until_ms = until_ms > progress->until_ms ? until_ms : progress->until_ms + 1000;
    return MU_DRILL_STEP_STORE;
}

/* A failover that has failed is still followed by the failback. */
static enum mu_drill_step
stage_finish(const struct stepping *work, struct mu_drill_outcome outcome)
{
    struct mu_drill_record *drill = work->drill;
    struct mu_drill_progress *progress = work->progress;
    const enum mu_drill_stage stage = progress->stage;
    const bool may_return = stage == MU_DRILL_LEAVING && !progress->is_aborted &&
                            !work->has_removal && !work->input->is_expired &&
                            outcome.wait != MU_DRILL_WAIT_FENCING;

    drill->services = mu_arena_copy(work->arena, drill->services,
                                    drill->services_count * sizeof(*drill->services));
    for (uint32_t i = 0; i < drill->services_count; i++) {
        struct mu_drill_service *service = &drill->services[i];

        service->had_score |= stage == MU_DRILL_PLANNED && service->is_promoted &&
                              has_home_promotion_score(work, service);
        service->away = stage == MU_DRILL_LEAVING ? work->nodes[i] : service->away;
        service->is_returning =
            !service->has_copies && !mu_drill_step_is_on_home_nodes(service, work->nodes[i]);
    }
    outcome.ended_ms = work->snapshot->now_ms;
    outcome.was_idle = work->input->is_idle;
    progress->outcomes[stage] = outcome;
    progress->stage =
        outcome.cause == MU_DRILL_CAUSE_COMPLETED || may_return || stage == MU_DRILL_RELEASING
            ? stage + 1
            : MU_DRILL_RELEASING;
    progress->since_ms = outcome.ended_ms;
    progress->down_ms = 0;
    return overrides_renew(work);
}

/* Records the facts that a later snapshot might not show. Returns whether there are new ones. */
static bool
progress_record(const struct stepping *work)
{
    struct mu_drill_progress *progress = work->progress;
    const struct mu_drill_progress old = *progress;

    progress->is_fenced |= work->input->is_fenced;
    progress->has_failure |= op_history_summarize(work, NULL).failure > progress->call_id;
    if (!work->down) {
        progress->down_ms = 0;
    } else if (progress->down_ms == 0 && work->input->is_idle) {
        progress->down_ms = work->snapshot->now_ms;
    }
    /* A clock that is set back must not postpone the timeouts by as much. */
    if (progress->since_ms > work->snapshot->now_ms) {
        progress->since_ms = work->snapshot->now_ms;
    }
    if (progress->down_ms > work->snapshot->now_ms) {
        progress->down_ms = work->snapshot->now_ms;
    }
    return progress->is_fenced != old.is_fenced || progress->has_failure != old.has_failure ||
           progress->down_ms != old.down_ms || progress->since_ms != old.since_ms;
}

/* A hold time or a copy must leave half of the timeout to the waits that interrupt or follow it. */
static bool
needs_new_timeout(const struct stepping *work, enum mu_drill_wait wait)
{
    const int64_t used_ms = work->snapshot->now_ms - work->progress->since_ms;

    return (wait == MU_DRILL_WAIT_HOLD || awaits_copy(work)) &&
           used_ms >= work->drill->timeout_ms / 2 && used_ms >= STORE_GAP_MS_MIN;
}

static enum mu_drill_step
stage_advance(const struct stepping *work)
{
    struct mu_drill_progress *progress = work->progress;
    const unsigned found = overrides_find(work, NULL);
    struct mu_drill_outcome outcome = {.cause = interruption_find(work)};
    const bool needs_standby = work->drill->method == MU_DRILL_FENCE &&
                               progress->stage == MU_DRILL_LEAVING && work->input->is_fenced &&
                               !progress->is_fenced;

    if (progress_record(work) && !work->input->is_refused) {
        return needs_standby ? overrides_renew(work) : MU_DRILL_STEP_STORE;
    }
    if (outcome.cause != MU_DRILL_CAUSE_NONE) {
        return stage_finish(work, outcome);
    }
    if (!progress->is_applied) {
        /* The release also removes node entries, which the snapshot does not show. */
        progress->is_applied =
            !(found & FOUND_FORMER) &&
            (progress->stage == MU_DRILL_RELEASING
                 ? work->input->is_edited
                 : (found & FOUND_CURRENT) || !mu_drill_override_is_needed(work->drill));
        return progress->is_applied ? MU_DRILL_STEP_STORE : MU_DRILL_STEP_EDIT;
    }
    if (found & FOUND_FORMER) {
        progress->is_applied = false; /* The request of an earlier stage was delayed. */
        return MU_DRILL_STEP_STORE;
    }
    outcome = stage_outcome_find(work);
    if (progress->stage == MU_DRILL_RELEASING &&
        progress->outcomes[MU_DRILL_RETURNING].cause != MU_DRILL_CAUSE_COMPLETED) {
        outcome = (struct mu_drill_outcome){.cause = MU_DRILL_CAUSE_COMPLETED};
    }
    if (outcome.cause != MU_DRILL_CAUSE_NONE) {
        return stage_finish(work, outcome);
    }
    if (progress->until_ms - work->snapshot->now_ms < MU_DRILL_LIFETIME_MS / 2) {
        return overrides_renew(work);
    }
    if (needs_new_timeout(work, outcome.wait)) {
        progress->since_ms = work->snapshot->now_ms;
        return MU_DRILL_STEP_STORE;
    }
    return MU_DRILL_STEP_WAIT;
}

enum mu_drill_step
mu_drill_step(struct mu_arena *arena, const struct mu_drill_step_input *input,
              struct mu_drill_record *drill)
{
    const struct mu_snapshot *snapshot = input->snapshot;
    struct stepping work = {
        .arena = arena,
        .input = input,
        .snapshot = snapshot,
        .plan = mu_sched_plan(arena, snapshot, MU_SCHED_STATE),
        .drill = drill,
        .progress = &drill->progress,
        .overrides = mu_override_list(arena, snapshot->config),
        .nodes = mu_arena_new(arena, struct mu_drill_nodes, drill->services_count + 1),
        .origin = mu_status_find_node(snapshot->status, drill->origin)};

    work.replicas = mu_replication_list(arena, snapshot, work.plan);
    work.has_removal = work.origin == MU_CONFIG_NONE;
    for (uint32_t i = 0; i < drill->services_count; i++) {
        const struct mu_drill_service *service = &drill->services[i];

        work.nodes[i] =
            mu_drill_step_list_service_nodes(arena, snapshot, work.plan, service, false);
        work.has_removal |=
            mu_config_find_primitive(snapshot->config, service->id) == MU_CONFIG_NONE;
        /* A service can be down because it waits for a promotion, which has the longer grace. */
        if ((work.nodes[i].count == 0 ||
             (drill->progress.stage != MU_DRILL_AWAY && awaits_replication(&work, service))) &&
            (!work.down || service->is_promoted) &&
            (!service->is_stopping || drill->progress.stage > MU_DRILL_AWAY)) {
            work.down = service;
        }
    }
    if (drill->progress.stage == MU_DRILL_PLANNED) {
        drill->progress.call_id = op_history_summarize(&work, NULL).any;
        drill->progress.members_count = members_count(&work);
        /* After a fencing, only the failback is left. */
        drill->progress.tolerance = drill->method == MU_DRILL_FENCE ? 0 : tolerance_measure(&work);
    }
    if (input->is_expired) {
        return drill->progress.stage < MU_DRILL_RELEASING
                   ? stage_finish(&work, (struct mu_drill_outcome){.cause = MU_DRILL_CAUSE_TIMEOUT})
                   : overrides_renew(&work);
    }
    if (drill->progress.stage == MU_DRILL_PLANNED) {
        return stage_finish(&work, (struct mu_drill_outcome){.cause = MU_DRILL_CAUSE_COMPLETED});
    }
    return drill->progress.stage == MU_DRILL_DONE ? MU_DRILL_STEP_WAIT : stage_advance(&work);
}

int64_t
mu_drill_step_duration_ms(const struct mu_drill_record *drill)
{
    return drill->timeout_ms < INT32_MAX - MU_DRILL_LIFETIME_MS
               ? drill->timeout_ms + MU_DRILL_LIFETIME_MS
               : INT32_MAX;
}
