/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_ENCODING_H
#define MU_BASE_ENCODING_H

/* Encoding: converts text files to UTF-8 with '\n' line endings.
 *
 * A file that declares its encoding (by a byte order mark, the pattern of UTF-16, or an XML
 * declaration) is converted. Other encodings are never guessed; the first byte that is not UTF-8
 * can be reported. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "base/span.h"

/* Sets '*ret_text' to the decoded text: 'bytes' themselves without their mark, or a copy on
 * 'arena'; NUL-terminated if 'bytes' are. Line ends of all systems become '\n', except in XML,
 * whose parser does that. -EBADMSG when the declared encoding is not supported. */
MU_NODISCARD int mu_encoding_decode(struct mu_arena *arena, struct mu_span bytes,
                                    struct mu_span *ret_text, struct mu_errbuf *err);

/* Checks that 'text' holds UTF-8, and nothing that XML cannot hold. 0, or
 * -EBADMSG with the position of the first byte that is wrong. */
MU_NODISCARD int mu_encoding_check(struct mu_span text, struct mu_errbuf *err);

/* Returns the length of the UTF-8 character at 'text' and sets '*ret_code' to its number; 0 when it
 * is invalid, or not allowed in XML. */
size_t mu_encoding_decode_utf8_char(const unsigned char *text, size_t size, uint32_t *ret_code);

#endif /* MU_BASE_ENCODING_H */
