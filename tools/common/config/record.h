/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_RECORD_H
#define MU_TOOLS_COMMON_RECORD_H

/* Record: how does a command stand in the log of revisions?
 *
 * A change without a message is told by its command line. That goes to every
 * node and stays there, so values that look secret by their names do not. */

#include <stdbool.h>
#include <stddef.h>

#include "base/arena.h"

/* Returns the command line on 'arena', blanks between the words, long words and
 * long lines shortened with "...". */
const char *mu_record_line(struct mu_arena *arena, const char *program,
                           int argc, char *const *argv);

/* Returns the words of a command on 'arena' and puts stars in place of the
 * secrets in 'argv' itself: every user of the machine may list what its
 * processes were called with. */
char **mu_record_conceal(struct mu_arena *arena, int argc, char **argv);

#endif /* MU_TOOLS_COMMON_RECORD_H */
