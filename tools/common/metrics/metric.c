/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/metrics/metric.h"

#include <inttypes.h>

void
mu_metric_write_header(struct mu_text_buffer *text, const char *name, const char *type,
                       const char *help)
{
    mu_text_buffer_add(text, "# TYPE %s %s\n# HELP %s %s\n", name, type, name, help);
}

static void
label_add(struct mu_text_buffer *text, const char *name, const char *value)
{
    mu_text_buffer_add(text, "%s=\"", name);
    for (; value && *value; value++) {
        mu_text_buffer_add(text, "%s%c", strchr("\n\"\\", *value) ? "\\" : "",
                           *value == '\n' ? 'n' : *value);
    }
    mu_text_buffer_add(text, "\"");
}

void
mu_metric_write(struct mu_text_buffer *text, const char *name, const char *const *labels,
                const char *format, ...)
{
    va_list args;

    mu_text_buffer_add(text, "%s", name);
    for (size_t i = 0; labels && labels[i]; i += 2) {
        mu_text_buffer_add(text, i == 0 ? "{" : ",");
        label_add(text, labels[i], labels[i + 1]);
    }
    va_start(args, format);
    mu_text_buffer_add(text, "%s %s\n", labels ? "}" : "",
                       mu_text_vmake(text->arena, format, args));
    va_end(args);
}

void
mu_metric_sample(struct mu_text_buffer *text, const char *name, const char *label,
                 const char *value, int64_t number)
{
    mu_metric_write(text, name, MU_METRIC_LABELS(label, value), "%" PRId64, number);
}

void
mu_metric_gauge(struct mu_text_buffer *text, const char *name, const char *help, int64_t value)
{
    mu_metric_write_header(text, name, "gauge", help);
    mu_metric_write(text, name, NULL, "%" PRId64, value);
}
