/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_SYNTAX_H
#define MU_AGENTS_PG_SYNTAX_H

/* Syntax: reads and writes PostgreSQL's text formats. Pure. */

#include "agents/pg/core/record.h"

#define MU_PG_DATABASES_GLOB "{base,pg_tblspc/*/*}/[0-9]*"
#define MU_PG_LOCAL_GLOB "*.local.conf"
#define MU_PG_UNLOGGED_GLOB "*_init" /* Only an unlogged relation has this fork. */

/* synchronous_standby_names. The priority of a standby is its index plus 1, or 1 in a quorum. */
struct mu_pg_standbys {
    unsigned char order[MU_PG_NODES_MAX + 1];
    unsigned count;
    mu_pg_nodes nodes;
    bool is_quorum;
};

/* Reads "16/B374D848" at the start of 'text'; returns 0 for anything else. */
uint64_t mu_pg_syntax_parse_position(const char *text);

/* Reads the last line that is not empty; log messages can precede it. */
uint64_t mu_pg_syntax_parse_last_number(const char *output);

/* Returns where 'timeline' ends according to a history file, or 0. */
uint64_t mu_pg_syntax_find_fork(const char *history, uint64_t timeline);

/* Returns the timeline that has the whole segment before 'end', or 0 for that of 'history' itself.
 */
uint64_t mu_pg_syntax_find_timeline(const char *history, uint64_t end);

/* Returns the text after "LABEL:" in the output of pg_controldata, up to its end; or "". */
const char *mu_pg_syntax_find_control(const char *output, const char *label);

/* Returns the last value of 'name' in postgresql.auto.conf, still escaped; or "". */
const char *mu_pg_syntax_get_setting(struct mu_arena *arena, const char *file, const char *name);

/* Returns the file with one line for 'name', at its end. */
const char *mu_pg_syntax_set_setting(struct mu_arena *arena, const char *file, const char *name,
                                     const char *value);

struct mu_pg_setting {
    const char *name;  /* In lower case; "" for a line without a setting. */
    const char *value; /* Without its quotes and escapes. */
};

/* Reads the first line of 'text', from postgresql.conf. The server validates it. */
struct mu_pg_setting mu_pg_syntax_parse_setting(struct mu_arena *arena, const char *text);

/* Returns the first line of 'text', from pg_hba.conf, with single spaces and without its comment.
 */
char *mu_pg_syntax_normalize_rule(struct mu_arena *arena, const char *text);

/* ALTER SYSTEM deletes comments but keeps the spelling of a value, so "yEs" marks these lines of
 * postgresql.auto.conf as the agent's. */
#define MU_PG_SLOT_SYNC_LINE "sync_replication_slots = 'yEs'\n"
#define MU_PG_FEEDBACK_LINE "hot_standby_feedback = 'yEs'\n"

enum mu_pg_owner { MU_PG_OWNER_USER, MU_PG_OWNER_AGENT };

/* Returns the lines of postgresql.auto.conf that belong to 'owner'. */
const char *mu_pg_syntax_select_lines(struct mu_arena *arena, const char *file,
                                      enum mu_pg_owner owner);

/* Returns the user's settings of both files; those of 'preferred' win. */
const char *mu_pg_syntax_merge_settings(struct mu_arena *arena, const char *file,
                                        const char *preferred);

/* Returns the shell command that fetches 'name' from the archive into 'path', or null. Without a
 * restore_command, it follows from an archive_command of pgBackRest. */
const char *mu_pg_syntax_make_restore(struct mu_arena *arena, const char *restore_command,
                                      const char *archive_command, const char *name,
                                      const char *path);

/* Puts a backslash before each backslash and each of 'special'. */
const char *mu_pg_syntax_escape(struct mu_arena *arena, const char *text, const char *special);

/* Accepts only what mu_pg_syntax_format_standbys() writes; '*ret_list' is empty otherwise. */
bool mu_pg_syntax_parse_standbys(struct mu_arena *arena, struct mu_pg_names *names,
                                 const char *text, struct mu_pg_standbys *ret_list);

/* Nodes that are not in 'before' come first. That changes the priority of all others, from which
 * the primary can tell that their WAL senders have read the setting. */
const char *mu_pg_syntax_format_standbys(struct mu_arena *arena, const struct mu_pg_names *names,
                                         const struct mu_pg_standbys *before, mu_pg_nodes nodes,
                                         bool is_quorum);

/* Returns the priority of the node with this index, or 0 if it is not listed. */
unsigned mu_pg_syntax_get_priority(const struct mu_pg_standbys *list, unsigned node);

/* The term in the name keeps a standby from streaming before it has compared the histories. */
const char *mu_pg_syntax_make_slot(struct mu_arena *arena, const char *node, uint64_t term);

#endif /* MU_AGENTS_PG_SYNTAX_H */
