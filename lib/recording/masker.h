/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_RECORDING_MASKER_H
#define MU_RECORDING_MASKER_H

/* Masker: removes secrets from the strings and configurations of a recording.
 *
 * It learns secret values as it goes, and masks them wherever they appear later. In a
 * configuration, a masked value gets a number, so that the change of a password remains a change.
 *
 * Invariant: IDs and names are never changed, so a masked configuration keeps its meaning. */

#include "base/index.h"
#include "base/map.h"
#include "model/secret.h"

struct mu_masker {
    /* Set by the owner. */
    struct mu_arena *arena; /* Holds 'secrets'. */
    mu_secret_values *secrets;
    /* Returns whether an agent marks the <nvpair> as private; or null. */
    bool (*is_private)(void *user, const struct mu_doc_element *pair);
    void *user;

    struct mu_index numbers; /* By original value. */
    struct mu_arena cache_arena;
    struct mu_map cache; /* By the digest of a configuration: 1 + its index in 'cached'. */
    MU_VEC(struct mu_span) cached;
    size_t cached_secrets_count; /* The cache is valid until another secret is learned. */
};

void mu_masker_init(struct mu_masker *masker);
void mu_masker_done(struct mu_masker *masker);

/* Each result is the argument itself, or is on 'arena'. Null stays null. */
const char *mu_masker_mask_text(const struct mu_masker *masker, const char *text,
                                struct mu_arena *arena);
const char *mu_masker_mask_value(struct mu_masker *masker, const char *name, const char *value,
                                 struct mu_arena *arena);

/* Comments are dropped. The result is empty if 'xml' is not well-formed. */
struct mu_span mu_masker_mask_xml(struct mu_masker *masker, struct mu_span xml,
                                  struct mu_arena *arena);

#endif /* MU_RECORDING_MASKER_H */
