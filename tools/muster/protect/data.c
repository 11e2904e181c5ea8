/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The target that moves the files to the volume and back.
 *
 * The node itself stops the service, copies the remainder and starts it again, so a killed command
 * prolongs no interruption. An existing group is held meanwhile: it is in maintenance, and limited
 * to that node. */
#include "tools/muster/protect/data.h"

#include <limits.h>
#include <unistd.h>

#include "base/path.h"
#include "tools/common/cli/field.h"

bool
mu_data_moves_in(const struct mu_protect *protect)
{
    return protect->data && protect->data->kind != MU_DATA_NETWORK && !protect->data->is_configured;
}

bool
mu_data_moves_out(const struct mu_protect *protect)
{
    const struct mu_data *data = protect->data;

    return data && data->kind != MU_DATA_NETWORK && (data->is_configured || data->is_switched);
}

int
mu_data_measure_files(struct mu_protect *protect)
{
    const int code = mu_data_run_action(protect, "measure", mu_protect_is_holder);
    const json_t *reply = mu_data_get_reply(protect, protect->takeover.holder);

    protect->data->size = mu_field_number(reply, "size");
    protect->data->files_count = mu_field_number(reply, "files");
    protect->data->owners = json_object_get(reply, "owners");
    return code;
}

static const char *
directories_join(const struct mu_protect *protect, const char *separator)
{
    const char *text = "";

    mu_field_foreach_in(one, protect->data->directories)
    {
        text = mu_text_make(&protect->tool->arena, "%s%s%s", text, *text ? separator : "",
                            json_string_value(one));
    }
    return text;
}

static int
hold_add(struct mu_cib_edit *edit, void *context)
{
    const struct mu_protect *protect = context;

    /* An earlier maintenance of one member leaves a value that would override the group's. */
    if (mu_protect_enter_maintenance(edit, protect)) {
        return MU_TOOL_FAILED;
    }
    return mu_protect_find_object(edit->doc, protect->data->hold_id)
               ? MU_TOOL_OK
               : mu_protect_apply_crm(edit, "location %s %s rule -inf: #uname ne \"%s\"",
                                      protect->data->hold_id, protect->name,
                                      protect->takeover.holder->name);
}

static int
hold_remove(struct mu_cib_edit *edit, void *context)
{
    const struct mu_protect *protect = context;
    int code;

    if (!mu_protect_find_object(edit->doc, protect->data->hold_id)) {
        return MU_TOOL_OK;
    }
    code = mu_protect_write_value(edit, protect->name,
                                  (struct mu_edit_value){MU_EDIT_META, "maintenance", NULL});
    return code ? code : mu_protect_apply_crm(edit, "delete %s", protect->data->hold_id);
}

static int
hold_commit(struct mu_protect *protect, mu_cib_edit_change *change)
{
    const struct mu_tool_voice voice = mu_tool_hush(protect->tool);
    const int code = mu_cib_edit_run(protect->tool, change, protect);

    mu_tool_speak(protect->tool, voice);
    return code;
}

static bool
is_switch_recorded(const struct mu_data *data)
{
    return data->phase > (data->is_configured ? MU_DATA_MOVED : MU_DATA_CLAIMED);
}

/* After a failure, the cluster resumes control if its configuration describes the current data. */
static int
failure_report(struct mu_protect *protect, bool has_only_copied)
{
    const struct mu_data *data = protect->data;
    const json_t *reply =
        mu_data_read_records(protect) ? NULL : mu_data_get_reply(protect, protect->takeover.holder);
    const bool is_unsettled = !json_object_get(reply, "record") || json_object_get(reply, "job");

    if (is_unsettled && has_only_copied) {
        mu_tool_warn(
            protect->tool,
            "the command has not stopped the service, but the copy might still be running on node \"%s\"; repeat the command",
            protect->takeover.holder->name);
    } else if (is_unsettled || is_switch_recorded(data)) {
        mu_tool_warn(
            protect->tool,
            "the service might be stopped on node \"%s\", and cannot fail over until the command is complete",
            protect->takeover.holder->name);
    } else if (!data->has_group || hold_commit(protect, hold_remove) == MU_TOOL_OK) {
        mu_tool_warn(protect->tool, "the service still uses its %s",
                     data->is_configured ? "volume" : "original directories");
    }
    return MU_TOOL_FAILED;
}

static int
transfer_run(struct mu_protect *protect, const char *copy, const char *change)
{
    const char *node = protect->takeover.holder->name;
    int code;

    mu_tool_say(protect->tool, "copying the data on %s", node);
    code = mu_data_run_job(protect, copy, true);
    code = code ? code : mu_protect_block_signals();
    if (code) {
        return failure_report(protect, !is_switch_recorded(protect->data));
    }
    if (protect->data->has_group) {
        code = hold_commit(protect, hold_add);
        code = code ? code : mu_protect_await_idle(protect, node);
    }
    if (!code) {
        mu_tool_say(protect->tool, "copying the last changes, and restarting the service");
        code = mu_data_run_job(protect, change, false);
    }
    return code ? failure_report(protect, false) : MU_TOOL_OK;
}

static int
data_configure(struct mu_protect *protect)
{
    const struct mu_data *data = protect->data;
    int code = data ? hold_remove(protect->edit, protect) : MU_TOOL_OK;

    if (data && !data->is_configured) {
        const struct mu_edit_value values[] = {
            {MU_EDIT_PARAMS, "device", data->device},
            {MU_EDIT_PARAMS, "source", data->source},
            {MU_EDIT_PARAMS, "directories", directories_join(protect, " ")},
        };

        for (size_t i = 0; !code && i < MU_COUNT(values); i++) {
            code = mu_protect_write_value(protect->edit, data->id, values[i]);
        }
    }
    return code;
}

static bool
needs_conditions(const struct mu_protect *protect)
{
    const struct mu_data *data = protect->data;

    return data && data->kind != MU_DATA_NETWORK &&
           (!data->is_configured || data->record ||
            MU_ANY(node, protect->takeover.nodes.items, protect->takeover.nodes.count,
                   json_is_false(json_object_get(json_object_get(data->facts, node->name),
                                                 "has_conditions"))));
}

static void
copy_announce(struct mu_protect *protect, const char *where)
{
    mu_protect_announce_step(
        protect, "copy-data", mu_protect_is_holder,
        mu_text_make(&protect->tool->arena, "copy %s (%lld MiB) %s while the service runs",
                     directories_join(protect, ", "), mu_data_to_mib(protect->data->size), where));
}

/* The user's shell would stay in the outdated original or, on the way back, be killed. */
static int
working_directory_check(const struct mu_protect *protect)
{
    const char *path = getcwd(mu_arena_new(&protect->tool->arena, char, PATH_MAX), PATH_MAX);

    mu_field_foreach_in(one, protect->data->directories)
    {
        if (path && protect->takeover.holder->is_local &&
            mu_path_contains(json_string_value(one), path)) {
            return mu_tool_fail(
                protect->tool,
                "cannot move directory \"%s\", which contains the working directory; run \"cd /\", and repeat the command",
                json_string_value(one));
        }
    }
    return MU_TOOL_OK;
}

static int
data_preview(struct mu_protect *protect)
{
    const struct mu_data *data = protect->data;

    if (mu_data_moves_in(protect) && !data->is_switched) {
        mu_protect_announce_step(
            protect, "format", mu_protect_is_holder,
            data->kind == MU_DATA_MIRROR
                ? "create an ext4 file system on the mirror"
                : mu_text_make(&protect->tool->arena,
                               "overwrite the shared disk %s with an ext4 file system",
                               data->disk));
        copy_announce(protect, "to it");
    }
    if (mu_data_moves_in(protect) && data->phase < MU_DATA_MOVED) {
        mu_protect_announce_step(
            protect, "switch-data", mu_protect_is_holder,
            "stop the service, copy the last changes, keep each original as DIR" MU_DATA_ORIGINAL_SUFFIX
            ", and start the service on the copy");
    }
    if (needs_conditions(protect)) {
        mu_protect_announce_step(protect, "require-data", NULL,
                                 "let the units start only where the data is mounted");
    }
    return mu_data_moves_in(protect) ? working_directory_check(protect) : MU_TOOL_OK;
}

/* systemd reloads before the commit, because a reload delays the probes. */
static int
data_prepare(struct mu_protect *protect)
{
    int code = MU_TOOL_OK;

    if (mu_data_moves_in(protect)) {
        code = transfer_run(protect, "copy-in", "switch-in");
    } else if (protect->data && !protect->data->is_configured) {
        code = mu_data_run_action(protect, "start-volume", mu_protect_is_holder);
    }
    return code || !needs_conditions(protect) ? code : mu_data_run_action(protect, "require", NULL);
}

static int
data_finish(struct mu_protect *protect)
{
    return protect->data ? mu_data_run_action(protect, "unclaim", NULL) : MU_TOOL_OK;
}

int
mu_data_inspect_undo(struct mu_protect *protect)
{
    const int code = protect->data ? MU_TOOL_OK : mu_data_open(protect, true);

    if (code || !protect->data) {
        return code;
    }
    if (!protect->data->has_group) {
        mu_field_foreach(unit, protect->data->record, "units")
        {
            mu_takeover_request_unit(&protect->takeover, json_string_value(unit));
        }
    }
    if (!mu_data_moves_out(protect)) {
        /* An absent node might have moved its data before the command was interrupted. */
        return protect->data->is_configured ? MU_TOOL_OK : mu_data_require_nodes(protect);
    }
    if (!protect->takeover.holder || mu_field_text(protect->takeover.holder->facts, "error")) {
        return mu_tool_fail(
            protect->tool,
            "cannot copy the data back, because no node has mounted it; end any maintenance and run \"muster resource start %s\", or see \"Recovering the data\" in muster-protect(8)",
            protect->name);
    }
    return protect->data->phase == MU_DATA_SWITCHING || protect->data->phase == MU_DATA_RETURNED
               ? MU_TOOL_OK
               : mu_data_measure_files(protect);
}

static void
absent_nodes_warn(const struct mu_protect *protect)
{
    for (size_t i = 0; i < protect->takeover.nodes.count; i++) {
        const struct mu_takeover_node *node = &protect->takeover.nodes.items[i];

        if (mu_field_text(node->facts, "error")) {
            mu_tool_warn(
                protect->tool,
                "cannot release the units on node \"%s\": %s; they will not start there until you delete %s for each",
                node->name, mu_field_text(node->facts, "error"), MU_DATA_DROP_IN("UNIT"));
        }
    }
}

static int
data_preview_undo(struct mu_protect *protect)
{
    if (mu_data_moves_out(protect) && protect->data->phase < MU_DATA_RETURNED) {
        copy_announce(protect, "back to the local disk");
        mu_protect_announce_step(
            protect, "switch-data", mu_protect_is_holder,
            "stop the service, copy the last changes, and start the service on the copy");
    }
    if (protect->data && protect->data->kind != MU_DATA_NETWORK) {
        mu_protect_announce_step(protect, "release-disk", NULL,
                                 "release the disk without erasing it");
        absent_nodes_warn(protect);
    }
    return mu_data_moves_out(protect) ? working_directory_check(protect) : MU_TOOL_OK;
}

static int
data_prepare_undo(struct mu_protect *protect)
{
    const int code = protect->data ? mu_data_run_action(protect, "cancel", NULL) : MU_TOOL_OK;

    return code || !mu_data_moves_out(protect) ? code
                                               : transfer_run(protect, "copy-out", "switch-out");
}

static int
data_undo(struct mu_protect *protect)
{
    if (!protect->data) {
        return MU_TOOL_OK;
    }
    return mu_data_run_action(
        protect, protect->data->kind == MU_DATA_NETWORK ? "stop-volume" : "release", NULL);
}

const struct mu_protect_target mu_protect_data = {{
    [MU_PROTECT_CONFIGURE] = data_configure,
    [MU_PROTECT_PREVIEW] = data_preview,
    [MU_PROTECT_PREPARE] = data_prepare,
    [MU_PROTECT_FINISH] = data_finish,
    [MU_PROTECT_UNDO_PREVIEW] = data_preview_undo,
    [MU_PROTECT_UNDO_PREPARE] = data_prepare_undo,
    [MU_PROTECT_UNDO] = data_undo,
    [MU_PROTECT_UNDO_FINISH] = data_finish,
}};
