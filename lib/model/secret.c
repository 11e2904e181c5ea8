/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/secret.h"

#include <string.h>

#include "base/text.h"
#include "model/names.h"

enum { VALUE_LENGTH_MIN = 4, TOKEN_LENGTH_MIN = 16 };

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"
#define URL_END " \t\r\n\"'<>"

struct masker {
    struct mu_text_buffer result;
    const char *copied; /* The input before this point is in 'result'. */
    enum mu_secret_paths paths;
    mu_secret_values *found; /* Or null. */
};

void
mu_secret_values_add(struct mu_arena *arena, mu_secret_values *values, const char *value)
{
    size_t length = strlen(value);
    size_t at = 0;

    if (length < VALUE_LENGTH_MIN || mu_names_is_hidden(value)) {
        return;
    }
    for (; at < values->count && strlen(values->items[at]) >= length; at++) {
        if (strcmp(values->items[at], value) == 0) {
            return;
        }
    }
    (void)mu_vec_add(arena, values);
    for (size_t i = values->count - 1; i > at; i--) {
        values->items[i] = values->items[i - 1];
    }
    values->items[at] = mu_arena_strdup(arena, value);
}

/* Returns whether the 'secret' at 'at' in 'text' is part of a quotation of one of 'literals'. */
static bool
is_in_literal(const mu_secret_values *literals, const char *secret, const char *text,
              const char *at)
{
    for (size_t i = 0; literals && i < literals->count; i++) {
        const char *literal = literals->items[i];

        for (const char *in = strstr(literal, secret); in; in = strstr(in + 1, secret)) {
            if (in - literal <= at - text &&
                strncmp(at - (in - literal), literal, strlen(literal)) == 0) {
                return true;
            }
        }
    }
    return false;
}

const char *
mu_secret_values_mask(struct mu_arena *arena, const mu_secret_values *values,
                      const mu_secret_values *literals, const char *text)
{
    for (size_t i = 0; i < values->count; i++) {
        const char *secret = values->items[i];
        const char *rest = text;
        struct mu_text_buffer clean;

        mu_text_buffer_init(&clean, arena);
        for (const char *at = strstr(text, secret); at; at = strstr(at + 1, secret)) {
            if (at >= rest && !is_in_literal(literals, secret, text, at)) {
                mu_text_buffer_add(&clean, "%.*s%s", (int)(at - rest), rest, MU_NAMES_HIDDEN);
                rest = at + strlen(secret);
            }
        }
        if (rest != text) {
            mu_text_buffer_add(&clean, "%s", rest);
            text = clean.data;
        }
    }
    return text;
}

/* Records a secret that can also appear alone. */
static void
secret_record(struct masker *masker, const char *from, const char *to)
{
    struct mu_arena *arena = masker->result.arena;

    if (masker->found) {
        mu_secret_values_add(arena, masker->found,
                             mu_arena_strndup(arena, from, (size_t)(to - from)));
    }
}

static void
secret_hide(struct masker *masker, const char *from, const char *to)
{
    size_t length = (size_t)(to - from);

    if (strspn(from, "*") >= length ||
        (length == strlen(MU_NAMES_HIDDEN) && memcmp(from, MU_NAMES_HIDDEN, length) == 0)) {
        return;
    }
    mu_text_buffer_add(&masker->result, "%.*s%s", (int)(from - masker->copied), masker->copied,
                       MU_NAMES_HIDDEN);
    masker->copied = to;
}

static bool
resembles_access_token(const char *from, const char *to)
{
    size_t length = (size_t)(to - from);

    return length >= TOKEN_LENGTH_MIN && strspn(from, LETTERS DIGITS "-_:=%+~") >= length &&
           strcspn(from, DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ") < length;
}

/* Returns the first of 'stops' from 'from' on, or 'end'. */
static const char *
delimiter_find(const char *from, const char *end, const char *stops)
{
    while (from < end && !strchr(stops, *from)) {
        from++;
    }
    return from;
}

/* A secret option can follow a URL, as in connection strings and mount options. */
static const char *
url_end_find(const char *authority)
{
    const char *end = authority + strcspn(authority, URL_END);
    const char *at = delimiter_find(authority, end, ";,");

    for (; at < end; at = delimiter_find(at + 1, end, ";,")) {
        size_t length = strspn(at + 1, LETTERS DIGITS "-_");

        if (at[1 + length] == '=' && mu_names_is_secret(at + 1, length)) {
            break;
        }
    }
    return at;
}

/* Masks the segments of a path and the values of a query. */
static void
url_path_and_query_mask(struct masker *masker, const char *path, const char *end)
{
    bool is_whole = masker->paths == MU_SECRET_URL_PATH;
    bool is_query = false;

    for (const char *at = path; at < end;) {
        const char *from = at + 1;
        const char *equals;

        is_query = is_query || *at != '/';
        at = delimiter_find(from, end, is_query ? "&#" : "/?#");
        equals = is_query ? memchr(from, '=', (size_t)(at - from)) : NULL;
        if (resembles_access_token(equals ? equals + 1 : from, at) ||
            (equals && mu_names_is_secret(from, (size_t)(equals - from)))) {
            secret_record(masker, equals ? equals + 1 : from, at);
        } else if (!equals) {
            continue;
        }
        if (!is_whole) {
            secret_hide(masker, equals ? equals + 1 : from, at);
        }
    }
    if (is_whole && path < end) {
        secret_hide(masker, path + 1, end);
    }
}

/* 'authority' follows "://". Returns the end of the URL. */
static const char *
url_mask(struct masker *masker, const char *authority)
{
    const char *end = url_end_find(authority);
    const char *host = delimiter_find(authority, end, "/?#");
    const char *colon = memchr(authority, ':', (size_t)(host - authority));

    /* A password can contain an unescaped slash; a port is a number. */
    if (colon && *authority != '[' && colon + 1 + strspn(colon + 1, DIGITS) != host &&
        !memchr(authority, '@', (size_t)(host - authority))) {
        host = end;
    }
    while (host > authority && host[-1] != '@') {
        host--;
    }
    if (host > authority) {
        secret_record(masker, colon && colon < host ? colon + 1 : host - 1, host - 1);
        secret_hide(masker, authority, host - 1);
    }
    url_path_and_query_mask(masker, delimiter_find(host, end, "/?#"), end);
    return end;
}

/* 'value' follows a secret name or option. Returns the end of the value. */
static const char *
assignment_mask(struct masker *masker, const char *value)
{
    const char quote[] = {*value, '\0'};
    bool is_quoted = *value == '"' || *value == '\'';
    const char *from = value + (is_quoted ? 1 : 0);
    const char *end = from + strcspn(from, is_quoted ? quote : " \t\r\n\"'");

    secret_record(masker, from, end);
    secret_record(masker, from, from + strcspn(from, ",;& \t\r\n\"'"));
    secret_hide(masker, from, end);
    return end;
}

/* Returns the argument of a secret option ("--password VALUE") at 'word', or null. */
static const char *
secret_argument_find(const char *word, size_t length)
{
    const char *value = word + length + strspn(word + length, " \t");

    return *word == '-' && value > word + length && *value && *value != '-' &&
                   strncmp(word, "--no-", strlen("--no-")) != 0 && mu_names_is_secret(word, length)
               ? value
               : NULL;
}

static const char *
text_mask(struct masker *masker, const char *text)
{
    masker->copied = text;
    for (const char *at = text; *at;) {
        size_t length = strspn(at, LETTERS DIGITS "-_");
        const char *argument = secret_argument_find(at, length);

        if (length > 0 && strncmp(at + length, "://", 3) == 0) {
            at = url_mask(masker, at + length + 3);
        } else if (at[length] == '=' && mu_names_is_secret(at, length)) {
            at = assignment_mask(masker, at + length + 1);
        } else if (argument) {
            at = assignment_mask(masker, argument);
        } else {
            at += length > 0 ? length : 1;
        }
    }
    if (masker->copied == text) {
        return text;
    }
    mu_text_buffer_add(&masker->result, "%s", masker->copied);
    return masker->result.data;
}

const char *
mu_secret_mask(struct mu_arena *arena, const char *text, enum mu_secret_paths paths)
{
    struct masker masker = {.paths = paths};

    mu_text_buffer_init(&masker.result, arena);
    return text_mask(&masker, text);
}

const char *
mu_secret_mask_attribute(struct mu_arena *arena, const struct mu_doc_element *element,
                         unsigned index, mu_secret_values *found)
{
    const char *attribute = mu_doc_attribute_name(element, index);
    const char *value = mu_doc_attribute_value(element, index);
    const char *name = mu_doc_is(element, "nvpair") && strcmp(attribute, "value") == 0
                           ? mu_doc_get(element, "name")
                           : NULL;
    struct masker masker = {.found = found};

    mu_text_buffer_init(&masker.result, arena);
    if (name && mu_names_is_secret(name, strlen(name))) {
        secret_record(&masker, value, value + strlen(value));
        return strcmp(value, MU_NAMES_HIDDEN) == 0 ? value : MU_NAMES_HIDDEN;
    }
    if (!strpbrk(value, ":= \t") || strcmp(attribute, "xpath") == 0) {
        return value;
    }
    for (; element; element = mu_doc_parent(element)) {
        if (mu_doc_is(element, "alert") || (name && strstr(name, "hook"))) {
            masker.paths = MU_SECRET_URL_PATH;
        }
    }
    if (masker.paths == MU_SECRET_URL_PATH && strstr(value, "://") &&
        mu_secret_mask(arena, value, masker.paths) != value) {
        secret_record(&masker, value, value + strlen(value));
    }
    return text_mask(&masker, value);
}
