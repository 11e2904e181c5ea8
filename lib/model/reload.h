/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_RELOAD_H
#define MU_MODEL_RELOAD_H

/* Reload: reads from an agent's metadata which parameters are reloadable and which are private.
 * This module runs nothing. */

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "base/span.h"

/* Lists have a blank before, between and behind their names, as histories
 * record them. */
struct mu_reload {
    /* The agent action: reload-agent, or reload before OCF 1.1. Null: not supported. */
    const char *action;
    const char *restart_params; /* A change of these needs a restart. Null:
                                   that of any does. */
    const char *private_params; /* Null: none. */
};

/* Parses an agent's metadata; strings are on 'arena'. Returns 0, or negative errno with a message
 * if it is invalid. */
MU_NODISCARD int mu_reload_parse_metadata(struct mu_arena *arena, struct mu_span metadata,
                                          struct mu_reload *ret_reload, struct mu_errbuf *err);

#endif /* MU_MODEL_RELOAD_H */
