/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_REPORT_H
#define MU_CRM_REPORT_H

/* Report: what is to be said about a text, and about which word of it.
 *
 * Messages are gathered, not printed: the tool shows the line and a caret
 * under the word. A message without a line is about the configuration as a
 * whole or about an object in it.
 *
 * Invariant: errors_count is the number of messages that are errors. */

#include <stddef.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/diagnostic.h"

struct mu_word;

/* So many errors are told one by one; who has more mends these first. */
enum { MU_REPORT_TOLD_MAX = 50 };

struct mu_report {
    struct mu_arena *arena;          /* Where messages and their texts live. */
    struct mu_diagnostic *items; /* In the order of discovery. */
    size_t count;
    size_t capacity;
    size_t errors_count;
    size_t warnings_count;
};

/* Makes 'report' empty; it grows on 'arena'. */
void mu_report_init(struct mu_report *report, struct mu_arena *arena);

/* Adds an error about 'word', which may be null. Returns -EBADMSG, or -ENOENT
 * for a missing object, so that callers can return it. */
MU_PRINTF(4, 5)
int mu_report_error(struct mu_report *report, enum mu_code reason,
                    const struct mu_word *word, const char *format, ...);

/* Adds a warning about 'word' or 'object', either of which may be null. */
MU_PRINTF(4, 5)
void mu_report_warning(struct mu_report *report, const struct mu_word *word,
                       const char *object, const char *format, ...);

/* Adds a note about 'object'. */
MU_PRINTF(3, 4)
void mu_report_info(struct mu_report *report, const char *object,
                    const char *format, ...);

/* Sets the parameter or attribute that the messages from index 'first' on are about. */
void mu_report_set_name(struct mu_report *report, size_t first, const char *name);

/* Proposes for the newest message that one of 'candidates' which looks most
 * like 'word'; nothing when none is near. */
void mu_report_suggest(struct mu_report *report, const char *word,
                       const char *const *candidates, size_t count);

/* Returns the suffix that suggests 'nearest', or "" if 'nearest' is null. */
const char *mu_report_hint(struct mu_report *report, const char *nearest);

/* Returns the candidate most like 'word', or null when none is near. */
const char *mu_report_nearest(const char *word, const char *const *candidates,
                              size_t count);

#endif /* MU_CRM_REPORT_H */
