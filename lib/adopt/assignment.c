/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "adopt/assignment.h"

#include "base/array.h"
#include "base/text.h"

static const char SPACES[] = " \t\r\n";
static const char BYTE_ORDER_MARK[] = "\xEF\xBB\xBF";
static const char NAME_CHARACTERS[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";

static const char *
trim(struct mu_arena *arena, const char *start, const char *end)
{
    while (start < end && strchr(SPACES, *start)) {
        start++;
    }
    while (end > start && strchr(SPACES, end[-1])) {
        end--;
    }
    return mu_arena_strndup(arena, start, (size_t)(end - start));
}

static bool
is_quote(char character)
{
    return character == '"' || character == '\'';
}

static const char *
unquote(struct mu_arena *arena, const char *text)
{
    size_t length = strlen(text);

    return length > 1 && is_quote(*text) && text[length - 1] == *text
               ? mu_arena_strndup(arena, text + 1, length - 2)
               : text;
}

/* systemd also ends a line at a single CR. The CR of a CRLF is trimmed as whitespace. */
static bool
is_line_end(const char *at)
{
    return *at == '\0' || *at == '\n' || (*at == '\r' && at[1] != '\n');
}

static const char *
line_skip(const char *at)
{
    while (!is_line_end(at)) {
        at++;
    }
    return at;
}

static const char *
character_skip(const char *at)
{
    return at + (at[0] == '\\' && at[1] != '\0' ? 2 : 1);
}

/* Returns the position after the quoted string at 'at'; null if the string is not closed. */
static const char *
quoted_skip(const char *at)
{
    char quote = *at++;

    while (*at != '\0' && *at != quote) {
        at = quote == '"' ? character_skip(at) : at + 1;
    }
    return *at == '\0' ? NULL : at + 1;
}

const char *
mu_assignment_next_token(struct mu_arena *arena, const char **cursor)
{
    const char *start = *cursor + strspn(*cursor, SPACES);
    const char *at = start;

    while (*at != '\0' && !strchr(SPACES, *at)) {
        const char *end = is_quote(*at) ? quoted_skip(at) : NULL;

        at = end ? end : character_skip(at);
    }
    *cursor = at;
    return at == start ? NULL : mu_arena_strndup(arena, start, (size_t)(at - start));
}

/* Sets the name and the value. Returns false if 'text' is no assignment. */
static bool
split(struct mu_arena *arena, const char *text, struct mu_assignment *one)
{
    const char *sign = strchr(text, '=');

    if (!sign) {
        return false;
    }
    one->name = trim(arena, text, sign);
    one->value = unquote(arena, trim(arena, sign + 1, sign + strlen(sign)));
    /* systemd ignores "export NAME=VALUE". Another invalid name can be a piece of a secret. */
    return *one->name != '\0' && one->name[strspn(one->name, NAME_CHARACTERS)] == '\0';
}

static void
variable_add(struct mu_arena *arena, const char *text, struct mu_assignment one,
             mu_assignments *list)
{
    if (!split(arena, text, &one)) {
        return;
    }
    one.is_variable = true;
    MU_KEEP_IF(old, list->items, list->count,
               !old->is_variable || !mu_text_equal(old->name, one.name));
    *mu_vec_add(arena, list) = one;
}

/* An empty value removes the earlier ones. */
static void
list_reset(mu_assignments *list, const char *name)
{
    MU_KEEP_IF(old, list->items, list->count,
               !mu_text_equal(old->is_variable ? "Environment" : old->name, name));
}

static void
directive_add(struct mu_arena *arena, struct mu_assignment one, mu_assignments *list)
{
    const char *rest = one.text + strcspn(one.text, "=") + 1;
    bool is_environment = mu_text_equal(one.name, "Environment");

    if (*one.value == '\0') {
        list_reset(list, one.name);
    } else if (!is_environment) {
        *mu_vec_add(arena, list) = one;
    } else {
        for (const char *token; (token = mu_assignment_next_token(arena, &rest));) {
            one.text = mu_text_make(arena, "Environment=%s", token);
            variable_add(arena, unquote(arena, token), one, list);
        }
    }
}

void
mu_assignment_parse_unit(struct mu_arena *arena, const char *path, const char *text,
                         mu_assignments *list)
{
    struct mu_assignment one = {.path = path, .section = "", .text = ""};

    if (strncmp(text, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0) {
        text += strlen(BYTE_ORDER_MARK);
    }
    while (*text != '\0') {
        const char *end = line_skip(text);
        const char *line = trim(arena, text, end);
        size_t length = strlen(line);
        bool is_continued = length > 0 && line[length - 1] == '\\';

        text = end + (*end != '\0');
        if (*line == '#' || *line == ';') {
            continue;
        }
        one.text = mu_text_make(arena, "%s%.*s%s", one.text, (int)(length - is_continued), line,
                                is_continued ? " " : "");
        if (is_continued && *text != '\0') {
            continue;
        }
        if (*one.text == '[') {
            one.section = one.text;
        } else if (split(arena, one.text, &one)) {
            directive_add(arena, one, list);
        }
        one.text = "";
    }
}

/* Returns the end of the value at 'at'. Quotation marks count only before its first unquoted
 * character. Sets '*ret_closer' if the file ends within quotation marks or after a backslash. */
static const char *
value_skip(const char *at, const char **ret_closer)
{
    for (at += strspn(at, " \t"); is_quote(*at); at += strspn(at, " \t")) {
        const char *end = quoted_skip(at);

        if (!end) {
            *ret_closer = *at == '"' ? "\"" : "'";
            return at + strlen(at);
        }
        at = end;
    }
    while (!is_line_end(at)) {
        *ret_closer = mu_text_equal(at, "\\") ? "\n" : "";
        at = character_skip(at);
    }
    return at;
}

void
mu_assignment_parse_environment(struct mu_arena *arena, const char *path, const char *text,
                                mu_assignments *list)
{
    for (text += strspn(text, SPACES); *text != '\0'; text += strspn(text, SPACES)) {
        const char *end = text + strcspn(text, *text == '#' || *text == ';' ? "\r\n" : "=\r\n");

        if (*end == '=') {
            struct mu_assignment one = {.path = path};
            const char *closer = "";

            end = value_skip(end + 1, &closer);
            one.text = mu_text_make(arena, "%.*s%s", (int)(end - text), text, closer);
            variable_add(arena, one.text, one, list);
        }
        text = end;
    }
}

const char *
mu_assignment_find_value(const mu_assignments *list, const char *name)
{
    for (size_t i = list->count; i > 0; i--) {
        if (mu_text_equal(list->items[i - 1].name, name)) {
            return list->items[i - 1].value;
        }
    }
    return "";
}
