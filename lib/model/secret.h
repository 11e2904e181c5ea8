/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_SECRET_H
#define MU_MODEL_SECRET_H

/* Finds secrets in the configuration and in free text, and masks them.
 *
 * A secret is the value of a name that mu_names_is_secret() accepts, also inside a longer
 * string ("host=db password=x", "--password x"), and the credentials, the query values and
 * the tokens in the path of a URL. The URL of an alert is secret from its path on.
 *
 * Invariant: masking a masked string changes nothing. */

#include "base/arena.h"
#include "base/vec.h"
#include "doc/doc.h"

enum mu_secret_paths {
    MU_SECRET_URL_TOKENS, /* Mask the segments of a path that look like tokens. */
    MU_SECRET_URL_PATH,   /* Mask the whole path. */
};

/* Secret values that were found, longest first: one can begin with another. */
typedef MU_VEC(const char *) mu_secret_values;

/* Returns 'text' itself if it has no secret, or else a copy on 'arena' with
 * MU_NAMES_HIDDEN in place of each. */
const char *mu_secret_mask(struct mu_arena *arena, const char *text, enum mu_secret_paths paths);

/* The same for the attribute at 'index' of an element of a CIB. If 'found' is not null,
 * the secrets are added to it. */
const char *mu_secret_mask_attribute(struct mu_arena *arena, const struct mu_doc_element *element,
                                     unsigned index, mu_secret_values *found);

/* Adds a copy of 'value', unless it is so short that it would match everywhere. */
void mu_secret_values_add(struct mu_arena *arena, mu_secret_values *values, const char *value);

/* Returns 'text' itself, or a copy on 'arena' in which 'values' are masked, except where it quotes
 * the whole of one of 'literals' (null: none; in any order). */
const char *mu_secret_values_mask(struct mu_arena *arena, const mu_secret_values *values,
                                  const mu_secret_values *literals, const char *text);

#endif /* MU_MODEL_SECRET_H */
