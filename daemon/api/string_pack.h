/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_API_STRING_PACK_H
#define MU_DAEMON_API_STRING_PACK_H

/* Carries the strings of a struct to another process of the same program.
 *
 * Invariant: in the copy of the struct, a pointer indicates only whether its string is present. */

#include "base/text.h"

/* Appends the strings that 'members' point to. */
void mu_string_pack_write(struct mu_text_buffer *packed, const char **const *members, size_t count);

/* Points 'members' to their strings in 'packed'. Returns what follows these. */
const char *mu_string_pack_read(const char *packed, const char **const *members, size_t count);

#endif /* MU_DAEMON_API_STRING_PACK_H */
