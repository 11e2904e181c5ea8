/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_GUARD_TEST_RECORD_H
#define MU_GUARD_TEST_RECORD_H

/* Test record: decodes the stored result of a watchdog test, whose format muster-guard(8)
 * documents.
 *
 * Invariant: no field depends on the wording of 'text'. A missing field is empty or 0. */

#include "base/time.h"

struct mu_test_record {
    char result[MU_TIME_SIZE]; /* A keyword, such as "passed". */
    char time[MU_TIME_SIZE];
    int64_t timeout_ms;
    int64_t elapsed_ms;
    const char *text; /* For users; points into the record. */
};

struct mu_test_record mu_test_record_decode(const char *line);

bool mu_test_record_has_result(const char *line, const char *result);

#endif /* MU_GUARD_TEST_RECORD_H */
