/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_CRONTAB_VARIABLES_H
#define MU_TOOLS_MUSTER_CRONTAB_VARIABLES_H

/* Crontab variables: computes the environment that Debian's cron gives to a line.
 *
 * Its sources are, with rising precedence: the files that cron loads with pam_env(8), the values
 * that cron sets itself, and the assignments above the line. */

#include "tools/muster/schedule/schedule_import.h"

struct mu_crontab_variables {
    struct mu_import *import;
    mu_import_pairs environment;
    struct mu_index positions; /* Of the names in 'environment'. */
    size_t size;               /* Of all names and values, in bytes. */
    mu_import_pairs params;    /* The parameters of a schedule that the variables imply. */
};

/* Sets what applies in front of the first line. Returns an exit code. */
MU_NODISCARD int mu_crontab_variables_init(struct mu_crontab_variables *variables,
                                           struct mu_import *import);

/* Applies the assignment 'text' of a crontab, which is cut in place, or reports why not. */
void mu_crontab_variables_read(struct mu_crontab_variables *variables,
                               const struct mu_import_line *line, char *text);

/* Returns the value of 'name', or null. */
const char *mu_crontab_variables_find(const struct mu_crontab_variables *variables,
                                      const char *name);

#endif /* MU_TOOLS_MUSTER_CRONTAB_VARIABLES_H */
