/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/preview/no_primary.h"

#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "explain/annotate.h"
#include "replica/state.h"
#include "sched/replication.h"
#include "sched/sched.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/xml.h"
#include "tools/common/preview/forecast.h"
#include "tools/common/preview/request_preview.h"
#include "whatif/inject.h"

enum { FETCH_MS = 2000, REASONS_COUNT_MAX = 3 };

static struct mu_forecast
forecast_make(struct mu_tool *tool, const struct mu_snapshot *snapshot)
{
    return (struct mu_forecast){.arena = &tool->arena,
                                .snapshot = snapshot,
                                .plan = mu_annotate_plan(&tool->arena, snapshot, MU_SCHED_AHEAD),
                                .is_promoted = true};
}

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

/* Why the other nodes do not take over: "node2: its score for ...". */
static const char *
reasons_text(const struct mu_forecast *then, const char *clone, const char *node)
{
    const struct mu_status *status = then->snapshot->status;
    struct mu_text_buffer text;
    unsigned count = 0;

    mu_text_buffer_init(&text, then->arena);
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const char *other = status->nodes[i].name;
        const char *why = strcmp(other, node) == 0 ? NULL : mu_forecast_reason(then, clone, other);

        if (why && count++ < REASONS_COUNT_MAX) {
            mu_text_buffer_add(&text, "; %s: %s", other, why);
        }
    }
    return text.data ? text.data : "";
}

static int
warn_or_confirm(struct mu_tool *tool, const struct mu_forecast *then, const char *clone,
                const char *node)
{
    const char *text =
        mu_text_make(&tool->arena,
                     "resource \"%s\" is promoted on %s, and no other node can be promoted "
                     "in its place%s",
                     clone, node, reasons_text(then, clone, node));

    if (tool->is_dry_run || !isatty(STDIN_FILENO)) {
        mu_tool_warn(tool, "%s; run \"muster why %s\"", text, clone);
        return MU_TOOL_OK;
    }
    return mu_tool_ask(tool, mu_text_make(&tool->arena, "%s. Continue", text))
               ? MU_TOOL_OK
               : mu_tool_fail(tool,
                              "cancelled: resource \"%s\" stays promoted "
                              "on %s",
                              clone, node);
}

static bool
has_promoted(struct mu_tool *tool, const struct mu_snapshot *snapshot)
{
    const struct mu_plan *plan = mu_sched_plan(&tool->arena, snapshot, MU_SCHED_STATE);

    for (uint32_t i = 0; i < plan->before_count; i++) {
        if (plan->before[i].role == MU_ROLE_PROMOTED) {
            return true;
        }
    }
    return false;
}

/* Returns whether the plan leaves the primitive 'id' a primary with too few current standbys. */
static bool
would_block(struct mu_tool *tool, const struct mu_snapshot *snapshot, const char *id)
{
    const mu_replications list = mu_replication_list(&tool->arena, snapshot, NULL);
    const struct mu_plan *plan = mu_sched_plan(&tool->arena, snapshot, MU_SCHED_AHEAD);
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
        } else if (place->role >= MU_ROLE_STARTED && one->is_current) {
            standbys++;
        }
    }
    return standbys < required;
}

static int
standbys_check(struct mu_tool *tool, const struct mu_snapshot *now, const struct mu_snapshot *then)
{
    const mu_replications list = mu_replication_list(&tool->arena, now, NULL);

    for (size_t i = 0; i < list.count; i++) {
        const struct mu_replication *one = &list.items[i];

        if (!one->is_promoted || one->required == 0 || !would_block(tool, then, one->id) ||
            would_block(tool, now, one->id)) {
            continue;
        }
        mu_tool_warn(tool,
                     "resource \"%s\" would accept no writes: too few current standbys would "
                     "remain; bring another standby online",
                     one->id);
        if (!tool->is_dry_run && isatty(STDIN_FILENO) && !mu_tool_ask(tool, "Continue")) {
            return mu_tool_fail(tool, "cancelled: resource \"%s\" keeps its standbys", one->id);
        }
    }
    return MU_TOOL_OK;
}

/* Compares what would be with what would be without the change. */
static int
change_evaluate(struct mu_tool *tool, const struct mu_snapshot *now_snapshot,
                const struct mu_snapshot *then_snapshot)
{
    const struct mu_config *config = then_snapshot->config;
    struct mu_forecast then;
    struct mu_forecast now = {0};
    int code = standbys_check(tool, now_snapshot, then_snapshot);

    if (code || tool->is_yes || !has_promoted(tool, now_snapshot)) {
        return code;
    }
    then = forecast_make(tool, then_snapshot);
    for (uint32_t i = 0; i < then.plan->before_count && !code; i++) {
        const struct mu_plan_placement *one = &then.plan->before[i];
        const char *clone;
        const char *node;

        if (one->role != MU_ROLE_PROMOTED || one->primitive == MU_PLAN_NONE ||
            one->node == MU_PLAN_NONE) {
            continue;
        }
        clone = config->resources[mu_config_outermost(config, one->primitive)].id;
        node = then_snapshot->status->nodes[one->node].name;
        if (mu_forecast_place(&then, clone, true) ||
            !mu_text_equal_or_null(mu_forecast_place(&then, clone, false), node) ||
            is_unpromoted_on_purpose(then.plan, one->index)) {
            continue;
        }
        now = now.plan ? now : forecast_make(tool, now_snapshot);
        if (mu_forecast_place(&now, clone, true)) {
            code = warn_or_confirm(tool, &then, clone, node);
        }
    }
    return code;
}

static bool
should_warn(const struct mu_tool *tool)
{
    return !tool->is_peer && !tool->is_forced && !tool->file;
}

/* Returns whether a plan for 'doc' could know the promoted role at all. */
static bool
has_promotable(const struct mu_doc *doc)
{
    return mu_xml_search(mu_doc_root(doc), "master", NULL, NULL) ||
           mu_xml_search(mu_doc_root(doc), NULL, "name", "promotable");
}

int
mu_no_primary_check_config(struct mu_tool *tool, const struct mu_doc *doc)
{
    const struct mu_config *config;
    const struct mu_snapshot *now;
    struct mu_snapshot *then;
    struct mu_state *state;
    uint32_t coordinator;

    if (!should_warn(tool) || tool->draft || !has_promotable(doc)) {
        return MU_TOOL_OK;
    }
    now = mu_snapshot_try(tool, FETCH_MS, &state, &coordinator);
    if (!now || mu_config_read(&tool->arena, doc, MU_CONFIG_STRICT, &config, NULL)) {
        return MU_TOOL_OK;
    }
    then = mu_arena_copy(&tool->arena, now, sizeof(*now));
    then->config = config;
    return change_evaluate(tool, now, then);
}

int
mu_no_primary_check_request(struct mu_tool *tool, const json_t *request)
{
    const struct mu_snapshot *now;
    const struct mu_snapshot *then;
    const char *refusal;
    struct mu_state *state;
    uint32_t coordinator;

    if (!should_warn(tool) || tool->is_yes) {
        return MU_TOOL_OK;
    }
    now = mu_snapshot_try(tool, FETCH_MS, &state, &coordinator);
    if (!now || mu_request_preview_try(tool, request, state, &refusal)) {
        return MU_TOOL_OK;
    }
    then = mu_state_make_snapshot(state, coordinator, mu_tool_now_ms(), &tool->arena);
    return change_evaluate(tool, now, then);
}

int
mu_no_primary_check_shutdown(struct mu_tool *tool)
{
    const struct mu_snapshot *now = NULL;
    struct mu_state *state;
    json_auto_t *nodes = NULL;
    const char *local;
    uint32_t coordinator;
    int code = MU_TOOL_OK;

    if (should_warn(tool) && !tool->is_yes) {
        now = mu_snapshot_try(tool, FETCH_MS, &state, &coordinator);
    }
    if (!now || mu_client_get(tool, "nodes", &nodes)) {
        return MU_TOOL_OK;
    }
    local = mu_field_text(nodes, "local");
    for (uint32_t i = 0; i < now->status->nodes_count && !code; i++) {
        if (mu_text_equal_or_null(now->status->nodes[i].name, local)) {
            /* Its services go where they would with standby. */
            code = change_evaluate(tool, now, mu_inject_node_standby(&tool->arena, now, i));
        }
    }
    return code;
}
