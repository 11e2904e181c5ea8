/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/corosync/sensor.h"

#include <corosync/cmap.h>
#include <corosync/votequorum.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/corosync/ring_links.h"
#include "daemon/corosync/ring_lock.h"
#include "daemon/corosync/ring_map.h"
#include "sys/thread.h"

enum {
    INTERVAL_MS = 1000,
    SHM_BYTES_MIN = 4 << 20, /* The buffers of one connection to Corosync. */
    LINKS_COUNT_MAX = 8,
};

/* The thread releases it after mu_sensor_free(). */
struct mu_sensor {
    struct mu_loop *loop;
    mu_sensor_function *function;
    void *user;
    int wake_fd;          /* From the loop to the thread. */
    int ready_fd;         /* From the thread to the loop. */
    pthread_mutex_t lock; /* Protects the next two fields. */
    json_t *reading;      /* Not yet taken by the loop, or null. */
    bool is_stopped;
};

struct connection {
    cmap_handle_t map;
    votequorum_handle_t quorum;
    struct mu_ring_links links;
    json_t *nodelist; /* The name, ID and addresses of each node; null: to be read. */
    json_t *state_directory;
    int links_count;
    uint32_t local_id;
    bool is_open;
};

/* ---- In the thread ------------------------------------------------------- */

static json_t *
cmap_string_read(cmap_handle_t map, const char *key, const char *otherwise)
{
    char *text = NULL;
    json_t *value =
        json_string(mu_ring_map_get_string(map, key, &text) == CS_OK ? text : otherwise);

    free(text);
    return value;
}

/* The device counts as configured even if corosync-qdevice has never run. */
static json_t *
quorum_device_read(cmap_handle_t map, const struct votequorum_info *own)
{
    json_t *model = cmap_string_read(map, "quorum.device.model", NULL);
    uint32_t votes = own->qdevice_votes;

    if (!model) {
        return NULL;
    }
    if (votes == 0) {
        (void)cmap_get_uint32(map, "quorum.device.votes", &votes);
    }
    return json_pack("{s:o, s:o?, s:o?, s:I}", "model", model, "host",
                     cmap_string_read(map, "quorum.device.net.host", NULL), "algorithm",
                     cmap_string_read(map, "quorum.device.net.algorithm", "ffsplit"), "votes",
                     (json_int_t)votes);
}

/* Returns the addresses of the node at 'position' of the nodelist, one for each link. */
static json_t *
addresses_read(cmap_handle_t map, unsigned position)
{
    json_t *addresses = json_array();

    for (unsigned i = 0; i < LINKS_COUNT_MAX; i++) {
        char key[CMAP_KEYNAME_MAXLEN + 1];
        json_t *address;

        (void)mu_text_format(key, sizeof(key), "nodelist.node.%u.ring%u_addr", position, i);
        address = cmap_string_read(map, key, NULL);
        if (address) {
            (void)json_array_append_new(addresses, address);
        }
    }
    return addresses;
}

/* 'nodes' has the order of 'ring', which is not that of the nodelist. */
static void
addresses_add(cmap_handle_t map, const struct mu_ring_map *ring, json_t *nodes)
{
    for (unsigned position = 0; position < ring->nodes_count; position++) {
        char key[CMAP_KEYNAME_MAXLEN + 1];
        uint32_t id;

        (void)mu_text_format(key, sizeof(key), "nodelist.node.%u.nodeid", position);
        if (cmap_get_uint32(map, key, &id) != CS_OK) {
            continue;
        }
        for (uint32_t i = 0; i < ring->nodes_count; i++) {
            if (ring->nodes[i].id == id) {
                (void)json_object_set_new(json_array_get(nodes, i), "addresses",
                                          addresses_read(map, position));
            }
        }
    }
}

/* All nodes have the same links. */
static int
links_count(cmap_handle_t map)
{
    int count = 0;

    for (unsigned i = 0; i < LINKS_COUNT_MAX; i++) {
        char key[CMAP_KEYNAME_MAXLEN + 1];

        (void)mu_text_format(key, sizeof(key), "nodelist.node.0.ring%u_addr", i);
        count += cmap_get(map, key, NULL, NULL, NULL) == CS_OK;
    }
    return count;
}

static void
nodelist_drop(struct connection *connection)
{
    json_decref(connection->nodelist);
    connection->nodelist = NULL;
}

static void
/* Corosync defines the parameters. NOLINTNEXTLINE(readability-function-size) */
on_nodelist_change(cmap_handle_t map, cmap_track_handle_t track, int32_t event, const char *key,
                   struct cmap_notify_value value, struct cmap_notify_value former, void *user)
{
    (void)map, (void)track, (void)event, (void)key, (void)value, (void)former;
    nodelist_drop(user);
}

/* Each key costs Corosync a request, which would also compete with a failover. */
static bool
nodelist_update(struct connection *connection)
{
    struct mu_ring_map map = {0};

    if (cmap_dispatch(connection->map, CS_DISPATCH_ALL) != CS_OK) {
        return false;
    }
    if (connection->nodelist || mu_ring_map_read(connection->map, &map) < 0) {
        return connection->nodelist != NULL;
    }
    connection->nodelist = json_array();
    for (uint32_t i = 0; i < map.nodes_count; i++) {
        (void)json_array_append_new(
            connection->nodelist,
            json_pack("{s:s, s:I}", "name", map.nodes[i].name, "id", (json_int_t)map.nodes[i].id));
    }
    addresses_add(connection->map, &map, connection->nodelist);
    connection->links_count = links_count(connection->map);
    json_decref(connection->state_directory);
    connection->state_directory =
        cmap_string_read(connection->map, "system.state_dir", "/var/lib/corosync");
    mu_ring_map_done(&map);
    return true;
}

static json_t *
nodes_read(struct connection *connection)
{
    json_t *nodes = nodelist_update(connection) ? json_deep_copy(connection->nodelist) : NULL;

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        json_t *node = json_array_get(nodes, i);
        const uint32_t id = (uint32_t)json_integer_value(json_object_get(node, "id"));
        struct votequorum_info info = {0};
        bool is_member = votequorum_getinfo(connection->quorum, id, &info) == CS_OK &&
                         info.node_state == VOTEQUORUM_NODESTATE_MEMBER;

        (void)json_object_set_new(node, "votes", json_integer(is_member ? info.node_votes : 0));
        (void)json_object_set_new(node, "member", json_boolean(is_member));
        (void)json_object_set_new(
            node, "device_vote",
            json_boolean(is_member && (info.flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE)));
    }
    return nodes;
}

static void
connection_close(struct connection *connection)
{
    if (connection->is_open) {
        nodelist_drop(connection);
        mu_ring_links_close(&connection->links);
        (void)MU_RING_LOCKED(votequorum_finalize(connection->quorum));
        (void)MU_RING_LOCKED(cmap_finalize(connection->map));
        connection->is_open = false;
    }
}

static bool
connection_open(struct connection *connection)
{
    if (!connection->is_open && MU_RING_LOCKED(cmap_initialize(&connection->map)) == CS_OK) {
        cmap_track_handle_t track;

        connection->is_open =
            MU_RING_LOCKED(cmap_track_add(connection->map, "nodelist.",
                                          CMAP_TRACK_ADD | CMAP_TRACK_DELETE | CMAP_TRACK_MODIFY |
                                              CMAP_TRACK_PREFIX,
                                          on_nodelist_change, connection, &track)) == CS_OK &&
            MU_RING_LOCKED(votequorum_initialize(&connection->quorum, NULL)) == CS_OK;
        if (!connection->is_open) {
            (void)MU_RING_LOCKED(cmap_finalize(connection->map));
        }
    }
    return connection->is_open;
}

static json_t *
votes_read(struct connection *connection)
{
    struct votequorum_info own;
    cs_error_t error;
    json_t *nodes;

    if (!connection_open(connection)) {
        return NULL;
    }
    /* For getinfo, node 0 is the local node. */
    error = votequorum_getinfo(connection->quorum, 0, &own);
    /* The membership is changing, so other threads connect now. libqb allocates handles without a
     * lock, and a connection that is opened at the same moment can be invalid. */
    if (error == CS_ERR_TRY_AGAIN) {
        return NULL;
    }
    nodes = error == CS_OK ? nodes_read(connection) : NULL;
    if (!nodes) {
        connection_close(connection);
        return NULL;
    }
    connection->local_id = own.node_id;
    return json_pack(
        "{s:I, s:I, s:I, s:b, s:o?, s:o?, s:o, s:i}", "expected",
        (json_int_t)(own.total_votes > own.highest_expected ? own.total_votes
                                                            : own.highest_expected),
        "total", (json_int_t)own.total_votes, "quorum", (json_int_t)own.quorum, "two_node",
        (own.flags & VOTEQUORUM_INFO_TWONODE) != 0, "tie_breaker",
        own.flags & VOTEQUORUM_INFO_AUTO_TIE_BREAKER
            ? cmap_string_read(connection->map, "quorum.auto_tie_breaker_node", "lowest")
            : NULL,
        "device", quorum_device_read(connection->map, &own), "nodes", nodes, "links",
        connection->links_count);
}

static json_t *
dead_links_read(struct connection *connection, const json_t *votes)
{
    uint32_t token_ms = 0;

    if (json_integer_value(json_object_get(votes, "links")) > 1) {
        (void)cmap_get_uint32(connection->map, "runtime.config.totem.token", &token_ms);
    }
    return votes
               ? mu_ring_links_read_dead(&connection->links, votes, connection->local_id, token_ms)
               : NULL;
}

static bool
is_shm_full(void)
{
    struct statvfs shm;

    return statvfs("/dev/shm", &shm) == 0 && shm.f_blocks > 0 &&
           (uint64_t)shm.f_bavail * shm.f_frsize < SHM_BYTES_MIN;
}

static void
sensor_release(struct mu_sensor *sensor)
{
    (void)close(sensor->wake_fd);
    (void)close(sensor->ready_fd);
    (void)pthread_mutex_destroy(&sensor->lock);
    json_decref(sensor->reading);
    free(sensor);
}

static void *
thread_run(void *user)
{
    struct mu_sensor *sensor = user;
    struct connection connection = {0};
    json_t *last = NULL;

    for (bool is_stopped = false; !is_stopped;) {
        struct pollfd wake = {.fd = sensor->wake_fd, .events = POLLIN};
        json_t *votes = votes_read(&connection);
        json_t *reading = json_pack("{s:o?, s:o?, s:O?, s:b}", "votes", votes, "dead_links",
                                    dead_links_read(&connection, votes), "state_dir",
                                    connection.state_directory, "shm_full", is_shm_full());
        eventfd_t count;

        if (!json_equal(reading, last)) {
            (void)pthread_mutex_lock(&sensor->lock);
            json_decref(sensor->reading);
            sensor->reading = json_deep_copy(reading);
            (void)pthread_mutex_unlock(&sensor->lock);
            (void)eventfd_write(sensor->ready_fd, 1);
        }
        json_decref(last);
        last = reading;
        (void)poll(&wake, 1, INTERVAL_MS);
        (void)eventfd_read(sensor->wake_fd, &count);
        (void)pthread_mutex_lock(&sensor->lock);
        is_stopped = sensor->is_stopped;
        (void)pthread_mutex_unlock(&sensor->lock);
    }
    json_decref(last);
    json_decref(connection.state_directory);
    connection_close(&connection);
    sensor_release(sensor);
    return NULL;
}

/* ---- In the loop --------------------------------------------------------- */

static void
on_reading_ready(void *user, int fd, int events)
{
    struct mu_sensor *sensor = user;
    json_t *reading;
    eventfd_t count;

    (void)events;
    (void)eventfd_read(fd, &count);
    (void)pthread_mutex_lock(&sensor->lock);
    reading = sensor->reading;
    sensor->reading = NULL;
    (void)pthread_mutex_unlock(&sensor->lock);
    if (reading) {
        sensor->function(sensor->user, reading);
        json_decref(reading);
    }
}

struct mu_sensor *
mu_sensor_new(struct mu_loop *loop, mu_sensor_function *function, void *user)
{
    struct mu_sensor *sensor = malloc(sizeof(*sensor));
    int error;

    mu_assert(sensor);
    *sensor = (struct mu_sensor){.loop = loop,
                                 .function = function,
                                 .user = user,
                                 .wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
                                 .ready_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
                                 .lock = PTHREAD_MUTEX_INITIALIZER};
    error = sensor->wake_fd < 0 || sensor->ready_fd < 0
                ? errno
                : -mu_loop_fd_add(loop, sensor->ready_fd, POLLIN, on_reading_ready, sensor);
    if (!error) {
        error = -mu_thread_start(thread_run, sensor, MU_THREAD_STACK_LARGE);
        if (!error) {
            return sensor;
        }
        mu_loop_fd_remove(loop, sensor->ready_fd);
    }
    sensor_release(sensor);
    errno = error;
    return NULL;
}

void
mu_sensor_wake(struct mu_sensor *sensor)
{
    (void)eventfd_write(sensor->wake_fd, 1);
}

void
mu_sensor_free(struct mu_sensor *sensor)
{
    if (sensor) {
        mu_loop_fd_remove(sensor->loop, sensor->ready_fd);
        (void)pthread_mutex_lock(&sensor->lock);
        sensor->is_stopped = true;
        mu_sensor_wake(sensor);
        (void)pthread_mutex_unlock(&sensor->lock);
    }
}
