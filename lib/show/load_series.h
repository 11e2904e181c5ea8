/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_LOAD_SERIES_H
#define MU_SHOW_LOAD_SERIES_H

/* Load series: keeps one sample of each node's CPU and memory usage per minute for a day, and
 * answers the request "load-history" of muster-api(7).
 *
 * A node costs 3 KiB from its first report on. Minutes are counted on the monotonic clock, so a
 * step of the wall clock neither loses nor reorders samples.
 *
 * Invariant: a minute without a report is unknown, and a node that the client may not see is
 * part of no figure. */

#include <jansson.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "base/instant.h"
#include "base/limits.h"
#include "load/load.h"
#include "show/acl_view.h"

struct mu_load_series_row;

/* All zero: empty. */
struct mu_load_series {
    struct mu_load_series_row *rows[MU_NODES_COUNT_MAX]; /* On the heap. */
    uint32_t rows_count;
    int64_t first_minute;
};

struct mu_load_series_query {
    const json_t *request;          /* Its field types are valid. */
    const struct mu_acl_view *view; /* Null: the client is not restricted. */
    struct mu_instant now;
    int64_t wall_ms;
    struct mu_arena *scratch;
};

void mu_load_series_done(struct mu_load_series *series);

/* Makes 'loads' the sample of the current minute. If there are too many nodes, the one that has
 * been silent longest is discarded. */
void mu_load_series_add(struct mu_load_series *series, const struct mu_loads *loads,
                        struct mu_instant now);

/* Returns 0 and a new object, or -EINVAL with a message. */
MU_NODISCARD int mu_load_series_build_json(const struct mu_load_series *series,
                                           const struct mu_load_series_query *query,
                                           json_t **ret_result, struct mu_errbuf *err);

#endif /* MU_SHOW_LOAD_SERIES_H */
