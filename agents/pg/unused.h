/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_UNUSED_H
#define MU_AGENTS_PG_UNUSED_H

/* Unused: tells a database as initdb leaves it from one with user data, for the agent and its
 * setup. The next OID does not show that, because autovacuum uses OIDs within the first minute. */

#include <glob.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "agents/pg/core/syntax.h"

/* Returns whether there is no database, tablespace, table or large object of a user. */
static inline bool
mu_pg_unused_check_files(struct mu_arena *arena, const char *pgdata)
{
    enum { FIRST_USER_OID = 16384, LARGE_OBJECTS_OID = 2613 };
    const char *pattern = mu_text_make(arena, "%s/{pg_tblspc,base,base/*}/[0-9]*",
                                       mu_pg_syntax_escape(arena, pgdata, "*?[{"));
    glob_t found = {0};
    bool is_unused = glob(pattern, GLOB_BRACE | GLOB_NOSORT, NULL, &found) == 0;

    for (size_t i = 0; is_unused && i < found.gl_pathc; i++) {
        const char *path = found.gl_pathv[i];
        const uint64_t oid = strtoull(strrchr(path, '/') + 1, NULL, 10);
        struct stat status;

        is_unused = oid == LARGE_OBJECTS_OID ? stat(path, &status) == 0 && status.st_size == 0
                                             : oid < FIRST_USER_OID;
    }
    globfree(&found);
    return is_unused;
}

#endif /* MU_AGENTS_PG_UNUSED_H */
