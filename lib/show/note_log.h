/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_NOTE_LOG_H
#define MU_SHOW_NOTE_LOG_H

/* Note log: the stored notes of notes.h, oldest first. They are kept as text, which takes a sixth
 * of the memory of JSON objects.
 *
 * Invariant: a note reads back as it was added, except that its number is that of its entry. */

#include <jansson.h>
#include <stdint.h>

struct mu_note_log_entry {
    json_int_t number;
    const char *at; /* Like 'id', it is part of the block of 'text'. */
    const char *id;
    char *text;
};

/* Starts zeroed. */
struct mu_note_log {
    struct mu_note_log_entry *entries;
    uint32_t count;
    uint32_t capacity;
};

/* Adds a copy of 'note' before the entry 'index', unless memory is exhausted. */
void mu_note_log_insert(struct mu_note_log *log, uint32_t index, const json_t *note);

/* Returns a new object, or null. */
json_t *mu_note_log_read(const struct mu_note_log *log, uint32_t index);

/* Removes the oldest entries. */
void mu_note_log_shorten(struct mu_note_log *log, uint32_t count_max);

void mu_note_log_done(struct mu_note_log *log);

#endif /* MU_SHOW_NOTE_LOG_H */
