/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/cli/scrub.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "doc/doc.h"
#include "model/names.h"
#include "tools/common/config/xml.h"

static const char hidden[] = MU_NAMES_HIDDEN;

/* The resource, or node, that a value belongs to. */
static const struct mu_doc_element *
owner_of(const struct mu_doc_element *element)
{
    while (element && !mu_doc_is(element, "primitive") &&
           !mu_doc_is(element, "template") && !mu_doc_is(element, "node")) {
        element = mu_doc_parent(element);
    }
    return element;
}

static void
note(struct mu_scrub *scrub, const char *sentence)
{
    for (size_t i = 0; i < scrub->removed.count; i++) {
        if (strcmp(scrub->removed.items[i], sentence) == 0) {
            return;
        }
    }
    *mu_vec_add(scrub->arena, &scrub->removed) = sentence;
}

bool
mu_scrub_is_private(const struct mu_scrub *scrub, const struct mu_doc_element *pair)
{
    const char *name = mu_doc_is(pair, "nvpair") ? mu_doc_get(pair, "name") : NULL;
    const struct mu_doc_element *owner = name ? owner_of(pair) : NULL;
    const char *type = mu_doc_get(owner, "type");
    const char *class_name = type ? mu_doc_get(owner, "class") : NULL;

    return type && scrub->is_private &&
           scrub->is_private(scrub->context, class_name ? class_name : "",
                             mu_doc_get(owner, "provider"), type, name);
}

static void
scrub_element(struct mu_scrub *scrub, const char *file, struct mu_doc *doc,
              const struct mu_doc_element *element)
{
    const char *name = mu_doc_get(element, "name");
    const char *value = mu_doc_get(element, "value");
    const struct mu_doc_element *owner;
    bool is_private = mu_scrub_is_private(scrub, element);

    if (!mu_doc_is(element, "nvpair") || !name || !value) {
        return;
    }
    owner = owner_of(element);
    if (!is_private && !mu_names_is_secret(name, strlen(name))) {
        return;
    }
    mu_secret_values_add(scrub->arena, &scrub->secrets, value);
    mu_doc_set(mu_doc_edit(doc, element), "value", hidden);
    note(scrub,
         mu_text_make(scrub->arena, "%s: %s%s%s, because %s", file,
                      owner && mu_doc_get(owner, "id") ? mu_doc_get(owner, "id")
                                                       : "",
                      owner ? ": " : "", name,
                      is_private ? "its agent marks it as private"
                                 : "its name suggests a secret"));
}

/* Masks the secrets that are a part of a value, as in a URL. */
static void
scrub_parts(struct mu_scrub *scrub, const char *file, struct mu_doc_element *element)
{
    const char *id = mu_doc_get(element, "id");

    for (unsigned i = 0; i < mu_doc_attributes_count(element); i++) {
        const char *masked =
            mu_secret_mask_attribute(scrub->arena, element, i, &scrub->secrets);

        if (masked != mu_doc_attribute_value(element, i)) {
            mu_doc_set(element, mu_doc_attribute_name(element, i), masked);
            note(scrub, mu_text_make(scrub->arena,
                                     "%s: %s: contains a token or "
                                     "password",
                                     file, id ? id : mu_doc_name(element)));
        }
    }
}

int
mu_scrub_xml(struct mu_scrub *scrub, const char *file, struct mu_span xml,
             struct mu_text_buffer *text, struct mu_errbuf *err)
{
    struct mu_text_buffer clean;
    MU_XML_AUTO struct mu_doc *doc = NULL;
    int error = mu_doc_parse(xml, &doc, err);

    if (error) {
        return error;
    }
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(doc)) {
        scrub_element(scrub, file, doc, one);
        scrub_parts(scrub, file, mu_doc_edit(doc, one));
    }
    mu_text_buffer_init(&clean, scrub->arena);
    mu_doc_write_file(doc, &clean);
    /* The same value may stand elsewhere, in a description or a command. */
    mu_scrub_text(scrub, file, clean.data, clean.length, text);
    return 0;
}

/* Returns the length of the known secret that begins here, or 0. */
static size_t
skip_secret(const struct mu_scrub *scrub, const char *at, size_t left)
{
    for (size_t i = 0; i < scrub->secrets.count; i++) {
        size_t length = strlen(scrub->secrets.items[i]);

        if (length <= left &&
            memcmp(at, scrub->secrets.items[i], length) == 0) {
            return length;
        }
    }
    return 0;
}

static bool
is_word(char letter)
{
    return isalnum((unsigned char)letter) || letter == '_' || letter == '-';
}

/* Returns the length of the value behind the opening 'quote'. It can contain escaped quotes. */
static size_t
quoted_length(const char *quote, const char *end)
{
    const char *at = quote + 1;

    while (at < end && *at != *quote) {
        at += *quote == '"' && *at == '\\' && at + 1 < end ? 2 : 1;
    }
    return (size_t)(at - quote - 1);
}

/* These are no secrets, and a mask in their place would make the JSON invalid. */
static bool
is_json_literal(const char *at, size_t length)
{
    return (length == 4 && (memcmp(at, "null", 4) == 0 || memcmp(at, "true", 4) == 0)) ||
           (length == 5 && memcmp(at, "false", 5) == 0);
}

/* Finds the value behind a name: after = or :, maybe quoted (also with escaped
 * quotes), or in the attribute "value" that follows. Behind an option, a space
 * suffices. Returns where it begins, counted from 'at'. */
static size_t
value_after(const char *at, const char *end, bool is_option, size_t *ret_length)
{
    static const char *const attributes[] = {"value=\"", "value=\\\""};
    const char *from = at;
    const char *stop;
    char quote = '\0';

    *ret_length = 0;
    while (from < end && (*from == '"' || *from == '\\' || *from == ' ')) {
        from++;
    }
    for (size_t i = 0; i < 2; i++) {
        size_t length = strlen(attributes[i]);

        if ((size_t)(end - from) > length &&
            memcmp(from, attributes[i], length) == 0) {
            from += length;
            for (stop = from; stop < end && *stop != '"' && *stop != '\\';
                 stop++) {
            }
            *ret_length = (size_t)(stop - from);
            return (size_t)(from - at);
        }
    }
    if (from >= end || (*from != '=' && *from != ':')) {
        if (!is_option || from >= end || *at != ' ' || *from == '-') {
            return 0;
        }
        from = at;
    }
    from++;
    while (from < end && (*from == ' ' || *from == '\t')) {
        from++;
    }
    if (from < end && (*from == '"' || *from == '\'')) {
        *ret_length = quoted_length(from, end);
        return (size_t)(from + 1 - at);
    }
    while (from < end && (*from == '"' || *from == '\'' || *from == '\\')) {
        quote = *from++;
    }
    /* What is quoted may hold anything but the quote. */
    for (stop = from; stop < end && (quote ? *stop != quote && *stop != '\\'
                                           : !strchr("\"'\\ \t\n,;&", *stop));
         stop++) {
    }
    if (quote || *at != '"' || !is_json_literal(from, (size_t)(stop - from))) {
        *ret_length = (size_t)(stop - from);
    }
    return (size_t)(from - at);
}

/* "token: 3000" is Corosync's timeout, which every post-mortem needs. */
static bool
is_token_timeout(const char *at, const char *end)
{
    static const char name[] = "token: ";
    const char *value;

    if ((size_t)(end - at) <= strlen(name) || memcmp(at, name, strlen(name)) != 0) {
        return false;
    }
    for (value = at += strlen(name); at < end && isdigit((unsigned char)*at); at++) {
    }
    return at > value && at - value <= 5 && (at == end || *at == '\n');
}

static void
values_scrub(struct mu_scrub *scrub, const char *file, const char *what, size_t size,
             struct mu_text_buffer *text)
{
    const char *end = what + size;
    const char *from = what;
    unsigned values = 0;
    unsigned names = 0;

    for (const char *at = what; at < end;) {
        size_t skipped = skip_secret(scrub, at, (size_t)(end - at));
        const char *word_end = at;
        size_t length = 0;
        size_t before;

        if (skipped > 0) {
            mu_text_buffer_append(text, from, (size_t)(at - from));
            mu_text_buffer_add(text, "%s", hidden);
            at += skipped;
            from = at;
            values++;
            continue;
        }
        if (!is_word(*at) || (at > what && is_word(at[-1]))) {
            at++;
            continue;
        }
        while (word_end < end && is_word(*word_end)) {
            word_end++;
        }
        if (mu_names_is_secret(at, (size_t)(word_end - at)) && !is_token_timeout(at, end)) {
            before = value_after(word_end, end, *at == '-' && strncmp(at, "--no-", 5) != 0,
                                 &length);
            if (length > 0 && (length != strlen(hidden) ||
                               strncmp(word_end + before, hidden, length))) {
                mu_text_buffer_append(text, from,
                                      (size_t)(word_end + before - from));
                mu_text_buffer_add(text, "%s", hidden);
                from = word_end + before + length;
                at = from;
                names++;
                continue;
            }
        }
        at = word_end;
    }
    mu_text_buffer_append(text, from, (size_t)(end - from));
    if (values + names > 0) {
        note(scrub, mu_text_make(scrub->arena,
                                 "%s: %u values that have a name which "
                                 "suggests a secret, or that match a known "
                                 "secret",
                                 file, values + names));
    }
}

void
mu_scrub_text(struct mu_scrub *scrub, const char *file, const char *what,
              size_t size, struct mu_text_buffer *text)
{
    struct mu_text_buffer rest;
    const char *from;

    mu_text_buffer_init(&rest, scrub->arena);
    values_scrub(scrub, file, what, size, &rest);
    if (rest.length == 0) {
        return;
    }
    /* URLs that are no longer in the configuration. A backslash escapes what follows. */
    from = rest.data;
    for (const char *at = strstr(from + 1, "://"); at; at = strstr(at, "://")) {
        size_t length = strcspn(at, " \t\r\n\"'<>\\");
        const char *url = mu_arena_strndup(scrub->arena, at - 1, length + 1);

        mu_text_buffer_append(text, from, (size_t)(at - 1 - from));
        mu_text_buffer_add(text, "%s",
                           mu_secret_mask(scrub->arena, url, MU_SECRET_URL_TOKENS));
        from = at += length;
    }
    mu_text_buffer_append(text, from, rest.length - (size_t)(from - rest.data));
}
