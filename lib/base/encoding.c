/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/encoding.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"

enum {
    BYTE_ORDER_MARK = 0xFEFF,
    REPLACEMENT = 0xFFFD, /* For half a pair of UTF-16. */
    NAME_SIZE = 32,
};

/* What 0x80 to 0x9F are in Windows-1252. Nothing else uses these bytes: texts
 * that are declared as Latin-1 and have them are from Windows as well. */
static const uint16_t windows_high[32] = {
    0x20AC, 0x81,   0x201A, 0x0192, 0x201E, 0x2026, 0x2020, 0x2021, 0x02C6, 0x2030, 0x0160,
    0x2039, 0x0152, 0x8D,   0x017D, 0x8F,   0x90,   0x2018, 0x2019, 0x201C, 0x201D, 0x2022,
    0x2013, 0x2014, 0x02DC, 0x2122, 0x0161, 0x203A, 0x0153, 0x9D,   0x017E, 0x0178,
};

/* Where Latin-9 differs from Latin-1. */
static const uint16_t latin_9[][2] = {
    {0xA4, 0x20AC}, {0xA6, 0x0160}, {0xA8, 0x0161}, {0xB4, 0x017D},
    {0xB8, 0x017E}, {0xBC, 0x0152}, {0xBD, 0x0153}, {0xBE, 0x0178},
};

size_t
mu_encoding_decode_utf8_char(const unsigned char *text, size_t size, uint32_t *ret_code)
{
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    uint32_t code = size > 0 ? text[0] : 0;
    size_t length = code < 0x80                    ? 1
                    : code >= 0xC2 && code <= 0xDF ? 2
                    : code >= 0xE0 && code <= 0xEF ? 3
                    : code >= 0xF0 && code <= 0xF4 ? 4
                                                   : 0;

    if (length == 0 || length > size) {
        return 0;
    }
    if (length > 1) {
        code &= 0x7FU >> length;
    }
    for (size_t i = 1; i < length; i++) {
        if ((text[i] & 0xC0) != 0x80) {
            return 0;
        }
        code = code << 6 | (text[i] & 0x3F);
    }
    *ret_code = code;
    if (code < 0x20) {
        return code == '\t' || code == '\n' || code == '\r';
    }
    return code < least[length] || code > 0x10FFFF || (code >= 0xD800 && code <= 0xDFFF) ||
                   code == 0xFFFE || code == 0xFFFF
               ? 0
               : length;
}

/* Backups are often kept so. */
static bool
is_compressed(struct mu_span text)
{
    static const char *const marks[] = {"\x1F\x8B", "BZh", "\xFD\x37zXZ", "PK\x03\x04",
                                        "\x28\xB5\x2F\xFD"};

    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        size_t size = strlen(marks[i]);

        if (text.size > size && memcmp(text.data, marks[i], size) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns whether the next eight bytes are printable ASCII, as nearly all of a configuration is. */
static bool
is_printable_block(const unsigned char *text)
{
    const uint64_t tops = UINT64_C(0x8080808080808080);
    uint64_t bytes;

    memcpy(&bytes, text, sizeof(bytes));
    /* Below a blank, a byte borrows from the one above it. */
    return ((bytes | (bytes - tops / 4)) & tops) == 0;
}

int
mu_encoding_check(struct mu_span text, struct mu_errbuf *err)
{
    unsigned line = 1;
    unsigned column = 1;

    if (is_compressed(text)) {
        mu_errbuf_set(err, "the file is compressed; decompress it first");
        return -EBADMSG;
    }
    for (size_t i = 0; i < text.size;) {
        uint32_t code = 0;
        size_t length;

        if (text.size - i >= sizeof(uint64_t) && is_printable_block(text.data + i)) {
            column += (unsigned)sizeof(uint64_t);
            i += sizeof(uint64_t);
            continue;
        }
        length = mu_encoding_decode_utf8_char(text.data + i, text.size - i, &code);
        if (length == 0) {
            unsigned byte = text.data[i];

            mu_errbuf_set(err,
                          byte == 0x1B  ? "byte 0x%02X starts a terminal escape "
                                          "sequence; save the file without "
                                          "colors"
                          : byte < 0x80 ? "byte 0x%02X is a control character; remove it"
                                        : "byte 0x%02X is not valid UTF-8: the file "
                                          "might be in Latin-1 or Windows-1252; save it "
                                          "as UTF-8",
                          byte);
            if (err) {
                err->line = line;
                err->column = column;
            }
            return -EBADMSG;
        }
        column++;
        if (text.data[i] == '\n') {
            line++;
            column = 1;
        }
        i += length;
    }
    return 0;
}

static void
utf8_append(struct mu_text_buffer *buffer, uint32_t code)
{
    char bytes[4] = {(char)code};
    size_t length = code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;

    for (size_t i = length - 1; length > 1 && i > 0; i--) {
        bytes[i] = (char)(0x80 | (code & 0x3F));
        code >>= 6;
    }
    if (length > 1) {
        bytes[0] = (char)((0xF00U >> length & 0xFF) | code);
    }
    mu_text_buffer_append(buffer, bytes, length);
}

/* Returns UTF-16 as UTF-8. */
static struct mu_span
utf16_to_utf8(struct mu_arena *arena, struct mu_span bytes, bool is_big)
{
    struct mu_text_buffer buffer;

    mu_text_buffer_init(&buffer, arena);
    mu_text_buffer_append(&buffer, "", 0);
    for (size_t i = 0; i + 1 < bytes.size; i += 2) {
        uint32_t code = is_big ? (uint32_t)bytes.data[i] << 8 | bytes.data[i + 1]
                               : (uint32_t)bytes.data[i + 1] << 8 | bytes.data[i];
        uint32_t next = 0;

        if (code >= 0xD800 && code < 0xDC00 && i + 3 < bytes.size) {
            next = is_big ? (uint32_t)bytes.data[i + 2] << 8 | bytes.data[i + 3]
                          : (uint32_t)bytes.data[i + 3] << 8 | bytes.data[i + 2];
        }
        if (next >= 0xDC00 && next < 0xE000) {
            code = 0x10000 + ((code - 0xD800) << 10) + (next - 0xDC00);
            i += 2;
        } else if (code >= 0xD800 && code < 0xE000) {
            code = REPLACEMENT;
        }
        if (i > 1 || code != BYTE_ORDER_MARK) {
            utf8_append(&buffer, code);
        }
    }
    return (struct mu_span){(const unsigned char *)buffer.data, buffer.length};
}

/* Writes the encoding that an XML declaration names, or "". */
static void
declared_encoding_read(struct mu_span xml, char *name)
{
    static const char word[] = "encoding";
    const char *at = (const char *)xml.data;
    const char *end =
        xml.size > 5 && memcmp(at, "<?xml", 5) == 0 ? memchr(at, '>', xml.size) : NULL;
    size_t length = 0;

    *name = '\0';
    while (end && at + sizeof(word) < end && memcmp(at, word, sizeof(word) - 1) != 0) {
        at++;
    }
    if (!end || at + sizeof(word) >= end) {
        return;
    }
    at += sizeof(word) - 1;
    while (at < end && strchr(" \t\r\n=\"'", *at)) {
        at++;
    }
    while (at < end && *at != '"' && *at != '\'' && length + 1 < NAME_SIZE) {
        name[length++] = *at++;
    }
    name[length] = '\0';
}

static bool
is_name_in_list(const char *name, const char *const *names)
{
    while (*names && mu_text_casecmp(name, *names) != 0) {
        names++;
    }
    return *names != NULL;
}

static bool
is_ascii(struct mu_span text)
{
    return !MU_ANY(item, text.data, text.size, *item >= 0x80);
}

/* Obeys the declaration of an XML document. */
static int
declared_encoding_apply(struct mu_arena *arena, struct mu_span xml, struct mu_span *ret_text,
                        struct mu_errbuf *err)
{
    static const char *const own[] = {"UTF-8",    "UTF8",     "US-ASCII", "ASCII", "UTF-16",
                                      "UTF-16LE", "UTF-16BE", "",         NULL};
    static const char *const latin[] = {"ISO-8859-1",   "ISO_8859-1", "ISO8859-1",
                                        "latin1",       "latin-1",    "ISO-8859-15",
                                        "windows-1252", "cp1252",     NULL};
    struct mu_text_buffer buffer;
    char name[NAME_SIZE];

    declared_encoding_read(xml, name);
    *ret_text = xml;
    if (is_name_in_list(name, own) || is_ascii(xml)) {
        return 0;
    }
    if (!is_name_in_list(name, latin)) {
        mu_errbuf_set(err,
                      "encoding \"%s\" is not supported; convert the file with "
                      "\"iconv -f %s -t UTF-8\" and declare it as UTF-8",
                      name, name);
        if (err) {
            err->line = 1;
        }
        return -EBADMSG;
    }
    mu_text_buffer_init(&buffer, arena);
    for (size_t i = 0; i < xml.size; i++) {
        uint32_t code = xml.data[i];

        if (code >= 0x80 && code < 0xA0) {
            code = windows_high[code - 0x80];
        }
        for (size_t j = 0;
             strcmp(name, "ISO-8859-15") == 0 && j < sizeof(latin_9) / sizeof(latin_9[0]); j++) {
            code = code == latin_9[j][0] ? latin_9[j][1] : code;
        }
        utf8_append(&buffer, code);
    }
    *ret_text = (struct mu_span){(const unsigned char *)buffer.data, buffer.length};
    return 0;
}

/* Makes "\r\n", "\r", vertical tabs and form feeds ends of lines. */
static struct mu_span
newlines_normalize(struct mu_arena *arena, struct mu_span text)
{
    unsigned char *made;
    size_t length = 0;
    size_t i = 0;

    while (i < text.size && !strchr("\r\v\f", text.data[i] ? text.data[i] : 1)) {
        i++;
    }
    if (i == text.size) {
        return text;
    }
    made = mu_arena_alloc(arena, text.size + 1, 1, 1);
    for (i = 0; i < text.size; i++) {
        unsigned char c = text.data[i];

        if (c == '\r' && i + 1 < text.size && text.data[i + 1] == '\n') {
            continue;
        }
        made[length++] = c == '\r' || c == '\v' || c == '\f' ? '\n' : c;
    }
    made[length] = '\0';
    return (struct mu_span){made, length};
}

int
mu_encoding_decode(struct mu_arena *arena, struct mu_span bytes, struct mu_span *ret_text,
                   struct mu_errbuf *err)
{
    const unsigned char *data = bytes.data;
    size_t size = bytes.size;
    bool is_big =
        size >= 2 && ((data[0] == 0xFE && data[1] == 0xFF) || (data[0] == '\0' && data[1] != '\0'));
    bool is_little =
        size >= 2 && ((data[0] == 0xFF && data[1] == 0xFE) || (data[0] != '\0' && data[1] == '\0'));
    size_t blanks = 0;

    if (size >= 4 &&
        (memcmp(data, "\xFF\xFE\0\0", 4) == 0 || memcmp(data, "\0\0\xFE\xFF", 4) == 0)) {
        mu_errbuf_set(err, "UTF-32 is not supported; save the file as UTF-8");
        return -EBADMSG;
    }
    if (is_big || is_little) {
        bytes = utf16_to_utf8(arena, bytes, is_big);
    }
    while (bytes.size >= 3 && memcmp(bytes.data, "\xEF\xBB\xBF", 3) == 0) {
        bytes = (struct mu_span){bytes.data + 3, bytes.size - 3};
    }
    while (blanks < bytes.size && bytes.data[blanks] && strchr(" \t\r\n", bytes.data[blanks])) {
        blanks++;
    }
    if (blanks < bytes.size && bytes.data[blanks] == '<') {
        return declared_encoding_apply(arena, bytes, ret_text, err);
    }
    *ret_text = newlines_normalize(arena, bytes);
    return 0;
}
