/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/corosync/ring_map.h"
#include "daemon/services/host_info.h"

#include <arpa/inet.h>
#include <corosync/cmap.h>
#include <corosync/votequorum.h>
#include <ifaddrs.h>
#include <jansson.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/text.h"
#include "daemon/corosync/nodelist.h"
#include "daemon/corosync/ring_files.h"
#include "daemon/corosync/ring_lock.h"
#include "ring/token_profile.h"
#include "sys/agent.h"
#include "daemon/services/host_facts.h"
#include "daemon/services/host_guard.h"
#include "sys/file_io.h"

enum { PATH_SIZE = 512, LINKS_COUNT_MAX = 8 };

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

/* Returns 0 if the link, whose keys start with 'length' characters of 'prefix', lacks 'name'. */
static uint32_t
link_statistic_get(cmap_handle_t handle, const char *prefix, size_t length, const char *name)
{
    char key[CMAP_KEYNAME_MAXLEN + 1];
    uint32_t value = 0;

    (void)snprintf(key, sizeof(key), "%.*s.%s", (int)length, prefix, name);
    return cmap_get_uint32(handle, key, &value) == CS_OK ? value : 0;
}

/* The round trip to the farthest node, without what machines do beside; 0: not
 * known. '*ret_error_us' is the part of it that slow first pings might have caused. */
static uint32_t
round_trip_find(uint32_t *ret_error_us)
{
    static const char end[] = ".latency_min";
    cmap_handle_t handle;
    cmap_iter_handle_t iter;
    char key[CMAP_KEYNAME_MAXLEN + 1];
    uint32_t longest_us = 0;
    uint32_t certain_us = 0;

    *ret_error_us = 0;
    if (MU_RING_LOCKED(cmap_initialize_map(&handle, CMAP_MAP_STATS)) != CS_OK) {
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
                took_us != UINT32_MAX) {
                longest_us = took_us > longest_us ? took_us : longest_us;
                length -= strlen(end);
                took_us = mu_token_profile_estimate_round_trip(
                    took_us, link_statistic_get(handle, key, length, "latency_max"),
                    link_statistic_get(handle, key, length, "latency_samples"));
                certain_us = took_us > certain_us ? took_us : certain_us;
            }
        }
        (void)cmap_iter_finalize(handle, iter);
    }
    (void)MU_RING_LOCKED(cmap_finalize(handle));
    *ret_error_us = longest_us > certain_us ? longest_us - certain_us : 0;
    return longest_us;
}

static void
round_trip_add(json_t *facts)
{
    uint32_t error_us;

    (void)json_object_set_new(facts, "round_trip_us", json_integer(round_trip_find(&error_us)));
    (void)json_object_set_new(facts, "round_trip_error_us", json_integer(error_us));
}

/* A number that the kernel tells of an interface; null when it does not. */
static json_t *
file_number(const char *interface, const char *name)
{
    char path[PATH_SIZE];
    char text[32] = "";
    long number = mu_text_format(path, sizeof(path), "/sys/class/net/%s/%s", interface, name) &&
                          mu_file_read(path, 0, text, sizeof(text) - 1) > 0
                      ? strtol(text, NULL, 10)
                      : -1;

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
        if (mu_ring_map_get_string(handle, key, &address) != CS_OK) {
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

    if (MU_RING_LOCKED(votequorum_initialize(&handle, NULL)) != CS_OK) {
        return json_null();
    }
    (void)mu_ring_map_get_string(map, "quorum.device.model", &model);
    (void)mu_ring_map_get_string(map, "quorum.device.net.algorithm", &algorithm);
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
    (void)MU_RING_LOCKED(votequorum_finalize(handle));
    free(algorithm);
    free(model);
    return quorum ? quorum : json_null();
}

static json_t *
files_build(cmap_handle_t handle)
{
    struct mu_ring_files files;
    struct mu_arena arena;
    json_t *report;

    mu_arena_init(&arena, 1 << 30);
    mu_ring_files_read(&arena, &files);
    report = mu_ring_files_report(&arena, &files, handle);
    mu_arena_done(&arena);
    return report;
}

/* Returns the shortest ping timeout of all links; 0: unknown. */
static uint32_t
ping_timeout_find(cmap_handle_t handle)
{
    uint32_t shortest_ms = 0;

    for (unsigned i = 0; i < LINKS_COUNT_MAX; i++) {
        char key[CMAP_KEYNAME_MAXLEN + 1];
        char *address = NULL;
        uint32_t ms = 0;

        /* The runtime keys of a removed link remain. */
        mu_text_format(key, sizeof(key), "nodelist.node.0.ring%u_addr", i);
        if (mu_ring_map_get_string(handle, key, &address) != CS_OK) {
            continue;
        }
        free(address);
        mu_text_format(key, sizeof(key), "runtime.config.totem.interface.%u.knet_ping_timeout", i);
        if (cmap_get_uint32(handle, key, &ms) == CS_OK && (shortest_ms == 0 || ms < shortest_ms)) {
            shortest_ms = ms;
        }
    }
    return shortest_ms;
}

/* What Corosync says; nothing when it does not answer. */
static void
ring_add(json_t *facts, uint32_t node_id)
{
    cmap_handle_t handle;
    uint32_t token_ms;
    uint32_t consensus_ms;
    char *failover;

    if (MU_RING_LOCKED(cmap_initialize(&handle)) != CS_OK) {
        return;
    }
    if (cmap_get_uint32(handle, "runtime.config.totem.token", &token_ms) ==
        CS_OK) {
        (void)json_object_set_new(facts, "token_ms",
                                  json_integer((json_int_t)token_ms));
    }
    if (cmap_get_uint32(handle, "runtime.config.totem.consensus", &consensus_ms) == CS_OK) {
        (void)json_object_set_new(facts, "consensus_ms", json_integer(consensus_ms));
    }
    failover = mu_nodelist_read_token_profile();
    if (failover) {
        (void)json_object_set_new(facts, "failover", json_string(failover));
    }
    free(failover);
    round_trip_add(facts);
    (void)json_object_set_new(facts, "ping_timeout_ms", json_integer(ping_timeout_find(handle)));
    (void)json_object_set_new(facts, "links", links_build(handle, node_id));
    (void)json_object_set_new(facts, "quorum", quorum_build(handle, node_id));
    (void)json_object_set_new(facts, "corosync", files_build(handle));
    (void)MU_RING_LOCKED(cmap_finalize(handle));
}

/* musterd's unit wants muster-guard, so only masking keeps that from starting. */
static json_t *
self_fencing_build(void)
{
    json_t *facts = mu_host_guard_collect_facts();
    char target[PATH_SIZE] = "";

    (void)!readlink("/etc/systemd/system/muster-guard.service", target, sizeof(target) - 1);
    (void)json_object_set_new(facts, "guard_at_boot",
                              json_boolean(strcmp(target, "/dev/null") != 0));
    (void)json_object_set_new(facts, "sbd_at_boot",
                              json_boolean(mu_host_facts_starts_at_boot("sbd.service")));
    return facts;
}

/* Only the initial network namespace shows the size of the neighbor tables. */
static void
limits_add(json_t *facts)
{
    static const char *const paths[] = {"/proc/sys/net/ipv4/neigh/default/gc_thresh3",
                                        "/proc/sys/net/ipv6/neigh/default/gc_thresh3"};
    struct rlimit files;
    long smallest = 0;

    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
        char text[32] = "";
        long size = mu_file_read(paths[i], 0, text, sizeof(text) - 1) > 0 ? strtol(text, NULL, 10) : 0;

        smallest = size > 0 && (smallest == 0 || size < smallest) ? size : smallest;
    }
    if (smallest > 0) {
        (void)json_object_set_new(facts, "neighbors_max", json_integer(smallest));
    }
    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < INT32_MAX) {
        (void)json_object_set_new(facts, "files_max", json_integer((json_int_t)files.rlim_cur));
    }
}

char *
mu_host_info_make(const struct mu_host_info_context *context)
{
    const struct mu_config *config = context->config;
    json_t *facts = mu_host_facts_make(
        &(struct mu_host_facts_context){.resources = config ? config->resources : NULL,
                                        .resources_count = config ? config->resources_count : 0,
                                        .exec = context->exec,
                                        .state_directory = context->state_folder,
                                        .wall_ms = context->wall_ms});
    char *text;

    if (!facts) {
        return NULL;
    }
    (void)json_object_set_new(facts, "alerts", alerts_build(context));
    (void)json_object_set_new(facts, "self_fencing", self_fencing_build());
    (void)json_object_set_new(facts, "pause_ms", json_integer(context->pause_ms));
    (void)json_object_set_new(facts, "watchdog_pause_ms", json_integer(context->watchdog_pause_ms));
    limits_add(facts);
    ring_add(facts, context->node_id);
    text = json_dumps(facts, JSON_COMPACT);
    json_decref(facts);
    return text;
}
