/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/hazard.h"

#include <string.h>

#include "base/field.h"
#include "base/text.h"
#include "base/vec.h"
#include "model/lease.h"
#include "model/names.h"
#include "replica/fence.h"
#include "replica/old_reason.h"
#include "show/failures.h"
#include "show/fence_event.h"
#include "show/links.h"
#include "show/machine.h"
#include "show/self_fencing.h"
#include "show/show.h"
#include "whatif/fenceable.h"

static const char *
text_get(const json_t *object, const char *name, struct mu_arena *arena)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text ? mu_arena_strdup(arena, text) : NULL;
}

static uint32_t
number_get(const json_t *object, const char *name)
{
    return (uint32_t)json_integer_value(json_object_get(object, name));
}

/* ---- Faults of nodes ----------------------------------------------------- */

/* Returns why a device is not running: its recorded failure, if it has one. */
static const char *
device_failure_reason(const struct mu_state *state, const char *device, struct mu_arena *arena)
{
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_history *failure =
            mu_state_find_history(state, &(struct mu_state_history){.node_id = state->nodes[i].id,
                                                                    .op.resource = device,
                                                                    .slot = MU_SLOT_FAILURE});

        if (failure) {
            const char *reason = mu_names_exit_reason(
                arena, failure->status == MU_OP_STATUS_TIMEOUT, mu_old_reason_reword_exit(failure));

            return mu_show_clean(
                mu_arena_strdup(arena, mu_text_make(arena, "fence device \"%s\" has failed%s%s",
                                                    device, *reason ? ": " : "", reason)));
        }
    }
    return mu_text_make(arena, "fence device \"%s\" is not running on an online node", device);
}

static const char no_device[] = "no enabled fence device can fence this node";

/* Returns why the devices of no fencing level can fence the node now, or null if those of one
 * can. The lease step does not count. */
static const char *
unfenceable_reason(const struct mu_state *state, const struct mu_fence_way *ways, uint32_t count,
                   struct mu_arena *arena)
{
    const char *lack = no_device;

    for (uint32_t i = 0; i < count;) {
        uint32_t level = ways[i].level;
        bool has_device = false;
        bool is_good = true;

        for (; i < count && ways[i].level == level; i++) {
            const char *device;

            has_device |= !ways[i].is_lease;
            if (ways[i].is_lease || (ways[i].executor_id != 0 && ways[i].is_started)) {
                continue;
            }
            device = state->config->resources[ways[i].device].id;
            is_good = false;
            lack =
                ways[i].executor_id == 0
                    ? mu_text_make(arena, "no node is allowed to run fence device \"%s\"", device)
                    : device_failure_reason(state, device, arena);
        }
        if (is_good && has_device) {
            return NULL;
        }
    }
    return lack;
}

/* Returns the entry of the node 'name' in the results of the last fence check, or null. */
static const json_t *
fence_check_find(const json_t *results, size_t position, const char *name)
{
    const json_t *node = json_array_get(results, position); /* Unless nodes have changed since. */

    for (size_t i = 0; !mu_field_text_equals(node, "node", name); i++) {
        if (i == json_array_size(results)) {
            return NULL;
        }
        node = json_array_get(results, i);
    }
    return node;
}

/* From the best to the worst. */
enum check_state { CHECK_PASSED, CHECK_UNKNOWN, CHECK_FAILED };

struct check_result {
    enum check_state state;
    const char *failure; /* The first error that a device has reported, or null. */
};

/* A device has no result if it is new, or if the node that checked it has left. */
static struct check_result
device_check_assess(const struct mu_config *config, const struct mu_fence_way *way,
                    const json_t *check, struct mu_arena *arena)
{
    const char *device =
        way->device == MU_CONFIG_NONE ? MU_LEASE_DEVICE : config->resources[way->device].id;
    const bool is_usable = way->is_started && (way->is_lease || way->executor_id != 0);
    struct check_result result = {is_usable ? CHECK_UNKNOWN : CHECK_FAILED, NULL};
    const json_t *row;
    size_t i;

    json_array_foreach(json_object_get(check, "devices"), i, row)
    {
        if (!mu_field_text_equals(row, "device", device)) {
            continue;
        }
        if (mu_field_text(row, "text")) {
            return (struct check_result){
                CHECK_FAILED, mu_text_make(arena, "fence device \"%s\" failed its last check: %s",
                                           device, mu_field_text(row, "text"))};
        }
        result.state = CHECK_PASSED;
    }
    return result;
}

/* A fencing level is as good as its worst device, and a node as good as its best level. */
static struct check_result
fence_check_assess(const struct mu_config *config, const struct mu_fence_way *ways, uint32_t count,
                   const json_t *check, struct mu_arena *arena)
{
    struct check_result result = {CHECK_FAILED, NULL};

    for (uint32_t i = 0; i < count;) {
        const uint32_t level = ways[i].level;
        enum check_state worst = CHECK_PASSED;

        for (; i < count && ways[i].level == level; i++) {
            const struct check_result one = device_check_assess(config, &ways[i], check, arena);

            worst = one.state > worst ? one.state : worst;
            result.failure = result.failure ? result.failure : one.failure;
        }
        result.state = worst < result.state ? worst : result.state;
    }
    return result;
}

/* A guest is fenced by the stop of its container, and an armed remote node by its lease. */
static bool
needs_fence_check(const struct mu_state_node *node)
{
    return node->state == MU_NODE_STATE_ACTIVE &&
           (mu_state_is_voter(node) ||
            (node->remote.kind == MU_REMOTE_KIND_REMOTE && node->remote.watchdog_ms <= 0));
}

struct node_faults {
    struct mu_audit_fault fault;
    bool is_checked; /* The node has passed the last fence check, or needs none. */
};

static struct node_faults
node_faults_collect(const struct mu_status_context *context, const struct mu_state_node *node,
                    struct mu_arena *arena)
{
    const struct mu_config *config = context->state->config;
    struct node_faults found = {.fault.node = node->name, .is_checked = true};
    const json_t *check;

    if (!needs_fence_check(node)) {
        return found;
    }
    check = fence_check_find(context->readings.fencing, (size_t)(node - context->state->nodes),
                             node->name);
    found.is_checked = mu_field_is_true(check, "can_be_fenced");
    found.fault.disk = text_get(context->readings.disks, node->name, arena);
    if (config && config->options.fencing_enabled) {
        const struct mu_fence_way *ways;
        const uint32_t count = mu_fence_ways(context->state, node->id, arena, &ways);
        const struct check_result result = fence_check_assess(config, ways, count, check, arena);

        found.is_checked &= result.state == CHECK_PASSED;
        found.fault.fencing = unfenceable_reason(context->state, ways, count, arena);
        if (!found.fault.fencing && result.state == CHECK_FAILED) {
            found.fault.fencing = result.failure;
        }
    }
    return found;
}

/* ---- Votes --------------------------------------------------------------- */

static void
tie_breaker_read(const json_t *json, struct mu_votes *votes, struct mu_arena *arena)
{
    const char *text = text_get(json, "tie_breaker", arena);
    uint32_t *ids;

    if (!text) {
        return;
    }
    votes->tie_breaker = strcmp(text, "lowest") == 0    ? MU_VOTES_TIE_LOWEST
                         : strcmp(text, "highest") == 0 ? MU_VOTES_TIE_HIGHEST
                                                        : MU_VOTES_TIE_LIST;
    votes->tie_ids = ids = mu_arena_new(arena, uint32_t, strlen(text) + 1);
    while (*text) {
        size_t length = strspn(text, "0123456789");
        int64_t id;

        if (length > 0 && mu_text_parse_int64(mu_arena_strndup(arena, text, length), &id) == 0) {
            ids[votes->tie_ids_count++] = (uint32_t)id;
        }
        text += length > 0 ? length : 1;
    }
}

static const struct mu_votes *
votes_read(const json_t *json, struct mu_arena *arena)
{
    const json_t *rows = json_object_get(json, "nodes");
    const json_t *device = json_object_get(json, "device");
    const char *algorithm = text_get(device, "algorithm", arena);
    uint32_t count = (uint32_t)json_array_size(rows);
    struct mu_votes *votes = mu_arena_new(arena, struct mu_votes, 1);
    struct mu_votes_node *nodes = mu_arena_new(arena, struct mu_votes_node, (size_t)count + 1);

    for (uint32_t i = 0; i < count; i++) {
        const json_t *row = json_array_get(rows, i);
        const char *name = text_get(row, "name", arena);

        nodes[i] = (struct mu_votes_node){.name = name ? name : "",
                                          .id = number_get(row, "id"),
                                          .votes = number_get(row, "votes"),
                                          .is_member = json_is_true(json_object_get(row, "member")),
                                          .has_device_vote =
                                              json_is_true(json_object_get(row, "device_vote"))};
    }
    *votes = (struct mu_votes){.nodes = nodes,
                               .nodes_count = count,
                               .expected = number_get(json, "expected"),
                               .is_two_node = json_is_true(json_object_get(json, "two_node")),
                               .device = {.algorithm = !algorithm ? MU_VOTES_NO_DEVICE
                                                       : strcmp(algorithm, "lms") == 0
                                                           ? MU_VOTES_LMS
                                                           : MU_VOTES_FFSPLIT,
                                          .host = text_get(device, "host", arena),
                                          .votes = number_get(device, "votes")}};
    tie_breaker_read(json, votes, arena);
    return count > 0 ? votes : NULL;
}

/* Returns the members that the quorum device does not vote for, or null. */
static const char *
nodes_without_qdevice_vote(const struct mu_votes *votes, struct mu_arena *arena)
{
    struct mu_text_buffer names;

    mu_text_buffer_init(&names, arena);
    for (uint32_t i = 0; i < votes->nodes_count; i++) {
        if (votes->device.algorithm != MU_VOTES_NO_DEVICE && votes->nodes[i].is_member &&
            !votes->nodes[i].has_device_vote) {
            mu_text_buffer_add(&names, "%s%s", names.length ? ", " : "", votes->nodes[i].name);
        }
    }
    return names.data;
}

/* ---- Interface ----------------------------------------------------------- */

bool
mu_hazard_is_node_in_ring(const struct mu_status_context *context, uint32_t node_id)
{
    const json_t *rows = json_object_get(context->readings.votes, "nodes");

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);

        if (number_get(row, "id") == node_id) {
            return json_is_true(json_object_get(row, "member"));
        }
    }
    return false;
}

const struct mu_leases *
mu_hazard_make_leases(const struct mu_status_context *context, struct mu_arena *arena)
{
    const struct mu_votes *votes;

    if (!context->snapshot) {
        return NULL;
    }
    /* A running cluster is never assumed to be armed, even before its votes are known. */
    votes = votes_read(context->readings.votes, arena);
    return mu_leases_make(arena, context->snapshot,
                          votes ? votes : mu_votes_make_default(arena, context->snapshot->status));
}

/* How a member can be fenced. */
struct fencing {
    uint32_t covered;   /* Index into status->nodes if self-fencing covers it, or NONE. */
    const char *fault;  /* Why nothing can fence it; or null. */
    const char *device; /* If it is covered and has devices: why they cannot; or null. */
};

static struct fencing
node_fenceability_assess(const struct mu_leases *leases, const struct mu_state_node *node,
                         const char *devices, struct mu_arena *arena)
{
    if (!mu_state_is_voter(node)) {
        leases = NULL;
    }
    for (uint32_t i = 0; leases && i < leases->snapshot->status->nodes_count; i++) {
        const struct mu_fenceable means = {.snapshot = leases->snapshot, .leases = leases};

        if (node->state == MU_NODE_STATE_ACTIVE && leases->nodes[i].is_covered &&
            strcmp(leases->snapshot->status->nodes[i].name, node->name) == 0) {
            devices = devices == no_device ? NULL : devices;
            return (struct fencing){i, mu_fenceable_explain(&means, i, devices, no_device, arena),
                                    devices};
        }
    }
    return (struct fencing){MU_CONFIG_NONE, devices, NULL};
}

static void
node_hazards_add(const struct mu_status_context *context, const struct mu_leases *leases,
                 const struct mu_state_node *node, struct mu_arena *arena,
                 struct mu_diagnostics *list)
{
    const struct mu_audit_fault fault = node_faults_collect(context, node, arena).fault;
    const struct fencing fencing = node_fenceability_assess(leases, node, fault.fencing, arena);
    /* Devices start with the cluster; a lack of any has its own problem. */
    bool are_devices_due = context->is_idle && context->is_quorate && context->plan &&
                           !context->plan->lacks_fence_device;
    struct mu_diagnostic lease = {0};

    if (fencing.covered != MU_CONFIG_NONE && context->is_quorate) {
        lease = mu_self_fencing_check_node(leases, fencing.covered, !fencing.fault, arena);
    } else if (node->is_remote && node->executor_id != 0) {
        lease = mu_self_fencing_check_remote(node, arena);
    }
    if (lease.message) {
        *mu_vec_add(arena, list) = lease;
    }
    if (are_devices_due && fencing.fault && (fencing.device || fencing.covered == MU_CONFIG_NONE)) {
        bool is_suspended = fault.fencing == no_device && leases &&
                            mu_leases_is_suspended(
                                leases, mu_status_find_node(leases->snapshot->status, node->name));

        *mu_vec_add(arena, list) = (struct mu_diagnostic){
            .code = MU_CODE_FENCING,
            .severity = MU_SEVERITY_WARNING,
            .object = "fencing",
            .node = fault.node,
            .message = mu_text_make(arena, "%s cannot currently be fenced: %s", fault.node,
                                    is_suspended ? MU_LEASES_SUSPENDED : fault.fencing),
            .remedies.advice =
                is_suspended ? MU_LEASES_SUSPENDED_REMEDY
                : fault.fencing == no_device && !leases
                    ? "if the node fails, its resources will not be recovered; add a fence "
                      "device for it, or run: muster configure property self-fencing=true"
                : fault.fencing == no_device && !mu_state_is_voter(node)
                    ? "if the node fails, its resources will not be recovered; add a fence "
                      "device for it, or give it a watchdog"
                    : "if the node fails, its resources will not be recovered; for "
                      "details, run: muster fence check"};
    } else if (are_devices_due && fencing.device) {
        *mu_vec_add(arena, list) = (struct mu_diagnostic){
            .code = MU_CODE_FENCING,
            .severity = MU_SEVERITY_WARNING,
            .object = "fencing",
            .node = fault.node,
            .message = mu_text_make(arena, "%s can currently be fenced only by self-fencing: %s",
                                    fault.node, fencing.device),
            .remedies.advice = "for details, run: muster fence check"};
    }
    if (fault.disk) {
        *mu_vec_add(arena, list) = (struct mu_diagnostic){
            .code = MU_CODE_NODE,
            .severity = MU_SEVERITY_WARNING,
            .object = "state disk",
            .node = fault.node,
            .message = mu_text_make(arena, "%s cannot write to its state directory: %s", fault.node,
                                    fault.disk),
            .remedies.advice =
                "configuration changes might be rejected, and the node might fail when another node joins or leaves; free up space or repair the file system; see muster-recovery(7)"};
    }
}

/* Adds one hazard for the failures of a node in drills, or one for its warnings. */
static void
drill_hazard_add(const json_t *findings, const char *node, bool is_failed, struct mu_arena *arena,
                 struct mu_diagnostics *list)
{
    enum { NAMES_MAX = 4 };
    struct mu_text_buffer names;
    size_t count = 0;

    mu_text_buffer_init(&names, arena);
    for (size_t i = 0; i < json_array_size(findings); i++) {
        const json_t *one = json_array_get(findings, i);

        if (mu_field_text_equals(one, "node", node) &&
            mu_field_text_equals(one, "result", is_failed ? "failed" : "warning") &&
            ++count <= NAMES_MAX) {
            mu_text_buffer_add(&names, "%s%s (%s)", count > 1 ? ", " : "",
                               text_get(one, "resource", arena), text_get(one, "text", arena));
        }
    }
    if (count > NAMES_MAX) {
        mu_text_buffer_add(&names, " and %zu more", count - NAMES_MAX);
    }
    if (count > 0) {
        *mu_vec_add(arena, list) = (struct mu_diagnostic){
            .code = MU_CODE_DRILL,
            .object = is_failed ? "drill" : "drill warning",
            .node = node,
            .message = mu_text_make(arena, "%s %s take over %s", node,
                                    is_failed ? "cannot" : "might not correctly", names.data),
            .remedies.advice =
                mu_text_make(arena, "for details, and after a fix, run: muster drill %s", node),
            .severity = is_failed ? MU_SEVERITY_WARNING : MU_SEVERITY_NOTICE};
    }
}

struct mu_diagnostics
mu_hazard_list(const struct mu_status_context *context, struct mu_arena *arena)
{
    const struct mu_votes *votes = votes_read(context->readings.votes, arena);
    const char *unvoted = votes ? nodes_without_qdevice_vote(votes, arena) : NULL;
    const struct mu_leases *leases = mu_hazard_make_leases(context, arena);
    const struct mu_leases_absences missing =
        leases ? mu_leases_list_missing_grants(leases, arena) : (struct mu_leases_absences){0};
    struct mu_diagnostics list = {.arena = arena};

    if (unvoted) {
        *mu_vec_add(arena, &list) = (struct mu_diagnostic){
            .code = MU_CODE_QUORUM,
            .severity = MU_SEVERITY_WARNING,
            .object = "quorum device",
            .message = mu_text_make(arena, "the quorum device%s%s is not voting for %s",
                                    votes->device.host ? " " : "",
                                    votes->device.host ? votes->device.host : "", unvoted),
            .remedies.advice = "check corosync-qnetd on the quorum server and corosync-qdevice on "
                               "the nodes; after \"muster cluster force-start\", the quorum "
                               "device has no votes until all nodes have rejoined; for details, "
                               "run: corosync-qdevice-tool -s"};
    }
    for (uint32_t i = 0; i < missing.count; i++) {
        const struct mu_leases_absence *one = &missing.items[i];

        *mu_vec_add(arena, &list) = (struct mu_diagnostic){.code = MU_CODE_SELF_FENCING,
                                                           .severity = MU_SEVERITY_WARNING,
                                                           .object = one->title,
                                                           .node = one->node,
                                                           .message = one->text,
                                                           .remedies.advice = one->remedy};
    }
    for (uint32_t i = 0; context->state && i < context->state->nodes_count; i++) {
        const json_t *findings = json_object_get(context->readings.drill, "findings");

        node_hazards_add(context, leases, &context->state->nodes[i], arena, &list);
        drill_hazard_add(findings, context->state->nodes[i].name, true, arena, &list);
        drill_hazard_add(findings, context->state->nodes[i].name, false, arena, &list);
        mu_failures_add_live_drills(&context->state->nodes[i], &list);
    }
    mu_machine_add_problems(context, MU_SEVERITY_WARNING, &list);
    mu_show_links_add_problems(context, &list);
    return list;
}

json_t *
mu_hazard_build_audit_facts(const struct mu_status_context *context, struct mu_arena *arena)
{
    const struct mu_votes *votes = votes_read(context->readings.votes, arena);
    const struct mu_leases *leases = mu_hazard_make_leases(context, arena);
    json_t *device = NULL;
    json_t *faults = json_array();
    bool is_checked = context->state != NULL;

    if (votes && votes->device.algorithm != MU_VOTES_NO_DEVICE) {
        device = json_deep_copy(json_object_get(context->readings.votes, "device"));
        (void)json_object_set_new(device, "voting",
                                  json_boolean(!nodes_without_qdevice_vote(votes, arena)));
    }
    for (uint32_t i = 0; context->state && i < context->state->nodes_count; i++) {
        const struct node_faults found =
            node_faults_collect(context, &context->state->nodes[i], arena);
        const struct mu_audit_fault fault = found.fault;
        struct fencing fencing =
            node_fenceability_assess(leases, &context->state->nodes[i], fault.fencing, arena);

        is_checked &= found.is_checked;
        if (fencing.fault || fencing.device || fault.disk) {
            (void)json_array_append_new(
                faults,
                json_pack("{s:s, s:s?, s:s?, s:s*}", "node", fault.node, "fencing",
                          fencing.fault ? mu_show_clean(mu_arena_strdup(arena, fencing.fault))
                                        : NULL,
                          "disk", fault.disk, "devices", fencing.device));
        }
    }
    return json_pack("{s:o?, s:o?, s:o, s:b, s:s*, s:o*}", "votes",
                     json_deep_copy(context->readings.votes), "quorum_device", device, "faults",
                     faults, "fencing_checked", is_checked, "fencing_failed",
                     context->state ? mu_fence_event_find_failed_target(context->state) : NULL,
                     "drill", json_deep_copy(context->readings.drill));
}

struct mu_audit_facts
mu_hazard_read_audit_facts(const json_t *object, struct mu_arena *arena)
{
    const json_t *rows = json_object_get(object, "faults");
    struct mu_audit_fault *faults =
        mu_arena_new(arena, struct mu_audit_fault, json_array_size(rows) + 1);
    const json_t *findings = json_object_get(json_object_get(object, "drill"), "findings");
    MU_VEC(struct mu_audit_obstacle) obstacles = {0};
    uint32_t count = 0;

    for (size_t i = 0; i < json_array_size(findings); i++) {
        const json_t *row = json_array_get(findings, i);
        const struct mu_audit_obstacle one = {text_get(row, "resource", arena),
                                              text_get(row, "node", arena),
                                              json_is_true(json_object_get(row, "fatal"))};

        if (one.resource && one.node && mu_field_text_equals(row, "result", "failed")) {
            *mu_vec_add(arena, &obstacles) = one;
        }
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const char *key = json_object_get(row, "devices") ? "devices" : "fencing";

        faults[count] = (struct mu_audit_fault){
            text_get(row, "node", arena), text_get(row, key, arena), text_get(row, "disk", arena)};
        count += faults[count].node != NULL;
    }
    return (struct mu_audit_facts){votes_read(json_object_get(object, "votes"), arena),
                                   faults,
                                   count,
                                   number_get(json_object_get(object, "votes"), "links"),
                                   obstacles.items,
                                   (uint32_t)obstacles.count,
                                   text_get(object, "fencing_failed", arena)};
}
