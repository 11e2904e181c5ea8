/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_PATH_H
#define MU_BASE_PATH_H

/* Path: compares canonical absolute paths as text. */

#include <stdbool.h>
#include <string.h>

/* Returns whether 'path' is 'directory' or lies below it. */
static inline bool
mu_path_contains(const char *directory, const char *path)
{
    const size_t length = strcmp(directory, "/") == 0 ? 0 : strlen(directory);

    return strncmp(directory, path, length) == 0 && (path[length] == '\0' || path[length] == '/');
}

#endif /* MU_BASE_PATH_H */
