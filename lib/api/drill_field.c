/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/drill_field.h"

#include <string.h>

#include "replica/body.h"

static const char DIGITS[] = "0123456789abcdef";

const char *
mu_drill_field_encode(struct mu_drill_record drill, struct mu_arena *arena)
{
    const struct mu_span bytes = mu_body_encode(arena, mu_drill_record_visit, &drill);
    char *text = mu_arena_new(arena, char, 2 * bytes.size + 1);

    for (size_t i = 0; i < bytes.size; i++) {
        text[2 * i] = DIGITS[bytes.data[i] >> 4];
        text[2 * i + 1] = DIGITS[bytes.data[i] & 15];
    }
    return text;
}

const char *
mu_drill_field_encode_plan(struct mu_drill_record drill, struct mu_arena *arena)
{
    const char *text = mu_drill_field_encode(drill, arena);

    return strlen(text) / 2 <= MU_DRILL_FIELD_PLAN_SIZE_MAX ? text : NULL;
}

bool
mu_drill_field_decode(const char *text, struct mu_arena *arena, struct mu_drill_record *ret_drill)
{
    const size_t size = strspn(text, DIGITS) / 2;
    unsigned char *bytes = mu_arena_new(arena, unsigned char, size + 1);

    for (size_t i = 0; i < 2 * size; i++) {
        bytes[i / 2] = (unsigned char)(bytes[i / 2] << 4 | (strchr(DIGITS, text[i]) - DIGITS));
    }
    return !text[2 * size] &&
           mu_body_decode(arena, ((struct mu_span){bytes, size}), mu_drill_record_visit, ret_drill);
}
