/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/links.h"

#include "base/array.h"
#include "base/text.h"
#include "explain/why.h"
#include "model/address_link.h"
#include "model/address_target.h"
#include "model/names.h"
#include "replica/feature.h"
#include "replica/remotes.h"

enum { NAMES_MAX = 4, COROSYNC_LINKS_MAX = 8 };

/* The first names of a list. */
struct names {
    const char *text;
    size_t count;
};

/* The addresses that have the same problem on a node. */
struct fault {
    struct mu_address_link link;
    bool is_active;
    bool has_reported; /* One of the addresses does not follow the link. */
    struct names names;
};

static void
names_add(struct mu_arena *arena, struct names *names, const char *name)
{
    if (++names->count <= NAMES_MAX) {
        names->text = names->text ? mu_text_make(arena, "%s, %s", names->text, name) : name;
    }
}

static const char *
names_format(struct mu_arena *arena, const struct names *names)
{
    return names->count > NAMES_MAX
               ? mu_text_make(arena, "%s and %zu more", names->text, names->count - NAMES_MAX)
               : names->text;
}

/* ---- Addresses ----------------------------------------------------------- */

static bool
is_active(const struct mu_plan *plan, uint32_t resource, uint32_t node)
{
    return MU_ANY(one, plan->before, plan->before_count,
                  one->primitive == resource && one->node == node && one->role > MU_ROLE_STOPPED);
}

/* Returns whether a location constraint bans the instance, its parent or its primary. */
static bool
is_banned(const struct mu_plan *plan, uint32_t instance, uint32_t node, struct mu_arena *arena)
{
    bool *is_seen = mu_arena_new(arena, bool, plan->instances_count);
    MU_VEC(uint32_t) queue = {0};

    *mu_vec_add(arena, &queue) = instance;
    for (size_t i = 0; i < queue.count; i++) {
        const uint32_t at = queue.items[i];

        if (at == MU_PLAN_NONE || is_seen[at]) {
            continue;
        }
        is_seen[at] = true;
        *mu_vec_add(arena, &queue) = plan->instances[at].parent;
        for (uint32_t k = plan->instances[at].reason_first; k != MU_PLAN_NONE;
             k = plan->reasons[k].next) {
            const struct mu_plan_reason *reason = &plan->reasons[k];

            if (reason->kind == MU_REASON_COLOCATION && !reason->is_apart) {
                *mu_vec_add(arena, &queue) = reason->other;
            } else if ((reason->kind == MU_REASON_LOCATION || reason->kind == MU_REASON_RULE ||
                        reason->kind == MU_REASON_EXCLUSIVE) &&
                       mu_why_score(reason, node) <= -MU_SCORE_INFINITY) {
                return true;
            }
        }
    }
    return false;
}

static bool
is_standby_for(const struct mu_plan *plan, uint32_t resource, uint32_t node, struct mu_arena *arena)
{
    for (uint32_t i = 0; i < plan->instances_count; i++) {
        const struct mu_plan_instance *one = &plan->instances[i];

        if (one->config == resource) {
            return !one->is_disabled && !(one->scores && one->scores[node] == INT32_MIN) &&
                   !is_banned(plan, i, node, arena);
        }
    }
    return false;
}

static struct mu_diagnostic
fault_describe(const struct fault *fault, const char *node, struct mu_arena *arena)
{
    const enum mu_address_link_state state = fault->link.state;
    const char *cause = mu_address_link_describe(arena, &fault->link);
    const char *names = names_format(arena, &fault->names);
    struct mu_diagnostic problem = {
        .code = MU_CODE_LINK,
        .severity = MU_SEVERITY_WARNING,
        .object = fault->link.interface[0] ? mu_text_make(arena, "link %s", fault->link.interface)
                                           : "link",
        .node = node,
        .remedies.advice = mu_address_link_advise(arena, state, node)};

    if (state == MU_ADDRESS_LINK_UNKNOWN) {
        problem.message =
            mu_text_make(arena, "the link for %s on %s is unknown: %s", names, node, cause);
    } else if (!mu_address_link_is_lost(state)) {
        problem.severity = state == MU_ADDRESS_LINK_HELD ? MU_SEVERITY_NOTICE : MU_SEVERITY_WARNING;
        problem.message =
            mu_text_make(arena, "the link for %s on %s is not stable yet: %s", names, node, cause);
    } else if (fault->is_active) {
        problem.severity = MU_SEVERITY_ERROR;
        problem.message =
            mu_text_make(arena, "clients cannot reach %s on %s: %s", names, node, cause);
        if (fault->has_reported) {
            problem.remedies.advice =
                mu_text_make(arena, "%s, or move the address; only ocf:muster:ip moves by itself",
                             problem.remedies.advice);
        }
    } else {
        problem.message = mu_text_make(arena, "%s cannot take over %s: %s", node, names, cause);
    }
    return problem;
}

static void
node_faults_add(const struct mu_status_context *context, uint32_t node, struct mu_diagnostics *list)
{
    const struct mu_snapshot *snapshot = context->snapshot;
    MU_VEC(struct fault) faults = {0};

    for (uint32_t i = 0; i < snapshot->config->resources_count; i++) {
        struct fault found = {.link = mu_address_link_get(snapshot, i, node)};
        size_t k = 0;

        if (found.link.state <= MU_ADDRESS_LINK_CHECKING) {
            continue;
        }
        found.is_active = is_active(context->plan, i, node);
        if (!found.is_active && !is_standby_for(context->plan, i, node, list->arena)) {
            continue;
        }
        while (k < faults.count && (faults.items[k].is_active != found.is_active ||
                                    !mu_address_link_is_same(&faults.items[k].link, &found.link))) {
            k++;
        }
        if (k == faults.count) {
            *mu_vec_add(list->arena, &faults) = found;
        }
        faults.items[k].has_reported |=
            mu_address_link_classify(snapshot->config, i) == MU_ADDRESS_REPORTED;
        names_add(list->arena, &faults.items[k].names, found.link.resource);
    }
    for (size_t i = 0; i < faults.count; i++) {
        *mu_vec_add(list->arena, list) =
            fault_describe(&faults.items[i], snapshot->status->nodes[node].name, list->arena);
    }
}

static void
unmonitored_add(const struct mu_status_context *context, struct mu_diagnostics *list)
{
    const bool is_supported = mu_state_level(context->state) >= MU_FEATURE_LINKS;
    struct names names = {0};

    for (uint32_t i = 0; i < context->plan->before_count; i++) {
        const struct mu_plan_placement *one = &context->plan->before[i];

        if (one->node != MU_PLAN_NONE &&
            mu_address_link_classify(context->snapshot->config, one->primitive) ==
                MU_ADDRESS_FOLLOWING &&
            (!is_supported ||
             mu_address_target_is_unmonitored(context->snapshot, one->primitive, one->node))) {
            names_add(list->arena, &names, one->resource);
        }
    }
    if (names.count > 0) {
        *mu_vec_add(list->arena, list) = (struct mu_diagnostic){
            .code = MU_CODE_LINK,
            .severity = MU_SEVERITY_NOTICE,
            .object = "link",
            .message =
                mu_text_make(list->arena, "the carrier and gateway of %s are not monitored: %s",
                             names_format(list->arena, &names),
                             is_supported ? "bundles and older remote nodes do not report links"
                                          : "a node runs an older version of Muster"),
            .remedies.advice =
                is_supported ? "upgrade the remote node, or run the address outside the bundle"
                             : "upgrade all nodes"};
    }
}

static bool
lacks_interface(const struct mu_status_context *context, uint32_t resource, struct mu_arena *arena)
{
    bool has_node = false;

    for (uint32_t node = 0; node < context->plan->nodes_count; node++) {
        if (context->plan->nodes_before[node].is_online &&
            is_standby_for(context->plan, resource, node, arena)) {
            if (mu_address_link_get(context->snapshot, resource, node).state !=
                MU_ADDRESS_LINK_NO_INTERFACE) {
                return false;
            }
            has_node = true;
        }
    }
    return has_node;
}

const char *
mu_show_links_describe_wait(const struct mu_status_context *context, uint32_t resource,
                            struct mu_arena *arena)
{
    const struct mu_config *config = context->snapshot->config;

    if (resource == MU_CONFIG_NONE || !mu_address_link_has_reports(context->snapshot->status)) {
        return NULL;
    }
    for (uint32_t i = 0; i <= resource; i++) {
        if (mu_config_outermost(config, i) == mu_config_outermost(config, resource) &&
            mu_address_link_classify(config, i) == MU_ADDRESS_FOLLOWING &&
            lacks_interface(context, i, arena)) {
            return mu_text_make(arena, "waiting until a node has an interface for %s",
                                config->resources[i].id);
        }
    }
    return NULL;
}

/* ---- Corosync ------------------------------------------------------------ */

static const char *
corosync_report_find(const struct mu_state_node *node)
{
    return node->state == MU_NODE_STATE_ACTIVE
               ? mu_state_get_attribute(node, MU_ADDRESS_LINK_COROSYNC_ATTRIBUTE)
               : NULL;
}

static bool
reports_dead_link(const struct mu_state_node *from, const struct mu_state_node *to, unsigned link)
{
    const char *report = corosync_report_find(from);
    char token[24];

    (void)mu_text_format(token, sizeof(token), "%u:%u", link, to->id);
    return report && to->state == MU_NODE_STATE_ACTIVE && mu_names_is_among(token, report);
}

static void
corosync_link_add(const struct mu_state *state, unsigned link, struct mu_diagnostics *list)
{
    struct mu_arena *arena = list->arena;
    struct names pairs = {0};

    for (const struct mu_state_node *a = mu_remotes_next_voter(state, NULL); a;
         a = mu_remotes_next_voter(state, a)) {
        for (const struct mu_state_node *b = mu_remotes_next_voter(state, a); b;
             b = mu_remotes_next_voter(state, b)) {
            if (reports_dead_link(a, b, link) || reports_dead_link(b, a, link)) {
                names_add(arena, &pairs,
                          mu_text_make(arena, "between %s and %s", a->name, b->name));
            }
        }
    }
    if (pairs.count > 0) {
        *mu_vec_add(arena, list) = (struct mu_diagnostic){
            .code = MU_CODE_LINK,
            .severity = MU_SEVERITY_WARNING,
            .object = mu_text_make(arena, "Corosync link %u", link),
            .message = mu_text_make(arena, "Corosync link %u is down %s", link,
                                    names_format(arena, &pairs)),
            .remedies.advice =
                "the loss of another link might split the cluster; check the cables, switches and firewalls of this network; for details, run: corosync-cfgtool -n"};
    }
}

void
mu_show_links_add_problems(const struct mu_status_context *context, struct mu_diagnostics *list)
{
    const struct mu_state *state = context->state;

    if (!state) {
        return;
    }
    if (MU_ANY(node, state->nodes, state->nodes_count, corosync_report_find(node))) {
        for (unsigned link = 0; link < COROSYNC_LINKS_MAX; link++) {
            corosync_link_add(state, link, list);
        }
    }
    if (!context->snapshot || !context->plan) {
        return;
    }
    for (uint32_t i = 0; i < context->plan->nodes_count; i++) {
        const struct mu_status_node *node = &context->snapshot->status->nodes[i];

        if (context->plan->nodes_before[i].is_online &&
            mu_pair_find(node->attributes, node->attributes_count, MU_ADDRESS_LINK_ATTRIBUTE)) {
            node_faults_add(context, i, list);
        }
    }
    unmonitored_add(context, list);
}
