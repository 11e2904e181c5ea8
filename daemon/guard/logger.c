/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/logger.h"

#include <stdarg.h>
#include <string.h>

#include "base/text.h"
#include "daemon/guard/worker.h"
#include "sys/log.h"

enum { BATCH_SIZE = 8192, LINE_SIZE = 1000, HEAD_SIZE = 2 };

/* Each line is its level, its kind and a string. */
struct batch {
    size_t size;
    unsigned lost_count;
    char lines[BATCH_SIZE];
};

static void batch_write(void *context);

static struct batch batches[2];
static struct batch *filling = &batches[0];
static struct mu_guardd_worker worker = {.run = batch_write};

static void
batch_write(void *context)
{
    struct batch *batch = context;

    for (const char *line = batch->lines; line < batch->lines + batch->size;
         line += HEAD_SIZE + strlen(line + HEAD_SIZE) + 1) {
        mu_log_with((enum mu_trace_level)line[0],
                    &(struct mu_log_fields){.kind = (enum mu_log_kind)line[1]}, "%s",
                    line + HEAD_SIZE);
    }
    if (batch->lost_count > 0) {
        mu_log(MU_TRACE_WARNING, "%u log messages were dropped because the log was too slow",
               batch->lost_count);
    }
    batch->size = batch->lost_count = 0;
}

MU_PRINTF(3, 0)
static void
line_add(enum mu_trace_level level, enum mu_log_kind kind, const char *format, va_list args)
{
    char *line = filling->lines + filling->size;

    if (filling->size + HEAD_SIZE + LINE_SIZE > BATCH_SIZE) {
        filling->lost_count++;
        return;
    }
    line[0] = (char)level;
    line[1] = (char)kind;
    (void)mu_text_vformat(line + HEAD_SIZE, LINE_SIZE, format, args);
    filling->size += HEAD_SIZE + strlen(line + HEAD_SIZE) + 1;
    (void)mu_guardd_log_write_pending();
}

void
mu_guardd_log(enum mu_trace_level level, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    line_add(level, MU_LOG_PLAIN, format, args);
    va_end(args);
}

void
mu_guardd_log_error_with_id(enum mu_log_kind kind, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    line_add(MU_TRACE_ERROR, kind, format, args);
    va_end(args);
}

bool
mu_guardd_log_write_pending(void)
{
    (void)mu_guardd_worker_take_finished(&worker);
    if (!worker.is_busy && filling->size > 0) {
        worker.context = filling;
        filling = &batches[filling == &batches[0]];
        mu_guardd_worker_start(&worker);
    }
    return !worker.is_busy;
}

void
mu_guardd_log_flush(int64_t end_ms)
{
    while (mu_guardd_worker_wait(&worker, end_ms)) {
        (void)mu_guardd_log_write_pending();
    }
}
