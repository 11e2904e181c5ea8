/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_METRIC_H
#define MU_TOOLS_COMMON_METRIC_H

/* Metric: writes the lines of a metric, in the part of OpenMetrics that Prometheus's older text
 * format shares. That excludes counters, whose names differ between the two. */

#include <stdint.h>

#include "base/text.h"

/* Appends the lines that precede the samples of a metric. */
void mu_metric_write_header(struct mu_text_buffer *text, const char *name, const char *type,
                            const char *help);

/* Appends a sample that has one label. */
void mu_metric_sample(struct mu_text_buffer *text, const char *name, const char *label,
                      const char *value, int64_t number);

/* Names and values in turn. A null value is written as "". */
#define MU_METRIC_LABELS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Appends a sample whose value is 'format'. 'labels' is MU_METRIC_LABELS(), or null. */
MU_PRINTF(4, 5)
void mu_metric_write(struct mu_text_buffer *text, const char *name, const char *const *labels,
                     const char *format, ...);

/* Appends a gauge without labels, with its head. */
void mu_metric_gauge(struct mu_text_buffer *text, const char *name, const char *help,
                     int64_t value);

#endif /* MU_TOOLS_COMMON_METRIC_H */
