/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_SHELL_WORDS_H
#define MU_JOB_SHELL_WORDS_H

/* Shell words: splits and quotes arguments as a POSIX shell does, without any expansion.
 *
 * Invariant: splitting a quoted string gives that string. */

#include "base/arena.h"
#include "base/attr.h"

/* Reads the next argument at '*at' onto 'arena', and advances '*at'. Returns 1, 0 at the
 * end, or -EBADMSG if a quote is not closed. */
MU_NODISCARD int mu_shell_words_next(struct mu_arena *arena, const char **at, char **ret_word);

/* Returns 'text' as one argument: itself, or in single quotes on 'arena'. */
const char *mu_shell_words_quote(struct mu_arena *arena, const char *text);

/* Returns the length of the name of a variable at the start of 'text', or 0. */
size_t mu_shell_words_variable_length(const char *text);

#endif /* MU_JOB_SHELL_WORDS_H */
