/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/self_fencing.h"

#include <string.h>
#include <unistd.h>

#include "base/seconds.h"
#include "base/text.h"
#include "guard/terms.h"
#include "model/device.h"
#include "model/lease.h"
#include "model/witness.h"
#include "sys/clock.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/host/local_settings.h"
#include "tools/setup/guard.h"
#include "tools/setup/machine.h"
#include "tools/setup/setup.h"
#include "tools/setup/state.h"
#include "whatif/rooms.h"

enum { ASK_MS = 5000, ARMED_MS = 15000, PAUSE_US = 300000 };

#define TURN_ON "muster configure property self-fencing=true"

/* What decides the figures. */
struct cluster {
    struct mu_ringconf conf;
    struct mu_lease_policy policy;
    const struct mu_snapshot *snapshot; /* Null: the daemon has no configuration yet. */
};

static struct cluster
cluster_read(struct mu_tool *tool)
{
    struct cluster cluster = {.policy.disk_device = MU_CONFIG_NONE};
    struct mu_state *state;
    uint32_t coordinator;

    (void)mu_local_settings_read_corosync(tool, &cluster.conf);
    cluster.snapshot = mu_snapshot_try(tool, ASK_MS, &state, &coordinator);
    if (cluster.snapshot) {
        cluster.policy =
            mu_lease_read_policy(&tool->arena, cluster.snapshot->config, mu_tool_now_ms());
    }
    return cluster;
}

bool
mu_setup_self_fencing_is_on(struct mu_tool *tool)
{
    return cluster_read(tool).policy.is_on;
}

static bool
has_third_voter(struct mu_tool *tool, const struct mu_lease_policy *policy, uint32_t nodes_count)
{
    struct mu_guard_terms *terms = mu_arena_new(&tool->arena, struct mu_guard_terms, 1);

    terms->voters_count = nodes_count;
    terms->disks_count = policy->disk_device != MU_CONFIG_NONE;
    if (policy->witness && nodes_count < MU_GUARD_VOTERS_MAX) {
        terms->voters[terms->voters_count++].id = MU_GUARD_WITNESS_ID;
    }
    return mu_guard_has_third_voter(terms);
}

const char *
mu_setup_self_fencing_warning(struct mu_tool *tool, uint32_t nodes_count)
{
    struct cluster cluster = cluster_read(tool);

    return cluster.policy.is_on && nodes_count == 2 &&
                   !has_third_voter(tool, &cluster.policy, nodes_count)
               ? "two nodes cannot use self-fencing without a third voter, so a failover needs "
                 "a fence device; add a node, a witness or an SBD disk, see muster-setup(7)"
               : NULL;
}

/* An explicit self-fencing=false records that a user has declined. */
static bool
is_property_set(const struct mu_config *config)
{
    for (uint32_t i = 0; i < config->properties.count; i++) {
        const struct mu_config_block *block = &config->properties.blocks[i];

        for (uint32_t k = 0; k < block->pairs_count; k++) {
            if (mu_text_equal(block->pairs[k].name, "self-fencing")) {
                return true;
            }
        }
    }
    return false;
}

static bool
lacks_fencing(struct mu_tool *tool, const struct cluster *cluster)
{
    const struct mu_config *config = cluster->snapshot ? cluster->snapshot->config : NULL;
    const struct mu_params_context context = {.config = config, .now_ms = mu_tool_now_ms()};

    return config && !cluster->policy.is_on && config->options.fencing_enabled &&
           mu_device_cover(&tool->arena, &context, "") == MU_DEVICE_NONE;
}

/* Returns whether 'choice' requires no change of the configuration. */
static bool
is_applied(struct mu_tool *tool, const struct mu_setup_self_fencing *choice)
{
    struct cluster cluster = cluster_read(tool);
    const struct mu_lease_policy *policy = &cluster.policy;

    if (choice->is_declined) {
        return !policy->is_on &&
               (!lacks_fencing(tool, &cluster) || is_property_set(cluster.snapshot->config));
    }
    return !choice->is_wanted ||
           (policy->is_on && (choice->outage_ms == 0 || choice->outage_ms == policy->outage_ms) &&
            (!choice->witness ||
             (policy->witness && strcmp(choice->witness, policy->witness) == 0)));
}

json_t *
mu_setup_self_fencing_pack(const struct mu_setup_self_fencing *choice)
{
    return choice->is_wanted || choice->is_declined
               ? json_pack("{s:b, s:I, s:s*}", "on", choice->is_wanted, "outage_ms",
                           (json_int_t)choice->outage_ms, "witness", choice->witness)
               : NULL;
}

bool
mu_setup_self_fencing_is_applied(struct mu_tool *tool, const json_t *packed)
{
    const struct mu_setup_self_fencing choice = {.is_wanted = mu_field_is_true(packed, "on"),
                                                 .outage_ms = mu_field_number(packed, "outage_ms"),
                                                 .witness = mu_field_text(packed, "witness")};

    return !packed ||
           (choice.is_wanted ? is_applied(tool, &choice) : !mu_setup_self_fencing_is_on(tool));
}

static int
options_check(struct mu_tool *tool, const struct mu_setup_self_fencing *choice)
{
    const char *outage = mu_arguments_text(tool, "--outage");
    struct mu_witness_address witness;

    if (choice->is_wanted && choice->is_declined) {
        return mu_tool_usage(tool, "cannot use --no-self-fencing together with --self-fencing, "
                                   "--outage or --witness");
    }
    if (outage && (choice->outage_ms <= 0 || choice->outage_ms % 1000 != 0 ||
                   choice->outage_ms > MU_GUARD_OUTAGE_MS_MAX)) {
        return mu_error_invalid_value(tool, outage, "--outage", "whole seconds from 1s to 1h");
    }
    if (choice->witness && mu_witness_parse(choice->witness, &witness) != NULL) {
        return mu_error_invalid_value(tool, choice->witness, "--witness",
                                      "an IP address with an optional port, such as 192.0.2.9");
    }
    return MU_TOOL_OK;
}

int
mu_setup_self_fencing_parse_args(struct mu_tool *tool, struct mu_setup_self_fencing *ret_choice)
{
    *ret_choice = (struct mu_setup_self_fencing){
        .is_wanted = mu_arguments_has(tool, "--self-fencing") ||
                     mu_arguments_has(tool, "--outage") || mu_arguments_has(tool, "--witness"),
        .is_declined = mu_arguments_has(tool, "--no-self-fencing"),
        .outage_ms = mu_arguments_number(tool, "--outage", 0),
        .witness = mu_arguments_text(tool, "--witness")};
    return options_check(tool, ret_choice);
}

int
mu_setup_self_fencing_read_args(struct mu_tool *tool, struct mu_setup_self_fencing *ret_choice)
{
    struct mu_setup_self_fencing choice;
    int code = mu_setup_self_fencing_parse_args(tool, &choice);

    if (!code && choice.is_declined && mu_setup_self_fencing_is_on(tool)) {
        code = mu_tool_fail(tool, MU_SETUP_SELF_FENCING_CONFLICT);
    }
    if (!code && choice.is_wanted && !mu_setup_guard_probe_watchdog(tool, &choice.watchdog)) {
        code = mu_tool_fail(tool, "cannot use self-fencing: %s", choice.watchdog);
    }
    *ret_choice = choice;
    return code;
}

/* Prints the figures of the smallest cluster that can be armed, unless 'reported' has those
 * of the armed nodes. */
static void
reset_risk_print(struct mu_tool *tool, const struct cluster *cluster,
                 struct mu_lease_status reported)
{
    const struct mu_ringconf *conf = &cluster->conf;
    const struct mu_lease_policy *policy = &cluster->policy;
    uint32_t nodes = conf->nodes_count < 2 ? 2 : conf->nodes_count;
    int64_t outage_ms = reported.outage_ms > 0 ? reported.outage_ms : policy->outage_ms;
    int64_t failover_ms;
    int64_t lost_ms;

    nodes += !has_third_voter(tool, policy, nodes);
    lost_ms = mu_token_profile_detection_ms(&conf->pace, nodes);
    outage_ms = outage_ms > 0 ? outage_ms : mu_guard_default_outage_ms(lost_ms);
    lost_ms = conf->has_device || conf->device_host
                  ? mu_token_profile_qdevice_detect_ms(&conf->pace, nodes)
                  : lost_ms;
    failover_ms = reported.wait_ms > 0 ? reported.wait_ms : mu_guard_fencing_wait_ms(outage_ms);
    failover_ms = failover_ms > lost_ms ? failover_ms : lost_ms;
    failover_ms = failover_ms > policy->least_ms ? failover_ms : policy->least_ms;
    mu_output_format("  failover: a lost node is fenced after about %s\n"
                     "  price: if the whole network fails for more than %s, every node that "
                     "runs resources resets\n"
                     "  to change both: muster configure property self-fencing-outage=TIME\n",
                     mu_seconds_format(&tool->arena, failover_ms),
                     mu_seconds_format(&tool->arena, outage_ms));
    if (reported.wait_ms == 0) {
        mu_output_line(
            "  with an untested hardware watchdog, a failover takes about twice as long");
    }
}

void
mu_setup_self_fencing_preview(struct mu_tool *tool, const struct mu_setup_self_fencing *choice,
                              const struct mu_ringconf *conf)
{
    struct cluster cluster = {.policy = {.outage_ms = choice->outage_ms,
                                         .witness = choice->witness,
                                         .disk_device = MU_CONFIG_NONE}};

    if (!conf && is_applied(tool, choice)) {
        return;
    }
    mu_result_set_changed(tool, tool->is_dry_run);
    if (choice->is_wanted) {
        mu_output_format("  turn self-fencing on, with the watchdog %s\n", choice->watchdog);
    }
    if (choice->is_wanted && conf) {
        cluster.conf = *conf;
        reset_risk_print(tool, &cluster, (struct mu_lease_status){0});
    }
}

/* Lists the online nodes that are to be armed and are not, and returns the longest wait and
 * the shortest outage of the others. */
static struct mu_lease_status
unarmed_nodes_list(struct mu_tool *tool, const struct mu_snapshot *snapshot,
                   struct mu_text_buffer *unarmed)
{
    struct mu_lease_status worst = {0};

    mu_text_buffer_init(unarmed, &tool->arena);
    for (uint32_t i = 0; snapshot && i < snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &snapshot->status->nodes[i];
        const struct mu_params_context context = {
            .config = snapshot->config, .node = node, .now_ms = snapshot->now_ms};
        struct mu_lease_status status = mu_lease_read_status(node);

        if (status.state == MU_LEASE_ARMED && node->is_remote) {
            continue; /* Its lease is longer than that of the members. */
        }
        if (status.state == MU_LEASE_ARMED) {
            worst.wait_ms = status.wait_ms > worst.wait_ms ? status.wait_ms : worst.wait_ms;
            if (worst.outage_ms == 0 || status.outage_ms < worst.outage_ms) {
                worst.outage_ms = status.outage_ms;
            }
        } else if (node->is_member && mu_lease_covers_node(&tool->arena, &context)) {
            mu_text_buffer_add(unarmed, "  node %s is not armed: %s\n", node->name,
                               *status.problem ? status.problem : "it has not reported yet");
        }
    }
    return worst;
}

static void
witness_setup_hint_print(const struct cluster *cluster)
{
    mu_output_format(
        "  the witness grants no lease until it has the package muster-witness and "
        "this cluster's key;\n  \"muster status\" shows whether it does. To install the key, run:\n"
        "    muster fence witness-key | ssh WITNESS 'cat >/etc/muster/witness/%s.key'"
        "\n",
        mu_text_is_id(cluster->conf.cluster_name) ? cluster->conf.cluster_name : "cluster");
}

static void
two_rooms_warning_print(struct mu_tool *tool, const struct cluster *cluster)
{
    const char *missing = mu_rooms_list_missing_requirements(&tool->arena, &cluster->policy,
                                                             cluster->conf.has_device);

    if (missing && mu_rooms_can_split_evenly(cluster->conf.nodes_count)) {
        mu_output_format("If the nodes are in two rooms, the loss of one room can stop all "
                         "resources.\n  missing: %s; see TWO ROOMS in muster-setup(7)\n",
                         missing);
    }
}

static void
state_print(struct mu_tool *tool)
{
    int64_t end_ms = mu_clock_now().ms + ARMED_MS;
    struct cluster cluster = cluster_read(tool);
    bool can_arm = has_third_voter(tool, &cluster.policy, cluster.conf.nodes_count);
    struct mu_text_buffer unarmed;
    struct mu_lease_status worst = unarmed_nodes_list(tool, cluster.snapshot, &unarmed);

    while (can_arm && unarmed.length > 0 && mu_clock_now().ms < end_ms &&
           !mu_setup_machine_is_interrupted()) {
        (void)usleep(PAUSE_US);
        worst = unarmed_nodes_list(tool, cluster_read(tool).snapshot, &unarmed);
    }
    if (!can_arm) {
        mu_output_format("Self-fencing is on, but no node is armed until there are three voters: "
                         "%s.\n",
                         mu_lease_has_arbiter(&cluster.policy)
                             ? "add a second node"
                             : "three nodes, or two nodes and a witness or an SBD disk (see "
                               "muster-setup(7))");
    } else if (unarmed.length > 0 || worst.wait_ms == 0) {
        mu_output_format("Self-fencing is on, but not every node is armed; see \"muster fence "
                         "check\".\n%s",
                         unarmed.length > 0 ? unarmed.data : "");
    } else {
        mu_output_line("Self-fencing is on, and the nodes are armed.");
    }
    reset_risk_print(tool, &cluster, worst);
    if (cluster.policy.witness) {
        witness_setup_hint_print(&cluster);
    }
    two_rooms_warning_print(tool, &cluster);
}

static int
properties_set(struct mu_tool *tool, const struct mu_setup_self_fencing *choice)
{
    const char *argv[8] = {
        "muster",
        mu_setup_message_option(tool, mu_text_make(&tool->arena, "muster %s", tool->command)),
        "configure", "property", choice->is_wanted ? "self-fencing=true" : "self-fencing=false"};
    size_t count = 5;

    if (choice->outage_ms > 0) {
        argv[count++] = mu_text_make(&tool->arena, "self-fencing-outage=%llds",
                                     (long long)(choice->outage_ms / 1000));
    }
    if (choice->witness) {
        argv[count++] = mu_text_make(&tool->arena, "self-fencing-witness=%s", choice->witness);
    }
    /* Other nodes can be making the same change. */
    if (mu_setup_machine_run_program(argv, true) && !is_applied(tool, choice)) {
        return mu_tool_fail(tool,
                            "the cluster is running, but did not accept the setting; for "
                            "the cause, run \"muster configure property %s %s %s\"",
                            argv[4], argv[5] ? argv[5] : "", argv[6] ? argv[6] : "");
    }
    mu_result_set_changed(tool, true);
    return MU_TOOL_OK;
}

static void
enable_prompt(struct mu_tool *tool, const struct cluster *cluster,
              struct mu_setup_self_fencing *choice)
{
    if (tool->is_yes || !isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO)) {
        mu_output_line(
            "  Configure a device, or let the nodes fence themselves by watchdog: " TURN_ON);
    } else if (!mu_setup_guard_probe_watchdog(tool, &choice->watchdog)) {
        mu_output_format("  Self-fencing is not available: %s\n", choice->watchdog);
    } else {
        mu_output_format("With self-fencing, a node that loses contact is reset by its watchdog, "
                         "here %s.\n",
                         choice->watchdog);
        reset_risk_print(tool, cluster, (struct mu_lease_status){0});
        (void)fflush(stdout);
        choice->is_wanted = mu_tool_ask(tool, "Turn self-fencing on");
        choice->is_declined = !choice->is_wanted && !mu_setup_machine_is_interrupted();
        if (!choice->is_wanted) {
            mu_output_line("To turn it on later, run: " TURN_ON);
        }
    }
}

static int
choice_apply(struct mu_tool *tool, const struct mu_setup_self_fencing *given)
{
    struct mu_setup_self_fencing choice = *given;
    struct cluster cluster = cluster_read(tool);
    int code = MU_TOOL_OK;

    if (!choice.is_wanted && lacks_fencing(tool, &cluster)) {
        bool is_undecided = !is_property_set(cluster.snapshot->config);

        mu_output_line("The cluster has no fence device, and starts no resource without fencing.\n"
                       "The exception is a stateless service (muster protect --stateless).");
        if (is_undecided && !choice.is_declined) {
            enable_prompt(tool, &cluster, &choice);
        }
        code = is_undecided && choice.is_declined ? properties_set(tool, &choice) : MU_TOOL_OK;
    }
    if (!choice.is_wanted && !cluster.policy.is_on) {
        two_rooms_warning_print(tool, &cluster);
        return code;
    }
    code = mu_setup_guard_start(tool);
    if (!code && choice.is_wanted && !is_applied(tool, &choice)) {
        code = properties_set(tool, &choice);
    }
    if (!code && !mu_setup_self_fencing_is_on(tool)) {
        return mu_tool_fail(tool, "self-fencing has no effect while fencing is disabled; run "
                                  "\"muster configure property fencing-enabled=true\"");
    }
    if (!code) {
        state_print(tool);
    }
    return code;
}

/* Returns null if no option was given. */
static const char *
choice_format(struct mu_tool *tool, const struct mu_setup_self_fencing *choice)
{
    return choice->is_wanted || choice->is_declined
               ? mu_text_make(&tool->arena, "%d %lld %s", choice->is_wanted,
                              (long long)choice->outage_ms, choice->witness ? choice->witness : "")
               : NULL;
}

int
mu_setup_self_fencing_apply(struct mu_tool *tool, const struct mu_setup_self_fencing *choice)
{
    const char *text = choice_format(tool, choice);
    int code = choice_apply(tool, choice);

    if (!code && text) {
        mu_setup_state_write_note(tool, "self-fencing", text);
    }
    return code;
}

bool
mu_setup_self_fencing_is_repeat(struct mu_tool *tool, const struct mu_setup_self_fencing *choice)
{
    const char *text = choice_format(tool, choice);

    return !text || mu_setup_state_has_note(tool, "self-fencing", text);
}

int
mu_setup_self_fencing_refuse_args(struct mu_tool *tool)
{
    static const char *const options[] = {"--self-fencing", "--no-self-fencing", "--outage",
                                          "--witness"};

    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
        if (mu_arguments_has(tool, options[i])) {
            return mu_tool_usage(tool,
                                 "cannot use %s for a remote node: it fences itself if it has a "
                                 "watchdog and the cluster property self-fencing is true; omit "
                                 "the option",
                                 options[i]);
        }
    }
    return MU_TOOL_OK;
}
