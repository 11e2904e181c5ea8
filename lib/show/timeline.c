/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/timeline.h"

#include <stdlib.h>
#include <string.h>

#include "base/field.h"
#include "base/text.h"
#include "model/stateless.h"
#include "replica/safety.h"
#include "show/show.h"

enum {
    TIMELINES_COUNT_MAX = 100,
    STEPS_COUNT_MAX = 400,
    CAUSE_SIZE = 512,
    QUIET_MS = 1000, /* Without a step it takes this long to call it over. */
};

struct mu_timeline {
    json_t *all; /* Oldest first. */
};

struct mu_timeline *
mu_timeline_new(void)
{
    struct mu_timeline *timeline = calloc(1, sizeof(*timeline));

    if (timeline) {
        timeline->all = json_array();
    }
    return timeline;
}

void
mu_timeline_free(struct mu_timeline *timeline)
{
    if (timeline) {
        json_decref(timeline->all);
        free(timeline);
    }
}

static bool
is_open(const json_t *one)
{
    return json_is_null(json_object_get(one, "settled_after_ms"));
}

static void
shorten(struct mu_timeline *timeline)
{
    if (json_array_size(timeline->all) > TIMELINES_COUNT_MAX) {
        (void)json_array_remove(timeline->all, 0);
    }
}

void
mu_timeline_begin(struct mu_timeline *timeline, const char *id,
                  const char *node, const char *resource, int64_t wall_ms)
{
    const json_t *one;
    size_t i;

    json_array_foreach(timeline->all, i, one)
    {
        if (resource && is_open(one)) {
            return;
        }
    }
    (void)json_array_append_new(
        timeline->all,
        json_pack("{s:s, s:s?, s:s?, s:o, s:I, s:n, s:n, s:n, s:n, s:[]}", "id",
                  id, "node", node, "resource", resource, "lost",
                  mu_show_time(wall_ms), "lost_ms", (json_int_t)wall_ms,
                  "fence_asked_after_ms", "fence_done_after_ms",
                  "first_start_after_ms", "settled_after_ms", "steps"));
    shorten(timeline);
}

void
mu_timeline_flag(struct mu_timeline *timeline, const char *id, const char *flag)
{
    size_t count = json_array_size(timeline->all);
    json_t *last = count > 0 ? json_array_get(timeline->all, count - 1) : NULL;

    if (mu_text_equal_or_null(mu_field_text(last, "id"), id)) {
        (void)json_object_set_new(last, flag, json_true());
    }
}

static int64_t
begun_ms(const json_t *one)
{
    return mu_field_number(one, "lost_ms");
}

void
mu_timeline_recall(struct mu_timeline *timeline, json_t *one)
{
    if (json_is_string(json_object_get(one, "id")) &&
        json_is_integer(json_object_get(one, "lost_ms")) &&
        json_is_integer(json_object_get(one, "settled_after_ms")) &&
        json_is_array(json_object_get(one, "steps"))) {
        size_t at = json_array_size(timeline->all);

        /* What another node tells may be older than what has begun here. */
        while (at > 0 &&
               begun_ms(json_array_get(timeline->all, at - 1)) > begun_ms(one)) {
            at--;
        }
        (void)json_array_insert(timeline->all, at, one);
        shorten(timeline);
    }
}

void
mu_timeline_note(struct mu_timeline *timeline, const json_t *note,
                 int64_t wall_ms)
{
    const json_t *one;
    size_t i;

    json_array_foreach(timeline->all, i, one)
    {
        json_t *steps = json_object_get(one, "steps");

        if (is_open(one) && json_array_size(steps) < STEPS_COUNT_MAX) {
            json_t *step = json_copy((json_t *)(uintptr_t)note);
            int64_t after_ms = wall_ms - begun_ms(one);

            (void)json_object_set_new(
                step, "after_ms",
                json_integer((json_int_t)(after_ms > 0 ? after_ms : 0)));
            (void)json_array_append_new(steps, step);
        }
    }
}

/* Sets a moment that is not known yet. */
static void
set(json_t *one, const char *name, int64_t wall_ms)
{
    if (json_is_null(json_object_get(one, name)) && wall_ms >= begun_ms(one)) {
        (void)json_object_set_new(
            one, name, json_integer((json_int_t)(wall_ms - begun_ms(one))));
    }
}

void
mu_timeline_fence(struct mu_timeline *timeline, const char *target,
                  const struct mu_state_fence *fence, int64_t wall_ms)
{
    json_t *one;
    size_t i;

    json_array_foreach(timeline->all, i, one)
    {
        const char *node = mu_field_text(one, "node");

        if (!node || strcmp(node, target) != 0 || !is_open(one)) {
            continue;
        }
        if (*fence->cause) {
            char cause[CAUSE_SIZE];

            (void)mu_text_format(cause, sizeof(cause), "%s", fence->cause);
            (void)json_object_set_new(one, "fence_cause",
                                      json_string(mu_show_clean(cause)));
        }
        if (json_is_string(json_object_get(one, "resource"))) {
            continue;
        }
        set(one, "fence_asked_after_ms",
            fence->asked_wall_ms > begun_ms(one) ? fence->asked_wall_ms : begun_ms(one));
        if (fence->state == MU_FENCE_DONE) {
            set(one, "fence_done_after_ms", wall_ms);
        }
    }
}

void
mu_timeline_split(struct mu_timeline *timeline, const char *node)
{
    for (size_t i = json_array_size(timeline->all); i > 0; i--) {
        json_t *one = json_array_get(timeline->all, i - 1);

        if (!json_is_string(json_object_get(one, "resource")) &&
            mu_text_equal_or_null(mu_field_text(one, "node"), node)) {
            (void)json_object_set_new(one, "split_brain", json_true());
            return;
        }
    }
}

/* Nothing of a lost node starts before it is fenced. */
static bool
is_recovering(const json_t *one)
{
    return json_is_string(json_object_get(one, "resource")) ||
           !json_is_null(json_object_get(one, "fence_done_after_ms"));
}

static bool
is_fencing_waived(const struct mu_state *state)
{
    return state->config && (!state->config->options.fencing_enabled ||
                             mu_stateless_applies_to_all(state->config, state->wall_ms));
}

void
mu_timeline_start(struct mu_timeline *timeline, const char *resource,
                  const struct mu_status_context *sight)
{
    json_t *one;
    size_t i;

    json_array_foreach(timeline->all, i, one)
    {
        const char *failed = mu_field_text(one, "resource");

        if (is_open(one) && (failed ? strcmp(failed, resource) == 0
                                    : is_recovering(one) || is_fencing_waived(sight->state))) {
            set(one, "first_start_after_ms", sight->wall_ms);
        }
    }
}

static bool
is_node_off(const json_t *one, const struct mu_state *state)
{
    const char *name = mu_field_text(one, "node");
    const struct mu_state_node *node = name ? mu_state_find_node_by_name(state, name) : NULL;

    return node && node->state == MU_NODE_STATE_DOWN && node->was_fenced;
}

/* Without a fencing, a node can return, be written off or be removed. */
static bool
needs_no_fencing(const json_t *one, const struct mu_state *state)
{
    const char *name = mu_field_text(one, "node");
    const struct mu_state_node *node = name ? mu_state_find_node_by_name(state, name) : NULL;

    return !node || node->state == MU_NODE_STATE_ACTIVE || node->state == MU_NODE_STATE_DOWN ||
           (is_fencing_waived(state) && (state->is_quorate || mu_safety_is_provisional(state)));
}

void
mu_timeline_look(struct mu_timeline *timeline,
                 const struct mu_status_context *sight, json_t *ended)
{
    json_t *one;
    size_t i;

    json_array_foreach(timeline->all, i, one)
    {
        bool has_steps = json_array_size(json_object_get(one, "steps")) > 1;

        if (!is_open(one)) {
            continue;
        }
        /* A forced start confirms a node without a fencing operation. */
        if (!is_recovering(one) && is_node_off(one, sight->state)) {
            set(one, "fence_done_after_ms", sight->wall_ms);
        }
        if (sight->is_idle && (is_recovering(one) || needs_no_fencing(one, sight->state)) &&
            (has_steps || sight->wall_ms - begun_ms(one) >= QUIET_MS)) {
            set(one, "settled_after_ms", sight->wall_ms);
            if (!is_open(one)) {
                (void)json_array_append(ended, one);
            }
        }
    }
}

json_t *
mu_timeline_list(const struct mu_timeline *timeline)
{
    json_t *list = json_array();
    const json_t *one;
    size_t i;

    json_array_foreach(timeline->all, i, one)
    {
        json_t *copy = json_copy((json_t *)(uintptr_t)one);

        (void)json_object_del(copy, "steps");
        (void)json_array_append_new(list, copy);
    }
    return list;
}

json_t *
mu_timeline_ended(const struct mu_timeline *timeline)
{
    json_t *list = json_array();
    json_t *one;
    size_t i;

    json_array_foreach(timeline->all, i, one)
    {
        if (!is_open(one)) {
            (void)json_array_append(list, one);
        }
    }
    return list;
}

json_t *
mu_timeline_get(const struct mu_timeline *timeline, const char *id, const char *lost)
{
    json_t *found = NULL;
    json_t *one;
    size_t i;

    json_array_foreach(timeline->all, i, one)
    {
        const char *its = mu_field_text(one, "id");
        const char *begun = mu_field_text(one, "lost");

        if ((!id || mu_text_equal_or_null(its, id)) &&
            (!lost || mu_text_equal_or_null(begun, lost))) {
            found = one;
        }
    }
    if (json_array_size(json_object_get(found, "steps")) >= STEPS_COUNT_MAX) {
        found = json_copy(found);
        (void)json_object_set_new(found, "truncated", json_true());
        return found;
    }
    return json_incref(found);
}
