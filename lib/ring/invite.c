/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ring/invite.h"

#include <errno.h>
#include <string.h>

/* Without I, L, O and U. */
static const char letters[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/* Odd weights: no single letter can change without the sum. */
static unsigned
checksum_of(const unsigned char values[MU_INVITE_RANDOM_SIZE])
{
    unsigned sum = 0;

    for (unsigned i = 0; i < MU_INVITE_RANDOM_SIZE; i++) {
        sum += (2 * i + 1) * values[i];
    }
    return sum % 32;
}

void
mu_invite_format_code(const unsigned char random[MU_INVITE_RANDOM_SIZE],
                      char ret_code[MU_INVITE_SIZE])
{
    unsigned char values[MU_INVITE_RANDOM_SIZE];
    unsigned at = 0;

    for (unsigned i = 0; i < MU_INVITE_RANDOM_SIZE; i++) {
        values[i] = random[i] % 32;
        ret_code[at++] = letters[values[i]];
        if (i % 4 == 3) {
            ret_code[at++] = '-';
        }
    }
    ret_code[at++] = letters[checksum_of(values)];
    ret_code[at] = '\0';
}

static int
code_letter_value(char letter)
{
    /* Accepted alternatives for the letters above, at the same positions. */
    static const char small[] = "o123456789abcdefghjkmnpqrstvwxyz";
    static const char ones[] = "iIlL";
    const char *found = strchr(letters, letter);
    const char *other = strchr(small, letter);

    if (found) {
        return (int)(found - letters);
    }
    if (other) {
        return (int)(other - small);
    }
    return strchr(ones, letter) ? 1 : letter == 'O' ? 0 : -1;
}

int
mu_invite_parse_code(const char *text, char ret_code[MU_INVITE_SIZE])
{
    unsigned char values[MU_INVITE_RANDOM_SIZE + 1];
    unsigned count = 0;

    for (; *text; text++) {
        int value = code_letter_value(*text);

        if (*text == '-' || *text == ' ') {
            continue;
        }
        if (value < 0 || count == sizeof(values)) {
            return -EINVAL;
        }
        values[count++] = (unsigned char)value;
    }
    if (count != sizeof(values) || values[MU_INVITE_RANDOM_SIZE] != checksum_of(values)) {
        return -EINVAL;
    }
    mu_invite_format_code(values, ret_code);
    return 0;
}

/* Counts the pairs of adjacent characters that are new, and not part of a run like "aa" or "ab". */
static size_t
irregular_pairs_count(const char *text)
{
    size_t count = 0;

    for (const char *at = text; at[0] && at[1]; at++) {
        int step = (unsigned char)at[1] - (unsigned char)at[0];

        count += (step < -1 || step > 1) && strstr(text, (char[]){at[0], at[1], '\0'}) == at;
    }
    return count;
}

const char *
mu_invite_check_secret(const char *secret)
{
    enum { LENGTH_MIN = 20, PAIRS_MIN = 10 };

    if (!*secret) {
        return "it is empty";
    }
    if (strpbrk(secret, "\r\n")) {
        return "it has more than one line";
    }
    if (strlen(secret) < LENGTH_MIN) {
        return "it is too short (fewer than 20 characters)";
    }
    if ((strncmp(secret, "{{", 2) == 0 || strncmp(secret, "${", 2) == 0) &&
        secret[strlen(secret) - 1] == '}') {
        return "it is a template variable that was not expanded";
    }
    return irregular_pairs_count(secret) < PAIRS_MIN ? "it is too weak (repetitions or sequences)"
                                                     : NULL;
}
