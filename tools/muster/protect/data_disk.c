/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The target that decides where the data goes, and refuses what is unsuitable.
 *
 * A preview must not write, so it infers from the disks' identities whether they are one device. A
 * random token proves that before the disk is claimed. */

#include <sys/random.h>

#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/muster/protect/data.h"

/* The journal and the tables of ext4, and DRBD's metadata, take this much and this share. */
enum { OVERHEAD_BYTES = 16 << 20, OVERHEAD_DIVISOR = 10, BYTES_PER_FILE = 512 };

static int
uuid_generate(struct mu_protect *protect)
{
    uint16_t parts[8];

    if (getrandom(parts, sizeof(parts), 0) != (ssize_t)sizeof(parts)) {
        return mu_tool_fail(protect->tool, "cannot generate a UUID; repeat the command");
    }
    protect->data->uuid = mu_text_make(
        &protect->tool->arena, "%04x%04x-%04x-4%03x-a%03x-%04x%04x%04x", parts[0], parts[1],
        parts[2], parts[3] & 0xfffU, parts[4] & 0xfffU, parts[5], parts[6], parts[7]);
    return MU_TOOL_OK;
}

static enum mu_data_kind
kind_detect(const struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    const char *type = mu_arguments_text(protect->tool, "--disk-type");
    const char *identity =
        mu_field_text(mu_data_get_reply(protect, takeover->nodes.items), "identity");

    if (!protect->data->disk) {
        return MU_DATA_NETWORK;
    }
    if (type) {
        return mu_text_equal(type, "shared") ? MU_DATA_SHARED : MU_DATA_MIRROR;
    }
    return MU_ALL(node, takeover->nodes.items, takeover->nodes.count,
                  mu_field_text_equals(mu_data_get_reply(protect, node), "identity", identity))
               ? MU_DATA_SHARED
               : MU_DATA_MIRROR;
}

static int
pair_require(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;

    if (takeover->nodes.count != 2) {
        return mu_tool_reject(
            protect->tool, MU_TOOL_FAILED, "--nodes",
            "a mirror needs exactly two nodes, not %zu; list them with --nodes or, if all nodes share the disk, use --disk-type shared",
            takeover->nodes.count);
    }
    if (!protect->nodes) {
        protect->nodes =
            mu_protect_keep_json(protect, json_pack("[s, s]", takeover->nodes.items[0].name,
                                                    takeover->nodes.items[1].name));
    }
    return MU_TOOL_OK;
}

static bool
is_absent_everywhere(const struct mu_protect *protect, const char *directory)
{
    return MU_ALL(
        node, protect->takeover.nodes.items, protect->takeover.nodes.count,
        mu_field_contains(json_object_get(mu_data_get_reply(protect, node), "absent"), directory));
}

/* The node with the data is not known yet, but a typo need not wait for that. Returns 'code' if
 * each directory exists somewhere. */
static int
absent_directories_report(const struct mu_protect *protect, int code)
{
    mu_field_foreach_in(one, protect->data->directories)
    {
        if (is_absent_everywhere(protect, json_string_value(one))) {
            code = mu_tool_reject(
                protect->tool, MU_TOOL_FAILED, "--data",
                "directory \"%s\" not found on any node; correct --data, or create the directory",
                json_string_value(one));
        }
    }
    return code;
}

static int
disk_inspect(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    int code = mu_data_open(protect, false);
    struct mu_data *data = protect->data;

    if (code || !data) {
        return code;
    }
    if (data->phase > MU_DATA_MOVED) {
        return mu_tool_fail(protect->tool,
                            "the data is being moved back; first run \"muster unprotect %s\"",
                            protect->name);
    }
    *mu_vec_add(takeover->arena, &protect->members) =
        (struct mu_protect_member){data->id, "ocf:muster:volume op monitor interval=10s"};
    code = data->disk && !data->is_configured ? mu_data_require_nodes(protect) : MU_TOOL_OK;
    code = code ? code : mu_data_run_action(protect, "inspect", NULL);
    data->facts = data->replies;
    if (data->disk && !data->is_configured && !data->is_switched) {
        code = absent_directories_report(protect, code);
    }
    if (code) {
        return code;
    }
    if (!data->is_configured && !data->is_claimed && !data->has_mirror) {
        data->kind = kind_detect(protect);
    } else if (mu_arguments_has(protect->tool, "--disk-type") &&
               kind_detect(protect) != data->kind) {
        return mu_tool_reject(protect->tool, MU_TOOL_FAILED, "--disk-type",
                              "the disk is already in use with another type; omit --disk-type");
    }
    return data->kind == MU_DATA_MIRROR ? pair_require(protect) : MU_TOOL_OK;
}

static void
network_review(struct mu_protect *protect)
{
    struct mu_takeover *takeover = &protect->takeover;
    struct mu_data *data = protect->data;

    data->source = mu_field_text(json_object_get(data->facts, takeover->holder->name), "source");
    if (!data->source) {
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_REFUSAL, "--disk",
            "the directories are not all on one network file system on node \"%s\"; specify an empty device for them with --disk",
            takeover->holder->name);
    }
    for (size_t i = 0; data->source && i < takeover->nodes.count; i++) {
        const char *name = takeover->nodes.items[i].name;

        if (!mu_field_text_equals(json_object_get(data->facts, name), "source", data->source)) {
            mu_takeover_add_finding(
                takeover, MU_TAKEOVER_FORCIBLE, "--data",
                "node \"%s\" does not have the directories on %s, so the service cannot start there; mount it, or use --force",
                name, data->source);
        }
    }
}

/* Returns why a node's disk cannot be used, or null. */
static const char *
disk_fault_find(const struct mu_protect *protect, const json_t *facts)
{
    struct mu_arena *arena = &protect->tool->arena;
    const struct mu_data *data = protect->data;
    const char *signature = mu_field_text(facts, "signature");
    const int64_t size = mu_field_number(facts, "disk_size");
    const int64_t needed = data->size + data->size / OVERHEAD_DIVISOR +
                           data->files_count * BYTES_PER_FILE + OVERHEAD_BYTES;
    const bool is_ours =
        data->has_mirror ||
        (data->is_claimed &&
         (data->kind == MU_DATA_MIRROR ? mu_text_equal_or_null(signature, "drbd")
                                       : mu_field_text_equals(facts, "uuid", data->uuid)));

    if (!is_ours && mu_field_is_true(facts, "busy") && !json_object_get(facts, "job")) {
        return "is in use; see \"lsblk\", and specify an unused device";
    }
    if (!is_ours && signature) {
        return mu_text_make(
            arena,
            "has a signature (%s); specify an empty device or, if its contents are no longer needed, run \"wipefs --all %s\" there",
            signature, data->disk);
    }
    if (size < needed) {
        return mu_text_make(arena, "is too small: it has %lld MiB, and the data needs %lld MiB",
                            mu_data_to_mib(size), mu_data_to_mib(needed));
    }
    return data->kind == MU_DATA_MIRROR && mu_field_is_true(facts, "loop")
               ? "is a loop device, on which DRBD can deadlock; specify a disk, a partition or a logical volume"
               : NULL;
}

static int
devices_review(struct mu_protect *protect)
{
    struct mu_takeover *takeover = &protect->takeover;
    struct mu_data *data = protect->data;
    int code = MU_TOOL_OK;

    if (mu_field_is_true(json_object_get(data->facts, takeover->holder->name), "has_conditions")) {
        return mu_tool_fail(
            protect->tool,
            "the data of the service is on a volume whose resource was deleted; see \"Recovering the data\" in muster-protect(8)");
    }
    mu_field_foreach_in(one, data->directories)
    {
        code = code ? code : mu_data_refuse_overlap(protect, json_string_value(one));
    }
    code = code ? code : mu_data_measure_files(protect);
    code = code ? code : mu_data_run_action(protect, "compare-owners", NULL);
    for (size_t i = 0; !code && i < takeover->nodes.count; i++) {
        const struct mu_takeover_node *node = &takeover->nodes.items[i];
        const char *unknown = mu_field_text(mu_data_get_reply(protect, node), "unknown");
        const char *fault = disk_fault_find(protect, json_object_get(data->facts, node->name));

        if (fault) {
            mu_takeover_add_finding(takeover, MU_TAKEOVER_REFUSAL, "--disk",
                                    "device \"%s\" on node \"%s\" %s", data->disk, node->name,
                                    fault);
        } else if (unknown) {
            mu_takeover_add_finding(
                takeover, MU_TAKEOVER_FORCIBLE, "--data",
                "%s owns files, but does not exist on node \"%s\"; create it with that ID, or use --force",
                unknown, node->name);
        }
    }
    data->owners = NULL;
    code = code || data->uuid ? code : uuid_generate(protect);
    if (!code && data->kind == MU_DATA_SHARED) {
        data->device = mu_text_make(takeover->arena, "UUID=%s", data->uuid);
    }
    return code;
}

static int
configured_disk_review(struct mu_protect *protect)
{
    const struct mu_data *data = protect->data;
    const char *node;
    json_t *facts;

    json_object_foreach(data->facts, node, facts)
    {
        if (!mu_text_equal_or_null(data->device, data->disk) &&
            !mu_text_equal_or_null(data->device,
                                   mu_text_make(&protect->tool->arena, "UUID=%s",
                                                mu_field_text_or(facts, "uuid", "")))) {
            return mu_tool_reject(
                protect->tool, MU_TOOL_FAILED, "--disk",
                "device \"%s\" on node \"%s\" is not the existing volume; to change the disk, first run \"muster unprotect %s\"",
                data->disk, node, protect->name);
        }
    }
    return MU_TOOL_OK;
}

/* The files of a new service that runs nowhere are those of the local node. */
static int
source_choose(struct mu_protect *protect)
{
    struct mu_takeover *takeover = &protect->takeover;
    struct mu_takeover_node *local =
        MU_FIND(one, takeover->nodes.items, takeover->nodes.count, one->is_local);

    if (!takeover->holder && !protect->data->has_group) {
        takeover->holder = local;
    }
    if (!takeover->holder) {
        (void)mu_tool_fail(
            protect->tool,
            "cannot determine which node has the current data; start the service there");
        return MU_TOOL_FAILED;
    }
    if (takeover->holder->is_standby) {
        return mu_tool_fail(
            protect->tool,
            "node \"%s\" has the data, but is in standby; run \"muster node online %s\"",
            takeover->holder->name, takeover->holder->name);
    }
    if (takeover->holder->is_in_maintenance &&
        !mu_protect_find_object(protect->edit->doc, protect->data->hold_id)) {
        return mu_tool_fail(
            protect->tool,
            "cannot move the data of a service that is in maintenance; end the maintenance first");
    }
    return MU_TOOL_OK;
}

static int
disk_review(struct mu_protect *protect)
{
    const struct mu_data *data = protect->data;
    int code;

    if (!data) {
        return MU_TOOL_OK;
    }
    if (protect->is_stateless && data->kind != MU_DATA_NETWORK) {
        return mu_tool_reject(protect->tool, MU_TOOL_FAILED, "--stateless",
                              "a service with a disk cannot be stateless; %s",
                              mu_arguments_has(protect->tool, "--stateless")
                                  ? "omit --stateless"
                                  : mu_text_make(&protect->tool->arena,
                                                 "run \"muster resource meta %s delete stateless\"",
                                                 protect->name));
    }
    if (data->is_configured) {
        return data->disk && !data->has_mirror ? configured_disk_review(protect) : MU_TOOL_OK;
    }
    code = source_choose(protect);
    if (code) {
        return code;
    }
    if (data->kind == MU_DATA_NETWORK) {
        network_review(protect);
        return MU_TOOL_OK;
    }
    if (!protect->snapshot->config->options.fencing_enabled) {
        return mu_tool_fail(
            protect->tool,
            "fencing is disabled (fencing-enabled=false), so two nodes could write the data at once; enable it (see muster-fence(8))");
    }
    mu_takeover_review_fencing(&protect->takeover, protect->snapshot, false);
    return data->is_switched ? MU_TOOL_OK : devices_review(protect);
}

static int
kind_prove(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    const struct mu_data *data = protect->data;
    const bool is_shared = data->kind == MU_DATA_SHARED;
    int code = mu_data_run_action(protect, "write-token", mu_protect_is_holder);

    code = code ? code : mu_data_run_action(protect, "read-token", NULL);
    for (size_t i = 0; !code && i < takeover->nodes.count; i++) {
        const struct mu_takeover_node *node = &takeover->nodes.items[i];

        if (node != takeover->holder &&
            mu_field_is_true(mu_data_get_reply(protect, node), "has_token") != is_shared) {
            code = mu_tool_reject(
                protect->tool, MU_TOOL_FAILED, "--disk-type",
                "a test write shows that \"%s\" is %s device on nodes \"%s\" and \"%s\"; correct --disk, or use --disk-type %s",
                data->disk, is_shared ? "not the same" : "the same", takeover->holder->name,
                node->name, is_shared ? "mirror" : "shared");
        }
    }
    return code;
}

/* The copy of a killed command can still have the disk mounted, even on another node. */
static int
disk_prepare(struct mu_protect *protect)
{
    const struct mu_data *data = protect->data;
    int code;

    if (!mu_data_moves_in(protect)) {
        return MU_TOOL_OK;
    }
    code = mu_data_run_action(protect, "cancel", NULL);
    if (!code && (data->kind == MU_DATA_SHARED || !(data->is_claimed || data->has_mirror))) {
        code = kind_prove(protect);
    }
    return code ? code : mu_data_run_action(protect, "claim", NULL);
}

const struct mu_protect_target mu_protect_disk = {{
    [MU_PROTECT_INSPECT] = disk_inspect,
    [MU_PROTECT_REVIEW] = disk_review,
    [MU_PROTECT_PREPARE] = disk_prepare,
    [MU_PROTECT_UNDO_INSPECT] = mu_data_inspect_undo,
}};
