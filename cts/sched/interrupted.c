/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sched/interrupted.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/vec.h"
#include "model/params.h"
#include "sched/sched.h"
#include "whatif/inject.h"

enum { STEPS_MAX = 8, TRIED_MAX = 8, SHOWN_MAX = 6, OP_ID = 1000 };

struct lines {
    MU_VEC(const char *) items;
};

struct inspection {
    struct mu_arena *arena;
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;
    struct mu_text_buffer *found;
};

static const char *
meta_of(const struct mu_action *action, const char *name)
{
    return mu_pair_find(action->meta, action->meta_count, name);
}

/* Without the numbers of instances: they may change from plan to plan. */
static const char *
action_text(const struct inspection *inspection, const struct mu_action *action)
{
    const char *when = meta_of(action, "notify_type");

    return mu_text_make(inspection->arena, "%s %s%s%s%s on %s every %lld ms",
                        mu_plan_word(action->task, action->op.name), when ? when : "",
                        when ? " " : "", when ? meta_of(action, "notify_operation") : "",
                        action->op.resource ? action->op.resource : "",
                        action->node == MU_PLAN_NONE
                            ? "no node"
                            : inspection->snapshot->status->nodes[action->node].name,
                        (long long)action->op.interval_ms);
}

static int
line_cmp(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Returns whether 'action' probes the guest of the container that 'begun' starts. Such a probe is
 * planned only once the container counts as active. */
static bool
is_guest_probe(const struct inspection *inspection, const struct mu_action *action,
               const struct mu_action *begun)
{
    uint32_t guest = begun->task != MU_TASK_START || begun->primitive == MU_PLAN_NONE
                         ? MU_CONFIG_NONE
                         : inspection->snapshot->config->resources[begun->primitive].guest_node;

    return guest != MU_CONFIG_NONE && action->task == MU_TASK_MONITOR &&
           action->op.interval_ms == 0 &&
           inspection->snapshot->status->nodes[action->node].config_node == guest;
}

/* What 'plan' is still to do, once the action 'begun' of the first plan has started. */
static struct lines
lines_make(const struct inspection *inspection, const struct mu_plan *plan, uint32_t begun)
{
    struct lines lines = {0};

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        if (action->kind != MU_ACTION_PSEUDO && !action->in_flight &&
            action != &inspection->plan->actions[begun] &&
            !is_guest_probe(inspection, action, &inspection->plan->actions[begun])) {
            *mu_vec_add(inspection->arena, &lines.items) = action_text(inspection, action);
        }
    }
    if (lines.items.count > 0) {
        qsort(lines.items.items, lines.items.count, sizeof(const char *), line_cmp);
    }
    return lines;
}

/* What was told before is in the plan as well, so that it is not forgotten. */
static bool
has_ended(const struct inspection *inspection, uint64_t op_id)
{
    const struct mu_status *status = inspection->snapshot->status;

    for (uint32_t i = 0; i < status->notices_count; i++) {
        if (op_id != 0 && status->notices[i].op_id == op_id) {
            return status->notices[i].has_ended;
        }
    }
    return false;
}

static bool
is_first(const char *list, const char *word)
{
    size_t length = strcspn(list, " ");

    return strlen(word) == length && strncmp(list, word, length) == 0;
}

/* Whether what the notice is about is still to be done by the first instance of
 * a list on the first node of another. What the plan does not do had ended when it
 * was made, or waits for a node to be fenced when that is not allowed. */
static bool
is_open(const struct inspection *inspection, const struct mu_status_notice *notice,
        const char *instance, const char *node)
{
    const struct mu_status *status = inspection->snapshot->status;
    const struct mu_status_node *nodes = status->nodes;

    for (uint32_t i = 0; i < inspection->plan->actions_count; i++) {
        const struct mu_action *action = &inspection->plan->actions[i];
        const char *name = action->instance ? action->instance : action->op.resource;

        if (action->kind != MU_ACTION_NODE && action->node != MU_PLAN_NONE && name &&
            strcmp(mu_plan_task_name(action->task), notice->task) == 0 &&
            is_first(instance, name) && is_first(node, nodes[action->node].name)) {
            return true;
        }
    }
    for (uint32_t i = 0; i < status->nodes_count && !notice->is_post; i++) {
        if (is_first(node, nodes[i].name)) {
            return !nodes[i].is_member;
        }
    }
    return false;
}

/* Appends the first of 'instances' and the first of 'nodes'. */
static void
place_add(struct mu_text_buffer *text, const char *instances, const char *nodes)
{
    mu_text_buffer_add(text, "%s%.*s@%.*s", text->length > 0 ? " " : "",
                       (int)strcspn(instances, " "), instances, (int)strcspn(nodes, " "), nodes);
}

/* What the plan is about to tell, of which nothing has started but 'begun'. */
static void
notices_make(const struct inspection *inspection, uint32_t begun, struct mu_status *status)
{
    status->notices = mu_arena_new(inspection->arena, struct mu_status_notice,
                                   (size_t)inspection->plan->actions_count + 1);
    status->notices_count = 0;
    for (uint32_t i = 0; i < inspection->plan->actions_count; i++) {
        const struct mu_action *action = &inspection->plan->actions[i];
        struct mu_status_notice *notice = &status->notices[status->notices_count];
        struct mu_text_buffer about;
        struct mu_text_buffer news;
        const char *instance;
        const char *node;

        if (action->task != MU_TASK_NOTIFY || action->kind == MU_ACTION_PSEUDO) {
            continue;
        }
        status->notices_count++;
        notice->op_id = i == begun ? OP_ID : action->in_flight;
        notice->has_ended = has_ended(inspection, action->in_flight);
        notice->resource = action->op.resource;
        notice->node = action->node;
        notice->is_post = strcmp(meta_of(action, "notify_type"), "post") == 0;
        notice->task = meta_of(action, "notify_operation");
        notice->meta = action->meta;
        notice->meta_count = action->meta_count;
        instance =
            meta_of(action, mu_text_make(inspection->arena, "notify_%s_resource", notice->task));
        node = meta_of(action, mu_text_make(inspection->arena, "notify_%s_uname", notice->task));
        mu_text_buffer_init(&about, inspection->arena);
        mu_text_buffer_add(&about, "%s", "");
        mu_text_buffer_init(&news, inspection->arena);
        mu_text_buffer_add(&news, "%s", "");
        while (*(instance += strspn(instance, " "))) {
            node += strspn(node, " ");
            place_add(&about, instance, node);
            if (notice->is_post != is_open(inspection, notice, instance, node)) {
                place_add(&news, instance, node);
            }
            instance += strcspn(instance, " ");
            node += strcspn(node, " ");
        }
        notice->about = about.data;
        notice->news = news.data;
    }
}

/* The cluster at the moment when 'begun' has been started, and nothing else. */
static const struct mu_snapshot *
begin(const struct inspection *inspection, uint32_t begun)
{
    const struct mu_action *action = &inspection->plan->actions[begun];
    struct mu_snapshot *now = mu_arena_copy(inspection->arena, inspection->snapshot, sizeof(*now));
    struct mu_status *status =
        mu_arena_copy(inspection->arena, inspection->snapshot->status, sizeof(*status));
    uint32_t count = status->flights_count;

    notices_make(inspection, begun, status);
    now->status = status;
    if (action->task == MU_TASK_NOTIFY) {
        return now;
    }
    status->flights = mu_arena_new(inspection->arena, struct mu_status_flight, (size_t)count + 1);
    for (uint32_t i = 0; i < count; i++) {
        status->flights[i] = inspection->snapshot->status->flights[i];
    }
    status->flights[status->flights_count++] = (struct mu_status_flight){
        .op_id = OP_ID,
        .op.resource = action->kind == MU_ACTION_RESOURCE ? action->op.resource : NULL,
        .op.name = action->op.name,
        .op.interval_ms = action->op.interval_ms,
        .node = action->node,
        .migrate_source = meta_of(action, "migrate_source"),
        .migrate_target = meta_of(action, "migrate_target")};
    return now;
}

/* What does not end at once. */
static bool
takes_time(const struct mu_action *action)
{
    return (action->kind == MU_ACTION_RESOURCE || action->kind == MU_ACTION_FENCE) &&
           action->task != MU_TASK_CANCEL && action->task != MU_TASK_DELETE &&
           action->task != MU_TASK_LRM_DELETE;
}

static void
started_check(const struct inspection *inspection, uint32_t begun)
{
    const struct mu_snapshot *now = begin(inspection, begun);
    const struct mu_plan *again = mu_sched_plan(inspection->arena, now, MU_SCHED_AHEAD);
    const struct lines before = lines_make(inspection, inspection->plan, begun);
    const struct lines after = lines_make(inspection, again, begun);
    bool is_known = false;
    unsigned shown = 0;
    size_t i = 0;
    size_t j = 0;

    for (uint32_t k = 0; k < again->actions_count; k++) {
        is_known |= again->actions[k].in_flight == OP_ID;
    }
    if (!is_known) {
        mu_text_buffer_add(inspection->found, "interrupted: %s: it is not known\n",
                           action_text(inspection, &inspection->plan->actions[begun]));
    }
    while (shown < SHOWN_MAX && (i < before.items.count || j < after.items.count)) {
        int order = i == before.items.count  ? 1
                    : j == after.items.count ? -1
                                             : strcmp(before.items.items[i], after.items.items[j]);

        if (order != 0) {
            mu_text_buffer_add(inspection->found, "interrupted: %s: %s %s\n",
                               action_text(inspection, &inspection->plan->actions[begun]),
                               order < 0 ? "no longer" : "now",
                               order < 0 ? before.items.items[i] : after.items.items[j]);
            shown++;
        }
        i += order <= 0;
        j += order >= 0;
    }
}

/* Marks what nothing real comes before. The fencing of a guest is real: it changes the status. */
static bool *
ready_find(const struct inspection *inspection)
{
    uint32_t count = inspection->plan->actions_count;
    bool *is_ready = mu_arena_new(inspection->arena, bool, (size_t)count + 1);
    bool is_moving = true;

    while (is_moving) {
        is_moving = false;
        for (uint32_t i = 0; i < count; i++) {
            const struct mu_action *action = &inspection->plan->actions[i];
            bool may = !is_ready[i];

            for (uint32_t k = 0; k < action->after_count && may; k++) {
                const struct mu_action *first = &inspection->plan->actions[action->after[k]];

                may = is_ready[action->after[k]] && first->kind == MU_ACTION_PSEUDO &&
                      !mu_plan_is_implied_fencing(first);
            }
            is_ready[i] |= may;
            is_moving |= may;
        }
    }
    return is_ready;
}

/* The cluster when all that is ready has been done, and nothing else. */
static const struct mu_snapshot *
step(const struct inspection *inspection, const bool *is_ready)
{
    uint32_t count = inspection->plan->actions_count;
    struct mu_plan *part = mu_arena_copy(inspection->arena, inspection->plan, sizeof(*part));
    struct mu_action *actions =
        mu_arena_copy(inspection->arena, inspection->plan->actions, count * sizeof(*actions));

    part->actions = actions;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t *itself = mu_arena_new(inspection->arena, uint32_t, 1);

        *itself = i;
        if (!is_ready[i]) {
            actions[i].after = itself; /* It is never done. */
            actions[i].after_count = 1;
        }
    }
    return mu_inject_plan(inspection->arena, inspection->snapshot, part);
}

/* Returns whether what has started changes where the rest goes: it takes up room, or
 * the number of an instance that means something. */
static bool
may_reconsider(const struct inspection *inspection)
{
    const struct mu_config *config = inspection->snapshot->config;
    const struct mu_status *status = inspection->snapshot->status;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_params_context context = {
            .config = config, .resource = i, .now_ms = inspection->snapshot->now_ms};
        const char *value = mu_params_meta(&context, "globally-unique", NULL);
        bool is_unique;

        if (value && mu_text_parse_bool(value, &is_unique) == 0 && is_unique) {
            return true;
        }
    }
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        for (uint32_t k = 0; k < status->nodes[i].attributes_count; k++) {
            if (strncmp(status->nodes[i].attributes[k].name, "master-", 7) == 0 &&
                strchr(status->nodes[i].attributes[k].name, ':')) {
                return true; /* As agents of old say it. */
            }
        }
    }
    return inspection->plan->is_in_loop ||
           strcmp(config->options.placement_strategy, "default") != 0;
}

void
mu_interrupted_check(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                     struct mu_text_buffer *found)
{
    struct inspection inspection = {.arena = arena, .snapshot = snapshot, .found = found};

    for (unsigned steps = 0; steps < STEPS_MAX; steps++) {
        const bool *is_ready;
        unsigned tried = 0;

        inspection.plan = mu_sched_plan(arena, inspection.snapshot, MU_SCHED_AHEAD);
        if (inspection.plan->actions_count == 0 || may_reconsider(&inspection)) {
            return;
        }
        is_ready = ready_find(&inspection);
        for (uint32_t i = 0; i < inspection.plan->actions_count && tried < TRIED_MAX; i++) {
            if (is_ready[i] && takes_time(&inspection.plan->actions[i]) &&
                !inspection.plan->actions[i].in_flight) {
                started_check(&inspection, i);
                tried++;
            }
        }
        inspection.snapshot = step(&inspection, is_ready);
    }
}

struct mu_interruption
mu_interrupted_step(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                    const struct mu_plan *plan, unsigned choice)
{
    const struct inspection inspection = {.arena = arena, .snapshot = snapshot, .plan = plan};
    const bool *is_ready = ready_find(&inspection);
    struct mu_interruption next = {
        .after = mu_inject_plan(arena, snapshot, mu_inject_find_step(arena, plan))};

    for (uint32_t i = 0; i < plan->actions_count && !next.begun; i++) {
        const uint32_t at = (i + choice) % plan->actions_count;

        if (is_ready[at] && takes_time(&plan->actions[at]) && !plan->actions[at].in_flight) {
            next.begun = &plan->actions[at];
            next.during = begin(&inspection, at);
        }
    }
    return next;
}

bool
mu_interrupted_is_awaited(struct mu_arena *arena, const struct mu_plan *plan)
{
    const struct inspection inspection = {.arena = arena, .plan = plan};
    const bool *is_ready = ready_find(&inspection);
    const struct mu_action *begun =
        MU_FIND(one, plan->actions, plan->actions_count, one->in_flight == OP_ID);

    return begun &&
           !MU_ANY(one, plan->actions, plan->actions_count,
                   !one->in_flight && is_ready[one - plan->actions] && one->kind == begun->kind &&
                       one->task == begun->task && one->task != MU_TASK_NOTIFY &&
                       one->task != MU_TASK_STOP && one->node == begun->node &&
                       one->op.interval_ms == begun->op.interval_ms &&
                       mu_text_equal_or_null(one->instance, begun->instance) &&
                       mu_text_equal_or_null(one->op.name, begun->op.name) &&
                       mu_text_equal_or_null(one->op.resource, begun->op.resource));
}
