/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/metrics/metric.h"

#include <inttypes.h>

#include "tools/common/metrics/metrics_live.h"

void
mu_metric_head(struct mu_text_buffer *text, const char *name, const char *type, const char *help)
{
    mu_text_buffer_add(text, "# TYPE %s %s\n# HELP %s %s\n", name, type, name, help);
}

void
mu_metric_sample(struct mu_text_buffer *text, const char *name, const char *label,
                 const char *value, int64_t number)
{
    mu_text_buffer_add(text, "%s{%s=\"", name, label);
    mu_metrics_live_add_value(text, value);
    mu_text_buffer_add(text, "\"} %" PRId64 "\n", number);
}
