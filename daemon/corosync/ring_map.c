/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/corosync/ring_map.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

static int
node_cmp(const void *a, const void *b)
{
    const struct mu_node_id_name *left = a;
    const struct mu_node_id_name *right = b;

    return (left->id > right->id) - (left->id < right->id);
}

static bool
is_address(const char *text)
{
    unsigned char address[sizeof(struct in6_addr)];

    return inet_pton(AF_INET, text, address) == 1 ||
           inet_pton(AF_INET6, text, address) == 1;
}

/* Returns a name on the heap: the configured one, else the address where it is
 * a host name, else one made of the id. All nodes must find the same. */
static char *
node_name(cmap_handle_t handle, unsigned position, uint32_t id)
{
    char key[CMAP_KEYNAME_MAXLEN + 1];
    char *name = NULL;

    mu_text_format(key, sizeof(key), "nodelist.node.%u.name", position);
    if (mu_ring_map_get_string(handle, key, &name) == CS_OK && name[0] != '\0' &&
        strlen(name) < MU_NAME_SIZE_MAX) {
        return name;
    }
    free(name);
    name = NULL;
    mu_text_format(key, sizeof(key), "nodelist.node.%u.ring0_addr", position);
    if (mu_ring_map_get_string(handle, key, &name) == CS_OK && name[0] != '\0' &&
        !is_address(name) && strlen(name) < MU_NAME_SIZE_MAX) {
        return name;
    }
    free(name);
    mu_text_format(key, sizeof(key), "node%u", id);
    return strdup(key);
}

static uint32_t
node_votes(cmap_handle_t handle, unsigned position)
{
    char key[CMAP_KEYNAME_MAXLEN + 1];
    uint32_t votes;

    mu_text_format(key, sizeof(key), "nodelist.node.%u.quorum_votes", position);
    return cmap_get_uint32(handle, key, &votes) == CS_OK ? votes : 1;
}

/* Takes over 'name'. */
static void
map_add(struct mu_ring_map *map, uint32_t id, char *name, uint32_t votes)
{
    for (uint32_t i = 0; i < map->nodes_count; i++) {
        if (map->nodes[i].id == id || strcmp(map->nodes[i].name, name) == 0) {
            free(name); /* Corosync refuses this itself. */
            return;
        }
    }
    map->nodes[map->nodes_count++] = (struct mu_node_id_name){id, votes, name};
}

static int
map_read_nodes(cmap_handle_t handle, struct mu_ring_map *map)
{
    cmap_iter_handle_t iter;
    char key[CMAP_KEYNAME_MAXLEN + 1];
    size_t size;
    cmap_value_types_t type;

    map->nodes = calloc(MU_MEMBERS_COUNT_MAX, sizeof(map->nodes[0]));
    if (!map->nodes) {
        return -ENOMEM;
    }
    if (cmap_iter_init(handle, "nodelist.node.", &iter) != CS_OK) {
        return -EIO;
    }
    while (cmap_iter_next(handle, iter, key, &size, &type) == CS_OK &&
           map->nodes_count < MU_MEMBERS_COUNT_MAX) {
        unsigned position;
        uint32_t id;
        char rest[16];
        char *name;

        if (sscanf(key, "nodelist.node.%u.%15s", &position, rest) != 2 ||
            strcmp(rest, "nodeid") != 0 ||
            cmap_get_uint32(handle, key, &id) != CS_OK) {
            continue;
        }
        name = node_name(handle, position, id);
        if (!name) {
            (void)cmap_iter_finalize(handle, iter);
            return -ENOMEM;
        }
        map_add(map, id, name, node_votes(handle, position));
    }
    (void)cmap_iter_finalize(handle, iter);
    qsort(map->nodes, map->nodes_count, sizeof(map->nodes[0]), node_cmp);
    return 0;
}

static void
text_read(cmap_handle_t handle, const char *key, const char *fallback,
          char value[MU_NAME_SIZE_MAX])
{
    char *text = NULL;
    bool is_set = mu_ring_map_get_string(handle, key, &text) == CS_OK;

    mu_text_format(value, MU_NAME_SIZE_MAX, "%s", is_set ? text : fallback);
    free(text);
}

static bool
allows_minority(cmap_handle_t handle)
{
    char algorithm[MU_NAME_SIZE_MAX];
    uint8_t is_on = 0;

    text_read(handle, "quorum.device.net.algorithm", "", algorithm);
    (void)cmap_get_uint8(handle, "quorum.last_man_standing", &is_on);
    return is_on || strcmp(algorithm, "lms") == 0;
}

static bool
is_two_node(cmap_handle_t handle)
{
    char device[MU_NAME_SIZE_MAX];
    uint8_t has_tie_breaker = 0; /* With it, Corosync disables two_node. */
    uint8_t is_on = 0;

    text_read(handle, "quorum.device.model", "", device);
    (void)cmap_get_uint8(handle, "quorum.two_node", &is_on);
    (void)cmap_get_uint8(handle, "quorum.auto_tie_breaker", &has_tie_breaker);
    return is_on && !has_tie_breaker && device[0] == '\0';
}

int
mu_ring_map_read(cmap_handle_t handle, struct mu_ring_map *ret_map)
{
    struct mu_ring_map map = {0};
    int error;

    error = map_read_nodes(handle, &map);
    if (error) {
        mu_ring_map_done(&map);
        return error;
    }
    text_read(handle, "totem.cluster_name", "", map.cluster_name);
    memcpy(map.identity.name, map.cluster_name, sizeof(map.identity.name));
    text_read(handle, "totem.cluster_uuid", "", map.identity.uuid);
    text_read(handle, "totem.keyfile", "/etc/corosync/authkey", map.identity.key_file);
    map.allows_minority = allows_minority(handle);
    map.is_two_node = is_two_node(handle);
    *ret_map = map;
    return 0;
}

bool
mu_ring_map_is_equal(const struct mu_ring_map *a, const struct mu_ring_map *b)
{
    if (a->nodes_count != b->nodes_count || a->allows_minority != b->allows_minority ||
        a->is_two_node != b->is_two_node || strcmp(a->cluster_name, b->cluster_name) != 0 ||
        strcmp(a->identity.uuid, b->identity.uuid) != 0) {
        return false;
    }
    for (uint32_t i = 0; i < a->nodes_count; i++) {
        if (a->nodes[i].id != b->nodes[i].id || a->nodes[i].votes != b->nodes[i].votes ||
            strcmp(a->nodes[i].name, b->nodes[i].name) != 0) {
            return false;
        }
    }
    return true;
}

const char *
mu_ring_map_find(const struct mu_ring_map *map, uint32_t id)
{
    for (uint32_t i = 0; i < map->nodes_count; i++) {
        if (map->nodes[i].id == id) {
            return map->nodes[i].name;
        }
    }
    return NULL;
}

void
mu_ring_map_done(struct mu_ring_map *map)
{
    for (uint32_t i = 0; i < map->nodes_count; i++) {
        union {
            const char *in;
            char *out;
        } name = {.in = map->nodes[i].name};

        free(name.out);
    }
    free(map->nodes);
    *map = (struct mu_ring_map){0};
}
