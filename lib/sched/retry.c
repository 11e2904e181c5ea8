/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/retry.h"

#include "base/value.h"
#include "model/address_link.h"
#include "model/failcount.h"
#include "model/failure_mark.h"
#include "model/health_check.h"
#include "model/lookup.h"
#include "sched/action.h"
#include "sched/bundle.h"
#include "sched/change.h"
#include "sched/failure.h"
#include "sched/history.h"
#include "sched/instance.h"
#include "sched/node_state.h"
#include "sched/order.h"
#include "sched/score.h"
#include "sched/stale.h"

enum {
    CLOCK_SLACK_MS = 60000,
    CHEAP_RETRIES = 30, /* So many share one delay, which stays a small part of the outage. */
    START_BURST = 5,    /* Restarts within one back-off, like systemd's default StartLimitBurst. */
};

struct part {
    struct mu_sched_resource *resource;
};

/* A primitive, a group or a clone. Its parts are retried together, as they need the same node. */
struct service {
    struct mu_sched *sched;
    struct mu_sched_resource *top;
    MU_VEC(struct part) parts; /* One instance for each history id. */
    MU_VEC(struct part) down;
    const struct mu_sched_resource *source; /* A running instance with the newest data, or null. */
};

/* What the failures of a part on one node amount to. */
struct ban {
    int64_t due_ms; /* 0: there is no ban. INT64_MAX: it needs a cleanup. */
    bool is_global;
};

static bool
lacks_link(const struct mu_sched *sched, const struct mu_sched_resource *resource, uint32_t node)
{
    return mu_address_link_classify(sched->config, resource->config) == MU_ADDRESS_FOLLOWING &&
           mu_address_link_is_lost(
               mu_address_link_get(sched->snapshot, resource->config, node).state);
}

/* An address that has to stay on a lost link serves no client either. */
static bool
is_down(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    return resource->kind == MU_RESOURCE_PRIMITIVE && resource->config != MU_STATE_NONE &&
           resource->is_managed && !resource->is_removed && !resource->is_target_stopped &&
           !resource->traits->is_start_blocked && !resource->is_connection &&
           resource->lock_node == MU_STATE_NONE &&
           (resource->assigned == MU_STATE_NONE ? resource->running_on.count == 0
                                                : lacks_link(sched, resource, resource->assigned));
}

static const struct mu_sched_resource *
promotable_find(const struct mu_sched_resource *part)
{
    while (part && !(part->kind == MU_RESOURCE_CLONE && part->traits->is_promotable)) {
        part = part->parent;
    }
    return part;
}

/* An agent with several primaries, such as galera, promotes none until all instances run. */
static bool
is_source(const struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    const struct mu_sched_resource *clone = promotable_find(resource);

    return clone && resource->kind == MU_RESOURCE_PRIMITIVE && !resource->is_failed &&
           resource->assigned != MU_STATE_NONE && mu_state_runs_on(resource, resource->assigned) &&
           resource->role == resource->next_role &&
           (resource->role == MU_ROLE_PROMOTED ||
            (clone->traits->promoted_max > 1 &&
             mu_stale_find_series(sched, resource, resource->assigned).was_primary));
}

/* Returns whether a user has stopped 'resource', and so the rest of its group. */
static bool /* NOLINTNEXTLINE(misc-no-recursion): resources nest three deep. */
parts_collect(struct service *service, struct mu_sched_resource *resource)
{
    for (uint32_t i = 0; i < resource->children_count; i++) {
        if (parts_collect(service, resource->children[i]) && resource->kind == MU_RESOURCE_GROUP) {
            break;
        }
    }
    if (is_source(service->sched, resource)) {
        service->source = resource;
    }
    if (is_down(service->sched, resource)) {
        mu_vec_add(service->sched->arena, &service->down)->resource = resource;
    }
    if (resource->kind == MU_RESOURCE_PRIMITIVE && resource->config != MU_STATE_NONE &&
        !MU_ANY(part, service->parts.items, service->parts.count,
                mu_text_equal(part->resource->name, resource->name))) {
        mu_vec_add(service->sched->arena, &service->parts)->resource = resource;
    }
    return resource->is_target_stopped;
}

/* Returns whether a part of 'resource' has the 'role' on 'node' after the plan. NONE: on any. */
static bool /* NOLINTNEXTLINE(misc-no-recursion): resources nest three deep. */
is_placed(const struct mu_sched_resource *resource, uint32_t node, enum mu_role role)
{
    for (uint32_t i = 0; i < resource->children_count; i++) {
        if (is_placed(resource->children[i], node, role)) {
            return true;
        }
    }
    return resource->kind == MU_RESOURCE_PRIMITIVE && resource->assigned != MU_STATE_NONE &&
           (node == MU_STATE_NONE || resource->assigned == node) &&
           (role != MU_ROLE_PROMOTED || resource->next_role == role);
}

/* Sums the location constraints, except for those of the role 'omitted'. */
static int32_t
constraints_sum(const struct mu_sched_resource *resource, uint32_t node, enum mu_role omitted)
{
    int32_t sum = 0;

    do {
        for (size_t i = 0; i < resource->locations.count; i++) {
            const struct mu_location *one = resource->locations.items[i];

            if (one->scores[node] != MU_SCORE_ABSENT && one->role != omitted &&
                one->role != MU_ROLE_STOPPED) {
                sum = mu_score_add(sum, one->scores[node]);
            }
        }
        resource = resource->parent;
    } while (resource);
    return sum;
}

static int32_t
location_score(const struct mu_sched_resource *resource, uint32_t node)
{
    return constraints_sum(resource, node, MU_ROLE_PROMOTED);
}

/* What speaks for a promotion on 'node' before the agent has looked at the data there. */
static int32_t
promotion_score(struct mu_sched *sched, const struct mu_sched_resource *part, uint32_t node)
{
    return mu_score_add(constraints_sum(part, node, MU_ROLE_UNPROMOTED),
                        mu_stale_get_agent_score(sched, part, node));
}

/* Returns whether mu_stale_bars_promotion() will apply after a retry of 'part' on 'node'. That
 * needs a mark, and the retry can delete the old score only if it is transient. */
static bool
will_bar_promotion(const struct service *service, const struct mu_sched_resource *part,
                   uint32_t node)
{
    struct mu_sched *sched = service->sched;
    const struct mu_sched_resource *source = service->source;

    return source->role == MU_ROLE_PROMOTED && mu_stale_find_series(sched, part, node).count > 0 &&
           (mu_stale_get_agent_score(sched, source, node) <= 0 ||
            mu_stale_get_agent_score(sched, source, node) <
                mu_stale_get_agent_score(sched, source, source->assigned) ||
            mu_lookup_transient(sched->nodes[node].status,
                                mu_stale_make_score_name(sched, source)));
}

static bool
may_have_newer_data(const struct service *service, const struct mu_sched_node *host)
{
    const struct mu_sched_resource *bundle = service->top->parent;

    return !host->is_guest &&
           (!mu_state_is_well(host) ||
            MU_ANY(container, bundle->children, bundle->children_count,
                   mu_stale_find_series(service->sched, *container, host->index).count > 0));
}

/* The data of a promotable bundle stays on the hosts. After an adoption, none is known as the
 * primary. */
static bool
is_stale_host(const struct service *service, uint32_t node)
{
    const struct mu_sched_resource *bundle = service->top->parent;
    const struct mu_sched_resource *clone = bundle ? promotable_find(bundle->contents) : NULL;

    return clone && clone->traits->promoted_max == 1 &&
           !is_placed(clone, MU_STATE_NONE, MU_ROLE_PROMOTED) &&
           !MU_ANY(container, bundle->children, bundle->children_count,
                   mu_stale_find_series(service->sched, *container, node).was_primary) &&
           MU_ANY(other, service->sched->nodes, service->sched->nodes_count,
                  other->index != node && may_have_newer_data(service, other));
}

/* A banned replica has missed writes, which its promotion would discard. */
static bool
risks_data(const struct service *service, const struct mu_sched_resource *part, uint32_t node)
{
    const struct mu_sched_resource *source = service->source;

    if (mu_failure_retries_any_replica(service->sched->config, part->config,
                                       service->sched->now_ms)) {
        return false;
    }
    if (source) {
        return !will_bar_promotion(service, part, node) &&
               promotion_score(service->sched, source, node) >
                   promotion_score(service->sched, source, source->assigned);
    }
    return is_stale_host(service, node) ||
           is_placed(service->top, MU_STATE_NONE, MU_ROLE_PROMOTED) ||
           (promotable_find(part) && !mu_stale_find_series(service->sched, part, node).was_primary);
}

/* Returns whether each retry on 'node' would move a service that works. */
static bool
moves_other_service(const struct service *service, uint32_t node)
{
    for (size_t i = 0; i < service->sched->colocations.count; i++) {
        const struct mu_colocation *one = service->sched->colocations.items[i];
        const bool is_dependent = mu_state_top(one->dependent) == service->top;

        if (!one->is_explicit || is_dependent == (mu_state_top(one->primary) == service->top) ||
            !mu_state_is_infinite(one->score) ||
            (one->attribute && !mu_text_equal(one->attribute, "#uname"))) {
            continue;
        }
        if (is_dependent && one->dependent_role != MU_ROLE_PROMOTED &&
            is_placed(one->primary, MU_STATE_NONE, one->primary_role) &&
            is_placed(one->primary, node, one->primary_role) != (one->score > 0)) {
            return true;
        }
        if (!is_dependent && one->score > 0 && !mu_state_clone_of(one->dependent) &&
            is_placed(one->dependent, MU_STATE_NONE, MU_ROLE_UNKNOWN) &&
            !is_placed(one->dependent, node, MU_ROLE_UNKNOWN) &&
            location_score(one->dependent, node) > one->dependent->stickiness) {
            return true;
        }
    }
    return false;
}

/* A ban that is lifted in vain would let the service move back later. */
static bool
is_usable(const struct service *service, uint32_t node)
{
    return mu_node_state_is_available(&service->sched->nodes[node]) &&
           location_score(service->down.items[0].resource, node) >= 0 &&
           location_score(service->parts.items[0].resource, node) > -MU_SCORE_INFINITY &&
           MU_ANY(one, service->down.items, service->down.count,
                  one->resource->assigned == MU_STATE_NONE ||
                      !lacks_link(service->sched, one->resource, node)) &&
           !moves_other_service(service, node);
}

static bool
is_hard(const struct mu_status_op *failure)
{
    return failure->rc >= MU_RC_INVALID_PARAM && failure->rc <= MU_RC_NOT_CONFIGURED;
}

static bool
has_found_no_software(const struct mu_status_op *op)
{
    return op->task == MU_OP_TASK_MONITOR && op->key.interval_ms == 0 &&
           (op->rc == MU_RC_NOT_INSTALLED || op->rc == MU_RC_INVALID_PARAM);
}

/* The result of a probe that has found no software stays in the history after a clearing. */
static const struct mu_status_op *
failure_find(const struct mu_sched *sched, const struct mu_sched_resource *part, uint32_t node)
{
    const struct mu_status_resource *history =
        mu_history_find(sched->nodes[node].status, part->name);

    return history ? MU_FIND(op, history->ops, history->ops_count,
                             op->is_failure || has_found_no_software(op))
                   : NULL;
}

static bool
needs_cleanup(struct mu_sched *sched, const struct mu_sched_resource *part, uint32_t node,
              const struct mu_status_op *failure)
{
    const char *stops = mu_failcount_name(sched->arena, &(struct mu_op){part->name, "stop", 0});

    return !part->is_managed || mu_lookup_transient(sched->nodes[node].status, stops) ||
           (failure && (failure->task == MU_OP_TASK_STOP ||
                        mu_failure_choose_recovery(sched, part, node, failure) > MU_ANSWER_BAN));
}

/* Returns whether a retry on 'node' can disturb more than the addresses of the service. */
static bool
is_disruptive(const struct service *service, uint32_t node)
{
    return service->top->parent || service->top->traits->is_promotable ||
           (service->top->kind == MU_RESOURCE_GROUP &&
            MU_ANY(one, service->parts.items, service->parts.count,
                   one->resource->assigned != MU_STATE_NONE && one->resource->assigned != node &&
                       mu_address_link_classify(service->sched->config, one->resource->config) !=
                           MU_ADDRESS_FOLLOWING));
}

/* One machine would restart a service that has crashed, and start it as soon as its configuration
 * is repaired. Only an attempt shows the repair, so attempts that fail quickly stay frequent. */
static int64_t
delay_choose_ms(const struct mu_status_op *failure, const struct mu_failure_mark *mark,
                int64_t backoff_ms)
{
    const bool is_crash = failure->key.interval_ms > 0 && failure->rc == MU_RC_NOT_RUNNING;
    const bool is_refusal = (failure->task == MU_OP_TASK_START || is_hard(failure)) &&
                            failure->rc != MU_RC_HEALTH_CHECK &&
                            failure->status != MU_OP_STATUS_TIMEOUT;

    if (is_crash && mark->started_ms > 0 &&
        mark->last_ms - mark->started_ms > backoff_ms / START_BURST) {
        return 0;
    }
    return mu_failure_delay_ms(backoff_ms, is_crash || is_refusal ? mark->retries / CHEAP_RETRIES
                                                                  : mark->retries);
}

static struct ban
ban_find(const struct service *service, struct mu_sched_resource *part, uint32_t node)
{
    struct mu_sched *sched = service->sched;
    const struct mu_status_op *failure = failure_find(sched, part, node);
    struct ban ban = {.due_ms = INT64_MAX};
    const struct mu_failure_mark mark = mu_stale_find_series(sched, part, node);
    int64_t backoff_ms;
    int64_t last_ms;

    ban.is_global =
        failure && (failure->rc == MU_RC_NOT_CONFIGURED ||
                    mu_failure_choose_recovery(sched, part, node, failure) == MU_ANSWER_STOP);
    if (mu_failure_is_ignored(sched, part, node) ||
        (!ban.is_global && !(failure && is_hard(failure)) &&
         !mu_failure_is_at_threshold(sched, part, node))) {
        return (struct ban){0};
    }
    backoff_ms = mu_failure_backoff_ms(sched->config, part->config, sched->now_ms);
    if (backoff_ms == 0 || needs_cleanup(sched, part, node, failure) ||
        risks_data(service, part, node)) {
        return ban;
    }
    (void)mu_failure_count(sched, part, node, false, &last_ms);
    if (last_ms - CLOCK_SLACK_MS > sched->now_ms) {
        ban.due_ms = sched->now_ms; /* The clock was set back. */
        return ban;
    }
    last_ms = failure && failure->last_change_ms > last_ms ? failure->last_change_ms : last_ms;
    /* A fail count without a time was set by hand. */
    if (last_ms > 0 || part->launched.count > 0) {
        const int64_t delay_ms = failure && !is_disruptive(service, node)
                                     ? delay_choose_ms(failure, &mark, backoff_ms)
                                     : mu_failure_delay_ms(backoff_ms, mark.retries);

        ban.due_ms = mu_instant_after((struct mu_instant){last_ms}, delay_ms).ms;
        /* The clock of the node that has reported the failure can be ahead. */
        ban.due_ms = delay_ms == 0 && ban.due_ms > sched->now_ms ? sched->now_ms : ban.due_ms;
    }
    return ban;
}

/* Returns whether a part of 'resource' has yet to be stopped after a failure. */
static bool /* NOLINTNEXTLINE(misc-no-recursion): resources nest three deep. */
is_recovering(const struct mu_sched_resource *resource)
{
    return (resource->running_on.count > 0 && resource->is_failed && resource->is_managed) ||
           MU_ANY(child, resource->children, resource->children_count, is_recovering(*child));
}

/* A member that is not critical does not move its group. */
static struct ban
bans_merge(const struct service *service, uint32_t node)
{
    struct ban all = {0};

    for (size_t i = 0; i < service->parts.count; i++) {
        const struct ban one = ban_find(service, service->parts.items[i].resource, node);

        all.due_ms = one.due_ms > all.due_ms ? one.due_ms : all.due_ms;
        all.is_global |= one.is_global;
    }
    if (!all.is_global && service->top->kind == MU_RESOURCE_GROUP &&
        !service->down.items[0].resource->traits->is_critical &&
        is_placed(service->top, MU_STATE_NONE, MU_ROLE_UNKNOWN) &&
        !is_placed(service->top, node, MU_ROLE_UNKNOWN)) {
        all.due_ms = 0;
    }
    return all;
}

const struct mu_status_op *
mu_retry_find_ban(struct mu_sched *sched, struct mu_sched_resource *part, uint32_t node)
{
    const struct service service = {.sched = sched, .top = mu_state_top(part)};
    const struct ban ban = ban_find(&service, part, node);

    return ban.due_ms > 0 && ban.due_ms != INT64_MAX && location_score(part, node) >= 0
               ? failure_find(sched, part, node)
               : NULL;
}

static void
failures_clear(struct mu_sched *sched, struct mu_sched_resource *part, uint32_t node)
{
    const struct mu_status_op *failure = failure_find(sched, part, node);

    if (failure && has_found_no_software(failure)) {
        mu_explain_set_cause(sched, mu_action_get(sched, part, mu_key(MU_VERB_DELETE), node, true),
                             "its software might be installed by now (failure-backoff)");
    }
    mu_explain_set_cause(sched, mu_change_schedule_failcount_clear(sched, part, node),
                         "it has no other node, and is retried (failure-backoff)");
    for (size_t i = 0; i < part->launched.count; i++) {
        if (mu_failure_count(sched, part->launched.items[i], node, false, NULL) > 0) {
            mu_explain_set_cause(
                sched, mu_change_schedule_failcount_clear(sched, part->launched.items[i], node),
                "its container is retried (failure-backoff)");
        }
    }
}

static void
node_retry(const struct service *service, uint32_t node)
{
    for (size_t i = 0; i < service->parts.count; i++) {
        if (ban_find(service, service->parts.items[i].resource, node).due_ms > 0) {
            failures_clear(service->sched, service->parts.items[i].resource, node);
        }
    }
}

/* After a cold start, any node might have been the primary. They are retried together, because one
 * that starts alone is promoted whatever its data. */
static bool
is_possible_primary(const struct service *service, uint32_t node)
{
    return !service->source && mu_state_is_well(&service->sched->nodes[node]) &&
           MU_ANY(part, service->parts.items, service->parts.count,
                  promotable_find(part->resource) &&
                      mu_stale_find_series(service->sched, part->resource, node).was_primary) &&
           is_usable(service, node) && bans_merge(service, node).due_ms != INT64_MAX;
}

/* A ban from all nodes goes first, because no other retry can succeed beside it. */
static void
service_retry(const struct service *service)
{
    struct mu_sched *sched = service->sched;
    struct ban best = {.due_ms = INT64_MAX};
    uint32_t chosen = MU_STATE_NONE;

    for (uint32_t node = 0; node < sched->nodes_count; node++) {
        const struct ban ban =
            mu_state_is_well(&sched->nodes[node]) ? bans_merge(service, node) : (struct ban){0};

        if (ban.is_global ? !best.is_global || ban.due_ms > best.due_ms
                          : ban.due_ms > 0 && !best.is_global && ban.due_ms < best.due_ms &&
                                is_usable(service, node)) {
            best = ban;
            chosen = node;
        }
    }
    if (best.due_ms == INT64_MAX) {
        return;
    }
    for (size_t i = 0; i < service->down.count; i++) {
        service->down.items[i].resource->retry_ms = best.due_ms;
        service->down.items[i].resource->retry_node = chosen;
    }
    if (sched->now_ms < best.due_ms) {
        sched->next_change = mu_instant_min(sched->next_change, (struct mu_instant){best.due_ms});
        return;
    }
    for (uint32_t node = 0; !(sched->flags & MU_SCHED_AHEAD) && node < sched->nodes_count; node++) {
        if (node == chosen || is_possible_primary(service, node)) {
            node_retry(service, node);
        }
    }
}

void
mu_retry_run(struct mu_sched *sched)
{
    const struct mu_sched_resource *previous = NULL;

    for (size_t i = 0; !sched->options->stop_all_resources && i < sched->resources.count; i++) {
        struct mu_sched_resource *one = sched->resources.items[i];
        struct service service = {.sched = sched, .top = mu_state_top(one)};

        if (!is_down(sched, one) || service.top == previous ||
            (!sched->is_quorate && sched->quorum_policy != MU_QUORUM_IGNORE &&
             one->traits->requires != MU_REQUIRES_NOTHING && !one->traits->is_stateless) ||
            mu_failure_backoff_ms(sched->config, one->config, sched->now_ms) == 0) {
            continue;
        }
        previous = service.top;
        (void)parts_collect(&service, service.top);
        if (service.down.count > 0 && service.parts.count > 0 && !is_recovering(service.top)) {
            service_retry(&service);
        }
    }
}
