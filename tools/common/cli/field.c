/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/cli/field.h"

#include <strings.h>

const json_t *
mu_field_find(const json_t *array, const char *name, const char *text)
{
    const json_t *one;
    size_t i;

    json_array_foreach(array, i, one)
    {
        if (text && mu_field_is(one, name, text)) {
            return one;
        }
    }
    return NULL;
}

const json_t *
mu_field_find_any_case(const json_t *array, const char *name, const char *text)
{
    const json_t *found = mu_field_find(array, name, text);
    const json_t *one;
    size_t i;

    json_array_foreach(array, i, one)
    {
        const char *own = mu_field_text(one, name);

        if (!found && text && own && strcasecmp(own, text) == 0) {
            found = one;
        }
    }
    return found;
}
