/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/client/machines.h"

#include <errno.h>
#include <stdlib.h>

#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/status/status_fold.h"

enum {
    ANSWERS_MS = 5000,
    RING_STEP_MS = 15000,
    PROTECT_MS = 60000,
};

/* Remote nodes answer the query for host information and queries that name them, and are targets
 * of fence devices. */
static bool
is_concerned(const json_t *node, const struct mu_node_query *query)
{
    if (!query || query->type == MU_NODE_QUERY_HOST_INFO) {
        return !mu_field_text_equals(node, "kind", "bundle");
    }
    return query->type == MU_NODE_QUERY_FENCING ? mu_field_text_equals(node, "kind", "remote")
                                                : mu_field_text_equals(node, "name", query->node);
}

/* "muster protect" polls for hours while its copy loads the node; one late reply must not end it. */
static int64_t
request_wait_ms(const struct mu_node_query *query)
{
    return query && query->type == MU_NODE_QUERY_PROTECT ? PROTECT_MS : ANSWERS_MS;
}

/* One entry for each node, members first; '*ret_members' are to answer. */
static int
nodes_ask(struct mu_tool *tool, struct mu_connection *ipc, const struct mu_node_query *query,
          json_t *machines, uint32_t *ret_members)
{
    struct mu_client_answer answer = {0};
    json_auto_t *remotes = json_array();
    int code = mu_client_ask_on(
        tool, ipc, json_pack("{s:s}", "request", "nodes"), request_wait_ms(query), &answer);

    mu_field_foreach(node, answer.result, "nodes") {
        const char *name = mu_field_text(node, "name");
        bool is_member = mu_field_is_true(node, "member");
        bool is_remote = mu_status_fold_is_remote(node);

        if (name && (!is_remote || is_concerned(node, query))) {
            (void)json_array_append_new(
                is_remote ? remotes : machines,
                json_pack("{s:s, s:b, s:b, s:b, s:n}", "node", name, "member", is_member, "remote",
                          is_remote, "unclean", mu_field_text_equals(node, "state", "unclean"), "facts"));
            *ret_members +=
                is_member && !(is_remote && query && query->type == MU_NODE_QUERY_FENCING);
        }
    }
    (void)json_array_extend(machines, remotes);
    json_decref(answer.result);
    return code;
}

int64_t
mu_machines_bound_offset(int64_t read_ms, int64_t asked_ms, int64_t answered_ms)
{
    if (read_ms > answered_ms) {
        return read_ms - answered_ms;
    }
    return read_ms < asked_ms ? read_ms - asked_ms : 0;
}

/* Takes the first answer of each node, and returns whether it was awaited. An unclean
 * node that still runs answers too, but must not be counted in place of a member. */
static bool
answer_take(json_t *machines, const json_t *answer, int64_t asked_ms)
{
    const char *node = mu_field_text(answer, "node");
    json_t *facts = json_object_get(answer, "facts");
    json_t *one;
    size_t i;

    json_array_foreach(machines, i, one)
    {
        if (node && mu_field_text_equals(one, "node", node) && json_is_object(facts) &&
            json_is_null(json_object_get(one, "facts"))) {
            (void)json_object_set(one, "facts", facts);
            (void)json_object_set_new(
                one, "offset_ms",
                json_integer(mu_machines_bound_offset(mu_field_number(facts, "wall_ms"), asked_ms,
                                                      mu_tool_now_ms())));
            return mu_field_is_true(one, "member");
        }
    }
    return false;
}

struct round {
    uint32_t members; /* How many nodes are to answer. */
    int64_t asked_ms; /* Our clock before the query was sent. */
    int64_t wait_ms;
};

static int
answers_read(struct mu_tool *tool, struct mu_connection *ipc, json_t *machines,
             const struct round *round)
{
    int64_t wait_ms = round->wait_ms;
    int64_t deadline_ms = mu_tool_now_ms() + wait_ms;
    struct mu_errbuf err = {0};
    uint32_t answered = 0;

    while (answered < round->members) {
        int64_t left_ms = deadline_ms - mu_tool_now_ms();
        char *text;
        json_t *answer;
        int error;

        if (left_ms <= 0 || left_ms > wait_ms) {
            break; /* Too late, or the clock was set. */
        }
        error = mu_connection_next_event(ipc, left_ms, &text, &err);
        if (error == -ETIMEDOUT) {
            break;
        }
        if (error) {
            (void)mu_tool_fail(tool, "%s", err.text);
            return mu_client_exit(error);
        }
        answer = json_loads(text, 0, NULL);
        free(text);
        answered += answer_take(machines, answer, round->asked_ms) ? 1 : 0;
        json_decref(answer);
    }
    return MU_TOOL_OK;
}

json_t *
mu_machines_request(struct mu_tool *tool, const struct mu_node_query *query)
{
    return json_pack("{s:s, s:s?}", "request", "survey", "name",
                     query ? mu_node_query_format(query, &tool->arena) : NULL);
}

static int64_t
query_wait_ms(const struct mu_tool *tool, const struct mu_node_query *query)
{
    if (!query) {
        return ANSWERS_MS;
    }
    if (query->type == MU_NODE_QUERY_FENCE_DEVICE ||
        (query->type == MU_NODE_QUERY_FENCING && tool->timeout_ms > MU_MACHINES_DEVICES_MS)) {
        return tool->timeout_ms;
    }
    return query->type == MU_NODE_QUERY_COROSYNC || query->type == MU_NODE_QUERY_REMOTE_KEY
               ? RING_STEP_MS
               : MU_MACHINES_DEVICES_MS;
}

int
mu_machines_ask(struct mu_tool *tool, struct mu_connection *ipc,
                const struct mu_node_query *query, json_t **ret_machines)
{
    struct mu_client_answer answer = {0};
    json_t *machines = json_array();
    uint32_t members = 0;
    int code = nodes_ask(tool, ipc, query, machines, &members);
    const struct round round = {.members = query && query->node[0] ? 1 : members,
                                .asked_ms = mu_tool_now_ms(),
                                .wait_ms = query_wait_ms(tool, query)};

    if (!code) {
        code = mu_client_ask_on(tool, ipc, mu_machines_request(tool, query),
                                2 * request_wait_ms(query), &answer);
        json_decref(answer.result);
    }
    if (!code) {
        code = answers_read(tool, ipc, machines, &round);
    }
    if (code) {
        json_decref(machines);
        return code;
    }
    *ret_machines = machines;
    return MU_TOOL_OK;
}

int
mu_machines_query(struct mu_tool *tool, const struct mu_node_query *query, json_t **ret_machines)
{
    struct mu_connection *ipc;
    int code = mu_client_open(tool, &ipc);

    if (!code) {
        code = mu_machines_ask(tool, ipc, query, ret_machines);
        mu_connection_close(ipc);
    }
    return code;
}

struct mu_ring_node
mu_machines_read_ring_node(const char *name, const json_t *report)
{
    struct mu_ring_node node = {
        .name = name,
        .presence = mu_field_text(report, "settings") ? MU_RING_PRESENT : MU_RING_SILENT,
        .settings = mu_field_text(report, "settings"),
        .options = mu_field_text(report, "options"),
        .profile = mu_field_text(report, "profile"),
        .unloaded = mu_field_text(report, "unloaded"),
        .has_reload_failed = mu_field_is_true(report, "reload_failed"),
        .is_lease_pending = mu_field_is_true(report, "lease_pending"),
        .is_key_unused = json_is_false(json_object_get(report, "uses_key")),
        .key = mu_field_text(report, "key_id"),
        .running_key = mu_field_text(report, "running_key_id"),
        .next_key = mu_field_text(report, "next_key_id"),
        .has_old_key = mu_field_is_true(report, "has_former_key")};

    mu_field_foreach(one, report, "links") {
        const uint64_t link = (uint64_t)mu_field_number(one, "link");
        const uint64_t replaced = (uint64_t)mu_field_number(one, "replaces");

        if (link >= MU_RINGCONF_LINKS_COUNT_MAX || replaced >= MU_RINGCONF_LINKS_COUNT_MAX) {
            continue;
        }
        node.file.addresses[link] = mu_field_text(one, "file");
        node.running.addresses[link] = mu_field_text(one, "running");
        node.faults[link] = mu_field_text(one, "fault");
        if (json_object_get(one, "replaces")) {
            node.file.has_temporary = true;
            node.file.temporary = (int)link;
            node.file.replaced = (int)replaced;
        }
    }
    return node;
}
