/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster cluster force-start: run the cluster without the nodes that are
 * missing. */

#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/host/adoption.h"
#include "tools/common/host/corosync_probe.h"
#include "tools/common/host/local_daemon.h"
#include "tools/common/status/status_fold.h"
#include "tools/muster/commands.h"

/* The one exception to "nothing runs twice" that a correct confirmation does not rule out. */
static const char majority_risk[] =
    "if a majority of the nodes boots and cannot reach this node, it can start the resources a "
    "second time; boot the missing nodes one at a time, and check that each has joined";

static bool
is_in_ring(const json_t *members, const json_t *node)
{
    const json_t *member;
    size_t i;

    json_array_foreach(members, i, member)
    {
        if (mu_field_number(member, "id") == mu_field_number(node, "id")) {
            return true;
        }
    }
    return false;
}

/* Returns the names of the nodes outside Corosync's membership, or "". A node
 * that is still joining is not online, but not missing either. */
static const char *
missing_nodes_text(struct mu_tool *tool, const json_t *status, const json_t *counts)
{
    const json_t *members = json_object_get(json_object_get(counts, "corosync"), "members");
    const char *awaited = mu_field_text(json_object_get(status, "cluster"), "waiting_for");
    struct mu_text_buffer text;
    const json_t *node;
    size_t i;

    if (awaited) {
        return mu_arena_strdup(&tool->arena, awaited);
    }
    mu_text_buffer_init(&text, &tool->arena);
    mu_text_buffer_add(&text, "%s", "");
    json_array_foreach(json_object_get(status, "nodes"), i, node)
    {
        if (!mu_status_fold_is_remote(node) &&
            (members ? !is_in_ring(members, node) : !mu_field_is_true(node, "online"))) {
            mu_text_buffer_add(&text, "%s%s", text.length > 0 ? ", " : "",
                               mu_field_text(node, "name"));
        }
    }
    return text.data;
}

/* Before the cluster has started, the status lists only their connections. */
static bool
has_remote_nodes(const json_t *status)
{
    const json_t *resource;
    size_t i;

    json_array_foreach(json_object_get(status, "resources"), i, resource)
    {
        if (mu_field_text(resource, "remote_node")) {
            return true;
        }
    }
    return false;
}

/* The missing nodes might have added the first remote node, so this holds for every cluster.
 * They cannot have done so before the last change that this node knows. */
static const char *
describe_remote_risk(struct mu_tool *tool, const json_t *cluster)
{
    const char *changed = mu_field_text(json_object_get(cluster, "changed"), "at");

    return mu_text_make(&tool->arena,
                        "remote nodes that were added after this node's last configuration "
                        "change%s%s%s must be powered off too, or their resources will run twice; "
                        "those that were removed after it will be fenced (see muster-recovery(7))",
                        changed ? " (" : "", changed ? changed : "", changed ? ")" : "");
}

/* A node with another key or address looks to itself as if all others were off. */
static int
outsiders_check(struct mu_tool *tool, const json_t *counts)
{
    const json_t *members = json_object_get(json_object_get(counts, "corosync"), "members");
    const struct mu_corosync_probe_result found =
        mu_corosync_probe_find_outsiders(tool, tool->is_forced ? NULL : members);
    const char *node = found.running;

    if (!node && found.answering) {
        mu_tool_warn(tool,
                     "node \"%s\" is not powered off: it answers, although not on its Corosync "
                     "port; if Corosync runs there with another address, resources will run twice",
                     found.answering);
    }
    if (!node) {
        return MU_TOOL_OK;
    }
    return mu_tool_fail(tool,
                        "cannot treat node \"%s\" as powered off: it answers, and its Corosync "
                        "port is open, so resources could run twice; compare its corosync.conf "
                        "and authkey with this node's (see OFFLINE NODES in muster-corosync(8)), "
                        "or power it off; if another machine has its address, use --force",
                        node);
}

static int
confirm(struct mu_tool *tool, const char *effect)
{
    if (tool->is_forced ||
        mu_tool_ask(tool, mu_text_make(&tool->arena,
                                       "%s. If a missing node is still running, resources "
                                       "will run twice (split brain). Continue",
                                       effect))) {
        return MU_TOOL_OK;
    }
    return mu_tool_fail(tool, "confirmation required: %s; verify that this is safe, then use --yes",
                        effect);
}

/* Only the daemon can report which nodes it has confirmed. */
static int
request_send(struct mu_tool *tool, const char *missing, bool takes_device_votes)
{
    json_t *request = json_pack("{s:s, s:s}", "request", "force-start", "value", missing);
    json_t *result = NULL;
    int code;

    mu_client_sign(tool, request);
    code = mu_client_ask(tool, request, &result);
    if (code) {
        return code;
    }
    if (!mu_tool_answer(tool, json_incref(result))) {
        mu_output_format("%s%s\n", mu_field_text(result, "text"),
                         *missing ? "" : "; no node was missing");
    }
    json_decref(result);
    if (takes_device_votes) {
        mu_tool_warn(tool, "the quorum device is not voting, and is disabled on this node "
                           "until all nodes have rejoined; after they have rejoined, check "
                           "\"muster status\": if the quorum device is still not voting, run "
                           "\"corosync-cfgtool -R\" and \"systemctl restart "
                           "corosync-qdevice\" on this node");
    }
    return mu_client_settle(tool);
}

int
mu_muster_cluster_force_start(struct mu_tool *tool, int argc, char **argv)
{
    json_t *status = NULL;
    json_t *counts = NULL;
    const json_t *cluster;
    const char *missing;
    const char *effect;
    const char *risk;
    bool has_remotes;
    bool takes_device_votes;
    bool disarms;
    int code = tool->file ? mu_tool_fail(tool, MU_MUSTER_LIVE_ONLY) : mu_live_status(tool, &status);

    (void)argc;
    (void)argv;
    if (!code && mu_local_daemon_is_remote()) {
        code = mu_tool_fail(tool, MU_LOCAL_DAEMON_MEMBERS_ONLY);
    }
    if (!code && !tool->is_forced && mu_adoption_is_unfinished(status)) {
        code = mu_tool_fail(tool, MU_ADOPTION_UNFINISHED);
    }
    if (!code) {
        code = mu_client_ask(tool, json_pack("{s:s}", "request", "counts"), &counts);
    }
    missing = missing_nodes_text(tool, status, counts);
    code = code || !*missing ? code : outsiders_check(tool, counts);
    cluster = json_object_get(status, "cluster");
    takes_device_votes =
        !mu_field_is_true(cluster, "quorate") &&
        json_is_false(json_object_get(json_object_get(cluster, "quorum_device"), "voting"));
    disarms = *missing && json_is_object(json_object_get(cluster, "self_fencing"));
    has_remotes = has_remote_nodes(status);
    risk = describe_remote_risk(tool, cluster);
    json_decref(counts);
    json_decref(status);
    if (code) {
        return code;
    }
    effect =
        mu_text_make(&tool->arena, "the cluster would start with this node's configuration%s%s%s%s",
                     *missing ? ", and treat " : "", missing, *missing ? " as powered off" : "",
                     disarms ? "; self-fencing is suspended until the other nodes rejoin" : "");
    if (*missing) {
        effect = mu_text_make(&tool->arena, "%s; %s; %s", effect, risk, majority_risk);
    }
    if (tool->is_dry_run) {
        if (!mu_tool_answer(tool, json_pack("{s:s}", "text", effect))) {
            mu_output_format("%s\n", effect);
        }
        return MU_TOOL_OK;
    }
    code = confirm(tool, effect);
    if (!code && *missing && has_remotes) {
        mu_tool_warn(tool, "%s", risk); /* --yes skips the question that has it. */
    }
    if (!code && *missing) {
        mu_tool_warn(tool, "%s", majority_risk);
    }
    return code ? code : request_send(tool, missing, takes_device_votes);
}
