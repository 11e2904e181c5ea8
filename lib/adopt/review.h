/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ADOPT_REVIEW_H
#define MU_ADOPT_REVIEW_H

/* Review: collects what a change of the cluster manager does to each setting.
 *
 * The modules of this directory list what is known to keep its effect, and report the rest. A
 * setting of a later release, of either manager, is therefore named rather than dropped.
 *
 * Invariant: no line contains the value of an environment variable or of an agent's parameter. */

#include <stdbool.h>

#include "base/attr.h"
#include "base/vec.h"

typedef MU_VEC(const char *) mu_review_lines;

struct mu_review {
    struct mu_arena *arena;
    bool is_back;             /* The new manager is Pacemaker. */
    mu_review_lines steps;    /* What the handover does to keep a setting. */
    mu_review_lines warnings; /* The settings whose effect changes, each with its remedy. */
    const char *casualty;     /* A resource or unit that the handover would break; or null. */
};

/* Both ignore a repeated line. */
MU_PRINTF(2, 3) void mu_review_add_step(struct mu_review *review, const char *format, ...);
MU_PRINTF(2, 3) void mu_review_warn(struct mu_review *review, const char *format, ...);

#endif /* MU_ADOPT_REVIEW_H */
