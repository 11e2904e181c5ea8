/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/pcmk/pcmk.h"

#include <string.h>
#include <sys/utsname.h>

#include "base/value.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/cib_file.h"
#include "tools/pcmk/result.h"

int
mu_pcmk_exit_of(int code)
{
    if (code >= MU_CIB_FILE_FAILED) {
        return code - MU_CIB_FILE_FAILED;
    }
    return code == MU_TOOL_OK          ? MU_PCMK_OK
           : code == MU_TOOL_NO_DAEMON ? MU_PCMK_NOT_CONNECTED
           : code == MU_TOOL_USAGE     ? MU_PCMK_USAGE
                                       : MU_PCMK_ERROR;
}

int
mu_pcmk_report_v3_query_failure(struct mu_tool *tool, int code)
{
    mu_pcmk_result_error_unprefixed(
        tool, "%s: %s",
        code == MU_CIB_FILE_DENIED ? "CIB query failed" : "Could not connect to the CIB",
        mu_cib_file_strerror(code));
    return mu_pcmk_exit_of(code);
}

int
mu_pcmk_query(struct mu_tool *tool, const char *prefix,
              struct mu_cib_edit *ret_edit)
{
    int code = mu_cib_edit_open(tool, false, ret_edit);

    if (!mu_cib_file_strerror(code)) {
        return mu_pcmk_exit_of(code);
    }
    if (mu_pcmk_is_v3()) {
        return mu_pcmk_report_v3_query_failure(tool, code);
    }
    mu_pcmk_result_error_unprefixed(tool, "%s: %s", prefix,
                            mu_pcmk_exit_words(MU_PCMK_NO_INPUT));
    return MU_PCMK_NO_INPUT;
}

int
mu_pcmk_nodes(struct mu_tool *tool, json_t **ret_nodes)
{
    *ret_nodes = NULL;
    return mu_pcmk_exit_of(mu_client_get(tool, "nodes", ret_nodes));
}

int
mu_pcmk_nodes_seen(struct mu_tool *tool, json_t **ret_nodes)
{
    const struct mu_snapshot *snapshot;
    struct utsname machine;
    json_t *nodes;
    int code;

    if (!tool->file) {
        return mu_pcmk_nodes(tool, ret_nodes);
    }
    *ret_nodes = NULL;
    code = mu_pcmk_exit_of(mu_snapshot_get(tool, &snapshot));
    if (code || uname(&machine) < 0) {
        return code ? code : MU_PCMK_ERROR;
    }
    nodes = json_array();
    *ret_nodes = json_pack("{s:o}", "nodes", nodes);
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &snapshot->status->nodes[i];
        json_t *attributes = json_object();
        int64_t id = mu_value_number(node->id, 0);

        for (uint32_t j = 0; j < node->attributes_count; j++) {
            (void)json_object_set_new(attributes, node->attributes[j].name,
                                      json_string(node->attributes[j].value));
        }
        (void)json_array_append_new(
            nodes, json_pack("{s:s, s:I, s:o}", "name", node->name, "id",
                             (json_int_t)id, "attributes", attributes));
        if (strcmp(node->name, machine.nodename) == 0) {
            (void)json_object_set_new(*ret_nodes, "local",
                                      json_string(node->name));
        }
    }
    return MU_PCMK_OK;
}

const json_t *
mu_pcmk_find_node(const json_t *nodes, const char *name)
{
    const char *wanted = name && *name ? name : mu_field_text(nodes, "local");

    return mu_field_find_any_case(json_object_get(nodes, "nodes"), "name",
                                  wanted);
}

char *
mu_pcmk_optional_value(int argc, char **argv)
{
    return !optarg && optind < argc && argv[optind][0] != '-' ? argv[optind++]
                                                              : optarg;
}
