/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/report.h"

#include <errno.h>
#include <stdarg.h>
#include <string.h>

#include "base/encoding.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/vec.h"
#include "crm/kinds.h"
#include "crm/lexer.h"
#include "model/names.h"
#include "model/secret.h"

enum {
    SENTENCE_SIZE_MAX = 512,
    DISTANCE_LENGTH_MAX = 48, /* Longer words are no spelling mistakes. */
};

void
mu_report_init(struct mu_report *report, struct mu_arena *arena)
{
    mu_assert(arena);
    *report = (struct mu_report){.arena = arena};
}

MU_PRINTF(3, 0)
static struct mu_diagnostic *
message_add(struct mu_report *report, const struct mu_word *word,
            const char *format, va_list args)
{
    struct mu_diagnostic *message = mu_vec_add(report->arena, report);
    char sentence[SENTENCE_SIZE_MAX];

    (void)mu_text_vformat(sentence, sizeof(sentence), format, args);
    message->message = mu_arena_strdup(report->arena, sentence);
    message->code = MU_CODE_CONFIGURATION;
    if (word) {
        message->line = word->line;
        message->column = word->column;
        message->width = word->width;
    }
    return message;
}

/* Masks the value of a misplaced password='a b' in 'text'. The word has lost its quotes, so
 * mu_secret_mask() could not find the end of that value. */
static const char *
quoted_secret_mask(struct mu_arena *arena, const struct mu_word *word, const char *text)
{
    const char *shown = mu_text_make(arena, "%.80s", word->text);
    const char *equals = strchr(shown, '=');
    mu_secret_values values = {0};

    if (equals && strpbrk(equals, " \t\"'") &&
        mu_names_is_secret(shown, (size_t)(equals - shown))) {
        mu_secret_values_add(arena, &values, equals + 1);
    }
    return mu_secret_values_mask(arena, &values, NULL, text);
}

int
mu_report_error(struct mu_report *report, enum mu_code reason,
                const struct mu_word *word, const char *format, ...)
{
    struct mu_diagnostic *message;
    va_list args;

    va_start(args, format);
    message = message_add(report, word, format, args);
    va_end(args);
    if (word && word->is_quoted && reason == MU_CODE_SYNTAX) {
        message->message = quoted_secret_mask(report->arena, word, message->message);
    }
    if (word && word->is_continued &&
        mu_kinds_by_keyword(word->text) != MU_KIND_NONE) {
        message->message =
            mu_text_make(report->arena,
                         "%s; the previous line ends in a backslash, so "
                         "\"%.80s\" does not start a new statement",
                         message->message, word->text);
    }
    message->severity = MU_SEVERITY_ERROR;
    message->code = reason;
    report->errors_count++;
    return reason == MU_CODE_MISSING ? -ENOENT : -EBADMSG;
}

void
mu_report_warning(struct mu_report *report, const struct mu_word *word,
                  const char *object, const char *format, ...)
{
    struct mu_diagnostic *message;
    va_list args;

    va_start(args, format);
    message = message_add(report, word, format, args);
    va_end(args);
    message->severity = MU_SEVERITY_WARNING;
    message->object = object ? mu_arena_strdup(report->arena, object) : NULL;
    report->warnings_count++;
}

void
mu_report_info(struct mu_report *report, const char *object, const char *format,
               ...)
{
    struct mu_diagnostic *message;
    va_list args;

    va_start(args, format);
    message = message_add(report, NULL, format, args);
    va_end(args);
    message->severity = MU_SEVERITY_NOTICE;
    message->object = object ? mu_arena_strdup(report->arena, object) : NULL;
}

void
mu_report_set_name(struct mu_report *report, size_t first, const char *name)
{
    for (size_t i = first; i < report->count; i++) {
        report->items[i].field = mu_arena_strdup(report->arena, name);
    }
}

/* Returns the number of the first character that is no ASCII, or 0: some look
 * like a letter that is. */
static uint32_t
stranger_find(const char *word)
{
    uint32_t code = 0;

    while (*word && (unsigned char)*word < 0x80) {
        word++;
    }
    (void)mu_encoding_decode_utf8_char((const unsigned char *)word, strlen(word),
                                &code);
    return code;
}

const char *
mu_report_hint(struct mu_report *report, const char *nearest)
{
    return nearest
               ? mu_text_make(report->arena, "; did you mean \"%s\"?", nearest)
               : "";
}

void
mu_report_suggest(struct mu_report *report, const char *word,
                  const char *const *candidates, size_t count)
{
    const char *nearest = mu_report_nearest(word, candidates, count);

    mu_assert(report->count > 0);
    /* An object of another kind can have exactly this name. */
    if (nearest && strcmp(nearest, word) != 0) {
        struct mu_diagnostic *message = &report->items[report->count - 1];
        uint32_t code = stranger_find(word);

        message->remedies.suggestion = mu_arena_strdup(report->arena, nearest);
        code = code ? code : stranger_find(nearest);
        if (code) {
            message->message = mu_text_make(report->arena,
                                            "%s; the name that you typed or the "
                                            "suggested name contains a non-ASCII "
                                            "letter (U+%04X)",
                                            message->message, (unsigned)code);
        }
    }
}

const char *
mu_report_nearest(const char *word, const char *const *candidates, size_t count)
{
    const char *nearest = NULL;
    size_t length = strlen(word);
    unsigned least = (unsigned)(length < 5 ? 1 : length / 3 + 1);

    if (length == 0 || length > DISTANCE_LENGTH_MAX) {
        return NULL;
    }
    for (size_t i = 0; i < count; i++) {
        unsigned differs;

        if (strlen(candidates[i]) > DISTANCE_LENGTH_MAX) {
            continue;
        }
        differs = mu_names_distance(word, candidates[i], DISTANCE_LENGTH_MAX);
        if (differs < least || (differs == least && !nearest)) {
            least = differs;
            nearest = candidates[i];
        }
    }
    return nearest;
}
