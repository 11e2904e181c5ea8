/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DRILL_JSON_H
#define MU_DRILL_JSON_H

/* Reads and writes the strings of a drill's JSON objects. They come from other nodes, so a field
 * that is missing or has another type reads as "". */

#include "base/field.h"

static inline const char *
mu_drill_get_text(const json_t *object, const char *name)
{
    return mu_field_text_or(object, name, "");
}

static inline bool
mu_drill_field_equals(const json_t *object, const char *name, const char *text)
{
    return strcmp(mu_drill_get_text(object, name), text) == 0;
}

static inline void
mu_drill_set_text(json_t *object, const char *name, const char *text)
{
    mu_field_set(object, name, json_string(text));
}

#endif /* MU_DRILL_JSON_H */
