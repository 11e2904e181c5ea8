/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/update.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "model/update_mark.h"

bool
mu_update_is_unfinished(const struct mu_update *update)
{
    return update->state != MU_UPDATE_NONE && update->state < MU_UPDATE_ABORTED;
}

bool
mu_update_is_node_in_progress(const struct mu_update_node *node)
{
    return node->phase > MU_UPDATE_NODE_PENDING && node->phase < MU_UPDATE_NODE_DONE;
}

bool
mu_update_has_active_node(const struct mu_update *update)
{
    for (uint32_t i = 0; i < update->nodes_count; i++) {
        if (mu_update_is_node_in_progress(&update->nodes[i]) && !update->nodes[i].is_failed) {
            return true;
        }
    }
    return false;
}

bool
mu_update_needs_user(const struct mu_update *update)
{
    return update->state == MU_UPDATE_FAILED ||
           (update->state == MU_UPDATE_PAUSED && update->baseline.is_violated);
}

struct mu_update_services
mu_update_find_failbacks(const struct mu_update *update, const char *name)
{
    for (uint32_t i = 0; mu_update_is_unfinished(update) && i < update->nodes_count; i++) {
        const struct mu_update_node *node = &update->nodes[i];

        if (node->phase == MU_UPDATE_NODE_FAILING_BACK && !node->is_failed &&
            strcmp(node->name, name) == 0) {
            return node->returns;
        }
    }
    return (struct mu_update_services){0};
}

const char *
mu_update_get_node_mark(const struct mu_update *update, const char *name)
{
    if (!mu_update_is_unfinished(update) || update->started_ms == 0) {
        return NULL;
    }
    for (uint32_t i = 0; i < update->nodes_count; i++) {
        const struct mu_update_node *node = &update->nodes[i];
        const enum mu_update_phase phase = node->phase;

        if (phase == MU_UPDATE_NODE_SKIPPED || strcmp(node->name, name) != 0) {
            continue;
        }
        if (phase == MU_UPDATE_NODE_PENDING) {
            return MU_UPDATE_MARK_WAITING;
        }
        if (phase == MU_UPDATE_NODE_FAILING_BACK && !node->is_failed) {
            return MU_UPDATE_MARK_DONE;
        }
        if (phase < MU_UPDATE_NODE_CATCHING_UP) {
            return MU_UPDATE_MARK_DRAINED;
        }
        return update->state == MU_UPDATE_FAILED ? MU_UPDATE_MARK_SUSPECT : MU_UPDATE_MARK_DONE;
    }
    return NULL;
}

bool
mu_update_is_node_drained(const struct mu_update *update, const char *name)
{
    const char *mark = mu_update_get_node_mark(update, name);

    return mu_update_mark_is_drained(mark);
}

bool
mu_update_is_command_job(const struct mu_update *update, uint64_t job)
{
    for (uint32_t i = 0; mu_update_is_unfinished(update) && i < update->nodes_count; i++) {
        if (update->nodes[i].job == job) {
            return update->nodes[i].phase == MU_UPDATE_NODE_UPDATING;
        }
    }
    return false;
}

static bool
is_scheduled(const struct mu_update *update)
{
    return update->state == MU_UPDATE_RUNNING && update->started_ms == 0 &&
           update->options.start_ms != 0;
}

const char *
mu_update_state_name(const struct mu_update *update)
{
    static const char *const names[] = {"none",     "running", "paused", "failed",
                                        "aborting", "aborted", "done"};

    return is_scheduled(update) ? "scheduled" : names[update->state];
}

const char *
mu_update_phase_name(enum mu_update_phase phase)
{
    static const char *const names[] = {"pending",   "draining", "updating",    "updated",
                                        "rebooting", "probing",  "catching-up", "failing-back",
                                        "done",      "skipped"};

    return names[phase];
}

const char *
mu_update_describe(const struct mu_update *update, struct mu_arena *arena)
{
    uint32_t counts[MU_UPDATE_NODE_SKIPPED + 1] = {0};
    uint32_t unfinished = 0;
    struct mu_text_buffer text;
    char start[MU_TIME_SIZE];

    if (update->state == MU_UPDATE_NONE) {
        return "no cluster update has been started";
    }
    for (uint32_t i = 0; i < update->nodes_count; i++) {
        counts[update->nodes[i].phase]++;
        unfinished += update->nodes[i].job != 0 && update->nodes[i].phase < MU_UPDATE_NODE_DONE;
    }
    mu_text_buffer_init(&text, arena);
    mu_text_buffer_add(&text, "update %" PRIu64 " %s %s", update->id,
                       update->state == MU_UPDATE_FAILED ? "has" : "is",
                       mu_update_state_name(update));
    if (is_scheduled(update)) {
        mu_time_format(update->options.start_ms, start);
        mu_text_buffer_add(&text, " for %s", start);
    } else if (update->started_ms != 0) {
        mu_text_buffer_add(&text, ": %" PRIu32 " of %" PRIu32 " node%s updated",
                           counts[MU_UPDATE_NODE_DONE], update->nodes_count,
                           update->nodes_count == 1 ? "" : "s");
    }
    if (counts[MU_UPDATE_NODE_SKIPPED] > 0) {
        mu_text_buffer_add(&text, ", %" PRIu32 " skipped", counts[MU_UPDATE_NODE_SKIPPED]);
    }
    if (update->state == MU_UPDATE_ABORTED && unfinished > 0) {
        mu_text_buffer_add(&text, ", %" PRIu32 " left unfinished", unfinished);
    }
    if (update->state == MU_UPDATE_PAUSED && update->baseline.is_violated) {
        mu_text_buffer_add(&text, "; %s", update->waiting);
    } else if (update->state == MU_UPDATE_DONE && *update->waiting) {
        mu_text_buffer_add(&text, "; meanwhile, %s", update->waiting);
    }
    return text.data;
}

const char *
mu_update_describe_node(const struct mu_update *update, const struct mu_update_node *node,
                        struct mu_arena *arena)
{
    static const char *const phrases[] = {
        "is pending",   "is draining",     "is running the command", "has finished the command",
        "is rebooting", "is being probed", "is catching up",         "gets its resources back",
        "is done",      "is skipped"};
    const char *text =
        mu_text_make(arena, "update %" PRIu64 ": node \"%s\" %s", update->id, node->name,
                     node->is_failed ? "cannot be updated" : phrases[node->phase]);

    if (*node->reason) {
        return mu_text_make(arena, "%s: %s", text, node->reason);
    }
    if (update->state == MU_UPDATE_ABORTED && mu_update_is_node_in_progress(node)) {
        return mu_text_make(arena, "update %" PRIu64 ": node \"%s\" was left in phase %s",
                            update->id, node->name, mu_update_phase_name(node->phase));
    }
    return node->phase == MU_UPDATE_NODE_UPDATING
               ? mu_text_make(arena, "%s (job %" PRIu64 ")", text, node->job)
               : text;
}
