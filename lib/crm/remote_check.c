/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/remote_check.h"

#include <string.h>

#include "base/array.h"
#include "base/name_ranges.h"
#include "base/text.h"
#include "base/value.h"
#include "base/vec.h"
#include "model/config_bundle.h"
#include "model/device.h"
#include "model/lease.h"
#include "model/names.h"
#include "model/option.h"

enum { PORT_MAX = 65535, NAMES_LENGTH_MAX = 80, PROBES_MANY = 5000 };

typedef MU_VEC(const char *) name_vec;

static const char *
nvpair_value_find(const struct mu_config_blocks *blocks, const char *name)
{
    for (uint32_t i = 0; i < blocks->count; i++) {
        const char *value =
            mu_pair_find(blocks->blocks[i].pairs, blocks->blocks[i].pairs_count, name);

        if (value) {
            return value;
        }
    }
    return NULL;
}

bool
mu_remote_check_is_fatal_warning(const struct mu_config *config,
                                 const struct mu_diagnostic *warning)
{
    uint32_t index = mu_config_find_resource(config, warning->object);
    const struct mu_config_resource *one =
        index == MU_CONFIG_NONE ? NULL : &config->resources[index];
    const char *guest = one ? nvpair_value_find(&one->meta, "remote-node") : NULL;

    return one && (one->kind == MU_RESOURCE_BUNDLE ||
                   (mu_config_is_connection(one->provider, one->type) &&
                    one->remote_node == MU_CONFIG_NONE) ||
                   (guest && *guest && one->guest_node == MU_CONFIG_NONE));
}

static void
error_report(struct mu_report *report, const char *id, const char *text)
{
    (void)mu_report_error(report, MU_CODE_VALUE, NULL, "resource \"%.80s\": %s", id, text);
    report->items[report->count - 1].object = id;
}

static void
port_check(const char *id, const char *name, const char *value, struct mu_report *report)
{
    int64_t port;

    if (value && (mu_text_parse_int64(value, &port) < 0 || port < 1 || port > PORT_MAX)) {
        error_report(report, id,
                     mu_text_make(report->arena,
                                  "invalid value \"%.40s\" for %s: expected a TCP port, "
                                  "1 to %d",
                                  value, name, PORT_MAX));
    }
}

/* The cluster answers the loss of a connection by itself, and counts no failure for it. */
static void
recovery_options_check(const struct mu_config_resource *connection, struct mu_report *report)
{
    const char *requires = nvpair_value_find(&connection->meta, "requires");

    for (uint32_t i = 0; i < connection->ops_count; i++) {
        const struct mu_config_op *op = &connection->ops[i];
        const char *on_fail = nvpair_value_find(&op->meta, "on-fail");

        if (op->interval_ms > 0 && on_fail && strcmp(on_fail, "restart") != 0) {
            error_report(
                report, connection->id,
                mu_text_make(report->arena,
                             "on-fail=%.40s is not supported for the monitor of a connection: "
                             "a lost connection is restored, or its node is fenced; remove "
                             "on-fail, and put the node in maintenance to prevent fencing",
                             on_fail));
        }
    }
    if (mu_text_equal_or_null(requires, "fencing")) {
        mu_report_warning(report, NULL, connection->id,
                          "resource \"%.80s\": requires=fencing has no effect: a connection is "
                          "taken over without waiting for fencing; remove it",
                          connection->id);
    }
}

static void
connection_check(const struct mu_config_resource *connection, struct mu_report *report)
{
    const char *interval = nvpair_value_find(&connection->params, "reconnect_interval");
    int64_t interval_ms;

    port_check(connection->id, "port", nvpair_value_find(&connection->params, "port"), report);
    recovery_options_check(connection, report);
    if (interval && (mu_text_parse_duration(interval, &interval_ms) < 0 || interval_ms < 0)) {
        error_report(report, connection->id,
                     mu_text_make(report->arena,
                                  "invalid value \"%.40s\" for reconnect_interval: "
                                  "expected a duration such as 60s",
                                  interval));
    }
}

/* The configuration does not show which part of a group, clone or bundle runs the guest. */
static void
container_check(const struct mu_config *config, const struct mu_config_resource *connection,
                struct mu_report *report)
{
    if (connection->container != MU_CONFIG_NONE &&
        config->resources[connection->container].kind != MU_RESOURCE_PRIMITIVE) {
        mu_report_warning(report, NULL, connection->id,
                          "resource \"%.80s\": container \"%.80s\" is not a primitive, so a lost "
                          "guest stays unclean unless a fence device can fence it; specify the "
                          "primitive that runs the guest",
                          connection->id, config->resources[connection->container].id);
    }
}

/* A reader's warning covers every other reason for which a guest node is not made. */
static void
guest_check(const struct mu_config_resource *resource, struct mu_report *report)
{
    static const char options[] =
        "remote-node remote-addr remote-port remote-connect-timeout remote-allow-migrate";
    const char *guest = nvpair_value_find(&resource->meta, "remote-node");

    for (uint32_t i = 0; i < resource->meta.count; i++) {
        const struct mu_config_block *block = &resource->meta.blocks[i];

        for (uint32_t k = 0; k < block->pairs_count; k++) {
            const char *name = block->pairs[k].name;

            if (!mu_names_is_among(name, options)) {
                continue;
            }
            if (block->rule || resource->kind != MU_RESOURCE_PRIMITIVE) {
                error_report(report, resource->id,
                             mu_text_make(report->arena, "%s is not supported %s", name,
                                          block->rule
                                              ? "in a set with a rule; remove the rule"
                                              : "here; set it on the primitive that runs the "
                                                "guest"));
            } else if (!guest) {
                mu_report_warning(report, NULL, resource->id,
                                  "resource \"%.80s\": %s has no effect without remote-node; for a "
                                  "connection, use the parameters server and port",
                                  resource->id, name);
            }
        }
    }
    port_check(resource->id, "remote-port", nvpair_value_find(&resource->meta, "remote-port"),
               report);
}

/* A daemon serves one node, so one of two connections to it never comes up. */
static void
duplicate_addresses_check(const struct mu_config *config, struct mu_report *report)
{
    struct mu_index owners;

    mu_index_init(&owners, report->arena);
    for (uint32_t i = 0; i < config->nodes_count; i++) {
        const struct mu_config_node *node = &config->nodes[i];
        const struct mu_config_resource *connection;
        const char *host;
        const char *port;
        const char *address;

        if (node->connection == MU_CONFIG_NONE || node->remote_kind == MU_REMOTE_KIND_BUNDLE) {
            continue;
        }
        connection = &config->resources[node->connection];
        host = nvpair_value_find(&connection->params, "addr");
        host = host ? host : nvpair_value_find(&connection->params, "server");
        port = nvpair_value_find(&connection->params, "port");
        address = mu_text_make(report->arena, "%s port %s", host ? host : node->name,
                               port ? port : MU_BUNDLE_CONTROL_PORT);
        if (!mu_index_add(&owners, address, i)) {
            mu_report_warning(
                report, NULL,
                config->resources[connection->is_implied ? node->container : node->connection].id,
                "nodes \"%.80s\" and \"%.80s\" both have the address %.120s, so only one of them "
                "can be connected; correct the address",
                config->nodes[mu_index_find(&owners, address)].name, node->name, address);
        }
    }
}

/* Without remote nodes the option is harmless, and release 0.2 accepts it. */
static void
quorum_option_check(const struct mu_config *config, struct mu_report *report)
{
    const struct mu_option *option =
        mu_option_find(MU_SCOPE_CLUSTER, "fence-remote-without-quorum");
    bool has_remote = MU_ANY(node, config->nodes, config->nodes_count,
                             node->remote_kind == MU_REMOTE_KIND_REMOTE);

    for (uint32_t i = 0; has_remote && i < config->properties.count; i++) {
        const struct mu_config_block *block = &config->properties.blocks[i];
        const char *value = mu_pair_find(block->pairs, block->pairs_count, option->name);

        if (value && mu_option_effect(option, value) != MU_OPTION_IS_OBEYED) {
            (void)mu_report_error(report, MU_CODE_VALUE, NULL, "%s=%.40s is not supported: %s",
                                  option->name, value, option->help);
            report->items[report->count - 1].object = block->id;
        }
    }
}

void
mu_remote_check(const struct mu_config *config, struct mu_report *report)
{
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];

        if (resource->is_implied) {
            continue;
        }
        if (mu_config_is_connection(resource->provider, resource->type)) {
            connection_check(resource, report);
            container_check(config, resource, report);
        }
        if (resource->bundle) {
            port_check(resource->id, "control-port", resource->bundle->control_port, report);
        }
        guest_check(resource, report);
    }
    if (nvpair_value_find(&config->resource_defaults, "remote-node")) {
        mu_report_warning(report, NULL, NULL,
                          "remote-node has no effect in rsc_defaults; set it on the primitive "
                          "that runs the guest");
    }
    duplicate_addresses_check(config, report);
    quorum_option_check(config, report);
}

void
mu_remote_check_fencing(const struct mu_config *config, int64_t now_ms, struct mu_report *report)
{
    const struct mu_params_context context = {.config = config, .now_ms = now_ms};
    name_vec names = {0};

    if (!config->options.fencing_enabled ||
        mu_lease_read_policy(report->arena, config, now_ms).is_on) {
        return;
    }
    for (uint32_t i = 0; i < config->nodes_count; i++) {
        const struct mu_config_node *node = &config->nodes[i];

        if (node->remote_kind == MU_REMOTE_KIND_REMOTE && node->connection != MU_CONFIG_NONE &&
            mu_device_cover(report->arena, &context, node->name) == MU_DEVICE_MISSES) {
            *mu_vec_add(report->arena, &names) = node->name;
        }
    }
    if (names.count > 0) {
        mu_report_warning(
            report, NULL, NULL,
            "no fence device can fence the remote node%s %s: if such a node fails, its resources "
            "cannot be recovered elsewhere; check pcmk_host_list, or give the node a watchdog and "
            "set self-fencing=true",
            names.count == 1 ? "" : "s",
            mu_name_ranges_format(report->arena, names.items, names.count, NAMES_LENGTH_MAX));
    }
}

/* Returns, by top-level resource, whether a constraint limits where it is probed. */
static bool *
discovery_limits_find(const struct mu_config *config, struct mu_arena *arena)
{
    bool *is_limited = mu_arena_new(arena, bool, (size_t)config->resources_count + 1);

    for (uint32_t i = 0; i < config->locations_count; i++) {
        const struct mu_config_location *location = &config->locations[i];

        if (location->discovery == MU_DISCOVERY_ALWAYS) {
            continue;
        }
        if (location->resource != MU_CONFIG_NONE) {
            is_limited[mu_config_outermost(config, location->resource)] = true;
        }
        for (uint32_t k = 0; k < location->matches_count; k++) {
            is_limited[mu_config_outermost(config, location->matches[k].resource)] = true;
        }
        for (uint32_t k = 0; k < location->sets_count; k++) {
            for (uint32_t n = 0; n < location->sets[k].resources_count; n++) {
                is_limited[mu_config_outermost(config, location->sets[k].resources[n])] = true;
            }
        }
    }
    return is_limited;
}

const char *
mu_remote_check_probe_count(const struct mu_config *config, struct mu_arena *arena)
{
    const bool *is_limited = discovery_limits_find(config, arena);
    name_vec names = {0};
    size_t nodes = 0;

    for (uint32_t i = 0; i < config->nodes_count; i++) {
        const char *enabled =
            nvpair_value_find(&config->nodes[i].attributes, "resource-discovery-enabled");

        nodes +=
            config->nodes[i].remote_kind == MU_REMOTE_KIND_REMOTE && mu_value_bool(enabled, true);
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *one = &config->resources[i];
        uint32_t top = mu_config_outermost(config, i);

        /* A clone usually runs on the nodes where it is probed. */
        if (one->kind == MU_RESOURCE_PRIMITIVE && one->agent_class != MU_AGENT_FENCE &&
            one->remote_node == MU_CONFIG_NONE && !one->is_implied && !is_limited[top] &&
            (top == i || config->resources[top].kind == MU_RESOURCE_GROUP)) {
            *mu_vec_add(arena, &names) = one->id;
        }
    }
    if (names.count * nodes < PROBES_MANY) {
        return NULL;
    }
    return mu_text_make(arena,
                        "%zu resources are probed on each of %zu remote nodes, which takes %zu "
                        "agent calls after a cluster start: %s",
                        names.count, nodes, names.count * nodes,
                        mu_name_ranges_format(arena, names.items, names.count, NAMES_LENGTH_MAX));
}
