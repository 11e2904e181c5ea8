/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "alert/alert_incident.h"

#include <string.h>

#include "base/array.h"
#include "base/index.h"
#include "base/name_ranges.h"
#include "base/panic.h"
#include "base/rows.h"
#include "base/text.h"
#include "base/vec.h"
#include "model/names.h"
#include "replica/old_reason.h"
#include "replica/remotes.h"
#include "replica/safety.h"

enum {
    /* How long a report waits for the outcome of the recovery. */
    GATHER_MS = 10 * 1000,
    /* How long a fault must be gone; this also keeps the two messages in order. */
    QUIET_MS = 5 * 1000,
    /* A hazard that appears so soon after a node's loss is attributed to that loss. */
    AFTERMATH_MS = 60 * 1000,
    /* How long the nodes may take to boot before a cold start is an outage. */
    START_MS = 60 * 1000,
    NAMED_FAULTS_MAX = 5,
    NAMES_LENGTH_MAX = 120,
    NODE = 1U << MU_ALERT_NODE,
    FENCING = 1U << MU_ALERT_FENCING,
    RESOURCE = 1U << MU_ALERT_RESOURCE,
};

static const struct {
    const char *prefix; /* The prefix of the incident's id. */
    const char *kind;   /* CRM_alert_kind. */
    uint32_t kinds;     /* Which selections of an alert match. */
    enum mu_alert_severity severity;
} types[MU_ALERT_FAULT_TYPES_COUNT] = {
    [MU_ALERT_FAULT_QUORUM] = {"quorum", "resilience", NODE, MU_ALERT_CRITICAL},
    [MU_ALERT_FAULT_FENCING] = {"fencing", "fencing", NODE | FENCING, MU_ALERT_CRITICAL},
    [MU_ALERT_FAULT_SERVICE] = {"service", "service", RESOURCE, MU_ALERT_CRITICAL},
    [MU_ALERT_FAULT_NODE] = {"node", "node", NODE | FENCING, MU_ALERT_WARNING},
    [MU_ALERT_FAULT_HAZARD] = {"hazard", "resilience", NODE, MU_ALERT_WARNING},
    [MU_ALERT_FAULT_OPERATION] = {"failure", "resource", RESOURCE, MU_ALERT_WARNING},
    [MU_ALERT_FAULT_RESET] = {"reset", "resilience", NODE | FENCING, MU_ALERT_WARNING},
    [MU_ALERT_FAULT_SLOW_HAZARD] = {"hazard", "resilience", NODE, MU_ALERT_WARNING},
};

struct update {
    struct mu_alert_incidents *incidents;
    const struct mu_alert_incident_input *input;
    const struct mu_alert_health *stand;
    struct mu_arena *arena; /* The arena of the faults. */
    struct mu_arena *scratch;
    MU_VEC(struct mu_alert_event) events;
    struct mu_index subjects[MU_ALERT_FAULT_TYPES_COUNT]; /* Of the first 'indexed' faults. */
    uint32_t indexed;
};

/* ---- Finding faults ------------------------------------------------------------- */

static bool
has_quorum(const struct mu_state *state)
{
    return state->is_quorate || mu_safety_is_provisional(state) ||
           state->config->options.quorum_policy == MU_QUORUM_IGNORE;
}

static const char start_subject[] = "start";
/* No node has this name. */
static const char pause_subject[] = "(paused)";
/* In place of the incident of a reset, once that incident has ended. */
static const char reported[] = "-";

static bool
is_startup_fault(const struct mu_alert_fault *fault)
{
    return fault->type == MU_ALERT_FAULT_QUORUM && strcmp(fault->subject, start_subject) == 0;
}

static bool
is_hazard(const struct mu_alert_fault *fault)
{
    return fault->type == MU_ALERT_FAULT_HAZARD || fault->type == MU_ALERT_FAULT_SLOW_HAZARD;
}

/* A wait or a slow hazard that has not been reported is no fault once it is over. */
static void
discard_transient_faults(struct mu_alert_incidents *all)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < all->faults_count; i++) {
        const struct mu_alert_fault *one = &all->faults[i];
        bool is_gone = one->type == MU_ALERT_FAULT_SLOW_HAZARD && one->cleared.ms != INT64_MAX;

        if (!(is_startup_fault(one) || is_gone) || *one->incident) {
            all->faults[kept++] = *one;
        }
    }
    all->faults_count = kept;
}

/* A slow hazard that is not part of an incident yet might still pass by itself. */
static bool
is_unreported(const struct update *update, const struct mu_alert_fault *fault)
{
    return !*fault->incident &&
           (fault->type != MU_ALERT_FAULT_SLOW_HAZARD ||
            (!update->stand->is_busy && fault->cleared.ms == INT64_MAX &&
             mu_instant_is_due(mu_instant_after(fault->since, GATHER_MS), update->input->now)));
}

/* Members of an earlier level report every event themselves, and no incidents. */
static uint32_t
choose_owner(const struct mu_state *state, bool must_be_active)
{
    const struct mu_state_node *best = NULL;

    for (uint32_t i = 0; i < state->members_count; i++) {
        const struct mu_state_node *node = mu_state_find_node(state, state->members[i].node_id);

        if (node && (node->state == MU_NODE_STATE_ACTIVE || !must_be_active) &&
            (!best || node->joined_view < best->joined_view)) {
            best = node;
        }
    }
    return best ? best->id : 0;
}

static bool
has_active_member(const struct mu_state *state)
{
    return choose_owner(state, true) != 0;
}

/* A stop can fail while all members are leaving. */
uint32_t
mu_alert_incident_owner(const struct mu_state *state)
{
    return choose_owner(state, has_active_member(state));
}

/* After removing a fault, reset 'indexed' before the next lookup. */
static struct mu_alert_fault *
find_fault(struct update *update, enum mu_alert_fault_type type, const char *subject)
{
    struct mu_alert_incidents *all = update->incidents;
    uint32_t at;

    for (unsigned i = 0; update->indexed == 0 && i < MU_ALERT_FAULT_TYPES_COUNT; i++) {
        mu_index_init(&update->subjects[i], update->scratch);
    }
    for (; update->indexed < all->faults_count; update->indexed++) {
        const struct mu_alert_fault *one = &all->faults[update->indexed];

        (void)mu_index_add(&update->subjects[one->type], one->subject, update->indexed);
    }
    at = mu_index_find(&update->subjects[type], subject);
    if (at == MU_INDEX_NONE) {
        return NULL;
    }
    mu_assert(all->faults);
    return &all->faults[at];
}

/* Returns the fault if it is new and needs its text and facts, otherwise null. */
static struct mu_alert_fault *
raise_fault(struct update *update, enum mu_alert_fault_type type, const char *subject)
{
    struct mu_alert_incidents *all = update->incidents;
    struct mu_alert_fault *known = find_fault(update, type, subject);

    if (known) {
        known->cleared = MU_INSTANT_NEVER;
        return NULL;
    }
    MU_ROWS_ROOM(update->arena, all->faults, all->faults_count, all->faults_capacity);
    all->faults[all->faults_count] =
        (struct mu_alert_fault){.type = type,
                                .subject = mu_arena_strdup(update->arena, subject),
                                .incident = "",
                                .summary = "",
                                .since = update->input->now,
                                .cleared = MU_INSTANT_NEVER};
    return &all->faults[all->faults_count++];
}

static void
set_fault_details(struct update *update, struct mu_alert_fault *fault, const char *text,
                  struct mu_alert_event event)
{
    fault->text = mu_arena_strdup(update->arena, text);
    fault->facts = mu_arena_new(update->arena, struct mu_pair, event.facts_count);
    fault->facts_count = event.facts_count;
    for (uint32_t i = 0; i < event.facts_count; i++) {
        fault->facts[i] = (struct mu_pair){event.facts[i].name,
                                           mu_arena_strdup(update->arena, event.facts[i].value)};
    }
}

/* For the faults whose only facts are a description and perhaps a resource. */
static void
raise_simple_fault(struct update *update, enum mu_alert_fault_type type, const char *subject,
                   const char *text)
{
    struct mu_alert_fault *fault = raise_fault(update, type, subject);
    const struct mu_pair facts[] = {{"desc", text}, {"rsc", subject}};

    if (fault) {
        set_fault_details(
            update, fault, text,
            (struct mu_alert_event){.facts = facts,
                                    .facts_count = type == MU_ALERT_FAULT_SERVICE ? 2 : 1});
    }
}

/* An empty remote node is lost without a fencing. The container of a guest stands for it. */
static bool
is_node_lost(const struct mu_state_node *node)
{
    if (!mu_state_is_voter(node) && node->remote.kind != MU_REMOTE_KIND_REMOTE) {
        return node->state == MU_NODE_STATE_UNCLEAN && node->remote.kind == MU_REMOTE_KIND_GUEST;
    }
    return node->state == MU_NODE_STATE_UNCLEAN ||
           (node->state == MU_NODE_STATE_DOWN && (node->was_fenced || node->remote.attempts > 0));
}

static void
raise_membership_faults(struct update *update)
{
    const struct mu_state *state = update->input->state;

    /* The last nodes of a cluster that is being stopped lose quorum, too. */
    if (state->had_quorum && !has_quorum(state) && has_active_member(state)) {
        raise_simple_fault(update, MU_ALERT_FAULT_QUORUM, "lost", "the partition has no quorum");
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        struct mu_alert_fault *fault =
            is_node_lost(node) ? raise_fault(update, MU_ALERT_FAULT_NODE, node->name) : NULL;

        if (fault) {
            set_fault_details(update, fault,
                              mu_text_make(update->scratch,
                                           node->state == MU_NODE_STATE_UNCLEAN &&
                                                   mu_state_find_member(state, node->id)
                                               ? "node %s must be fenced"
                                               : "node %s is lost",
                                           node->name),
                              mu_alert_make_node_event(node, false, update->scratch));
        }
    }
}

static void
raise_fencing_faults(struct update *update)
{
    const struct mu_state *state = update->input->state;

    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *fence = &state->fences[i];
        const struct mu_state_node *node = mu_state_find_node(state, fence->target_id);
        struct mu_alert_fault *fault = node && fence->ended_wall_ms == 0 && fence->rounds > 0
                                           ? raise_fault(update, MU_ALERT_FAULT_FENCING, node->name)
                                           : NULL;

        if (fault) {
            set_fault_details(update, fault,
                              mu_text_make(update->scratch, "fencing (%s) of %s failed%s%s",
                                           fence->action, node->name, *fence->reason ? ": " : "",
                                           fence->reason),
                              mu_alert_make_fence_event(state, fence, false, update->scratch));
        }
    }
}

/* Without a device no fencing is tried, so none fails; recovery waits all the same. */
static void
raise_unfenceable_faults(struct update *update)
{
    const struct mu_state *state = update->input->state;

    if (!update->stand->lacks_fence_device || !has_quorum(state)) {
        return;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        struct mu_alert_fault *fault = node->state == MU_NODE_STATE_UNCLEAN
                                           ? raise_fault(update, MU_ALERT_FAULT_FENCING, node->name)
                                           : NULL;

        if (fault) {
            const char *text = mu_text_make(update->scratch,
                                            "%s cannot be fenced, so its resources are not "
                                            "recovered: no fence device is configured",
                                            node->name);
            const struct mu_pair facts[] = {{"desc", text}, {"node", node->name}};

            set_fault_details(update, fault, text,
                              (struct mu_alert_event){.facts = facts, .facts_count = 2});
        }
    }
}

/* A probe that finds a resource running, or not installed, has not failed. */
static bool
is_failure(const struct mu_state_history *row)
{
    bool is_probe = row->op.interval_ms == 0 && strcmp(row->op.name, "monitor") == 0;

    return row->slot == MU_SLOT_FAILURE &&
           !(is_probe && (row->status == MU_OP_STATUS_NOT_INSTALLED ||
                          (row->status == MU_OP_STATUS_DONE &&
                           (row->rc == MU_RC_OK || row->rc == MU_RC_PROMOTED ||
                            row->rc == MU_RC_NOT_INSTALLED))));
}

static void
raise_operation_faults(struct update *update)
{
    const struct mu_state *state = update->input->state;
    int32_t first = update->incidents->next_call_id;
    struct mu_state_history_cursor cursor = {0};
    const struct mu_state_history *row;

    while ((row = mu_state_next_history(state, &cursor))) {
        const struct mu_state_node *node;
        struct mu_alert_fault *fault;

        /* The loss of a remote node stands for the failures of its connection. */
        if (row->call_id < first || !is_failure(row) ||
            mu_remotes_find_by_connection(state, row->op.resource)) {
            continue;
        }
        node = mu_state_find_node(state, row->node_id);
        fault = node ? raise_fault(update, MU_ALERT_FAULT_OPERATION, row->op.resource) : NULL;
        if (fault) {
            set_fault_details(
                update, fault,
                mu_text_make(update->scratch, "%s of %s on %s failed: %s", row->op.name,
                             row->op.resource, node->name,
                             *row->exit_reason
                                 ? mu_names_exit_reason(update->scratch,
                                                        row->status == MU_OP_STATUS_TIMEOUT,
                                                        mu_old_reason_reword_exit(row))
                                 : mu_alert_describe_outcome(row)),
                mu_alert_make_result_event(state, row, update->scratch));
        }
    }
    update->incidents->next_call_id = state->next_call_id;
}

static void
raise_resource_down_faults(struct update *update, const struct mu_alert_down *down, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        raise_simple_fault(
            update, MU_ALERT_FAULT_SERVICE, down[i].resource,
            mu_text_make(update->scratch, "%s is down: %s", down[i].resource, down[i].text));
    }
}

/* The object of such a hazard is a resource that runs, but accepts no writes. */
static bool
is_outage(const struct mu_diagnostic *hazard)
{
    return hazard->code == MU_CODE_RESOURCE && hazard->severity == MU_SEVERITY_ERROR;
}

/* These can be normal steps, as of a switchover. */
static bool
must_last(const struct mu_diagnostic *hazard)
{
    return hazard->code == MU_CODE_SELF_FENCING || hazard->code == MU_CODE_RESOURCE;
}

/* The cause of a slow hazard can change before it is reported; the report has the newest. */
static void
raise_hazard(struct update *update, const struct mu_diagnostic *hazard)
{
    const struct mu_pair fact = {"desc", hazard->message};
    struct mu_alert_fault *slow;

    raise_simple_fault(update,
                       must_last(hazard) ? MU_ALERT_FAULT_SLOW_HAZARD : MU_ALERT_FAULT_HAZARD,
                       hazard->object, hazard->message);
    slow = find_fault(update, MU_ALERT_FAULT_SLOW_HAZARD, hazard->object);
    if (slow && !*slow->summary && strcmp(slow->text, hazard->message) != 0) {
        set_fault_details(update, slow, hazard->message,
                          (struct mu_alert_event){.facts = &fact, .facts_count = 1});
    }
    /* The start of an incident resets 'since'. */
    if (slow && is_outage(hazard) &&
        (mu_instant_is_due(mu_instant_after(slow->since, GATHER_MS), update->input->now) ||
         find_fault(update, MU_ALERT_FAULT_SERVICE, hazard->object))) {
        raise_simple_fault(update, MU_ALERT_FAULT_SERVICE, hazard->object,
                           mu_text_make(update->scratch, "%s accepts no writes", hazard->object));
    }
}

static void
raise_service_faults(struct update *update)
{
    const struct mu_alert_health *health = update->stand;
    const struct mu_alert_seen *seen = update->input->seen;

    for (uint32_t i = 0; i < seen->no_primary_count; i++) {
        if (seen->vacant[i].is_reported) {
            raise_simple_fault(update, MU_ALERT_FAULT_SERVICE, seen->vacant[i].resource,
                               mu_text_make(update->scratch, "%s has no promoted instance",
                                            seen->vacant[i].resource));
        }
    }
    if (health->is_busy) {
        return;
    }
    raise_resource_down_faults(update, health->down, health->down_count);
    raise_resource_down_faults(update, health->retried, health->retried_count);
    for (uint32_t i = 0; i < health->hazards_count; i++) {
        raise_hazard(update, &health->hazards[i]);
    }
}

/* A node reports its reset for the whole boot, so each node's newest one stays on record. */
static void
raise_node_reset_faults(struct update *update)
{
    struct mu_alert_incidents *all = update->incidents;

    for (uint32_t i = 0; i < update->stand->resets_count; i++) {
        const struct mu_alert_reset *reset = &update->stand->resets[i];
        const char *text =
            mu_text_make(update->scratch, "node %s reset itself: %s", reset->node, reset->cause);
        struct mu_alert_fault *known = find_fault(update, MU_ALERT_FAULT_RESET, reset->node);

        if (known && (*known->summary || strcmp(known->text, text) == 0)) {
            continue;
        }
        if (known) {
            *known = all->faults[--all->faults_count];
            update->indexed = 0;
        }
        raise_simple_fault(update, MU_ALERT_FAULT_RESET, reset->node, text);
    }
}

static bool
is_unresolved(const struct mu_alert_health *health, const char *resource)
{
    return MU_ANY(item, health->unresolved, health->unresolved_count,
                  mu_text_is_instance(resource, *item));
}

static bool
is_resource_down(const struct update *update, const char *resource)
{
    const struct mu_alert_incidents *all = update->incidents;

    return MU_ANY(one, all->faults, all->faults_count,
                  one->type == MU_ALERT_FAULT_SERVICE && one->cleared.ms == INT64_MAX &&
                      mu_text_is_instance(resource, one->subject));
}

/* A lost node is back when it takes part again; a failure is over when its resource is
 * neither down nor unresolved, and no promotion is outstanding. */
static bool
fault_persists(const struct update *update, const struct mu_alert_fault *fault)
{
    const struct mu_state_node *node;

    if (is_startup_fault(fault)) {
        return !has_quorum(update->input->state);
    }
    if (fault->type == MU_ALERT_FAULT_OPERATION) {
        return update->stand->no_primary_count > 0 || is_resource_down(update, fault->subject) ||
               is_unresolved(update->stand, fault->subject);
    }
    if (fault->type == MU_ALERT_FAULT_SERVICE) {
        return is_unresolved(update->stand, fault->subject);
    }
    node = fault->type == MU_ALERT_FAULT_NODE
               ? mu_state_find_node_by_name(update->input->state, fault->subject)
               : NULL;
    return node && node->state != MU_NODE_STATE_ACTIVE &&
           (mu_state_is_voter(node) || node->remote.kind == MU_REMOTE_KIND_REMOTE);
}

/* Only an idle cluster shows that a fault is gone. */
static void
update_faults(struct update *update)
{
    struct mu_alert_incidents *all = update->incidents;

    for (uint32_t i = 0; i < all->faults_count && !update->stand->is_busy; i++) {
        all->faults[i].cleared = mu_instant_min(all->faults[i].cleared, update->input->now);
    }
    raise_membership_faults(update);
    if (update->stand->pause && has_quorum(update->input->state)) {
        raise_simple_fault(update, MU_ALERT_FAULT_FENCING, pause_subject,
                           mu_text_make(update->scratch,
                                        "%s; to fence them, run: muster fence release",
                                        update->stand->pause));
    }
    raise_fencing_faults(update);
    raise_unfenceable_faults(update);
    raise_operation_faults(update);
    raise_service_faults(update);
    raise_node_reset_faults(update);
    for (uint32_t i = 0; i < all->faults_count && !update->stand->is_busy; i++) {
        struct mu_alert_fault *fault = &all->faults[i];

        if (fault_persists(update, fault)) {
            fault->cleared = MU_INSTANT_NEVER;
        } else if (fault->type == MU_ALERT_FAULT_OPERATION || fault->type == MU_ALERT_FAULT_RESET) {
            fault->cleared = mu_instant_min(fault->cleared, update->input->now);
        }
    }
}

/* ---- Reporting ------------------------------------------------------------------ */

/* A daemon that crashes and restarts keeps its incidents. A node that leaves hands them
 * over while it can still record that, so that it does not report them when it returns. */
static void
reassign_faults_of_lost_owners(struct update *update)
{
    const struct mu_state *state = update->input->state;

    for (uint32_t i = 0; i < update->incidents->faults_count; i++) {
        struct mu_alert_fault *fault = &update->incidents->faults[i];
        const struct mu_state_node *owner = mu_state_find_node(state, fault->owner);

        if (*fault->summary && !is_startup_fault(fault) &&
            (!owner || owner->state == MU_NODE_STATE_DOWN ||
             owner->state == MU_NODE_STATE_LEAVING ||
             (owner->state == MU_NODE_STATE_UNCLEAN && has_quorum(state)))) {
            fault->owner = choose_owner(state, true);
        }
    }
}

/* Returns the value that a fact has once the fault is gone. */
static const char *
fact_value_when_resolved(const struct mu_alert_fault *lead, const struct mu_pair *fact)
{
    if (strcmp(fact->name, "desc") == 0) {
        return lead->type == MU_ALERT_FAULT_NODE ? "member" : "ok";
    }
    if (strcmp(fact->name, "rc") != 0 && strcmp(fact->name, "status") != 0) {
        return fact->value;
    }
    for (uint32_t i = 0; i < lead->facts_count && strcmp(fact->name, "rc") == 0; i++) {
        if (strcmp(lead->facts[i].name, "target_rc") == 0) {
            return lead->facts[i].value;
        }
    }
    return "0";
}

static void
report_incident(struct update *update, const struct mu_alert_fault *lead, bool is_end,
                const char *summary)
{
    struct mu_pair *facts;
    uint32_t count = 0;

    if (lead->owner != update->input->node_id) {
        return;
    }
    facts = mu_arena_new(update->scratch, struct mu_pair, (size_t)lead->facts_count + 3);
    for (; count < lead->facts_count; count++) {
        facts[count] = lead->facts[count];
        if (is_end) {
            facts[count].value = fact_value_when_resolved(lead, &lead->facts[count]);
        }
    }
    facts[count++] = (struct mu_pair){"incident", lead->incident};
    facts[count++] = (struct mu_pair){"phase", is_end ? "end" : "begin"};
    facts[count++] = (struct mu_pair){"summary", summary};
    *mu_vec_add(update->scratch, &update->events) =
        (struct mu_alert_event){.name = types[lead->type].kind,
                                .severity = types[lead->type].severity,
                                .incident_kinds = lead->kinds,
                                .facts = facts,
                                .facts_count = count};
}

static void
assign_hazards_to_incident(struct update *update)
{
    struct mu_alert_incidents *all = update->incidents;
    const char *incident = "";

    for (uint32_t i = 0; i < all->faults_count; i++) {
        const struct mu_alert_fault *one = &all->faults[i];

        if (one->type == MU_ALERT_FAULT_NODE && *one->incident &&
            update->input->now.ms - one->since.ms < AFTERMATH_MS) {
            incident = one->incident;
        }
    }
    for (uint32_t i = 0; i < all->faults_count; i++) {
        if (is_hazard(&all->faults[i]) && !*all->faults[i].incident) {
            all->faults[i].incident = incident;
        }
    }
}

static bool
is_remote_node_fault(const struct update *update, const struct mu_alert_fault *fault)
{
    const struct mu_state *state = update->input->state;
    const struct mu_state_node *node =
        state->remotes_count > 0 ? mu_state_find_node_by_name(state, fault->subject) : NULL;

    return node && !mu_state_is_voter(node) &&
           (fault->type == MU_ALERT_FAULT_NODE || fault->type == MU_ALERT_FAULT_FENCING ||
            fault->type == MU_ALERT_FAULT_RESET);
}

/* Remote nodes that fail together are found out, fenced and reset one after the other. Such a
 * fault joins the incident of a recent one of its type; a reset joins that of any. */
static void
group_remote_node_faults(struct update *update)
{
    struct mu_alert_incidents *all = update->incidents;
    const char *recent[MU_ALERT_FAULT_TYPES_COUNT] = {NULL};

    for (uint32_t i = 0; i < all->faults_count; i++) {
        const struct mu_alert_fault *one = &all->faults[i];

        if (*one->incident && strcmp(one->incident, reported) != 0 &&
            update->input->now.ms - one->since.ms < AFTERMATH_MS &&
            is_remote_node_fault(update, one)) {
            recent[one->type] = one->incident;
        }
    }
    for (uint32_t i = 0; i < all->faults_count; i++) {
        struct mu_alert_fault *one = &all->faults[i];
        const char *incident = recent[one->type];

        if (!incident && one->type == MU_ALERT_FAULT_RESET) {
            incident = recent[MU_ALERT_FAULT_NODE];
        }
        if (incident && !*one->incident && is_remote_node_fault(update, one)) {
            one->incident = incident;
        }
    }
}

/* Returns the unreported fault that names the next incident; null if none is due. */
static struct mu_alert_fault *
choose_main_fault(const struct update *update)
{
    struct mu_alert_fault *lead = NULL;
    bool is_due = !update->stand->is_busy;

    for (uint32_t i = 0; i < update->incidents->faults_count; i++) {
        struct mu_alert_fault *one = &update->incidents->faults[i];

        if (is_unreported(update, one)) {
            lead = !lead || one->type < lead->type ? one : lead;
            is_due |=
                mu_instant_is_due(mu_instant_after(one->since, GATHER_MS), update->input->now);
        }
    }
    return is_due ? lead : NULL;
}

static const char *
describe_recovery(const struct update *update, const struct mu_alert_fault *lead)
{
    const struct mu_alert_health *health = update->stand;

    if (lead->type != MU_ALERT_FAULT_NODE && lead->type != MU_ALERT_FAULT_OPERATION) {
        return "";
    }
    if (health->is_busy || health->is_holding || health->no_primary_count > 0) {
        return "; recovery is not complete yet";
    }
    if (MU_ANY(one, health->hazards, health->hazards_count, is_outage(one))) {
        return "";
    }
    return health->down_count + health->retried_count == 0 ? "; no resource is down now" : "";
}

static void
open_incident(struct update *update, struct mu_alert_fault *lead)
{
    struct mu_alert_incidents *all = update->incidents;
    const char *id = mu_text_make(update->arena, "%s:%s", types[lead->type].prefix, lead->subject);
    MU_VEC(const char *) lost = {0}; /* Remote nodes. */
    struct mu_text_buffer text;
    unsigned count = 0;

    mu_text_buffer_init(&text, update->scratch);
    for (uint32_t type = 0; type < MU_ALERT_FAULT_TYPES_COUNT; type++) {
        for (uint32_t i = 0; i < all->faults_count; i++) {
            struct mu_alert_fault *one = &all->faults[i];

            if (one->type != type || *one->incident ||
                (update->stand && !is_unreported(update, one))) {
                continue;
            }
            one->incident = id;
            one->since = update->input->now;
            lead->kinds |= types[type].kinds;
            if (type == MU_ALERT_FAULT_NODE && is_remote_node_fault(update, one)) {
                *mu_vec_add(update->scratch, &lost) = one->subject;
            } else if (count++ < NAMED_FAULTS_MAX) {
                mu_text_buffer_add(&text, "%s%s", text.length > 0 ? "; " : "", one->text);
            }
        }
        if (type == MU_ALERT_FAULT_NODE && lost.count > 0) {
            mu_text_buffer_add(
                &text, "%s%zu remote node%s lost: %s", text.length > 0 ? "; " : "", lost.count,
                lost.count == 1 ? " is" : "s are",
                mu_name_ranges_format(update->scratch, lost.items, lost.count, NAMES_LENGTH_MAX));
        }
    }
    if (count > NAMED_FAULTS_MAX) {
        mu_text_buffer_add(&text, "; and %u more", count - NAMED_FAULTS_MAX);
    }
    lead->summary = mu_arena_strdup(update->arena, text.data);
    lead->owner = is_startup_fault(lead) ? update->input->node_id
                                         : mu_alert_incident_owner(update->input->state);
    report_incident(
        update, lead, false,
        mu_text_make(update->scratch, "%s%s", text.data, describe_recovery(update, lead)));
}

static struct mu_instant
fault_expiry(const struct mu_alert_fault *fault)
{
    return mu_instant_after(fault->cleared.ms > fault->since.ms ? fault->cleared : fault->since,
                            QUIET_MS);
}

/* An incident ends with its faults of the highest severity. Hazards never prolong the
 * incident of another fault. */
static bool
is_incident_resolved(const struct update *update, const struct mu_alert_fault *lead)
{
    for (uint32_t i = 0; i < update->incidents->faults_count; i++) {
        const struct mu_alert_fault *one = &update->incidents->faults[i];

        if (strcmp(one->incident, lead->incident) == 0 &&
            types[one->type].severity == types[lead->type].severity &&
            (!is_hazard(one) || is_hazard(lead)) &&
            !mu_instant_is_due(fault_expiry(one), update->input->now)) {
            return false;
        }
    }
    return true;
}

/* Faults that outlast their incident begin a new one. */
static void
close_incident(struct update *update, struct mu_alert_fault lead)
{
    struct mu_alert_incidents *all = update->incidents;
    uint32_t kept = 0;

    report_incident(update, &lead, true, lead.summary);
    for (uint32_t i = 0; i < all->faults_count; i++) {
        struct mu_alert_fault one = all->faults[i];
        bool is_part = strcmp(one.incident, lead.incident) == 0;

        if (is_part && one.type == MU_ALERT_FAULT_RESET) {
            one.summary = "";
            one.incident = reported;
            all->faults[kept++] = one;
        } else if (!is_part || one.cleared.ms == INT64_MAX) {
            one.incident = is_part ? "" : one.incident;
            all->faults[kept++] = one;
        }
    }
    all->faults_count = kept;
}

static void
close_resolved_incidents(struct update *update)
{
    struct mu_alert_incidents *all = update->incidents;

    for (uint32_t i = 0; i < all->faults_count;) {
        if (*all->faults[i].summary && is_incident_resolved(update, &all->faults[i])) {
            close_incident(update, all->faults[i]);
            i = 0;
        } else {
            i++;
        }
    }
    /* If one of the other faults returns, it is a new incident. */
    MU_KEEP_IF(one, all->faults, all->faults_count,
               *one->summary || !*one->incident || one->type == MU_ALERT_FAULT_RESET ||
                   !mu_instant_is_due(fault_expiry(one), update->input->now));
}

/* Without alerts nothing is tracked, so that the first alert reports what lasts. */
static bool
track_incidents(struct mu_alert_incidents *incidents, const struct mu_state *state)
{
    if (!state->config || state->config->alerts_count == 0) {
        incidents->faults_count = 0;
        incidents->is_tracking = false;
        return false;
    }
    /* A new cluster counts its calls from the beginning. */
    if (!incidents->is_tracking || state->next_call_id < incidents->next_call_id) {
        incidents->next_call_id = state->next_call_id;
    }
    incidents->is_tracking = true;
    return true;
}

void
mu_alert_incident_record_losses(struct mu_alert_incidents *incidents,
                                const struct mu_alert_incident_input *input,
                                struct mu_arena *scratch)
{
    struct update update = {
        .incidents = incidents, .input = input, .arena = input->seen->arena, .scratch = scratch};

    if (track_incidents(incidents, input->state)) {
        discard_transient_faults(incidents);
        raise_membership_faults(&update);
        reassign_faults_of_lost_owners(&update);
    }
}

struct mu_alert_events
mu_alert_incident_update(struct mu_alert_incidents *incidents,
                         const struct mu_alert_incident_input *input,
                         const struct mu_alert_health *health, struct mu_arena *scratch)
{
    struct update update = {.incidents = incidents,
                            .input = input,
                            .stand = health,
                            .arena = input->seen->arena,
                            .scratch = scratch};
    struct mu_alert_fault *lead;

    if (!track_incidents(incidents, input->state)) {
        return (struct mu_alert_events){0};
    }
    discard_transient_faults(incidents);
    update_faults(&update);
    reassign_faults_of_lost_owners(&update);
    if (!health->is_busy) {
        close_resolved_incidents(&update);
    }
    group_remote_node_faults(&update);
    assign_hazards_to_incident(&update);
    lead = choose_main_fault(&update);
    if (lead) {
        open_incident(&update, lead);
    }
    return (struct mu_alert_events){update.events.items, (uint32_t)update.events.count};
}

static bool
is_lowest_waiting_node(const struct update *update, const char *awaited)
{
    const struct mu_state *state = update->input->state;
    const char *list = mu_text_make(update->scratch, ", %s,", awaited);

    return !MU_ANY(node, state->nodes, state->nodes_count,
                   mu_state_is_voter(node) && node->id < update->input->node_id &&
                       !strstr(list, mu_text_make(update->scratch, ", %s,", node->name)));
}

struct mu_alert_events
mu_alert_incident_check_startup(struct mu_alert_incidents *incidents,
                                const struct mu_alert_incident_input *input, const char *awaited,
                                struct mu_arena *scratch)
{
    struct update update = {
        .incidents = incidents, .input = input, .arena = input->seen->arena, .scratch = scratch};
    const struct mu_state_node *node = mu_state_find_node(input->state, input->node_id);
    const char *text;

    if (!awaited || !node || !track_incidents(incidents, input->state)) {
        return (struct mu_alert_events){0};
    }
    text = mu_text_make(scratch,
                        "%s is waiting for %s; it cannot start the cluster or "
                        "run resources until then",
                        node->name,
                        *awaited ? awaited
                                 : "quorum or a writable state "
                                   "directory");
    raise_simple_fault(&update, MU_ALERT_FAULT_QUORUM, start_subject, text);
    for (uint32_t i = 0; i < incidents->faults_count; i++) {
        struct mu_alert_fault *one = &incidents->faults[i];
        const struct mu_pair facts[] = {{"desc", text}, {"node", node->name}};

        if (is_startup_fault(one) && !*one->incident && is_lowest_waiting_node(&update, awaited) &&
            mu_instant_is_due(mu_instant_after(one->since, START_MS), input->now)) {
            set_fault_details(&update, one, text,
                              (struct mu_alert_event){.facts = facts, .facts_count = 2});
            open_incident(&update, one);
        }
    }
    return (struct mu_alert_events){update.events.items, (uint32_t)update.events.count};
}

static bool
has_hazard_persisted(const struct mu_alert_incidents *incidents, const char *id,
                     struct mu_instant now)
{
    for (uint32_t i = 0; i < incidents->faults_count; i++) {
        const struct mu_alert_fault *one = &incidents->faults[i];

        if (one->type == MU_ALERT_FAULT_SLOW_HAZARD && strcmp(one->subject, id) == 0) {
            return *one->incident ||
                   mu_instant_is_due(mu_instant_after(one->since, GATHER_MS), now);
        }
    }
    return false;
}

struct mu_alert_health
mu_alert_incident_filter_hazards(const struct mu_alert_incidents *incidents,
                                 const struct mu_alert_health *health, struct mu_instant now,
                                 struct mu_arena *scratch)
{
    struct mu_diagnostic *hazards =
        mu_arena_new(scratch, struct mu_diagnostic, health->hazards_count + 1);
    struct mu_alert_health settled = *health;

    settled.hazards = hazards;
    settled.hazards_count = 0;
    for (uint32_t i = 0; i < health->hazards_count; i++) {
        if (!must_last(&health->hazards[i]) ||
            has_hazard_persisted(incidents, health->hazards[i].object, now)) {
            hazards[settled.hazards_count++] = health->hazards[i];
        }
    }
    return settled;
}

struct mu_instant
mu_alert_incident_next_update(const struct mu_alert_incidents *incidents, struct mu_instant now)
{
    struct mu_instant next = MU_INSTANT_NEVER;

    for (uint32_t i = 0; i < incidents->faults_count; i++) {
        const struct mu_alert_fault *one = &incidents->faults[i];
        /* A slow hazard that has joined an incident can still become an outage. */
        const bool is_waiting = !*one->incident || (one->type == MU_ALERT_FAULT_SLOW_HAZARD &&
                                                    one->cleared.ms == INT64_MAX);
        struct mu_instant due =
            is_waiting ? mu_instant_after(one->since, GATHER_MS) : fault_expiry(one);

        next = due.ms > now.ms ? mu_instant_min(next, due) : next;
    }
    return next;
}

/* ---- Encoding ------------------------------------------------------------------- */

static void
visit_fault(struct mu_archive *archive, struct mu_alert_fault *fault)
{
    mu_archive_u32(archive, &fault->type);
    fault->type %= MU_ALERT_FAULT_TYPES_COUNT; /* It is used as an index. */
    mu_archive_text(archive, &fault->subject);
    mu_archive_text(archive, &fault->text);
    mu_archive_pairs(archive, &fault->facts, &fault->facts_count);
    mu_archive_text(archive, &fault->incident);
    mu_archive_i64(archive, &fault->since.ms);
    mu_archive_i64(archive, &fault->cleared.ms);
    mu_archive_text(archive, &fault->summary);
    mu_archive_u32(archive, &fault->kinds);
    mu_archive_u32(archive, &fault->owner);
}

void
mu_alert_incident_visit(struct mu_archive *archive, struct mu_alert_incidents *incidents)
{
    mu_archive_bool(archive, &incidents->is_tracking);
    mu_archive_i32(archive, &incidents->next_call_id);
    MU_ARCHIVE_ROWS(archive, incidents->faults, incidents->faults_count, incidents->faults_capacity,
                    visit_fault);
}
