/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_CONFIG_PARTIAL_H
#define MU_MODEL_CONFIG_PARTIAL_H

/* Partial configuration: the model without its constraints, for a daemon that fails to read them.
 *
 * Invariant: everything else is as mu_config_read() reads it with MU_CONFIG_LENIENT. */

#include "model/config.h"

MU_NODISCARD int mu_config_partial_read(struct mu_arena *arena, const struct mu_doc *doc,
                                        const struct mu_config **ret_config, struct mu_errbuf *err);

#endif /* MU_MODEL_CONFIG_PARTIAL_H */
