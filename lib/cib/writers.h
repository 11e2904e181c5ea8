/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CIB_WRITERS_H
#define MU_CIB_WRITERS_H

/* Records which kind of writer last changed each entry of the configuration (cib_entry.h), as
 * the field managers of Kubernetes do. See muster-configure(8), WRITERS.
 *
 * The table has no row for what the operator has declared. It keeps the row of a deleted entry,
 * so that an old file cannot bring the entry back. It contains neither names nor values.
 *
 * Invariant: rows are ordered by their last change, and each key has at most one. */

#include "cib/cib_entry.h"

enum { MU_WRITERS_DELETED_MAX = 4096 }; /* Beyond it, the oldest deletions are dropped. */

/* The writer of an entry or of a revision. The values are stored. */
enum mu_writer_kind {
    MU_WRITER_UNKNOWN,
    MU_WRITER_OPERATOR, /* A declaration. */
    MU_WRITER_OVERRIDE, /* A temporary override or its end; or an entry that a script set. */
    MU_WRITER_AGENT,    /* An agent; of a revision, also a script. */
    MU_WRITER_CLUSTER,  /* musterd; only of a revision. */
};

/* What the client reports about a change. The values are sent to other nodes. */
enum mu_change_source {
    MU_SOURCE_EXTERNAL, /* Pacemaker's commands and other programs: an operator or a hook. */
    MU_SOURCE_COMMAND,  /* A muster command that names what it changes. */
    MU_SOURCE_FILE,     /* A file. */
    MU_SOURCE_BACKUP,   /* "muster cluster restore". */
    MU_SOURCE_AGENT,    /* Any command within an operation of a resource. */
    MU_SOURCE_ROLLBACK, /* An earlier revision. */
    MU_SOURCE_TERMINAL, /* Pacemaker's commands on a terminal, or a replacement: no hook. */
    MU_SOURCE_CLUSTER,  /* musterd; no client can report it. */
};

struct mu_writers_row {
    uint64_t key;
    enum mu_writer_kind writer;
    bool is_deleted;
    union {
        bool was_on;       /* For an override: it has been on, so a saved file can have it on. */
        bool was_by_agent; /* For any other kind of entry: an agent wrote an earlier value. */
    };
    bool was_off;      /* An override has been off; a record has had another value. */
    bool was_declared; /* A file had turned an override on; a script wrote the previous record. */
};

struct mu_writers {
    bool is_tracked; /* If false, there are no rows, and no writer is known. */
    struct mu_writers_row *rows;
    uint32_t count;
};

/* Returns the table for a configuration whose writers were not tracked. */
struct mu_writers mu_writers_make_default(const struct mu_cib_entries *entries);

/* Replaces '*writers' by the table after a change, on the arena of 'after', and returns the
 * writer of the change. Both lists may omit objects that are the same in both. Unless
 * 'separates_scripts', the entries of a script count as an agent's, as in release 0.4. */
enum mu_writer_kind mu_writers_record(struct mu_writers *writers,
                                      const struct mu_cib_entries *before,
                                      const struct mu_cib_entries *after,
                                      enum mu_change_source source, bool separates_scripts);

/* Maps each key to the position of its row, plus 1. */
struct mu_map mu_writers_index(struct mu_arena *arena, const struct mu_writers *writers);

/* Returns true unless it is known that no operator made a revision with this writer. */
bool mu_writers_is_operator(enum mu_writer_kind writer);

/* The names in the API. An unknown or null name is MU_WRITER_UNKNOWN. */
const char *mu_writers_name(enum mu_writer_kind writer);
enum mu_writer_kind mu_writers_parse(const char *name);
const char *mu_writers_source_name(enum mu_change_source source);
bool mu_writers_parse_source(const char *name, enum mu_change_source *ret_source);

#endif /* MU_CIB_WRITERS_H */
