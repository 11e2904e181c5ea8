/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_PRESERVE_H
#define MU_CRM_PRESERVE_H

/* Carries agents' values and overrides over into a proposed configuration, so that the proposal
 * changes only what the operator has declared. See muster-configure(8), WRITERS.
 *
 * Invariant: if the proposal differs from the current configuration only in preserved entries,
 * it becomes the current configuration. */

#include "cib/writers.h"

/* What the proposal may change besides declarations. Each scope includes those before it. */
enum mu_preserve_scope {
    MU_PRESERVE_DECLARATIONS,
    MU_PRESERVE_TARGET_ROLES,
    MU_PRESERVE_EDITED, /* Overrides if it changes nothing else: else it can be an old text. */
    MU_PRESERVE_OVERRIDES,
    MU_PRESERVE_NAMED, /* Every entry that is still as in the base: commands have named it. */
};

/* What the values of overrides and agents in the proposal can be. */
enum mu_preserve_origin {
    MU_PRESERVE_SAVED,   /* It has nodes and resources, so it can be a copy of an earlier state. */
    MU_PRESERVE_BACKUP,  /* It is such a copy. */
    MU_PRESERVE_WRITTEN, /* An operator wrote it. */
    MU_PRESERVE_SWITCH,  /* It has nothing but overrides, so it stands for a command. */
};

/* The command, which decides about the values of scripts and the overrides that a file names. */
enum mu_preserve_mode {
    MU_PRESERVE_APPLY,    /* It can be repeated at any time, so it yields to the other writers. */
    MU_PRESERVE_UPDATE,   /* "load update" stores what it names. */
    MU_PRESERVE_REPLACE,  /* "load replace" also removes the values of scripts that it omits. */
    MU_PRESERVE_ROLLBACK, /* It restores the values of scripts, unless they can be a hook's. */
    MU_PRESERVE_EDIT,     /* Each difference in a script's value is intended. */
};

struct mu_preserve {
    struct mu_doc *proposed; /* Changed in place. */
    const struct mu_doc *current;
    const struct mu_doc *base; /* The configuration that the proposal was made from; or null. */
    struct mu_writers writers; /* Those of 'current'. */
    enum mu_preserve_scope scope;
    enum mu_preserve_origin origin;
    enum mu_preserve_mode mode;
    bool keeps_unknown; /* Preserve the entries that would be unknown or imported. */
};

enum mu_preserve_outcome {
    MU_PRESERVE_KEPT_AGENT,    /* The value of an agent or a script is kept. */
    MU_PRESERVE_KEPT_OVERRIDE, /* An override stays on, or stays off. */
    MU_PRESERVE_CHANGED,       /* An edit or a load starts or ends an override. */
    MU_PRESERVE_UNKNOWN,       /* An entry changes that can affect a promotion; writer unknown. */
    MU_PRESERVE_IMPORTED,      /* The first promotable clone comes with an agent's saved value. */
    MU_PRESERVE_OMITTED,       /* Such a value is left out, because of 'keeps_unknown'. */
    MU_PRESERVE_ORPHANED,      /* A maintenance or an agent's value no longer covers a resource. */
    MU_PRESERVE_ENDED,         /* A stop, move or ban ends with its group; the members stay. */
    MU_PRESERVE_OBEYED,        /* A value changes that an unrecognized hook might have written. */
};

struct mu_preserve_finding {
    enum mu_preserve_outcome outcome;
    const char *entry;    /* For messages: attribute "x" of node "y". */
    const char *current;  /* The value, for messages; null if the entry is absent. */
    const char *proposed; /* The same for the proposal. */
};

typedef MU_VEC(struct mu_preserve_finding) mu_preserve_findings;

/* Returns the origin of 'text', which is XML or in the crm syntax. */
enum mu_preserve_origin mu_preserve_classify_origin(struct mu_arena *arena, struct mu_span text);

/* Returns the scope of a rollback that undoes these numbers of changes by operators. */
enum mu_preserve_scope mu_preserve_rollback_scope(size_t declarations, size_t overrides);

/* Who made a revision whose writer is MU_WRITER_AGENT. A later value takes precedence. */
enum mu_preserve_author {
    MU_PRESERVE_BY_AGENT,
    MU_PRESERVE_BY_SCRIPT,
    MU_PRESERVE_BY_SCRIPT_OR_HOOK, /* It changed a data record outside an operation. */
};

/* Returns who changed 'before' into 'after', according to the 'writers' of 'current'. */
enum mu_preserve_author mu_preserve_classify_author(struct mu_arena *arena,
                                                    const struct mu_doc *before,
                                                    const struct mu_doc *after,
                                                    const struct mu_doc *current,
                                                    const struct mu_writers *writers);

/* Changes 'preserve->proposed', and returns what the operator should know, on 'arena'. */
mu_preserve_findings mu_preserve_merge_into_proposal(struct mu_arena *arena,
                                                     const struct mu_preserve *preserve);

/* Removes the standby and maintenance of nodes from 'doc' before 'text' replaces it, because the
 * nodes that a text omits stay. Does nothing if 'text' is the XML of a single section. */
void mu_preserve_remove_node_overrides(struct mu_arena *arena, struct mu_doc *doc,
                                       struct mu_span text);

#endif /* MU_CRM_PRESERVE_H */
