/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ADOPT_ASSIGNMENT_H
#define MU_ADOPT_ASSIGNMENT_H

/* Assignment: splits systemd's unit files and environment files into their assignments, as
 * systemd.syntax(7) and systemd.exec(5) describe them.
 *
 * Invariant: the 'text' of an assignment means the same in any other file of the same kind. */

#include <stdbool.h>

#include "base/vec.h"

struct mu_assignment {
    const char *path;    /* The file that contains it. */
    const char *section; /* Such as "[Unit]"; null in an environment file. */
    const char *name;
    const char *value; /* Without enclosing quotation marks; escapes are not resolved. */
    const char *text;  /* The whole assignment, without the final newline. */
    bool is_variable;  /* It sets an environment variable, in either kind of file. */
};

typedef MU_VEC(struct mu_assignment) mu_assignments;

/* Both append to 'list'. A variable replaces an earlier one of its name, so parse in systemd's
 * order: the unit, its drop-ins, the environment files. */
void mu_assignment_parse_unit(struct mu_arena *arena, const char *path, const char *text,
                              mu_assignments *list);
void mu_assignment_parse_environment(struct mu_arena *arena, const char *path, const char *text,
                                     mu_assignments *list);

/* Returns the value of the last assignment to 'name', or "". */
const char *mu_assignment_find_value(const mu_assignments *list, const char *name);

/* Returns the next of the space-separated tokens at '*cursor' and advances it; null at the end. A
 * token keeps its quotation marks, which protect spaces. */
const char *mu_assignment_next_token(struct mu_arena *arena, const char **cursor);

#endif /* MU_ADOPT_ASSIGNMENT_H */
