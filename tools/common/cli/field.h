/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_FIELD_H
#define MU_TOOLS_COMMON_FIELD_H

/* Field: iterates over, searches and builds JSON arrays. Elements are borrowed. Anything that is
 * not an array, including null, has no elements. */

#include "base/field.h"

typedef const json_t *mu_field_cursor;

/* Loops over 'array', which is evaluated repeatedly. The outer loop runs once and only declares
 * the index, so "break" and "continue" work as usual. */
#define mu_field_foreach_in(one, array) \
    for (size_t one##_index = 0; one##_index == 0; one##_index = 1) \
        for (mu_field_cursor one; ((one) = json_array_get(array, one##_index)); one##_index++)

/* Loops over the array in the field 'name' of 'object'. */
#define mu_field_foreach(one, object, name) mu_field_foreach_in(one, json_object_get(object, name))

/* Returns the first object of 'array' whose 'name' is 'text', or null; 'text'
 * may be null, which none is. */
const json_t *mu_field_find(const json_t *array, const char *name,
                            const char *text);

/* The same for node names, whose case does not count. An exact match wins. */
const json_t *mu_field_find_any_case(const json_t *array, const char *name,
                                     const char *text);

/* Returns whether 'array' contains the string 'text'. */
bool mu_field_contains(const json_t *array, const char *text);

/* Returns a new array of 'count' strings. */
json_t *mu_field_build_strings(const char *const *strings, size_t count);

#endif /* MU_TOOLS_COMMON_FIELD_H */
