/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/corosync/ring_facts.h"

#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/votequorum.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>

#include "base/limits.h"
#include "base/panic.h"
#include "base/text.h"
#include "daemon/corosync/ring_lock.h"
#include "daemon/corosync/ring_map.h"
#include "sys/worker.h"

/* Everything else of the daemon waits as long. */
enum { ANSWER_MS_MAX = 200 };

/* Returns null if Corosync does not respond. */
typedef json_t *question_function(uint32_t node_id);

/* Queries block while Corosync is stalled, so they run in a separate thread. */
struct mu_ring_facts {
    struct mu_worker_item work;
    struct mu_worker *worker; /* While it is busy, it owns the answer. */
    question_function *question;
    uint32_t node_id;
    json_t *answer;
};

/* The result of a membership query. */
struct members {
    votequorum_ring_id_t ring;
    uint32_t ids[MU_MEMBERS_COUNT_MAX];
    uint32_t count;
};

/* ---- Members and votes ------------------------------------------------------------ */

static void
on_members(votequorum_handle_t handle, uint64_t context, votequorum_ring_id_t ring, uint32_t count,
           uint32_t ids[])
{
    struct members *members;
    void *user;

    (void)context;
    if (votequorum_context_get(handle, &user) != CS_OK) {
        return;
    }
    members = user;
    members->ring = ring;
    members->count = 0;
    for (uint32_t i = 0; i < count && i < MU_MEMBERS_COUNT_MAX; i++) {
        members->ids[members->count++] = ids[i];
    }
}

static bool
members_fetch(votequorum_handle_t handle, struct members *members)
{
    /* The callback runs before the first call returns. */
    return votequorum_context_set(handle, members) == CS_OK &&
           votequorum_trackstart(handle, 0, CS_TRACK_CURRENT) == CS_OK &&
           votequorum_dispatch(handle, CS_DISPATCH_ALL) == CS_OK && members->count > 0;
}

static json_t *
votes_build(votequorum_handle_t handle, uint32_t node_id)
{
    struct votequorum_info info;

    if (votequorum_getinfo(handle, node_id, &info) != CS_OK) {
        return json_null();
    }
    return json_pack("{s:I, s:I, s:I, s:I}", "expected_votes", (json_int_t)info.node_expected_votes,
                     "highest_expected", (json_int_t)info.highest_expected, "total_votes",
                     (json_int_t)info.total_votes, "quorum", (json_int_t)info.quorum);
}

static json_t *
members_build(votequorum_handle_t handle, const struct members *members)
{
    json_t *rows = json_array();

    for (uint32_t i = 0; i < members->count; i++) {
        struct votequorum_info info;

        if (votequorum_getinfo(handle, members->ids[i], &info) == CS_OK) {
            (void)json_array_append_new(rows,
                                        json_pack("{s:I, s:I}", "id", (json_int_t)members->ids[i],
                                                  "votes", (json_int_t)info.node_votes));
        }
    }
    return rows;
}

/* ---- Links -------------------------------------------------------------------------- */

/* Marks the links by which another member is not reached. */
static void
faulty_links_mark(const struct members *members, uint32_t node_id, bool faulty[CFG_MAX_LINKS])
{
    struct corosync_cfg_node_status_v1 *status = calloc(1, sizeof(*status));
    corosync_cfg_handle_t handle;

    if (!status || MU_RING_LOCKED(corosync_cfg_initialize(&handle, NULL)) != CS_OK) {
        free(status);
        return;
    }
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->ids[i] == node_id ||
            corosync_cfg_node_status_get(handle, members->ids[i], CFG_NODE_STATUS_V1, status) !=
                CS_OK) {
            continue;
        }
        for (unsigned link = 0; link < CFG_MAX_LINKS; link++) {
            faulty[link] = faulty[link] || (status->link_status[link].enabled &&
                                            !status->link_status[link].connected);
        }
    }
    (void)MU_RING_LOCKED(corosync_cfg_finalize(handle));
    free(status);
}

/* Returns the node's index in the nodelist, or -1. */
static int
nodelist_index_find(cmap_handle_t map, uint32_t node_id)
{
    for (int i = 0; i < MU_MEMBERS_COUNT_MAX; i++) {
        char key[CMAP_KEYNAME_MAXLEN + 1];
        uint32_t id;

        mu_text_format(key, sizeof(key), "nodelist.node.%d.nodeid", i);
        if (cmap_get_uint32(map, key, &id) != CS_OK) {
            return -1;
        }
        if (id == node_id) {
            return i;
        }
    }
    return -1;
}

static json_t *
links_build(const struct members *members, uint32_t node_id)
{
    json_t *links = json_array();
    bool faulty[CFG_MAX_LINKS] = {false};
    cmap_handle_t map;
    int position;

    if (MU_RING_LOCKED(cmap_initialize(&map)) != CS_OK) {
        return links;
    }
    faulty_links_mark(members, node_id, faulty);
    position = nodelist_index_find(map, node_id);
    for (int i = 0; position >= 0 && i < CFG_MAX_LINKS; i++) {
        char key[CMAP_KEYNAME_MAXLEN + 1];
        char *address = NULL;

        mu_text_format(key, sizeof(key), "nodelist.node.%d.ring%d_addr", position, i);
        if (mu_ring_map_get_string(map, key, &address) == CS_OK) {
            (void)json_array_append_new(links, json_pack("{s:i, s:s, s:b}", "link", i, "address",
                                                         address, "is_faulty", faulty[i]));
            free(address);
        }
    }
    (void)MU_RING_LOCKED(cmap_finalize(map));
    return links;
}

static json_t *
facts_build(votequorum_handle_t handle, const struct members *members, uint32_t node_id)
{
    char ring[48];

    /* As corosync-quorumtool writes it. */
    mu_text_format(ring, sizeof(ring), "%" PRIx32 ".%" PRIx64, members->ring.nodeid,
                   members->ring.seq);
    return json_pack("{s:I, s:s, s:o, s:o, s:o}", "node_id", (json_int_t)node_id, "ring", ring,
                     "votes", votes_build(handle, node_id), "members",
                     members_build(handle, members), "links", links_build(members, node_id));
}

static json_t *
facts_query(uint32_t node_id)
{
    votequorum_callbacks_t callbacks = {.votequorum_nodelist_notify_fn = on_members};
    struct members *members = calloc(1, sizeof(*members));
    votequorum_handle_t handle;
    json_t *facts = NULL;

    if (members && MU_RING_LOCKED(votequorum_initialize(&handle, &callbacks)) == CS_OK) {
        if (members_fetch(handle, members)) {
            facts = facts_build(handle, members, node_id);
        }
        (void)MU_RING_LOCKED(votequorum_finalize(handle));
    }
    free(members);
    return facts;
}

/* ---- Who could be in the next ring -------------------------------------------------- */

static uint32_t
linked_nodes_count(const struct mu_ring_map *nodes, uint32_t node_id)
{
    struct corosync_cfg_node_status_v1 *status = calloc(1, sizeof(*status));
    corosync_cfg_handle_t handle;
    uint32_t count = 1;

    if (!status || MU_RING_LOCKED(corosync_cfg_initialize(&handle, NULL)) != CS_OK) {
        free(status);
        return count;
    }
    for (uint32_t i = 0; i < nodes->nodes_count; i++) {
        count += nodes->nodes[i].id != node_id &&
                 corosync_cfg_node_status_get(handle, nodes->nodes[i].id, CFG_NODE_STATUS_V1,
                                              status) == CS_OK &&
                 status->reachable;
    }
    (void)MU_RING_LOCKED(corosync_cfg_finalize(handle));
    free(status);
    return count;
}

static json_t *
linked_nodes_count_query(uint32_t node_id)
{
    struct mu_ring_map nodes = {0};
    cmap_handle_t map;
    json_t *reach = NULL;

    if (MU_RING_LOCKED(cmap_initialize(&map)) != CS_OK) {
        return NULL;
    }
    if (mu_ring_map_read(map, &nodes) == 0) {
        reach = json_integer(linked_nodes_count(&nodes, node_id));
        mu_ring_map_done(&nodes);
    }
    (void)MU_RING_LOCKED(cmap_finalize(map));
    return reach;
}

/* ---- Blocking queries --------------------------------------------------------------- */

static void
query_run(struct mu_worker_item *work)
{
    struct mu_ring_facts *facts = (struct mu_ring_facts *)work;

    facts->answer = facts->question(facts->node_id);
}

/* Begins to ask, unless the last question is still open. */
static void
query_start(struct mu_ring_facts *facts, question_function *question, uint32_t node_id)
{
    if (mu_worker_wait(facts->worker, 0)) {
        json_decref(facts->answer); /* It arrived too late for the previous caller. */
        facts->answer = NULL;
        facts->question = question;
        facts->node_id = node_id;
        (void)mu_worker_submit(facts->worker, &facts->work);
    }
}

struct mu_ring_facts *
mu_ring_facts_new(void)
{
    struct mu_ring_facts *facts = calloc(1, sizeof(*facts));

    mu_assert(facts);
    facts->work.run = query_run;
    facts->worker =
        mu_worker_new(&(struct mu_worker_config){.is_on_demand = true, .has_large_stack = true});
    mu_assert(facts->worker);
    return facts;
}

void
mu_ring_facts_free(struct mu_ring_facts *facts)
{
    if (facts && mu_worker_free(facts->worker, 0)) {
        json_decref(facts->answer);
        free(facts);
    }
}

static json_t *
answer_await(struct mu_ring_facts *facts, question_function *question, uint32_t node_id)
{
    json_t *answer = NULL;

    query_start(facts, question, node_id);
    if (mu_worker_wait(facts->worker, ANSWER_MS_MAX) && facts->question == question) {
        answer = facts->answer;
        facts->answer = NULL;
    }
    return answer;
}

json_t *
mu_ring_facts_get(struct mu_ring_facts *facts, uint32_t node_id)
{
    return answer_await(facts, facts_query, node_id);
}

uint32_t
mu_ring_facts_count_linked(struct mu_ring_facts *facts, uint32_t node_id)
{
    json_t *reach = answer_await(facts, linked_nodes_count_query, node_id);
    uint32_t count = (uint32_t)json_integer_value(reach);

    json_decref(reach);
    return count;
}
