/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "explain/annotate.h"

#include <string.h>

#include "base/text.h"
#include "explain/why.h"
#include "sched/action.h"
#include "sched/result.h"

static struct mu_plan_instance *
instances_make(struct mu_sched *sched, struct mu_plan *plan)
{
    struct mu_plan_instance *instances = mu_arena_new(
        sched->arena, struct mu_plan_instance, sched->resources.count + 1);

    for (size_t i = 0; i < sched->resources.count; i++) {
        const struct mu_sched_resource *resource = sched->resources.items[i];
        uint32_t current = mu_state_current_node(sched, resource);

        instances[i] = (struct mu_plan_instance){
            .id = resource->id,
            .config = resource->config,
            .parent = resource->parent ? resource->parent->index : MU_PLAN_NONE,
            .reason_first = resource->reason_first - 1, /* 0 becomes NONE. */
            .node = resource->assigned,
            .current = current,
            .active_count = (uint32_t)resource->running_on.count,
            .next = resource->choice_next,
            .choice = resource->choice,
            .scores = resource->choice_scores,
            .role_before = resource->role,
            .role_after = resource->next_role,
            .promotion = resource->promotion,
            .blocker = MU_PLAN_NONE,
            .retry_node = resource->retry_node,
            .retry_ms = resource->retry_ms,
            .is_failed = resource->is_failed,
            .is_blocked = resource->is_blocked || resource->traits->is_start_blocked,
            .is_managed = resource->is_managed || resource->is_frozen,
            .is_removed = resource->is_removed,
            .is_disabled = resource->is_target_stopped,
            .is_in_maintenance = resource->is_in_maintenance,
        };
    }
    for (size_t i = 0; i < sched->resources.count; i++) {
        const struct mu_sched_resource *resource = sched->resources.items[i];

        for (uint32_t j = 0; j < resource->children_count; j++) {
            instances[resource->children[j]->index].member = j;
        }
    }
    plan->reasons = sched->reasons.items;
    plan->reasons_count = (uint32_t)sched->reasons.count;
    plan->instances = instances;
    plan->instances_count = (uint32_t)sched->resources.count;
    return instances;
}

/* Causes lead to causes: no chain that somebody would read is longer. */
enum { CHAIN_LENGTH_MAX = 64 };

/* What a point waits for in vain: enough instances of a clone, or any of a
 * set. */
static const char *
few_text(struct mu_sched *sched, const struct mu_sched_action *point)
{
    const struct mu_sched_resource *last = NULL;
    struct mu_text_buffer names;

    mu_text_buffer_init(&names, sched->arena);
    for (const struct mu_edge *edge = point->before; edge;
         edge = edge->next_before) {
        const struct mu_sched_resource *whole =
            edge->first->resource ? mu_state_top(edge->first->resource) : NULL;

        if (whole && whole != last) {
            mu_text_buffer_add(&names, "%s%s", last ? ", " : "", whole->id);
            last = whole;
        }
    }
    return point->required_before > 1
               ? mu_text_make(sched->arena,
                              "%u instances of %s to start first, but fewer can start",
                              point->required_before,
                              names.data ? names.data : "a clone")
               : mu_text_make(sched->arena,
                              "one of %s to start first, but none can start",
                              names.data ? names.data : "a set");
}

static const char *
cannot_word(enum mu_verb verb)
{
    static const char *const words[MU_VERB_POINT + 1] = {
        [MU_VERB_START] = "start",
        [MU_VERB_RUNNING] = "start",
        [MU_VERB_STOP] = "stop",
        [MU_VERB_STOPPED] = "stop",
        [MU_VERB_PROMOTE] = "be promoted",
        [MU_VERB_PROMOTED] = "be promoted",
        [MU_VERB_DEMOTE] = "be demoted",
        [MU_VERB_DEMOTED] = "be demoted",
    };

    return words[verb] ? words[verb] : "complete its action";
}

/* The group that both are in, or one is and the other stands for, or null. */
static const struct mu_sched_resource *
group_of(const struct mu_sched_resource *a, const struct mu_sched_resource *b)
{
    if (!a || !b) {
        return NULL;
    }
    if (a->parent && a->parent->kind == MU_RESOURCE_GROUP &&
        (a->parent == b->parent || a->parent == b)) {
        return a->parent;
    }
    return b->parent == a && a->kind == MU_RESOURCE_GROUP ? a : NULL;
}

/* What blocks 'at', if that is worth telling of 'action'; or null. */
static const char *
link_text(struct mu_sched *sched, const struct mu_sched_action *action,
          const struct mu_sched_action *at)
{
    const struct mu_sched_action *next = at->blocker;
    const struct mu_sched_resource *group;

    if (at->blocked_by && !next->resource) {
        return mu_text_make(sched->arena, "order %s requires %s", at->blocked_by,
                            few_text(sched, next));
    }
    if (at->blocked_by) {
        return mu_text_make(sched->arena, "waiting for %s, which cannot %s (%s %s)",
                            next->resource->id, cannot_word(next->verb),
                            at->is_blocked_together ? "colocation" : "order", at->blocked_by);
    }
    group = group_of(action->resource, next->resource);
    if (group && next->resource != group && next->resource != action->resource) {
        return mu_text_make(sched->arena, "waiting for %s, which cannot %s (group %s)",
                            next->resource->id, cannot_word(next->verb), group->id);
    }
    if (next->resource && action->resource && action->resource->replica &&
        next->resource != action->resource &&
        next->resource->replica == action->resource->replica) {
        return mu_text_make(sched->arena, "waiting for %s, which cannot %s (bundle %s)",
                            next->resource->id, cannot_word(next->verb),
                            next->resource->bundle->id);
    }
    if (next->verb == MU_VERB_FENCE) {
        return mu_text_make(sched->arena, "node %s cannot be fenced",
                            sched->nodes[next->node].name);
    }
    if (next->verb == MU_VERB_UNFENCE) {
        return mu_text_make(sched->arena, "node %s cannot be unfenced",
                            sched->nodes[next->node].name);
    }
    if (next->resource == action->resource && next->verb == MU_VERB_STOP &&
        next->node != MU_STATE_NONE) {
        return mu_text_make(sched->arena, "%s cannot be stopped on %s", next->resource->id,
                            sched->nodes[next->node].name);
    }
    return NULL;
}

static const struct mu_sched_action *
last_blocker(const struct mu_sched_action *action)
{
    for (unsigned i = 0; action->blocker && i < CHAIN_LENGTH_MAX; i++) {
        action = action->blocker;
    }
    return action;
}

/* Why the last of the chain from 'first' cannot be done; or null. Its resource
 * is named unless it is 'subject'. */
static const char *
end_text(const struct mu_why *why, struct mu_sched *sched,
         const struct mu_sched_action *first, uint32_t subject)
{
    const struct mu_sched_action *action = last_blocker(first);
    const struct mu_sched_resource *resource = action->resource;
    const char *root;

    if (!resource) {
        return NULL;
    }
    if (action->node != MU_STATE_NONE && mu_why_node(why, action->node)) {
        return mu_why_on_node(why, action->node, mu_why_node(why, action->node));
    }
    if (!resource->is_managed && resource->kind == MU_RESOURCE_PRIMITIVE) {
        root = mu_why_kept(why, resource->index);
        return resource->index == subject ? root : mu_why_named(why, resource->id, root);
    }
    root = mu_why_root(why, resource->index,
                       action->verb == MU_VERB_PROMOTE ||
                           action->verb == MU_VERB_PROMOTED,
                       subject);
    if (root) {
        return root;
    }
    return !sched->is_quorate && sched->quorum_policy != MU_QUORUM_IGNORE &&
                   mu_action_requires(action) != MU_REQUIRES_NOTHING
               ? "this partition does not have quorum"
               : NULL;
}

/* For a chain that has neither a constraint nor a single root cause. */
static const char *
chain_text(const struct mu_why *why, struct mu_sched *sched, const struct mu_sched_action *action)
{
    const char *state = action->node == MU_STATE_NONE ? NULL : mu_why_node(why, action->node);
    const struct mu_sched_action *at = action->blocker;

    if (state) {
        return mu_why_on_node(why, action->node, state);
    }
    for (unsigned i = 0; at && i < CHAIN_LENGTH_MAX; i++, at = at->blocker) {
        /* The group or clone of the resource itself explains nothing. */
        if (at->resource && at->resource != action->resource &&
            (at->resource->kind == MU_RESOURCE_PRIMITIVE || !action->resource ||
             mu_state_top(at->resource) != mu_state_top(action->resource))) {
            return mu_text_make(sched->arena, "waiting for %s, which cannot %s", at->resource->id,
                                cannot_word(at->verb));
        }
    }
    return NULL;
}

/* An action is blocked by what is inside its own group or clone as well: the
 * reason is the first one that is elsewhere, or that a constraint names. What
 * is at the end of the chain is to blame. */
static const char *
tell_block(const struct mu_why *why, struct mu_sched *sched,
           const struct mu_sched_action *action)
{
    const struct mu_sched_action *at = action;
    uint32_t subject = action->resource ? action->resource->index : MU_PLAN_NONE;
    const char *root;

    for (unsigned i = 0; at->blocker && i < CHAIN_LENGTH_MAX; i++) {
        const char *text = link_text(sched, action, at);

        if (text) {
            root = end_text(why, sched, at->blocker, subject);
            return root ? mu_text_make(sched->arena, "%s; %s", root, text)
                        : text;
        }
        at = at->blocker;
    }
    root = end_text(why, sched, at, subject);
    return root ? root : chain_text(why, sched, action);
}

/* Returns the start or promote that is wanted and cannot run, or null. */
static const struct mu_sched_action *
blocked_find(const struct mu_sched_resource *resource)
{
    static const enum mu_verb verbs[] = {MU_VERB_START, MU_VERB_PROMOTE};

    if (resource->kind != MU_RESOURCE_PRIMITIVE ||
        resource->assigned == MU_STATE_NONE) {
        return NULL;
    }
    for (unsigned i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
        const struct mu_sched_action *action =
            mu_action_find(resource, mu_key(verbs[i]), resource->assigned);

        if (action && !mu_action_has(action, MU_FLAG_RUNNABLE)) {
            return action;
        }
    }
    return NULL;
}

/* Returns what 'action' follows from, or null when it began by itself. A point
 * of order of a group or clone follows from what is to be done inside it. */
static const struct mu_sched_action *
tell_next(const struct mu_sched_action *action)
{
    const struct mu_sched_resource *whole = action->resource;
    enum mu_verb verb;

    if (action->because || !whole || whole->children_count == 0) {
        return action->because;
    }
    verb = mu_action_member_verb(action->verb);
    for (uint32_t i = 0; i < whole->children_count; i++) {
        const struct mu_sched_action *part =
            mu_action_find(whole->children[i], mu_key(verb), MU_STATE_NONE);

        while (part && mu_action_has(part, MU_FLAG_OPTIONAL)) {
            part = mu_action_find_next(part);
        }
        if (part) {
            return part;
        }
    }
    return NULL;
}

/* The next one that is in the plan. */
static uint32_t
because_of(const struct mu_sched_action *action)
{
    for (unsigned i = 0; i < CHAIN_LENGTH_MAX; i++) {
        action = tell_next(action);
        if (!action) {
            return MU_PLAN_NONE;
        }
        if (mu_action_has(action, MU_FLAG_IN_PLAN)) {
            return action->plan_id;
        }
    }
    return MU_PLAN_NONE;
}

/* What a notification says. */
static const char *
told_word(enum mu_verb verb, bool is_before)
{
    static const char *const words[MU_VERB_POINT + 1][2] = {
        [MU_VERB_START] = {"have started", "are about to start"},
        [MU_VERB_STOP] = {"have stopped", "are about to stop"},
        [MU_VERB_PROMOTE] = {"were promoted", "are about to be promoted"},
        [MU_VERB_DEMOTE] = {"were demoted", "are about to be demoted"},
    };

    return words[verb][is_before];
}

/* " (order ID)", " (group ID)" or nothing. */
static const char *
order_label(struct mu_sched *sched, const struct mu_sched_action *action)
{
    const struct mu_sched_resource *group =
        group_of(action->resource, action->because->resource);

    if (action->because_of) {
        return mu_text_make(sched->arena, " (order %s)", action->because_of);
    }
    if (action->resource && action->resource->bundle && action->because->resource &&
        action->because->resource->bundle == action->resource->bundle) {
        return mu_text_make(sched->arena, " (bundle %s)", action->resource->bundle->id);
    }
    return group ? mu_text_make(sched->arena, " (group %s)", group->id) : "";
}

static const char *
verb_word(enum mu_verb verb)
{
    static const char *const words[MU_VERB_POINT + 1] = {
        [MU_VERB_START] = "starts",        [MU_VERB_RUNNING] = "starts",
        [MU_VERB_STOP] = "stops",          [MU_VERB_STOPPED] = "stops",
        [MU_VERB_PROMOTE] = "is promoted", [MU_VERB_PROMOTED] = "is promoted",
        [MU_VERB_DEMOTE] = "is demoted",   [MU_VERB_DEMOTED] = "is demoted",
        [MU_VERB_MIGRATE_TO] = "migrates", [MU_VERB_MIGRATE_FROM] = "migrates",
        [MU_VERB_RELOAD] = "is reloaded",  [MU_VERB_MONITOR] = "is monitored",
    };

    return words[verb] ? words[verb] : "acts";
}

/* Steps of one resource follow from each other. */
static const char *
same_text(const struct mu_why *why, struct mu_sched *sched,
          const struct mu_sched_action *action)
{
    const struct mu_sched_action *first = action->because;
    const char *id = action->resource ? action->resource->id : "it";
    bool is_before_start = action->verb == MU_VERB_STOP && first->verb == MU_VERB_START;
    bool is_after_stop = action->verb == MU_VERB_START && first->verb == MU_VERB_STOP;

    if (is_before_start && !mu_action_has(first, MU_FLAG_RUNNABLE)) {
        const char *block = tell_block(why, sched, first);

        return mu_text_make(sched->arena, "%s%s%s cannot restart", block ? block : "",
                            block ? "; " : "", id);
    }
    if (is_before_start && first->because && first->because->resource &&
        first->because->resource != action->resource) {
        return mu_text_make(sched->arena, "%s restarts with %s%s", id,
                            first->because->resource->id, order_label(sched, first));
    }
    if (is_before_start || is_after_stop) {
        return first->node == action->node || first->node == MU_STATE_NONE
                   ? mu_text_make(sched->arena, "%s restarts", id)
                   : mu_text_make(sched->arena, "%s moves %s %s", id,
                                  is_after_stop ? "from" : "to", sched->nodes[first->node].name);
    }
    if (action->verb == MU_VERB_DEMOTE) {
        return mu_text_make(sched->arena, "%s is demoted before it stops", id);
    }
    if (action->verb == MU_VERB_PROMOTE) {
        return mu_text_make(sched->arena, "%s is promoted again", id);
    }
    return mu_text_make(sched->arena, "%s %s", id, verb_word(first->verb));
}

static const char *
order_text(struct mu_sched *sched, const struct mu_sched_action *action)
{
    const struct mu_sched_action *first = action->because;

    if (first->verb == MU_VERB_UNFENCE) {
        return mu_text_make(sched->arena, "node %s is unfenced",
                            sched->nodes[first->node].name);
    }
    if (!first->resource) {
        return mu_text_make(sched->arena,
                            "waiting for earlier actions%s",
                            order_label(sched, action));
    }
    return mu_text_make(
        sched->arena, "%s %s %s %s %s%s", action->resource ? action->resource->id : "it",
        verb_word(action->verb), action->is_before ? "before" : "after",
        first->resource->id, verb_word(mu_key_about(first->key)), order_label(sched, action));
}

static const char *
own_text(const struct mu_why *why, struct mu_sched *sched,
         const struct mu_sched_action *action)
{
    const struct mu_sched_action *first = action->because;

    if (action->verb == MU_VERB_NOTIFY) {
        return mu_text_make(
            sched->arena, "instances of %s %s",
            mu_state_top(action->resource)->id,
            told_word(mu_key_about(action->key), action->is_before));
    }
    if (first->verb == MU_VERB_FENCE) {
        return mu_text_make(sched->arena, "node %s must be fenced",
                            sched->nodes[first->node].name);
    }
    if (first->verb == MU_VERB_SHUTDOWN) {
        return mu_text_make(sched->arena, "node %s is shutting down",
                            sched->nodes[first->node].name);
    }
    if (first->resource == action->resource) {
        return same_text(why, sched, action);
    }
    return order_text(sched, action);
}

/* What began it: the last of the chain. */
static const struct mu_sched_action *
root_of(const struct mu_sched_action *action)
{
    for (unsigned i = 0; i < CHAIN_LENGTH_MAX; i++) {
        const struct mu_sched_action *next = tell_next(action);

        if (!next) {
            break;
        }
        action = next;
    }
    return action;
}

/* Returns the sentence of an action: why it is to be done, or what it waits for
 * in vain. Null when nothing was noted. */
static const char *
tell_cause(const struct mu_why *why, struct mu_sched *sched,
           const struct mu_sched_action *action)
{
    const struct mu_sched_action *root;
    const char *own;

    if (!action->because) {
        return action->cause;
    }
    own = own_text(why, sched, action);
    if (action->verb == MU_VERB_NOTIFY) {
        return own; /* What it is about tells the rest. */
    }
    root = root_of(action);
    if (!root->cause) {
        return own;
    }
    if (root->is_by_place && root->resource == action->resource) {
        return root->cause; /* It tells the whole move. */
    }
    if (root->resource && root->resource != action->resource) {
        return mu_text_make(sched->arena, "%s; %s",
                            mu_why_named(why, root->resource->id, root->cause), own);
    }
    if (root->verb == MU_VERB_FENCE && root != action->because) {
        return mu_text_make(sched->arena, "node %s must be fenced: %s; %s",
                            sched->nodes[root->node].name, root->cause, own);
    }
    if (!root->resource && root == action->because) {
        return mu_text_make(sched->arena, "%s: %s", own, root->cause); /* 'own' names the node. */
    }
    if (!root->resource && root->node != MU_STATE_NONE) {
        return mu_text_make(sched->arena, "node %s: %s; %s", sched->nodes[root->node].name,
                            root->cause, own);
    }
    return mu_text_make(sched->arena, "%s; %s", root->cause, own);
}

/* Tells whether 'cause' is the placement of the action's own instance. */
static bool
is_by_place(const struct mu_sched_action *action, const char *cause)
{
    const struct mu_sched_action *root = action->because ? root_of(action) : action;

    return cause && cause == root->cause && root->is_by_place &&
           root->verb != MU_VERB_PROMOTE && root->verb != MU_VERB_DEMOTE;
}

static void
annotate_actions(struct mu_sched *sched, struct mu_sched_action *const *ordered,
                 struct mu_action *actions, struct mu_plan_instance *instances,
                 struct mu_plan *plan)
{
    struct mu_why why = {sched->arena, sched->snapshot, plan};

    for (size_t i = 0; i < sched->resources.count; i++) {
        const struct mu_sched_resource *resource = sched->resources.items[i];

        instances[i].outcome = mu_state_runs_on(resource, resource->assigned)
                                   ? resource->assigned
                                   : mu_state_current_node(sched, resource);
    }
    for (size_t i = 0; i < sched->resources.count; i++) {
        const struct mu_sched_action *action =
            blocked_find(sched->resources.items[i]);

        if (action) {
            const struct mu_sched_resource *last = last_blocker(action)->resource;

            instances[i].blocked = tell_block(&why, sched, action);
            instances[i].blocker = last ? last->index : MU_PLAN_NONE;
        }
    }
    for (size_t i = 0; i < sched->actions.count; i++) {
        struct mu_sched_action *action = sched->actions.items[i];

        if (action->is_by_place) {
            action->cause = mu_why_place(&why, action->resource->index,
                                         action->verb == MU_VERB_PROMOTE ||
                                             action->verb == MU_VERB_DEMOTE);
        }
    }
    for (size_t i = 0; i < sched->changed.count; i++) {
        struct mu_sched_changed *one = &sched->changed.items[i];

        one->action->cause = mu_why_changed(&why, one->action->resource->config,
                                            one->node, one->op);
    }
    plan->has_changed_params = sched->changed.count > 0;
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        actions[i].because = because_of(ordered[i]);
        actions[i].cause = tell_cause(&why, sched, ordered[i]);
        actions[i].is_by_place = is_by_place(ordered[i], actions[i].cause);
    }
}

static void
annotate_placements(const struct mu_sched *sched, const struct mu_plan *plan,
                    struct mu_plan_placement *after)
{
    struct mu_why why = {sched->arena, sched->snapshot, plan};

    for (uint32_t i = 0; i < plan->after_count; i++) {
        if (after[i].node == MU_PLAN_NONE) {
            after[i].reason = mu_why_stopped(&why, after[i].index);
        }
    }
}

const struct mu_plan *
mu_annotate_plan(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                 unsigned flags)
{
    static const struct mu_sched_annotator annotator = {instances_make, annotate_actions,
                                                        annotate_placements};

    return mu_sched_run(arena, snapshot, flags, &annotator);
}
