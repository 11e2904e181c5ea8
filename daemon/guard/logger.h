/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_LOGGER_H
#define MU_DAEMON_GUARD_LOGGER_H

/* Logger: hands lines from the event loop to sys/log.h, through a worker, because standard
 * error can be a file on a disk that hangs. Lines that do not fit meanwhile are counted. */

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/log_kind.h"
#include "base/trace.h"

MU_PRINTF(2, 3) void mu_guardd_log(enum mu_trace_level level, const char *format, ...);

/* Logs an error with a MESSAGE_ID. */
MU_PRINTF(2, 3) void mu_guardd_log_error_with_id(enum mu_log_kind kind, const char *format, ...);

/* Passes waiting lines on. Returns true if none is left or being written. */
bool mu_guardd_log_write_pending(void);

/* Blocks until all lines are written, but at most until 'end_ms'. */
void mu_guardd_log_flush(int64_t end_ms);

#endif /* MU_DAEMON_GUARD_LOGGER_H */
