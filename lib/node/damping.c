/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/damping.h"

#include "base/text.h"
#include "doc/doc.h"
#include "node/core_private.h"
#include "sched/sched.h"

/* Agents keep data in node attributes and in properties, so those sections do not count. */
static uint64_t
revision_digest(const struct mu_state *state)
{
    struct mu_doc *doc = NULL;
    uint64_t digest = 0;

    if (mu_doc_parse(state->config_xml, &doc, &(struct mu_errbuf){0}) < 0) {
        return state->config_index;
    }
    for (const struct mu_doc_element *section = mu_doc_first(mu_doc_root(doc)); section;
         section = mu_doc_next(section)) {
        if (!mu_doc_is(section, "nodes") && !mu_doc_is(section, "crm_config")) {
            digest += mu_doc_digest(section).low;
        }
    }
    mu_doc_free(doc);
    return digest;
}

const struct mu_plan *
mu_damping_make_plan(struct mu_core *core, struct mu_arena *arena,
                     const struct mu_snapshot *snapshot)
{
    struct mu_core_damping *own = &core->damping;

    if (own->config_index != core->state.config_index && mu_damper_has_repetitions(own->damper)) {
        own->config_index = core->state.config_index;
        own->revision = revision_digest(&core->state);
    }
    return mu_damper_apply(own->damper, arena, snapshot, own->revision,
                           mu_sched_plan(arena, snapshot, 0));
}

void
mu_damping_publish(struct mu_core *core)
{
    const struct mu_state_node *self = mu_state_find_node(&core->state, core->node_id);
    const char *published = self ? mu_state_get_attribute(self, MU_DAMPER_ATTRIBUTE) : NULL;
    const char *postponed = mu_damper_get_postponed(core->damping.damper);

    if (self && !mu_text_equal_or_null(postponed, published) &&
        (postponed || !mu_damper_has_repetitions(core->damping.damper))) {
        mu_outbox_send_attribute(core, self->name,
                                 &(struct mu_pair){MU_DAMPER_ATTRIBUTE, postponed});
    }
}
