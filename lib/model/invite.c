/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/invite.h"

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
