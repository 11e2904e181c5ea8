/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_NOTES_H
#define MU_SHOW_NOTES_H

/* Notes: what has this node seen happen?
 *
 * A bounded journal, made by comparing each sight of the cluster with the last, and
 * the timelines of failovers with it. All nodes call the same thing by the same id. */

#include <jansson.h>
#include <stddef.h>

#include "show/status_context.h"

/* The text of a note of this kind can end with the separator and a revision's message,
 * which acl_view_filter.c hides from restricted users. Stored notes and those of older nodes
 * use both strings, so neither may change. */
#define MU_NOTES_KIND_CONFIGURATION "configuration"
#define MU_NOTES_MESSAGE_SEPARATOR ": "

enum { MU_NOTES_LINE_SIZE = 2048 }; /* Of the text of a note. */

struct mu_acl_view;
struct mu_event_search;
struct mu_notes;

/* Allocates an empty journal; null when there is no memory. */
struct mu_notes *mu_notes_new(void);

/* Releases it; null is accepted. */
void mu_notes_free(struct mu_notes *history);

/* Compares the state with what was seen last and notes what has happened.
 * Returns a new array of the notes. */
json_t *mu_notes_update(struct mu_notes *history,
                        const struct mu_status_context *sight);

/* Call this after every change of the state. An operation can finish before the next update, and
 * its result lacks the number from which all nodes make the id of its "initiated" event. */
void mu_notes_track_operations(struct mu_notes *history, const struct mu_state *state);

/* Returns the timelines that have ended since the last call, a new array, or null
 * when there are none. */
json_t *mu_notes_take_ended(struct mu_notes *history);

/* Take up what a daemon before this one has seen, oldest first, and leave out what
 * does not look like it. */
void mu_notes_recall_note(struct mu_notes *history, json_t *one);
void mu_notes_recall_timeline(struct mu_notes *history,
                              json_t *one);

/* The time of the newest note that a daemon before this one has seen; empty: none. */
const char *mu_notes_newest(const struct mu_notes *history);

/* What happened after 'at', as much as fits into a message; mu_notes_merge() of
 * another node takes it up, and returns {"notes", "failovers"} that it did not know. */
json_t *mu_notes_after(const struct mu_notes *history, const char *at);
json_t *mu_notes_merge(struct mu_notes *history, const json_t *missed);

/* Returns the response to "history"; see show/event_search.h. */
json_t *mu_notes_build(const struct mu_notes *history, const struct mu_event_search *search,
                       const struct mu_acl_view *view);

/* See mu_timeline_get(). */
json_t *mu_notes_timeline(const struct mu_notes *history, const char *id, const char *lost);

#endif /* MU_SHOW_NOTES_H */
