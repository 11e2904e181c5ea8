/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remote restore: connects the remote nodes of a backup before its resources are loaded.
 *
 * A new cluster takes a remote node that it has never reached for empty, and would start its
 * resources elsewhere. Once the node is online, it is probed first. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "doc/doc.h"
#include "model/config.h"
#include "model/names.h"
#include "model/params.h"
#include "model/remote_salt.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/cib_edit.h"
#include "tools/common/config/xml.h"
#include "tools/setup/remote.h"

/* A remote node prefers its former connection for a minute. */
enum { ONLINE_MS = 100000, PAUSE_US = 500000 };

static bool
has_services(struct mu_tool *tool)
{
    json_auto_t *status = mu_setup_machine_daemon_status(tool);
    bool is_so = false;

    mu_field_foreach(one, status, "resources")
    {
        is_so |= !mu_field_text(one, "remote_node");
    }
    return is_so;
}

static void
pairs_add(struct mu_arena *arena, struct mu_doc_element *primitive, const char *kind,
          const struct mu_pair *pairs, uint32_t count)
{
    const char *id = mu_text_make(arena, "%s-%s", mu_doc_get(primitive, "id"), kind);
    struct mu_doc_element *set = mu_doc_add(primitive, kind);

    mu_doc_set(set, "id", id);
    for (uint32_t i = 0; i < count; i++) {
        mu_xml_add_nvpair(set, mu_text_make(arena, "%s-%s", id, pairs[i].name), pairs[i].name,
                          pairs[i].value);
    }
}

/* Writes the resolved values, because templates and defaults are not loaded yet. Returns false
 * for a connection that is disabled. */
static bool
connection_add(struct mu_arena *arena, const struct mu_config *config,
               const struct mu_config_node *node, struct mu_doc_element *resources)
{
    const struct mu_params_context context = {
        .config = config, .resource = node->connection, .now_ms = mu_tool_now_ms()};
    const struct mu_pair salt = {MU_REMOTE_SALT_NAME,
                                 mu_remote_salt_find(config, node, context.now_ms)};
    const char *target = mu_params_meta(&context, "target-role", NULL);
    struct mu_doc_element *primitive;
    struct mu_params start;
    enum mu_role role;

    if (target && mu_names_parse_role(target, &role) && role == MU_ROLE_STOPPED) {
        return false;
    }
    primitive = mu_xml_add(resources, "primitive",
                           MU_XML_PAIRS("id", config->resources[node->connection].id, "class",
                                        "ocf", "provider", "pacemaker", "type", "remote"));
    mu_params_resolve_values(arena, &context, "start", 0, &start);
    pairs_add(arena, primitive, "instance_attributes", start.params, start.params_count);
    pairs_add(arena, primitive, "meta_attributes", &salt, *salt.value ? 1 : 0);
    return true;
}

const char *
mu_setup_remote_connections_cib(struct mu_tool *tool, struct mu_span xml)
{
    const struct mu_span empty = {(const unsigned char *)mu_cib_edit_empty,
                                  strlen(mu_cib_edit_empty)};
    const struct mu_config *config;
    MU_XML_AUTO struct mu_doc *backup = NULL;
    MU_XML_AUTO struct mu_doc *stage = NULL;
    struct mu_text_buffer text;
    struct mu_errbuf err;
    size_t count = 0;

    mu_text_buffer_init(&text, &tool->arena);
    if (!has_services(tool) && mu_doc_parse(xml, &backup, &err) == 0 &&
        mu_config_read(&tool->arena, backup, MU_CONFIG_LENIENT, &config, &err) == 0 &&
        mu_doc_parse(empty, &stage, &err) == 0) {
        const struct mu_doc_element *top = mu_doc_first_named(mu_doc_root(stage), "configuration");
        struct mu_doc_element *resources = mu_doc_edit(stage, mu_doc_first_named(top, "resources"));

        for (uint32_t i = 0; i < config->nodes_count; i++) {
            const struct mu_config_node *node = &config->nodes[i];

            count += node->remote_kind == MU_REMOTE_KIND_REMOTE &&
                     node->connection != MU_CONFIG_NONE &&
                     connection_add(&tool->arena, config, node, resources);
        }
        mu_doc_write_file(stage, &text);
    }
    return count > 0 ? text.data : NULL;
}

int
mu_setup_remote_wait_online(struct mu_tool *tool)
{
    int64_t wait_ms = mu_tool_timeout_ms(tool, ONLINE_MS);
    int64_t end_ms = mu_tool_now_ms() + wait_ms;
    const char *offline;

    mu_output_format("Waiting up to %lld s (--timeout) for the remote nodes, which might still be "
                     "running resources.\n",
                     (long long)(wait_ms / 1000));
    (void)fflush(stdout);
    do {
        json_t *status;

        (void)usleep(PAUSE_US);
        status = mu_setup_machine_daemon_status(tool);
        offline = status ? mu_setup_remote_names(tool, status, false) : "unknown";
        json_decref(status);
    } while (*offline && !mu_setup_machine_is_interrupted() && mu_tool_now_ms() < end_ms);
    if (!*offline) {
        return MU_TOOL_OK;
    }
    if (tool->is_forced && !mu_setup_machine_is_interrupted()) {
        mu_tool_warn(tool, "these remote nodes are assumed to run nothing: %s", offline);
        return MU_TOOL_OK;
    }
    return mu_tool_fail(tool,
                        "cannot load the resources while remote nodes are offline: %s; run this "
                        "command again when they are online, or power them off and use --force",
                        offline);
}
