/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edit node: finds the entry of a node, and switches many nodes in one change. */

#include <string.h>

#include "crm/edit.h"
#include "crm/edit_private.h"
#include "crm/refs.h"
#include "model/config.h"

/* Returns the remote node 'uname' if a resource connects to it; else null. */
static const struct mu_config_node *
remote_node_find(struct mu_edit *edit, const char *uname)
{
    const struct mu_config_node *node;

    if (!edit->config &&
        mu_config_read(&edit->arena, edit->cib, MU_CONFIG_LENIENT, &edit->config, NULL) < 0) {
        edit->config = NULL;
        return NULL;
    }
    node = mu_config_find_node(edit->config, uname);
    return node && node->connection != MU_CONFIG_NONE ? node : NULL;
}

int
mu_edit_node_refuse_replica(struct mu_edit *edit, const char *uname)
{
    const struct mu_config_node *node = remote_node_find(edit, uname);

    if (!node || node->remote_kind != MU_REMOTE_KIND_BUNDLE) {
        return 0;
    }
    return mu_report_error(edit->workspace.report, MU_CODE_VALUE, NULL,
                           "node \"%.80s\" is a replica of a bundle; specify the node that runs "
                           "its container, or run \"muster node standby %.80s\" to stop the "
                           "resource inside",
                           uname, uname);
}

struct mu_doc_element *
mu_edit_node_find_or_add(struct mu_edit *edit, const char *uname, int *ret_result)
{
    struct mu_doc_element *nodes = mu_workspace_section_find(&edit->workspace, "nodes");
    struct mu_doc_element *node = nodes ? mu_doc_first_with(nodes, "node", "uname", uname) : NULL;

    node = node ? node : mu_workspace_object(&edit->workspace, uname);
    if (mu_doc_is(node, "node") && mu_doc_get(node, "id")) {
        return node;
    }
    if (!remote_node_find(edit, uname)) {
        *ret_result = mu_workspace_missing(&edit->workspace, NULL, "node", uname);
        return NULL;
    }
    node = mu_doc_add(mu_workspace_section_get(&edit->workspace, "nodes"), "node");
    mu_doc_set(node, "id", uname);
    mu_doc_set(node, "uname", uname);
    mu_doc_set(node, "type", "remote");
    return node;
}

/* Standby with an end is a set of its own, and takes the place of one without; to end one is
 * all that "online" then has to do. */
static int
standby_set(struct mu_edit *edit, const struct mu_edit_switch *change, const char *uname)
{
    struct mu_edit_timed timed = {.kind = MU_EDIT_TIMED_STANDBY, .node = uname};
    bool was_timed = false;
    int r = mu_edit_timed_in(edit, &timed, &was_timed);
    const struct mu_doc_element *node = r == 0 ? mu_edit_node_find_or_add(edit, uname, &r) : NULL;
    const char *old = node ? mu_edit_get_in(node, MU_EDIT_PARAMS, "standby") : NULL;
    bool was_on = old && strcmp(old, "on") == 0;
    bool was_set_elsewhere = was_timed || (change->was_transient && !old);

    if (r == 0 && (was_on || (!change->until && (change->is_on || !was_set_elsewhere)))) {
        r = mu_edit_node_standby_in(edit, uname, change->is_on && !change->until);
    }
    timed.until = change->until;
    return r < 0 || !change->until ? r : mu_edit_timed_in(edit, &timed, &was_timed);
}

static int
maintenance_set(struct mu_edit *edit, const struct mu_edit_switch *change, const char *uname)
{
    const struct mu_edit_timed timed = {.kind = MU_EDIT_TIMED_MAINTENANCE, .node = uname};
    bool was_timed;
    int r = mu_edit_timed_in(edit, &timed, &was_timed);

    return r < 0 ? r : mu_edit_node_maintenance_in(edit, uname, change->is_on);
}

int
mu_edit_nodes_switch(struct mu_doc *cib, const struct mu_edit_switch *change,
                     struct mu_report *report)
{
    struct mu_edit edit;
    int r = mu_edit_begin(&edit, cib, report);

    for (size_t i = 0; i < change->nodes_count && r == 0; i++) {
        const struct mu_config_node *remote =
            change->is_on ? NULL : remote_node_find(&edit, change->nodes[i]);

        /* Without an entry there is nothing to switch off. */
        if (remote && remote->is_implied) {
            continue;
        }
        r = (change->is_maintenance ? maintenance_set : standby_set)(&edit, change,
                                                                     change->nodes[i]);
    }
    return mu_edit_end(&edit, r);
}

int
mu_edit_node_delete(struct mu_doc *cib, const char *uname, struct mu_report *report)
{
    struct mu_edit edit;
    const struct mu_config_node *remote;
    struct mu_doc_element *node;
    int r = mu_edit_begin(&edit, cib, report);

    remote = r == 0 ? remote_node_find(&edit, uname) : NULL;
    if (remote) {
        uint32_t owner = remote->container == MU_CONFIG_NONE ? remote->connection
                         : remote->remote_kind == MU_REMOTE_KIND_BUNDLE
                             ? mu_config_outermost(edit.config, remote->container)
                             : remote->container;

        r = mu_report_error(report, MU_CODE_USED, NULL,
                            "cannot delete node \"%.80s\": resource \"%.80s\" defines it; first "
                            "delete %s",
                            uname, edit.config->resources[owner].id,
                            remote->remote_kind == MU_REMOTE_KIND_GUEST
                                ? "the meta attribute remote-node of that resource"
                                : "that resource");
    }
    node = r == 0 ? mu_edit_node_find_or_add(&edit, uname, &r) : NULL;
    if (node) {
        mu_refs_remove_node(&edit.workspace, node);
    }
    return mu_edit_end(&edit, r);
}
