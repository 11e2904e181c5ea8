/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/outline.h"

#include "sched/action.h"

struct outline {
    struct mu_sched *sched;
    struct mu_action *actions;
    uint32_t listed_count;
    const struct mu_sched_action **newest; /* By resource; the last is for
                                              actions without one. */
    const struct mu_sched_action **older;  /* By action: the next of its resource. */
    MU_VEC(struct mu_plan_change) changes;
};

/* The actions that decide what happens to a primitive; any may be null. */
struct subject {
    const struct mu_sched_resource *resource;
    uint32_t current;
    uint32_t next;
    const struct mu_sched_action *start, *stop, *promote, *demote;
};

static bool
is_required(const struct mu_sched_action *action)
{
    return action && !mu_action_has(action, MU_FLAG_OPTIONAL);
}

static bool
is_unrunnable(const struct mu_sched_action *action)
{
    return action && !mu_action_has(action, MU_FLAG_RUNNABLE);
}

static bool
has_definition_changed(const struct mu_sched *sched, const struct mu_sched_action *action)
{
    for (size_t i = 0; i < sched->changed.count; i++) {
        const struct mu_sched_action *changed = sched->changed.items[i].action;

        if (changed->resource == action->resource &&
            (changed->verb == MU_VERB_START || changed->verb == MU_VERB_RELOAD)) {
            return action->verb == MU_VERB_START;
        }
    }
    return false;
}

/* Returns whether 'other' is an action of another resource, and notes it if so.
 */
static bool
causing_resource_record(const struct mu_sched_action *action, const struct mu_sched_action *other,
                        struct mu_plan_change *change)
{
    if (!other || !other->resource || other->resource == action->resource) {
        return false;
    }
    change->other = other->resource->id;
    change->other_task = mu_action_verb_name(other->verb);
    return true;
}

static enum mu_outline_cause
change_cause_find(const struct mu_sched *sched, const struct mu_sched_action *action,
                  struct mu_plan_change *change)
{
    if (!action) {
        return MU_CAUSE_NONE;
    }
    if (action->verb == MU_VERB_START && is_unrunnable(action) && !sched->is_quorate &&
        sched->quorum_policy != MU_QUORUM_IGNORE &&
        mu_action_requires(action) != MU_REQUIRES_NOTHING) {
        return sched->quorum_policy == MU_QUORUM_FREEZE ? MU_CAUSE_FREEZE : MU_CAUSE_QUORUM;
    }
    if (action->verb == MU_VERB_STOP && action->resource->assigned == MU_STATE_NONE) {
        return MU_CAUSE_NO_NODE;
    }
    if (has_definition_changed(sched, action)) {
        return MU_CAUSE_DEFINITION;
    }
    if (causing_resource_record(action, action->because, change)) {
        return MU_CAUSE_REQUIRED;
    }
    if (is_unrunnable(action) && causing_resource_record(action, action->blocker, change)) {
        return action->is_blocked_together ? MU_CAUSE_COLOCATION : MU_CAUSE_UNRUNNABLE;
    }
    return MU_CAUSE_NONE;
}

/* Adds a change that 'action' carries out, from the current to the next node.
 */
static struct mu_plan_change *
change_add(struct outline *outline, const struct subject *subject, enum mu_outline_kind kind,
           const struct mu_sched_action *action)
{
    struct mu_plan_change *change = mu_vec_add(outline->sched->arena, &outline->changes);

    *change = (struct mu_plan_change){.kind = kind,
                                      .instance = subject->resource->id,
                                      .role = subject->resource->role,
                                      .next_role = subject->resource->next_role,
                                      .from = subject->current,
                                      .to = subject->next,
                                      .is_blocked = is_unrunnable(action)};
    change->cause = change_cause_find(outline->sched, action, change);
    return change;
}

/* A stop without a cause of its own has that of the start that cannot follow.
 */
static void
stop_add(struct outline *outline, const struct subject *subject, uint32_t node)
{
    struct mu_plan_change *change =
        change_add(outline, subject, MU_OUTLINE_STOP,
                   mu_action_find(subject->resource, mu_key(MU_VERB_STOP), node));

    change->from = node;
    change->to = MU_PLAN_NONE;
    if (change->cause == MU_CAUSE_NONE) {
        change->cause = change_cause_find(outline->sched, subject->start, change);
    }
}

static bool
is_moving(const struct subject *subject)
{
    return subject->current != MU_STATE_NONE && subject->next != MU_STATE_NONE &&
           subject->current != subject->next;
}

static void
same_role_change_add(struct outline *outline, const struct subject *subject)
{
    const struct mu_sched_resource *resource = subject->resource;
    const struct mu_sched_action *arrival =
        mu_action_find(resource, mu_key(MU_VERB_MIGRATE_FROM), subject->next);

    if (arrival && !is_unrunnable(arrival) && subject->current != MU_STATE_NONE) {
        (void)change_add(outline, subject, MU_OUTLINE_MIGRATE, subject->start);
    } else if (resource->is_reload) {
        (void)change_add(outline, subject, MU_OUTLINE_RELOAD, subject->start);
    } else if (!is_required(subject->start)) {
        if (is_required(subject->demote) && is_required(subject->promote)) {
            (void)change_add(outline, subject, MU_OUTLINE_REPROMOTE, subject->demote);
        }
    } else if (is_unrunnable(subject->start)) {
        stop_add(outline, subject, subject->current);
    } else if (is_moving(subject)) {
        (void)change_add(outline, subject,
                         resource->is_failed ? MU_OUTLINE_RECOVER : MU_OUTLINE_MOVE, subject->stop);
    } else if (resource->is_failed) {
        change_add(outline, subject, MU_OUTLINE_RECOVER, subject->stop)->to = MU_PLAN_NONE;
    } else {
        (void)change_add(outline, subject, MU_OUTLINE_RESTART, subject->start);
    }
}

static void
role_change_add(struct outline *outline, const struct subject *subject)
{
    const struct mu_sched_resource *resource = subject->resource;

    if (subject->stop &&
        (resource->next_role == MU_ROLE_STOPPED || is_unrunnable(subject->start))) {
        for (size_t i = 0; i < resource->running_on.count; i++) {
            stop_add(outline, subject, resource->running_on.items[i]);
        }
    } else if (is_required(subject->stop) && resource->is_failed) {
        (void)change_add(outline, subject, MU_OUTLINE_RECOVER, subject->stop);
    } else if (is_moving(subject)) {
        (void)change_add(outline, subject, MU_OUTLINE_MOVE, subject->stop);
    } else if (resource->is_reload) {
        (void)change_add(outline, subject, MU_OUTLINE_RELOAD, subject->start);
    } else if (is_required(subject->stop)) {
        (void)change_add(outline, subject, MU_OUTLINE_RESTART, subject->start);
    } else if (resource->role == MU_ROLE_PROMOTED) {
        (void)change_add(outline, subject, MU_OUTLINE_DEMOTE, subject->demote);
    } else if (resource->next_role == MU_ROLE_PROMOTED) {
        change_add(outline, subject, MU_OUTLINE_PROMOTE, subject->promote)->is_blocked |=
            resource->role == MU_ROLE_STOPPED && is_unrunnable(subject->start);
    } else if (resource->role == MU_ROLE_STOPPED && resource->next_role > MU_ROLE_STOPPED) {
        (void)change_add(outline, subject, MU_OUTLINE_START, subject->start);
    }
}

static void
primitive_changes_add(struct outline *outline, const struct mu_sched_resource *resource)
{
    uint32_t next = resource->assigned;
    struct subject subject = {
        .resource = resource,
        .current = mu_state_current_node(outline->sched, resource),
        .next = next,
        .start = mu_action_find(resource, mu_key(MU_VERB_START), next),
        .promote = mu_action_find(resource, mu_key(MU_VERB_PROMOTE), next),
        .demote = mu_action_find(resource, mu_key(MU_VERB_DEMOTE), next),
    };

    if (!resource->is_managed || (subject.current == MU_STATE_NONE && next == MU_STATE_NONE)) {
        return;
    }
    subject.stop = mu_action_find(resource, mu_key(MU_VERB_STOP), subject.current);
    if (resource->role != resource->next_role) {
        role_change_add(outline, &subject);
    } else if (next != MU_STATE_NONE) {
        same_role_change_add(outline, &subject);
    }
}

/* Numbers the actions at one place of 'newest', the newest first. */
static void
action_numbers_assign(struct outline *outline, size_t place)
{
    for (const struct mu_sched_action *action = outline->newest[place]; action;
         action = outline->older[action->plan_id]) {
        outline->actions[action->plan_id].listed = outline->listed_count++;
    }
}

/* NOLINTBEGIN(misc-no-recursion): at most a clone of a group of primitives. */

/* The actions of a group come before those of its members, those of a clone
 * after those of its instances. */
static void
resource_changes_add(struct outline *outline, const struct mu_sched_resource *resource)
{
    bool is_clone = mu_state_is_clone(resource);

    for (uint32_t i = 0; is_clone && i < resource->children_count; i++) {
        resource_changes_add(outline, resource->children[i]);
    }
    action_numbers_assign(outline, resource->index);
    for (uint32_t i = 0; !is_clone && i < resource->children_count; i++) {
        resource_changes_add(outline, resource->children[i]);
    }
    if (resource->kind == MU_RESOURCE_PRIMITIVE) {
        primitive_changes_add(outline, resource);
    }
}

void
mu_outline_record_scores(struct mu_sched *sched, const struct mu_sched_resource *resource,
                         enum mu_score_kind kind)
{
    if (!(sched->flags & MU_SCHED_OUTLINE) || resource->is_removed) {
        return;
    }
    for (uint32_t i = 0; i < sched->nodes_count; i++) {
        if (resource->scores[i] != MU_SCORE_ABSENT) {
            *mu_vec_add(sched->arena, &sched->scores) = (struct mu_plan_score){
                .kind = kind, .instance = resource->id, .node = i, .score = resource->scores[i]};
        }
    }
    for (uint32_t i = 0; i < resource->children_count; i++) {
        mu_outline_record_scores(sched, resource->children[i], kind);
    }
}

/* NOLINTEND(misc-no-recursion) */

void
mu_outline_record_assignment(struct mu_sched *sched, const struct mu_sched_resource *resource)
{
    if ((sched->flags & MU_SCHED_OUTLINE) && resource->assigned != MU_STATE_NONE) {
        *mu_vec_add(sched->arena, &sched->scores) =
            (struct mu_plan_score){.kind = MU_SCORE_ASSIGNED,
                                   .instance = resource->id,
                                   .primitive = resource->config,
                                   .node = resource->assigned};
    }
}

void
mu_outline_list_changes(struct mu_sched *sched, struct mu_action *actions, struct mu_plan *plan)
{
    size_t last = sched->resources.count;
    struct outline outline = {
        .sched = sched,
        .actions = actions,
        .newest = mu_arena_new(sched->arena, const struct mu_sched_action *, last + 1),
        .older = mu_arena_new(sched->arena, const struct mu_sched_action *,
                              (size_t)plan->actions_count + 1)};

    for (size_t i = 0; i < sched->actions.count; i++) {
        const struct mu_sched_action *action = sched->actions.items[i];
        size_t place = action->resource ? action->resource->index : last;

        if (mu_action_has(action, MU_FLAG_IN_PLAN)) {
            outline.older[action->plan_id] = outline.newest[place];
            outline.newest[place] = action;
        }
    }
    for (size_t i = 0; i < sched->top.count; i++) {
        resource_changes_add(&outline, sched->top.items[i]);
    }
    action_numbers_assign(&outline, last);
    plan->changes = outline.changes.items;
    plan->changes_count = (uint32_t)outline.changes.count;
}
