/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE /* vasprintf; NOLINT(bugprone-reserved-identifier) */
#include "tools/common/cli/output.h"

#include <stdarg.h>
#include <stdlib.h>

#include "base/text.h"

static struct mu_text_buffer *diverted;

static void
write_sanitized(FILE *file, const char *text, enum mu_text_form form)
{
    /* As enum mu_table_color. */
    static const char *const colors[] = {"\033[0m",    "\033[32m", "\033[33m",
                                         "\033[31;1m", "\033[1m",  "\033[2m"};

    for (;;) {
        size_t length = mu_text_shown(text, form);
        char escaped[16];

        (void)fwrite(text, 1, length, file);
        text += length;
        if (!*text) {
            return;
        }
        if (*text == MU_OUTPUT_COLOR && text[1] >= '0' && text[1] <= '5') {
            (void)fputs(colors[text[1] - '0'], file);
            text += 2;
            continue;
        }
        text += mu_text_escape(text, form, escaped, sizeof(escaped));
        (void)fputs(escaped, file);
    }
}

void
mu_output_divert_to_buffer(struct mu_text_buffer *text)
{
    diverted = text;
}

void
mu_output_print(const char *text)
{
    if (text && diverted) {
        mu_text_buffer_add(diverted, "%s", text);
    } else if (text) {
        mu_output_write(stdout, text);
    }
}

void
mu_output_line(const char *text)
{
    mu_output_print(text);
    mu_output_print("\n");
}

void
mu_output_format(const char *format, ...)
{
    char *text = NULL;
    va_list args;

    va_start(args, format);
    if (vasprintf(&text, format, args) < 0) {
        text = NULL;
    }
    va_end(args);
    mu_output_print(text);
    free(text);
}

void
mu_output_xml(const char *text)
{
    if (text) {
        write_sanitized(stdout, text, MU_TEXT_XML);
    }
}

void
mu_output_write(FILE *file, const char *text)
{
    write_sanitized(file, text, MU_TEXT_LINES);
}
