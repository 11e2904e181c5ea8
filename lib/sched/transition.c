/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/transition.h"

#include "base/text.h"
#include "model/exclusive_unit.h"
#include "model/names.h"
#include "sched/action.h"
#include "sched/bundle.h"
#include "sched/bundle_plan.h"
#include "sched/clone.h"
#include "sched/explain.h"
#include "sched/fence.h"
#include "sched/history.h"
#include "sched/migrate.h"
#include "sched/recurring.h"
#include "sched/remote_order.h"

/* What a primitive's steps depend on. */
struct move {
    uint32_t current; /* Where it is active, or NONE. */
    uint32_t active_count;
    uint32_t clean_count; /* On nodes that are not to be fenced. */
    bool needs_stop;
    bool needs_promote;
    bool is_moving;
    bool may_migrate;
    bool is_migration_aborted;
};

static void
current_find(struct mu_sched *sched, const struct mu_sched_resource *resource,
             struct move *move)
{
    move->current = mu_state_current_node(sched, resource);
    move->active_count = (uint32_t)resource->running_on.count;
    for (size_t i = 0; i < resource->running_on.count; i++) {
        move->clean_count +=
            mu_state_is_well(&sched->nodes[resource->running_on.items[i]]);
    }
}

static bool
is_multiply_active(struct mu_sched *sched, struct mu_sched_resource *resource,
                   struct move *move)
{
    (void)sched;
    if (move->may_migrate && resource->migrate_source != MU_STATE_NONE &&
        resource->migrate_target != MU_STATE_NONE &&
        resource->assigned == resource->migrate_target &&
        move->current == resource->migrate_source) {
        return move->active_count > 2; /* The migration goes on. */
    }
    if (resource->migrate_source != MU_STATE_NONE ||
        resource->migrate_target != MU_STATE_NONE) {
        bool is_elsewhere = move->active_count > 2;

        /* It cannot go on as it was begun. */
        resource->migrate_source = MU_STATE_NONE;
        resource->migrate_target = MU_STATE_NONE;
        move->may_migrate = false;
        move->is_migration_aborted = true;
        if (!is_elsewhere) {
            move->needs_stop = true;
        }
        return is_elsewhere;
    }
    if (resource->traits->requires == MU_REQUIRES_FENCING ||
        resource->traits->requires == MU_REQUIRES_UNFENCING) {
        return move->active_count > 1;
    }
    return move->clean_count > 1;
}

static void
restart_judge(struct mu_sched *sched, struct mu_sched_resource *resource,
              struct move *move)
{
    if (move->is_moving) {
        move->needs_stop = true;
    } else if (resource->is_failed) {
        if (resource->is_demote_on_fail) {
            /* The answer is a demote, and if it shall be, a promote again. */
            move->needs_promote = resource->next_role == MU_ROLE_PROMOTED;
        } else {
            move->needs_stop = true;
        }
    } else if (resource->is_blocked) {
        move->needs_stop = true;
    } else if (resource->role > MU_ROLE_STARTED &&
               move->current != MU_STATE_NONE &&
               resource->assigned != MU_STATE_NONE) {
        struct mu_sched_action *start = mu_action_of(
            sched, resource, MU_VERB_START, resource->assigned, false);

        if (!mu_action_has(start, MU_FLAG_OPTIONAL)) {
            move->needs_stop = true;
        }
    }
}

static enum mu_role
role_toward(enum mu_role from, enum mu_role to)
{
    static const enum mu_role next[5][5] = {
        [MU_ROLE_UNKNOWN] = {MU_ROLE_UNKNOWN, MU_ROLE_STOPPED, MU_ROLE_STOPPED,
                             MU_ROLE_STOPPED, MU_ROLE_STOPPED},
        [MU_ROLE_STOPPED] = {MU_ROLE_STOPPED, MU_ROLE_STOPPED, MU_ROLE_STARTED,
                             MU_ROLE_UNPROMOTED, MU_ROLE_UNPROMOTED},
        [MU_ROLE_STARTED] = {MU_ROLE_STOPPED, MU_ROLE_STOPPED, MU_ROLE_STARTED,
                             MU_ROLE_UNPROMOTED, MU_ROLE_PROMOTED},
        [MU_ROLE_UNPROMOTED] = {MU_ROLE_STOPPED, MU_ROLE_STOPPED,
                                MU_ROLE_STOPPED, MU_ROLE_UNPROMOTED,
                                MU_ROLE_PROMOTED},
        [MU_ROLE_PROMOTED] = {MU_ROLE_STOPPED, MU_ROLE_UNPROMOTED,
                              MU_ROLE_UNPROMOTED, MU_ROLE_UNPROMOTED,
                              MU_ROLE_PROMOTED},
    };

    return next[from][to];
}

enum step {
    STEP_NONE,
    STEP_START,
    STEP_STOP,
    STEP_PROMOTE,
    STEP_DEMOTE,
};

/* What starts where it did not run is stopped elsewhere first. */
static void
stop_follow(struct mu_sched *sched, const struct mu_sched_resource *resource,
            struct mu_sched_action *start)
{
    const struct mu_sched_action *stop = mu_action_find(
        resource, mu_key(MU_VERB_STOP), mu_state_current_node(sched, resource));

    if (stop && !mu_action_has(stop, MU_FLAG_OPTIONAL)) {
        mu_explain_blame_ordering(sched, start, stop, NULL, false);
    }
}

/* Only the unexpected instances are stopped if that is the policy. Where it is
 * to run but does not yet it has to be started. */
static bool
is_expected(const struct mu_sched_resource *resource, uint32_t node)
{
    return resource->is_stop_unexpected && resource->is_restarting &&
           resource->next_role > MU_ROLE_STOPPED && resource->assigned == node &&
           mu_state_runs_on(resource, node);
}

/* A failure can require the stop of the instance that was to stay. Pacemaker then omits the start,
 * and starts the dependents without the resource. */
static bool
is_failed_in_place(const struct mu_sched_resource *resource, uint32_t node)
{
    const struct mu_sched_action *stop = mu_action_find(resource, mu_key(MU_VERB_STOP), node);

    return resource->is_failed && stop && !mu_action_has(stop, MU_FLAG_OPTIONAL);
}

static void
start_on(struct mu_sched *sched, struct mu_sched_resource *resource,
         uint32_t node, bool is_required)
{
    struct mu_sched_action *start =
        mu_action_of(sched, resource, MU_VERB_START, node, false);

    mu_fence_unfence_before(sched, resource, node, start,
                            MU_ORDER_FIRST_IMPLIES_THEN);
    if (mu_action_has(start, MU_FLAG_RUNNABLE) && is_required &&
        resource->is_managed) {
        mu_action_require(start);
        if (resource->running_on.count == 0) {
            mu_explain_blame_placement(sched, start);
        } else {
            stop_follow(sched, resource, start);
            mu_explain_blame_placement(sched, start);
        }
    }
    if (is_expected(resource, node) && !is_failed_in_place(resource, node)) {
        start->flags |= MU_FLAG_PSEUDO;
    }
}

/* Describes the last failure of 'resource' for display. */
static const char *
failure_text(struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    return mu_names_failure(sched->arena, resource->failed_op);
}

static const char *
stop_cause(struct mu_sched *sched, const struct mu_sched_resource *resource,
           uint32_t node)
{
    const struct mu_sched_node *where = &sched->nodes[node];

    if (!sched->annotator) {
        return NULL;
    }
    if (resource->is_target_stopped) {
        return "its target-role is Stopped";
    }
    if (resource->is_removed) {
        return resource->config == MU_STATE_NONE
                   ? mu_bundle_removal_cause(sched, resource)
                   : NULL; /* An instance too many: its place tells. */
    }
    if (where->is_standby_on_fail) {
        return mu_text_make(sched->arena,
                            "node %s is in standby because %s "
                            "(on-fail=standby)",
                            where->name, where->standby_cause);
    }
    if (where->has_no_lease) {
        return mu_text_make(sched->arena, "node %s has no lease", where->name);
    }
    if (where->is_standby) {
        return mu_text_make(sched->arena, "node %s is in standby", where->name);
    }
    if (where->is_unclean) {
        return NULL; /* Fencing tells. */
    }
    if (where->is_shutting_down) {
        return mu_text_make(sched->arena, "node %s is shutting down",
                            where->name);
    }
    if ((resource->is_failed || resource->must_restart) && !resource->failed_op &&
        resource->guest_node != MU_STATE_NONE) {
        return mu_text_make(sched->arena, "node %s, which runs in it, must be recovered",
                            sched->nodes[resource->guest_node].name);
    }
    if (resource->is_failed) {
        return failure_text(sched, resource);
    }
    if (resource->is_stop_pending && resource->pending_node == node) {
        return "the result of its stop is unknown";
    }
    if (resource->migrate_target != MU_STATE_NONE) {
        return mu_text_make(sched->arena,
                            "its live migration to %s did not complete",
                            sched->nodes[resource->migrate_target].name);
    }
    return resource->is_multiply_active || resource->running_on.count > 1
               ? "it was active on more than one node"
               : NULL;
}

/* What has to be started anew is stopped for that. */
static void
restart_follow(struct mu_sched *sched, const struct mu_sched_resource *resource,
               struct mu_sched_action *stop)
{
    const struct mu_sched_action *start =
        mu_action_find(resource, mu_key(MU_VERB_START), resource->assigned);

    if (start && !mu_action_has(start, MU_FLAG_OPTIONAL)) {
        mu_explain_blame_ordering(sched, stop, start, NULL, true);
    }
}

/* What is promoted is demoted because it is to be stopped. */
static void
demotes_follow(struct mu_sched *sched, const struct mu_sched_resource *resource,
               const struct mu_sched_action *stop)
{
    struct mu_sched_action *demote =
        mu_action_find(resource, mu_key(MU_VERB_DEMOTE), stop->node);

    if (demote) {
        mu_explain_blame_ordering(sched, demote, stop, NULL, true);
    }
}

static void
stop_all(struct mu_sched *sched, struct mu_sched_resource *resource,
         bool is_required)
{
    for (size_t i = 0; i < resource->running_on.count; i++) {
        uint32_t node = resource->running_on.items[i];
        struct mu_sched_action *stop;

        if (is_expected(resource, node)) {
            /* A failure there has already required the stop. */
            stop = mu_action_find(resource, mu_key(MU_VERB_STOP), node);
            if (stop && resource->is_failed && !mu_action_has(stop, MU_FLAG_OPTIONAL)) {
                mu_explain_set_cause(sched, stop, stop_cause(sched, resource, node));
            }
            continue;
        }
        if (resource->migrate_target != MU_STATE_NONE) {
            if (node == resource->migrate_target &&
                node == resource->assigned) {
                continue; /* The migration goes on to there. */
            }
            is_required = true;
        }
        stop = mu_action_of(sched, resource, MU_VERB_STOP, node, is_required);
        if (!mu_action_has(stop, MU_FLAG_OPTIONAL)) {
            mu_explain_set_cause(sched, stop, stop_cause(sched, resource, node));
            if (resource->assigned != node && !sched->nodes[node].is_unclean) {
                mu_explain_blame_placement(sched, stop);
            }
            if (resource->role == MU_ROLE_PROMOTED && resource->next_role == MU_ROLE_STARTED) {
                mu_explain_set_cause(sched, stop, "it is promoted, but is not promotable");
            }
            restart_follow(sched, resource, stop);
            demotes_follow(sched, resource, stop);
        }
        if (!resource->is_managed) {
            stop->flags &= ~(uint32_t)MU_FLAG_RUNNABLE;
        }
        if (sched->options->remove_after_stop) {
            mu_recurring_delete_history(sched, resource, node, is_required);
        }
    }
}

static void
promote_on(struct mu_sched *sched, struct mu_sched_resource *resource,
           uint32_t node, bool is_required)
{
    struct mu_sched_action *start =
        mu_action_find(resource, mu_key(MU_VERB_START), node);
    struct mu_sched_action *promote;

    if (start && !mu_action_has(start, MU_FLAG_RUNNABLE)) {
        for (promote = mu_action_find(resource, mu_key(MU_VERB_PROMOTE), node);
             promote; promote = mu_action_find_next(promote)) {
            promote->flags &= ~(uint32_t)MU_FLAG_RUNNABLE;
            mu_explain_record_blocker(sched, promote, start, NULL, false);
        }
        return;
    }
    promote = mu_action_of(sched, resource, MU_VERB_PROMOTE, node, is_required);
    if (is_required) {
        mu_explain_blame_placement(sched, promote);
    }
    if (is_expected(resource, node)) {
        promote->flags |= MU_FLAG_PSEUDO;
    }
}

/* A resource has only one role, also if it is a removed clone or is active on several nodes. */
static bool
is_demoted_already(const struct mu_sched *sched, const struct mu_sched_resource *resource,
                   uint32_t node)
{
    const struct mu_status_resource *known =
        (resource->config == MU_STATE_NONE || resource->running_on.count > 1) &&
                !(sched->flags & MU_SCHED_BARE)
            ? mu_history_find(sched->nodes[node].status, resource->name)
            : NULL;
    const struct mu_status_op *last =
        known && known->ops_count > 0 ? &known->ops[known->ops_count - 1] : NULL;

    return last && last->task == MU_OP_TASK_DEMOTE && last->status == MU_OP_STATUS_DONE &&
           last->rc == MU_RC_OK;
}

static void
demote_all(struct mu_sched *sched, struct mu_sched_resource *resource,
           bool is_required)
{
    for (size_t i = 0; i < resource->running_on.count; i++) {
        uint32_t node = resource->running_on.items[i];

        if (!is_expected(resource, node) && !is_demoted_already(sched, resource, node)) {
            struct mu_sched_action *demote = mu_action_of(
                sched, resource, MU_VERB_DEMOTE, node, is_required);

            if (!mu_action_has(demote, MU_FLAG_OPTIONAL) &&
                resource->is_demote_on_fail) {
                mu_explain_set_cause(sched, demote, failure_text(sched, resource));
            } else if (is_required &&
                       resource->next_role == MU_ROLE_UNPROMOTED) {
                mu_explain_blame_placement(sched, demote);
            }
        }
    }
}

static void
step_do(struct mu_sched *sched, struct mu_sched_resource *resource,
        enum step step, const struct move *move, bool is_required)
{
    switch (step) {
    case STEP_NONE:
        break;
    case STEP_START:
        start_on(sched, resource, move->current, is_required);
        break;
    case STEP_STOP:
        stop_all(sched, resource, is_required);
        break;
    case STEP_PROMOTE:
        promote_on(sched, resource, move->current, is_required);
        break;
    case STEP_DEMOTE:
        demote_all(sched, resource, is_required);
        break;
    }
}

static enum step
step_between(enum mu_role from, enum mu_role to)
{
    if (from == to) {
        return STEP_NONE;
    }
    if (from == MU_ROLE_PROMOTED) {
        return STEP_DEMOTE;
    }
    if (to == MU_ROLE_PROMOTED) {
        return STEP_PROMOTE;
    }
    if (to == MU_ROLE_STOPPED || from == MU_ROLE_UNPROMOTED ||
        from == MU_ROLE_UNKNOWN) {
        return STEP_STOP;
    }
    return from == MU_ROLE_STOPPED ? STEP_START : STEP_NONE;
}

/* Down from the role it has, and up to the same role again. */
static void
steps_restart(struct mu_sched *sched, struct mu_sched_resource *resource,
              const struct move *move)
{
    enum mu_role role = resource->role;
    struct move up = *move;

    resource->is_restarting = true;
    while (role != MU_ROLE_STOPPED && role != MU_ROLE_UNKNOWN) {
        enum mu_role next = role_toward(role, MU_ROLE_STOPPED);

        step_do(sched, resource, step_between(role, next), move,
                move->needs_stop);
        role = next;
    }
    if (move->is_migration_aborted && move->current == resource->assigned) {
        MU_ACTION_FOREACH (stop, resource, mu_key(MU_VERB_STOP), move->current) {
            mu_explain_set_cause(sched, stop, "its live migration did not complete");
        }
    }
    up.current = resource->assigned;
    while (resource->role <= resource->next_role && role != resource->role &&
           !resource->is_blocked) {
        enum mu_role next = role_toward(role, resource->role);

        step_do(sched, resource, step_between(role, next), &up,
                move->needs_stop ||
                    (next == MU_ROLE_PROMOTED && move->needs_promote));
        role = next;
    }
    /* The stops elsewhere imply a start. Pacemaker really runs it if the instance is demoted. One
     * that is no longer promotable does need it, because its way to "started" includes a stop. */
    if (resource->role == MU_ROLE_PROMOTED && resource->next_role == MU_ROLE_UNPROMOTED &&
        is_expected(resource, resource->assigned) && !(sched->flags & MU_SCHED_BARE)) {
        start_on(sched, resource, resource->assigned, false);
    }
    resource->is_restarting = false;
}

static void
steps_to_next(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    enum mu_role role = resource->role;
    struct move move = {.current = resource->assigned};

    while (role != resource->next_role) {
        enum mu_role next = role_toward(role, resource->next_role);

        step_do(sched, resource, step_between(role, next), &move, true);
        if (next == role) {
            break;
        }
        role = next;
    }
}

/* Another node can run only a part of a stateless or protected group. The stop of that part
 * must not restart the later members on the node that keeps the group. */
static bool
follows_kept_member(const struct mu_sched *sched, const struct mu_sched_resource *resource,
                    const struct move *move)
{
    const struct mu_sched_resource *group = resource->parent;

    if (!group || group->kind != MU_RESOURCE_GROUP || resource->is_failed ||
        move->current == MU_STATE_NONE || move->current != resource->assigned ||
        !(resource->traits->is_stateless ||
          (resource->traits->multiple_active == MU_MULTIPLE_STOP_UNEXPECTED &&
           resource->config != MU_CONFIG_NONE &&
           mu_exclusive_unit_applies(sched->config, resource->config, sched->now_ms)))) {
        return false;
    }
    for (uint32_t i = 1; i < group->children_count; i++) {
        if (group->children[i] == resource) {
            return group->children[i - 1]->is_stop_unexpected &&
                   mu_state_runs_on(group->children[i - 1], resource->assigned);
        }
    }
    return false;
}

static void
primitive_act(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    struct move move = {.current = MU_STATE_NONE};

    if (resource->next_role == MU_ROLE_UNKNOWN) {
        resource->next_role = resource->assigned == MU_STATE_NONE
                                  ? MU_ROLE_STOPPED
                                  : MU_ROLE_STARTED;
    }
    current_find(sched, resource, &move);
    mu_migrate_abort_dangling(sched, resource);
    if (move.current != MU_STATE_NONE && resource->assigned != MU_STATE_NONE &&
        move.current != resource->assigned &&
        resource->next_role >= MU_ROLE_STARTED) {
        move.is_moving = true;
        move.needs_stop = true;
        /* What is just being stopped has nothing left to take along. */
        move.may_migrate =
            !resource->is_stop_pending &&
            mu_migrate_is_possible(sched, resource, move.current) &&
            mu_remote_order_may_migrate(sched, move.current, resource->assigned);
    }
    if (is_multiply_active(sched, resource, &move)) {
        resource->is_multiply_active = true;
        if (resource->traits->multiple_active == MU_MULTIPLE_STOP_START) {
            move.needs_stop = true;
        }
        if (resource->traits->multiple_active == MU_MULTIPLE_STOP_UNEXPECTED) {
            move.needs_stop = true;
            resource->is_stop_unexpected = true;
        }
        resource->migrate_source = MU_STATE_NONE;
        resource->migrate_target = MU_STATE_NONE;
        move.may_migrate = false;
    } else if (follows_kept_member(sched, resource, &move)) {
        move.needs_stop = resource->is_stop_unexpected = true;
        /* The stop of the preceding member is ordered after this one. */
        mu_action_of(sched, resource, MU_VERB_STOP, move.current, false)->flags |= MU_FLAG_PSEUDO;
    }
    if (resource->is_start_pending && move.current != MU_STATE_NONE &&
        move.current == resource->assigned) {
        struct mu_sched_action *start =
            mu_action_of(sched, resource, MU_VERB_START, move.current, false);

        start->flags |= MU_FLAG_ALWAYS;
        mu_explain_set_cause(sched, start, "the result of its start is unknown");
    }
    if (resource->is_stop_pending && move.current != MU_STATE_NONE) {
        /* Where it stays after all it has to be started again. */
        move.needs_stop = true;
    }
    restart_judge(sched, resource, &move);
    steps_restart(sched, resource, &move);
    steps_to_next(sched, resource);
    mu_recurring_act(sched, resource);
    if (move.may_migrate) {
        mu_migrate_act(sched, resource, move.current);
    }
}

/* Makes the actions of the members and the group's points of order. */
static void
group_act(struct mu_sched *sched, struct mu_sched_resource *group)
{
    const struct mu_sched_resource *clone = mu_state_clone_of(group);

    for (uint32_t i = 0; i < group->children_count; i++) {
        mu_transition_act(sched, group->children[i]);
    }
    (void)mu_action_get_pseudo(sched, group, mu_key(MU_VERB_START), false);
    (void)mu_action_get_pseudo(sched, group, mu_key(MU_VERB_RUNNING), false);
    (void)mu_action_get_pseudo(sched, group, mu_key(MU_VERB_STOP), false);
    (void)mu_action_get_pseudo(sched, group, mu_key(MU_VERB_STOPPED), false);
    if (clone && clone->traits->is_promotable) {
        (void)mu_action_get_pseudo(sched, group, mu_key(MU_VERB_DEMOTE), false);
        (void)mu_action_get_pseudo(sched, group, mu_key(MU_VERB_DEMOTED),
                                   false);
        (void)mu_action_get_pseudo(sched, group, mu_key(MU_VERB_PROMOTE),
                                   false);
        (void)mu_action_get_pseudo(sched, group, mu_key(MU_VERB_PROMOTED),
                                   false);
    }
}

void
mu_transition_act(struct mu_sched *sched, struct mu_sched_resource *resource)
{
    switch (resource->kind) {
    case MU_RESOURCE_PRIMITIVE:
        primitive_act(sched, resource);
        break;
    case MU_RESOURCE_GROUP:
        group_act(sched, resource);
        break;
    case MU_RESOURCE_CLONE:
        mu_clone_act(sched, resource);
        break;
    case MU_RESOURCE_BUNDLE:
        mu_bundle_plan_create_actions(sched, resource);
        break;
    }
}
