/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/lease_check.h"

#include <string.h>

#include "base/text.h"
#include "guard/terms.h"
#include "model/device.h"
#include "model/lease_agent.h"
#include "model/witness.h"

/* Errors are only counted here: the caller reads the report. */
#define refuse(report, ...) (void)mu_report_error(report, MU_CODE_VALUE, NULL, __VA_ARGS__)

static void
disks_check(const struct mu_params_context *device, struct mu_report *report)
{
    const char *id = device->config->resources[device->resource].id;
    const char **disks;
    uint32_t count = mu_lease_list_disks(report->arena, device, &disks);

    if (mu_device_param(device, "devices") && mu_device_param(device, "sbd_device")) {
        refuse(report, "fence device \"%.80s\" has both devices and sbd_device; remove one", id);
    }
    if (count > MU_LEASE_DISKS_MAX) {
        refuse(report,
               "fence device \"%.80s\" names %u disks, but at most %d are supported; "
               "three disks survive the loss of one",
               id, count, MU_LEASE_DISKS_MAX);
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (disks[i][0] != '/' || strlen(disks[i]) >= MU_GUARD_PATH_SIZE) {
            refuse(report,
                   "fence device \"%.80s\": disk \"%.80s\" is not an absolute path of "
                   "less than %d bytes; specify a path in /dev/disk/by-id",
                   id, disks[i], MU_GUARD_PATH_SIZE);
        }
        for (uint32_t k = 0; k < i; k++) {
            if (strcmp(disks[i], disks[k]) == 0) {
                refuse(report,
                       "fence device \"%.80s\" names disk \"%.80s\" twice, so one disk "
                       "would count as two; remove one entry",
                       id, disks[i]);
            }
        }
    }
}

static void
parameters_check(const struct mu_config_resource *device, struct mu_report *report)
{
    bool is_sbd = strcmp(device->type, "fence_sbd") == 0;

    for (uint32_t i = 0; i < device->params.count; i++) {
        const struct mu_config_block *block = &device->params.blocks[i];

        for (uint32_t k = 0; k < block->pairs_count; k++) {
            const struct mu_pair *pair = &block->pairs[k];
            const char *reason =
                pair->value ? mu_lease_agent_validate(pair->name, pair->value) : NULL;

            if (reason) {
                mu_report_warning(report, NULL, device->id,
                                  "fence device \"%.80s\": %.80s has no effect%s: %s", device->id,
                                  pair->name, is_sbd ? " unless the sbd daemon runs" : "", reason);
            }
        }
    }
}

void
mu_lease_check_device(const struct mu_config *config, uint32_t index, int64_t now_ms,
                      struct mu_report *report)
{
    const struct mu_params_context device = {.config = config, .resource = index, .now_ms = now_ms};
    const struct mu_config_resource *resource = &config->resources[index];
    uint32_t first = mu_lease_read_policy(report->arena, config, now_ms).disk_device;

    parameters_check(resource, report);
    if (mu_device_unfences(&device)) {
        mu_report_warning(report, NULL, resource->id,
                          "fence device \"%.80s\" has nothing to unfence, because it resets the "
                          "node; remove provides=unfencing",
                          resource->id);
    }
    if (mu_lease_classify_agent(resource->type) != MU_LEASE_AGENT_SBD) {
        return;
    }
    disks_check(&device, report);
    if (first != index && mu_device_is_enabled(config, index)) {
        refuse(report,
               "fence devices \"%.80s\" and \"%.80s\" both name SBD disks, but all nodes "
               "must use the same disks; list up to %d disks in one device, and delete or "
               "stop the other",
               config->resources[first].id, resource->id, MU_LEASE_DISKS_MAX);
    }
}

/* An invalid witness is reported as a value, not here. */
static void
witness_address_check(const char *witness, const char *node, const char *address,
                      struct mu_report *report)
{
    struct mu_witness_address one;
    struct mu_witness_address other;

    if (address && !mu_witness_parse(witness, &one) && !mu_witness_parse(address, &other) &&
        memcmp(one.ip, other.ip, sizeof(one.ip)) == 0) {
        refuse(report,
               "self-fencing-witness=%.80s is the cluster node \"%.80s\", so both "
               "would fail together; run the witness on another machine",
               witness, node);
    }
}

static void
witness_check(const struct mu_config *config, const char *witness, struct mu_report *report)
{
    for (uint32_t i = 0; i < config->nodes_count; i++) {
        witness_address_check(witness, config->nodes[i].name, config->nodes[i].name, report);
    }
}

void
mu_lease_check_witness(const struct mu_ringconf *conf, const char *witness,
                       struct mu_report *report)
{
    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        for (uint32_t k = 0; k < MU_RINGCONF_LINKS_COUNT_MAX; k++) {
            witness_address_check(witness, conf->nodes[i].name, conf->nodes[i].addresses[k],
                                  report);
        }
    }
}

static void
watchdog_timeout_check(const struct mu_lease_policy *policy, struct mu_report *report)
{
    /* The default outage depends on Corosync, and is at least one second. */
    int64_t outage_ms = policy->outage_ms > 0 ? policy->outage_ms : 1000;
    int64_t wait_ms = mu_guard_fencing_wait_ms(outage_ms);

    if (policy->least_ms > 0 && policy->least_ms < wait_ms) {
        mu_report_warning(report, NULL, NULL,
                          "stonith-watchdog-timeout (%.1f s) is shorter than the %.1f s that a "
                          "lease needs to expire with an outage of %lld s (%.1f s of lease and "
                          "%.1f s of margin), so fencing takes longer; raise it, or replace it "
                          "with self-fencing=true",
                          (double)policy->least_ms / 1000, (double)wait_ms / 1000,
                          (long long)(outage_ms / 1000),
                          (double)mu_guard_lease_ms(outage_ms) / 1000,
                          (double)(wait_ms - mu_guard_lease_ms(outage_ms)) / 1000);
    }
}

static void
topology_check(const struct mu_config *config, int64_t now_ms, struct mu_report *report)
{
    for (uint32_t i = 0; i < config->nodes_count; i++) {
        const struct mu_status_node node = {
            .name = config->nodes[i].name, .id = config->nodes[i].id, .config_node = i};
        const struct mu_params_context context = {
            .config = config, .resource = MU_CONFIG_NONE, .node = &node, .now_ms = now_ms};
        uint32_t device;

        if (config->nodes[i].kind == MU_NODE_MEMBER &&
            mu_lease_allows_target(report->arena, &context, node.name, &device) &&
            !mu_lease_covers_node(report->arena, &context)) {
            mu_report_warning(report, NULL, NULL,
                              "node \"%.80s\" does not fence itself, because no usable level of "
                              "its fencing topology names the lease; add a last level with the "
                              "device \"%.80s\"",
                              node.name,
                              device == MU_CONFIG_NONE ? MU_LEASE_DEVICE
                                                       : config->resources[device].id);
        }
    }
}

static void
third_voter_check(const struct mu_config *config, const struct mu_lease_policy *policy,
                  struct mu_report *report)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < config->nodes_count; i++) {
        count += config->nodes[i].kind == MU_NODE_MEMBER;
    }
    if (count == 2 && !policy->witness && policy->disk_device == MU_CONFIG_NONE) {
        mu_report_warning(report, NULL, NULL,
                          "self-fencing cannot arm two nodes without a third voter: the loss of "
                          "one node would reset the other; set self-fencing-witness, or add a "
                          "fence_sbd device with a shared disk");
    }
}

static bool
has_lease_fencing_level(const struct mu_config *config)
{
    for (uint32_t i = 0; i < config->levels_count; i++) {
        for (uint32_t k = 0; k < config->levels[i].devices_count; k++) {
            const char *name = config->levels[i].devices[k];

            if (mu_config_find_resource(config, name) == MU_CONFIG_NONE &&
                mu_lease_is_device_name(config, name)) {
                return true;
            }
        }
    }
    return false;
}

static void
disabled_settings_check(const struct mu_config *config, const struct mu_config_options *options,
                        const struct mu_lease_policy *policy, struct mu_report *report)
{
    const char *const idle[] = {
        policy->witness ? "self-fencing-witness" : NULL,
        policy->outage_ms > 0 ? "self-fencing-outage" : NULL,
        has_lease_fencing_level(config) ? "the fencing level with device \"" MU_LEASE_DEVICE "\""
                                        : NULL,
    };

    if (!options->fencing_enabled) {
        if (options->self_fencing || policy->least_ms != 0) {
            mu_report_warning(report, NULL, NULL,
                              "self-fencing has no effect while fencing is disabled: no node is "
                              "armed; set fencing-enabled=true");
        }
        return;
    }
    for (size_t i = 0; i < sizeof(idle) / sizeof(idle[0]); i++) {
        if (idle[i]) {
            mu_report_warning(report, NULL, NULL,
                              "%s has no effect while self-fencing is off; set self-fencing=true",
                              idle[i]);
        }
    }
}

/* Only a warning: "cluster init" stores self-fencing=false, and a device may be added later. */
static void
implicit_enabling_check(const struct mu_config *config, const struct mu_config_options *options,
                        int64_t now_ms, struct mu_report *report)
{
    const struct mu_rule_input input = {.now_ms = now_ms};
    const char *value = mu_config_lookup(&config->properties, "self-fencing", &input, NULL);

    if (options->self_fencing || !value || strcmp(value, "#default") == 0) {
        return;
    }
    if (options->fencing_watchdog_timeout_ms != 0) {
        mu_report_warning(report, NULL, NULL,
                          "self-fencing=false has no effect, because stonith-watchdog-timeout "
                          "keeps self-fencing on; set stonith-watchdog-timeout=0 to disarm the "
                          "nodes, or set self-fencing=true");
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (mu_lease_is_device(config, i) && mu_device_is_enabled(config, i)) {
            mu_report_warning(report, NULL, NULL,
                              "self-fencing=false has no effect, because fence device \"%.80s\" "
                              "(%s) keeps self-fencing on; stop or delete the device to disarm "
                              "the nodes, or set self-fencing=true",
                              config->resources[i].id, config->resources[i].type);
        }
    }
}

void
mu_lease_check_cluster(const struct mu_config *config, int64_t now_ms, struct mu_report *report)
{
    const struct mu_lease_policy policy = mu_lease_read_policy(report->arena, config, now_ms);
    struct mu_config_options options;

    mu_config_options_at(config, now_ms, &options, NULL);
    if (policy.witness) {
        witness_check(config, policy.witness, report);
    }
    if (!policy.is_on) {
        disabled_settings_check(config, &options, &policy, report);
        return;
    }
    implicit_enabling_check(config, &options, now_ms, report);
    watchdog_timeout_check(&policy, report);
    third_voter_check(config, &policy, report);
    topology_check(config, now_ms, report);
    if (strcmp(options.fencing_action, "off") == 0 && policy.disk_device == MU_CONFIG_NONE) {
        mu_report_warning(report, NULL, NULL,
                          "with fencing-action=off and no shared disk, a member whose lease "
                          "expires powers itself off, so a network outage can power off all "
                          "members, while a hung or remote node is only reset; set "
                          "fencing-action=reboot if nodes are to return by themselves");
    }
}
