/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/config/record.h"

#include <string.h>

#include "base/text.h"
#include "model/names.h"
#include "model/secret.h"

enum { WORD_SIZE_MAX = 80, LINE_SIZE_MAX = 400 };

static const char hidden[] = "***";

/* How the words so far bear on the next one. */
struct line {
    struct mu_text_buffer text;
    bool hides_next; /* The last word names a secret. */
    bool
        names_value; /* The last word is an option with a value, as --update. */
    bool has_secret; /* An option names a secret somewhere: --name password. */
};

static bool
is_among(const char *word, size_t length, const char *const *words)
{
    for (; *words; words++) {
        if (strlen(*words) == length && memcmp(*words, word, length) == 0) {
            return true;
        }
    }
    return false;
}

/* The commands that agents call take a name and its value in any order. */
static bool
is_value_option(const char *word, size_t length)
{
    static const char *const options[] = {"-v",
                                          "-U",
                                          "-B",
                                          "--update",
                                          "--update-both",
                                          "--value",
                                          "--attr-value",
                                          "--parameter-value",
                                          NULL};

    return is_among(word, length, options);
}

static bool
is_name_option(const char *word, size_t length)
{
    static const char *const options[] = {
        "-n", "-p", "--name", "--attr-name", "--set-parameter", NULL};

    return is_among(word, length, options);
}

static bool
has_named_secret(int argc, char *const *argv)
{
    for (int i = 0; i < argc; i++) {
        const char *equals = strchr(argv[i], '=');
        const char *name = NULL;

        if (equals && is_name_option(argv[i], (size_t)(equals - argv[i]))) {
            name = equals + 1;
        } else if (i > 0 && is_name_option(argv[i - 1], strlen(argv[i - 1]))) {
            name = argv[i];
        }
        if (name && mu_names_is_secret(name, strlen(name))) {
            return true;
        }
    }
    return false;
}

/* Appends a part that has no secret name, but can be a URL or hold NAME=VALUE pairs. */
static bool
value_add(struct line *line, const char *word, size_t length)
{
    const char *part = mu_arena_strndup(line->text.arena, word, length);
    const char *masked = mu_secret_mask(line->text.arena, part, MU_SECRET_URL_PATH);

    mu_text_buffer_add(&line->text, "%s", masked);
    return masked != part;
}

/* Appends a word without blanks, or a part of one, without its secret. Returns
 * whether it had one. */
static bool
part_add(struct line *line, const char *word, size_t length)
{
    const char *equals = memchr(word, '=', length);
    size_t name = equals ? (size_t)(equals - word) : length;
    bool is_option = length > 1 && word[0] == '-';
    bool is_secret = !memchr(word, '/', name) && mu_names_is_secret(word, name);
    bool is_value = line->names_value;
    bool was_hiding = line->hides_next;

    line->names_value = line->has_secret && is_value_option(word, length);
    if (was_hiding && is_option) {
        /* crm_attribute --name password --update X */
        line->hides_next = !equals;
        mu_text_buffer_add(&line->text, "%.*s%s%s", (int)name, word,
                           equals ? "=" : "", equals ? hidden : "");
        return equals;
    }
    line->hides_next = !was_hiding && !equals && is_secret;
    if (was_hiding || is_value) {
        mu_text_buffer_add(&line->text, "%s", hidden);
        return true;
    }
    if (equals &&
        (is_secret || (line->has_secret && is_value_option(word, name)))) {
        mu_text_buffer_add(&line->text, "%.*s=%s", (int)name, word, hidden);
        return true;
    }
    if (line->has_secret && length > 2 && is_value_option(word, 2)) {
        mu_text_buffer_add(&line->text, "%.2s%s", word, hidden); /* -vX */
        return true;
    }
    return value_add(line, word, length);
}

/* A word with blanks in it is a whole statement. Blanks between quotes belong
 * to a value. */
static bool
word_add(struct line *line, const char *word)
{
    bool has_secret = false;

    do {
        size_t blanks = strspn(word, " \t\n");
        size_t length = 0;
        char quote = '\0';

        mu_text_buffer_append(&line->text, word, blanks);
        word += blanks;
        while (word[length] && (quote || !strchr(" \t\n", word[length]))) {
            if (quote ? word[length] == quote
                      : word[length] == '"' || word[length] == '\'') {
                quote = quote ? '\0' : word[length];
            }
            length++;
        }
        has_secret |= part_add(line, word, length);
        word += length;
    } while (*word);
    return has_secret;
}

/* The name and the value of an nvpair are separate attributes, or the name is missing. */
static bool
has_xml_value(const char *word)
{
    return strchr(word, '<') && strstr(word, "value=");
}

static struct line
line_begin(struct mu_arena *arena, int argc, char *const *argv)
{
    struct line line = {.has_secret = has_named_secret(argc, argv)};

    mu_text_buffer_init(&line.text, arena);
    return line;
}

const char *
mu_record_line(struct mu_arena *arena, const char *program, int argc,
               char *const *argv)
{
    struct line line = line_begin(arena, argc, argv);

    mu_text_buffer_add(&line.text, "%s", program);
    for (int i = 0; i < argc; i++) {
        if (line.text.length > LINE_SIZE_MAX) {
            mu_text_buffer_add(&line.text, " ...");
            break;
        }
        mu_text_buffer_append(&line.text, " ", 1);
        if (!line.hides_next &&
            (strlen(argv[i]) > WORD_SIZE_MAX || strchr(argv[i], '\n') ||
             has_xml_value(argv[i]))) {
            /* A word of several lines may hold secrets as well. */
            mu_text_buffer_add(&line.text, "...");
            line.names_value = false;
        } else {
            (void)word_add(&line, argv[i]);
        }
    }
    return line.text.data;
}

char **
mu_record_conceal(struct mu_arena *arena, int argc, char **argv)
{
    struct line line = line_begin(arena, argc, argv);
    char **words = mu_arena_new(arena, char *, (size_t)argc + 1);

    for (int i = 0; i < argc; i++) {
        words[i] = mu_arena_strdup(arena, argv[i]);
        if (i > 0 && word_add(&line, words[i])) {
            char *equals = strchr(argv[i], '=');
            char *from =
                equals && strcspn(argv[i], " \t\n") == strlen(argv[i]) &&
                        strcspn(argv[i], "/") > (size_t)(equals - argv[i])
                    ? equals + 1
                    : argv[i];

            memset(from, '*', strlen(from));
        }
    }
    return words;
}
