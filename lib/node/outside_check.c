/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/outside_check.h"

#include <string.h>

#include "base/array.h"
#include "health/health_policy.h"
#include "health/health_target.h"
#include "health/outside_mark.h"
#include "model/address_link.h"
#include "model/lookup.h"
#include "model/secret.h"
#include "node/core_private.h"
#include "replica/evidence.h"
#include "replica/safety.h"

enum { REVIEW_MS = 500 };

enum finding { FINDING_NONE, FINDING_LOST, FINDING_UNKNOWN, FINDING_PASSED };

static const char *const PREFIXES[] = {[FINDING_LOST] = MU_OUTSIDE_CHECK_LOST,
                                       [FINDING_UNKNOWN] = MU_OUTSIDE_CHECK_UNKNOWN,
                                       [FINDING_PASSED] = MU_OUTSIDE_CHECK_PASSED};

struct mu_outside_check {
    char resource[MU_NAME_SIZE_MAX]; /* Empty: the entry is free. */
    char address[MU_NAME_SIZE_MAX];  /* A resource. Empty: only the attributes are to be removed. */
    struct mu_ip ip;                 /* None for a host name. */
    char target_id[MU_DIGEST_TEXT_SIZE]; /* Of the check that 'policy' is about. */
    bool was_reached;                    /* By any observer. */
    struct mu_health_policy policy;
    int32_t call_id; /* Of the resource's last operation on the holder; 0: not observed. */
    enum finding finding;
    char value[MU_NAME_SIZE_MAX + MU_REASON_SIZE_MAX];
    uint64_t check_id; /* The running check, or 0. */
    struct mu_instant check_due;
    struct mu_instant review_due;
};

static struct mu_outside_check *
entry_ensure(struct mu_core *core, const char *resource)
{
    struct mu_core_outside_checks *all = &core->outside_checks;
    size_t unused = all->entries.count;
    struct mu_outside_check *entry;

    for (size_t i = 0; i < all->entries.count; i++) {
        entry = &all->entries.items[i];
        if (mu_text_equal(entry->resource, resource)) {
            return entry;
        }
        unused = entry->resource[0] ? unused : i;
    }
    entry = unused < all->entries.count ? &all->entries.items[unused]
                                        : mu_vec_add(&core->boot_arena, &all->entries);
    (void)mu_text_format(entry->resource, sizeof(entry->resource), "%s", resource);
    return entry;
}

static const char *
address_find(struct mu_health_addresses addresses, const struct mu_ip *ip)
{
    const struct mu_health_address *found =
        MU_FIND(one, addresses.items, addresses.count, mu_ip_equal(&one->ip, ip));

    return found ? found->resource : NULL;
}

/* Only the check itself resolves a host name, as a client does. Returns the resource to whose node
 * the name presumably leads: an address in the group of 'primitive', or else that primitive. */
static const char *
address_presume(const struct mu_config *config, struct mu_health_addresses addresses,
                uint32_t primitive)
{
    const uint32_t top = mu_config_outermost(config, primitive);
    const struct mu_health_address *found =
        MU_FIND(one, addresses.items, addresses.count,
                mu_config_outermost(config, mu_config_find_resource(config, one->resource)) == top);

    return found ? found->resource : config->resources[primitive].id;
}

static void
entries_configure(struct mu_core *core)
{
    const struct mu_config *config = core->state.config;
    struct mu_health_addresses addresses = {0};

    core->outside_checks.config_digest = core->state.config_digest;
    for (size_t i = 0; i < core->outside_checks.entries.count; i++) {
        core->outside_checks.entries.items[i].address[0] = '\0';
    }
    for (uint32_t i = 0; config && i < config->resources_count; i++) {
        const struct mu_health_check check = mu_health_check_read(config, i, core->wall_ms);
        const struct mu_ip ip = mu_health_target_parse_ip(&check);
        const char *address;

        if (ip.size == 0 && !mu_health_target_is_name(&check)) {
            continue;
        }
        if (!addresses.items) {
            addresses = mu_health_target_list_addresses(&core->scratch, config, core->wall_ms);
        }
        address =
            ip.size > 0 ? address_find(addresses, &ip) : address_presume(config, addresses, i);
        if (address) {
            struct mu_outside_check *entry = entry_ensure(core, config->resources[i].id);

            entry->ip = ip;
            (void)mu_text_format(entry->address, sizeof(entry->address), "%s", address);
        }
    }
}

/* An attribute can outlive its check and its daemon. */
static void
attributes_adopt(struct mu_core *core, const struct mu_state_node *self)
{
    for (uint32_t i = 0; i < self->attributes_count && self->attributes[i].name[0] <= '#'; i++) {
        const char *name = self->attributes[i].name;

        for (enum finding kind = FINDING_LOST; kind <= FINDING_PASSED; kind++) {
            size_t length = strlen(PREFIXES[kind]);

            if (strncmp(name, PREFIXES[kind], length) == 0) {
                (void)entry_ensure(core, name + length);
            }
        }
    }
}

/* ---- Who observes, and when ---- */

static bool
is_running(const struct mu_state *state, const struct mu_state_node *node, const char *resource)
{
    const struct mu_state_history *last = mu_evidence_find_last_op(state, node->id, resource);

    return last && mu_evidence_get_activity(state, last) == MU_HOLD_YES;
}

static bool
is_in_service(const struct mu_state *state, const struct mu_state_node *node)
{
    return node->state == MU_NODE_STATE_ACTIVE && !mu_safety_is_said_of(state, node, "maintenance");
}

/* The order depends only on the resource. That spreads the work, and most moves keep the observer.
 */
static bool
is_observer(const struct mu_core *core, const struct mu_outside_check *entry)
{
    const struct mu_state *state = &core->state;
    uint32_t first = 0;

    for (const char *at = entry->resource; *at; at++) {
        first += (unsigned char)*at;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[(first + i) % state->nodes_count];
        const char *links = mu_state_get_attribute(node, MU_ADDRESS_LINK_ATTRIBUTE);

        if (!node->is_remote && is_in_service(state, node) &&
            !is_running(state, node, entry->address) &&
            !mu_address_link_is_lost(mu_address_link_parse(links, entry->address).state)) {
            return node->id == core->node_id;
        }
    }
    return false;
}

/* Clients might need any member of the service's group, such as one that unblocks a port. */
static bool
is_affected(const struct mu_config *config, const struct mu_outside_check *entry, enum mu_task task,
            const char *resource)
{
    uint32_t own = mu_state_find_primitive(config, entry->resource);
    uint32_t other = mu_state_find_primitive(config, resource);

    if (task == MU_TASK_MONITOR || own == MU_CONFIG_NONE || other == MU_CONFIG_NONE) {
        return false;
    }
    return own == other || mu_text_equal(resource, entry->address) ||
           (config->resources[own].parent != MU_CONFIG_NONE &&
            config->resources[own].parent == config->resources[other].parent);
}

static bool
is_changing(const struct mu_state *state, const struct mu_outside_check *entry)
{
    return MU_ANY(pending, state->pending_ops, state->pending_ops_count,
                  is_affected(state->config, entry, pending->task, pending->op.resource)) ||
           MU_ANY(action, state->actions, state->actions_count,
                  action->run == MU_RUN_WAITING &&
                      is_affected(state->config, entry, action->task, action->op.resource));
}

static bool
is_healthy(const struct mu_state *state, const struct mu_state_node *node, const char *resource)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node->id);

    return is_running(state, node, resource) && mu_safety_is_managed(state, resource) &&
           !MU_ANY(row, history->rows, history->count,
                   row->slot == MU_SLOT_RECURRING && row->rc != row->expected_rc &&
                       mu_text_equal(row->op.resource, resource));
}

/* Returns the node that this member is to observe now, or null. */
static const struct mu_state_node *
holder_find(const struct mu_core *core, const struct mu_outside_check *entry)
{
    const struct mu_state *state = &core->state;

    if (!entry->address[0] || mu_state_level(state) < MU_FEATURE_HEALTH_CHECK ||
        !is_observer(core, entry) || is_changing(state, entry)) {
        return NULL;
    }
    return MU_FIND(node, state->nodes, state->nodes_count,
                   is_healthy(state, node, entry->address) &&
                       is_healthy(state, node, entry->resource) && is_in_service(state, node));
}

/* ---- Checks ---- */

static void
observation_reset(struct mu_core *core, struct mu_outside_check *entry, int32_t call_id)
{
    if (entry->check_id != 0) {
        mu_agents_kill_operation(core, mu_agents_find_for_node(core, core->node_id),
                                 entry->check_id);
    }
    entry->check_id = 0;
    entry->check_due = core->now;
    entry->call_id = call_id;
    entry->finding = FINDING_NONE;
    entry->policy = (struct mu_health_policy){.has_passed = entry->policy.has_passed};
}

/* Updates what is known about the target of 'check'. Its ID is public, so it omits credentials. */
static void
target_review(struct mu_core *core, struct mu_outside_check *entry,
              const struct mu_health_check *check)
{
    struct mu_arena *arena = &core->scratch;
    const char *text =
        check->target ? mu_text_make(arena, "%s\n%s",
                                     mu_secret_mask(arena, check->target, MU_SECRET_URL_TOKENS),
                                     check->address)
                      : "";
    const char *name = mu_text_make(arena, MU_OUTSIDE_CHECK_PASSED "%s", entry->resource);
    char id[MU_DIGEST_TEXT_SIZE];

    mu_digest_to_text(mu_digest_of(text, strlen(text)), id);
    if (!mu_text_equal(id, entry->target_id)) {
        (void)mu_text_format(entry->target_id, sizeof(entry->target_id), "%s", id);
        entry->policy.has_passed = false;
        observation_reset(core, entry, 0);
    }
    entry->was_reached = entry->policy.has_passed ||
                         MU_ANY(node, core->state.nodes, core->state.nodes_count,
                                mu_text_equal_or_null(mu_state_get_attribute(node, name), id));
}

/* Discards what no longer applies. Returns the holder, or null if the check is not to run. */
static const struct mu_state_node *
observation_review(struct mu_core *core, struct mu_outside_check *entry,
                   struct mu_health_check *ret_check)
{
    const struct mu_config *config = core->state.config;
    const struct mu_state_node *holder = holder_find(core, entry);
    const struct mu_state_history *last =
        holder ? mu_evidence_find_last_op(&core->state, holder->id, entry->resource) : NULL;
    struct mu_ip ip;

    *ret_check = mu_health_check_read(
        config,
        entry->address[0] ? mu_state_find_primitive(config, entry->resource) : MU_CONFIG_NONE,
        core->wall_ms);
    ret_check->grace_ms = 0; /* The holder has already waited for the service. */
    target_review(core, entry, ret_check);
    if (entry->was_reached && !entry->policy.has_passed) {
        ret_check->failures = 1; /* The previous observer might have reported this fault. */
    }
    ip = mu_health_target_parse_ip(ret_check);
    /* A rule can change the target. */
    if (!last || !(entry->ip.size > 0 ? mu_ip_equal(&ip, &entry->ip)
                                      : mu_health_target_is_name(ret_check))) {
        observation_reset(core, entry, 0);
        return NULL;
    }
    if (entry->call_id != last->call_id) {
        observation_reset(core, entry, last->call_id);
    }
    *ret_check = mu_health_policy_adjust(&entry->policy, *ret_check);
    return holder;
}

static void
check_launch(struct mu_core *core, struct mu_outside_check *entry,
             const struct mu_health_check *check)
{
    struct mu_agents *agents = mu_agents_find_for_node(core, core->node_id);
    struct mu_link_do run = {.request = mu_health_check_make_request(
                                 &core->scratch, check, entry->resource, MU_ROLE_STARTED)};

    entry->check_due = mu_health_policy_schedule(&entry->policy, check, core->now);
    entry->check_id =
        mu_agents_add_exec(core, agents, MU_CORE_EXEC_HEALTH, run.request.op)->exec_id;
    run.request.exec_id = entry->check_id;
    mu_agents_start_operation(core, agents, &run);
}

/* Returns whether the attributes were up to date. */
static bool
finding_publish(struct mu_core *core, const struct mu_state_node *self,
                const struct mu_outside_check *entry)
{
    const char *values[] = {[FINDING_PASSED] = entry->was_reached ? entry->target_id : NULL};
    bool is_current = true;

    values[entry->finding] = entry->value;
    for (enum finding kind = FINDING_LOST; kind <= FINDING_PASSED; kind++) {
        const struct mu_pair wanted = {
            mu_text_make(&core->scratch, "%s%s", PREFIXES[kind], entry->resource), values[kind]};

        if (strlen(wanted.name) < MU_NAME_SIZE_MAX &&
            !mu_text_equal_or_null(wanted.value, mu_state_get_attribute(self, wanted.name))) {
            mu_outbox_send_attribute(core, self->name, &wanted);
            is_current = false;
        }
    }
    return is_current;
}

static void
entry_run(struct mu_core *core, const struct mu_state_node *self, struct mu_outside_check *entry)
{
    struct mu_health_check check;

    entry->review_due = mu_instant_after(core->now, REVIEW_MS);
    if (observation_review(core, entry, &check) && entry->check_id == 0) {
        if (mu_instant_is_due(entry->check_due, core->now)) {
            check_launch(core, entry, &check);
        }
        entry->review_due = mu_instant_min(entry->review_due, entry->check_due);
    }
    if (finding_publish(core, self, entry) && !entry->address[0]) {
        *entry = (struct mu_outside_check){0};
    }
}

/* Returns null while this member can publish nothing. */
static const struct mu_state_node *
self_find(const struct mu_core *core)
{
    return core->phase == MU_CORE_ACTIVE && !core->execution.is_fenced
               ? mu_state_find_node(&core->state, core->node_id)
               : NULL;
}

void
mu_outside_check_run_due(struct mu_core *core)
{
    struct mu_core_outside_checks *all = &core->outside_checks;
    bool is_changed = all->serial != core->execution.serial;
    const struct mu_state_node *self =
        is_changed || all->entries.count > 0 ? self_find(core) : NULL;

    if (!self) {
        return;
    }
    if (!mu_digest_is_equal(all->config_digest, core->state.config_digest)) {
        entries_configure(core);
    }
    if (is_changed) {
        all->serial = core->execution.serial;
        attributes_adopt(core, self);
    }
    for (size_t i = 0; i < all->entries.count; i++) {
        struct mu_outside_check *entry = &all->entries.items[i];

        if (entry->resource[0] && mu_instant_is_due(entry->review_due, core->now)) {
            entry_run(core, self, entry);
        } else if (is_changed && entry->check_id != 0 && !holder_find(core, entry)) {
            /* A check that hangs must not delay a failover to this node. */
            observation_reset(core, entry, 0);
        }
    }
}

bool
mu_outside_check_take_result(struct mu_core *core, const struct mu_exec_result *result)
{
    struct mu_outside_check *entry =
        MU_FIND(one, core->outside_checks.entries.items, core->outside_checks.entries.count,
                one->check_id == result->exec_id);
    const struct mu_state_node *holder;
    struct mu_health_check check;
    enum finding finding = FINDING_NONE;

    if (!entry) {
        return false;
    }
    holder = self_find(core) ? observation_review(core, entry, &check) : NULL;
    if (holder && entry->check_id != 0 && result->end != MU_OP_END_CANCELLED) {
        struct mu_health_policy *policy = &entry->policy;

        /* The holder reports a slow server. From here alone, slowness is a fault of the path. */
        policy->has_waited = true;
        mu_health_policy_record(policy, &check, result, &(struct mu_health_remedies){0}, core->now);
        if (policy->verdict == MU_HEALTH_FAILED && entry->was_reached) {
            finding = FINDING_LOST;
        } else if (policy->verdict == MU_HEALTH_FAILED || policy->verdict == MU_HEALTH_UNKNOWN) {
            finding = FINDING_UNKNOWN;
        }
        /* The first cause stays, because each change of an attribute runs the scheduler. */
        if (finding != entry->finding) {
            const char *cause = mu_health_policy_describe_cause(&core->scratch, &check, result);

            entry->finding = finding;
            mu_text_clean_to(entry->value, sizeof(entry->value),
                             mu_text_make(&core->scratch, "%s %s", holder->name, cause),
                             MU_TEXT_LINE);
        }
    }
    entry->check_id = 0;
    entry->review_due = core->now;
    return true;
}

struct mu_instant
mu_outside_check_get_deadline(const struct mu_core *core)
{
    struct mu_instant deadline = MU_INSTANT_NEVER;

    for (size_t i = 0; i < core->outside_checks.entries.count; i++) {
        const struct mu_outside_check *entry = &core->outside_checks.entries.items[i];

        if (entry->resource[0] && self_find(core)) {
            deadline = mu_instant_min(deadline, entry->review_due);
        }
    }
    return deadline;
}
