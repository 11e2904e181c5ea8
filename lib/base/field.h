/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_FIELD_H
#define MU_BASE_FIELD_H

/* Field: reads and writes the fields of JSON objects.
 *
 * A field that is missing or has another type reads as null, false or 0, and so does every field of
 * a null object. Strings are borrowed from the object. All functions are inline, so that only the
 * layers that may use jansson depend on it. */

#include <jansson.h>

#include "base/text.h"
#include "base/time.h"

static inline const char *
mu_field_text(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

static inline const char *
mu_field_text_or(const json_t *object, const char *name, const char *fallback)
{
    const char *text = mu_field_text(object, name);

    return text ? text : fallback;
}

static inline bool
mu_field_text_equals(const json_t *object, const char *name, const char *text)
{
    const char *own = mu_field_text(object, name);

    return own && mu_text_equal_or_null(own, text);
}

static inline bool
mu_field_is_true(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

static inline int64_t
mu_field_number(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

/* Returns a time in milliseconds since 1970. */
static inline int64_t
mu_field_time_or(const json_t *object, const char *name, int64_t fallback)
{
    const char *text = mu_field_text(object, name);
    int64_t wall_ms;

    return text && mu_time_parse(text, &wall_ms) == 0 ? wall_ms : fallback;
}

/* Takes the reference to 'value'. */
static inline void
mu_field_set(json_t *object, const char *name, json_t *value)
{
    (void)json_object_set_new(object, name, value);
}

#endif /* MU_BASE_FIELD_H */
