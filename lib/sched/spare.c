/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/spare.h"

#include "sched/action.h"
#include "sched/order.h"
#include "sched/promote.h"

void
mu_spare_note(struct mu_sched *sched)
{
    for (size_t i = 0; i < sched->resources.count; i++) {
        struct mu_sched_resource *resource = sched->resources.items[i];
        uint32_t node = mu_state_current_node(sched, resource);

        resource->is_half_moved =
            resource->dangling || resource->migrate_source != MU_STATE_NONE;
        for (const struct mu_sched_resource *at = resource;
             node != MU_STATE_NONE && at; at = at->parent) {
            resource->is_unwelcome |= at->scores[node] <= -MU_SCORE_INFINITY;
        }
    }
}

/* What is known of an action from all that comes after it. Starts, promotes and
 * migrations end the view: what comes after these is another story. */
struct outlook {
    bool is_urgent;                /* A stop for its own sake waits for it. */
    struct mu_sched_action *start; /* The one that waits for it most. */
};

struct spare {
    struct mu_sched *sched;
    struct mu_sched_action *const *ordered;
    uint32_t count;
    struct outlook *outlooks; /* By place in the order. */
    uint32_t *work;           /* For walks. */
    uint32_t work_count;
    bool is_found;
    bool is_backward; /* An edge leads against the order: look for loops. */
};

/* It takes something away that runs. The stop that ends a live migration does
 * not: by then it runs elsewhere. */
static bool
is_down(const struct mu_sched_action *action)
{
    return action->resource && action->kind == MU_ACTION_RESOURCE &&
           action->resource->kind == MU_RESOURCE_PRIMITIVE &&
           !action->in_flight && !mu_action_has(action, MU_FLAG_PSEUDO) &&
           (action->verb == MU_VERB_DEMOTE ||
            action->verb == MU_VERB_MIGRATE_TO ||
            (action->verb == MU_VERB_STOP &&
             !mu_action_has(action, MU_FLAG_MIGRATABLE)));
}

static bool
counts(const struct mu_edge *edge)
{
    return edge->flags != 0 && mu_action_has(edge->first, MU_FLAG_IN_PLAN) &&
           mu_action_has(edge->then, MU_FLAG_IN_PLAN);
}

static bool
is_up(const struct mu_sched_action *action)
{
    return action->resource &&
           action->resource->kind == MU_RESOURCE_PRIMITIVE &&
           (action->verb == MU_VERB_START || action->verb == MU_VERB_PROMOTE ||
            action->verb == MU_VERB_MIGRATE_FROM);
}

/* It does not do its work now. */
static bool
is_missing(const struct mu_sched *sched,
           const struct mu_sched_resource *resource)
{
    for (size_t i = 0; i < resource->running_on.count; i++) {
        if (mu_state_is_well(&sched->nodes[resource->running_on.items[i]])) {
            return resource->is_failed;
        }
    }
    return true;
}

/* The start to be ready for: of what is down before what moves, then by
 * priority. */
static void
start_add(const struct spare *spare, struct outlook *outlook,
          struct mu_sched_action *start)
{
    const struct mu_sched_action *old = outlook->start;
    bool was_missing = old && is_missing(spare->sched, old->resource);
    bool is_now = start && is_missing(spare->sched, start->resource);
    int32_t old_urgency = old ? mu_promote_urgency(old->resource) : 0;
    int32_t urgency = start ? mu_promote_urgency(start->resource) : 0;

    if (start && start != old &&
        (!old || (is_now && !was_missing) ||
         (is_now == was_missing &&
          (urgency > old_urgency ||
           (urgency == old_urgency && start->plan_id < old->plan_id))))) {
        outlook->start = start;
    }
}

static struct outlook
look(const struct spare *spare, const struct mu_sched_action *action)
{
    struct outlook outlook = {0};

    for (const struct mu_edge *edge = action->after; edge;
         edge = edge->next_after) {
        const struct outlook *next;

        if (!counts(edge)) {
            continue;
        }
        if (is_up(edge->then)) {
            start_add(spare, &outlook, edge->then);
            continue;
        }
        next = &spare->outlooks[edge->then->plan_id];
        outlook.is_urgent |= next->is_urgent;
        start_add(spare, &outlook, next->start);
    }
    return outlook;
}

/* Three deep at most, as clones of groups are. */
static bool
/* NOLINTNEXTLINE(misc-no-recursion) */
is_there(const struct mu_sched_resource *resource, enum mu_role role,
         uint32_t node)
{
    for (uint32_t i = 0; i < resource->children_count; i++) {
        if (is_there(resource->children[i], role, node)) {
            return true;
        }
    }
    return resource->kind == MU_RESOURCE_PRIMITIVE &&
           mu_state_runs_on(resource, node) &&
           (role != MU_ROLE_PROMOTED || resource->role == MU_ROLE_PROMOTED);
}

/* It is bound to what is not there, or no more in that role: an address whose
 * database was demoted serves nobody. */
static bool
is_left_behind(const struct mu_sched_resource *resource, uint32_t node)
{
    for (const struct mu_sched_resource *at = resource; at; at = at->parent) {
        for (size_t i = 0; i < at->this_with.list.count; i++) {
            const struct mu_colocation *one = at->this_with.list.items[i];

            if (one->score >= MU_SCORE_INFINITY && !one->attribute &&
                !is_there(one->primary, one->primary_role, node)) {
                return true;
            }
        }
    }
    return false;
}

/* It must end here and now, whatever becomes of it elsewhere; or what ends is
 * only what a move left behind. */
static bool
is_wanted(const struct mu_sched *sched, const struct mu_sched_action *down)
{
    struct mu_sched_resource *resource = down->resource;
    const struct mu_sched_node *node = &sched->nodes[down->node];

    return !mu_state_is_well(node) || node->is_shutting_down ||
           !mu_state_runs_on(resource, down->node) || resource->is_failed ||
           resource->is_removed || resource->is_multiply_active ||
           resource->is_stop_unexpected || resource->is_target_stopped ||
           resource->is_half_moved ||
           (down->verb == MU_VERB_DEMOTE && resource->is_demote_on_fail) ||
           is_left_behind(resource, down->node);
}

/* Something more important shall not wait for its stop. What only restarts
 * where it is gives nobody its place. */
static bool
makes_way(const struct mu_sched_action *down,
          const struct mu_sched_action *start)
{
    return mu_promote_urgency(start->resource) >
               mu_promote_urgency(down->resource) &&
           down->resource->assigned != down->node;
}

static struct mu_sched_action *
planned_find(const struct mu_sched_resource *resource, enum mu_verb verb,
             const struct mu_sched_action *down)
{
    struct mu_sched_action *action =
        mu_action_find(resource, mu_key(verb), MU_STATE_NONE);

    while (action && (!mu_action_has(action, MU_FLAG_IN_PLAN) ||
                      action->plan_id < down->plan_id)) {
        action = mu_action_find_next(action);
    }
    return action;
}

/* Another instance may be promoted instead. Three deep at most. */
static struct mu_sched_action *
/* NOLINTNEXTLINE(misc-no-recursion) */
promote_find(struct mu_sched_resource *resource,
             const struct mu_sched_action *down)
{
    struct mu_sched_action *found =
        resource->kind == MU_RESOURCE_PRIMITIVE
            ? planned_find(resource, MU_VERB_PROMOTE, down)
            : NULL;

    for (uint32_t i = 0; !found && i < resource->children_count; i++) {
        found = promote_find(resource->children[i], down);
    }
    return found;
}

/* What the resource loses by 'down' and gets back by. */
static struct mu_sched_action *
return_find(const struct mu_sched_action *down)
{
    enum mu_verb verb = down->verb == MU_VERB_DEMOTE ? MU_VERB_PROMOTE
                        : down->verb == MU_VERB_MIGRATE_TO
                            ? MU_VERB_MIGRATE_FROM
                            : MU_VERB_START;
    struct mu_sched_action *found = planned_find(down->resource, verb, down);

    return !found && verb == MU_VERB_PROMOTE
               ? promote_find(mu_state_top(down->resource), down)
               : found;
}

static bool
bans_promotion(const struct mu_location *location, uint32_t node)
{
    return location->role == MU_ROLE_PROMOTED &&
           location->scores[node] != MU_SCORE_ABSENT &&
           location->scores[node] <= -MU_SCORE_INFINITY;
}

/* The role is forbidden there, if not the resource. */
static bool
is_promotion_banned(const struct mu_sched_resource *resource, uint32_t node)
{
    bool is_banned = false;

    for (const struct mu_sched_resource *at = resource; at; at = at->parent) {
        for (size_t i = 0; i < at->locations.count; i++) {
            is_banned |= bans_promotion(at->locations.items[i], node);
        }
    }
    return is_banned;
}

/* It may not stay: it goes when it can run elsewhere, and at once when it
 * cannot. */
static bool
must_leave(const struct mu_sched *sched, const struct mu_sched_action *down)
{
    const struct mu_sched_node *node = &sched->nodes[down->node];

    return node->is_standby || node->is_standby_on_fail || node->has_no_lease ||
           down->resource->is_unwelcome ||
           (down->verb == MU_VERB_DEMOTE &&
            is_promotion_banned(down->resource, down->node));
}

/* The start that 'down' can wait to be ready, or null: it does not wait. */
static struct mu_sched_action *
target_find(const struct spare *spare, const struct mu_sched_action *down,
            const struct outlook *outlook)
{
    struct mu_sched_action *start = outlook->start;
    bool is_for_missing = start && is_missing(spare->sched, start->resource);
    struct mu_sched_action *own;

    if (outlook->is_urgent || is_wanted(spare->sched, down) ||
        (is_for_missing && makes_way(down, start))) {
        return NULL;
    }
    own = return_find(down);
    if (!own && must_leave(spare->sched, down)) {
        return NULL;
    }
    if (!own && start && mu_state_clone_of(down->resource) &&
        mu_state_top(start->resource) == mu_state_top(down->resource)) {
        return NULL; /* One instance less is wanted. */
    }
    return own && !is_for_missing ? own : start;
}

/* Tells whether 'action' is met for the first time in this walk. */
static bool
is_new(const struct spare *spare, struct mu_sched_action *action)
{
    if (action->visit == spare->sched->visit) {
        return false;
    }
    action->visit = spare->sched->visit;
    return true;
}

/* What 'resource' is bound to leaves the node, or its role there, by 'action'.
 */
static bool
is_parting(const struct mu_sched_resource *resource,
           const struct mu_sched_action *action, uint32_t node)
{
    if (!action->resource || action->node != node || !is_down(action)) {
        return false;
    }
    for (const struct mu_sched_resource *at = resource; at; at = at->parent) {
        for (size_t i = 0; i < at->this_with.list.count; i++) {
            const struct mu_colocation *one = at->this_with.list.items[i];

            if (one->score >= MU_SCORE_INFINITY && !one->attribute &&
                action->verb == (one->primary_role == MU_ROLE_PROMOTED
                                     ? MU_VERB_DEMOTE
                                     : MU_VERB_STOP) &&
                mu_state_top(action->resource) == mu_state_top(one->primary)) {
                return true;
            }
        }
    }
    return false;
}

/* Tells whether 'down' comes after that in any case: then there is nothing left
 * to run on for. */
static bool
follows_parting(struct spare *spare, struct mu_sched_action *down)
{
    bool is_found = false;

    down->visit = ++spare->sched->visit;
    spare->work[spare->work_count++] = down->plan_id;
    while (spare->work_count > 0) {
        const struct mu_sched_action *at =
            spare->ordered[spare->work[--spare->work_count]];

        for (const struct mu_edge *edge = at->before; edge;
             edge = edge->next_before) {
            if (!counts(edge) || (edge->flags & MU_ORDER_SPARING) ||
                !is_new(spare, edge->first)) {
                continue;
            }
            is_found |= is_parting(down->resource, edge->first, down->node);
            spare->work[spare->work_count++] = edge->first->plan_id;
        }
    }
    return is_found;
}

/* The instances of a clone are told that something will stop: not long before
 * it does. */
static bool
is_announcement(const struct mu_sched_action *action)
{
    enum mu_verb about = mu_key_about(action->key);

    return action->verb == MU_VERB_NOTIFY &&
           action->key == mu_key_notify(MU_NOTIFY_PRE, about) &&
           mu_action_has(action, MU_FLAG_PSEUDO) &&
           (about == MU_VERB_STOP || about == MU_VERB_DEMOTE);
}

static void
followers_add(struct spare *spare, const struct mu_sched_action *at,
              const struct mu_sched_action *until)
{
    for (const struct mu_edge *edge = at->after; edge;
         edge = edge->next_after) {
        if (counts(edge) && !(edge->flags & MU_ORDER_SPARING) &&
            edge->then->plan_id <= until->plan_id &&
            is_new(spare, edge->then)) {
            spare->work[spare->work_count++] = edge->then->plan_id;
        }
    }
}

/* 'down' waits for what is before 'at', unless that follows 'down': then it is
 * to be looked at as well. */
static void
waits_add(struct spare *spare, const struct mu_sched_action *at,
          struct mu_sched_action *down, uint32_t followers)
{
    for (const struct mu_edge *edge = at->before; edge;
         edge = edge->next_before) {
        struct mu_sched_action *first = edge->first;
        bool is_follower = first->visit == followers;

        if (!counts(edge) || !is_new(spare, first)) {
            continue;
        }
        if (is_follower) {
            spare->work[spare->work_count++] = first->plan_id;
        } else if (mu_order_edge(spare->sched, first, down, MU_ORDER_SPARING)) {
            spare->is_found = true;
            spare->is_backward |= first->plan_id > down->plan_id;
        }
    }
}

/* 'down' waits for what 'start', or something between them, waits for
 * besides. */
static void
down_order(struct spare *spare, struct mu_sched_action *down,
           struct mu_sched_action *start)
{
    uint32_t followers = ++spare->sched->visit;

    down->visit = followers;
    spare->work[spare->work_count++] = down->plan_id;
    while (spare->work_count > 0) {
        followers_add(spare, spare->ordered[spare->work[--spare->work_count]],
                      start);
    }
    down->visit = ++spare->sched->visit;
    start->visit = spare->sched->visit;
    spare->work[spare->work_count++] = start->plan_id;
    while (spare->work_count > 0) {
        waits_add(spare, spare->ordered[spare->work[--spare->work_count]], down,
                  followers);
    }
}

/* Decides whether 'action' waits, and notes what that means for those before
 * it: to be called from the last action to the first. */
static void
action_order(struct spare *spare, struct mu_sched_action *action)
{
    struct outlook *outlook = &spare->outlooks[action->plan_id];
    struct mu_sched_action *start = NULL;

    *outlook = look(spare, action);
    if (is_down(action)) {
        start = target_find(spare, action, outlook);
        outlook->is_urgent |= !start;
        start = start && follows_parting(spare, action) ? NULL : start;
    } else if (is_announcement(action) && !outlook->is_urgent) {
        start = outlook->start;
    }
    if (start) {
        down_order(spare, action, start);
    }
    outlook->is_urgent |=
        action->verb == MU_VERB_FENCE || action->verb == MU_VERB_SHUTDOWN;
}

/* Actions that wait for each other, found by Tarjan's algorithm. By place in
 * the order, where nothing else is said. */
struct knots {
    uint32_t *number; /* In order of the visit, from 1 on; 0: not visited. */
    uint32_t *low;
    uint32_t *knot;              /* From 1 on; 0: not known yet. */
    const struct mu_edge **next; /* Where to go on. */
    uint32_t *open;  /* Whose knot is not known yet, in order of the visit. */
    uint32_t *stops; /* By knot: a stop that was tied, one more; or 0. */
    uint32_t *next_stop; /* The next one in its knot, likewise. */
    uint32_t open_count;
    uint32_t numbers_count;
    uint32_t knots_count;
};

static void
knots_enter(const struct spare *spare, struct knots *knots, uint32_t at)
{
    knots->number[at] = ++knots->numbers_count;
    knots->low[at] = knots->number[at];
    knots->open[knots->open_count++] = at;
    knots->next[at] = spare->ordered[at]->after;
}

/* Returns the next action after 'at' that nobody has visited, or NONE. */
static uint32_t
knots_next(struct knots *knots, uint32_t at)
{
    while (knots->next[at]) {
        const struct mu_edge *edge = knots->next[at];
        uint32_t then;

        knots->next[at] = edge->next_after;
        if (!counts(edge)) {
            continue;
        }
        then = edge->then->plan_id;
        if (knots->number[then] == 0) {
            return then;
        }
        if (knots->knot[then] == 0 && knots->number[then] < knots->low[at]) {
            knots->low[at] = knots->number[then];
        }
    }
    return MU_STATE_NONE;
}

static void
knot_close(struct knots *knots, uint32_t at)
{
    uint32_t one;

    knots->knots_count++;
    do {
        one = knots->open[--knots->open_count];
        knots->knot[one] = knots->knots_count;
    } while (one != at);
}

static void
knots_visit(const struct spare *spare, struct knots *knots, uint32_t first)
{
    uint32_t count = 0;

    knots_enter(spare, knots, first);
    spare->work[count++] = first;
    while (count > 0) {
        uint32_t at = spare->work[count - 1];
        uint32_t next = knots_next(knots, at);

        if (next != MU_STATE_NONE) {
            knots_enter(spare, knots, next);
            spare->work[count++] = next;
            continue;
        }
        if (knots->low[at] == knots->number[at]) {
            knot_close(knots, at);
        }
        count--;
        if (count > 0 && knots->low[at] < knots->low[spare->work[count - 1]]) {
            knots->low[spare->work[count - 1]] = knots->low[at];
        }
    }
}

static struct knots
knots_find(const struct spare *spare)
{
    struct mu_arena *arena = spare->sched->arena;
    size_t size = (size_t)spare->count + 1;
    struct knots knots = {
        .number = mu_arena_new(arena, uint32_t, size),
        .low = mu_arena_new(arena, uint32_t, size),
        .knot = mu_arena_new(arena, uint32_t, size),
        .next = mu_arena_new(arena, const struct mu_edge *, size),
        .open = mu_arena_new(arena, uint32_t, size),
        .stops = mu_arena_new(arena, uint32_t, size),
        .next_stop = mu_arena_new(arena, uint32_t, size),
    };

    for (uint32_t i = 0; i < spare->count; i++) {
        if (knots.number[i] == 0) {
            knots_visit(spare, &knots, i);
        }
    }
    return knots;
}

/* Gives up what 'at' waits for within its knot. */
static void
knot_untie(const struct spare *spare, struct knots *knots, uint32_t at)
{
    uint32_t knot = knots->knot[at];
    bool is_tied = false;

    for (struct mu_edge *edge = spare->ordered[at]->before; edge;
         edge = edge->next_before) {
        if ((edge->flags & MU_ORDER_SPARING) &&
            knots->knot[edge->first->plan_id] == knot) {
            edge->flags = 0;
            is_tied = true;
        }
    }
    if (is_tied) {
        knots->next_stop[at] = knots->stops[knot];
        knots->stops[knot] = at + 1;
    }
}

/* All that stops in the knot of 'at' waits for what 'at' waits for outside. */
static void
knot_share(const struct spare *spare, const struct knots *knots, uint32_t at)
{
    uint32_t knot = knots->knot[at];

    for (const struct mu_edge *edge = spare->ordered[at]->before;
         edge && knots->stops[knot] != 0; edge = edge->next_before) {
        uint32_t stop =
            counts(edge) && knots->knot[edge->first->plan_id] != knot
                ? knots->stops[knot]
                : 0;

        for (; stop != 0; stop = knots->next_stop[stop - 1]) {
            (void)mu_order_edge(spare->sched, edge->first,
                                spare->ordered[stop - 1], MU_ORDER_SPARING);
        }
    }
}

/* Two that change places would each wait for the other to go. Those that are
 * in such a knot do not wait for each other, but all of them for what any of
 * them waits for outside: then they go together. */
static void
knots_untie(const struct spare *spare)
{
    struct knots knots = knots_find(spare);

    for (uint32_t i = 0; i < spare->count; i++) {
        knot_untie(spare, &knots, i);
    }
    for (uint32_t i = 0; i < spare->count; i++) {
        knot_share(spare, &knots, i);
    }
}

bool
mu_spare_order(struct mu_sched *sched, struct mu_sched_action *const *ordered,
               uint32_t count)
{
    struct spare spare = {.sched = sched, .ordered = ordered, .count = count};
    bool is_any = false;

    for (uint32_t i = 0; i < count && !is_any; i++) {
        is_any = is_down(ordered[i]);
    }
    if (!is_any) {
        return false;
    }
    spare.outlooks =
        mu_arena_new(sched->arena, struct outlook, (size_t)count + 1);
    spare.work = mu_arena_new(sched->arena, uint32_t, (size_t)count + 1);
    for (uint32_t i = count; i > 0; i--) {
        action_order(&spare, ordered[i - 1]);
    }
    if (spare.is_backward) {
        knots_untie(&spare);
    }
    return spare.is_found;
}
