/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_METRIC_H
#define MU_TOOLS_COMMON_METRIC_H

/* Metric: writes the lines of a metric, in the part of OpenMetrics that Prometheus's older text
 * format shares. That excludes counters, whose names differ between the two. */

#include <stdint.h>

#include "base/text.h"

/* Appends the lines that precede the samples of a metric. */
void mu_metric_head(struct mu_text_buffer *text, const char *name, const char *type,
                    const char *help);

/* Appends a sample that has one label. */
void mu_metric_sample(struct mu_text_buffer *text, const char *name, const char *label,
                      const char *value, int64_t number);

#endif /* MU_TOOLS_COMMON_METRIC_H */
