/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_PHRASE_H
#define MU_BASE_PHRASE_H

/* Phrase: translates frozen strings for display.
 *
 * Exit reasons, fencing reasons, job results and the daemon's revision messages are part
 * of the replicated state, so their wording cannot change. A translation is only ever
 * shown: it must not be stored or sent to another node. */

#include "base/arena.h"

/* Returns 'text' with each frozen phrase in it replaced, on 'arena'. Returns 'text' itself
 * if it contains none or is null. Translating a translation changes nothing. */
const char *mu_phrase_translate(struct mu_arena *arena, const char *text);

/* Translates 'text' in its buffer of 'size' bytes, unless the result does not fit. */
void mu_phrase_translate_in(char *text, size_t size);

#endif /* MU_BASE_PHRASE_H */
