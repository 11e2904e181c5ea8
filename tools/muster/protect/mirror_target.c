/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The target that makes one DRBD device of the disks of two nodes.
 *
 * The clone is committed before the files are copied, so that DRBD's fencing works during the copy.
 * Until the group is committed too, the constraint NAME-mirror-setup keeps the primary on the node
 * that has the files. The clone is also unmanaged then: the cluster does not know the mount of the
 * copy, so a demotion would fail, and the node would be fenced. */

#include <errno.h>
#include <inttypes.h>
#include <sys/random.h>

#include "agents/drbd/names.h"
#include "base/array.h"
#include "cib/cib_request.h"
#include "doc/doc_query.h"
#include "model/replication_mark.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/client/request.h"
#include "tools/muster/protect/data.h"
#include "tools/muster/protect/mirror.h"
#include "whatif/inject.h"

static const char *
pin_id_make(const struct mu_mirror *mirror)
{
    return mu_text_make(&mirror->tool->arena, "%s-setup", mirror->clone_id);
}

static void
record_remove(struct mu_cib_edit *edit, const struct mu_mirror *mirror)
{
    mu_protect_remove_object(edit,
                             mu_text_make(&edit->tool->arena, MU_DRBD_RECORD_SET, mirror->id));
}

/* The nodes know nothing of a mirror that is stopped. */
static bool
is_value_configured(const struct mu_doc *cib, const char *param, const char *value)
{
    const struct mu_doc_element *resources = mu_cib_request_find_section(cib, "resources");

    MU_DOC_FOREACH_IN_TREE(one, resources)
    {
        if (mu_doc_attribute_equals(one, "type", "drbd") &&
            mu_text_equal_or_null(mu_edit_get(cib, mu_doc_get(one, "id"), MU_EDIT_PARAMS, param),
                                  value)) {
            return true;
        }
    }
    return false;
}

static const char *
value_choose(const struct mu_mirror *mirror, const char *param, const char *list)
{
    const struct mu_takeover_node *nodes = mirror->protect->takeover.nodes.items;
    const json_t *others = json_object_get(json_object_get(mirror->facts, nodes[1].name), list);

    mu_field_foreach(one, json_object_get(mirror->facts, nodes[0].name), list)
    {
        if (mu_field_contains(others, json_string_value(one)) &&
            !is_value_configured(mirror->protect->edit->doc, param, json_string_value(one))) {
            return mu_arena_strdup(&mirror->tool->arena, json_string_value(one));
        }
    }
    return NULL;
}

/* Runs an action that examines the disks. */
static int
disks_check(struct mu_mirror *mirror, const char *action)
{
    const struct mu_takeover_node *nodes = mirror->protect->takeover.nodes.items;
    int code = mu_mirror_run_action(mirror, action, NULL);

    code = code ? code : mu_mirror_check_unused(mirror, nodes[0].name);
    return code ? code : mu_mirror_check_unused(mirror, nodes[1].name);
}

static int
params_choose(struct mu_mirror *mirror)
{
    const struct mu_protect *protect = mirror->protect;
    const struct mu_takeover_node *nodes = protect->takeover.nodes.items;
    int code = MU_TOOL_OK;

    for (size_t i = 0; !code && i < 2; i++) {
        mu_field_set(mirror->disks, nodes[i].name, json_string(protect->data->disk));
        code = mu_mirror_add_host(mirror, &nodes[i]);
    }
    code = code ? code : mu_mirror_run_action(mirror, "inspect", NULL);
    if (code) {
        return code;
    }
    if (mu_protect_find_object(protect->edit->doc, mirror->id) ||
        mu_protect_find_object(protect->edit->doc, mirror->clone_id) ||
        MU_ANY(node, nodes, 2, mu_mirror_has_fact(mirror, node->name, "name_is_taken"))) {
        return mu_tool_reject(
            mirror->tool, MU_TOOL_FAILED, "--name",
            "object \"%s\" or \"%s\", or the DRBD resource \"%s\", already exists; specify another --name",
            mirror->id, mirror->clone_id, mirror->resource);
    }
    mirror->minor = value_choose(mirror, "minor", "minors");
    mirror->port = value_choose(mirror, "port", "ports");
    if (!mirror->minor || !mirror->port) {
        return mu_tool_fail(
            mirror->tool,
            "the nodes have no free DRBD minor, or no free TCP port from %d to %d; put several services on one mirror",
            MU_DRBD_PORT_FIRST, MU_DRBD_PORT_LAST);
    }
    mu_mirror_check_path(mirror, protect->data->disk);
    code = disks_check(mirror, "check-disk");
    return code ? code : mu_mirror_run_action(mirror, "probe", NULL);
}

static int
options_compare(const struct mu_mirror *mirror)
{
    const struct mu_protect *protect = mirror->protect;
    const struct mu_takeover *takeover = &protect->takeover;
    const char *disk = protect->data->disk;

    if (MU_ANY(node, takeover->nodes.items, takeover->nodes.count,
               !json_object_get(mirror->hosts, node->name)) ||
        (disk && !MU_ANY(node, takeover->nodes.items, takeover->nodes.count,
                         mu_field_text_equals(mirror->disks, node->name, disk)))) {
        return mu_tool_fail(
            mirror->tool,
            "mirror \"%s\" has other nodes or disks (%s); specify those, or change them with \"muster mirror replace\"",
            protect->name, mu_protect_format_pairs(takeover->arena, mirror->disks));
    }
    return MU_TOOL_OK;
}

/* Sets protect->mirror only if there is a mirror to set up. */
static int
mirror_review(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    const struct mu_takeover_node *idle;
    struct mu_mirror *mirror;
    int code;

    if (!protect->data || protect->data->kind != MU_DATA_MIRROR) {
        return MU_TOOL_OK;
    }
    mirror = mu_mirror_read(protect);
    code = mirror->is_configured ? options_compare(mirror) : MU_TOOL_OK;
    if (code || protect->data->is_configured ||
        MU_ANY(one, takeover->findings.items, takeover->findings.count,
               one->level == MU_TAKEOVER_REFUSAL)) {
        return code;
    }
    /* An interrupted command leaves its own maintenance behind. */
    idle = MU_FIND(node, takeover->nodes.items, takeover->nodes.count,
                   node->is_standby ||
                       (node->is_in_maintenance &&
                        !mu_protect_find_object(protect->edit->doc, protect->data->hold_id)));
    if (idle) {
        return mu_tool_fail(
            protect->tool,
            "cannot start the mirror: node \"%s\" is in standby or maintenance; see \"muster status\"",
            idle->name);
    }
    code = mirror->is_configured ? MU_TOOL_OK : params_choose(mirror);
    if (!code) {
        protect->data->device = mu_text_make(takeover->arena, "/dev/drbd%s", mirror->minor);
        protect->mirror = mirror;
    }
    return code;
}

static int
clone_manage(struct mu_cib_edit *edit, const struct mu_mirror *mirror, const char *role)
{
    const struct mu_edit_value managed = {MU_EDIT_META, "is-managed", NULL};
    const struct mu_edit_value target = {MU_EDIT_META, "target-role", role};
    const int code = mu_protect_write_value(edit, mirror->clone_id, managed);

    return code ? code : mu_protect_write_value(edit, mirror->clone_id, target);
}

static int
clone_unmanage(struct mu_cib_edit *edit, void *context)
{
    const struct mu_mirror *mirror = context;

    return mu_protect_write_value(edit, mirror->clone_id,
                                  (struct mu_edit_value){MU_EDIT_META, "is-managed", "false"});
}

static int
clone_create(struct mu_cib_edit *edit, const struct mu_mirror *mirror)
{
    uint64_t secret[2];
    int code;

    if (mu_protect_find_object(edit->doc, mirror->id)) {
        return clone_manage(edit, mirror, NULL);
    }
    if (getrandom(secret, sizeof(secret), 0) != (ssize_t)sizeof(secret)) {
        return mu_tool_fail(edit->tool, "cannot generate a secret: %s", strerror(errno));
    }
    record_remove(edit, mirror);
    code = mu_protect_apply_crm(
        edit,
        "primitive %s ocf:muster:drbd params resource=%s minor=%s port=%s secret=%016" PRIx64
        "%016" PRIx64 " op monitor interval=10s timeout=60s role=Promoted "
        "op monitor interval=11s timeout=60s role=Unpromoted op start timeout=120s "
        "op stop timeout=120s op promote timeout=120s op demote timeout=120s\n"
        "clone %s %s meta promotable=true clone-max=2 failure-backoff=10s",
        mirror->id, mirror->resource, mirror->minor, mirror->port, secret[0], secret[1],
        mirror->clone_id, mirror->id);
    if (!code && !mirror->protect->snapshot->config->options.symmetric_cluster) {
        code = mu_protect_apply_crm(edit, "location %s-anywhere %s rule 0: defined #uname",
                                    mirror->clone_id, mirror->clone_id);
    }
    return code ? code : mu_mirror_write_nodes(edit, mirror);
}

static int
mirror_configure(struct mu_protect *protect)
{
    const struct mu_mirror *mirror = protect->mirror;
    const char *name = protect->name;

    if (!mirror) {
        return MU_TOOL_OK;
    }
    mu_protect_remove_object(protect->edit, pin_id_make(mirror));
    return clone_create(protect->edit, mirror)
               ? MU_TOOL_FAILED
               : mu_protect_apply_crm(protect->edit,
                                      "colocation %s-with-mirror inf: %s %s:Promoted\n"
                                      "order %s-after-mirror Mandatory: %s:promote %s:start",
                                      name, name, mirror->clone_id, name, mirror->clone_id, name);
}

static int
mirror_preview(struct mu_protect *protect)
{
    if (protect->mirror && !protect->mirror->is_configured) {
        mu_protect_announce_step(protect, "mirror", NULL,
                                 mu_text_make(&protect->tool->arena,
                                              "overwrite %s, and mirror it as %s over TCP port %s",
                                              protect->data->disk, protect->data->device,
                                              protect->mirror->port));
    }
    return MU_TOOL_OK;
}

/* The mirror runs before the group is committed. */
static int
mirror_predict(struct mu_protect *protect)
{
    const struct mu_mirror *mirror = protect->mirror;
    const struct mu_takeover *takeover = &protect->takeover;
    struct mu_arena *arena = takeover->arena;

    for (size_t i = 0; mirror && i < takeover->nodes.count; i++) {
        const struct mu_takeover_node *node = &takeover->nodes.items[i];
        const uint32_t index = mu_status_find_node(protect->after->status, node->name);
        const bool is_primary = node == takeover->holder;
        const struct mu_snapshot *next =
            mu_inject_cleanup(arena, protect->after, index,
                              mu_config_find_resource(protect->after->config, mirror->id), true);

        next = is_primary ? mu_inject_found_promoted(arena, next, index, mirror->id)
                          : mu_inject_found_running(arena, next, index, mirror->id);
        protect->after = mu_inject_attribute(
            arena, next, index, mu_text_make(arena, MU_REPLICATION_MARK_STATE "%s", mirror->id),
            is_primary ? "primary" : "sync");
        mu_mirror_predict_score(mirror, node->name, "10000");
    }
    return MU_TOOL_OK;
}

static int
clone_pin(struct mu_cib_edit *edit, void *context)
{
    const struct mu_mirror *mirror = context;

    mu_protect_remove_object(edit, pin_id_make(mirror));
    return clone_create(edit, mirror)
               ? MU_TOOL_FAILED
               : mu_protect_apply_crm(
                     edit, "location %s %s rule $role=Promoted -inf: #uname ne \"%s\"",
                     pin_id_make(mirror), mirror->clone_id, mirror->protect->takeover.holder->name);
}

static int
mirror_prepare(struct mu_protect *protect)
{
    struct mu_mirror *mirror = protect->mirror;
    int code;

    if (!mirror) {
        return MU_TOOL_OK;
    }
    protect->is_incomplete = true;
    mu_tool_say(protect->tool, "starting the mirror");
    (void)fflush(stdout);
    code = mirror->is_configured ? MU_TOOL_OK : disks_check(mirror, "create");
    code = code ? code : mu_mirror_commit(mirror, clone_pin);
    code = code ? code : mu_mirror_run_action(mirror, "skip-sync", mu_protect_is_holder);
    code = code ? code : mu_mirror_await_state(mirror, protect->takeover.holder->name, "primary");
    return code ? code : mu_mirror_commit(mirror, clone_unmanage);
}

static int
mirror_inspect_undo(struct mu_protect *protect)
{
    struct mu_mirror *mirror = mu_mirror_read(protect);

    protect->mirror = mirror->is_configured ? mirror : NULL;
    return protect->mirror && !mu_protect_find_object(protect->edit->doc, pin_id_make(mirror))
               ? mu_mirror_check_managed(mirror)
               : MU_TOOL_OK;
}

static int
mirror_configure_undo(struct mu_protect *protect)
{
    const struct mu_mirror *mirror = protect->mirror;

    if (!mirror) {
        return MU_TOOL_OK;
    }
    record_remove(protect->edit, mirror);
    return mu_protect_apply_crm(protect->edit, "delete %s %s", mirror->clone_id, mirror->id);
}

static int
mirror_preview_undo(struct mu_protect *protect)
{
    if (protect->mirror) {
        mu_protect_announce_step(protect, "mirror", NULL,
                                 "stop the mirror; its disks are not erased");
    }
    return MU_TOOL_OK;
}

static int
clone_disable(struct mu_cib_edit *edit, void *context)
{
    return clone_manage(edit, context, "Stopped");
}

/* The cluster keeps the primary for as long as it has the volume on record as mounted. */
static int
volume_refresh(struct mu_protect *protect)
{
    const struct mu_tool_voice voice = mu_tool_hush(protect->tool);
    const int code = protect->data && protect->data->is_configured
                         ? mu_request_send(protect->tool, "refresh",
                                           (const char *[]){"resource", protect->data->id, NULL})
                         : MU_TOOL_OK;

    mu_tool_speak(protect->tool, voice);
    return code;
}

/* A deleted clone would stop in any order, and its primary could write the record again. */
static int
mirror_undo(struct mu_protect *protect)
{
    struct mu_mirror *mirror = protect->mirror;
    const char *node;
    json_t *host;
    int code;

    if (!mirror) {
        return MU_TOOL_OK;
    }
    code = volume_refresh(protect);
    code = code ? code : mu_mirror_commit(mirror, clone_disable);
    json_object_foreach(mirror->hosts, node, host)
    {
        code = code ? code : mu_mirror_await_state(mirror, node, "stopped");
    }
    return code;
}

const struct mu_protect_target mu_protect_mirror = {{
    [MU_PROTECT_REVIEW] = mirror_review,
    [MU_PROTECT_CONFIGURE] = mirror_configure,
    [MU_PROTECT_PREVIEW] = mirror_preview,
    [MU_PROTECT_PREDICT] = mirror_predict,
    [MU_PROTECT_PREPARE] = mirror_prepare,
    [MU_PROTECT_UNDO_INSPECT] = mirror_inspect_undo,
    [MU_PROTECT_UNDO_CONFIGURE] = mirror_configure_undo,
    [MU_PROTECT_UNDO_PREVIEW] = mirror_preview_undo,
    [MU_PROTECT_UNDO] = mirror_undo,
}};
