/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_NAME_LIST_H
#define MU_SHOW_NAME_LIST_H

/* Name list: searches the lists of names, separated by commas, that requests use as filters. */

#include <stdbool.h>
#include <string.h>

/* Returns whether the first 'length' bytes of 'name' are an item of 'list'. */
static inline bool
mu_name_list_has(const char *list, const char *name, size_t length)
{
    while (*list) {
        size_t item = strcspn(list, ",");

        if (item == length && memcmp(list, name, length) == 0) {
            return true;
        }
        list += item + (list[item] == ',');
    }
    return false;
}

#endif /* MU_SHOW_NAME_LIST_H */
