/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_RUN_H
#define MU_DAEMON_WEB_RUN_H

/* Run: runs a muster command and captures its output.
 *
 * The console has no policy of its own: each query or action is a muster command, run as the user
 * with a deadline. No shell is involved. */

#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"

enum { MU_WEB_RUN_WORDS_MAX = 256 };

struct mu_web_run_answer {
    int code;  /* The command's exit status. */
    char *out; /* Standard output, NUL-terminated; on the heap, freed by the caller. */
    size_t out_size;
    char *messages; /* The same of its remarks and errors. */
};

/* Runs muster with 'words', which end with null, and with 'input' (may be null) on its
 * standard input, and waits for it. 0, -ETIMEDOUT (it was ended), or another negative errno. */
MU_NODISCARD int mu_web_run_muster(const char *const *words, const char *input, int64_t timeout_ms,
                                   struct mu_web_run_answer *ret_answer);

#endif /* MU_DAEMON_WEB_RUN_H */
