/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_SYNTAX_H
#define MU_AGENTS_PG_SYNTAX_H

/* Syntax: reads and writes PostgreSQL's text formats. Pure. */

#include "agents/pg/record.h"

#define MU_PG_DATABASES_GLOB "{base,pg_tblspc/*/*}/[0-9]*"
#define MU_PG_UNLOGGED_GLOB "*_init" /* Only an unlogged relation has this fork. */

/* synchronous_standby_names. The priority of a standby is its index plus 1. */
struct mu_pg_standbys {
    unsigned char order[MU_PG_NODES_MAX + 1];
    unsigned count;
    mu_pg_nodes nodes;
};

/* Reads "16/B374D848" at the start of 'text'; returns 0 for anything else. */
uint64_t mu_pg_syntax_parse_position(const char *text);

/* Reads the last line that is not empty; log messages can precede it. */
uint64_t mu_pg_syntax_parse_last_number(const char *output);

/* Returns where 'timeline' ends according to a history file, or 0. */
uint64_t mu_pg_syntax_find_fork(const char *history, uint64_t timeline);

/* Returns the text after "LABEL:" in the output of pg_controldata, up to its end; or "". */
const char *mu_pg_syntax_find_control(const char *output, const char *label);

/* Returns the last value of 'name' in postgresql.auto.conf, still escaped; or "". */
const char *mu_pg_syntax_get_setting(struct mu_arena *arena, const char *file, const char *name);

/* Returns the file with one line for 'name', at its end. */
const char *mu_pg_syntax_set_setting(struct mu_arena *arena, const char *file, const char *name,
                                     const char *value);

/* Puts a backslash before each backslash and each of 'special'. */
const char *mu_pg_syntax_escape(struct mu_arena *arena, const char *text, const char *special);

/* Accepts only what mu_pg_syntax_format_standbys() writes; '*ret_list' is empty otherwise. */
bool mu_pg_syntax_parse_standbys(struct mu_arena *arena, struct mu_pg_names *names,
                                 const char *text, struct mu_pg_standbys *ret_list);

/* Nodes that are not in 'before' come first. That changes the priority of all others, from which
 * the primary can tell that their WAL senders have read the setting. */
const char *mu_pg_syntax_format_standbys(struct mu_arena *arena, const struct mu_pg_names *names,
                                         const struct mu_pg_standbys *before, mu_pg_nodes nodes);

/* The term in the name keeps a standby from streaming before it has compared the histories. */
const char *mu_pg_syntax_make_slot(struct mu_arena *arena, const char *node, uint64_t term);

#endif /* MU_AGENTS_PG_SYNTAX_H */
