/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_BACKLOG_H
#define MU_AGENTS_PG_BACKLOG_H

/* Backlog: decides which WAL files the archive still needs. Pure.
 *
 * With archive_mode = on, a standby takes all its WAL for archived, and keeps that opinion when it
 * is promoted. These rules close the gap:
 *
 * 1. The primary publishes a mark, before which everything is archived.
 * 2. Every node keeps the WAL after the newest mark that it has seen: the backlog.
 * 3. A new primary queues the backlog for its archiver before it publishes a mark of its own. */

#include "agents/pg/core/policy.h"

enum mu_pg_wal_kind { MU_PG_WAL_OTHER, MU_PG_WAL_SEGMENT, MU_PG_WAL_HISTORY };

struct mu_pg_wal_file {
    char name[25]; /* Without the suffix. */
    enum mu_pg_wal_kind kind;
    uint64_t timeline;
    uint64_t start, end; /* Of a segment. */
};

/* A name that does not end in 'suffix', or that recovery never reads, is MU_PG_WAL_OTHER. */
struct mu_pg_wal_file mu_pg_backlog_parse_name(const char *name, const char *suffix,
                                               uint64_t segment_size);

bool mu_pg_backlog_contains(const struct mu_pg_mark *mark, const struct mu_pg_wal_file *file);

/* Lowers the mark, so that the backlog contains 'file'. */
void mu_pg_backlog_add(struct mu_pg_mark *mark, const struct mu_pg_wal_file *file);

/* Raises the mark to 'other'. Only that of a later term can lower it. */
void mu_pg_backlog_merge(struct mu_pg_mark *mark, const struct mu_pg_mark *other);

/* Returns where the timeline with this history file starts. */
uint64_t mu_pg_backlog_find_start(const char *history);

/* Returns whether a recovery along 'history' reads this file of an earlier timeline. */
bool mu_pg_backlog_is_inherited(const char *history, const struct mu_pg_wal_file *file);

/* The retries of the files at which the archiver has failed. Starts zeroed. */
struct mu_pg_retries {
    uint64_t digest;   /* Of the names at the last retry. */
    unsigned refusals; /* Of all those files, each followed by the success of another file. */
};

/* Counts a retry of 'files'. Returns whether the archive refuses these very files for good. */
bool mu_pg_backlog_count_retry(struct mu_pg_retries *retries, const struct mu_pg_wal_file *files,
                               size_t count, bool accepts_others);

/* Returns the worst state among the other nodes that can be the next primary, or MU_PG_BACKLOG_OFF
 * if there will be none. */
enum mu_pg_backlog mu_pg_backlog_check_successors(const struct mu_pg_cluster_facts *cluster,
                                                  mu_pg_nodes self);

#endif /* MU_AGENTS_PG_BACKLOG_H */
