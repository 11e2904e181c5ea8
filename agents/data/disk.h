/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DATA_DISK_H
#define MU_AGENTS_DATA_DISK_H

/* Disk: examines, tests and formats the block device.
 *
 * Invariant: each write directly follows a check that the device is unused and has no signature. */

#include "agents/data/task.h"

/* Adds to the reply: disk_size, signature, uuid, busy, loop, and an identity if the disk has one
 * that is unique in the world. */
bool mu_data_inspect_disk(struct mu_data_task *task);

/* Writes the random UUID to the disk as a token, unless the file system already has it. */
bool mu_data_write_token(struct mu_data_task *task);
/* Adds has_token to the reply. No cache of this node is involved. */
bool mu_data_read_token(struct mu_data_task *task);

/* Creates the file system, unless an earlier run has done so. */
bool mu_data_format_disk(struct mu_data_task *task);

#endif /* MU_AGENTS_DATA_DISK_H */
