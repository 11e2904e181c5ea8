/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_CONFIG_PARTIAL_H
#define MU_MODEL_CONFIG_PARTIAL_H

/* Partial configuration: a reduced model, for a daemon that fails on the whole one.
 *
 * Invariant: the model has all nodes, and all resources other than fence devices. */

#include "model/config.h"

/* Reads as with MU_CONFIG_LENIENT, but only those constraints on which a replica's state depends:
 * the ones with resource-discovery. */
MU_NODISCARD int mu_config_partial_read(struct mu_arena *arena, const struct mu_doc *doc,
                                        const struct mu_config **ret_config, struct mu_errbuf *err);

/* Removes from 'doc' what is evaluated or expanded, such as rules, references, operations and most
 * meta attributes. Plain parameters, node attributes, and the properties with all that they refer
 * to remain. */
void mu_config_partial_strip(struct mu_doc *doc);

#endif /* MU_MODEL_CONFIG_PARTIAL_H */
