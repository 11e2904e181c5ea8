/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_LOG_H
#define MU_SYS_LOG_H

/* Log: what does the operator read afterwards?
 *
 * One line per decision that an operator would care about, to the journal
 * with structured fields when systemd started us, else to standard error.
 * Nobody waits for a log: lines that it does not take at once are counted, and the
 * next one that it takes is followed by their number.
 * Lines of libqb itself go the same way, from warnings up. */

#include <stdbool.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/log_kind.h"
#include "base/trace.h"

struct mu_log_config {
    const char *name;              /* Of the program; static. */
    enum mu_trace_level level_min; /* Quieter lines are dropped. */
    bool is_stderr;                /* Standard error even under systemd. */
    const char *journal;           /* Socket of the journal; null: systemd's. */
};

/* What a line is about. Members may be null; they become MUSTER_RESOURCE=,
 * MUSTER_NODE= and so on in the journal. */
struct mu_log_fields {
    const char *resource;
    const char *node;
    const char *operation;
    enum mu_log_kind kind; /* Selects MESSAGE_ID=. */
};

/* Before the first line; lines logged earlier go to standard error. */
void mu_log_init(const struct mu_log_config *config);
void mu_log_done(void);

/* Returns 'line' without its secrets. */
typedef const char *mu_log_mask(struct mu_arena *arena, const char *line);

/* The same for a program that uses neither libqb nor the CIB. 'mask' may be null. */
void mu_log_open(const struct mu_log_config *config, mu_log_mask *mask);
void mu_log_close(void);

MU_PRINTF(2, 3)
void mu_log(enum mu_trace_level level, const char *format, ...);

/* A line with fields. 'fields' may be null. */
MU_PRINTF(3, 4)
void mu_log_with(enum mu_trace_level level, const struct mu_log_fields *fields,
                 const char *format, ...);

#endif /* MU_SYS_LOG_H */
