/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/corosync/ring_site.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/corosync/ring_map.h"
#include "sys/file_io.h"

enum { KEY_SIZE_MAX = 8192 }; /* Twice what Corosync accepts. */

static bool
address_convert(const corosync_cfg_node_address_t *from, struct mu_guard_address *to)
{
    struct sockaddr_in6 six;
    struct sockaddr_in four;

    memcpy(&six, from->address, sizeof(six));
    memcpy(&four, from->address, sizeof(four));
    *to = (struct mu_guard_address){.port = MU_GUARD_PORT};
    if (four.sin_family == AF_INET) {
        to->ip[10] = to->ip[11] = 0xff;
        memcpy(to->ip + 12, &four.sin_addr, sizeof(four.sin_addr));
    } else {
        memcpy(to->ip, &six.sin6_addr, sizeof(to->ip));
    }
    return four.sin_family == AF_INET || six.sin6_family == AF_INET6;
}

static bool
addresses_read(corosync_cfg_handle_t cfg, struct mu_site_node *node)
{
    corosync_cfg_node_address_t links[MU_GUARD_LINKS_MAX] = {0};
    int count = 0;
    cs_error_t error =
        corosync_cfg_get_node_addrs(cfg, node->id, MU_GUARD_LINKS_MAX, &count, links);

    for (int i = 0; error == CS_OK && i < count && i < MU_GUARD_LINKS_MAX; i++) {
        node->addresses_count +=
            address_convert(&links[i], &node->addresses[node->addresses_count]);
    }
    return error == CS_OK || error == CS_ERR_NOT_EXIST;
}

static void
address_parse(char *text, struct mu_guard_address *to)
{
    struct mu_guard_address four = {.ip = {[10] = 0xff, [11] = 0xff}, .port = MU_GUARD_PORT};
    struct mu_guard_address six = {.port = MU_GUARD_PORT};

    text[strcspn(text, "%")] = '\0'; /* knet appends a scope even to a global address. */
    if (inet_pton(AF_INET, text, four.ip + 12) == 1) {
        *to = four;
    } else if (inet_pton(AF_INET6, text, six.ip) == 1) {
        *to = six;
    }
}

/* Corosync reports every link with the address family of the first, which garbles the others
 * if IPv4 and IPv6 are mixed. A numeric address in the nodelist is therefore preferred, and for a
 * name the address that knet uses. */
static void
address_families_correct(cmap_handle_t cmap, corosync_cfg_handle_t cfg, unsigned position,
                         struct mu_site_node *node)
{
    struct corosync_cfg_node_status_v1 *status = calloc(1, sizeof(*status));
    struct mu_guard_address addresses[MU_GUARD_LINKS_MAX];
    uint32_t count = 0;

    mu_assert(status);
    if (node->addresses_count > 1) {
        (void)corosync_cfg_node_status_get(cfg, node->id, CFG_NODE_STATUS_V1, status);
    }
    memcpy(addresses, node->addresses, sizeof(addresses));
    for (unsigned link = 0; link < MU_GUARD_LINKS_MAX; link++) {
        char key[CMAP_KEYNAME_MAXLEN + 1];
        char *text = NULL;

        mu_text_format(key, sizeof(key), "nodelist.node.%u.ring%u_addr", position, link);
        if (mu_ring_map_get_string(cmap, key, &text) == CS_OK) {
            address_parse(status->link_status[link].dst_ipaddr, &addresses[count]);
            address_parse(text, &addresses[count++]);
            free(text);
        }
    }
    free(status);
    if (count == node->addresses_count) {
        memcpy(node->addresses, addresses, sizeof(addresses));
    }
}

/* Takes the configured votes, because votequorum knows only those of the nodes that it has seen. */
static void
nodelist_read(cmap_handle_t cmap, corosync_cfg_handle_t cfg, struct mu_site_node *nodes,
              uint32_t count)
{
    for (unsigned position = 0; position < MU_MEMBERS_COUNT_MAX; position++) {
        char key[CMAP_KEYNAME_MAXLEN + 1];
        uint32_t id;

        mu_text_format(key, sizeof(key), "nodelist.node.%u.nodeid", position);
        if (cmap_get_uint32(cmap, key, &id) != CS_OK) {
            return;
        }
        mu_text_format(key, sizeof(key), "nodelist.node.%u.quorum_votes", position);
        for (uint32_t i = 0; i < count; i++) {
            if (nodes[i].id == id) {
                (void)cmap_get_uint32(cmap, key, &nodes[i].votes);
                address_families_correct(cmap, cfg, position, &nodes[i]);
            }
        }
    }
}

static uint32_t
tie_breaker_read(cmap_handle_t cmap, const struct mu_ring_map *map)
{
    char *choice = NULL;
    uint32_t id = 0;

    /* Without a choice, and for "lowest", the default of the terms applies. */
    if (map->nodes_count == 0 ||
        mu_ring_map_get_string(cmap, "quorum.auto_tie_breaker_node", &choice) != CS_OK) {
        return 0;
    }
    if (strcmp(choice, "highest") == 0) {
        id = map->nodes[map->nodes_count - 1].id;
    }
    for (char *at = choice; id == 0 && *(at += strcspn(at, "0123456789"));) {
        uint32_t listed = (uint32_t)strtoul(at, &at, 10);

        id = mu_ring_map_find(map, listed) ? listed : 0;
    }
    free(choice);
    return id;
}

static const char *
key_derive_from_authkey(struct mu_arena *arena, const char *path, struct mu_digest *ret_key)
{
    unsigned char *key = mu_arena_new(arena, unsigned char, KEY_SIZE_MAX);
    ssize_t size = mu_file_read(path, O_NONBLOCK, key, KEY_SIZE_MAX);
    const char *cause = size < 0 ? strerror((int)-size) : "the file is empty";

    if (size > 0) {
        *ret_key = mu_guard_derive_key((struct mu_span){key, (size_t)size});
    }
    explicit_bzero(key, KEY_SIZE_MAX);
    return size > 0 ? NULL
                    : mu_text_make(arena,
                                   "cannot read Corosync's key \"%s\": %s; create one with "
                                   "corosync-keygen, copy it to all nodes, and run "
                                   "\"corosync-cfgtool -R\"",
                                   path, cause);
}

const struct mu_site *
mu_ring_site_read_config(struct mu_arena *arena, cmap_handle_t cmap, corosync_cfg_handle_t cfg,
                         const struct mu_ring_map *map)
{
    struct mu_site *site = mu_arena_new(arena, struct mu_site, 1);
    struct mu_site_node *nodes = mu_arena_new(arena, struct mu_site_node, map->nodes_count + 1);
    const char *identity = mu_text_make(arena, "%s\n%s", map->cluster_name, map->identity.uuid);
    uint32_t token_ms;
    uint32_t consensus_ms;
    uint8_t is_last_man_standing = 0;

    if (cmap_get_uint32(cmap, "runtime.config.totem.token", &token_ms) != CS_OK ||
        cmap_get_uint32(cmap, "runtime.config.totem.consensus", &consensus_ms) != CS_OK) {
        return NULL;
    }
    for (uint32_t i = 0; i < map->nodes_count; i++) {
        nodes[i] =
            (struct mu_site_node){.id = map->nodes[i].id, .votes = 1, .name = map->nodes[i].name};
        if (!addresses_read(cfg, &nodes[i])) {
            return NULL;
        }
    }
    nodelist_read(cmap, cfg, nodes, map->nodes_count);
    (void)cmap_get_uint8(cmap, "quorum.last_man_standing", &is_last_man_standing);
    *site = (struct mu_site){.nodes = nodes,
                             .nodes_count = map->nodes_count,
                             .tie_breaker_id = tie_breaker_read(cmap, map),
                             .token_ms = token_ms,
                             .detection_ms = (int64_t)token_ms + consensus_ms,
                             .is_last_man_standing = is_last_man_standing,
                             .cluster = mu_digest_of(identity, strlen(identity)).low};
    site->fault = key_derive_from_authkey(arena, map->identity.key_file, &site->key);
    return site;
}
