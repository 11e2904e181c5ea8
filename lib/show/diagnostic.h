/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_DIAGNOSTIC_H
#define MU_SHOW_DIAGNOSTIC_H

/* Renders a diagnostic as JSON.
 *
 * Invariant: every layout has "code" and "text". The other keys differ, because they are released.
 */

#include <jansson.h>

#include "base/diagnostic.h"

enum mu_diagnostic_layout {
    MU_DIAGNOSTIC_INPUT,   /* "diagnostics" of a command, and "findings" of verify. */
    MU_DIAGNOSTIC_PROBLEM, /* "problems" of the status. */
    MU_DIAGNOSTIC_FINDING, /* "findings" of check, and "warnings" of audit. */
};

/* The name of each severity in a finding. */
extern const char *const mu_diagnostic_risks[];

/* These return a new object and a new array. */
json_t *mu_diagnostic_to_json(const struct mu_diagnostic *one, enum mu_diagnostic_layout layout);
json_t *mu_diagnostic_list_to_json(const struct mu_diagnostic *items, size_t count,
                                   enum mu_diagnostic_layout layout);

#endif /* MU_SHOW_DIAGNOSTIC_H */
