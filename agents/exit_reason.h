/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_EXIT_REASON_H
#define MU_AGENTS_EXIT_REASON_H

/* Exit reason: the exit codes of OCF agents, and the line that explains a failure. */

#include <stdarg.h>
#include <stdio.h>

#include "base/attr.h"

enum {
    OCF_SUCCESS = 0,
    OCF_ERR_GENERIC = 1,
    OCF_ERR_UNIMPLEMENTED = 3,
    OCF_ERR_PERM = 4,
    OCF_ERR_INSTALLED = 5,
    OCF_ERR_CONFIGURED = 6,
    OCF_NOT_RUNNING = 7,
    OCF_PROMOTED = 8,
    OCF_FAILED_PROMOTED = 9,
    OCF_DEGRADED = 190,
    OCF_DEGRADED_PROMOTED = 191,
};

/* Returns 'code'. */
MU_PRINTF(2, 3)
static inline int
exit_reason_print(int code, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)fputs("ocf-exit-reason:", stderr);
    (void)vfprintf(stderr, format, args);
    (void)fputc('\n', stderr);
    va_end(args);
    return code;
}

#endif /* MU_AGENTS_EXIT_REASON_H */
