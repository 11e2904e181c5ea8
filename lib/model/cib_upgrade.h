/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_CIB_UPGRADE_H
#define MU_MODEL_CIB_UPGRADE_H

/* CIB upgrade: converts a CIB to the latest schema. Schema 2.0 changed the
 * syntax of ACLs; 3.0 renamed, moved or removed old options. */

#include "base/arena.h"
#include "doc/doc.h"

/* Converts 'doc' as far as it stays valid, and sets validate-with. Returns
 * whether its schema version rose. */
bool mu_cib_upgrade(struct mu_arena *scratch, struct mu_doc *doc);

#endif /* MU_MODEL_CIB_UPGRADE_H */
