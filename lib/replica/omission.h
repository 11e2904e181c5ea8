/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_OMISSION_H
#define MU_REPLICA_OMISSION_H

/* Omission: how a replica reads the revisions that 'state->omission' selects.
 *
 * Invariant: only the model is reduced. The text is stored and replicated whole. */

#include "base/text.h"
#include "model/config_partial.h"
#include "replica/state.h"
#include "sched/suspension.h"

static inline bool
mu_omission_affects_current(const struct mu_state *state)
{
    return state->omission.current != MU_OMISSION_NONE;
}

/* Returns whether the daemon of a node has announced that its current model is reduced. */
static inline bool
mu_omission_is_published(const struct mu_state *state, uint32_t node_id)
{
    const struct mu_state_node *node = mu_state_find_node(state, node_id);

    return node && mu_text_equal_or_null(mu_state_get_attribute(node, MU_SUSPENSION_ATTRIBUTE),
                                         MU_SUSPENSION_UNREAD);
}

/* Can modify 'doc'. */
MU_NODISCARD static inline int
mu_omission_read(struct mu_arena *arena, enum mu_omission omission, struct mu_doc *doc,
                 const struct mu_config **ret_config, struct mu_errbuf *err)
{
    if (omission == MU_OMISSION_DETAILS) {
        mu_config_partial_strip(doc);
    }
    return mu_config_partial_read(arena, doc, ret_config, err);
}

#endif /* MU_REPLICA_OMISSION_H */
