/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/finding.h"

#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/value.h"
#include "model/device.h"
#include "cib/hook.h"
#include "model/ip_params.h"
#include "model/lookup.h"
#include "model/names.h"
#include "model/override.h"
#include "model/stateless.h"
#include "ring/token_profile.h"
#include "model/params.h"
#include "whatif/audit.h"
#include "whatif/fenceable.h"
#include "whatif/finding_lease.h"
#include "whatif/rebalance.h"

static const char *
param_of(const struct mu_params *params, const char *name)
{
    return mu_pair_find(params->params, params->params_count, name);
}

/* Of a start, on no node in particular. */
static const struct mu_params *
params_of(struct mu_arena *arena, const struct mu_snapshot *snapshot,
          uint32_t primitive)
{
    const struct mu_params_context context = {.config = snapshot->config,
                                              .resource = primitive,
                                              .now_ms = snapshot->now_ms};
    struct mu_params *params = mu_arena_new(arena, struct mu_params, 1);

    mu_params_resolve_values(arena, &context, "start", 0, params);
    return params;
}

struct mu_finding_view
mu_finding_look(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                const struct mu_plan *plan)
{
    const struct mu_config *config = snapshot->config;
    struct mu_finding_view view = {.snapshot = snapshot, .plan = plan};
    const char **addresses =
        mu_arena_new(arena, const char *, config->resources_count + 1);

    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];

        if (resource->kind == MU_RESOURCE_PRIMITIVE && resource->type &&
            resource->agent_class == MU_AGENT_OCF &&
            mu_ip_params_is_address_type(resource->type)) {
            addresses[i] = param_of(params_of(arena, snapshot, i), "ip");
        }
    }
    view.addresses = addresses;
    view.leases = mu_leases_make(arena, snapshot, NULL);
    return view;
}

struct mu_diagnostic *
mu_finding_add(struct mu_diagnostics *findings, enum mu_severity risk,
               const char *what, const char *advice, const char *format, ...)
{
    struct mu_diagnostic *one = mu_vec_add(findings->arena, findings);
    va_list args;

    va_start(args, format);
    *one = (struct mu_diagnostic){.severity = risk,
                                  .object = mu_arena_strdup(findings->arena, what),
                                  .message = mu_text_vmake(findings->arena, format, args),
                                  .remedies.advice = advice};
    va_end(args);
    return one;
}

/* Without self-fencing, the validation of the configuration reports the missing device. */
static void
judge_remote_fencing(const struct mu_finding_view *view, uint32_t index,
                     struct mu_diagnostics *findings)
{
    const struct mu_status_node *node = &view->snapshot->status->nodes[index];
    const struct mu_config_node *entry = mu_config_find_node(view->snapshot->config, node->name);
    const struct mu_fenceable means = {.snapshot = view->snapshot, .leases = view->leases};

    if (view->leases && entry && entry->remote_kind == MU_REMOTE_KIND_REMOTE &&
        node->remote_state == MU_REMOTE_STATE_ONLINE &&
        !mu_fenceable_can_fence_node(&means, index, findings->arena)) {
        if (mu_leases_is_suspended(view->leases, index)) {
            mu_finding_add(findings, MU_SEVERITY_ERROR, node->name, MU_LEASES_SUSPENDED_REMEDY,
                           "the node cannot currently be fenced: " MU_LEASES_SUSPENDED);
            return;
        }
        mu_finding_add(findings, MU_SEVERITY_ERROR, node->name,
                       "give the node a watchdog or a fence device; for the cause, run: muster "
                       "fence check",
                       "the remote node is not armed, and no fence device can fence it: if the "
                       "node fails, its resources are not recovered");
    }
}

static void
judge_fencing(const struct mu_finding_view *view, struct mu_diagnostics *findings)
{
    const struct mu_config *config = view->snapshot->config;
    const struct mu_status *status = view->snapshot->status;
    const struct mu_params_context context = {.config = config,
                                              .now_ms = view->snapshot->now_ms};
    const struct mu_fenceable means = {.snapshot = view->snapshot};

    if (mu_stateless_applies_to_all(config, view->snapshot->now_ms)) {
        return;
    }
    if (!config->options.fencing_enabled) {
        mu_finding_add(findings, MU_SEVERITY_ERROR, "stonith-enabled",
                       "configure a fence device or set self-fencing=true, and set "
                       "fencing-enabled=true",
                       "fencing is disabled: an unreachable node can keep "
                       "writing to shared data (split brain)");
        return;
    }
    for (uint32_t n = 0; n < status->nodes_count; n++) {
        const char *node = status->nodes[n].name;
        enum mu_device_cover cover;

        if (status->nodes[n].is_remote) {
            judge_remote_fencing(view, n, findings);
            continue;
        }
        /* See finding_lease.c for the nodes that self-fencing covers. */
        if ((view->leases && view->leases->nodes[n].is_covered) ||
            mu_fenceable_can_fence_node(&means, n, findings->arena)) {
            continue;
        }
        cover = mu_device_cover(findings->arena, &context, node);
        mu_finding_add(
            findings, MU_SEVERITY_ERROR, node,
            cover == MU_DEVICE_KNOWS ? "correct the node's fencing levels: run "
                                       "\"muster configure edit "
                                       "fencing_topology\""
            : cover == MU_DEVICE_MISSES
                ? "add the node to pcmk_host_list or pcmk_host_map of a fence "
                  "device"
                : "configure a fence device (\"muster ra list stonith\" lists the "
                  "agents), or run: muster configure property self-fencing=true",
            "%s: if the node fails, its resources are not recovered",
            cover == MU_DEVICE_KNOWS
                ? "every fencing level of this node contains a device that "
                  "cannot fence the node"
                : "no fence device can fence this node");
    }
}

enum { HEAD_START_S = 15 }; /* The delay that a remedy suggests. */

/* How long the fencing of one node is delayed. Only the first device that is tried waits. */
struct fence_delay {
    int64_t ms;
    bool is_random;
    bool is_capped;     /* pcmk_delay_max leaves no room for a head start. */
    const char *device; /* The first device that can fence the node, or null. */
};

static struct fence_delay
delay_of(const struct mu_finding_view *view, struct mu_arena *arena, const char *node)
{
    const struct mu_config *config = view->snapshot->config;
    struct mu_params_context context = {.config = config, .now_ms = view->snapshot->now_ms};
    const uint32_t first = mu_device_find_first(arena, context, node);
    struct fence_delay delay = {0};

    for (uint32_t i = 0; i < config->resources_count; i++) {
        int64_t base_ms;
        int64_t max_ms;

        context.resource = i;
        /* Of two nodes that fence each other by lease, the third voter admits only one. */
        if ((first != MU_CONFIG_NONE && i != first) || !mu_device_is_enabled(config, i) ||
            mu_lease_is_device(config, i) || !mu_device_knows(arena, &context, node, NULL)) {
            continue;
        }
        base_ms = mu_device_delay_ms(arena, &context, "pcmk_delay_base", node);
        max_ms = mu_device_delay_ms(arena, &context, "pcmk_delay_max", node);
        base_ms = max_ms > 0 && max_ms < base_ms ? max_ms : base_ms;
        delay.ms = base_ms > delay.ms ? base_ms : delay.ms;
        delay.is_random = delay.is_random || max_ms > base_ms;
        delay.is_capped = delay.is_capped || max_ms > 0;
        delay.device = delay.device ? delay.device : config->resources[i].id;
    }
    return delay;
}

/* Two nodes that lose contact may both keep quorum and fence each other. */
static void
judge_race(const struct mu_finding_view *view, struct mu_diagnostics *findings)
{
    const struct mu_config *config = view->snapshot->config;
    const struct mu_status *status = view->snapshot->status;
    struct fence_delay delays[2] = {{0}};
    const char *names[2] = {NULL};
    uint32_t count = 0;
    uint32_t first;

    if (view->quorum && !view->quorum->is_two_node &&
        config->options.quorum_policy != MU_QUORUM_IGNORE) {
        return; /* Both sides are rarely quorate, and the head start covers that. */
    }
    for (uint32_t n = 0; n < status->nodes_count; n++) {
        if (!status->nodes[n].is_remote && count++ < 2) {
            names[count - 1] = status->nodes[n].name;
            delays[count - 1] = delay_of(view, findings->arena, status->nodes[n].name);
        }
    }
    first = delays[0].device ? 0 : 1;
    if (!config->options.fencing_enabled || count != 2 || !delays[first].device ||
        config->options.priority_fencing_delay_ms > 0 || delays[0].is_random ||
        delays[1].is_random || delays[0].ms != delays[1].ms) {
        return;
    }
    mu_finding_add(
        findings, MU_SEVERITY_WARNING, "pcmk_delay_base",
        mu_text_make(findings->arena,
                     "use a quorum device, or delay the fencing of %s by more than a fencing "
                     "takes, for example: muster resource param %s set pcmk_delay_base %s:%llds",
                     names[first], delays[first].device, names[first],
                     (long long)(delays[first].ms / 1000 + HEAD_START_S)),
        "fence race: in a network split, each node fences the other; %s",
        delays[0].is_capped || delays[1].is_capped
            ? "the fencing delay is the same for both nodes, so both might be "
              "powered off"
            : "one of them first waits 5 to 30 s, but both go down if the fence device needs "
              "longer than that wait");
}

/* In a split, each node sees a connection differently, so replica/fence_race.c counts none. */
static void
connection_priorities_check(const struct mu_snapshot *snapshot, struct mu_diagnostics *findings)
{
    const struct mu_config *config = snapshot->config;
    uint32_t voters = 0;

    for (uint32_t n = 0; n < snapshot->status->nodes_count; n++) {
        voters += !snapshot->status->nodes[n].is_remote;
    }
    if (voters != 2 || !config->options.fencing_enabled ||
        config->options.priority_fencing_delay_ms <= 0) {
        return;
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];

        /* A priority from the resource defaults expresses no preference for this connection. */
        if (resource->remote_node != MU_CONFIG_NONE &&
            mu_value_score(mu_config_lookup(&resource->meta, "priority",
                                            &(struct mu_rule_input){0}, NULL), 0) != 0) {
            mu_finding_add(findings, MU_SEVERITY_WARNING, resource->id,
                           "set the priority on a resource that is colocated with the connection",
                           "the priority of a remote connection does not count for "
                           "priority-fencing-delay, so it does not decide which node survives a "
                           "network split");
        }
    }
}

/* Told once, for the node whose loss moves most. */
static void
judge_shifts(const struct mu_finding_view *view, struct mu_diagnostics *findings)
{
    const struct mu_audit *audit =
        mu_audit_make(findings->arena, view->snapshot);
    const struct mu_audit_outcome *worst = NULL;
    const struct mu_rebalances *shifts;

    for (uint32_t i = 0; i < audit->events_count; i++) {
        const struct mu_audit_outcome *outcome;

        if (audit->events[i].kind != MU_AUDIT_NODE ||
            (audit->remotes.is_tried[audit->events[i].first] && !audit->remotes.has_pairs)) {
            continue;
        }
        outcome = mu_audit_run(findings->arena, audit, audit->events[i]);
        if (outcome->shifts.services_count >
            (worst ? worst->shifts.services_count : 0)) {
            worst = outcome;
        }
    }
    if (!worst) {
        return;
    }
    shifts = &worst->shifts;
    mu_finding_add(
        findings, MU_SEVERITY_WARNING, "resource-stickiness",
        mu_rebalance_remedy(findings->arena, shifts->stickiness),
        "a failure of node %s would also move %s, which run%s on healthy "
        "nodes: no stickiness keeps %s in place",
        view->snapshot->status->nodes[worst->event.first].name,
        mu_rebalance_format_names(findings->arena, shifts),
        shifts->services_count == 1 ? "s" : "",
        shifts->services_count == 1 ? "it" : "them");
}

/* A move that nobody ends by itself outlives its purpose. */
static void
judge_moves(const struct mu_finding_view *view, struct mu_diagnostics *findings)
{
    const struct mu_config *config = view->snapshot->config;
    const struct mu_overrides overrides =
        mu_override_list(findings->arena, config);

    for (uint32_t i = 0; i < overrides.count; i++) {
        const struct mu_override *one = &overrides.items[i];
        const char *id;

        if (one->kind != MU_OVERRIDE_MOVE || one->role != MU_ROLE_PROMOTED ||
            one->is_ours || !one->node) {
            continue;
        }
        id = config->resources[one->resource].id;
        mu_finding_add(
            findings, MU_SEVERITY_ERROR, id, NULL,
            "a constraint left by a move pins the promoted role to %s "
            "permanently: if that node fails and returns, the instance on that "
            "node is promoted immediately, possibly with stale data",
            one->node)
            ->remedies.command = mu_text_make(findings->arena, "muster resource clear %s", id);
    }
}

/* Returns the exit reason of a recorded failure of 'id', which may be empty; or null. */
static const char *
failure_of(struct mu_arena *arena, const struct mu_status *status, const char *id)
{
    for (uint32_t n = 0; n < status->nodes_count; n++) {
        for (uint32_t r = 0; r < status->nodes[n].resources_count; r++) {
            const struct mu_status_resource *one = &status->nodes[n].resources[r];

            for (uint32_t i = 0; strcmp(one->id, id) == 0 && i < one->ops_count; i++) {
                /* A probe that finds the device running is also kept as a failure. */
                if (one->ops[i].is_failure && one->ops[i].rc != 0) {
                    return mu_names_exit_reason(arena, one->ops[i].status == MU_OP_STATUS_TIMEOUT,
                                                one->ops[i].exit_reason);
                }
            }
        }
    }
    return NULL;
}

static void
add_stopped_device(const struct mu_finding_view *view, uint32_t device, bool has_failed,
                   struct mu_diagnostics *findings)
{
    struct mu_arena *arena = findings->arena;
    const char *id = view->snapshot->config->resources[device].id;
    const char *reason = failure_of(arena, view->snapshot->status, id);

    if (!mu_device_is_enabled(view->snapshot->config, device)) {
        mu_finding_add(findings, MU_SEVERITY_ERROR, id, NULL,
                       "the fence device is not running: it is disabled")
            ->remedies.command = mu_text_make(arena, "muster resource start %s", id);
    } else if (reason || has_failed) {
        mu_finding_add(findings, MU_SEVERITY_ERROR, id,
                       mu_text_make(arena, "fix the cause, then run: muster resource cleanup %s", id),
                       "the fence device is not running: it has failed%s%s",
                       reason && *reason ? ": " : "", reason ? reason : "");
    } else {
        mu_finding_add(findings, MU_SEVERITY_ERROR, id, NULL,
                       "the fence device is not running: no online node can run it")
            ->remedies.command = mu_text_make(arena, "muster why %s", id);
    }
}

/* A device is not at fault if quorum or an unclean node delays its start. */
static void
judge_device_state(const struct mu_finding_view *view, uint32_t device,
                   struct mu_diagnostics *findings)
{
    const struct mu_plan *plan = view->plan;
    const struct mu_config *config = view->snapshot->config;
    const char *id = config->resources[device].id;
    bool has_failed = false;
    bool is_placed = false;

    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *one = &plan->before[i];

        if (one->primitive == device && one->node != MU_PLAN_NONE && !one->is_failed) {
            return;
        }
        has_failed |= one->primitive == device && one->is_failed;
    }
    for (uint32_t i = 0; i < plan->after_count; i++) {
        is_placed |= plan->after[i].primitive == device &&
                     plan->after[i].role > MU_ROLE_STOPPED;
    }
    if (!has_failed && view->lacks_quorum &&
        config->options.quorum_policy != MU_QUORUM_IGNORE) {
        return;
    }
    if (!has_failed && is_placed) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, id, NULL,
                       "the fence device is not running yet: its start is "
                       "pending")
            ->remedies.command = mu_text_make(findings->arena, "muster why %s", id);
        return;
    }
    add_stopped_device(view, device, has_failed, findings);
}

static void
judge_device(const struct mu_finding_view *view, uint32_t device,
             struct mu_diagnostics *findings)
{
    const struct mu_config *config = view->snapshot->config;
    const char *id = config->resources[device].id;
    const struct mu_params *params =
        params_of(findings->arena, view->snapshot, device);
    const char *own = param_of(params, "pcmk_reboot_timeout");
    int64_t own_ms = 0;

    judge_device_state(view, device, findings);
    if (own && mu_text_parse_duration(own, &own_ms) == 0 &&
        own_ms > config->options.fencing_timeout_ms) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, id,
                       "raise fencing-timeout, or lower pcmk_reboot_timeout",
                       "the fence device can take %lld s to fence a node, but "
                       "fencing-timeout is %lld s",
                       (long long)(own_ms / 1000),
                       (long long)(config->options.fencing_timeout_ms / 1000));
    }
}

/* Times of a primitive that work against each other. */
static void
judge_primitive(const struct mu_finding_view *view, uint32_t primitive,
                struct mu_diagnostics *findings)
{
    const struct mu_config *config = view->snapshot->config;
    const struct mu_config_resource *resource = &config->resources[primitive];
    const char *text = mu_lookup_meta(config, primitive, view->snapshot->now_ms, "failure-timeout");
    int64_t expiry_ms = 0;
    int64_t longest_ms = 0;

    for (uint32_t i = 0; i < resource->ops_count; i++) {
        if (strcmp(resource->ops[i].name, "monitor") == 0 &&
            resource->ops[i].interval_ms > longest_ms) {
            longest_ms = resource->ops[i].interval_ms;
        }
    }
    if (text && mu_text_parse_duration(text, &expiry_ms) == 0 &&
        expiry_ms > 0 && expiry_ms <= longest_ms) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, resource->id,
                       "set failure-timeout to several times the longest "
                       "monitor interval",
                       "failure-timeout (%lld s) expires before the next "
                       "monitor (%lld s): the fail count never reaches "
                       "migration-threshold",
                       (long long)(expiry_ms / 1000),
                       (long long)(longest_ms / 1000));
    }
}

void
mu_finding_judge_config(const struct mu_finding_view *view,
                        struct mu_diagnostics *findings)
{
    const struct mu_config *config = view->snapshot->config;

    if (view->lacks_quorum) {
        mu_finding_add(findings, MU_SEVERITY_ERROR, "quorum",
                       "start more nodes; see \"muster status\" and "
                       "muster-recovery(7)",
                       "this partition has no quorum: no-quorum-policy decides "
                       "whether resources and fence devices run");
    }
    mu_diagnostic_set_default_code(findings, MU_CODE_QUORUM);
    judge_fencing(view, findings);
    mu_diagnostic_set_default_code(findings, MU_CODE_FENCING);
    if (view->leases) {
        mu_finding_lease_check_reports(view->leases, findings);
    }
    if (view->leases && view->quorum) {
        mu_finding_lease_check_rooms(view->leases, view->quorum->device != NULL, findings);
    }
    mu_diagnostic_set_default_code(findings, MU_CODE_SELF_FENCING);
    judge_race(view, findings);
    connection_priorities_check(view->snapshot, findings);
    mu_diagnostic_set_default_code(findings, MU_CODE_FENCING);
    judge_shifts(view, findings);
    judge_moves(view, findings);
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (config->resources[i].kind != MU_RESOURCE_PRIMITIVE) {
            continue;
        }
        if (config->resources[i].agent_class == MU_AGENT_FENCE) {
            mu_diagnostic_set_default_code(findings, MU_CODE_CONFIGURATION);
            judge_device(view, i, findings);
            mu_diagnostic_set_default_code(findings, MU_CODE_FENCING);
        } else {
            judge_primitive(view, i, findings);
        }
    }
    for (uint32_t i = view->plan->known_warnings_count;
         i < view->plan->warnings_count; i++) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, "configuration", NULL, "%s", view->plan->warnings[i])
            ->remedies.command = "muster configure edit";
    }
    mu_diagnostic_set_default_code(findings, MU_CODE_CONFIGURATION);
}

static bool
is_node(const struct mu_status *status, const char *name)
{
    return MU_ANY(node, status->nodes, status->nodes_count, strcmp(node->name, name) == 0);
}

static bool
is_shared(const struct mu_diagnostic *kept, const struct mu_diagnostic *one)
{
    return kept->nodes.count > 0 && kept->severity == one->severity &&
           strcmp(kept->message, one->message) == 0 &&
           strcmp(mu_diagnostic_get_remedy(kept), mu_diagnostic_get_remedy(one)) == 0;
}

void
mu_finding_merge(const struct mu_finding_view *view,
                 struct mu_diagnostics *findings)
{
    struct mu_diagnostic *list = findings->items;
    size_t count = 0;

    for (size_t i = 0; i < findings->count; i++) {
        const struct mu_diagnostic one = list[i];
        bool has_node = is_node(view->snapshot->status, one.object);
        size_t at = has_node ? 0 : count;

        while (at < count && !is_shared(&list[at], &one)) {
            at++;
        }
        if (at == count) {
            list[count++] = one;
        }
        if (has_node) {
            *mu_vec_add(findings->arena, &list[at].nodes) = one.object;
        }
    }
    findings->count = count;
}

void
mu_finding_sort(struct mu_diagnostics *findings)
{
    MU_INSERTION_SORT(left, right, findings->items, findings->count,
                      left.severity > right.severity);
}

static void
judge_presence(const struct mu_machine *machine, struct mu_diagnostics *findings)
{
    if (machine->is_remote && machine->is_unclean) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, machine->node, NULL,
                       "the remote node is unclean: its resources are not recovered until it has "
                       "been fenced")
            ->remedies.command = "muster status";
    } else if (machine->is_remote && !machine->has_answered) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, machine->node,
                       machine->is_member ? "run \"journalctl -u muster-remoted\" on the node"
                                          : "restore the connection; \"muster status\" shows "
                                            "why it failed",
                       "the remote node was not checked: it %s",
                       machine->is_member ? "did not respond in time" : "is not connected");
    } else if (machine->is_unclean) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, machine->node, NULL,
                       "the node is unclean: it cannot run resources until it has been fenced "
                       "and has rejoined")
            ->remedies.command = "muster status";
    } else if (!machine->is_member) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, machine->node,
                       "start the node, then run \"muster check\" again",
                       "the node was not checked: it is offline");
    } else if (!machine->has_answered) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, machine->node,
                       "run \"journalctl -u musterd\" on the node",
                       "the node was not checked: it is a cluster member but "
                       "did not respond in time");
    }
}

/* Returns the node with its attributes, for rules. */
static const struct mu_status_node *
node_find(const struct mu_snapshot *snapshot, const struct mu_machine *machine)
{
    return MU_FIND(node, snapshot->status->nodes, snapshot->status->nodes_count,
                   mu_text_casecmp(node->name, machine->node) == 0);
}

/* What location constraints say of a primitive and of what it is in. */
static bool
may_run_on(const struct mu_snapshot *snapshot, uint32_t primitive,
           const struct mu_status_node *node)
{
    const struct mu_params_context context = {.config = snapshot->config,
                                              .resource = primitive,
                                              .node = node,
                                              .now_ms = snapshot->now_ms};

    return !mu_device_is_banned(&context) &&
           (snapshot->config->options.symmetric_cluster || mu_device_is_opted_in(&context));
}

static void
judge_agents(const struct mu_snapshot *snapshot, const struct mu_machine *machine,
             struct mu_diagnostics *findings)
{
    const struct mu_config *config = snapshot->config;
    const struct mu_status_node *node = node_find(snapshot, machine);

    for (uint32_t i = 0; i < machine->agents_count; i++) {
        const struct mu_machine_agent *agent = &machine->agents[i];
        uint32_t primitive = mu_config_find_primitive(config, agent->resource);

        if (primitive == MU_CONFIG_NONE || !may_run_on(snapshot, primitive, node)) {
            continue;
        }
        mu_finding_add(
            findings, MU_SEVERITY_ERROR, machine->node,
            mu_text_make(findings->arena,
                         "install the agent on the node, or ban %s from the "
                         "node: muster configure location no-%s-%s %s -inf: %s",
                         agent->resource, agent->resource, machine->node,
                         agent->resource, machine->node),
            "resource \"%s\" is allowed on this node but cannot run on it: %s",
            agent->resource, agent->problem);
    }
}

/* Whether 'path' is on a file system that the cluster mounts: it is then
 * missing on every node but one. */
static bool
is_on_managed_mount(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                    const char *path)
{
    for (uint32_t i = 0; i < snapshot->config->resources_count; i++) {
        const char *type = snapshot->config->resources[i].type;
        const char *directory =
            type && strcmp(type, "Filesystem") == 0
                ? param_of(params_of(arena, snapshot, i), "directory")
                : NULL;
        size_t length = directory ? strlen(directory) : 0;

        if (length > 0 && strncmp(path, directory, length) == 0 &&
            (path[length] == '/' || directory[length - 1] == '/')) {
            return true;
        }
    }
    return false;
}

static void
judge_service(const struct mu_finding_view *view,
              const struct mu_machine *machine, uint32_t primitive,
              struct mu_diagnostics *findings)
{
    const struct mu_params_context context = {.config = view->snapshot->config,
                                              .resource = primitive,
                                              .now_ms = view->snapshot->now_ms};
    const char *id = context.config->resources[primitive].id;
    struct mu_machine_service service = {0};
    const char *remedy = NULL;
    const char *problem;

    for (uint32_t i = 0; i < machine->services_count; i++) {
        if (strcmp(machine->services[i].resource, id) == 0) {
            service = machine->services[i];
        }
    }
    if (service.resource && service.stop_ms == 0) {
        mu_finding_add(findings, MU_SEVERITY_NOTICE, machine->node,
                       "run \"muster check\" again",
                       "the unit of resource \"%s\" was not checked: the query "
                       "to systemd timed out",
                       id);
    }
    problem = mu_params_check_unit_stop(findings->arena, &context,
                                        service.stop_ms, &remedy);
    if (problem) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, machine->node, remedy, "%s",
                       problem);
    }
    if (service.missing_program &&
        !is_on_managed_mount(findings->arena, view->snapshot,
                             service.missing_program)) {
        mu_finding_add(findings, MU_SEVERITY_ERROR, machine->node,
                       "install the program, or correct ExecStart in the unit",
                       "resource \"%s\" cannot start: the ExecStart of its "
                       "unit, %s, is missing or not executable",
                       id, service.missing_program);
    }
}

static void
judge_services(const struct mu_finding_view *view,
               const struct mu_machine *machine, struct mu_diagnostics *findings)
{
    const struct mu_config *config = view->snapshot->config;
    const struct mu_status_node *node = node_find(view->snapshot, machine);

    for (uint32_t i = 0; i < config->resources_count; i++) {
        enum mu_agent_class class = config->resources[i].agent_class;

        if ((class == MU_AGENT_SYSTEMD || class == MU_AGENT_SERVICE) &&
            may_run_on(view->snapshot, i, node)) {
            judge_service(view, machine, i, findings);
        }
    }
}

static void
judge_hooks(const struct mu_snapshot *snapshot, const struct mu_machine *machine,
            struct mu_diagnostics *findings)
{
    for (uint32_t i = 0; i < machine->broken_hooks_count; i++) {
        const char *id = machine->broken_hooks[i];
        uint32_t index = mu_config_find_primitive(snapshot->config, id);
        const struct mu_hook *hook =
            index == MU_CONFIG_NONE ? NULL
                                    : mu_hook_find(snapshot->config->resources[index].provider,
                                                   snapshot->config->resources[index].type);

        if (hook && may_run_on(snapshot, index, node_find(snapshot, machine))) {
            mu_finding_add(findings, MU_SEVERITY_ERROR, machine->node, MU_HOOK_REMEDY,
                           "resource \"%s\": %s", id, mu_hook_describe_problem(findings->arena, hook));
        }
    }
}

static void
judge_quorum_device(const struct mu_machine *machine, uint32_t nodes_count,
                    struct mu_diagnostics *findings)
{
    const struct mu_machine_quorum *quorum = machine->quorum;

    if (!quorum || !quorum->device) {
        return;
    }
    if (!quorum->has_device_vote) {
        mu_finding_add(
            findings, MU_SEVERITY_ERROR, machine->node,
            quorum->is_two_node
                ? "remove two_node from corosync.conf: that option disables "
                  "the quorum device"
                : "run \"corosync-qdevice-tool -s\"; check that "
                  "corosync-qdevice runs and reaches corosync-qnetd",
            "the quorum device casts no vote, so it does not help to keep "
            "quorum if a node is lost");
    }
    if (strcmp(quorum->device, "ffsplit") == 0 && nodes_count % 2 == 1) {
        mu_finding_add(
            findings, MU_SEVERITY_WARNING, machine->node,
            "remove the quorum device, use the lms algorithm, or add a node",
            "the quorum device uses the ffsplit algorithm with an odd number "
            "of nodes (%u): the cluster tolerates no more node failures than "
            "without a quorum device, and one failure fewer while the quorum "
            "device is unreachable",
            nodes_count);
    }
}

static void
judge_alerts(const struct mu_machine *machine, struct mu_diagnostics *findings)
{
    for (uint32_t i = 0; i < machine->alerts_count; i++) {
        mu_finding_add(
            findings, MU_SEVERITY_WARNING, machine->node,
            "install the alert agent on this node and make it executable",
            "alert \"%s\" cannot be delivered from this node: %s",
            machine->alerts[i].resource, machine->alerts[i].problem);
    }
}

static const int64_t OFFSET_MEDIUM_MS = 500;

/* Times in rules and failure-timeouts are compared across nodes. */
static const int64_t OFFSET_HIGH_MS = 5000;

static void
judge_clock(const struct mu_machine *machine, struct mu_diagnostics *findings)
{
    static const char remedy[] = "enable time synchronization (NTP) with "
                                 "chrony or systemd-timesyncd";
    int64_t offset_ms =
        machine->offset_ms < 0 ? -machine->offset_ms : machine->offset_ms;

    if (offset_ms >= OFFSET_MEDIUM_MS) {
        mu_finding_add(
            findings,
            offset_ms >= OFFSET_HIGH_MS ? MU_SEVERITY_ERROR : MU_SEVERITY_WARNING,
            machine->node, remedy,
            "the clock is %lld.%lld s %s: date rules and log timestamps are "
            "unreliable",
            (long long)(offset_ms / 1000), (long long)(offset_ms % 1000 / 100),
            machine->offset_ms > 0 ? "ahead" : "behind");
    } else if (!machine->is_clock_synchronized) {
        mu_finding_add(findings, MU_SEVERITY_NOTICE, machine->node, remedy,
                       "the clock is not synchronized");
    }
}

static const int64_t FREE_MIB_MIN = 200;

static const int64_t FREE_PERCENT_MIN = 5;

static void
judge_disks(const struct mu_machine *machine, struct mu_diagnostics *findings)
{
    for (uint32_t i = 0; i < machine->disks_count; i++) {
        const struct mu_machine_disk *disk = &machine->disks[i];
        bool is_short = disk->free_mib < FREE_MIB_MIN &&
                        disk->free_percent < 100 - FREE_PERCENT_MIN;
        enum mu_severity risk =
            disk->free_mib == 0 || disk->free_inodes_percent == 0
                ? MU_SEVERITY_ERROR
                : MU_SEVERITY_WARNING;

        if (is_short || disk->free_percent < FREE_PERCENT_MIN) {
            mu_finding_add(findings, risk, machine->node,
                           "free up disk space; a configuration change is "
                           "rejected if a majority of nodes cannot store it",
                           "%s has only %lld MiB (%lld %%) free", disk->folder,
                           (long long)disk->free_mib,
                           (long long)disk->free_percent);
        } else if (disk->free_inodes_percent < FREE_PERCENT_MIN) {
            mu_finding_add(findings, risk, machine->node,
                           "remove files from this file system to free inodes",
                           "%s has only %lld %% of its inodes free",
                           disk->folder, (long long)disk->free_inodes_percent);
        }
    }
}

static void
judge_ping_timeout(const struct mu_machine *machine, struct mu_diagnostics *findings)
{
    if (machine->ping_timeout_ms > 0 &&
        machine->ping_timeout_ms <= MU_TOKEN_PROFILE_PING_INTERVAL_MS * 5 / 4) {
        mu_finding_add(findings, MU_SEVERITY_ERROR, machine->node,
                       mu_text_make(findings->arena,
                                    "in the totem section of corosync.conf on all nodes, give each "
                                    "link an interface section with linknumber, "
                                    "\"knet_ping_interval: %d\" and \"knet_ping_timeout: %d\", "
                                    "and run \"corosync-cfgtool -R\"",
                                    MU_TOKEN_PROFILE_PING_INTERVAL_MS,
                                    MU_TOKEN_PROFILE_PING_TIMEOUT_MS),
                       "a Corosync link has a ping timeout of %lld ms, but is pinged only every %d "
                       "ms: it can be declared down while healthy, and a node fenced",
                       (long long)machine->ping_timeout_ms, MU_TOKEN_PROFILE_PING_INTERVAL_MS);
    }
}

/* After a failure, one member can hold the connections of all remote nodes. */
static void
judge_kernel_limits(const struct mu_config *config, const struct mu_machine *machine,
                    struct mu_diagnostics *findings)
{
    enum { RESERVE = 256 }; /* For clients, other members and agents. */
    enum { NEIGHBORS_DEFAULT = 1024 };
    const bool is_known = machine->neighbors_max > 0;
    const long long neighbors = is_known ? machine->neighbors_max : NEIGHBORS_DEFAULT;
    long long remotes = 0;

    for (uint32_t i = 0; i < config->nodes_count; i++) {
        remotes += config->nodes[i].remote_kind != MU_REMOTE_KIND_NONE;
    }
    if (remotes > 0 && neighbors < remotes + RESERVE) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, machine->node,
                       "set net.ipv4.neigh.default.gc_thresh2 to 4096 and gc_thresh3 to 8192 in "
                       "/etc/sysctl.d, and the same for ipv6",
                       "the kernel's neighbor table holds %lld entries (gc_thresh3%s): if the %lld "
                       "remote nodes are on a local subnet, it can overflow and cut off nodes "
                       "and clients",
                       neighbors, is_known ? "" : " by default; it cannot be read here", remotes);
    }
    if (remotes > 0 && machine->files_max > 0 && machine->files_max < remotes + RESERVE) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, machine->node,
                       "start musterd with a limit of 8192, such as LimitNOFILE in its unit",
                       "musterd may open %lld files, which is too few for %lld remote nodes",
                       (long long)machine->files_max, remotes);
    }
}

static void
judge_versions(const struct mu_machine *machines, uint32_t count,
               struct mu_diagnostics *findings)
{
    const struct mu_machine *first = NULL;

    for (uint32_t i = 0; i < count; i++) {
        const struct mu_machine *machine = &machines[i];

        if (!machine->version) {
            continue;
        }
        if (first && strcmp(first->version, machine->version) != 0) {
            mu_finding_add(findings, MU_SEVERITY_NOTICE, machine->node,
                           "finish the upgrade, so that all nodes run the same "
                           "version",
                           "this node runs musterd %s, but %s runs %s",
                           machine->version, first->node, first->version);
        }
        if (first && first->token_ms > 0 && machine->token_ms > 0 &&
            first->token_ms != machine->token_ms) {
            mu_finding_add(findings, MU_SEVERITY_ERROR, machine->node,
                           "make corosync.conf identical on all nodes and run "
                           "\"corosync-cfgtool -R\"",
                           "the Corosync token timeout is %lld ms on this node "
                           "but %lld ms on %s",
                           (long long)machine->token_ms,
                           (long long)first->token_ms, first->node);
        }
        if (!first) {
            first = machine;
        }
    }
}

/* Whether Corosync's patience is what was chosen, and what the network needs:
 * once for the cluster, whose nodes have the same. */
static void
judge_pace(const struct mu_machine *machines, uint32_t count,
           struct mu_diagnostics *findings)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct mu_machine *machine = &machines[i];
        uint32_t round_trip_us = machine->round_trip_us < INT32_MAX
                                     ? (uint32_t)machine->round_trip_us
                                     : INT32_MAX;
        int64_t least_ms = mu_token_profile_min_ms(round_trip_us);
        int64_t error_ms = mu_token_profile_min_ms((uint32_t)machine->round_trip_error_us);
        struct mu_token_profile pace;
        int64_t wanted_ms;

        if (machine->token_ms > 0 && machine->token_ms < least_ms - error_ms) {
            mu_finding_add(
                findings, MU_SEVERITY_ERROR, machine->node,
                mu_text_make(findings->arena,
                             "set \"token: %lld\" in corosync.conf on all "
                             "nodes and run \"corosync-cfgtool -R\"",
                             (long long)least_ms),
                "the Corosync token timeout of %lld ms is too short for a "
                "round-trip time of %u ms: a slow node can be declared lost",
                (long long)machine->token_ms, round_trip_us / 1000);
            return;
        }
        if (machine->token_ms <= 0 || !machine->failover ||
            !mu_token_profile_choose(machine->failover, 0, &pace)) {
            continue;
        }
        wanted_ms = mu_token_profile_token_ms(&pace, count);
        if (machine->token_ms < wanted_ms ||
            (machine->token_ms > wanted_ms &&
             machine->token_ms > 2 * least_ms)) {
            mu_finding_add(
                findings, MU_SEVERITY_NOTICE, machine->node,
                mu_text_make(findings->arena,
                             "set \"token: %u\" and \"token_coefficient: %u\" "
                             "in corosync.conf on all nodes, or remove the \"# "
                             "failover\" line, which names the profile, from "
                             "that file%s",
                             pace.token_ms, pace.step_ms,
                             machine->token_ms == pace.token_ms
                                 ? "; token_coefficient also needs link 0 (see \"muster cluster link\")"
                                 : ""),
                "the failover profile \"%s\" requires a token timeout of %lld "
                "ms, but Corosync uses %lld ms",
                machine->failover, (long long)wanted_ms,
                (long long)machine->token_ms);
            return;
        }
    }
}

static void
judge_links(const struct mu_leases *leases, const struct mu_machine *machines, uint32_t count,
            struct mu_diagnostics *findings)
{
    const struct mu_machine *first = NULL;

    for (uint32_t i = 0; i < count; i++) {
        const struct mu_machine *machine = &machines[i];

        if (machine->links_count == 1 && !mu_finding_lease_is_single_link_risk(leases, machine)) {
            mu_finding_add(findings, MU_SEVERITY_NOTICE, machine->node,
                           "add a second link: muster cluster link add",
                           "Corosync has only one link: one cable or switch "
                           "failure isolates the node");
        }
        for (uint32_t k = 0; k < machine->links_count; k++) {
            const struct mu_machine_link *link = &machine->links[k];

            if (link->interface && !link->is_up) {
                mu_finding_add(findings, MU_SEVERITY_ERROR, machine->node,
                               "check the cable and the output of \"ip link\"",
                               "link %lld (%s) is down",
                               (long long)link->number, link->interface);
            }
            if (first && k < first->links_count && link->mtu > 0 &&
                first->links[k].mtu > 0 && link->mtu != first->links[k].mtu) {
                mu_finding_add(findings, MU_SEVERITY_WARNING, machine->node,
                               "set the same MTU on all nodes",
                               "link %lld has MTU %lld on this node, but on %s "
                               "it has MTU %lld: large messages might be "
                               "dropped",
                               (long long)link->number, (long long)link->mtu,
                               first->node, (long long)first->links[k].mtu);
            }
        }
        if (!first && machine->links_count > 0) {
            first = machine;
        }
    }
}

static bool
is_active(const struct mu_finding_view *view, uint32_t primitive,
          const char *node)
{
    const struct mu_plan *plan = view->plan;

    return MU_ANY(at, plan->before, plan->before_count,
                  at->primitive == primitive && at->node != MU_PLAN_NONE &&
                      strcmp(view->snapshot->status->nodes[at->node].name, node) == 0);
}

/* An address that the cluster manages and that a machine has although the
 * resource does not run there. */
static void
judge_managed_address(const struct mu_finding_view *view,
                      const struct mu_machine *machine, const char *address,
                      struct mu_diagnostics *findings)
{
    const struct mu_config *config = view->snapshot->config;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];
        const char *ip = view->addresses[i];

        if (ip && strcmp(ip, address) == 0 &&
            !is_active(view, i, machine->node)) {
            mu_finding_add(findings, MU_SEVERITY_ERROR, machine->node,
                           "remove the IP address from this node; only the "
                           "cluster may assign it",
                           "the node has the address %s, which belongs to "
                           "resource \"%s\", but the resource is not running "
                           "on this node",
                           address, resource->id);
        }
    }
}

static void
judge_addresses(const struct mu_finding_view *view,
                const struct mu_machine *machines, uint32_t count,
                struct mu_diagnostics *findings)
{
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t k = 0; k < machines[i].addresses_count; k++) {
            const char *address = machines[i].addresses[k];

            judge_managed_address(view, &machines[i], address, findings);
            /* Workers often share the address of a local bridge. */
            for (uint32_t m = 0; m < i && !machines[m].is_remote; m++) {
                for (uint32_t n = 0; n < machines[m].addresses_count; n++) {
                    if (strcmp(machines[m].addresses[n], address) == 0) {
                        mu_finding_add(findings, MU_SEVERITY_ERROR, machines[i].node,
                                       "remove the IP address from one of the "
                                       "two nodes",
                                       "duplicate address: %s is also assigned "
                                       "to node %s",
                                       address, machines[m].node);
                    }
                }
            }
        }
    }
}

void
mu_finding_judge_machines(const struct mu_finding_view *view,
                          const struct mu_machine *machines, uint32_t count,
                          struct mu_diagnostics *findings)
{
    uint32_t members = 0;

    while (members < count && !machines[members].is_remote) {
        members++;
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct mu_machine *machine = &machines[i];

        judge_presence(machine, findings);
        if (!machine->has_answered) {
            continue;
        }
        judge_agents(view->snapshot, machine, findings);
        judge_services(view, machine, findings);
        judge_hooks(view->snapshot, machine, findings);
        judge_quorum_device(machine, members, findings);
        judge_alerts(machine, findings);
        judge_clock(machine, findings);
        judge_disks(machine, findings);
        judge_ping_timeout(machine, findings);
        judge_kernel_limits(view->snapshot->config, machine, findings);
        if (machine->hostname && !machine->is_remote &&
            strcmp(machine->hostname, machine->node) != 0) {
            mu_finding_add(findings, MU_SEVERITY_NOTICE, machine->node,
                           "use hostnamectl to set the host name to the node's "
                           "name in corosync.conf",
                           "the host name \"%s\" differs from the node name: "
                           "agents that use the host name might fail",
                           machine->hostname);
        }
        for (uint32_t k = 0; k < machine->units_count; k++) {
            mu_finding_add(
                findings, MU_SEVERITY_ERROR, machine->node,
                mu_text_make(findings->arena, "systemctl disable %s",
                             machine->units[k]),
                "unit %s is managed by the cluster but also enabled in "
                "systemd: after a reboot, the unit can run on two nodes at "
                "once",
                machine->units[k]);
        }
    }
    judge_versions(machines, count, findings);
    judge_pace(machines, members, findings);
    judge_links(view->leases, machines, members, findings);
    judge_addresses(view, machines, count, findings);
    mu_diagnostic_set_default_code(findings, MU_CODE_NODE);
    if (view->leases) {
        mu_finding_lease_check_machines(view->leases, machines, members, findings);
        mu_diagnostic_set_default_code(findings, MU_CODE_SELF_FENCING);
    }
}
