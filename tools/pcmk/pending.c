/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/pcmk/pending.h"

#include <string.h>

#include "base/text.h"
#include "model/names.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/context.h"

#define RC_UNKNOWN "193"

/* A null 'id' matches any child. */
static struct mu_doc_element *
child_ensure(struct mu_doc *cib, const struct mu_doc_element *parent, const char *name,
             const char *id)
{
    const struct mu_doc_element *child = mu_xml_search(parent, name, id ? "id" : NULL, id);

    return child ? mu_doc_edit(cib, child)
                 : mu_xml_add(mu_doc_edit(cib, parent), name, MU_XML_PAIRS("id", id));
}

/* Returns null for a resource that has neither a history nor a configured agent. */
static struct mu_doc_element *
history_ensure(struct mu_arena *arena, struct mu_doc *cib, const struct mu_doc_element *node,
               const char *id)
{
    const struct mu_doc_element *history = mu_xml_search(node, "lrm_resource", "id", id);
    const struct mu_doc_element *agent;

    if (history) {
        return mu_doc_edit(cib, history);
    }
    agent = mu_pcmk_context_resource_xml(mu_doc_root(cib),
                                         mu_arena_strndup(arena, id, strcspn(id, ":")));
    if (mu_doc_get(agent, "template")) {
        agent = mu_pcmk_context_resource_xml(mu_doc_root(cib), mu_doc_get(agent, "template"));
    }
    if (!agent) {
        return NULL;
    }
    node = child_ensure(cib, node, "lrm", mu_doc_get(node, "id"));
    return mu_xml_add(child_ensure(cib, node, "lrm_resources", NULL), "lrm_resource",
                      MU_XML_PAIRS("id", id, "class", mu_doc_get(agent, "class"), "provider",
                                   mu_doc_get(agent, "provider"), "type",
                                   mu_doc_get(agent, "type")));
}

static void
flight_record(struct mu_arena *arena, struct mu_doc *cib, const struct mu_doc_element *node,
              const struct mu_doc_element *flight)
{
    const char *resource = mu_doc_get(flight, "resource");
    const char *task = mu_doc_get(flight, "task");
    const char *interval = mu_doc_get(flight, "interval");
    const struct mu_doc_element *old;
    struct mu_doc_element *history;
    const char *transition;
    const char *key;
    const char *id;

    if (!node || !resource || !task || !interval || mu_names_is_among(task, "notify cancel")) {
        return;
    }
    history = history_ensure(arena, cib, node, resource);
    if (!history) {
        return;
    }
    key = mu_text_make(arena, "%s_%s_%s", resource, task, interval);
    id = strcmp(interval, "0") == 0 ? mu_text_make(arena, "%s_last_0", resource) : key;
    transition = id != key && strcmp(task, "monitor") == 0 ? "0:-1:7:0" : "0:-1:0:0";
    old = mu_xml_search(history, "lrm_rsc_op", "id", id);
    mu_xml_add(history, "lrm_rsc_op",
               MU_XML_PAIRS("id", id, "operation_key", key, "operation", task, "transition-key",
                            transition, "transition-magic",
                            mu_text_make(arena, "-1:" RC_UNKNOWN ";%s", transition), "on_node",
                            mu_doc_get(node, "uname"), "call-id", "-1", "rc-code", RC_UNKNOWN,
                            "op-status", "-1", "interval", interval, "exec-time", "0", "queue-time",
                            "0", "migrate_source", mu_doc_get(flight, "migrate_source"),
                            "migrate_target", mu_doc_get(flight, "migrate_target")));
    if (old) {
        mu_doc_remove(mu_doc_edit(cib, old));
    }
}

void
mu_pcmk_pending_record(struct mu_arena *arena, struct mu_doc *cib)
{
    const struct mu_doc_element *status = mu_doc_first_named(mu_doc_root(cib), "status");
    const struct mu_doc_element *flight =
        mu_doc_first_named(mu_doc_first_named(status, "flights"), "flight");

    for (; flight; flight = mu_doc_next_named(flight, "flight")) {
        const struct mu_doc_element *node = mu_doc_first_named(status, "node_state");

        while (node &&
               !mu_text_equal_or_null(mu_doc_get(node, "uname"), mu_doc_get(flight, "node"))) {
            node = mu_doc_next_named(node, "node_state");
        }
        flight_record(arena, cib, node, flight);
    }
}
