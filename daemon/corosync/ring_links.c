/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/corosync/ring_links.h"

#include "base/field.h"
#include "base/text.h"
#include "daemon/corosync/ring_lock.h"
#include "sys/clock.h"

enum { GRACE_MS = 2000, ARENA_SIZE_MAX = 1 << 20 };

struct scan {
    const json_t *before;
    json_t *known;
    int64_t now_ms;
    uint32_t token_ms;
    struct mu_text_buffer dead;
    bool is_pending; /* A link is disconnected, but not dead yet. */
};

/* The links to a node that fails or joins do not change at the same moment. A new link must first
 * answer several pings, whose interval Corosync derives from the token timeout. */
static void
link_record(struct scan *scan, const char *key, bool is_connected)
{
    const json_t *before = json_object_get(scan->before, key);
    const int64_t dead_ms = json_is_integer(before)
                                ? json_integer_value(before)
                                : scan->now_ms + GRACE_MS + (before ? 0 : scan->token_ms);

    (void)json_object_set_new(scan->known, key, is_connected ? json_true() : json_integer(dead_ms));
    if (!is_connected && dead_ms <= scan->now_ms) {
        mu_text_buffer_add(&scan->dead, "%s%s", scan->dead.length > 0 ? " " : "", key);
    } else if (!is_connected) {
        scan->is_pending = true;
    }
}

static cs_error_t
members_scan(struct scan *scan, corosync_cfg_handle_t handle, const json_t *nodes,
             uint32_t local_id)
{
    struct corosync_cfg_node_status_v1 *status =
        mu_arena_new(scan->dead.arena, struct corosync_cfg_node_status_v1, 1);

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        const uint32_t id = (uint32_t)json_integer_value(json_object_get(node, "id"));
        cs_error_t error;

        if (id == local_id || !mu_field_is_true(node, "member")) {
            continue;
        }
        error = corosync_cfg_node_status_get(handle, id, CFG_NODE_STATUS_V1, status);
        if (error != CS_OK) {
            return error;
        }
        for (unsigned link = 0; status->reachable && link < CFG_MAX_LINKS; link++) {
            if (status->link_status[link].enabled) {
                link_record(scan, mu_text_make(scan->dead.arena, "%u:%u", link, id),
                            status->link_status[link].connected);
            }
        }
    }
    return CS_OK;
}

json_t *
mu_ring_links_read_dead(struct mu_ring_links *links, const json_t *votes, uint32_t local_id,
                        uint32_t token_ms)
{
    struct scan scan = {.before = links->known, .now_ms = mu_clock_now().ms, .token_ms = token_ms};
    struct mu_arena arena;
    json_t *dead = NULL;
    cs_error_t error;

    if (json_integer_value(json_object_get(votes, "links")) < 2) {
        mu_ring_links_close(links);
        return json_string("");
    }
    links->is_open =
        links->is_open || MU_RING_LOCKED(corosync_cfg_initialize(&links->handle, NULL)) == CS_OK;
    if (!links->is_open) {
        return NULL;
    }
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    mu_text_buffer_init(&scan.dead, &arena);
    scan.known = json_object();
    error = members_scan(&scan, links->handle, json_object_get(votes, "nodes"), local_id);
    if (error == CS_OK) {
        json_decref(links->known);
        links->known = json_incref(scan.known);
        if (scan.dead.data || !scan.is_pending) {
            dead = json_string(scan.dead.data ? scan.dead.data : "");
        }
    } else if (error != CS_ERR_TRY_AGAIN) {
        mu_ring_links_close(links);
    }
    json_decref(scan.known);
    mu_arena_done(&arena);
    return dead;
}

void
mu_ring_links_close(struct mu_ring_links *links)
{
    if (links->is_open) {
        (void)MU_RING_LOCKED(corosync_cfg_finalize(links->handle));
    }
    json_decref(links->known);
    *links = (struct mu_ring_links){0};
}
