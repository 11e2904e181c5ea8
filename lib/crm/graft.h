/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_GRAFT_H
#define MU_CRM_GRAFT_H

/* Copies entries (cib/cib_entry.h) from one configuration into another, with the sets, nodes
 * and sections that contain them.
 *
 * Invariant: XML ids stay unique. A copy keeps its ids, by which agents and commands find it. */

#include "cib/cib_entry.h"
#include "crm/workspace.h"

struct mu_graft {
    struct mu_workspace *workspace;       /* The configuration that is changed. */
    const struct mu_cib_entries *entries; /* Its entries before the first change. */
};

/* Removes 'entry' of the changed configuration, with its duplicates. Accepts null. */
void mu_graft_remove_cib_entry(const struct mu_graft *graft, const struct mu_cib_entry *entry);

/* Adds 'entry' of another configuration, with its duplicates. Accepts null. If the holder of
 * the entry is a resource, it must exist. */
void mu_graft_copy_cib_entry(const struct mu_graft *graft, const struct mu_cib_entry *entry);

#endif /* MU_CRM_GRAFT_H */
