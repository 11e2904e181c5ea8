/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/bundle_check.h"

#include <string.h>

#include "base/text.h"
#include "model/config_bundle.h"

enum { PORT_MAX = 65535, OCTET_MAX = 255, OCTETS_COUNT = 4, PREFIX_MAX = 32 };

static const char DIGITS[] = "0123456789";

struct check {
    const struct mu_config *config;
    struct mu_report *report;
    struct mu_index ports; /* The ports that replicas take on their hosts, to the bundle. */
    uint32_t index;        /* Of the bundle. */
    const char *id;
    const struct mu_config_bundle *bundle;
};

static void
error_report(const struct check *check, const char *text)
{
    struct mu_report *report = check->report;

    (void)mu_report_error(report, MU_CODE_VALUE, NULL, "bundle \"%.80s\": %s", check->id, text);
    report->items[report->count - 1].object = check->id;
}

static void
invalid_value_report(const struct check *check, const char *name, const char *value,
                     const char *expected)
{
    error_report(check,
                 mu_text_make(check->report->arena, "invalid value \"%.80s\" for %s: expected %s",
                              value, name, expected));
}

/* Takes a number of at most 'most' from the front of '*text'. Returns it, or -1. */
static int32_t
number_parse(const char **text, int32_t most)
{
    int32_t number = 0;
    size_t length = strspn(*text, DIGITS);

    for (size_t i = 0; i < length && number <= most; i++) {
        number = number * 10 + ((*text)[i] - '0');
    }
    *text += length;
    return length > 0 && number <= most ? number : -1;
}

static bool
is_ipv4(const char *text)
{
    for (int i = 1; i <= OCTETS_COUNT; i++) {
        if (number_parse(&text, OCTET_MAX) < 0 || *text++ != (i < OCTETS_COUNT ? '.' : '\0')) {
            return false;
        }
    }
    return true;
}

/* The runtimes accept a protocol behind a port. */
static bool
is_port(const char *text, bool may_be_range)
{
    int32_t first = number_parse(&text, PORT_MAX);

    if (first > 0 && may_be_range && *text == '-') {
        text++;
        first = number_parse(&text, PORT_MAX) >= first ? first : -1;
    }
    return first > 0 && (!*text || strcmp(text, "/tcp") == 0 || strcmp(text, "/udp") == 0);
}

static void
addresses_check(const struct check *check)
{
    const struct mu_config_bundle *bundle = check->bundle;
    const char *address = bundle->ip_range_start;
    const char *mask = bundle->host_netmask;

    /* A bundle without replicas has a warning of the reader already. */
    if (address && bundle->replicas > 0 && !is_ipv4(address)) {
        invalid_value_report(check, "ip-range-start", address, "an IPv4 address");
    }
    if (mask && !is_ipv4(mask) && (number_parse(&mask, PREFIX_MAX) < 1 || *mask)) {
        invalid_value_report(check, "host-netmask", bundle->host_netmask,
                             "a prefix length such as 24");
    }
    if (!address && (bundle->host_netmask || bundle->host_interface)) {
        mu_report_warning(check->report, NULL, check->id,
                          "bundle \"%.80s\": %s has no effect without ip-range-start; remove it",
                          check->id, bundle->host_netmask ? "host-netmask" : "host-interface");
    }
}

/* Constraints may keep the two bundles apart, so this is only a warning. */
static void
port_conflict_check(struct check *check, const char *port)
{
    const char *other;

    if (!port || check->bundle->ip_range_start || mu_index_add(&check->ports, port, check->index)) {
        return;
    }
    other = check->config->resources[mu_index_find(&check->ports, port)].id;
    for (int i = 0; other != check->id && i < 2; i++) {
        mu_report_warning(check->report, NULL, i == 0 ? check->id : other,
                          "bundle \"%.80s\": port %.20s is also used by bundle \"%.80s\", so their "
                          "replicas cannot share a host; choose another port",
                          i == 0 ? check->id : other, port, i == 0 ? other : check->id);
    }
}

static void
ports_check(struct check *check)
{
    const struct mu_config_bundle *bundle = check->bundle;

    for (uint32_t i = 0; i < bundle->ports_count; i++) {
        const struct mu_config_port *one = &bundle->ports[i];

        if (one->port && !is_port(one->port, false)) {
            invalid_value_report(check, "port", one->port,
                                 "a number from 1 to 65535; for the port in the container, set "
                                 "internal-port");
        }
        if (one->range && !is_port(one->range, true)) {
            invalid_value_report(check, "range", one->range, "ports such as 8000-8010");
        }
        if (one->internal_port && one->range) {
            error_report(check,
                         "internal-port is not supported with range; map each port by itself");
        } else if (one->internal_port && !is_port(one->internal_port, false)) {
            invalid_value_report(check, "internal-port", one->internal_port,
                                 "a number from 1 to 65535");
        }
        port_conflict_check(check, one->port ? one->port : one->range);
    }
    if (mu_config_bundle_primitive(check->config, check->index) != MU_CONFIG_NONE) {
        port_conflict_check(check, bundle->control_port);
    }
    if (bundle->ports_count > 0 && !bundle->ip_range_start && bundle->replicas_per_host > 1) {
        error_report(check,
                     "the replicas on a host would share the mapped ports; set ip-range-start, "
                     "or remove replicas-per-host");
    }
}

/* The agents split their options at spaces and commas, and the runtimes a mount at colons. */
static void
directory_check(const struct check *check, const char *name, const char *path, bool may_be_volume)
{
    if (path && ((*path != '/' && (!may_be_volume || strchr(path, '/'))) ||
                 path[strcspn(path, " \t\n:,")])) {
        invalid_value_report(check, name, path,
                             "an absolute path without spaces, colons and commas");
    }
}

static void
storages_check(const struct check *check)
{
    for (uint32_t i = 0; i < check->bundle->storages_count; i++) {
        const struct mu_config_storage *one = &check->bundle->storages[i];

        /* To the runtimes, a source without any slash is the name of a volume. */
        directory_check(check, one->is_source_root ? "source-dir-root" : "source-dir", one->source,
                        !one->is_source_root);
        directory_check(check, "target-dir", one->target, false);
        if (!one->target) {
            error_report(check,
                         "a storage-mapping has no target-dir; set the path in the container");
        }
    }
}

static void
inner_primitive_check(const struct check *check)
{
    const struct mu_config_bundle *bundle = check->bundle;
    uint32_t index = mu_config_bundle_primitive(check->config, check->index);
    const struct mu_config_resource *inner =
        index == MU_CONFIG_NONE ? NULL : &check->config->resources[index];

    if (!inner && bundle->promoted_max > 0) {
        error_report(check,
                     "promoted-max requires a primitive, because containers are not promoted; add "
                     "a primitive, or set replicas instead");
    } else if (bundle->replicas > 0 && bundle->promoted_max > bundle->replicas) {
        mu_report_warning(check->report, NULL, check->id,
                          "bundle \"%.80s\": promoted-max=%d is more than replicas=%d; lower it",
                          check->id, (int)bundle->promoted_max, (int)bundle->replicas);
    }
    if (inner && (inner->agent_class == MU_AGENT_FENCE ||
                  mu_config_is_connection(inner->provider, inner->type))) {
        error_report(
            check,
            mu_text_make(check->report->arena,
                         "resource \"%.80s\" is a %s, which runs only on cluster nodes; "
                         "remove it from the bundle",
                         inner->id,
                         inner->agent_class == MU_AGENT_FENCE ? "fence device" : "connection"));
    }
}

/* Returns whether 'id' has the form of the id of a part of the bundle. */
static bool
is_implicit_resource_id(const struct check *check, const char *id)
{
    const char *runtime = check->bundle->runtime ? check->bundle->runtime : "";
    size_t length = strlen(check->id);

    if (strncmp(id, check->id, length) != 0 || id[length] != '-') {
        return false;
    }
    id += length + 1;
    if (strncmp(id, "ip-", strlen("ip-")) == 0) {
        return is_ipv4(id + strlen("ip-"));
    }
    if (strncmp(id, runtime, strlen(runtime)) == 0 && id[strlen(runtime)] == '-') {
        id += strlen(runtime) + 1;
    }
    return strcmp(id, check->bundle->promoted_max > 0 ? "master" : "clone") == 0 ||
           (*id && !id[strspn(id, DIGITS)]);
}

/* The reader has taken all replicas from a bundle whose ids are in use. Its warning is about the
 * bundle, and so is not shown when the other resource is added. */
static void
id_collisions_check(const struct check *check)
{
    struct mu_report *report = check->report;

    for (uint32_t i = 0; check->bundle->replicas == 0 && i < check->config->resources_count; i++) {
        const char *id = check->config->resources[i].id;

        if (is_implicit_resource_id(check, id)) {
            (void)mu_report_error(report, MU_CODE_VALUE, NULL,
                                  "resource \"%.80s\": bundle \"%.80s\" uses such ids for its "
                                  "parts; choose another id",
                                  id, check->id);
            report->items[report->count - 1].object = id;
        }
    }
}

void
mu_bundle_check(const struct mu_config *config, struct mu_report *report)
{
    struct check check = {.config = config, .report = report};

    mu_index_init(&check.ports, report->arena);
    for (check.index = 0; check.index < config->resources_count; check.index++) {
        check.id = config->resources[check.index].id;
        check.bundle = config->resources[check.index].bundle;
        if (check.bundle) {
            addresses_check(&check);
            ports_check(&check);
            storages_check(&check);
            inner_primitive_check(&check);
            id_collisions_check(&check);
        }
    }
}
