/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_FILTER_H
#define MU_JOB_FILTER_H

/* Filter: selects the nodes of a job, a queue or a schedule by their attributes and names.
 *
 * A constraint is a list of terms, separated by commas, which must all hold: NAME=VALUE,
 * NAME=VALUE|VALUE, NAME!=VALUE, NAME (defined and not false) or !NAME. Node names and values are
 * compared without regard to case.
 *
 * Invariant: no node matches an invalid filter. */

#include <stdbool.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "base/pair.h"

enum { MU_JOB_FILTER_SIZE_MAX = 4096 }; /* Of each text. */

/* A null text is the same as an empty one, which selects all nodes. */
struct mu_job_filter {
    const char *constraint;
    const char *excluded; /* Node names, separated by commas. */
};

bool mu_job_filter_is_empty(const struct mu_job_filter *filter);

bool mu_job_filter_is_equal(const struct mu_job_filter *a, const struct mu_job_filter *b);

/* Returns 0, or -EINVAL with a message. */
MU_NODISCARD int mu_job_filter_validate(const struct mu_job_filter *filter, struct mu_errbuf *err);

/* Of several attributes with one name, the first counts. */
bool mu_job_filter_matches(const struct mu_job_filter *filter, const char *node,
                           const struct mu_pair *attributes, uint32_t attributes_count);

#endif /* MU_JOB_FILTER_H */
