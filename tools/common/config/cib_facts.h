/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_CIB_FACTS_H
#define MU_TOOLS_COMMON_CIB_FACTS_H

/* CIB facts: the properties that Pacemaker's controller writes by itself:
 * dc-version, cluster-infrastructure and cluster-name.
 *
 * Scripts wait for them to learn that a cluster is ready. Muster does not store
 * them, so Pacemaker's commands add the missing ones to what they read from a
 * cluster, and remove them again from what they send. */

#include "tools/common/config/cib_edit.h"

#define MU_CIB_FACTS_VERSION "2.1.5-muster"

/* 'cluster_name' may be null. */
void mu_cib_facts_add(struct mu_cib_edit *edit, const char *cluster_name);

/* Removes the added properties that still have their values. */
void mu_cib_facts_remove(struct mu_cib_edit *edit);

#endif /* MU_TOOLS_COMMON_CIB_FACTS_H */
