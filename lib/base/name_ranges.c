/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/name_ranges.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/scan.h"
#include "base/text.h"

enum { DIGITS_MAX = 15 };

struct name {
    const char *whole;
    const char *prefix; /* The whole name if it has no number. */
    const char *digits; /* Empty if it has none. */
    const char *suffix;
    int64_t number;
};

static struct name
name_split_at_number(struct mu_arena *arena, const char *whole)
{
    struct name name = {.whole = whole, .prefix = whole, .digits = "", .suffix = ""};
    size_t end = strcspn(whole, ".");
    size_t start;

    while (end > 0 && !mu_scan_is_digit(whole[end - 1])) {
        end--;
    }
    start = end;
    while (start > 0 && mu_scan_is_digit(whole[start - 1])) {
        start--;
    }
    if (start > 0 && end - start <= DIGITS_MAX) {
        name.prefix = mu_arena_strndup(arena, whole, start);
        name.digits = mu_arena_strndup(arena, whole + start, end - start);
        name.suffix = whole + end;
        for (const char *at = name.digits; *at; at++) {
            name.number = name.number * 10 + (*at - '0');
        }
    }
    return name;
}

static int
compare_prefix_suffix(const struct name *a, const struct name *b)
{
    int order = mu_text_natural_cmp(a->prefix, b->prefix);

    order = order ? order : strcmp(a->suffix, b->suffix);
    return order ? order : (*a->digits != '\0') - (*b->digits != '\0');
}

static int
compare_names(const void *left, const void *right)
{
    const struct name *a = left;
    const struct name *b = right;
    int order = compare_prefix_suffix(a, b);

    order = order ? order : (a->number > b->number) - (a->number < b->number);
    return order ? order : strcmp(a->digits, b->digits);
}

/* "9" is followed by "10" and "09" by "10", but "8" is not followed by "09". */
static bool
is_consecutive(const struct name *a, const struct name *b)
{
    return compare_prefix_suffix(a, b) == 0 && b->number == a->number + 1 &&
           (strlen(a->digits) == strlen(b->digits) || (*a->digits != '0' && *b->digits != '0'));
}

/* Writes names of the family of names[0] until the text is full; returns how many. */
static size_t
write_bracketed_ranges(struct mu_text_buffer *text, const struct name *names, size_t count,
                       size_t length_max)
{
    size_t at = 0;

    if (count == 1 || compare_prefix_suffix(&names[0], &names[1]) != 0) {
        mu_text_buffer_add(text, "%s", names->whole);
        return 1;
    }
    mu_text_buffer_add(text, "%s[", names->prefix);
    do {
        size_t last = at;

        while (last + 1 < count && is_consecutive(&names[last], &names[last + 1])) {
            last++;
        }
        mu_text_buffer_add(text, "%s%s%s%s", at > 0 ? "," : "", names[at].digits,
                           last > at ? "-" : "", last > at ? names[last].digits : "");
        at = last + 1;
    } while (at < count && compare_prefix_suffix(names, &names[at]) == 0 &&
             text->length < length_max);
    mu_text_buffer_add(text, "]%s", names->suffix);
    return at;
}

const char *
mu_name_ranges_format(struct mu_arena *arena, const char *const *names, size_t count,
                      size_t length_max)
{
    struct name *sorted = mu_arena_new(arena, struct name, count + 1);
    struct mu_text_buffer text;
    size_t distinct = 0;
    size_t at = 0;

    for (size_t i = 0; i < count; i++) {
        sorted[i] = name_split_at_number(arena, names[i]);
    }
    qsort(sorted, count, sizeof(*sorted), compare_names);
    for (size_t i = 0; i < count; i++) {
        if (distinct == 0 || strcmp(sorted[i].whole, sorted[distinct - 1].whole) != 0) {
            sorted[distinct++] = sorted[i];
        }
    }
    mu_text_buffer_init(&text, arena);
    while (at < distinct && (at == 0 || text.length < length_max)) {
        mu_text_buffer_add(&text, "%s", at > 0 ? ", " : "");
        at += write_bracketed_ranges(&text, &sorted[at], distinct - at, length_max);
    }
    if (at < distinct) {
        mu_text_buffer_add(&text, " and %zu more", distinct - at);
    }
    return text.data ? text.data : "";
}
