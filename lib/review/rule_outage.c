/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules against an outage that the user does not expect: whoever displaces a primary or an
 * address expects another node to take over.
 *
 * Invariant: neither an explicit stop or demotion nor an existing outage causes a finding. */

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "explain/annotate.h"
#include "review/rule.h"
#include "sched/replication.h"
#include "sched/sched.h"
#include "whatif/forecast.h"
#include "whatif/link_loss.h"

enum { REASONS_COUNT_MAX = 3 };

/* Returns whether the instance or a parent is intentionally stopped or unpromoted. */
static bool
is_unpromoted_on_purpose(const struct mu_plan *plan, uint32_t instance)
{
    for (; instance != MU_PLAN_NONE; instance = plan->instances[instance].parent) {
        const struct mu_plan_instance *one = &plan->instances[instance];

        if (one->is_disabled || one->choice == MU_CHOICE_STOP_ALL) {
            return true;
        }
        for (uint32_t i = one->reason_first; i != MU_PLAN_NONE; i = plan->reasons[i].next) {
            if (plan->reasons[i].kind == MU_REASON_STOPPED) {
                return true;
            }
        }
    }
    return false;
}

/* Returns why the nodes other than 'node' do not take over, or null. */
static const char *
reasons_describe(const struct mu_forecast *then, const char *clone, const char *node)
{
    const struct mu_status *status = then->snapshot->status;
    struct mu_text_buffer text;
    unsigned count = 0;

    mu_text_buffer_init(&text, then->arena);
    for (uint32_t i = 0; i < status->nodes_count && count < REASONS_COUNT_MAX; i++) {
        const char *other = status->nodes[i].name;
        const char *why = strcmp(other, node) == 0 ? NULL : mu_forecast_reason(then, clone, other);

        if (why) {
            mu_text_buffer_add(&text, "%s%s: %s", count++ > 0 ? "; " : "", other, why);
        }
    }
    return text.data;
}

/* Returns the clone whose primary is 'place', if no instance succeeds it; or else null. */
static const char *
displaced_clone_find(const struct mu_forecast *then, const struct mu_plan_placement *place)
{
    const struct mu_config *config = then->snapshot->config;
    const char *clone;

    if (place->role != MU_ROLE_PROMOTED || place->primitive == MU_PLAN_NONE ||
        place->node == MU_PLAN_NONE) {
        return NULL;
    }
    clone = config->resources[mu_config_outermost(config, place->primitive)].id;
    return mu_forecast_place(then, clone, true) ? NULL : clone;
}

void
mu_rule_check_no_primary(struct mu_review *review)
{
    struct mu_arena *arena = review->arena;
    struct mu_forecast then = {arena, review->outcome->after, mu_outcome_get_plan(review->outcome),
                               true};
    struct mu_forecast now = {arena, review->outcome->before, NULL, true};
    const char *reported = NULL;

    if (!MU_ANY(place, then.plan->before, then.plan->before_count,
                displaced_clone_find(&then, place))) {
        return;
    }
    then.plan = mu_annotate_plan(arena, then.snapshot, MU_SCHED_AHEAD);
    now.plan = mu_rule_get_former_plan(review);
    for (uint32_t i = 0; i < then.plan->before_count; i++) {
        const char *clone = displaced_clone_find(&then, &then.plan->before[i]);
        struct mu_diagnostic *finding;
        const char *node;

        if (!clone || mu_text_equal_or_null(clone, reported) ||
            !mu_forecast_place(&now, clone, true) ||
            is_unpromoted_on_purpose(then.plan, then.plan->before[i].index)) {
            continue;
        }
        reported = clone;
        node = mu_forecast_place(&then, clone, false);
        finding = mu_rule_report(
            review, clone,
            mu_text_make(
                arena,
                "resource \"%s\" is promoted on %s, and no other node can be promoted in its place",
                clone, node));
        finding->detail = reasons_describe(&then, clone, node);
        finding->remedies.advice = mu_text_make(arena, "run \"muster why %s\"", clone);
    }
}

/* Returns whether the plan leaves the primitive 'id' a primary with too few current standbys. */
static bool
would_block(struct mu_arena *arena, const struct mu_snapshot *snapshot, const struct mu_plan *plan,
            const char *id)
{
    const mu_replications list = mu_replication_list(arena, snapshot, NULL);
    uint32_t required = 0;
    uint32_t standbys = 0;

    for (uint32_t i = 0; i < plan->after_count; i++) {
        const struct mu_plan_placement *place = &plan->after[i];
        const struct mu_replication *one =
            mu_replication_find(&list, place->primitive, place->node);

        if (!one || !mu_text_equal(one->id, id)) {
            continue;
        }
        if (place->role == MU_ROLE_PROMOTED) {
            required = one->required;
        } else if (place->role >= MU_ROLE_STARTED && one->is_current && !one->is_async_only) {
            standbys++;
        }
    }
    return standbys < required;
}

void
mu_rule_check_no_writes(struct mu_review *review)
{
    struct mu_arena *arena = review->arena;
    struct mu_review_outcome *outcome = review->outcome;
    const mu_replications list = mu_replication_list(arena, outcome->before, NULL);

    for (size_t i = 0; i < list.count; i++) {
        const struct mu_replication *one = &list.items[i];

        if (one->is_promoted && one->required > 0 &&
            would_block(arena, outcome->after, mu_outcome_get_plan(outcome), one->id) &&
            !would_block(arena, outcome->before, mu_rule_get_former_plan(review), one->id)) {
            const char *message = mu_text_make(
                arena,
                "resource \"%s\" would accept no writes: too few current standbys would remain",
                one->id);

            mu_rule_report(review, one->id, message)->remedies.advice =
                "bring another standby online";
        } else if (one->is_promoted &&
                   mu_replication_lacks_data(&list, outcome->after, mu_outcome_get_plan(outcome),
                                             one->id) &&
                   !mu_replication_lacks_data(&list, outcome->before,
                                              mu_rule_get_former_plan(review), one->id)) {
            const char *message =
                mu_text_make(arena, "the only current copy of resource \"%s\" would stop", one->id);

            mu_rule_report(review, one->id, message)->remedies.advice =
                "wait until \"muster status\" shows a second current copy";
        }
    }
}

static bool
is_promoted_elsewhere(struct mu_review_outcome *outcome, const struct mu_replication *primary)
{
    const struct mu_plan *plan = mu_outcome_get_plan(outcome);
    const uint32_t primitive = mu_config_find_resource(outcome->after->config, primary->id);

    return MU_ANY(
        place, plan->after, plan->after_count,
        place->primitive == primitive && place->role == MU_ROLE_PROMOTED &&
            place->node != MU_PLAN_NONE &&
            !mu_text_equal(outcome->after->status->nodes[place->node].name, primary->node));
}

void
mu_rule_check_unreplicated(struct mu_review *review)
{
    const mu_replications list = mu_replication_list(review->arena, review->outcome->before, NULL);

    for (size_t i = 0; i < list.count; i++) {
        const struct mu_replication *one = &list.items[i];

        if (one->is_promoted && one->loss && is_promoted_elsewhere(review->outcome, one)) {
            (void)mu_rule_report(
                review, one->id,
                mu_text_make(review->arena, "the switchover of resource \"%s\" leaves behind %s",
                             one->id, mu_text_clean(review->arena, one->loss, MU_TEXT_LINE)));
        }
    }
}

static struct mu_replication_drain
replicas_check(const struct mu_review *review)
{
    return review->obstacle || !review->outcome->after
               ? (struct mu_replication_drain){0}
               : mu_replication_check_drain(review->arena, review->outcome->before,
                                            review->request.node);
}

static const char *
link_loss_find(const struct mu_review *review, enum mu_address_kind kind)
{
    return review->obstacle ? NULL
                            : mu_link_loss_check_drain(review->arena, review->outcome->before,
                                                       review->request.node, kind);
}

static void
drain_outage_report(struct mu_review *review, const char *outage, const char *remedy)
{
    const char *node = review->request.node;
    const char *message = mu_text_make(review->arena, "cannot drain node \"%s\": %s", node, outage);

    mu_rule_report(review, node, message)->remedies.advice = mu_text_make(
        review->arena, "%s, or run \"muster node standby %s\" to accept the outage", remedy, node);
}

void
mu_rule_check_drain_writes(struct mu_review *review)
{
    const struct mu_replication_drain replicas = replicas_check(review);

    if (replicas.harm && !replicas.is_temporary) {
        drain_outage_report(review, replicas.harm, "bring another node online");
    }
}

void
mu_rule_check_drain_wait(struct mu_review *review)
{
    const struct mu_replication_drain replicas = replicas_check(review);

    if (replicas.harm && replicas.is_temporary) {
        (void)mu_rule_report(
            review, review->request.node,
            mu_text_make(review->arena, "%s; the drain would wait for the standby", replicas.harm));
    }
}

void
mu_rule_check_drain_address(struct mu_review *review)
{
    const char *loss = link_loss_find(review, MU_ADDRESS_FOLLOWING);

    if (loss) {
        drain_outage_report(review, loss, "repair the link");
    }
}

/* Release 0.3 drained such an address regardless of its link, so this rule refuses nothing. */
void
mu_rule_check_drain_link(struct mu_review *review)
{
    const char *loss = link_loss_find(review, MU_ADDRESS_REPORTED);

    if (loss) {
        mu_rule_report(review, review->request.node, loss)->remedies.advice = "repair the link";
    }
}
