/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_EVENT_SEARCH_H
#define MU_SHOW_EVENT_SEARCH_H

/* Event search: answers the request "history" of muster-api(7) with one page of the events that
 * match its filters. It makes one pass over a bounded list, with filters of bounded size.
 *
 * Invariant: matching and paging see only what the client may read. */

#include <jansson.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "show/acl_view.h"
#include "show/note_log.h"

/* The strings are borrowed from the request; null matches every event. */
struct mu_event_search {
    size_t limit;
    json_int_t before; /* Matches events with a lower number. */
    int64_t since_ms, until_ms;
    const char *text;
    const char *kinds, *nodes, *resources; /* Separated by commas. */
    const char *chain;
    bool skips_routine;
};

/* Reads a request whose field types are valid. Returns 0, or -EINVAL with a message. */
MU_NODISCARD int mu_event_search_parse_request(const json_t *request,
                                               struct mu_event_search *ret_search,
                                               struct mu_errbuf *err);

/* Searches 'events', which are in order of their numbers. 'view' is null for a client
 * without restrictions. Returns a new object with the fields notes, next and oldest, which must
 * still pass mu_acl_view_filter(). */
json_t *mu_event_search_run(const struct mu_event_search *search, const struct mu_note_log *events,
                            const struct mu_acl_view *view);

#endif /* MU_SHOW_EVENT_SEARCH_H */
