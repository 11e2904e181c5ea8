/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CIB_CIB_PIN_H
#define MU_CIB_CIB_PIN_H

/* Preserves the meaning of a configuration that moves between Pacemaker 2.1 and 3.
 *
 * A cluster stores <configuration> alone, so it always has the defaults of Pacemaker 2.1. A
 * configuration must therefore first state the values whose defaults differ. */

#include "base/arena.h"
#include "doc/doc.h"

/* Sets globally-unique=true in the clones that are unique only because 'doc' is a CIB of
 * Pacemaker 3. Returns their number. */
unsigned mu_cib_pin_defaults(struct mu_arena *scratch, struct mu_doc *doc);

/* Sets globally-unique=false in the clones that are anonymous only because 'doc' is not a CIB of
 * Pacemaker 3. Returns their number. */
unsigned mu_cib_pin_anonymous(struct mu_arena *scratch, struct mu_doc *doc);

#endif /* MU_CIB_CIB_PIN_H */
