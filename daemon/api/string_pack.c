/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/api/string_pack.h"

#include <string.h>

void
mu_string_pack_write(struct mu_text_buffer *packed, const char **const *members, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (*members[i]) {
            mu_text_buffer_append(packed, *members[i], strlen(*members[i]) + 1);
        }
    }
}

const char *
mu_string_pack_read(const char *packed, const char **const *members, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (*members[i]) {
            *members[i] = packed;
            packed += strlen(packed) + 1;
        }
    }
    return packed;
}
