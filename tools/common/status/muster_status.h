/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_MUSTER_STATUS_H
#define MU_TOOLS_COMMON_MUSTER_STATUS_H

/* Muster status: the state of a cluster as text for people.
 *
 * Takes the daemon's answer and what the terminal can show, gives text. It
 * reads nothing, knows no clock and asks nobody: ages are relative to the time
 * in the answer. Problems come first, healthy things are folded, and all that
 * is not as wanted has a reason. */

#include <jansson.h>
#include <stdbool.h>

#include "base/text.h"

struct mu_muster_status_view {
    unsigned width; /* Columns. */
    bool is_color;
    bool is_ascii; /* Symbols of one byte only. */
    bool is_full;  /* Fold nothing. */
    bool is_quiet; /* Only problems and resources. */
    bool is_utc;   /* Points in time instead of ages. */
};

/* Appends the text for 'status', whose members may be missing or of another
 * type: what cannot be read is left out. */
void mu_muster_status_render(const json_t *status,
                             const struct mu_muster_status_view *view,
                             struct mu_text_buffer *text);

/* Appends what is to be said of jobs, as "2 running, 1 failed since yesterday"; nothing
 * when there is nothing. */
void mu_muster_status_jobs(const json_t *status, struct mu_text_buffer *text);

/* Appends one line for monitoring. */
void mu_muster_status_line_write(const json_t *status,
                                 struct mu_text_buffer *text);

/* Exit status of muster status: 0 healthy, 1 degraded, 2 outage. */
int mu_muster_status_exit(const json_t *status);

/* Returns "quorate" or 'lacking'. Before a cold start, when Corosync might well have
 * quorum, returns "waiting for n2, n3". */
const char *mu_muster_status_quorum(const json_t *status, const char *lacking,
                                    struct mu_arena *arena);

/* Returns "remote node, connected to n1" for an entry of "nodes" that is no member. */
const char *mu_muster_status_remote(const json_t *node, struct mu_arena *arena);

/* Returns "2 of 3 nodes and 90 of 90 remote nodes STATE", and says so if ACLs hide nodes.
 * Guest nodes count as remote nodes, and bundle nodes do not count. */
const char *mu_muster_status_nodes(const json_t *status, const char *state,
                                   struct mu_arena *arena);

/* Returns whether a healthy cluster of several nodes tolerates no node failure. */
bool mu_muster_status_is_at_risk(const json_t *status);

/* Returns "down: db; not serving now: web", or null if all services serve or the cluster has not
 * started. */
const char *mu_muster_status_unserved(const json_t *status, struct mu_arena *arena);

/* Returns "not monitored: db, web", or null. The status cannot tell whether those still run. */
const char *mu_muster_status_unmonitored(const json_t *status, struct mu_arena *arena);

/* Returns the failure tolerance as text, or null if it is unknown. */
const char *mu_muster_status_verdict(const json_t *status);

/* Returns "192.0.2.9 (ffsplit): voting", or null without a quorum device. */
const char *mu_muster_status_device(const json_t *status, struct mu_arena *arena);

/* Returns the "counts" of a drill as text, such as "1 failed, 4 passed". */
const char *mu_muster_status_drill_counts(const json_t *counts, struct mu_arena *arena);

/* Returns the number of problems and the first one, or else the same for notices, or null. */
const char *mu_muster_status_summarize_problems(const json_t *status, struct mu_arena *arena);

#endif /* MU_TOOLS_COMMON_MUSTER_STATUS_H */
