/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/remote_entry.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "cib/cib_request.h"
#include "crm/crm.h"
#include "crm/edit.h"
#include "model/remote_salt.h"
#include "remote/link.h"
#include "ring/ringconf.h"
#include "tools/common/cli/tool.h"
#include "tools/common/config/xml.h"

#define SALT MU_REMOTE_SALT_NAME

static const struct mu_doc_element *
resource_find(const struct mu_doc *cib, const char *id)
{
    return mu_doc_find(mu_cib_request_find_section(cib, "resources"), id);
}

/* Unlike mu_edit_get(), it never takes the node for the connection of the same name. */
static const char *
resource_nvpair_value(const struct mu_doc *cib, const char *id, const char *name)
{
    return mu_doc_get(mu_xml_search(resource_find(cib, id), "nvpair", "name", name), "value");
}

static bool
is_ip_address(const char *address)
{
    unsigned char bytes[sizeof(struct in6_addr)];

    return inet_pton(AF_INET, address, bytes) == 1 || inet_pton(AF_INET6, address, bytes) == 1;
}

int
mu_setup_remote_entry_check_guest(const struct mu_config *config, const char *resource,
                                  struct mu_errbuf *err)
{
    uint32_t index = mu_config_find_resource(config, resource);

    if (index == MU_CONFIG_NONE) {
        mu_errbuf_set(err, "resource \"%s\" not found; run \"muster status\" to list the resources",
                      resource);
        return -EINVAL;
    }
    for (uint32_t at = index; at != MU_CONFIG_NONE; at = config->resources[at].parent) {
        const struct mu_config_resource *one = &config->resources[at];

        if (one->kind != (at == index ? MU_RESOURCE_PRIMITIVE : MU_RESOURCE_GROUP) ||
            one->is_implied || one->remote_node != MU_CONFIG_NONE) {
            mu_errbuf_set(err,
                          "resource \"%s\" cannot be a guest node: expected a primitive that runs "
                          "a virtual machine or container, outside any clone or bundle",
                          resource);
            return -EINVAL;
        }
    }
    return 0;
}

/* A machine that was reinstalled can join again under its name. */
static int
rejoining_node_check(const struct mu_doc *cib, const struct mu_config *config,
                     const struct mu_config_node *node, const struct mu_setup_remote_entry *entry,
                     struct mu_errbuf *err)
{
    const char *guest = node->connection != MU_CONFIG_NONE && node->container != MU_CONFIG_NONE
                            ? config->resources[node->container].id
                            : NULL;
    const char *address = guest ? resource_nvpair_value(cib, guest, "remote-addr")
                                : resource_nvpair_value(cib, node->name, "server");

    if (node->kind != MU_NODE_REMOTE || strcmp(node->name, entry->name) != 0 ||
        (node->connection != MU_CONFIG_NONE && !mu_text_equal_or_null(guest, entry->guest) &&
         (guest || entry->guest))) {
        mu_errbuf_set(err,
                      "node \"%s\" already exists as another kind of node; give this machine a "
                      "different host name",
                      node->name);
        return -EINVAL;
    }
    if (address && is_ip_address(address) && strcmp(address, entry->address) != 0) {
        mu_errbuf_set(err,
                      "node \"%s\" already exists with the address %s; run \"muster cluster "
                      "remove %s\" on a cluster node first",
                      node->name, address, node->name);
        return -EINVAL;
    }
    return 0;
}

int
mu_setup_remote_entry_check(const struct mu_doc *cib, const struct mu_config *config,
                            const struct mu_setup_remote_entry *entry, struct mu_errbuf *err)
{
    const struct mu_ringconf_node syntax = {
        .name = entry->name, .id = 1, .addresses = {entry->address}};
    const char *other =
        entry->guest ? resource_nvpair_value(cib, entry->guest, "remote-node") : NULL;
    const struct mu_config_node *node;

    if (mu_ringconf_check_node(&syntax, err) ||
        (entry->guest && mu_setup_remote_entry_check_guest(config, entry->guest, err))) {
        return -EINVAL;
    }
    if (!isalpha((unsigned char)entry->name[0])) {
        mu_errbuf_set(err,
                      "invalid node name \"%s\": the name of a remote node must start with a "
                      "letter; give this machine a different host name",
                      entry->name);
        return -EINVAL;
    }
    if (other && strcmp(other, entry->name) != 0) {
        mu_errbuf_set(err,
                      "resource \"%s\" already is the guest node \"%s\"; run \"muster cluster "
                      "remove %s\" on a cluster node first",
                      entry->guest, other, other);
        return -EINVAL;
    }
    /* Commands and constraints take node names in any case. */
    for (uint32_t i = 0; i < config->nodes_count; i++) {
        const char *name = config->nodes[i].name;

        if (mu_text_casecmp(name, entry->name) == 0 && strcmp(name, entry->name) != 0) {
            mu_errbuf_set(err,
                          "node \"%s\" already exists, and node names must differ in more than "
                          "case; give this machine a different host name",
                          name);
            return -EINVAL;
        }
    }
    node = mu_config_find_node(config, entry->name);
    if ((!node || node->connection == MU_CONFIG_NONE) &&
        mu_config_find_resource(config, entry->name) != MU_CONFIG_NONE) {
        mu_errbuf_set(err,
                      "a resource is named \"%s\", so no node can have that name; give this "
                      "machine a different host name, or rename the resource",
                      entry->name);
        return -EINVAL;
    }
    return node ? rejoining_node_check(cib, config, node, entry, err) : 0;
}

static int
meta_set(struct mu_doc *cib, const char *id, const char *name, const char *value,
         struct mu_report *report)
{
    return mu_edit_resource(cib, id, &(struct mu_edit_value){MU_EDIT_META, name, value}, report);
}

static int
crm_text_apply(struct mu_doc *cib, const char *text, struct mu_report *report)
{
    return mu_crm_apply(cib, mu_tool_span(text, strlen(text)),
                        &(struct mu_crm_options){.mode = MU_CRM_TYPED}, report);
}

int
mu_setup_remote_entry_add(struct mu_doc *cib, const struct mu_setup_remote_entry *entry,
                          struct mu_report *report)
{
    const char *port =
        entry->port == MU_LINK_PORT ? NULL : mu_text_make(report->arena, "%u", entry->port);
    const char *guest = entry->guest;
    int error = 0;

    if (!guest && !resource_find(cib, entry->name)) {
        return crm_text_apply(
            cib,
            mu_text_make(
                report->arena,
                "primitive %s ocf:pacemaker:remote params server=\"%s\"%s%s meta " SALT "=%s\n",
                entry->name, entry->address, port ? " port=" : "", port ? port : "", entry->salt),
            report);
    }
    if (guest && !resource_find(cib, entry->name) &&
        !resource_nvpair_value(cib, guest, "remote-node")) {
        error = meta_set(cib, guest, "remote-node", entry->name, report);
        error = error ? error : meta_set(cib, guest, "remote-addr", entry->address, report);
        error = error || !port ? error : meta_set(cib, guest, "remote-port", port, report);
    }
    return error ? error
                 : meta_set(cib, resource_find(cib, entry->name) ? entry->name : guest, SALT,
                            entry->salt, report);
}

int
mu_setup_remote_entry_delete(struct mu_doc *cib, const char *name, const char *guest,
                             struct mu_report *report)
{
    static const char *const names[] = {"remote-node",          "remote-addr",
                                        "remote-port",          "remote-connect-timeout",
                                        "remote-allow-migrate", SALT};
    const struct mu_doc_element *nodes = mu_cib_request_find_section(cib, "nodes");
    const struct mu_doc_element *listed = mu_doc_first_with(nodes, "node", "uname", name);
    int error = 0;

    /* The name is unambiguous only while either the connection or the node is listed. */
    if (listed) {
        mu_doc_remove(mu_doc_edit(cib, listed));
    }
    if (resource_find(cib, name)) {
        error = crm_text_apply(cib, mu_text_make(report->arena, "delete %s\n", name), report);
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]) && guest && !error; i++) {
        error = resource_nvpair_value(cib, guest, names[i])
                    ? meta_set(cib, guest, names[i], NULL, report)
                    : 0;
    }
    if (!error) {
        error = crm_text_apply(cib, mu_text_make(report->arena, "node %s:remote\n", name), report);
    }
    return error ? error : mu_edit_node_delete(cib, name, report);
}
