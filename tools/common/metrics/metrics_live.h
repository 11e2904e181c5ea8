/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_METRICS_LIVE_H
#define MU_TOOLS_COMMON_METRICS_LIVE_H

/* Metrics live: the additional metrics that only a running cluster provides.
 *
 * It converts the daemon's responses to OpenMetrics text, and omits values that cannot be read. */

#include <jansson.h>

#include "base/text.h"

/* Appends health, what moves and what is broken, overrides and the revision, from the
 * answer to "status". */
void mu_metrics_live_add_status(const json_t *status, struct mu_text_buffer *text);

/* Appends histograms and what the cluster survives, from the answer to "counts". */
void mu_metrics_live_add_counts(const json_t *counts, struct mu_text_buffer *text);

/* Appends votes, members and links, from what the answer to "counts" has of Corosync;
 * 'status' knows the names of nodes. */
void mu_metrics_live_add_ring(const json_t *ring, const json_t *status,
                              struct mu_text_buffer *text);

#endif /* MU_TOOLS_COMMON_METRICS_LIVE_H */
