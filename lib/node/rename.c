/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Renamed nodes: the configuration follows when Corosync has another name for a node id.
 *
 * The coordinator renames the node's entry, with its attributes, and the location constraints and
 * rules that name it. Fencing is not changed: the id might belong to another machine now, which the
 * old device would not fence. */

#include <string.h>

#include "base/text.h"
#include "doc/doc.h"
#include "doc/doc_query.h"
#include "node/core_private.h"
#include "replica/remotes.h"

/* Plans wait for so long: without its constraints the node would get the wrong
 * work. */
static const int64_t HOLD_MS = 3000;
static const int64_t RETRY_MS = 10000;

static void
reference_rename(struct mu_doc *doc, const struct mu_doc_element *element, const char *from,
                 const char *to)
{
    const char *subject = mu_doc_get(element, "attribute");
    bool is_uname = mu_doc_is(element, "expression") && subject && strcmp(subject, "#uname") == 0;
    const char *attribute = mu_doc_is(element, "node")           ? "uname"
                            : mu_doc_is(element, "rsc_location") ? "node"
                            : is_uname                           ? "value"
                                                                 : NULL;
    const char *value = attribute ? mu_doc_get(element, attribute) : NULL;

    if (value && strcmp(value, from) == 0) {
        mu_doc_set(mu_doc_edit(doc, element), attribute, to);
    }
}

static void
rename_propose(struct mu_core *core, const char *from, const char *to)
{
    const struct mu_state *state = &core->state;
    struct mu_request request = {
        .type = MU_REQUEST_CONFIG,
        .request = mu_outbox_next_request(core),
        .user = "musterd",
        .program = "musterd",
        .message = mu_text_make(&core->scratch, "node %s was renamed to %s", from, to),
        .base_revision = mu_text_make(&core->scratch, "%lld.%lld", (long long)state->admin_epoch,
                                      (long long)state->config_epoch),
        .objects_count = 1};
    struct mu_text_buffer text;
    struct mu_doc *doc;

    if (mu_doc_parse(state->config_xml, &doc, NULL) < 0) {
        return; /* It is in force, so it has been parsed before. */
    }
    MU_DOC_FOREACH_IN_TREE(element, mu_doc_root(doc))
    {
        reference_rename(doc, element, from, to);
    }
    mu_text_buffer_init(&text, &core->scratch);
    mu_doc_write_pretty(mu_doc_root(doc), 1, &text);
    mu_doc_free(doc);
    request.xml = (struct mu_span){(const unsigned char *)text.data, text.length};
    (void)mu_client_enqueue(core, &request);
}

bool
mu_rename_consider(struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    for (const struct mu_state_node *node = mu_remotes_next_voter(state, NULL);
         state->config && node; node = mu_remotes_next_voter(state, node)) {
        const struct mu_config_node *former = mu_state_find_renamed(state, node);

        if (!former) {
            continue;
        }
        if (core->rename.hold.ms == 0) {
            core->rename.hold = mu_instant_after(core->now, HOLD_MS);
        }
        if (state->is_complete && !state->proposal.is_present &&
            (state->config_index != core->rename.index ||
             mu_instant_is_due(core->rename.due, core->now))) {
            core->rename.index = state->config_index;
            core->rename.due = mu_instant_after(core->now, RETRY_MS);
            rename_propose(core, former->name, node->name);
        }
        return !mu_instant_is_due(core->rename.hold, core->now);
    }
    core->rename.hold = (struct mu_instant){0};
    return false;
}
