/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/pg/core/backlog.h"

#include <stdlib.h>

#include "agents/pg/core/syntax.h"
#include "base/digest.h"

enum { REFUSALS_MAX = 3 };
enum { FIELD_LENGTH = 8, SEGMENT_LENGTH = 24, HISTORY_LENGTH = 16 };

static uint64_t
field_parse(const char *name, size_t index)
{
    char digits[FIELD_LENGTH + 1] = "";

    memcpy(digits, name + index * FIELD_LENGTH, FIELD_LENGTH);
    return strtoull(digits, NULL, 16);
}

struct mu_pg_wal_file
mu_pg_backlog_parse_name(const char *name, const char *suffix, uint64_t segment_size)
{
    const size_t digits = strspn(name, "0123456789ABCDEF");
    struct mu_pg_wal_file file = {0};

    if (digits == SEGMENT_LENGTH && mu_text_equal(name + digits, suffix)) {
        memcpy(file.name, name, SEGMENT_LENGTH);
        file.kind = MU_PG_WAL_SEGMENT;
        file.timeline = field_parse(name, 0);
        file.start = (field_parse(name, 1) << 32) + field_parse(name, 2) * segment_size;
        file.end = file.start + segment_size;
    } else if (digits == FIELD_LENGTH &&
               strncmp(name + digits, ".history", strlen(".history")) == 0 &&
               mu_text_equal(name + HISTORY_LENGTH, suffix)) {
        memcpy(file.name, name, HISTORY_LENGTH);
        file.kind = MU_PG_WAL_HISTORY;
        file.timeline = field_parse(name, 0);
    }
    return file;
}

bool
mu_pg_backlog_contains(const struct mu_pg_mark *mark, const struct mu_pg_wal_file *file)
{
    return file->kind == MU_PG_WAL_HISTORY ? file->timeline > mark->timeline
                                           : file->end > mark->position;
}

void
mu_pg_backlog_add(struct mu_pg_mark *mark, const struct mu_pg_wal_file *file)
{
    if (mu_pg_backlog_contains(mark, file)) {
        return;
    }
    if (file->kind == MU_PG_WAL_HISTORY) {
        mark->timeline = file->timeline - 1;
    } else if (file->kind == MU_PG_WAL_SEGMENT) {
        mark->position = file->start;
    }
}

void
mu_pg_backlog_merge(struct mu_pg_mark *mark, const struct mu_pg_mark *other)
{
    if (other->term > mark->term) {
        *mark = *other;
    } else if (other->term == mark->term) {
        mark->position = other->position > mark->position ? other->position : mark->position;
        mark->timeline = other->timeline > mark->timeline ? other->timeline : mark->timeline;
    }
}

uint64_t
mu_pg_backlog_find_start(const char *history)
{
    return mu_pg_syntax_find_fork(history, mu_pg_syntax_parse_last_number(history));
}

/* The segment in which a timeline ends is read from the next timeline, which has a copy of it. */
bool
mu_pg_backlog_is_inherited(const char *history, const struct mu_pg_wal_file *file)
{
    const uint64_t fork = mu_pg_syntax_find_fork(history, file->timeline);

    return fork != 0 && file->end <= fork;
}

bool
mu_pg_backlog_count_retry(struct mu_pg_retries *retries, const struct mu_pg_wal_file *files,
                          size_t count, bool accepts_others)
{
    uint64_t digest = 0;

    for (size_t i = 0; i < count; i++) {
        digest ^= mu_digest_of(files[i].name, strlen(files[i].name)).low;
    }
    if (digest != retries->digest || retries->refusals == REFUSALS_MAX) {
        *retries = (struct mu_pg_retries){.digest = digest};
    }
    retries->refusals += accepts_others;
    return retries->refusals == REFUSALS_MAX;
}

enum mu_pg_backlog
mu_pg_backlog_check_successors(const struct mu_pg_cluster_facts *cluster, mu_pg_nodes self)
{
    const mu_pg_nodes others = cluster->record.holders & cluster->online & ~self;
    enum mu_pg_backlog worst = MU_PG_BACKLOG_KEPT;

    for (mu_pg_nodes rest = others; rest; rest &= rest - 1) {
        const enum mu_pg_backlog one = cluster->reports[__builtin_ctzll(rest)].backlog;

        worst = one < worst ? one : worst;
    }
    return others && !cluster->is_stopping ? worst : MU_PG_BACKLOG_OFF;
}
