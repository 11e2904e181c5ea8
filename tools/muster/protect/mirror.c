/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/protect/mirror.h"

#include "base/ip.h"
#include "base/scan.h"
#include "doc/doc_query.h"
#include "model/names.h"
#include "sys/clock.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/client/live.h"
#include "whatif/inject.h"

enum { STATE_WAIT_MS = 180000, INTERRUPT_CHECK_MS = 3000 };

static char *
param_get(const struct mu_mirror *mirror, const char *name)
{
    return mu_arena_strdup(&mirror->tool->arena, mu_edit_get(mirror->protect->edit->doc, mirror->id,
                                                             MU_EDIT_PARAMS, name));
}

struct mu_mirror *
mu_mirror_read(struct mu_protect *protect)
{
    struct mu_arena *arena = &protect->tool->arena;
    struct mu_mirror *mirror = mu_arena_new(arena, struct mu_mirror, 1);
    const struct mu_doc_element *primitive;
    const char *disk;
    const char *node;
    json_t *host;

    *mirror = (struct mu_mirror){.protect = protect,
                                 .tool = protect->tool,
                                 .id = mu_text_make(arena, "%s-drbd", protect->name),
                                 .clone_id = mu_text_make(arena, "%s-mirror", protect->name),
                                 .resource = protect->name,
                                 .hosts = mu_protect_keep_json(protect, json_object()),
                                 .disks = mu_protect_keep_json(protect, json_object()),
                                 .facts = mu_protect_keep_json(protect, json_object())};
    primitive = mu_protect_find_object(protect->edit->doc, mirror->id);
    mirror->is_configured =
        primitive && mu_doc_attribute_equals(primitive, "provider", "muster") &&
        mu_doc_attribute_equals(primitive, "type", "drbd") &&
        mu_doc_attribute_equals(mu_doc_parent(primitive), "id", mirror->clone_id);
    if (!mirror->is_configured) {
        return mirror;
    }
    mirror->resource = param_get(mirror, "resource");
    mirror->minor = param_get(mirror, "minor");
    mirror->port = param_get(mirror, "port");
    disk = param_get(mirror, "disk");
    mu_protect_parse_pairs(arena, param_get(mirror, "hosts"), mirror->hosts);
    if (disk && *disk != '/') {
        mu_protect_parse_pairs(arena, disk, mirror->disks);
        return mirror;
    }
    json_object_foreach(mirror->hosts, node, host)
    {
        mu_field_set(mirror->disks, node, json_string(disk));
    }
    return mirror;
}

static const char *
disks_format(const struct mu_mirror *mirror)
{
    const json_t *first = json_object_iter_value(json_object_iter(mirror->disks));
    const char *node;
    json_t *disk;

    json_object_foreach(mirror->disks, node, disk)
    {
        if (!json_equal(disk, first)) {
            return mu_protect_format_pairs(&mirror->tool->arena, mirror->disks);
        }
    }
    return json_string_value(first);
}

int
mu_mirror_write_nodes(struct mu_cib_edit *edit, const struct mu_mirror *mirror)
{
    const struct mu_edit_value disk = {MU_EDIT_PARAMS, "disk", disks_format(mirror)};
    const struct mu_edit_value hosts = {
        MU_EDIT_PARAMS, "hosts", mu_protect_format_pairs(&mirror->tool->arena, mirror->hosts)};
    int code = mu_protect_write_value(edit, mirror->id, disk);

    code = code ? code : mu_protect_write_value(edit, mirror->id, hosts);
    return code ? code : mu_protect_write_limit(edit, mirror->protect, mirror->clone_id);
}

int
mu_mirror_add_host(struct mu_mirror *mirror, const struct mu_takeover_node *node)
{
    const char *host = mu_field_text(mirror->hosts, node->name);
    struct mu_ip ip;

    if (!mu_field_contains(json_object_get(node->facts, "addresses"), host)) {
        host = mu_field_text(node->facts, "host");
    }
    if (node->is_remote || !mu_ip_parse(host, &ip)) {
        return mu_tool_fail(
            mirror->tool, "node \"%s\" cannot hold a copy: %s", node->name,
            node->is_remote ? "it is a remote node; specify a cluster member"
                            : mu_field_text_or(node->facts, "error", "its IP address is unknown"));
    }
    mu_field_set(mirror->hosts, node->name, json_string(host));
    return MU_TOOL_OK;
}

int
mu_mirror_commit(struct mu_mirror *mirror, mu_cib_edit_change *change)
{
    const struct mu_tool_voice voice = mu_tool_hush(mirror->tool);
    const int code = mu_cib_edit_run(mirror->tool, change, mirror);

    mu_tool_speak(mirror->tool, voice);
    return code;
}

int
mu_mirror_run_action(struct mu_mirror *mirror, const char *action, mu_protect_filter *filter)
{
    struct mu_protect *protect = mirror->protect;
    json_auto_t *replies = json_object();
    json_t *before = protect->setup;
    const char *node;
    json_t *reply;
    int code;

    protect->setup = mu_protect_keep_json(
        protect,
        json_pack("{s:s, s:s, s:s*, s:s*, s:s*, s:s, s:s*}", "agent", "drbd", "action", action,
                  "resource", mirror->resource, "minor", mirror->minor, "port", mirror->port,
                  "hosts", mu_protect_format_pairs(&mirror->tool->arena, mirror->hosts), "disk",
                  disks_format(mirror)));
    code = mu_protect_collect_step(protect, "setup", filter, replies);
    protect->setup = before;
    json_object_foreach(replies, node, reply)
    {
        if (mu_field_text(reply, "error")) {
            code =
                mu_tool_fail(mirror->tool, "node \"%s\": %s", node, mu_field_text(reply, "error"));
        }
        (void)json_object_update_missing(reply, json_object_get(mirror->facts, node));
        mu_field_set(mirror->facts, node, json_incref(reply));
    }
    return code;
}

bool
mu_mirror_has_fact(const struct mu_mirror *mirror, const char *node, const char *name)
{
    return mu_field_is_true(json_object_get(mirror->facts, node), name);
}

int
mu_mirror_check_unused(const struct mu_mirror *mirror, const char *node)
{
    const char *disk = mu_field_text(mirror->disks, node);

    if (mu_mirror_has_fact(mirror, node, "used")) {
        return mu_tool_fail(
            mirror->tool,
            "disk %s of node \"%s\" has a copy of an earlier mirror; if its data is no longer needed, run \"wipefs --all %s\" on that node",
            disk, node, disk);
    }
    return MU_TOOL_OK;
}

void
mu_mirror_check_path(const struct mu_mirror *mirror, const char *disk)
{
    if (disk && (mu_scan_has_prefix(disk, "/dev/sd") || mu_scan_has_prefix(disk, "/dev/nvme") ||
                 mu_scan_has_prefix(disk, "/dev/dm-"))) {
        mu_tool_warn(
            mirror->tool,
            "%s can name another disk after a reboot, and the node then has no copy; prefer a logical volume, or a link in /dev/disk/by-partlabel or /dev/disk/by-path",
            disk);
    }
}

int
mu_mirror_check_managed(const struct mu_mirror *mirror)
{
    json_auto_t *status = NULL;
    const int code = mu_live_status(mirror->tool, &status);

    if (!code && !mu_field_is_true(json_object_get(status, "cluster"), "quorate")) {
        return mu_tool_fail(
            mirror->tool,
            "the cluster has no quorum; start the other nodes or, if they are powered off, run \"muster cluster force-start\"");
    }
    mu_field_foreach(one, status, "resources")
    {
        if (mu_live_is_below(status, one, mirror->clone_id) && !mu_field_is_true(one, "managed")) {
            return mu_tool_fail(
                mirror->tool, "clone \"%s\" is unmanaged or in maintenance; see \"muster status\"",
                mirror->clone_id);
        }
    }
    return code;
}

struct wait {
    const struct mu_mirror *mirror;
    const char *node, *states;
    const char *state, *problem; /* Borrowed from the last status. */
};

static bool
has_state(const json_t *status, void *context)
{
    struct wait *wait = context;

    wait->state = "stopped";
    wait->problem = NULL;
    mu_field_foreach(one, status, "resources")
    {
        if (mu_text_is_instance(mu_field_text_or(one, "id", ""), wait->mirror->id) &&
            mu_field_contains(json_object_get(one, "nodes"), wait->node)) {
            wait->state = mu_field_text_or(json_object_get(one, "replication"), "state", "unknown");
            wait->problem = mu_field_text(json_object_get(one, "replication"), "problem");
        }
    }
    return mu_names_is_among(wait->state, wait->states);
}

int
mu_mirror_await_state(const struct mu_mirror *mirror, const char *node, const char *states)
{
    struct mu_tool *tool = mirror->tool;
    const struct mu_instant deadline =
        mu_instant_after(mu_clock_now(), mu_tool_timeout_ms(tool, STATE_WAIT_MS));
    struct wait wait = {.mirror = mirror, .node = node, .states = states};

    while (!mu_protect_is_interrupted()) {
        json_auto_t *status = NULL;
        bool is_done = false;
        const int code =
            mu_live_wait(tool, INTERRUPT_CHECK_MS, has_state, &wait, &status, &is_done);

        if (code || has_state(status, &wait)) {
            return code;
        }
        if (mu_clock_now().ms >= deadline.ms) {
            return mu_tool_fail(
                tool,
                "timed out waiting for clone \"%s\": its state on node \"%s\" is %s%s%s; see \"muster why %s\"",
                mirror->clone_id, node, wait.state, wait.problem ? ": " : "",
                wait.problem ? wait.problem : "", mirror->clone_id);
        }
    }
    return MU_TOOL_FAILED;
}

void
mu_mirror_predict_score(const struct mu_mirror *mirror, const char *node, const char *score)
{
    struct mu_protect *protect = mirror->protect;
    struct mu_arena *arena = &mirror->tool->arena;
    const uint32_t index = mu_status_find_node(protect->after->status, node);

    if (index != MU_CONFIG_NONE) {
        protect->after = mu_inject_attribute(arena, protect->after, index,
                                             mu_text_make(arena, "master-%s", mirror->id), score);
    }
}
