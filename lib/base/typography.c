/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/typography.h"

#include <string.h>

#include "base/encoding.h"

static const struct range {
    uint32_t first;
    uint32_t last;
    enum mu_typography_kind kind;
} ranges[] = {
    {0x85, 0x85, MU_TYPOGRAPHY_LINE},          {0xA0, 0xA0, MU_TYPOGRAPHY_BLANK},
    {0xAB, 0xAB, MU_TYPOGRAPHY_QUOTE},         {0xAD, 0xAD, MU_TYPOGRAPHY_INVISIBLE},
    {0xB4, 0xB4, MU_TYPOGRAPHY_QUOTE},         {0xBB, 0xBB, MU_TYPOGRAPHY_QUOTE},
    {0x1680, 0x1680, MU_TYPOGRAPHY_BLANK},     {0x180E, 0x180E, MU_TYPOGRAPHY_INVISIBLE},
    {0x2000, 0x200A, MU_TYPOGRAPHY_BLANK},     {0x200B, 0x200F, MU_TYPOGRAPHY_INVISIBLE},
    {0x2010, 0x2015, MU_TYPOGRAPHY_DASH},      {0x2018, 0x201F, MU_TYPOGRAPHY_QUOTE},
    {0x2028, 0x2029, MU_TYPOGRAPHY_LINE},      {0x2026, 0x2026, MU_TYPOGRAPHY_ELLIPSIS},
    {0x202A, 0x202E, MU_TYPOGRAPHY_INVISIBLE}, {0x202F, 0x202F, MU_TYPOGRAPHY_BLANK},
    {0x2032, 0x2036, MU_TYPOGRAPHY_QUOTE},     {0x2039, 0x203A, MU_TYPOGRAPHY_QUOTE},
    {0x205F, 0x205F, MU_TYPOGRAPHY_BLANK},     {0x2060, 0x206F, MU_TYPOGRAPHY_INVISIBLE},
    {0x2212, 0x2212, MU_TYPOGRAPHY_DASH},      {0x3000, 0x3000, MU_TYPOGRAPHY_BLANK},
    {0x301D, 0x301F, MU_TYPOGRAPHY_QUOTE},     {0xFB00, 0xFB06, MU_TYPOGRAPHY_LIGATURE},
    {0xFE58, 0xFE58, MU_TYPOGRAPHY_DASH},      {0xFE63, 0xFE63, MU_TYPOGRAPHY_DASH},
    {0xFEFF, 0xFEFF, MU_TYPOGRAPHY_INVISIBLE}, {0xFF01, 0xFF5E, MU_TYPOGRAPHY_WIDE},
    {0xFFFD, 0xFFFD, MU_TYPOGRAPHY_LOST},
};

static const struct {
    const char *name;
    const char *plain;
} words[] = {
    [MU_TYPOGRAPHY_LINE] = {"a Unicode line separator", NULL},
    [MU_TYPOGRAPHY_BLANK] = {"a non-ASCII space", "a plain space"},
    [MU_TYPOGRAPHY_INVISIBLE] = {"an invisible character", NULL},
    [MU_TYPOGRAPHY_QUOTE] = {"a typographic quote", "a plain quote"},
    [MU_TYPOGRAPHY_DASH] = {"a typographic dash", "\"-\""},
    [MU_TYPOGRAPHY_WIDE] = {"a full-width character", "the ASCII character"},
    [MU_TYPOGRAPHY_LIGATURE] = {"a ligature", "separate letters"},
    [MU_TYPOGRAPHY_ELLIPSIS] = {"an ellipsis", "the omitted text"},
    [MU_TYPOGRAPHY_LOST] = {"a replacement character from a failed encoding "
                            "conversion",
                            "the original character"},
};

bool
mu_typography_detect(const char *text, size_t size, struct mu_typography *ret_found)
{
    uint32_t code = 0;
    size_t length;

    if (size == 0 || (unsigned char)*text < 0x80) {
        return false;
    }
    length = mu_encoding_decode_utf8_char((const unsigned char *)text, size, &code);
    for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]); i++) {
        if (length > 0 && code >= ranges[i].first && code <= ranges[i].last) {
            *ret_found = (struct mu_typography){.kind = ranges[i].kind,
                                                .code = code,
                                                .length = length,
                                                .name = words[ranges[i].kind].name,
                                                .plain = words[ranges[i].kind].plain};
            return true;
        }
    }
    return false;
}

/* In a value, quotes and dashes may belong to a sentence. Around all of it, or
 * in front of the letter of an option, they do not. */
bool
mu_typography_is_suspicious(const char *start, const char *at, const struct mu_typography *found)
{
    const char *next = at + found->length;
    bool is_first = at > start && strchr("\"' =", at[-1]) != NULL;

    if (found->kind == MU_TYPOGRAPHY_QUOTE) {
        return at > start && (at[-1] == '"' || at[-1] == '\'' || *next == '"' || *next == '\'');
    }
    if (found->kind == MU_TYPOGRAPHY_DASH) {
        return is_first && *next && !strchr(" \t\"'", *next);
    }
    return found->kind != MU_TYPOGRAPHY_WIDE && found->kind != MU_TYPOGRAPHY_ELLIPSIS;
}
