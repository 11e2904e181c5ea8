/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/pcmk/transient.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "cib/cib_update.h"
#include "model/attribute_mark.h"
#include "model/names.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/request.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/classic.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"

const char *
mu_pcmk_transient_target_node(const char *name)
{
    const char *target = getenv("OCF_RESKEY_CRM_meta_container_attribute_target");
    const char *host = getenv("OCF_RESKEY_CRM_meta_physical_host");
    const char *own = host && mu_text_equal_or_null(target, "host")
                          ? host
                          : getenv("OCF_RESKEY_CRM_meta_on_node");

    if (name && *name && !mu_names_is_among(name, "auto localhost")) {
        return name;
    }
    return own && *own ? own : NULL;
}

int
mu_pcmk_transient_local_node(struct mu_tool *tool, const char **ret_name)
{
    json_auto_t *nodes = NULL;
    int code = mu_pcmk_nodes(tool, &nodes);

    *ret_name = mu_arena_strdup(&tool->arena, mu_field_text(nodes, "local"));
    return code || *ret_name ? code : MU_PCMK_NOT_CONNECTED;
}

struct mu_doc *
mu_pcmk_transient_build_cib(struct mu_arena *arena, json_t *nodes)
{
    struct mu_doc *doc = mu_doc_new("cib");
    struct mu_doc_element *root = mu_doc_edit(doc, mu_doc_root(doc));
    struct mu_doc_element *list = mu_doc_add(mu_doc_add(root, "configuration"), "nodes");
    struct mu_doc_element *status = mu_doc_add(root, "status");
    json_t *one;
    size_t i;

    json_array_foreach(json_object_get(nodes, "nodes"), i, one)
    {
        const char *id = mu_field_text_or(one, "name", "");
        struct mu_doc_element *state = mu_xml_add(status, "node_state", MU_XML_PAIRS("id", id));
        const char *name;
        json_t *value;

        mu_xml_add(list, "node", MU_XML_PAIRS("id", id, "uname", id));
        json_object_foreach(json_object_get(one, "attributes"), name, value)
        {
            if (mu_attribute_mark_parse(mu_pcmk_transient_get_mark(one, name)).kind ==
                MU_ATTRIBUTE_PRIVATE) {
                continue;
            }
            mu_xml_add_nvpair(
                state,
                mu_text_make(arena, "status-%lld-%s", (long long)mu_field_number(one, "id"), name),
                name, json_is_string(value) ? json_string_value(value) : "");
        }
    }
    return doc;
}

const char *
mu_pcmk_transient_get_mark(const json_t *node, const char *name)
{
    return mu_field_text(json_object_get(node, "attribute_options"), name);
}

const char *
mu_pcmk_transient_get(const json_t *node, const char *name)
{
    const json_t *waiting = json_object_get(node, "waiting");

    return mu_field_text(
        json_object_get(waiting, name) ? waiting : json_object_get(node, "attributes"), name);
}

int
mu_pcmk_transient_set(struct mu_tool *tool, const json_t *node, const char *name, const char *value,
                      const char *delay)
{
    int64_t delay_ms = mu_attribute_mark_parse(mu_pcmk_transient_get_mark(node, name)).delay_ms;

    /* The daemon reports a delay that is invalid. */
    if (!delay || mu_text_parse_user_duration(delay, &delay_ms) == 0) {
        delay = mu_text_make(&tool->arena, "%lldms", (long long)delay_ms);
    }
    if (value) {
        const char *old = mu_pcmk_transient_get(node, name);
        struct mu_doc *doc = mu_doc_new("nvpair");
        struct mu_doc_element *pair = mu_doc_edit(doc, mu_doc_root(doc));

        mu_doc_set(pair, "value", old ? old : "0");
        mu_cib_update_set_attribute(pair, "value", value);
        value = mu_arena_strdup(&tool->arena, mu_doc_get(pair, "value"));
        mu_doc_free(doc);
    }
    return mu_pcmk_exit_of(
        mu_request_send(tool, "attribute",
                        (const char *[]){"node", mu_field_text(node, "name"), "name", name, "delay",
                                         delay, value ? "value" : NULL, value, NULL}));
}
