/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_WEB_OPTIONS_H
#define MU_TOOLS_SETUP_WEB_OPTIONS_H

/* Web options: the variable OPTIONS in the environment file of muster-web.service.
 *
 * Invariant: a new text of the file differs only in that assignment, and keeps the options that
 * this module does not know. */

#include <stdbool.h>
#include <stddef.h>

#include "base/arena.h"
#include "base/attr.h"

struct mu_setup_web_options {
    const char *page; /* Each is null if it is not set. */
    const char *certificate;
    const char *key;
    const char *metrics;
    const char *others; /* Each with a space before it. */
    const char *file;   /* The text that was read. */
    size_t start;       /* The assignment in it, with its newline; empty if there is none. */
    size_t end;
};

/* Reads 'file', which is borrowed. Without an assignment, the options are those in
 * 'environment', the unit's property Environment as "systemctl show --value" prints it.
 * Returns false if the value has quoting that could not be written back. */
MU_NODISCARD bool mu_setup_web_options_read(struct mu_arena *arena, const char *file,
                                            const char *environment,
                                            struct mu_setup_web_options *ret_options);

/* Returns the new text of the file. Without any option, it has no assignment. */
const char *mu_setup_web_options_write(struct mu_arena *arena,
                                       const struct mu_setup_web_options *options);

/* Whether 'text' reaches muster-web unchanged as one argument. */
bool mu_setup_web_options_is_safe_arg(const char *text);

#endif /* MU_TOOLS_SETUP_WEB_OPTIONS_H */
