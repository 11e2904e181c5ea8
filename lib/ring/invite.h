/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_RING_INVITE_H
#define MU_RING_INVITE_H

/* Invite: the one-time code by which a machine proves that it may join.
 *
 * Fifteen letters and digits of 75 random bits, and a check character that detects typing errors.
 * Users read it from one screen and type it at another: case does not matter, nor do dashes, and
 * letters that look like digits are taken for them. */

#include "base/attr.h"

enum {
    MU_INVITE_RANDOM_SIZE = 15,
    MU_INVITE_SIZE = 20, /* XXXX-XXXX-XXXX-XXXX and NUL. */
};

/* Makes the code that stands for 'random'. */
void mu_invite_format_code(const unsigned char random[MU_INVITE_RANDOM_SIZE],
                           char ret_code[MU_INVITE_SIZE]);

/* Reads a code as a user typed it; '*ret_code' is as mu_invite_format_code() made it. 0, or -EINVAL
 * when it is malformed. */
MU_NODISCARD int mu_invite_parse_code(const char *text, char ret_code[MU_INVITE_SIZE]);

/* Returns why 'secret', which a user has chosen instead of codes, is too weak or malformed; or
 * null. It finds mistakes and placeholders, and cannot prove that a secret is random. */
const char *mu_invite_check_secret(const char *secret);

#endif /* MU_RING_INVITE_H */
