/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_HASH_ORDER_H
#define MU_TOOLS_PCMK_HASH_ORDER_H

/* Hash order: the order in which Pacemaker lists what it keeps by name.
 *
 * Pacemaker iterates over GLib hash tables, so that order is part of its
 * output. This module places names as GLib 2.74 does: open addressing with
 * quadratic probing, and growth in place. */

#include <stddef.h>

#include "base/arena.h"
#include "base/pair.h"

/* Reorders 'pairs', which are in the order of insertion and have distinct
 * names. */
void mu_pcmk_hash_order(struct mu_arena *arena, struct mu_pair *pairs, size_t count);

#endif /* MU_TOOLS_PCMK_HASH_ORDER_H */
