/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_OUTPUT_H
#define MU_TOOLS_COMMON_OUTPUT_H

/* Output: the only path by which a command prints text.
 *
 * Names, values and messages come from other users and from agents, so mu_text_clean() escapes
 * terminal control characters. Only the colors of tables pass through. */

#include <stdio.h>

#include "base/attr.h"

/* In front of a digit, a colour of a table: no UTF-8 holds this byte, so no
 * text from outside can. */
#define MU_OUTPUT_COLOR '\xff'

struct mu_text_buffer;

/* Collects the text for standard output in 'text' instead, until it is called with null. */
void mu_output_divert_to_buffer(struct mu_text_buffer *text);

/* Prints 'text', or nothing for null, on standard output. */
void mu_output_print(const char *text);

/* Likewise, and a newline. */
void mu_output_line(const char *text);

/* Prints XML on standard output. Unprintable characters are escaped as in XML, so nothing is
 * lost. */
void mu_output_xml(const char *text);

/* Prints formatted text on standard output. */
MU_PRINTF(1, 2)
void mu_output_format(const char *format, ...);

/* Prints 'text' on 'file'. */
void mu_output_write(FILE *file, const char *text);

#endif /* MU_TOOLS_COMMON_OUTPUT_H */
