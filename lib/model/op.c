/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/op.h"

#include <string.h>

#include "base/text.h"

bool
mu_op_equal(struct mu_op a, struct mu_op b)
{
    return a.interval_ms == b.interval_ms && strcmp(a.resource, b.resource) == 0 &&
           strcmp(a.name, b.name) == 0;
}

void
mu_op_copy_to_buffer(struct mu_op_buffer *buffer, struct mu_op op)
{
    (void)mu_text_format(buffer->resource, sizeof(buffer->resource), "%s", op.resource);
    (void)mu_text_format(buffer->name, sizeof(buffer->name), "%s", op.name);
    buffer->interval_ms = op.interval_ms;
}

struct mu_op
mu_op_from_buffer(const struct mu_op_buffer *buffer)
{
    return (struct mu_op){buffer->resource, buffer->name, buffer->interval_ms};
}
