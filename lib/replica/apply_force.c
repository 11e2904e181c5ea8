/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Forced operation, the replicated part: a view without a majority may store
 * changes.
 *
 * It starts a new generation of epochs, by which a disk that has gone another
 * way is recognized later (conflict.c). While a missing node may still be
 * alive, only fencing may be reconfigured. See muster-protocol(7), FORCED
 * OPERATION. */

#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "doc/doc.h"
#include "replica/apply.h"
#include "replica/doubt.h"
#include "replica/unproven.h"

bool
mu_apply_are_others_down(const struct mu_state *state)
{
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if (mu_state_is_voter(node) && !mu_state_find_member(state, node->id) &&
            node->state != MU_NODE_STATE_DOWN && !mu_state_is_left_alone(node)) {
            return false;
        }
    }
    return true;
}

bool
mu_apply_is_fencing_only(const struct mu_state *state)
{
    return state->is_forced && 2 * state->members_count <= mu_state_count_voters(state) &&
           !mu_apply_are_others_down(state);
}

static bool
is_fence_device(const struct mu_doc_element *element)
{
    const char *class_name = mu_doc_is(element, "primitive") ? mu_doc_get(element, "class") : NULL;

    return class_name && strcmp(class_name, "stonith") == 0;
}

static bool
is_fencing_element(const struct mu_doc *doc, const struct mu_doc_element *element)
{
    static const char *const properties[] = {
        "stonith-timeout", "stonith-action", "stonith-max-attempts",
        "fencing-timeout", "fencing-action", "fencing-max-attempts",
    };
    const char *name = mu_doc_get(element, "name");
    const char *resource = mu_doc_get(element, "rsc");

    if (mu_doc_is(element, "rsc_location") && resource) {
        const struct mu_doc_element *resources = mu_doc_first_named(mu_doc_root(doc), "resources");

        return resources &&
               is_fence_device(mu_doc_first_with(resources, "primitive", "id", resource));
    }
    if (name && mu_doc_is(mu_doc_parent(element), "cluster_property_set")) {
        for (size_t i = 0; i < sizeof(properties) / sizeof(properties[0]); i++) {
            if (strcmp(name, properties[i]) == 0) {
                return true;
            }
        }
    }
    return is_fence_device(element) || mu_doc_is(element, "fencing-topology") ||
           mu_doc_is(element, "fencing-level");
}

/* Digests 'xml' without what configures fencing; false when it cannot be
 * parsed. */
static bool
digest_without_fencing(struct mu_span xml, struct mu_digest *ret_digest)
{
    const struct mu_doc_element *element;
    struct mu_doc *whole;
    struct mu_doc *doc;

    if (mu_doc_parse(xml, &whole, NULL) < 0) {
        return false;
    }
    doc = mu_doc_copy(whole);
    element = mu_doc_root(doc);
    while (element) {
        const struct mu_doc_element *next = mu_doc_walk(element, mu_doc_root(doc));

        /* Removing the successor leaves the walk where it is. */
        if (next && is_fencing_element(whole, next)) {
            mu_doc_remove(mu_doc_edit(doc, next));
        } else {
            element = next;
        }
    }
    element = mu_doc_first_named(mu_doc_root(doc), "crm_config");
    element = element ? mu_doc_first(element) : NULL;
    if (element && !mu_doc_first(element)) {
        mu_doc_remove(mu_doc_edit(doc, element)); /* It came with the first property. */
    }
    *ret_digest = mu_doc_digest(mu_doc_root(doc));
    mu_doc_free(doc);
    mu_doc_free(whole);
    return true;
}

bool
mu_apply_is_fencing_change(const struct mu_state *state, struct mu_span xml)
{
    struct mu_digest before;
    struct mu_digest after;

    return !mu_digest_is_equal(mu_digest_of(xml.data, xml.size), state->config_digest) &&
           digest_without_fencing(state->config_xml, &before) &&
           digest_without_fencing(xml, &after) && mu_digest_is_equal(before, after);
}

int
mu_apply_force(struct mu_apply *apply, const struct mu_body_request *body, struct mu_errbuf *err)
{
    struct mu_state *state = apply->state;
    struct mu_text_buffer confirmed;

    if (mu_state_level(state) < MU_FEATURE_RULES_0_3) {
        mu_errbuf_set(err, "cannot force a start: a member runs an older version of "
                           "musterd; upgrade it");
        return -EPROTO;
    }
    if (!state->is_quorate) {
        mu_errbuf_set(err, "cannot force a start: Corosync did not grant quorum; see the "
                           "log of musterd and \"corosync-quorumtool -s\"");
        return -EAGAIN;
    }
    mu_text_buffer_init(&confirmed, apply->scratch);
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        struct mu_state_node *node = &state->nodes[i];

        if (mu_state_find_member(state, node->id) ||
            !strstr(body->value, mu_text_make(apply->scratch, " %u ", node->id))) {
            continue;
        }
        if (node->state != MU_NODE_STATE_DOWN) {
            mu_apply_confirm(apply, node, body->user);
        } else if (mu_unproven_unblock(state, node->id, "")) {
            mu_apply_touch(apply);
        }
        mu_text_buffer_add(&confirmed, "%s%s",
                           confirmed.length ? ", " : "; treated as powered off: ", node->name);
    }
    apply->has_forced_start = confirmed.length > 0;
    apply->forced_by =
        (struct mu_revision_author){.user = mu_arena_strdup(apply->scratch, body->user),
                                    .message = mu_arena_strdup(apply->scratch, body->message)};
    if (!mu_apply_may_complete(state)) {
        state->is_forced = true;
        mu_doubt_begin_generation(state, state->wall_ms);
        mu_apply_trace(apply, MU_TRACE_WARNING, MU_TOPIC_VIEW, NULL,
                       "forced start: %u of %u nodes now accept configuration "
                       "changes without a majority",
                       state->members_count, mu_state_count_voters(state));
    } else if (apply->has_forced_start && !state->is_forced &&
               state->members_count < mu_state_majority(state)) {
        mu_doubt_on_confirmation(apply, state->wall_ms);
    }
    mu_errbuf_set(err, "the cluster runs on %u of %u nodes%s", state->members_count,
                  mu_state_count_voters(state), confirmed.length ? confirmed.data : "");
    return 0;
}
