/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/applied.h"

#include "node/core_private.h"

const struct mu_applied *
mu_applied_get_messages(const struct mu_core *core)
{
    return &core->applied;
}

void
mu_applied_reset(struct mu_core *core)
{
    core->applied = (struct mu_applied){0};
}

void
mu_applied_add_message(struct mu_core *core, struct mu_applied_message message)
{
    /* The buffer of a reassembled message can be released before the step ends. */
    message.body.data = mu_arena_copy(&core->scratch, message.body.data, message.body.size);
    *mu_vec_add(&core->scratch, &core->applied.messages) = message;
    core->applied.has_digest = false;
}

void
mu_applied_mark_replaced(struct mu_core *core)
{
    core->applied.is_replaced = true;
}

void
mu_applied_set_digest(struct mu_core *core, struct mu_digest digest)
{
    core->applied.has_digest = true;
    core->applied.digest = digest;
}
