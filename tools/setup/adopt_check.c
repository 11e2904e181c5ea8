/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adopt check: finds which nodes take part in a handover, and whether it can go
 * on. */

#include <string.h>

#include "base/text.h"
#include "sys/pcmk_command.h"
#include "tools/common/agent/agent_rules.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/xml.h"
#include "tools/setup/adopt.h"
#include "tools/setup/adopt_sbd.h"
#include "tools/setup/handover.h"
#include "tools/setup/peers.h"

/* Newer versions write since when instead of yes. */
static bool
is_yes(const char *value)
{
    return value && (strcmp(value, "true") == 0 || strcmp(value, "online") == 0 ||
                     (*value > '0' && *value <= '9'));
}

static const struct mu_doc_element *
node_state_find(const struct mu_doc *cib, const char *node)
{
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(cib))
    {
        if (mu_doc_is(one, "node_state") && mu_doc_attribute_equals(one, "uname", node)) {
            return one;
        }
    }
    return NULL;
}

static bool
is_member(const struct mu_doc *cib, const char *node)
{
    const struct mu_doc_element *state = node_state_find(cib, node);

    return state && is_yes(mu_doc_get(state, "in_ccm")) && is_yes(mu_doc_get(state, "crmd"));
}

bool
mu_adopt_is_manager_running(const struct mu_adopt *adopt, const struct mu_doc *cib)
{
    const struct mu_doc_element *local = node_state_find(cib, adopt->machine.name);

    return local && is_yes(mu_doc_get(local, "crmd"));
}

static bool
is_down(const struct mu_ringconf_node *node)
{
    return node->id != 0 && !mu_setup_peers_is_member(node->id);
}

size_t
mu_adopt_count_absent_nodes(const struct mu_adopt *adopt, const struct mu_doc *cib)
{
    size_t count = 0;

    for (uint32_t i = 0; i < adopt->machine.conf.nodes_count; i++) {
        count += !is_member(cib, adopt->machine.conf.nodes[i].name);
    }
    return count;
}

const char *
mu_adopt_list_other_nodes(const struct mu_adopt *adopt, const struct mu_doc *cib, bool are_there)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &adopt->tool->arena);
    mu_text_buffer_add(&text, "%s", "");
    for (uint32_t i = 0; i < adopt->machine.conf.nodes_count; i++) {
        const struct mu_ringconf_node *node = &adopt->machine.conf.nodes[i];
        const char *name = node->name;

        if (is_member(cib, name) == are_there && strcmp(name, adopt->machine.name) != 0 &&
            !(adopt->is_returning && is_down(node))) {
            mu_text_buffer_add(&text, "%s%s", text.length > 0 ? ", " : "", name);
        }
    }
    return text.data;
}

/* Whether both name the same nodes, and all of them can change. */
static int
nodes_check(const struct mu_adopt *adopt, const struct mu_doc *cib)
{
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(cib))
    {
        const char *name = mu_doc_get(one, "uname");
        const char *type = mu_doc_get(one, "type");

        /* The new manager could not connect to its daemon, and so not see its resources. */
        if (name && mu_doc_is(one, "node_state") && is_yes(mu_doc_get(one, "remote_node")) &&
            is_yes(mu_doc_get(one, "in_ccm"))) {
            return mu_tool_fail(adopt->tool,
                                "cannot hand over the cluster while remote node \"%s\" is "
                                "connected; stop its connection, guest or bundle first, as "
                                "MIGRATING FROM PACEMAKER in muster-remote(7) describes",
                                name);
        }
        if (!mu_doc_is(one, "node") || !name || mu_text_equal_or_null(type, "remote")) {
            continue;
        }
        if (!mu_ringconf_find_node(&adopt->machine.conf, name)) {
            return mu_tool_fail(adopt->tool,
                                "node \"%s\" not found in " MU_SETUP_CONF "; add "
                                "\"name: %s\" to its nodelist entry on all "
                                "nodes, then run \"corosync-cfgtool -R\"",
                                name, name);
        }
    }
    return MU_TOOL_OK;
}

void
mu_adopt_warn_of_hooks(const struct mu_adopt *adopt, const struct mu_doc *cib)
{
    const struct mu_agent_rules rules = {.arena = &adopt->tool->arena};

    if (!adopt->to.manager.is_ours || mu_pcmk_command_is_ours("crm_attribute")) {
        return;
    }
    mu_output_line("Hooks and scripts that call Pacemaker's commands in /usr/sbin will fail "
                   "until you install muster-pacemaker-compat after the handover.");
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(cib))
    {
        const char *provider = mu_doc_get(one, "provider");
        const char *type = mu_doc_get(one, "type");
        const char *lack =
            provider && type && (mu_doc_is(one, "primitive") || mu_doc_is(one, "template"))
                ? mu_agent_rules_find_lack(&rules, provider, type)
                : NULL;

        if (lack) {
            mu_tool_warn(adopt->tool, "resource \"%s\", after the handover: %s",
                         mu_doc_get(one, "id"), lack);
        }
    }
}

int
mu_adopt_check(const struct mu_adopt *adopt, const struct mu_doc *cib)
{
    struct mu_tool *tool = adopt->tool;
    const char *absent = mu_adopt_list_other_nodes(adopt, cib, false);
    int code = nodes_check(adopt, cib);

    if (code) {
        return code;
    }
    if (!mu_setup_manager_is_installed(tool, &adopt->to.manager)) {
        return mu_tool_fail(tool,
                            "%s is not installed on this node; install its "
                            "package, but do not start the service",
                            adopt->to.manager.name);
    }
    for (uint32_t i = 0; i < adopt->machine.conf.nodes_count; i++) {
        if (is_down(&adopt->machine.conf.nodes[i])) {
            return mu_tool_fail(tool,
                                "node \"%s\" is down, but the handover "
                                "requires all nodes; boot that node first",
                                adopt->machine.conf.nodes[i].name);
        }
    }
    /* Until then it does not know which nodes have changed. */
    if (!is_member(cib, adopt->machine.name)) {
        return mu_tool_fail(tool,
                            "%s is still starting on this node; try again when "
                            "\"%s\" shows this node as online",
                            adopt->from.manager.name,
                            adopt->from.manager.is_ours ? "muster status" : "crm_mon -1");
    }
    code = mu_adopt_sbd_check(adopt, cib);
    if (code) {
        return code;
    }
    return *absent && !mu_handover_is_in_progress(cib)
               ? mu_tool_fail(tool,
                              "%s is not running on %s; start it on those "
                              "nodes, or remove those nodes from the cluster "
                              "first",
                              adopt->from.manager.name, absent)
               : mu_handover_check(tool, &adopt->to.manager, cib);
}
