/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_PCMK_NAMES_H
#define MU_MODEL_PCMK_NAMES_H

/* Peer words: what Pacemaker calls how an operation ended.
 *
 * Scripts look for these words, in the output of its commands and in what alert
 * agents are told. People read those of model/names.h. */

#include <stdint.h>

#include "model/status.h"

/* Never null. */
const char *mu_pcmk_names_rc(int32_t rc);
const char *mu_pcmk_names_status(enum mu_op_status status);

#endif /* MU_MODEL_PCMK_NAMES_H */
