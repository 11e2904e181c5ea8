/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/members.h"

#include <corosync/cfg.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api/node_query.h"
#include "base/text.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/machines.h"
#include "tools/common/host/local_settings.h"

enum { RELOAD_MS = 60000, PAUSE_US = 200000 };

json_t *
mu_setup_members_add_request(const struct mu_ringconf_node *node, uint32_t round_trip_us)
{
    json_t *addresses = json_array();

    for (size_t i = 0; i < MU_RINGCONF_LINKS_COUNT_MAX && node->addresses[i]; i++) {
        (void)json_array_append_new(addresses, json_string(node->addresses[i]));
    }
    return json_pack("{s:{s:s, s:I, s:o, s:s*, s:I}}", "add", "name", node->name, "id",
                     (json_int_t)node->id, "addresses", addresses, "votes", node->votes,
                     "round_trip_us", (json_int_t)round_trip_us);
}

json_t *
mu_setup_members_remove_request(const char *name)
{
    return json_pack("{s:s}", "remove", name);
}

/* Whether the nodelist here has the node: one that was taken out is still known
 * for a moment. */
static bool
is_in_nodelist(struct mu_tool *tool, const char *node)
{
    struct mu_ringconf conf = {0};

    (void)mu_local_settings_read_corosync(tool, &conf);
    return mu_ringconf_find_node(&conf, node) != NULL;
}

/* Why not all have made the change; false when they have. */
static bool
has_failed_reply(const json_t *machines, const char *absent, struct mu_errbuf *err)
{
    mu_field_foreach_in(one, machines)
    {
        const json_t *facts = json_object_get(one, "facts");
        const char *node = mu_field_text(one, "node");
        const char *problem = mu_field_text(facts, "problem");

        if (absent && strcmp(node, absent) == 0 && !json_is_object(facts)) {
            continue;
        }
        if (!mu_field_is_true(one, "member")) {
            continue; /* Already checked. */
        }
        if (!json_is_object(facts)) {
            mu_errbuf_set(err, "node \"%s\" did not respond; try again", node);
        } else if (problem) {
            mu_errbuf_set(err, "%s: %s", node, problem);
        } else if (!mu_field_is_true(facts, "nodelist")) {
            mu_errbuf_set(err,
                          "node \"%s\" runs an older version of Muster that "
                          "does not support this command; upgrade it first",
                          node);
        } else {
            continue;
        }
        return true;
    }
    return false;
}

static struct mu_node_query
nodelist_query_make(struct mu_tool *tool, const json_t *change)
{
    char *text = json_dumps(change, JSON_COMPACT);
    const struct mu_node_query query = {.type = MU_NODE_QUERY_NODELIST,
                                        .text = mu_arena_strdup(&tool->arena, text ? text : "")};

    free(text);
    return query;
}

/* Queries all nodes; '*ret_machines' has their replies. */
static int
members_query(struct mu_tool *tool, const json_t *change, json_t **ret_machines)
{
    const struct mu_node_query query = nodelist_query_make(tool, change);

    return mu_machines_query(tool, &query, ret_machines);
}

/* Sends 'change' to all members. Returns 0 if each of them accepts it, or -EIO. */
static int
send_all(struct mu_tool *tool, const json_t *change, const char *absent, struct mu_errbuf *err)
{
    json_auto_t *machines = NULL;

    return members_query(tool, change, &machines) || json_array_size(machines) == 0 ||
                   has_failed_reply(machines, absent, err)
               ? -EIO
               : 0;
}

static bool
misses_change(struct mu_tool *tool, const json_t *node, const char *absent)
{
    return !mu_field_is_true(node, "member") &&
           !(absent && mu_field_text_equals(node, "name", absent)) &&
           is_in_nodelist(tool, mu_field_text(node, "name"));
}

static void
offline_warn(struct mu_tool *tool, const char *absent)
{
    json_auto_t *result = NULL;

    if (mu_client_get(tool, "nodes", &result)) {
        return;
    }
    mu_field_foreach(one, result, "nodes")
    {
        if (misses_change(tool, one, absent)) {
            mu_tool_warn(tool,
                         "node \"%s\" is offline and keeps its old corosync.conf; remove that "
                         "node too, or copy the new file to it before it starts Corosync",
                         mu_field_text(one, "name"));
        }
    }
}

int
mu_setup_members_check_online(struct mu_tool *tool, const char *absent, struct mu_errbuf *err)
{
    json_auto_t *result = NULL;
    int code = mu_client_get(tool, "nodes", &result);
    /* Otherwise, each of two lost nodes would prevent the removal of the other. */
    const bool skips_offline = absent && tool->is_forced;

    mu_errbuf_set(err, "musterd on this node is not responding");
    mu_field_foreach(one, result, "nodes")
    {
        if (!skips_offline && misses_change(tool, one, absent)) {
            mu_errbuf_set(err,
                          "node \"%s\" is offline, so its corosync.conf cannot "
                          "be updated; %s",
                          mu_field_text(one, "name"),
                          absent ? "start that node first; if it is lost too, use --force, and "
                                   "remove it next"
                                 : "start or remove that node first");
            code = MU_TOOL_FAILED;
        }
    }
    return code ? -EIO : 0;
}

int
mu_setup_members_destroy_node(struct mu_tool *tool, const char *name, struct mu_errbuf *err)
{
    json_auto_t *leave = json_pack("{s:s}", "leave", name);

    mu_errbuf_set(err, "musterd on this node is not responding");
    return send_all(tool, leave, NULL, err);
}

int
mu_setup_members_can_stop(struct mu_tool *tool, struct mu_errbuf *err)
{
    json_auto_t *test = json_pack("{s:b}", "stop", 0);

    mu_errbuf_set(err, "musterd on this node cannot reach the other nodes");
    return send_all(tool, test, NULL, err);
}

/* The answers are not read: the local daemon may have left before they come. */
int
mu_setup_members_stop(struct mu_tool *tool, const char *destroy_except)
{
    json_auto_t *stop = json_pack("{s:b, s:s*}", "stop", 1, "destroy_except", destroy_except);
    const struct mu_node_query query = nodelist_query_make(tool, stop);
    json_auto_t *result = NULL;

    return mu_client_ask(tool, mu_machines_request(tool, &query), &result);
}

/* Corosync is busy while it forms a ring, which a quorum device prolongs. */
int
mu_setup_members_reload(struct mu_errbuf *err)
{
    int64_t end_ms = mu_tool_now_ms() + RELOAD_MS;
    cs_error_t rc;

    for (;;) {
        corosync_cfg_handle_t handle;

        rc = corosync_cfg_initialize(&handle, NULL);
        if (rc == CS_OK) {
            rc = corosync_cfg_reload_config(handle);
            (void)corosync_cfg_finalize(handle);
        }
        if (rc != CS_ERR_TRY_AGAIN || mu_tool_now_ms() > end_ms) {
            break;
        }
        (void)usleep(PAUSE_US);
    }
    if (rc != CS_OK) {
        mu_errbuf_set(err, "cannot reload corosync.conf: %s; see \"journalctl -u corosync\"",
                      cs_strerror(rc));
        return -EIO;
    }
    return 0;
}

/* The reload would also load a key file that isolates its node, or a new key without maintenance.
 */
static int
reload_check(struct mu_tool *tool, const struct mu_setup_members_change *change,
             struct mu_errbuf *err)
{
    json_auto_t *update = mu_client_try("update");
    json_auto_t *machines = NULL;
    struct mu_ring_node first = {0};
    bool is_changing =
        mu_field_text_equals(json_object_get(update, "procedure"), "kind", "corosync");

    if (mu_machines_query(tool, NULL, &machines)) {
        mu_errbuf_set(err, "cannot query the nodes; see \"muster status\"");
        return -EIO;
    }
    mu_field_foreach_in(one, machines)
    {
        const struct mu_ring_node node = mu_machines_read_ring_node(
            mu_field_text(one, "node"), json_object_get(json_object_get(one, "facts"), "corosync"));

        if (mu_field_is_true(one, "remote") || mu_text_equal_or_null(node.name, change->absent)) {
            continue;
        }
        first = first.key ? first : node;
        if (node.has_old_key && node.running_key &&
            !mu_text_equal_or_null(node.key, node.running_key)) {
            mu_errbuf_set(
                err,
                "a rotation of Corosync's authkey is unfinished; first run \"muster cluster rotate-keys\"");
            return -EIO;
        }
        if (node.key && !node.is_key_unused && strcmp(node.key, first.key) != 0) {
            mu_errbuf_set(
                err,
                "Corosync's authkey differs between nodes \"%s\" and \"%s\"; first run \"muster cluster rotate-keys\"",
                first.name, node.name);
            return -EIO;
        }
        is_changing |= node.file.has_temporary;
    }
    if (is_changing && !change->absent) {
        mu_errbuf_set(err, "a Corosync change is unfinished; wait for it, or see \"muster check\"");
        return -EIO;
    }
    return 0;
}

int
mu_setup_members_change(struct mu_tool *tool, const struct mu_setup_members_change *change,
                        struct mu_errbuf *err)
{
    json_t *name = json_sprintf("%lld-%u", (long long)mu_tool_now_ms(), (unsigned)getpid());
    json_auto_t *ignored = NULL;
    int error = mu_setup_members_check_online(tool, change->absent, err);

    error = error ? error : reload_check(tool, change, err);
    (void)json_object_set(change->change, "change", name);
    (void)json_object_set_new(change->undo, "undoes", name);
    if (!error) {
        error = send_all(tool, change->change, change->absent, err);
        if (!error && change->before_reload) {
            error = change->before_reload(tool, change->context, err);
        }
        if (!error) {
            error = mu_setup_members_reload(err);
        }
        if (error) {
            (void)members_query(tool, change->undo, &ignored);
        } else if (change->absent && tool->is_forced) {
            offline_warn(tool, change->absent);
        }
    }
    json_decref(change->change);
    json_decref(change->undo);
    return error;
}
