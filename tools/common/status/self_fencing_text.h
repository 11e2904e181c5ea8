/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_SELF_FENCING_TEXT_H
#define MU_TOOLS_COMMON_SELF_FENCING_TEXT_H

/* Self-fencing text: the self-fencing fields of the daemon's status, as text on an arena. */

#include <jansson.h>

#include "base/arena.h"

/* Returns "3 of 3 armed", or null if self-fencing is off. */
const char *mu_self_fencing_text_armed_count(const json_t *status, struct mu_arena *arena);

/* Returns the same followed by the times, the witness and the disks; or null. */
const char *mu_self_fencing_text_summarize(const json_t *status, struct mu_arena *arena);

/* Returns "by self-fencing", "with device ID" or the confirmation of a user for an entry of the
 * fencing history, with a separator in front. Empty without a device, and for a lease step that
 * has failed. */
const char *mu_self_fencing_text_method(const json_t *fencing, struct mu_arena *arena);

/* Returns, with a separator in front, what is unknown about an "off" that only a lease has proved.
 * Empty for other entries of the fencing history. */
const char *mu_self_fencing_text_power_note(const json_t *fencing);

#endif /* MU_TOOLS_COMMON_SELF_FENCING_TEXT_H */
