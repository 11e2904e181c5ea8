/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Status delete: translates deletions from the status section into cluster requests.
 *
 * The cluster owns the status. Deleting an operation result requests a reprobe; deleting an
 * attribute or a ticket clears it. */

#include <stdio.h>
#include <string.h>

#include "tools/common/client/request.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/pcmk.h"

static int
element_delete(struct mu_tool *tool, const struct mu_doc_element *one)
{
    const struct mu_doc_element *state = mu_xml_find_ancestor(one, "node_state");
    const struct mu_doc_element *history = mu_xml_find_ancestor(one, "lrm_resource");
    const char *node = mu_doc_get(state, "uname");

    if (mu_doc_is(one, "ticket_state")) {
        return mu_request_send(
            tool, "ticket",
            (const char *[]){"name", mu_doc_get(one, "id"), "value", "forget", NULL});
    }
    if (mu_doc_is(one, "nvpair")) {
        return mu_request_send(
            tool, "attribute",
            (const char *[]){"node", node, "name", mu_doc_get(one, "name"), NULL});
    }
    if (mu_doc_is(one, "lrm_resource")) {
        return mu_request_send(
            tool, "refresh",
            (const char *[]){"resource", mu_doc_get(one, "id"), "node", node, NULL});
    }
    return history && strstr(mu_doc_get(one, "id"), "_last_failure_")
               ? mu_request_send(
                     tool, "cleanup",
                     (const char *[]){"resource", mu_doc_get(history, "id"), "node", node, NULL})
               : mu_tool_fail(tool, "cannot delete a single operation result; "
                                    "delete its <lrm_resource>, or run "
                                    "\"crm_resource --refresh\"");
}

int
mu_pcmk_strike(struct mu_tool *tool, const struct mu_doc_element *top)
{
    const struct mu_doc_element *one = top;
    int code = MU_TOOL_OK;

    if (mu_doc_is(top, "lrm_rsc_op")) {
        return mu_pcmk_exit_of(element_delete(tool, top));
    }
    for (; one && !code; one = mu_doc_walk(one, top)) {
        if (mu_doc_is(one, "ticket_state") || mu_doc_is(one, "nvpair") ||
            mu_doc_is(one, "lrm_resource")) {
            code = element_delete(tool, one);
        }
    }
    return mu_pcmk_exit_of(code);
}
