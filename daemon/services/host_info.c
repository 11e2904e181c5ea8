/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/services/host_info.h"

#include <arpa/inet.h>
#include <corosync/cmap.h>
#include <corosync/votequorum.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <jansson.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/text.h"
#include "base/vec.h"
#include "daemon/corosync/nodelist.h"
#include "sys/agent.h"
#include "sys/agent_lease.h"
#include "daemon/exec/agent_unit.h"
#include "daemon/services/host_guard.h"
#include "model/twin.h"

enum { ARENA_SIZE_MAX = 1 << 17, PATH_SIZE = 512, LINKS_COUNT_MAX = 8 };
enum { SERVICES_SIZE_MAX = 64 << 20 };

/* Names that no agent can have were refused with the configuration. */
static bool
agent_is_missing(struct mu_arena *arena,
                 const struct mu_host_info_context *context,
                 const struct mu_config_resource *primitive,
                 struct mu_errbuf *err)
{
    const struct mu_agent_name name = {primitive->agent_class,
                                       primitive->provider, primitive->type};
    char *path;
    int rc;

    if (primitive->agent_class == MU_AGENT_SYSTEMD) {
        mu_errbuf_set(err, "systemd unit \"%s.service\" not found",
                      primitive->type);
        return !strchr(primitive->type, '.') &&
               access("/run/systemd/system", F_OK) == 0 &&
               !mu_agent_unit_exists(primitive->type);
    }
    if (primitive->agent_class == MU_AGENT_FENCE && mu_agent_lease_is_builtin(primitive->type)) {
        return false;
    }
    rc = mu_agent_locate(arena, &context->exec->host, &name, &path, err);
    return rc < 0 && rc != -ENOTSUP && rc != -EINVAL;
}

/* Agents of the configuration that cannot be run here. */
static json_t *
agents_build(const struct mu_host_info_context *context)
{
    json_t *agents = json_array();
    struct mu_arena arena;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    for (uint32_t i = 0;
         context->config && i < context->config->resources_count; i++) {
        const struct mu_config_resource *primitive =
            &context->config->resources[i];
        struct mu_errbuf err;

        mu_arena_reset(&arena);
        if (primitive->kind == MU_RESOURCE_PRIMITIVE &&
            agent_is_missing(&arena, context, primitive, &err)) {
            (void)json_array_append_new(
                agents, json_pack("{s:s, s:s}", "resource", primitive->id,
                                  "problem", err.text));
        }
    }
    mu_arena_done(&arena);
    return agents;
}

/* Programs of alerts that cannot be run here. */
static json_t *
alerts_build(const struct mu_host_info_context *context)
{
    json_t *alerts = json_array();

    for (uint32_t i = 0; context->config && i < context->config->alerts_count;
         i++) {
        const struct mu_config_alert *alert = &context->config->alerts[i];
        struct mu_errbuf err;

        if (mu_agent_check_path(alert->path, &err) < 0) {
            (void)json_array_append_new(alerts,
                                        json_pack("{s:s, s:s}", "alert",
                                                  alert->id, "problem",
                                                  err.text));
        }
    }
    return alerts;
}

static json_t *
disks_build(const struct mu_host_info_context *context)
{
    const char *const folders[] = {context->state_folder,
                                   context->exec->run_folder, "/var/log"};
    json_t *disks = json_array();

    for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]); i++) {
        struct statvfs disk;

        if (statvfs(folders[i], &disk) < 0 || disk.f_blocks == 0) {
            continue;
        }
        (void)json_array_append_new(
            disks,
            json_pack("{s:s, s:I, s:I, s:I}", "folder", folders[i], "free_mib",
                      (json_int_t)(disk.f_bavail * disk.f_frsize >> 20),
                      "free_percent",
                      (json_int_t)(disk.f_bavail * 100 / disk.f_blocks),
                      "free_inodes_percent",
                      (json_int_t)(disk.f_files == 0
                                       ? 100
                                       : disk.f_favail * 100 / disk.f_files)));
    }
    return disks;
}

/* Addresses that anybody could want to reach. */
static json_t *
addresses_build(void)
{
    json_t *addresses = json_array();
    struct ifaddrs *all = NULL;

    if (getifaddrs(&all) < 0) {
        return addresses;
    }
    for (const struct ifaddrs *one = all; one; one = one->ifa_next) {
        char text[INET6_ADDRSTRLEN];
        const struct sockaddr_in *four = (const void *)one->ifa_addr;
        const struct sockaddr_in6 *six = (const void *)one->ifa_addr;

        if (!one->ifa_addr || (one->ifa_flags & IFF_LOOPBACK)) {
            continue;
        }
        if ((four->sin_family == AF_INET &&
             inet_ntop(AF_INET, &four->sin_addr, text, sizeof(text))) ||
            (four->sin_family == AF_INET6 &&
             !IN6_IS_ADDR_LINKLOCAL(&six->sin6_addr) &&
             inet_ntop(AF_INET6, &six->sin6_addr, text, sizeof(text)))) {
            (void)json_array_append_new(addresses, json_string(text));
        }
    }
    freeifaddrs(all);
    return addresses;
}

/* Whether a target in 'folder' has a link that starts the unit. */
static bool
unit_is_wanted(const char *folder, const char *unit)
{
    DIR *stream = opendir(folder);
    const struct dirent *entry;
    bool is_wanted = false;

    while (stream && !is_wanted && (entry = readdir(stream))) {
        const char *dot = strrchr(entry->d_name, '.');
        char path[PATH_SIZE];

        if (dot &&
            (strcmp(dot, ".wants") == 0 || strcmp(dot, ".requires") == 0) &&
            mu_text_format(path, sizeof(path), "%s/%s/%s", folder,
                           entry->d_name, unit)) {
            is_wanted = faccessat(AT_FDCWD, path, F_OK, AT_SYMLINK_NOFOLLOW) ==
                        0;
        }
    }
    if (stream) {
        (void)closedir(stream);
    }
    return is_wanted;
}

static bool
has_text(const json_t *array, const char *text)
{
    const json_t *one;
    size_t i;

    json_array_foreach(array, i, one)
    {
        if (strcmp(json_string_value(one), text) == 0) {
            return true;
        }
    }
    return false;
}

/* Adds 'unit' if it starts at boot. */
static void
unit_add(json_t *units, const char *unit)
{
    if (unit_is_wanted("/etc/systemd/system", unit) && !has_text(units, unit)) {
        (void)json_array_append_new(units, json_string(unit));
    }
}

/* Units that the cluster manages and systemd would start at boot as well. */
static json_t *
units_build(const struct mu_host_info_context *context)
{
    json_t *units = json_array();

    for (uint32_t i = 0;
         context->config && i < context->config->resources_count; i++) {
        const struct mu_config_resource *primitive =
            &context->config->resources[i];
        char unit[PATH_SIZE];

        if (primitive->kind != MU_RESOURCE_PRIMITIVE) {
            continue;
        }
        if ((primitive->agent_class == MU_AGENT_SYSTEMD ||
             primitive->agent_class == MU_AGENT_SERVICE) &&
            mu_agent_unit_name(primitive->type, unit, sizeof(unit)) == 0) {
            unit_add(units, unit);
        }
        for (const char *const *twin = mu_twin_units(primitive->type);
             primitive->agent_class == MU_AGENT_OCF && *twin; twin++) {
            unit_add(units, *twin);
        }
    }
    return units;
}

/* Returns the name of the service that 'primitive' runs, if it is installed. */
static const char *
service_name(struct mu_arena *arena, const struct mu_config_resource *primitive)
{
    static const char suffix[] = ".service";
    char unit[PATH_SIZE];
    char *dot;

    if (primitive->kind != MU_RESOURCE_PRIMITIVE ||
        (primitive->agent_class != MU_AGENT_SYSTEMD &&
         primitive->agent_class != MU_AGENT_SERVICE) ||
        mu_agent_unit_name(primitive->type, unit, sizeof(unit)) < 0) {
        return NULL;
    }
    dot = strrchr(unit, '.');
    if (strcmp(dot, suffix) != 0) {
        return NULL;
    }
    *dot = '\0';
    return mu_agent_unit_exists(unit)
               ? mu_text_make(arena, "%s%s", unit, suffix)
               : NULL;
}

/* What systemd reports of the services that the cluster manages. */
static json_t *
services_build(const struct mu_config *config)
{
    MU_VEC(struct mu_agent_unit_facts) units = {0};
    MU_VEC(const char *) ids = {0};
    json_t *rows = json_array();
    struct mu_arena arena;

    mu_arena_init(&arena, SERVICES_SIZE_MAX);
    for (uint32_t i = 0; config && i < config->resources_count; i++) {
        const char *name = service_name(&arena, &config->resources[i]);

        if (name) {
            *mu_vec_add(&arena, &units) =
                (struct mu_agent_unit_facts){.name = name};
            *mu_vec_add(&arena, &ids) = config->resources[i].id;
        }
    }
    mu_agent_unit_query(&arena, units.items, units.count);
    for (size_t i = 0; i < units.count; i++) {
        const struct mu_agent_unit_facts *unit = &units.items[i];
        /* Above 2^53 a number does not survive every JSON reader. */
        json_int_t stop_ms = unit->stop_ms == INT64_MAX ? -1 : unit->stop_ms;

        (void)json_array_append_new(
            rows, json_pack("{s:s, s:o*, s:s*}", "resource", ids.items[i],
                            "stop_ms",
                            unit->has_answered ? json_integer(stop_ms) : NULL,
                            "missing_program", unit->missing_program));
    }
    mu_arena_done(&arena);
    return rows;
}

/* The round trip to the farthest node, without what machines do beside; 0: not
 * known. */
static uint32_t
round_trip_find(void)
{
    static const char end[] = ".latency_min";
    cmap_handle_t handle;
    cmap_iter_handle_t iter;
    char key[CMAP_KEYNAME_MAXLEN + 1];
    uint32_t longest_us = 0;

    if (cmap_initialize_map(&handle, CMAP_MAP_STATS) != CS_OK) {
        return 0;
    }
    if (cmap_iter_init(handle, "stats.knet.node", &iter) == CS_OK) {
        while (cmap_iter_next(handle, iter, key, NULL, NULL) == CS_OK) {
            size_t length = strlen(key);
            uint32_t took_us = 0;

            /* Nothing was measured yet: the highest number. */
            if (length > strlen(end) &&
                strcmp(key + length - strlen(end), end) == 0 &&
                cmap_get_uint32(handle, key, &took_us) == CS_OK &&
                took_us != UINT32_MAX && took_us > longest_us) {
                longest_us = took_us;
            }
        }
        (void)cmap_iter_finalize(handle, iter);
    }
    (void)cmap_finalize(handle);
    return longest_us;
}

/* A number that the kernel tells of an interface; null when it does not. */
static json_t *
file_number(const char *interface, const char *name)
{
    char path[PATH_SIZE];
    long number = -1;
    FILE *file;

    if (!mu_text_format(path, sizeof(path), "/sys/class/net/%s/%s", interface,
                        name)) {
        return json_null();
    }
    file = fopen(path, "re");
    if (!file) {
        return json_null();
    }
    if (fscanf(file, "%ld", &number) != 1) {
        number = -1;
    }
    (void)fclose(file);
    return number < 0 ? json_null() : json_integer((json_int_t)number);
}

/* The interface that has the address, as the kernel sees it. An address that is
 * a host name stays without: asking for it could take long. */
static json_t *
link_build(unsigned number, const char *address)
{
    json_t *link = json_pack("{s:i, s:s}", "link", (int)number, "address",
                             address);
    struct ifaddrs *all = NULL;

    if (getifaddrs(&all) < 0) {
        return link;
    }
    for (const struct ifaddrs *one = all; one; one = one->ifa_next) {
        char text[INET6_ADDRSTRLEN] = "";
        const struct sockaddr_in *four = (const void *)one->ifa_addr;
        const struct sockaddr_in6 *six = (const void *)one->ifa_addr;

        if (one->ifa_addr && four->sin_family == AF_INET) {
            (void)inet_ntop(AF_INET, &four->sin_addr, text, sizeof(text));
        } else if (one->ifa_addr && four->sin_family == AF_INET6) {
            (void)inet_ntop(AF_INET6, &six->sin6_addr, text, sizeof(text));
        }
        if (strcmp(text, address) == 0) {
            (void)json_object_set_new(link, "interface",
                                      json_string(one->ifa_name));
            (void)json_object_set_new(
                link, "is_up", json_boolean(one->ifa_flags & IFF_RUNNING));
            (void)json_object_set_new(link, "mtu",
                                      file_number(one->ifa_name, "mtu"));
            break;
        }
    }
    freeifaddrs(all);
    return link;
}

static json_t *
links_build(cmap_handle_t handle, uint32_t node_id)
{
    json_t *links = json_array();
    uint32_t id = 0;
    unsigned position = 0;
    char key[CMAP_KEYNAME_MAXLEN + 1];

    while (position < MU_MEMBERS_COUNT_MAX) {
        mu_text_format(key, sizeof(key), "nodelist.node.%u.nodeid", position);
        if (cmap_get_uint32(handle, key, &id) != CS_OK || id == node_id) {
            break;
        }
        position++;
    }
    for (unsigned i = 0; id == node_id && i < LINKS_COUNT_MAX; i++) {
        char *address = NULL;

        mu_text_format(key, sizeof(key), "nodelist.node.%u.ring%u_addr",
                       position, i);
        if (cmap_get_string(handle, key, &address) != CS_OK) {
            continue;
        }
        (void)json_array_append_new(links, link_build(i, address));
        free(address);
    }
    return links;
}

/* How Corosync decides quorum; null if it does not respond. */
static json_t *
quorum_build(cmap_handle_t map, uint32_t node_id)
{
    struct votequorum_info info;
    votequorum_handle_t handle;
    json_t *quorum = NULL;
    char *algorithm = NULL;
    char *model = NULL;

    if (votequorum_initialize(&handle, NULL) != CS_OK) {
        return json_null();
    }
    (void)cmap_get_string(map, "quorum.device.model", &model);
    (void)cmap_get_string(map, "quorum.device.net.algorithm", &algorithm);
    if (votequorum_getinfo(handle, node_id, &info) == CS_OK) {
        const char *device = algorithm ? algorithm : "ffsplit"; /* Default. */

        quorum = json_pack(
            "{s:b, s:s?, s:b}", "two_node",
            (info.flags & VOTEQUORUM_INFO_TWONODE) != 0, "device",
            model ? device : NULL, "device_vote",
            (info.flags & VOTEQUORUM_INFO_QDEVICE_ALIVE) &&
                (info.flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) &&
                info.qdevice_votes > 0);
    }
    (void)votequorum_finalize(handle);
    free(algorithm);
    free(model);
    return quorum ? quorum : json_null();
}

/* What Corosync says; nothing when it does not answer. */
static void
ring_add(json_t *facts, uint32_t node_id)
{
    cmap_handle_t handle;
    uint32_t token_ms;
    char *failover;

    if (cmap_initialize(&handle) != CS_OK) {
        return;
    }
    if (cmap_get_uint32(handle, "runtime.config.totem.token", &token_ms) ==
        CS_OK) {
        (void)json_object_set_new(facts, "token_ms",
                                  json_integer((json_int_t)token_ms));
    }
    failover = mu_nodelist_failover();
    if (failover) {
        (void)json_object_set_new(facts, "failover", json_string(failover));
    }
    free(failover);
    (void)json_object_set_new(facts, "round_trip_us",
                              json_integer((json_int_t)round_trip_find()));
    (void)json_object_set_new(facts, "links", links_build(handle, node_id));
    (void)json_object_set_new(facts, "quorum", quorum_build(handle, node_id));
    (void)cmap_finalize(handle);
}

/* musterd's unit wants muster-guard, so only masking keeps that from starting. */
static json_t *
self_fencing_build(void)
{
    json_t *facts = mu_host_guard_build();
    char target[PATH_SIZE] = "";

    (void)!readlink("/etc/systemd/system/muster-guard.service", target, sizeof(target) - 1);
    (void)json_object_set_new(facts, "guard_at_boot",
                              json_boolean(strcmp(target, "/dev/null") != 0));
    (void)json_object_set_new(facts, "sbd_at_boot",
                              json_boolean(unit_is_wanted("/etc/systemd/system", "sbd.service")));
    return facts;
}

char *
mu_host_info_make(const struct mu_host_info_context *context)
{
    struct timex clock = {0};
    struct utsname system;
    json_t *facts = json_pack(
        "{s:s, s:I, s:b, s:o, s:o, s:o, s:o, s:o}", "version", PACKAGE_VERSION,
        "wall_ms", (json_int_t)context->wall_ms, "clock_synchronized",
        adjtimex(&clock) >= 0 && (clock.status & STA_UNSYNC) == 0, "agents",
        agents_build(context), "alerts", alerts_build(context), "disks",
        disks_build(context), "addresses", addresses_build(), "units", units_build(context));
    char *text;

    if (!facts) {
        return NULL;
    }
    if (uname(&system) == 0) {
        (void)json_object_set_new(facts, "hostname",
                                  json_string(system.nodename));
        (void)json_object_set_new(facts, "kernel",
                                  json_string(system.release));
    }
    (void)json_object_set_new(facts, "services",
                              services_build(context->config));
    (void)json_object_set_new(facts, "self_fencing", self_fencing_build());
    ring_add(facts, context->node_id);
    text = json_dumps(facts, JSON_COMPACT);
    json_decref(facts);
    return text;
}
