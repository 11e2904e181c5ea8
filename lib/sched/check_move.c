/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/check_move.h"

#include "base/array.h"
#include "model/address_link.h"
#include "model/health_check.h"
#include "sched/history.h"
#include "sched/score.h"
#include "sched/stale.h"

/* These outweigh any usual stickiness, and stay finite in the sum of a group. */
enum { FAILED_BEFORE_SCORE = 20000, NEVER_FAILED_SCORE = 2 * FAILED_BEFORE_SCORE };

/* Returns the failed check that speaks against 'node', or null. */
static const struct mu_status_op *
objection_find(struct mu_sched *sched, const struct mu_sched_resource *resource, uint32_t node)
{
    const struct mu_status_resource *history =
        mu_history_find(sched->nodes[node].status, resource->name);

    if (!history || (mu_state_runs_on(resource, node) && !resource->is_failed) ||
        mu_stale_find_series(sched, resource, node).is_here) {
        return NULL;
    }
    return MU_FIND(op, history->ops, history->ops_count,
                   op->is_failure && op->rc == MU_RC_HEALTH_CHECK && op->key.interval_ms > 0 &&
                       op->status == MU_OP_STATUS_DONE);
}

/* A restart in place is the smaller remedy if a move would take a database or the like along. */
static bool
follows_other_service(const struct mu_sched *sched, const struct mu_sched_resource *top)
{
    return MU_ANY(
        one, sched->colocations.items, sched->colocations.count,
        (*one)->is_explicit && mu_state_top((*one)->dependent) == top &&
            ((*one)->primary->config == MU_STATE_NONE ||
             mu_address_link_classify(sched->config, (*one)->primary->config) == MU_ADDRESS_NONE));
}

static bool
is_allowed(const struct mu_sched_resource *top, uint32_t node)
{
    return top->scores[node] >= 0 &&
           MU_ALL(member, top->children, top->children_count, (*member)->scores[node] >= 0);
}

/* The node with the oldest failure is next, so that two nodes do not take turns beside a third. */
static int32_t
failure_score(struct mu_sched *sched, const struct mu_sched_resource *resource,
              const struct mu_status_op *failure)
{
    int32_t rank = 1;

    for (uint32_t node = 0; node < sched->nodes_count; node++) {
        const struct mu_status_op *other = objection_find(sched, resource, node);

        rank += other && other->last_change_ms < failure->last_change_ms;
    }
    return FAILED_BEFORE_SCORE / rank;
}

static void
others_prefer(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    const struct mu_sched_resource *top = mu_state_top(resource);
    struct mu_plan_reason reason = {.kind = MU_REASON_FAILED};

    for (uint32_t node = 0; !reason.op && node < sched->nodes_count; node++) {
        reason.op = objection_find(sched, resource, node);
        reason.other_node = node;
    }
    if (!reason.op || follows_other_service(sched, top) ||
        mu_failure_backoff_ms(sched->config, resource->config, sched->now_ms) == 0) {
        return;
    }
    for (uint32_t node = 0; node < sched->nodes_count; node++) {
        const struct mu_failure_mark mark = mu_stale_find_series(sched, resource, node);
        const struct mu_status_op *objection = objection_find(sched, resource, node);

        if (!is_allowed(top, node)) {
            continue;
        }
        if (!objection) {
            mu_score_give(sched, resource, node, NEVER_FAILED_SCORE, &reason);
        } else if (mark.count == 0 || mark.phase != MU_SERIES_FAILED) {
            mu_score_give(sched, resource, node, failure_score(sched, resource, objection),
                          &reason);
        }
    }
}

void
mu_check_move_apply(struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->resources.count; i++) {
        struct mu_sched_resource *one = sched->resources.items[i];

        if (one->kind == MU_RESOURCE_PRIMITIVE && one->config != MU_STATE_NONE && one->is_managed &&
            one->traits->migration_threshold > 0 &&
            one->traits->migration_threshold < MU_SCORE_INFINITY && !mu_state_clone_of(one) &&
            mu_health_check_is_set(&sched->config->resources[one->config])) {
            others_prefer(sched, one);
        }
    }
}
