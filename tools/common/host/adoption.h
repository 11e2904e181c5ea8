/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_ADOPTION_H
#define MU_TOOLS_COMMON_ADOPTION_H

/* Adoption: recognizes a node that "cluster adopt" has switched to Muster while
 * other nodes still run Pacemaker. The daemon has no configuration until the
 * last node has switched, although resources are running. */

#include <jansson.h>
#include <stdbool.h>

#define MU_HANDOVER_DIRECTORY "/var/lib/muster-adopt"
#define MU_ADOPTION_CIB MU_HANDOVER_DIRECTORY "/cib.xml"

#define MU_ADOPTION_UNFINISHED \
    "the migration from Pacemaker is not finished, so no resource is managed; " \
    "run \"muster cluster adopt\" on the remaining nodes, or \"muster " \
    "cluster adopt --back\" here"

/* 'status' is that of the local daemon. Only root can get true. */
bool mu_adoption_is_unfinished(const json_t *status);

#endif /* MU_TOOLS_COMMON_ADOPTION_H */
