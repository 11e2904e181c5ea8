/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_JOB_LOSS_H
#define MU_TOOLS_COMMON_JOB_LOSS_H

/* Job loss: predicts the outcome of a node's jobs if the node fails. */

#include <jansson.h>

#include "base/text.h"

/* Returns a new array of {"id", "name", "fate"} for those of 'jobs' (or null) that have a
 * part on 'node'. The fate is "again", "with" its resource, "waits" for the node, or
 * "lost". */
json_t *mu_job_loss_list_for_node(const json_t *jobs, const char *node);

/* Adds a line for each fate that is met. */
void mu_job_loss_write(const json_t *losses, const char *indent, struct mu_text_buffer *text);

#endif /* MU_TOOLS_COMMON_JOB_LOSS_H */
