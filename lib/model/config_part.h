/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_CONFIG_PART_H
#define MU_MODEL_CONFIG_PART_H

/* Config part: updates a configuration incrementally if a change affects only some resources.
 *
 * Only those resources are parsed, and replace their former versions. Anything that might affect
 * other objects (added or removed objects, ids that are used elsewhere, references, rules,
 * warnings) requires a full parse, which also determines the errors.
 *
 * Invariant: the result equals that of parsing the whole configuration. */

#include "base/span.h"
#include "model/config.h"

struct mu_config_part {
    struct mu_span xml; /* A <configuration> of these resources alone. */
    uint32_t first;     /* The place of the first in 'resources'. */
};

/* Finds what has changed between 'before', from which 'config' was read, and
 * 'after'. Texts of the part are on 'arena'. False: the whole is to be read. */
MU_NODISCARD bool mu_config_part_find_changed(struct mu_arena *arena,
                                              const struct mu_config *config, struct mu_span before,
                                              struct mu_span after,
                                              struct mu_config_part *ret_part);

/* Applies a part to the 'config' that it was found for, which is on 'arena'. This is the only
 * modification of a parsed configuration. The former data stays on the arena. */
void mu_config_part_apply(struct mu_arena *arena, const struct mu_config *config,
                          const struct mu_config_part *part);

#endif /* MU_MODEL_CONFIG_PART_H */
