/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_SITE_LOSS_H
#define MU_WHATIF_SITE_LOSS_H

/* Site loss: simulates the crash of all nodes that have the same attribute "site-name".
 *
 * Invariant: the result is known only if every machine has that attribute. */

#include "whatif/audit.h"

struct mu_site_losses {
    bool is_known;     /* Every machine has a "site-name". */
    bool is_single;    /* All voters are at one site, so no loss was simulated. */
    const char *site;  /* The first site whose loss is not tolerated, or null. */
    const char *cause; /* Why the loss of 'site' is not tolerated. */
    const char *nodes; /* The nodes of 'site'; or, unless 'is_known', those without a site. */
    const struct mu_audit_outcome *outcome; /* Of the loss of 'site'. */
};

/* The strings last as long as 'arena' and 'audit'. */
struct mu_site_losses mu_site_loss_simulate(struct mu_arena *arena, const struct mu_audit *audit);

#endif /* MU_WHATIF_SITE_LOSS_H */
