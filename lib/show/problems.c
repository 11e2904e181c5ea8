/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Problems: what of the state is worth a person's attention, in the order in
 * which a person should look at it. Each has what it is about, a sentence,
 * what happens next without anybody's help, and the command that clears it. */

#include <inttypes.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "base/time.h"
#include "base/vec.h"
#include "explain/why.h"
#include "job/lost.h"
#include "model/device.h"
#include "model/lease.h"
#include "model/lookup.h"
#include "model/names.h"
#include "model/params.h"
#include "model/stateless.h"
#include "replica/doubt.h"
#include "replica/fence.h"
#include "replica/fence_lease.h"
#include "replica/grace.h"
#include "replica/old_reason.h"
#include "replica/removed.h"
#include "replica/safety.h"
#include "replica/unproven.h"
#include "sched/damper.h"
#include "show/check_problems.h"
#include "show/degraded.h"
#include "show/diagnostic.h"
#include "show/failures.h"
#include "show/hazard.h"
#include "show/history_index.h"
#include "show/job_problems.h"
#include "show/links.h"
#include "show/machine.h"
#include "show/outdated.h"
#include "show/remote.h"
#include "show/replication.h"
#include "show/self_fencing.h"
#include "show/show.h"
#include "show/stateless.h"
#include "show/ticket_loss.h"
#include "show/update.h"
#include "show/vacancy.h"

enum { CHANGE_SLOW_MS = 5000 };
enum { SPLIT_SHOWN_MS = 24 * 3600 * 1000, RESET_SHOWN_MS = SPLIT_SHOWN_MS };

struct report {
    const struct mu_status_context *sight;
    const struct mu_tree *tree;
    struct mu_arena *arena;
    struct mu_history_index histories;
    const char *wait;       /* What placed instances wait for, or null; see remedy_of(). */
    bool lacks_fencing;     /* Fencing is enabled, and nothing can fence. */
    bool is_paused;         /* Fencing of remote nodes. */
    struct mu_diagnostics problems;
    bool is_degraded;
    bool has_error;
};

static const char *
clean(const struct report *report, const char *text)
{
    return text ? mu_show_clean(mu_arena_strdup(report->arena, text)) : NULL;
}

static void
add(struct report *report, const struct mu_diagnostic *problem)
{
    struct mu_diagnostic *copy = mu_vec_add(report->arena, &report->problems);

    report->is_degraded = report->is_degraded || problem->severity != MU_SEVERITY_NOTICE;
    report->has_error = report->has_error || problem->severity == MU_SEVERITY_ERROR;
    *copy = *problem;
    copy->message = clean(report, problem->message);
    copy->detail = clean(report, problem->detail);
    copy->remedies.advice = clean(report, problem->remedies.advice);
}

static void
add_all(struct report *report, struct mu_diagnostics list)
{
    for (size_t i = 0; i < list.count; i++) {
        add(report, &list.items[i]);
    }
}

/* Returns the awaited nodes that run Corosync without musterd, or null. */
static const char *
daemonless_names(const struct report *report)
{
    const struct mu_status_context *sight = report->sight;
    const char *awaited = mu_text_make(report->arena, ", %s,", sight->awaited);
    struct mu_text_buffer names;

    mu_text_buffer_init(&names, report->arena);
    for (uint32_t i = 0; sight->state && i < sight->state->nodes_count; i++) {
        const struct mu_state_node *node = &sight->state->nodes[i];

        if (mu_hazard_is_node_in_ring(sight, node->id) &&
            strstr(awaited, mu_text_make(report->arena, ", %s,", node->name))) {
            mu_text_buffer_add(&names, "%s%s", names.length ? ", " : "", node->name);
        }
    }
    return names.data;
}

/* A forced start is refused while a missing node runs Corosync. */
static void
add_waiting(struct report *report)
{
    const struct mu_status_context *sight = report->sight;
    const char *daemonless = daemonless_names(report);
    const char *nodes = *sight->awaited ? sight->awaited
                                        : "quorum or a writable state "
                                          "directory";

    add(report,
        &(struct mu_diagnostic){
            .code = MU_CODE_QUORUM,
            .object = "cluster",
            .message =
                mu_text_make(report->arena,
                             "waiting for %s; a missing node might be "
                             "running resources or have a newer "
                             "configuration%s",
                             nodes,
                             sight->snapshot ? "; this status shows the stored "
                                               "configuration"
                                             : ""),
            .detail = daemonless
                          ? mu_text_make(report->arena,
                                         "Corosync is running on %s, but musterd "
                                         "is not; start musterd there, or power "
                                         "off the missing nodes and run: muster "
                                         "cluster force-start",
                                         daemonless)
                          : "the cluster starts when enough nodes have joined; "
                            "if they are running, check the network, and whether this node has "
                            "missed a change of the authkey or links (see muster-corosync(8)); "
                            "if the missing nodes are powered off and will stay "
                            "off, run: muster cluster force-start",
            .remedies.command = daemonless ? "muster cluster start --all"
                                           : "muster cluster force-start   (only if you have verified "
                                             "that the missing nodes are powered off)"});
}

/* Without a forced start it is a notice: an empty node of two also outlives its fencing. */
static void
add_splits(struct report *report)
{
    const struct mu_status_context *sight = report->sight;

    for (uint32_t i = 0; sight->splits && i < sight->splits->count; i++) {
        const struct mu_core_split *split = &sight->splits->items[i];

        if (split->needs_review || sight->wall_ms - split->wall_ms < SPLIT_SHOWN_MS) {
            add(report,
                &(struct mu_diagnostic){
                    .severity = split->needs_review ? MU_SEVERITY_WARNING : MU_SEVERITY_NOTICE,
                    .remedies.command = split->needs_review ? "muster resource cleanup" : NULL,
                    .code = MU_CODE_SPLIT_BRAIN,
                    .object = "split brain",
                    .node = mu_show_node(sight->state, split->node_id),
                    .message = "the node was assumed to be off, but kept running with "
                               "quorum; resources might have run on two nodes at "
                               "once",
                    .detail = "check the data of each resource, then reboot the "
                              "node; if the node rejoins with a conflicting "
                              "configuration, that configuration is saved as a "
                              "revision but not applied; see SPLIT BRAIN in "
                              "muster-recovery(7)",
                    .since_ms = split->wall_ms});
        }
    }
}

/* A change that hangs, and a configuration that lost a conflict. */
static void
add_changes(struct report *report)
{
    const struct mu_state *state = report->sight->state;
    const struct mu_state_proposal *proposal = &state->proposal;
    const struct mu_revision *kept = mu_show_kept_revision(state);

    if (proposal->is_present && !proposal->is_jobs &&
        state->wall_ms - proposal->author.wall_ms >= CHANGE_SLOW_MS) {
        add(report,
            &(struct mu_diagnostic){
                .severity = MU_SEVERITY_WARNING,
                .code = MU_CODE_CONFIGURATION,
                .object = "configuration",
                .message =
                    mu_text_make(report->arena,
                                 "a change by %s %s and is blocking other "
                                 "changes: %s",
                                 proposal->author.user,
                                 proposal->is_refused ? "is being rolled back"
                                                      : "is pending",
                                 *proposal->refusal
                                     ? proposal->refusal
                                     : "too few nodes have stored the change"),
                .detail = "the change completes when enough nodes can write to "
                          "their state directories; check the musterd log on "
                          "each node",
                .since_ms = proposal->author.wall_ms});
    }
    if (kept) {
        const char *name = mu_text_make(report->arena, "%" PRId64 ".%" PRId64,
                                        kept->admin_epoch, kept->config_epoch);

        add(report,
            &(struct mu_diagnostic){
                .severity = MU_SEVERITY_NOTICE,
                .code = MU_CODE_CONFIGURATION,
                .object = "configuration",
                .message = mu_text_make(report->arena,
                                        "%s rejoined with conflicting "
                                        "configuration changes; they are kept as "
                                        "revision %s and not applied%s",
                                        kept->author.node, name,
                                        report->sight->state->remotes_count > 0
                                            ? "; resources that only they define might still "
                                              "run on remote nodes, unmonitored"
                                            : ""),
                .detail = mu_text_make(report->arena,
                                       "see ONE NODE LEFT in muster-recovery(7); "
                                       "to compare, run: muster diff %s; to "
                                       "apply, run: muster rollback %s",
                                       name, name),
                .since_ms = kept->author.wall_ms});
    }
}

/* Without quorum nothing is fenced anyway, and the remedy is another. */
static void
add_pause(struct report *report)
{
    if (report->sight->state && report->sight->is_quorate) {
        const struct mu_diagnostic problem =
            mu_show_remote_diagnose_fence_pause(report->sight->state, report->arena);

        report->is_paused = problem.message != NULL;
        if (problem.message) {
            add(report, &problem);
        }
    }
}

static const char *
quorum_policy_describe(const struct mu_state *state)
{
    static const char *const texts[] = {
        [MU_QUORUM_STOP] = "resources that require quorum are stopped (no-quorum-policy=stop)",
        [MU_QUORUM_FREEZE] = "only the resources that already run in this partition can run "
                             "(no-quorum-policy=freeze)",
        [MU_QUORUM_IGNORE] = "resources run as usual (no-quorum-policy=ignore)",
        [MU_QUORUM_DEMOTE] = "promoted resources are demoted, and others that require quorum are "
                             "stopped (no-quorum-policy=demote)",
        [MU_QUORUM_FENCE] = "a partition that loses quorum fences itself (no-quorum-policy=fence)",
    };

    return state && state->config ? texts[state->config->options.quorum_policy]
                                  : "no resources are started";
}

static void
add_cluster(struct report *report)
{
    const struct mu_status_context *sight = report->sight;

    if (sight->trouble) {
        add(report, &(struct mu_diagnostic){.object = "daemon",
                                      .message = sight->trouble,
                                      .detail = "musterd resumes automatically "
                                                "when the cause is fixed"});
        return;
    }
    if (sight->phase != MU_CORE_ACTIVE) {
        add(report,
            &(struct mu_diagnostic){
                .object = "daemon",
                .message = sight->phase == MU_CORE_SYNCING
                               ? "this node is synchronizing the cluster state"
                           : sight->phase == MU_CORE_ENDED
                               ? "musterd is shutting down"
                           : sight->phase == MU_CORE_OFFLINE
                               ? "this node is not connected to Corosync"
                               : "this node is waiting to join the cluster, so this status might "
                                 "be outdated",
                .detail =
                    "this normally takes a few seconds; if it persists, run \"muster status\" on "
                    "another node, and here: corosync-cfgtool -s"});
        return;
    }
    if (!sight->is_quorate && !(sight->state && mu_safety_is_provisional(sight->state))) {
        uint32_t count = sight->state ? sight->state->members_count : 0;
        uint32_t all = sight->state ? mu_state_count_voters(sight->state) : 0;

        add(report,
            &(struct mu_diagnostic){
                .code = MU_CODE_QUORUM,
                .object = "quorum",
                .message =
                    mu_text_make(report->arena,
                                 "this partition has no quorum: it "
                                 "contains %" PRIu32 " of %" PRIu32 " nodes",
                                 count, all),
                .detail = mu_text_make(report->arena,
                                       "bring more nodes online; until then, %s; if the missing "
                                       "nodes are powered off, run: muster cluster force-start",
                                       quorum_policy_describe(sight->state))});
    }
    if (sight->is_lease_expired) {
        add(report,
            &(struct mu_diagnostic){
                .object = "corosync",
                .message = "Corosync is not delivering messages, so this node starts no operations; "
                           "another node might have failed, or this node might be isolated",
                .detail = "this is normal for a few seconds after a node has failed; if it persists, "
                          "check Corosync with: systemctl status corosync; for "
                          "the current state, run \"muster status\" on another "
                          "node"});
    }
}

/* Returns the delay that 'fence' is waiting for, or null. A cached status cannot count down. */
static const char *
fencing_delay_describe(const struct report *report, const struct mu_state_fence *fence)
{
    struct mu_fence_attempt attempt;
    char span[MU_TIME_SIZE];
    char end[MU_TIME_SIZE];

    if (fence->state != MU_FENCE_RUNNING || !report->sight->state->config ||
        !mu_fence_describe(report->sight->state, fence, report->arena, &attempt) ||
        attempt.delay_ms <= 0 || fence->asked_wall_ms + attempt.delay_ms <= report->sight->wall_ms) {
        return NULL;
    }
    mu_time_span(attempt.delay_ms, span);
    mu_time_format(fence->asked_wall_ms + attempt.delay_ms, end);
    return mu_text_make(report->arena, "a planned delay of %s to end at %.19sZ", span, end);
}

static const char *
rejoin_wait_describe(const struct report *report, const struct mu_state_node *node)
{
    const struct mu_state *state = report->sight->state;
    char end[MU_TIME_SIZE];

    mu_time_format(state->wall_ms + mu_grace_rejoin_ms(state, node), end);
    return mu_text_make(report->arena,
                        "quorum has just returned, so the node has until %.19sZ to rejoin; "
                        "otherwise it will be fenced",
                        end);
}

static const char *
fencing_progress(const struct report *report, const struct mu_state_node *node,
                 const struct mu_state_fence *fence)
{
    const char *wait = mu_self_fencing_describe_wait(
        mu_hazard_make_leases(report->sight, report->arena), node->name, report->arena);

    wait = wait ? wait : fencing_delay_describe(report, fence);
    return mu_text_make(report->arena,
                        "fencing is %s%s; its resources are recovered when fencing succeeds",
                        wait ? "waiting for " : "in progress", wait ? wait : "");
}

static bool
is_stopped_by_quorum(const struct report *report)
{
    return mu_failures_is_stopped_by_quorum(report->sight);
}

static void
add_unclean(struct report *report, const struct mu_state_node *node)
{
    const struct mu_state *state = report->sight->state;
    const struct mu_state_fence *fence = NULL;
    const char *takeover = mu_show_remote_describe_takeover(report->sight, node->id, report->arena);
    const char *cause;

    for (uint32_t i = 0; i < state->fences_count; i++) {
        if (state->fences[i].target_id == node->id && state->fences[i].ended_wall_ms == 0) {
            fence = &state->fences[i];
        }
    }
    cause = fence ? mu_old_reason_reword_prefix(report->arena, fence->cause) : "";
    add(report,
        &(struct mu_diagnostic){
            .severity = MU_SEVERITY_ERROR,
            .object = node->name,
            .message = mu_state_find_member(state, node->id)
                           ? mu_text_make(report->arena,
                                          "unclean: the node is online, but must be fenced%s%s",
                                          *cause ? "; cause: " : "", cause)
                       : takeover
                           ? mu_text_make(report->arena,
                                          "unclean: the cluster is split; %s; do not use clearstate "
                                          "unless you have powered it off since",
                                          takeover)
                           : "unclean: the node was lost, and its resources might "
                             "still be "
                             "running",
            .detail = state->config && !state->config->options.fencing_enabled
                          ? "fencing is disabled, so its resources are recovered "
                            "at once and might run on two nodes"
                      : !fence && state->config &&
                              mu_stateless_applies_to_all(state->config, state->wall_ms)
                          ? "stateless resources are recovered without fencing"
                      : fence && fence->rounds > 0
                          ? "fencing has failed and is being retried; its resources are "
                            "recovered when fencing succeeds"
                      : fence
                          ? fencing_progress(report, node, fence)
                      : mu_grace_rejoin_ms(state, node) > 0
                          ? rejoin_wait_describe(report, node)
                      : is_stopped_by_quorum(report)
                          ? "fencing and recovery wait until this partition has quorum"
                          : "its resources are recovered when it is fenced, or "
                            "when you confirm that it is off",
            .remedies.command = mu_show_remote_confirm_command(report->sight, node->id, report->arena),
            .remedies.action = takeover || mu_state_find_member(state, node->id) ? NULL : "clearstate",
            .since_ms = node->since_ms});
}

/* Returns what happens to a node whose daemon is away. */
static const char *
lost_next(const struct mu_state_node *node)
{
    if (!mu_state_is_left_alone(node)) {
        return "the node will be fenced unless musterd returns shortly";
    }
    return mu_fence_lease_status(node).state == MU_LEASE_UNARMED
               ? "the node is disarmed; if musterd has not returned when maintenance ends, a fence "
                 "device must fence the node, or you must confirm that it is off"
               : "the node will be fenced if musterd has not returned when maintenance ends";
}

static const char *
unseen_describe(const struct report *report, const struct mu_state_node *node)
{
    if (node->is_doubted) {
        return "was offline, but might have started resources while this partition was cut off";
    }
    return mu_hazard_is_node_in_ring(report->sight, node->id)
               ? "Corosync is running, but musterd has not joined since the cluster started"
               : "has not joined since the cluster started";
}

/* Returns what happens to a node that has not joined since the cluster started. */
static const char *
unseen_next(const struct report *report, const struct mu_state_node *node)
{
    const struct mu_state *state = report->sight->state;
    int64_t left_ms = MU_STATE_UNSEEN_GRACE_MS - (state->time_ms - state->quorate_since_ms);

    if (!report->sight->is_quorate || !state->config ||
        !state->config->options.fencing_enabled || !state->config->options.startup_fencing) {
        return "the node joins when musterd is started on it";
    }
    if (mu_doubt_defers_fencing(state, node)) {
        return mu_text_make(report->arena,
                            "no resource starts until musterd runs on a majority of the nodes; run "
                            "\"muster cluster start\" on %s, or power it off and run "
                            "\"muster node clearstate %s\"; if quorum is then lost, run "
                            "\"muster cluster force-start\"",
                            node->name, node->name);
    }
    if (left_ms <= 0) {
        return "the node must be fenced before resources can start, because it "
               "might be running resources itself";
    }
    return mu_text_make(report->arena,
                        "the node will be fenced unless it joins within "
                        "%" PRId64 " s, because it might be running resources; "
                        "run \"muster cluster start\" on that node",
                        (left_ms + 999) / 1000);
}

/* Without any fence device, a fencing request waits while the node stays online. */
static void
add_pending_request(struct report *report, const struct mu_state_node *node)
{
    if (!report->sight->plan || !report->sight->plan->lacks_fence_device ||
        !mu_device_is_fencing_requested(mu_state_get_attribute(node, "terminate"))) {
        return;
    }
    add(report,
        &(struct mu_diagnostic){
            .severity = MU_SEVERITY_NOTICE,
            .object = node->name,
            .message = "fencing was requested, but no fence device is configured",
            .detail = "the node is fenced as soon as you add a fence device or set "
                      "self-fencing=true, unless you withdraw the fencing request",
            .remedies.command = mu_text_make(report->arena,
                                             "muster node status-attr %s delete terminate",
                                             node->name)});
}

static void
add_reset(struct report *report, const struct mu_state_node *node)
{
    const char *cause = mu_fence_lease_status(node).last_reset;

    if (*cause && report->sight->wall_ms - node->since_ms < RESET_SHOWN_MS) {
        add(report, &(struct mu_diagnostic){
                        .severity = MU_SEVERITY_NOTICE,
                        .object = node->name,
                        .message = mu_text_make(report->arena, "the node reset itself: %s", cause),
                        .detail = "no action is needed if the cause is gone; this notice is shown "
                                  "for a day, or until the node reboots"});
    }
}

static void
add_lost_jobs(struct report *report, const struct mu_state_node *node)
{
    const char *count = mu_state_get_attribute(node, MU_JOB_LOST_ATTRIBUTE);

    if (count && !node->is_remote) {
        add(report, mu_job_lost_report(report->arena, node->name, count));
    }
}

static void
add_strays(struct report *report, const struct mu_state_node *node)
{
    const char *names = mu_state_get_attribute(node, MU_REMOVED_STRAYS_ATTRIBUTE);

    if (names && !node->is_remote) {
        add(report,
            &(struct mu_diagnostic){
                .severity = MU_SEVERITY_WARNING,
                .object = node->name,
                .message = mu_text_make(report->arena,
                                        "the node rejoined with remote nodes that the cluster "
                                        "lacks (%s); they might run resources a second time",
                                        names),
                .detail = mu_text_make(report->arena,
                                       "power them off, unless you removed them; see ONE NODE LEFT "
                                       "in muster-recovery(7); to dismiss, run: muster node "
                                       "status-attr %s delete " MU_REMOVED_STRAYS_ATTRIBUTE,
                                       node->name)});
    }
}

/* Returns whether that says all about the node. */
static bool
add_substitute(struct report *report, const struct mu_state_node *node)
{
    const bool is_unclean = node->state == MU_NODE_STATE_UNCLEAN;

    add(report, &(struct mu_diagnostic){
                    .severity = MU_SEVERITY_WARNING,
                    .object = node->name,
                    .message = "has started on another machine, but its previous machine might "
                               "still run resources",
                    .detail = "it is admitted when the previous machine is fenced or confirmed off",
                    .remedies.command =
                        is_unclean
                            ? NULL
                            : mu_show_remote_confirm_command(report->sight, node->id, report->arena),
                    .since_ms = node->since_ms});
    return !is_unclean;
}

static void
add_nodes(struct report *report)
{
    const struct mu_state *state = report->sight->state;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];
        struct mu_diagnostic problem = {.severity = MU_SEVERITY_WARNING,
                                  .object = node->name,
                                  .since_ms = node->since_ms};

        if (!mu_state_is_voter(node)) {
            continue;
        }
        if (node->id == report->sight->outdated_id) {
            const struct mu_diagnostic outdated = mu_outdated_describe_peer(node);

            add(report, &outdated);
            if (node->state != MU_NODE_STATE_UNCLEAN) {
                continue;
            }
        }
        if (node->id == report->sight->substitute_id && add_substitute(report, node)) {
            continue;
        }
        switch (node->state) {
        case MU_NODE_STATE_UNCLEAN:
            add_unclean(report, node);
            continue;
        case MU_NODE_STATE_UNKNOWN:
            problem.message = unseen_describe(report, node);
            problem.detail = unseen_next(report, node);
            break;
        case MU_NODE_STATE_PENDING:
            problem.message = "joining: synchronizing the cluster state";
            if (mu_fence_late_ms(state, node->id) > 0) {
                problem.message = "rejoined while it was being fenced";
                problem.detail = "in case the fence device still acts, the cluster waits up to 10 "
                                 "seconds before it manages resources on the node again";
            }
            break;
        case MU_NODE_STATE_LOST_GRACE:
            problem.message = "musterd is not responding; the node's resources "
                              "keep running";
            problem.detail = lost_next(node);
            break;
        case MU_NODE_STATE_DOWN:
            problem.message = !node->was_fenced        ? "offline: shut down cleanly"
                              : node->is_confirmed_off ? "offline: confirmed off by a user"
                                                       : "offline: fenced";
            problem.detail = node->was_fenced
                                 ? "if the node is powered off, boot it; if it runs musterd but does "
                                   "not rejoin, check its network, authkey and corosync.conf"
                                 : "the node rejoins when musterd starts; if it does not, check its "
                                   "authkey and corosync.conf";
            break;
        case MU_NODE_STATE_LEAVING:
        case MU_NODE_STATE_ACTIVE:
            add_pending_request(report, node);
            add_reset(report, node);
            add_lost_jobs(report, node);
            add_strays(report, node);
            continue;
        }
        add(report, &problem);
    }
}

static void
add_remote_nodes(struct report *report)
{
    const struct mu_state *state = report->sight->state;
    const char **fencing = mu_show_remote_list_fencing(state, report->arena);

    /* The state is sorted by id; users expect the order of the names. */
    for (uint32_t i = 0; i < report->sight->snapshot->status->nodes_count; i++) {
        const struct mu_status_node *named = &report->sight->snapshot->status->nodes[i];
        const struct mu_state_node *node =
            named->is_remote ? mu_state_find_node_by_name(state, named->name) : NULL;
        struct mu_diagnostic problem;

        if (!node) {
            continue;
        }
        problem = mu_show_remote_diagnose_node(report->sight, node, report->is_paused,
                                       fencing[node - state->nodes], report->arena);
        if (problem.message) {
            add(report, &problem);
        }
        if (node->executor_id != 0) {
            add_pending_request(report, node);
            add_reset(report, node);
            add_lost_jobs(report, node);
        }
    }
}

static const char *
fencing_attempt_describe(const struct report *report, const struct mu_state_fence *fence, bool is_entry)
{
    enum { MINUTE_MS = 60000 };
    const struct mu_state *state = report->sight->state;
    const char *action = is_entry ? "unfencing" : "fencing";

    if (fence->state == MU_FENCE_RUNNING) {
        return mu_text_make(report->arena, "%s attempt %" PRIu32 " is in progress", action,
                            fence->attempt);
    }
    if (is_entry || fence->due_ms == INT64_MAX || fence->due_ms - state->time_ms <= MINUTE_MS) {
        return mu_text_make(report->arena, "%s attempt %" PRIu32 " follows automatically%s", action,
                            fence->attempt + 1,
                            fence->due_ms - state->time_ms <= MINUTE_MS ? " within a minute" : "");
    }
    return mu_text_make(report->arena,
                        "%s attempt %" PRIu32 " follows within %" PRId64
                        " minutes, or sooner if you run \"muster node fence %s\"",
                        action, fence->attempt + 1,
                        (fence->due_ms - state->time_ms - 1) / MINUTE_MS + 1,
                        mu_show_node(state, fence->target_id));
}

static const char *
fencing_next(const struct report *report, const struct mu_state_fence *fence, bool is_entry)
{
    const char *attempt = fencing_attempt_describe(report, fence, is_entry);

    if (is_entry) {
        return mu_text_make(report->arena,
                            "%s; resources that require unfencing cannot start "
                            "on the node until unfencing succeeds",
                            attempt);
    }
    if (mu_show_is_by_lease(report->sight->state, fence)) {
        return mu_text_make(report->arena,
                            "%s; the fencing succeeds when the node has rebooted and rejoined; "
                            "a node with an armed watchdog can also be fenced when the missing "
                            "cluster nodes, witness or SBD disks return",
                            attempt);
    }
    if (!*fence->device) {
        return mu_text_make(report->arena, "%s; for details, run: muster fence check %s", attempt,
                            mu_show_node(report->sight->state, fence->target_id));
    }
    return mu_text_make(report->arena,
                        "%s (see muster-recovery(7)); if a device parameter is wrong, change it, "
                        "which retries at once: muster resource param %s set NAME VALUE",
                        attempt, fence->device);
}

static void
add_fencing(struct report *report)
{
    const struct mu_state *state = report->sight->state;

    for (uint32_t i = 0; i < state->fences_count; i++) {
        const struct mu_state_fence *one = &state->fences[i];
        const char *target = mu_show_node(state, one->target_id);
        const struct mu_state_node *node = mu_state_find_node(state, one->target_id);

        /* A node that waits to be let in runs: nobody is to call it off. */
        bool is_entry = strcmp(one->action, "on") == 0;
        bool is_by_lease = mu_show_is_by_lease(state, one);

        if (one->ended_wall_ms != 0 || !*one->reason || !target || !node) {
            continue;
        }
        add(report,
            &(struct mu_diagnostic){
                .severity = MU_SEVERITY_ERROR,
                .code = MU_CODE_FENCING,
                .object = "fencing",
                .node = target,
                .message = mu_text_make(
                    report->arena, "fencing (%s) of %s %s: %s",
                    one->action, target,
                    is_by_lease    ? "by self-fencing failed"
                    : *one->device ? mu_text_make(report->arena, "failed with device \"%s\"",
                                                  one->device)
                                   : "failed",
                    one->reason),
                .detail = fencing_next(report, one, is_entry),
                /* The problem of an unclean node has this command already. */
                .remedies.command = is_entry || node->state == MU_NODE_STATE_UNCLEAN
                                        ? NULL
                                        : mu_show_remote_confirm_command(report->sight, one->target_id,
                                                                      report->arena),
                .since_ms = one->asked_wall_ms});
    }
}

static void
add_lost_tickets(struct report *report)
{
    for (uint32_t i = 0; i < report->tree->instances_count; i++) {
        const struct mu_tree_item *one = report->tree->instances[i];
        const char *ticket = mu_show_find_lost_ticket(report->sight->snapshot, one);

        if (ticket) {
            add(report,
                &(struct mu_diagnostic){
                    .severity = MU_SEVERITY_ERROR,
                    .object = one->id,
                    .message = mu_text_make(report->arena,
                                            "resource \"%s\" is active without ticket \"%s\", so "
                                            "another site might run it too",
                                            one->id, ticket),
                    .detail = "the cluster does not stop an unmanaged resource; stop it manually, "
                              "or let the cluster manage it again"});
        }
    }
}

/* Tells whether an instance is as wanted, or not by anybody's mistake. The problem
 * of a remote node stands for its connection. */
static bool
is_excused(const struct mu_tree_item *instance)
{
    if (!instance->reason || instance->is_disabled || instance->is_connection ||
        instance->index == MU_PLAN_NONE || instance->next) {
        return true;
    }
    if (instance->number == MU_CONFIG_NONE && instance->part == MU_TREE_PART_NONE) {
        return false;
    }
    /* Copies of a clone that have no node left (it is down, in standby) are
     * no problem of their own as long as another copy does the work. */
    return instance->best_role > MU_ROLE_STOPPED &&
           !(instance->after && instance->after->role == MU_ROLE_PROMOTED);
}

/* Finds what is the same for the remedies of all instances. */
static void
remedies_prepare(struct report *report)
{
    const struct mu_config *config = report->sight->state->config;
    const struct mu_plan *plan = report->sight->plan;
    bool has_device = !config->options.fencing_enabled ||
                      mu_lease_read_policy(report->arena, config, report->sight->wall_ms).is_on;

    for (uint32_t i = 0; i < config->resources_count && !has_device; i++) {
        has_device = config->resources[i].agent_class == MU_AGENT_FENCE &&
                     config->resources[i].kind == MU_RESOURCE_PRIMITIVE;
    }
    report->lacks_fencing =
        !has_device && !mu_stateless_applies_to_all(config, report->sight->wall_ms);
    for (uint32_t i = 0; !report->wait && i < plan->actions_count; i++) {
        if (plan->actions[i].kind == MU_ACTION_FENCE) {
            report->wait =
                mu_failures_describe_wait(report->sight, &plan->actions[i], report->arena);
        }
    }
}

/* What a person can do about an instance that is not as wanted. */
static const char *
remedy_of(const struct report *report, const struct mu_tree_item *instance)
{
    const struct mu_status_node *nodes = report->sight->snapshot->status->nodes;
    const char *retry = mu_failures_describe_retry(report->sight, instance, report->arena);
    bool is_placed = instance->is_unknown ||
                     (instance->after && instance->after->role > MU_ROLE_STOPPED &&
                      !instance->is_blocked);

    if (instance->is_duplicated && !instance->is_managed) {
        return "the cluster stops no copy; stop it manually on all nodes but one, and check its data";
    }
    if (instance->is_duplicated && instance->next) {
        return "the cluster is stopping it as multiple-active requires; then check its data";
    }
    if (report->lacks_fencing) {
        return "configure a fence device (list the agents with: muster ra list "
               "stonith); or, to fence by watchdog, run: muster configure property "
               "self-fencing=true; or, only if a split brain cannot corrupt data, run: "
               "muster configure property fencing-enabled=false";
    }
    if (instance->is_unknown && nodes[instance->nodes[0]].is_remote) {
        return mu_text_make(report->arena, "waiting for the fencing of %s",
                            nodes[instance->nodes[0]].name);
    }
    if (instance->is_unseen && !instance->is_blocked &&
        mu_why_has_unseen_remote(report->sight->snapshot->status)) {
        return mu_text_make(report->arena, "%s%sthe remote nodes are connected and probed",
                            report->wait ? report->wait : "", report->wait ? "; then " : "");
    }
    if (is_placed && report->wait) {
        return report->wait;
    }
    if (!retry && !instance->is_blocked) {
        retry = mu_show_links_describe_wait(report->sight, instance->index, report->arena);
    }
    if (retry) {
        return retry;
    }
    return mu_text_make(report->arena, "%s; for details, run: muster why %s",
                        is_stopped_by_quorum(report) ? "no automatic recovery without quorum"
                                                     : "no recovery is planned",
                        instance->resource);
}

/* Returns whether 'instance' stays stopped with a reason of that 'kind' against it. */
static bool
is_banned_by(const struct report *report, const struct mu_tree_item *instance,
             enum mu_reason_kind kind)
{
    const struct mu_plan *plan = report->sight->plan;
    const struct mu_plan_placement *after = instance->after;

    if (!after || after->role > MU_ROLE_STOPPED || after->index >= plan->instances_count ||
        instance->is_unknown) {
        return false;
    }
    /* The ban of an anonymous instance is recorded for its clone. */
    for (uint32_t from = after->index; from != MU_PLAN_NONE; from = plan->instances[from].parent) {
        for (uint32_t at = plan->instances[from].reason_first; at < plan->reasons_count;
             at = plan->reasons[at].next) {
            if (plan->reasons[at].kind == kind &&
                (kind != MU_REASON_THRESHOLD ||
                 plan->instances[plan->reasons[at].other].config == after->primitive)) {
                return true;
            }
        }
    }
    return false;
}

/* The block of a node that has left ends only with a cleanup that names the node. */
static const char *
cleanup_command(const struct report *report, const struct mu_tree_item *instance)
{
    const struct mu_state *state = report->sight->state;
    const struct mu_state_block *block = mu_unproven_find_block(state, 0, instance->resource);

    return mu_text_make(report->arena, "muster resource cleanup %s%s%s", instance->resource,
                        block ? " " : "",
                        block ? mu_state_find_node(state, block->node_id)->name : "");
}

/* Returns the duplicate that only a user can stop: 'instance' itself, or the member that blocks
 * its whole group with multiple-active=block. Returns null if there is none. */
static const struct mu_tree_item *
find_lasting_duplicate(const struct mu_tree_item *instance)
{
    const struct mu_tree_item *group = instance->parent;

    if (instance->is_duplicated) {
        return instance->is_managed ? NULL : instance;
    }
    if (!instance->is_blocked || instance->is_failed || !group ||
        group->kind != MU_RESOURCE_GROUP) {
        return NULL;
    }
    for (size_t i = 0; i < group->children.count; i++) {
        if (group->children.items[i]->is_duplicated && group->children.items[i]->is_blocked) {
            return group->children.items[i];
        }
    }
    return NULL;
}

static struct mu_remedies
remedies_of(const struct report *report, const struct mu_tree_item *instance)
{
    const struct mu_tree_item *duplicate = find_lasting_duplicate(instance);

    /* Only a probe finds that a duplicate has been stopped manually. */
    if (duplicate) {
        return (struct mu_remedies){
            .command = mu_text_make(report->arena, "muster resource refresh %s", duplicate->id)};
    }
    /* A fail count can outlive the record of its failure, as after a change of the agent. */
    if (instance->is_blocked ||
        (is_banned_by(report, instance, MU_REASON_THRESHOLD) && !is_stopped_by_quorum(report)) ||
        is_banned_by(report, instance, MU_REASON_MULTIPLE_ACTIVE)) {
        return (struct mu_remedies){.action = "cleanup",
                                    .command = cleanup_command(report, instance)};
    }
    return (struct mu_remedies){.action = report->lacks_fencing ? "add-fence-device" : NULL};
}

/* Instances that should be somewhere and are not going to be, and those that
 * the cluster will not touch any more. Failures have been named already. */
static void
add_unplaced(struct report *report)
{
    remedies_prepare(report);
    for (uint32_t i = 0; i < report->tree->instances_count; i++) {
        const struct mu_tree_item *one = report->tree->instances[i];

        if ((!one->is_blocked && !one->is_duplicated && is_excused(one) &&
             (one->is_disabled || !is_banned_by(report, one, MU_REASON_MULTIPLE_ACTIVE))) ||
            (mu_history_index_find(&report->histories, one->resource).has_failed &&
             !mu_failures_are_superseded(report->sight, one))) {
            continue;
        }
        add(report,
            &(struct mu_diagnostic){
                .severity = MU_SEVERITY_ERROR,
                .object = one->name,
                .message = mu_text_make(
                    report->arena, "%s %s",
                    one->is_unknown         ? "unknown: its node is unclean;"
                    : one->is_blocked       ? "blocked:"
                    : one->is_unseen        ? "unknown:"
                    : one->nodes_count == 0 ? "stopped:"
                    : one->after && one->after->role != one->role && !one->is_duplicated
                        ? "role change pending:"
                    : one->nodes_count == 1 && !one->is_failed
                        ? mu_text_make(report->arena, "still active on %s;",
                                       report->sight->snapshot->status->nodes[one->nodes[0]].name)
                        : "not in its target state:",
                    one->reason ? one->reason
                                : "the cluster takes no further action on the resource"),
                .detail = remedy_of(report, one),
                .remedies = remedies_of(report, one)});
    }
}

/* Returns whether 'instance' runs although its clone has enough others, and nothing stops it. */
static bool
is_lasting_surplus(const struct mu_tree_item *instance)
{
    return instance->is_removed && instance->index != MU_CONFIG_NONE && !instance->is_managed &&
           instance->nodes_count > 0 && !instance->next && !instance->is_failed &&
           !instance->is_blocked && !instance->is_unknown && !instance->is_held;
}

static void
add_surplus(struct report *report)
{
    for (uint32_t i = 0; i < report->tree->instances_count; i++) {
        const struct mu_tree_item *one = report->tree->instances[i];

        if (is_lasting_surplus(one)) {
            add(report,
                &(struct mu_diagnostic){
                    .severity = MU_SEVERITY_ERROR,
                    .object = one->name,
                    .message = mu_text_make(
                        report->arena,
                        "more instances are active than clone-max or clone-node-max allows, including one on %s",
                        report->sight->snapshot->status->nodes[one->nodes[0]].name),
                    .detail = "the cluster does not stop an unmanaged resource; stop the surplus manually",
                    .remedies.command =
                        mu_text_make(report->arena, "muster resource refresh %s", one->id)});
        }
    }
}

static void
add_vacant(struct report *report)
{
    for (size_t i = 0; i < report->tree->rows.count; i++) {
        const struct mu_tree_item *one = report->tree->rows.items[i];

        if (mu_vacancy_exists(report->sight, report->tree, one) &&
            !mu_vacancy_has_planned_promotion(report->tree, one)) {
            const char *reasons =
                mu_vacancy_explain(report->arena, report->sight, report->tree, one);

            add(report,
                &(struct mu_diagnostic){
                    .severity = MU_SEVERITY_ERROR,
                    .object = one->id,
                    .message = mu_text_make(report->arena,
                                            "no instance is promoted%s%s",
                                            *reasons ? "; " : "", reasons),
                    .detail = mu_text_make(report->arena,
                                           "%sfor details, run: muster why %s",
                                           mu_vacancy_is_blocked(report->sight, report->tree, one)
                                               ? ""
                                               : "the resource agent sets the promotion scores; ",
                                           one->id)});
        }
    }
}

/* A cleanup acts only on failures, and reaches no node that must return or be fenced. */
static bool
awaits_lost_node(struct report *report, const char *resource)
{
    const struct mu_state *state = report->sight->state;

    return !mu_history_index_find(&report->histories, resource).has_failed &&
           MU_ANY(node, state->nodes, state->nodes_count,
                  node->state == MU_NODE_STATE_UNCLEAN || node->state == MU_NODE_STATE_UNKNOWN ||
                      node->state == MU_NODE_STATE_LOST_GRACE);
}

/* What every plan wants, and the kernel refuses. While operations are in flight, that
 * is the usual wait for them. */
static void
add_held(struct report *report)
{
    const struct mu_state *state = report->sight->state;

    for (uint32_t i = 0; state->pending_ops_count == 0 && i < state->actions_count; i++) {
        const struct mu_state_action *action = &state->actions[i];
        struct mu_errbuf why;
        bool is_lost;

        if ((action->task != MU_TASK_START && action->task != MU_TASK_PROMOTE) ||
            !mu_safety_holds_back(state, action, &why)) {
            continue;
        }
        is_lost = awaits_lost_node(report, action->op.resource);
        add(report,
            &(struct mu_diagnostic){
                .severity = MU_SEVERITY_ERROR,
                .object = action->op.resource,
                .node = mu_show_node(state, action->node_id),
                .message = mu_text_make(report->arena,
                                        "%s is blocked by a safety check: "
                                        "%s",
                                        mu_plan_task_name(action->task), why.text),
                .detail = is_lost ? "the action waits until that node returns or is fenced"
                                  : "the action waits until the node named in this problem "
                                    "reports the resource's state or is fenced; if the "
                                    "resource failed on that node, stop the resource "
                                    "manually and clean up the failure",
                .remedies.command = is_lost ? NULL
                                            : mu_text_make(report->arena,
                                                           "muster resource cleanup %s",
                                                           action->op.resource)});
    }
}

static void
add_warnings(struct report *report)
{
    const struct mu_plan *plan = report->sight->plan;
    const struct mu_config *config = report->sight->state->config;

    for (uint32_t i = 0; i < config->faults_count; i++) {
        add(report, &(struct mu_diagnostic){
                        .severity = MU_SEVERITY_WARNING,
                        .code = MU_CODE_CONFIGURATION,
                        .object = "configuration",
                        .message = mu_text_make(report->arena,
                                                "%s is invalid in this version of "
                                                "Muster: %s",
                                                config->faults[i].context,
                                                config->faults[i].message),
                        .detail = "to correct the configuration, run: muster "
                                  "configure edit"});
    }
    for (uint32_t i = 0; i < plan->warnings_count; i++) {
        add(report, &(struct mu_diagnostic){.severity = MU_SEVERITY_NOTICE,
                                      .code = MU_CODE_CONFIGURATION,
                                      .object = "configuration",
                                      .message = plan->warnings[i]});
    }
}

static void
add_postponed(struct report *report)
{
    const struct mu_state_node *node =
        mu_state_find_node(report->sight->state, report->sight->coordinator);
    const char *resource = node ? mu_state_get_attribute(node, MU_DAMPER_ATTRIBUTE) : NULL;

    if (resource) {
        add(report, &(struct mu_diagnostic){
                        .severity = MU_SEVERITY_WARNING,
                        .object = mu_arena_strdup(report->arena, resource),
                        .message = mu_damper_describe(report->arena, resource),
                        .detail = "check its constraints, or pause whatever keeps changing node "
                                  "attributes; the cluster tries again after a growing delay, or "
                                  "at once if you change any resource or constraint"});
    }
}

/* Nothing is wrong yet: a notice. Where only one node is there, everybody knows
 * what its loss means. Beside an error, the notice would only repeat that error. */
static void
add_outlook(struct report *report)
{
    const struct mu_resilience_answer *outlook = report->sight->outlook;

    if (!report->has_error && outlook && outlook->is_current && outlook->nodes > 1 &&
        outlook->lost_nodes > 0) {
        add(report,
            &(struct mu_diagnostic){.severity = MU_SEVERITY_NOTICE,
                              .code = MU_CODE_TOLERANCE,
                              .object = "resilience",
                              .message = outlook->text,
                              .detail = "for details, run: muster audit"});
    }
}

/* What a service of the daemon reports does not keep any resource from running. */
static void
add_notice(struct report *report, const char *what, const json_t *notice)
{
    if (notice) {
        add(report, &(struct mu_diagnostic){.severity = MU_SEVERITY_NOTICE,
                                      .object = what,
                                      .message = json_string_value(json_object_get(notice, "text")),
                                      .detail = json_string_value(json_object_get(notice, "next"))});
    }
}

static void
add_update(struct report *report)
{
    const struct mu_update *update = &report->sight->state->jobs.update;
    const struct mu_procedure other =
        mu_procedure_find_active(&report->sight->state->jobs, report->sight->state->wall_ms);

    if (other.kind > MU_PROCEDURE_UPDATE) {
        const struct mu_diagnostic problem = mu_show_procedure_problem(&other, report->arena);

        add(report, &problem);
    }
    if (mu_update_is_unfinished(update)) {
        const struct mu_diagnostic problem = mu_show_update_problem(update, report->arena);

        add(report, &problem);
    }
}

/* It names no object, so that no role hides it. */
static struct mu_diagnostic
suspension_describe(const struct mu_status_context *sight)
{
    const bool is_local =
        sight->snapshot->suspension != MU_SUSPENSION_NONE && sight->node_id != sight->coordinator;

    return (struct mu_diagnostic){
        .code = MU_CODE_PLANNING,
        .object = "cluster",
        .message = is_local ? "planning is suspended on this node; the status on the coordinator "
                              "shows whether resources are still recovered"
                            : "planning is suspended: resources keep running, but none is "
                              "started, stopped or recovered, and no lost node is fenced",
        .detail = "undo the cause with \"muster rollback\" or \"muster configure delete\"; see "
                  "muster-recovery(7)"};
}

static void
add_suspension(struct report *report)
{
    const struct mu_diagnostic effect = suspension_describe(report->sight);
    struct mu_diagnostic cause = *report->sight->plan->suspension;

    cause.detail = cause.remedies.advice;
    cause.remedies.advice = NULL;
    add(report, &effect);
    add(report, &cause);
}

static void
problems_collect(struct report *report)
{
    const struct mu_status_context *sight = report->sight;
    const bool is_suspended = sight->snapshot && sight->plan->suspension;

    if (is_suspended) {
        add_suspension(report);
    }
    add_pause(report);
    add_cluster(report);
    mu_diagnostic_set_default_code(&report->problems, MU_CODE_DAEMON);
    if (sight->state) {
        add_splits(report);
        add_changes(report);
        add_nodes(report);
        if (sight->snapshot) {
            add_remote_nodes(report);
        }
        mu_diagnostic_set_default_code(&report->problems, MU_CODE_NODE);
        add_fencing(report);
        add_all(report, mu_hazard_list(sight, report->arena));
        mu_machine_add_problems(sight, MU_SEVERITY_NOTICE, &report->problems);
        add_update(report);
        add_all(report, mu_job_problems_list(sight, report->arena));
        mu_diagnostic_set_default_code(&report->problems, MU_CODE_JOB);
    }
    if (sight->snapshot) {
        add_all(report, mu_failures_list(sight, report->tree, report->arena));
        mu_diagnostic_set_default_code(&report->problems, MU_CODE_RESOURCE);
    }
    if (sight->snapshot && !is_suspended) {
        add_unplaced(report);
        add_surplus(report);
        add_vacant(report);
        add_all(report, mu_show_replication_problems(sight->snapshot, sight->plan, report->arena));
        add_lost_tickets(report);
        add_held(report);
        add_postponed(report);
        add_all(report, mu_check_problems_list(sight->state, report->arena));
        mu_diagnostic_set_default_code(&report->problems, MU_CODE_RESOURCE);
        add_all(report, mu_degraded_list_monitors(sight->state, report->arena));
        add_warnings(report);
        add_outlook(report);
        add_all(report, mu_show_stateless_risks(sight, report->arena));
        add_notice(report, "load", sight->readings.balance);
        mu_diagnostic_set_default_code(&report->problems, MU_CODE_NODE);
    }
    add_notice(report, "recorder", sight->readings.recorder);
}

json_t *
mu_show_problems(const struct mu_status_context *sight,
                 const struct mu_tree *tree,
                 bool *ret_is_degraded, struct mu_arena *arena)
{
    struct report report = {.sight = sight,
                            .tree = tree,
                            .arena = arena,
                            .histories = {.state = sight->state, .arena = arena},
                            .problems.arena = arena};

    if (sight->unsupported && !sight->trouble) { /* All else follows from these two. */
        const struct mu_diagnostic problem = mu_outdated_describe_cluster(sight->unsupported, arena);

        add(&report, &problem);
    } else if (sight->awaited && !sight->trouble) {
        add_waiting(&report);
        add_all(&report, mu_self_fencing_describe_reset(sight->last_reset, arena));
    } else {
        problems_collect(&report);
    }
    mu_diagnostic_set_default_code(&report.problems, MU_CODE_DAEMON);
    *ret_is_degraded = report.is_degraded;
    return mu_diagnostic_list_to_json(report.problems.items, report.problems.count,
                                   MU_DIAGNOSTIC_PROBLEM);
}

/* A failure that is forgotten after a time is tried again then. */
static bool
has_way_back(const struct mu_status_context *sight, const struct mu_tree_item *instance)
{
    return mu_failures_get_timeout_ms(sight, instance) > 0;
}

/* Without quorum the others may well have promoted somebody. */
static void
stand_vacant(const struct report *report, struct mu_alert_health *stand)
{
    MU_VEC(struct mu_alert_down) vacant = {0};

    if (is_stopped_by_quorum(report)) {
        return;
    }
    for (size_t i = 0; i < report->tree->rows.count; i++) {
        const struct mu_tree_item *one = report->tree->rows.items[i];

        if (mu_vacancy_exists(report->sight, report->tree, one)) {
            *mu_vec_add(report->arena, &vacant) = (struct mu_alert_down){
                one->id, mu_vacancy_explain(report->arena, report->sight, report->tree, one)};
        }
    }
    stand->vacant = vacant.items;
    stand->no_primary_count = (uint32_t)vacant.count;
}

static void
stand_unresolved(const struct report *report, struct mu_alert_health *stand)
{
    const struct mu_tree *tree = report->tree;
    MU_VEC(const char *) ids = {0};

    for (uint32_t i = 0; i < tree->instances_count; i++) {
        const struct mu_tree_item *one = tree->instances[i];
        const bool is_holding = mu_failures_is_holding(report->sight, one, report->arena);

        stand->is_holding |= is_holding;
        if (is_holding || (one->index != MU_PLAN_NONE && (one->is_blocked || !one->is_managed) &&
                           (one->is_failed || (one->nodes_count == 0 && !is_excused(one))))) {
            *mu_vec_add(report->arena, &ids) =
                report->sight->state->config->resources[one->index].id;
        }
    }
    for (size_t i = 0; i < tree->rows.count; i++) {
        if (mu_vacancy_is_unmanaged(tree, tree->rows.items[i])) {
            *mu_vec_add(report->arena, &ids) = tree->rows.items[i]->id;
        }
    }
    stand->unresolved = ids.items;
    stand->unresolved_count = (uint32_t)ids.count;
}

/* A fence device that is down interrupts no service, so it is a hazard. */
static void
stand_hazards(const struct report *report, const struct mu_alert_down *devices,
              size_t devices_count, struct mu_alert_health *stand)
{
    struct mu_diagnostics list = mu_hazard_list(report->sight, report->arena);
    const struct mu_diagnostics replicas =
        mu_show_replication_hazards(report->sight->snapshot, report->sight->plan, report->arena);
    struct mu_diagnostic *hazards = mu_arena_new(report->arena, struct mu_diagnostic,
                                                 list.count + replicas.count + devices_count + 3);
    const struct mu_update *update = &report->sight->state->jobs.update;

    for (uint32_t i = 0; i < list.count; i++) {
        struct mu_diagnostic one = list.items[i];
        bool is_of_lease = one.code == MU_CODE_SELF_FENCING;
        const char *node = one.node ? one.node : "";

        if (is_of_lease) {
            one.message = mu_text_make(report->arena, "%s%s%s: %s", one.object,
                                       one.node ? " on " : "", node, one.message);
        }
        if (!is_of_lease || one.node) {
            one.object = mu_text_make(report->arena, "%s %s", one.object, node);
        }
        if (!is_of_lease || one.severity != MU_SEVERITY_NOTICE) {
            hazards[stand->hazards_count++] = one;
        }
    }
    for (size_t i = 0; i < replicas.count; i++) {
        hazards[stand->hazards_count++] = replicas.items[i];
    }
    stand->hazards = hazards;
    if (report->sight->plan->suspension) {
        hazards[stand->hazards_count++] = suspension_describe(report->sight);
    }
    if (mu_update_needs_user(update)) {
        hazards[stand->hazards_count++] = mu_show_update_problem(update, report->arena);
    }
    for (size_t i = 0; i < devices_count; i++) {
        hazards[stand->hazards_count++] = (struct mu_diagnostic){
            .code = MU_CODE_FENCING,
            .object = mu_text_make(report->arena, "fence device %s", devices[i].resource),
            .message = mu_text_make(report->arena, "fence device \"%s\" is not running: %s",
                                    devices[i].resource, devices[i].text)};
    }
    stand->lacks_fence_device =
        report->sight->plan->lacks_fence_device &&
        !mu_stateless_applies_to_all(report->sight->state->config, report->sight->wall_ms);
    /* A new cluster has no device yet, and nothing to lose. */
    if (stand->lacks_fence_device && report->tree->instances_count > 0) {
        hazards[stand->hazards_count++] = (struct mu_diagnostic){
            .code = MU_CODE_FENCING, .object = "fence device",
            .message = "no node can be fenced: no fence device is configured"};
    }
}

static void
stand_resets(const struct report *report, struct mu_alert_health *stand)
{
    const struct mu_state *state = report->sight->state;
    MU_VEC(struct mu_alert_reset) resets = {0};

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const char *cause = mu_fence_lease_status(&state->nodes[i]).last_reset;

        if (*cause && state->nodes[i].state == MU_NODE_STATE_ACTIVE) {
            *mu_vec_add(report->arena, &resets) =
                (struct mu_alert_reset){state->nodes[i].name, cause};
        }
    }
    stand->resets = resets.items;
    stand->resets_count = (uint32_t)resets.count;
}

struct mu_alert_health
mu_show_stand(const struct mu_status_context *sight, struct mu_arena *arena)
{
    const struct mu_resilience_answer *outlook = sight->outlook;
    struct mu_alert_health stand = {0};
    struct mu_tree tree;
    struct report report = {.sight = sight, .tree = &tree, .arena = arena};
    MU_VEC(struct mu_alert_down) down = {0}, retried = {0}, devices = {0}, *list;

    if (outlook) {
        stand.survives = outlook->text;
        stand.is_outdated = !outlook->is_current;
        stand.lost_nodes = outlook->lost_nodes;
        stand.lost_pairs = outlook->lost_pairs;
    }
    if (!sight->plan) {
        return stand;
    }
    stand.pause = mu_show_remote_diagnose_fence_pause(sight->state, arena).message;
    mu_tree_make_without_surplus(&tree, arena, sight->snapshot, sight->plan);
    for (uint32_t i = 0; i < tree.instances_count; i++) {
        const struct mu_tree_item *one = tree.instances[i];
        bool is_stuck = one->is_blocked && one->is_failed;
        const char *retry = mu_failures_describe_retry(sight, one, arena);

        if (one->index == MU_PLAN_NONE || one->is_disabled || one->is_connection ||
            (!is_stuck && (one->nodes_count > 0 || !one->is_managed ||
                           is_excused(one)))) {
            continue;
        }
        if (sight->state->config->resources[one->index].agent_class == MU_AGENT_FENCE) {
            list = &devices;
        } else {
            list = has_way_back(sight, one) ? &retried : &down;
        }
        /* One for all copies of a clone. */
        if (list->count == 0 ||
            strcmp(list->items[list->count - 1].resource,
                   sight->state->config->resources[one->index].id) != 0) {
            *mu_vec_add(arena, list) = (struct mu_alert_down){
                .resource = sight->state->config->resources[one->index].id,
                .text = mu_text_make(arena, "%s%s%s", one->reason ? one->reason : "blocked",
                                     retry ? "; " : "", retry ? retry : "")};
        }
    }
    stand.down = down.items;
    stand.down_count = (uint32_t)down.count;
    stand.retried = retried.items;
    stand.retried_count = (uint32_t)retried.count;
    stand_vacant(&report, &stand);
    stand_unresolved(&report, &stand);
    stand_resets(&report, &stand);
    stand_hazards(&report, devices.items, devices.count, &stand);
    return stand;
}
