/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_TEXT_H
#define MU_BASE_TEXT_H

/* Text: bounded formatting and strict parsing of what people and files write.
 *
 * Only ASCII rules, never the locale. Parsers take the whole string or refuse
 * it; nothing is skipped at the end in silence. */

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/arena.h"
#include "base/attr.h"

/* Formats into 'buffer' of 'size' bytes, always NUL-terminated. Returns false
 * when the text was cut. */
MU_PRINTF(3, 4)
bool mu_text_format(char *buffer, size_t size, const char *format, ...);

/* As mu_text_format(), with the arguments in 'args'. */
MU_PRINTF(3, 0)
bool mu_text_vformat(char *buffer, size_t size, const char *format,
                     va_list args);

/* Returns a formatted string on 'arena'. */
MU_PRINTF(2, 3)
char *mu_text_make(struct mu_arena *arena, const char *format, ...);

/* As mu_text_make(), for arguments that are in 'args' already. */
__attribute__((format(printf, 2, 0)))
char *mu_text_vmake(struct mu_arena *arena, const char *format, va_list args);

/* Reads a decimal integer with an optional sign. 0, -EBADMSG, or -ERANGE. */
MU_NODISCARD int mu_text_parse_int64(const char *text, int64_t *ret_value);

/* Reads a boolean as the CIB defines it: true on yes y 1 / false off no n 0,
 * in any case. 0 or -EBADMSG. */
MU_NODISCARD int mu_text_parse_bool(const char *text, bool *ret_value);

/* Reads a score: an integer clamped to the infinities, or [+-]INFINITY (also
 * "inf"), or the colours red, yellow and green as -INFINITY, 0 and 0. Old
 * configurations hold scores such as 1.0: the fraction does not count.
 * 0 or -EBADMSG. */
MU_NODISCARD int mu_text_parse_score(const char *text, int32_t *ret_score);

/* Reads an interval or timeout: digits with a unit of us usec ms msec s sec m
 * min h hr (none means seconds), or an ISO 8601 duration such as PT5M.
 * 0, -EBADMSG or -ERANGE. */
MU_NODISCARD int mu_text_parse_duration(const char *text, int64_t *ret_ms);

/* The same for what a user passes to muster: also days, weeks, units in full
 * and sums such as 1h30m. These must not reach a CIB as they are, because
 * Pacemaker and older versions cannot read them. */
MU_NODISCARD int mu_text_parse_user_duration(const char *text, int64_t *ret_ms);

/* Tells whether two strings are the same. Most that differ do so at once, and
 * most that are the same are one: no call for these. */
static inline bool
mu_text_equal(const char *a, const char *b)
{
    return a == b || (*a == *b && strcmp(a, b) == 0);
}

/* The same for texts that may be null; null equals only null. */
static inline bool
mu_text_equal_or_null(const char *a, const char *b)
{
    return a && b ? mu_text_equal(a, b) : a == b;
}

/* Tells whether 'name' is the resource 'id', or one of its clone instances, "ID:N". */
bool mu_text_is_instance(const char *name, const char *id);

/* Compares ASCII strings without regard to case, as strcmp does. */
int mu_text_casecmp(const char *a, const char *b);

/* Compares names so that embedded numbers count as numbers ("n9" < "n10"),
 * without regard to case; a total order (ties by strcmp). */
int mu_text_natural_cmp(const char *a, const char *b);

/* Tells whether 'text' is an XML NCName in ASCII terms (letters, digits, '_',
 * '-', '.'; bytes of UTF-8 sequences count as letters). */
bool mu_text_is_id(const char *text);

/* Returns how many bytes the character at 'text' has, and its number in
 * '*ret_code'; 0 when it is no UTF-8. 'text' ends with NUL. */
unsigned mu_text_character(const char *text, uint32_t *ret_code);

/* How characters are written that would steer a terminal, or mislead who reads:
 * control characters of both ranges, and those that turn the direction. */
enum mu_text_form {
    MU_TEXT_LINES, /* \u009b, also right in JSON; newlines and tabs stay. */
    MU_TEXT_LINE,  /* Likewise, for a part of a line: they become blanks. */
    MU_TEXT_XML,   /* &#155; */
};

/* Returns how many bytes of 'text' can be shown as they are in 'form'. */
size_t mu_text_shown(const char *text, enum mu_text_form form);

/* Writes how the character at 'text', which cannot be shown, is told in 'form',
 * and returns how many bytes it had. 16 bytes of 'buffer' are enough. */
unsigned mu_text_escape(const char *text, enum mu_text_form form, char *buffer,
                        size_t size);

/* Returns 'text' so that it can be shown to anybody, on 'arena' when something
 * had to be changed. Bytes that are no UTF-8 become question marks. Whatever
 * users or agents wrote goes through here before it reaches a terminal or a
 * log. */
const char *mu_text_clean(struct mu_arena *arena, const char *text,
                          enum mu_text_form form);

/* The same into 'buffer' of 'size' bytes; what does not fit is left out. */
void mu_text_clean_to(char *buffer, size_t size, const char *text,
                      enum mu_text_form form);

/* Appends formatted text to the vec-like 'buffer'. */
struct mu_text_buffer {
    struct mu_arena *arena; /* Where the text grows. */
    char *data;             /* NUL-terminated, or null while empty. */
    size_t length;
    size_t capacity;
};

void mu_text_buffer_init(struct mu_text_buffer *buffer, struct mu_arena *arena);
/* As above, with the first 'size' bytes in 'space': most texts that are made to
 * be looked at once fit there. */
void mu_text_buffer_init_at(struct mu_text_buffer *buffer,
                            struct mu_arena *arena, char *space, size_t size);
MU_PRINTF(2, 3)
void mu_text_buffer_add(struct mu_text_buffer *buffer, const char *format, ...);
/* Appends 'length' bytes at 'text' as they are. */
void mu_text_buffer_append(struct mu_text_buffer *buffer, const char *text,
                           size_t length);

#endif /* MU_BASE_TEXT_H */
