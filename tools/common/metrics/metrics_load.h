/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_METRICS_LOAD_H
#define MU_TOOLS_COMMON_METRICS_LOAD_H

/* Metrics load: the measured load of nodes and resources, in the format OpenMetrics.
 *
 * Invariant: an unknown figure has no sample. */

#include <jansson.h>

#include "base/text.h"

/* Appends the metrics for 'answer', the response to "load", which may be null. */
void mu_metrics_load_add(const json_t *answer, struct mu_text_buffer *text);

/* Appends whether automatic load balancing is paused. */
void mu_metrics_load_add_pause(bool is_paused, struct mu_text_buffer *text);

#endif /* MU_TOOLS_COMMON_METRICS_LOAD_H */
