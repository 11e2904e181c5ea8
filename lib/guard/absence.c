/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "guard/absence.h"

#include <string.h>

#include "base/vec.h"

struct mu_absences
mu_absence_decode(struct mu_arena *arena, const char *list)
{
    MU_VEC(struct mu_absence) entries = {0};

    while (*(list += strspn(list, "\n"))) {
        const char *line = mu_arena_strndup(arena, list, strcspn(list, "\n"));
        const char *colon = strstr(line, ": ");
        const char *cause = colon ? colon + 2 : "";
        const char *name = colon ? mu_arena_strndup(arena, line, (size_t)(colon - line)) : line;

        *mu_vec_add(arena, &entries) = (struct mu_absence){line, name, cause};
        list += strlen(line);
    }
    return (struct mu_absences){entries.items, (uint32_t)entries.count};
}

const struct mu_absence *
mu_absence_find(struct mu_absences absences, const char *name)
{
    for (uint32_t i = 0; i < absences.count; i++) {
        if (strcmp(absences.items[i].name, name) == 0) {
            return &absences.items[i];
        }
    }
    return NULL;
}
