/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_resource --wait and --restart. */

#include <inttypes.h>

#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/snapshot.h"
#include "tools/muster/commands.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/result.h"

enum { WAIT_MS = 3600000 };

/* The tool's own limit is for one answer of the daemon. */
static int64_t
wait_limit_ms(const struct mu_pcmk_context *ctx)
{
    return ctx->call->timeout_ms > 0 ? ctx->call->timeout_ms : (int64_t)WAIT_MS;
}

/* Lists the actions that remain. Returns an exit code: a timeout if there are
 * any. */
static int
pending_print(const struct mu_pcmk_context *ctx)
{
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;
    bool is_busy = false;
    int code = mu_pcmk_exit_of(mu_snapshot_plan(ctx->tool, &snapshot, &plan));

    for (uint32_t i = 0; !code && i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        if (!action->op.resource || action->node == MU_PLAN_NONE) {
            continue;
        }
        if (!is_busy) {
            mu_pcmk_context_print_info(ctx, "Pending actions:");
        }
        is_busy = true;
        mu_pcmk_context_print_info(ctx, "\tAction %" PRIu32 ": %s_%s_%" PRId64 "\ton %s", i,
                                   action->op.resource, mu_plan_task_name(action->task),
                                   action->op.interval_ms,
                                   snapshot->status->nodes[action->node].name);
    }
    return is_busy ? MU_PCMK_TIMEOUT : code;
}

static int
idle_await(const struct mu_pcmk_context *ctx, int64_t end_ms)
{
    int64_t answer_ms = ctx->tool->timeout_ms;
    int64_t left_ms = end_ms - mu_tool_now_ms();
    bool is_idle = false;
    int code;

    ctx->tool->timeout_ms = left_ms > 0 ? left_ms : 1;
    code = mu_pcmk_exit_of(mu_client_wait_idle(ctx->tool, &is_idle));
    ctx->tool->timeout_ms = answer_ms;
    if (code || is_idle) {
        return code;
    }
    (void)pending_print(ctx);
    return MU_PCMK_TIMEOUT;
}

/* Nothing carries out the actions of a file, so its answer is known at once. */
int
mu_pcmk_act_wait_idle(struct mu_pcmk_context *ctx)
{
    return ctx->tool->file ? pending_print(ctx)
                           : idle_await(ctx, mu_tool_now_ms() + wait_limit_ms(ctx));
}

static int
instance_restarted_check(struct mu_pcmk_context *ctx, const struct mu_tree_item *clone)
{
    struct mu_pcmk_context now = *ctx;
    const struct mu_tree_item *item;
    json_t *answer = NULL;
    int code = mu_pcmk_exit_of(mu_classic_run_read(ctx->tool, &now.classic, &answer));

    if (code) {
        return code;
    }
    now.status = now.classic.snapshot->status;
    now.node = mu_pcmk_context_find_node(&now, ctx->call->node);
    item = mu_pcmk_context_find_resource(&now, clone->name, true);
    if (!item || !mu_pcmk_is_active_on(item, now.node)) {
        code = mu_pcmk_context_fail(ctx, MU_PCMK_ERROR,
                                    "%s did not start again on %s; run \"muster why "
                                    "%s\"",
                                    clone->name, ctx->call->node, clone->name);
    }
    json_decref(answer);
    return code;
}

/* The ban expires by itself in case this process is killed. */
static int
instance_restart(struct mu_pcmk_context *ctx, const struct mu_tree_item *clone, int64_t end_ms)
{
    int code = mu_pcmk_move_set_temporary_ban(ctx, clone->name, wait_limit_ms(ctx) + 1000);
    int stopped;

    if (code) {
        return code;
    }
    stopped = idle_await(ctx, end_ms);
    code = mu_pcmk_move_set_temporary_ban(ctx, clone->name, 0);
    code = stopped ? stopped : code;
    code = code ? code : idle_await(ctx, end_ms);
    return code ? code : instance_restarted_check(ctx, clone);
}

int
mu_pcmk_act_restart(struct mu_pcmk_context *ctx)
{
    const struct mu_tree_item *top = mu_pcmk_context_top_parent(ctx->item);
    bool is_cloned = top->kind == MU_RESOURCE_CLONE;
    bool has_node = ctx->node != MU_CONFIG_NONE;
    char *ids[] = {mu_arena_strdup(ctx->arena, ctx->call->resource), NULL};
    int64_t end_ms = mu_tool_now_ms() + wait_limit_ms(ctx);
    int code;

    if (!mu_pcmk_is_active_on(is_cloned ? top : ctx->item, ctx->node)) {
        mu_pcmk_result_error_unprefixed(ctx->tool,
                                        "%s is not running %s%s and so cannot be restarted",
                                        ctx->item->name, has_node ? "on " : "anywhere",
                                        has_node ? mu_pcmk_context_node_name(ctx, ctx->node) : "");
        return MU_PCMK_NOT_THERE;
    }
    if (ctx->tool->file) {
        return mu_pcmk_context_fail(ctx, MU_PCMK_USAGE,
                                    "--restart requires a cluster; unset CIB_file "
                                    "and CIB_shadow");
    }
    if (is_cloned && has_node) {
        return top->is_managed ? instance_restart(ctx, top, end_ms)
                               : mu_pcmk_context_fail(ctx, MU_PCMK_ERROR,
                                                      "%s is not managed; run \"muster resource "
                                                      "manage %s\" first",
                                                      top->name, top->name);
    }
    ctx->tool->timeout_ms = wait_limit_ms(ctx);
    code = mu_pcmk_exit_of(mu_muster_restart_run(ctx->tool, 1, ids));
    return code == MU_PCMK_ERROR && mu_tool_now_ms() >= end_ms ? MU_PCMK_TIMEOUT : code;
}
