/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passes Corosync's nodelist, membership and quorum to the core. The first nodelist boots it. */

#include <errno.h>
#include <stdlib.h>

#include "base/text.h"
#include "daemon/corosync/ring.h"
#include "daemon/corosync/ring_facts.h"
#include "daemon/driver_private.h"
#include "daemon/exec/exec.h"
#include "daemon/load/sampler.h"
#include "daemon/recorder/recording.h"
#include "daemon/services/guard_link.h"
#include "daemon/services/startup.h"
#include "daemon/store/crash_file.h"
#include "daemon/store/fallback_file.h"
#include "replica/state.h"
#include "sys/clock.h"
#include "sys/log.h"
#include "sys/machine.h"
#include "sys/retire.h"

enum {
    VIEW_DELAY_MS = 30000, /* For the view that takes a new nodelist over. */
    AGAIN_DELAY_MS = 5000, /* Between new starts for a new nodelist: one after
                              the other, so that the state survives them. */
};

/* Digests the part of the map that is passed to the core. */
static struct mu_digest
nodelist_digest(const struct mu_ring_map *map)
{
    struct mu_arena arena;
    struct mu_text_buffer text;
    struct mu_digest digest;

    mu_arena_init(&arena, 1 << 20);
    mu_text_buffer_init(&text, &arena);
    for (uint32_t i = 0; i < map->nodes_count; i++) {
        mu_text_buffer_add(&text, "%u %s\n", map->nodes[i].id, map->nodes[i].name);
    }
    digest = mu_digest_of(text.data, text.length);
    mu_arena_done(&arena);
    return digest;
}

static void
driver_boot(struct mu_driver *driver, const struct mu_ring_map *map)
{
    uint32_t moved_count;
    const char **moved = mu_startup_list_moved_resources(driver->exec, &moved_count);
    struct mu_store_bytes fallback = mu_fallback_file_read(driver->config.settings->run_folder);
    struct mu_event event = {
        .type = MU_EVENT_BOOT,
        .boot =
            {
                .node_id = driver->node_id,
                .boot_id = driver->config.boot_id,
                .machine_id = mu_machine_read_id(),
                .incarnation = driver->config.incarnation,
                .nodelist = map->nodes,
                .nodelist_count = map->nodes_count,
                .allows_minority = map->allows_minority,
                .is_two_node = map->is_two_node,
                .cluster_name = map->cluster_name[0] == '\0' ? NULL : map->cluster_name,
                .epoch = driver->content.epoch,
                .config = driver->content.config,
                .steps = driver->content.steps,
                .steps_count = driver->content.steps_count,
                .fallback = {fallback.data, fallback.size},
                .is_damaged = driver->content.is_damaged,
                .processors = mu_startup_count_processors(),
                .watchdog_ms = driver->watchdog.timeout_ms,
                .moved = moved,
                .moved_count = moved_count,
                .crashes_count = mu_crash_file_read().count,
                .crashed_config = mu_crash_file_read().config,
                .has_crashed_loading = mu_crash_file_read().is_loading,
            },
    };

    driver->is_booted = true;
    mu_driver_step(driver, &event);
    free(moved);
    free(fallback.data);
    mu_guard_link_start(driver->guard);
    mu_load_sampler_start(driver->sampler);
}

static void
nodelist_event_send(struct mu_driver *driver, const struct mu_ring_map *map)
{
    mu_driver_step(driver,
                   &(struct mu_event){.type = MU_EVENT_NODELIST,
                                      .nodelist = {map->nodes, map->nodes_count,
                                                   map->allows_minority, map->is_two_node}});
}

/* The coordinator announces the nodes at once. One of an older version waits for the
 * next view; if there is none, a new start brings it: one node after the other. */
static void
nodelist_change_handle(struct mu_driver *driver, const struct mu_ring_map *map)
{
    uint32_t before = 0; /* Nodes that restart before this one. */

    for (uint32_t i = 0; i < map->nodes_count; i++) {
        before += map->nodes[i].id < driver->node_id;
    }
    mu_log(MU_TRACE_INFO,
           "the Corosync nodelist has changed and now has %u "
           "nodes",
           map->nodes_count);
    driver->map_digest = nodelist_digest(map);
    if (mu_ring_map_find(map, driver->node_id)) {
        mu_exec_node_set(driver->exec, mu_ring_map_find(map, driver->node_id), driver->node_id);
    }
    nodelist_event_send(driver, map);
    mu_loop_timer_arm(
        &driver->again,
        mu_instant_after(mu_clock_now(), VIEW_DELAY_MS + (int64_t)before * AGAIN_DELAY_MS));
}

/* Retires the state; the daemon then starts again with an empty directory. */
static void
state_directory_archive_and_exit(struct mu_driver *driver, const char *why)
{
    struct mu_errbuf err = {.text = ""};
    static char path[PATH_MAX]; /* Too large for the stack. */

    mu_recording_free(driver->recording); /* Its files move with the state. */
    driver->recording = NULL;
    if (mu_retire_archive_state_dir(driver->config.settings->state_folder, path, &err) < 0) {
        mu_log(MU_TRACE_ERROR, "%s, and the state cannot be moved aside: %s", why, err.text);
        mu_driver_exit(driver, MU_DRIVER_EXIT_FAILED);
        return;
    }
    mu_log(MU_TRACE_ERROR,
           "%s; moved the stored state to \"%s\"; to restore it, see FILES in "
           "musterd(8)",
           why, path);
    mu_driver_exit(driver, MU_DRIVER_EXIT_RETIRED);
}

void
mu_driver_ring_refresh_identity(struct mu_driver *driver)
{
    if (mu_core_get_phase(driver->core) == MU_CORE_ACTIVE &&
        driver->exit_code == MU_DRIVER_EXIT_OK) {
        const struct mu_keyring keyring = mu_driver_get_keyring(driver);

        mu_identity_refresh(driver->config.settings->state_folder, &driver->identity);
        mu_keyring_save_secret(&keyring);
    }
}

static void
on_nodelist(void *context, uint32_t node_id, const struct mu_ring_map *map)
{
    struct mu_driver *driver = context;
    const char *name = mu_ring_map_find(map, node_id);
    const struct mu_keyring keyring = mu_driver_get_keyring(driver);
    struct mu_errbuf why;

    mu_driver_ring_refresh_identity(driver);
    driver->identity = map->identity;
    mu_digest_to_text(nodelist_digest(map), driver->identity.nodes);
    if (mu_identity_bind_state_dir(driver->config.settings->state_folder, &driver->identity,
                                   &why)) {
        state_directory_archive_and_exit(driver, why.text);
        return;
    }
    mu_keyring_save_secret(&keyring);
    if (driver->is_booted && strcmp(driver->cluster_name, map->cluster_name) != 0) {
        driver->is_renamed = true;
    }
    mu_text_format(driver->cluster_name, sizeof(driver->cluster_name), "%s", map->cluster_name);
    if (!name) {
        /* The configuration identifies nodes by name, so it is unsafe to continue without one. */
        mu_log(MU_TRACE_ERROR,
               "this node (ID %u) is not in the nodelist of corosync.conf; add "
               "the node and its name to the nodelist and run "
               "\"corosync-cfgtool -R\"; %s",
               node_id,
               driver->is_booted ? "continuing with the previous nodelist"
                                 : "musterd waits until the node is added");
        return;
    }
    if (!driver->is_booted) {
        mu_log(MU_TRACE_INFO, "running as node ID %u (\"%s\") of cluster \"%s\"", node_id, name,
               map->cluster_name);
        driver->node_id = node_id;
        mu_exec_node_set(driver->exec, name, node_id);
        driver->map_digest = nodelist_digest(map);
        driver_boot(driver, map);
        if (driver->is_ring_missed) {
            mu_ring_rejoin(driver->ring);
        }
        return;
    }
    /* Every message that the core has sent contains the node's identity. */
    if (driver->node_id != node_id) {
        mu_log(MU_TRACE_ERROR,
               "Corosync changed this node's ID to %u from %u; restarting "
               "musterd",
               node_id, driver->node_id);
        mu_driver_exit(driver, MU_DRIVER_EXIT_AGAIN);
        return;
    }
    if (!driver->is_renamed && mu_digest_is_equal(nodelist_digest(map), driver->map_digest)) {
        mu_log(MU_TRACE_INFO, "the Corosync nodelist is unchanged");
        nodelist_event_send(driver, map); /* The quorum options may have changed. */
        return;
    }
    nodelist_change_handle(driver, map);
}

static void
quorum_log(bool is_quorate)
{
    if (is_quorate) {
        mu_log_with(MU_TRACE_INFO, &(struct mu_log_fields){.kind = MU_LOG_QUORUM_ACQUIRED},
                    "quorum acquired");
    } else {
        mu_log_with(MU_TRACE_WARNING, &(struct mu_log_fields){.kind = MU_LOG_QUORUM_LOST},
                    "quorum lost: this node's partition has too few votes");
    }
}

static void
quorum_event_handle(struct mu_driver *driver, struct mu_event_quorum quorum)
{
    struct mu_event event = {.type = MU_EVENT_QUORUM, .quorum = quorum};

    if (quorum.is_quorate != driver->contest.quorum.is_quorate) {
        quorum_log(quorum.is_quorate);
    }
    if (mu_ring_contest_record_quorum(&driver->contest, &quorum)) {
        uint32_t count = mu_ring_facts_count_linked(driver->ring_facts, driver->node_id);

        /* On a busy node the query can time out. */
        event.quorum.linked_count =
            count > 0 ? count : mu_ring_count_answering(driver->ring, quorum.ring);
    }
    /* A coordinator needs it even if only another member finds the ring contested. */
    event.quorum.round_ms = driver->round_ms;
    mu_driver_step(driver, &event);
}

static void
on_ring_event(void *context, struct mu_event *event)
{
    struct mu_driver *driver = context;

    if (!driver->is_booted || driver->exit_code == MU_DRIVER_EXIT_RETIRED) {
        driver->is_ring_missed = true;
        return;
    }
    if (event->type == MU_EVENT_QUORUM) {
        quorum_event_handle(driver, event->quorum);
        return;
    }
    if (event->type == MU_EVENT_RING &&
        mu_ring_contest_record_ring(&driver->contest, &event->ring)) {
        quorum_event_handle(driver, driver->contest.quorum);
    }
    mu_driver_step(driver, event);
    /* Ahead of the signal: the next message can be another node's request to leave. */
    if (driver->has_cluster_shutdown) {
        driver->has_cluster_shutdown = false;
        mu_driver_step(driver,
                       &(struct mu_event){.type = MU_EVENT_SHUTDOWN, .is_cluster_shutdown = true});
    }
}

static void
on_corosync_config(void *context, const struct mu_site *site)
{
    struct mu_driver *driver = context;

    driver->round_ms = site->detection_ms;
    mu_notify_set_pause(&driver->notify, site->token_ms);
    mu_watchdog_set_pause(&driver->watchdog, site->token_ms);
    mu_guard_link_set_ring_config(driver->guard, site);
}

int
mu_driver_ring_open(struct mu_driver *driver, struct mu_errbuf *err)
{
    const struct mu_ring_handler handler = {driver, on_nodelist, on_ring_event, on_corosync_config};

    driver->ring = mu_ring_new(driver->config.loop, &handler);
    if (!driver->ring) {
        mu_errbuf_set(err, "out of memory");
        return -ENOMEM;
    }
    return 0;
}

/* Returns whether the cluster's nodes match those of the map. */
static bool
is_nodelist_applied(const struct mu_driver *driver)
{
    const struct mu_state *state = mu_core_get_state(driver->core);
    struct mu_node_id_name nodes[MU_MEMBERS_COUNT_MAX];
    struct mu_ring_map map = {.nodes = nodes};

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if (mu_state_is_voter(node)) {
            nodes[map.nodes_count++] = (struct mu_node_id_name){.id = node->id, .name = node->name};
        }
    }
    return mu_digest_is_equal(nodelist_digest(&map), driver->map_digest);
}

void
mu_driver_ring_check_nodelist(void *user)
{
    const struct mu_driver *driver = user;

    if (!driver->is_renamed && is_nodelist_applied(driver)) {
        return;
    }
    mu_log(MU_TRACE_WARNING, "restarting musterd to apply the new Corosync "
                             "nodelist; resources keep running");
    mu_driver_exit(user, MU_DRIVER_EXIT_AGAIN);
}
