/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_LOAD_TEXT_H
#define MU_TOOLS_COMMON_LOAD_TEXT_H

/* Load text: the measured load of nodes, as part of the status and as human-readable text.
 *
 * The daemon's status has no load, because it is cached. A command that shows the load asks for it
 * separately, and attaches it. */

#include <jansson.h>

#include "base/text.h"
#include "load/load.h"

/* Sets the field "load" of each node in 'status' from 'answer', the response to "load". It is
 * null for a node without a report, and for all nodes if 'answer' is null. */
void mu_load_text_add_to_status(json_t *status, const json_t *answer);

/* Appends the section LOAD for such a status: all figures of each node that has a report, with
 * its jobs and resources. */
void mu_load_text_write(const json_t *status, bool is_color, struct mu_text_buffer *text);

/* Returns what uses the CPU or the memory of a node, apart from jobs, with the largest resources
 * first: "db 45%, web 20%, other processes 15%". The node's own figure must be known. */
const char *mu_load_text_top_consumers(const struct mu_load *load, bool is_memory,
                                       struct mu_arena *arena);

/* The following take a node of such a status, and return null if no load was attached. */

/* Returns "cpu 12%, memory 30%", or "load unknown". */
const char *mu_load_text_brief(const json_t *node, struct mu_arena *arena);

/* Returns the same after "overloaded: ", or null unless an overload has lasted some seconds. */
const char *mu_load_text_overload(const json_t *node, struct mu_arena *arena);

/* Returns indented lines with all figures of the node and its jobs. */
const char *mu_load_text_details(const json_t *node, struct mu_arena *arena);

/* Returns "cpu 0.25, memory 120 MiB", or "usage unknown", for a resource on the node. */
const char *mu_load_text_resource(const json_t *node, const char *id, struct mu_arena *arena);

#endif /* MU_TOOLS_COMMON_LOAD_TEXT_H */
