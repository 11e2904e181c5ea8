/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DATA_INSPECT_H
#define MU_AGENTS_DATA_INSPECT_H

/* Inspect: examines the directories and their owners.
 *
 * Invariant: it changes nothing. */

#include "agents/data/task.h"

/* Refuses directories that cannot be moved. Without a disk, it adds "source" to the reply if all of
 * them are on one network file system. */
bool mu_data_inspect_directories(struct mu_data_task *task);

/* Fails unless each directory is a mount point, or none is, and nothing is mounted below them. */
bool mu_data_check_mounts(struct mu_data_task *task, bool is_mounted);

/* Adds size, files and owners, which is {"user": {NAME: ID}, "group": {NAME: ID}}. */
bool mu_data_measure(struct mu_data_task *task);

/* Fails if one of the task's "owners" has another ID here. Adds "unknown" for a missing one. */
bool mu_data_compare_owners(struct mu_data_task *task);

#endif /* MU_AGENTS_DATA_INSPECT_H */
