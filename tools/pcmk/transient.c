/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Transient attributes, and attrd_updater, the command that dampens them. */
#include "tools/pcmk/transient.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "model/cib_update.h"
#include "model/names.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/request.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/classic.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"

const struct option mu_pcmk_updater_options[] = {
    {"name", required_argument, NULL, 'n'},
    {"update", required_argument, NULL, 'U'},
    {"update-both", required_argument, NULL, 'B'},
    {"update-delay", no_argument, NULL, 'Y'},
    {"query", no_argument, NULL, 'Q'},
    {"delete", no_argument, NULL, 'D'},
    {"refresh", no_argument, NULL, 'R'},
    {"delay", required_argument, NULL, 'd'},
    {"set", required_argument, NULL, 's'},
    {"node", required_argument, NULL, 'N'},
    {"all", no_argument, NULL, 'A'},
    {"lifetime", required_argument, NULL, 'l'},
    {"private", no_argument, NULL, 'p'},
    MU_PCMK_RESULT_OPTIONS,
    /* Deprecated spellings. */
    {"attr-name", required_argument, NULL, 'n'},
    {"attr-value", required_argument, NULL, 'v'},
    {"get-value", no_argument, NULL, 'Q'},
    {"delete-attr", no_argument, NULL, 'D'},
    {"node-uname", required_argument, NULL, 'N'},
    {"set-name", required_argument, NULL, 's'},
    {"section", required_argument, NULL, 'S'},
    {"type", required_argument, NULL, 't'},
    {"quiet", no_argument, NULL, 'q'},
    {NULL, 0, NULL, 0},
};

struct call {
    int command; /* Its letter. */
    const char *name;
    const char *value;
    const char *node;
    const char *delay;
    bool is_all;
};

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
            mu_xml_add_nvpair(
                state,
                mu_text_make(arena, "status-%lld-%s", (long long)mu_field_number(one, "id"), name),
                name, json_is_string(value) ? json_string_value(value) : "");
        }
    }
    return doc;
}

/* Returns the value last set, even while it is dampened; or null. */
static const char *
latest_value(const json_t *node, const char *name)
{
    const json_t *waiting = json_object_get(node, "waiting");

    return mu_field_text(
        json_object_get(waiting, name) ? waiting : json_object_get(node, "attributes"), name);
}

int
mu_pcmk_transient_set(struct mu_tool *tool, const json_t *node, const char *name, const char *value,
                      const char *delay)
{
    int64_t delay_ms;

    /* The daemon reports a delay that is invalid. */
    if (delay && mu_text_parse_user_duration(delay, &delay_ms) == 0) {
        delay = mu_text_make(&tool->arena, "%lldms", (long long)delay_ms);
    }
    if (value) {
        const char *old = latest_value(node, name);
        struct mu_doc *doc = mu_doc_new("nvpair");
        struct mu_doc_element *pair = mu_doc_edit(doc, mu_doc_root(doc));

        mu_doc_set(pair, "value", old ? old : "0");
        mu_cib_update_set_attribute(pair, "value", value);
        value = mu_arena_strdup(&tool->arena, mu_doc_get(pair, "value"));
        mu_doc_free(doc);
    }
    return mu_pcmk_exit_of(mu_request_send(
        tool, "attribute",
        (const char *[]){"node", mu_field_text(node, "name"), "name", name, "delay",
                         delay ? delay : "0", value ? "value" : NULL, value, NULL}));
}

static int
query(struct mu_tool *tool, const struct call *call, const json_t *nodes)
{
    const json_t *wanted = mu_pcmk_find_node(nodes, call->node);
    bool is_found = false;

    mu_field_foreach(one, nodes, "nodes")
    {
        const char *host = mu_field_text(one, "name");
        const char *value = latest_value(one, call->name);

        if (!value || !host || (!call->is_all && one != wanted)) {
            continue;
        }
        is_found = true;
        mu_pcmk_result_info(tool, "name=\"%s\" host=\"%s\" value=\"%s\"", call->name, host, value);
        if (mu_pcmk_result_wants_xml()) {
            mu_pcmk_result_print_element(
                tool, "attribute",
                (const char *[]){"name", call->name, "value", value, "host", host, NULL}, NULL);
        }
    }
    return is_found ? MU_PCMK_OK
                    : mu_pcmk_result_error(tool, MU_PCMK_NOT_THERE,
                                           "Could not query value of %s: attribute does not exist",
                                           call->name);
}

static int
change(struct mu_tool *tool, const struct call *call, const json_t *nodes)
{
    const json_t *node = mu_pcmk_find_node(nodes, call->node);
    const char *value = call->value;

    if (!node) {
        return mu_pcmk_result_error(tool, MU_PCMK_ERROR, "Could not update %s: there is no node %s",
                                    call->name, call->node ? call->node : "on this host yet");
    }
    if (call->command == 'Y') {
        value = latest_value(node, call->name);
        if (!value) {
            return MU_PCMK_OK; /* Its first update brings its own delay. */
        }
    }
    return mu_pcmk_transient_set(tool, node, call->name, value, call->delay);
}

int
mu_pcmk_attrd_updater_run(struct mu_tool *tool, int argc, char **argv)
{
    struct call call = {.command = 'Q'};
    json_auto_t *nodes = NULL;
    int option;
    int code;

    while ((option = mu_pcmk_result_getopt(tool, argc, argv, mu_pcmk_updater_options)) != -1) {
        if (option == '?') {
            return MU_PCMK_USAGE;
        }
        if (strchr("UvBYQDR", option)) {
            call.command = option;
            call.value = strchr("UvB", option) ? optarg : NULL;
        }
        call.name = option == 'n' ? optarg : call.name;
        call.node = option == 'N' ? optarg : call.node;
        call.delay = option == 'd' ? optarg : call.delay;
        call.is_all |= option == 'A';
    }
    if (call.command == 'R') {
        return MU_PCMK_OK; /* All nodes have all attributes. */
    }
    if (!call.name) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE, "Command requires --name argument");
    }
    if (strchr("BY", call.command) && !call.delay) {
        mu_pcmk_result_info(tool, "Warning: '%c' command given without required --delay",
                            call.command);
    }
    call.node = mu_pcmk_transient_target_node(call.node);
    code = mu_pcmk_nodes(tool, &nodes);
    if (!code) {
        code = call.command == 'Q' ? query(tool, &call, nodes) : change(tool, &call, nodes);
    }
    return code;
}
