/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster mirror": the decisions about a mirror that only an administrator can make. The agent
 * checks a promotion or a discard again, because the state can change during the prompt. */

#include "agents/drbd/names.h"
#include "base/array.h"
#include "doc/doc_query.h"
#include "model/names.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/client/client.h"
#include "tools/common/client/request.h"
#include "tools/common/client/snapshot.h"
#include "tools/muster/commands.h"
#include "tools/muster/protect/mirror.h"

enum { MIB = 1 << 20 };

/* The node that the command acts on is the holder of the takeover. */
struct repair {
    struct mu_protect protect; /* It comes first, because callbacks receive its address. */
    int (*run)(struct repair *repair);
    struct mu_tool *tool;
    struct mu_mirror *mirror;
    const char *name;
    const char *node;
    const char *peer;
    const char *current; /* The nodes of the agent's record, or null for both. */
    bool accepts_new_node;
};

static bool
node_is(const struct repair *repair, const char *fact)
{
    return mu_mirror_has_fact(repair->mirror, repair->node, fact);
}

static bool
peer_is(const struct repair *repair, const char *fact)
{
    return mu_mirror_has_fact(repair->mirror, repair->peer, fact);
}

static bool
is_recorded(const struct repair *repair, const char *node)
{
    return !repair->current || mu_names_is_among(node, repair->current);
}

static long long
bytes_get(const struct repair *repair, const char *node, const char *fact)
{
    return mu_field_number(json_object_get(repair->mirror->facts, node), fact);
}

#define ANNOUNCE(repair, step, ...) \
    mu_protect_announce_step(&(repair)->protect, step, mu_protect_is_holder, \
                             mu_text_make(&(repair)->tool->arena, __VA_ARGS__))

static int
steps_confirm(struct repair *repair)
{
    struct mu_protect *protect = &repair->protect;
    int code = mu_protect_report_findings(protect);

    if (!code && !protect->after) {
        code = mu_snapshot_foretell(repair->tool, protect->edit->doc, &protect->after);
    }
    return code ? code : mu_protect_confirm(protect, protect->edit, protect->after);
}

static int
request_send(const struct repair *repair, const char *request, const char *const *fields)
{
    const struct mu_tool_voice voice = mu_tool_hush(repair->tool);
    const int code = mu_request_send(repair->tool, request, fields);

    mu_tool_speak(repair->tool, voice);
    return code;
}

/* A request that has timed out is withdrawn, so that it cannot take effect in another situation. */
static int
agent_ask(struct repair *repair, const char *prefix, const char *states)
{
    const char *name = mu_text_make(&repair->tool->arena, "%s%s", prefix, repair->mirror->id);
    int code =
        request_send(repair, "attribute",
                     (const char *[]){"node", repair->node, "name", name, "value", "true", NULL});

    if (!code && mu_mirror_await_state(repair->mirror, repair->node, states)) {
        (void)request_send(
            repair, "attribute",
            (const char *[]){"node", repair->node, "name", name, "value", NULL, NULL});
        return MU_TOOL_FAILED;
    }
    return code;
}

static int
copy_require(const struct repair *repair)
{
    if (!node_is(repair, "started")) {
        return mu_tool_fail(repair->tool,
                            "mirror \"%s\" is not running on node \"%s\"; see \"muster why %s\"",
                            repair->name, repair->node, repair->mirror->clone_id);
    }
    if (!node_is(repair, "attached")) {
        return mu_tool_fail(repair->tool,
                            "node \"%s\" has no working disk; run \"muster mirror replace %s %s\"",
                            repair->node, repair->name, repair->node);
    }
    return MU_TOOL_OK;
}

/* No copy is given up unless the other one is in use. */
static int
source_require(const struct repair *repair)
{
    if (node_is(repair, "primary") && node_is(repair, "connected")) {
        return mu_tool_fail(repair->tool,
                            "node \"%s\" is the primary; first run \"muster resource move %s %s\"",
                            repair->node, repair->name, repair->peer);
    }
    if (node_is(repair, "primary") || !is_recorded(repair, repair->peer) ||
        !peer_is(repair, "up_to_date")) {
        return mu_tool_fail(
            repair->tool,
            "cannot overwrite the copy of node \"%s\": the copy of node \"%s\" is offline or not known to be current; to continue with that copy, first run \"muster mirror promote %s %s\"",
            repair->node, repair->peer, repair->name, repair->peer);
    }
    return MU_TOOL_OK;
}

static int
unchanged_report(const struct repair *repair)
{
    mu_protect_report_unchanged(&repair->protect, repair->protect.edit, repair->node);
    return MU_TOOL_OK;
}

static int
copying_report(const struct repair *repair, int code)
{
    if (!code) {
        mu_tool_say(repair->tool,
                    "%s receives the data of %s; \"muster status\" shows the progress",
                    repair->node, repair->peer);
    }
    return code;
}

static int
copy_promote(struct repair *repair)
{
    struct mu_protect *protect = &repair->protect;
    int code = copy_require(repair);

    if (code || (node_is(repair, "primary") && is_recorded(repair, repair->node))) {
        return code ? code : unchanged_report(repair);
    }
    if (node_is(repair, "connected") && peer_is(repair, "up_to_date") &&
        is_recorded(repair, repair->peer)) {
        return mu_tool_fail(
            repair->tool,
            "node \"%s\" is connected to a current copy, so no data needs to be given up; run \"muster resource move %s %s\"",
            repair->node, repair->name, repair->node);
    }
    if (!node_is(repair, "consistent")) {
        mu_takeover_add_finding(
            &protect->takeover, MU_TAKEOVER_FORCIBLE, NULL,
            "the copy of node \"%s\" is incomplete, and its files are probably corrupt; bring node \"%s\" back or, as a last resort, use --force",
            repair->node, repair->peer);
    }
    ANNOUNCE(repair, "promote",
             "declare this copy current; all writes that only %s has are lost (%s)", repair->peer,
             is_recorded(repair, repair->node)
                 ? "none are recorded, but that node might have continued alone"
                 : "the cluster has recorded that there can be such writes");
    if (mu_snapshot_foretell(repair->tool, protect->edit->doc, &protect->after)) {
        return MU_TOOL_FAILED;
    }
    mu_mirror_predict_score(repair->mirror, repair->node, "10000");
    mu_mirror_predict_score(repair->mirror, repair->peer, "-INFINITY");
    code = steps_confirm(repair);
    if (code || repair->tool->is_dry_run) {
        return code;
    }
    code = agent_ask(repair, MU_DRBD_REQUEST_PROMOTE, "primary");
    if (!code) {
        mu_tool_say(repair->tool, "%s is the primary of %s", repair->node, repair->name);
    }
    return code;
}

static int
copy_discard(struct repair *repair)
{
    int code = copy_require(repair);

    if (code || (node_is(repair, "connected") && !node_is(repair, "primary"))) {
        return code ? code : unchanged_report(repair);
    }
    if (node_is(repair, "connected")) {
        return mu_tool_fail(
            repair->tool,
            "mirror \"%s\" is connected, so it has no split brain; see \"muster status\"",
            repair->name);
    }
    ANNOUNCE(repair, "discard",
             "overwrite this copy with that of %s; all writes that only %s has are lost",
             repair->peer, repair->node);
    code = source_require(repair);
    code = code ? code : steps_confirm(repair);
    if (code || repair->tool->is_dry_run) {
        return code;
    }
    return copying_report(repair,
                          agent_ask(repair, MU_DRBD_REQUEST_DISCARD, "copying catchup sync"));
}

/* Limits the takeover to the nodes of the mirror, and makes 'node' its holder. */
static void
nodes_select(struct repair *repair)
{
    struct mu_protect *protect = &repair->protect;
    struct mu_takeover *takeover = &protect->takeover;

    MU_KEEP_IF(node, takeover->nodes.items, takeover->nodes.count,
               json_object_get(repair->mirror->hosts, node->name) != NULL);
    takeover->holder = MU_FIND(node, takeover->nodes.items, takeover->nodes.count,
                               mu_text_equal_or_null(node->name, repair->node));
    protect->nodes = mu_protect_keep_json(protect, json_array());
    for (size_t i = 0; i < takeover->nodes.count; i++) {
        (void)json_array_append_new(protect->nodes, json_string(takeover->nodes.items[i].name));
    }
}

static const char *
other_host_find(const struct repair *repair, const char *node)
{
    const char *name;
    json_t *host;

    json_object_foreach(repair->mirror->hosts, name, host)
    {
        if (!mu_text_equal_or_null(name, node)) {
            return mu_arena_strdup(&repair->tool->arena, name);
        }
    }
    return NULL;
}

/* Returns the primary, or else a node with current data, or else either node. */
static const char *
source_find(const struct repair *repair)
{
    const char *first = other_host_find(repair, NULL);
    const char *second = other_host_find(repair, first);

    return !mu_mirror_has_fact(repair->mirror, second, "primary") && is_recorded(repair, first) &&
                   mu_mirror_has_fact(repair->mirror, first, "up_to_date")
               ? first
               : second;
}

static int
nodes_write(struct mu_cib_edit *edit, void *context)
{
    const struct mu_mirror *mirror = context;
    const int code = mu_mirror_write_nodes(edit, mirror);

    return code ? code : mu_protect_write_limit(edit, mirror->protect, mirror->protect->name);
}

/* The configured disk may keep its data: DRBD determines what it lacks. */
static int
disk_review(struct repair *repair, bool is_configured)
{
    struct mu_mirror *mirror = repair->mirror;
    const char *disk = mu_field_text(mirror->disks, repair->node);
    const long long size = bytes_get(repair, repair->peer, "size");
    int code = mu_mirror_run_action(mirror, "check-disk", mu_protect_is_holder);

    code = code || is_configured ? code : mu_mirror_check_unused(mirror, repair->node);
    if (!code && bytes_get(repair, repair->node, "capacity") < size) {
        return mu_tool_fail(
            repair->tool,
            "disk %s of node \"%s\" is too small by %lld MiB; specify a larger --disk", disk,
            repair->node, (size - bytes_get(repair, repair->node, "capacity") + MIB - 1) / MIB);
    }
    if (node_is(repair, "attached")) {
        ANNOUNCE(repair, "detach", "give up the copy on the present disk, without erasing it");
    }
    if (node_is(repair, "used")) {
        ANNOUNCE(repair, "attach", "attach the copy on %s again", disk);
    } else {
        ANNOUNCE(repair, "replace", "overwrite %s with the data of %s", disk, repair->peer);
    }
    return code;
}

static int
node_review(struct repair *repair)
{
    struct mu_mirror *mirror = repair->mirror;
    const int code = mu_mirror_run_action(mirror, "inspect", mu_protect_is_holder);
    const json_t *facts = json_object_get(mirror->facts, repair->node);

    if (!code && (node_is(repair, "name_is_taken") ||
                  !mu_field_contains(json_object_get(facts, "minors"), mirror->minor))) {
        return mu_tool_fail(
            repair->tool,
            "node \"%s\" already has the DRBD resource \"%s\" or the minor %s; see \"drbdadm dump\" on that node",
            repair->node, mirror->resource, mirror->minor);
    }
    return code;
}

/* The commit follows the metadata, so that the agent never starts with a foreign disk. */
static int
replacement_run(struct repair *repair, bool keeps_disk)
{
    struct mu_mirror *mirror = repair->mirror;
    int code = mu_mirror_run_action(mirror, "describe", NULL);

    code = code ? code : source_require(repair);
    if (!code && !keeps_disk) {
        code = mu_mirror_run_action(mirror, "create", mu_protect_is_holder);
    }
    if (!code && !keeps_disk && node_is(repair, "attached")) {
        code = mu_mirror_run_action(mirror, "detach", mu_protect_is_holder);
    }
    code = code ? code : mu_mirror_commit(mirror, nodes_write);
    if (!code && node_is(repair, "started")) {
        code = mu_mirror_run_action(mirror, "attach", mu_protect_is_holder);
    } else if (!code) {
        code = request_send(
            repair, "cleanup",
            (const char *[]){"resource", mirror->clone_id, "node", repair->node, NULL});
    }
    if (!code && repair->protect.takeover.holder->is_standby) {
        mu_tool_say(repair->tool, "the copy starts after \"muster node online %s\"", repair->node);
        return code;
    }
    return copying_report(
        repair, code ? code : mu_mirror_await_state(mirror, repair->node, "copying catchup sync"));
}

static int
copy_replace(struct repair *repair)
{
    struct mu_mirror *mirror = repair->mirror;
    const char *old = other_host_find(repair, repair->peer);
    const char *disk = mu_arguments_text(repair->tool, "--disk");
    const bool is_new = !mu_text_equal(old, repair->node);
    const bool is_same = !is_new && (!disk || mu_field_text_equals(mirror->disks, old, disk));
    const bool keeps_disk = is_same && node_is(repair, "attached");
    int code = mu_mirror_add_host(mirror, repair->protect.takeover.holder);

    mu_mirror_check_path(mirror, disk);
    mu_field_set(mirror->disks, repair->node,
                 json_string(disk ? disk : mu_field_text(mirror->disks, old)));
    if (is_new) {
        (void)json_object_del(mirror->hosts, old);
        (void)json_object_del(mirror->disks, old);
        ANNOUNCE(repair, "join", "take the place of %s, whose copy is given up but not erased",
                 old);
    }
    nodes_select(repair);
    code = code ? code : nodes_write(repair->protect.edit, mirror);
    if (!code && keeps_disk && !mu_cib_edit_has_changed(repair->protect.edit)) {
        return unchanged_report(repair);
    }
    code = code ? code : source_require(repair);
    code = code || node_is(repair, "started") ? code : node_review(repair);
    code = code || keeps_disk ? code : disk_review(repair, is_same);
    code = code ? code : steps_confirm(repair);
    if (code || repair->tool->is_dry_run) {
        return code;
    }
    code = replacement_run(repair, keeps_disk);
    if (!code && !node_is(repair, "used")) {
        mu_tool_say(repair->tool, "if %s is a new machine, also run \"muster protect --name %s\"",
                    repair->node, repair->name);
    }
    return code;
}

static int
mirror_grow(struct repair *repair)
{
    const char *smaller =
        bytes_get(repair, repair->peer, "capacity") < bytes_get(repair, repair->node, "capacity")
            ? repair->peer
            : repair->node;
    const long long capacity = bytes_get(repair, smaller, "capacity");
    int code;

    if (!node_is(repair, "primary") || !node_is(repair, "connected") ||
        !node_is(repair, "up_to_date") || !peer_is(repair, "up_to_date") ||
        !*repair->protect.places) {
        return mu_tool_fail(
            repair->tool,
            "cannot grow mirror \"%s\": the service must be running, with two current copies; see \"muster status\"",
            repair->name);
    }
    /* The file system can still be smaller, after an interruption or a replacement of the disks. */
    if (capacity <= bytes_get(repair, repair->node, "size")) {
        mu_tool_warn(
            repair->tool,
            "the mirror already fills disk %s of node \"%s\"; for more space, enlarge the disks of both nodes",
            mu_field_text(repair->mirror->disks, smaller), smaller);
    }
    ANNOUNCE(repair, "grow",
             "grow the mirror and its file system to %lld MiB, which cannot be undone",
             capacity / MIB);
    code = steps_confirm(repair);
    if (code || repair->tool->is_dry_run) {
        return code;
    }
    code = mu_mirror_run_action(repair->mirror, "grow", mu_protect_is_holder);
    code = code ? code : mu_mirror_run_action(repair->mirror, "finish-growth", NULL);
    if (!code) {
        mu_tool_say(repair->tool, "%s has %lld MiB", repair->name,
                    bytes_get(repair, repair->node, "size") / MIB);
    }
    return code;
}

/* Describes the copies, and completes 'node' and 'peer'. */
static int
nodes_examine(struct repair *repair)
{
    struct mu_takeover *takeover = &repair->protect.takeover;
    const struct mu_takeover_node *found =
        MU_FIND(one, takeover->nodes.items, takeover->nodes.count,
                mu_text_equal_or_null(one->name, repair->node));
    const struct mu_takeover_node named = found ? *found : (struct mu_takeover_node){0};
    const bool is_outside = repair->node && !json_object_get(repair->mirror->hosts, repair->node);
    int code;

    if (repair->node && (!found || (is_outside && !repair->accepts_new_node))) {
        return mu_tool_fail(repair->tool, "node \"%s\" %s; see \"muster status\"", repair->node,
                            found ? "has no copy of the mirror" : "not found");
    }
    if (mu_field_text(named.facts, "error")) {
        return mu_tool_fail(repair->tool, "cannot examine node \"%s\": %s", repair->node,
                            mu_field_text(named.facts, "error"));
    }
    nodes_select(repair);
    code = mu_mirror_run_action(repair->mirror, "describe", NULL);
    repair->node = repair->node ? repair->node : source_find(repair);
    repair->peer = is_outside ? source_find(repair) : other_host_find(repair, repair->node);
    nodes_select(repair);
    if (is_outside) {
        takeover->holder = mu_vec_add(takeover->arena, &takeover->nodes);
        *takeover->holder = named;
    }
    return code;
}

static int
repair_run(struct mu_cib_edit *edit, void *context)
{
    struct repair *repair = context;
    struct mu_arena *arena = &edit->tool->arena;
    struct mu_mirror *mirror = mu_mirror_read(&repair->protect);
    const struct mu_doc_element *record = mu_doc_first_with(
        mu_protect_find_object(edit->doc, mu_text_make(arena, MU_DRBD_RECORD_SET, mirror->id)),
        "nvpair", "name", mu_text_make(arena, MU_DRBD_RECORD_CURRENT, mirror->id));
    int code;

    if (json_object_size(mirror->hosts) != 2) {
        return mu_tool_fail(
            edit->tool,
            "mirror \"%s\" not found; specify the group that \"muster protect --disk\" has created",
            repair->name);
    }
    repair->mirror = mirror;
    repair->current = mu_arena_strdup(arena, mu_doc_get(record, "value"));
    code = mu_mirror_check_managed(mirror);
    code = code ? code : mu_protect_examine_nodes(&repair->protect, edit->doc);
    code = code ? code : nodes_examine(repair);
    code = code ? code : repair->run(repair);
    return code || edit->tool->is_dry_run ? code : mu_client_settle(edit->tool);
}

static int
command_run(struct mu_tool *tool, struct repair repair)
{
    repair.tool = tool;
    repair.protect =
        (struct mu_protect){.tool = tool, .takeover.arena = &tool->arena, .nodes_option = "all"};
    mu_protect_set_name(&repair.protect, repair.name);
    return mu_protect_run_command(&repair.protect, repair_run);
}

int
mu_muster_mirror_promote(struct mu_tool *tool, int argc, char **argv)
{
    return command_run(tool,
                       (struct repair){.run = copy_promote, .name = argv[0], .node = argv[1]});
}

int
mu_muster_mirror_discard(struct mu_tool *tool, int argc, char **argv)
{
    return command_run(tool,
                       (struct repair){.run = copy_discard, .name = argv[0], .node = argv[1]});
}

int
mu_muster_mirror_replace(struct mu_tool *tool, int argc, char **argv)
{
    const char *disk = mu_arguments_text(tool, "--disk");

    if (disk && (*disk != '/' || !mu_doc_can_hold(disk))) {
        return mu_error_invalid_value(tool, disk, "--disk",
                                      "a block device, such as /dev/vg0/shop");
    }
    return command_run(
        tool, (struct repair){
                  .run = copy_replace, .name = argv[0], .node = argv[1], .accepts_new_node = true});
}

int
mu_muster_mirror_grow(struct mu_tool *tool, int argc, char **argv)
{
    return command_run(tool, (struct repair){.run = mirror_grow, .name = argv[0]});
}
