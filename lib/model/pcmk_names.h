/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_PCMK_NAMES_H
#define MU_MODEL_PCMK_NAMES_H

/* Pcmk names: Pacemaker's names for the results of operations.
 *
 * Scripts match these strings in command output and in the variables of alert agents. The
 * human-readable names are in model/names.h. */

#include <stdint.h>

#include "model/status.h"

/* Never null. */
const char *mu_pcmk_names_rc(int32_t rc);
const char *mu_pcmk_names_status(enum mu_op_status status);

#endif /* MU_MODEL_PCMK_NAMES_H */
