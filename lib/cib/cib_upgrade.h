/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CIB_CIB_UPGRADE_H
#define MU_CIB_CIB_UPGRADE_H

/* CIB upgrade: converts a CIB to the latest schema. Schema 2.0 changed the
 * syntax of ACLs; 3.0 renamed, moved or removed old options; 4.0 removed deprecated syntax. */

#include "base/arena.h"
#include "doc/doc.h"

/* Converts 'doc' as far as it stays valid, and sets validate-with. Returns
 * whether its schema version rose. The target is 3.9. */
bool mu_cib_upgrade(struct mu_arena *scratch, struct mu_doc *doc);

/* The same up to the version 'target' (cib_schema.h). Where Pacemaker reaches 4.0 by deleting
 * resources or fencing levels, and if a constraint has a lifetime, the CIB stays at 3.10. */
bool mu_cib_upgrade_to(struct mu_arena *scratch, struct mu_doc *doc, int target);

/* The step from 3.10 to 4.0, without validate-with. If it returns false, 'doc' is unchanged. */
bool mu_cib_upgrade_convert_to_4(struct mu_arena *scratch, struct mu_doc *doc);

#endif /* MU_CIB_CIB_UPGRADE_H */
