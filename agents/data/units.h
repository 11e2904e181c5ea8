/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DATA_UNITS_H
#define MU_AGENTS_DATA_UNITS_H

/* Units: stops and starts the service, and keeps it from starting without its volume.
 *
 * Invariant: only the units that were running are started again. */

#include "agents/data/task.h"

/* Notes the running units in the record, which the caller then stores. */
bool mu_data_note_units(struct mu_data_task *task);
bool mu_data_stop_units(struct mu_data_task *task);
/* Starts the units up to the first service. */
bool mu_data_start_first_service(struct mu_data_task *task);
bool mu_data_start_units(struct mu_data_task *task);

bool mu_data_has_conditions(struct mu_data_task *task);
bool mu_data_add_conditions(struct mu_data_task *task);
bool mu_data_remove_conditions(struct mu_data_task *task);

#endif /* MU_AGENTS_DATA_UNITS_H */
