/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_TYPOGRAPHY_H
#define MU_BASE_TYPOGRAPHY_H

/* Typography: detects invisible characters, and look-alikes of the crm language's syntax.
 *
 * Web pages, mail programs and word processors substitute them for typed characters. The caller
 * decides where they are allowed. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum mu_typography_kind {
    MU_TYPOGRAPHY_LINE,      /* An end of line. */
    MU_TYPOGRAPHY_BLANK,     /* As wide as a blank, or wider. */
    MU_TYPOGRAPHY_INVISIBLE, /* Without any width. */
    MU_TYPOGRAPHY_QUOTE,
    MU_TYPOGRAPHY_DASH,
    MU_TYPOGRAPHY_WIDE,     /* An ASCII character in full width. */
    MU_TYPOGRAPHY_LIGATURE, /* Letters of ours in one character. */
    MU_TYPOGRAPHY_ELLIPSIS,
    MU_TYPOGRAPHY_LOST, /* A converter's replacement character. */
};

struct mu_typography {
    enum mu_typography_kind kind;
    uint32_t code;
    size_t length;     /* Bytes. */
    const char *name;  /* "a typographic quote". */
    const char *plain; /* What to type instead, or null. */
};

/* Returns whether such a character is at 'text', and which. */
bool mu_typography_detect(const char *text, size_t size, struct mu_typography *ret_found);

/* Returns whether the character 'found' at 'at', in a quoted value of the word
 * that begins at 'start', is probably a slip. */
bool mu_typography_is_suspicious(const char *start, const char *at,
                                 const struct mu_typography *found);

#endif /* MU_BASE_TYPOGRAPHY_H */
