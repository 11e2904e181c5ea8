/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/lexer.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>

#include "base/array.h"
#include "base/encoding.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/typography.h"
#include "base/vec.h"

enum { SENTENCE_SIZE = 400 };

/* A logical line, and where its physical ones begin in it. */
struct source {
    struct mu_text_buffer text;
    MU_VEC(struct source_part {
        size_t offset;
        unsigned line;
        unsigned column;
    })
    parts;
    char quote;  /* That is open at the end of 'text'; or 0. */
    bool is_raw; /* XML, which has rules of its own. */
    struct {     /* The last place that was asked for, and its column. */
        size_t part;
        size_t offset;
        unsigned column;
    } at;
};

/* A physical line: [begin, end) belongs to the statement. */
struct line {
    const char *begin;
    const char *end;
    const char *comment;     /* Or null. */
    const char *comment_end; /* End of the line. */
    const char *next;
    unsigned column; /* Of 'begin'. */
    char quote;      /* That is open at 'end'; or 0. */
    bool is_raw;
    bool is_continued;
};

struct lexer {
    struct mu_arena *arena;
    const char *text; /* All of it, NUL-terminated. */
    size_t size;
    size_t position; /* Of the next physical line. */
    unsigned line;   /* Number of that line, from 0. */
    struct mu_errbuf *err;
    MU_VEC(const char *) comments; /* Not yet given to a statement. */
    MU_VEC(struct mu_word) doubts;
};

static bool
is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

/* Returns the length of the blank at 'text', or 0. Between words, what nobody
 * sees is one as well. */
static size_t
blank_length(const char *text, size_t size, bool is_between)
{
    struct mu_typography found;

    if (size > 0 && is_blank(*text)) {
        return 1;
    }
    return mu_typography_detect(text, size, &found) &&
                   (found.kind == MU_TYPOGRAPHY_BLANK ||
                    (is_between && found.kind == MU_TYPOGRAPHY_INVISIBLE))
               ? found.length
               : 0;
}

/* Tells whether the '#' at 'text' begins a comment, and not the name of an
 * attribute that the cluster gives to a node. */
static bool
is_comment(const char *text, const char *end)
{
    static const char *const names[] = {
        "uname",          "id",           "kind",
        "is_dc",          "cluster-name", "site-name",
        "role",           "health",       "ra-version",
        "node-unfenced",  "digests-all",  "digests-secure",
        "attrd-protocol", "default",      "load-cpu",
        "load-memory",    "load-io"};
    size_t length = 0;

    if (text == end || *text != '#') {
        return false;
    }
    text++;
    while (text + length < end && !is_blank(text[length]) &&
           !strchr("=,)", text[length])) {
        length++;
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        size_t size = strlen(names[i]);

        if (length >= size && memcmp(text, names[i], size) == 0 &&
            (length == size || strcmp(names[i], "health") == 0)) {
            return false;
        }
    }
    return true;
}

/* Finds where the statement's part of a line ends: at a comment, or at an end
 * of line that other systems have. */
static void
line_scan(struct line *line, const char *stop)
{
    const char *at = line->begin;
    bool is_start = true; /* Of a word. */

    while (at < stop) {
        struct mu_typography found;
        char c = *at;
        bool is_alone;

        if (!line->quote && is_start && is_comment(at, stop)) {
            line->comment = at;
            break;
        }
        if (!line->quote &&
            mu_typography_detect(at, (size_t)(stop - at), &found) &&
            found.kind == MU_TYPOGRAPHY_LINE) {
            line->next = at + found.length;
            stop = at;
            break;
        }
        /* A backslash that stands alone was to continue the line. */
        is_alone = is_start && c == '\\' && at + 1 < stop && is_blank(at[1]);
        is_start = !line->quote && is_blank(c);
        if (is_alone) {
            ;
        } else if (line->quote && c == line->quote) {
            line->quote = '\0';
        } else if (!line->quote && (c == '"' || c == '\'')) {
            line->quote = c;
        } else if (c == '\\' && line->quote != '\'' && at + 1 < stop &&
                   (!line->quote || at[1] == '"' || at[1] == '\\')) {
            at++;
        }
        at++;
    }
    line->end = at;
    line->comment_end = stop;
}

/* Tells whether the statement that is open in 'source' or begins at 'text' is
 * one in XML. */
static bool
is_xml(const struct source *source, const char *text)
{
    const char *word = source->text.length > 0 ? source->text.data : text;
    const char *rest = word + 3;

    if (strncmp(word, "xml", 3) != 0 || !is_blank(*rest)) {
        return false;
    }
    rest += strspn(rest, " \t\r");
    return *rest == '<' || (word != text && *rest == '\0' && *text == '<');
}

/* Cuts blanks and the backslashes that continue the statement. */
static const char *
line_cut(const char *begin, const char *end, bool *ret_is_continued)
{
    while (end > begin && is_blank(end[-1])) {
        end--;
    }
    *ret_is_continued = end > begin && end[-1] == '\\';
    while (end > begin && end[-1] == '\\') {
        end--;
    }
    return end;
}

/* Reads the next physical line; a statement may be open in 'source'. */
static void
line_read(struct lexer *lexer, const struct source *source, struct line *line)
{
    const char *text = lexer->text + lexer->position;
    const char *stop = memchr(text, '\n', lexer->size - lexer->position);
    bool is_open = source->text.length > 0;
    bool is_continued = false;
    const char *end;
    size_t blank;

    stop = stop ? stop : lexer->text + lexer->size;
    *line =
        (struct line){.next = stop + 1, .column = 1, .quote = source->quote};
    while ((blank = blank_length(text, (size_t)(stop - text), true)) > 0) {
        text += blank;
        line->column++;
    }
    line->begin = text;
    line->is_raw = source->is_raw || is_xml(source, text);
    if (line->is_raw && !is_comment(text, stop)) {
        line->end = stop;
    } else {
        line_scan(line, stop);
    }
    end = line_cut(line->begin, line->end, &line->is_continued);
    if (line->comment) {
        const char *cut =
            line_cut(line->comment, line->comment_end, &is_continued);

        /* One that stands alone must not swallow the next statement. */
        is_continued = is_continued && (is_open || line->end > line->begin);
        line->comment_end = is_continued ? cut : line->comment_end;
        while (line->comment_end > line->comment &&
               is_blank(line->comment_end[-1])) {
            line->comment_end--;
        }
    }
    /* The blank in front of a comment parts its words from the next line's. */
    line->end = is_continued && !line->is_continued ? line->end : end;
    line->is_continued = line->is_continued || is_continued;
    lexer->line++;
}

static int
lexer_fail(struct lexer *lexer, unsigned line, unsigned column,
           const char *sentence)
{
    mu_errbuf_set(lexer->err, "%s", sentence);
    if (lexer->err) {
        lexer->err->line = line;
        lexer->err->column = column;
    }
    return -EBADMSG;
}

/* "ip=192.0.2.1\" goes on in "  nic=eth0": who wrote it wanted two words, the
 * language has one. */
static bool
is_glued(const struct source *source, const struct line *line)
{
    static const char *const words[] = {"op",   "params",      "meta",
                                        "rule", "utilization", "operations",
                                        "to",   "select",      "attributes"};
    size_t length = source->text.length;
    size_t size = 0;

    if (length == 0 || source->quote || source->is_raw || line->column == 1 ||
        is_blank(source->text.data[length - 1])) {
        return false;
    }
    while (line->begin + size < line->end && !is_blank(line->begin[size])) {
        if (line->begin[size] == '=' && size > 0) {
            return true;
        }
        size++;
    }
    return MU_ANY(word, words, MU_COUNT(words),
                  size == strlen(*word) && memcmp(line->begin, *word, size) == 0);
}

static int
source_append(struct lexer *lexer, struct source *source,
              const struct line *line)
{
    if (is_glued(source, line)) {
        return lexer_fail(lexer, lexer->line, line->column,
                          "the previous line ends in a backslash with no space "
                          "before it, which joins two arguments; add a space "
                          "before the backslash");
    }
    if (source->is_raw && source->text.length > 0 && line->column > 1) {
        mu_text_buffer_append(&source->text, " ", 1);
    }
    *mu_vec_add(lexer->arena, &source->parts) =
        (struct source_part){source->text.length, lexer->line, line->column};
    mu_text_buffer_append(&source->text, line->begin,
                          (size_t)(line->end - line->begin));
    source->quote = line->quote;
    source->is_raw = line->is_raw;
    return 0;
}

/* Reads the next statement's text; it is empty when a line says nothing.
 * Returns 0 at the end of the text, else 1. */
static int
source_read(struct lexer *lexer, struct source *source)
{
    struct line line = {.is_continued = true};

    *source = (struct source){0};
    mu_text_buffer_init(&source->text, lexer->arena);
    mu_text_buffer_append(&source->text, "", 0);
    if (lexer->position >= lexer->size) {
        return 0;
    }
    while (line.is_continued && lexer->position < lexer->size) {
        bool was_open = source->text.length > 0;
        int r;

        line_read(lexer, source, &line);
        if (line.comment && line.end == line.begin && !was_open) {
            *mu_vec_add(lexer->arena, &lexer->comments) =
                mu_arena_strndup(lexer->arena, line.comment,
                                 (size_t)(line.comment_end - line.comment));
        }
        r = source_append(lexer, source, &line);
        if (r < 0) {
            return r;
        }
        lexer->position = (size_t)(line.next - lexer->text);
    }
    while (source->text.length > 0 &&
           is_blank(source->text.data[source->text.length - 1])) {
        source->text.data[--source->text.length] = '\0';
    }
    return 1;
}

/* Sets line and column of 'word' to those of 'position', which is not before
 * the one that was asked for last. */
static void
source_place(struct source *source, size_t position, struct mu_word *word)
{
    const struct source_part *parts = source->parts.items;

    if (source->at.offset == 0) {
        source->at.column = parts[0].column;
    }
    while (source->at.part + 1 < source->parts.count &&
           parts[source->at.part + 1].offset <= position) {
        source->at.part++;
        source->at.offset = parts[source->at.part].offset;
        source->at.column = parts[source->at.part].column;
    }
    while (source->at.offset < position) {
        source->at.offset++;
        source->at.column +=
            ((unsigned char)source->text.data[source->at.offset] & 0xC0) !=
            0x80;
    }
    word->line = parts[source->at.part].line;
    word->column = source->at.column;
}

static int
word_fail(struct lexer *lexer, struct source *source, size_t position,
          const char *sentence)
{
    struct mu_word place;

    source_place(source, position, &place);
    return lexer_fail(lexer, place.line, place.column, sentence);
}

/* Notes what may be meant, but mostly is not. */
static void
doubt_add(struct lexer *lexer, unsigned line, unsigned column,
          const char *sentence)
{
    *mu_vec_add(lexer->arena, &lexer->doubts) = (struct mu_word){
        .text = sentence, .line = line, .column = column, .width = 1};
}

static void
doubt_note(struct lexer *lexer, struct source *source, size_t position,
           const char *sentence)
{
    struct mu_word place;

    source_place(source, position, &place);
    doubt_add(lexer, place.line, place.column, sentence);
}

/* Returns the length of "&amp;" and the like at 'text', or 0. */
static size_t
entity_length(const char *text)
{
    static const char *const names[] = {"amp",  "lt",   "gt",
                                        "quot", "apos", "nbsp"};
    size_t length;

    if (*text != '&') {
        return 0;
    }
    length = strspn(text + 1, "abcdefghijklmnopqrstuvwxyz"
                              "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789#");
    if (length == 0 || text[length + 1] != ';') {
        return 0;
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strlen(names[i]) == length &&
            memcmp(text + 1, names[i], length) == 0) {
            return length + 2;
        }
    }
    return text[1] == '#' ? length + 2 : 0;
}

/* Tells whether "<br>", "</pre>" or "<your address>" begins at 'text'. */
static bool
is_markup(const char *text)
{
    return *text == '<' &&
           ((text[1] >= 'a' && text[1] <= 'z') ||
            (text[1] >= 'A' && text[1] <= 'Z') || text[1] == '/');
}

/* Judges what the source of a web page has in the place of characters, and
 * what manuals have in the place of values. */
static int
markup_judge(struct lexer *lexer, struct source *source, size_t position,
             char quote)
{
    const char *text = source->text.data + position;
    size_t length = entity_length(text);
    const char *sentence;

    if (length > 0) {
        sentence =
            mu_text_make(lexer->arena,
                         "\"%.*s\" is an HTML entity; replace it with the "
                         "character that it represents",
                         (int)length, text);
    } else if (!is_markup(text) || (position > 0 && text[-1] == '<')) {
        return 0; /* Or a here-document. */
    } else {
        sentence = "this is HTML markup or a placeholder; replace it, or quote "
                   "it if it is intended";
    }
    if (quote && length > 0) {
        doubt_note(lexer, source, position, sentence);
    }
    return quote ? 0 : word_fail(lexer, source, position, sentence);
}

/* Tells whether a value is one of a template that nobody has filled in, such as
 * $IP, {{ ip }}, %IP% or <your address>. */
static bool
is_unfilled(const char *value)
{
    static const char name[] = "abcdefghijklmnopqrstuvwxyz"
                               "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_- ";
    static const char *const marks[][2] = {
        {"${", "}"}, {"$(", ")"}, {"`", "`"}, {"{{", "}}"},
        {"%", "%"},  {"@", "@"},  {"<", ">"}, {"$", ""},
    };
    size_t size = strlen(value);

    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        size_t begin = strlen(marks[i][0]);
        size_t end = strlen(marks[i][1]);

        if (size > begin + end && strncmp(value, marks[i][0], begin) == 0 &&
            strcmp(value + size - end, marks[i][1]) == 0 &&
            (begin > 1 || *value == '`' ||
             begin + strspn(value + begin, name) == size - end)) {
            return true;
        }
    }
    return false;
}

/* Judges a character that is not ASCII. Returns its length. */
static int
character_judge(struct lexer *lexer, struct source *source, size_t start,
                size_t position, char quote)
{
    const char *text = source->text.data + position;
    struct mu_typography found;
    char sentence[SENTENCE_SIZE];

    if (!mu_typography_detect(text, source->text.length - position, &found)) {
        return 1;
    }
    if (!quote) {
        (void)mu_text_format(
            sentence, sizeof(sentence),
            "found %s (U+%04X), probably pasted from a web page or word "
            "processor; %s%s%s",
            found.name, (unsigned)found.code,
            found.plain ? "replace it with " : "",
            found.plain ? found.plain : "remove it",
            found.kind == MU_TYPOGRAPHY_INVISIBLE
                ? ""
                : ", or quote the value if it is intended");
        return word_fail(lexer, source, position, sentence);
    }
    /* A description is for people. */
    if (strncmp(source->text.data + start, "description=", 12) != 0 &&
        mu_typography_is_suspicious(source->text.data + start, text, &found)) {
        doubt_note(lexer, source, position,
                   mu_text_make(
                       lexer->arena, "the value contains %s (U+%04X)%s%s%s",
                       found.name, (unsigned)found.code,
                       found.plain ? "; did you mean " : "",
                       found.plain ? found.plain : "", found.plain ? "?" : ""));
    }
    return (int)found.length;
}

/* A second statement in a line would become part of the first. */
static int
word_judge(struct lexer *lexer, const struct source *source, size_t start,
           const struct mu_word *word, char last)
{
    static const char *const separators[] = {";", "&&", "||", "&", "|", NULL};
    const char *equals = strchr(word->text, '=');

    for (size_t i = 0; separators[i] && !word->is_quoted; i++) {
        if (strcmp(word->text, separators[i]) == 0) {
            last = ';';
        }
    }
    if (start == 0 && last == ';' && strchr(";&|", word->text[0])) {
        return lexer_fail(lexer, word->line, word->column,
                          "expected a statement keyword; comments start with "
                          "\"#\"");
    }
    if (last == ';') {
        return lexer_fail(
            lexer, word->line, word->column,
            "only one statement is allowed per line; move the next statement "
            "to a new line, or quote the separator if it is part of a value");
    }
    if (word->text[0] == ' ' && source->text.data[start] == '\\') {
        return lexer_fail(
            lexer, word->line, word->column,
            "a backslash continues a statement only at the end of a line; "
            "remove the text after it");
    }
    if (last == ',' && word->text[1]) {
        doubt_add(lexer, word->line, word->column,
                  "the trailing comma becomes part of the argument; separate "
                  "arguments with spaces only");
    }
    if (equals && word->text[0] != '$' &&
        strncmp(word->text, "description=", 12) != 0 &&
        is_unfilled(equals + 1)) {
        doubt_add(lexer, word->line, word->column,
                  "the value looks like a variable or placeholder, but it is "
                  "stored literally");
    }
    return 0;
}

/* Reads one word as a POSIX shell would, to 'value'. */
static int
word_read(struct lexer *lexer, struct source *source, size_t *position,
          char *value, struct mu_word *word)
{
    const char *text = source->text.data;
    size_t size = source->text.length;
    size_t start = *position;
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    size_t quote_position = start;
    size_t i = start;
    char quote = '\0';
    char last = '\0'; /* The last character, when it is bare. */

    *word = (struct mu_word){.text = value};
    source_place(source, start, word);
    while (i < size &&
           (quote || blank_length(text + i, size - i, false) == 0)) {
        char c = text[i];
        int length = 1;

        last = quote ? '\0' : c;
        if (quote && c == quote) {
            quote = '\0';
        } else if (!quote && (c == '"' || c == '\'')) {
            quote = c;
            quote_position = i;
            word->is_quoted = true;
        } else if (c == '\\' && quote != '\'' && i + 1 < size &&
                   (!quote || text[i + 1] == '"' || text[i + 1] == '\\')) {
            if (strchr(letters, text[i + 1])) {
                doubt_note(lexer, source, i,
                           "an unquoted backslash is removed; quote the value "
                           "to keep it");
            }
            *value++ = text[++i];
            last = '\0';
        } else if ((unsigned char)c < 0x80) {
            if ((c == '&' || c == '<') &&
                markup_judge(lexer, source, i, quote) < 0) {
                return -EBADMSG;
            }
            *value++ = c;
        } else {
            length = character_judge(lexer, source, start, i, quote);
            if (length < 0) {
                return length;
            }
            memcpy(value, text + i, (size_t)length);
            value += length;
        }
        i += (size_t)length;
    }
    if (quote) {
        return word_fail(lexer, source, quote_position, "unterminated quote");
    }
    *value = '\0';
    for (size_t j = start; j < i; j++) {
        word->width += ((unsigned char)text[j] & 0xC0) != 0x80;
    }
    *position = i;
    return word_judge(lexer, source, start, word, last);
}

static int
words_split(struct lexer *lexer, struct source *source,
            struct mu_statement *statement)
{
    const char *text = source->text.data;
    size_t size = source->text.length;
    MU_VEC(struct mu_word) words = {0};
    /* Unquoted, no word is longer than in the source. */
    char *values = mu_arena_alloc(lexer->arena, size + 1, 1, 1);
    size_t position = 0;

    while (position < size) {
        size_t blank = blank_length(text + position, size - position, true);
        struct mu_word word;
        int r;

        if (blank > 0) {
            position += blank;
            continue;
        }
        r = word_read(lexer, source, &position, values + position, &word);
        if (r < 0) {
            return r;
        }
        word.is_continued =
            words.count > 0 && words.items[words.count - 1].line < word.line;
        *mu_vec_add(lexer->arena, &words) = word;
        if (words.count == 1) {
            statement->rest =
                text + position + strspn(text + position, " \t\r");
            if (source->is_raw) {
                break;
            }
        }
    }
    statement->words = words.items;
    statement->words_count = words.count;
    statement->last = (struct mu_word){.text = "", .width = 1};
    source_place(source, size, &statement->last);
    return 0;
}

int
mu_lexer_split(struct mu_arena *arena, struct mu_span text,
               struct mu_lexer_result *ret_result, struct mu_errbuf *err)
{
    struct lexer lexer = {.arena = arena, .size = text.size, .err = err};
    MU_VEC(struct mu_statement) statements = {0};
    struct source source;
    int r;

    if (text.size > MU_CONFIG_SIZE_MAX) {
        mu_errbuf_set(err, "the input is larger than %d MiB",
                      MU_CONFIG_SIZE_MAX >> 20);
        return -E2BIG;
    }
    r = mu_encoding_check(text, err);
    if (r < 0) {
        return r;
    }
    lexer.text = mu_arena_strndup(arena, (const char *)text.data, text.size);
    while ((r = source_read(&lexer, &source)) > 0) {
        struct mu_statement statement = {0};

        if (source.text.length == 0) {
            continue;
        }
        r = words_split(&lexer, &source, &statement);
        if (r < 0) {
            return r;
        }
        statement.comments = lexer.comments.items;
        statement.comments_count = lexer.comments.count;
        memset(&lexer.comments, 0, sizeof(lexer.comments));
        *mu_vec_add(arena, &statements) = statement;
    }
    *ret_result = (struct mu_lexer_result){
        .statements = statements.items,
        .count = statements.count,
        .comments = lexer.comments.items,
        .comments_count = lexer.comments.count,
        .doubts = lexer.doubts.items,
        .doubts_count = lexer.doubts.count,
    };
    return r;
}

/* Tells whether a word must be in quotes to come back as it is. */
static bool
needs_quotes(const char *word)
{
    size_t length = strlen(word);

    if (length == 0 || word[length - 1] == ';' ||
        is_comment(word, word + length)) {
        return true;
    }
    for (const char *c = word; *c; c++) {
        if ((unsigned char)*c >= 0x80 || strchr(" \t\r\n\"'\\&<", *c)) {
            return true;
        }
    }
    return word[strspn(word, "|")] == '\0';
}

const char *
mu_lexer_join(struct mu_arena *arena, const char *const *words, size_t count)
{
    struct mu_text_buffer buffer;

    if (count == 1) {
        return words[0];
    }
    mu_text_buffer_init(&buffer, arena);
    mu_text_buffer_append(&buffer, "", 0);
    for (size_t i = 0; i < count; i++) {
        const char *word = words[i];

        if (i > 0) {
            mu_text_buffer_append(&buffer, " ", 1);
        }
        if (!needs_quotes(word)) {
            mu_text_buffer_append(&buffer, word, strlen(word));
            continue;
        }
        mu_text_buffer_append(&buffer, "\"", 1);
        for (; *word; word++) {
            if (*word == '"' || *word == '\\') {
                mu_text_buffer_append(&buffer, "\\", 1);
            }
            /* A statement is one line. */
            mu_text_buffer_append(&buffer, *word == '\n' ? " " : word, 1);
        }
        mu_text_buffer_append(&buffer, "\"", 1);
    }
    return buffer.data;
}

static bool
is_plain(const char *value)
{
    for (const char *c = value; *c; c++) {
        bool is_letter = (*c >= 'a' && *c <= 'z') || (*c >= 'A' && *c <= 'Z');
        bool is_other =
            (*c >= '0' && *c <= '9') || *c == '_' || *c == '.' || *c == '-';

        if (!is_letter && !is_other) {
            return false;
        }
    }
    return *value != '\0';
}

const char *
mu_lexer_quote(struct mu_arena *arena, const char *value)
{
    struct mu_text_buffer buffer;

    if (is_plain(value)) {
        return value;
    }
    mu_text_buffer_init(&buffer, arena);
    mu_text_buffer_append(&buffer, "\"", 1);
    for (const char *c = value; *c; c++) {
        if (*c == '"' || *c == '\\') {
            mu_text_buffer_append(&buffer, "\\", 1);
        }
        mu_text_buffer_append(&buffer, c, 1);
    }
    mu_text_buffer_append(&buffer, "\"", 1);
    return buffer.data;
}
