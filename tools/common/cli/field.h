/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_FIELD_H
#define MU_TOOLS_COMMON_FIELD_H

/* Field: finds an object in a JSON array by one of its fields. The result is borrowed. */

#include "base/field.h"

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
