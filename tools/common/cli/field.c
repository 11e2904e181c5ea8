/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/cli/field.h"

#include <strings.h>

#include "base/text.h"

const json_t *
mu_field_find(const json_t *array, const char *name, const char *text)
{
    mu_field_foreach_in(one, array) {
        if (text && mu_field_text_equals(one, name, text)) {
            return one;
        }
    }
    return NULL;
}

const json_t *
mu_field_find_any_case(const json_t *array, const char *name, const char *text)
{
    const json_t *found = mu_field_find(array, name, text);

    mu_field_foreach_in(one, array) {
        const char *own = mu_field_text(one, name);

        if (!found && text && own && strcasecmp(own, text) == 0) {
            found = one;
        }
    }
    return found;
}

bool
mu_field_contains(const json_t *array, const char *text)
{
    for (size_t i = 0; i < json_array_size(array); i++) {
        if (mu_text_equal_or_null(json_string_value(json_array_get(array, i)),
                                  text)) {
            return true;
        }
    }
    return false;
}

json_t *
mu_field_build_strings(const char *const *strings, size_t count)
{
    json_t *array = json_array();

    for (size_t i = 0; i < count; i++) {
        (void)json_array_append_new(array, json_string(strings[i]));
    }
    return array;
}
