/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The transition summary of crm_simulate. */

#include <string.h>

#include "model/names.h"
#include "tools/common/config/xml.h"
#include "tools/common/preview/plan_names.h"
#include "tools/pcmk/simulate.h"

enum { WIDTH_MIN = 5 };

struct summary {
    struct mu_arena *arena;
    const struct mu_snapshot *snapshot;
    struct mu_classic_page *page;
    int name_width;
    int detail_width;
};

/* Roles and nodes of a change: the text, and the same as XML attributes. */
struct detail {
    const char *text;
    const char *pairs[8];
};

static struct detail
role_and_node_detail_make(const struct summary *summary, const struct mu_plan_change *change)
{
    struct mu_arena *arena = summary->arena;
    const char *from = mu_plan_names_node(summary->snapshot, change->from);
    const char *to = mu_plan_names_node(summary->snapshot, change->to);
    const char *role = mu_names_role(change->role);
    const char *next = mu_names_role(change->next_role);
    bool has_roles = change->role > MU_ROLE_STARTED || change->next_role == MU_ROLE_PROMOTED;
    bool stays = change->from == change->to;

    if (!from && has_roles) {
        return (struct detail){mu_text_make(arena, "%s -> %s %s", role, next, to),
                               {"role", role, "next-role", next, "dest", to}};
    }
    if (!from) {
        return (struct detail){to, {"node", to}};
    }
    if (!to || (stays && change->role == change->next_role)) {
        return (struct detail){has_roles ? mu_text_make(arena, "%s %s", role, from) : from,
                               {"role", has_roles ? role : NULL, to ? "source" : "node", from}};
    }
    if (change->role == change->next_role) {
        return (struct detail){mu_text_make(arena, "%s -> %s%s%s", from, to, has_roles ? " " : "",
                                            has_roles ? role : ""),
                               {"source", from, "dest", to, "role", has_roles ? role : NULL}};
    }
    if (stays) {
        return (struct detail){mu_text_make(arena, "%s -> %s %s", role, next, from),
                               {"role", role, "next-role", next, "source", from}};
    }
    return (struct detail){mu_text_make(arena, "%s %s -> %s %s", role, from, next, to),
                           {"role", role, "source", from, "next-role", next, "dest", to}};
}

static const char *
action_reason_text(struct mu_arena *arena, const struct mu_plan_change *change)
{
    switch (change->cause) {
    case MU_CAUSE_NONE:
        break;
    case MU_CAUSE_NO_NODE:
        return "node availability";
    case MU_CAUSE_QUORUM:
        return "no quorum";
    case MU_CAUSE_FREEZE:
        return "quorum freeze";
    case MU_CAUSE_DEFINITION:
        return "resource definition change";
    case MU_CAUSE_REQUIRED:
        return mu_text_make(arena, "required %s %s", change->other, change->other_task);
    case MU_CAUSE_UNRUNNABLE:
        return mu_text_make(arena, "unrunnable %s %s", change->other, change->other_task);
    case MU_CAUSE_COLOCATION:
        return mu_text_make(arena, "colocation with %s", change->other);
    }
    return NULL;
}

static void
change_write(struct summary *summary, const struct mu_plan_change *change)
{
    static const char *const words[][2] = {
        [MU_OUTLINE_START] = {"Start", "start"},
        [MU_OUTLINE_STOP] = {"Stop", "stop"},
        [MU_OUTLINE_MOVE] = {"Move", "move"},
        [MU_OUTLINE_RESTART] = {"Restart", "restart"},
        [MU_OUTLINE_RECOVER] = {"Recover", "recover"},
        [MU_OUTLINE_MIGRATE] = {"Migrate", "migrate"},
        [MU_OUTLINE_RELOAD] = {"Reload", "reload"},
        [MU_OUTLINE_PROMOTE] = {"Promote", "promote"},
        [MU_OUTLINE_DEMOTE] = {"Demote", "demote"},
        [MU_OUTLINE_REPROMOTE] = {"Re-promote", "re-promote"},
    };
    const struct detail detail = role_and_node_detail_make(summary, change);
    const char *reason = action_reason_text(summary->arena, change);
    const char *pairs[17] = {"action", words[change->kind][1], "resource", change->instance};
    const char *remark = reason ? mu_text_make(summary->arena, "  due to %s%s", reason,
                                               change->is_blocked ? " (blocked)" : "")
                         : change->is_blocked ? "  blocked"
                                              : "";
    size_t count = 4;

    for (size_t i = 0; i < 8 && detail.pairs[i]; i += 2) {
        pairs[count++] = detail.pairs[i];
        pairs[count++] = detail.pairs[i + 1];
    }
    pairs[count++] = "reason";
    pairs[count++] = reason;
    pairs[count++] = "blocked";
    pairs[count] = change->is_blocked ? "true" : NULL;
    mu_classic_page_add_entry(summary->page,
                              mu_text_make(summary->arena, "%-8s   %-*s   ( %*s )%s",
                                           words[change->kind][0], summary->name_width,
                                           change->instance, summary->detail_width, detail.text,
                                           remark),
                              "rsc_action", pairs);
}

/* Returns Pacemaker's words for why a node is fenced, where it has fixed ones. */
static const char *
fence_reason(struct mu_arena *arena, const struct mu_plan_node *node)
{
    switch (node->unclean_kind) {
    case MU_UNCLEAN_LOST:
        return "peer is no longer part of the cluster";
    case MU_UNCLEAN_UNSEEN:
        return "node is unclean";
    case MU_UNCLEAN_NO_DAEMON:
        return "peer process is no longer available";
    case MU_UNCLEAN_REQUESTED:
        return "termination was requested";
    case MU_UNCLEAN_NO_QUORUM:
        return "cluster does not have quorum";
    case MU_UNCLEAN_UNREACHABLE:
        return "remote connection is unrecoverable";
    case MU_UNCLEAN_FAILURE:
        return mu_text_make(arena, "%s failed there", node->unclean_resource);
    case MU_UNCLEAN_OTHER:
        break;
    }
    return node->unclean_cause;
}

void
mu_pcmk_summary_write(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
                      struct mu_classic_page *page)
{
    struct summary summary = {page->text->arena, snapshot, page, WIDTH_MIN, WIDTH_MIN};

    for (uint32_t i = plan->actions_count; i > 0; i--) {
        const struct mu_action *action = &plan->actions[i - 1];
        const char *node = mu_plan_names_node(snapshot, action->node);
        const char *task;
        const char *reason;

        if (action->kind != MU_ACTION_FENCE) {
            continue;
        }
        task = mu_text_make(summary.arena, "Fence (%s)", mu_plan_task_name(action->task));
        reason = action->task == MU_TASK_FENCE_ON
                     ? action->cause
                     : fence_reason(summary.arena, &plan->nodes_before[action->node]);
        reason = reason ? reason : "node is unclean";
        mu_classic_page_add_entry(
            page, mu_text_make(summary.arena, "%s %s '%s'", task, node, reason), "node_action",
            MU_XML_PAIRS("task", task, "node", node, "reason", reason));
    }
    for (uint32_t i = 0; i < plan->changes_count; i++) {
        int name = (int)strlen(plan->changes[i].instance);
        const char *text = role_and_node_detail_make(&summary, &plan->changes[i]).text;
        int detail = text ? (int)strlen(text) : 0;

        summary.name_width = name > summary.name_width ? name + 2 : summary.name_width;
        summary.detail_width = detail > summary.detail_width ? detail : summary.detail_width;
    }
    for (uint32_t i = 0; i < plan->changes_count; i++) {
        change_write(&summary, &plan->changes[i]);
    }
}
