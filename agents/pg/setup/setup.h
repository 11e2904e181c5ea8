/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_SETUP_H
#define MU_AGENTS_PG_SETUP_H

/* Setup: runs one action of "muster protect postgresql", "muster unprotect" or "muster postgresql"
 * on this node.
 *
 * The task is a JSON object on standard input:
 *
 *   action, id, node  what to do, the primitive, and this node
 *   source            the node of the primary
 *   hosts             the address of each node, by name
 *   database          pgdata, bindir, config, user, logfile, unit; "find" completes them, and adds
 *                     version, system_id, wal, size, port, standby, tablespaces, needed, files
 *                     and modes
 *   configured        the cluster has the resource
 *   replicated        an agent knows which node has the current data
 *
 * The reply has "error", or "changes", "warnings", "risks" (need --force) and "database".
 *
 * Invariants: every action can be repeated. No data is deleted. Files and programs that the
 * database's user controls are opened and run only as that user. A preview comes from the code
 * that makes the change. */

#include <libpq-fe.h>
#include <limits.h>

#include "base/field.h"
#include "sys/spawn.h"

struct mu_pg_setup {
    struct mu_arena *arena;
    json_t *task, *database, *reply;
    const char *pgdata, *bindir, *user;
    const char *config; /* Null: in the data directory. */
    const char *unit;   /* Null: none is known. */
    pid_t pid;          /* Of the running server, or 0. */
    bool is_run_by_unit, is_source, is_configured, is_replicated, is_preview;
};

/* setup.c */

#define MU_PG_FAIL(setup, ...) (mu_pg_append(setup, "errors", __VA_ARGS__), mu_pg_setup_exit(setup))
#define MU_PG_RUN(setup, ...) mu_pg_setup_run(setup, (const char *[]){__VA_ARGS__, NULL})
#define MU_PG_DATA(setup, name) mu_pg_join(setup, (setup)->pgdata, name)

/* Sends the reply. */
_Noreturn void mu_pg_setup_exit(const struct mu_pg_setup *setup);
/* Adds a sentence to the array 'list' of the reply. */
MU_PRINTF(3, 4)
void mu_pg_append(struct mu_pg_setup *setup, const char *list, const char *format, ...);
/* Returns the output of a program that has succeeded. */
char *mu_pg_setup_run(struct mu_pg_setup *setup, const char *const *argv);
bool mu_pg_unit_has(struct mu_pg_setup *setup, const char *unit, const char *property,
                    const char *value);
/* Returns the value that a setting will have at the next start. */
char *mu_pg_show(struct mu_pg_setup *setup, const char *name);
/* Returns the first value of the result, or "". */
char *mu_pg_query(struct mu_pg_setup *setup, const char *sql);
/* The same, but returns null if there is no connection. */
char *mu_pg_try_query(struct mu_pg_setup *setup, const char *sql);

/* setup_files.c */

char *mu_pg_join(struct mu_pg_setup *setup, const char *directory, const char *name);
char *mu_pg_dirname(struct mu_pg_setup *setup, const char *path);
/* Returns the matching paths, null-terminated. */
char **mu_pg_glob(struct mu_pg_setup *setup, const char *directory, const char *pattern);
/* Returns "" for a missing file. */
char *mu_pg_load(struct mu_pg_setup *setup, const char *path);
const char *mu_pg_get_config(struct mu_pg_setup *setup);
bool mu_pg_exists(struct mu_pg_setup *setup, const char *name_in_pgdata);
bool mu_pg_is_debian(const struct mu_pg_setup *setup);
void mu_pg_setup_require_writable(struct mu_pg_setup *setup, const char *directory);
/* Keeps a backup, and follows a symbolic link. No file is more accessible than the primary's. */
void mu_pg_setup_change_file(struct mu_pg_setup *setup, const char *path, const char *text,
                             const char *summary);
void mu_pg_setup_export_files(struct mu_pg_setup *setup);
/* The changes that do not disturb a running server. */
void mu_pg_setup_prepare_files(struct mu_pg_setup *setup);
/* Takes the server from the distribution, or from the agent pgsql. */
void mu_pg_setup_claim_files(struct mu_pg_setup *setup);
void mu_pg_setup_release_files(struct mu_pg_setup *setup);

/* setup_inspect.c */

/* As root: sets the user and, if the server runs, its process, paths and unit. */
void mu_pg_setup_find_server(struct mu_pg_setup *setup);
/* Refuses what a running server tolerates, but a start does not. */
void mu_pg_setup_check_restart(struct mu_pg_setup *setup);
void mu_pg_setup_describe_source(struct mu_pg_setup *setup);
void mu_pg_setup_check_node(struct mu_pg_setup *setup);
/* Returns whether the data is that of a primary after a clean shutdown. */
bool mu_pg_setup_is_shut_down(struct mu_pg_setup *setup);

/* setup_settings.c */

void mu_pg_setup_read_settings(struct mu_pg_setup *setup);
void mu_pg_setup_compare_settings(struct mu_pg_setup *setup);
void mu_pg_setup_apply_settings(struct mu_pg_setup *setup);

#endif /* MU_AGENTS_PG_SETUP_H */
