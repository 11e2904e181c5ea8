/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Determines the data of a service from the options, the configuration and the nodes' records. */

#include "base/path.h"
#include "doc/doc_query.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/muster/protect/data.h"

static bool
is_system_directory(const char *path)
{
    static const char *const trees[] = {"/bin",
                                        "/boot",
                                        "/dev",
                                        "/etc/corosync",
                                        "/etc/muster",
                                        "/etc/ssh",
                                        "/etc/systemd",
                                        "/lib",
                                        "/proc",
                                        "/run",
                                        "/sbin",
                                        "/sys",
                                        "/usr/bin",
                                        "/usr/lib",
                                        "/usr/lib64",
                                        "/usr/libexec",
                                        "/usr/sbin",
                                        "/var/lib/corosync",
                                        "/var/lib/dpkg",
                                        "/var/lib/muster",
                                        "/var/lib/muster-data",
                                        "/var/lib/rpm",
                                        "/var/lib/systemd",
                                        "/var/log/journal"};

    return mu_tool_is_one_of(path, "/root /tmp /var/tmp /usr/share") ||
           MU_ANY(tree, trees, MU_COUNT(trees),
                  mu_path_contains(*tree, path) || mu_path_contains(path, *tree));
}

/* A path must fit into a list, a parameter and a unit file without any quoting. */
static bool
is_plain_path(struct mu_arena *arena, const char *path)
{
    const char *closed = mu_text_make(arena, "%s/", path);

    return *path == '/' && !strpbrk(path, " \"'\\%$") && !path[mu_text_shown(path, MU_TEXT_LINE)] &&
           !strstr(path, "//") && !strstr(closed, "/./") && !strstr(closed, "/../");
}

static int
directory_add(struct mu_protect *protect, const char *text)
{
    struct mu_tool *tool = protect->tool;
    char *path = mu_arena_strdup(&tool->arena, text);

    for (size_t length = strlen(path); length > 1 && path[length - 1] == '/'; length--) {
        path[length - 1] = '\0';
    }
    if (!is_plain_path(&tool->arena, path)) {
        return mu_error_invalid_value(tool, text, "--data",
                                      "a canonical absolute path without spaces, quotes, $ or %");
    }
    if (is_system_directory(path)) {
        return mu_tool_reject(
            tool, MU_TOOL_USAGE, "--data",
            "cannot move directory \"%s\": every node needs it; specify the service's own directory",
            path);
    }
    mu_field_foreach_in(one, protect->data->directories)
    {
        const char *other = json_string_value(one);

        if (mu_path_contains(other, path) || mu_path_contains(path, other)) {
            return mu_tool_reject(
                tool, MU_TOOL_USAGE, "--data",
                "directories \"%s\" and \"%s\" are nested; specify only the outer one", other,
                path);
        }
    }
    (void)json_array_append_new(protect->data->directories, json_string(path));
    return MU_TOOL_OK;
}

static json_t *
directories_read(struct mu_protect *protect, const char *id)
{
    char *rest = mu_arena_strdup(
        &protect->tool->arena, mu_edit_get(protect->edit->doc, id, MU_EDIT_PARAMS, "directories"));
    json_t *directories = mu_protect_keep_json(protect, json_array());

    for (const char *one; (one = strsep(&rest, " "));) {
        if (*one) {
            (void)json_array_append_new(directories, json_string(one));
        }
    }
    return directories;
}

int
mu_data_refuse_overlap(struct mu_protect *protect, const char *path)
{
    const struct mu_config *config = protect->snapshot->config;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *other = &config->resources[i];
        const json_t *taken = mu_text_equal_or_null(other->type, "volume")
                                  ? directories_read(protect, other->id)
                                  : NULL;

        mu_field_foreach_in(one, taken)
        {
            if (mu_path_contains(json_string_value(one), path) ||
                mu_path_contains(path, json_string_value(one))) {
                return mu_tool_reject(
                    protect->tool, MU_TOOL_FAILED, "--data",
                    "directory \"%s\" overlaps \"%s\" of resource \"%s\"; protect both services as one group",
                    path, json_string_value(one), other->id);
            }
        }
    }
    return MU_TOOL_OK;
}

static int
options_read(struct mu_protect *protect)
{
    struct mu_tool *tool = protect->tool;
    struct mu_data *data = protect->data;
    size_t cursor = 0;
    int code = MU_TOOL_OK;

    for (const char *text; !code && (text = mu_arguments_next_value(tool, "--data", &cursor));) {
        data->directories =
            data->directories ? data->directories : mu_protect_keep_json(protect, json_array());
        code = directory_add(protect, text);
    }
    data->disk = mu_arguments_text(tool, "--disk");
    if (code) {
        return code;
    }
    if (data->disk && !is_plain_path(&tool->arena, data->disk)) {
        return mu_error_invalid_value(tool, data->disk, "--disk",
                                      "a block device, such as /dev/vg0/shop");
    }
    if (data->disk ? !data->directories : mu_arguments_has(tool, "--disk-type")) {
        return mu_error_missing_argument(tool, data->disk ? "--data DIR" : "--disk DEVICE");
    }
    return data->directories && protect->takeover.units.count == 0
               ? mu_error_missing_argument(tool, "UNIT")
               : MU_TOOL_OK;
}

/* Takes the directories that are already on the volume, which the options may only repeat. */
static int
directories_adopt(struct mu_protect *protect, json_t *directories)
{
    mu_field_foreach_in(one, protect->data->directories)
    {
        if (!mu_field_contains(directories, json_string_value(one))) {
            return mu_tool_reject(
                protect->tool, MU_TOOL_FAILED, "--data",
                "cannot add directory \"%s\" to the existing volume; first run \"muster unprotect %s\"",
                json_string_value(one), protect->name);
        }
    }
    protect->data->directories = directories;
    return MU_TOOL_OK;
}

static int
volume_read(struct mu_protect *protect)
{
    const struct mu_doc *cib = protect->edit->doc;
    struct mu_arena *arena = &protect->tool->arena;
    struct mu_data *data = protect->data;

    data->is_configured = mu_data_has_volume(protect, cib);
    data->has_group = mu_protect_find_object(cib, protect->name) != NULL;
    data->has_mirror = mu_protect_find_object(cib, data->mirror_id) &&
                       mu_protect_find_object(cib, mu_text_make(arena, "%s-drbd", protect->name));
    data->kind = data->has_mirror ? MU_DATA_MIRROR : MU_DATA_SHARED;
    if (!data->is_configured) {
        return data->directories && mu_protect_find_object(cib, data->id)
                   ? mu_tool_reject(
                         protect->tool, MU_TOOL_FAILED, "--name",
                         "object \"%s\" already exists; delete it, or specify another --name",
                         data->id)
                   : MU_TOOL_OK;
    }
    data->device = mu_arena_strdup(arena, mu_edit_get(cib, data->id, MU_EDIT_PARAMS, "device"));
    data->source = mu_arena_strdup(arena, mu_edit_get(cib, data->id, MU_EDIT_PARAMS, "source"));
    data->kind = data->device ? data->kind : MU_DATA_NETWORK;
    return directories_adopt(protect, directories_read(protect, data->id));
}

static bool
is_omitted(const struct mu_protect *protect, const char *name)
{
    return mu_status_find_node(protect->snapshot->status, name) != MU_CONFIG_NONE &&
           !MU_ANY(node, protect->takeover.nodes.items, protect->takeover.nodes.count,
                   mu_text_equal(node->name, name));
}

/* Until the service is stopped for it, an interrupted command can be replaced by another one. */
static int
record_adopt(struct mu_protect *protect)
{
    struct mu_data *data = protect->data;
    const char *disk = mu_field_text(data->record, "disk");
    const char *holder = mu_field_text_or(data->record, "holder", "");

    if (data->is_configured || !data->record) {
        return MU_TOOL_OK;
    }
    if (is_omitted(protect, holder)) {
        return mu_tool_reject(
            protect->tool, MU_TOOL_FAILED, "--nodes",
            "an interrupted command might have left the disk mounted on node \"%s\"; include that node, or run \"muster unprotect %s\"",
            holder, protect->name);
    }
    data->is_switched = data->phase > MU_DATA_CLAIMED;
    if (data->directories && !mu_text_equal_or_null(disk, data->disk)) {
        return data->is_switched || data->has_mirror
                   ? mu_tool_reject(
                         protect->tool, MU_TOOL_FAILED, "--disk",
                         "an interrupted command has used another disk; repeat that command, or run \"muster unprotect %s\"",
                         protect->name)
                   : MU_TOOL_OK;
    }
    data->is_claimed = true;
    data->disk = disk;
    data->uuid = mu_field_text(data->record, "uuid");
    data->device = mu_field_text(data->record, "device");
    data->kind = mu_field_is_true(data->record, "mirror") ? MU_DATA_MIRROR : MU_DATA_SHARED;
    return data->is_switched || !data->directories
               ? directories_adopt(protect, json_object_get(data->record, "directories"))
               : MU_TOOL_OK;
}

bool
mu_data_has_volume(const struct mu_protect *protect, const struct mu_doc *cib)
{
    const struct mu_doc_element *volume =
        mu_protect_find_object(cib, mu_text_make(&protect->tool->arena, "%s-data", protect->name));

    return volume && mu_doc_attribute_equals(volume, "type", "volume") &&
           mu_doc_parent(volume) == mu_protect_find_object(cib, protect->name);
}

int
mu_data_open(struct mu_protect *protect, bool is_undo)
{
    struct mu_arena *arena = &protect->tool->arena;
    struct mu_data *data = mu_arena_new(arena, struct mu_data, 1);
    bool is_needed;
    int code;

    protect->data = data;
    data->id = mu_text_make(arena, "%s-data", protect->name);
    data->mirror_id = mu_text_make(arena, "%s-mirror", protect->name);
    data->hold_id = mu_text_make(arena, "%s-data-transfer", protect->name);
    code = is_undo ? MU_TOOL_OK : options_read(protect);
    code = code ? code : volume_read(protect);
    is_needed = data->directories || mu_protect_find_object(protect->edit->doc, data->hold_id);
    protect->takeover.directories = data->directories;
    code = code ? code : mu_data_read_records(protect);
    if (code || !(is_needed || data->phase > MU_DATA_CLAIMED ||
                  (is_undo && (data->record || data->has_mirror)))) {
        protect->data = NULL;
        return code;
    }
    if (!protect->tool->is_dry_run) {
        code = mu_data_lock_nodes(protect);
    }
    /* Release 0.4 derives the name of a package from that of the missing program. */
    if (!code && mu_protect_report_errors(protect, data->replies, MU_TOOL_OK)) {
        code = mu_tool_fail(
            protect->tool,
            "every node of the service must run setup-data, which is part of Muster since 0.5 and has no package of its own; compare the nodes with \"muster version\"");
    }
    code = code ? code : record_adopt(protect);
    protect->takeover.directories = data->directories;
    return code;
}
