/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_PROBLEM_H
#define MU_SHOW_PROBLEM_H

/* Problem: one entry of "problems" in the status; see muster-api(7). Strings are borrowed. */

#include <stdint.h>

enum mu_problem_severity {
    MU_PROBLEM_ERROR,   /* Not as wanted, and the cluster cannot fix it. */
    MU_PROBLEM_WARNING, /* Not as wanted. */
    MU_PROBLEM_NOTICE,  /* As wanted; worth knowing. */
};

struct mu_problem {
    enum mu_problem_severity severity;
    const char *what;
    const char *node;
    const char *text;
    const char *next;
    const char *clear;
    const char *remedy; /* For programs, or null; see "problems" in muster-api(7). */
    int64_t since_ms;
};

#endif /* MU_SHOW_PROBLEM_H */
