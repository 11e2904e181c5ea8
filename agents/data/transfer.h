/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DATA_TRANSFER_H
#define MU_AGENTS_DATA_TRANSFER_H

/* Transfer: the jobs that move the data to the volume and back. A copy leaves the service running.
 * A switch stops it, copies the remainder, and starts it on the copy.
 *
 * Invariant: after a job has ended at any point, mu_data_recover() starts the service on the
 * current data. Nothing is deleted but an unfinished copy. */

#include "agents/data/task.h"

bool mu_data_copy_in(struct mu_data_task *task);
bool mu_data_switch_in(struct mu_data_task *task);
bool mu_data_copy_out(struct mu_data_task *task);
bool mu_data_switch_out(struct mu_data_task *task);

/* Run ocf:muster:volume, as the cluster would. */
bool mu_data_start_volume(struct mu_data_task *task);
bool mu_data_stop_volume(struct mu_data_task *task);

/* Completes or reverts an unfinished switch, as the record requires. */
bool mu_data_recover(struct mu_data_task *task);

#endif /* MU_AGENTS_DATA_TRANSFER_H */
